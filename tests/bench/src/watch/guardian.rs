//! Guardian's watch: Server-Sent Events, read as they arrive. A chunk holds whole lines, so the framing of chunks
//! is skipped like any unknown line.

use anyhow::{Result, ensure};
use tokio::net::TcpStream;

use super::value::number;
use crate::wire::BufferedStream;

pub struct GuardianWatch(BufferedStream);

impl GuardianWatch {
    /// Sends the request, and reads the snapshot with which a watch starts.
    pub async fn open(stream: TcpStream, request: &str) -> Result<Self> {
        let mut stream = BufferedStream::new(stream);
        stream.write(request.as_bytes()).await?;
        let status = stream.line().await?;
        ensure!(status.starts_with(b"HTTP/1.1 200"), "the watch was refused: {}", status.escape_ascii());
        while stream.line().await? != b"event: synced" {}
        Ok(Self(stream))
    }

    /// Waits for the next change, and returns its number.
    pub async fn next(&mut self) -> Result<u64> {
        while self.0.line().await? != b"event: put" {}
        loop {
            if let Some(data) = self.0.line().await?.strip_prefix(b"data:") {
                return number(data);
            }
        }
    }
}
