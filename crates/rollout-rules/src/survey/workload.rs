//! Which instances of a service group have enough work to test a change.

#![expect(clippy::cast_precision_loss, reason = "rates are estimates")]

use super::instance::ClassifiedInstance;
use super::service_group::ServiceGroup;
use crate::observations::WorkSample;
use crate::thresholds::measures::VERDICT_EVENTS;

/// The best tester first.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum Workload {
    Busy,
    Unknown,
    Idle,
}

pub(crate) struct Workloads {
    /// Of the instances that have any work; `None` if there are none, or they are different services.
    median_rate: Option<f64>,
}

impl Workloads {
    pub(crate) fn of(group: &ServiceGroup) -> Self {
        let present = group.representatives().filter(|instance| instance.history.is_present());
        let mut rates: Vec<_> = present.filter_map(present_rate).filter(|rate| *rate > 0.0).collect();
        rates.sort_by(f64::total_cmp);

        Self { median_rate: rates.get(rates.len() / 2).copied().filter(|_| !group.has_several_services) }
    }

    /// Rule `busy_first`: instances with at least half of the median work are admitted first.
    pub(crate) fn of_instance(&self, instance: &ClassifiedInstance) -> Workload {
        match present_rate(instance).zip(self.median_rate) {
            // It has lost its place for want of work, whatever it had before the candidate.
            Some(_) if instance.attempt.is_some() && !instance.is_in_cohort() => Workload::Idle,
            Some((rate, median)) if 2.0 * rate >= median => Workload::Busy,
            Some(_) => Workload::Idle,
            None => Workload::Unknown,
        }
    }
}

/// Events for each millisecond: in the latest report if that says enough, because traffic moves, or else in the last minutes.
fn present_rate(instance: &ClassifiedInstance) -> Option<f64> {
    let rate = |sample: &WorkSample| {
        sample.work.started.max(sample.signals.total) as f64 / sample.elapsed_ms.max(1) as f64
    };
    let work = instance.history.work.as_ref()?;
    let latest = rate(work.latest());
    let Some(recent) = work.recent().as_deref().map(rate) else { return (latest > 0.0).then_some(latest) };

    let events = latest.max(recent) * work.latest().elapsed_ms as f64;
    Some(if events >= VERDICT_EVENTS { latest } else { recent })
}
