//! Errors of commands: what happened, what to run next, and an exit code for scripts.

use std::fmt::Write as _;
use std::process::ExitCode;

/// Why a command failed.
#[derive(Debug)]
pub(crate) struct Failure {
    message: String,
    details: Vec<String>,
    next: Option<String>,
    code: u8,
}

impl Failure {
    /// The command failed or was refused.
    pub(crate) fn failed(message: impl Into<String>) -> Self {
        Failure {
            message: message.into(),
            details: Vec::new(),
            next: None,
            code: 1,
        }
    }

    /// The arguments are invalid; nothing was done.
    pub(crate) fn usage(message: impl Into<String>) -> Self {
        Failure {
            code: 2,
            ..Failure::failed(message)
        }
    }

    /// There was no reply.
    pub(crate) fn unreachable(message: impl Into<String>) -> Self {
        Failure {
            code: 3,
            ..Failure::failed(message)
        }
    }

    /// Whether there was no reply, so that trying again may help.
    pub(crate) fn is_unreachable(&self) -> bool {
        self.code == 3
    }

    /// The message without the next step.
    pub(crate) fn message(&self) -> &str {
        &self.message
    }

    /// The message and its details in one line, for a command that continues.
    pub(crate) fn summary(&self) -> String {
        [std::slice::from_ref(&self.message), &self.details].concat().join("; ")
    }

    /// Adds what the operator should run or change next.
    pub(crate) fn next(mut self, next: impl Into<String>) -> Self {
        self.next = Some(next.into());
        self
    }

    /// Adds a line below the message.
    pub(crate) fn detail(mut self, detail: impl Into<String>) -> Self {
        self.details.push(detail.into());
        self
    }

    /// Prints the error to stderr and returns its exit code.
    pub(crate) fn report(&self) -> ExitCode {
        eprint!("{}", self.text());
        ExitCode::from(self.code)
    }

    fn text(&self) -> String {
        let mut text = format!("error: {}\n", self.message);
        for detail in &self.details {
            let _ = writeln!(text, "  {detail}");
        }
        if let Some(next) = &self.next {
            let _ = writeln!(text, "  next: {next}");
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_prints_its_cause_and_the_next_step() {
        let failure = Failure::unreachable("no answer")
            .detail("tried twice")
            .next("rotunda demo");
        assert_eq!(
            failure.text(),
            "error: no answer\n  tried twice\n  next: rotunda demo\n"
        );
        assert_eq!(failure.code, 3);
    }
}
