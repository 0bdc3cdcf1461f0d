//! What a case can ask about a scenario, besides the outcome of its stage. Each answer includes the latest events.

use super::instance::FakeInstance;
use super::request::close;
use super::scenario::Scenario;
use super::values::{Second, steady, wall_time};
use crate::{EnvironmentPace, FleetSurvey, Observations, PacedChanges, RecalledChange, RuleSet, StatusCause};
use domain::{Ending, Measure, MeasureVerdict, Sickness, SignalResult};

impl Scenario {
    pub(crate) fn cohort_ids(self) -> Vec<String> {
        let scenario = self.at(0);
        let cohort = scenario.instances.iter().filter(|instance| instance.is_in_cohort(&scenario.request));
        cohort.map(FakeInstance::id).map(str::to_owned).collect()
    }

    /// The instances that are switched back now.
    pub(crate) fn switched(self) -> Vec<String> {
        let switched = self.instances.iter().filter(|instance| instance.is_switched_back(&self.request));
        switched.map(FakeInstance::id).map(str::to_owned).collect()
    }

    pub(crate) fn size(self) -> usize {
        self.cohort_ids().len()
    }

    pub(crate) fn bake_end(self) -> Option<Second> {
        self.at(0).times.bake_end.map(|end| end.as_millis() / 1000)
    }

    /// The size and the name of each service group.
    pub(crate) fn groups(self) -> Vec<String> {
        let groups = self.at(0).survey().groups;
        groups.iter().map(|group| format!("{} {}", group.instances.len(), group.name)).collect()
    }

    pub(crate) fn untested(self) -> String {
        let configs = self.at(0).survey().untested;
        configs.iter().map(|id| format!("{}/{}", id.environment, id.key)).collect::<Vec<_>>().join(" ")
    }

    /// Why `web-1` counts as already unhealthy.
    pub(crate) fn symptom(self) -> Option<Sickness> {
        let scenario = self.at(0);
        match scenario.survey().groups[0].instances[0].status(&scenario.observations().moment) {
            Some((_, Some(StatusCause::Symptom(symptom)))) => Some(symptom),
            _ => None,
        }
    }

    pub(crate) fn signal(self) -> SignalResult {
        self.at(0).memory.signal_results().into_values().flatten().next().expect("a signal")
    }

    /// The verdict at the end of the stage.
    pub(crate) fn shown(self, measure: Measure) -> MeasureVerdict {
        let mut results = self.at(3600).memory.measure_results().into_values().flatten();
        results.find(|result| result.measure == measure).expect("a measure").verdict
    }

    /// Aborts the rollout. Returns how many instances must wait to give up the change, if none has after so long.
    pub(crate) fn waiting_after(mut self, seconds: Second) -> usize {
        close(&mut self.request, Ending::Aborted, self.now - seconds);

        let recalled =
            RecalledChange::of(&self.request).filter(|change| change.is_paced(wall_time(self.now)));
        let changes = PacedChanges { rolling: Vec::new(), recalled: recalled.into_iter().collect() };
        let instances = &self.observations().environments[0].instances;
        EnvironmentPace::new(instances, &changes, RuleSet::general(), steady(self.now), wall_time(self.now))
            .waiting
            .len()
    }

    /// What the end of the guard says, if it is untested.
    pub(crate) fn untested_end(self) -> Option<domain::UntestedGuard> {
        self.at(3600).untested_guard
    }

    pub(crate) fn survey(&self) -> FleetSurvey {
        let Observations { environments, moment, .. } = self.observations();
        FleetSurvey::for_display(environments, &moment)
    }
}
