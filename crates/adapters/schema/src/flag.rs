//! The built-in schemas of flags and segments: a JSON Schema for the shape, and then the checks of the rule, which
//! no JSON Schema can express.

use crate::pool::Pool;
use application::ports::{CheckFault, Validator, Violation};
use async_trait::async_trait;
use domain::{Content, SEGMENT_SCHEMA, SchemaId};
use flag_rules::{Flag, FlagFault, misread_constants, segment_faults};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The keyword of a violation that the JSON Schema does not describe.
const KEYWORD: &str = "flag";

/// The JSON Schema of a flag or of a segment.
pub(crate) fn schema(id: &SchemaId) -> Content {
    let text =
        if id.name.as_str() == SEGMENT_SCHEMA { flag_rules::SEGMENT_SHAPE } else { flag_rules::SCHEMA };
    let text = exact_json::compact(text, exact_json::NESTING_MAX);
    Content::from_compact(&text.expect("the built-in schema is JSON")).expect("the built-in schema is small")
}

/// Checks that a document is a flag, or a segment, that can be evaluated.
pub(crate) struct FlagValidator {
    pub(crate) shape: Arc<dyn Validator>,
    pub(crate) pool: Arc<Pool>,
    pub(crate) id: SchemaId,
}

#[async_trait]
impl Validator for FlagValidator {
    async fn violations(&self, document: &Content) -> Result<Vec<Violation>, CheckFault> {
        self.check(document.clone(), None).await
    }

    async fn violations_allowing(
        &self,
        document: &Content,
        stored: &Content,
    ) -> Result<Vec<Violation>, CheckFault> {
        self.check(document.clone(), Some(stored.clone())).await
    }
}

impl FlagValidator {
    async fn check(&self, document: Content, stored: Option<Content>) -> Result<Vec<Violation>, CheckFault> {
        let violations = self.shape.violations(&document).await?;
        if !violations.is_empty() {
            return Ok(violations);
        }
        if self.id.name.as_str() == SEGMENT_SCHEMA {
            return self.pool.run(&self.id.project, move |_| segment_violations(&document)).await;
        }
        self.pool.run(&self.id.project, move |_| rule_violations(&document, stored.as_ref())).await
    }
}

fn segment_violations(document: &Content) -> Vec<Violation> {
    violations(segment_faults(document.as_str()), "segment")
}

fn rule_violations(document: &Content, stored: Option<&Content>) -> Vec<Violation> {
    if let Err(faults) = Flag::parse(document.as_str()) {
        return violations(faults, KEYWORD);
    }
    // Only a flag is within the limits of a rule.
    let stored = stored.map(Content::as_str).filter(|stored| Flag::parse(stored).is_ok());
    let known: BTreeSet<_> =
        stored.into_iter().flat_map(misread_constants).map(|fault| fault.message).collect();
    let mut faults = misread_constants(document.as_str());
    faults.retain(|fault| !known.contains(&fault.message));
    violations(faults, Violation::FLAG_CONSTANT)
}

fn violations(faults: Vec<FlagFault>, keyword: &str) -> Vec<Violation> {
    let violation = |FlagFault { pointer, message }| Violation {
        pointer,
        schema_pointer: String::new(),
        keyword: keyword.to_owned(),
        message,
    };
    faults.into_iter().take(crate::VIOLATIONS_MAX).map(violation).collect()
}
