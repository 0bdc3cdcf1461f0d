//! Responses that are not from Guardian, but from a proxy or another server. They are described in one line, without
//! markup.

use crate::answer::ApiResponse;
use crate::operation::is_evaluation;
use crate::slashes::has_encoded_slash;
use reqwest::header::CONTENT_TYPE;
use reqwest::{Response, Url};

/// Maximum length of a quoted text.
const QUOTED_CHARS_MAX: usize = 120;

/// Whether the response is a web page, which no operation of the API returns. `path` is the path of the request.
pub(crate) fn is_web_page(path: &str, response: &Response) -> bool {
    let kind = response.headers().get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok());
    (path.starts_with("/api/") || is_evaluation(path))
        && kind.is_some_and(|kind| kind.to_ascii_lowercase().contains("html"))
}

/// The sender of a response: `what`, with the name that its software gives itself.
pub(crate) fn sender(what: &str, answer: &ApiResponse) -> String {
    match answer.header("server").or_else(|| answer.header("via")) {
        Some(name) => format!("{what} ({})", one_line(name)),
        None => what.to_owned(),
    }
}

/// Describes the response to a request for `url`: the sender, the likely cause, and the sender's own words.
pub(crate) fn describe(url: &Url, answer: &ApiResponse) -> String {
    let proxy = sender("a proxy", answer);
    let server = sender("the server", answer);
    let cause = match answer.status {
        300..400 => return format!("{server} {}", redirection(url, answer.header("location"))),
        200..300 => {
            format!("{server} sends a web page, such as a login page, instead of Guardian's response")
        }
        400 | 404 if has_encoded_slash(url.path()) => {
            format!("{server} is not Guardian, or is a proxy that refuses the %2F for a slash in a name")
        }
        401 | 403 | 407 | 511 => format!("{proxy} demands its own sign-in, or blocks the request"),
        413 => format!("{proxy} refuses the request as too large"),
        414 | 431 => format!("{server} refuses the URL or the headers as too long"),
        429 => format!("{proxy} limits the rate of requests"),
        502 | 503 => format!("{proxy} cannot reach a node"),
        408 | 504 => format!("{proxy} has stopped waiting for the request or the response"),
        _ => format!("{server} does not respond like Guardian"),
    };
    match words(&String::from_utf8_lossy(&answer.body)) {
        words if words.is_empty() => cause,
        words => format!("{cause}: \"{words}\""),
    }
}

/// Explains a redirect. Redirects are not followed, because the other server would receive the credential. For the same
/// reason, the other server is recommended only if the redirect is to the same resource.
fn redirection(url: &Url, location: Option<&str>) -> String {
    let Some(to) = location.and_then(|location| url.join(location).ok()) else {
        return "redirects without a valid address".to_owned();
    };
    let origin = to.origin().ascii_serialization();
    if to.origin() != url.origin() && to.path().rsplit('/').next() == url.path().rsplit('/').next() {
        return format!("redirects to another address; use {origin} instead");
    }
    // The query is left out, because it may have a secret of the sign-in.
    format!("redirects to {origin}{}, which may be a login page", one_line(to.path()))
}

/// The title or the heading of a page, or the beginning of another text.
fn words(body: &str) -> String {
    if !body.trim_start().starts_with('<') && !body.contains("</") {
        return one_line(body);
    }
    let lower = body.to_ascii_lowercase();
    let text_of = |tag: &str| body[lower.find(tag)?..].split_once('>')?.1.split('<').next();
    one_line(text_of("<title").or_else(|| text_of("<h1")).unwrap_or_default())
}

/// The beginning of a text, without line breaks and other control characters.
fn one_line(text: &str) -> String {
    let words = text.split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty());
    words.flat_map(|word| " ".chars().chain(word.chars())).skip(1).take(QUOTED_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_plain_words_are_quoted() {
        for (body, expected) in [
            ("<!DOCTYPE html>\n<HTML><TITLE lang=en>Sign\r\n in</TITLE><h1>No</h1>", "Sign in"),
            ("İ<h1>Bad gateway</h1>", "Bad gateway"),
            ("<script>alert(1)</script>", ""),
            ("<title", ""),
            ("no healthy\u{1b}[2J upstream\n", "no healthy [2J upstream"),
        ] {
            assert_eq!(words(body), expected, "{body}");
        }
        assert_eq!(words(&"é".repeat(500)).chars().count(), QUOTED_CHARS_MAX);
    }
}
