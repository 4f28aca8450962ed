//! Defines `ROTUNDA_BUILD_NOTE` for `version`: code cannot see by itself whether it is optimised.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let is_optimised = std::env::var("PROFILE").is_ok_and(|profile| profile == "release");
    let note = if is_optimised { "" } else { " (unoptimised)" };
    println!("cargo::rustc-env=ROTUNDA_BUILD_NOTE={note}");
}
