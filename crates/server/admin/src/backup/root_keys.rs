//! The root keys that the secret values of a backup need.

use crate::terminal;
use adapter_security::{NodeKeyring, RootKeySources};
use anyhow::ensure;
use application::BackupCheck;
use application::ports::RootKeys as _;
use domain::{ProjectSeed, State};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of projects that a line names.
const PROJECTS_SHOWN: usize = 10;

/// The root keys with which a backup is read.
#[derive(Debug)]
pub(crate) struct BackupRootKeys {
    pub(crate) sources: Option<RootKeySources>,
    /// Whether a missing key is an error. Otherwise the documents that need it are not checked.
    pub(crate) are_required: bool,
    /// Whether a missing key that no config needs is only a warning.
    pub(crate) may_follow_later: bool,
}

impl BackupRootKeys {
    /// Unwraps the seeds of a backup for its check.
    pub(crate) async fn unlock(self, check: BackupCheck, state: &State) -> anyhow::Result<BackupCheck> {
        let check = if self.are_required { check } else { check.allowing_missing_keys() };
        let seeds: Vec<&ProjectSeed> = state.seeds().collect();
        let Some(sources) = self.sources.filter(|_| !seeds.is_empty()) else { return Ok(check) };
        let folder = sources.folder.clone();
        let keyring = Arc::new(NodeKeyring::new(sources, None));
        keyring.follow(&seeds).await;
        let fault = |row: &ProjectSeed| keyring.state(row).fault().map(ToString::to_string);
        // A webhook gives its project a seed too. Restored webhooks are disabled, so their key can follow later.
        let may_follow = |row: &ProjectSeed| self.may_follow_later && !has_secret_configs(state, row);
        for line in grouped(state, |row| fault(row).filter(|_| may_follow(row))) {
            terminal::print_error(format_args!(
                "warning: {line}. No config needs it now, but webhooks, new secrets and earlier ones do"
            ));
        }
        let faults = grouped(state, |row| fault(row).filter(|_| !may_follow(row)));
        ensure!(
            faults.is_empty() || !self.are_required,
            "the secret values of the backup cannot be opened:\n  {}\nKey files belong in {}, as root-N.key. If a key is \
             lost for good, guardian restore --without-root-key restores everything else",
            [faults, keyring.names().faults].concat().join("\n  "),
            folder.display()
        );
        Ok(check.with_keyring(keyring))
    }
}

fn has_secret_configs(state: &State, seed: &ProjectSeed) -> bool {
    state.environments(&seed.project).any(|environment| state.marked_in(&environment.id).next().is_some())
}

/// One line for each root key that the state needs.
pub(crate) fn needed(state: &State) -> Vec<String> {
    grouped(state, |row| Some(format!("Its secret values need the root key {}", row.seed.root_key)))
}

/// Each distinct text about a seed, with the projects that it concerns.
fn grouped(state: &State, text: impl Fn(&ProjectSeed) -> Option<String>) -> Vec<String> {
    let mut groups = BTreeMap::<String, Vec<&str>>::new();
    for row in state.seeds() {
        if let Some(text) = text(row) {
            groups.entry(text).or_default().push(row.project.as_str());
        }
    }
    let line = |(text, projects): (String, Vec<&str>)| {
        let (shown, rest) = projects.split_at(projects.len().min(PROJECTS_SHOWN));
        let more = if rest.is_empty() { String::new() } else { format!(" and {} more", rest.len()) };
        format!("{text} (projects: {}{more})", shown.join(", "))
    };
    groups.into_iter().map(line).collect()
}
