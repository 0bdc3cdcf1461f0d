//! Folds equal refusals of requests into one audit record with a count, so that a client that is refused
//! repeatedly does not fill the audit log.
//!
//! The kind of a refusal is its operation, error code and project. The first refusal of a kind is recorded immediately.
//! Repeats are counted for a minute, or an hour for anonymous requests, and then recorded together. The path is not
//! part of the kind, because clients can choose it freely.
//!
//! Anonymous clients must not be able to fill the audit log. Their records cannot be pruned earlier than others,
//! because all records form one chain and are pruned in order. Instead, the number of anonymous records is limited: at
//! most 594 an hour on each node, whatever anonymous clients do.
//! The same limit applies separately to principals outside their networks, because their credentials may have leaked.

use crate::ports::identity::NewAuditRecord;
use domain::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use serde_json::Value;
use std::collections::HashMap;

/// How refusals are grouped.
#[derive(Clone, Copy, Debug)]
struct FoldRule {
    /// The time for which refusals of a kind are counted together, in milliseconds.
    ms: i64,
    /// Maximum number of refusal kinds that are counted separately for one caller.
    kinds_max: usize,
    /// Maximum number of callers that are counted separately; all further callers share one count.
    callers_max: usize,
}

/// Refusals of principals.
const PRINCIPALS: FoldRule = FoldRule { ms: 60_000, kinds_max: 16, callers_max: 256 };
/// Refusals of anonymous requests, grouped by address.
const ANONYMOUS: FoldRule = FoldRule { ms: 60 * 60_000, kinds_max: 8, callers_max: 32 };
/// The error code for a principal outside its networks.
const NETWORK_NOT_ALLOWED: &str = "network_not_allowed";
/// The name of the group for everything beyond the limits.
const ANY: &str = "*";

/// The kind of a refusal: operation, error code and project.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub(super) struct RefusalKind {
    pub(super) operation: String,
    pub(super) code: String,
    pub(super) project: Option<String>,
}

/// The repeats of a refusal whose first occurrence is already recorded.
#[derive(Debug)]
struct FoldedRefusals {
    /// The record of the first repeated refusal. It stands for all repeats. `None` if there is no repeat yet.
    next: Option<NewAuditRecord>,
    since: Timestamp,
    count: u64,
}

/// The groups of refusals, by caller and kind.
#[derive(Debug)]
struct RefusalGroups {
    fold: FoldRule,
    callers: HashMap<String, HashMap<RefusalKind, FoldedRefusals>>,
}

impl RefusalGroups {
    fn new(fold: FoldRule) -> Mutex<Self> {
        Mutex::new(Self { fold, callers: HashMap::new() })
    }

    fn add(&mut self, caller: &str, kind: RefusalKind, record: NewAuditRecord) -> Option<NewAuditRecord> {
        let room = self.callers.len() < self.fold.callers_max || self.callers.contains_key(caller);
        let kinds = self.callers.entry(if room { caller } else { ANY }.to_owned()).or_default();
        let apart = kinds.contains_key(&kind) || kinds.len() < self.fold.kinds_max;
        let any = || RefusalKind { operation: ANY.to_owned(), code: ANY.to_owned(), project: None };
        let kind = if apart { kind } else { any() };
        if let Some(folded) = kinds.get_mut(&kind) {
            folded.count += 1;
            folded.next.get_or_insert(record);
            None
        } else {
            kinds.insert(kind, FoldedRefusals { next: None, since: record.at, count: 0 });
            Some(record)
        }
    }

    fn take(&mut self, now: Option<Timestamp>, taken: &mut Vec<NewAuditRecord>) {
        let ms = self.fold.ms;
        let over = |folded: &FoldedRefusals| now.is_none_or(|now| (now.0 - folded.since.0).abs() >= ms);
        self.callers.retain(|_, kinds| {
            kinds.retain(|_, folded| {
                let over = over(folded);
                if over && let Some(record) = folded.next.take() {
                    taken.push(counted(record, folded.count));
                }
                !over
            });
            !kinds.is_empty()
        });
    }
}

/// The refusals that are currently being counted.
#[derive(Debug)]
pub(super) struct Refusals {
    principals: Mutex<RefusalGroups>,
    anonymous: Mutex<RefusalGroups>,
    outsiders: Mutex<RefusalGroups>,
}

impl Default for Refusals {
    fn default() -> Self {
        Self {
            principals: RefusalGroups::new(PRINCIPALS),
            anonymous: RefusalGroups::new(ANONYMOUS),
            outsiders: RefusalGroups::new(ANONYMOUS),
        }
    }
}

impl Refusals {
    /// Counts a refusal. An anonymous request is counted under the address in the record. If the refusal is the first
    /// of its kind, returns the record, which must be written immediately.
    pub(super) fn add(
        &self,
        principal: Option<&str>,
        kind: RefusalKind,
        record: NewAuditRecord,
    ) -> Option<NewAuditRecord> {
        match principal {
            Some(principal) if kind.code == NETWORK_NOT_ALLOWED => {
                // Each new address is worth a record, and each new operation is not.
                let kind = RefusalKind { operation: record.address.clone(), ..kind };
                lock(&self.outsiders).add(principal, kind, record)
            }
            Some(principal) => lock(&self.principals).add(principal, kind, record),
            None => lock(&self.anonymous).add(&record.address.clone(), kind, record),
        }
    }

    /// Removes and returns the records of groups whose window has ended, or of all groups if `now` is `None`.
    pub(super) fn take(&self, now: Option<Timestamp>) -> Vec<NewAuditRecord> {
        let mut taken = Vec::new();
        for groups in [&self.principals, &self.anonymous, &self.outsiders] {
            lock(groups).take(now, &mut taken);
        }
        taken
    }
}

fn lock(groups: &Mutex<RefusalGroups>) -> MutexGuard<'_, RefusalGroups> {
    groups.lock()
}

/// Adds the number of refusals to a record.
fn counted(mut record: NewAuditRecord, count: u64) -> NewAuditRecord {
    if let Ok(Value::Object(mut detail)) = serde_json::from_str(&record.detail) {
        detail.insert("count".to_owned(), Value::String(count.to_string()));
        record.detail = Value::Object(detail).to_string();
    }
    record
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ports::identity::{ActorName, AuditOutcome};

    fn record(at: i64) -> NewAuditRecord {
        NewAuditRecord {
            at: Timestamp(at),
            actor: ActorName::of(None),
            address: String::new(),
            user_agent: String::new(),
            action: crate::identity::AuditAction::RequestRefused.into(),
            resource: format!("/path/{at}"),
            project: None,
            outcome: AuditOutcome::Denied,
            request_id: String::new(),
            trace_id: String::new(),
            revision: None,
            detail: "{}".to_owned(),
        }
    }

    fn kind(operation: &str) -> RefusalKind {
        RefusalKind { operation: operation.to_owned(), code: "forbidden".to_owned(), project: None }
    }

    /// 50,000 refusals with different paths give two records a minute.
    #[test]
    fn equal_refusals_are_counted() {
        let refusals = Refusals::default();
        let at_once = (0..50_000).filter_map(|n| refusals.add(Some("k"), kind("get"), record(n))).count();
        assert_eq!(at_once, 1);
        assert!(refusals.take(Some(Timestamp(PRINCIPALS.ms - 1))).is_empty());
        let folded = refusals.take(Some(Timestamp(PRINCIPALS.ms)));
        assert_eq!(folded.len(), 1);
        assert_eq!(
            (folded[0].detail.as_str(), folded[0].resource.as_str()),
            (r#"{"count":"49999"}"#, "/path/1")
        );
        assert!(
            refusals.add(Some("k"), kind("get"), record(1)).is_some(),
            "a new window records its first refusal"
        );
        assert!(refusals.take(None).is_empty(), "a single refusal is recorded once");
    }

    #[test]
    fn the_number_of_groups_is_bounded() {
        let refusals = Refusals::default();
        let mut at_once = 0;
        for n in 0..1000 {
            at_once += refusals.add(Some("k"), kind(&n.to_string()), record(0)).iter().count();
        }
        assert_eq!(at_once, PRINCIPALS.kinds_max + 1);
        for n in 0..10_000 {
            at_once += refusals.add(Some(&format!("c{n}")), kind("get"), record(0)).iter().count();
        }
        assert_eq!(at_once, PRINCIPALS.kinds_max + 1 + PRINCIPALS.callers_max);
        let counted = |record: &NewAuditRecord| -> u64 {
            let detail: Value = serde_json::from_str(&record.detail).expect("JSON");
            detail["count"].as_str().and_then(|count| count.parse().ok()).expect("a count")
        };
        let summarised: u64 = refusals.take(None).iter().map(counted).sum();
        assert_eq!(summarised + at_once as u64, 11_000, "nothing is lost");
    }

    #[test]
    fn a_leaked_key_causes_few_records_outside_its_networks() {
        let refusals = Refusals::default();
        let mut written = 0;
        for second in 0..3600 {
            let kind = RefusalKind { code: NETWORK_NOT_ALLOWED.to_owned(), ..kind(&second.to_string()) };
            let record = NewAuditRecord { address: (second % 100).to_string(), ..record(second * 1000) };
            written += usize::from(refusals.add(Some("k"), kind, record).is_some());
            written += refusals.take(Some(Timestamp(second * 1000))).len();
        }
        assert_eq!(written + refusals.take(None).len(), 18);
    }

    /// Whatever anonymous clients do for a day, they cause at most 594 records an hour and never suppress the records
    /// of principals.
    #[test]
    fn records_of_anonymous_requests_are_limited() {
        let refusals = Refusals::default();
        let mut written = 0;
        for minute in 0..24 * 60_i64 {
            let now = minute * 60_000;
            for address in 0..100 {
                for operation in 0..10 {
                    let address = format!("{address}-{}", minute / 7);
                    let record = NewAuditRecord { address, ..record(now) };
                    let first = refusals.add(None, kind(&operation.to_string()), record);
                    written += usize::from(first.is_some());
                }
            }
            written += refusals.take(Some(Timestamp(now))).len();
        }
        assert!(written <= 24 * 594, "{written} records in a day");
        assert!(written > 24 * 250, "{written}: callers are counted separately within the limit");
        assert!(refusals.add(Some("k"), kind("get"), record(0)).is_some());
    }
}
