//! A TCP stream whose input is read as slices of one buffer. It knows no protocol.

use std::io::{BufRead as _, ErrorKind};

use anyhow::{Result, ensure};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

/// The room for a read, in bytes. Every measured response fits. A stream that waits holds no buffer, so thousands of
/// streams use the same memory in turn.
const READ_BYTES: usize = 60 * 1024;

pub struct BufferedStream {
    stream: TcpStream,
    input: Vec<u8>,
    /// The bytes of `input` that have been returned.
    consumed: usize,
}

impl BufferedStream {
    pub fn new(stream: TcpStream) -> Self {
        Self { stream, input: Vec::new(), consumed: 0 }
    }

    pub async fn write(&mut self, bytes: &[u8]) -> Result<()> {
        Ok(self.stream.write_all(bytes).await?)
    }

    /// The next line, without the white space at its end.
    pub async fn line(&mut self) -> Result<&[u8]> {
        loop {
            let length = (&self.input[self.consumed..]).skip_until(b'\n')?;
            if length > 0 && self.input[self.consumed + length - 1] == b'\n' {
                return Ok(self.consume(length).trim_ascii_end());
            }
            self.fill().await?;
        }
    }

    /// The next `length` bytes.
    pub async fn take(&mut self, length: usize) -> Result<&[u8]> {
        while self.input.len() - self.consumed < length {
            self.fill().await?;
        }
        Ok(self.consume(length))
    }

    /// Whether the server has closed a connection on which no response is due.
    pub fn is_closed(&self) -> bool {
        !self.stream.try_read(&mut [0]).is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
    }

    /// Drops the input that has been returned, and frees the buffer if that was all.
    pub fn release(&mut self) {
        self.input.drain(..std::mem::take(&mut self.consumed));
        if self.input.is_empty() {
            self.input = Vec::new();
        }
    }

    fn consume(&mut self, length: usize) -> &[u8] {
        self.consumed += length;
        &self.input[self.consumed - length..self.consumed]
    }

    async fn fill(&mut self) -> Result<()> {
        self.release();
        self.stream.readable().await?;
        if self.input.len() == self.input.capacity() {
            self.input.reserve(READ_BYTES);
        }
        ensure!(self.stream.read_buf(&mut self.input).await? > 0, "the server closed the connection");
        Ok(())
    }
}
