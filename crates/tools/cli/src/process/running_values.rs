//! The values with which the command of `guardian run` runs. For an instance, also what the fleet learns about them.

use super::child::Child;
use super::followed_values::FollowedValues;
use super::health::HealthContext;
use super::run_args::RunArgs;
use super::spawn::Launch;
use crate::output::note;
use futures_util::FutureExt as _;
use futures_util::future::OptionFuture;
use guardian_client::SecretMask;
use guardian_toolkit::failure::Result;
use guardian_toolkit::follow::{HealthStep, Participant, Replica, ReplicaState, blamed_keys};
use guardian_toolkit::process::Variables;
use std::collections::BTreeMap;
use std::future::ready;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// The time from the start of a command to its first health check. Without `--health`, it then counts as ready.
const START_TIME: Duration = Duration::from_secs(1);
/// How long the checks of a command that has never been ready may fail.
const FIRST_START_LIMIT: Duration = Duration::from_mins(5);
/// After a restart, they may fail for this time, plus a multiple of the slowest start so far.
const RESTART_LIMIT_MIN: Duration = Duration::from_secs(10);
const RESTART_LIMIT_FACTOR: u32 = 3;

/// The newest values that can be used.
#[derive(Debug)]
pub struct RunningValues<'a> {
    args: &'a RunArgs,
    followed: FollowedValues,
    participant: Option<Participant>,
    /// The variables that the command has.
    variables: Variables,
    /// Those that it should have, and the replica from which they were chosen.
    wanted: Variables,
    chosen: Replica,
    /// Whether the configs have changed since that choice.
    has_changed: bool,
    /// The newest stable configs that can be used, and their variables.
    stable: (Arc<ReplicaState>, Variables),
    /// The keys that keep the newest stable configs from being used, with the reason.
    rejected: BTreeMap<String, String>,
    mask: Arc<SecretMask>,
    /// When the command was started, until it is ready.
    started_at: Option<Instant>,
    slowest_start: Option<Duration>,
}

/// What the supervisor must do next.
#[derive(Debug)]
pub enum RunStep {
    /// Call [`RunningValues::take`], and restart or signal the command if that returns true.
    Take,
    /// Call [`RunningValues::examine`].
    Health(HealthStep),
}

impl<'a> RunningValues<'a> {
    /// Fails if neither the stable configs nor their copy can be used.
    pub async fn new(mut followed: FollowedValues, args: &'a RunArgs) -> Result<Self> {
        let chosen = followed.replica();
        let mut state = chosen.stable().cloned().unwrap_or_default();
        if args.follows()
            && args.variables(&state).is_err()
            && let Some(copy) = followed.copy_in_place_of(&state).filter(|copy| args.variables(copy).is_ok())
        {
            note("starting with the last known good values");
            state = Arc::new(copy);
        }
        let variables = match args.variables(&state) {
            Ok(variables) => variables,
            Err(failure) => {
                if let Some(participant) = &followed.participant {
                    participant.cannot_start(failure.message()).await;
                }
                return Err(failure);
            }
        };

        for prefix in &args.prefixes {
            if !state.configs.keys().any(|key| key.starts_with(prefix)) {
                note(&format!("warning: there is no config with the prefix {prefix:?}"));
            }
        }

        let participant = followed.participant.take();
        if let Some(participant) = &participant {
            participant.reporter().measure_cpu(operating_system::cpu::of_descendants);
            participant.reporter().condition(|condition| {
                condition.has_check = args.health.is_some();
                condition.reloads_by_restart = true;
            });
        }

        Ok(Self {
            args,
            followed,
            participant,
            variables: variables.clone(),
            wanted: variables.clone(),
            chosen,
            has_changed: false,
            stable: (state, variables),
            rejected: BTreeMap::new(),
            mask: Arc::default(),
            started_at: None,
            slowest_start: None,
        })
    }

    /// Waits for the next step. Changes wait until `earliest`. The wait can be cancelled and repeated.
    pub async fn next(&mut self, earliest: Instant) -> RunStep {
        loop {
            let is_outdated = self.is_outdated();
            let turn = self.participant.as_ref().map(|participant| participant.restart_turn(&self.chosen));
            let health = self.participant.as_mut().map(|participant| participant.health_step(true));
            tokio::select! {
                biased;
                _ = OptionFuture::from(turn), if is_outdated => return RunStep::Take,
                () = self.followed.changed(), if !self.has_changed => self.has_changed = true,
                () = sleep_until(earliest), if self.has_changed => {
                    self.choose();
                    if !self.is_outdated() {
                        return RunStep::Take;
                    }
                }
                Some(step) = OptionFuture::from(health) => return RunStep::Health(step),
            }
        }
    }

    /// Makes the chosen values those of the command. Returns whether they differ from its previous ones.
    pub async fn take(&mut self) -> bool {
        let differs = self.is_outdated();
        self.hand_over(differs).await;
        differs
    }

    /// Starts the command with the newest values. If that fails with candidates, rejects them and tries without.
    pub async fn start(&mut self) -> Result<Child> {
        loop {
            self.choose();
            self.hand_over(true).await;
            let started = Child::start(Launch {
                words: &self.args.command,
                variables: self.variables.iter().collect(),
                input: None,
                output: None,
                options: self.args.options,
            });
            let started = started.map(|child| child.stopped_by(self.args.stop_signal));

            let Some(participant) = &mut self.participant else { return started };
            match started {
                Ok(mut child) => {
                    self.started_at = Some(Instant::now());
                    participant.check_at(Instant::now() + START_TIME);
                    child.reporter = Some(participant.reporter().clone());
                    return Ok(child);
                }
                Err(failure) => {
                    let reason = self.mask.apply(failure.message());
                    if self.chosen.running().is_empty() {
                        self.fail(reason).await;
                        return Err(failure);
                    }
                    participant.reject(&self.chosen.running(), &reason);
                }
            }
        }
    }

    /// Begins a health check, or reports its result.
    pub fn examine(&mut self, step: HealthStep, child: &mut Child) {
        let Some(participant) = &mut self.participant else { return };
        match step {
            HealthStep::Due => {
                let context = HealthContext {
                    variables: &self.variables,
                    options: self.args.options,
                    mask: &self.mask,
                };
                let check = self.args.health.as_ref().map(|health| health.check(child, context));
                participant.begin_check(check.unwrap_or_else(|| ready(Ok(())).boxed()));
            }
            HealthStep::Ended { began, result } => {
                let took = self.started_at.take_if(|_| result.is_ok()).map(|at| at.elapsed());
                self.slowest_start = self.slowest_start.max(took);
                if result.is_ok() {
                    self.followed.prove(participant.taken());
                }
                participant.conclude(began, result);
                participant.processed(self.rejected.clone());
            }
        }
    }

    /// Handles an exit that nobody asked for. Returns whether there are other values to start with: the command had a
    /// candidate, which is now rejected, or it was waiting for its turn to restart.
    pub fn survives_exit(&mut self, status: u8) -> bool {
        let Some(participant) = &mut self.participant else { return false };
        if participant.taken().running().is_empty() {
            return status != 0 && self.is_outdated();
        }
        participant.exited(exit_reason(status));
        true
    }

    /// Reports that the command has failed on stable values. No goodbye must follow, so that the instance stays in the
    /// fleet, and can get the fix.
    pub async fn crash(&mut self, status: u8) {
        self.fail(format!("{} on stable values", exit_reason(status))).await;
    }

    pub async fn goodbye(&self) {
        if let Some(participant) = &self.participant {
            participant.reporter().goodbye().await;
        }
    }

    async fn fail(&mut self, reason: String) {
        let Some(participant) = &mut self.participant else { return };
        participant.exited(reason.clone());
        participant.processed(self.rejected.clone());
        participant.reporter().crash(&reason).await;
    }

    fn is_outdated(&self) -> bool {
        !self.wanted.iter().eq(self.variables.iter())
    }

    /// Chooses the newest values that can be used.
    fn choose(&mut self) {
        self.has_changed = false;
        let state = self.followed.replica().stable().cloned().unwrap_or_default();
        match self.args.variables(&state) {
            Ok(variables) => {
                self.stable = (state, variables);
                self.rejected.clear();
            }
            Err(failure) => {
                self.rejected = blamed_keys(&state.configs, &self.stable.0.configs, failure.message());
                note(&failure.during("the new values are not used").to_string());
            }
        }
        self.wanted = loop {
            self.chosen = self.followed.replica();
            let state = self.chosen.state.as_ref().filter(|_| !self.chosen.running().is_empty());
            let Some((state, participant)) = state.zip(self.participant.as_ref()) else {
                break self.stable.1.clone();
            };
            match self.args.variables(state) {
                Ok(variables) => break variables,
                Err(failure) => participant.reject(&self.chosen.running(), failure.message()),
            }
        };
    }

    async fn hand_over(&mut self, restarts: bool) {
        self.variables.clone_from(&self.wanted);
        let Some(participant) = &mut self.participant else { return };
        if restarts {
            let states = self.chosen.state.iter().chain([&self.stable.0]);
            let configs = states.flat_map(|state| &state.configs);
            Arc::make_mut(&mut self.mask)
                .learn_all(configs.map(|(key, config)| (key.as_str(), &config.content)));
            let limit = self
                .slowest_start
                .map(|took| RESTART_LIMIT_MIN + took.min(FIRST_START_LIMIT) * RESTART_LIMIT_FACTOR);
            participant.starting(limit.unwrap_or(FIRST_START_LIMIT));
        }
        participant.take(self.chosen.clone(), restarts).await;
        participant.processed(self.rejected.clone());
    }
}

fn exit_reason(status: u8) -> String {
    format!("the command exited with status {status}")
}
