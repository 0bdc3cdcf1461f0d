//! The text of a join token: its secret, and the certificate authorities that it pins.

use crate::error::Error;
use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use guardian_api::{JOIN_TOKEN_PREFIX, Secret};

/// The length of a line in PEM (RFC 7468).
const PEM_LINE_CHARS: usize = 64;

/// A join token.
#[derive(Clone, Debug)]
pub struct JoinToken {
    secret: Secret,
    /// Certificates in DER.
    pinned: Vec<Vec<u8>>,
}

impl JoinToken {
    /// Checks the form of the text.
    pub fn parse(text: &str) -> Result<Self, Error> {
        let mut parts = text.trim().split('.');
        let secret = parts.next().filter(|secret| secret.starts_with(JOIN_TOKEN_PREFIX));
        let secret =
            secret.ok_or_else(|| Error::Invalid(format!("a join token begins with {JOIN_TOKEN_PREFIX}")))?;
        let pinned = parts.map(|part| URL_SAFE_NO_PAD.decode(part).ok().filter(|der| is_whole(der)));
        let damaged = || Error::Invalid("the join token is damaged or cut off after its dot".to_owned());
        Ok(Self { secret: secret.into(), pinned: pinned.collect::<Option<_>>().ok_or_else(damaged)? })
    }

    /// The certificate authorities with which to verify the servers, in PEM; `None` if the token pins none.
    pub fn pinned_ca(&self) -> Option<String> {
        (!self.pinned.is_empty()).then(|| self.pinned.iter().map(|der| pem("CERTIFICATE", der)).collect())
    }

    /// The same token, pinning the certificates in this PEM text instead.
    #[must_use]
    pub fn pinning(self, ca: &str) -> Self {
        Self { pinned: pem_contents("CERTIFICATE", ca).collect(), ..self }
    }

    /// The whole text.
    pub fn into_secret(self) -> Secret {
        let pins = self.pinned.iter().map(|der| URL_SAFE_NO_PAD.encode(der));
        [self.secret.expose().to_owned()].into_iter().chain(pins).collect::<Vec<_>>().join(".").into()
    }

    /// The part that the server needs.
    pub(super) fn secret(&self) -> Secret {
        self.secret.clone()
    }

    /// A digest by which a host recognises the token that it has spent.
    pub(super) fn mark(&self) -> String {
        URL_SAFE_NO_PAD.encode(digest(&SHA256, self.secret.expose().as_bytes()))
    }
}

/// Whether a certificate has the length that its first bytes announce. It is always between 128 bytes and 64 KiB.
fn is_whole(der: &[u8]) -> bool {
    match der {
        [0x30, 0x81, length, rest @ ..] => rest.len() == usize::from(*length),
        [0x30, 0x82, high, low, rest @ ..] => rest.len() == usize::from(u16::from_be_bytes([*high, *low])),
        _ => false,
    }
}

pub(super) fn pem(label: &str, der: &[u8]) -> String {
    let lines: Vec<String> = der.chunks(PEM_LINE_CHARS / 4 * 3).map(|line| STANDARD.encode(line)).collect();
    format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", lines.join("\n"))
}

/// The contents of the sections with this label.
pub(super) fn pem_contents(label: &str, text: &str) -> impl Iterator<Item = Vec<u8>> + use<> {
    let begin = format!("-----BEGIN {label}-----");
    let bodies = text.split(begin.as_str()).skip(1).filter_map(|section| section.split("-----").next());
    let contents =
        bodies.filter_map(|body| STANDARD.decode(body.split_whitespace().collect::<String>()).ok());
    contents.collect::<Vec<_>>().into_iter()
}
