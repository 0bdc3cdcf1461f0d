//! Fresh identifiers.

use domain::{ApiKeyId, RequestId, SessionId, UserId};

/// Generates unique ids without coordination between nodes.
pub trait IdGenerator: Send + Sync {
    /// An id for a request that came without one.
    fn request_id(&self) -> RequestId;

    fn api_key_id(&self) -> ApiKeyId;

    fn user_id(&self) -> UserId;

    fn session_id(&self) -> SessionId;
}
