//! Reads a file in blocks of lines and parses the blocks in parallel.

use std::io::{self, BufRead, Read as _};
use std::ops::ControlFlow;

use crate::parallel;

/// Approximate size of a block, in bytes.
const BLOCK: usize = 2 << 20;
/// A line must be shorter than this, in bytes. A log entry has up to 256 KiB, which are written as hexadecimal digits,
/// and its replies are a few times as long.
const LONGEST_LINE: usize = 64 << 20;

/// Parses every line, and passes the results to `take` in the order of the file until `take` breaks. Each line includes
/// its line end, which the last one may lack.
///
/// # Errors
/// If the file cannot be read or a line is too long. The lines before it have been passed to `take`.
pub(super) fn each_line<T: Send>(
    mut input: impl BufRead,
    parse: impl Fn(&[u8]) -> T + Sync,
    mut take: impl FnMut(T) -> ControlFlow<()>,
) -> io::Result<()> {
    loop {
        let mut blocks: Vec<Block> = Vec::new();
        let mut read = Ok(());
        while blocks.len() < parallel::count() && read.is_ok() {
            let mut block = Block::default();
            read = block.fill(&mut input);
            if block.ends.is_empty() {
                break;
            }
            blocks.push(block);
        }
        if blocks.is_empty() {
            return read;
        }
        let parsed = parallel::map(&blocks, |block| block.lines().map(&parse).collect::<Vec<T>>());
        for line in parsed.into_iter().flatten() {
            if take(line).is_break() {
                return Ok(());
            }
        }
        read?;
    }
}

/// Consecutive lines of a file.
#[derive(Default)]
struct Block {
    bytes: Vec<u8>,
    /// Offset of the end of each line.
    ends: Vec<usize>,
}

impl Block {
    fn fill(&mut self, input: &mut impl BufRead) -> io::Result<()> {
        while self.bytes.len() < BLOCK {
            let count = input
                .by_ref()
                .take(LONGEST_LINE as u64)
                .read_until(b'\n', &mut self.bytes)?;
            match count {
                0 => break,
                LONGEST_LINE => {
                    let text = format!("the line is longer than {LONGEST_LINE} bytes; reading stops here");
                    return Err(io::Error::other(text));
                }
                _ => self.ends.push(self.bytes.len()),
            }
        }
        Ok(())
    }

    fn lines(&self) -> impl Iterator<Item = &[u8]> {
        let begins = std::iter::once(0).chain(self.ends.iter().copied());
        begins
            .zip(&self.ends)
            .filter_map(|(from, to)| self.bytes.get(from..*to))
    }
}
