//! The routes about which the replies to reports ask. A healthy instance lists none by itself. But once one instance has
//! an unlikely run, its judgement needs the past and the present of that route on the others.
//!
//! Every node sees every report, so each derives the same routes without the leader.
//!
//! During a rollout or a guard, a node also asks a few instances of each service for the counts of all their routes.

use domain::{Actor, CohortTag, EnvironmentId, RouteId};
use rollout_rules::{InstanceReport, OVERDUE, SteadyTime};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

/// Maximum number of routes of one service. Those whose runs began last are kept.
const ASKED_MAX: usize = 16;
/// For so long after its last run, a route is still asked for. The answers then show its recovery.
const ASKED_FOR: Duration = Duration::from_mins(1);
/// Among more instances, one of them always has a short run by chance, which must not enlarge the reports of all.
const SMALL_FLEET_MAX: usize = 100;
const LARGE_FLEET_RESULTS_MIN: u64 = 5;
/// One node asks so many instances of a service that have the same candidates for all their routes.
const SAMPLE_MAX: usize = 20;
/// Without the label `service`, a credential stands for a service, but it may also be that of a single host.
const UNLABELLED_SAMPLE_MAX: usize = 100;

/// By environment and the label `service`. Instances without that label share one list.
#[derive(Debug, Default)]
pub(super) struct AskedRoutes(BTreeMap<EnvironmentId, BTreeMap<String, AskedOfService>>);

#[derive(Debug, Default)]
struct AskedOfService {
    routes: Vec<AskedRoute>,
    /// The instances that list all their routes.
    sample: BTreeMap<CohortTag, SampledInstance>,
}

#[derive(Debug)]
struct SampledInstance {
    /// `None` if it has the label `service`.
    credential: Option<Actor>,
    candidates: Vec<u64>,
    asked_at: SteadyTime,
}

#[derive(Debug)]
struct AskedRoute {
    number: u32,
    began: SteadyTime,
    listed_at: SteadyTime,
}

impl AskedRoutes {
    pub(super) fn note(
        &mut self,
        environment: &EnvironmentId,
        fleet_size: usize,
        report: &InstanceReport,
        listed_at: SteadyTime,
    ) {
        for item in report.vitals.routes.iter().flat_map(|routes| &routes.items) {
            let Some(run) = item.run.filter(|_| item.is_worth_asking()) else { continue };
            if fleet_size > SMALL_FLEET_MAX && run.results < LARGE_FLEET_RESULTS_MIN {
                continue;
            }

            // The other calls of its route are the control of a variant.
            let whole = RouteId { name: item.route.name.clone(), variant: None };
            let asked = &mut self.of_service(environment, report).routes;
            asked.retain(|route| route.is_current(listed_at));
            for number in [item.route.number(), whole.number()] {
                if let Some(known) = asked.iter_mut().find(|route| route.number == number) {
                    known.listed_at = known.listed_at.max(listed_at);
                } else {
                    asked.push(AskedRoute {
                        number,
                        began: listed_at - Duration::from_millis(run.began_ms),
                        listed_at,
                    });
                }
            }
            asked.sort_by_key(|route| Reverse(route.began));
            asked.truncate(ASKED_MAX);
        }
    }

    /// Whether a compared instance should list all its routes. One that does goes on, because its past is known.
    pub(super) fn samples(
        &mut self,
        environment: &EnvironmentId,
        (tag, credential): (CohortTag, &Actor),
        report: &InstanceReport,
        is_switched_back: bool,
        now: SteadyTime,
    ) -> bool {
        let sample = &mut self.of_service(environment, report).sample;
        let own = SampledInstance {
            credential: service_of(report).is_empty().then(|| credential.clone()),
            candidates: report.changes.keys().copied().collect(),
            asked_at: now,
        };

        let has_room = || {
            let alike = sample
                .values()
                .filter(|other| other.candidates == own.candidates && now.since(other.asked_at) < OVERDUE);
            alike.clone().count() < UNLABELLED_SAMPLE_MAX
                && alike.filter(|other| other.credential == own.credential).count() < SAMPLE_MAX
        };
        let is_asked = is_switched_back || sample.contains_key(&tag) || has_room();
        if is_asked {
            sample.insert(tag, own);
        }
        is_asked
    }

    /// The numbers of the routes that the next report of this instance should list.
    pub(super) fn numbers(
        &self,
        environment: &EnvironmentId,
        report: &InstanceReport,
        now: SteadyTime,
    ) -> Vec<u32> {
        let asked = self.0.get(environment).and_then(|services| services.get(service_of(report)));
        asked
            .into_iter()
            .flat_map(|asked| &asked.routes)
            .filter(|route| route.is_current(now))
            .map(|route| route.number)
            .collect()
    }

    pub(super) fn sweep(&mut self, now: SteadyTime) {
        for services in self.0.values_mut() {
            services.retain(|_, asked| {
                asked.sample.retain(|_, instance| now.since(instance.asked_at) < ASKED_FOR);
                !asked.sample.is_empty() || asked.routes.iter().any(|route| route.is_current(now))
            });
        }
        self.0.retain(|_, services| !services.is_empty());
    }

    fn of_service(&mut self, environment: &EnvironmentId, report: &InstanceReport) -> &mut AskedOfService {
        self.0.entry(environment.clone()).or_default().entry(service_of(report).to_owned()).or_default()
    }
}

impl AskedRoute {
    fn is_current(&self, now: SteadyTime) -> bool {
        now.since(self.listed_at) < ASKED_FOR
    }
}

fn service_of(report: &InstanceReport) -> &str {
    let label = report.identity.labels.iter().find(|(name, _)| name.as_str() == "service");
    label.map_or("", |(_, value)| value.as_str())
}
