//! Fixture: four instances of the service `checkout` in `prod`, which inherits the config `k` from `default`.

use crate::fleet::members::report;
use crate::world::{World, environment, page, project};
use application::fleet::InstanceReport;
use application::jobs::{Job, JobBoard, JobTime};
use application::ports::{Clock as _, Freshness};
use application::{KeyFilter, RequestContext, VisibleAlert, VisibleHarm};
use domain::{AlertState, LabelName, LabelValue};
use std::time::Duration;

/// What every instance does in ten seconds.
#[derive(Clone, Copy, Debug)]
pub enum Conduct {
    /// It finishes 50 requests.
    Works,
    FailsAFifth,
    Hangs,
    Refuses,
    /// It works, and refuses many more requests of a scanner.
    IsScanned,
    Idles,
    Silent,
    /// It restarts without a word.
    Restarts,
    /// Here and below, an instance with another id takes its place.
    ReportsCrash,
    Leaves,
    IsKilled,
}

pub struct Shop {
    pub world: World,
    pub term: u64,
    pub has_measures: bool,
    job: Box<dyn Job>,
    instances: Vec<InstanceReport>,
    starts: u64,
}

fn label(name: &str) -> LabelName {
    LabelName::parse(name).expect("a name")
}

impl Shop {
    /// The instances have worked for two minutes. They read the keys that begin with `k`.
    pub async fn new() -> Box<Self> {
        let world = Box::pin(World::layered()).await;
        Box::pin(world.put("k", "1")).await;
        let job = world.test.application.fleet.harm_job();
        let mut shop =
            Box::new(Self { world, term: 1, has_measures: true, job, instances: Vec::new(), starts: 0 });
        shop.instances = (0..4).map(|_| shop.start()).collect();
        shop.pass(120, Conduct::Works).await;
        shop
    }

    pub async fn pass(&mut self, seconds: u64, conduct: Conduct) {
        for _ in 0..seconds / 10 {
            self.world.test.clock.advance(10_000);
            for at in 0..self.instances.len() {
                self.instances[at] = Box::pin(self.act(self.instances[at].clone(), conduct)).await;
            }

            let now = self.world.test.clock.now();
            let time = JobTime { now, uptime: Duration::ZERO, rested: Duration::ZERO, term: Some(self.term) };
            self.job.run(time, &JobBoard::default().add("job")).await.expect("the job succeeds");
        }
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
    pub async fn states(&self) -> Vec<AlertState> {
        self.alerts_for(&self.world.test.admin).await.iter().map(|shown| shown.alert.state).collect()
    }

    pub async fn harm(&self) -> VisibleHarm {
        self.alerts_for(&self.world.test.admin).await.remove(0).harm.expect("an alert about harm")
    }

    pub async fn commands(&self) -> Vec<String> {
        self.harm()
            .await
            .changes
            .iter()
            .filter_map(|suspect| Some(suspect.undo?.command(&suspect.change.id)))
            .collect()
    }

    fn start(&mut self) -> InstanceReport {
        self.starts += 1;
        let id = format!("web-{}", self.starts);
        let mut new = InstanceReport { reads: KeyFilter::prefix("k").into(), ..report(&id, &id) };
        std::sync::Arc::make_mut(&mut new.identity.labels)
            .insert(label("service"), LabelValue::parse("checkout").expect("a value"));
        new
    }

    async fn act(&mut self, mut instance: InstanceReport, conduct: Conduct) -> InstanceReport {
        match conduct {
            Conduct::Silent => return instance,
            Conduct::Restarts => instance = InstanceReport { identity: instance.identity, ..self.start() },
            Conduct::ReportsCrash | Conduct::Leaves | Conduct::IsKilled => {
                instance.vitals.crash =
                    matches!(conduct, Conduct::ReportsCrash).then(|| "no pool".to_owned());
                instance.vitals.is_stopping = matches!(conduct, Conduct::Leaves);
                self.send(instance).await;
                instance = self.start();
            }
            _ => {}
        }
        count_work(&mut instance, conduct);
        self.send(instance.clone()).await;
        instance
    }

    async fn send(&self, mut instance: InstanceReport) {
        instance.vitals.measures.take_if(|_| !self.has_measures);
        let test = &self.world.test;
        test.application.fleet.report(&test.admin, &environment("prod"), instance).await.expect("accepted");
    }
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
