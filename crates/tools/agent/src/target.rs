//! The targets of the agent: their configs, paths and formats.

use super::disk::{Attributes, PathContent};
use super::format::TargetFormat;
use super::processes::CommandLine;
use super::reload::Reload;
use super::settings::TargetSettings;
use super::template::Template;
use super::tree;
use guardian_client::api::Document;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::secrets::{first_withheld, not_stored};
use guardian_toolkit::follow::{ConfigsByKey, Pattern};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The default mode of files: the group may read them.
const MODE: u32 = 0o640;
pub const CHECK_TIMEOUT_MS: u64 = 10_000;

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
    /// Whether the check runs with the new content at the path.
    pub checks_in_place: bool,
    /// The reload after a change.
    pub reload: Option<Reload>,
    source: Source,
    /// Whether the settings name the format.
    has_format: bool,
}

#[derive(Debug)]
enum Source {
    File(TargetFormat),
    /// The key prefix and the format. See [`tree::files`] for how keys become file names.
    Tree(String, TargetFormat),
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
        let by_extension = || {
            let known = format.or_else(|| TargetFormat::of(&path));
            known.ok_or(
                "its extension does not determine its `format`: json, yaml, toml, properties, env, dotenv, docker, \
                 systemd or raw",
            )
        };
        let (patterns, source) = match (kind, key, prefix, template, configs) {
            (Kind::File, Some(key), None, None, None) => {
                (vec![Pattern::Key(key)], Source::File(by_extension()?))
            }
            (Kind::Tree, None, Some(prefix), None, None) => {
                let format = format.unwrap_or(TargetFormat::Json);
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
        if settings.check_in_place && settings.check.is_empty() {
            return Err("`check_in_place` needs a `check`".to_owned());
        }
        let limit = Duration::from_millis(settings.check_timeout_ms.unwrap_or(CHECK_TIMEOUT_MS));
        Ok(Self {
            environment: settings.environment,
            patterns,
            allow_empty: settings.allow_empty,
            attributes: Attributes::parse(settings.mode.as_deref(), MODE, settings.owner.as_deref())?,
            check: Some(CommandLine { words: settings.check, limit }).filter(|check| !check.words.is_empty()),
            reload: settings.reload.map(|reload| Reload::new(reload, folder)).transpose()?,
            checks_in_place: settings.check_in_place,
            source,
            has_format: format.is_some(),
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
                format.write(&config.content).map(PathContent::File)
            }
            Source::Tree(prefix, format) => {
                tree::files(configs, present, prefix, *format).map(PathContent::Tree)
            }
            Source::Template(template) => template.render(configs).map(PathContent::File),
        }
    }

    /// The key of a text with several lines that is written as one quoted string, although no setting asks for that.
    /// Configs that are the same in `present` are left out.
    pub fn quoted_text<'a>(
        &self,
        configs: &'a ConfigsByKey,
        present: Option<&ConfigsByKey>,
    ) -> Option<&'a str> {
        if self.has_format || self.has_template() {
            return None;
        }
        let is_text = |document: &Document| document.parse::<String>().is_ok_and(|text| text.contains('\n'));
        let mut new =
            configs.iter().filter(|(key, config)| present.and_then(|all| all.get(*key)) != Some(config));
        new.find(|(_, config)| is_text(&config.content)).map(|(key, _)| key.as_str())
    }

    /// Whether a check runs while the old content is still at the path.
    pub fn checks_elsewhere(&self) -> bool {
        self.check.is_some() && !self.checks_in_place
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
