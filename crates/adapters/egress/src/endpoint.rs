//! The parts of a URL that a request needs. The path may be a secret, so no error quotes the URL.

use application::ports::EgressError;
use hyper::Uri;
use url::{Host, Position, Url};

/// Where a request goes.
pub(crate) struct ParsedEndpoint {
    /// An IPv4 address in any spelling, such as `0x7f.1`, is an address here, never a name.
    pub(crate) host: Host,
    pub(crate) port: u16,
    pub(crate) has_tls: bool,
    /// The value of the header `Host`.
    pub(crate) authority: String,
    /// The path and the query.
    pub(crate) target: Uri,
}

impl ParsedEndpoint {
    pub(crate) fn parse(text: &str) -> Result<Self, EgressError> {
        let invalid = |why: &str| EgressError::InvalidUrl(format!("the URL {why}"));
        // The parser drops or replaces these characters, so the request would not go where the text says.
        if text.contains(|letter: char| letter.is_control() || letter.is_whitespace() || letter == '\\') {
            return Err(invalid("must not contain spaces, backslashes or control characters"));
        }
        if !text.contains("://") {
            return Err(invalid("must begin with https:// or http://"));
        }
        let url = Url::parse(text).map_err(|error| invalid(&format!("is malformed: {error}")))?;
        let (Some(host), Some(port), "http" | "https") =
            (url.host(), url.port_or_known_default(), url.scheme())
        else {
            return Err(invalid("must begin with https:// or http://"));
        };
        if !url.username().is_empty() || url.password().is_some() {
            return Err(invalid(
                "must not contain a user or a password: the signature authenticates a message",
            ));
        }
        if port == 0 {
            return Err(invalid("must not have port 0"));
        }
        let target = url[Position::BeforePath..Position::AfterQuery].parse();
        Ok(Self {
            host: host.to_owned(),
            port,
            has_tls: url.scheme() == "https",
            authority: url[Position::BeforeHost..Position::AfterPort].to_owned(),
            target: target
                .map_err(|_| invalid("has a character in its path or query that must be percent-encoded"))?,
        })
    }
}
