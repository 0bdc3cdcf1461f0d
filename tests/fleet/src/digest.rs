//! A digest of all that the controller decides in one scenario, without its sentences. Equal digests before and after a
//! change of the code show that no decision has changed.

use crate::cluster::{SimulatedCluster, request_id};
use domain::{ChangeRequest, Revision};
use serde_json::Value;
use std::fmt::Debug;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;

/// Digests are comparable between builds with the same version of Rust.
#[derive(Default)]
pub struct DecisionDigest {
    hasher: DefaultHasher,
    revision: Revision,
    /// By change: the leader's last note, and its facts.
    notes: [(Option<Arc<str>>, [Value; 4]); 2],
}

impl DecisionDigest {
    /// Adds what the controller has done at this virtual time.
    pub fn observe(&mut self, cluster: &SimulatedCluster, now: u32) {
        if self.revision != cluster.revision {
            self.revision = cluster.revision;
            for request in cluster.test.node.state().changes(&request_id(0).project) {
                self.add_steps(request, now);
            }
        }

        for change in 0..self.notes.len() {
            self.add_progress(change, cluster.progress_note(change), now);
        }
    }

    pub fn finish(&self) -> u64 {
        self.hasher.finish()
    }

    fn add_steps(&mut self, request: &ChangeRequest, now: u32) {
        let Some(rollout) = &request.rollout else { return };
        self.add(&(now, rollout.stepped, &rollout.stages, &rollout.cohort));
        self.add(&request.end.as_ref().map(|end| (end.ending, end.at)));
        self.add(&request.guard().map(|guard| (guard.state, guard.ends_at)));

        let Some(findings) = &rollout.findings else { return };
        self.add(&(findings.counts, &findings.groups));
        for instance in &findings.members {
            self.add(&(&instance.name, instance.standing));
        }
    }

    /// Adds what decides later steps, so that a difference shows even if it happens to have no effect.
    fn add_progress(&mut self, change: usize, note: Option<Arc<str>>, now: u32) {
        let (known_note, known_facts) = &self.notes[change];
        let Some(text) = note.as_ref().filter(|_| note != *known_note) else { return };

        let mut parsed: Value = serde_json::from_str(text).expect("a note is JSON");
        let facts = ["phase", "bake_ends_at", "deadline_at", "signals"]
            .map(|name| parsed.get_mut(name).expect("a field of every note").take());
        if facts != *known_facts {
            (now, change, &facts).hash(&mut self.hasher);
        }
        self.notes[change] = (note, facts);
    }

    fn add(&mut self, facts: &dyn Debug) {
        format!("{facts:?}").hash(&mut self.hasher);
    }
}
