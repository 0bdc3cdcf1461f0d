//! Compares the configs of another system with those of the project.

use super::ciphers::keep_entered;
use crate::folder::kills::keep_kills;
use crate::folder::reader::ServerReader;
use crate::folder::server::{self, ServerConfigs};
use crate::folder::{DocumentFile, EnvironmentDifference, EnvironmentSettings, Plan, PlannedChange};
use crate::output::note;
use guardian_client::ProjectClient;
use guardian_client::api::{BaseField, BindingField, Document, LayerModeBody};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;

/// The documents of an import.
#[derive(Debug, Default)]
pub struct Layers {
    /// The documents for the environment of the command, by key.
    pub common: BTreeMap<String, DocumentFile>,
    /// The documents that override `common`, by environment and key.
    pub profiles: BTreeMap<String, BTreeMap<String, DocumentFile>>,
    /// The documents that are empty because a file is: the names of these files, by environment and key.
    pub empty_files: BTreeMap<(String, String), String>,
    /// The binding of all documents.
    pub schema: BindingField,
}

impl Layers {
    /// Plans the changes that the project still needs. `base` is the environment of the command.
    pub async fn plan(self, project: &ProjectClient, base: &str) -> Result<Plan> {
        let Self { mut common, profiles, empty_files, schema } = self;
        let mut plan = Plan::new(Vec::new());
        let below = ServerReader::new(project).configs(base, false).await?;
        if below.is_none() {
            plan.environments.push(EnvironmentDifference::new(base, &EnvironmentSettings::default()));
        }
        let below = below.unwrap_or_default();
        plan.trace(&below);

        refuse_emptying(&empty_files, base, &below)?;
        keep_entered(base, &mut common, &below)?;
        keep_kills(base, &mut common, &below);
        plan.configs.extend(changes(base, &common, &below, &schema));

        let has_only_imports = !below.has_base && below.own.keys().all(|key| common.contains_key(key));
        for (profile, mut files) in profiles {
            // Only objects can be merged, so any other layer replaces what it inherits.
            for (key, file) in &mut files {
                let stored = below.own.get(key).map(|config| &config.content);
                let inherited = common.get(key).map(|file| &file.content).or(stored);
                if is_object(&file.content) && inherited.is_none_or(is_object) {
                    file.mode = LayerModeBody::Merge;
                }
            }

            let present = add_environment(&mut plan, project, &profile, base, has_only_imports).await?;
            plan.trace(&present);
            refuse_emptying(&empty_files, &profile, &present)?;
            for key in present.own.keys().filter(|key| common.contains_key(*key) && !files.contains_key(*key))
            {
                note(&format!("warning: {profile}/{key} keeps its layer, which the source does not have"));
            }

            keep_entered(&profile, &mut files, &present)?;
            keep_kills(&profile, &mut files, &present);
            plan.configs.extend(changes(&profile, &files, &present, &schema));
        }

        // Keep the layers of a key together: changing only the base's layer could invalidate a profile's document.
        plan.configs.sort_by(|a, b| a.key.cmp(&b.key));
        Ok(plan)
    }
}

/// Adds the environment of a profile to the plan, and returns its configs. An existing one gets its first base only if
/// that has nothing but imported configs. Any other change of its base would affect configs that are not imported.
async fn add_environment(
    plan: &mut Plan,
    project: &ProjectClient,
    profile: &str,
    base: &str,
    has_only_imports: bool,
) -> Result<ServerConfigs> {
    let settings =
        EnvironmentSettings { base: BaseField::Named(base.to_owned()), ..EnvironmentSettings::default() };
    let Some(present) = ServerReader::new(project).configs(profile, true).await? else {
        plan.environments.push(EnvironmentDifference::new(profile, &settings));
        return Ok(ServerConfigs { has_base: true, ..ServerConfigs::default() });
    };
    let before = server::environment(project, profile).await?;
    if before.base.as_deref().map_or(!has_only_imports, |present| present != base) {
        let reason = format!("the environment {profile} exists, and its base is not {base}");
        let advice = match &before.base {
            Some(present) => format!("to import into its base, add --env {present}"),
            None => format!("to inherit all configs of {base}: guardian env update {profile} --base {base}"),
        };
        return Err(Failure::new(exit::CONFLICT, reason).advise(advice));
    }
    // An interrupted import may have left the environment abstract. If so, plan to clear that flag.
    plan.environments.extend(EnvironmentDifference::between(&before, &settings));
    Ok(ServerConfigs { has_base: true, ..present })
}

/// Fails if an empty file would replace a document: the file may be empty by accident.
fn refuse_emptying(
    empty_files: &BTreeMap<(String, String), String>,
    environment: &str,
    present: &ServerConfigs,
) -> Result {
    for ((_, key), file) in empty_files.iter().filter(|((place, _), _)| place == environment) {
        if present.own.get(key).is_some_and(|config| config.content.as_str() != "{}") {
            let reason = format!("{file} is empty, and would replace the document of {environment}/{key}");
            let advice = format!("if that is intended, first run: guardian delete {key} --env {environment}");
            return Err(Failure::usage(reason).advise(advice));
        }
    }
    Ok(())
}

fn changes(
    environment: &str,
    files: &BTreeMap<String, DocumentFile>,
    present: &ServerConfigs,
    schema: &BindingField,
) -> Vec<PlannedChange> {
    let differing = files.iter().filter_map(|(key, file)| {
        PlannedChange::between(environment, key, present.own.get(key), Some(file), schema.clone())
    });
    differing.map(|change| if present.has_base { change.in_layers() } else { change }).collect()
}

fn is_object(document: &Document) -> bool {
    document.as_str().trim_start().starts_with('{')
}
