//! HTTP/1.1 (RFC 9112) on a keep-alive connection, one request at a time.

use std::str::from_utf8;

use anyhow::{Context, Result, ensure};

use super::buffer::BufferedStream;
use crate::cluster::dial;
use crate::document::{key_name, rename_key};

/// A request in which only the key and the body change.
pub struct RequestTemplate {
    bytes: Vec<u8>,
    key_end: usize,
}

impl RequestTemplate {
    /// The name of the key stands between `before`, which starts with the method, and `after`. Each line of `headers`
    /// ends with CRLF.
    pub fn new(before: &str, after: &str, headers: &str, body_bytes: usize) -> Self {
        let start = format!("{before}{}", key_name(0));
        let length = if body_bytes > 0 { format!("content-length: {body_bytes}\r\n") } else { String::new() };
        let text = format!("{start}{after} HTTP/1.1\r\n{headers}{length}\r\n{}", " ".repeat(body_bytes));
        Self { bytes: text.into_bytes(), key_end: start.len() }
    }

    /// The bytes to send. `body` must have the length that the template was made for.
    pub fn fill(&mut self, key: usize, body: &[u8]) -> &[u8] {
        rename_key(&mut self.bytes[..self.key_end], key);
        let start = self.bytes.len() - body.len();
        self.bytes[start..].copy_from_slice(body);
        &self.bytes
    }
}

pub struct HttpConnection {
    stream: BufferedStream,
    /// The name of the response header that is kept, with its colon.
    header_name: Option<&'static str>,
    header: String,
    body: Vec<u8>,
}

impl HttpConnection {
    /// `header_name`, such as `server:`, selects what [`Self::header`] returns.
    pub async fn open(authority: &str, header_name: Option<&'static str>) -> Result<Self> {
        let stream = BufferedStream::new(dial(authority).await?);
        Ok(Self { stream, header_name, header: String::new(), body: Vec::new() })
    }

    /// Sends a request and returns the body of the response. Any status but `expected` is an error.
    pub async fn exchange(&mut self, request: &[u8], expected: u16) -> Result<&[u8]> {
        self.stream.write(request).await?;
        let status = self.stream.line().await?.strip_prefix(b"HTTP/1.1 ").and_then(|rest| rest.get(..3));
        let status: u16 = from_utf8(status.context("no status line")?)?.parse()?;
        self.body.clear();
        match self.read_headers().await? {
            Some(length) => self.body.extend_from_slice(self.stream.take(length).await?),
            None => self.read_chunks().await?,
        }
        ensure!(status == expected, "{status} {:.500}", String::from_utf8_lossy(&self.body));
        Ok(&self.body)
    }

    /// The selected header of the last response; empty if it had none.
    pub fn header(&self) -> &str {
        &self.header
    }

    /// Returns the length of the body, or `None` if it comes in chunks.
    async fn read_headers(&mut self) -> Result<Option<usize>> {
        self.header.clear();
        let mut length = Some(0);
        loop {
            let line = self.stream.line().await?;
            if line.is_empty() {
                return Ok(length);
            } else if let Some(value) = field(line, "content-length:") {
                length = Some(value.parse()?);
            } else if field(line, "transfer-encoding:").is_some() {
                length = None;
            } else if let Some(value) = self.header_name.and_then(|name| field(line, name)) {
                self.header.push_str(value);
            }
        }
    }

    async fn read_chunks(&mut self) -> Result<()> {
        loop {
            let length = usize::from_str_radix(from_utf8(self.stream.line().await?)?, 16)?;
            self.body.extend_from_slice(self.stream.take(length).await?);
            ensure!(self.stream.line().await?.is_empty(), "unexpected bytes after a chunk");
            if length == 0 {
                return Ok(());
            }
        }
    }
}

/// The value of a header line, if the line starts with `name`.
fn field<'a>(line: &'a [u8], name: &str) -> Option<&'a str> {
    let (start, value) = line.split_at_checked(name.len())?;
    start.eq_ignore_ascii_case(name.as_bytes()).then(|| from_utf8(value.trim_ascii()).ok())?
}
