//! Audits requests that lack credentials, rights or approvals.

use crate::problem::Code;
use crate::request_info::RequestInfo;
use crate::state::Api;
use application::identity::RefusedRequest;
use axum::extract::Request;
use domain::{Actor, ProjectName};
use http::{Method, Uri};

/// The prefix of project paths.
const PROJECTS: &str = "/api/v1/projects/";
/// Maximum length of a recorded path, in bytes; a config key has at most 255.
const PATH_BYTES_MAX: usize = 512;

/// The request data that the audit record of a refusal needs.
pub(super) struct AuditedRequest {
    method: Method,
    uri: Uri,
    /// Whether the route is in the API and the node has an audit log.
    audited: bool,
}

impl AuditedRequest {
    pub(super) fn new(api: &Api, request: &Request, is_api: bool) -> Self {
        let audited = api.app.identity.is_some() && is_api;
        Self { method: request.method().clone(), uri: request.uri().clone(), audited }
    }

    /// Records a 401, a 403 or the refusal by a policy, except failed sign-ins and the like: their use cases record them.
    pub(super) fn refused(&self, api: &Api, info: &RequestInfo, code: Code) {
        let is_audited_by_use_case = matches!(
            code,
            Code::SignInFailed
                | Code::SecondFactorFailed
                | Code::SessionOver
                | Code::ProviderRefused
                | Code::RegistrationClosed
                | Code::UserLocked
        );
        let is_denied = matches!(code.status(), 401 | 403)
            || matches!(code, Code::ApprovalRequired | Code::Frozen | Code::ProjectSuspended);
        let Ok(identity) = api.app.identity() else { return };
        if !self.audited || is_audited_by_use_case || !is_denied || code == Code::QuotaExceeded {
            return;
        }

        let operation = info.operation.map(|operation| operation.id.to_owned());
        let path = self.uri.path();
        let refusal = RefusedRequest {
            operation: operation.unwrap_or_else(|| self.method.to_string()),
            resource: path[..path.floor_char_boundary(PATH_BYTES_MAX)].to_owned(),
            project: match info.actor.get() {
                // The owners of the key must learn of it, whatever the path is.
                Some(Actor::ApiKey(key)) if code == Code::NetworkNotAllowed => key.project.clone(),
                _ => info.drop_in.as_ref().map_or_else(|| project(path), |route| route.plan.project.clone()),
            },
            code: code.as_str().to_owned(),
        };
        identity.audit.record_refusal(&info.anonymous_caller(), info.actor.get(), refusal);
    }
}

/// The project in a path.
fn project(path: &str) -> Option<ProjectName> {
    let name = path.strip_prefix(PROJECTS)?.split('/').next()?;
    ProjectName::parse(name).ok()
}
