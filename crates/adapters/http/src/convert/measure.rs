//! Bodies of the measures of a rollout, and of what a plan can detect.

use domain::{Measure, MeasurePoint, MeasureResult, MetricValue, PlanDetection};
use guardian_api::{DetectionBody, MeasurePointBody, MeasureResultBody};
use std::collections::BTreeSet;

/// Maximum length of a quoted name, in characters.
const QUOTED_MAX: usize = 64;

pub(super) fn ignored_measures(names: &[String]) -> Result<BTreeSet<Measure>, String> {
    let unknown = |name: &str| {
        let known = measure_names(&Measure::ALL).join(", ");
        format!("ignore has the unknown measure `{name:.QUOTED_MAX$}`; the measures are {known}")
    };
    names.iter().map(|name| Measure::named(name).ok_or_else(|| unknown(name))).collect()
}

pub(super) fn measure_names<'a>(measures: impl IntoIterator<Item = &'a Measure>) -> Vec<String> {
    measures.into_iter().map(|measure| measure.name().to_owned()).collect()
}

pub(super) fn point_body(point: &MeasurePoint) -> MeasurePointBody {
    MeasurePointBody {
        at: point.at.to_string(),
        cohort: point.cohort.map(MetricValue::get),
        stable: point.stable.map(MetricValue::get),
        worse: point.is_worse,
    }
}

pub(super) fn measure_body(result: &MeasureResult) -> MeasureResultBody {
    MeasureResultBody {
        name: result.measure.name().to_owned(),
        state: result.verdict.name().to_owned(),
        events: result.events,
        cohort: result.cohort.map(MetricValue::get),
        stable: result.stable.map(MetricValue::get),
        earlier: result.earlier.map(MetricValue::get),
        history: result.history.iter().map(point_body).collect(),
    }
}

pub(super) fn detection_body(detection: &PlanDetection) -> DetectionBody {
    DetectionBody {
        group: detection.group.clone(),
        environment: detection.environment.to_string(),
        instances: detection.instances,
        events_per_second: detection.events_per_second.get(),
        detects: measure_names(&detection.detects),
        warns: measure_names(&detection.warns),
        untested: measure_names(&detection.untested),
        error_rate: detection.error_rate.map(MetricValue::get),
        enough_bake_seconds: detection.enough_bake_seconds,
    }
}
