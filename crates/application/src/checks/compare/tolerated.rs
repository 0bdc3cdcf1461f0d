//! Violations that do not refuse a change, because the document had them before.

use super::Comparison;
use crate::documents::stored_numbers;
use crate::error::Error;
use crate::ports::{Validator, Violation};
use crate::secrets::redacted;
use domain::{ConfigId, SchemaRef};

impl Comparison<'_> {
    /// The violations that remain if only the numbers that this change introduces are limited.
    pub(super) async fn allowing_stored_numbers(
        &self,
        validator: &dyn Validator,
        id: &ConfigId,
        violations: &[Violation],
    ) -> Result<Vec<Violation>, Error> {
        if !stored_numbers::hit_limit(violations) {
            return Ok(violations.to_vec());
        }

        let after = self.document_after(id).await?;
        let stored =
            if self.authored.contains(&id.key) { self.document_before(id).await? } else { after.clone() };
        let Some((after, stored)) = after.zip(stored) else { return Ok(violations.to_vec()) };
        let after = self.checks.secrets.opened(self.ctx, &self.after, id, &after).await?;
        let stored = self.checks.secrets.opened(self.ctx, &self.after, id, &stored).await?;
        Ok(redacted(&after, validator.violations_allowing(&after, &stored).await?))
    }

    /// Whether the document already violated the same schema version before the change.
    pub(super) async fn failed_before(&self, id: &ConfigId, schema: &SchemaRef) -> Result<bool, Error> {
        let state = &self.before.state;
        if state.is_abstract(&id.environment_id()) {
            return Ok(false);
        }
        let binding = state.stack(id).binding();
        if state.effective_schema(id, binding).map_err(Error::Rejected)?.as_ref() != Some(schema) {
            return Ok(false);
        }

        let Some(document) = self.document_before(id).await? else { return Ok(false) };
        let schema_id = id.schema_id(&schema.name);
        let validator =
            self.checks.engine.committed(&schema_id, schema.version, &*self.before.archive).await?;
        let secrets = &self.checks.secrets;
        let violations = secrets.stored_violations(self.ctx, self.before, id, &document, &*validator).await?;
        Ok(!violations.is_empty())
    }
}
