//! `guardian pull`: writes the state of the server to the folder.

use super::layout::FolderLayout;
use super::manifest::{EnvironmentSettings, Manifest, is_folder};
use super::pulled_project::PulledProject;
use super::rewrite::{FileFormat, FolderRewrite};
use super::server;
use crate::invocation::Invocation;
use crate::output::counted;
use clap::Args;
use guardian_client::ProjectClient;
use guardian_client::api::{BaseField, EnvironmentBody};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::path::PathBuf;

/// `guardian pull`.
#[derive(Args, Debug)]
pub struct PullArgs {
    /// Folder to write. If it has no guardian.yaml, every environment of the project is written
    #[arg(short, long, value_name = "DIR", default_value = ".")]
    folder: PathBuf,
    /// Format of new files. Existing files keep their format
    #[arg(long, value_enum, default_value = "json")]
    format: FileFormat,
    /// Also remove documents of which the server has no record, such as new files that were never applied
    #[arg(long)]
    prune: bool,
    /// Also overwrite or remove files with edits that the server has never had
    #[arg(long)]
    overwrite: bool,
}

/// Runs the command.
pub async fn pull(invocation: &Invocation, args: PullArgs) -> Result {
    let PullArgs { folder, format, prune, overwrite } = args;
    let before = Manifest::read(&folder)?;
    let mut manifest = match &before {
        Some(manifest) => manifest.clone(),
        None => whole_project(&invocation.project()?).await?,
    };
    let project = manifest.project(&invocation.target)?;
    let layout = FolderLayout::scan(&folder, &manifest)?;
    if before.is_none() {
        require_no_documents(&layout)?;
    }
    layout.note_skipped();

    for environment in server::environments(&project).await? {
        if let Some(settings) = manifest.environments.get_mut(&environment.name) {
            settings.adopt(&environment);
        }
    }
    let pulled = PulledProject::read(&project, &manifest).await?;
    pulled.bind(&mut manifest)?;

    let present = Box::pin(pulled.read_files(&project, &layout)).await?;
    let rewrite = pulled.rewrite(FolderRewrite::new(present), &layout, format, prune)?;
    if !overwrite {
        let mut edits = Box::pin(pulled.edited_files(&project, &layout, &rewrite)).await?;
        if let Some(before) = &before {
            edits.extend(Box::pin(pulled.edited_bindings(&project, before, &manifest)).await?);
        }
        refuse_edits(edits)?;
    }

    let (written, removed) = rewrite.run()?;
    // Writing the manifest changes its layout.
    if before.as_ref() != Some(&manifest) {
        manifest.write(&folder)?;
    }
    pulled.versions.write(&folder)?;
    invocation.out.text(&format!(
        "{}: {} written, {removed} removed.",
        folder.display(),
        counted(&written, "file")
    ))
}

fn refuse_edits(edits: Vec<String>) -> Result {
    if edits.is_empty() {
        return Ok(());
    }
    let message =
        format!("the pull would lose {} that the server has never had", counted(&edits.len(), "local edit"));
    Err(edits
        .into_iter()
        .fold(Failure::new(exit::CONFLICT, message), Failure::detail)
        .advise("nothing was changed. `guardian plan` compares the edits with the server; to discard them, add --overwrite"))
}

/// A manifest with every environment of a project, for the first pull.
async fn whole_project(project: &ProjectClient) -> Result<Manifest> {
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
    Ok(manifest)
}

/// Fails if the first pull would overwrite or remove a file. Without `guardian.yaml`, the files are unrelated.
fn require_no_documents(layout: &FolderLayout) -> Result {
    let folders = layout.environments.values().flatten().chain([&layout.schemas]);
    let Some(path) = folders.flat_map(|folder| folder.documents.values()).next() else { return Ok(()) };
    let message =
        format!("{} would be overwritten or removed, and there is no guardian.yaml", path.display());
    Err(Failure::usage(message).advise("pull into a new folder: --folder DIR"))
}

impl EnvironmentSettings {
    /// Takes over the settings of the environment on the server.
    fn adopt(&mut self, environment: &EnvironmentBody) {
        let none = if self.base == BaseField::Null { BaseField::Null } else { BaseField::Missing };
        self.base = environment.base.clone().map_or(none, BaseField::Named);
        self.is_abstract = environment.is_abstract == Some(true);
    }
}
