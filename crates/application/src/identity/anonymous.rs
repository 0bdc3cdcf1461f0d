//! The context of requests to operations that need no credential.

use crate::request::Origin;
use domain::RequestId;

/// The context of a request without a credential.
#[derive(Clone, Debug)]
pub struct AnonymousCaller {
    pub request_id: RequestId,
    pub origin: Origin,
}
