//! Access control for the listeners of the local API.

use super::answer::Refusal;
use hyper::header::{AUTHORIZATION, HOST, ORIGIN};
use hyper::{HeaderMap, StatusCode};
use std::path::PathBuf;

/// The host names of this machine. A request with any other host name may be a DNS rebinding attack by a website.
const LOCAL_HOSTS: [&str; 3] = ["localhost", "127.0.0.1", "[::1]"];

/// The permitted clients of a listener.
#[derive(Clone, Debug)]
pub enum ListenerAccess {
    /// Every process that can open the socket.
    Socket,
    /// Every process on this machine.
    Machine,
    /// Clients with the token in this file. The file is read for each request, so the token can be replaced.
    Token(PathBuf),
    /// No client may read configs. The listener serves only probes and metrics.
    Probes,
}

impl ListenerAccess {
    /// Refuses a request for configs if it is not permitted.
    pub fn check(&self, headers: &HeaderMap) -> Result<(), Refusal> {
        let forbidden =
            |why: &str| Refusal::new(StatusCode::FORBIDDEN, "permission_denied", "Not permitted", why);
        if headers.contains_key(ORIGIN) {
            return Err(forbidden("requests from websites are refused"));
        }

        match self {
            Self::Socket => return Ok(()),
            Self::Probes => {
                return Err(Refusal::not_served("this address serves only /livez, /readyz and /metrics"));
            }
            Self::Machine | Self::Token(_) => {}
        }

        let host = headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
        let name = host
            .rsplit_once(':')
            .filter(|(_, port)| port.parse::<u16>().is_ok())
            .map_or(host, |(name, _)| name);
        if !LOCAL_HOSTS.contains(&name) {
            return Err(forbidden("the header `Host` must name this machine, such as localhost"));
        }

        let Self::Token(file) = self else { return Ok(()) };
        // An unreadable file gives an empty token, which matches nothing.
        let expected = user_files::read_text(file).unwrap_or_default();
        let given = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
        if given.is_some_and(|given| is_same(given.trim(), expected.trim())) {
            return Ok(());
        }
        let detail = "send the token of the agent: `Authorization: Bearer …`";
        Err(Refusal::new(StatusCode::UNAUTHORIZED, "unauthenticated", "Not authenticated", detail))
    }
}

/// Compares secrets in constant time. An empty secret never matches.
fn is_same(given: &str, expected: &str) -> bool {
    let differing = given.bytes().zip(expected.bytes()).fold(0, |differing, (a, b)| differing | (a ^ b));
    !expected.is_empty() && given.len() == expected.len() && differing == 0
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::header::HeaderValue;
    use std::fs;

    fn check(
        access: &ListenerAccess,
        headers: &[(&'static str, &'static str)],
        expected: Option<StatusCode>,
    ) {
        let headers: HeaderMap = headers
            .iter()
            .map(|(name, value)| (name.parse().expect("a name"), HeaderValue::from_static(value)))
            .collect();
        let refused = access.check(&headers).err().map(|refusal| refusal.status());
        assert_eq!(refused, expected, "{access:?} {headers:?}");
    }

    #[test]
    fn websites_and_clients_without_the_token_are_refused() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("token");
        fs::write(&file, "\u{feff}secret\r\n").expect("the file is writable");
        let token = ListenerAccess::Token(file);
        let forbidden = Some(StatusCode::FORBIDDEN);
        check(&ListenerAccess::Socket, &[], None);
        check(&ListenerAccess::Socket, &[("origin", "http://a")], forbidden);
        check(&ListenerAccess::Machine, &[("host", "localhost:8181")], None);
        check(&ListenerAccess::Machine, &[("host", "[::1]:8181")], None);
        check(&ListenerAccess::Machine, &[("host", "evil.example:8181")], forbidden);
        check(&ListenerAccess::Machine, &[], forbidden);
        check(&ListenerAccess::Probes, &[("host", "localhost")], Some(StatusCode::NOT_IMPLEMENTED));
        check(&token, &[("host", "localhost"), ("authorization", "Bearer secret")], None);
        check(
            &token,
            &[("host", "localhost"), ("authorization", "Bearer secreT")],
            Some(StatusCode::UNAUTHORIZED),
        );
        check(&token, &[("host", "localhost")], Some(StatusCode::UNAUTHORIZED));
        let missing = ListenerAccess::Token(folder.path().join("missing"));
        check(
            &missing,
            &[("host", "localhost"), ("authorization", "Bearer ")],
            Some(StatusCode::UNAUTHORIZED),
        );
    }
}
