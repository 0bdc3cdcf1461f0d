//! The file names in a tree: a target folder with one file per config.

use super::disk::TreeFiles;
use super::format::TargetFormat;
use guardian_toolkit::follow::ConfigsByKey;
use std::path::{Component, Path, PathBuf};

/// Renders one file per config, by relative path. The path is the key without the folder part of `prefix`: with the
/// prefix `web/ng`, the key `web/nginx` becomes `nginx`, plus the extension of the format. Without a format, a
/// text is written as it is and gets no extension, and any other document is JSON.
///
/// `present` has the configs of the files that the folder has now. Documents that equal them are not rendered.
pub fn files(
    configs: &ConfigsByKey,
    present: Option<&ConfigsByKey>,
    prefix: &str,
    format: Option<TargetFormat>,
) -> Result<TreeFiles, String> {
    let folder = prefix.rfind('/').map_or(0, |slash| slash + 1);
    let mut files = TreeFiles::new();
    for (key, config) in configs {
        let format = format.unwrap_or_else(|| TargetFormat::Json.unless_text(&config.content));
        let name = PathBuf::from(format!("{}{}", &key[folder..], format.extension()));
        if name.components().any(|part| !matches!(part, Component::Normal(_))) || name.as_os_str().is_empty()
        {
            return Err(format!("{key} is not a file name"));
        }
        if files.contains_key(&name) {
            return Err(format!("{key} and another config both map to the file {}", name.display()));
        }
        let is_new =
            present.and_then(|present| present.get(key)).is_none_or(|old| old.content != config.content);
        let content = is_new.then(|| format.write(&config.content)).transpose();
        files.insert(name, content.map_err(|reason| format!("{key}: {reason}"))?);
    }
    // A path cannot be both a file and a folder. The files of a folder directly follow its name.
    match files.keys().zip(files.keys().skip(1)).find(|(file, next)| next.starts_with(file)) {
        None => Ok(files),
        Some((file, inside)) => Err(clashing(file, inside)),
    }
}

fn clashing(file: &Path, inside: &Path) -> String {
    format!("{} cannot be both a file and the folder of {}", file.display(), inside.display())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_configs::config;
    use guardian_client::api::Document;
    use std::sync::Arc;

    fn check(keys: &[&str], prefix: &str, format: TargetFormat, expected: Result<&[&str], &str>) {
        let configs = keys.iter().map(|key| {
            let mut config = config(key, 1);
            config.content = Document::from_value(&"text").expect("JSON");
            ((*key).to_owned(), Arc::new(config))
        });
        match (files(&configs.collect(), None, prefix, Some(format)), expected) {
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
        check(&["web", "web.a"], "web", TargetFormat::Json, Ok(&["web.a.json", "web.json"]));
        check(&["web/a", "web/b/c"], "web/", TargetFormat::Yaml, Ok(&["a.yaml", "b/c.yaml"]));
        check(&["web/nginx.conf"], "web/ng", TargetFormat::Raw, Ok(&["nginx.conf"]));
    }

    #[test]
    fn without_a_format_a_text_keeps_its_name_and_its_bytes() {
        let configs = |text_key: &str| {
            let mut text = config(text_key, 1);
            text.content = Document::from_value(&"a: 1\n").expect("JSON");
            ConfigsByKey::from([
                (text_key.to_owned(), Arc::new(text)),
                ("b".to_owned(), Arc::new(config("b", 2))),
            ])
        };
        let expected = [("b.json", "2\n"), ("rules.yml", "a: 1\n")];
        let expected = expected.map(|(name, text)| (PathBuf::from(name), Some(text.as_bytes().to_vec())));
        assert_eq!(files(&configs("rules.yml"), None, "", None), Ok(TreeFiles::from(expected)));
        let refused = files(&configs("b.json"), None, "", None).expect_err("a clash");
        assert!(refused.contains("both map to the file b.json"), "{refused}");
    }

    #[test]
    fn only_changed_documents_are_rendered() {
        let configs = |all: &[(&str, u64)]| -> ConfigsByKey {
            all.iter().map(|(key, value)| ((*key).to_owned(), Arc::new(config(key, *value)))).collect()
        };
        let old = configs(&[("a", 1), ("b", 1), ("c", 1)]);
        let new = configs(&[("a", 1), ("b", 2), ("d", 3)]);
        let rendered: Vec<_> = files(&new, Some(&old), "", None).expect("files").into_values().collect();
        assert_eq!(rendered, [None, Some(b"2\n".to_vec()), Some(b"3\n".to_vec())]);
    }

    #[test]
    fn a_file_that_is_also_a_folder_is_refused() {
        check(&["a", "a/b"], "", TargetFormat::Json, Ok(&["a/b.json", "a.json"]));
        check(&["a", "a/b"], "", TargetFormat::Raw, Err("a cannot be both a file and the folder of a/b"));
        check(
            &["a", "a-b", "a.b", "a/b/c"],
            "",
            TargetFormat::Raw,
            Err("a cannot be both a file and the folder of a/b/c"),
        );
        check(&["a/../../b"], "", TargetFormat::Raw, Err("is not a file name"));
    }
}
