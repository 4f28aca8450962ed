//! Compiles the C++ code in `shim/`. It adds three things to the way RocksDB accesses files: encryption with our own
//! cipher, logs with preallocated zeros, and a workaround for a bug that keeps RocksDB from reading some damaged logs.
//! RocksDB's C interface does not give access to its file systems.

fn main() {
    println!("cargo::rerun-if-changed=shim");
    // Cargo's settings name one RocksDB for all profiles. `.ci/rocksdb` says in the folder's name how it was compiled.
    println!("cargo::rerun-if-env-changed=ROCKSDB_LIB_DIR");
    let is_unoptimised = std::env::var("ROCKSDB_LIB_DIR").is_ok_and(|folder| folder.ends_with("-unoptimised"));
    if is_unoptimised && std::env::var("PROFILE").is_ok_and(|profile| profile == "release") {
        println!("cargo::error=an optimised build would link the unoptimised RocksDB: run `make setup` first");
        return;
    }
    // The headers must be of the same version as the compiled RocksDB, so they come from the crate that compiled it.
    let Ok(rocksdb) = std::env::var("DEP_ROCKSDB_CARGO_MANIFEST_DIR") else {
        println!(
            "cargo::error=librocksdb-sys does not report the location of its headers (DEP_ROCKSDB_CARGO_MANIFEST_DIR)"
        );
        return;
    };
    cc::Build::new()
        .cpp(true)
        // The same settings as in librocksdb-sys, because what a header declares depends on them.
        .std("c++20")
        .define("NDEBUG", "1")
        .include(format!("{rocksdb}/rocksdb/include"))
        .file("shim/encrypted_env.cc")
        .file("shim/preallocated_wal.cc")
        .file("shim/log_read.cc")
        .compile("rotunda_env");
}
