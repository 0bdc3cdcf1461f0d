//! The part of a follower in the fleet: it reports what the application has got from the replica, and how it fares.
//! It does not know how configs reach the application, or how its health is checked.

use super::{ConfigsByKey, Pattern, Replica};
use crate::output::note;
use crate::program::{ProgramWork, SilenceWatch};
use futures_util::future::BoxFuture;
use guardian_client::{HealthFinding, InstanceReporter, InstanceStatus};
use std::collections::{BTreeMap, BTreeSet};
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

/// Success, or the reason of the failure without secret values.
pub type HealthResult = Result<(), String>;

/// Reports one environment of an instance.
pub struct Participant {
    replica: watch::Sender<Replica>,
    reporter: Arc<InstanceReporter>,
    status: InstanceStatus,
    /// The replica whose configs the application has got.
    taken: Replica,
    /// The generation of the replica that was processed last.
    generation: u64,
    /// The stable configs with which the application was healthy last.
    confirmed: ConfigsByKey,
    outcome: TakenOutcome,
    check: HealthPhase,
    /// Present if the work of the application is counted.
    silence: Option<SilenceWatch>,
    /// The keys that the application surely gets; `None` for all keys of the replica.
    delivered: Option<Vec<Pattern>>,
}

/// What the health checks need from the caller.
#[derive(Debug)]
pub enum HealthStep {
    /// Call [`Participant::begin_check`].
    Due,
    /// Call [`Participant::conclude`] or [`Participant::check_again`].
    Ended { began: Instant, result: HealthResult },
}

/// How the application fares with the configs that it has got last.
enum TakenOutcome {
    Unknown,
    /// Its checks fail, and do not count yet.
    Unready,
    Healthy,
    /// It fails since a stable change, for this reason.
    Harmed(String),
    Sick,
}

enum HealthPhase {
    /// The application must get other configs first.
    Suspended,
    DueAt(Instant),
    Running {
        began: Instant,
        result: BoxFuture<'static, HealthResult>,
    },
    EndedAt(Instant),
}

impl Participant {
    pub fn new(replica: watch::Sender<Replica>, reporter: Arc<InstanceReporter>) -> Self {
        reporter.report_used(BTreeSet::new(), false);
        Self {
            replica,
            reporter,
            status: InstanceStatus::default(),
            taken: Replica::default(),
            generation: 0,
            confirmed: ConfigsByKey::new(),
            outcome: TakenOutcome::Unknown,
            check: HealthPhase::Suspended,
            silence: None,
            delivered: None,
        }
    }

    /// Says that only these keys are written to files. The application may ask for the replica's other keys or not.
    #[must_use]
    pub fn delivering(self, patterns: Vec<Pattern>) -> Self {
        Self { delivered: Some(patterns), ..self }
    }

    /// Reports this work, and rejects a candidate with which its source falls silent. The application may still be
    /// starting for `start_time` after a successful health check.
    pub fn count_work(&mut self, work: ProgramWork, start_time: Duration) {
        self.silence = Some(SilenceWatch::new(work, self.reporter.signals(), start_time));
    }

    pub fn reporter(&self) -> &Arc<InstanceReporter> {
        &self.reporter
    }

    /// The replica whose configs the application has got.
    pub fn taken(&self) -> &Replica {
        &self.taken
    }

    /// Waits until the application may restart for `next`. The cluster has already paced a new candidate.
    pub fn restart_turn(&self, next: &Replica) -> impl Future<Output = ()> + use<> {
        let must_ask = next.new_since(&self.taken).is_empty();
        let revision = next.state.as_ref().filter(|_| must_ask).map(|state| state.revision);
        let reporter = self.reporter.clone();
        async move {
            if let Some(revision) = revision {
                reporter.restart_turn(revision).await;
            }
        }
    }

    /// Must complete before the application gets the configs of `next`. `differs` says whether it can tell them from
    /// its present ones.
    pub async fn take(&mut self, next: Replica, differs: bool) {
        let is_stable_change = differs && stable_configs(&next) != stable_configs(&self.taken);
        let new = next.new_since(&self.taken);
        let has_new_candidate = !new.is_empty();
        self.reporter.condition(|condition| {
            condition.forget(&new);
            condition.take(&next.running());
            if is_stable_change {
                condition.take_stable_change();
            }
        });
        if let Some(silence) = &mut self.silence {
            let running = next.running();
            let new = if differs { new } else { BTreeSet::new() };
            silence.take(&running, &new);
            self.reporter.signals().note_change(differs, &running, &self.taken.promoted_in(&next));
        }
        if differs {
            self.outcome = TakenOutcome::Unknown;
        }
        if differs || has_new_candidate || matches!(self.check, HealthPhase::Suspended) {
            self.check_again(Duration::ZERO);
        }
        self.taken = next;
        self.report_used();
        self.report();
        if has_new_candidate {
            self.reporter.announced().await;
        }
    }

    /// Ends a running health check, and sets the time of the next one.
    pub fn check_at(&mut self, at: Instant) {
        self.check = HealthPhase::DueAt(at);
    }

    /// Ends a running health check, and asks for another after a delay. A time that is already set stays, so that
    /// frequent changes cannot put the check off.
    pub fn check_again(&mut self, delay: Duration) {
        if !matches!(self.check, HealthPhase::DueAt(_)) {
            self.check_at(Instant::now() + delay);
        }
    }

    /// Waits until a health check ends, or until one is due and `may_begin`. The wait can be cancelled and repeated.
    pub async fn health_step(&mut self, may_begin: bool) -> HealthStep {
        match &mut self.check {
            HealthPhase::Running { began, result } => {
                let step = HealthStep::Ended { began: *began, result: result.await };
                self.check = HealthPhase::EndedAt(Instant::now());
                return step;
            }
            HealthPhase::DueAt(at) if may_begin => sleep_until(*at).await,
            HealthPhase::EndedAt(at) if may_begin => self.reporter.check_due(*at).await,
            _ => pending().await,
        }
        HealthStep::Due
    }

    pub fn begin_check(&mut self, result: BoxFuture<'static, HealthResult>) {
        self.check = HealthPhase::Running { began: Instant::now(), result };
    }

    /// Accepts the candidates after a successful check, or rejects what is to blame. [`Self::processed`] must follow.
    pub fn conclude(&mut self, began: Instant, result: HealthResult) {
        if let Err(reason) = result {
            let reason = format!("the health check failed: {reason}");
            return self.blame(self.reporter.condition(|condition| condition.failed(&reason)), reason);
        }
        if matches!(self.outcome, TakenOutcome::Harmed(_) | TakenOutcome::Sick) {
            note("the health check passes again");
        } else if matches!(self.outcome, TakenOutcome::Unready) {
            note("the health check passes");
        }
        self.outcome = TakenOutcome::Healthy;
        self.reporter.condition(|condition| condition.passed(began, &self.taken.running()));
        Replica::accept(&self.replica, &self.taken.running());
        if let Some((suspects, reason)) = self.silence.as_mut().and_then(SilenceWatch::judge) {
            self.reject(&suspects, &reason);
        }
    }

    /// Reports that the application starts or reloads, and that its checks may fail for `limit`.
    pub fn starting(&self, limit: Duration) {
        self.reporter.condition(|condition| condition.starting(limit));
    }

    /// Rejects what is to blame for the exit of the application. [`Self::processed`] must follow.
    pub fn exited(&mut self, reason: String) {
        match self.reporter.condition(|condition| condition.exited(&reason)) {
            // In a crash loop, each process must repeat the rejection of the first one.
            HealthFinding::Sick if self.confirmed.is_empty() => {
                note(&reason);
                self.confirmed = stable_configs(&self.taken).cloned().unwrap_or_default();
                self.outcome = TakenOutcome::Harmed(reason);
            }
            finding => self.blame(finding, reason),
        }
    }

    /// Reports as a crash that the application cannot be given any configs.
    pub async fn cannot_start(&self, reason: &str) {
        self.reporter.condition(|condition| {
            condition.take(&BTreeSet::new());
            condition.exited(reason);
        });
        self.report();
        self.reporter.crash(reason).await;
    }

    /// Reports that the application has the stable configs that were taken, except the `rejected` keys. Their revision
    /// is reported once the application is healthy with them, or rejects one.
    pub fn processed(&mut self, mut rejected: BTreeMap<String, String>) {
        if self.replica.borrow().generation() == self.taken.generation() {
            // Only the revision can differ.
            self.taken.clone_from(&self.replica.borrow());
        }
        let Some(stable) = self.taken.stable().filter(|_| self.taken.is_confirmed()) else { return };
        rejected.extend(stable.unreadable.iter().map(|(key, config)| (key.clone(), config.detail.clone())));
        match &self.outcome {
            TakenOutcome::Healthy if is_same(&stable.configs, &self.confirmed) => {}
            TakenOutcome::Healthy => self.confirmed.clone_from(&stable.configs),
            TakenOutcome::Harmed(reason) => {
                for (key, reason) in blamed_keys(&stable.configs, &self.confirmed, reason) {
                    rejected.entry(key).or_insert(reason);
                }
            }
            TakenOutcome::Sick if !rejected.is_empty() || stable.configs == self.confirmed => {}
            TakenOutcome::Sick | TakenOutcome::Unknown | TakenOutcome::Unready => {
                self.status.rejected.extend(rejected);
                return self.report();
            }
        }
        self.reporter.allow(self.taken.report_allowance);
        if self.generation == self.taken.generation() {
            self.reporter.advance(stable.revision);
        } else if stable.revision == self.status.revision {
            // The change may be the end of an outage, after which the nodes may not know the instance.
            self.reporter.repeat();
        }
        self.generation = self.taken.generation();
        self.status.revision = stable.revision;
        self.status.rejected = rejected;
        self.report();
    }

    /// Rejects the newest of these candidates, after a failure that has no known cause among them.
    pub fn reject(&self, suspects: &BTreeSet<u64>, reason: &str) {
        let newest = self.reporter.condition(|condition| condition.newest(suspects.iter().copied()));
        Replica::reject(&self.replica, &newest.into_iter().collect(), reason);
        self.report();
    }

    /// Reports the verdicts of the replica, once a server has answered.
    pub fn report(&self) {
        let replica = self.replica.borrow();
        if replica.is_confirmed() {
            self.reporter
                .report(InstanceStatus { changes: replica.verdicts().clone(), ..self.status.clone() });
        }
    }

    fn report_used(&self) {
        let is_delivered =
            |key: &&String| self.delivered.as_ref().is_none_or(|all| all.iter().any(|one| one.matches(key)));
        let keys = stable_configs(&self.taken).into_iter().flat_map(ConfigsByKey::keys);
        let (used, others): (BTreeSet<_>, BTreeSet<_>) = keys.partition(is_delivered);
        self.reporter.report_used(used.into_iter().cloned().collect(), !others.is_empty());
    }

    fn blame(&mut self, finding: HealthFinding, reason: String) {
        let is_new =
            matches!(self.outcome, TakenOutcome::Unknown | TakenOutcome::Unready | TakenOutcome::Healthy);
        match finding {
            HealthFinding::Candidate(id) => {
                self.outcome = TakenOutcome::Unknown;
                self.check = HealthPhase::Suspended;
                self.reject(&[id].into(), &reason);
            }
            HealthFinding::StableChange if is_new => {
                note(&format!("the last change is rejected: {reason}"));
                self.outcome = TakenOutcome::Harmed(reason);
            }
            HealthFinding::Inconclusive if matches!(self.outcome, TakenOutcome::Unknown) => {
                note(&format!("not ready yet: {reason}"));
                self.outcome = TakenOutcome::Unready;
            }
            HealthFinding::Sick if is_new => {
                note(&reason);
                self.outcome = TakenOutcome::Sick;
            }
            _ => {}
        }
    }
}

impl std::fmt::Debug for Participant {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Participant").field("status", &self.status).finish_non_exhaustive()
    }
}

fn stable_configs(replica: &Replica) -> Option<&ConfigsByKey> {
    replica.stable().map(|state| &state.configs)
}

/// Compares addresses, which is cheap enough for every health check.
fn is_same(one: &ConfigsByKey, other: &ConfigsByKey) -> bool {
    one.values().map(Arc::as_ptr).eq(other.values().map(Arc::as_ptr))
}

/// The keys to blame if `wanted` cannot be used: those that differ from `accepted`, or else those that changed last.
pub fn blamed_keys(wanted: &ConfigsByKey, accepted: &ConfigsByKey, reason: &str) -> BTreeMap<String, String> {
    let mut keys: Vec<&String> =
        wanted.keys().chain(accepted.keys()).filter(|key| wanted.get(*key) != accepted.get(*key)).collect();
    if keys.is_empty() {
        let newest = wanted.values().map(|config| config.meta.revision).max();
        keys.extend(
            wanted.iter().filter(|(_, config)| Some(config.meta.revision) == newest).map(|(key, _)| key),
        );
    }
    keys.into_iter().map(|key| (key.clone(), reason.to_owned())).collect()
}
