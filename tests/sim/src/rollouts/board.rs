//! What the clients of rollouts share with the driver, and what they record for the checks.

use super::cases::CaseCounts;
use super::metrics::SimMetrics;
use super::scene::{PROJECT, RolloutIntent, ServedConfigs, SimReader};
use crate::node::Machine;
use adapter_raft::RaftNode;
use adapter_raft::codec::command::decode_command;
use application::ports::{Freshness, StateReader as _};
use domain::{
    AuditEntry, ChangeRequest, ChangeRequestId, CohortWave, Command, ProjectName, RolloutAction, State,
};
use futures::FutureExt as _;
use openraft::EntryPayload;
use serde_json::Value;
use std::cell::{Cell, OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

#[derive(Default)]
pub struct RolloutBoard {
    pub(super) metrics: Arc<SimMetrics>,
    pub cases: CaseCounts,
    /// Set once the project is prepared.
    pub(super) secrets: OnceCell<FleetSecrets>,
    /// Whether the faults have begun.
    pub is_playing: Cell<bool>,
    /// The machines that are members, once the cluster has recovered from the faults.
    pub members: OnceCell<Vec<usize>>,
    /// The instances that have reported since then, and those that have connected their watch to a member.
    pub(super) heard: RefCell<BTreeSet<String>>,
    pub(super) connected: RefCell<BTreeSet<String>>,
    /// Whether all rollouts before the drill have ended.
    pub awaits_drill: Cell<bool>,
    /// The machine that leads when the drill begins. The driver sets it.
    pub drill_leader: Cell<Option<usize>>,
    /// Whether the drill has reached the steps at which the leader is killed.
    pub awaits_kills: Cell<bool>,
    /// The revision that every watcher must reach, once all rollouts have ended.
    pub(super) last_revision: Cell<Option<u64>>,
    pub is_done: Cell<bool>,
    /// The newest state of any node.
    state: RefCell<Option<Arc<State>>>,
    /// The highest revision that each machine has applied, by its number.
    applied: RefCell<Vec<u64>>,
    pub(super) log: RefCell<FleetLog>,
}

/// The secrets of the API key that may read and report, and of the one that may only read.
pub(super) struct FleetSecrets {
    pub(super) instances: String,
    pub(super) readers: String,
    /// The first key, as an actor.
    pub(super) credential: String,
}

/// What the clients sent and saw. Times are virtual milliseconds.
#[derive(Default)]
pub(super) struct FleetLog {
    /// The number of labels that the clients have made up.
    pub(super) serial: u64,
    /// Every document and schema that was sent, by its digest.
    pub(super) contents: BTreeMap<String, Value>,
    /// By label, which is the message of the request.
    pub(super) intents: BTreeMap<String, RolloutIntent>,
    pub(super) instances: Vec<Rc<SimReader>>,
    /// When an instance first applied the candidate of a request.
    pub(super) applied: BTreeMap<(u64, String), u64>,
    /// When an instance began to say goodbye.
    pub(super) goodbyes: BTreeMap<String, u64>,
    pub(super) sights: Vec<Sight>,
    /// For each revision from 1, a time at which a node had applied it. It is at most a few milliseconds late.
    pub(super) commits: Vec<u64>,
    /// The waves that the leaders proposed, by the id of the proposal's request.
    pub(super) waves: BTreeMap<String, CohortWave>,
}

/// What a reader had at a revision.
pub(super) struct Sight {
    pub(super) reader: Rc<SimReader>,
    pub(super) source: SightSource,
    pub(super) revision: u64,
    pub(super) at_ms: u64,
    pub(super) served: ServedConfigs,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum SightSource {
    /// The snapshot of a watch.
    Watch,
    /// A later event of a watch, and the revision that its node had applied when the event arrived.
    WatchEvent {
        applied: u64,
    },
    List,
    Get(&'static str),
}

impl RolloutBoard {
    pub fn new(metrics: Arc<SimMetrics>) -> Self {
        Self { metrics, ..Self::default() }
    }

    pub fn is_prepared(&self) -> bool {
        self.secrets.get().is_some()
    }

    /// Notes new revisions. Must be called every few virtual milliseconds.
    pub fn observe(&self, nodes: impl Iterator<Item = Arc<RaftNode>>, now_ms: u64) {
        for node in nodes.filter(|node| node.applied().revision.0 > self.revision()) {
            if let Some(Ok(view)) = node.view(Freshness::STALE).now_or_never() {
                let log = &mut *self.log.borrow_mut();
                let count = usize::try_from(view.state.revision().0).expect("a run has few revisions");
                log.commits.resize(count.max(log.commits.len()), now_ms);
                self.state.replace(Some(view.state));
            }
        }
    }

    /// Notes how far each machine is. Must be called after each step, before a node can be killed.
    pub fn observe_machines(&self, machines: &[Arc<Machine>]) {
        let mut applied = self.applied.borrow_mut();
        applied.resize(machines.len(), 0);
        for (highest, machine) in applied.iter_mut().zip(machines) {
            *highest = machine.node().map_or(0, |node| node.applied().revision.0).max(*highest);
            self.note_waves(machine);
        }
    }

    /// The audit has only the counts of a wave, so its members are taken from the proposed command. It is read when it
    /// is appended, because the log need not keep an entry that is applied.
    fn note_waves(&self, machine: &Machine) {
        for entry in machine.disks.log.take_appended() {
            if let EntryPayload::Normal(payload) = &entry.payload
                && let Ok(proposal) = decode_command(&payload.command)
                && let Command::Rollout(step) = proposal.command
                && let RolloutAction::Admit(wave) = step.action
            {
                self.log.borrow_mut().waves.insert(proposal.request_id.as_str().to_owned(), *wave);
            }
        }
    }

    pub(super) fn applied_by(&self, machine: usize) -> u64 {
        self.applied.borrow()[machine]
    }

    /// The requests that are rolling.
    pub fn rolling(&self) -> Vec<u64> {
        let state = self.state.borrow();
        state.iter().flat_map(|state| state.rollouts()).map(|request| request.id.number).collect()
    }

    /// The audit records of the project, each after the time of its commit.
    pub fn timeline(&self, entries: &[AuditEntry]) -> Vec<String> {
        let log = self.log.borrow();
        let own = log.commits.iter().zip(entries).filter(|(_, entry)| entry.record.contains(PROJECT));
        own.map(|(at_ms, entry)| format!("{at_ms:>7} {}", entry.record)).collect()
    }

    pub(super) fn is_settled(&self) -> bool {
        self.members.get().is_some()
    }

    /// The newest revision of any node.
    pub(super) fn revision(&self) -> u64 {
        self.log.borrow().commits.len() as u64
    }

    /// Reads the newest row of a request.
    pub(super) fn request<T>(&self, number: u64, read: impl FnOnce(&ChangeRequest) -> T) -> Option<T> {
        let id = ChangeRequestId { project: project(), number };
        self.state.borrow().as_ref()?.change(&id).map(read)
    }

    pub(super) fn saw(
        &self,
        reader: &Rc<SimReader>,
        source: SightSource,
        revision: u64,
        served: ServedConfigs,
    ) {
        let sight = Sight { reader: reader.clone(), source, revision, at_ms: now_ms(), served };
        self.log.borrow_mut().sights.push(sight);
    }
}

fn project() -> ProjectName {
    ProjectName::parse(PROJECT).expect("the name is valid")
}

/// The virtual time. Only for code that runs on a host.
pub(super) fn now_ms() -> u64 {
    u64::try_from(turmoil::sim_elapsed().unwrap_or_default().as_millis()).unwrap_or(u64::MAX)
}
