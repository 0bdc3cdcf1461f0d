//! The health of an instance, the candidates that its application has, and what is to blame for a failure. It does no
//! I/O, and knows no configs.

use guardian_api::{
    CandidateReportBody, CandidateStateBody, HealthStateBody, InstanceHealthBody, InstanceReportBody,
};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// How long checks may go on failing after a candidate was rejected, before the next one is blamed.
const RECOVERY_TIME: Duration = Duration::from_secs(5);

/// The condition of the application behind an [`InstanceReporter`](crate::InstanceReporter). It is reported from the
/// first call of [`Self::take`] on.
#[derive(Clone, Debug, Default)]
pub struct InstanceCondition {
    /// Whether the application has a health check. Without one, it counts as working for as long as it is ready.
    pub has_check: bool,
    /// Whether the application must restart to take a change.
    pub reloads_by_restart: bool,
    pub(super) stage: ProcessStage,
    /// The start of the last check if it passed, or the reason of its failure. `None` before the first result, and
    /// after a candidate was blamed.
    result: Option<Result<Instant, String>>,
    /// Present from a start until the application is ready, or has used up its time.
    start: Option<StartPeriod>,
    /// Why the last check of that time failed.
    start_failure: Option<String>,
    candidates: BTreeMap<u64, TakenCandidate>,
    /// Whether a healthy application has got a stable change, and has passed no check since.
    has_unproven_change: bool,
    /// The change request that was blamed last, until the next result.
    blamed: Option<u64>,
    pub(super) restart: Option<RestartRequest>,
}

/// What a failed health check means.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum HealthFinding {
    /// Nothing yet: the application is starting or stopping.
    Inconclusive,
    /// The candidate of this change request must be rejected.
    Candidate(u64),
    /// The stable changes since the last successful check must be rejected.
    StableChange,
    /// No change is to blame.
    Sick,
}

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(super) enum ProcessStage {
    /// The program reports only a status.
    #[default]
    Undescribed,
    Running,
    Stopping,
}

/// The question whether the application may restart.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct RestartRequest {
    revision: u64,
    pub(super) at: Instant,
}

/// The time in which failed checks do not count. It begins with the first of them.
#[derive(Clone, Copy, Debug)]
struct StartPeriod {
    limit: Duration,
    began: Option<Instant>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
struct TakenCandidate {
    at: Instant,
    is_applied: bool,
    /// Whether the application was healthy when it took the candidate, or since.
    was_healthy: bool,
}

impl InstanceCondition {
    /// Records that the application is about to get exactly the candidates of these change requests.
    pub fn take(&mut self, requests: &BTreeSet<u64>) {
        if self.is_stopping() {
            return;
        }
        self.stage = ProcessStage::Running;
        self.restart = None;
        self.candidates.retain(|id, _| requests.contains(id));
        let new = TakenCandidate { at: Instant::now(), is_applied: false, was_healthy: self.was_healthy() };
        for id in requests {
            self.candidates.entry(*id).or_insert(new);
        }
    }

    /// Forgets the candidates of these change requests, so that [`Self::take`] treats them as new.
    pub fn forget(&mut self, requests: &BTreeSet<u64>) {
        self.candidates.retain(|id, _| !requests.contains(id));
    }

    /// Records that the application gets other stable configs.
    pub fn take_stable_change(&mut self) {
        self.has_unproven_change |= self.was_healthy();
    }

    /// Records a start, a restart or a reload, after which checks may fail for `limit`.
    pub fn starting(&mut self, limit: Duration) {
        if !self.is_stopping() {
            let left = self.start.map_or_default(StartPeriod::left);
            self.start = Some(StartPeriod { limit: limit.max(left), began: None });
        }
    }

    /// Records a successful check that `began` while the application had the candidates of these change requests.
    pub fn passed(&mut self, began: Instant, requests: &BTreeSet<u64>) {
        self.result = Some(Ok(began));
        self.start = None;
        self.start_failure = None;
        self.blamed = None;
        self.has_unproven_change = false;
        for (id, candidate) in &mut self.candidates {
            candidate.is_applied |= requests.contains(id);
            candidate.was_healthy = true;
        }
    }

    /// Records a failed check. It blames the newest change that a healthy application has got. The reason is sent as
    /// it is, so it must not quote secret values.
    pub fn failed(&mut self, reason: &str) -> HealthFinding {
        if let Some(start) = &mut self.start {
            start.began.get_or_insert_with(Instant::now);
            self.start_failure = Some(super::body::one_line(reason));
        }
        if self.is_stopping() || self.start.is_some_and(|start| !start.left().is_zero()) {
            return HealthFinding::Inconclusive;
        }
        let suspects = self.candidates.iter().filter(|(_, candidate)| {
            candidate.was_healthy && !(candidate.is_applied && self.has_unproven_change)
        });
        self.blame(self.newest(suspects.map(|(id, _)| *id)), reason)
    }

    /// Records that the application has exited. It blames the newest candidate, whatever the health was before.
    pub fn exited(&mut self, reason: &str) -> HealthFinding {
        self.blame(self.newest(self.candidates.keys().copied()), reason)
    }

    /// The one of these change requests whose candidate was taken last. One that is not taken yet comes first.
    pub fn newest(&self, requests: impl IntoIterator<Item = u64>) -> Option<u64> {
        let now = Instant::now();
        requests.into_iter().max_by_key(|id| (self.candidates.get(id).map_or(now, |taken| taken.at), *id))
    }

    pub fn is_stopping(&self) -> bool {
        self.stage == ProcessStage::Stopping
    }

    pub(super) fn state(&self) -> HealthStateBody {
        match self.result {
            Some(Err(_)) => HealthStateBody::Failing,
            Some(Ok(_)) if self.start.is_none() => HealthStateBody::Ok,
            _ => HealthStateBody::Starting,
        }
    }

    /// Asks for a restart, or repeats the open question. `None` if the application serves nobody, and need not ask.
    pub(super) fn ask_to_restart(&mut self, revision: u64) -> Option<RestartRequest> {
        let serves = self.state() == HealthStateBody::Ok && !self.is_stopping();
        serves.then(|| *self.restart.get_or_insert(RestartRequest { revision, at: Instant::now() }))
    }

    /// When the newest candidate was taken.
    pub(super) fn last_taken_at(&self) -> Option<Instant> {
        self.candidates.values().map(|candidate| candidate.at).max()
    }

    /// The start of the last check, if it passed.
    pub(super) fn passed_at(&self) -> Option<Instant> {
        self.result.as_ref()?.as_ref().ok().copied()
    }

    /// Whether the application is healthy on stable configs, and is about to neither restart nor stop.
    pub(super) fn is_steady(&self) -> bool {
        self.state() == HealthStateBody::Ok
            && self.stage == ProcessStage::Running
            && self.candidates.is_empty()
            && self.restart.is_none()
    }

    /// Whether the cluster must learn at once of the difference.
    pub(super) fn is_news(&self, earlier: &Self) -> bool {
        self.state() != earlier.state()
            || self.start_failure.is_some() != earlier.start_failure.is_some()
            || self.stage != earlier.stage
            || self.candidates != earlier.candidates
            || self.restart != earlier.restart
    }

    /// Adds the condition to a report that has the status.
    pub(super) fn describe(&self, body: &mut InstanceReportBody) {
        if self.stage == ProcessStage::Undescribed {
            return;
        }
        body.sdk = Some(crate::SDK.to_owned());
        body.stopping = self.is_stopping();
        body.reloads_by_restart = self.reloads_by_restart;
        body.restart_for = self.restart.map(|request| request.revision);
        body.changes.retain(|change| {
            change.state == CandidateStateBody::Rejected || !self.candidates.contains_key(&change.id)
        });
        let proven_until = match self.result {
            Some(Ok(_)) if !self.has_check && self.start.is_none() => Some(Instant::now()),
            Some(Ok(began)) => Some(began),
            _ => None,
        };
        for (id, candidate) in &self.candidates {
            if body.changes.iter().any(|change| change.id == *id) {
                continue;
            }
            if candidate.is_applied {
                let proven = proven_until.map_or_default(|until| until - candidate.at);
                let mut change = CandidateReportBody::new(*id, CandidateStateBody::Applied);
                change.proven_ms = u64::try_from(proven.as_millis()).ok();
                body.changes.push(change);
            } else {
                body.pending.push(*id);
            }
        }
        body.health = Some(self.health(&body.changes));
    }

    /// After a rejection, the application fails until it is ready again. With another candidate it is only starting,
    /// because the failure would count against that rollout too.
    fn health(&self, changes: &[CandidateReportBody]) -> InstanceHealthBody {
        let blamed = self.blamed.filter(|blamed| self.candidates.keys().all(|id| id == blamed));
        let rejection = changes.iter().find(|change| Some(change.id) == blamed);
        let reason = self.result.clone().and_then(Result::err).or_else(|| rejection?.reason.clone());
        let state = if reason.is_some() { HealthStateBody::Failing } else { self.state() };
        let mut health = InstanceHealthBody::new(state);
        health.reason = reason.or_else(|| self.start_failure.clone());
        health
    }

    fn was_healthy(&self) -> bool {
        self.passed_at().is_some()
    }

    fn blame(&mut self, request: Option<u64>, reason: &str) -> HealthFinding {
        self.blamed = request;
        self.start_failure = None;
        self.start = request.map(|_| StartPeriod { limit: RECOVERY_TIME, began: None });
        self.result = request.is_none().then(|| Err(super::body::one_line(reason)));
        match request {
            Some(id) => HealthFinding::Candidate(id),
            None if self.has_unproven_change => HealthFinding::StableChange,
            None => HealthFinding::Sick,
        }
    }
}

impl StartPeriod {
    fn left(self) -> Duration {
        self.limit.saturating_sub(self.began.map_or_default(|began| began.elapsed()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::advance;

    const SECOND: Duration = Duration::from_secs(1);

    /// A healthy application that took these candidates, each a second before its check.
    async fn running(requests: &[u64]) -> InstanceCondition {
        let mut condition = InstanceCondition { has_check: true, ..InstanceCondition::default() };
        for count in 0..=requests.len() {
            let taken = requests[..count].iter().copied().collect();
            condition.take(&taken);
            advance(SECOND).await;
            condition.passed(Instant::now(), &taken);
        }
        condition
    }

    fn report(condition: &InstanceCondition) -> InstanceReportBody {
        let mut body = InstanceReportBody::new("boot", 1);
        condition.describe(&mut body);
        body
    }

    #[tokio::test(start_paused = true)]
    async fn the_proof_ends_at_the_start_of_the_last_successful_check() {
        let mut condition = running(&[7]).await;
        advance(SECOND * 8).await;
        assert_eq!(report(&condition).changes[0].proven_ms, Some(1000));
        condition.has_check = false;
        assert_eq!(report(&condition).changes[0].proven_ms, Some(9000));
    }

    #[tokio::test(start_paused = true)]
    async fn the_older_candidate_is_blamed_if_the_application_does_not_recover() {
        let mut condition = running(&[9, 7]).await;
        assert_eq!(condition.failed("down"), HealthFinding::Candidate(7));
        condition.take(&[9].into());
        assert_eq!(condition.failed("down"), HealthFinding::Inconclusive);
        advance(RECOVERY_TIME).await;
        assert_eq!(condition.failed("down"), HealthFinding::Candidate(9));
    }

    #[tokio::test(start_paused = true)]
    async fn a_stable_change_is_blamed_before_a_proven_candidate_and_after_the_start_time() {
        let mut condition = running(&[7]).await;
        condition.take_stable_change();
        condition.starting(SECOND);
        assert_eq!(condition.failed("down"), HealthFinding::Inconclusive);
        let health = report(&condition).health.expect("health");
        assert_eq!((health.state, health.reason.as_deref()), (HealthStateBody::Starting, Some("down")));
        advance(SECOND).await;
        assert_eq!(condition.failed("down"), HealthFinding::StableChange);
    }

    #[tokio::test(start_paused = true)]
    async fn a_sick_application_blames_no_change_and_need_not_ask_for_a_restart() {
        let mut condition = running(&[]).await;
        assert_eq!(condition.failed("down"), HealthFinding::Sick);
        condition.take(&[7].into());
        condition.take_stable_change();
        assert_eq!(condition.failed("down"), HealthFinding::Sick);
        assert_eq!(report(&condition).pending, [7]);
        assert_eq!(condition.ask_to_restart(5), None);
    }
}
