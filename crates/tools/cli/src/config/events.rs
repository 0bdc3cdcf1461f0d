//! `guardian events`: prints which parts of a project change.

use crate::invocation::Invocation;
use clap::Args;
use guardian_client::api::{ProjectEventBody, operations};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::time::Duration;

/// A stream counts as lost after this time without an event. A node sends a bookmark at least once a minute.
const SILENCE_MAX: Duration = Duration::from_secs(90);
/// Pause before a lost stream is opened again.
const REOPEN_PAUSE: Duration = Duration::from_secs(1);

/// `guardian events`.
#[derive(Args, Debug)]
pub struct EventsArgs {
    /// Start with the changes after this revision, instead of now
    #[arg(long, value_name = "REVISION")]
    after: Option<u64>,
    /// Stop after the first event
    #[arg(long)]
    once: bool,
}

/// Runs the command. A lost stream is resumed, on any node.
pub async fn run(invocation: &Invocation, EventsArgs { mut after, once }: EventsArgs) -> Result {
    invocation.target.refuse_environment("the project, and follows all of them")?;
    loop {
        let call =
            invocation.project()?.request(operations::watch_project()).query_if("after_revision", after);
        let mut stream = call.header("Accept", "text/event-stream").timeout(SILENCE_MAX).download().await?;
        let mut unread = Vec::new();
        while let Ok(Some(chunk)) = stream.chunk_in_time().await {
            unread.extend(chunk);
            while let Some(end) = unread.iter().position(|byte| *byte == b'\n') {
                let line: Vec<u8> = unread.drain(..=end).collect();
                let Some(data) = line.strip_prefix(b"data: ") else { continue };
                let event: ProjectEventBody = serde_json::from_slice(data).map_err(|error| {
                    Failure::new(exit::FAILED, format!("an event cannot be read: {error}"))
                })?;
                after = Some(event.revision);
                if !event.configs.is_empty() || !event.topics.is_empty() {
                    invocation.out.value(&event, &event.revision.to_string(), || text(&event))?;
                    if once {
                        return Ok(());
                    }
                }
            }
        }
        tokio::time::sleep(REOPEN_PAUSE).await;
    }
}

fn text(event: &ProjectEventBody) -> String {
    let configs = event.configs.iter().map(|changed| {
        let keys = changed.keys.as_ref().map_or_else(|| "any config".to_owned(), |keys| keys.join(", "));
        format!("{} in {}", keys, changed.environment)
    });
    format!(
        "revision {}: {}",
        event.revision,
        configs.chain(event.topics.iter().cloned()).collect::<Vec<_>>().join("; ")
    )
}
