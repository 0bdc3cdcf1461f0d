//! The content of a `ConfigMap`: how configs become its keys, and the annotations that say what the agent wrote.

use crate::format::TargetFormat;
use adapter_kubernetes::StoredConfigMap;
use guardian_toolkit::follow::ConfigsByKey;
use guardian_toolkit::follow::secrets::has_secrets;
use guardian_toolkit::process::Variables;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The limits of Kubernetes: for all values together, and for one key.
const DATA_BYTES_MAX: usize = 1024 * 1024;
const KEY_BYTES_MAX: usize = 253;
/// Maximum size of the list of keys. All annotations together may have 256 KiB, and Kubernetes stores each key three
/// times in an object of at most 1.5 MiB.
const KEY_LIST_BYTES_MAX: usize = 64 * 1024;

/// The annotation with the project, the environment, the prefix and the layout.
pub const SOURCE: &str = "guardian/source";
/// The annotation with the cluster and the revision of the content: `CLUSTER:REVISION`.
pub const REVISION: &str = "guardian/revision";
const DIGEST: &str = "guardian/digest";
/// The annotation with the keys of the agent, separated by commas. The managed fields cannot replace it: they lose a
/// key as soon as a user edits its value.
const KEYS: &str = "guardian/keys";

/// What a key of the `ConfigMap` holds.
#[derive(Clone, Copy, Debug)]
pub enum KeyLayout {
    /// A document in a format. Without one, a text is kept as it is, and any other document is JSON.
    Files(Option<TargetFormat>),
    /// One value of a document, as an environment variable.
    Variables,
}

/// The keys of the agent in a `ConfigMap`.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct ConfigMapContent {
    pub data: Arc<BTreeMap<String, String>>,
    /// The SHA-256 of `data`, in hexadecimal digits.
    pub digest: String,
    /// The value of [`REVISION`].
    pub revision: String,
}

impl ConfigMapContent {
    /// Renders configs. As in a tree, the names leave out `prefix` up to its last `/`.
    pub fn render(configs: &ConfigsByKey, prefix: &str, layout: KeyLayout) -> Result<Self, String> {
        let folder = prefix.rfind('/').map_or(0, |slash| slash + 1);
        let mut data = BoundedData::default();
        for (key, config) in configs {
            if has_secrets(config) {
                return Err(format!(
                    "{key} has secret values, and a ConfigMap is not secret (sealed_config)"
                ));
            }

            let name = &key[folder..];
            match layout {
                KeyLayout::Files(format) => {
                    let format = format.unwrap_or_else(|| TargetFormat::Json.unless_text(&config.content));
                    let bytes = format.write(&config.content).map_err(|reason| format!("{key}: {reason}"))?;
                    let text = String::from_utf8(bytes).map_err(|error| format!("{key}: {error}"))?;
                    data.add(key, name.replace('/', "_") + format.extension(), text)?;
                }
                KeyLayout::Variables => {
                    let mut variables = Variables::default();
                    variables
                        .add(name, &config.content, true)
                        .map_err(|failure| failure.message().to_owned())?;
                    for (name, value) in variables.iter() {
                        data.add(key, name.to_owned(), value.to_owned())?;
                    }
                }
            }
        }

        Ok(Self::new(
            data.entries.into_iter().map(|(name, (_, value))| (name, value)).collect(),
            String::new(),
        ))
    }

    /// The content that an agent with this source wrote; `None` if it was changed since.
    pub fn stored_in(stored: &StoredConfigMap, source: &str) -> Option<Self> {
        stored.annotations.get(SOURCE).filter(|own| *own == source)?;
        let entries = listed_keys(stored).map(|key| Some((key.to_owned(), stored.data.get(key)?.clone())));
        let content = Self::new(entries.collect::<Option<_>>()?, stored.annotations.get(REVISION)?.clone());
        (stored.annotations.get(DIGEST) == Some(&content.digest)).then_some(content)
    }

    /// The entries of a `ConfigMap` that a write of this content would replace or remove.
    pub fn replaced_in(&self, stored: &StoredConfigMap) -> Self {
        let keys = listed_keys(stored).chain(self.data.keys().map(String::as_str));
        let entries = keys.filter_map(|key| Some((key.to_owned(), stored.data.get(key)?.clone())));
        Self::new(entries.collect(), String::new())
    }

    fn new(data: BTreeMap<String, String>, revision: String) -> Self {
        let mut digest = Sha256::new();
        for text in data.iter().flat_map(|(key, value)| [key, value]) {
            digest.update((text.len() as u64).to_be_bytes());
            digest.update(text);
        }
        Self { data: Arc::new(data), digest: hex::encode(digest.finalize()), revision }
    }

    pub fn annotations(&self, source: &str) -> BTreeMap<&'static str, String> {
        let keys: Vec<&str> = self.data.keys().map(String::as_str).collect();
        BTreeMap::from([
            (SOURCE, source.to_owned()),
            (REVISION, self.revision.clone()),
            (DIGEST, self.digest.clone()),
            (KEYS, keys.join(",")),
        ])
    }

    /// Whether a `ConfigMap` has this content, from any revision.
    pub fn is_in(&self, stored: &StoredConfigMap, source: &str) -> bool {
        let has = |(key, value): (&str, String)| {
            stored.annotations.get(key).is_some_and(|own| key == REVISION || *own == value)
        };
        self.annotations(source).into_iter().all(has)
            && self.data.iter().all(|(key, value)| stored.data.get(key) == Some(value))
    }

    /// The revision of a `ConfigMap`, if it is a later one of the same cluster.
    pub fn later_revision_in(&self, stored: &StoredConfigMap) -> Option<u64> {
        let (cluster, own) = self.revision.rsplit_once(':')?;
        let other =
            stored.annotations.get(REVISION)?.strip_prefix(cluster)?.strip_prefix(':')?.parse().ok()?;
        (other > own.parse::<u64>().ok()?).then_some(other)
    }
}

/// The keys that the last apply of an agent had.
pub fn listed_keys(stored: &StoredConfigMap) -> impl Iterator<Item = &str> {
    stored.annotations.get(KEYS).into_iter().flat_map(|keys| keys.split_terminator(','))
}

/// Entries that fit into a `ConfigMap`.
#[derive(Default)]
struct BoundedData<'a> {
    /// The config key and the value of each entry.
    entries: BTreeMap<String, (&'a str, String)>,
    value_bytes: usize,
    key_bytes: usize,
}

impl<'a> BoundedData<'a> {
    fn add(&mut self, config: &'a str, key: String, value: String) -> Result<(), String> {
        if let Some(odd) = key.chars().find(|c| !c.is_ascii_alphanumeric() && !matches!(c, '-' | '_' | '.')) {
            return Err(format!("{config} contains `{odd}`, which a key of a ConfigMap cannot have"));
        }
        if key.is_empty() || key.len() > KEY_BYTES_MAX {
            let length = key.len();
            return Err(format!(
                "{config} needs a key of {length} characters; a ConfigMap allows {KEY_BYTES_MAX}"
            ));
        }
        if let Some((other, _)) = self.entries.get(&key) {
            return Err(format!("{other} and {config} both map to the key {key}"));
        }
        self.value_bytes += value.len();
        self.key_bytes += key.len() + 1;
        if self.value_bytes > DATA_BYTES_MAX {
            let bytes = self.value_bytes;
            return Err(format!(
                "the configs up to {config} have {bytes} bytes; a ConfigMap holds at most 1 MiB"
            ));
        }
        if self.key_bytes > KEY_LIST_BYTES_MAX {
            return Err(format!("the names of the keys up to {config} exceed 64 KiB"));
        }
        self.entries.insert(key, (config, value));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_configs::config;
    use guardian_client::api::Document;
    use serde_json::{Value, json};

    const RAW: KeyLayout = KeyLayout::Files(Some(TargetFormat::Raw));
    const YAML: KeyLayout = KeyLayout::Files(Some(TargetFormat::Yaml));

    fn render(documents: &Value, prefix: &str, layout: KeyLayout) -> Result<ConfigMapContent, String> {
        let configs = documents.as_object().expect("documents by key").iter().map(|(key, document)| {
            let mut config = config(key, 1);
            config.content = Document::from_value(document).expect("JSON");
            (key.clone(), Arc::new(config))
        });
        ConfigMapContent::render(&configs.collect(), prefix, layout)
    }

    fn check(documents: &Value, prefix: &str, layout: KeyLayout, expected: &Value) {
        assert_eq!(json!(*render(documents, prefix, layout).expect("content").data), *expected);
    }

    fn check_refused(documents: &Value, layout: KeyLayout, part: &str) {
        let reason = render(documents, "", layout).map(drop).expect_err(part);
        assert!(reason.contains(part), "{reason}");
    }

    #[test]
    fn configs_become_keys() {
        let documents = json!({"web/app": {"port": 80}, "web/db/main": 1});
        check(&documents, "web/", YAML, &json!({"app.yaml": "port: 80\n", "db_main.yaml": "1\n"}));
        check(&documents, "web/", KeyLayout::Variables, &json!({"APP_PORT": "80", "DB_MAIN": "1"}));
        check(&json!({"web/nginx.conf": "a"}), "web/ng", RAW, &json!({"nginx.conf": "a"}));
        check(&json!({"web/a": "a"}), "web", RAW, &json!({"web_a": "a"}));
        let mixed = json!({"rules.yml": "a: 1\n", "db": 1});
        check(&mixed, "", KeyLayout::Files(None), &json!({"rules.yml": "a: 1\n", "db.json": "1\n"}));
    }

    #[test]
    fn what_a_config_map_cannot_hold_is_refused() {
        check_refused(&json!({"a/b": "", "a_b": ""}), RAW, "a/b and a_b both map to the key a_b");
        check_refused(&json!({"a": {"b": 1}, "a.b": 2}), KeyLayout::Variables, "both map to the key A_B");
        check_refused(&json!({"a@b": ""}), RAW, "a@b contains `@`");
        check_refused(&json!({"a": 1}), RAW, "a: only a string");
        check_refused(&json!({"k".repeat(249): 1}), YAML, "a key of 254 characters");
        let half = "x".repeat(DATA_BYTES_MAX / 2);
        assert!(render(&json!({"a": half, "b": half}), "", RAW).is_ok());
        check_refused(&json!({"a": half, "b": half, "c": "x"}), RAW, "up to c have 1048577 bytes");
        let many = (0..300).map(|number| (format!("{number:0250}"), json!("")));
        check_refused(&Value::Object(many.collect()), RAW, "exceed 64 KiB");
    }

    #[test]
    fn the_digest_separates_keys_from_values() {
        let digest = |documents: Value| render(&documents, "", RAW).expect("content").digest;
        assert_ne!(digest(json!({"a": "bc"})), digest(json!({"ab": "c"})));
    }

    #[test]
    fn only_unchanged_content_is_taken_from_a_config_map() {
        let content = render(&json!({"a": "1"}), "", RAW).expect("content");
        let annotations = content.annotations("s").into_iter().map(|(key, value)| (key.to_owned(), value));
        let mut stored = StoredConfigMap { annotations: annotations.collect(), ..StoredConfigMap::default() };
        stored.data =
            [("a", "1"), ("foreign", "2")].map(|(key, value)| (key.to_owned(), value.to_owned())).into();
        assert!(content.is_in(&stored, "s") && !content.is_in(&stored, "other"));
        assert_eq!(ConfigMapContent::stored_in(&stored, "s").expect("content").data, content.data);
        assert!(ConfigMapContent::stored_in(&stored, "other").is_none());
        stored.data.insert("a".to_owned(), "edited".to_owned());
        assert!(!content.is_in(&stored, "s") && ConfigMapContent::stored_in(&stored, "s").is_none());
    }
}
