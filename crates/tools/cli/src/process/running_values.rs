//! The values with which the command of `guardian run` runs. For an instance, also what the fleet learns about them.

use super::child::Child;
use super::followed_values::FollowedValues;
use super::run_args::RunArgs;
use super::spawn::Launch;
use crate::output::note;
use guardian_toolkit::failure::Result;
use guardian_toolkit::follow::{Replica, ReplicaState, blamed_keys};
use guardian_toolkit::process::Variables;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// A command counts as working once it has run for this time.
const START_TIME: Duration = Duration::from_secs(1);
/// Interval at which the revision in the reports is raised while nothing changes.
const ADVANCE_PAUSE: Duration = Duration::from_secs(5);

/// The newest values that can be used.
#[derive(Debug)]
pub struct RunningValues<'a> {
    args: &'a RunArgs,
    followed: FollowedValues,
    variables: Variables,
    /// The replica from which `variables` were chosen.
    chosen: Replica,
    /// The newest stable configs that can be used, and their variables.
    stable: (Arc<ReplicaState>, Variables),
    /// The keys that keep the newest stable configs from being used, with the reason.
    rejected: BTreeMap<String, String>,
    /// The stable configs with which the command has worked last.
    confirmed: Arc<ReplicaState>,
    started_at: Instant,
    confirmation_at: Instant,
}

impl<'a> RunningValues<'a> {
    /// Fails if the stable configs cannot be used.
    pub fn new(followed: FollowedValues, args: &'a RunArgs) -> Result<Self> {
        let chosen = followed.replica();
        let state = chosen.stable().cloned().unwrap_or_default();
        let variables = args.variables(&state)?;
        for prefix in &args.prefixes {
            if !state.configs.keys().any(|key| key.starts_with(prefix)) {
                note(&format!("warning: there is no config with the prefix {prefix:?}"));
            }
        }
        let mut values = Self {
            args,
            followed,
            variables: variables.clone(),
            chosen,
            stable: (state, variables),
            rejected: BTreeMap::new(),
            confirmed: Arc::default(),
            started_at: Instant::now(),
            confirmation_at: Instant::now(),
        };
        if values.followed.participant.is_some() {
            values.update();
        }
        Ok(values)
    }

    /// Waits for a change of the configs.
    pub async fn changed(&mut self) {
        self.followed.changed().await;
    }

    /// Chooses the newest values that can be used. Returns whether they differ from the previous ones.
    pub fn update(&mut self) -> bool {
        let state = self.followed.replica().stable().cloned().unwrap_or_default();
        match self.args.variables(&state) {
            Ok(variables) => (self.stable, self.rejected) = ((state, variables), BTreeMap::new()),
            Err(failure) => {
                self.rejected = blamed_keys(&state.configs, &self.stable.0.configs, failure.message());
                note(&failure.during("the new values are not used").to_string());
            }
        }
        let variables = loop {
            self.chosen = self.followed.replica();
            let Some(state) = self.chosen.state.as_ref().filter(|_| !self.chosen.running().is_empty()) else {
                break self.stable.1.clone();
            };
            match self.args.variables(state) {
                Ok(variables) => break variables,
                Err(failure) => self.reject(failure.message()),
            }
        };
        if let Some(participant) = &self.followed.participant {
            participant.report();
        }
        self.confirmation_at = self.started_at + START_TIME;
        let differs = !variables.iter().eq(self.variables.iter());
        self.variables = variables;
        differs
    }

    /// Starts the command. If that fails with candidates, rejects them and tries without.
    pub fn start(&mut self) -> Result<Child> {
        loop {
            let (words, variables) = (&self.args.command, self.variables.iter().collect());
            let started = Child::start(Launch { words, variables, input: None, options: self.args.options });
            self.started_at = Instant::now();
            self.confirmation_at = self.started_at + START_TIME;
            match started {
                Err(failure) if !self.chosen.running().is_empty() => self.reject(failure.message()),
                started => return started,
            }
            self.update();
        }
    }

    /// For an instance: when [`Self::confirm`] must be called, if the command still runs.
    pub fn confirmation_at(&self) -> Option<Instant> {
        self.followed.participant.as_ref().map(|_| self.confirmation_at)
    }

    /// Reports that the command works with its values.
    pub fn confirm(&mut self) {
        let newest = self.followed.replica();
        if newest.generation() == self.chosen.generation() {
            self.chosen = newest;
        }
        if let Some(participant) = &mut self.followed.participant {
            participant.processed(&self.chosen, self.rejected.clone());
            participant.accept(&self.chosen.running());
        }
        (self.confirmed, self.confirmation_at) = (self.stable.0.clone(), Instant::now() + ADVANCE_PAUSE);
    }

    /// Rejects the candidates of a command that has exited. Returns whether it had any.
    pub fn reject_candidates(&self, status: u8) -> bool {
        self.reject(&exit_reason(status));
        !self.chosen.running().is_empty()
    }

    /// Leaves the fleet. After a `failure`, the exit status of the command, it says no goodbye, so the instance counts
    /// as restarted or lost.
    pub async fn end(&mut self, failure: Option<u8>) {
        let Some(participant) = &mut self.followed.participant else { return };
        let Some(status) = failure else { return participant.reporter().goodbye().await };
        note(&format!("{} on stable values", exit_reason(status)));
        let (wanted, confirmed) = (&self.stable.0.configs, &self.confirmed.configs);
        if !confirmed.is_empty() && wanted != confirmed {
            participant.processed(&self.chosen, blamed_keys(wanted, confirmed, &exit_reason(status)));
        }
        participant.reporter().flush().await;
    }

    fn reject(&self, reason: &str) {
        if let Some(participant) = &self.followed.participant {
            participant.reject(&self.chosen.running(), reason);
        }
    }
}

fn exit_reason(status: u8) -> String {
    format!("the command exited with status {status}")
}
