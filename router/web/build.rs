//! Compiles the crate again when a static file is added or removed. The compiler only notices changed ones.

fn main() {
    println!("cargo::rerun-if-changed=static");
}
