//! The model is an in-memory server with optional bugs. The checker must report each bug as a violation of the expected
//! rule.

use crate::model::Bug;
use crate::run::run_keeping;
use proof::Rule;

/// Asserts that runs with the bug violate `rule`; they may violate other rules too.
fn found(bug: Bug, rule: Rule) {
    found_keeping(bug, rule, None);
}

/// As [`found`], with a retention.
fn found_keeping(bug: Bug, rule: Rule, retention: Option<u64>) {
    let mut seen = Vec::new();
    for seed in 0..12 {
        let report = run_keeping(seed, 150, Some(bug), retention).check();
        if report.violations.iter().any(|violation| violation.rule == rule) {
            return;
        }
        seen.push(report.to_string());
    }
    panic!("no run with {bug:?} violated {rule:?}: {seen:#?}");
}

macro_rules! bugs {
    ($($name:ident: $bug:ident => $($rule:ident),+;)*) => {
        $(#[test] fn $name() { $(found(Bug::$bug, Rule::$rule);)+ })*
    };
}

bugs! {
    a_lost_acknowledged_change: LostAck => Acknowledged;
    a_change_applied_twice: DoubleApply => Once;
    a_stale_read: StaleRead => RealTime;
    an_old_version: OldContent => Read;
    an_ignored_precondition: GuardIgnored => Precondition;
    a_refused_change_that_was_applied: RefusedApplied => Refused;
    a_version_used_twice: VersionReused => Versions;
    a_skipped_version: VersionSkipped => Versions;
    a_list_without_a_key: ListMissing => List;
    a_list_with_pages_of_different_revisions: ListMoves => List;
    a_list_with_an_old_version: ListOld => List;
    a_document_that_was_not_checked: DocumentUnchecked => Schema;
    a_document_checked_against_an_old_schema: DocumentCheckedLate => Schema;
    a_schema_that_was_not_checked: SchemaUnchecked => Schema;
    a_read_older_than_min_revision: MinRevisionIgnored => MinRevision, Session;
    a_conflict_with_a_wrong_version: ConflictWrong => Refusal;
    a_conflict_without_reason: ConflictInvented => Refusal;
    an_existing_config_reported_as_missing: GoneInvented => Refusal;
    a_valid_document_that_is_refused: BadInvented => Refusal;
    a_valid_schema_that_is_refused: BreaksInvented => Refusal;
    a_changed_config_reported_as_unchanged: UnchangedInvented => Read;
    a_rollback_to_another_version: RollbackElsewhere => Content;
    a_torn_document: ContentTorn => Content, Acknowledged;
    a_deletion_without_a_request: DeletesAlone => Requested;
    an_acknowledgement_with_a_wrong_revision: AckElsewhere => Acknowledged;
    a_final_list_without_a_change: ListForgets => Account;
    a_response_without_revision: FormBroken => Form;
    a_revision_used_twice: RevisionReused => Versions, RealTime;
    a_partially_applied_transaction: TransactionHalf => Transaction, Acknowledged;
    a_transaction_at_two_revisions: TransactionSplit => Transaction;
    an_ignored_check_of_a_transaction: CheckIgnored => Transaction;
    a_refusal_that_names_a_wrong_operation: PartInvented => Refusal;
    a_forgotten_idempotency_key: KeyForgotten => Replay, Once;
    a_replay_with_another_revision: ReplayElsewhere => Replay, Acknowledged;
    a_replay_for_another_request: KeyShared => Form;
    an_unused_key_refused_as_used: KeyTaken => Replay;
    a_first_response_marked_as_replay: ReplayInvented => Replay;
    a_wrong_state_at_an_earlier_revision: PastElsewhere => Read;
}

#[test]
fn a_version_pruned_too_early() {
    found_keeping(Bug::PrunedTooMuch, Rule::Retention, Some(3));
}

#[test]
fn a_pruned_version_that_is_returned() {
    found_keeping(Bug::PrunedShown, Rule::Retention, Some(3));
}

#[test]
fn a_retained_version_reported_as_pruned() {
    found_keeping(Bug::PrunedInvented, Rule::Refusal, Some(3));
}
