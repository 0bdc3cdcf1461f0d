//! The commands that work on a folder without a server: `check` and `render`, on which `run --folder` builds (ADR 0063). They
//! apply the folder to an empty, temporary node, so that its verdicts and its effective documents are those of a server.

mod load;
mod node;
mod secrets;

use super::layout::FolderLayout;
use super::manifest::{FILE, Manifest};
use super::report::{AnnotationArgs, FileFault};
use crate::invocation::Invocation;
use crate::output::{counted, inert, note};
use clap::Args;
use guardian_client::api::{LayerModeBody, operations};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use load::{LoadPurpose, load};
use node::TemporaryNode;
use secrets::LocalSecrets;
use std::path::{Path, PathBuf};

/// `guardian check`.
#[derive(Args, Debug)]
pub struct CheckArgs {
    /// Folder with guardian.yaml
    #[arg(short, long, value_name = "DIR", default_value = ".")]
    folder: PathBuf,
    #[command(flatten)]
    annotations: AnnotationArgs,
}

/// `guardian render`.
#[derive(Args, Debug)]
pub struct RenderArgs {
    /// Folder with guardian.yaml
    #[arg(short, long, value_name = "DIR", default_value = ".")]
    folder: PathBuf,
}

/// The export of one environment.
#[derive(Debug)]
pub struct RenderedEnvironment {
    pub export: String,
    /// For each config that still has ciphertext: its key, and a sentence on how to give it a value.
    pub missing_secrets: Vec<(String, String)>,
}

pub async fn check(invocation: &Invocation, args: CheckArgs) -> Result {
    let checked = async {
        let manifest = Manifest::require(&args.folder)?;
        let layout = FolderLayout::scan(&args.folder, &manifest)?;
        layout.note_skipped();
        layout.note_unused_patterns(&manifest);
        note_unmerged_layers(&layout, &manifest);
        LocalSecrets::read(&args.folder, &manifest).await?;

        let node = TemporaryNode::start().await?;
        let loaded = load(&node.client, &layout, &manifest, LoadPurpose::Check).await;
        node.stop().await;
        Ok((loaded?.files, manifest.environments.len()))
    };

    match Box::pin(checked).await {
        Ok((files, environments)) => {
            args.annotations.write(&[])?;
            let (files, environments) =
                (counted(&files, "config file"), counted(&environments, "environment"));
            invocation.out.remark(&format!("No errors in {files} of {environments}."))
        }
        Err(failure) => {
            let faults = FileFault::behind(&failure, &args.folder);
            args.annotations.write(&faults)?;
            Err(located(failure, &faults))
        }
    }
}

pub async fn render(invocation: &Invocation, args: RenderArgs) -> Result {
    let rendered = Box::pin(rendered(&args.folder, invocation.target.environment_name())).await?;
    for (key, advice) in &rendered.missing_secrets {
        note(&format!("warning: an application cannot read {key}, which has only ciphertext: {advice}"));
    }
    invocation.out.bytes(rendered.export.as_bytes())
}

/// Fails if the folder has any error, also in another environment.
pub async fn rendered(folder: &Path, environment: &str) -> Result<RenderedEnvironment> {
    let manifest = Manifest::require(folder)?;
    require_concrete(&manifest, environment)?;
    let layout = FolderLayout::scan(folder, &manifest)?;
    let local = LocalSecrets::read(folder, &manifest).await?;

    let node = TemporaryNode::start().await?;
    let exported = async {
        let loaded = load(&node.client, &layout, &manifest, LoadPurpose::Render).await;
        let loaded = loaded.map_err(|failure| {
            let faults = FileFault::behind(&failure, folder);
            located(failure, &faults)
        })?;
        let call =
            node.client.environment(&manifest.project, environment).request(operations::export_environment());
        let export = call.query("reveal", true).send().await?;
        Ok(loaded.placeholders.fill(&String::from_utf8_lossy(&export.body), &local, environment))
    };
    let exported = Box::pin(exported).await;
    node.stop().await;
    exported
}

/// A layer that changes or hides nothing usually has a misspelt name, and the application then gets the values of the base.
fn note_unmerged_layers(layout: &FolderLayout, manifest: &Manifest) {
    for (environment, folders) in &layout.environments {
        let is_inherited = |key: &String| {
            let mut below = manifest.chain(environment).skip(1).flat_map(|base| layout.layers(base));
            below.any(|folder| folder.documents.contains_key(key))
        };
        let overriding = folders.iter().filter(|folder| folder.mode != LayerModeBody::Replace);
        for (key, path) in
            overriding.flat_map(|folder| &folder.documents).filter(|(key, _)| !is_inherited(key))
        {
            note(&inert(&format!(
                "warning: {} overrides nothing, because no base has {key}",
                path.display()
            )));
        }
    }
}

fn require_concrete(manifest: &Manifest, name: &str) -> Result {
    let concrete = manifest.environments.iter().filter(|(_, settings)| !settings.is_abstract);
    let names: Vec<&str> = concrete.map(|(name, _)| name.as_str()).collect();
    if names.contains(&name) {
        return Ok(());
    }

    let cause = if manifest.environments.contains_key(name) {
        format!("the environment {name} is abstract, so its documents may be incomplete")
    } else {
        format!("{FILE} has no environment {name}")
    };
    Err(Failure::new(exit::NOT_FOUND, cause).advise(format!("choose one with --env: {}", names.join(", "))))
}

/// The failure with one line for each error, in the form that editors and CI services link to the file.
fn located(failure: Failure, faults: &[FileFault]) -> Failure {
    if !matches!(failure.status, exit::USAGE | exit::INVALID | exit::CONFLICT | exit::NOT_FOUND) {
        return failure;
    }

    let summary = Failure::new(exit::INVALID, format!("the folder has {}", counted(&faults.len(), "error")));
    let line = |FileFault { path, line, message, quote, .. }: &FileFault| {
        let quote = quote.as_ref().map_or_default(|quote| format!(": {quote}"));
        inert(&format!("{path}:{line}: {message}{quote}"))
    };
    faults.iter().map(line).fold(summary, Failure::detail)
}
