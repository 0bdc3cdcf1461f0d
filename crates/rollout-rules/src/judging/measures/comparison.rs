//! The work of a cohort in one window, its references, and the verdict on each measure.

use super::windows::has_work;
use crate::observations::WorkSample;
use crate::rule_set::RuleSet;
use crate::survey::needs_stable_instances;
use crate::thresholds::measures::{
    ABORT_EVENTS, CPU_FACTOR, CPU_SECONDS_MIN, KEPT_TRAFFIC_MIN, REPAIR_MARGIN, SCANNED_SHARE_MIN,
    STUCK_AFTER_MIN_MS, VERDICT_EVENTS, WINDOW_MAX,
};
use domain::{Measure, MeasureVerdict};
use std::time::Duration;

#[derive(Debug, Default)]
pub(super) struct WorkComparison {
    pub(super) instances: usize,
    /// False if the application has neither a middleware nor a timer.
    pub(super) counts_work: bool,
    pub(super) cohort: WorkSample,
    pub(super) own_past: WorkSample,
    /// Its own past, or if that has too little work, the work of its peers.
    pub(super) usual: Option<WorkSample>,
    pub(super) stable: WorkSample,
    /// How the traffic has changed on the stable instances that had any. It is the lower quartile, because a leader that
    /// was elected after a switch from blue to green counts both among them.
    pub(super) stable_traffic_ratio: Option<f64>,
    /// Of the busiest stable instance, now or before.
    pub(super) peak_cores: f64,
    /// Up to this age, open work may be one of the long jobs that the service has now and then.
    pub(super) long_job_ms: u64,
}

/// Whether the cohort is worse than each reference.
struct Deviation {
    from_past: bool,
    /// `None` without stable instances that have work.
    from_stable: Option<bool>,
}

impl WorkComparison {
    /// Seen or expected.
    pub(super) fn events(&self) -> f64 {
        let expected = self.usual.as_ref().map_or(0.0, |usual| self.cohort.expected_events(usual));
        expected.max(self.cohort.work.finished as f64)
    }

    pub(super) fn may_abort(&self) -> bool {
        self.events() >= ABORT_EVENTS || !self.counts_work
    }

    /// Rule `too_little_work`: a stage waits for five events, if the usual rate gives twenty before the timeout. Once
    /// twenty were due and did not come, the traffic has ended: the measure `traffic` judges that, and the stage does not
    /// wait. It also waits while all work is open, until that ends or is stuck.
    pub(super) fn awaits_work(&self, time_left: Duration) -> bool {
        if has_work(&self.cohort) || time_left.is_zero() {
            return false;
        }

        let until_stuck =
            Duration::from_millis(self.stuck_after_ms().saturating_sub(self.cohort.work.oldest_open_ms));
        let may_be_stuck =
            self.cohort.work.finished == 0 && self.cohort.work.oldest_open_ms > 0 && until_stuck < time_left;
        self.will_have_events(time_left) && (self.events() < ABORT_EVENTS || may_be_stuck)
    }

    /// Whether the cohort has next to no work, although the stable instances have.
    pub(super) fn is_idle(&self) -> bool {
        // An application may begin to count only with its first job.
        let cohort = WorkSample { work_elapsed_ms: self.cohort.elapsed_ms, ..self.cohort.clone() };
        !has_work(&cohort)
            && cohort.expected_events(&self.stable) >= VERDICT_EVENTS
            && cohort.has_ended_compared_with(&self.stable)
    }

    /// Rule `worse_measure`: a measure is worse compared with both the cohort's own past and the stable instances.
    /// Without the latter, only a hang can be. Anything less is a warning.
    pub(super) fn verdict(&self, measure: Measure, time_left: Duration, rules: RuleSet) -> MeasureVerdict {
        let Some(deviation) = self.deviation(measure) else { return MeasureVerdict::Untested };
        if !deviation.from_past {
            return self.verdict_without_harm(measure);
        }

        let is_of_change = deviation.from_stable.unwrap_or(!needs_stable_instances(measure))
            || !rules.compares_with_stable();
        let is_excused = needs_stable_instances(measure) && rules.excuses_repairs() && self.is_repair();
        if is_of_change && !is_excused && (self.may_abort() || self.will_have_events(time_left)) {
            MeasureVerdict::Worse
        } else {
            MeasureVerdict::Warning
        }
    }

    fn verdict_without_harm(&self, measure: Measure) -> MeasureVerdict {
        let is_shown = match measure {
            Measure::Cpu => true,
            Measure::Duration => self.cohort.good() as f64 >= VERDICT_EVENTS,
            Measure::Errors | Measure::Hang | Measure::ClientErrors | Measure::Traffic => {
                has_work(&self.cohort)
            }
        };
        if is_shown { MeasureVerdict::Passing } else { MeasureVerdict::Untested }
    }

    /// `None` if there is too little to compare.
    fn deviation(&self, measure: Measure) -> Option<Deviation> {
        let usual = self.usual.as_ref().filter(|_| self.events() >= VERDICT_EVENTS);
        match measure {
            Measure::Errors | Measure::ClientErrors | Measure::Duration => {
                usual.map(|_| Deviation { from_past: false, from_stable: None })
            }
            // Stable instances that hang too are no excuse: one instance can hold a lock that all need.
            Measure::Hang => {
                Some(Deviation { from_past: self.hangs_compared_with(usual?), from_stable: None })
            }
            Measure::Traffic => usual.and_then(|_| self.lost_traffic()),
            Measure::Cpu => self.cpu_usage(),
        }
    }

    fn hangs_compared_with(&self, usual: &WorkSample) -> bool {
        let mut cohort = self.cohort.clone();
        if self.has_long_job() {
            cohort.work.oldest_open_ms = 0;
        }
        cohort.hangs_compared_with(usual)
    }

    /// Rule `lost_traffic`: work starts at under a tenth of the cohort's own earlier rate, while over three quarters
    /// of the peers that had work keep it. In a switch from blue to green, they lose it too.
    fn lost_traffic(&self) -> Option<Deviation> {
        let earlier = self.own_past.traffic();
        let from_past = !self.cohort.keeps_traffic(earlier);
        let from_stable = self
            .stable_traffic_ratio
            .map(|ratio| ratio > KEPT_TRAFFIC_MIN && !self.cohort.keeps_traffic(earlier * ratio));

        let is_busy = from_past && self.has_long_job();
        (has_work(&self.own_past) && !is_busy).then_some(Deviation { from_past, from_stable })
    }

    /// Rule `cpu_usage`: it is twice as high and half a core more, and also twice as high for each unit of good work.
    /// Where no work is counted, any instance may have a batch job, so the busiest stable one is the reference.
    fn cpu_usage(&self) -> Option<Deviation> {
        let is_known = |sample: &WorkSample| sample.cpu_elapsed_ms >= u64::from(CPU_SECONDS_MIN) * 1000;
        let past = [&self.own_past, &self.stable].into_iter().find(|sample| is_known(sample))?;
        let has_events = has_work(&self.cohort) || (self.events() >= VERDICT_EVENTS && !self.has_long_job());
        if !is_known(&self.cohort) || (self.counts_work && !has_events) {
            return None;
        }

        let cost = |sample: &WorkSample| sample.cores() / sample.per_second(sample.good()).max(f64::EPSILON);
        // A past with little work has a high cost for each unit.
        let usual_cost = if has_work(&self.stable) { cost(past).min(cost(&self.stable)) } else { cost(past) };
        let stable_cores = if self.counts_work { self.stable.cores() } else { self.peak_cores };
        Some(Deviation {
            from_past: self.cohort.is_busier_than(past.cores())
                && cost(&self.cohort) >= CPU_FACTOR * usual_cost,
            from_stable: is_known(&self.stable).then(|| self.cohort.is_busier_than(stable_cores)),
        })
    }

    /// Rule `repair`: failures are quick and cheap, and their retries are traffic. So where a change ends them, the
    /// duration, the traffic and the CPU only warn.
    pub(super) fn is_repair(&self) -> bool {
        let good_share =
            |sample: &WorkSample| sample.good() as f64 / sample.work.started.max(sample.good()).max(1) as f64;
        // A scanner adds 4xx responses to the stable instances, but takes none of their good work.
        let good_rate = |sample: &WorkSample| sample.per_second(sample.good());
        let is_scanned = self.stable.share(self.stable.work.client_errors) >= SCANNED_SHARE_MIN
            && 2.0 * good_rate(&self.stable) > good_rate(&self.cohort);

        self.stable.work.started as f64 >= VERDICT_EVENTS
            && !is_scanned
            && good_share(&self.cohort) >= good_share(&self.stable) + REPAIR_MARGIN
    }

    fn has_long_job(&self) -> bool {
        (STUCK_AFTER_MIN_MS + 1..=self.stuck_after_ms()).contains(&self.cohort.work.oldest_open_ms)
    }

    fn stuck_after_ms(&self) -> u64 {
        self.usual.as_ref().map_or(0, WorkSample::stuck_after_ms).max(self.long_job_ms)
    }

    fn will_have_events(&self, within: Duration) -> bool {
        let Some(usual) = self.usual.as_ref().filter(|_| self.counts_work) else { return false };
        let rate = usual.per_second(usual.work.finished) * self.instances as f64;
        (self.events() + rate * within.as_secs_f64()).min(rate * WINDOW_MAX.as_secs_f64()) >= ABORT_EVENTS
    }
}
