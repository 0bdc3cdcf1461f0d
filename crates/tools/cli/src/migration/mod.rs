//! `guardian import --from`: copies the configs of another system into a project. The plan lists every name that had to
//! be changed to become a valid config key. An interrupted import can be repeated; the second run makes only the
//! remaining changes.

pub mod ciphers;
mod consul;
mod declared_texts;
mod directory;
mod etcd;
mod findings;
mod flagd;
mod key_value;
mod names;
mod options;
mod plan;
mod spring;
mod walk;

use crate::built_in;
use crate::change::ReviewArgs;
use crate::config_reader::ConfigReader;
use crate::folder::server::KeyTrace;
use crate::folder::{DocumentFile, PlanSubmission};
use crate::invocation::Invocation;
use crate::output::{inert, note};
use crate::prompt::confirm;
use crate::secret::{SuspectReport, suspect};
use findings::ForeignConfig;
use flagd::NEW_BUCKETS;
use guardian_client::api::LayerModeBody;
use guardian_toolkit::failure::{Failure, Result};
use names::Names;
use plan::Layers;
use std::path::PathBuf;

pub use options::{MigrationOptions, System};

/// An import from another system.
#[derive(Debug)]
pub struct Migration {
    pub system: System,
    /// A file, a folder or a URL.
    pub source: PathBuf,
    /// Only names with this prefix are imported. The config keys omit the prefix.
    pub prefix: String,
    pub options: MigrationOptions,
    /// Whether to show only the plan.
    pub dry_run: bool,
    /// Whether to skip the confirmation.
    pub yes: bool,
    /// Whether to store the values that look like passwords as secrets.
    pub seal: bool,
}

impl Migration {
    /// Shows the plan, asks for confirmation, and makes the changes. Checks every document before the first change.
    pub async fn run(&self, invocation: &Invocation, message: Option<&str>, review: &ReviewArgs) -> Result {
        let Self { source, prefix, options, .. } = self;
        options.check(self.system)?;
        let project = invocation.project()?;
        let base = invocation.target.environment_name();

        let findings = match self.system {
            System::Etcd => etcd::read(source, prefix, options.binary).await?,
            System::Consul => consul::read(source, prefix, options.binary)?,
            System::Dir => directory::read(source, prefix, options)?,
            System::Flagd => flagd::read(source, prefix)?,
            System::Spring => spring::read(source, prefix, base, options)?,
        };
        findings.report()?;
        if findings.configs.is_empty() {
            return Err(Failure::usage(format!("there is no config with the prefix {prefix:?}")));
        }

        let mut names = Names::default();
        let mut layers = Layers::default();
        if self.system == System::Flagd {
            layers.schema = built_in::flag_binding(&project).await?;
        }
        for environment in findings.environments {
            layers.profiles.entry(environment).or_default();
        }

        let mut reader = ConfigReader::new(&project);
        for ForeignConfig { name, environment, content, empty_file } in findings.configs {
            let place = environment.as_deref().unwrap_or(base);
            let is_word = |character: Option<char>| character.is_some_and(char::is_alphanumeric);
            if is_word(prefix.chars().next_back()) && is_word(name[prefix.len()..].chars().next()) {
                note(&format!("warning: the prefix {prefix:?} ends inside a word of {}", inert(&name)));
            }

            let key = names.key(place, &name, &name[prefix.len()..])?;
            if self.system == System::Flagd
                && key != name
                && !review.allow.iter().any(|hazard| hazard == NEW_BUCKETS)
            {
                flagd::require_same_users(&name, &key, &content)?;
            }
            layers.empty_files.extend(empty_file.map(|file| ((place.to_owned(), key.clone()), file)));

            let suspects = if self.seal { suspect::find(&key, &content) } else { Vec::new() };
            let mut secrets = suspect::sealable(&suspects);
            // The schema of the config gives the types that the file leaves open.
            let content = match findings.unsettled.get(&name) {
                Some(file) => {
                    let mut config = KeyTrace::for_file(file, &project.environment(place), &key).await?;
                    config.secrets.extend(secrets.iter().cloned());
                    reader.document(file, &config).await?
                }
                None => content,
            };
            secrets.extend_from_slice(content.secrets());
            let content = content.with_secrets(secrets);

            let is_text = findings.texts.contains(&name);
            let file =
                DocumentFile { path: PathBuf::from(name), content, mode: LayerModeBody::Replace, is_text };
            let documents = match environment {
                Some(profile) => layers.profiles.entry(profile).or_default(),
                None => &mut layers.common,
            };
            documents.insert(key, file);
        }

        let mut plan = layers.plan(&project, base).await?;
        plan.allowed.clone_from(&review.allow);
        let yes = self.yes || review.only_proposes();
        plan.find_secrets(&project, self.dry_run || !yes).await?;
        plan.check(&project).await?;

        let shows_plan = self.dry_run || !yes || plan.is_empty();
        names.print(if shows_plan { "" } else { prefix });
        if shows_plan {
            plan.print(invocation)?;
        }
        plan.report_secrets(invocation, &project, SuspectReport::IMPORT);
        if !self.dry_run {
            plan.report_unpermitted();
        }

        if self.dry_run || plan.is_empty() {
            return Ok(());
        }
        confirm(&format!("Import this into the project {}?", project.name()), yes)?;
        plan.apply(
            PlanSubmission {
                invocation,
                project: &project,
                message,
                review: review.clone(),
                has_proposed: false,
            },
            "Imported",
        )
        .await
    }
}
