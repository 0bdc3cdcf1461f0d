//! The file names in a tree: a target folder with one file per config.

use super::format::Format;
use crate::follow::ConfigsByKey;
use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

/// Renders one file per config, by relative path. The path is the key without the folder part of `prefix`: with the
/// prefix `web/ng`, the key `web/nginx` becomes `nginx`, plus the extension of the format.
pub fn files(
    configs: &ConfigsByKey,
    prefix: &str,
    format: Format,
) -> Result<BTreeMap<PathBuf, Vec<u8>>, String> {
    let folder = prefix.rfind('/').map_or(0, |slash| slash + 1);
    let mut files: BTreeMap<PathBuf, Vec<u8>> = BTreeMap::new();
    for (key, config) in configs {
        let name = PathBuf::from(format!("{}{}", &key[folder..], format.extension()));
        if name.components().any(|part| !matches!(part, Component::Normal(_))) || name.as_os_str().is_empty()
        {
            return Err(format!("{key} is not a file name"));
        }
        let content = format.write(&config.content).map_err(|reason| format!("{key}: {reason}"))?;
        files.insert(name, content);
    }
    // A path cannot be both a file and a folder.
    let clash = files.keys().find_map(|name| {
        let above = name.ancestors().skip(1).find(|above| files.contains_key(*above))?;
        Some((above.to_owned(), name.clone()))
    });
    match clash {
        None => Ok(files),
        Some((file, inside)) => Err(clashing(&file, &inside)),
    }
}

fn clashing(file: &Path, inside: &Path) -> String {
    format!("{} cannot be both a file and the folder of {}", file.display(), inside.display())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::follow::config;
    use guardian_client::api::Document;
    use std::sync::Arc;

    fn check(keys: &[&str], prefix: &str, format: Format, expected: Result<&[&str], &str>) {
        let configs = keys.iter().map(|key| {
            let mut config = config(key, 1);
            config.content = Document::from_value(&"text").expect("JSON");
            ((*key).to_owned(), Arc::new(config))
        });
        match (files(&configs.collect(), prefix, format), expected) {
            (Ok(files), Ok(names)) => {
                let found: Vec<&str> = files.keys().filter_map(|name| name.to_str()).collect();
                assert_eq!(found, names, "{keys:?}");
            }
            (Err(reason), Err(part)) => assert!(reason.contains(part), "{reason}"),
            (files, _) => panic!("{keys:?}: {files:?}"),
        }
    }

    #[test]
    fn keys_become_paths() {
        check(&["web", "web.a"], "web", Format::Json, Ok(&["web.a.json", "web.json"]));
        check(&["web/a", "web/b/c"], "web/", Format::Yaml, Ok(&["a.yaml", "b/c.yaml"]));
        check(&["web/nginx.conf"], "web/ng", Format::Raw, Ok(&["nginx.conf"]));
    }

    #[test]
    fn a_file_that_is_also_a_folder_is_refused() {
        check(&["a", "a/b"], "", Format::Json, Ok(&["a/b.json", "a.json"]));
        check(&["a", "a/b"], "", Format::Raw, Err("a cannot be both a file and the folder of a/b"));
        check(&["a/../../b"], "", Format::Raw, Err("is not a file name"));
    }
}
