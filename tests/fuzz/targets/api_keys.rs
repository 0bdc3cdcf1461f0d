//! Secrets of API keys: only well-formed secrets have a digest, and different secrets have different digests.

use adapter_security::ApiKeyMint;
use application::ports::KeyMint as _;
use domain::Digest;
use fuzz::Target;

/// A well-formed secret.
const SECRET: &str = "gdn_sk_0000000000000000000000000000003jeE3K";

fn check(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    if let Some(digest) = ApiKeyMint.digest(&text) {
        assert_eq!(digest, Digest::of(&[text.as_bytes()]));
        assert!(text.is_ascii() && text.starts_with("gdn_"), "{text:?} has a digest");
        // A change to any single character is detected.
        for at in 0..text.len() {
            let mut other = text.clone().into_owned();
            let wrong = if text.as_bytes()[at] == b'0' { "1" } else { "0" };
            other.replace_range(at..=at, wrong);
            assert_eq!(ApiKeyMint.digest(&other), None, "{other:?} is accepted like {text:?}");
        }
    }
    // Uses the input to modify a valid secret.
    let mut changed = SECRET.as_bytes().to_vec();
    for (at, byte) in bytes.iter().take(SECRET.len()).enumerate() {
        changed[at] ^= byte;
    }
    let changed = String::from_utf8_lossy(&changed);
    if changed != SECRET && bytes.iter().take(SECRET.len()).filter(|byte| **byte != 0).count() <= 4 {
        assert_eq!(ApiKeyMint.digest(&changed), None, "{changed:?} is accepted like {SECRET:?}");
    }
}

#[test]
fn api_keys() {
    Target::new("api_keys").bytes_max(64).check(check);
}
