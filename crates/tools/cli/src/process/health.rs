//! The health check of `guardian run`: a URL, or a shell command that runs beside the supervised one.

use super::child::Child;
use super::options::CommandOptions;
use super::spawn::Launch;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use guardian_client::SecretMask;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::HealthResult;
use guardian_toolkit::process::output::{OUTPUT_PAUSE, end_of, failure};
use guardian_toolkit::process::{HealthUrl, Variables};
use std::future::{pending, ready};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::unix::pipe::Receiver;
use tokio::time::timeout;

const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

/// The value of `--health`.
#[derive(Clone, Debug)]
pub enum RunHealth {
    Url(Box<HealthUrl>),
    Command(String),
}

/// What a health command shares with the supervised one.
#[derive(Clone, Copy, Debug)]
pub struct HealthContext<'a> {
    pub variables: &'a Variables,
    pub options: CommandOptions,
    pub mask: &'a Arc<SecretMask>,
}

impl RunHealth {
    pub fn parse(text: &str) -> std::result::Result<Self, String> {
        let first = text.split_whitespace().next().ok_or("expected a URL or a command")?;
        // No program has a colon in its name, so `localhost:8000/health` is a mistaken URL.
        if first.split('=').next().is_some_and(|name| name.contains(':')) {
            HealthUrl::parse(text).map(Box::new).map(Self::Url)
        } else {
            Ok(Self::Command(text.to_owned()))
        }
    }

    /// Starts a check. Dropping the result ends it.
    pub fn check(&self, child: &mut Child, context: HealthContext<'_>) -> BoxFuture<'static, HealthResult> {
        match self {
            Self::Url(url) => url.check(CHECK_TIMEOUT),
            Self::Command(line) => start(line, child, context)
                .unwrap_or_else(|failure| ready(Err(failure.message().to_owned())).boxed()),
        }
    }
}

fn start(
    line: &str,
    child: &mut Child,
    context: HealthContext<'_>,
) -> Result<BoxFuture<'static, HealthResult>> {
    let no_pipe = |error| Failure::io("cannot create a pipe", &error);
    // The writer is dropped at once, so the check reads an empty input and not that of the supervised command.
    let (empty, _) = io::pipe().map_err(no_pipe)?;
    let (reader, writer) = io::pipe().map_err(no_pipe)?;
    let mut reader = Some(Receiver::from_owned_fd(reader.into()).map_err(no_pipe)?);

    let mut command = child.start_beside(Launch {
        words: &["/bin/sh", "-c", line].map(str::to_owned),
        variables: context.variables.iter().collect(),
        input: Some(empty),
        output: Some(writer),
        options: context.options,
    })?;

    let mask = context.mask.clone();
    Ok(Box::pin(async move {
        let mut output = Vec::new();
        // The output is read meanwhile, because a full pipe would block the check.
        let status = tokio::select! {
            status = timeout(CHECK_TIMEOUT, command.wait()) => status,
            never = end_of(&mut reader, &mut output).then(|()| pending()) => never,
        };
        let status = status.map_err(|_| format!("it did not end within {} s", CHECK_TIMEOUT.as_secs()))?;
        if status.success() {
            return Ok(());
        }

        // A process that the check has left behind may keep the pipe open, so this wait has a limit.
        let _ = timeout(OUTPUT_PAUSE, end_of(&mut reader, &mut output)).await;
        Err(failure("sh", status, &mask.apply(&String::from_utf8_lossy(&output))))
    }))
}
