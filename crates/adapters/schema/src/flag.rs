//! The built-in schema of feature flags: a JSON Schema for the shape, and then the checks of the targeting rule, which
//! no JSON Schema can express.

use crate::pool::Pool;
use application::ports::{CheckFault, Validator, Violation};
use async_trait::async_trait;
use domain::{Content, ProjectName};
use flag_rules::{Flag, FlagFault, misread_constants};
use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

/// The keyword of a violation that the JSON Schema does not describe.
const KEYWORD: &str = "flag";

static SCHEMA: LazyLock<Content> = LazyLock::new(|| {
    let text = exact_json::compact(flag_rules::SCHEMA, exact_json::NESTING_MAX);
    Content::from_compact(&text.expect("the built-in schema is JSON")).expect("the built-in schema is small")
});

/// The JSON Schema of a flag.
pub(crate) fn schema() -> Content {
    SCHEMA.clone()
}

/// Checks that a document is a flag that can be evaluated.
pub(crate) struct FlagValidator {
    pub(crate) shape: Arc<dyn Validator>,
    pub(crate) pool: Arc<Pool>,
    pub(crate) project: ProjectName,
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
        self.pool.run(&self.project, move |_| rule_violations(&document, stored.as_ref())).await
    }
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
