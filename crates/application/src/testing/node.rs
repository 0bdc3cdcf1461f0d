//! A cluster with one node, in memory: the real replicated state without log, disk or peers.

use super::{Bell, MemoryArchive};
use crate::ports::{
    ArchiveError, Backup, BackupContent, BackupSource, ChangeSignal, ClusterMember, ClusterStatus,
    ClusterView, Consensus, ConsensusError, Consistency, Freshness, MemberFault, MemberRefusal, MemberRole,
    Membership, MembershipError, MembershipOutcome, Overload, StateReader, View,
};
use async_trait::async_trait;
use domain::state::Header;
use domain::{
    AdmissionRequest, ClusterId, Command, EnvironmentId, FORMAT_VERSION_MAX, FORMAT_VERSION_MIN, MemberId,
    NewMember, Outcome, Proposal, Restore, Row, State, Timestamp,
};
use parking_lot::{Mutex, MutexGuard};
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

/// A failure of the node.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum InjectedFault {
    /// Proposals and linearizable reads fail with no leader; stale reads succeed.
    NoLeader,
    /// Proposals are refused; reads succeed.
    Overloaded,
    /// Proposals that increase disk use are refused.
    DiskFull,
    /// Proposals are applied, but the outcome is lost.
    OutcomeUnknownApplied,
    /// Proposals are lost without an outcome.
    OutcomeUnknownLost,
}

/// A cluster with one node. Applies proposals immediately, in order.
#[derive(Debug, Default)]
pub struct SingleNode {
    inner: Mutex<Inner>,
    archive: Arc<MemoryArchive>,
    bell: Bell,
}

#[derive(Debug, Default)]
struct Inner {
    state: State,
    /// The state for stale views, if it is not the newest.
    stale: Option<State>,
    /// Whether `stale` ends as soon as the node would have to catch up.
    is_lagging: bool,
    barriers: u64,
    stale_for_ms: u64,
    fault: Option<InjectedFault>,
    injected: VecDeque<Proposal<Command>>,
    proposals: u64,
    /// The other members of the cluster. They are only entries in the member list; no node runs for them.
    others: Vec<NewMember>,
    /// The members in `others` that have no vote.
    learners: BTreeSet<MemberId>,
    refusal: Option<MemberFault>,
}

impl SingleNode {
    /// An empty cluster, not bootstrapped.
    pub fn new() -> Self {
        Self::default()
    }

    /// Makes every membership change fail with this fault; `None` clears the fault.
    pub fn refuse_members(&self, fault: Option<MemberFault>) {
        self.inner().refusal = fault;
    }

    /// Applies a command regardless of faults, as if another node had proposed it.
    pub fn apply(&self, command: &Proposal<Command>) -> Outcome {
        self.apply_locked(&mut self.inner(), command)
    }

    /// Makes the format version of the previous release active, as in a cluster whose upgrade is not complete.
    pub fn lower_version(&self) {
        self.set_format(FORMAT_VERSION_MIN);
    }

    /// Lets the next commands store what a release with this format version would have stored.
    pub fn set_format(&self, active_version: u32) {
        let mut inner = self.inner();
        let header = Header { active_version, ..inner.state.header().clone() };
        inner.state.insert(Row::Header(header));
    }

    /// Replaces the state by an earlier one, as a restore from a backup does.
    pub fn restore(&self, mut backup: State, restore: &Restore) {
        let (committed, audit) = backup.restore(restore).expect("the restore has another cluster id");
        self.archive.record_audit(audit);
        self.archive.record(&committed);
        self.inner().state = backup;
        self.bell.ring(committed.revision);
    }

    /// Sets the time since the last contact with a majority. Proposals succeed, as they do through a new leader.
    pub fn set_stale_for_ms(&self, ms: u64) {
        self.inner().stale_for_ms = ms;
    }

    /// Sets or clears a fault.
    pub fn set_fault(&self, fault: Option<InjectedFault>) {
        self.inner().fault = fault;
    }

    /// Applies `command` directly before the next proposal. If several commands are injected, one is applied before
    /// each proposal.
    pub fn inject_before_next_proposal(&self, command: Proposal<Command>) {
        self.inner().injected.push_back(command);
    }

    /// Makes stale views return the current state until `thaw` is called, even after later changes.
    pub fn freeze_stale_views(&self) {
        let mut inner = self.inner();
        inner.stale = Some(inner.state.clone());
    }

    /// Makes stale views return this earlier state, until the node passes a read barrier or waits for a revision.
    pub fn lag_at(&self, earlier: State) {
        let mut inner = self.inner();
        (inner.stale, inner.is_lagging) = (Some(earlier), true);
    }

    /// The number of linearizable views so far.
    pub fn barriers(&self) -> u64 {
        self.inner().barriers
    }

    /// Lets stale views use the newest state again.
    pub fn thaw(&self) {
        self.inner().stale = None;
    }

    /// A copy of the current state.
    pub fn state(&self) -> State {
        self.inner().state.clone()
    }

    pub fn archive(&self) -> &Arc<MemoryArchive> {
        &self.archive
    }

    /// The source of the change signals.
    pub fn bell(&self) -> &Bell {
        &self.bell
    }

    /// The number of proposals so far.
    pub fn proposals(&self) -> u64 {
        self.inner().proposals
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }

    fn apply_locked(&self, inner: &mut Inner, command: &Proposal<Command>) -> Outcome {
        let applied = inner.state.apply(command);
        if let Some(entry) = applied.audit {
            self.archive.record_audit(entry);
        }
        if let Some(committed) = &applied.committed {
            self.archive.record(committed);
            self.bell.ring(committed.revision);
        }
        applied.outcome
    }
}

#[async_trait]
impl Consensus for SingleNode {
    async fn propose(&self, command: Proposal<Command>) -> Result<Outcome, ConsensusError> {
        let mut inner = self.inner();
        inner.proposals += 1;
        if let Some(earlier) = inner.injected.pop_front() {
            self.apply_locked(&mut inner, &earlier);
        }
        match inner.fault {
            Some(InjectedFault::NoLeader) => Err(ConsensusError::NoLeader),
            Some(InjectedFault::Overloaded) => Err(ConsensusError::Overloaded(Overload::Proposals)),
            Some(InjectedFault::DiskFull)
                if matches!(command.command.properties().weight, domain::CommandWeight::Grows { .. }) =>
            {
                Err(ConsensusError::DiskFull("the member node-1 is low on disk space".to_owned()))
            }
            Some(InjectedFault::OutcomeUnknownLost) => Err(ConsensusError::OutcomeUnknown),
            Some(InjectedFault::OutcomeUnknownApplied) => {
                self.apply_locked(&mut inner, &command);
                Err(ConsensusError::OutcomeUnknown)
            }
            None | Some(InjectedFault::DiskFull) => Ok(self.apply_locked(&mut inner, &command)),
        }
    }
}

#[async_trait]
impl StateReader for SingleNode {
    async fn view(&self, freshness: Freshness) -> Result<View, ConsensusError> {
        let mut inner = self.inner();
        let led = inner.fault != Some(InjectedFault::NoLeader);
        let may_lag = match freshness.consistency {
            Consistency::Linearizable if !led => return Err(ConsensusError::NoLeader),
            Consistency::Linearizable => false,
            Consistency::Stale => true,
            Consistency::LinearizableOrStale => !led,
        };
        inner.barriers += u64::from(!may_lag);
        if inner.is_lagging && (!may_lag || freshness.min_revision.is_some()) {
            (inner.stale, inner.is_lagging) = (None, false);
        }

        let state = inner.stale.as_ref().filter(|_| may_lag).unwrap_or(&inner.state);
        let at = state.revision();
        let wanted = freshness.min_revision.unwrap_or_default();
        if at < wanted {
            return Err(ConsensusError::Behind { at, wanted });
        }
        Ok(View {
            state: Arc::new(state.clone()),
            archive: self.archive.clone(),
            stale_for_ms: may_lag.then_some(inner.stale_for_ms),
        })
    }

    fn follow(&self, _: &EnvironmentId) -> Box<dyn ChangeSignal> {
        self.bell.follow()
    }
}

/// A backup file that consists of one chunk.
struct FakeBackup(Option<Vec<u8>>);

#[async_trait]
impl BackupContent for FakeBackup {
    async fn next(&mut self) -> Result<Option<Vec<u8>>, ArchiveError> {
        Ok(self.0.take())
    }
}

#[async_trait]
impl BackupSource for SingleNode {
    async fn backup(&self, _: Timestamp) -> Result<Backup, ConsensusError> {
        let revision = self.state().revision();
        let content = FakeBackup(Some(format!("a backup of revision {revision}").into_bytes()));
        Ok(Backup { revision, content: Box::new(content) })
    }
}

#[async_trait]
impl ClusterView for SingleNode {
    async fn status(&self) -> ClusterStatus {
        let inner = self.inner();
        let unnamed = || ClusterId::parse("unnamed").expect("the constant is an id");
        let own = MemberId::new(1).expect("the constant is an id");
        let led = inner.fault != Some(InjectedFault::NoLeader);
        let outdated = inner.refusal == Some(MemberFault::Outdated);
        let member = ClusterMember {
            id: own,
            name: "node-1".to_owned(),
            role: if led { MemberRole::Leader } else { MemberRole::Follower },
            voter: true,
            reachable: true,
            applied_index: Some(inner.state.revision().0),
            lag: Some(0),
            peer_addr: "127.0.0.1:9080".to_owned(),
            api_url: "http://127.0.0.1:8080".to_owned(),
            release: Some("1.2.3".to_owned()),
            format_version_max: Some(if outdated { FORMAT_VERSION_MIN } else { FORMAT_VERSION_MAX }),
            jobs: None,
            disk_low: Some(inner.fault == Some(InjectedFault::DiskFull)),
        };

        let others = inner.others.iter().map(|other| {
            let voter = !inner.learners.contains(&other.id);
            ClusterMember {
                id: other.id,
                name: other.name.to_string(),
                role: if voter { MemberRole::Follower } else { MemberRole::Learner },
                voter,
                peer_addr: other.peer_addr.to_string(),
                api_url: other.api_url.to_string(),
                ..member.clone()
            }
        });

        let members = std::iter::once(member.clone()).chain(others).collect();
        ClusterStatus {
            cluster_id: inner.state.header().cluster_id.clone().unwrap_or_else(unnamed),
            node_id: own,
            leader_id: led.then_some(own),
            term: 1,
            members,
        }
    }
}

#[async_trait]
impl Membership for SingleNode {
    async fn change(&self, command: Proposal<Command>) -> Result<MembershipOutcome, MembershipError> {
        if let Some(fault) = self.inner().refusal {
            return Err(refusal(fault));
        }

        let changed = match &command.command {
            Command::AdmitMember(AdmissionRequest { member, .. }) => {
                let inner = self.inner();
                match inner.others.iter().find(|other| other.id == member.id) {
                    Some(other) if other != member => return Err(refusal(MemberFault::Exists)),
                    other => other.is_none(),
                }
            }
            Command::UpdateMember { member, .. } => {
                if !self.inner().others.iter().any(|other| other.id == member.id) {
                    return Err(refusal(MemberFault::NotFound));
                }
                true
            }
            Command::RetireMember { id } if id.get() == 1 => return Err(refusal(MemberFault::LastVoter)),
            Command::RetireMember { id } => {
                if !self.inner().others.iter().any(|other| other.id == *id) {
                    return Err(refusal(MemberFault::NotFound));
                }
                true
            }
            _ => return Err(refusal(MemberFault::NotFound)),
        };

        let asked = command.command.clone();
        match self.propose(command).await? {
            Outcome::Rejected { rejection, .. } => Err(MembershipError::Rejected(rejection)),
            Outcome::Accepted { revision, .. } | Outcome::Replayed { revision, .. } => {
                let mut inner = self.inner();
                match asked {
                    Command::AdmitMember(AdmissionRequest { member, learner, replaces }) => {
                        inner.others.retain(|other| Some(other.id) != replaces);
                        inner.learners.retain(|id| *id != member.id);
                        inner.learners.extend(learner.then_some(member.id));
                        if changed {
                            inner.others.push(member);
                        }
                    }
                    Command::UpdateMember { member, .. } => {
                        inner.others.retain(|other| other.id != member.id);
                        inner.others.push(member);
                    }
                    Command::RetireMember { id } => inner.others.retain(|other| other.id != id),
                    _ => {}
                }
                Ok(MembershipOutcome { revision, changed })
            }
        }
    }

    async fn transfer(&self, to: Option<MemberId>) -> Result<MemberId, MembershipError> {
        if self.inner().fault == Some(InjectedFault::NoLeader) {
            return Err(ConsensusError::NoLeader.into());
        }
        match to {
            Some(id) if id.get() == 1 => Ok(id),
            _ => Err(refusal(MemberFault::NoSuccessor)),
        }
    }

    async fn snapshot(&self) -> Result<(), ConsensusError> {
        Ok(())
    }
}

fn refusal(fault: MemberFault) -> MembershipError {
    MemberRefusal { fault, detail: format!("{fault:?}") }.into()
}
