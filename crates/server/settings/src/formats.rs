//! The formats of settings that are strings. An empty string is "not set" and is not checked.

use adapter_backup::CronTimes;
use adapter_egress::IpRange;
use domain::{ApiKeyId, ClusterId, Digest, GroupName, KeyRef, MemberId, ProjectName};
use reqwest::Url;
use std::net::SocketAddr;

pub(crate) const ADDRESS: &str = "address";
pub(crate) const CLIENT_KEY: &str = "client-key";
pub(crate) const CRON: &str = "cron";
pub(crate) const GROUP_MAPPING: &str = "group-mapping";
pub(crate) const HOST_AND_PORT: &str = "host-and-port";
pub(crate) const HTTP_URL: &str = "http-url";
/// Not checked here. The OpenID Connect adapter checks these URLs, and may allow plain HTTP for loopback addresses.
pub(crate) const HTTPS_URL: &str = "https-url";
pub(crate) const IP_RANGE: &str = "ip-range";
pub(crate) const MEMBER_ID: &str = "member-id";
pub(crate) const NAME: &str = "name";
pub(crate) const ORIGIN: &str = "origin";
pub(crate) const PATH: &str = "path";
pub(crate) const PROJECT: &str = "project";
pub(crate) const PUBLIC_URL: &str = "public-url";
pub(crate) const SCOPE: &str = "scope";
pub(crate) const SEGMENT: &str = "segment";
pub(crate) const SEGMENTS: &str = "segments";
pub(crate) const PLACE: &str = "place";
pub(crate) const SHA256: &str = "sha256";

/// A format: a description of valid values, and a validation function.
pub(crate) struct SettingFormat {
    pub(crate) name: &'static str,
    pub(crate) expected: &'static str,
    pub(crate) matches: fn(&str) -> bool,
}

const fn format(name: &'static str, matches: fn(&str) -> bool, expected: &'static str) -> SettingFormat {
    SettingFormat { name, expected, matches }
}

pub(crate) const FORMATS: &[SettingFormat] = &[
    format(
        ADDRESS,
        |text| text.parse::<SocketAddr>().is_ok(),
        "an IP address and a port, such as 127.0.0.1:8080",
    ),
    format(
        CLIENT_KEY,
        |text| client_key(text).is_some(),
        "a name in a certificate and an API key, such as checkout.example.com=demo/ak-0198c0de",
    ),
    format(
        CRON,
        |text| CronTimes::parse(text).is_some(),
        "a cron expression with five fields, such as 30 2 * * *, or @hourly, @daily or @weekly",
    ),
    format(GROUP_MAPPING, is_group_mapping, "a pair such as their-group=our-group"),
    format(SCOPE, is_scope, "one scope without spaces, such as groups"),
    format(SEGMENT, is_segment, "1 to 128 letters, digits, -, _ and inner dots"),
    format(SEGMENTS, |text| text.split('/').all(is_segment), "a name, or several with / between them"),
    format(HOST_AND_PORT, is_host_and_port, "host:port, with a port from 1 to 65535"),
    format(HTTP_URL, is_http_url, "an http or https URL without a user, query or fragment"),
    format(HTTPS_URL, |_| true, "an https URL"),
    format(
        IP_RANGE,
        |text| IpRange::parse(text).is_some(),
        "an IP address, or the first address of a range and its prefix length, such as 10.1.0.0/16 or fd00::/8",
    ),
    format(
        MEMBER_ID,
        |text| MemberId::parse(text).is_ok(),
        "a decimal number from 1 to 9223372036854775807, as a string",
    ),
    format(
        NAME,
        |text| ClusterId::parse(text).is_ok(),
        "1 to 63 characters a-z, 0-9 and -, not starting or ending with -",
    ),
    format(ORIGIN, is_origin, "an http or https origin as browsers send it, such as https://console.example"),
    format(
        PUBLIC_URL,
        is_public_url,
        "an http or https URL such as https://example.com/guardian, whose path has only letters, digits and -._/, and does not start like a path of Guardian",
    ),
    format(PROJECT, |text| text == "*" || ProjectName::parse(text).is_ok(), "the name of a project, or *"),
    format(PATH, |_| true, "a path"),
    format(PLACE, |_| true, "a path, or a bucket such as s3://backups/prod"),
    format(SHA256, is_sha256, "64 hexadecimal digits: the SHA-256 of the secret, never the secret itself"),
];

/// Whether a name can be a part of the path of a URL as it is.
fn is_segment(text: &str) -> bool {
    let is_word = |word: &str| word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    text.len() <= 128 && text.split('.').all(|word| !word.is_empty() && is_word(word))
}

/// Looks up a format by its name.
pub(crate) fn find(name: &str) -> Option<&'static SettingFormat> {
    FORMATS.iter().find(|format| format.name == name)
}

/// Reads `name=project/id`, or `name=/id` for an API key of the platform. The name may contain `=`.
pub(crate) fn client_key(text: &str) -> Option<(String, KeyRef)> {
    let (name, key) = text.rsplit_once('=').filter(|(name, _)| !name.is_empty())?;
    let (project, id) = key.split_once('/')?;
    let project = if project.is_empty() { None } else { Some(ProjectName::parse(project).ok()?) };
    Some((name.to_owned(), KeyRef { project, id: ApiKeyId::parse(id).ok()? }))
}

fn is_group_mapping(text: &str) -> bool {
    text.rsplit_once('=').is_some_and(|(_, ours)| GroupName::parse(ours).is_ok())
}

/// RFC 6749 section 3.3.
fn is_scope(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic() && !b"\"\\".contains(&byte))
}

fn is_sha256(text: &str) -> bool {
    Digest::parse(text).is_some_and(|digest| digest != Digest::default())
}

fn is_host_and_port(text: &str) -> bool {
    let Some((host, port)) = text.rsplit_once(':') else { return false };
    let host_is_valid = !host.is_empty()
        && !host.contains(['/', '@', ' ', '?', '#'])
        && (!host.contains(':') || (host.starts_with('[') && host.ends_with(']')));
    host_is_valid && port.parse::<u16>().is_ok_and(|port| port > 0)
}

pub(crate) fn is_http_url(text: &str) -> bool {
    Url::parse(text).is_ok_and(|url| {
        matches!(url.scheme(), "http" | "https")
            && url.host().is_some()
            && url.username().is_empty()
            && url.password().is_none()
            && url.query().is_none()
            && url.fragment().is_none()
    })
}

/// The first segments of the node's own paths. A prefix that is one of them would make paths ambiguous.
const OWN_SEGMENTS: &[&str] = &[
    ".well-known",
    "api",
    "docs",
    "livez",
    "metrics",
    "openapi.yaml",
    "problems",
    "readyz",
    "startupz",
    "ui",
];

fn is_public_url(text: &str) -> bool {
    is_http_url(text)
        && Url::parse(text).is_ok_and(|url| {
            let path = url.path();
            path.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._/".contains(&byte))
                && !path.contains("//")
                && !path.split('/').nth(1).is_some_and(|first| OWN_SEGMENTS.contains(&first))
        })
}

fn is_origin(text: &str) -> bool {
    Url::parse(text).is_ok_and(|url| {
        matches!(url.scheme(), "http" | "https") && url.origin().ascii_serialization() == text
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(matches: fn(&str) -> bool, good: &[&str], bad: &[&str]) {
        for text in good {
            assert!(matches(text), "{text}");
        }
        for text in bad {
            assert!(!matches(text), "{text}");
        }
    }

    #[test]
    fn addresses_have_a_host_and_a_port() {
        let bad = ["", "host", "host:", ":1", "host:0", "host:65536", "::1:9080", "http://h:1", "a b:1"];
        check(is_host_and_port, &["127.0.0.1:9080", "node-1.local:1", "[::1]:9080"], &bad);
    }

    #[test]
    fn origins_are_as_browsers_send_them() {
        let good = ["https://console.example", "http://127.0.0.1:3000", "https://[::1]:8443"];
        let bad = ["", "*", "null", "console.example", "https://a.example/", "https://a.example:443"];
        check(is_origin, &good, &bad);
        check(is_origin, &[], &["https://A.example"]);
    }

    #[test]
    fn client_keys_have_a_name_and_an_api_key() {
        let good = ["checkout.example.com=demo/ak-0198c0de", "spiffe://a/b?c=d=demo/x", "root=/admin"];
        check(
            |text| client_key(text).is_some(),
            &good,
            &["", "a", "a=demo", "=demo/x", "a=Demo/x", "a=demo/"],
        );
        let (name, key) = client_key("root=/admin").expect("a key of the platform");
        assert_eq!((name.as_str(), key.project, key.id.as_str()), ("root", None, "admin"));
    }

    #[test]
    fn group_mappings_name_a_group() {
        check(
            is_group_mapping,
            &["Their Group=ours", "CN=Admins,DC=corp=ours"],
            &["ours", "theirs=Not A Name", "theirs="],
        );
    }

    #[test]
    fn a_scope_is_one_word() {
        check(is_scope, &["groups", "api://guardian/read"], &["", "email profile"]);
    }
}
