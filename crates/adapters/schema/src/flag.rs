//! The built-in schema of feature flags: a JSON Schema for the shape, and then the checks of the targeting rule, which
//! no JSON Schema can express.

use crate::pool::Pool;
use application::ports::{CheckFault, Validator, Violation};
use async_trait::async_trait;
use domain::{Content, ProjectName};
use flag_rules::{Flag, FlagFault};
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
        let violations = self.shape.violations(document).await?;
        if !violations.is_empty() {
            return Ok(violations);
        }
        let document = document.clone();
        let faults = self.pool.run(&self.project, move |_| Flag::parse(document.as_str()).err()).await?;
        Ok(faults.into_iter().flatten().take(crate::VIOLATIONS_MAX).map(violation).collect())
    }
}

fn violation(FlagFault { pointer, message }: FlagFault) -> Violation {
    Violation { pointer, schema_pointer: String::new(), keyword: KEYWORD.to_owned(), message }
}
