//! Formats an error with its causes in one line.

use std::error::Error;
use std::iter::successors;

/// The error's message, followed by each cause that it does not contain already: many errors include the message of
/// their cause.
#[must_use]
pub fn error_chain(error: &(dyn Error + 'static)) -> String {
    let mut text = error.to_string();
    for cause in successors(error.source(), |&error| error.source()) {
        let cause = cause.to_string();
        if !text.contains(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use std::fmt;
    use std::io;

    use super::*;

    #[derive(Debug)]
    struct Failure(&'static str, Option<Box<dyn Error>>);

    impl fmt::Display for Failure {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(self.0)
        }
    }

    impl Error for Failure {
        fn source(&self) -> Option<&(dyn Error + 'static)> {
            self.1.as_deref()
        }
    }

    #[test]
    fn each_cause_is_printed_once() {
        let cause = || Failure("the disk is full", Some(Box::new(io::Error::other("ENOSPC"))));
        let silent = Failure("nothing can be written", Some(Box::new(cause())));
        assert_eq!(error_chain(&silent), "nothing can be written: the disk is full: ENOSPC");
        let says_it = Failure("the disk is full. Make room", Some(Box::new(cause())));
        assert_eq!(error_chain(&says_it), "the disk is full. Make room: ENOSPC");
    }
}
