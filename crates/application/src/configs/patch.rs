//! Patching a document: reads it, applies the patch, and commits against exactly the version that was read.

use super::write::PreparedPut;
use super::{Configs, PutConfig, WrittenConfig};
use crate::commit::{ChangeResult, CommitMode};
use crate::documents::compact;
use crate::edits::{named_by_patch, records_edit};
use crate::error::{DocumentFault, Error};
use crate::layers::is_based;
use crate::ports::{Freshness, View};
use crate::replica::require_environment;
use crate::request::{INLINE_BYTES_MAX, RequestContext, yield_now};
use crate::write::{Attempts, Preparation, WriteOutcome};
use domain::limits::{DOCUMENT_BYTES_MAX, NESTING_MAX};
use domain::{
    BindingChange, ChangeKind, ConfigId, Content, LayerMode, Message, Permission, Precondition, Receipt,
    Rejection, Resource, Version,
};
use exact_json::{JsonOperations, PatchError, PatchLimits, PatchedDocument, compose, merge, parse};

/// Maximum number of operations in one patch.
pub const PATCH_OPERATIONS_MAX: usize = 128;
/// Number of operations that a patch applies in one turn.
const OPERATIONS_PER_TURN: usize = 16;
/// The limits that the document must meet after each operation of a patch.
const PATCH_LIMITS: PatchLimits = PatchLimits { bytes_max: DOCUMENT_BYTES_MAX, nesting_max: NESTING_MAX };

/// A patch: compact JSON text, at most as long as a document.
#[derive(Clone, Debug)]
pub enum Patch {
    /// A merge patch: sets members, and removes those that are `null` (RFC 7396).
    Merge(Content),
    /// A list of operations, applied in order, all or none (RFC 6902).
    Operations(Content),
}

#[derive(Clone, Debug)]
pub struct PatchConfig {
    pub id: ConfigId,
    pub patch: Patch,
    /// The precondition. With `Present` the patch applies to whatever version is current, and is retried
    /// after a concurrent change.
    pub expected: Precondition,
    pub message: Message,
}

impl Patch {
    /// Parses a merge patch.
    pub fn merge(text: &str) -> Result<Self, Error> {
        Ok(Self::Merge(compact("patch", text, DOCUMENT_BYTES_MAX)?))
    }

    /// Parses a list of operations.
    pub fn operations(text: &str) -> Result<Self, Error> {
        let content = compact("patch", text, DOCUMENT_BYTES_MAX)?;
        operations(&content)?;
        Ok(Self::Operations(content))
    }

    /// The same patch, which also seals or unseals these places of its result.
    #[must_use]
    pub fn with_secrets(self, places: Vec<domain::SecretPlace>) -> Self {
        match self {
            Self::Merge(text) => Self::Merge(text.with_secrets(places)),
            Self::Operations(text) => Self::Operations(text.with_secrets(places)),
        }
    }

    /// Applies the patch to a document, in as many turns as it takes.
    pub async fn apply(&self, ctx: &RequestContext, document: &Content) -> Result<Content, Error> {
        let (Self::Merge(text) | Self::Operations(text)) = self;
        let mut document = document.clone();
        let mut from = 0;
        loop {
            let bytes = document.as_str().len() + text.as_str().len();
            let patch = self.clone();
            let (patched, next) = ctx.work(bytes, move || patch.turn(&document, from)).await??;
            let Some(next) = next else { return Ok(patched) };
            document = patched;
            from = next;
            yield_now().await;
        }
    }

    /// Applies operations, starting at `from`. Returns the document, and the next operation if any is left. A turn also
    /// ends once the document is much larger than the turn was taken for.
    fn turn(&self, document: &Content, from: usize) -> Result<(Content, Option<usize>), Error> {
        let target = parse(document.as_str()).ok_or_else(unreadable)?;
        let mut next = None;
        let after = match self {
            Self::Merge(patch) => merge(target, parse(patch.as_str()).ok_or_else(unreadable)?),
            Self::Operations(patch) => {
                let mut patched = PatchedDocument::new(target, PATCH_LIMITS);
                let bytes_max = INLINE_BYTES_MAX.max(2 * patched.bytes_at_most());
                for (at, operation) in operations(patch)?.into_iter().enumerate().skip(from) {
                    if at == from + OPERATIONS_PER_TURN || patched.bytes_at_most() > bytes_max {
                        next = Some(at);
                        break;
                    }
                    patched.apply(at, operation)?;
                }
                patched.into_root()
            }
        };
        Ok((compact("content", &after.text(), DOCUMENT_BYTES_MAX)?, next))
    }
}

fn operations(patch: &Content) -> Result<JsonOperations<'_>, Error> {
    Ok(JsonOperations::parse(parse(patch.as_str()).ok_or_else(unreadable)?, PATCH_OPERATIONS_MAX)?)
}

impl From<PatchError> for Error {
    fn from(error: PatchError) -> Self {
        let field = "content";
        match error {
            PatchError::Malformed { operation, place, message } => {
                Self::PatchInvalid { operation, place, message }
            }
            PatchError::Failed { operation, pointer, message } => {
                Self::PatchFailed { operation, pointer, message }
            }
            PatchError::TooDeep => Self::Document(DocumentFault::TooDeep { field }),
            PatchError::TooLarge { bytes } => {
                Self::Document(DocumentFault::TooLarge { field, bytes, bytes_max: DOCUMENT_BYTES_MAX })
            }
        }
    }
}

fn unreadable() -> Error {
    Error::Internal("a previously validated text is not JSON".into())
}

impl Configs {
    /// Patches a config and stores the result as a new version. The result must satisfy the current schema.
    pub async fn patch(
        &self,
        ctx: &RequestContext,
        request: PatchConfig,
    ) -> Result<WriteOutcome<WrittenConfig>, Error> {
        // With `Present`, the patch applies to whichever version is current, so a concurrent change causes a retry.
        let is_outdated = match request.expected {
            Precondition::Present => |rejection: &Rejection| {
                matches!(rejection, Rejection::VersionConflict { .. } | Rejection::ConfigNotFound(_))
            },
            _ => |_: &Rejection| false,
        };
        let prepare = |freshness| self.prepare_patch(ctx, &request, freshness);
        let answer = |earlier| self.answer_replay(ctx, &request.id, request.expected, earlier);
        let change = || async {
            let attempts = Attempts::stale_first(&self.writer, ctx);
            let ((put, prepared), outcome) =
                attempts.commit(prepare, |(_, put)| &put.command, is_outdated).await?;
            let answer_commit = |changed: ChangeResult<Receipt>| async {
                if matches!(changed.mode, CommitMode::Replayed) {
                    answer(changed).await
                } else {
                    self.answer(ctx, &put, prepared, changed).await
                }
            };
            outcome.and_then_async(answer_commit).await
        };
        self.writer.unless_replayed(ctx, change, |earlier| earlier.and_then_async(answer)).await
    }

    /// Patches the document in a view, and checks the result.
    async fn prepare_patch(
        &self,
        ctx: &RequestContext,
        request: &PatchConfig,
        freshness: Freshness,
    ) -> Result<Preparation<(PutConfig, PreparedPut)>, Error> {
        let id = &request.id;
        let resource = Resource::Config(id);
        let view = self.replica.authorized_view(ctx, freshness, Permission::DocumentWrite, resource).await?;
        // The response contains the document, and a `test` operation reveals its values.
        ctx.require(&view, Permission::DocumentRead, resource, self.replica.now())?;
        require_environment(&view, &id.environment_id())?;

        let ahead = self.scheduled_view(ctx, view, id).await?;
        let view = ahead.view.clone();
        let mut put = if is_based(&view, &id.environment_id()) {
            patched_layer(ctx, &view, request).await?
        } else {
            let config = view.state.config(id).ok_or_else(|| Error::no_config(id))?;
            let version = expected(ahead.expected(id, request.expected), config)?;
            let current = Self::read_version(&view, id, version)?.item.content;
            let content = request.patch.apply(ctx, &current.ok_or_else(unreadable)?).await?;
            // The result is only right for this version. Under a weaker precondition it could undo a concurrent write.
            put_of(request, content, None, Precondition::Version(version))
        };
        let (Patch::Merge(patch) | Patch::Operations(patch)) = &request.patch;
        put.content = put.content.with_secrets(patch.secrets().to_vec());

        let mut named = None;
        if records_edit(ctx, &view.state, id, &put.content) {
            let (patch, is_merge) = (patch.clone(), matches!(request.patch, Patch::Merge(_)));
            let has_read = !matches!(request.expected, Precondition::Any | Precondition::Present)
                || ctx.route.after_others().is_some_and(|terms| terms.schedule_revision.is_some());
            let values =
                ctx.work(patch.as_str().len(), move || named_by_patch(&patch, is_merge, has_read)).await?;
            named = Some(Box::new(ctx.with_write_options(|options| options.named.extend(values))));
        }

        // Use the same view for the check as for the patch, so that the commit detects any later change.
        let prepared =
            self.prepare(named.as_deref().unwrap_or(ctx), &ahead, &put, &ChangeKind::Patch).await?;
        Ok(prepared.map(|prepared| (put, prepared)))
    }
}

fn put_of(
    request: &PatchConfig,
    content: Content,
    mode: Option<LayerMode>,
    expected: Precondition,
) -> PutConfig {
    let id = request.id.clone();
    let message = request.message.clone();
    PutConfig { id, content, mode, binding: BindingChange::Keep, expected, message }
}

/// Builds the write of the patched layer, in an environment with a base. If the config is inherited, the merge patch
/// itself becomes the new layer. The precondition is checked at commit, and the commit fails if a layer changed after
/// the view was taken.
async fn patched_layer(ctx: &RequestContext, view: &View, request: &PatchConfig) -> Result<PutConfig, Error> {
    let id = &request.id;
    if !view.state.stack(id).exists() {
        return Err(Error::no_config(id));
    }

    let layer = view.state.config(id);
    let mode = layer.map_or(LayerMode::Merge, |layer| layer.mode);
    let current = match layer {
        Some(layer) => Configs::read_version(view, id, layer.version)?.item.content.ok_or_else(unreadable)?,
        None => Content::empty(),
    };

    let content = match (&request.patch, layer) {
        (Patch::Merge(patch), None) => patch.clone(),
        (Patch::Merge(patch), Some(_)) if mode == LayerMode::Merge => {
            let bytes = current.as_str().len() + patch.as_str().len();
            let patch = patch.clone();
            ctx.work(bytes, move || composed(&current, &patch)).await??
        }
        (Patch::Operations(_), None) => return Err(Error::LayerModeRequired(id.clone())),
        (patch, Some(_)) => patch.apply(ctx, &current).await?,
    };
    Ok(put_of(request, content, Some(mode), request.expected))
}

/// Combines a merge patch with a layer that is itself a merge patch. If the patch removes a member, the layer keeps the
/// `null`, so the member stays removed.
fn composed(layer: &Content, patch: &Content) -> Result<Content, Error> {
    let (layer, patch) = parse(layer.as_str()).zip(parse(patch.as_str())).ok_or_else(unreadable)?;
    let after = compose(layer, patch).ok_or_else(|| {
        let message = "has an object where the layer has a non-object value, so the two cannot be combined \
                       into one merge patch; write the config with a `mode`";
        Error::Invalid { field: "patch", message: message.to_owned() }
    })?;
    Ok(compact("content", &after.text(), DOCUMENT_BYTES_MAX)?)
}

/// The version to patch.
fn expected(expected: Precondition, config: &domain::Config) -> Result<Version, Error> {
    match expected {
        Precondition::Present | Precondition::Any => Ok(config.version),
        Precondition::Version(version) if version == config.version => Ok(version),
        Precondition::Version(_) | Precondition::Tag(_) | Precondition::Absent => {
            Err(Error::Rejected(Rejection::VersionConflict {
                id: config.id.clone(),
                expected: expected.version(),
                current: config.version,
                updated_by: Some(config.updated_by.clone()),
                updated_at: Some(config.updated_at),
            }))
        }
    }
}
