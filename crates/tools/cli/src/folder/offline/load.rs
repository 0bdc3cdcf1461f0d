//! Writes a whole folder to an empty node.

use super::secrets::Placeholders;
use crate::config_reader::ConfigReader;
use crate::folder::batch::{self, batches};
use crate::folder::change::PlannedChange;
use crate::folder::layout::FolderLayout;
use crate::folder::manifest::Manifest;
use crate::folder::schemas;
use crate::folder::server::KeyTrace;
use crate::output::{inert, note};
use guardian_client::api::{
    BaseField, BindingField, LayerModeBody, NewEnvironment, ViolationBody, operations,
};
use guardian_client::{Client, ProjectClient};
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeSet;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum LoadPurpose {
    /// The warnings of a preview are printed too.
    Check,
    Render,
}

pub(super) struct LoadedFolder {
    /// The number of config files.
    pub(super) files: usize,
    pub(super) placeholders: Placeholders,
}

pub(super) async fn load(
    client: &Client,
    layout: &FolderLayout,
    manifest: &Manifest,
    purpose: LoadPurpose,
) -> Result<LoadedFolder> {
    let project = create_project(client, manifest).await?;
    for mut schema in schemas::compare(&project, &layout.schemas).await? {
        schema.drop_versions_of_references();
        let made = schema.call(&project).send().await;
        let made = made.map_err(|error| Failure::from(error).during(schema.path.display()))?;
        crate::schema_warnings::print(&schema.path.display(), &made.json()?);
    }

    let mut placeholders = Placeholders::default();
    let mut configs = read_configs(&project, layout, manifest, &mut placeholders).await?;
    // The layers of a key are judged together.
    configs.sort_by(|left, right| left.key.cmp(&right.key));
    for batch in batches(&configs) {
        if purpose == LoadPurpose::Check {
            // The write reports a refusal.
            _ = batch::transaction(&project, batch, None).query("dry_run", true).send().await;
        }
        write(&project, batch.to_vec(), &placeholders).await?;
    }
    Ok(LoadedFolder { files: configs.len(), placeholders })
}

/// The environments have their final settings at once, so that one refusal lists the errors of all.
async fn create_project(client: &Client, manifest: &Manifest) -> Result<ProjectClient> {
    let new = guardian_client::api::NewProject::new(&manifest.project);
    client.request(operations::create_project(&new)).send().await?;
    let project = client.project(&manifest.project);
    project
        .environment("default")
        .request(operations::delete_environment())
        .header("If-Match", "*")
        .send()
        .await?;

    for name in manifest.bases_first() {
        let settings = &manifest.environments[name];
        let new = NewEnvironment {
            name: name.clone(),
            base: if let BaseField::Named(base) = &settings.base { Some(base.clone()) } else { None },
            is_abstract: Some(settings.is_abstract),
            description: None,
            unprotected: Some(settings.unprotected),
        };
        let made = project.request(operations::create_environment(&new)).send().await;
        made.map_err(|error| Failure::from(error).during(format_args!("environment {name}")))?;
    }
    Ok(project)
}

async fn read_configs(
    project: &ProjectClient,
    layout: &FolderLayout,
    manifest: &Manifest,
    placeholders: &mut Placeholders,
) -> Result<Vec<PlannedChange>> {
    // The folder has only the newest version of a schema, and the configs that are pinned to an older one may not fit that.
    let is_pinned =
        |binding: &BindingField| matches!(binding, BindingField::Named(named) if named.version.is_some());
    let binding = |key: &str| -> Result<BindingField> {
        Ok(Some(manifest.binding(key)?).filter(|binding| !is_pinned(binding)).unwrap_or_default())
    };
    let mut pinned = BTreeSet::new();

    let mut reader = ConfigReader::new(project);
    let mut configs = Vec::new();
    for (environment, settings) in &manifest.environments {
        let trace = |key: &str| -> Result<KeyTrace> { Ok(KeyTrace::default().bound(&binding(key)?)) };
        for (key, mut file) in layout.read_layers(environment, &mut reader, trace).await? {
            file.content = placeholders.replace_ciphertext(&key, &file.content);
            let schema =
                if file.mode == LayerModeBody::Hide { BindingField::Missing } else { binding(&key)? };
            let change = PlannedChange::between(environment, &key, None, Some(&file), schema);
            let has_base = matches!(settings.base, BaseField::Named(_));
            configs.extend(change.map(|change| if has_base { change.in_layers() } else { change }));
            if is_pinned(&manifest.binding(&key)?) {
                pinned.insert(key);
            }
        }
    }

    for key in pinned {
        note(&inert(&format!(
            "warning: no schema has checked {key}, because it is pinned to a version that only the server has"
        )));
    }
    Ok(configs)
}

/// A schema may refuse the placeholder of a secret. If it refuses nothing else, that config is written without its schema.
async fn write(
    project: &ProjectClient,
    mut configs: Vec<PlannedChange>,
    placeholders: &Placeholders,
) -> Result {
    loop {
        let Err(error) = batch::transaction(project, &configs, None).send().await else { return Ok(()) };
        let mut failure = batch::failure(error, &configs);
        let Some(problem) = &mut failure.problem else { return Err(failure) };

        let mut excused = BTreeSet::new();
        let mut has_errors = false;
        let mut excuse = |key: &str, errors: &mut Vec<ViolationBody>| {
            errors.retain(|error| !placeholders.covers(key, &error.pointer));
            has_errors |= !errors.is_empty();
            excused.insert(key.to_owned());
        };
        if let (Some(key), Some(errors)) = (&problem.key, &mut problem.errors) {
            excuse(key, errors);
        }
        for document in problem.failures.iter_mut().flatten() {
            excuse(&document.key, &mut document.errors);
        }

        let unbound =
            configs.iter_mut().filter(|config| excused.contains(&config.key)).map(PlannedChange::unbind);
        if has_errors || unbound.filter(|was_bound| *was_bound).count() == 0 {
            return Err(failure);
        }
    }
}
