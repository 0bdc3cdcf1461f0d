//! The core of the agent: follows environments and updates targets. Network access and processes are injected.

use super::accept::request_file;
use super::board::Board;
use super::config_map::{ConfigMapKeeper, ConfigMapTarget, JudgedConfigMaps};
use super::instance::InstancePlan;
use super::judge::CandidateJudge;
use super::keep::{Keeper, KeptTarget};
use super::last_known_good::{LastKnownGood, Saver};
use super::plan::{AgentPlan, SecretHandling};
use super::processes::Processes;
use super::reload::{Reload, Reloader};
use super::reload_marks::{self, ReloadMark};
use super::target::AgentTarget;
use futures_util::future::{join, join_all};
use guardian_client::{InstanceReporter, Selection};
use guardian_toolkit::failure::Result;
use guardian_toolkit::follow::{
    ClusterAcceptance, Follower, Participant, Pattern, Replica, StateFolder, Upstream, log_outages,
    log_retention, selection,
};
use guardian_toolkit::output::note;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

/// Timeout for saving the last known good state at shutdown.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);
/// Timeout for taking candidates back at shutdown, and the interval at which the targets are looked at meanwhile.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(5);
const LEAVE_PAUSE: Duration = Duration::from_millis(20);

/// A running agent. Dropping it ends the agent.
#[derive(Debug)]
pub struct RunningAgent {
    /// The environments by name.
    pub followed: BTreeMap<String, FollowedEnvironment>,
    /// The state of the targets, in the order of the plan.
    pub board: Arc<Board>,
    pub reloaders: Vec<Arc<Reloader>>,
    tasks: JoinSet<()>,
    savers: JoinSet<()>,
    /// Tells the saver tasks to write the last known good state one final time.
    closing: watch::Sender<bool>,
    /// Tells the keepers to render and compare their targets again.
    refresh: watch::Sender<()>,
    /// For an instance: the replica and the reporter of each environment.
    reporters: Vec<(watch::Sender<Replica>, Arc<InstanceReporter>)>,
}

#[derive(Clone, Debug)]
pub struct FollowedEnvironment {
    pub name: String,
    /// The followed configs.
    pub patterns: Vec<Pattern>,
    /// The targets, as indices on the board.
    pub targets: Vec<usize>,
    /// The targets that may be held back together, with their indices.
    pub all_or_nothing: Vec<(usize, Arc<AgentTarget>)>,
    pub replica: watch::Receiver<Replica>,
}

/// The data needed to start following an environment.
struct Start {
    name: String,
    /// The targets with their indices.
    targets: Vec<(usize, Arc<AgentTarget>)>,
    config_maps: Vec<(usize, Arc<ConfigMapTarget>)>,
    copy: Option<(LastKnownGood, Duration)>,
}

/// The configs that the agent needs of an environment.
struct NeededConfigs {
    followed: Vec<Pattern>,
    /// Those that are written to files or config maps, and not only served.
    written: Vec<Pattern>,
    /// Those whose last config is kept if the server deletes it.
    protected: Vec<Pattern>,
}

impl Start {
    fn needed_configs(&self, plan: &AgentPlan) -> NeededConfigs {
        // Each pattern comes with its setting `allow_empty`.
        let of_files = self.targets.iter().flat_map(|(_, target)| {
            target.patterns.iter().map(|pattern| (pattern.clone(), target.allow_empty))
        });
        let served = plan.served.iter().filter(|_| self.name == plan.environment);
        let served = served.map(|pattern| (pattern.clone(), plan.allow_empty));
        let of_maps = self.config_maps.iter().map(|(_, target)| (target.pattern(), target.allow_empty));

        let all = of_files.clone().chain(served).chain(of_maps.clone());
        NeededConfigs {
            followed: all.clone().map(|(pattern, _)| pattern).collect(),
            written: of_files.chain(of_maps).map(|(pattern, _)| pattern).collect(),
            protected: all.filter(|(_, allow_empty)| !allow_empty).map(|(pattern, _)| pattern).collect(),
        }
    }
}

/// What the keepers of one environment share.
struct KeeperParts<'a> {
    plan: &'a AgentPlan,
    folder: &'a Arc<StateFolder>,
    processes: &'a Arc<dyn Processes>,
    /// The replica that the follower updates, and that takes the verdicts about candidates.
    replica: &'a watch::Sender<Replica>,
    /// The replica that the targets get.
    released: &'a watch::Sender<Replica>,
}

impl RunningAgent {
    /// Starts an agent. `upstream` creates the source of events for an environment.
    pub fn start<U: Upstream + 'static>(
        plan: &AgentPlan,
        folder: &Arc<StateFolder>,
        processes: &Arc<dyn Processes>,
        upstream: impl Fn(&str, Selection) -> Result<U>,
    ) -> Result<Self> {
        let starts = starts(plan, folder);
        let mut applied = BTreeMap::new();
        for Start { targets, copy, .. } in &starts {
            let Some((copy, _)) = copy else { continue };
            applied
                .extend(targets.iter().filter_map(|(index, target)| Some((*index, copy.applied(target)?))));
        }

        let entries = plan.targets.iter().enumerate();
        let entries =
            entries.map(|(index, target)| (target.path.display().to_string(), applied.remove(&index)));
        let board =
            Arc::new(Board::new(entries.chain(plan.config_maps.iter().map(|target| (target.path(), None)))));

        let reloaders = reloaders(plan, folder);
        let mut agent = Self {
            followed: BTreeMap::new(),
            board,
            reloaders: reloaders.iter().map(|(reloader, _)| reloader.clone()).collect(),
            tasks: JoinSet::new(),
            savers: JoinSet::new(),
            closing: watch::Sender::new(false),
            refresh: watch::Sender::new(()),
            reporters: Vec::new(),
        };

        for start in starts {
            agent.follow(plan, start, folder, processes, &upstream)?;
        }

        // The reloaders start last, because each needs the replicas of its targets.
        for (reloader, targets) in reloaders {
            let processes = processes.clone();
            let board = agent.board.clone();
            let with_configs = |target: usize| {
                let own = agent.followed.values().find(|followed| followed.targets.contains(&target))?;
                Some((target, own.replica.clone()))
            };
            let targets: Vec<_> = targets.into_iter().filter_map(with_configs).collect();
            agent.tasks.spawn(async move { reloader.run(processes.as_ref(), &board, &targets).await });
        }
        Ok(agent)
    }

    /// Starts the tasks of one environment.
    fn follow<U: Upstream + 'static>(
        &mut self,
        plan: &AgentPlan,
        start: Start,
        folder: &Arc<StateFolder>,
        processes: &Arc<dyn Processes>,
        upstream: impl Fn(&str, Selection) -> Result<U>,
    ) -> Result {
        let NeededConfigs { followed: patterns, written, protected } = start.needed_configs(plan);
        let Start { name, targets, config_maps, copy } = start;

        let replica =
            copy.map(|(copy, age)| Replica::from_copy(copy.state, age).with_rejections(copy.rejections));
        let (replica, receiver) = watch::channel(replica.unwrap_or_default());
        let upstream = upstream(&name, selection(&patterns)?)?;
        self.tasks.spawn(log_outages(name.clone(), receiver.clone()));
        self.tasks.spawn(log_retention(name.clone(), receiver.clone(), plan.accept_step.clone()));

        let reporting = plan.instance.clone().zip(upstream.reporter()?.map(Arc::new));
        // The targets of an instance follow a second replica, so that its judge decides when they get a change.
        let released =
            if reporting.is_some() { watch::Sender::new(receiver.borrow().clone()) } else { replica.clone() };

        let parts = KeeperParts { plan, folder, processes, replica: &replica, released: &released };
        let reloaders = self.keep_files(&parts, &targets);
        let indices = targets
            .iter()
            .map(|(index, _)| *index)
            .chain(config_maps.iter().map(|(index, _)| *index))
            .collect();
        let instance = reporting.as_ref().map(|(instance, _)| instance);
        let judged = self.keep_config_maps(&parts, config_maps, instance);

        let stores_secrets = plan.secrets == SecretHandling::Stored;
        if let Some((plan, reporter)) = reporting {
            self.reporters.push((replica.clone(), reporter.clone()));
            let judge = CandidateJudge {
                plan,
                participant: Participant::new(replica.clone(), reporter).delivering(written),
                replica: receiver.clone(),
                released,
                targets: targets.clone(),
                config_maps: judged,
                reloaders,
                board: self.board.clone(),
                processes: processes.clone(),
            };
            self.tasks.spawn(judge.run());
        }

        let acceptance =
            Arc::new(ClusterAcceptance::from_file(request_file(folder.path(), &plan.project, &name)));
        self.tasks.spawn(Follower { upstream, protected, replica, acceptance: acceptance.clone() }.run());
        let all_or_nothing =
            targets.iter().filter(|(_, target)| target.is_all_or_nothing()).cloned().collect();

        let name_of_copy = format!("{}.{name}", plan.project);
        let replica = receiver.clone();
        let saver = Saver {
            name: name_of_copy,
            folder: folder.clone(),
            replica,
            targets,
            acceptance,
            stores_secrets,
        };
        self.savers.spawn(saver.run(self.board.clone(), self.closing.subscribe()));

        self.followed.insert(
            name.clone(),
            FollowedEnvironment { name, patterns, targets: indices, all_or_nothing, replica: receiver },
        );
        Ok(())
    }

    /// Starts a keeper for each group of files. Returns the reloaders that they use.
    fn keep_files(
        &mut self,
        parts: &KeeperParts<'_>,
        targets: &[(usize, Arc<AgentTarget>)],
    ) -> Vec<Arc<Reloader>> {
        let KeeperParts { plan, folder, processes, replica, released } = *parts;
        let entries = self.board.subscribe();
        let mut reloaders = Vec::new();

        for group in groups(targets) {
            let reload = group[0].1.reload.as_ref();
            let reloader =
                reload.and_then(|reload| self.reloaders.iter().find(|known| known.does(reload))).cloned();
            reloaders.extend(
                reloader.clone().filter(|own| !reloaders.iter().any(|known| Arc::ptr_eq(known, own))),
            );
            let kept = |(index, target): (usize, _)| {
                KeptTarget::new(target, index, entries.borrow()[index].applied.clone())
            };
            let keeper = Keeper {
                reloader,
                targets: group.into_iter().map(kept).collect(),
                replica: released.subscribe(),
                board: self.board.clone(),
                processes: processes.clone(),
                refresh: self.refresh.subscribe(),
                accept_step: plan.accept_step.clone(),
                verdicts: replica.clone(),
                folder: folder.clone(),
                written: BTreeSet::new(),
                in_place_failure: None,
                stores_secrets: plan.secrets == SecretHandling::Stored,
            };
            self.tasks.spawn(keeper.run());
        }
        reloaders
    }

    /// Starts a keeper for each config map. Only an instance judges their workloads.
    fn keep_config_maps(
        &mut self,
        parts: &KeeperParts<'_>,
        config_maps: Vec<(usize, Arc<ConfigMapTarget>)>,
        instance: Option<&InstancePlan>,
    ) -> JudgedConfigMaps {
        let KeeperParts { plan, folder, processes, replica, released } = *parts;
        let mut judged = JudgedConfigMaps::default();
        for (index, target) in config_maps {
            let keeper = ConfigMapKeeper {
                target,
                index,
                project: plan.project.clone(),
                replica: released.subscribe(),
                board: self.board.clone(),
                processes: processes.clone(),
                refresh: self.refresh.subscribe(),
                accept_step: plan.accept_step.clone(),
                folder: folder.clone(),
                verdicts: replica.clone(),
                delivery: watch::Sender::default(),
            };
            if let Some(instance) = instance {
                self.tasks.spawn(judged.add(&keeper, instance.health_start));
            }
            self.tasks.spawn(keeper.run());
        }
        judged
    }

    /// Renders every target again, and writes those that differ.
    pub fn refresh(&self) {
        self.refresh.send_replace(());
    }

    /// Waits until a task of the agent ends unexpectedly. Returns the reason.
    pub async fn ended(&mut self) -> String {
        match self.tasks.join_next().await {
            Some(Err(error)) => error.to_string(),
            _ => "a task of the agent ended unexpectedly".to_owned(),
        }
    }

    /// Whether every target has processed the newest state or failure of its environment, and no reload is pending.
    pub fn is_settled(&self) -> bool {
        let entries = self.board.subscribe();
        let entries = entries.borrow();
        let seen = |followed: &FollowedEnvironment| {
            let replica = followed.replica.borrow();
            followed.targets.iter().all(|target| entries[*target].has_handled(&replica))
        };
        self.followed.values().all(seen) && self.reloaders.iter().all(|reloader| reloader.is_settled())
    }

    /// Takes the candidates back, because nothing would do so after an abort, and leaves the fleet.
    async fn leave(&self) {
        self.reporters.iter().for_each(|(_, reporter)| reporter.stopping());
        let changed = self.reporters.iter().filter(|(replica, _)| Replica::leave(replica)).count();
        let stable = async {
            while changed > 0 && !self.is_settled() {
                sleep(LEAVE_PAUSE).await;
            }
        };
        let goodbyes = join_all(self.reporters.iter().map(|(_, reporter)| reporter.goodbye()));
        // After the timeout, the next start restores the stable content.
        let _ = join(timeout(LEAVE_TIMEOUT, stable), goodbyes).await;
    }

    /// Leaves the fleet, saves the last known good state, and ends the agent.
    pub async fn close(mut self) {
        self.leave().await;
        self.closing.send_replace(true);
        // If the disk does not respond in time, the previously saved state stays.
        let _ = timeout(CLOSE_TIMEOUT, async { while self.savers.join_next().await.is_some() {} }).await;
    }
}

/// The environments of a plan, each with its last known good state from disk.
fn starts(plan: &AgentPlan, folder: &StateFolder) -> Vec<Start> {
    let start = |name: &str| {
        let targets = plan.targets.iter().cloned().enumerate();
        let targets = targets.filter(|(_, target)| plan.environment_of(target) == name).collect();
        let config_maps = (plan.targets.len()..).zip(plan.config_maps.iter().cloned());
        let config_maps = config_maps.filter(|(_, target)| target.environment == name).collect();
        let copy =
            folder.read::<LastKnownGood>(&format!("{}.{name}", plan.project)).unwrap_or_else(|error| {
                note(&format!("the last known good state of {name} is not used: {error}"));
                None
            });
        let copy = copy.filter(|(_, age)| plan.max_stale.is_none_or(|max| *age <= max));
        Start { name: name.to_owned(), targets, config_maps, copy }
    };
    plan.environments().into_iter().map(start).collect()
}

/// The targets that change together: those of a reload with `all_or_nothing`, and each other target alone.
fn groups(targets: &[(usize, Arc<AgentTarget>)]) -> Vec<Vec<(usize, Arc<AgentTarget>)>> {
    let mut groups: Vec<Vec<(usize, Arc<AgentTarget>)>> = Vec::new();
    for (index, target) in targets.iter().cloned() {
        match groups.iter_mut().find(|group| target.is_all_or_nothing() && group[0].1.reload == target.reload)
        {
            Some(group) => group.push((index, target)),
            None => groups.push(vec![(index, target)]),
        }
    }
    groups
}

/// One reloader for each distinct `Reload` in the plan, with the indices of the targets that share it.
fn reloaders(plan: &AgentPlan, folder: &Arc<StateFolder>) -> Vec<(Arc<Reloader>, Vec<usize>)> {
    let mut groups: Vec<(&Reload, Vec<usize>)> = Vec::new();
    for (index, target) in plan.targets.iter().enumerate() {
        let Some(reload) = &target.reload else { continue };
        match groups.iter_mut().find(|(known, _)| *known == reload) {
            Some((_, targets)) => targets.push(index),
            None => groups.push((reload, vec![index])),
        }
    }
    let path = |index: &usize| plan.targets[*index].path.as_path();
    let marks: Vec<_> =
        groups.iter().map(|(reload, targets)| ReloadMark::new(reload, targets.iter().map(path))).collect();
    reload_marks::adopt(folder, &marks);
    groups
        .into_iter()
        .zip(marks)
        .map(|((reload, targets), mark)| {
            (Arc::new(Reloader::new(reload.clone(), targets.len(), mark.name, folder.clone())), targets)
        })
        .collect()
}

#[cfg(test)]
#[path = "core_tests.rs"]
mod tests;
