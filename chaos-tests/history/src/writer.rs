//! Writes a history line by line during a run. If the process is killed, only the lines that were still buffered are
//! missing.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;

use super::lines::{End, Header, Line, VERSION};

/// A history that is being written.
#[derive(Debug)]
pub struct Writer<W: Write = BufWriter<File>> {
    out: W,
    lines: u64,
}

impl Writer {
    /// Creates a file and writes the header.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn create(path: &Path, header: Header) -> io::Result<Self> {
        Self::new(BufWriter::new(File::create(path)?), header)
    }
}

impl<W: Write> Writer<W> {
    /// Writes the header to `out`.
    ///
    /// # Errors
    /// If it cannot be written.
    pub fn new(out: W, header: Header) -> io::Result<Self> {
        let mut writer = Writer { out, lines: 0 };
        writer.write(&Line::Header(Header {
            version: VERSION,
            ..header
        }))?;
        Ok(writer)
    }

    /// Adds a line and returns its number.
    ///
    /// # Errors
    /// If it cannot be written.
    pub fn write(&mut self, line: &Line) -> io::Result<u64> {
        serde_json::to_writer(&mut self.out, line)?;
        self.out.write_all(b"\n")?;
        self.lines += 1;
        Ok(self.lines)
    }

    /// Hands buffered lines to the operating system. Call this before anything that may end the process.
    ///
    /// # Errors
    /// If they cannot be written.
    pub fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }

    /// Writes the last line, with a time of the run's clock, and returns the output.
    ///
    /// # Errors
    /// If it cannot be written.
    pub fn end(mut self, at_ns: u64) -> io::Result<W> {
        let lines = self.lines;
        self.write(&Line::End(End { at_ns, lines }))?;
        self.out.flush()?;
        Ok(self.out)
    }
}
