//! The messages on standard input and output. Every request gets an answer, also one that cannot be read. The SDK's own
//! transport drops such a line, and its client then waits.

use rmcp::model::RequestId;
use rmcp::service::{RxJsonRpcMessage, TxJsonRpcMessage};
use rmcp::transport::Transport;
use rmcp::transport::async_rw::AsyncRwTransport;
use rmcp::{ErrorData, RoleServer};
use serde_json::Value;
use std::mem;
use tokio::io::{self, AsyncBufReadExt as _, BufReader, Empty, Stdin, Stdout};
use tokio::task::JoinHandle;

/// Maximum size of a message, in bytes.
const LINE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Maximum size of a message without its nested values, in bytes.
const OUTLINE_BYTES_MAX: usize = 4096;

pub(crate) struct LineTransport {
    input: BufReader<Stdin>,
    line: InputLine,
    output: AsyncRwTransport<RoleServer, Empty, Stdout>,
    /// The answer to the last line that could not be read, while it is written.
    refusal: Option<JoinHandle<io::Result<()>>>,
}

/// A line, as far as it has arrived.
#[derive(Default)]
struct InputLine {
    /// Incomplete if `bytes` is over the limit.
    text: Vec<u8>,
    bytes: usize,
    /// The text with empty nested values. It has the id wherever that stands, and whatever is wrong with the arguments.
    outline: Vec<u8>,
    depth: usize,
    is_in_string: bool,
    is_escaped: bool,
}

enum TransportLine {
    Message(Box<RxJsonRpcMessage<RoleServer>>),
    Fault(ErrorData, Option<RequestId>),
    /// An empty line, or a faulty message that must get no answer.
    Nothing,
}

impl LineTransport {
    pub(crate) fn new() -> Self {
        let output = AsyncRwTransport::new(io::empty(), io::stdout());
        Self { input: BufReader::new(io::stdin()), line: InputLine::default(), output, refusal: None }
    }
}

impl Transport<RoleServer> for LineTransport {
    type Error = io::Error;

    fn send(
        &mut self,
        item: TxJsonRpcMessage<RoleServer>,
    ) -> impl Future<Output = io::Result<()>> + Send + 'static {
        self.output.send(item)
    }

    /// The SDK may drop this future at any wait, so all progress is in `self`.
    async fn receive(&mut self) -> Option<RxJsonRpcMessage<RoleServer>> {
        loop {
            if let Some(refusal) = &mut self.refusal {
                let written = refusal.await;
                self.refusal = None;
                written.ok()?.ok()?;
            }

            let buffer = self.input.fill_buf().await.ok().filter(|buffer| !buffer.is_empty())?;
            let end = buffer.iter().position(|byte| *byte == b'\n');
            let length = end.map_or(buffer.len(), |end| end + 1);
            self.line.extend(&buffer[..length]);
            self.input.consume(length);
            if end.is_none() {
                continue;
            }

            match mem::take(&mut self.line).content() {
                TransportLine::Message(message) => return Some(*message),
                TransportLine::Fault(error, id) => {
                    let answer = TxJsonRpcMessage::<RoleServer>::error(error, id);
                    self.refusal = Some(tokio::spawn(self.output.send(answer)));
                }
                TransportLine::Nothing => {}
            }
        }
    }

    async fn close(&mut self) -> io::Result<()> {
        self.output.close().await
    }
}

impl InputLine {
    fn extend(&mut self, part: &[u8]) {
        self.bytes += part.len();
        if self.bytes <= LINE_BYTES_MAX {
            self.text.extend_from_slice(part);
        }

        for &byte in part {
            let before = self.depth;
            match byte {
                _ if self.is_escaped => self.is_escaped = false,
                b'\\' if self.is_in_string => self.is_escaped = true,
                b'"' => self.is_in_string = !self.is_in_string,
                b'{' | b'[' if !self.is_in_string => self.depth += 1,
                b'}' | b']' if !self.is_in_string => self.depth = self.depth.saturating_sub(1),
                _ => {}
            }
            if before.min(self.depth) <= 1 && self.outline.len() < OUTLINE_BYTES_MAX {
                self.outline.push(byte);
            }
        }
    }

    fn content(&self) -> TransportLine {
        let text = self.text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&self.text);
        let error = if self.bytes > LINE_BYTES_MAX {
            let message =
                format!("the message has {} bytes, at most {LINE_BYTES_MAX} are allowed", self.bytes);
            ErrorData::invalid_request(message, None)
        } else if text.trim_ascii().is_empty() {
            return TransportLine::Nothing;
        } else {
            match serde_json::from_slice(text) {
                Ok(message) => return TransportLine::Message(message),
                Err(error) if error.is_data() => {
                    ErrorData::invalid_request("the line is no JSON-RPC message", None)
                }
                Err(error) => ErrorData::parse_error(
                    format!("the line is not JSON with whole characters: {error}"),
                    None,
                ),
            }
        };

        let outline: Value = serde_json::from_slice(&self.outline).unwrap_or_default();
        let has = |name: &str| outline.get(name).is_some();
        if has("result") || has("error") || (has("method") && !has("id")) {
            return TransportLine::Nothing;
        }
        TransportLine::Fault(error, serde_json::from_value(outline["id"].clone()).ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The error and the id in the answer to a line.
    fn fault(text: &str) -> Option<(String, Option<RequestId>)> {
        let mut line = InputLine::default();
        line.extend(text.as_bytes());
        match line.content() {
            TransportLine::Fault(error, id) => Some((error.message.into_owned(), id)),
            TransportLine::Message(_) | TransportLine::Nothing => None,
        }
    }

    fn search(text: &str) -> String {
        let params = format!(r#"{{"name":"search","arguments":{{"id":1,"text":"{text}"}}}}"#);
        format!(r#"{{"method":"tools/call","params":{params},"jsonrpc":"2.0","id":7}}"#)
    }

    #[test]
    fn a_call_that_cannot_be_read_is_answered_with_its_id() {
        assert_eq!(fault(&search(r#"a\"}"#)), None);
        for (text, cause) in
            [(r"a}\ud83d".to_owned(), "not JSON"), ("a".repeat(LINE_BYTES_MAX), "at most 16777216")]
        {
            let (message, id) = fault(&search(&text)).expect("an error");
            assert!(message.contains(cause), "{message}");
            assert_eq!(id, Some(RequestId::Number(7)));
        }
        assert!(matches!(fault("hello"), Some((_, None))));
    }

    #[test]
    fn a_notification_or_a_response_gets_no_answer() {
        for line in ["\r\n", r#"{"method":"a","params":["\ud83d"]}"#, r#"{"id":1,"error":["\ud83d"]}"#] {
            assert_eq!(fault(line), None, "{line}");
        }
    }
}
