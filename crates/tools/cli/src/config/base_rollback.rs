//! What the rollback of a whole environment leaves undone: the changes that its bases made.

use super::base_changes::{NEW_BASE, caution, earlier_base, origin, since, unchecked};
use super::moment::{EarlierState, configs, document};
use crate::invocation::Invocation;
use crate::output::{compact, counted};
use exact_json::parse;
use futures_util::StreamExt as _;
use guardian_client::api::{Code, ConfigItem, Document, EffectBody, LayerBody, List, operations};
use guardian_client::{Call, EnvironmentClient};
use guardian_toolkit::failure::Result;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of configs whose documents are compared.
const COMPARED_MAX: usize = 200;
/// Maximum number of keys that are named for each base.
const NAMED_MAX: usize = 5;

/// For each key, the layers that it inherits.
type InheritedLayers = BTreeMap<String, Vec<LayerBody>>;

/// The reason why an inherited document differs, with the environment to change.
#[derive(Eq, Ord, PartialEq, PartialOrd)]
enum BaseCause {
    NewBase(String),
    Layer(String),
}

/// The remark about the documents that differ from `state` because of a base; `None` if there are none. `planned` has
/// the effects of a rollback that is not made yet. Suggested rollbacks get the options in `kept`.
pub async fn remark(
    invocation: &Invocation,
    environment: &EnvironmentClient,
    state: &EarlierState,
    prefix: Option<&str>,
    planned: &[EffectBody],
    kept: &[&str],
) -> Option<String> {
    match lines(invocation, environment, state, prefix, planned, kept).await {
        Ok(lines) => (!lines.is_empty()).then(|| lines.join("\n")),
        Err(failure) => Some(unchecked(&failure)),
    }
}

async fn lines(
    invocation: &Invocation,
    environment: &EnvironmentClient,
    state: &EarlierState,
    prefix: Option<&str>,
    planned: &[EffectBody],
    kept: &[&str],
) -> Result<Vec<String>> {
    let state = &state.or_creation(environment).await;
    if !has_base(first_config(environment)).await? && !has_base(state.read(first_config(environment))).await?
    {
        return Ok(Vec::new());
    }

    let name = environment.name();
    let then = inherited(state.read(configs(environment)), name).await?;
    let now = inherited(configs(environment), name).await?;
    let selected = then.keys().chain(now.keys()).filter(|key| key.starts_with(prefix.unwrap_or_default()));
    let keys: BTreeSet<&String> = selected.filter(|key| then.get(*key) != now.get(*key)).collect();

    let mut found: BTreeMap<BaseCause, Vec<&str>> = BTreeMap::new();
    for &key in keys.iter().take(COMPARED_MAX) {
        let full_name = format!("{}/{name}/{key}", environment.project());
        let after = match planned.iter().find(|effect| effect.name == full_name) {
            Some(effect) => effect.after.clone(),
            None => document(environment, key, None).await?,
        };
        if !are_equal(document(environment, key, Some(state)).await?.as_ref(), after.as_ref()) {
            for cause in causes(environment, key, state, [then.get(key), now.get(key)]).await? {
                found.entry(cause).or_default().push(key);
            }
        }
    }

    let mut lines = Vec::new();
    for (cause, keys) in &found {
        let keys = named(keys);
        match cause {
            BaseCause::NewBase(changed) => {
                lines.push(format!(
                    "The base of {changed} was changed after {state}, and with it {keys} in {name}."
                ));
                lines.push(format!("  {}", earlier_base(changed)));
            }
            BaseCause::Layer(base) => {
                let to = state.argument();
                let mut words = vec!["rollback", "--all", "--to", &to];
                words.extend(prefix.into_iter().flat_map(|prefix| ["--prefix", prefix]));
                words.extend(kept);
                let command = invocation.suggestion(&words, base);
                let list = first_config(&invocation.client()?.environment(environment.project(), base));
                let is_refused = list.send().await.is_err_and(|error| error.code() == Some(Code::Forbidden));
                lines.push(format!(
                    "The base {base} changed {keys} after {state}. A rollback of {name} does not undo that."
                ));
                lines.push(format!("  To undo it:  {command}"));
                lines.push(format!("  {}", caution(base, !is_refused)));
            }
        }
    }

    if keys.len() > COMPARED_MAX {
        let rest = counted(&(keys.len() - COMPARED_MAX), "more config");
        lines.push(format!("warning: not compared with {state}: {rest} whose inherited layers changed"));
    }
    Ok(lines)
}

fn first_config(environment: &EnvironmentClient) -> Call<List<ConfigItem>> {
    environment.request(operations::list_configs()).query("page_size", 1)
}

/// Whether a list may be that of an environment with a base. In such a list, every config has `layers`.
async fn has_base(list: Call<List<ConfigItem>>) -> Result<bool> {
    let page: List<ConfigItem> = list.json().await?;
    Ok(page.items.first().map_or(!page.next_page_token.is_empty(), |config| config.meta.layers.is_some()))
}

async fn inherited(list: Call<List<ConfigItem>>, environment: &str) -> Result<InheritedLayers> {
    let mut configs = list.pages::<ConfigItem>();
    let mut found = InheritedLayers::new();
    while let Some(config) = configs.next().await.transpose()? {
        let mut layers = config.meta.layers.unwrap_or_default();
        layers.retain(|layer| layer.environment != environment);
        if !layers.is_empty() {
            found.insert(config.meta.key, layers);
        }
    }
    Ok(found)
}

/// The changes outside the environment that make a document differ from `state`.
async fn causes(
    environment: &EnvironmentClient,
    key: &str,
    state: &EarlierState,
    [then, now]: [Option<&Vec<LayerBody>>; 2],
) -> Result<BTreeSet<BaseCause>> {
    let changes = since(environment, key, state, usize::MAX).await?;
    if let Some(change) = changes.iter().rfind(|change| change.kind == NEW_BASE) {
        return Ok([BaseCause::NewBase(origin(change).to_owned())].into());
    }
    // The history lacks a change that was made while a layer above replaced the document.
    let is_changed = |old: &&LayerBody| {
        now.into_iter().flatten().any(|new| new.environment == old.environment && new.version != old.version)
    };
    let unseen = then.into_iter().flatten().filter(is_changed).map(|layer| layer.environment.as_str());
    Ok(changes.iter().map(origin).chain(unseen).map(|base| BaseCause::Layer(base.to_owned())).collect())
}

fn are_equal(one: Option<&Document>, other: Option<&Document>) -> bool {
    let texts = [one, other].map(|document| document.map(|document| compact(document.as_str())));
    match texts.each_ref().map(|text| text.as_deref().and_then(parse)) {
        [Some(one), Some(other)] => one.equals(&other),
        [one, other] => one.is_none() && other.is_none(),
    }
}

fn named(keys: &[&str]) -> String {
    match keys.split_at_checked(NAMED_MAX) {
        Some((first, rest)) if !rest.is_empty() => format!("{} and {} more", first.join(", "), rest.len()),
        _ => keys.join(", "),
    }
}
