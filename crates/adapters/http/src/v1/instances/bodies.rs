//! Conversions of reports and instances.

use super::measures::{measure_counters, measures_body};
use super::routes::route_reports;
use crate::problem::{Code, Problem};
use crate::times::rfc3339;
use application::fleet::{
    CandidateVerdict, InstanceCounts, InstanceHealth, InstanceReport, InstanceState, InstanceVitals,
    InstancesByKey, KeyRejection, ListedInstance, RunningVersion,
};
use application::{KeyFilter, ReportedUses, RequestContext};
use domain::limits::LABELS_MAX;
use domain::{
    ConfigKey, ConsumerName, EventCounts, InstanceName, LabelName, LabelValue, Labels, Revision, SignalCounts,
};
use guardian_api::{
    BUILT_IN_SIGNALS, CandidateReportBody, CandidateStateBody, HealthStateBody, InstanceBody,
    InstanceCountsBody, InstanceHealthBody, InstanceReportBody, InstancesByKeyBody, KeyReadersBody,
    KeyRejectionBody, PrefixReadersBody, RejectedKeyBody, RunningVersionBody, SignalCountsBody,
    USED_KEYS_MAX,
};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

const BOOT_ID_CHARS_MAX: usize = 64;
/// Maximum length of a reason, in bytes. A longer one of at most as many characters is cut.
const REASON_BYTES_MAX: usize = 500;
/// Maximum number of rejected keys, of candidates, and of consumers.
const ITEMS_MAX: usize = 16;
/// Maximum number of keys, and of prefixes.
const KEYS_MAX: usize = 100;
const SIGNALS_MAX: usize = 8;
const SDK_BYTES_MAX: usize = 64;
const NUMBER_MAX: u64 = i64::MAX as u64;

fn invalid(field: &str, rule: impl Display) -> Problem {
    Problem::new(Code::InvalidBody, format!("{field}: {rule}")).with("field", field)
}

/// Checks a report, and converts it.
pub(super) fn instance_report(
    ctx: &RequestContext,
    name: InstanceName,
    body: InstanceReportBody,
) -> Result<InstanceReport, Problem> {
    let own_signals = body.signals.keys().filter(|name| !BUILT_IN_SIGNALS.contains(&name.as_str()));
    for (field, count, max) in [
        ("labels", body.labels.len(), LABELS_MAX),
        ("rejected", body.rejected.len(), ITEMS_MAX),
        ("changes", body.changes.len(), ITEMS_MAX),
        ("pending", body.pending.len(), ITEMS_MAX),
        ("signals", own_signals.count(), SIGNALS_MAX),
        ("held_back", body.held_back.len(), ITEMS_MAX),
        ("needs_restart", body.needs_restart.len(), ITEMS_MAX),
        ("at_start", body.at_start.len(), KEYS_MAX),
        ("unused", body.unused.len(), KEYS_MAX),
        ("consumers", body.consumers.len(), ITEMS_MAX),
        ("keys", body.keys.len(), KEYS_MAX),
        ("prefixes", body.prefixes.len(), KEYS_MAX),
    ] {
        if count > max {
            return Err(
                invalid(field, format!("has {count} items, at most {max} are allowed")).with("limit", max)
            );
        }
    }

    check_boot_id(&body.boot_id)?;
    for (field, number) in [
        ("applied_revision", Some(body.applied_revision)),
        ("held_back_since", body.held_back_since),
        ("restart_for", body.restart_for),
    ] {
        if number.is_some_and(|number| number > NUMBER_MAX) {
            return Err(invalid(field, format!("must be at most {NUMBER_MAX}")));
        }
    }
    if !body.prefixes.iter().all(|prefix| ConfigKey::is_prefix(prefix)) {
        let max = ConfigKey::BYTES_MAX;
        let pattern = ConfigKey::PREFIX_PATTERN;
        return Err(invalid("prefixes", format!("a prefix must be at most {max} bytes and match {pattern}")));
    }

    let vitals = vitals(&body)?;
    let mut labels = Labels::new();
    for (name, value) in &body.labels {
        let name = LabelName::parse(name).map_err(|error| invalid("labels", error))?;
        labels.insert(name, LabelValue::parse(value).map_err(|error| invalid("labels", error))?);
    }
    let rejected = body.rejected.into_iter().map(|rejection| {
        let key = ConfigKey::parse(&rejection.key).map_err(|error| invalid("rejected", error))?;
        Ok((key, reason("rejected", rejection.reason)?))
    });
    let consumers: Result<_, _> = body.consumers.iter().map(|name| ConsumerName::parse(name)).collect();

    Ok(InstanceReport {
        identity: ctx.identity(name, labels)?,
        vitals,
        boot_id: body.boot_id,
        applied: Revision(body.applied_revision),
        reads: KeyFilter::new(keys("keys", &body.keys)?, body.prefixes.into_iter().collect()).into(),
        rejected: rejected.collect::<Result<_, Problem>>()?,
        changes: verdicts(body.changes)?,
        consumers: consumers.map_err(|error| invalid("consumers", error))?,
    })
}

/// What a report says about the keys in use. `names_keys` is false for a client that is too old to name all.
pub(super) fn reported_uses(body: &InstanceReportBody, names_keys: bool) -> Result<ReportedUses, Problem> {
    if body.used.len() > USED_KEYS_MAX {
        let rule = format!("has {} items, at most {USED_KEYS_MAX} are allowed", body.used.len());
        return Err(invalid("used", rule).with("limit", USED_KEYS_MAX));
    }
    let keys = keys("used", &body.used)?;
    Ok(ReportedUses { keys, has_more: body.uses_more || !names_keys })
}

pub(super) fn check_boot_id(id: &str) -> Result<(), Problem> {
    if (1..=BOOT_ID_CHARS_MAX).contains(&id.chars().count()) {
        Ok(())
    } else {
        Err(invalid("boot_id", format!("must have 1 to {BOOT_ID_CHARS_MAX} characters")))
    }
}

fn vitals(body: &InstanceReportBody) -> Result<InstanceVitals, Problem> {
    let is_plain = |text: &str| (1..=SDK_BYTES_MAX).contains(&text.len()) && !text.contains(char::is_control);
    if !body.sdk.as_deref().is_none_or(is_plain) {
        return Err(invalid(
            "sdk",
            format!("must have 1 to {SDK_BYTES_MAX} bytes, and no control characters"),
        ));
    }

    let mut signals = SignalCounts::new();
    for (name, counts) in &body.signals {
        let name = LabelName::parse(name).map_err(|error| invalid("signals", error))?;
        signals.insert(name, EventCounts { total: counts.total, bad: counts.bad });
    }

    let health = |health: &InstanceHealthBody| match health.state {
        HealthStateBody::Ok => Ok(InstanceHealth::Ok),
        HealthStateBody::Starting => Ok(InstanceHealth::Starting),
        _ => reason("health", health.reason.clone().unwrap_or_default()).map(InstanceHealth::Failing),
    };
    let starting = body.health.as_ref().filter(|health| health.state == HealthStateBody::Starting);
    let start_failure = starting.and_then(|health| health.reason.clone());

    // Invalid measures and routes are recorded as a fault. Refusing the report would lose its health and its verdicts too.
    let measures = body.measures.as_ref().map(measure_counters).transpose();
    let routes = body.routes.as_ref().map(route_reports).transpose();
    Ok(InstanceVitals {
        start_failure: start_failure.map(|text| reason("health", text)).transpose()?,
        health: body.health.as_ref().map(health).transpose()?,
        is_stopping: body.stopping,
        pending: body.pending.iter().copied().collect(),
        proven_ms: body.changes.iter().filter_map(|change| Some((change.id, change.proven_ms?))).collect(),
        signals,
        sdk: body.sdk.clone(),
        reloads_by_restart: body.reloads_by_restart,
        restart_for: body.restart_for.map(Revision),
        measure_fault: measures.as_ref().err().or(routes.as_ref().err()).cloned(),
        measures: measures.unwrap_or_default(),
        routes: routes.unwrap_or_default(),
        held_back: keys("held_back", &body.held_back)?,
        held_back_since: body.held_back_since.map(Revision),
        unused: keys("unused", &body.unused)?,
        at_start: keys("at_start", &body.at_start)?,
        needs_restart: keys("needs_restart", &body.needs_restart)?,
        crash: body.crash.clone().map(|text| reason("crash", text)).transpose()?,
    })
}

fn keys(field: &str, keys: &[String]) -> Result<BTreeSet<ConfigKey>, Problem> {
    keys.iter().map(|key| ConfigKey::parse(key).map_err(|error| invalid(field, error))).collect()
}

fn verdicts(changes: Vec<CandidateReportBody>) -> Result<BTreeMap<u64, CandidateVerdict>, Problem> {
    let mut verdicts = BTreeMap::new();
    for change in changes {
        if !(1..=NUMBER_MAX).contains(&change.id) {
            return Err(invalid("changes", format!("an id must be 1 to {NUMBER_MAX}")));
        }
        if change.proven_ms.is_some_and(|time| time > NUMBER_MAX) {
            return Err(invalid("changes", format!("proven_ms must be at most {NUMBER_MAX}")));
        }
        let reason = reason("changes", change.reason.unwrap_or_default())?;
        let is_applied = change.state == CandidateStateBody::Applied;
        let verdict = if is_applied { CandidateVerdict::Applied } else { CandidateVerdict::Rejected(reason) };
        if verdicts.insert(change.id, verdict).is_some() {
            return Err(invalid("changes", format!("change request {} is listed twice", change.id)));
        }
    }
    Ok(verdicts)
}

/// A reason with spaces for its control characters. It is often the output of a program, and a rejection must not be
/// refused for its wording.
fn reason(field: &str, mut text: String) -> Result<String, Problem> {
    if text.chars().count() > REASON_BYTES_MAX {
        let rule = format!("a reason must be at most {REASON_BYTES_MAX} bytes");
        return Err(invalid(field, rule).with("limit_bytes", REASON_BYTES_MAX));
    }
    text.truncate(text.floor_char_boundary(REASON_BYTES_MAX));
    Ok(text.replace(|character: char| character.is_control() && character != '\n', " "))
}

pub(super) fn instance_body(listed: &ListedInstance) -> InstanceBody {
    let instance = &listed.instance;
    let report = &listed.instance.report;
    let labels = report.identity.labels.iter();
    let rejected =
        report.rejected.iter().map(|(key, reason)| RejectedKeyBody::new(key.to_string(), reason.clone()));

    InstanceBody {
        id: report.identity.name.to_string(),
        credential: instance.credential.to_string(),
        labels: labels.map(|(name, value)| (name.as_str().to_owned(), value.as_str().to_owned())).collect(),
        state: listed.state.name().to_owned(),
        enrolled: report.identity.is_enrolled,
        duplicate: instance.is_duplicate,
        boot_id: report.boot_id.clone(),
        applied_revision: report.applied.0,
        rejected: rejected.collect(),
        held_back: report.vitals.held_back.iter().map(ToString::to_string).collect(),
        changes: report.changes.iter().map(|(id, verdict)| candidate_body(*id, verdict)).collect(),
        keys: report.reads.keys().iter().map(ToString::to_string).collect(),
        prefixes: report.reads.prefixes().iter().cloned().collect(),
        last_contact_at: rfc3339(listed.last_contact),
        silent_ms: u64::try_from(instance.silent.as_millis()).unwrap_or(u64::MAX),
        restarts: instance.restarts,
        runs: listed.runs.map(running_body),
        health: health_body(&report.vitals),
        stopping: report.vitals.is_stopping,
        signals: report
            .vitals
            .signals
            .iter()
            .map(|(name, counts)| (name.to_string(), SignalCountsBody::new(counts.total, counts.bad)))
            .collect(),
        sdk: report.vitals.sdk.clone(),
        measures: report.vitals.measures.as_deref().map(measures_body),
        measure_fault: report.vitals.measure_fault.clone(),
        needs_restart: report.vitals.needs_restart.iter().map(ToString::to_string).collect(),
        crash: report.vitals.crash.clone(),
    }
}

fn health_body(vitals: &InstanceVitals) -> Option<InstanceHealthBody> {
    let (state, reason) = match vitals.health.as_ref()? {
        InstanceHealth::Ok => (HealthStateBody::Ok, None),
        InstanceHealth::Starting => (HealthStateBody::Starting, vitals.start_failure.as_ref()),
        InstanceHealth::Failing(reason) => (HealthStateBody::Failing, Some(reason)),
    };
    let mut body = InstanceHealthBody::new(state);
    body.reason = reason.filter(|reason| !reason.is_empty()).cloned();
    Some(body)
}

pub(super) fn reader_body(reader: &application::fleet::SilentReader) -> guardian_api::SilentReaderBody {
    guardian_api::SilentReaderBody {
        dialect: reader.dialect.clone(),
        credential: reader.credential.to_string(),
        last_read_at: rfc3339(reader.last_read),
    }
}

fn candidate_body(id: u64, verdict: &CandidateVerdict) -> CandidateReportBody {
    let CandidateVerdict::Rejected(reason) = verdict else {
        return CandidateReportBody::new(id, CandidateStateBody::Applied);
    };
    let mut body = CandidateReportBody::new(id, CandidateStateBody::Rejected);
    body.reason = Some(reason.clone()).filter(|reason| !reason.is_empty());
    body
}

fn running_body(runs: RunningVersion) -> RunningVersionBody {
    RunningVersionBody {
        version: runs.stable.map(|(version, _)| version.0),
        revision: runs.stable.map(|(_, revision)| revision.0),
        change_request: runs.change_request,
    }
}

pub(super) fn counts_body(counts: &InstanceCounts) -> InstanceCountsBody {
    InstanceCountsBody {
        current: counts.of(InstanceState::Current),
        behind: counts.of(InstanceState::Behind),
        rejected: counts.of(InstanceState::Rejected),
        lost: counts.of(InstanceState::Lost),
    }
}

pub(super) fn by_key_body(counted: InstancesByKey) -> InstancesByKeyBody {
    let keys =
        counted.keys.iter().map(|(key, count)| KeyReadersBody { key: key.to_string(), instances: *count });
    let prefixes =
        counted.prefixes.into_iter().map(|(prefix, instances)| PrefixReadersBody { prefix, instances });
    let rejection = |KeyRejection { key, instances, reason }| KeyRejectionBody {
        key: key.to_string(),
        instances,
        reason,
    };
    InstancesByKeyBody {
        keys: keys.collect(),
        prefixes: prefixes.collect(),
        rejections: counted.rejections.into_iter().map(rejection).collect(),
        truncated: counted.is_truncated,
    }
}
