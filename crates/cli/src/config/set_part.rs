//! `guardian set --pointer`: changes one value of a document.
//!
//! The command reads the config, and writes on the condition that no layer has changed. After a concurrent change, it
//! starts again, so no update is lost.

use super::pointer::{PartPointer, uncover};
use super::written;
use crate::change::{ChangeArgs, ReviewArgs};
use crate::exit;
use crate::failure::{Failure, Result};
use crate::invocation::Invocation;
use crate::output::note;
use backon::{BackoffBuilder as _, ExponentialBuilder};
use exact_json::{JsonNode, NESTING_MAX, compact, compose, merge_patch, parse};
use guardian_client::api::{Code, ConfigBody, ConfigMeta, ConfigPut, Document, LayerModeBody};
use guardian_client::{Call, CallPrecondition, EnvironmentClient, Method};
use std::time::Duration;

/// Maximum number of retries after concurrent changes, and the bounds of the pause before one.
const RETRIES_MAX: usize = 60;
const PAUSE_MIN: Duration = Duration::from_millis(10);
const PAUSE_MAX: Duration = Duration::from_millis(300);
const REPLACE: &str = "to stop inheriting, write the whole document: guardian set KEY VALUE --replace";

/// The change of one value.
#[derive(Debug)]
pub struct PartChange<'a> {
    pub environment: &'a EnvironmentClient,
    pub key: &'a str,
    pub pointer: &'a PartPointer,
    pub value: &'a Document,
    /// Whether to create the config, which must not exist.
    pub create: bool,
    pub if_version: Option<u64>,
}

impl PartChange<'_> {
    /// Makes the change and prints the result.
    pub async fn run(&self, invocation: &Invocation, change: &ChangeArgs) -> Result {
        let value = compact(self.value.as_str(), NESTING_MAX);
        let value = value.map_err(|error| Failure::usage(format!("the value is not valid: {error}")))?;
        if self.create {
            let document = self.pointer.put(None, tree(&value)?).map_err(|reason| self.refused(&reason))?;
            let call = self.put(&document, None)?.precondition(CallPrecondition::Absent);
            return invocation.change_config(self.key, call, change, written).await;
        }
        let pauses =
            ExponentialBuilder::new().with_min_delay(PAUSE_MIN).with_max_delay(PAUSE_MAX).with_jitter();
        let mut pauses = pauses.with_max_times(RETRIES_MAX).build();
        loop {
            match (self.attempt(invocation, &value, change).await, pauses.next()) {
                (Err(failure), Some(pause)) if failure.code == Some(Code::VersionConflict) => {
                    tokio::time::sleep(pause).await;
                }
                (Err(failure), _) if failure.code == Some(Code::ConfigNotFound) => {
                    return Err(failure.advise("add --create to make a config with only this value"));
                }
                (done, _) => return done,
            }
        }
    }

    async fn attempt(&self, invocation: &Invocation, value: &str, change: &ChangeArgs) -> Result {
        let config = self.environment.config(self.key).await?;
        let ConfigMeta { version, revision, .. } = config.meta;
        if let Some(expected) = self.if_version.filter(|expected| *expected != version) {
            return Err(Failure::new(
                exit::CONFLICT,
                format!("{} has version {version}, not {expected}", self.key),
            ));
        }
        let old = tree(config.content.as_str())?;
        let new =
            self.pointer.put(Some(old.clone()), tree(value)?).map_err(|reason| self.refused(&reason))?;
        if !is_merged(&config) {
            let mode = config.meta.layers.is_some().then_some(LayerModeBody::Replace);
            let call = self.put(&new, mode)?.precondition(CallPrecondition::Version(version));
            return invocation.change_config(self.key, call, change, written).await;
        }
        let patch = self.pointer.merge_patch(&old, &new);
        let (patch, list) = patch.map_err(|reason| self.refused(&reason).advise(REPLACE))?;
        let precondition = CallPrecondition::Layers { version, revision };
        let call = self.merge(&config, patch, &new, precondition, &change.review).await?;
        invocation.change_config(self.key, call.precondition(precondition), change, written).await?;
        if let Some(list) = list {
            let name = self.environment.name();
            note(&format!(
                "Lists do not merge: the layer of {name} has all of {list}, whatever its base has."
            ));
        }
        Ok(())
    }

    /// The call that adds a merge patch to the environment's layer, so that the effective document becomes `wanted`.
    async fn merge(
        &self,
        config: &ConfigBody,
        patch: JsonNode<'_>,
        wanted: &JsonNode<'_>,
        precondition: CallPrecondition,
        review: &ReviewArgs,
    ) -> Result<Call> {
        let call = |method| self.environment.call(method, &["configs", self.key]);
        let simple = call(Method::PATCH).bytes("application/merge-patch+json", patch.text().into_bytes());
        if config.meta.version == 0 {
            return Ok(simple);
        }
        let own: ConfigBody = call(Method::GET).query("layer", "own").json().await?;
        let mut layer = tree(own.content.as_str())?;
        if !uncover(&mut layer, &patch) {
            return Ok(simple);
        }
        // The uncovered members of the base must stay removed. A dry run shows them, even if the caller may not read
        // the base.
        let unmergeable = || self.refused("the layer cannot express this change").advise(REPLACE);
        let layer = compose(layer, patch).ok_or_else(unmergeable)?;
        let trial = self.put(&layer, Some(LayerModeBody::Merge))?.precondition(precondition);
        let trial: ConfigBody = review.attach(trial).query("dry_run", true).json().await?;
        let removals = merge_patch(&tree(trial.content.as_str())?, wanted).ok_or_else(unmergeable)?;
        self.put(&compose(layer, removals).ok_or_else(unmergeable)?, Some(LayerModeBody::Merge))
    }

    fn put(&self, document: &JsonNode<'_>, mode: Option<LayerModeBody>) -> Result<Call> {
        let content = Document::new(document.text()).map_err(|error| Failure::usage(error.to_string()))?;
        let call = self.environment.call(Method::PUT, &["configs", self.key]);
        Ok(call.body(&ConfigPut { mode, ..ConfigPut::new(content) }))
    }

    fn refused(&self, reason: &str) -> Failure {
        Failure::usage(format!("cannot set {} of {}: {reason}", self.pointer.text, self.key))
    }
}

/// Whether the document is inherited, or merged from layers.
fn is_merged(config: &ConfigBody) -> bool {
    let top = config.meta.layers.iter().flatten().next();
    top.is_some_and(|top| top.environment != config.meta.environment || top.mode != LayerModeBody::Replace)
}

fn tree(text: &str) -> Result<JsonNode<'_>> {
    parse(text).ok_or_else(|| Failure::new(exit::FAILED, "the document is not compact JSON"))
}
