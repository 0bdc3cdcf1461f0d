//! Checks of documents with numbers beyond the schema engine's limits.
//!
//! The limits apply only to new numbers. A number that is already stored, for example by the first release, can be
//! written again and does not block a schema version. The same holds for a constant that the rule of a flag misreads.

use crate::ports::{Archive, CheckFault, Validator, Violation};
use domain::{ConfigId, Content, Version};
use std::sync::Arc;

/// Whether the check ended at a number or a constant that is allowed if it is already stored.
pub(crate) fn hit_limit(violations: &[Violation]) -> bool {
    violations.first().is_some_and(|first| {
        [Violation::NUMBER_LIMIT, Violation::FLAG_CONSTANT].contains(&first.keyword.as_str())
    })
}

/// As [`Validator::survey`], for stored documents: their numbers are not limited.
pub(crate) async fn survey(
    validator: &dyn Validator,
    archive: &Arc<dyn Archive>,
    documents: &[(ConfigId, Version)],
) -> Result<Vec<Option<Vec<Violation>>>, CheckFault> {
    let mut results = validator.survey(archive, documents.to_vec()).await?;
    for ((id, version), violations) in documents.iter().zip(&mut results) {
        if violations.as_deref().is_some_and(hit_limit) {
            *violations = match content(&**archive, id, *version)? {
                Some(stored) => Some(validator.violations_allowing(&stored, &stored).await?),
                None => None,
            };
        }
    }
    Ok(results)
}

/// The document of a version; `None` if the archive does not have it.
pub(crate) fn content(
    archive: &dyn Archive,
    id: &ConfigId,
    version: Version,
) -> Result<Option<Content>, CheckFault> {
    Ok(archive.config_revision(id, version)?.and_then(|revision| revision.content))
}
