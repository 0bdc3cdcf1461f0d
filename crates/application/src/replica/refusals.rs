//! Keeps stored values out of the refusals for a caller who may not read them.

use super::LocalReplica;
use crate::error::Error;
use crate::ports::{Freshness, View, Violation};
use crate::request::RequestContext;
use domain::{Permission, ProjectName, Rejection, Resource, ReviewRefusal};

impl LocalReplica {
    /// Converts a rejection to an error. Stored values in the rejection are withheld if the caller may not read them.
    pub(crate) async fn refusal(&self, ctx: &RequestContext, rejection: Rejection) -> Error {
        let Some((permission, resource)) = quoted(&rejection) else { return Error::Rejected(rejection) };
        // This node may not have applied the change that gives the permission.
        for freshness in [Freshness::STALE, Freshness::LINEARIZABLE] {
            if self.authorized_view(ctx, freshness, permission, resource).await.is_ok() {
                return Error::Rejected(rejection);
            }
        }
        Error::Withheld(rejection)
    }

    /// Removes schema excerpts from a failed check if the caller may not read the project's schemas.
    pub(crate) fn without_schema(
        &self,
        ctx: &RequestContext,
        view: &View,
        project: &ProjectName,
        error: Error,
    ) -> Error {
        let Error::ValidationFailed { schema, mut violations } = error else { return error };
        let is_withheld = self.withhold_rules(ctx, view, project, &mut violations);
        let schema = if is_withheld { "its schema".to_owned() } else { schema };
        Error::ValidationFailed { schema, violations }
    }

    /// Removes schema excerpts from violations if the caller may not read the project's schemas. Returns whether the
    /// excerpts were removed.
    pub(crate) fn withhold_rules(
        &self,
        ctx: &RequestContext,
        view: &View,
        project: &ProjectName,
        violations: &mut [Violation],
    ) -> bool {
        let resource = Resource::Project(project);
        let now = self.now();
        if ctx.require(view, Permission::SchemaRead, resource, now).is_ok() {
            return false;
        }
        for violation in violations {
            violation.schema_pointer = String::new();
            violation.message =
                format!("fails `{}`; reading the rule needs config:schema:read", violation.keyword);
        }
        true
    }
}

/// The permission required to see the details of a rejection; `None` if it quotes no stored values.
fn quoted(rejection: &Rejection) -> Option<(Permission, Resource<'_>)> {
    match rejection {
        Rejection::VersionConflict { id, .. } | Rejection::BaseRequired(id) => {
            Some((Permission::DocumentRead, Resource::Config(id)))
        }
        Rejection::SchemaVersionConflict { id, .. }
        | Rejection::SchemaInUse { id, .. }
        | Rejection::SchemaUsed { id, .. } => Some((Permission::SchemaRead, Resource::Project(&id.project))),
        Rejection::EnvironmentIsBase { id, .. } => {
            Some((Permission::EnvironmentRead, Resource::Project(&id.project)))
        }
        Rejection::Review(refusal) => match &**refusal {
            ReviewRefusal::RequestRequired { environment, .. }
            | ReviewRefusal::ApprovalsMissing { environment, .. }
            | ReviewRefusal::Frozen { environment, .. }
            | ReviewRefusal::PlanFallsShort { environment, .. }
            | ReviewRefusal::RolloutRequired(environment)
            | ReviewRefusal::AutomaticRolloutRequired(environment)
            | ReviewRefusal::PlanTooLoose(environment) => {
                Some((Permission::EnvironmentRead, Resource::Environment(environment)))
            }
            _ => None,
        },
        Rejection::Operation { rejection, .. } => quoted(rejection),
        _ => None,
    }
}
