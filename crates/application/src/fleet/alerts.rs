//! The leader's job that opens and resolves the alerts on rejecting, lost, lagging and restarting instances. A message
//! names instances, but no key and no reason, because more people read alerts than configs.

use super::instance_state::InstanceJudge;
use super::instances::Fleet;
use super::resumed_work::resumed_work;
use crate::jobs::{Job, JobFuture, JobHandle, JobPlan, JobTime};
use crate::ports::Freshness;
use async_trait::async_trait;
use domain::{Actor, AlertCommand, AlertKind, Command, EnvironmentId, InstanceName, Revision, State};
use rollout_rules::{EndKind, InstanceHistory, LOST_AFTER, SteadyTime};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(2);
/// An instance lags once it has missed a change for this long.
const LAGGING_AFTER: Duration = Duration::from_mins(1);
/// An alert resolves once its cause has been absent for this long.
const RESOLVED_AFTER: Duration = Duration::from_secs(10);
/// The interval of the search for alerts in environments without instances.
const SEARCH_INTERVAL: Duration = Duration::from_mins(1);
/// Maximum number of instances that a message names.
const NAMED_MAX: usize = 3;
/// The restarts of one instance that open an alert.
const LOOP_BEGINS: RestartRate = RestartRate { count: 3, within: Duration::from_mins(15) };
/// Those that keep it open. A supervisor waits longer and longer between its attempts.
const LOOP_LASTS: RestartRate = RestartRate { count: 2, within: Duration::from_mins(20) };
const KINDS: [AlertKind; 4] = [
    AlertKind::InstancesRejecting,
    AlertKind::InstancesLost,
    AlertKind::InstancesBehind,
    AlertKind::InstancesRestarting,
];

struct RestartRate {
    count: usize,
    within: Duration,
}

/// For each instance that is behind: the revision that it misses, and the uptime since which it does.
type MissedChanges = BTreeMap<(InstanceName, Actor), (Revision, Duration)>;

/// What the job knows in one term of its node. All times are uptimes.
#[derive(Default)]
struct FleetAlertMemory {
    term: Option<u64>,
    began: Duration,
    searched: Option<Duration>,
    /// For each environment with an alert: when the cause of each of [`KINDS`] was last seen.
    seen: BTreeMap<EnvironmentId, [Option<Duration>; 4]>,
    behind: BTreeMap<EnvironmentId, MissedChanges>,
}

struct FleetAlertJob {
    fleet: Fleet,
    memory: FleetAlertMemory,
}

impl Fleet {
    pub fn job(&self) -> Box<dyn Job> {
        Box::new(FleetAlertJob { fleet: self.clone(), memory: FleetAlertMemory::default() })
    }
}

impl FleetAlertJob {
    /// The instances that give cause for each of [`KINDS`].
    fn causes(
        &mut self,
        state: &State,
        environment: &EnvironmentId,
        now: Duration,
    ) -> [Vec<InstanceName>; 4] {
        let [mut rejecting, mut lost, mut lagging] = [const { Vec::new() }; 3];
        let mut judge = InstanceJudge::new(state, environment);
        let mut behind = MissedChanges::new();
        let before = self.memory.behind.remove(environment).unwrap_or_default();
        let mut has_restarts = false;

        for instance in
            self.fleet.table().instances(state, environment).into_iter().filter(|instance| !instance.has_left)
        {
            let name = instance.report.identity.name.clone();
            has_restarts |=
                instance.restarts > 1 && instance.restarted.is_some_and(|ago| ago < LOOP_LASTS.within);
            if instance.silent >= LOST_AFTER {
                // During an election, reports may not have reached this node.
                lost.extend((now >= self.memory.began + LOST_AFTER).then_some(name));
            } else if !instance.report.rejected.is_empty() {
                rejecting.push(name);
            } else if let Some(missing) = judge.missing(&instance.report) {
                let key = (name, instance.credential);
                // An instance that keeps up with frequent changes misses a new one each time.
                let still =
                    before.get(&key).copied().filter(|(revision, _)| *revision > instance.report.applied);
                let (revision, since) = still.unwrap_or((missing, now));
                lagging.extend((now >= since + LAGGING_AFTER).then(|| key.0.clone()));
                behind.insert(key, (revision, since));
            }
        }
        if !behind.is_empty() {
            self.memory.behind.insert(environment.clone(), behind);
        }

        let restarting = if has_restarts { self.restarting(state, environment) } else { Vec::new() };
        [rejecting, lost, lagging, restarting]
    }

    fn restarting(&self, state: &State, environment: &EnvironmentId) -> Vec<InstanceName> {
        let is_open = state.unresolved_alert(environment, AlertKind::InstancesRestarting).is_some();
        let rate = if is_open { LOOP_LASTS } else { LOOP_BEGINS };
        let since = self.fleet.table().now() - rate.within;
        let all = self.fleet.table().histories(state, environment).into_iter();
        let looping = all.filter(|instance| {
            !instance.latest.has_left && restarts_without_candidate(instance, since) >= rate.count
        });
        looping.map(|instance| instance.report().identity.name.clone()).collect()
    }

    /// The commands that bring the alerts of an environment up to date.
    fn observe(&mut self, state: &State, environment: &EnvironmentId, now: Duration) -> Vec<AlertCommand> {
        // Before these times, this leader cannot know that a cause is absent.
        let heard_all = (now + LOST_AFTER).saturating_sub(self.fleet.table().uptime());
        let saw_restarts = (now + LOOP_LASTS.within).saturating_sub(self.fleet.table().uptime());
        let certain =
            [heard_all, self.memory.began + LOST_AFTER, self.memory.began + LAGGING_AFTER, saw_restarts];

        let mut seen = self.memory.seen.remove(environment).unwrap_or_default();
        let mut commands = Vec::new();
        let mut is_alerted = false;
        for (at, names) in self.causes(state, environment, now).iter().enumerate() {
            let kind = KINDS[at];
            let is_open = state.unresolved_alert(environment, KINDS[at]).is_some();
            let observe = |message| AlertCommand::Observe { environment: environment.clone(), kind, message };
            is_alerted |= is_open || !names.is_empty();
            if !names.is_empty() {
                seen[at] = Some(now);
                commands.extend((!is_open).then(|| observe(Some(message(at, names)))));
            } else if is_open {
                let last_seen = *seen[at].get_or_insert(certain[at].max(now));
                if now >= last_seen + RESOLVED_AFTER {
                    commands.push(observe(None));
                }
            }
        }

        if is_alerted {
            self.memory.seen.insert(environment.clone(), seen);
        }
        commands
    }
}

/// The message of the alert `KINDS[at]`.
fn message(at: usize, names: &[InstanceName]) -> String {
    let (singular, plural) = [
        ("rejects a config", "reject a config"),
        ("is lost", "are lost"),
        ("has been behind for over a minute", "have been behind for over a minute"),
        ("keeps restarting", "keep restarting"),
    ][at];
    let first = names.iter().take(NAMED_MAX).map(InstanceName::as_str).collect::<Vec<_>>().join(", ");
    match names.len() {
        1 => format!("1 instance {singular}: {first}"),
        count if count <= NAMED_MAX => format!("{count} instances {plural}: {first}"),
        count => format!("{count} instances {plural}: {first} and {} more", count - NAMED_MAX),
    }
}

fn alerted_environments(state: &State) -> impl Iterator<Item = &EnvironmentId> {
    let all = state.projects_after(None).flat_map(|project| state.environments(&project.name));
    all.map(|environment| &environment.id)
        .filter(|id| KINDS.iter().any(|kind| state.unresolved_alert(id, *kind).is_some()))
}

#[async_trait]
impl Job for FleetAlertJob {
    fn plan(&self) -> JobPlan {
        let failure = "alerts on instances not updated";
        JobPlan { name: "fleet-alerts", failure, is_of_leader: true, interval: INTERVAL }
    }

    async fn due(&self, time: JobTime) -> Option<Duration> {
        let memory = &self.memory;
        let is_busy = memory.term != time.term
            || !memory.seen.is_empty()
            || !self.fleet.table().environments().is_empty();
        Some(memory.searched.filter(|_| !is_busy).map_or(Duration::ZERO, |at| time.left(at, SEARCH_INTERVAL)))
    }

    fn run<'a>(&'a mut self, time: JobTime, _: &'a JobHandle) -> JobFuture<'a> {
        Box::pin(async move {
            if self.memory.term != time.term {
                self.memory =
                    FleetAlertMemory { term: time.term, began: time.uptime, ..FleetAlertMemory::default() };
            }

            let replica = self.fleet.replica.clone();
            let view = replica.view(Freshness::STALE).await?;
            if view.is_cut_off() {
                // A node that is cut off misses reports, so it waits again before it counts an instance as lost.
                self.memory.began = time.uptime;
                return Ok(None);
            }

            let state = view.state;
            let mut environments: BTreeSet<_> = self.fleet.table().environments().into_iter().collect();
            environments.extend(self.memory.seen.keys().chain(self.memory.behind.keys()).cloned());
            if self.memory.searched.is_none_or(|at| time.left(at, SEARCH_INTERVAL).is_zero()) {
                self.memory.searched = Some(time.uptime);
                environments.extend(alerted_environments(&state).cloned());
            }

            let mut commands: Vec<_> =
                environments.iter().flat_map(|id| self.observe(&state, id, time.uptime)).collect();
            commands.extend(resumed_work(&state, self.fleet.table()));
            commands.retain(|_| !state.header().read_only);
            let count = commands.len();
            let mut failure = None;
            for command in commands {
                let system = replica.system_context();
                // One project that fails must not hold up the others.
                failure =
                    self.fleet.committer.commit(&system, Command::Alert(command)).await.err().or(failure);
            }

            let done = (count > 0).then(|| format!("alerts opened or resolved: {count}"));
            failure.map_or(Ok(done), |error| Err(error.into()))
        })
    }
}

/// The crash of a process with a candidate counts against its rollout instead.
fn restarts_without_candidate(instance: &InstanceHistory, since: SteadyTime) -> usize {
    let stable = instance.processes.iter().filter(|process| !process.holds_a_candidate());
    stable
        .filter_map(|process| process.end)
        .filter(|end| end.kind == EndKind::CrashAndRestart && end.at > since)
        .count()
}
