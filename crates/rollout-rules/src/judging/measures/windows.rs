//! The recent work of the instances of one service group, and their work before the change.

use super::comparison::WorkComparison;
use crate::observations::{RolloutMoment, WorkHistory, WorkSample};
use crate::survey::{ClassifiedInstance, ServiceGroup};
use crate::thresholds::instances::LOST_AFTER;
use crate::thresholds::measures::{
    ABORT_EVENTS, EARLIER_WORK_LEAD, MEASURED_INSTANCES_MAX, RESTART_TIME, SAMPLE_MIN_MS, VERDICT_EVENTS,
    WINDOW, WINDOW_MAX,
};
use crate::time::SteadyTime;
use domain::CohortTag;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

#[derive(Debug, Default)]
pub(super) struct WorkWindows {
    cohort: BTreeMap<CohortTag, InstanceWindow>,
    stable: BTreeMap<CohortTag, InstanceWindow>,
    /// What the service group did just before this leader first saw it, and in all its time.
    group_past: Option<GroupPast>,
    /// All the work that the cohort has finished.
    pub(super) events: u64,
    pub(super) last_cohort_report: SteadyTime,
}

#[derive(Debug, Default)]
struct GroupPast {
    recent: WorkSample,
    total: WorkSample,
}

#[derive(Debug)]
struct InstanceWindow {
    /// The total of the last report that was counted.
    reading: WorkSample,
    past: Option<Arc<WorkSample>>,
    /// All that its process had done by the first report that was counted.
    lifetime: WorkSample,
    /// With the times of their arrival, the oldest first.
    samples: VecDeque<(SteadyTime, WorkSample)>,
}

impl WorkWindows {
    /// Adds the new reports. Returns whether anything about the cohort has changed.
    pub(super) fn count(&mut self, group: &ServiceGroup, moment: &RolloutMoment<'_>) -> bool {
        let past = self.group_past.get_or_insert_with(|| GroupPast::of(group, moment));
        let mut known_cohort = std::mem::take(&mut self.cohort);
        let mut known_stable = std::mem::take(&mut self.stable);
        let mut has_news = false;

        for instance in group.instances.iter().filter(|instance| is_measured(instance, moment)) {
            let Some(work) = &instance.history.work else { continue };
            let (known, kept) = if instance.is_in_cohort() {
                (&mut known_cohort, &mut self.cohort)
            } else {
                (&mut known_stable, &mut self.stable)
            };

            // A new window begins at this report, so the work around the switch belongs to neither side.
            let has_room = known.len() + kept.len() < MEASURED_INSTANCES_MAX;
            let window = known
                .remove(&instance.tag())
                .or_else(|| has_room.then(|| InstanceWindow::new(instance, work, moment)));
            let Some(mut window) = window else { continue };

            if let Some(mut sample) = window.take_new_work(work) {
                if instance.is_in_cohort() {
                    forget_earlier_hang(&mut sample, instance, &past.total, moment);
                    self.events = self.events.saturating_add(sample.work.finished);
                    self.last_cohort_report = moment.now;
                    has_news = true;
                }
                window.add(sample, moment.now);
            } else if window.samples.back().is_some_and(|(at, _)| moment.now.since(*at) > LOST_AFTER) {
                // A missing measure is never a bad one.
                window.samples.clear();
                has_news = true;
            }
            kept.insert(instance.tag(), window);
        }
        has_news || !known_cohort.is_empty()
    }

    /// Rule `measured_window`: the cohort's last 30 seconds count, or a longer time that has 20 events, seen or expected.
    /// Among different services, each instance is compared only with its own past.
    pub(super) fn compare(
        &self,
        group: &ServiceGroup,
        length: Duration,
        now: SteadyTime,
    ) -> Vec<WorkComparison> {
        let windows: Vec<_> = self.cohort.values().collect();
        let part_size = if group.has_several_services { 1 } else { MEASURED_INSTANCES_MAX };

        let compare = |part: &[&InstanceWindow]| {
            let mut length = length;
            loop {
                let since = now - length;
                let mut comparison = own_comparison(part, since);
                if !group.has_several_services {
                    self.add_peers(&mut comparison, since);
                }
                comparison.usual =
                    comparison.usual.take().or_else(|| work_before_hang(part, &comparison.cohort));

                let has_older =
                    part.iter().any(|window| window.samples.front().is_some_and(|(at, _)| *at <= since));
                if comparison.events() >= ABORT_EVENTS || !has_older || !comparison.counts_work {
                    comparison.long_job_ms =
                        self.group_past.as_ref().map_or(0, |past| past.total.long_job_ms());
                    return comparison;
                }
                length *= 2;
            }
        };
        windows.chunks(part_size).map(compare).collect()
    }

    fn add_peers(&self, comparison: &mut WorkComparison, since: SteadyTime) {
        let mut traffic_ratios = Vec::new();
        for window in self.stable.values() {
            let work = window.work_since(since);
            comparison.stable = std::mem::take(&mut comparison.stable).plus(&work);
            let earlier_cores = window.past.as_ref().map_or(0.0, |past| past.cores());
            comparison.peak_cores = comparison.peak_cores.max(work.cores()).max(earlier_cores);

            if let Some(past) =
                window.past.as_deref().filter(|past| has_work(past) && work.work_elapsed_ms > 0)
            {
                traffic_ratios.push(work.traffic() / past.traffic().max(f64::EPSILON));
            }
        }
        traffic_ratios.sort_by(f64::total_cmp);
        comparison.stable_traffic_ratio =
            traffic_ratios.get(traffic_ratios.len().saturating_sub(1) / 4).copied();

        if comparison.usual.is_none() {
            let mut others =
                [&comparison.stable].into_iter().chain(self.group_past.as_ref().map(|past| &past.recent));
            comparison.usual = others.find(|work| has_work(work)).cloned();
        }
    }
}

impl GroupPast {
    fn of(group: &ServiceGroup, moment: &RolloutMoment<'_>) -> Self {
        let recently_heard = group.representatives().filter(|instance| instance.silent_for() < WINDOW_MAX);

        let mut past = Self::default();
        for work in
            recently_heard.filter_map(|instance| instance.history.work.as_ref()).take(MEASURED_INSTANCES_MAX)
        {
            past.total = past.total.plus(work.total());
            if let Some(recent) = work.without(moment.candidate()) {
                past.recent = past.recent.plus(&recent);
            }
        }
        past
    }
}

impl InstanceWindow {
    fn new(instance: &ClassifiedInstance, work: &WorkHistory, moment: &RolloutMoment<'_>) -> Self {
        Self {
            reading: work.total().clone(),
            past: work.without(moment.candidate()),
            lifetime: WorkSample::since_start(instance.report()).unwrap_or_default(),
            samples: VecDeque::new(),
        }
    }

    fn take_new_work(&mut self, work: &WorkHistory) -> Option<WorkSample> {
        (work.total().elapsed_ms != self.reading.elapsed_ms).then(|| {
            let earlier = std::mem::replace(&mut self.reading, work.total().clone());
            work.total().clone().minus(&earlier)
        })
    }

    fn add(&mut self, mut sample: WorkSample, now: SteadyTime) {
        let counts_work = sample.work_elapsed_ms > 0;
        if let Some((_, short)) = self.samples.pop_back_if(|(_, last)| last.elapsed_ms < SAMPLE_MIN_MS) {
            sample = sample.plus(&short);
        }
        self.samples.push_back((now, sample));

        while let Some(&(oldest, _)) = self.samples.front() {
            let later_events: f64 =
                self.samples.iter().skip(1).map(|(_, later)| later.work.finished as f64).sum();
            let kept_for = if counts_work && later_events < ABORT_EVENTS { WINDOW_MAX } else { WINDOW };
            if now.since(oldest) <= kept_for {
                break;
            }
            self.samples.pop_front();
        }
    }

    fn work_since(&self, since: SteadyTime) -> WorkSample {
        let recent = self.samples.iter().rev().take_while(|(at, _)| *at > since);
        recent.fold(WorkSample::default(), |sum, (_, sample)| sum.plus(sample))
    }
}

fn own_comparison(windows: &[&InstanceWindow], since: SteadyTime) -> WorkComparison {
    let cohort =
        windows.iter().fold(WorkSample::default(), |sum, window| sum.plus(&window.work_since(since)));
    let pasts = windows.iter().filter_map(|window| window.past.as_deref());
    let own_past = pasts.fold(WorkSample::default(), WorkSample::plus);

    WorkComparison {
        instances: windows.len(),
        counts_work: windows.iter().any(|window| window.reading.work_elapsed_ms > 0),
        usual: has_work(&own_past).then(|| own_past.clone()),
        cohort,
        own_past,
        ..WorkComparison::default()
    }
}

/// The nodes lose the recent past when they all restart. If open work then never finishes, the counters since the start of
/// each process still show how much work is usual, and how long it takes.
fn work_before_hang(windows: &[&InstanceWindow], cohort: &WorkSample) -> Option<WorkSample> {
    if cohort.work.finished > 0 || cohort.work.oldest_open_ms == 0 {
        return None;
    }
    Some(windows.iter().fold(WorkSample::default(), |sum, window| sum.plus(&window.lifetime)))
        .filter(has_work)
}

pub(super) fn has_work(sample: &WorkSample) -> bool {
    sample.work.finished as f64 >= VERDICT_EVENTS
}

/// Whether its work is that of the change, or that of a healthy stable instance.
fn is_measured(instance: &ClassifiedInstance, moment: &RolloutMoment<'_>) -> bool {
    if instance.is_gone && instance.silent_for() > RESTART_TIME {
        return false;
    }
    if !instance.is_in_cohort() {
        return instance.is_healthy_by_itself();
    }

    let mut attempts = instance.history.attempts_of(moment.candidate());
    let has_applied =
        moment.is_guard() || attempts.any(|attempt| attempt.is_held && attempt.applied.is_some());
    has_applied && instance.is_judged && instance.rejection.is_none()
}

/// Work that got stuck before the instance was admitted is not the change's. A long job stays, because it explains why
/// the instance takes no other.
fn forget_earlier_hang(
    sample: &mut WorkSample,
    instance: &ClassifiedInstance,
    group_total: &WorkSample,
    moment: &RolloutMoment<'_>,
) {
    let age_ms = sample.work.oldest_open_ms;
    let began = moment.now - Duration::from_millis(age_ms);
    let is_earlier =
        instance.membership.admitted.is_some_and(|admitted| began + EARLIER_WORK_LEAD < admitted);
    if is_earlier && age_ms > group_total.long_job_ms() {
        sample.work.oldest_open_ms = 0;
    }
}
