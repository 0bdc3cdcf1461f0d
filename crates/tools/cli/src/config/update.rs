//! A change that is worked out from the document that it will find: the one after the queue, or with `--at` the one at
//! that time.
//!
//! A command reads the config, and writes on the condition that no layer has changed. After a concurrent change, it
//! starts again, so no update is lost.

use super::pointer::uncover;
use crate::change::ReviewArgs;
use crate::change_call::ChangeCall;
use crate::readers::revision_of;
use crate::secret::SecretArgs;
use backon::{BackoffBuilder as _, ExponentialBuilder};
use exact_json::{JsonNode, compose, merge, merge_patch, parse};
use guardian_client::api::operation::{ApiRequest, InEnvironment};
use guardian_client::api::{Code, ConfigBody, ConfigMeta, ConfigPut, Document, LayerModeBody, operations};
use guardian_client::{Call, CallPrecondition, EnvironmentClient};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::time::Duration;

/// Maximum number of retries after concurrent changes, and the bounds of the pause before one.
const RETRIES_MAX: usize = 60;
const PAUSE_MIN: Duration = Duration::from_millis(10);
const PAUSE_MAX: Duration = Duration::from_millis(300);
/// The advice for a change that a merge layer cannot express.
pub const REPLACE: &str = "to stop inheriting, write the whole document: guardian set KEY VALUE --replace";

/// Repeats an attempt while concurrent changes make its precondition fail.
pub async fn until_unopposed(attempt: impl AsyncFn() -> Result) -> Result {
    let pauses = ExponentialBuilder::new().with_min_delay(PAUSE_MIN).with_max_delay(PAUSE_MAX).with_jitter();
    let mut pauses = pauses.with_max_times(RETRIES_MAX).build();
    loop {
        match (attempt().await, pauses.next()) {
            (Err(failure), Some(pause)) if failure.code == Some(Code::VersionConflict) => {
                tokio::time::sleep(pause).await;
            }
            (done, _) => return done,
        }
    }
}

/// A config as it was read. Its calls fail if it has changed since.
#[derive(Debug)]
pub struct ConfigUpdate<'a> {
    environment: &'a EnvironmentClient,
    pub config: ConfigBody,
    marks: SecretArgs,
    /// The call that has read the config.
    reading: Call<ConfigBody>,
    /// The revision of that read, if it included the scheduled or queued requests.
    schedule_revision: Option<u64>,
    /// The pointers of the values that the user has given.
    named: Vec<String>,
}

impl<'a> ConfigUpdate<'a> {
    /// Reads the config as the change will find it. Fails if it does not have the version `expected` now.
    pub async fn read(
        environment: &'a EnvironmentClient,
        key: &str,
        expected: Option<u64>,
        review: &ReviewArgs,
    ) -> Result<Self> {
        let mut reading = environment.request(operations::get_config(key));
        let mut scheduled = None;
        if review.at.is_some() || review.takes_queue() {
            reading = match &review.at {
                Some(time) => reading.query("scheduled_at", time.timestamp()),
                None => reading.query("queued", true),
            };
            reading = reading.query_if("replaces", review.replaces);
            scheduled = Some(reading.clone().send().await?);
        }
        let config: ConfigBody = match &scheduled {
            Some(answer) => answer.json()?,
            None => environment.config(key).await?,
        };

        if let Some(expected) = expected {
            // The user names the present version, and the config that was read may be a later one.
            let version = if scheduled.is_some() {
                environment.config(key).await?.meta.version
            } else {
                config.meta.version
            };
            if version != expected {
                return Err(Failure::new(
                    exit::CONFLICT,
                    format!("{key} has version {version}, not {expected}"),
                ));
            }
        }

        let schedule_revision = scheduled.as_ref().and_then(revision_of);
        Ok(Self {
            environment,
            config,
            marks: SecretArgs::default(),
            reading,
            schedule_revision,
            named: Vec::new(),
        })
    }

    /// Makes the calls seal and unseal values.
    #[must_use]
    pub fn with_marks(self, marks: &SecretArgs) -> Self {
        Self { marks: marks.clone(), ..self }
    }

    /// Makes the calls set these values even if the document has them already.
    #[must_use]
    pub fn with_named(self, named: Vec<String>) -> Self {
        Self { named, ..self }
    }

    /// The environment's own layer; `None` if it inherits the whole document.
    pub async fn own_layer(&self) -> Result<Option<Document>> {
        if !self.is_merged() {
            return Ok(Some(self.config.content.clone()));
        }
        if self.config.meta.version == 0 {
            return Ok(None);
        }
        Ok(Some(self.reading.clone().query("layer", "own").json::<ConfigBody>().await?.content))
    }

    /// The call that writes the own layer in its present mode.
    pub fn rewrite(&self, layer: &Document) -> Result<Call<ConfigBody>> {
        let layer = tree(layer.as_str())?;
        let ConfigMeta { version, revision, .. } = &self.config.meta;
        if !self.is_merged() {
            return self.replace(&layer);
        }
        let precondition = CallPrecondition::Layers { version: *version, revision: *revision };
        Ok(self.put(&layer, Some(LayerModeBody::Merge))?.precondition(precondition))
    }

    /// Whether the document is inherited, or merged from layers.
    pub fn is_merged(&self) -> bool {
        let meta = &self.config.meta;
        let top = meta.layers.iter().flatten().next();
        top.is_some_and(|top| top.environment != meta.environment || top.mode != LayerModeBody::Replace)
    }

    /// The call that replaces a document that is not merged.
    pub fn replace(&self, document: &JsonNode<'_>) -> Result<Call<ConfigBody>> {
        let meta = &self.config.meta;
        let mode = meta.layers.is_some().then_some(LayerModeBody::Replace);
        Ok(self.put(document, mode)?.precondition(CallPrecondition::Version(meta.version)))
    }

    /// The call that adds a merge patch to the environment's layer, so that the effective document becomes `wanted`.
    /// `None` if no layer can express the change.
    pub async fn merge(
        &self,
        patch: JsonNode<'_>,
        wanted: &JsonNode<'_>,
        review: &ReviewArgs,
    ) -> Result<Option<Call<ConfigBody>>> {
        let ConfigMeta { version, revision, .. } = self.config.meta;
        let precondition = CallPrecondition::Layers { version, revision };
        let simple = self.marks.attach(self.patch_call()).precondition(precondition);
        let simple = simple.bytes("application/merge-patch+json", patch.text().into_bytes());
        let Some(own) = self.own_layer().await? else { return Ok(Some(simple)) };
        let mut layer = tree(own.as_str())?;
        if !uncover(&mut layer, &patch) {
            return Ok(Some(simple));
        }

        // The uncovered members of the base must stay removed. A dry run shows them, even if the caller may not read
        // the base.
        let Some(layer) = compose(layer, patch) else { return Ok(None) };
        let dry_run = async |call: Call<ConfigBody>| -> Result<Document> {
            let call = ChangeCall::from(call.precondition(precondition));
            Ok(Box::pin(call.preview(review)).await?.json::<ConfigBody>()?.content)
        };
        let shown = match dry_run(self.put(&layer, Some(LayerModeBody::Merge))?).await {
            // These members may be what breaks the schema. An empty layer shows the document of the base.
            Err(invalid) if invalid.status == exit::INVALID => {
                let empty = ConfigPut {
                    mode: Some(LayerModeBody::Merge),
                    ..put_body(&JsonNode::Object(Vec::new()))?
                };
                dry_run(self.put_call(&empty)).await.map_err(|_| invalid)?
            }
            shown => shown?,
        };

        let removals = merge_patch(&merge(tree(shown.as_str())?, layer.clone()), wanted);
        let Some(layer) = removals.and_then(|removals| compose(layer, removals)) else { return Ok(None) };
        Ok(Some(self.put(&layer, Some(LayerModeBody::Merge))?.precondition(precondition)))
    }

    fn put(&self, document: &JsonNode<'_>, mode: Option<LayerModeBody>) -> Result<Call<ConfigBody>> {
        let content = self.marks.mark(put_body(document)?.content);
        let call = self.put_call(&ConfigPut { mode, ..ConfigPut::new(content) });
        Ok(self.named.iter().fold(call, |call, pointer| call.query("sets", pointer)))
    }

    pub fn put_call(&self, body: &ConfigPut) -> Call<ConfigBody> {
        self.call(operations::put_config(&self.config.meta.key, body))
    }

    /// The caller adds the patch.
    pub fn patch_call(&self) -> Call<ConfigBody> {
        self.call(operations::patch_config(&self.config.meta.key))
    }

    fn call(&self, request: ApiRequest<InEnvironment, ConfigBody>) -> Call<ConfigBody> {
        self.environment.request(request).query_if("schedule_revision", self.schedule_revision)
    }
}

/// The body that writes a document.
pub fn put_body(document: &JsonNode<'_>) -> Result<ConfigPut> {
    Ok(ConfigPut::new(Document::new(document.text()).map_err(|error| Failure::usage(error.to_string()))?))
}

/// Parses compact JSON.
pub fn tree(text: &str) -> Result<JsonNode<'_>> {
    parse(text).ok_or_else(|| Failure::new(exit::FAILED, "the document is not compact JSON"))
}
