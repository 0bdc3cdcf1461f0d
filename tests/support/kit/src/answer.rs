//! A complete response, and assertions on it.

use crate::print;
use reqwest::header::HeaderMap;
use serde_json::Value;

/// A complete response.
#[derive(Clone, Debug)]
pub struct Answer {
    /// The request, for messages.
    pub request: String,
    pub status: u16,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

impl Answer {
    /// Whether this is a response that an election causes.
    pub fn is_interrupted(&self) -> bool {
        matches!(self.status, 503 | 504) && matches!(self.code().as_str(), "no_leader" | "outcome_unknown")
    }

    /// The text of a header.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).map(|value| value.to_str().expect("headers are ASCII"))
    }

    pub fn text(&self) -> &str {
        std::str::from_utf8(&self.body).unwrap_or_else(|_| panic!("{}: the body is not UTF-8", self.request))
    }

    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body)
            .unwrap_or_else(|error| panic!("{}: {error}: {:?}", self.request, self.text()))
    }

    /// Panics with the response unless it has this status.
    #[track_caller]
    #[expect(clippy::return_self_not_must_use, reason = "most callers only want the panic")]
    pub fn is(self, status: u16) -> Self {
        assert_eq!(self.status, status, "{}: {}", self.request, String::from_utf8_lossy(&self.body));
        self
    }

    /// Panics unless the response is this error; returns the problem.
    #[track_caller]
    pub fn refused(self, status: u16, code: &str) -> Value {
        let problem = self.is(status).json();
        assert_eq!(problem["code"], code, "{problem}");
        problem
    }

    /// The error code; empty for a success.
    pub fn code(&self) -> String {
        if self.status < 400 {
            return String::new();
        }
        self.json()["code"].as_str().unwrap_or_default().to_owned()
    }

    /// The number in the entity tag.
    #[track_caller]
    pub fn etag(&self) -> u64 {
        let tag = self.header("etag").unwrap_or_else(|| panic!("{}: no ETag", self.request));
        let number = tag.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
        number.and_then(|text| text.parse().ok()).unwrap_or_else(|| panic!("{}: ETag {tag}", self.request))
    }

    /// The value of `Guardian-Revision`.
    #[track_caller]
    pub fn revision(&self) -> u64 {
        let text = self.header("guardian-revision");
        let number = text.and_then(|text| text.parse().ok());
        number.unwrap_or_else(|| panic!("{}: Guardian-Revision {text:?}", self.request))
    }

    pub fn print(&self) {
        print(format_args!("{} -> {} {}", self.request, self.status, String::from_utf8_lossy(&self.body)));
    }
}
