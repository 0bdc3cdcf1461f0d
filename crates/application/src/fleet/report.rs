//! What the table needs to know about a report: whether it is news, and what it counts for in the quotas.

use domain::{ConfigKey, ConsumerName};
use rollout_rules::{CandidateVerdict, InstanceHealth, InstanceReport, InstanceVitals};

/// What each text of a report counts for besides its length, in bytes.
const TEXT_OVERHEAD_BYTES: usize = 64;

/// Whether all is the same in the later report `other`, except the counters and the applied revision.
pub(super) fn differs_only_in_progress(report: &InstanceReport, other: &InstanceReport) -> bool {
    let InstanceReport { identity, boot_id, applied: _, reads, rejected, changes, consumers, vitals } =
        report;
    *identity == other.identity
        && *boot_id == other.boot_id
        && *reads == other.reads
        && *rejected == other.rejected
        && *changes == other.changes
        && *consumers == other.consumers
        && differs_only_in_counters(vitals, &other.vitals)
}

fn differs_only_in_counters(vitals: &InstanceVitals, other: &InstanceVitals) -> bool {
    let InstanceVitals {
        health,
        start_failure,
        is_stopping,
        pending,
        proven_ms,
        signals: _,
        sdk,
        reloads_by_restart,
        restart_for,
        measures: _,
        routes: _,
        measure_fault,
        held_back,
        held_back_since,
        unused,
        at_start,
        needs_restart,
        crash,
    } = vitals;

    // A record keeps the longest proof, so a shorter one cannot stand for the reports before it.
    proven_ms.iter().all(|(number, ms)| other.proven_ms.get(number) >= Some(ms))
        && *health == other.health
        && *start_failure == other.start_failure
        && *is_stopping == other.is_stopping
        && *pending == other.pending
        && *sdk == other.sdk
        && *reloads_by_restart == other.reloads_by_restart
        && *restart_for == other.restart_for
        && *measure_fault == other.measure_fault
        && *held_back == other.held_back
        && *held_back_since == other.held_back_since
        && *unused == other.unused
        && *at_start == other.at_start
        && *needs_restart == other.needs_restart
        && *crash == other.crash
}

/// Whether it tells of no failure, rejection, restart or end.
pub(super) fn is_harmless(report: &InstanceReport) -> bool {
    let vitals = &report.vitals;
    let fails = report.is_failing() || vitals.start_failure.is_some() || vitals.crash.is_some();
    let rejects = !report.rejected.is_empty()
        || report.changes.values().any(|verdict| *verdict != CandidateVerdict::Applied);
    let restarts = vitals.restart_for.is_some() || (vitals.reloads_by_restart && !report.is_ready());
    !(fails || rejects || restarts || vitals.is_stopping)
}

/// An estimate of the memory that its texts need, in bytes. Measures and the signal of flag providers have a fixed size
/// and do not count, so that no fleet reaches a quota by upgrading its SDKs.
pub(super) fn report_bytes(report: &InstanceReport) -> usize {
    let InstanceVitals { held_back, unused, at_start, needs_restart, signals, routes, .. } = &report.vitals;
    let signals = signals.keys().filter(|name| name.as_str() != "flags");
    let routes = routes.iter().flat_map(|routes| &routes.items).flat_map(|item| {
        let variant =
            item.route.variant.iter().flat_map(|variant| [variant.flag.as_str(), variant.name.as_str()]);
        variant.chain([item.route.name.as_str()])
    });
    let labels = report.identity.labels.iter().flat_map(|(name, value)| [name.as_str(), value.as_str()]);
    let verdicts = report.changes.values().map(|verdict| match verdict {
        CandidateVerdict::Applied => "",
        CandidateVerdict::Rejected(reason) => reason.as_str(),
    });
    let failure = if let Some(InstanceHealth::Failing(reason)) = &report.vitals.health {
        Some(reason.as_str())
    } else {
        None
    };

    [report.identity.name.as_str(), report.boot_id.as_str()]
        .into_iter()
        .chain(labels)
        .chain(report.reads.keys().iter().map(ConfigKey::as_str))
        .chain(report.reads.prefixes().iter().map(String::as_str))
        .chain(report.rejected.iter().flat_map(|(key, reason)| [key.as_str(), reason.as_str()]))
        .chain(verdicts)
        .chain(routes)
        .chain(failure)
        .chain(report.vitals.crash.as_deref())
        .chain(held_back.iter().chain(unused).chain(at_start).chain(needs_restart).map(ConfigKey::as_str))
        .chain(report.vitals.start_failure.as_deref())
        .chain(report.vitals.sdk.as_deref())
        // A node keeps earlier readings of each signal too.
        .chain(signals.flat_map(|name| [name.as_str(); 3]))
        .chain(report.consumers.iter().map(ConsumerName::as_str))
        .map(|text| text.len() + TEXT_OVERHEAD_BYTES)
        .sum()
}
