//! The header `Guardian-Keep`.

use super::precondition::invalid;
use crate::problem::Problem;
use application::RequestContext;
use axum::extract::FromRequestParts;
use domain::KeptFields;
use http::request::Parts;

const NAME: &str = "Guardian-Keep";

/// The names in the header.
pub(crate) struct KeepHeader(Vec<String>);

impl<S: Send + Sync> FromRequestParts<S> for KeepHeader {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        let mut names = Vec::new();
        for value in parts.headers.get_all(NAME) {
            let text = value.to_str().map_err(|_| invalid(NAME, "must be ASCII"))?;
            names.extend(text.split(',').map(str::trim).filter(|name| !name.is_empty()).map(str::to_owned));
        }
        Ok(Self(names))
    }
}

impl KeepHeader {
    /// The context with the kept fields. `known` are those of the operation.
    pub(crate) fn add_to(self, mut ctx: RequestContext, known: &[&str]) -> Result<RequestContext, Problem> {
        let are_known = self.0.iter().all(|name| known.contains(&name.as_str()));
        let kept = serde_json::from_value::<KeptFields>(self.0.into()).ok().filter(|_| are_known);
        ctx.kept = kept.ok_or_else(|| invalid(NAME, &format!("may name only {}", known.join(", "))))?;
        Ok(ctx)
    }
}
