//! Idempotency keys of requests.

use crate::{Actor, Digest, ProjectName};
use serde::{Deserialize, Serialize};

/// The idempotency key of a request. A retry with the same key gets the stored receipt and changes nothing.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Idempotency {
    /// The digest of the actor and the client's key. It includes the actor because two principals may use the same key.
    pub key: Digest,
    /// The digest of the request; a different request with the same key is refused.
    pub request: Digest,
}

impl Idempotency {
    /// Builds the key from the actor, the client's key `text` and the digest of the request.
    pub fn new(actor: &Actor, text: &str, request: Digest) -> Self {
        let owner = match actor {
            Actor::System => String::new(),
            Actor::ApiKey(key) => {
                format!("{}/{}", key.project.as_ref().map_or("", ProjectName::as_str), key.id)
            }
            // Names contain no colon, so this string cannot collide with the string for an API key.
            Actor::User(user) => format!("user:{user}"),
        };
        Self { key: Digest::of(&[owner.as_bytes(), &[0], text.as_bytes()]), request }
    }
}
