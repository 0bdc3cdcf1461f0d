//! A process and its client: what it reads, runs and reports. It follows the documented protocol, and shares no code
//! with the product's client.

use crate::cluster::{Served, TIMEOUT, config, environment};
use crate::delay::{COMMON_KEY, without_progress};
use crate::routes::FIRST_CONTROL_SEED;
use crate::scenario::{Disturbance, SECOND, START};
use crate::work::ProcessWork;
use crate::world::{Ailment, PRESENT, ProcessEvent, Slot, World};
use application::KeyFilter;
use application::fleet::{CandidateVerdict, InstanceHealth, InstanceReport, InstanceVitals};
use domain::{ConfigKey, EventCounts, LabelName, Revision};
use futures::executor::block_on;
use rand::RngExt;
use rollout_rules::MeasureCounters;
use std::collections::{BTreeMap, BTreeSet};

const INTERVAL: u32 = 15 * SECOND;
const COARSE_INTERVAL: u32 = 240 * SECOND;

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "the conditions are independent")]
pub struct Process {
    pub started: u32,
    pub watch_node: usize,
    report_node: usize,
    pub reports: u32,
    /// The last report without its progress, if a node has accepted it.
    pub accepted: Option<InstanceReport>,
    /// Whether the last state lets its report wait.
    pub may_delay: bool,
    pub loads: u32,
    pub changes: [ChangeUse; 2],
    seen: Revision,
    applied: Revision,
    restart_for: Option<Revision>,
    pub is_starting: bool,
    /// Whether a rollout or its return has taken it out of service.
    pub is_taken_away: bool,
    pub is_failing: bool,
    pub is_hung: bool,
    pub is_stopping: bool,
    pub errs_since: Option<u32>,
    checked_at: u32,
    counted_at: u32,
    pub events: EventCounts,
    pub logged_errors: u64,
    pub work: ProcessWork,
}

/// What a process does with one change.
#[derive(Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the conditions are independent")]
pub struct ChangeUse {
    served: Served,
    /// Since when it really runs the new value.
    pub since: Option<u32>,
    pub is_candidate: bool,
    /// Whether that candidate is the inverse edit.
    is_inverse: bool,
    is_confirmed: bool,
    pub is_rejected: bool,
}

impl ChangeUse {
    fn is_wanted(&self) -> bool {
        self.served == Served::Applied || (self.served == Served::Candidate && !self.is_rejected)
    }
}

impl World<'_> {
    pub fn boot(&mut self, slot: usize) {
        let node = self.cluster.good_node(self.rng.random_range(0..self.cluster.nodes.len()));
        self.slots[slot].boots += 1;
        self.slots[slot].process = Some(Process {
            started: self.now,
            watch_node: node,
            report_node: node,
            is_starting: true,
            counted_at: self.now,
            ..Process::default()
        });
        self.note_of(slot, format_args!("starts at node {node}"));
        self.schedule_ordinary_end(slot);
        self.read(slot);
        self.load(slot);
    }

    /// The watch of a process delivers the present state, if it can.
    pub fn watch(&mut self, slot: usize) {
        let Process { watch_node, is_stopping, seen, .. } = *self.process(slot);
        let is_deaf =
            self.cluster.fault_of(watch_node).is_some() || self.slots[slot].ailment == Some(Ailment::Stuck);
        if is_deaf || is_stopping || seen == self.cluster.revision {
            return;
        }
        let has_changed = self.read(slot);
        let deployment = self.deployment(slot);
        let process = self.process(slot);
        if process.changes.iter().all(|change| change.is_wanted() == change.since.is_some()) {
            process.adopt();
            if has_changed || seen < self.cluster.common_revision {
                self.report_state(slot);
            }
        } else if deployment.restarts
            && !deployment.is_old
            && process.is_serving()
            && !process.has_new_candidate()
        {
            if has_changed {
                process.restart_for = Some(process.seen);
                self.report(slot);
            }
        } else {
            self.load(slot);
        }
    }

    /// Returns whether the process is served something else than before.
    fn read(&mut self, slot: usize) -> bool {
        let deployment = self.deployment(slot);
        let node = self.process(slot).watch_node;
        self.process(slot).seen = self.cluster.revision;
        self.process(slot).may_delay =
            self.is_delay_offered(slot) && !self.process(slot).is_served_candidate();
        if self.now < START {
            return false;
        }
        let mut has_changed = false;
        for (change, keys) in self.scenario.changes.iter().enumerate() {
            if let Some(key) = keys.iter().find(|key| deployment.keys.contains(key)) {
                let served =
                    self.cluster.read(node, &self.slots[slot].ctx, &config(deployment.environment, key));
                has_changed |=
                    std::mem::replace(&mut self.process(slot).changes[change].served, served) != served;
            }
        }
        let process = self.process(slot);
        process.may_delay &= !process.is_served_candidate();
        has_changed
    }

    /// Hands the served configs to the application.
    pub fn load(&mut self, slot: usize) {
        self.count_events(slot);
        self.record_runs(slot);
        let now = self.now;
        let deployment = self.deployment(slot);
        let ailment = self.slots[slot].ailment;
        let process = self.process(slot);
        let returns =
            process.changes.iter().any(|change| change.since.is_some() && change.served == Served::Earlier);
        let is_paced = process.has_new_candidate() || (returns && deployment.restarts && !deployment.is_old);
        process.is_taken_away =
            is_paced && ailment.is_none() && (process.is_serving() || process.is_taken_away);
        for change in &mut process.changes {
            change.since = change.is_wanted().then(|| change.since.unwrap_or(now));
            change.is_confirmed &= change.since.is_some();
        }
        process.adopt();
        process.loads += 1;
        process.is_starting |= deployment.restarts;
        process.is_failing = ailment == Some(Ailment::Failing);
        process.is_hung = false;
        let runs = process.changes.map(|change| change.since.is_some());
        process.errs_since = process.errs_since.filter(|_| runs[0]);
        process.work.harmed_since = process.work.harmed_since.filter(|_| runs[0]);
        let load = process.loads;
        let startup = if process.is_starting { deployment.startup } else { 0 };
        self.oracle.has_news = true;
        self.note_of(slot, format_args!("loads; new values: {:?}", &runs[..self.scenario.changes.len()]));
        self.mend_shared_harm();
        self.expose(slot);
        if ailment == Some(Ailment::Crashing) || (ailment == Some(Ailment::CrashingOnStable) && !runs[0]) {
            self.after(SECOND / 2, slot, ProcessEvent::Crash { load });
        } else {
            let delay = self.rng.random_range(startup * 4 / 5..=startup);
            self.after(delay, slot, ProcessEvent::Ready { load });
        }
        if !deployment.is_old || load == 1 {
            self.report_state(slot);
        }
    }

    /// What the change has broken for a whole deployment recovers once none of its processes runs the change.
    fn mend_shared_harm(&mut self) {
        let runs_change =
            |slot: &&Slot| slot.process.as_ref().is_some_and(|process| process.changes[0].since.is_some());
        let harming = self.slots.iter().filter(runs_change);
        self.broken_deployments.retain(|broken| harming.clone().any(|slot| slot.deployment == *broken));
    }

    pub fn become_ready(&mut self, slot: usize) {
        self.count_events(slot);
        let has_health = self.deployment(slot).has_health;
        let process = self.process(slot);
        if process.is_hung && has_health {
            return;
        }
        process.is_starting = false;
        process.is_taken_away = false;
        for change in &mut process.changes {
            change.is_confirmed |= change.since.is_some() && !process.is_failing;
        }
        self.note_of(slot, format_args!("has loaded"));
        self.report_state(slot);
    }

    pub fn leave_node(&mut self, slot: usize) {
        let node = self.process(slot).watch_node;
        let node = self.cluster.good_node(node);
        self.note_of(slot, format_args!("moves to node {node}"));
        self.process(slot).watch_node = node;
        self.process(slot).report_node = node;
        self.watch(slot);
        self.report(slot);
    }

    pub fn report(&mut self, slot: usize) {
        let deployment = self.deployment(slot);
        let process = self.process(slot);
        process.reports += 1;
        process.accepted = None;
        let next = ProcessEvent::Report { number: process.reports };
        let node = process.report_node;
        if let Some(fault @ (Disturbance::LeaderKilled | Disturbance::NodeFrozen)) =
            self.cluster.fault_of(node)
        {
            self.process(slot).report_node = self.cluster.good_node(node);
            return self.after(if fault == Disturbance::NodeFrozen { TIMEOUT } else { 0 }, slot, next);
        }
        let report = self.compose_report(slot);
        self.process(slot).accepted = self.scenario.allows_delays.then(|| without_progress(report.clone()));
        let fleet = &self.cluster.nodes[node].app.fleet;
        let within = environment(deployment.environment);
        let send = |report| {
            block_on(fleet.report(
                &self.slots[slot].ctx,
                &within,
                report,
                &application::ReportedUses::default(),
            ))
            .expect("a stored report")
        };
        if self.slots[slot].ailment == Some(Ailment::Duplicate) {
            // The twin outlives the process, so it cannot share its counters.
            let vitals = InstanceVitals { signals: BTreeMap::new(), measures: None, ..report.vitals.clone() };
            send(InstanceReport { boot_id: "twin".to_owned(), vitals, ..report.clone() });
        }
        let reply = send(report);
        self.slots[slot].routes.asked = reply.asked_routes;
        self.slots[slot].routes.lists_all = reply.asks_all_routes && self.scenario.lists_all_routes();
        let asked = u32::try_from(reply.report_after.as_millis()).unwrap_or(INTERVAL);
        let delay = if self.now + 2 * INTERVAL < PRESENT {
            COARSE_INTERVAL.min(PRESENT - self.now - self.rng.random_range(0..INTERVAL))
        } else if deployment.is_old || asked >= INTERVAL {
            self.rng.random_range(INTERVAL * 9 / 10..=INTERVAL)
        } else {
            asked.max(250)
        };
        self.after(delay, slot, next);
        let process = self.process(slot);
        let may_restart = reply.may_restart != Some(false) || process.is_failing;
        if process.restart_for.is_some() && may_restart && !process.is_stopping {
            self.load(slot);
        }
    }

    pub fn compose_report(&mut self, slot: usize) -> InstanceReport {
        self.count_events(slot);
        let now = self.now;
        let deployment = self.deployment(slot);
        let logs_errors = self.scenario.seed >= FIRST_CONTROL_SEED;
        let process = self.process(slot);
        if !deployment.has_health || (process.is_serving() && !process.is_hung) {
            process.checked_at = now;
        }
        let health = if process.is_failing {
            Some(InstanceHealth::Failing("the check fails".to_owned()))
        } else if process.is_starting {
            Some(InstanceHealth::Starting)
        } else {
            deployment.has_health.then_some(InstanceHealth::Ok)
        };
        let mut vitals = InstanceVitals {
            health,
            is_stopping: process.is_stopping,
            sdk: Some("simulation/1".to_owned()),
            reloads_by_restart: deployment.restarts,
            restart_for: process.restart_for,
            ..InstanceVitals::default()
        };
        let counts_work = deployment.work.is_some_and(|work| work.per_second > 0.0);
        vitals.measures = deployment.work.map(|_| {
            Box::new(MeasureCounters {
                uptime_ms: (now - process.started).into(),
                cpu_ms: Some(process.work.cpu_ms),
                work: counts_work.then(|| process.work.counters.clone()),
            })
        });
        if deployment.events_per_second > 0 || counts_work {
            vitals.signals.insert(LabelName::parse("http").expect("a name"), process.events);
        }
        if logs_errors {
            let seconds = u64::from((now - process.started) / SECOND);
            let total = process.logged_errors + process.work.counters.finished + seconds;
            vitals.signals.insert(
                LabelName::parse("logs").expect("a name"),
                EventCounts { total, bad: process.logged_errors },
            );
        }
        let applied = process.applied;
        let mut changes = BTreeMap::new();
        for (number, change) in (1..).zip(process.changes).filter(|(_, change)| change.is_candidate) {
            if change.is_inverse && !process.is_starting {
                changes.insert(number, CandidateVerdict::Applied);
            } else if change.is_rejected && !change.is_inverse {
                changes.insert(number, CandidateVerdict::Rejected("it fails".to_owned()));
            } else if let Some(since) = change.since.filter(|_| change.is_confirmed) {
                changes.insert(number, CandidateVerdict::Applied);
                vitals.proven_ms.insert(number, process.checked_at.saturating_sub(since).into());
            } else {
                vitals.pending.insert(number);
            }
        }
        if self.scenario.routes.is_some() {
            let changed_at = self.process(slot).changes[0].since.unwrap_or(0);
            vitals.routes = Some(Box::new(self.slots[slot].routes.report(changed_at, now)));
        }
        let common = self.scenario.allows_delays.then_some(&COMMON_KEY);
        let keys = deployment.keys.iter().chain(common).map(|key| ConfigKey::parse(key).expect("a key"));
        InstanceReport {
            applied,
            identity: self.slots[slot].identity().clone(),
            boot_id: self.boot_id(slot),
            reads: KeyFilter::new(keys.collect(), BTreeSet::new()).into(),
            rejected: Vec::new(),
            changes,
            consumers: BTreeSet::new(),
            vitals: if deployment.is_old { InstanceVitals::default() } else { vitals },
        }
    }

    fn boot_id(&self, slot: usize) -> String {
        format!("{slot}-{}", self.slots[slot].boots)
    }

    /// Counts the events since the last call. Each is bad by chance.
    pub fn count_events(&mut self, slot: usize) {
        let deployment = self.deployment(slot);
        let rate = self.error_rate(slot, self.slots[slot].process.as_ref().expect("the slot has a process"));
        let process = self.slots[slot].process.as_mut().expect("the slot has a process");
        let since = std::mem::replace(&mut process.counted_at, self.now);
        if let Some(profile) = deployment.work {
            return match self.scenario.routes {
                Some(_) => self.serve_routes(slot, profile.per_second, since),
                None => self.serve(slot, profile, since),
            };
        }
        if process.is_starting || process.is_hung {
            return;
        }
        let until = |time: u32| time / 10 * deployment.events_per_second / 100;
        let total = until(self.now) - until(since);
        process.events.total += u64::from(total);
        let mut left = f64::from(total);
        while rate > 0.0 && left > 0.0 {
            // The gaps between bad events are geometric.
            left -= self.rng.random::<f64>().log(1.0 - rate).floor() + 1.0;
            process.events.bad += u64::from(left >= 0.0);
        }
    }

    /// The process gets TERM.
    pub fn stop(&mut self, slot: usize, is_renamed: bool) {
        self.note_of(slot, format_args!("gets TERM"));
        self.process(slot).is_stopping = true;
        if !self.deployment(slot).is_old || self.now < PRESENT {
            self.report(slot);
        }
        let drain = self.rng.random_range(100..2 * SECOND);
        self.after(drain, slot, ProcessEvent::Drained { is_renamed });
    }

    pub fn say_goodbye(&mut self, slot: usize) {
        let deployment = self.deployment(slot);
        let mut node = self.process(slot).report_node;
        if self.cluster.fault_of(node) != Some(Disturbance::NodeCutOff) {
            node = self.cluster.good_node(node);
        }
        let boot_id = (!deployment.is_old).then(|| self.boot_id(slot));
        let within = environment(deployment.environment);
        let own = &self.slots[slot];
        let fleet = &self.cluster.nodes[node].app.fleet;
        block_on(fleet.remove(&own.ctx, &within, &own.identity().name, boot_id.as_deref()))
            .expect("a goodbye");
    }

    pub fn end(&mut self, slot: usize) {
        self.note_of(slot, format_args!("has ended"));
        self.record_runs(slot);
        self.oracle.last_end = self.now;
        self.slots[slot].process = None;
    }
}

impl Process {
    fn is_serving(&self) -> bool {
        !self.is_starting && !self.is_failing
    }

    fn is_served_candidate(&self) -> bool {
        self.changes.iter().any(|change| matches!(change.served, Served::Candidate | Served::Inverse))
    }

    fn has_new_candidate(&self) -> bool {
        self.changes.iter().any(|change| match change.served {
            Served::Candidate => change.is_wanted() && change.since.is_none(),
            Served::Inverse => change.since.is_some(),
            Served::Earlier | Served::Applied => false,
        })
    }

    /// From now on, reports describe the state that was last served.
    fn adopt(&mut self) {
        self.applied = self.seen;
        self.restart_for = None;
        for change in &mut self.changes {
            change.is_inverse = change.served == Served::Inverse;
            change.is_candidate = change.served == Served::Candidate || change.is_inverse;
        }
    }
}
