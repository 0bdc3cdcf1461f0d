//! Checking a document before it is proposed: resolves the schema version and validates the document.

use crate::configs::stored_numbers;
use crate::ports::View;
use crate::secrets::opener::redacted;
use crate::secrets::seal::WriteSealer;
use crate::{Error, RequestContext};
use domain::{
    Binding, BindingChange, ChangeKind, ConfigId, ConfigWrite, Permission, Resource, SchemaRef, Timestamp,
};

/// The binding of the config after `change`, in this view.
pub(crate) fn resulting_binding(view: &View, id: &ConfigId, change: &BindingChange) -> Option<Binding> {
    match change {
        BindingChange::Keep => view.state.config(id).and_then(|config| config.binding.clone()),
        BindingChange::Set(binding) => binding.clone(),
        BindingChange::Inherit => None,
    }
}

/// Checks a sealed write against the schema version that its binding resolves to in the view. Returns that version.
/// The numbers of the current document are not limited, nor are any numbers if the change copies a document.
pub(crate) async fn check_document(
    sealer: WriteSealer<'_>,
    write: &ConfigWrite,
) -> Result<Option<SchemaRef>, Error> {
    let (WriteSealer { core, engine, ctx, view }, ConfigWrite { id, kind, .. }) = (sealer, write);
    let binding = resulting_binding(view, id, &write.binding);
    let Some(schema) = view.state.effective_schema(id, binding.as_ref()).map_err(Error::Rejected)? else {
        return Ok(None);
    };
    let validator = engine.committed(&id.schema_id(&schema.name), schema.version, &*view.archive).await?;
    let content = &core.opened(ctx, view, id, &write.content).await?;
    let mut violations = validator.violations(content).await?;
    if stored_numbers::hit_limit(&violations) {
        let stored = match view.state.config(id) {
            _ if kind.copies() => Some(content.clone()),
            Some(current) => stored_numbers::content(&*view.archive, id, current.version)?,
            None => None,
        };
        if let Some(stored) = stored {
            let stored = core.opened(ctx, view, id, &stored).await?;
            violations = validator.violations_allowing(content, &stored).await?;
        }
    }
    if violations.is_empty() {
        Ok(Some(schema))
    } else {
        let schema = format!("schema {} version {}", schema.name, schema.version);
        let error = Error::ValidationFailed { schema, violations: redacted(content, violations) };
        Err(core.without_schema(ctx, view, &id.project, error))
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
