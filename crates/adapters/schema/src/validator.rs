//! Validates documents against one compiled schema. All work runs on the thread pool, except short checks of small
//! documents.

use crate::compile::CompiledProgram;
use crate::evaluate::{CHECK_STEPS_MAX, Stop};
use crate::pool::Pool;
use crate::violation::in_schema;
use application::ports::{Archive, CheckFault, SchemaWarnings, Validator, Violation};
use async_trait::async_trait;
use domain::{ConfigId, Content, ProjectName, Version};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

/// A survey validates many stored documents against one schema. It is split into this many concurrent parts.
const SURVEY_PARTS: usize = 2;
/// Limits of one turn on the thread pool, in documents and in approximate steps. When a limit is reached, another
/// project gets its turn.
const TURN_DOCUMENTS: usize = 64;
const TURN_STEPS: u64 = CHECK_STEPS_MAX / 20;
/// A turn also ends after documents of this size, in bytes: each is parsed, and may first be merged from its layers.
const TURN_BYTES: usize = 1024 * 1024;

/// A cached compiled schema.
pub(crate) struct CachedValidator {
    pub compiled: Arc<CompiledProgram>,
    pub pool: Arc<Pool>,
    pub project: ProjectName,
}

#[async_trait]
impl Validator for CachedValidator {
    async fn violations(&self, document: &Content) -> Result<Vec<Violation>, CheckFault> {
        // Try a short check on this thread first: most checks cost less than a switch to the thread pool.
        if self.passes_short_check(document) {
            tokio::task::consume_budget().await;
            return Ok(Vec::new());
        }
        self.check(document.clone(), None).await
    }

    fn passes_short_check(&self, document: &Content) -> bool {
        self.compiled.passes_short_check(document)
    }

    async fn violations_allowing(
        &self,
        document: &Content,
        stored: &Content,
    ) -> Result<Vec<Violation>, CheckFault> {
        self.check(document.clone(), Some(stored.clone())).await
    }

    fn marks_secrets(&self) -> bool {
        !self.compiled.program.secrets.is_empty()
    }

    async fn secret_pointers(&self, document: &Content) -> Result<Vec<String>, CheckFault> {
        let compiled = self.compiled.clone();
        let document = document.clone();
        let search = move |_: &AtomicBool| {
            let value = exact_json::parse(document.as_str()).ok_or(CheckFault::Failed)?;
            crate::secrets::pointers(&compiled.program, &value)
                .ok_or(CheckFault::TooExpensive { steps_max: CHECK_STEPS_MAX })
        };
        self.pool.run(&self.project, search).await?
    }

    fn warnings(&self) -> SchemaWarnings {
        self.compiled.warnings.clone()
    }

    async fn survey(
        &self,
        archive: &Arc<dyn Archive>,
        mut documents: Vec<(ConfigId, Version)>,
    ) -> Result<Vec<Option<Vec<Violation>>>, CheckFault> {
        let second = documents.split_off(documents.len().div_ceil(SURVEY_PARTS));
        let (first, second) =
            tokio::join!(self.survey_part(archive, documents), self.survey_part(archive, second));
        let mut found = first?;
        found.extend(second?);
        Ok(found)
    }
}

impl CachedValidator {
    /// Validates a document on the thread pool. The numbers of `stored` are not limited.
    async fn check(&self, document: Content, stored: Option<Content>) -> Result<Vec<Violation>, CheckFault> {
        let compiled = self.compiled.clone();
        let work = move |cancelled: &AtomicBool| compiled.check(&document, stored.as_ref(), cancelled);
        match self.pool.run(&self.project, work).await? {
            Ok(evaluated) => Ok(evaluated.violations),
            Err(Stop::TooExpensive) => Err(CheckFault::TooExpensive { steps_max: CHECK_STEPS_MAX }),
            Err(Stop::Cancelled) => Err(CheckFault::Busy),
        }
    }

    /// Validates documents one after another, taking turns with other projects.
    async fn survey_part(
        &self,
        archive: &Arc<dyn Archive>,
        documents: Vec<(ConfigId, Version)>,
    ) -> Result<Vec<Option<Vec<Violation>>>, CheckFault> {
        let documents = Arc::new(documents);
        let mut found = Vec::new();
        while found.len() < documents.len() {
            let compiled = self.compiled.clone();
            let archive = archive.clone();
            let from = found.len();
            let documents = documents.clone();
            let work = move |cancelled: &AtomicBool| {
                survey_turn(&compiled, &*archive, &documents[from..], cancelled)
            };
            found.extend(self.pool.run(&self.project, work).await??);
        }
        Ok(found)
    }
}

/// Reads and validates the documents of one turn, at least one document.
fn survey_turn(
    compiled: &CompiledProgram,
    archive: &dyn Archive,
    documents: &[(ConfigId, Version)],
    cancelled: &AtomicBool,
) -> Result<Vec<Option<Vec<Violation>>>, CheckFault> {
    let mut found = Vec::new();
    let mut steps = 0;
    let mut bytes = 0;

    for (id, version) in documents.iter().take(TURN_DOCUMENTS) {
        let content = archive.config_revision(id, *version)?.and_then(|revision| revision.content);
        bytes += content.as_ref().map_or(0, |content| content.as_str().len());
        found.push(match content.map(|content| compiled.check(&content, None, cancelled)) {
            None => None,
            Some(Ok(evaluated)) => {
                steps += evaluated.steps;
                Some(evaluated.violations)
            }
            // A document whose check is too expensive counts as invalid.
            Some(Err(Stop::TooExpensive)) => {
                steps += CHECK_STEPS_MAX;
                let message = format_args!("the check needs more than {CHECK_STEPS_MAX} steps");
                Some(vec![in_schema("", "", message)])
            }
            Some(Err(Stop::Cancelled)) => return Err(CheckFault::Busy),
        });

        if steps > TURN_STEPS || bytes > TURN_BYTES {
            break;
        }
    }
    Ok(found)
}
