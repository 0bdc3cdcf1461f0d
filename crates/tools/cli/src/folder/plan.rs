//! The changes that `guardian apply` would make.

use super::change::PlannedChange;
use super::environments::EnvironmentDifference;
use super::follower::SchemaFollower;
use super::kills::{keep_kills, keeps_layer};
use super::layout::FolderLayout;
use super::manifest::Manifest;
use super::marks;
use super::outdated::OutdatedRequests;
use super::outside::{self, FolderDrift, OutsideChange, OverwriteArgs};
use super::prune::{PruneArgs, require_evidence};
use super::pulled::PulledVersions;
use super::reader::ServerReader;
use super::rotated::RotatedSecretArgs;
use super::schemas::{self, SchemaDifference};
use super::secrets::{PlanDryRuns, with_suspects_sealed};
use super::server::{self, KeyTrace};
use crate::config_reader::ConfigReader;
use clap::Args;
use guardian_client::api::{BaseField, BindingField, FolderFileBody, LayerModeBody, operations};
use guardian_client::{Call, ProjectClient};
use guardian_toolkit::exit;
use guardian_toolkit::failure::Result;
use std::collections::{BTreeMap, BTreeSet};

/// The options that `plan` and `apply` share.
#[derive(Args, Clone, Copy, Debug)]
pub(super) struct ComparisonArgs {
    #[command(flatten)]
    prune: PruneArgs,
    #[command(flatten)]
    secrets: RotatedSecretArgs,
    #[command(flatten)]
    outside: OverwriteArgs,
    /// Store the values that look like passwords as secrets
    #[arg(long)]
    seal: bool,
}

/// The differences between the folder and the server.
#[derive(Debug)]
pub struct Plan {
    /// Environments to create or change.
    pub environments: Vec<EnvironmentDifference>,
    /// Schemas to create or change, before the configs.
    pub schemas: Vec<SchemaDifference>,
    /// The layers that are pinned to their present schemas before those change.
    pub(super) pins: Vec<PlannedChange>,
    /// The layers that may need such a pin.
    pub(super) followers: Vec<SchemaFollower>,
    /// Configs to change, by environment and key.
    pub configs: Vec<PlannedChange>,
    /// The number of configs that only the server has. Without `--prune` they stay.
    pub extra: usize,
    /// The configs that may have been changed outside the folder.
    outside: Vec<OutsideChange>,
    pub(super) outdated: OutdatedRequests,
    /// The marks of the configs that stay as they are, where they are outdated. `None` unless the plan is that of a folder.
    pub(super) marks: Option<Vec<FolderFileBody>>,
    /// By key, over all environments that were read.
    pub(super) traces: BTreeMap<String, KeyTrace>,
    /// The dry runs of [`Self::find_secrets`], if they have checked the whole plan.
    pub(super) dry_runs: Option<PlanDryRuns>,
    /// The warning about instances that may not read the secrets.
    pub(super) unpermitted: Option<String>,
    /// The hazards that the user allows.
    pub allowed: Vec<String>,
}

impl Plan {
    /// A plan that changes only these schemas.
    pub fn new(schemas: Vec<SchemaDifference>) -> Self {
        Self {
            environments: Vec::new(),
            schemas,
            pins: Vec::new(),
            followers: Vec::new(),
            configs: Vec::new(),
            extra: 0,
            outside: Vec::new(),
            outdated: OutdatedRequests::default(),
            marks: None,
            traces: BTreeMap::new(),
            dry_runs: None,
            unpermitted: None,
            allowed: Vec::new(),
        }
    }

    /// Compares the folder with the server.
    pub(super) async fn make(
        project: &ProjectClient,
        layout: &FolderLayout,
        manifest: &Manifest,
        options: ComparisonArgs,
        allowed: &[String],
    ) -> Result<Self> {
        layout.note_unused_patterns(manifest);
        let schemas = schemas::compare(project, &layout.schemas).await?;
        let mut plan = Self { marks: Some(Vec::new()), ..Self::new(schemas) };
        plan.allowed.extend_from_slice(allowed);
        plan.allowed.extend(options.prune.allow_new_buckets.then(|| "new_buckets".to_owned()));
        let mut server = ServerReader::new(project);
        for environment in manifest.bases_first() {
            plan.add(&mut server, layout, manifest, environment, options).await?;
        }
        outside::report(project, &plan.outside).await?;
        plan.keep_pins_of_undone_keys();
        if !options.prune.allow_missing {
            require_evidence(&plan.configs, layout, manifest)?;
        }
        if plan.configs.iter().any(PlannedChange::is_layered) {
            // Sort by key, so that a config changes in all environments together. Changing it only in a base could
            // invalidate the document in an environment that inherits from that base.
            plan.configs.sort_by(|a, b| a.key.cmp(&b.key));
        }
        Ok(plan)
    }

    /// Lets a check pass the hazards that the user allows.
    pub(super) fn allowing<Response>(&self, call: Call<Response>) -> Call<Response> {
        call.query_if("allow", (!self.allowed.is_empty()).then(|| self.allowed.join(",")))
    }

    /// Adds the differences of an environment.
    async fn add(
        &mut self,
        server: &mut ServerReader<'_>,
        layout: &FolderLayout,
        manifest: &Manifest,
        environment: &str,
        options: ComparisonArgs,
    ) -> Result {
        let ComparisonArgs { prune: PruneArgs { prune, .. }, secrets, outside, seal } = options;
        let project = server.project();
        let settings = manifest.environments.get(environment).cloned().unwrap_or_default();
        let is_based = matches!(settings.base, BaseField::Named(_));

        let (found, marks) = marks::marked_configs(server, environment, is_based)
            .await
            .map_err(|failure| {
                if failure.status == exit::FORBIDDEN {
                    failure.during(format_args!("environment {environment}"))
                } else {
                    failure
                }
            })?
            .unzip();

        match &found {
            None => self.environments.push(EnvironmentDifference::new(environment, &settings)),
            // Reading an environment needs a separate permission. So read it only if there are settings to compare: a
            // base on the server, or any setting in the manifest.
            Some(found) if found.has_base || manifest.has_settings() => {
                let before =
                    project.environment(environment).request(operations::get_environment()).send().await?;
                if let Some(mut difference) = EnvironmentDifference::between(&before.json()?, &settings) {
                    difference.etag = server::entity_tag(&before);
                    self.environments.push(difference);
                }
            }
            Some(_) => {}
        }

        let configs = found.unwrap_or_default();
        self.trace(&configs);
        self.add_followers(environment, &configs, manifest)?;

        let mut reader = ConfigReader::new(project);
        reader.seals_suspects = seal;
        for schema in &self.schemas {
            reader.plan_schema(&schema.name, &schema.after);
        }
        // A key that the environment does not have yet may be inherited from a base that was read before.
        let config = |key: &str| -> Result<KeyTrace> {
            let known = configs.traces.get(key).or_else(|| self.traces.get(key));
            Ok(known.cloned().unwrap_or_default().bound(&manifest.binding(key)?))
        };
        let mut files = layout.read_layers(environment, &mut reader, config).await?;
        secrets.keep_present(&project.environment(environment), &mut files, &configs).await?;
        keep_kills(environment, &mut files, &configs);

        let (marks, pulled) = (marks.unwrap_or_default(), PulledVersions::read(&layout.root)?);
        let requested = marks.values().filter(|mark| prune && (mark.pending || !mark.proposed.is_empty()));
        let requested = requested.map(|mark| &mark.key);
        let keys: BTreeSet<&String> = files.keys().chain(configs.own.keys()).chain(requested).collect();
        for key in keys {
            let before = configs.own.get(key);
            let file = files.get(key);
            if file.is_none() && !prune {
                self.extra += 1;
                continue;
            }
            let stays = |stored| {
                keeps_layer(environment, key, stored)
                    || (configs.has_base && secrets.keeps_layer(&format!("{environment}/{key}"), stored))
            };
            if file.is_none() && before.is_some_and(stays) {
                continue;
            }

            let mark = marks.get(key);
            let marked = mark.and_then(|mark| mark.digest.as_deref());
            let mut sealed = configs.traces.get(key).map_or_default(|trace| trace.secrets.clone());
            sealed.extend(file.iter().flat_map(|file| file.content.secrets()).cloned());
            let stored = before.map(|before| marks::digest(&before.content, before.mode, &sealed));
            let digest = file.map(|file| marks::digest(&file.content, file.mode, &sealed));
            if let Some(mark) = mark {
                self.outdated.add(environment, mark, digest.as_deref());
            }

            let drift = FolderDrift::of(marked, stored.as_deref(), digest.as_deref());
            if drift != FolderDrift::None && !outside.overwrite && (before.is_some() || marked.is_some()) {
                self.outside.push(OutsideChange {
                    environment: environment.to_owned(),
                    key: key.clone(),
                    drift,
                    is_pulled: before.is_some_and(|before| pulled.has(environment, key, before.version)),
                });
                if drift == FolderDrift::Config {
                    continue;
                }
            }

            let schema = match file {
                Some(file) if file.mode != LayerModeBody::Hide => {
                    manifest.binding_over(key, configs.built_in.get(key))?
                }
                _ => BindingField::Missing,
            };
            let sealing = file.filter(|_| seal).and_then(|file| with_suspects_sealed(key, file));
            let file = sealing.as_ref().or(file);
            let change = match mark {
                Some(mark) if mark.pending => {
                    Some(PlannedChange::after_pending(environment, key, before, file, schema))
                }
                _ => PlannedChange::between(environment, key, before, file, schema),
            };

            let is_layered = is_based || configs.has_base;
            let needs_mark = digest.as_deref() != marked;
            if let Some(mut change) = change {
                change.needs_mark = needs_mark || sealing.is_some();
                self.configs.push(if is_layered { change.in_layers() } else { change });
            } else if needs_mark {
                let mark = FolderFileBody { environment: environment.to_owned(), key: key.clone(), digest };
                self.marks.get_or_insert_default().push(mark);
            }
        }
        Ok(())
    }

    /// An undo brings back documents that fit only their pinned schema, and those are left alone. The other layers of their
    /// keys then keep the pin too, until a file changes.
    fn keep_pins_of_undone_keys(&mut self) {
        let left_alone = self.outside.iter().filter(|change| change.drift == FolderDrift::Config);
        let mut keys: BTreeSet<_> = left_alone.map(|change| change.key.clone()).collect();
        for config in self.configs.iter().filter(|config| !config.only_lifts_pin()) {
            keys.remove(&config.key);
        }
        self.configs.retain(|config| !keys.contains(&config.key));
    }

    /// The number of configs that are left alone, because they were changed outside the folder.
    pub(super) fn left_alone(&self) -> usize {
        self.outside.iter().filter(|change| change.drift == FolderDrift::Config).count()
    }

    /// Whether the folder and the server agree.
    pub fn is_empty(&self) -> bool {
        self.changes_only_configs() && self.configs.is_empty()
    }

    pub(super) fn changes_only_configs(&self) -> bool {
        self.environments.is_empty() && self.schemas.is_empty()
    }
}
