//! gRPC on HTTP/2 (RFC 9113), one call with one small request at a time.
//!
//! Such calls never exhaust the server's flow-control windows, so those are not tracked. Response headers are not
//! decoded: a call has failed if its stream ends without a message.

use anyhow::{Result, bail, ensure};
use bytes::{Buf as _, BytesMut};
use prost::Message;
use tokio::net::TcpStream;

use super::buffer::BufferedStream;

const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const FRAME_HEADER_BYTES: usize = 9;
const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const GOAWAY: u8 = 7;
const WINDOW_UPDATE: u8 = 8;
const END_STREAM: u8 = 1;
const ACK: u8 = 1;
const END_HEADERS: u8 = 4;
const INITIAL_WINDOW_SIZE: u8 = 4;
/// The receive window of the connection and of each stream.
const WINDOW_BYTES: u32 = 1 << 30;
/// A message starts with a compression flag and its length.
const MESSAGE_PREFIX_BYTES: usize = 5;
/// HPACK (RFC 7541): `:method: POST` and `:scheme: http` from the static table.
const POST_HTTP: [u8; 2] = [0x83, 0x86];
/// HPACK: a field with a literal name, which the server adds to its dynamic table.
const NEW_FIELD: u8 = 0x40;
/// HPACK: the four newest fields of the dynamic table, the oldest first.
const SAME_FIELDS: [u8; 4] = [0xc1, 0xc0, 0xbf, 0xbe];

pub struct GrpcConnection {
    stream: BufferedStream,
    authority: String,
    /// The method of the last call.
    path: &'static str,
    next_stream_id: u32,
    is_call_open: bool,
    /// Frames to send. Acknowledgements wait here for the next request, which saves both sides a system call.
    output: Vec<u8>,
    messages: BytesMut,
    /// The part of the connection's receive window that is used up.
    received_bytes: u32,
}

impl GrpcConnection {
    pub fn new(stream: TcpStream) -> Result<Self> {
        let mut output = PREFACE.to_vec();
        let window = WINDOW_BYTES.to_be_bytes();
        frame(&mut output, SETTINGS, 0, 0, &[&[0, INITIAL_WINDOW_SIZE], &window])?;
        frame(&mut output, WINDOW_UPDATE, 0, 0, &[&window])?;
        Ok(Self {
            authority: stream.peer_addr()?.to_string(),
            stream: BufferedStream::new(stream),
            path: "",
            next_stream_id: 1,
            is_call_open: false,
            output,
            messages: BytesMut::new(),
            received_bytes: 0,
        })
    }

    pub async fn unary<A: Message + Default>(
        &mut self,
        path: &'static str,
        request: &impl Message,
    ) -> Result<A> {
        self.start(path, request, END_STREAM).await?;
        while self.is_call_open {
            self.read_frame().await?;
        }
        self.message().await
    }

    /// Starts a call that stays open in both directions, and returns its first message.
    pub async fn streaming<A: Message + Default>(
        &mut self,
        path: &'static str,
        request: &impl Message,
    ) -> Result<A> {
        self.start(path, request, 0).await?;
        let first = self.message().await?;
        self.flush().await?;
        Ok(first)
    }

    /// The next message of the current call.
    pub async fn message<A: Message + Default>(&mut self) -> Result<A> {
        loop {
            if let Some(mut length) = self.messages.get(1..MESSAGE_PREFIX_BYTES) {
                let length = length.get_u32() as usize;
                if self.messages.len() >= MESSAGE_PREFIX_BYTES + length {
                    self.messages.advance(MESSAGE_PREFIX_BYTES);
                    // The message takes the buffer with it, so that a waiting connection holds none.
                    let rest = BytesMut::from(&self.messages[length..]);
                    let mut message = std::mem::replace(&mut self.messages, rest);
                    message.truncate(length);
                    return Ok(A::decode(message.freeze())?);
                }
            }
            ensure!(self.is_call_open, "{} ended without a message", self.path);
            self.read_frame().await?;
        }
    }

    async fn start(&mut self, path: &'static str, request: &impl Message, flags: u8) -> Result<()> {
        let id = self.next_stream_id;
        self.next_stream_id += 2;
        self.is_call_open = true;
        if std::mem::replace(&mut self.path, path) == path {
            frame(&mut self.output, HEADERS, END_HEADERS, id, &[&POST_HTTP, &SAME_FIELDS])?;
        } else {
            let fields = self.new_fields()?;
            frame(&mut self.output, HEADERS, END_HEADERS, id, &[&POST_HTTP, &fields])?;
        }
        let message = request.encode_to_vec();
        let length = u32::try_from(message.len())?.to_be_bytes();
        frame(&mut self.output, DATA, flags, id, &[&[0], &length, &message])?;
        self.flush().await
    }

    fn new_fields(&self) -> Result<Vec<u8>> {
        let mut block = Vec::new();
        for field in [
            [":path", self.path],
            [":authority", &self.authority],
            ["content-type", "application/grpc"],
            ["te", "trailers"],
        ] {
            block.push(NEW_FIELD);
            for text in field {
                ensure!(text.len() < 127, "the length of {text} does not fit into one byte");
                block.push(u8::try_from(text.len())?);
                block.extend_from_slice(text.as_bytes());
            }
        }
        Ok(block)
    }

    async fn flush(&mut self) -> Result<()> {
        if self.received_bytes > WINDOW_BYTES / 2 {
            let increment = std::mem::take(&mut self.received_bytes).to_be_bytes();
            frame(&mut self.output, WINDOW_UPDATE, 0, 0, &[&increment])?;
        }
        self.stream.write(&self.output).await?;
        self.output.clear();
        Ok(())
    }

    async fn read_frame(&mut self) -> Result<()> {
        let mut header = self.stream.take(FRAME_HEADER_BYTES).await?;
        let length = u32::try_from(header.get_uint(3))?;
        let kind = header.get_u8();
        let flags = header.get_u8();
        let id = header.get_u32();
        let payload = self.stream.take(length as usize).await?;
        match kind {
            DATA => {
                self.messages.extend_from_slice(payload);
                self.received_bytes += length;
            }
            SETTINGS if flags & ACK == 0 => frame(&mut self.output, SETTINGS, ACK, 0, &[])?,
            PING if flags & ACK == 0 => frame(&mut self.output, PING, ACK, 0, &[payload])?,
            // A server may also reset a stream that it has already answered.
            RST_STREAM if id + 2 == self.next_stream_id => bail!("{} was reset: {payload:?}", self.path),
            GOAWAY => bail!("the server ends the connection: {}", payload.escape_ascii()),
            _ => {}
        }
        if matches!(kind, DATA | HEADERS) && flags & END_STREAM != 0 {
            self.is_call_open = false;
        }
        Ok(())
    }
}

/// Appends a frame whose payload consists of `parts`.
fn frame(output: &mut Vec<u8>, kind: u8, flags: u8, stream_id: u32, parts: &[&[u8]]) -> Result<()> {
    let length = u32::try_from(parts.iter().map(|part| part.len()).sum::<usize>())?;
    output.extend_from_slice(&length.to_be_bytes()[1..]);
    output.extend_from_slice(&[kind, flags]);
    output.extend_from_slice(&stream_id.to_be_bytes());
    for part in parts {
        output.extend_from_slice(part);
    }
    Ok(())
}
