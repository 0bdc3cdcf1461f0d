//! `guardian import --from`: copies the configs of another system into a project. The plan lists every name that had to
//! be changed to become a valid config key. An interrupted import can be repeated; the second run makes only the
//! remaining changes.

mod key_value;
mod names;
mod plan;
mod properties;
mod spring;

use crate::document::{Syntax, parse};
use crate::failure::{Failure, Result};
use crate::folder::{DocumentFile, files};
use crate::invocation::Invocation;
use crate::prompt::confirm;
use clap::ValueEnum;
use guardian_client::api::{Document, LayerModeBody};
use names::Names;
use plan::Layers;
use std::fs;
use std::path::{Path, PathBuf};

/// The source system of an import.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum System {
    /// etcd 3.
    Etcd,
    /// Consul KV.
    Consul,
    /// A folder with one file per config.
    Dir,
    /// A folder of Spring Cloud Config.
    Spring,
}

/// An import from another system.
#[derive(Debug)]
pub struct Migration {
    pub system: System,
    /// A file, a folder or a URL.
    pub source: PathBuf,
    /// Only names with this prefix are imported. The config keys omit the prefix.
    pub prefix: String,
    /// Whether to show only the plan.
    pub dry_run: bool,
    /// Whether to skip the confirmation.
    pub yes: bool,
}

/// A config of another system.
#[derive(Debug)]
pub struct ForeignConfig {
    /// Its name in the other system.
    pub name: String,
    /// The environment for the config's Spring profile. `None` means the command's environment, which is the base of
    /// all profile environments.
    pub environment: Option<String>,
    pub content: Document,
}

impl Migration {
    /// Shows the plan, asks for confirmation, and makes the changes. Checks every document before the first change.
    pub async fn run(&self, invocation: &Invocation, message: Option<&str>) -> Result {
        let project = invocation.project()?;
        let mut found = match self.system {
            System::Etcd => key_value::etcd(&self.source, &self.prefix).await?,
            System::Consul => key_value::consul(&self.source)?,
            System::Dir => folder(&self.source)?,
            System::Spring => spring::read(&self.source)?,
        };
        found.retain(|found| found.name.starts_with(&self.prefix));
        if found.is_empty() {
            return Err(Failure::usage(format!("there is no config with the prefix {:?}", self.prefix)));
        }
        let mut names = Names::default();
        let (base, mut layers) = (invocation.target.environment_name(), Layers::default());
        for ForeignConfig { name, environment, content } in found {
            if environment.as_deref() == Some(base) {
                let clash = Failure::usage(format!("the profile {base} of {name} would be its own base"));
                return Err(
                    clash.advise("name another environment for the files without a profile: --env NAME")
                );
            }
            let key = names.key(environment.as_deref().unwrap_or(base), &name, &name[self.prefix.len()..])?;
            let file = DocumentFile { path: PathBuf::from(name), content, mode: LayerModeBody::Replace };
            let documents = match environment {
                Some(profile) => layers.profiles.entry(profile).or_default(),
                None => &mut layers.common,
            };
            documents.insert(key, file);
        }
        let plan = layers.plan(&project, base).await?;
        plan.check(&project).await?;
        if self.dry_run || !self.yes || plan.is_empty() {
            names.print();
            plan.print(invocation)?;
        }
        if self.dry_run || plan.is_empty() {
            return Ok(());
        }
        confirm(&format!("Import this into the project {}?", project.name()), self.yes)?;
        plan.apply(&project, message).await?;
        invocation.out.text(&format!("Imported: {}.", plan.counts(|action| format!("{action}d"))))
    }
}

/// Reads the documents in a folder. A properties file becomes an object of strings.
fn folder(path: &Path) -> Result<Vec<ForeignConfig>> {
    if !path.is_dir() {
        return Err(Failure::usage(format!("{} is not a folder", path.display())));
    }
    let found = files::find_by(path, |path| Syntax::of(path).is_some() || is_properties(path))?;
    found
        .into_iter()
        .map(|(name, path)| Ok(ForeignConfig { name, environment: None, content: document(&path)? }))
        .collect()
}

fn is_properties(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "properties")
}

/// Reads the document in a file.
fn document(path: &Path) -> Result<Document> {
    if !is_properties(path) {
        return crate::document::file(path);
    }
    let failed = |error: String| Failure::usage(format!("{}: {error}", path.display()));
    let bytes = fs::read(path).map_err(|error| failed(error.to_string()))?;
    let values = properties::parse(&bytes).map_err(failed)?;
    Document::from_value(&values).map_err(|error| failed(error.to_string()))
}

/// Converts a value of a key-value store: JSON is unchanged, anything else becomes a string.
fn value(name: &str, bytes: Vec<u8>) -> Result<Document> {
    let invalid = |why: &str| Failure::usage(format!("the value of {name} {why}"));
    let text = String::from_utf8(bytes).map_err(|_| invalid("is not UTF-8"))?;
    match parse(&text, Syntax::Json, name) {
        Ok(document) => Ok(document),
        Err(_) => Document::from_value(&text).map_err(|error| invalid(&error.to_string())),
    }
}
