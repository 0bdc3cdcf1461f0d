//! The API key that `bootstrap.admin_key_sha256` defines.

use domain::{ApiKeyId, Digest, KeyLabel, NewApiKey, Permission};

/// The first administrator key: platform scope, every permission, no expiry; identical on every member.
pub fn admin_key(hash: Digest) -> anyhow::Result<NewApiKey> {
    Ok(NewApiKey {
        id: ApiKeyId::parse("admin")?,
        name: KeyLabel::parse("first administrator")?,
        hash,
        // The prefix is the start of the secret, but the settings contain only the secret's hash.
        prefix: String::new(),
        permissions: Permission::ALL.iter().copied().collect(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    })
}
