//! The rules of the first release, and the migration that ends them. The store's tests compare a replay with the state
//! that the first release itself wrote.

use super::*;
use crate::limits::{ANSWERS_PER_PROJECT_MAX, HISTORY_BYTES_PER_PROJECT_MIN};
use crate::{
    ApiKeyId, ClusterBootstrap, ClusterId, Digest, Idempotency, KeyLabel, NewApiKey, ProjectUpdate, Quotas,
    Retention,
};
use std::collections::BTreeSet;

/// A cluster with the project `p`, bootstrapped at the time `at` with format version 1.
fn bootstrapped(at: i64) -> State {
    let admin_key = NewApiKey {
        id: ApiKeyId::parse("admin").expect("an id"),
        name: KeyLabel::parse("admin").expect("a label"),
        hash: Digest([1; 32]),
        prefix: String::new(),
        permissions: BTreeSet::new(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    };
    let cluster_id = ClusterId::parse("c").expect("an id");
    let bootstrap = Command::Bootstrap(ClusterBootstrap { cluster_id, admin_key, active_version: 1 });
    let mut state = State::default();
    state.apply(&by(Actor::System, bootstrap, at));
    accept(&mut state, create_project("p"));
    state
}

fn bound(name: &str, quotas: Option<Quotas>, retention: Option<Retention>) -> Command {
    Command::ChangeProject(ProjectUpdate {
        name: project(name),
        display_name: None,
        quotas,
        retention,
        kept: crate::KeptFields::NONE,
    })
}

#[test]
fn the_migration_makes_only_an_unset_retention_unlimited() {
    let mut state = bootstrapped(0);
    let chosen = Retention { versions: Some(5), age_ms: None };
    accept(&mut state, create_project("chosen"));
    accept(&mut state, bound("chosen", None, Some(chosen)));
    assert!(state.needs_migration());
    accept(&mut state, Command::Migrate);
    accept(&mut state, create_project("later"));
    let retention = |name| state.project(&project(name)).expect("a project").retention;
    assert_eq!((retention("p").versions(), retention("p").age_ms()), (None, None));
    assert_eq!((retention("chosen"), retention("later")), (chosen, Retention::default()));
    let before = rows(&state);
    accept(&mut state, Command::Migrate);
    assert_eq!(rows(&state), before, "a second migration changes nothing");
}

#[test]
fn a_later_release_with_format_version_1_is_not_migrated() {
    let mut state = bootstrapped(1);
    let before = rows(&state);
    assert!(!state.needs_migration());
    accept(&mut state, Command::Migrate);
    assert_eq!(rows(&state), before);
}

#[test]
fn a_history_above_the_default_quota_blocks_no_write_before_or_after_the_migration() {
    const BYTES: u64 = 512 * 1024;
    let mut state = bootstrapped(0);
    accept(&mut state, bound("p", Some(Quotas { bytes: Some(BYTES), ..Quotas::default() }), None));
    let mut large = put(&config("p", "default", "a"), BindingChange::Keep, None, Precondition::Any);
    for write in large.writes_mut() {
        write.content = content(&"1".repeat(usize::try_from(BYTES).expect("small")));
    }
    for _ in 0..HISTORY_BYTES_PER_PROJECT_MIN / BYTES + 2 {
        accept(&mut state, large.clone());
    }
    accept(&mut state, Command::Migrate);
    accept(&mut state, large);
    assert_eq!(state.project(&project("p")).expect("a project").quotas.bytes, Some(BYTES));
}

#[test]
fn the_first_release_records_a_time_that_goes_back() {
    let recorded = |mut state: State| {
        state.apply(&by(Actor::System, create_project("q"), 5)).committed.expect("accepted").at
    };
    assert_eq!((recorded(bootstrapped(0)), recorded(bootstrapped(1))), (Timestamp(5), Timestamp(1000)));
}

#[test]
fn the_first_release_has_no_limit_of_receipts_for_one_project() {
    let mut state = bootstrapped(0);
    let key = |n: usize| Digest::of(&[&n.to_be_bytes()]);
    for n in 0..=ANSWERS_PER_PROJECT_MAX {
        let idempotency = Some(Idempotency { key: key(n), request: key(n) });
        state.apply(&Proposal { idempotency, ..by_system(Command::RaiseEpochs { users: Vec::new() }) });
    }
    assert!(state.answer(&key(0), Timestamp(1000)).is_some());
}
