//! What is worse about the work of a cohort.

use domain::{Measure, MeasureResult};

/// A clause about the cohort.
pub(super) fn harm(measure: Measure) -> &'static str {
    match measure {
        Measure::Errors => "most work fails",
        Measure::Hang => "work hangs",
        Measure::ClientErrors => "most responses have a 4xx status",
        Measure::Cpu => "the CPU usage is much higher",
        Measure::Duration => "work is much slower",
        Measure::Traffic => "the traffic has all but ended",
    }
}

/// Such as "the median duration is 700 ms with the change, 20 ms before".
pub(super) fn values(result: &MeasureResult) -> String {
    let subject = match result.measure {
        Measure::Errors | Measure::ClientErrors => "the share is",
        Measure::Hang => "an instance finishes",
        Measure::Cpu => "an instance uses",
        Measure::Duration => "the median duration is",
        Measure::Traffic => "an instance receives",
    };
    let with_unit = |value: f64| match result.measure {
        Measure::Errors | Measure::ClientErrors => format!("{:.1} %", value * 100.0),
        Measure::Hang | Measure::Traffic => format!("{value:.2} a second"),
        Measure::Cpu => format!("{value:.2} cores"),
        Measure::Duration => format!("{value:.0} ms"),
    };

    let all = [
        (result.cohort, "with the change"),
        (result.earlier, "before"),
        (result.stable, "on stable instances"),
    ];
    let known =
        all.into_iter().filter_map(|(value, whose)| Some(format!("{} {whose}", with_unit(value?.get()))));
    format!("{subject} {}", known.collect::<Vec<_>>().join(", "))
}
