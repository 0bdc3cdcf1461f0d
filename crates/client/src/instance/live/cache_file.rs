//! The file of the cache: its format, and the writes that merge it with those of other processes.

use super::document::{LiveDocument, LiveDocuments};
use super::values::{DocumentSet, ReasonsByKey};
use crate::private_file;
use guardian_api::Document;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

pub(super) struct CacheFile {
    pub(super) path: PathBuf,
    /// Has the bound versions that the next write keeps: those of the last write, or of another list of servers.
    pub(super) earlier: Option<CachedConfigs>,
    /// The file as the last write has left it.
    written: Option<FileStamp>,
}

/// Tells whether another process has replaced a file.
#[derive(PartialEq)]
struct FileStamp {
    bytes: u64,
    modified: Option<SystemTime>,
    #[cfg(unix)]
    inode: u64,
}

#[derive(Clone, Deserialize)]
pub(super) struct CachedConfigs {
    owner: Value,
    revision: u64,
    /// Above `revision` if flags have changed during a refusal.
    #[serde(default)]
    pub(super) flags_revision: u64,
    /// `None` for a config whose secret values are not kept.
    configs: BTreeMap<String, Option<CachedDocument>>,
    /// `None` in a file of release 0.3, in which any config may have been bound.
    bound: Option<BTreeMap<String, CachedDocument>>,
}

#[derive(Clone, Deserialize)]
#[serde(from = "StoredDocument")]
struct CachedDocument(LiveDocument);

#[derive(Deserialize)]
struct StoredDocument {
    content: Document,
    secrets: Vec<String>,
    /// `None` in the files of releases without a provider.
    is_flag: Option<bool>,
}

impl CacheFile {
    pub(super) fn new(path: PathBuf) -> Self {
        Self { path, earlier: None, written: None }
    }

    pub(super) fn store(&mut self, mut cached: CachedConfigs) -> io::Result<()> {
        // Other workers share the file, and may bind other keys.
        if fs::metadata(&self.path).ok().as_ref().map(FileStamp::of) != self.written
            && let Ok(others) = CachedConfigs::load(&self.path, &cached.owner)
        {
            self.earlier = Some(others);
        }
        if let Some(earlier) = &self.earlier {
            cached.keep_bound(earlier);
        }
        let cached = self.earlier.insert(cached);

        self.path.parent().map_or(Ok(()), fs::create_dir_all)?;
        let metadata = private_file::replace_with(&self.path, |out| cached.write(out))?;
        self.written = Some(FileStamp::of(&metadata));
        Ok(())
    }

    /// Repeats the last write.
    pub(super) fn store_again(&mut self) -> io::Result<()> {
        self.earlier.take().map_or(Ok(()), |cached| self.store(cached))
    }
}

impl FileStamp {
    fn of(metadata: &Metadata) -> Self {
        Self {
            bytes: metadata.len(),
            modified: metadata.modified().ok(),
            #[cfg(unix)]
            inode: std::os::unix::fs::MetadataExt::ino(metadata),
        }
    }
}

impl CachedConfigs {
    pub(super) fn new(owner: Value, stable: DocumentSet, bound: LiveDocuments, keeps_secrets: bool) -> Self {
        let kept = |document: LiveDocument| {
            (keeps_secrets || document.secrets().is_empty()).then_some(CachedDocument(document))
        };
        let configs: BTreeMap<_, _> =
            stable.documents.into_iter().map(|(key, document)| (key, kept(document))).collect();
        let bound = bound.into_iter().filter(|(key, _)| configs.get(key).is_some_and(Option::is_some));
        let bound = bound.filter_map(|(key, document)| Some((key, kept(document)?))).collect();

        let revision = stable.revision;
        let mut cached = Self { owner, revision, flags_revision: revision, configs, bound: Some(bound) };
        cached.drop_old_secrets();
        cached
    }

    pub(super) fn load(path: &Path, owner: &Value) -> Result<Self, String> {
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
    pub(super) fn find(folder: &Path, owner: &Value) -> Option<Self> {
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

    /// The revision of the newest document that it may have.
    pub(super) fn newest_revision(&self) -> u64 {
        self.revision.max(self.flags_revision)
    }

    pub(super) fn documents(&self) -> DocumentSet {
        let documents =
            self.configs.iter().filter_map(|(key, cached)| Some((key.clone(), cached.as_ref()?.0.clone())));
        DocumentSet { revision: self.revision, documents: documents.collect() }
    }

    /// For each config, the version that is most likely to bind.
    pub(super) fn fallbacks(&self) -> LiveDocuments {
        let mut documents = self.documents().documents;
        documents.extend(self.bound.iter().flatten().map(|(key, cached)| (key.clone(), cached.0.clone())));
        documents
    }

    pub(super) fn withheld(&self) -> ReasonsByKey {
        let cause =
            "the config has secret values, which the cache keeps only with the option `cache_secrets`";
        let missing = self.configs.iter().filter(|(_, cached)| cached.is_none());
        missing.map(|(key, _)| (key.clone(), cause.to_owned())).collect()
    }

    /// Records configs that exist, unless it has them. No default may take their place after a start.
    pub(super) fn withhold<'k>(&mut self, keys: impl Iterator<Item = &'k String>) {
        for key in keys {
            self.configs.entry(key.clone()).or_default();
        }
    }

    /// Takes over the bound versions of the configs that still exist and may be stored, unless it has its own.
    pub(super) fn keep_bound(&mut self, earlier: &Self) {
        let bound = self.bound.get_or_insert_default();
        for (key, newest) in self.configs.iter().filter_map(|(key, cached)| Some((key, cached.as_ref()?))) {
            if let Some(cached) = earlier.bound_version(key) {
                // Equal documents share their text.
                let kept = if cached.0 == newest.0 { newest } else { cached };
                bound.entry(key.clone()).or_insert_with(|| kept.clone());
            }
        }
        self.drop_old_secrets();
    }

    /// No secret stays on disk after its config has ceased to have any.
    fn drop_old_secrets(&mut self) {
        self.bound.get_or_insert_default().retain(|key, cached| {
            cached.0.secrets().is_empty()
                || self.configs[key].as_ref().is_some_and(|newest| !newest.0.secrets().is_empty())
        });
    }

    fn bound_version(&self, key: &str) -> Option<&CachedDocument> {
        match &self.bound {
            Some(bound) => bound.get(key),
            None => self.configs.get(key)?.as_ref(),
        }
    }

    fn fits(&self, owner: &Value) -> bool {
        let mut settings = owner.as_object().into_iter().flatten();
        settings.all(|(name, value)| name == "servers" || self.owner[name] == *value)
            && !addresses(&self.owner).is_disjoint(&addresses(owner))
    }

    /// Copies the texts as they are. Serde would parse each of them again.
    fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        let Self { owner, revision, flags_revision, .. } = self;
        write!(
            out,
            r#"{{"owner":{owner},"revision":{revision},"flags_revision":{flags_revision},"configs":"#
        )?;
        write_documents(out, self.configs.iter().map(|(key, cached)| (key, cached.as_ref())))?;
        out.write_all(br#","bound":"#)?;
        write_documents(out, self.bound.iter().flatten().map(|(key, cached)| (key, Some(cached))))?;
        out.write_all(b"}")
    }
}

impl From<StoredDocument> for CachedDocument {
    fn from(stored: StoredDocument) -> Self {
        let content = stored.content.with_secrets(stored.secrets);
        Self(match stored.is_flag {
            Some(is_flag) => LiveDocument::new(content, is_flag),
            None => LiveDocument::by_shape(content),
        })
    }
}

fn write_documents<'a>(
    out: &mut dyn Write,
    documents: impl Iterator<Item = (&'a String, Option<&'a CachedDocument>)>,
) -> io::Result<()> {
    out.write_all(b"{")?;
    for (at, (key, cached)) in documents.enumerate() {
        write!(out, "{}{}:", if at == 0 { "" } else { "," }, json!(key))?;
        let Some(CachedDocument(document)) = cached else {
            out.write_all(b"null")?;
            continue;
        };
        let (content, is_flag) = (document.as_str(), document.is_flag);
        let secrets = json!(document.secrets());
        write!(out, r#"{{"content":{content},"secrets":{secrets},"is_flag":{is_flag}}}"#)?;
    }
    out.write_all(b"}")
}

fn addresses(owner: &Value) -> BTreeSet<&str> {
    let servers = owner["servers"].as_array().into_iter().flatten();
    servers.filter_map(Value::as_str).map(|url| url.trim_end_matches('/')).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cached(texts: &[(&str, &str)], bound_key: &str) -> CachedConfigs {
        let document = |text: &str| LiveDocument::new(Document::from_checked(text.into()), false);
        let documents: LiveDocuments =
            texts.iter().map(|(key, text)| ((*key).to_owned(), document(text))).collect();
        let mut bound = documents.clone();
        bound.retain(|key, _| key == bound_key);
        CachedConfigs::new(json!({}), DocumentSet { revision: 1, documents }, bound, false)
    }

    #[test]
    fn a_write_parses_only_the_file_of_another_process() -> io::Result<()> {
        let folder = std::env::temp_dir().join(format!("guardian-cache-{}", std::process::id()));
        let path = folder.join("rust.json");
        let mut own = CacheFile::new(path.clone());

        // No parser would get through this text, so the version of `a` can only come from memory.
        own.store(cached(&[("a", "1"), ("b", "no JSON")], "a"))?;
        own.store(cached(&[("a", "2"), ("b", "2")], ""))?;
        CacheFile::new(path.clone()).store(cached(&[("a", "3"), ("b", "3")], "b"))?;
        own.store(cached(&[("a", "4"), ("b", "4")], ""))?;

        let fallbacks = CachedConfigs::load(&path, &json!({})).map_err(io::Error::other)?.fallbacks();
        assert_eq!([fallbacks["a"].as_str(), fallbacks["b"].as_str()], ["1", "3"]);
        fs::remove_dir_all(folder)
    }

    #[test]
    fn a_file_of_an_earlier_release_has_flags() -> serde_json::Result<()> {
        let cached: CachedConfigs = serde_json::from_str(
            r#"{"owner": {}, "revision": 7, "bound": {}, "configs": {
                "cart": {"content": {"state": "ENABLED", "variants": {"on": true}}, "secrets": []},
                "plain": {"content": {"state": "Ohio"}, "secrets": []}}}"#,
        )?;
        let documents = cached.documents().documents;
        assert_eq!((documents["cart"].is_flag, documents["plain"].is_flag), (true, false));
        assert_eq!(cached.newest_revision(), 7);
        Ok(())
    }
}
