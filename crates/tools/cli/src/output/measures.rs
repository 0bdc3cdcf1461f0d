//! The measures of a group as text for users: the cohort beside the stable instances, and what a rollout has shown.

use super::amount::{named, span};
use super::evidence::{percentage, sparkline};
use super::table::ListTable;
use super::{inert, parse_time};
use guardian_client::api::{CohortGroupBody, MeasurePointBody, MeasureResultBody};

/// With more bars, the stable side would not fit into 80 columns.
const BARS_MAX: usize = 15;

/// A table with a row for each measure, or only the summary if nothing was measured.
pub fn measure_table(group: &CohortGroupBody) -> Vec<String> {
    if group.measures.iter().all(|measure| measure.cohort.is_none() && highest(measure).is_none()) {
        return folded_measures(group);
    }

    let table = ListTable::new("measures", "MEASURE", |measure: &MeasureResultBody| inert(&measure.name))
        .column("STATE", |measure| inert(&measure.state))
        .column("COHORT", |measure| course(measure, measure.cohort, |point| point.cohort))
        .column("STABLE", |measure| course(measure, measure.stable, |point| point.stable))
        .column("BEFORE", |measure| amount(measure, measure.earlier));
    let seconds = group.measures.iter().filter_map(|measure| seconds_of(&measure.history)).max();
    let time = seconds.map_or_default(|seconds| format!(", over {}", span(seconds)));

    let mut lines = vec![format!("Measures of {}{time}:", place(group))];
    lines.extend(table.render(&group.measures, None).lines().map(|line| format!("  {line}")));
    lines
}

/// A line for each measure that is worse, and one for all others.
pub fn folded_measures(group: &CohortGroupBody) -> Vec<String> {
    let clause = |verb: &str, states: &[&str]| {
        let names = named(in_states(group, states).map(|measure| measure.name.clone()))?;
        Some(format!("{verb} {names}"))
    };
    let clauses = [
        group.failed_route.as_ref().map(|_| "has a broken route".to_owned()),
        clause("passes", &["passing"]),
        clause("has too little data for", &["untested", "pending"]),
        clause("ignores", &["ignored"]),
    ];
    let clauses: Vec<String> = clauses.into_iter().flatten().collect();

    let others = (!clauses.is_empty()).then(|| format!("{} {}.", place(group), clauses.join("; ")));
    worse_measures(group).map(|text| format!("Measure {text}")).chain(others).collect()
}

/// What the author of an applied change should know: the measures that were worse, and an error rate that is unknown.
pub fn measure_warnings(group: &CohortGroupBody) -> impl Iterator<Item = String> {
    let is_idle = in_states(group, &["untested", "pending"]).any(|measure| measure.name == "errors");
    let idle = is_idle
        .then(|| format!("note: {} reported too few requests or jobs to judge its error rate", place(group)));
    worse_measures(group).map(|text| format!("warning: {text}")).chain(idle)
}

/// Such as `duration of web in prod is worse: 400ms, stable 50ms, before 48ms`.
pub fn worse_measures(group: &CohortGroupBody) -> impl Iterator<Item = String> {
    in_states(group, &["worse", "warning"]).map(|measure| {
        let references = [("stable", measure.stable), ("before", measure.earlier)];
        let known = references.into_iter().filter(|(_, value)| value.is_some());
        let mut values =
            vec![measure.cohort.map_or("no value".to_owned(), |value| amount(measure, Some(value)))];
        values.extend(known.map(|(label, value)| format!("{label} {}", amount(measure, value))));
        format!("{} of {} is worse: {}", inert(&measure.name), place(group), values.join(", "))
    })
}

/// A value with two significant digits, or without a fraction.
pub fn short_number(value: f64) -> f64 {
    if value >= 10.0 { value.round() } else { format!("{value:.1e}").parse().unwrap_or(value) }
}

fn in_states<'a>(group: &'a CohortGroupBody, states: &[&str]) -> impl Iterator<Item = &'a MeasureResultBody> {
    group.measures.iter().filter(|measure| states.contains(&measure.state.as_str()))
}

fn place(group: &CohortGroupBody) -> String {
    inert(&format!("{} in {}", group.name, group.environment))
}

fn seconds_of(history: &[MeasurePointBody]) -> Option<u64> {
    let [first, .., last] = history else { return None };
    Some((parse_time(&last.at)? - parse_time(&first.at)?).whole_seconds().unsigned_abs())
}

fn highest(measure: &MeasureResultBody) -> Option<f64> {
    measure.history.iter().flat_map(|point| [point.cohort, point.stable]).flatten().reduce(f64::max)
}

/// The bars of one side with its recent value. Both sides have the same scale, from 0.
fn course(
    measure: &MeasureResultBody,
    recent: Option<f64>,
    side: fn(&MeasurePointBody) -> Option<f64>,
) -> String {
    let recent = amount(measure, recent);
    let Some(highest) = highest(measure) else { return recent };

    let points_per_bar = measure.history.len().div_ceil(BARS_MAX);
    let values = measure.history.chunks(points_per_bar).map(|points| points.iter().rev().find_map(side));
    format!("{} {recent}", sparkline(values, 0.0, highest))
}

fn amount(measure: &MeasureResultBody, value: Option<f64>) -> String {
    let Some(value) = value else { return "-".to_owned() };
    let number = short_number(value);
    match measure.name.as_str() {
        "errors" | "4xx" => percentage(value),
        "hang" => format!("{number} done/s"),
        "traffic" => format!("{number}/s"),
        "duration" => format!("{number}ms"),
        "cpu" => format!("{value:.2} cores"),
        _ => number.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn group() -> CohortGroupBody {
        let history = json!([
            {"at": "2020-01-01T00:00:00Z", "cohort": 50, "stable": 50, "worse": false},
            {"at": "2020-01-01T00:00:05Z", "cohort": 200, "worse": true},
            {"at": "2020-01-01T00:00:10Z", "cohort": 400, "stable": 50, "worse": true},
        ]);
        let measures = json!([
            {"name": "errors", "state": "passing", "events": 90, "cohort": 0.01, "earlier": 0, "history": []},
            {"name": "duration", "state": "warning", "events": 90, "cohort": 400, "stable": 50, "history": history},
            {"name": "cpu", "state": "untested", "events": 90, "history": []},
        ]);
        let counts =
            json!({"applied": 1, "pending": 0, "rejected": 0, "lost": 0, "restarted": 0, "stable": 3});
        let group = json!({"name": "web", "environment": "prod", "keys": [], "share": 1, "counts": counts,
            "untested": false, "signals": [], "measures": measures});
        serde_json::from_value(group).expect("a group")
    }

    #[test]
    fn the_cohort_and_the_stable_instances_share_one_scale() {
        let expected = [
            "Measures of web in prod, over 10s:",
            "  MEASURE   STATE     COHORT     STABLE    BEFORE",
            "  errors    passing   1%         -         0%",
            "  duration  warning   ▁▄█ 400ms  ▁·▁ 50ms  -",
            "  cpu       untested  -          -         -",
        ];
        assert_eq!(measure_table(&group()), expected);
    }

    #[test]
    fn only_a_worse_measure_gets_a_line_of_its_own() {
        let expected = [
            "Measure duration of web in prod is worse: 400ms, stable 50ms",
            "web in prod passes errors; has too little data for cpu.",
        ];
        assert_eq!(folded_measures(&group()), expected);
    }

    #[test]
    fn an_applied_change_warns_only_of_worse_measures_and_of_an_unknown_error_rate() {
        let mut group = group();
        let worse = "warning: duration of web in prod is worse: 400ms, stable 50ms";
        assert_eq!(measure_warnings(&group).collect::<Vec<_>>(), [worse]);

        "untested".clone_into(&mut group.measures[0].state);
        let idle = "note: web in prod reported too few requests or jobs to judge its error rate";
        assert_eq!(measure_warnings(&group).collect::<Vec<_>>(), [worse, idle]);
    }
}
