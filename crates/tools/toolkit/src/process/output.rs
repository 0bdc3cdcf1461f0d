//! The end of a command's output, as the reason of its failure.

use std::process::ExitStatus;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt as _};

/// Maximum wait for the rest of the output after a command has exited.
pub const OUTPUT_PAUSE: Duration = Duration::from_millis(100);
/// Maximum number of output bytes quoted in the error of a failed command.
const OUTPUT_BYTES_MAX: usize = 1024;

/// Reads the stream to its end, and then closes it. Keeps its last bytes in `last`.
pub async fn end_of(stream: &mut Option<impl AsyncRead + Unpin>, last: &mut Vec<u8>) {
    let Some(open) = stream.as_mut() else { return };
    let mut buffer = [0; OUTPUT_BYTES_MAX];
    while let Ok(count @ 1..) = open.read(&mut buffer).await {
        last.extend_from_slice(&buffer[..count]);
        last.drain(..last.len().saturating_sub(OUTPUT_BYTES_MAX));
    }
    *stream = None;
}

pub fn failure(program: &str, status: ExitStatus, output: &str) -> String {
    let separator = if output.trim().is_empty() { "" } else { ": " };
    format!("`{program}` failed with {status}{separator}{}", output.trim())
}
