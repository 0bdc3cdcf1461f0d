//! An instance that does what a case says, and the history that a node would have of it.

use super::route::FakeRoute;
use super::values::{CANDIDATE, OTHER_CANDIDATE, Second, name, steady, wall_time};
use super::work::{FakeLoad, FakeWork};
use crate::{
    CandidateAttempt, CandidateVerdict, EndKind, InstanceHealth, InstanceHistory, InstanceIdentity,
    InstanceReport, InstanceVitals, KnownInstance, LOST_AFTER, OVERDUE, ProcessEnd, ProcessSpan,
    RouteReports, SteadyTime, WorkHistory,
};
use domain::{Actor, ChangeRequest, CohortTag, KeyFilter, Revision};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Copy, Debug)]
pub(crate) enum InstanceEvent {
    // What it is.
    RunsIn(&'static str),
    HasZone(&'static str),
    ReadsOnly(&'static str),
    /// It reads both changed keys only at its start.
    ReadsAtStart,
    IsEnrolled,
    ReloadsByRestart,
    RunsOtherCandidate,

    // Its past. Without these, it has run well for an hour.
    StartedAt(Second),
    CrashedAt(&'static [Second]),
    RestartedAt(&'static [Second]),
    LastReportedAt(Second),

    // What it does with the candidate from now on.
    Applies,
    Rejects,
    Ignores,
    /// The change is applied, so its reports no longer name the candidate.
    RunsItAsStable,

    // Its health.
    FailsHealthCheck,
    HangsInHealthCheck,
    IsStillStarting,
    RejectsStableConfig,
    LacksEarlierChange,
    SharesId,
    FallsSilent,
    LosesNode,
    /// From now on, the leader does not hear a node to which it may turn.
    MayBeUnheard,
    /// It reports again, and is healthy.
    Recovers,

    // The end of its process. After a crash or a clean restart, a new one takes its id at once.
    Crashes,
    Restarts,
    ShutsDown,

    /// So many bad events of so many, once.
    Counts(u64, u64),
    /// Its work from now on. The first one before the rollout is also that of the last minutes.
    Serves(FakeLoad),
    /// Its work from now on, but only while it runs the change.
    Suffers(FakeLoad),
    /// All nodes have restarted, and know only its reports from now on.
    LosesPast,
    LeavesUnused(&'static str),
    /// Its client reports routes, and lists none.
    CountsRoutes,
    /// It lists this route from now on.
    Calls(FakeRoute),
    /// It says that it does not know this route.
    Lacks(FakeRoute),
    /// It begins to run the other candidate now, or gives it up after an abort.
    TakesOtherCandidate,
    DropsOtherCandidate,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Contact {
    Reporting,
    Silent,
    NodeUnheard,
    ShutDown,
}

#[expect(clippy::struct_excessive_bools, reason = "the conditions are independent")]
pub(super) struct FakeInstance {
    pub(super) tag: CohortTag,
    pub(super) environment: &'static str,
    pub(super) lacks_earlier_change: bool,
    report: Arc<InstanceReport>,
    process: ProcessSpan,
    ended: Vec<ProcessSpan>,
    answer: Option<CandidateVerdict>,
    contact: Contact,
    is_check_hanging: bool,
    is_duplicate: bool,
    known_until: Option<SteadyTime>,
    work: Option<FakeWork>,
    /// It takes the place of the usual load while the instance runs the change.
    harm: Option<FakeLoad>,
    holds_inverse: bool,
    routes: Vec<FakeRoute>,
}

impl FakeInstance {
    pub(super) fn new(service: &str, number: usize, began: Second) -> Self {
        let id = format!("{service}-{number}");
        let labels = BTreeMap::from([(name("service"), name(service))]);
        let report = InstanceReport {
            identity: InstanceIdentity { name: name(&id), labels: labels.into(), is_enrolled: false },
            boot_id: String::new(),
            applied: Revision(1),
            reads: KeyFilter::default().into(),
            rejected: Vec::new(),
            changes: BTreeMap::new(),
            consumers: BTreeSet::new(),
            vitals: InstanceVitals { sdk: Some("test".to_owned()), ..InstanceVitals::default() },
        };

        Self {
            tag: CohortTag::of(&[&id]),
            environment: "prod",
            lacks_earlier_change: false,
            report: Arc::new(report),
            process: new_process(began),
            ended: Vec::new(),
            answer: Some(CandidateVerdict::Applied),
            contact: Contact::Reporting,
            is_check_hanging: false,
            is_duplicate: false,
            known_until: None,
            work: None,
            harm: None,
            holds_inverse: false,
            routes: Vec::new(),
        }
    }

    pub(super) fn id(&self) -> &str {
        self.report.identity.name.as_str()
    }

    /// Whether this is its id or its service.
    pub(super) fn is_named(&self, name: &str) -> bool {
        self.id().strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    }

    pub(super) fn is_in_cohort(&self, request: &ChangeRequest) -> bool {
        let identity = &self.report.identity;
        request.covers(self.tag, &identity.name, &identity.labels, identity.is_enrolled)
    }

    pub(super) fn is_switched_back(&self, request: &ChangeRequest) -> bool {
        request.rollout.as_ref().is_some_and(|rollout| rollout.is_switched_back(self.tag))
    }

    pub(super) fn undergo(&mut self, event: InstanceEvent, now: Second) {
        use InstanceEvent::*;

        let report = Arc::make_mut(&mut self.report);
        match event {
            RunsIn(environment) => self.environment = environment,
            HasZone(zone) => Arc::make_mut(&mut report.identity.labels).extend([(name("zone"), name(zone))]),
            ReadsOnly(key) => report.reads = KeyFilter::prefix(key).into(),
            ReadsAtStart => report.vitals.at_start = [name("cache"), name("db")].into(),
            IsEnrolled => report.identity.is_enrolled = true,
            ReloadsByRestart => report.vitals.reloads_by_restart = true,
            RunsOtherCandidate => report.changes.extend([(OTHER_CANDIDATE, CandidateVerdict::Applied)]),
            StartedAt(second) => self.process = new_process(second),
            CrashedAt(seconds) => self.replace_process(EndKind::CrashAndRestart, seconds),
            RestartedAt(seconds) => self.replace_process(EndKind::Shutdown, seconds),
            LastReportedAt(second) => {
                self.record_contact(steady(second));
                self.contact = Contact::Silent;
            }
            Applies => self.answer = Some(CandidateVerdict::Applied),
            Rejects => self.answer = Some(CandidateVerdict::Rejected(String::new())),
            Ignores => self.answer = None,
            RunsItAsStable => {
                report.applied = Revision(100);
                self.answer = None;
                self.drop_candidate(CANDIDATE);
            }
            FailsHealthCheck => report.vitals.health = Some(InstanceHealth::Failing(String::new())),
            HangsInHealthCheck => self.is_check_hanging = true,
            IsStillStarting => {
                report.vitals.health = Some(InstanceHealth::Starting);
                self.process.starting_since = Some(self.process.began);
                self.process.was_never_ready = true;
            }
            RejectsStableConfig => report.rejected.push((name("db"), String::new())),
            LacksEarlierChange => self.lacks_earlier_change = true,
            SharesId => self.is_duplicate = true,
            FallsSilent => self.contact = Contact::Silent,
            LosesNode => self.contact = Contact::NodeUnheard,
            MayBeUnheard => self.known_until = Some(steady(now)),
            Recovers => {
                report.vitals.health = Some(InstanceHealth::Ok);
                self.contact = Contact::Reporting;
            }
            Crashes => self.replace_process(EndKind::CrashAndRestart, &[now]),
            Restarts => self.replace_process(EndKind::Shutdown, &[now]),
            ShutsDown => {
                self.record_contact(steady(now));
                self.contact = Contact::ShutDown;
            }
            Serves(load) => self.work.get_or_insert_with(|| FakeWork::new(load, report, now)).load = load,
            Suffers(load) => self.harm = Some(load),
            LosesPast => self.work.as_mut().expect("it serves").history = WorkHistory::default(),
            LeavesUnused(key) => report.vitals.unused.extend([name(key)]),
            CountsRoutes => report.vitals.routes = Some(Box::default()),
            Calls(route) => {
                self.routes.retain(|known| known.id() != route.id());
                self.routes.push(route);
            }
            Lacks(route) => report.vitals.routes.get_or_insert_default().unknown = vec![route.id().number()],
            TakesOtherCandidate => {
                report.changes.insert(OTHER_CANDIDATE, CandidateVerdict::Applied);
                let attempt =
                    CandidateAttempt { took: steady(now), is_held: true, ..CandidateAttempt::default() };
                Arc::make_mut(&mut self.process.attempts).insert(OTHER_CANDIDATE, attempt);
            }
            DropsOtherCandidate => self.drop_candidate(OTHER_CANDIDATE),
            Counts(bad, total) => {
                let counters = report.vitals.signals.entry(name("requests")).or_default();
                counters.bad += bad;
                counters.total += total;
            }
        }
    }

    pub(super) fn send_report(&mut self, request: &ChangeRequest, now: SteadyTime) {
        if self.contact != Contact::Reporting {
            return;
        }
        self.record_contact(now);

        if let Some(applied) = request.end.as_ref().filter(|_| !self.report.vitals.at_start.is_empty()) {
            self.undergo(InstanceEvent::RunsItAsStable, now.as_millis() / 1000);
            let is_outdated = wall_time(self.process.began.as_millis() / 1000) <= applied.at;
            let vitals = &mut Arc::make_mut(&mut self.report).vitals;
            vitals.needs_restart = if is_outdated { vitals.at_start.clone() } else { BTreeSet::new() };
        }
        self.answer_candidate(request, now);
        if !self.routes.is_empty() {
            let items = self.routes.iter().filter_map(|route| route.report(now.as_millis() / 1000)).collect();
            Arc::make_mut(&mut self.report).vitals.routes =
                Some(Box::new(RouteReports { items, unknown: Vec::new() }));
        }

        let harm = self.harm.filter(|_| self.is_in_cohort(request));
        if let Some(work) = &mut self.work {
            work.count(harm.unwrap_or(work.load), Arc::make_mut(&mut self.report), now.as_millis() / 1000);
        }
    }

    fn drop_candidate(&mut self, number: u64) {
        Arc::make_mut(&mut self.report).changes.remove(&number);
        Arc::make_mut(&mut self.process.attempts).entry(number).and_modify(|attempt| attempt.is_held = false);
    }

    fn answer_candidate(&mut self, request: &ChangeRequest, now: SteadyTime) {
        let gets_inverse = request.is_guarded() && self.is_switched_back(request);
        if std::mem::replace(&mut self.holds_inverse, gets_inverse) != gets_inverse {
            self.undergo(InstanceEvent::RunsItAsStable, now.as_millis() / 1000);
            Arc::make_mut(&mut self.report)
                .changes
                .extend(gets_inverse.then_some((CANDIDATE, CandidateVerdict::Applied)));
        }
        if request.is_rolling() && !self.is_in_cohort(request) && self.report.changes.contains_key(&CANDIDATE)
        {
            self.drop_candidate(CANDIDATE);
        }

        let Some(answer) = self.answer.clone().filter(|_| self.is_in_cohort(request)) else { return };
        let report = Arc::make_mut(&mut self.report);
        let new_attempt = CandidateAttempt { took: now, ..CandidateAttempt::default() };
        let attempt = Arc::make_mut(&mut self.process.attempts).entry(CANDIDATE).or_insert(new_attempt);
        attempt.is_held = true;
        attempt.has_rejected |= answer != CandidateVerdict::Applied;
        attempt.was_failing |= report.is_failing();

        if attempt.has_rejected || report.is_ready() {
            report.changes.insert(CANDIDATE, answer);
        }
        if !attempt.has_rejected && report.is_ready() && !self.is_check_hanging {
            let proven_ms = now.since(attempt.took).as_secs() * 1000;
            attempt.applied.get_or_insert(now);
            attempt.proven_ms = Some(proven_ms);
            report.vitals.proven_ms.insert(CANDIDATE, proven_ms);
        }
    }

    pub(super) fn history(&self, now: SteadyTime) -> InstanceHistory {
        let last_report = self.process.last_report;
        let silent = now.since(last_report);
        let has_left = self.contact == Contact::ShutDown;
        let end = if has_left {
            Some(ProcessEnd { kind: EndKind::Shutdown, at: last_report })
        } else {
            let kind = if silent >= LOST_AFTER { EndKind::Silence } else { EndKind::Suspected };
            (silent >= OVERDUE).then(|| ProcessEnd { kind, at: last_report + OVERDUE })
        };

        let mut processes = self.ended.clone();
        processes.push(ProcessSpan { end, ..self.process.clone() });
        let history = InstanceHistory {
            latest: KnownInstance {
                credential: Actor::System,
                report: self.report.clone(),
                silent,
                has_left,
                restarted: None,
                restarts: 0,
                is_duplicate: self.is_duplicate,
            },
            tag: self.tag,
            processes,
            earlier_counters: None,
            is_node_unheard: self.contact == Contact::NodeUnheard && silent >= OVERDUE,
            known_until: self.known_until.unwrap_or(now),
            work: self.work.as_ref().map(|work| work.history.clone().into()),
            harmful_keys: Vec::new(),
        };
        let harmful_keys = history.is_harmed_by(OTHER_CANDIDATE).then(|| name("db")).into_iter().collect();
        InstanceHistory { harmful_keys, ..history }
    }

    fn record_contact(&mut self, at: SteadyTime) {
        self.process.last_report = at;
        self.process.alive_until = at;
    }

    fn replace_process(&mut self, kind: EndKind, seconds: &[Second]) {
        for &second in seconds {
            self.record_contact(steady(second));
            self.process.end = Some(ProcessEnd { kind, at: steady(second) });
            self.ended.push(std::mem::replace(&mut self.process, new_process(second)));
        }

        let report = Arc::make_mut(&mut self.report);
        report.boot_id = self.ended.len().to_string();
        report.changes.clear();
        report.vitals.signals.clear();
        report.vitals.measures = None;
    }
}

fn new_process(began: Second) -> ProcessSpan {
    ProcessSpan {
        began: steady(began),
        last_report: steady(began),
        alive_until: steady(began),
        starting_since: None,
        was_never_ready: false,
        end: None,
        attempts: Arc::default(),
    }
}
