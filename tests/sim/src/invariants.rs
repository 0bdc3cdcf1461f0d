//! Invariants across the nodes that must hold at every moment, whatever clients see.

use crate::node::Machine;
use crate::trace::Trace;
use adapter_raft::AppliedPosition;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// The observations so far.
#[derive(Debug, Default)]
pub struct Invariants {
    /// The applied entry at each index, which must be the same on all nodes.
    applied: BTreeMap<u64, (AppliedPosition, usize)>,
    /// The process that held each leadership, keyed by term and node. openraft orders leaderships by term and then by
    /// node, so a term may have several leaders.
    leaders: BTreeMap<(u64, usize), u64>,
    /// The process, term and index of each node at the last check.
    last: BTreeMap<usize, (u64, u64, u64)>,
}

impl Invariants {
    /// Checks all nodes.
    pub fn check(&mut self, machines: &[Arc<Machine>], trace: &mut Trace) {
        for machine in machines {
            let answered = machine.seen.answered_vote();
            let stored = machine.disks.log.vote();
            // A wiped disk loses its votes, which is safe because its node id is never used again.
            if stored < answered && !machine.wiped.load(Ordering::Relaxed) {
                trace.violation(format_args!(
                    "{} sent the vote {answered:?} to a candidate, but has stored {stored:?}",
                    machine.host()
                ));
            }
            // No simulated disk loses flushed data. The leader's repair would hide an acknowledgement before the flush.
            if machine.seen.regressions.swap(0, Ordering::Relaxed) > 0 {
                trace.violation(format_args!(
                    "{} found a member that lacks acknowledged entries",
                    machine.host()
                ));
            }
            let Some(node) = machine.node() else {
                continue;
            };
            let life = machine.disks.lives();
            let applied = node.applied();
            let stats = node.stats();
            self.check_applied(machines, machine, applied, trace);
            if stats.leads() {
                self.check_leadership(machine, stats.term, life, trace);
            }
            let last = self.last.insert(machine.number, (life, stats.term, applied.index));
            if let Some((_, term, index)) = last.filter(|(then, ..)| *then == life)
                && (stats.term < term || applied.index < index)
            {
                trace.violation(format_args!(
                    "{} went back from term {term}, index {index} to term {}, index {}",
                    machine.host(),
                    stats.term,
                    applied.index
                ));
            }
        }
    }

    /// All nodes have applied the same entry at an index. A replaced leader commits no further entries: a later entry
    /// never comes from an earlier leadership.
    ///
    /// The time at which a node *claims* leadership proves nothing. The last vote that a candidate needs may
    /// be delayed by the network or a slow disk. Meanwhile, a node with a higher id can win the same term.
    /// When the vote arrives, the first candidate claims leadership too, but it commits nothing,
    /// because a majority has since voted for the other node.
    fn check_applied(
        &mut self,
        machines: &[Arc<Machine>],
        machine: &Machine,
        applied: AppliedPosition,
        trace: &mut Trace,
    ) {
        let name = machine.host();
        if let Some((other, whose)) = self.applied.get(&applied.index) {
            if *other != applied {
                let whose = machines[*whose].host();
                trace.violation(format_args!("{name} has {applied:?} where {whose} had {other:?}"));
            }
            return;
        }
        let before = self.applied.range(..applied.index).next_back();
        let after = self.applied.range(applied.index..).next();
        for (other, whose) in [before, after].into_iter().flatten().map(|(_, seen)| *seen) {
            let (first, second) =
                if other.index < applied.index { (other, applied) } else { (applied, other) };
            if first.leader > second.leader {
                let whose = machines[whose].host();
                trace.violation(format_args!(
                    "a leader committed an entry after it was replaced: {name} has {applied:?}, {whose} had {other:?}"
                ));
            }
        }
        self.applied.insert(applied.index, (applied, machine.number));
    }

    /// A leadership belongs to a single process, and ends with it.
    fn check_leadership(&mut self, machine: &Machine, term: u64, life: u64, trace: &mut Trace) {
        let name = machine.host();
        match self.leaders.insert((term, machine.number), life) {
            None => trace.line(format_args!("{name} leads term {term}")),
            Some(then) if then != life => trace.violation(format_args!(
                "{name} leads term {term} as process {life}, but already led it as process {then}"
            )),
            Some(_) => {}
        }
    }

    /// The number of terms with a leader.
    pub fn terms(&self) -> usize {
        self.leaders.keys().map(|(term, _)| term).collect::<BTreeSet<_>>().len()
    }

    /// The state that all nodes have applied; `None` if they differ.
    pub fn agreed(machines: &[Arc<Machine>]) -> Option<AppliedPosition> {
        let mut all = machines.iter().map(|machine| machine.node().map(|node| node.applied()));
        let first = all.next()??;
        all.all(|other| other == Some(first)).then_some(first)
    }
}
