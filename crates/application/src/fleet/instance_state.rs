//! The state of an instance, judged from its report and the replicated state.

use domain::{ConfigKey, EnvironmentId, Revision, State};
use rollout_rules::{CandidateVerdict, InstanceReport, KnownInstance, LOST_AFTER};
use std::collections::BTreeMap;
use std::ops::Bound;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum InstanceState {
    Current,
    /// A key that it reads has changed after the revision that it has applied.
    Behind,
    /// It refuses a config or a candidate.
    Rejected,
    /// It is silent, or has reported its crash.
    Lost,
}

impl InstanceState {
    pub const ALL: [Self; 4] = [Self::Current, Self::Behind, Self::Rejected, Self::Lost];

    /// The name in the API and the metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Current => "current",
            Self::Behind => "behind",
            Self::Rejected => "rejected",
            Self::Lost => "lost",
        }
    }
}

/// Numbers of instances by state.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct InstanceCounts([u64; InstanceState::ALL.len()]);

impl InstanceCounts {
    pub fn of(&self, state: InstanceState) -> u64 {
        self.0[state as usize]
    }

    pub(super) fn add(&mut self, state: InstanceState) {
        self.0[state as usize] += 1;
    }
}

/// Judges the instances of one environment. It looks up each key and each prefix only once.
pub(crate) struct InstanceJudge<'a> {
    state: &'a State,
    environment: &'a EnvironmentId,
    /// The environment and its bases.
    chain: Vec<EnvironmentId>,
    /// No key has changed after this revision.
    newest: Revision,
    /// The last change to the base of an environment in the chain.
    linked: Revision,
    /// Keys that have changed after this revision are ignored.
    through: Revision,
    keys: BTreeMap<ConfigKey, Revision>,
    prefixes: BTreeMap<String, Revision>,
}

impl<'a> InstanceJudge<'a> {
    pub(crate) fn new(state: &'a State, environment: &'a EnvironmentId) -> Self {
        let chain = state.chain(environment).into_vec();
        let links = chain.iter().filter_map(|id| state.environment(id)?.links.last());
        let linked = links.map(|link| link.revision).max().unwrap_or_default();
        let newest = chain.iter().map(|id| state.layers_changed(id)).fold(linked, Revision::max);
        Self {
            state,
            environment,
            chain,
            newest,
            linked,
            through: newest,
            keys: BTreeMap::new(),
            prefixes: BTreeMap::new(),
        }
    }

    /// Ignores later changes, so that they do not hide an earlier one that an instance lacks.
    pub(crate) fn through(self, revision: Revision) -> Self {
        Self { through: self.through.min(revision), ..self }
    }

    pub(super) fn state_of(&mut self, instance: &KnownInstance) -> InstanceState {
        let report = &instance.report;
        let is_rejection = |verdict| matches!(verdict, &CandidateVerdict::Rejected(_));
        let lacks_stable = !report.rejected.is_empty() || !report.vitals.held_back.is_empty();
        if instance.silent >= LOST_AFTER || report.vitals.crash.is_some() {
            InstanceState::Lost
        } else if lacks_stable || report.changes.values().any(is_rejection) {
            InstanceState::Rejected
        } else if self.missing(report).is_some() {
            InstanceState::Behind
        } else {
            InstanceState::Current
        }
    }

    /// The last change to the keys of an instance, if it has not applied that change; or the end of an aborted
    /// rollout whose candidate it still runs.
    pub(crate) fn missing(&mut self, report: &InstanceReport) -> Option<Revision> {
        let running =
            report.changes.iter().filter(|(_, verdict)| matches!(verdict, CandidateVerdict::Applied));
        let end = |(number, _): (&u64, _)| {
            let id = domain::ChangeRequestId { project: self.environment.project.clone(), number: *number };
            self.state.change(&id)?.end.as_ref()
        };
        if let Some(end) = running.filter_map(end).find(|end| end.ending != domain::Ending::Applied) {
            return Some(end.revision);
        }

        if report.applied >= self.through {
            return None;
        }
        let reads = &report.reads;
        let of_keys = reads.keys().iter().map(|key| self.named_key_changed(key)).max();
        let prefixes = reads.prefixes().iter().map(String::as_str).chain(reads.is_everything().then_some(""));
        let of_prefixes = prefixes.map(|prefix| self.prefix_changed(prefix)).max();
        of_keys.max(of_prefixes).filter(|changed| *changed > report.applied)
    }

    fn named_key_changed(&mut self, key: &ConfigKey) -> Revision {
        if let Some(known) = self.keys.get(key) {
            return *known;
        }
        let changed = self.key_changed(key);
        self.keys.insert(key.clone(), changed);
        changed
    }

    fn key_changed(&self, key: &ConfigKey) -> Revision {
        self.unless_ignored(self.state.stack(&self.environment.config(key)).revision)
    }

    fn unless_ignored(&self, changed: Revision) -> Revision {
        if changed <= self.through { changed } else { Revision::default() }
    }

    fn prefix_changed(&mut self, prefix: &str) -> Revision {
        if prefix.is_empty() && self.chain.len() == 1 && self.through == self.newest {
            return self.newest;
        }
        if let Some(known) = self.prefixes.get(prefix) {
            return *known;
        }

        let Some(first) = ConfigKey::least_with(prefix) else { return Revision::default() };
        let from = Bound::Included(&first);
        let mut changed = self.unless_ignored(self.linked);
        let has_prefix = |(key, _): &(&ConfigKey, Revision)| key.as_str().starts_with(prefix);
        for id in &self.chain {
            let live = self.state.configs_from(id, from).map(|layer| (&layer.id.key, layer.revision));
            let gone = self.state.retired_configs_from(id, from).map(|(id, gone)| (&id.key, gone.revision));
            for (key, revision) in live.take_while(has_prefix).chain(gone.take_while(has_prefix)) {
                // A layer above may hide the change of a base.
                if self.unless_ignored(revision) > changed {
                    changed =
                        changed.max(if id == self.environment { revision } else { self.key_changed(key) });
                }
            }
        }

        self.prefixes.insert(prefix.to_owned(), changed);
        changed
    }
}
