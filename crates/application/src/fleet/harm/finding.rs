//! Which of the watched changes of a service group may have harmed it.

use super::group::{ChangeContact, HarmRound, RecentChange, WatchedGroup};
use super::runs::RouteSuspicion;
use super::symptoms::RecentWork;
use super::timeline::{SPANS, WATCHED_FOR};
use domain::{FailedRoute, HarmSymptom, Measure, Revision};
use rollout_rules::{IgnoredRoutes, SteadyTime};
use std::collections::BTreeSet;
use std::time::Duration;

/// A version counts as good if it was written at least this long before the harm showed. Changes that are closer
/// together cannot be told apart.
const PROVEN_AFTER: Duration = Duration::from_secs(30);
/// Harm that begins at the very end of the watch needs half a minute more to show.
const JUDGED_FOR: Duration = WATCHED_FOR.saturating_add(Duration::from_secs(30));
/// A route must stay broken for longer before it counts. Until then, an older change may also explain the effect of one
/// that is judged.
pub(super) const REMEMBERED_FOR: Duration = WATCHED_FOR.saturating_add(Duration::from_mins(3));
/// The harm of a neighbour must begin within a minute. The round and the report each add up to ten seconds.
const NEIGHBOUR_ONSET_MAX: Duration = Duration::from_secs(80);

pub(super) struct HarmFinding {
    pub(super) symptom: HarmSymptom,
    /// A route that may explain another symptom, which was quicker to show.
    pub(super) route: Option<FailedRoute>,
    /// For the keys that the group reads.
    pub(super) read: Option<SuspectSpan>,
    /// For the keys that only other groups read.
    pub(super) nearby: Option<SuspectSpan>,
    /// The change requests whose waves reached other groups.
    pub(super) rollouts: BTreeSet<u64>,
}

#[derive(Clone, Copy)]
pub(super) struct SuspectSpan {
    /// The changes after this revision may be the cause.
    pub(super) after: Revision,
    /// The versions up to this revision have run well for a while.
    pub(super) proven: Revision,
}

impl WatchedGroup {
    /// The harm since the oldest changes before which the group was better. Only changes after `reported` count.
    pub(super) fn finding(
        &self,
        round: HarmRound,
        reported: Revision,
        ignored_routes: &[IgnoredRoutes],
    ) -> Option<HarmFinding> {
        let oldest = self.changes.first()?.before.at;
        let spans = SPANS.into_iter().filter(|span| round.at - *span >= oldest);
        let recent: Vec<_> = spans.map(|span| RecentWork::of(&self.timeline, round.at, span)).collect();
        let harm_to_service = |change: &RecentChange| {
            let is_judged = round.at.since(change.before.at) <= JUDGED_FOR;
            is_judged.then(|| {
                self.harm_to_processes(change, round.at).or_else(|| self.harm_to_work(change, &recent))
            })?
        };

        let mut finding = None;
        for change in self.changes.iter().filter(|change| change.newest > reported) {
            let harm = harm_to_service(change).or_else(|| self.harm_to_route(change, ignored_routes));
            let Some((symptom, began)) = harm else { continue };

            let after = change.before.revision;
            let mut rounds = self.changes.iter().map(|watched| watched.before);
            let unproven = rounds.find(|before| before.at > began - PROVEN_AFTER);
            let span = SuspectSpan { after, proven: unproven.unwrap_or(round).revision.max(after) };

            let route = self.route_behind(&symptom, change, ignored_routes);
            let first = HarmFinding { symptom, route, read: None, nearby: None, rollouts: BTreeSet::new() };
            let found = finding.get_or_insert(first);
            match change.contact {
                ChangeContact::Read => found.read = found.read.or(Some(span)),
                ChangeContact::Nearby => found.nearby = found.nearby.or(Some(span)),
                ChangeContact::Wave(number) => drop(found.rollouts.insert(number)),
            }
        }
        finding
    }

    /// With the time at which it began.
    fn harm_to_processes(&self, change: &RecentChange, now: SteadyTime) -> Option<(HarmSymptom, SteadyTime)> {
        let changed = change.before.at;
        let symptom = self.exits.symptom(self.known_from, changed, change.processes, now)?;
        let counts_shutdowns = matches!(symptom, HarmSymptom::RepeatedExits { .. });
        let began = self.exits.first_after(changed, counts_shutdowns).unwrap_or(changed);
        change.may_cause_harm_at(began).then_some((symptom, began))
    }

    /// With the earliest time at which it can have begun.
    fn harm_to_work(
        &self,
        change: &RecentChange,
        recent: &[RecentWork],
    ) -> Option<(HarmSymptom, SteadyTime)> {
        let is_judged = |measure| !self.changes.iter().any(|other| other.excuses(measure, change));
        recent
            .iter()
            .filter(|work| work.began >= change.before.at && change.may_cause_harm_at(work.latest_onset))
            .find_map(|work| Some((work.symptom(&change.work, is_judged)?, work.began)))
    }

    /// With the time at which it began.
    fn harm_to_route(
        &self,
        change: &RecentChange,
        ignored: &[IgnoredRoutes],
    ) -> Option<(HarmSymptom, SteadyTime)> {
        let broken = self.suspicious_route(change, ignored).filter(|suspicion| suspicion.is_certain)?;
        let is_in_time =
            broken.began.since(change.before.at) <= JUDGED_FOR && change.may_cause_harm_at(broken.began);
        is_in_time.then_some((HarmSymptom::FailedRoute(broken.failed), broken.began))
    }

    fn route_behind(
        &self,
        symptom: &HarmSymptom,
        change: &RecentChange,
        ignored: &[IgnoredRoutes],
    ) -> Option<FailedRoute> {
        let failed = self.suspicious_route(change, ignored)?.failed;
        failed.explains(symptom.code()).then_some(failed)
    }

    fn suspicious_route(&self, change: &RecentChange, ignored: &[IgnoredRoutes]) -> Option<RouteSuspicion> {
        let applies =
            |ignored: &&IgnoredRoutes| ignored.reach(&self.reads) || change.contact != ChangeContact::Read;
        self.routes.suspicious_since(change.before.at, |route, kind| {
            !ignored.iter().filter(applies).any(|ignored| ignored.cover(route))
                && (route.variant.is_none() || change.contact == ChangeContact::Read)
                && !self.changes.iter().any(|other| other.excuses(kind.measure(), change))
        })
    }
}

impl RecentChange {
    fn may_cause_harm_at(&self, onset: SteadyTime) -> bool {
        self.contact == ChangeContact::Read || onset.since(self.before.at) <= NEIGHBOUR_ONSET_MAX
    }

    /// An intended effect must not be blamed on an earlier change either, whose past does not show it. But what is
    /// intended for another service does not excuse a change that this one reads.
    fn excuses(&self, measure: Measure, other: &Self) -> bool {
        self.ignored.contains(&measure)
            && other.before.at.since(self.before.at) <= PROVEN_AFTER
            && (self.contact == ChangeContact::Read || other.contact != ChangeContact::Read)
    }
}
