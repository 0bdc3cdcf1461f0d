//! The ages of secret values. A value is as old as its ciphertext, which other edits and rollbacks keep. No value is
//! opened: an age that followed the plaintext would tell a writer whether it has guessed the value.

use crate::error::Error;
use crate::ports::View;
use crate::request::{RequestContext, yield_now};
use crate::secrets::ciphertext_at;
use domain::{Config, ConfigId, Content, Digest, Project, SecretDate, SecretDates, State, Timestamp};
use std::collections::BTreeMap;

/// Number of versions that are read at a time.
const VERSIONS_PER_READ: usize = 16;
/// Number of layers that are examined before yielding to other tasks.
const LAYERS_PER_YIELD: usize = 64;

/// A secret value that is older than its project allows.
#[derive(Clone, Debug)]
pub struct OverdueSecret {
    pub id: ConfigId,
    pub pointer: String,
    pub written_at: Timestamp,
}

/// The live layers whose secret values have a maximum age.
pub(super) fn layers<'a>(state: &'a State, project: &Project) -> Vec<&'a Config> {
    let mut layers = Vec::new();
    if project.secret_max_age_ms.is_some() {
        for environment in state.environments(&project.name) {
            layers.extend(state.marked_in(&environment.id).filter_map(|id| state.config(id)));
        }
    }
    layers
}

/// Visits the values that are overdue by their stored dates.
pub(super) async fn each_overdue(
    state: &State,
    project: &Project,
    now: Timestamp,
    mut visit: impl FnMut(OverdueSecret),
) {
    let Some(max_age_ms) = project.secret_max_age_ms else { return };
    for part in layers(state, project).chunks(LAYERS_PER_YIELD) {
        for Config { id, .. } in part {
            for (pointer, date) in state.marks(id).into_iter().flat_map(|marks| &marks.dates) {
                if date.written_at.0.saturating_add(max_age_ms) <= now.0 {
                    visit(OverdueSecret {
                        id: id.clone(),
                        pointer: pointer.clone(),
                        written_at: date.written_at,
                    });
                }
            }
        }
        yield_now().await;
    }
}

/// The dates of the layer's present values; `None` if the stored ones are right. A value without a date gets that of
/// the oldest version that has it.
pub(super) async fn changed_dates(
    ctx: &RequestContext,
    view: &View,
    layer: &Config,
) -> Result<Option<SecretDates>, Error> {
    let Some(marks) = view.state.marks(&layer.id) else { return Ok(None) };
    let Some(current) = view.archive.config_revision(&layer.id, layer.version)? else { return Ok(None) };

    let mut dates = SecretDates::new();
    let mut before = None;
    for (pointer, digest) in digests(ctx, current.content).await? {
        let stored = marks.dates.get(&pointer).copied().filter(|date| date.digest == digest);
        if stored.is_none() {
            before = Some(layer.version);
        }
        dates.insert(pointer, stored.unwrap_or(SecretDate { digest, written_at: current.at }));
    }

    // The history is read only if a value has no date. All of it is read, because a rollback can bring back a
    // ciphertext that the versions in between lack.
    while before.is_some() {
        let versions = view.archive.config_history(&layer.id, before, VERSIONS_PER_READ)?;
        before = versions.last().map(|oldest| oldest.version);
        for version in versions {
            for (pointer, digest) in digests(ctx, version.content).await? {
                if let Some(date) = dates.get_mut(&pointer).filter(|date| date.digest == digest) {
                    date.written_at = date.written_at.min(version.at);
                }
            }
        }
    }
    Ok((dates != marks.dates).then_some(dates))
}

/// The digest of each ciphertext of a document, by pointer.
async fn digests(ctx: &RequestContext, content: Option<Content>) -> Result<BTreeMap<String, Digest>, Error> {
    yield_now().await;
    let Some(content) = content.filter(Content::has_secrets) else { return Ok(BTreeMap::new()) };
    ctx.work(content.as_str().len(), move || {
        let document = exact_json::parse(content.as_str());
        let by_pointer = content.secrets().iter().filter_map(|place| {
            let ciphertext = ciphertext_at(document.as_ref()?, &place.pointer)?;
            Some((place.pointer.clone(), Digest::of(&[ciphertext.as_bytes()])))
        });
        by_pointer.collect()
    })
    .await
}
