//! The keys of the archives. They are derived from fixed names, as in `scripts/lib/released_keys.py`.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use bech32::{Bech32, Hrp};
use domain::Digest;
use rcgen::{KeyPair, SigningKey as _};
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

/// The start of a private key in PKCS#8, in hex; 32 secret bytes follow (RFC 8410).
pub const ED25519: &str = "302e020100300506032b657004220420";
/// The same for the curve P-256 (RFC 5915).
pub const P256: &str = "3041020100301306072a8648ce3d020106082a8648ce3d030107042730250201010420";

pub fn key_pair(name: &str, kind: &str) -> KeyPair {
    KeyPair::from_pem(&private_pem(name, kind)).expect("a valid key")
}

/// A token that is signed with the Ed25519 key of this name.
pub fn jwt(name: &str, claims: &Value) -> String {
    let header = json!({ "alg": "EdDSA", "kid": name });
    let text = [&header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let signature = key_pair(name, ED25519).sign(text.as_bytes()).expect("a signature");
    format!("{text}.{}", URL_SAFE_NO_PAD.encode(signature))
}

/// Replaces the secrets that `guardian init` wrote.
pub fn write_secrets(folder: &Path) {
    write_private(&folder.join("signing-1.pem"), &private_pem("signing", ED25519));
    for name in ["pepper", "cluster", "root"] {
        write_private(&folder.join(format!("{name}-1.key")), &STANDARD.encode(derived(name)));
    }
}

/// A secret key for backups, in the format of `age`.
pub fn age_identity(name: &str) -> String {
    let prefix = Hrp::parse("age-secret-key-").expect("a valid prefix");
    bech32::encode_upper::<Bech32>(prefix, &derived(name)).expect("a short key")
}

pub fn write_private(file: &Path, text: &str) {
    fs::write(file, text).expect("the folder is writable");
    fs::set_permissions(file, fs::Permissions::from_mode(0o600)).expect("the file exists");
}

fn derived(name: &str) -> Vec<u8> {
    Digest::of(&[b"released data: ", name.as_bytes()]).0.to_vec()
}

fn private_pem(name: &str, kind: &str) -> String {
    let label = "PRIVATE KEY";
    let der = [hex::decode(kind).expect("hex"), derived(name)].concat();
    format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", STANDARD.encode(der))
}
