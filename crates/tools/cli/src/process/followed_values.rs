//! Follows the configs of `guardian run`, with a copy on disk for starting when no node can be reached.

use super::offline_values::offline_state;
use super::run_args::RunArgs;
use crate::invocation::Invocation;
use crate::output::note;
use guardian_client::FLAG_SCHEMA;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::secrets::{first_withheld, has_secrets, not_stored, refill, withhold};
use guardian_toolkit::follow::{
    ClusterAcceptance, ClusterUpstream, ConfigsByKey, Follower, Participant, Pattern, Replica, ReplicaState,
    StateFolder, Upstream as _, log_outages, log_retention, selection,
};
use guardian_toolkit::program::ProgramWork;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;

/// How often the copy's modification time is updated if the configs do not change. That time records when a server last
/// confirmed the configs.
const CONFIRM: Duration = Duration::from_secs(30);
/// Without `--health`, nothing says when a command has started. Its log or its metrics may be silent this much longer.
const UNCHECKED_START_TIME: Duration = Duration::from_mins(1);

/// The configs of a command. Dropping this ends the updates.
#[derive(Debug)]
pub struct FollowedValues {
    replica: watch::Receiver<Replica>,
    /// Present if the command reports.
    pub participant: Option<Participant>,
    /// The copy that was on disk at the start.
    earlier: Option<Arc<ReplicaState>>,
    /// For an instance: the stable configs with which the command was ready last, or else those of the copy.
    proven: watch::Sender<Option<Arc<ReplicaState>>>,
    _tasks: JoinSet<()>,
}

impl FollowedValues {
    /// Reads the configs. During an outage, uses the stale configs of a node or the copy in `--state-dir`.
    pub async fn open(invocation: &Invocation, args: &RunArgs) -> Result<Self> {
        if let Some(state) = offline_state(invocation, args).await? {
            let replica = watch::channel(Replica::from_copy(state, Duration::ZERO)).1;
            let proven = watch::Sender::new(None);
            return Ok(Self { replica, participant: None, earlier: None, proven, _tasks: JoinSet::new() });
        }

        let keys = args.keys.iter().cloned().map(Pattern::Key);
        let patterns: Vec<Pattern> = keys.chain(args.prefixes.iter().cloned().map(Pattern::Prefix)).collect();
        let instance = args.instance(&invocation.target)?;
        let work = args.work_source()?.map(ProgramWork::new);
        let environment = invocation.environment()?;
        let name = environment.name().to_owned();

        let file = format!("values.{}.{}", environment.project(), environment.name());
        let folder = args.state_dir.as_deref().map(open).transpose()?;
        let copy = folder.as_ref().and_then(|folder| {
            folder.read::<(Vec<String>, ReplicaState)>(&file).unwrap_or_else(|error| {
                note(&format!("the last known good values are not used: {error}"));
                None
            })
        });
        // Use the copy only if it has the same keys and prefixes: another command may have written it.
        let names: Vec<String> = patterns.iter().map(ToString::to_string).collect();
        let copy = copy.filter(|((copied, _), _)| *copied == names).map(|((_, state), age)| (state, age));
        let replica = copy.map_or_default(|(state, age)| Replica::from_copy(state, age));
        let earlier = replica.stable().cloned();
        let proven = watch::Sender::new(earlier.clone().filter(|_| instance.is_some()));
        let (replica, mut receiver) = watch::channel(replica);

        let upstream = ClusterUpstream { environment, selection: selection(&patterns)?, instance };
        let mut participant =
            upstream.reporter()?.map(|reporter| Participant::new(replica.clone(), Arc::new(reporter)));
        let mut tasks = JoinSet::new();
        if let Some((participant, work)) = participant.as_mut().zip(work) {
            let start_time = if args.health.is_some() { Duration::ZERO } else { UNCHECKED_START_TIME };
            participant.count_work(work.clone(), start_time);
            tasks.spawn(work.run());
        }
        let acceptance = Arc::new(ClusterAcceptance::of(args.accept_cluster.clone()));
        tasks.spawn(Follower { upstream, protected: Vec::new(), replica, acceptance }.run());

        let answered = receiver.wait_for(Replica::is_answered).await;
        // An error is not expected: the follower keeps the channel open while its task exists.
        let replica = answered.map_err(|error| Failure::usage(error.to_string()))?.clone();
        if let (false, Some(trouble)) = (replica.is_from_node(), &replica.trouble) {
            let Some(age) = replica.age() else { return Err(trouble.as_ref().clone()) };
            if let Some(key) = replica.state.as_ref().and_then(|state| first_withheld(&state.configs)) {
                return Err(trouble
                    .as_ref()
                    .clone()
                    .detail(format!("{}; see --store-secrets", not_stored(key))));
            }
            note(&format!("{}; using the values from {} s ago", trouble.message(), age.as_secs()));
        }
        if let Some(trouble) = replica.trouble.as_ref().filter(|_| replica.is_stale()) {
            note(&format!("the environment {name} cannot be followed: {}", trouble.message()));
        }
        if let Some(state) = replica.stable().filter(|_| replica.is_from_node()) {
            state.require_readable()?;
        }

        if let Some(folder) = folder {
            let mut copy = ValuesCopy {
                folder,
                file,
                names,
                args: args.clone(),
                written: None,
                proven: proven.subscribe(),
            };
            // Write the copy now, because the command may exit before anything changes.
            copy.update(&replica);
            tasks.spawn(save(copy, receiver.clone()));
        }

        let retention = log_retention(name.clone(), receiver.clone(), "restart guardian run with".to_owned());
        if args.follows() {
            tasks.spawn(retention);
            tasks.spawn(log_outages(name, receiver.clone()));
        }
        Ok(Self { replica: receiver, participant, earlier, proven, _tasks: tasks })
    }

    /// The newest configs.
    pub fn replica(&self) -> Replica {
        self.replica.borrow().clone()
    }

    /// The copy from disk, unless it would bring back a deleted config, an old secret value or an old flag.
    pub fn copy_in_place_of(&self, stable: &ReplicaState) -> Option<ReplicaState> {
        let mut copy = self.earlier.as_deref()?.clone();
        refill(&mut copy.configs, &stable.configs);
        let is_harmless = copy.configs.iter().all(|(key, old)| {
            let Some(new) = stable.configs.get(key) else { return false };
            let is_flag = new.meta.schema.as_ref().is_some_and(|schema| schema.name == FLAG_SCHEMA);
            old == new || !(is_flag || has_secrets(old) || has_secrets(new))
        });
        is_harmless.then_some(copy)
    }

    /// Lets the copy have the stable configs with which the command is ready. A change under a candidate is not proven.
    pub fn prove(&self, taken: &Replica) {
        let Some(stable) = taken.stable() else { return };
        self.proven.send_if_modified(|proven| {
            if let Some(known) = proven {
                let hiding = taken.running_for(|key| known.configs.get(key) != stable.configs.get(key));
                if known.configs == stable.configs || !hiding.is_empty() {
                    return false;
                }
            }
            *proven = Some(stable.clone());
            true
        });
    }

    /// Waits for a change.
    pub async fn changed(&mut self) {
        if self.replica.changed().await.is_err() {
            // Nothing follows the configs of a folder or a file.
            std::future::pending::<()>().await;
        }
    }
}

fn open(path: &Path) -> Result<StateFolder> {
    let failed = |error| Failure::usage(format!("the folder {} cannot be used: {error}", path.display()));
    StateFolder::open(path).map_err(failed)
}

/// The copy of the stable configs on disk.
#[derive(Debug)]
struct ValuesCopy {
    folder: StateFolder,
    /// The name of the copy in the folder. Each environment has its own.
    file: String,
    /// The selected keys and prefixes.
    names: Vec<String>,
    args: RunArgs,
    written: Option<ConfigsByKey>,
    proven: watch::Receiver<Option<Arc<ReplicaState>>>,
}

impl ValuesCopy {
    /// Stores the age of the configs, and also the configs if they have changed. The previous copy stays after an
    /// error, if the new configs cannot become variables, and until the command of an instance is ready with them.
    fn update(&mut self, replica: &Replica) {
        let Some(state) = replica.stable().filter(|_| replica.is_confirmed()) else { return };
        let is_proven = self.proven.borrow().as_ref().is_none_or(|proven| proven.configs == state.configs);
        if !is_proven || self.args.variables(state).is_err() {
            return;
        }
        let age = replica.age().unwrap_or_default();
        let result = if self.written.as_ref() == Some(&state.configs) {
            self.folder.set_age(&self.file, age)
        } else {
            let mut stored = ReplicaState::clone(state);
            if !self.args.store_secrets {
                withhold(&mut stored.configs);
            }
            let is_partial = first_withheld(&stored.configs).is_some();
            self.folder.write_configs(&self.file, &(&self.names, stored), age, is_partial)
        };
        self.written = result.is_ok().then(|| state.configs.clone());
        if let Err(error) = result {
            note(&format!("the last known good values cannot be stored: {error}"));
        }
    }
}

/// Updates the copy until the follower ends.
async fn save(mut copy: ValuesCopy, mut replica: watch::Receiver<Replica>) {
    loop {
        let changed = tokio::select! {
            changed = replica.changed() => changed,
            changed = copy.proven.changed() => changed,
            () = sleep(CONFIRM) => Ok(()),
        };
        if changed.is_err() {
            return;
        }
        let now = replica.borrow_and_update().clone();
        copy.update(&now);
    }
}
