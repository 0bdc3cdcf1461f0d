//! Checking a document before it is proposed: resolves the schema version and validates the document.

use crate::configs::stored_numbers;
use crate::ports::{SchemaEngine, View};
use crate::{Error, RequestContext};
use domain::{
    Binding, BindingChange, ChangeKind, ConfigId, Content, Permission, Resource, SchemaRef, Timestamp,
};

/// The binding of the config after `change`, in this view.
pub(crate) fn resulting_binding(view: &View, id: &ConfigId, change: &BindingChange) -> Option<Binding> {
    match change {
        BindingChange::Keep => view.state.config(id).and_then(|config| config.binding.clone()),
        BindingChange::Set(binding) => binding.clone(),
        BindingChange::Inherit => None,
    }
}

/// Checks `content` against the schema version that `binding` resolves to in this view. Returns that version.
/// The numbers of the current document are not limited, nor are any numbers if this `kind` of change copies a document.
pub(crate) async fn check_document(
    engine: &dyn SchemaEngine,
    view: &View,
    id: &ConfigId,
    binding: Option<&Binding>,
    content: &Content,
    kind: &ChangeKind,
) -> Result<Option<SchemaRef>, Error> {
    let Some(schema) = view.state.effective_schema(id, binding).map_err(Error::Rejected)? else {
        return Ok(None);
    };
    let validator = engine.committed(&id.schema_id(&schema.name), schema.version, &*view.archive).await?;
    let mut violations = validator.violations(content).await?;
    if stored_numbers::hit_limit(&violations) {
        let stored = match view.state.config(id) {
            _ if kind.copies() => Some(content.clone()),
            Some(current) => stored_numbers::content(&*view.archive, id, current.version)?,
            None => None,
        };
        if let Some(stored) = stored {
            violations = validator.violations_allowing(content, &stored).await?;
        }
    }
    if violations.is_empty() {
        Ok(Some(schema))
    } else {
        let schema = format!("schema {} version {}", schema.name, schema.version);
        Err(Error::ValidationFailed { schema, violations })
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
