//! Finds the change that has overtaken a request: one that has given a value of its edit something else than the request
//! does, in its own layer or in one that is merged with it.
//!
//! The history is compared between the submission and now. The revisions of the requests that it builds on are left
//! out: they are older, so it may overwrite them.

use super::layer::LayerDocument;
use super::operations_of;
use crate::documents::history::{self, Instant, layer_at};
use crate::error::Error;
use crate::ports::View;
use crate::request::{RequestContext, yield_now};
use domain::{
    ChangeRequest, Command, ConfigId, ConfigRevision, Ending, LayerMode, Operation, OvertakeKind,
    OvertakingChange, ReviewOutcome, Revision, State,
};
use exact_json::{PlaceSet, parse};

/// Maximum number of versions that are searched for the one that has changed a value.
const SEARCHED_VERSIONS_MAX: usize = 16;

/// What a request does to one layer.
#[derive(Clone)]
struct WantedLayer {
    id: ConfigId,
    /// `None` if the request only checks the config.
    new: Option<LayerDocument>,
    present: LayerDocument,
    places: PlaceSet,
    kept: PlaceSet,
    /// Whether any change to the config concerns it, in whichever layer.
    is_of_config: bool,
}

/// Where a changed layer lies, seen from the layer of the request.
#[derive(Clone, Copy, Eq, PartialEq)]
enum LayerRelation {
    Own,
    Base,
    Heir,
}

/// `command` is the stored one of the request.
pub(crate) async fn overtaking_change(
    ctx: &RequestContext,
    view: &View,
    request: &ChangeRequest,
    command: &Command,
) -> Result<Option<OvertakingChange>, Error> {
    let state = &view.state;
    let periods = foreign_periods(state, request);
    for operation in operations_of(command).iter().filter(|_| !request.is_kill()) {
        let mut changed = state.layers_near([operation.id()]);
        changed.retain(|layer| state.layer_changed(layer) > Some(request.revision));
        if changed.is_empty() {
            continue;
        }
        yield_now().await;
        let Some(wanted) = WantedLayer::of(view, operation)? else { continue };

        for layer in &changed {
            for &period in &periods {
                match wanted.overtaken_in(ctx, view, layer, period).await {
                    Ok(None) => {}
                    Err(Error::HistoryPruned { .. } | Error::HistoryPurged { .. }) => {
                        return Ok(Some(unknown_change(layer, String::new())));
                    }
                    found => return found,
                }
            }
            if let Some(pointer) = wanted.newly_secret(view, layer, request.revision) {
                return Ok(Some(unknown_change(layer, pointer)));
            }
        }
    }
    Ok(None)
}

/// The spans of revisions since the submission in which neither a predecessor was applied, nor the end of a temporary
/// change. Such an end only brings back older values.
fn foreign_periods(state: &State, request: &ChangeRequest) -> Vec<(Revision, Revision)> {
    let ends = state.changes(&request.id.project).filter(|other| other.ends().is_some());
    let ends = ends.filter_map(|end| end.end.as_ref().filter(|end| end.ending == Ending::Applied));
    let ends = ends.map(|end| end.revision).filter(|revision| *revision > request.revision);
    let mut applied: Vec<_> = request.predecessors().filter_map(|step| step.applied).chain(ends).collect();
    applied.sort();
    let now = state.revision();
    let starts = [request.revision].into_iter().chain(applied.iter().copied());
    starts.zip(applied.iter().map(|revision| Revision(revision.0 - 1)).chain([now])).collect()
}

pub(super) fn unknown_change(layer: &ConfigId, pointer: String) -> OvertakingChange {
    OvertakingChange {
        kind: OvertakeKind::Edit,
        layer: layer.clone(),
        pointer,
        by: None,
        number: None,
        version: None,
    }
}

impl WantedLayer {
    /// `None` for a flag that only follows its segments.
    fn of(view: &View, operation: &Operation) -> Result<Option<Self>, Error> {
        let id = operation.id().clone();
        let present = LayerDocument::present(view, &id)?;
        let whole = Self {
            new: None,
            places: [""].into_iter().collect(),
            kept: PlaceSet::default(),
            is_of_config: true,
            present,
            id,
        };
        Ok(match operation {
            Operation::Check { .. } => Some(whole),
            Operation::Delete { id, .. } => {
                Some(Self { new: Some(LayerDocument::of_version(view, id, None)), ..whole })
            }
            Operation::Put(write) => write.edit.as_ref().map(|edit| Self {
                new: Some(whole.present.after(write)),
                places: edit.pointers().collect(),
                kept: edit.kept.iter().map(String::as_str).collect(),
                is_of_config: edit.changes_form,
                ..whole
            }),
        })
    }

    async fn overtaken_in(
        &self,
        ctx: &RequestContext,
        view: &View,
        layer: &ConfigId,
        (from, to): (Revision, Revision),
    ) -> Result<Option<OvertakingChange>, Error> {
        let at = async |revision| layer_at(view, layer, Instant { revision, time: None }, &mut 0).await;
        let Some(last) = at(to).await?.filter(|last| last.revision > from) else { return Ok(None) };
        let first = at(from).await?;

        let is_below = |base: &domain::EnvironmentId| base.name == layer.environment;
        let relation = match *layer == self.id {
            true => LayerRelation::Own,
            false if view.state.chain(&self.id.environment_id()).iter().any(is_below) => LayerRelation::Base,
            false => LayerRelation::Heir,
        };
        let is_rebound =
            relation == LayerRelation::Own && own_schema(first.as_ref()) != own_schema(Some(&last));
        let before = LayerDocument::of_version(view, layer, first.as_ref());
        let after = LayerDocument::of_version(view, layer, Some(&last));

        let (wanted, view, layer) = (self.clone(), view.clone(), layer.clone());
        let bytes = before.bytes() + after.bytes() + 2 * self.present.bytes();
        let compare = move || {
            let clash = wanted.clash(relation, &before, &after);
            let is_done = || {
                wanted.is_of_config && wanted.new.as_ref().is_some_and(|new| after.changes_to(new).is_empty())
            };
            let pointer = clash.or_else(|| (is_rebound && !is_done()).then(String::new));
            pointer.map(|pointer| change_of(&view, &layer, last, from, pointer)).transpose()
        };
        ctx.work(bytes, compare).await?
    }

    /// The first place that the request and the change from `before` to `after` both concern.
    fn clash(
        &self,
        relation: LayerRelation,
        before: &LayerDocument,
        after: &LayerDocument,
    ) -> Option<String> {
        let changed = before.changes_to(after);
        let Some(new) = self.new.as_ref().filter(|_| relation == LayerRelation::Own || !self.is_of_config)
        else {
            return changed.iter().next().map(str::to_owned);
        };

        // Between layers, only the values that get through to a document count.
        let own = parse(self.present.content.as_str());
        let is_shadowed = |place: &str| match relation {
            LayerRelation::Own => false,
            LayerRelation::Base => {
                new.mode != LayerMode::Merge
                    || (!place.is_empty() && own.as_ref().is_some_and(|own| own.overrides(place)))
            }
            LayerRelation::Heir => before.mode != LayerMode::Merge && after.mode != LayerMode::Merge,
        };
        let of_whole =
            (relation != LayerRelation::Own && self.places.covers("")).then(|| self.present.changes_to(new));
        let places = of_whole.as_ref().unwrap_or(&self.places);

        // A value that is the wanted one already is no conflict.
        let differing = LayerDocument {
            mode: if relation == LayerRelation::Own { after.mode } else { new.mode },
            ..after.clone()
        }
        .changes_to(new);
        let concerned = changed.iter().filter(|place| !self.kept.covers(place) && !is_shadowed(place));
        let mut shared = concerned
            .flat_map(|place| places.covers(place).then_some(place).into_iter().chain(places.inside(place)));
        shared.find(|place| differing.overlaps(place)).map(str::to_owned)
    }

    /// A place that was sealed after the submission, and at which the request has plaintext.
    fn newly_secret(&self, view: &View, layer: &ConfigId, since: Revision) -> Option<String> {
        let marks = view.state.marks(layer).filter(|marks| marks.revision > since)?;
        let content = &self.new.as_ref()?.content;
        let sealed: PlaceSet = content.secrets().iter().map(|place| place.pointer.as_str()).collect();
        let document = parse(content.as_str())?;
        let is_exposed = |pointer: &&String| {
            self.places.overlaps(pointer)
                && !sealed.covers(pointer)
                && document.place(pointer).is_ok_and(|value| !value.is_null())
        };
        marks.pointers.iter().find(is_exposed).cloned()
    }
}

/// The schema that the layer itself binds.
fn own_schema(version: Option<&ConfigRevision>) -> Option<&domain::SchemaName> {
    version.filter(|version| !version.inherits_binding)?.schema.as_ref().map(|schema| &schema.name)
}

/// The change that has last written the value, among the versions up to `last` that are newer than `since`.
fn change_of(
    view: &View,
    layer: &ConfigId,
    last: ConfigRevision,
    since: Revision,
    pointer: String,
) -> Result<OvertakingChange, Error> {
    let mut found = last;
    for _ in 0..SEARCHED_VERSIONS_MAX {
        let earlier = view.archive.config_history(layer, Some(found.version), 1)?.pop();
        let Some(earlier) =
            earlier.filter(|earlier| earlier.revision > since && history::visible(view, earlier))
        else {
            break;
        };
        let [before, after] =
            [&earlier, &found].map(|version| LayerDocument::of_version(view, layer, Some(version)));
        if before.changes_to(&after).overlaps(&pointer) {
            break;
        }
        found = earlier;
    }

    let number = match found.review_outcome.as_deref() {
        Some(ReviewOutcome::Request { number, .. }) => Some(*number),
        _ => None,
    };
    Ok(OvertakingChange {
        by: Some(found.by),
        number,
        version: Some(found.version),
        ..unknown_change(layer, pointer)
    })
}
