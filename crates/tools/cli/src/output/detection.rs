//! What a plan can detect at the present traffic, in sentences.

use super::amount::{counted, named, span};
use super::evidence::percentage;
use super::inert;
use super::measures::short_number;
use guardian_client::api::DetectionBody;

pub fn detection_lines(groups: &[DetectionBody]) -> Vec<String> {
    groups.iter().flat_map(group_lines).collect()
}

fn group_lines(group: &DetectionBody) -> Vec<String> {
    let work = if group.events_per_second > 0.0 {
        format!("about {} a second", counted(&short_number(group.events_per_second), "event"))
    } else {
        "no requests or jobs reported so far".to_owned()
    };
    let place = inert(&format!("{} in {}", group.group, group.environment));
    let instances = counted(&group.instances, "instance");
    let list = |measures: &[String]| named(measures.iter().cloned());

    let lines = [
        Some(format!("The first cohort of {place} has {instances}, with {work}.")),
        list(&group.detects).map(|measures| format!("  These measures can stop the change: {measures}.")),
        list(&group.warns)
            .map(|measures| format!("  Without stable instances, these only warn: {measures}.")),
        list(&group.untested).map(|measures| format!("  These would remain untested: {measures}.")),
        group
            .error_rate
            .map(|rate| format!("  The bake very likely notices if {} of the work fails.", percentage(rate))),
        group
            .enough_bake_seconds
            .map(|seconds| format!("  At this traffic, a bake of {} is enough.", span(seconds.into()))),
    ];
    lines.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_forecast_names_its_measures_and_the_bake_that_is_enough() {
        let group = json!({"group": "web", "environment": "prod", "instances": 1, "events_per_second": 0.5,
            "detects": ["errors", "hang"], "warns": ["traffic"], "untested": ["cpu"], "error_rate": 0.29,
            "enough_bake_seconds": 200});
        let expected = [
            "The first cohort of web in prod has 1 instance, with about 0.5 events a second.",
            "  These measures can stop the change: errors, hang.",
            "  Without stable instances, these only warn: traffic.",
            "  These would remain untested: cpu.",
            "  The bake very likely notices if 29% of the work fails.",
            "  At this traffic, a bake of 3m20s is enough.",
        ];
        assert_eq!(detection_lines(&[serde_json::from_value(group).expect("a forecast")]), expected);
    }
}
