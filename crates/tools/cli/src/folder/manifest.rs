//! `guardian.yaml`: the project, its environments, the bindings of its configs, and which files are texts.

use super::comments::write_file;
use super::scan::{check_link, is_present};
use super::texts::TextPatterns;
use crate::output::json_text;
use guardian_client::ProjectClient;
use guardian_client::api::BaseField;
use guardian_toolkit::context::Target;
use guardian_toolkit::document::{Syntax, read};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::writer::yaml;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::Path;

pub const FILE: &str = "guardian.yaml";
/// The local values of secrets, for the commands that work without a server.
pub const SECRETS_FILE: &str = ".secrets.yaml";
/// The folder with the schemas, unless the manifest names another one.
const SCHEMAS: &str = "schemas";

/// The content of `guardian.yaml`.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Manifest {
    pub project: String,
    /// The environments. Each has a folder of the same name.
    #[serde(default)]
    pub environments: BTreeMap<String, EnvironmentSettings>,
    /// The folder with the schemas: `<name>.json` or `.yaml`.
    #[serde(default = "schemas", skip_serializing_if = "is_schemas")]
    pub schemas: String,
    /// Maps a config key or a `PREFIX*` pattern to a schema. The schema is `NAME`, `NAME@VERSION`, or null for none.
    /// The longest match wins. Other configs keep their binding.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub bindings: BTreeMap<String, Option<String>>,
    /// The files that are stored as they are, under their own names.
    #[serde(default, skip_serializing_if = "TextPatterns::is_empty")]
    pub texts: TextPatterns,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct EnvironmentSettings {
    /// The base; `null` removes the base. If the field is omitted, the base does not change.
    #[serde(default, skip_serializing_if = "BaseField::is_missing")]
    pub base: BaseField,
    /// Whether the environment is abstract: only a base, whose documents may be incomplete.
    #[serde(default, rename = "abstract", skip_serializing_if = "std::ops::Not::not")]
    pub is_abstract: bool,
    /// Whether an environment with the name of production is created without a policy. An existing one keeps its policy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unprotected: bool,
}

fn schemas() -> String {
    SCHEMAS.to_owned()
}

/// Whether `name` is a valid name for a folder next to `guardian.yaml`.
pub fn is_folder(name: &str) -> bool {
    !name.is_empty() && !name.starts_with('.') && !name.contains(['/', '\\'])
}

fn is_schemas(name: &str) -> bool {
    name == SCHEMAS
}

impl Manifest {
    /// A manifest without environments.
    pub fn new(project: &str) -> Self {
        Self { project: project.to_owned(), schemas: schemas(), ..Self::default() }
    }

    /// Reads the manifest of a folder; `None` if it has none.
    pub fn read(folder: &Path) -> Result<Option<Self>> {
        let path = folder.join(FILE);
        if !is_present(&path)? {
            return Ok(None);
        }
        check_link(&path)?;
        let manifest: Self = user_files::deserialize(&read(&path)?, Syntax::Yaml)
            .map_err(|error| error.in_file(path.display()))?;
        let folders = manifest.environments.keys().chain([&manifest.schemas]);
        if let Some(name) = folders.into_iter().find(|name| !is_folder(name)) {
            return Err(Failure::usage(format!("{}: `{name}` is not a valid folder name", path.display())));
        }
        if manifest.environments.contains_key(&manifest.schemas) {
            let name = &manifest.schemas;
            let path = path.display();
            return Err(Failure::usage(format!(
                "{path}: `{name}` is both the schema folder and an environment's folder"
            ))
            .advise("name another folder for the schemas, as in `schemas: json-schemas`"));
        }
        manifest.texts.check(&path)?;
        Ok(Some(manifest))
    }

    /// A client for the project of the manifest. Fails if `--project` or `--env` asks for something else.
    pub fn project(&self, target: &Target) -> Result<ProjectClient> {
        target.require_project(&self.project, FILE)?;
        target.refuse_environment(FILE)?;
        Ok(target.client()?.project(&self.project))
    }

    /// Whether an environment has settings, such as a base.
    pub fn has_settings(&self) -> bool {
        self.environments.values().any(|settings| *settings != EnvironmentSettings::default())
    }

    /// Like [`Self::read`], but fails if there is no manifest.
    pub fn require(folder: &Path) -> Result<Self> {
        Self::read(folder)?.ok_or_else(|| {
            let missing = Failure::usage(format!("{} has no {FILE}", folder.display()));
            missing.advise(format!("create it from the server: guardian pull -f {}", folder.display()))
        })
    }

    pub fn write(&self, folder: &Path) -> Result {
        let path = folder.join(FILE);
        let text = yaml::from_json(&json_text(self)?)?;
        let written = std::fs::create_dir_all(folder).and_then(|()| write_file(&path, &text));
        written.map_err(|error| Failure::io(path.display(), &error))
    }
}
