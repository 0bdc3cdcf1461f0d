//! The temporary node. It is another process of this program, because the command line knows a server only by its API.

use guardian_client::Client;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::warnings;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};
use tokio::time::timeout;

/// For its start, its end and each request. A large folder on a busy machine needs far less.
const TIME_LIMIT: Duration = Duration::from_mins(2);

/// It also ends if this is dropped, or if this process is killed.
pub(super) struct TemporaryNode {
    process: Child,
    pub(super) client: Client,
}

impl TemporaryNode {
    pub(super) async fn start() -> Result<Self> {
        let failed = |error| Failure::io("the temporary node", &error);
        let mut command = Command::new(std::env::current_exe().map_err(failed)?);
        // No variable may connect it to anything. In a group of its own, it survives an interruption to remove its files.
        command.arg("temporary-node").env_clear().env("TMPDIR", std::env::temp_dir()).process_group(0);
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().map_err(failed)?;

        let mut line = String::new();
        if let Some(output) = process.stdout.take() {
            let read = timeout(TIME_LIMIT, BufReader::new(output).read_line(&mut line)).await;
            read.unwrap_or(Ok(0)).map_err(failed)?;
        }
        let Some((url, api_key)) = line.trim_end().split_once(' ') else {
            return Err(Failure::new(
                exit::FAILED,
                "the temporary node that checks the folder did not start",
            ));
        };

        let builder = Client::builder().endpoints([url]).api_key(api_key).timeout(TIME_LIMIT);
        Ok(Self { process, client: builder.on_coded_warning(warnings::print).build()? })
    }

    /// Waits until it has removed its files.
    pub(super) async fn stop(mut self) {
        // Waiting closes its standard input. It has said itself if it could not remove them.
        let _ = timeout(TIME_LIMIT, self.process.wait()).await;
    }
}
