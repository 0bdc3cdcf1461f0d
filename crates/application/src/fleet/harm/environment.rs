//! The service groups of one environment, and the one alert that they share.

use super::alert::{add_suspects, message};
use super::changes::{changed_layers, note_ignored};
use super::group::{HarmRound, RoundInterval, WatchedGroup};
use super::recovery::GroupCondition;
use super::requests::EnvironmentRequests;
use super::suspects::suspects;
use super::timeline::{SPANS, WATCHED_FOR};
use super::waves::RolloutWaves;
use crate::error::Error;
use crate::ports::View;
use domain::limits::CHANGES_PER_ALERT_MAX;
use domain::{
    Actor, AlertCause, AlertKind, ChangeHarm, CohortTag, ConfigKey, EnvironmentId, KeyFilter, State,
    Timestamp,
};
use rollout_rules::{IgnoredRoutes, InstanceHistory, SteadyTime};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// An instance whose harm shows later than this after an abort is not taken for a victim of that rollout.
const VICTIMS_SHOW_WITHIN: Duration = Duration::from_mins(1);

pub(super) struct WatchedEnvironment {
    pub(super) id: EnvironmentId,
    first_seen: SteadyTime,
    round: HarmRound,
    groups: BTreeMap<CohortTag, WatchedGroup>,
    waves: RolloutWaves,
    /// The last round that saw the abort of a rollout.
    aborted_at: Option<SteadyTime>,
}

/// What the instances of a service group have in common.
#[derive(Eq, Ord, PartialEq, PartialOrd)]
struct ReaderKind {
    service: Option<String>,
    /// Only without a service.
    credential: Option<Actor>,
    reads: Arc<KeyFilter>,
}

impl WatchedEnvironment {
    pub(super) fn new(id: EnvironmentId, round: HarmRound) -> Self {
        Self {
            id,
            first_seen: round.at,
            round,
            groups: BTreeMap::new(),
            waves: RolloutWaves::default(),
            aborted_at: None,
        }
    }

    /// Takes note of the changes and the reports since the last round.
    pub(super) async fn follow(&mut self, view: &View, instances: Vec<InstanceHistory>, round: HarmRound) {
        let last = std::mem::replace(&mut self.round, round);
        let requests = EnvironmentRequests { state: &view.state, environment: &self.id };

        // A change that reaches no instance is no suspect, not even for a neighbour.
        let mut changed = changed_layers(&view.state, &self.id, last.revision);
        changed.retain(|layer| self.groups.values().any(|group| group.reads.covers(&layer.id.key)));
        note_ignored(view, requests, &mut changed).await;
        let waves = self.waves.follow(&instances, requests);
        for group in self.groups.values_mut() {
            group.note_ended_rollouts(requests);
            group.watch_layers(last, &changed);
            for request in &waves {
                group.watch_wave(last, request);
            }
        }

        if requests.has_abort_after(last.revision) {
            self.aborted_at = Some(round.at);
        }
        let follows_abort = self.aborted_at.is_some_and(|at| round.at.since(at) <= VICTIMS_SHOW_WITHIN);
        let interval = RoundInterval { last_at: last.at, now: round.at, follows_abort };

        let mut by_kind: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for instance in instances {
            by_kind.entry(ReaderKind::of(&instance)).or_default().push(instance);
        }
        let mut known = std::mem::take(&mut self.groups);
        for (kind, instances) in by_kind {
            let tag = kind.tag();
            let mut group =
                known.remove(&tag).unwrap_or_else(|| WatchedGroup::new(kind.service, kind.reads, round.at));
            group.follow(&instances, requests, interval);
            self.groups.insert(tag, group);
        }
    }

    /// The cause of an alert that adds the newly harmed groups to `harm`; `None` if there are none.
    pub(super) async fn new_harm(
        &mut self,
        view: &View,
        mut harm: ChangeHarm,
        now: Timestamp,
    ) -> Result<Option<AlertCause>, Error> {
        let requests = EnvironmentRequests { state: &view.state, environment: &self.id };
        let readers: Vec<_> = self.groups.values().map(|group| group.reads.clone()).collect();
        let ignored_routes = IgnoredRoutes::of(&view.state, &self.id, now);

        let mut text = None;
        for (tag, group) in self.groups.iter_mut().filter(|(_, group)| !group.changes.is_empty()) {
            if harm.symptoms.contains_key(tag) || harm.symptoms.len() >= CHANGES_PER_ALERT_MAX {
                continue;
            }
            let reported = requests.reported_until(&group.reads);
            let Some(finding) = group.finding(self.round, reported, &ignored_routes) else {
                continue;
            };

            let is_read = |key: &ConfigKey| group.reads.covers(key);
            let is_nearby = |key: &ConfigKey| !is_read(key) && readers.iter().any(|reads| reads.covers(key));
            let read = suspects(view, &self.id, finding.read, reported, is_read).await?;
            let nearby = suspects(view, &self.id, finding.nearby, reported, is_nearby).await?;
            if read.is_empty() && nearby.is_empty() && finding.rollouts.is_empty() {
                // The change was taken back already, and its rollback must not get the blame.
                group.stop_watching();
                continue;
            }

            // The keys that the group reads come first, in case the alert cannot list all.
            let is_neighbour = read.is_empty();
            add_suspects(&mut harm, read);
            add_suspects(&mut harm, nearby);
            harm.rollouts.extend(finding.rollouts);
            harm.symptoms.insert(*tag, finding.symptom.clone());
            let service = group.service.as_deref();
            text = Some(message(&harm, service, &finding.symptom, finding.route.as_ref(), is_neighbour));
        }

        let cause =
            text.map(|text| AlertCause::new(AlertKind::HarmAfterChange, Some(self.id.name.clone()), text));
        Ok(cause.map(|cause| AlertCause { harm: Some(Box::new(harm)), ..cause }))
    }

    /// Whether every group has recovered. One that shows nothing counts only once the changes are no longer in force.
    pub(super) fn is_over(&self, harm: &ChangeHarm, state: &State) -> bool {
        let now = self.round.at;
        let requests = EnvironmentRequests { state, environment: &self.id };
        let is_in_force = harm.changes.iter().any(|change| change.is_in_force(state))
            || harm.rollouts.iter().any(|number| requests.is_in_force(*number));
        harm.symptoms.iter().all(|(tag, symptom)| {
            match self.groups.get(tag).map(|group| group.condition(symptom, is_in_force, now)) {
                Some(GroupCondition::Recovered) => true,
                Some(GroupCondition::Harmed) => false,
                Some(GroupCondition::Unknown) | None => {
                    !is_in_force && now.since(self.first_seen) >= WATCHED_FOR
                }
            }
        })
    }

    /// The alert has these groups now, so the same changes must not open another one.
    pub(super) fn note_alert(&mut self, harm: &ChangeHarm) {
        self.groups_of(harm).for_each(WatchedGroup::stop_watching);
    }

    pub(super) fn note_recovery(&mut self, harm: &ChangeHarm) {
        let well_since = self.round.at - SPANS[0];
        self.groups_of(harm).for_each(|group| group.forget_until(well_since));
    }

    fn groups_of(&mut self, harm: &ChangeHarm) -> impl Iterator<Item = &mut WatchedGroup> {
        self.groups.iter_mut().filter(|(tag, _)| harm.symptoms.contains_key(tag)).map(|(_, group)| group)
    }
}

impl ReaderKind {
    fn of(instance: &InstanceHistory) -> Self {
        let report = instance.report();
        let label = report.identity.labels.iter().find(|(name, _)| name.as_str() == "service");
        Self {
            service: label.map(|(_, value)| value.as_str().to_owned()),
            credential: label.is_none().then(|| instance.latest.credential.clone()),
            reads: report.reads.clone(),
        }
    }

    /// Alerts store it, so it never changes.
    fn tag(&self) -> CohortTag {
        let credential = self.credential.as_ref().map_or_default(ToString::to_string);
        let mut lines = vec![self.service.as_deref().unwrap_or_default(), &credential];
        lines.extend(self.reads.keys().iter().map(domain::ConfigKey::as_str));
        lines.push("*");
        lines.extend(self.reads.prefixes().iter().map(String::as_str));
        CohortTag::of(&lines)
    }
}
