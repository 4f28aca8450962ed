//! The `rotunda-payment-provider` command. Its body is in the library, so that other programs can embed it.

fn main() -> std::process::ExitCode {
    rotunda_payment_provider::program::main(std::env::args_os())
}
