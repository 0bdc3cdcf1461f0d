//! Reads the flags and segments of a view, which may have versions that are not committed.

use crate::error::Error;
use crate::layers::{Merger, present, read_error};
use crate::ports::View;
use crate::request::{RequestContext, yield_now};
use domain::{ConfigId, Content, EnvironmentId, FLAG_SCHEMA, SEGMENT_SCHEMA, State};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The layers of flags that have a copy of this segment, in its environment and in those that inherit it.
pub(crate) async fn segment_users(
    ctx: &RequestContext,
    view: &View,
    segment: &ConfigId,
) -> Result<Vec<ConfigId>, Error> {
    let state = &view.state;
    if !state.has_built_in(segment, SEGMENT_SCHEMA) {
        return Ok(Vec::new());
    }

    let top = state.stack(segment).layers.first().map(|layer| &layer.id);
    let sees_segment = |environment: &EnvironmentId| {
        state.stack(&environment.config(&segment.key)).layers.iter().any(|layer| Some(&layer.id) == top)
    };
    let mut environments = state.subtree(&segment.environment_id()).into_vec();
    environments.retain(sees_segment);
    let flags = flags_in(state, &environments);
    let layers: BTreeSet<_> =
        flags.iter().flat_map(|flag| state.stack(flag).layers).map(|layer| &layer.id).collect();

    let mut users = Vec::new();
    for id in layers {
        yield_now().await;
        if sees_segment(&id.environment_id())
            && used_segments(ctx, &layer(view, id)?).await?.contains(segment.key.as_str())
        {
            users.push(id.clone());
        }
    }
    Ok(users)
}

/// The flags that these environments of one project have or inherit.
pub(super) fn flags_in(state: &State, environments: &[EnvironmentId]) -> BTreeSet<ConfigId> {
    let bound = environments
        .first()
        .into_iter()
        .flat_map(|environment| state.bound_to_built_in(&environment.project, FLAG_SCHEMA));
    let keys: BTreeSet<_> = bound.map(|layer| &layer.id.key).collect();
    let configs =
        keys.into_iter().flat_map(|key| environments.iter().map(move |environment| environment.config(key)));
    configs.filter(|id| state.has_built_in(id, FLAG_SCHEMA)).collect()
}

/// The names of the segments of which a flag has copies.
pub(super) async fn used_segments(ctx: &RequestContext, flag: &Content) -> Result<BTreeSet<String>, Error> {
    Ok(copies_in(ctx, flag).await?.into_keys().collect())
}

/// The copies in a flag, by the name of their segment.
pub(super) async fn copies_in(
    ctx: &RequestContext,
    flag: &Content,
) -> Result<BTreeMap<String, String>, Error> {
    let text = flag.shared();
    ctx.work(text.len(), move || flag_rules::segment_copies(&text)).await
}

/// The document of an environment's own layer; empty without one.
pub(super) fn layer(view: &View, id: &ConfigId) -> Result<Content, Error> {
    let Some(layer) = view.state.config(id) else { return Ok(Content::empty()) };
    let stored = view.archive.config_revision(id, layer.version)?.ok_or(Error::Contended)?;
    Ok(stored.content.unwrap_or_else(Content::empty))
}

/// The effective document; empty unless the config has this built-in schema.
pub(super) async fn document(
    ctx: &RequestContext,
    view: &View,
    id: &ConfigId,
    schema: &str,
) -> Result<Content, Error> {
    if !view.state.has_built_in(id, schema) {
        return Ok(Content::empty());
    }
    // Versions that are not committed must stay out of the cache of the node.
    let cache = Arc::default();
    let resolved =
        present(view, id, Merger { cache: &cache, ctx }).await.map_err(|fault| read_error(view, fault))?;
    Ok(resolved.and_then(|resolved| resolved.config.content).unwrap_or_else(Content::empty))
}
