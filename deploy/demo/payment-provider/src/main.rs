//! The `rotunda-payment-provider` command. Its body is in the library, so that other programs can embed it.

// Building JSON objects is mostly allocation, and benchmarks share their cores with this program.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> std::process::ExitCode {
    rotunda_payment_provider::program::main(std::env::args_os())
}
