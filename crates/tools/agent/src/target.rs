//! The targets of the agent: their configs, paths and formats.

use super::disk::{Attributes, PathContent};
use super::format::{TargetFormat, is_text};
use super::processes::CommandLine;
use super::reload::Reload;
use super::settings::TargetSettings;
use super::template::Template;
use super::tree;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::secrets::{first_withheld, not_stored};
use guardian_toolkit::follow::{ConfigsByKey, Pattern};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The default mode of files: the group may read them.
const MODE: u32 = 0o640;
pub const CHECK_TIMEOUT_MS: u64 = 10_000;
const UNKNOWN_FORMAT: &str = "the config is no text, and the extension of the path does not determine its `format`: \
                              json, yaml, toml, properties, env, dotenv, docker or systemd";

/// The kind of a target. Each kind has its own table in the settings file.
#[derive(Clone, Copy, Debug)]
pub enum Kind {
    /// `[[file]]`.
    File,
    /// `[[tree]]`.
    Tree,
    /// `[[template]]`.
    Template,
}

/// A file or a folder that the agent writes.
#[derive(Debug)]
pub struct AgentTarget {
    pub path: PathBuf,
    /// The environment; `None` for the default environment of the agent.
    pub environment: Option<String>,
    /// The configs from which the target is rendered.
    pub patterns: Vec<Pattern>,
    /// Whether the target may be removed or emptied.
    pub allow_empty: bool,
    pub attributes: Attributes,
    /// The command that must accept new content.
    pub check: Option<CommandLine>,
    /// Whether the check runs with the new content at the path; `None` if that depends on the change.
    pub checks_in_place: Option<bool>,
    /// The reload after a change.
    pub reload: Option<Reload>,
    source: Source,
}

#[derive(Debug)]
enum Source {
    /// The format, if the settings name one.
    File(Option<TargetFormat>),
    /// The key prefix and the format. See [`tree::files`] for how keys become file names.
    Tree(String, Option<TargetFormat>),
    Template(Template),
}

impl AgentTarget {
    /// Reads the settings of a target. Paths are relative to `folder`.
    pub fn new(kind: Kind, settings: TargetSettings, folder: &Path) -> Result<Self> {
        let name = format!("the target {}", settings.path.display());
        if settings.path.file_name().is_none() {
            return Err(Failure::usage(format!("{name}: `path` must end with a file name")));
        }
        if settings.path.starts_with("~") {
            return Err(Failure::usage(format!("{name}: `~` is not expanded")).advise("write the full path"));
        }
        Self::read(kind, settings, folder).map_err(|reason| Failure::usage(format!("{name}: {reason}")))
    }

    fn read(kind: Kind, settings: TargetSettings, folder: &Path) -> std::result::Result<Self, String> {
        let TargetSettings { key, prefix, template, configs, format, .. } = settings;
        let path = folder.join(&settings.path);
        let (patterns, source) = match (kind, key, prefix, template, configs) {
            (Kind::File, Some(key), None, None, None) => (vec![Pattern::Key(key)], Source::File(format)),
            (Kind::Tree, None, Some(prefix), None, None) => {
                (vec![Pattern::Prefix(prefix.clone())], Source::Tree(prefix, format))
            }
            (Kind::Template, None, None, Some(template), Some(configs)) if format.is_none() => {
                let patterns = configs.iter().map(|text| Pattern::parse(text)).collect();
                (patterns, Source::Template(Template::new(folder.join(template))))
            }
            (Kind::File, ..) => {
                return Err("a file needs `key`, and no `prefix`, `template` or `configs`".to_owned());
            }
            (Kind::Tree, ..) => {
                return Err("a tree needs `prefix`, and no `key`, `template` or `configs`".to_owned());
            }
            (Kind::Template, ..) => {
                return Err("a template needs `template` and `configs`, and no `key`, `prefix` or `format`"
                    .to_owned());
            }
        };

        if settings.check_in_place == Some(true) && settings.check.is_empty() {
            return Err("`check_in_place` needs a `check`".to_owned());
        }

        // A check that is not told where the new content is can only read it at the path.
        let needs_place = !settings.check.is_empty() && !names_path(&settings.check);
        let limit = Duration::from_millis(settings.check_timeout_ms.unwrap_or(CHECK_TIMEOUT_MS));
        Ok(Self {
            environment: settings.environment,
            patterns,
            allow_empty: settings.allow_empty,
            attributes: Attributes::parse(settings.mode.as_deref(), MODE, settings.owner.as_deref())?,
            check: Some(CommandLine { words: settings.check, limit }).filter(|check| !check.words.is_empty()),
            reload: settings.reload.map(|reload| Reload::new(reload, folder)).transpose()?,
            checks_in_place: settings.check_in_place.or(needs_place.then_some(true)),
            source,
            path,
        })
    }

    /// Renders the content for these configs. The error explains why rendering failed. `present` has the configs
    /// of the content at the path, if that is certain.
    pub fn content(
        &self,
        configs: &ConfigsByKey,
        present: Option<&ConfigsByKey>,
    ) -> std::result::Result<PathContent, String> {
        if let Some(key) = first_withheld(configs) {
            return Err(not_stored(key));
        }
        match &self.source {
            _ if configs.is_empty() && !matches!(self.source, Source::Tree(..)) => Ok(PathContent::Nothing),
            Source::File(format) => {
                let config = configs.values().next().ok_or("there is no config")?;
                let of_text = is_text(&config.content).then_some(TargetFormat::Raw);
                let format = format.or(of_text).or_else(|| TargetFormat::of(&self.path));
                format.ok_or(UNKNOWN_FORMAT)?.write(&config.content).map(PathContent::File)
            }
            Source::Tree(prefix, format) => {
                tree::files(configs, present, prefix, *format).map(PathContent::Tree)
            }
            Source::Template(template) => template.render(configs).map(PathContent::File),
        }
    }

    /// Fails if one of the targets would replace a file that the agent reads.
    pub fn refuse_input(targets: &[std::sync::Arc<Self>], input: &Path) -> Result {
        let Ok(real) = input.canonicalize() else { return Ok(()) };
        let replaces = |target: &&std::sync::Arc<Self>| {
            target.path.canonicalize().is_ok_and(|own| real.starts_with(own))
        };
        let Some(target) = targets.iter().find(replaces) else { return Ok(()) };
        let target = target.path.display();
        let input = input.display();
        Err(Failure::usage(format!("the target {target} would replace {input}, which the agent reads")))
    }

    /// Whether there is content at the path. An empty folder is not content: it may have been created at boot.
    pub fn exists(&self) -> bool {
        let is_empty = || std::fs::read_dir(&self.path).is_ok_and(|mut entries| entries.next().is_none());
        self.path.exists() && (self.path.is_symlink() || !is_empty())
    }

    /// Whether the target changes only together with the other targets of its reload.
    pub fn is_all_or_nothing(&self) -> bool {
        self.reload.as_ref().is_some_and(|reload| reload.all_or_nothing)
    }

    /// Whether the content also depends on a template file, which may have changed since the last check.
    pub fn has_template(&self) -> bool {
        matches!(self.source, Source::Template(_))
    }

    pub fn is_tree(&self) -> bool {
        matches!(self.source, Source::Tree(..))
    }

    /// The version of the config, if the target is made from a single config.
    pub fn version(&self, configs: &ConfigsByKey) -> Option<u64> {
        match (&self.source, configs.values().next()) {
            (Source::File(_), Some(config)) => Some(config.meta.version),
            _ => None,
        }
    }
}

/// Whether the words of a check have a place for the path of the new content.
pub fn names_path(check: &[String]) -> bool {
    check.iter().any(|word| word.contains("{path}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_configs::config;
    use guardian_client::api::Document;
    use std::sync::Arc;

    fn written(settings: &str, json: &str) -> std::result::Result<String, String> {
        let settings = toml::from_str(&format!("key = 'a'\n{settings}")).expect("TOML");
        let target = AgentTarget::new(Kind::File, settings, Path::new("")).expect("a target");
        let mut config = config("a", 1);
        config.content = Document::new(json).expect("JSON");
        match target.content(&ConfigsByKey::from([("a".to_owned(), Arc::new(config))]), None)? {
            PathContent::File(bytes) => Ok(String::from_utf8_lossy(&bytes).into_owned()),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn without_a_format_a_text_is_written_as_it_is() {
        for path in ["rules.yml", "a.json", "a.toml", "nginx.conf", ".env"] {
            assert_eq!(
                written(&format!("path = '{path}'"), r#""a: 1\n""#),
                Ok("a: 1\n".to_owned()),
                "{path}"
            );
        }
        assert_eq!(written("path = 'a.json'\nformat = 'json'", r#""a""#), Ok("\"a\"\n".to_owned()));
        assert_eq!(written("path = 'a.yml'", r#"{"a":1}"#), Ok("a: 1\n".to_owned()));
        assert_eq!(written("path = 'a.txt'", "{}"), Err(UNKNOWN_FORMAT.to_owned()));
    }
}
