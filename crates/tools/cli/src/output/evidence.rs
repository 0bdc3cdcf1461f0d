//! The groups of a rollout, their signals, and measurements over time as text for users.

use super::amount::{counted, span, tally};
use super::table::ListTable;
use super::{inert, parse_time};
use guardian_client::api::{CohortCountsBody, CohortGroupBody, MeasurementBody, SignalBody};

const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

pub fn counts_text(counts: &CohortCountsBody) -> String {
    tally(&by_state(counts))
}

/// Each count with the name of its state.
pub fn by_state(counts: &CohortCountsBody) -> [(u64, &'static str); 7] {
    let counts = [
        (counts.applied, "applied"),
        (counts.pending, "pending"),
        (counts.rejected, "rejected"),
        (counts.lost, "lost"),
        (counts.restarted, "restarted"),
        (counts.sick, "sick"),
        (counts.stable, "stable"),
    ];
    counts.map(|(count, state)| (u64::from(count), state))
}

/// A table with a row for each group.
pub fn group_lines(groups: &[CohortGroupBody], counts_heading: &'static str) -> Vec<String> {
    if groups.is_empty() {
        return Vec::new();
    }
    let table = ListTable::new("groups", "GROUP", |group: &CohortGroupBody| inert(&group.name))
        .column("ENVIRONMENT", |group| inert(&group.environment))
        .column("READS", |group| inert(&group.keys.join(" ")))
        .column("SHARE", |group| group.share.to_string())
        .column(counts_heading, |group| {
            counts_text(&group.counts) + if group.untested { "; untested" } else { "" }
        });
    table.render(groups, None).lines().map(str::to_owned).collect()
}

/// A signal with its rates, such as `http of web in prod: failing, 12% bad, limit 3%, 240 events`.
pub fn signal_text(group: &CohortGroupBody, signal: &SignalBody) -> String {
    let state = if signal.state == "shared" { "failing on stable instances too" } else { &signal.state };
    let parts = [
        Some(state.to_owned()),
        signal.rate.map(|rate| format!("{} bad", percentage(rate))),
        signal.limit.map(|rate| format!("limit {}", percentage(rate))),
        signal.earlier_rate.map(|rate| format!("before {}", percentage(rate))),
        signal.stable_rate.map(|rate| format!("stable {}", percentage(rate))),
        Some(counted(&signal.events, "event")),
    ];
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    inert(&format!("{} of {} in {}: {}", signal.name, group.name, group.environment, parts.join(", ")))
}

/// A rate from 0 to 1 as a percentage.
pub fn percentage(rate: f64) -> String {
    format!("{}%", (rate * 10_000.0).round() / 100.0)
}

/// A value with four significant digits, or without a fraction. Queries return up to 17.
pub fn rounded(value: f64) -> f64 {
    if value.abs() >= 1000.0 { value.round() } else { format!("{value:.3e}").parse().unwrap_or(value) }
}

/// A bar for each value on the scale from `floor` to `highest`, and `·` for a missing one.
pub fn sparkline(values: impl Iterator<Item = Option<f64>>, floor: f64, highest: f64) -> String {
    let bar = |value: f64| {
        BARS[(1..8).filter(|step| (value - floor) * 8.0 > (highest - floor) * f64::from(*step)).count()]
    };
    values.map(|value| value.map_or('·', bar)).collect()
}

/// The measurements as bars, the oldest first, with their range. `None` for fewer than two.
pub fn history_line(history: &[MeasurementBody], show: fn(f64) -> String) -> Option<String> {
    let [first, .., last] = history else { return None };
    let values = history.iter().filter_map(|sample| sample.value);
    let lowest = values.clone().reduce(f64::min)?;
    let highest = values.reduce(f64::max)?;
    // The scale includes 0, so that noise does not look like a rise.
    let floor = lowest.min(0.0);
    let bars = sparkline(history.iter().map(|sample| sample.value), floor, highest);
    let time = span((parse_time(&last.at)? - parse_time(&first.at)?).whole_seconds().unsigned_abs());
    let failing = history.iter().filter(|sample| sample.failing).count();
    Some(format!(
        "  {bars}  over {time}: {} to {}, {failing} of {} out of bounds",
        show(lowest),
        show(highest),
        history.len()
    ))
}
