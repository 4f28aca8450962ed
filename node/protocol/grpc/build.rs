//! Generates Rust code from `proto/*.proto`. protox parses the files in Rust, so the build does not need `protoc`.

use std::error::Error;

const FILES: [&str; 4] = [
    "proto/booking.proto",
    "proto/raft.proto",
    "proto/admin.proto",
    "proto/placement.proto",
];

fn main() -> Result<(), Box<dyn Error>> {
    for file in FILES {
        println!("cargo:rerun-if-changed={file}");
    }
    let descriptors = protox::compile(FILES, ["proto"])?;
    tonic_prost_build::configure()
        // Use `Bytes` for every bytes field, so that an encoded command is shared by reference count instead of copied.
        .bytes(".")
        .compile_fds(descriptors)?;
    Ok(())
}
