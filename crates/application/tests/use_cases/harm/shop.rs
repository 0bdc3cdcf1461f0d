//! Fixture: four instances of the service `checkout` in `prod`, which inherits the config `k` from `default`, and
//! two of the service `billing`, which does not read it. A leader watches them, and runs their rollouts.

use crate::fleet::members::report;
use crate::world::{World, config, content, environment, page, project};
use application::fleet::{CandidateVerdict, InstanceReport, RoutePast, RouteReport, RouteRun};
use application::jobs::{Job, JobBoard, JobTime};
use application::ports::{Clock as _, Freshness};
use application::{KeyFilter, RequestContext, Step, SuspectRequest, Transact, VisibleAlert, VisibleHarm};
use domain::{
    AlertKind, AlertState, BindingChange, ChangeKind, ChangeRequest, ChangeRequestId, CohortTag, Ending,
    GuardState, InstanceName, LabelName, LabelValue, Message, Precondition, RequestTerms, RolloutPlan,
    RouteId, RouteName, RunKind,
};
use std::time::Duration;

/// What every instance does in ten seconds.
#[derive(Clone, Copy, Debug)]
pub enum Conduct {
    /// It finishes 50 requests.
    Works,
    FailsAFifth,
    /// It works, but one call of a route fails.
    BreaksRoute,
    /// The same, but only with the candidate of the first request.
    BreaksRouteWithCandidate,
    Hangs,
    Refuses,
    /// It works, and refuses many more requests of a scanner.
    IsScanned,
    Idles,
    Silent,
    /// It restarts without a word.
    Restarts,
    /// Each instance leaves in turn, and is replaced, once every 40 seconds.
    RecyclesOne,
    /// Here and below, an instance with another id takes its place.
    ReportsCrash,
    Leaves,
    IsKilled,
}

impl Conduct {
    pub fn fails_if(is_harmed: bool) -> Self {
        if is_harmed { Self::FailsAFifth } else { Self::Works }
    }
}

pub struct Shop {
    pub world: World,
    pub term: u64,
    pub has_measures: bool,
    jobs: [Box<dyn Job>; 2],
    uptime: Duration,
    instances: Vec<InstanceReport>,
    starts: u64,
}

fn label(name: &str) -> LabelName {
    LabelName::parse(name).expect("a name")
}

pub fn is_billing(instance: &InstanceReport) -> bool {
    !instance.reads.covers(&config("k").key)
}

fn request_id(number: u64) -> ChangeRequestId {
    ChangeRequestId { project: project("p"), number }
}

impl Shop {
    /// The instances have worked for two minutes. Those of `checkout` read the keys that begin with `k`.
    pub async fn new() -> Box<Self> {
        let world = Box::pin(World::layered()).await;
        Box::pin(world.put("k", "1")).await;
        let jobs = [world.test.application.rollouts.job(), world.test.application.fleet.harm_job()];
        let mut shop = Box::new(Self {
            world,
            term: 1,
            has_measures: true,
            jobs,
            uptime: Duration::ZERO,
            instances: Vec::new(),
            starts: 0,
        });
        shop.instances = (0..6).map(|at| shop.start(at >= 4)).collect();
        shop.pass(120, Conduct::Works).await;
        shop
    }

    /// Meanwhile, `billing` works.
    pub async fn pass(&mut self, seconds: u64, conduct: Conduct) {
        self.pass_each(seconds, |instance| if is_billing(instance) { Conduct::Works } else { conduct }).await;
    }

    /// Meanwhile, `checkout` works.
    pub async fn pass_in_billing(&mut self, seconds: u64, conduct: Conduct) {
        self.pass_each(seconds, |instance| if is_billing(instance) { conduct } else { Conduct::Works }).await;
    }

    pub async fn pass_each(&mut self, seconds: u64, conduct_of: impl Fn(&InstanceReport) -> Conduct) {
        let rested = Duration::from_secs(10);
        for _ in 0..seconds / 10 {
            self.world.test.clock.advance(10_000);
            self.uptime += rested;
            for at in 0..self.instances.len() {
                let instance = self.instances[at].clone();
                let conduct = match conduct_of(&instance) {
                    Conduct::RecyclesOne if self.uptime.as_secs() % 40 == 10 * at as u64 => Conduct::Leaves,
                    Conduct::BreaksRouteWithCandidate => {
                        let has_candidate = self.has_candidate(&instance, &self.stored(1));
                        if has_candidate { Conduct::BreaksRoute } else { Conduct::Works }
                    }
                    conduct => conduct,
                };
                self.instances[at] = Box::pin(self.act(instance, conduct)).await;
            }

            let now = self.world.test.clock.now();
            let time = JobTime { now, uptime: self.uptime, rested, term: Some(self.term) };
            for job in &mut self.jobs {
                if job.due(time).await == Some(Duration::ZERO) {
                    Box::pin(job.run(time, &JobBoard::default().add("job"))).await.expect("the job succeeds");
                }
            }
        }
    }

    /// Submits and applies a request that writes these documents in `default`.
    pub async fn request(&self, documents: &[(&str, &str)], plan: Option<RolloutPlan>) {
        let put = |(key, text): &(&str, &str)| Step::Put {
            id: config(key),
            content: content(text),
            mode: None,
            binding: BindingChange::Keep,
            expected: Precondition::Any,
            kind: ChangeKind::Update,
        };
        let transact = Transact { steps: documents.iter().map(put).collect(), message: Message::default() };
        let terms = RequestTerms { plan, ..RequestTerms::default() };

        let test = &self.world.test;
        let changes = &test.application.changes;
        Box::pin(changes.submit(&test.admin, transact, terms)).await.expect("submitted");
        let id = test.node.state().changes(&project("p")).next_back().expect("it exists").id.clone();
        Box::pin(changes.apply(&test.admin, &id)).await.expect("applied");
    }

    /// Starts the first rollout, and lets time pass until it has admitted an instance.
    pub async fn roll_out(&mut self, documents: &[(&str, &str)], plan: RolloutPlan) {
        self.request(documents, Some(plan)).await;
        while self.canary().is_none() {
            assert_eq!(self.ending(1), None);
            self.pass(10, Conduct::Works).await;
        }
    }

    /// Lets time pass until the rollout is applied.
    pub async fn finish(&mut self, number: u64, conduct: Conduct) {
        while self.ending(number).is_none() {
            self.pass(10, conduct).await;
        }
        let end = self.stored(number).end.expect("it has ended");
        assert_eq!(end.ending, Ending::Applied, "{}", end.reason.as_str());
    }

    pub async fn abort(&self, number: u64) {
        let test = &self.world.test;
        Box::pin(test.application.rollouts.abort(&test.admin, &request_id(number))).await.expect("aborted");
    }

    pub fn ending(&self, number: u64) -> Option<Ending> {
        self.stored(number).end.map(|end| end.ending)
    }

    pub fn guard(&self, number: u64) -> GuardState {
        self.stored(number).guard().expect("a guard").state
    }

    /// The first instance that the first rollout has admitted.
    pub fn canary(&self) -> Option<InstanceName> {
        let request = self.stored(1);
        let member = self.instances.iter().find(|instance| self.has_candidate(instance, &request));
        Some(member?.identity.name.clone())
    }

    pub async fn alerts_for(&self, ctx: &RequestContext) -> Vec<VisibleAlert> {
        let alerts = &self.world.test.application.alerts;
        alerts
            .list(ctx, &project("p"), None, page(10, None, None), Freshness::STALE)
            .await
            .expect("permitted")
            .items
    }

    /// Of all alerts, the newest first.
    pub async fn kinds(&self) -> Vec<AlertKind> {
        self.alerts_for(&self.world.test.admin).await.iter().map(|shown| shown.alert.cause.kind).collect()
    }

    /// Of the alerts about harm, the newest first.
    pub async fn states(&self) -> Vec<AlertState> {
        self.harm_alerts().await.iter().map(|shown| shown.alert.state).collect()
    }

    pub async fn state_of(&self, kind: AlertKind) -> AlertState {
        let alerts = self.alerts_for(&self.world.test.admin).await;
        alerts.iter().find(|shown| shown.alert.cause.kind == kind).expect("such an alert").alert.state
    }

    pub async fn harm(&self) -> VisibleHarm {
        self.harm_alerts().await.remove(0).harm.expect("an alert about harm")
    }

    pub async fn message(&self) -> String {
        self.harm_alerts().await.remove(0).alert.cause.message
    }

    pub async fn request_commands(&self) -> Vec<String> {
        self.harm().await.requests.iter().filter_map(SuspectRequest::command).collect()
    }

    pub async fn commands(&self) -> Vec<String> {
        self.harm()
            .await
            .changes
            .iter()
            .filter_map(|suspect| Some(suspect.undo?.command(&suspect.change.id)))
            .collect()
    }

    async fn harm_alerts(&self) -> Vec<VisibleAlert> {
        let mut alerts = self.alerts_for(&self.world.test.admin).await;
        alerts.retain(|shown| shown.harm.is_some());
        alerts
    }

    fn stored(&self, number: u64) -> ChangeRequest {
        self.world.test.node.state().change(&request_id(number)).expect("it exists").clone()
    }

    fn has_candidate(&self, instance: &InstanceReport, request: &ChangeRequest) -> bool {
        let identity = &instance.identity;
        let tag =
            CohortTag::of_instance(&environment("prod").name, &self.world.test.admin.actor, &identity.name);
        !is_billing(instance) && request.covers(tag, &identity.name, &identity.labels, false)
    }

    fn start(&mut self, is_billing: bool) -> InstanceReport {
        self.starts += 1;
        let id = format!("web-{}", self.starts);
        let (service, prefix) = if is_billing { ("billing", "invoices") } else { ("checkout", "k") };
        let mut new = InstanceReport { reads: KeyFilter::prefix(prefix).into(), ..report(&id, &id) };
        std::sync::Arc::make_mut(&mut new.identity.labels)
            .insert(label("service"), LabelValue::parse(service).expect("a value"));
        new
    }

    async fn act(&mut self, mut instance: InstanceReport, conduct: Conduct) -> InstanceReport {
        let is_billing = is_billing(&instance);
        match conduct {
            Conduct::Silent => return instance,
            Conduct::Restarts => {
                instance = InstanceReport { identity: instance.identity, ..self.start(is_billing) }
            }
            Conduct::ReportsCrash | Conduct::Leaves | Conduct::IsKilled => {
                instance.vitals.crash =
                    matches!(conduct, Conduct::ReportsCrash).then(|| "no pool".to_owned());
                instance.vitals.is_stopping = matches!(conduct, Conduct::Leaves);
                self.send(instance).await;
                instance = self.start(is_billing);
            }
            _ => {}
        }
        count_work(&mut instance, conduct);
        count_route(&mut instance, conduct);
        self.send(instance.clone()).await;
        instance
    }

    async fn send(&self, mut instance: InstanceReport) {
        instance.vitals.measures.take_if(|_| !self.has_measures);
        let test = &self.world.test;
        let state = test.node.state();
        let candidates = state.rollouts().filter(|request| self.has_candidate(&instance, request));
        instance.changes = candidates.map(|request| (request.id.number, CandidateVerdict::Applied)).collect();
        instance.applied = state.revision();
        test.application
            .fleet
            .report(&test.admin, &environment("prod"), instance, &application::ReportedUses::default())
            .await
            .expect("accepted");
    }
}

/// Each instance has had 500 calls of the route, and lists it as if it were asked.
fn count_route(instance: &mut InstanceReport, conduct: Conduct) {
    let items = &mut instance.vitals.routes.get_or_insert_default().items;
    let previous = items.pop();
    let results = previous.as_ref().and_then(|item| item.run).map_or(0, |run| run.results) + 1;

    // Its successes after a run are counted.
    let usual = RoutePast { elapsed_ms: 900_000, successes: 499, failures: 1, ..RoutePast::default() };
    let mut past = previous.map_or(usual, |item| item.past);
    if !matches!(conduct, Conduct::BreaksRoute) && (results > 1 || past != usual) {
        past.failures += results - 1;
        past.successes += 1;
    }

    let began_ms = results.saturating_sub(2) * 10_000;
    let run = RouteRun { kind: RunKind::Failure, results, began_ms, last_ms: 0 };
    items.push(RouteReport {
        route: RouteId { name: RouteName::parse("POST /checkout").expect("a name"), variant: None },
        past,
        last_call_ms: 0,
        run: matches!(conduct, Conduct::BreaksRoute).then_some(run),
        counts: None,
    });
}

pub fn count_work(instance: &mut InstanceReport, conduct: Conduct) {
    let measures = instance.vitals.measures.get_or_insert_default();
    measures.uptime_ms += 10_000;
    let work = measures.work.get_or_insert_default();
    work.oldest_open_ms = if matches!(conduct, Conduct::Hangs) { work.oldest_open_ms + 10_000 } else { 0 };
    match conduct {
        Conduct::Hangs | Conduct::Idles => {}
        Conduct::FailsAFifth => {
            work.failed += 10;
            work.durations[3] += 40;
        }
        Conduct::Refuses => work.client_errors += 50,
        Conduct::IsScanned => {
            work.client_errors += 500;
            work.durations[3] += 50;
        }
        _ => work.durations[3] += 50,
    }
    work.finished = work.durations[3] + work.failed + work.client_errors;
    work.started = work.finished + u64::from(work.oldest_open_ms > 0);

    let signals = &mut instance.vitals.signals;
    signals.insert(label("requests"), domain::EventCounts { total: work.finished, bad: work.failed });
    // A busy, healthy signal must not hide the failures of another.
    signals.entry(label("cache")).or_default().total += 100_000;
}
