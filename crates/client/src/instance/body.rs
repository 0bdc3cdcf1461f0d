//! Builds the body of a report, within the limits of the server.

use super::condition::InstanceCondition;
use super::status::InstanceStatus;
use super::usage::KeyUsage;
use guardian_api::{CandidateReportBody, CandidateStateBody, InstanceReportBody, RejectedKeyBody};
use std::collections::BTreeSet;

const ITEMS_MAX: usize = 16;
const UNUSED_MAX: usize = 100;
const AT_START_MAX: usize = 100;
const REASON_BYTES_MAX: usize = 500;
/// The part of a long reason that is kept from its start, which says what failed. The end says why.
const REASON_START_BYTES: usize = 140;
const OMISSION: &str = " ... ";

/// The report of a status and a condition, without counters.
pub(super) fn describe(
    fixed: &InstanceReportBody,
    status: &InstanceStatus,
    condition: &InstanceCondition,
) -> InstanceReportBody {
    let mut body = fixed.clone();
    body.applied_revision = status.revision;
    let rejected = status.rejected.iter().take(ITEMS_MAX);
    body.rejected = rejected.map(|(key, reason)| RejectedKeyBody::new(key, one_line(reason))).collect();
    for (id, verdict) in status.changes.iter().take(ITEMS_MAX) {
        let state = if verdict.is_ok() { CandidateStateBody::Applied } else { CandidateStateBody::Rejected };
        let mut change = CandidateReportBody::new(*id, state);
        change.reason = verdict.as_ref().err().map(|reason| one_line(reason));
        body.changes.push(change);
    }

    condition.describe(&mut body);
    body.changes.truncate(ITEMS_MAX);
    body.pending.truncate(ITEMS_MAX);
    body
}

/// Adds the lists of keys. Rejected keys beyond their limit count as held back, so that none looks applied.
pub(super) fn add_usage(
    body: &mut InstanceReportBody,
    status: &InstanceStatus,
    usage: &KeyUsage,
    complete_revision: u64,
) {
    let others = usage.held_back.iter().filter(|key| !status.rejected.contains_key(*key));
    let held_back: BTreeSet<&String> = others.chain(status.rejected.keys().skip(ITEMS_MAX)).collect();
    if held_back.len() > ITEMS_MAX {
        body.held_back_since = Some(usage.held_back_since.unwrap_or(complete_revision));
    }

    body.held_back = held_back.into_iter().take(ITEMS_MAX).cloned().collect();
    body.unused = usage.unused.iter().take(UNUSED_MAX).cloned().collect();
    body.needs_restart = usage.needs_restart.iter().take(ITEMS_MAX).cloned().collect();
    body.at_start = usage.at_start.iter().take(AT_START_MAX).cloned().collect();
}

/// A reason in the form that a report allows. A long one loses its middle.
pub(super) fn one_line(reason: &str) -> String {
    let mut line = reason.replace(char::is_control, " ").trim().to_owned();
    if line.len() > REASON_BYTES_MAX {
        let kept = REASON_BYTES_MAX - REASON_START_BYTES - OMISSION.len();
        let middle = line.floor_char_boundary(REASON_START_BYTES)..line.ceil_char_boundary(line.len() - kept);
        line.replace_range(middle, OMISSION);
    }
    if line.is_empty() { "no reason was given".to_owned() } else { line }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejected_keys_beyond_the_limit_are_held_back() {
        for (count, since) in [(32, None), (33, Some(7))] {
            let rejected = (0..count).map(|at| (format!("k{at:02}"), String::new())).collect();
            let status = InstanceStatus { rejected, ..InstanceStatus::default() };
            let mut body = InstanceReportBody::new("b", 9);
            add_usage(&mut body, &status, &KeyUsage::default(), 7);
            assert_eq!(body.held_back, (16..32).map(|at| format!("k{at}")).collect::<Vec<_>>());
            assert_eq!(body.held_back_since, since);
        }
    }

    #[test]
    fn a_report_stays_within_the_limits() {
        let rejected = (0..20).map(|at| (format!("k{at}"), format!("a\n\u{1b}{} why", "é".repeat(400))));
        let changes = [(7, Err(String::new()))].into();
        let status = InstanceStatus { revision: 1, rejected: rejected.collect(), changes };
        let body = describe(&InstanceReportBody::new("b", 0), &status, &InstanceCondition::default());
        assert_eq!(body.rejected.len(), 16);
        assert_eq!(body.rejected[0].reason, format!("a  {} ... {} why", "é".repeat(68), "é".repeat(175)));
        assert_eq!(body.changes[0].reason.as_deref(), Some("no reason was given"));
    }
}
