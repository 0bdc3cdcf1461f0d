//! The origin of each value of an effective document: its layer, and the change that set it.

use super::{Overview, compute, preview, without_passwords};
use crate::documents::history::Instant;
use crate::error::Error;
use crate::layers::{EffectiveChange, ResolvedConfig, effective_history, past};
use crate::ports::{Freshness, View};
use crate::replica::require_environment;
use crate::request::{AtRevision, PageRequest, RequestContext};
use crate::secrets::HistoryCover;
use domain::{ConfigId, Content, EnvironmentName, Permission, Resource, Revision};
use exact_json::{JsonNode, JsonPlace, parse, visit};

/// Maximum number of values in a result.
const VALUES_MAX: usize = 10_000;
/// Maximum size of the pointers in a result, in bytes. A long name is in the pointer of every value below it.
const POINTER_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Maximum number of changes that are examined.
const CHANGES_MAX: usize = 1000;
/// Number of changes that are read at a time.
const BATCH_CHANGES: usize = 20;
/// The search ends once documents of this size were compared, in bytes.
const COMPARED_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The values of a document, in their written order.
#[derive(Clone, Debug)]
pub struct Blame {
    pub values: Vec<BlamedValue>,
    /// The changes that the values refer to, the newest first.
    pub changes: Vec<EffectiveChange>,
    /// Whether the document has more values.
    pub has_more: bool,
}

/// A scalar, an array of scalars, or an empty object.
#[derive(Clone, Debug)]
pub struct BlamedValue {
    pub pointer: String,
    /// The start of the JSON text.
    pub preview: String,
    /// The environment whose layer has the value.
    pub environment: EnvironmentName,
    /// The index of the change that set the value; `None` if it is older than the examined history.
    pub change: Option<usize>,
}

/// The values of a document that are at or below a pointer.
#[derive(Clone)]
struct BlamedPart {
    document: Content,
    pointer: String,
}

impl BlamedPart {
    /// Applies `each` to the values, with the same places of `other`. Stops after one more than [`VALUES_MAX`].
    async fn map<T: Send + 'static>(
        &self,
        ctx: &RequestContext,
        other: Option<String>,
        mut each: impl FnMut(JsonPlace<'_>) -> T + Send + 'static,
    ) -> Result<Vec<T>, Error> {
        let Self { document, pointer } = self.clone();
        let bytes = document.as_str().len() + other.as_ref().map_or(0, String::len);
        compute(ctx, bytes, move || {
            let other = match &other {
                Some(other) => Some(parse(other)?),
                None => None,
            };
            let mut results = Vec::new();
            visit(&parse(document.as_str())?, other.as_ref(), &mut |place| {
                let rest = place.pointer.strip_prefix(pointer.as_str());
                let is_selected = rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
                if is_selected && place.is_leaf() && results.len() <= VALUES_MAX {
                    results.push(each(place));
                }
            });
            Some(results)
        })
        .await
    }
}

impl Overview {
    /// The origin of the values of a config that are at or below `pointer`.
    pub async fn blame(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        pointer: &str,
        freshness: Freshness,
    ) -> Result<AtRevision<Blame>, Error> {
        let view = self
            .replica
            .authorized_view(ctx, freshness, Permission::DocumentRead, Resource::Config(id))
            .await?;
        require_environment(&view, &id.environment_id())?;
        let config = self.document_at(ctx, &view, id, view.state.revision()).await?;
        let Some(ResolvedConfig { config, layers }) = config else { return Err(Error::no_config(id)) };
        let document = config.content.ok_or_else(|| Error::no_config(id))?;
        let shown = without_passwords(ctx, &id.key, document.clone()).await?;
        let selection = BlamedPart { document, pointer: pointer.to_owned() };

        let layers = layers.unwrap_or_default();
        let lowest = layers.last().map_or(&id.environment, |layer| &layer.environment).clone();
        let mut bytes = 0;
        let listed = selection.map(ctx, Some(shown), move |place| {
            bytes += place.pointer.len();
            (bytes <= POINTER_BYTES_MAX).then(|| BlamedValue {
                pointer: place.pointer.to_owned(),
                preview: preview(&place.other.map_or_default(JsonNode::text)),
                environment: lowest.clone(),
                change: None,
            })
        });
        let listed = listed.await?;
        let count = listed.len();
        let values: Vec<_> = listed.into_iter().flatten().take(VALUES_MAX).collect();
        let mut blame = Blame { has_more: values.len() < count, values, changes: Vec::new() };

        // The layers are visited from the lowest up, so a value ends with the highest layer that has it.
        for layer in layers.iter().rev().skip(1) {
            let own = ConfigId { environment: layer.environment.clone(), ..id.clone() };
            let pruned = || Error::HistoryPruned { config: own.clone(), oldest: layer.version.next() };
            let content = view.archive.config_revision(&own, layer.version)?.ok_or_else(pruned)?.content;
            let content = content.map(|content| content.as_str().to_owned());
            let present = selection.map(ctx, content, |place| place.other.is_some()).await?;
            for (value, _) in blame.values.iter_mut().zip(present).filter(|(_, is_present)| *is_present) {
                value.environment = layer.environment.clone();
            }
        }

        self.attribute(ctx, &view, id, &selection, &mut blame).await?;
        for change in &mut blame.changes {
            if let EffectiveChange::Layer(layer) = change {
                HistoryCover { replica: &self.replica, ctx, view: &view }.version(layer).await?;
            }
        }
        Ok(AtRevision::new(blame, &view))
    }

    /// Gives each value the newest change before which the document did not have it.
    async fn attribute(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ConfigId,
        selection: &BlamedPart,
        blame: &mut Blame,
    ) -> Result<(), Error> {
        let mut after = None;
        let mut bytes = 0;
        for _ in 0..CHANGES_MAX / BATCH_CHANGES {
            let request = PageRequest { size: BATCH_CHANGES, after, at: None };
            let page = effective_history(view, id, &request, self.replica.merger(ctx)).await?;
            for change in page.items {
                let before = Revision(change.revision().0.saturating_sub(1));
                let earlier = match self.document_at(ctx, view, id, before).await {
                    Err(
                        Error::HistoryPruned { .. } | Error::HistoryPurged { .. } | Error::BaseDeleted { .. },
                    ) => {
                        return Ok(());
                    }
                    earlier => earlier?.and_then(|config| config.config.content),
                };

                bytes += selection.document.as_str().len()
                    + earlier.as_ref().map_or(0, |content| content.as_str().len());
                let is_new =
                    |place: JsonPlace<'_>| place.other.is_none_or(|other| other.text() != place.value.text());
                let earlier = earlier.map(|content| content.as_str().to_owned());
                let new = selection.map(ctx, earlier, is_new).await?;

                let index = blame.changes.len();
                let mut is_used = false;
                for (value, _) in
                    blame.values.iter_mut().zip(new).filter(|(value, new)| *new && value.change.is_none())
                {
                    value.change = Some(index);
                    is_used = true;
                }
                blame.changes.extend(is_used.then_some(change));
                if bytes > COMPARED_BYTES_MAX || blame.values.iter().all(|value| value.change.is_some()) {
                    return Ok(());
                }
            }

            let Some(next) = page.next else { break };
            after = Some(next);
            // The history has merged documents too, including those of changes that it skipped.
            bytes += selection.document.as_str().len() * BATCH_CHANGES;
            if bytes > COMPARED_BYTES_MAX {
                break;
            }
        }
        Ok(())
    }

    async fn document_at(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ConfigId,
        revision: Revision,
    ) -> Result<Option<ResolvedConfig>, Error> {
        past(view, id, Instant { revision, time: None }, Some(self.replica.merger(ctx)), &mut 0).await
    }
}
