//! The layers and bases of all environments by revision, and the effective documents that follow from them.

use super::{BOUND, EXTRA, FIRST_BASES, KEYS, ON, TREE, layer_scene};
use crate::answer::number;
use crate::prepare::get;
use crate::truth::all;
use crate::wire::Caller;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The members of an object, in order.
pub(super) type Members = Vec<(String, Value)>;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Layer {
    Replace(Members),
    Merge(Members),
    Hide,
}

/// The layers of a config with their revisions, oldest first; `None` after a deletion.
pub(super) type Versions = Vec<(u64, Option<Layer>)>;

/// The layers and bases up to a revision.
#[derive(Clone, Debug, Default)]
pub struct LayerHistory {
    pub(super) revision: u64,
    /// The layers of each environment and key.
    pub(super) layers: BTreeMap<(String, String), Versions>,
    /// The bases of each environment with the revision from which each applies, oldest first.
    pub(super) bases: BTreeMap<String, Vec<(u64, Option<String>)>>,
    /// Whether each schema version forbids the member `extra`, keyed by the revision that created the version.
    pub(super) forbids: BTreeMap<u64, bool>,
}

/// Reads the layers up to a revision. Call it after the clients have stopped. Fails if a layer has lost its binding.
pub async fn layer_history<C: Caller>(caller: &C, revision: u64) -> Result<LayerHistory, String> {
    let scene = layer_scene();
    let mut layers = BTreeMap::new();
    for environment in TREE {
        for key in KEYS {
            let history = scene.configs(environment, &format!("/{key}/history"));
            let items = all(caller, &format!("{history}?")).await?.map_or(Vec::new(), |(_, items)| items);
            let mut versions = Vec::new();
            for item in items.iter().rev() {
                let one = get(caller, &format!("{history}/{}", number(item, "version")?)).await?.body;
                let made = number(&one, "revision")?;
                let layer = layer(&one);
                let needs_binding =
                    BOUND.contains(&environment) && !matches!(layer, None | Some(Layer::Hide));
                if needs_binding && one["schema"].is_null() {
                    return Err(format!("revision {made} left {environment}/{key} without its binding"));
                }
                if made <= revision {
                    versions.push((made, layer));
                }
            }
            layers.insert((environment.to_owned(), key.to_owned()), versions);
        }
    }
    Ok(LayerHistory { revision, layers, bases: BTreeMap::new(), forbids: schemas(caller, revision).await? })
}

async fn schemas<C: Caller>(caller: &C, revision: u64) -> Result<BTreeMap<u64, bool>, String> {
    let path = layer_scene().path(&format!("/schemas/{ON}"));
    let mut forbids = BTreeMap::new();
    let newest = get(caller, &path).await?.etag().ok_or("a schema without entity tag")?;
    for version in 1..=newest {
        let one = get(caller, &format!("{path}/versions/{version}")).await?.body;
        let made = number(&one, "revision")?;
        if made <= revision {
            forbids.insert(made, one["schema"]["properties"].is_object());
        }
    }
    Ok(forbids)
}

fn layer(version: &Value) -> Option<Layer> {
    let members = version["content"].as_object().into_iter().flatten();
    let members = members.map(|(name, value)| (name.clone(), value.clone())).collect();
    match (version["kind"].as_str(), version["mode"].as_str()) {
        (Some("delete"), _) => None,
        (_, Some("merge")) => Some(Layer::Merge(members)),
        (_, Some("hide")) => Some(Layer::Hide),
        _ => Some(Layer::Replace(members)),
    }
}

impl LayerHistory {
    /// Adds the bases from the cluster's audit entries, because the API does not return the history of bases.
    pub fn complete(&mut self, records: &[String]) {
        let project = layer_scene().project;
        for record in records {
            let record: Value = serde_json::from_str(record).unwrap_or_default();
            let revision = record["revision"].as_u64().unwrap_or_default();
            for change in record["changes"].as_array().into_iter().flatten() {
                let is_link =
                    matches!(change["action"].as_str(), Some("environment.create" | "environment.update"));
                let resource = change["resource"].as_str().and_then(|resource| resource.split_once('/'));
                if let Some((own, name)) = resource.filter(|_| is_link && revision <= self.revision)
                    && own == project
                {
                    let base = change["base"].as_str().map(str::to_owned);
                    self.bases.entry(name.to_owned()).or_default().push((revision, base));
                }
            }
        }
    }

    /// Adds the bases from the acknowledgements of clients. The result is correct only if every change to the base of
    /// `moving` was acknowledged.
    pub fn acknowledge(&mut self, mut moved: Vec<(u64, &'static str)>) {
        moved.sort_unstable();
        for (name, base) in FIRST_BASES {
            self.bases.insert(name.to_owned(), vec![(0, base.map(str::to_owned))]);
        }
        let moved = moved.into_iter().map(|(revision, base)| (revision, Some(base.to_owned())));
        self.bases.entry("moving".to_owned()).or_default().extend(moved);
    }

    /// The revisions that changed a layer, a base or the schema, in order.
    pub(super) fn revisions(&self) -> BTreeSet<u64> {
        let layers = self.layers.values().flatten().map(|(revision, _)| *revision);
        let bases = self.bases.values().flatten().map(|(revision, _)| *revision);
        layers.chain(bases).chain(self.forbids.keys().copied()).collect()
    }

    /// Whether the schema of this revision permits the document.
    pub(super) fn permits(&self, document: &Members, revision: u64) -> bool {
        let has = |wanted: &str| document.iter().any(|(name, _)| name == wanted);
        let forbids = self.forbids.range(..=revision).next_back().is_some_and(|(_, forbids)| *forbids);
        has(ON) && !(forbids && has(EXTRA))
    }

    /// The expected document of an environment.
    pub(super) fn shown(&self, environment: &str, key: &str, revision: u64) -> Option<Members> {
        let below = || self.shown(self.base(environment, revision)?, key, revision);
        match self.layer(environment, key, revision) {
            None => below(),
            Some(Layer::Replace(members)) => Some(members.clone()),
            Some(Layer::Merge(patch)) => Some(merged(below().unwrap_or_default(), patch)),
            Some(Layer::Hide) => None,
        }
    }

    /// Whether this document must satisfy the schema.
    pub(super) fn is_bound(&self, environment: &str, key: &str, revision: u64) -> bool {
        let below =
            || self.base(environment, revision).is_some_and(|base| self.is_bound(base, key, revision));
        match self.layer(environment, key, revision) {
            Some(Layer::Hide) => false,
            Some(_) if BOUND.contains(&environment) => true,
            _ => below(),
        }
    }

    fn layer(&self, environment: &str, key: &str, revision: u64) -> Option<&Layer> {
        at(self.layers.get(&(environment.to_owned(), key.to_owned()))?, revision)
    }

    fn base(&self, environment: &str, revision: u64) -> Option<&str> {
        at(self.bases.get(environment)?, revision).map(String::as_str)
    }
}

/// The value at a revision.
fn at<T>(since: &[(u64, Option<T>)], revision: u64) -> Option<&T> {
    since.iter().rev().find(|(begin, _)| *begin <= revision).and_then(|(_, value)| value.as_ref())
}

/// Applies a merge patch of scalars. Existing members keep their place.
fn merged(mut members: Members, patch: &Members) -> Members {
    for (name, value) in patch {
        let place = members.iter().position(|(own, _)| own == name);
        match place {
            Some(place) if value.is_null() => drop(members.remove(place)),
            Some(place) => members[place].1 = value.clone(),
            None if value.is_null() => {}
            None => members.push((name.clone(), value.clone())),
        }
    }
    members
}
