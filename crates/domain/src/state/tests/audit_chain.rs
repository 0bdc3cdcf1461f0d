//! The retention of the audit chain: who has which default, and what may be pruned.

use super::*;
use crate::limits::{AUDIT_RETENTION_MS_DEFAULT, RETENTION_AGE_MS_MAX};
use crate::{
    ApiKeyId, ChainAnchor, ClusterBootstrap, ClusterId, Digest, KeyLabel, KeyRef, NewApiKey, Permission,
};

/// A cluster that started with this format version, at revision 3. Its key has no permission to change the cluster.
fn started_with(active_version: u32) -> State {
    let admin_key = NewApiKey {
        id: ApiKeyId::parse("reader").expect("an id"),
        name: KeyLabel::parse("reader").expect("a label"),
        hash: Digest([1; 32]),
        prefix: String::new(),
        permissions: [Permission::ClusterRead, Permission::AuditRead].into(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    };
    let mut state = State::default();
    let cluster_id = ClusterId::parse("c").expect("an id");
    accept(&mut state, Command::Bootstrap(ClusterBootstrap { cluster_id, admin_key, active_version }));
    accept(&mut state, create_project("p"));
    accept(&mut state, Command::ActivateVersion { version: 3 });
    state
}

fn prune(revision: u64) -> Command {
    let through = ChainAnchor { revision: Revision(revision), head: Digest([2; 32]), at: Timestamp(1000) };
    Command::PruneAudit { through }
}

/// Whether the entry of this revision, from the time 1000, is pruned at the time `at`.
fn prunes(state: &mut State, revision: u64, at: i64) -> bool {
    match state.apply(&by(Actor::System, prune(revision), at)).outcome {
        Outcome::Accepted { .. } => true,
        Outcome::Rejected { rejection: Rejection::NothingToPrune, .. } => false,
        other => panic!("{other:?}"),
    }
}

#[test]
fn only_a_new_cluster_has_a_default_retention() {
    assert_eq!(started_with(3).header().audit_retention_ms, Some(AUDIT_RETENTION_MS_DEFAULT));
    let mut upgraded = started_with(2);
    assert_eq!(upgraded.header().audit_retention_ms, None);
    assert!(!prunes(&mut upgraded, 1, i64::MAX));
}

#[test]
fn only_retained_and_expired_entries_are_pruned() {
    let mut state = started_with(2);
    accept(&mut state, Command::SetAuditRetention { age_ms: Some(500) });
    accept(&mut state, Command::SetReadOnly { on: true });
    assert!(!prunes(&mut state, 2, 1499), "too young");
    assert!(!prunes(&mut state, 6, 1500), "a later revision");
    assert!(prunes(&mut state, 2, 1500));
    assert_eq!((state.header().audit_pruned(), state.header().audit_entries()), (Revision(2), 4));
    assert!(!prunes(&mut state, 2, 1500) && !prunes(&mut state, 1, 1500), "the anchor never goes back");
    accept(&mut state, Command::SetAuditRetention { age_ms: Some(501) });
    assert!(!prunes(&mut state, 3, 1500), "the retention was raised meanwhile");
    let last = state.revision().0;
    accept(&mut state, Command::Recover);
    assert!(!prunes(&mut state, last + 1, 2000), "a skipped revision");
    assert!(prunes(&mut state, last, 2000));
    assert_eq!(state.header().audit_entries(), 2);
}

#[test]
fn the_commands_are_refused_without_permission_or_out_of_range() {
    let mut state = started_with(3);
    let key = Actor::ApiKey(KeyRef { project: None, id: ApiKeyId::parse("reader").expect("an id") });
    for command in [prune(1), Command::SetAuditRetention { age_ms: Some(1) }] {
        let outcome = state.apply(&by(key.clone(), command, i64::MAX)).outcome;
        assert!(matches!(outcome, Outcome::Rejected { rejection: Rejection::Denied(_), .. }), "{outcome:?}");
    }
    for age_ms in [-1, 0, RETENTION_AGE_MS_MAX + 1] {
        let rejection = reject(&mut state, Command::SetAuditRetention { age_ms: Some(age_ms) });
        assert!(matches!(rejection, Rejection::LimitReached { .. }), "{rejection:?}");
    }
}
