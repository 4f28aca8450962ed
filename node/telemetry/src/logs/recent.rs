//! Keeps the last log lines of this process in memory, for support bundles: `rotunda debug bundle` cannot read the
//! journals of other machines.

use std::collections::VecDeque;
use std::io::{self, Write};

use parking_lot::Mutex;
use tracing_subscriber::fmt::MakeWriter;

/// Maximum total size of the lines that are kept. Beyond it, the oldest lines are dropped.
const KEPT_BYTES: usize = 512 << 10;

/// Longer lines are truncated to this size.
const LINE_BYTES: usize = 16 << 10;

static RECENT: Mutex<Recent> = Mutex::new(Recent {
    lines: VecDeque::new(),
    bytes: 0,
});

struct Recent {
    lines: VecDeque<Box<[u8]>>,
    bytes: usize,
}

impl Recent {
    fn push(&mut self, line: &[u8]) {
        let line: Box<[u8]> = line[..line.len().min(LINE_BYTES)].into();
        self.bytes += line.len();
        self.lines.push_back(line);
        while self.bytes > KEPT_BYTES
            && let Some(oldest) = self.lines.pop_front()
        {
            self.bytes -= oldest.len();
        }
    }
}

/// Returns the kept lines, oldest first, without colour codes.
#[must_use]
pub fn recent() -> String {
    let lines: Vec<Box<[u8]>> = RECENT.lock().lines.iter().cloned().collect();
    let mut text = String::new();
    for line in lines {
        let line = String::from_utf8_lossy(&line);
        let mut parts = line.split("\u{1b}[");
        text.push_str(parts.next().unwrap_or_default());
        for part in parts {
            text.push_str(part.split_once('m').map_or(part, |(_colour, rest)| rest));
        }
        if !text.ends_with('\n') {
            text.push('\n');
        }
    }
    text
}

/// Writes to standard error and keeps a copy of each line. Both log formats write a whole line at once.
#[derive(Clone, Copy, Debug)]
pub(super) struct StderrWithCopy;

impl Write for StderrWithCopy {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        RECENT.lock().push(line);
        io::stderr().write_all(line)?;
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}

impl MakeWriter<'_> for StderrWithCopy {
    type Writer = Self;

    fn make_writer(&self) -> Self {
        *self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_lines_are_dropped_first() {
        let mut recent = Recent {
            lines: VecDeque::new(),
            bytes: 0,
        };
        for byte in 0..200 {
            recent.push(&vec![byte; LINE_BYTES + 1]);
        }
        assert!(recent.bytes <= KEPT_BYTES && recent.bytes > KEPT_BYTES - LINE_BYTES);
        assert_eq!(recent.lines.back().and_then(|line| line.first()), Some(&199));
        assert_eq!(recent.lines.len(), KEPT_BYTES / LINE_BYTES);
    }
}
