//! The query parameters of reads. Unlike on a node, reads are stale by default.

use super::answer::Refusal;
use percent_encoding::percent_decode_str;
use std::time::Duration;

/// The default page size, the same as on a node.
const PAGE_SIZE_DEFAULT: usize = 50;
const PAGE_SIZE_MAX: usize = 1000;
const WAIT_MAX: Duration = Duration::from_mins(1);

/// The query parameters of a read.
#[derive(Debug)]
pub struct ReadParameters {
    /// The prefix of the keys.
    pub prefix: String,
    /// The last key of the previous page.
    pub page_token: Option<String>,
    /// Maximum number of items.
    pub page_size: usize,
    /// Whether items contain their documents.
    pub with_content: bool,
    /// Whether the request has `reveal=false`.
    pub wants_ciphertext: bool,
    /// The maximum wait for a change.
    pub wait: Duration,
}

impl ReadParameters {
    /// Parses the parameters. Refuses parameters that only nodes support.
    pub fn parse(text: &str) -> Result<Self, Refusal> {
        let prefix = String::new();
        let page_size = PAGE_SIZE_DEFAULT;
        let mut query = Self {
            prefix,
            page_token: None,
            page_size,
            with_content: false,
            wants_ciphertext: false,
            wait: Duration::ZERO,
        };

        for pair in text.split('&').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let value = value.replace('+', " ");
            let value = percent_decode_str(&value).decode_utf8_lossy().into_owned();
            match (name, value.as_str()) {
                ("prefix", _) => query.prefix = value,
                ("page_token", _) => query.page_token = Some(value).filter(|token| !token.is_empty()),
                ("page_size", size) => {
                    let size = size.parse().ok().filter(|size| (1..=PAGE_SIZE_MAX).contains(size));
                    query.page_size =
                        size.ok_or_else(|| Refusal::parameter(name, "must be from 1 to 1000"))?;
                }
                ("include", "content") => query.with_content = true,
                ("reveal", "true" | "false") => query.wants_ciphertext = value == "false",
                ("wait", text) => {
                    let wait = wait(text).filter(|wait| *wait <= WAIT_MAX);
                    query.wait = wait
                        .ok_or_else(|| Refusal::parameter(name, "must be a time such as 30s, at most 60s"))?;
                }
                ("consistency", "stale" | "linearizable-or-stale") => {}
                ("consistency", _) => {
                    let detail = "the agent may not have the newest state; read from a node, or with consistency=stale";
                    return Err(Refusal::unavailable(detail));
                }
                _ => {
                    return Err(Refusal::not_served(format!(
                        "the agent does not support the parameter {name}={value}"
                    )));
                }
            }
        }
        Ok(query)
    }
}

/// Parses a duration such as `30s` or `500ms`.
fn wait(text: &str) -> Option<Duration> {
    match text.strip_suffix("ms") {
        Some(number) => number.parse().ok().map(Duration::from_millis),
        None => text.strip_suffix('s')?.parse().ok().map(Duration::from_secs),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::StatusCode;

    fn check(text: &str, refused: Option<StatusCode>) {
        assert_eq!(ReadParameters::parse(text).err().map(|refusal| refusal.status()), refused, "{text}");
    }

    #[test]
    fn only_a_node_knows_the_newest_state_and_the_past() {
        for text in
            ["", "consistency=stale", "consistency=linearizable-or-stale", "wait=500ms&page_size=1000"]
        {
            check(text, None);
        }
        check("consistency=linearizable", Some(StatusCode::SERVICE_UNAVAILABLE));
        for text in ["version=3", "at=2026-11-21T08:00:00Z", "deleted=true", "include=history"] {
            check(text, Some(StatusCode::NOT_IMPLEMENTED));
        }
        for text in ["page_size=0", "page_size=1001", "wait=61s", "wait=5"] {
            check(text, Some(StatusCode::BAD_REQUEST));
        }
    }

    #[test]
    fn parameters_are_decoded() {
        let query =
            ReadParameters::parse("prefix=a%2Fb+c&include=content&page_token=").expect("valid parameters");
        assert_eq!((query.prefix.as_str(), query.page_token, query.with_content), ("a/b c", None, true));
    }
}
