//! Checking a document before it is proposed: resolves the schema version and validates the document.

use crate::documents::stored_numbers;
use crate::error::Error;
use crate::ports::{SchemaEngine, View};
use crate::replica::LocalReplica;
use crate::request::RequestContext;
use crate::secrets::{SecretValues, redacted};
use domain::{
    Binding, BindingChange, ChangeKind, ConfigId, ConfigWrite, Permission, Resource, SchemaRef, Timestamp,
};
use std::sync::Arc;

/// Checks written documents against their schemas.
#[derive(Clone)]
pub(crate) struct DocumentChecks {
    pub(crate) replica: LocalReplica,
    pub(crate) engine: Arc<dyn SchemaEngine>,
    /// Opens sealed values for the check.
    pub(crate) secrets: Arc<SecretValues>,
}

impl DocumentChecks {
    /// Checks a sealed write against the schema version that its binding resolves to in the view. Returns that version.
    /// The numbers of the current document are not limited, nor are any numbers if the change copies a document.
    pub(crate) async fn check_document(
        &self,
        ctx: &RequestContext,
        view: &View,
        write: &ConfigWrite,
    ) -> Result<Option<SchemaRef>, Error> {
        let Self { replica, engine, secrets } = self;
        let ConfigWrite { id, kind, .. } = write;
        let binding = resulting_binding(view, id, &write.binding);
        let Some(schema) = view.state.effective_schema(id, binding.as_ref()).map_err(Error::Rejected)? else {
            return Ok(None);
        };

        let validator = engine.committed(&id.schema_id(&schema.name), schema.version, &*view.archive).await?;
        let content = &secrets.opened(ctx, view, id, &write.content).await?;
        let mut violations = validator.violations(content).await?;

        // The limits apply only to new numbers, so check again with those of the stored document allowed.
        if stored_numbers::hit_limit(&violations) {
            let stored = match view.state.config(id) {
                _ if kind.copies() => Some(content.clone()),
                Some(current) => stored_numbers::content(&*view.archive, id, current.version)?,
                None => None,
            };
            if let Some(stored) = stored {
                let stored = secrets.opened(ctx, view, id, &stored).await?;
                violations = validator.violations_allowing(content, &stored).await?;
            }
        }

        if violations.is_empty() {
            Ok(Some(schema))
        } else {
            let schema = format!("schema {} version {}", schema.name, schema.version);
            let error = Error::ValidationFailed { schema, violations: redacted(content, violations) };
            Err(replica.without_schema(ctx, view, &id.project, error))
        }
    }
}

/// The binding of the config after `change`, in this view.
pub(crate) fn resulting_binding(view: &View, id: &ConfigId, change: &BindingChange) -> Option<Binding> {
    match change {
        BindingChange::Keep => view.state.config(id).and_then(|config| config.binding.clone()),
        BindingChange::Set(binding) => binding.clone(),
        BindingChange::Inherit => None,
    }
}

/// Whether a put of an unchanged document may skip creating a version. True only if the caller may read the document.
/// Without this rule, a caller without read permission could write a guess of the content, and learn from the unchanged
/// version number that the guess was right. Rollbacks and promotions always create a version.
pub(crate) fn keeps_same(
    ctx: &RequestContext,
    view: &View,
    id: &ConfigId,
    kind: &ChangeKind,
    now: Timestamp,
) -> bool {
    !matches!(kind, ChangeKind::Rollback { .. } | ChangeKind::Promote { .. })
        && ctx.require(view, Permission::DocumentRead, Resource::Config(id), now).is_ok()
}
