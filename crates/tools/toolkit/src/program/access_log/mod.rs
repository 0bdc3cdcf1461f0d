//! The requests of a program, from its access log. No text of a line is kept or quoted, because it may have secrets.

mod line;
mod tail;
#[cfg(test)]
mod tests;

use super::source::SourceNews;
use guardian_client::ObservedRequest;
use line::{LogLine, UPGRADED};
use reqwest::Url;
use std::io;
use std::path::{Path, PathBuf};
use tail::{LogTail, TailItem};

/// How the `User-Agent` of the health check begins.
const OWN_USER_AGENT: &str = "guardian-health/";
/// How much of the end of a log is searched for its format.
const SAMPLE_BYTES: u64 = 256 * 1024;

#[derive(Debug)]
pub(super) struct AccessLogReader {
    tail: LogTail,
    /// The URL of the health check.
    probe: Option<Url>,
}

impl AccessLogReader {
    pub(super) fn new(path: PathBuf, probe: Option<Url>) -> Self {
        Self { tail: LogTail::new(path), probe }
    }

    /// Passes on the requests that were logged since the last call, except those of the health check. It blocks.
    pub(super) fn read(&mut self, mut count: impl FnMut(&ObservedRequest<'_>)) -> SourceNews {
        let mut news = SourceNews::default();
        let result = self.tail.read(|item| match item {
            TailItem::SkippedBytes(bytes) => news.skipped_bytes += bytes,
            TailItem::OverlongLine => news.unreadable_lines += 1,
            TailItem::Line(bytes) => {
                let text = String::from_utf8_lossy(bytes);
                let Some(line) = LogLine::parse(&text) else {
                    news.unreadable_lines += 1;
                    return;
                };
                news.format = Some(line.format_name());
                if !is_own_probe(&line, self.probe.as_ref()) {
                    let request = request_of(&line);
                    news.requests += u64::from(!request.is_probe());
                    count(&request);
                }
            }
        });
        news.failure = result.err().map(|error| error.to_string());
        news
    }
}

/// Says which format the last lines of a log have, and fails if they have none.
pub(super) fn describe(path: &Path) -> io::Result<String> {
    let mut format = None;
    let mut lines = 0;
    let mut unreadable = 0;
    tail::read_end(path, SAMPLE_BYTES, |item| {
        let found = match item {
            TailItem::Line(bytes) => {
                LogLine::parse(&String::from_utf8_lossy(bytes)).map(|line| line.format_name())
            }
            TailItem::OverlongLine | TailItem::SkippedBytes(_) => None,
        };
        lines += 1;
        unreadable += u32::from(found.is_none());
        format = found.or(format);
    })?;

    match format {
        None if path.metadata()?.len() == 0 => Err(io::Error::other("it is empty")),
        None => Err(io::Error::other("expected the common or the combined format, or JSON lines")),
        Some(format) if unreadable == 0 => Ok(format!("found {format}")),
        Some(format) => Ok(format!("found {format}, but cannot read {unreadable} of its last {lines} lines")),
    }
}

fn is_own_probe(line: &LogLine<'_>, probe: Option<&Url>) -> bool {
    match &line.user_agent {
        Some(agent) => agent.starts_with(OWN_USER_AGENT),
        None => line.method == "GET" && probe.is_some_and(|url| line.path() == Some(url.path())),
    }
}

fn request_of<'a>(line: &'a LogLine<'_>) -> ObservedRequest<'a> {
    let mut request = ObservedRequest::new(line.status);
    request.method = &line.method;
    request.path = line.path();
    request.user_agent = line.user_agent.as_deref();
    // An upgraded connection is logged with its whole lifetime.
    request.duration = line.duration.filter(|_| line.status != Some(UPGRADED));
    request
}
