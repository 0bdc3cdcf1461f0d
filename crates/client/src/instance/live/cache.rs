//! The file with the stable configs that were accepted last, for a start without a cluster. It also has the last
//! version of each config that an application has bound, for a start on a config that it refuses.

use super::values::{DocumentSet, ReasonsByKey};
use crate::instance::InstanceOptions;
use crate::instance::lock::locked;
use crate::private_file;
use aws_lc_rs::digest::{SHA256, digest};
use guardian_api::Document;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, Once};
use std::{fs, io};
use tokio::task::JoinHandle;

/// Orders the writes of this process, whose connections may share a file.
static WRITING: Mutex<()> = Mutex::new(());

pub(super) struct StableCache {
    /// `None` if there is no folder for caches.
    path: Option<PathBuf>,
    /// The settings that decide which configs the file has.
    owner: Value,
    keeps_secrets: bool,
    /// The file of another list of servers, until the first write takes over its bound versions.
    inherited: Option<CachedConfigs>,
    /// What the next write stores. A slow disk skips versions, and delays no change.
    unwritten: Arc<Mutex<Option<CachedConfigs>>>,
    last_write: Option<JoinHandle<()>>,
    warning: Arc<Once>,
}

#[derive(Clone, Deserialize, Serialize)]
pub(super) struct CachedConfigs {
    owner: Value,
    pub(super) revision: u64,
    /// `None` for a config whose secret values are not kept.
    configs: BTreeMap<String, Option<CachedDocument>>,
    /// `None` in a file of release 0.3, in which any config may have been bound.
    bound: Option<BTreeMap<String, CachedDocument>>,
}

#[derive(Clone, Deserialize, Serialize)]
struct CachedDocument {
    content: Document,
    secrets: Vec<String>,
}

impl StableCache {
    pub(super) fn new(folder: Option<PathBuf>, owner: Value, keeps_secrets: bool) -> Self {
        let hash = digest(&SHA256, owner.to_string().as_bytes());
        let name = hash.as_ref()[..16].iter().fold(0, |name, byte| (name << 8) | u128::from(*byte));
        let path = folder.map(|folder| folder.join(format!("rust-{name:032x}.json")));
        Self {
            path,
            owner,
            keeps_secrets,
            inherited: None,
            unwritten: Arc::default(),
            last_write: None,
            warning: Arc::new(Once::new()),
        }
    }

    /// Reads its own file or, if there is none, that of a list of servers with a common address.
    pub(super) fn read(&mut self) -> Result<CachedConfigs, String> {
        let path = self.path.as_ref().ok_or("there is no cache, because GUARDIAN_CACHE_DIR is not set")?;
        if !path.exists() {
            self.inherited = path.parent().and_then(|folder| CachedConfigs::find(folder, &self.owner));
        }
        self.inherited.clone().map_or_else(|| CachedConfigs::load(path, &self.owner), Ok)
    }

    /// Replaces the file in the background. `bound` has the keys whose documents the application has parsed. The first
    /// failure is a notice.
    pub(super) fn write(&mut self, stable: &DocumentSet, bound: &[&str], options: &InstanceOptions) {
        let Some(path) = self.path.clone() else {
            return self.warning.call_once(|| options.notify("no cache is written: set GUARDIAN_CACHE_DIR"));
        };
        let configs = stable.documents.iter().map(|(key, content)| {
            let cached = CachedDocument { content: content.clone(), secrets: content.secrets().to_vec() };
            (key.clone(), (self.keeps_secrets || cached.secrets.is_empty()).then_some(cached))
        });
        let configs: BTreeMap<_, _> = configs.collect();
        let bound = bound.iter().filter_map(|key| Some(((*key).to_owned(), configs.get(*key)?.clone()?)));
        let mut cached = CachedConfigs {
            owner: self.owner.clone(),
            revision: stable.revision,
            bound: Some(bound.collect()),
            configs,
        };

        if let Some(waiting) = locked(&self.unwritten).as_mut() {
            cached.keep_bound(waiting);
            *waiting = cached;
            return;
        }
        *locked(&self.unwritten) = Some(cached);

        let inherited = self.inherited.take();
        let unwritten = self.unwritten.clone();
        let warning = self.warning.clone();
        let options = options.clone();
        self.last_write = Some(tokio::task::spawn_blocking(move || {
            let _turn = locked(&WRITING);
            let cached = locked(&unwritten).take();
            if let Some(Err(error)) = cached.map(|cached| cached.store(&path, inherited)) {
                let text = format!("the cache {} cannot be written: {error}", path.display());
                warning.call_once(|| options.notify(&text));
            }
        }));
    }

    pub(super) async fn flush(&mut self) {
        if let Some(write) = self.last_write.take() {
            // The write reports its own failure.
            drop(write.await);
        }
    }
}

impl CachedConfigs {
    pub(super) fn documents(&self) -> DocumentSet {
        let documents =
            self.configs.iter().filter_map(|(key, cached)| Some((key.clone(), cached.as_ref()?.document())));
        DocumentSet { revision: self.revision, documents: documents.collect() }
    }

    /// For each config, the version that is most likely to bind.
    pub(super) fn fallbacks(&self) -> BTreeMap<String, Document> {
        let mut documents = self.documents().documents;
        documents.extend(self.bound.iter().flatten().map(|(key, cached)| (key.clone(), cached.document())));
        documents
    }

    pub(super) fn withheld(&self) -> ReasonsByKey {
        let cause =
            "the config has secret values, which the cache keeps only with the option `cache_secrets`";
        let missing = self.configs.iter().filter(|(_, cached)| cached.is_none());
        missing.map(|(key, _)| (key.clone(), cause.to_owned())).collect()
    }

    /// Takes over the bound versions of the configs that still exist and may be stored, unless it has its own.
    fn keep_bound(&mut self, earlier: &Self) {
        let bound = self.bound.get_or_insert_default();
        for (key, _) in self.configs.iter().filter(|(_, cached)| cached.is_some()) {
            if let Some(cached) = earlier.bound_version(key) {
                bound.entry(key.clone()).or_insert_with(|| cached.clone());
            }
        }
        // No secret stays on disk after its config has ceased to have any.
        bound.retain(|key, cached| {
            cached.secrets.is_empty()
                || self.configs[key].as_ref().is_some_and(|newest| !newest.secrets.is_empty())
        });
    }

    fn bound_version(&self, key: &str) -> Option<&CachedDocument> {
        match &self.bound {
            Some(bound) => bound.get(key),
            None => self.configs.get(key)?.as_ref(),
        }
    }

    fn load(path: &Path, owner: &Value) -> Result<Self, String> {
        let file = path.display();
        let text = fs::read(path).map_err(|error| format!("there is no cache in {file}: {error}"))?;
        // The parser's words could quote a secret value.
        let cached: Self =
            serde_json::from_slice(&text).map_err(|_| format!("the cache {file} is damaged"))?;
        if cached.owner != *owner {
            return Err(format!("the cache {file} belongs to another environment, service or selection"));
        }
        Ok(cached)
    }

    /// The most recently written file that fits the owner.
    fn find(folder: &Path, owner: &Value) -> Option<Self> {
        let files = fs::read_dir(folder).ok()?.flatten().filter_map(|entry| {
            let path = entry.path();
            let is_cache = entry.file_name().to_str()?.starts_with("rust-") && path.extension()? == "json";
            is_cache.then_some((entry.metadata().ok()?.modified().ok()?, path))
        });
        let oldest_first: BTreeSet<_> = files.collect();

        oldest_first.iter().rev().find_map(|(_, path)| {
            let cached: Self = serde_json::from_slice(&fs::read(path).ok()?).ok()?;
            cached.fits(owner).then_some(cached)
        })
    }

    fn fits(&self, owner: &Value) -> bool {
        let mut settings = owner.as_object().into_iter().flatten();
        settings.all(|(name, value)| name == "servers" || self.owner[name] == *value)
            && !addresses(&self.owner).is_disjoint(&addresses(owner))
    }

    fn store(mut self, path: &Path, inherited: Option<Self>) -> io::Result<()> {
        // Other workers share the file, and may bind other keys.
        if let Some(earlier) = Self::load(path, &self.owner).ok().or(inherited) {
            self.keep_bound(&earlier);
        }

        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        private_file::replace(path, &serde_json::to_vec(&self)?)
    }
}

impl CachedDocument {
    fn document(&self) -> Document {
        self.content.clone().with_secrets(self.secrets.clone())
    }
}

fn addresses(owner: &Value) -> BTreeSet<&str> {
    let servers = owner["servers"].as_array().into_iter().flatten();
    servers.filter_map(Value::as_str).map(|url| url.trim_end_matches('/')).collect()
}
