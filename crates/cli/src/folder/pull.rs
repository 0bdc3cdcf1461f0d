//! `guardian pull`: writes the state of the server to the folder.

use super::files::{self, mode_folder};
use super::manifest::{EnvironmentSettings, Manifest, is_folder};
use super::server;
use crate::document::{Syntax, file, yaml};
use crate::exit;
use crate::failure::{Failure, Result};
use crate::invocation::Invocation;
use crate::output::{compact, counted, note, pretty};
use crate::replacement::replace;
use clap::{Args, ValueEnum};
use guardian_client::api::{BaseField, Document, EnvironmentBody, LayerModeBody, SchemaVersionBody};
use guardian_client::{Method, ProjectClient};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

const MODES: [LayerModeBody; 3] = [LayerModeBody::Replace, LayerModeBody::Merge, LayerModeBody::Hide];

/// `guardian pull`.
#[derive(Args, Debug)]
pub struct PullArgs {
    /// Folder to write. If it has no guardian.yaml, every environment of the project is written
    #[arg(short, long, value_name = "DIR", default_value = ".")]
    folder: PathBuf,
    /// Format of new files. Existing files keep their format
    #[arg(long, value_enum, default_value = "json")]
    format: FileFormat,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum FileFormat {
    Json,
    Yaml,
}

/// The numbers of written and removed files.
#[derive(Default)]
struct PullCounts {
    written: usize,
    removed: usize,
}

/// Runs the command.
pub async fn pull(invocation: &Invocation, args: PullArgs) -> Result {
    let PullArgs { folder, format } = args;
    let mut manifest = match Manifest::read(&folder)? {
        Some(manifest) => manifest,
        None => whole_project(&invocation.project()?, &folder).await?,
    };
    let project = manifest.project(&invocation.target)?;
    // Read everything before the first write, so that a failed request leaves the folder unchanged.
    let mut folders = vec![(folder.join(&manifest.schemas), schemas(&project).await?)];
    for environment in server::environments(&project).await? {
        if let Some(settings) = manifest.environments.get_mut(&environment.name) {
            *settings = EnvironmentSettings::of(&environment);
        }
    }
    let environments: Vec<String> = manifest.environments.keys().cloned().collect();
    let mut bindings = BTreeMap::<String, BTreeSet<Option<String>>>::new();
    for environment in &environments {
        let is_based = manifest.environments.get(environment).is_some_and(|known| !known.base.is_missing());
        let Some(configs) = server::configs(&project, environment, is_based).await? else {
            note(&format!(
                "warning: the server has no environment {environment}, so its files were not changed"
            ));
            continue;
        };
        for (key, config) in configs.own.iter().filter(|(_, config)| config.mode != LayerModeBody::Hide) {
            let binding = config.binding.as_ref().map(|(name, pin)| match pin {
                Some(version) => format!("{name}@{version}"),
                None => name.clone(),
            });
            bindings.entry(key.clone()).or_default().insert(binding);
        }
        for mode in MODES {
            let configs = configs.own.iter().filter(|(_, config)| config.mode == mode);
            let documents = configs.map(|(key, config)| (key.clone(), config.content.clone())).collect();
            folders.push((mode_folder(&folder.join(environment), mode), documents));
        }
    }
    for (key, mut found) in bindings {
        match found.pop_first().filter(|_| found.is_empty()) {
            Some(binding) => manifest.bind(&key, binding)?,
            // The environments bind this key differently, but the manifest has only one binding per key. Picking one
            // would make `apply` change the binding in the other environments.
            None => note(&format!(
                "warning: {key} has different bindings in the environments, so none was pulled"
            )),
        }
    }
    let mut written = PullCounts::default();
    for (path, documents) in &folders {
        written.replace(path, documents, format)?;
    }
    manifest.write(&folder)?;
    let PullCounts { written, removed } = written;
    invocation.out.text(&format!(
        "{}: {} written, {removed} removed.",
        folder.display(),
        counted(&written, "file")
    ))
}

/// A manifest with every environment of a project, for the first pull into `folder`.
async fn whole_project(project: &ProjectClient, folder: &Path) -> Result<Manifest> {
    let mut manifest = Manifest::new(project.name());
    for EnvironmentBody { name, .. } in server::environments(project).await? {
        if !is_folder(&name) {
            return Err(Failure::new(exit::FAILED, format!("{name:?} is not an environment name")));
        }
        manifest.environments.insert(name, EnvironmentSettings::default());
    }
    if manifest.environments.contains_key(&manifest.schemas) {
        // An environment has the same name as the schema folder. Appending `_` resolves the clash, because environment
        // names cannot contain `_`.
        manifest.schemas.push('_');
    }
    require_no_documents(folder, &manifest)?;
    Ok(manifest)
}

/// Fails if the first pull would overwrite or remove a file. Without `guardian.yaml`, the files are unrelated.
fn require_no_documents(folder: &Path, manifest: &Manifest) -> Result {
    let layers =
        manifest.environments.keys().flat_map(|name| MODES.map(|mode| mode_folder(&folder.join(name), mode)));
    for own in layers.chain([folder.join(&manifest.schemas)]) {
        if let Some(path) = files::find(&own)?.values().next() {
            let message =
                format!("{} would be overwritten or removed, and there is no guardian.yaml", path.display());
            return Err(Failure::usage(message).advise("pull into a new folder: --folder DIR"));
        }
    }
    Ok(())
}

/// The newest version of each schema.
async fn schemas(project: &ProjectClient) -> Result<BTreeMap<String, Document>> {
    let mut schemas = BTreeMap::new();
    for item in server::schemas(project).await? {
        let schema: SchemaVersionBody = project.call(Method::GET, &["schemas", &item.name]).json().await?;
        schemas.insert(item.name, schema.schema);
    }
    Ok(schemas)
}

impl EnvironmentSettings {
    /// The settings of an environment on the server.
    fn of(environment: &EnvironmentBody) -> Self {
        let base = environment.base.clone().map_or(BaseField::Missing, BaseField::Named);
        Self { base, is_abstract: environment.is_abstract == Some(true) }
    }
}

impl Manifest {
    /// Adds a binding for exactly this key, unless an existing pattern already gives the key that binding.
    fn bind(&mut self, key: &str, schema: Option<String>) -> Result {
        let wanted = schema.as_deref().map(crate::config::binding).transpose().map_err(Failure::usage)?;
        let present = self.binding(key)?;
        if schema.is_none() && present.is_missing() || wanted.as_ref() == Some(&present) {
            return Ok(());
        }
        self.bindings.insert(key.to_owned(), schema);
        Ok(())
    }
}

impl PullCounts {
    /// Replaces the documents in a folder. Files that differ only in white space stay unchanged.
    fn replace(
        &mut self,
        folder: &Path,
        documents: &BTreeMap<String, Document>,
        format: FileFormat,
    ) -> Result {
        let existing = files::find(folder)?;
        for (name, path) in &existing {
            if !documents.contains_key(name) {
                fs::remove_file(path).map_err(|error| Failure::io(path.display(), &error))?;
                self.removed += 1;
            }
        }
        for (name, document) in documents {
            let path = match existing.get(name) {
                Some(path) => path.clone(),
                None => files::new_file(folder, name, extension(document, format))?,
            };
            if path.exists()
                && file(&path).is_ok_and(|old| compact(old.as_str()) == compact(document.as_str()))
            {
                continue;
            }
            let needs_json = Syntax::of(&path) == Some(Syntax::Yaml) && !yaml::is_exact(document);
            let new = if needs_json { path.with_extension("json") } else { path.clone() };
            write(&new, document).map_err(|failure| failure.during(new.display()))?;
            if needs_json {
                fs::remove_file(&path).map_err(|error| Failure::io(path.display(), &error))?;
                self.removed += 1;
            }
            self.written += 1;
        }
        Ok(())
    }
}

/// The extension of a new file. Documents that YAML would change are written as JSON.
fn extension(document: &Document, format: FileFormat) -> &'static str {
    match format {
        FileFormat::Yaml if yaml::is_exact(document) => "yaml",
        _ => "json",
    }
}

fn write(path: &Path, document: &Document) -> Result {
    let text = match Syntax::of(path) {
        Some(Syntax::Json) => pretty(document.as_str(), false) + "\n",
        Some(Syntax::Yaml) => yaml::from_json(document.as_str())?,
        _ => {
            return Err(Failure::usage("TOML files cannot be rewritten").advise("edit or remove the file"));
        }
    };
    let folder = path.parent().unwrap_or(Path::new("."));
    let written = fs::create_dir_all(folder).and_then(|()| replace(path, &text));
    written.map_err(|error| Failure::io("cannot be written", &error))
}
