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
        self.header.clear();
        let keep = |line: &[u8]| self.header.extend(self.header_name.and_then(|name| field(line, name)));
        let head = ResponseHead::request(&mut self.stream, request, keep).await?;
        self.body.clear();
        head.read_body(&mut self.stream, &mut self.body).await?;
        ensure!(head.status == expected, "{} {:.500}", head.status, String::from_utf8_lossy(&self.body));
        Ok(&self.body)
    }

    /// The selected header of the last response; empty if it had none.
    pub fn header(&self) -> &str {
        &self.header
    }
}

pub struct ResponseHead {
    pub status: u16,
    /// The length of the body, or `None` if it comes in chunks.
    length: Option<usize>,
}

impl ResponseHead {
    /// Sends a request, and reads the response up to its body. `header` gets the lines that are not about the length.
    pub async fn request(
        stream: &mut BufferedStream,
        request: &[u8],
        mut header: impl FnMut(&[u8]),
    ) -> Result<Self> {
        stream.write(request).await?;
        let status = stream.line().await?.strip_prefix(b"HTTP/1.1 ").and_then(|rest| rest.get(..3));
        let mut head =
            Self { status: from_utf8(status.context("no status line")?)?.parse()?, length: Some(0) };
        loop {
            let line = stream.line().await?;
            if line.is_empty() {
                return Ok(head);
            } else if let Some(value) = field(line, "content-length:") {
                head.length = Some(value.parse()?);
            } else if field(line, "transfer-encoding:").is_some() {
                head.length = None;
            } else {
                header(line);
            }
        }
    }

    /// Appends the whole body to `body`.
    pub async fn read_body(&self, stream: &mut BufferedStream, body: &mut Vec<u8>) -> Result<()> {
        match self.length {
            Some(length) => body.extend_from_slice(stream.take(length).await?),
            None => while read_chunk(stream, body).await? {},
        }
        stream.release();
        Ok(())
    }
}

/// Appends the next chunk to `body`. Returns whether the body goes on.
pub async fn read_chunk(stream: &mut BufferedStream, body: &mut Vec<u8>) -> Result<bool> {
    let length = usize::from_str_radix(from_utf8(stream.line().await?)?, 16)?;
    body.extend_from_slice(stream.take(length).await?);
    ensure!(stream.line().await?.is_empty(), "unexpected bytes after a chunk");
    Ok(length > 0)
}

/// The value of a header line, if the line starts with `name`.
pub fn field<'a>(line: &'a [u8], name: &str) -> Option<&'a str> {
    let (start, value) = line.split_at_checked(name.len())?;
    start.eq_ignore_ascii_case(name.as_bytes()).then(|| from_utf8(value.trim_ascii()).ok())?
}
