//! A permission of a newer format version, before and after the activation of that version.

use super::*;
use crate::access::{Principal, Scope, holds};
use crate::upgrade::era::Era;
use crate::{
    ApiKeyId, BuiltInRole, ClusterBootstrap, ClusterId, Digest, Grant, KeyLabel, KeyRef, NewApiKey,
    Permission, Restore, RoleName, UserId, UserRights,
};
use std::collections::BTreeSet;

const EVERYWHERE: Scope<'_> = Scope { project: None, environments: None, key_prefixes: None };

fn new_key(id: &str, permissions: BTreeSet<Permission>) -> NewApiKey {
    NewApiKey {
        id: ApiKeyId::parse(id).expect("an id"),
        name: KeyLabel::parse(id).expect("a label"),
        hash: Digest::of(&[id.as_bytes()]),
        prefix: String::new(),
        permissions,
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    }
}

fn key(id: &str) -> KeyRef {
    KeyRef { project: None, id: ApiKeyId::parse(id).expect("an id") }
}

fn all(version: u32) -> BTreeSet<Permission> {
    BuiltInRole::PlatformAdmin.permissions_in(Era::of_version(version))
}

fn create(id: &str, permissions: BTreeSet<Permission>) -> Command {
    Command::CreateApiKey { project: None, key: new_key(id, permissions) }
}

fn is_accepted(state: &mut State, id: &str, command: Command) -> bool {
    matches!(state.apply(&by(Actor::ApiKey(key(id)), command, 1000)).outcome, Outcome::Accepted { .. })
}

/// A cluster in format 2 with the first key `admin`, and the key `second`, which has the same permissions.
fn of_format_2() -> State {
    let mut state = State::default();
    let cluster_id = ClusterId::parse("old").expect("an id");
    let admin_key = new_key("admin", all(2));
    accept(&mut state, Command::Bootstrap(ClusterBootstrap { cluster_id, admin_key, active_version: 2 }));
    assert!(is_accepted(&mut state, "admin", create("second", all(2))));
    state
}

fn activated() -> State {
    let mut state = of_format_2();
    accept(&mut state, Command::ActivateVersion { version: 3 });
    state
}

fn owners(state: &State) -> Vec<String> {
    let owners = state.api_keys(None).filter(|key| key.permissions.contains(&Permission::Newer));
    owners.map(|key| key.key.id.to_string()).collect()
}

fn admin_role(version: u32) -> UserRights {
    let role = RoleName::parse("role").expect("a name");
    let permissions = BuiltInRole::Admin.permissions_in(Era::of_version(version));
    let grant = Grant { role, permissions, project: None, environments: None, key_prefixes: None };
    UserRights { grants: vec![grant], ..UserRights::default() }
}

#[test]
fn only_the_first_administrator_key_gains_a_permission() {
    assert_eq!(owners(&of_format_2()), [""; 0]);
    assert_eq!(owners(&activated()), ["admin"]);
}

#[test]
fn the_key_of_a_restore_gains_a_permission_at_the_activation() {
    let mut state = of_format_2();
    let cluster_id = ClusterId::parse("new").expect("an id");
    let admin_key = new_key("restored", all(3));
    state
        .restore(&Restore {
            cluster_id,
            admin_key,
            at: Timestamp(2000),
            request_id: crate::RequestId::parse("restore").expect("an id"),
            invalid: Vec::new(),
            revocations: crate::LostRevocations::default(),
        })
        .expect("restored");
    assert_eq!(owners(&state), [""; 0]);
    accept(&mut state, Command::ActivateVersion { version: 3 });
    assert_eq!(owners(&state).len(), 2);
}

#[test]
fn older_principals_still_grant_whole_built_in_roles() {
    let older_key = Actor::ApiKey(key("second"));
    let user = Actor::User(UserId::parse("u").expect("an id"));
    let custom_role = admin_role(2);
    for state in [of_format_2(), activated()] {
        for who in [
            Principal { actor: &older_key, user_rights: None },
            Principal { actor: &user, user_rights: Some(&custom_role) },
        ] {
            for role in [BuiltInRole::Editor, BuiltInRole::Admin] {
                assert_eq!(
                    holds(&state, who, &role.permissions(), EVERYWHERE, Timestamp(0)),
                    Ok(true),
                    "{role:?}"
                );
            }
        }
    }
}

#[test]
fn older_principals_gain_nothing() {
    let mut state = activated();
    assert!(is_accepted(&mut state, "admin", create("viewer", BuiltInRole::Viewer.permissions())));
    let grants = |id: &str, wanted: BTreeSet<Permission>| {
        let who = Principal { actor: &Actor::ApiKey(key(id)), user_rights: None };
        holds(&state, who, &wanted, EVERYWHERE, Timestamp(0)) == Ok(true)
    };
    assert!(grants("admin", [Permission::Newer].into()));
    assert!(!grants("second", [Permission::Newer].into()));
    assert!(!grants("viewer", BuiltInRole::Editor.permissions()));
    assert!(!is_accepted(&mut state, "second", create("third", all(3))));
    assert!(is_accepted(&mut state, "admin", create("third", all(3))));
    assert!(!is_accepted(&mut state, "second", Command::RevokeApiKey { key: key("third") }));
}

#[test]
fn a_key_that_could_revoke_the_first_administrator_key_still_can() {
    let mut state = activated();
    assert!(is_accepted(
        &mut state,
        "second",
        create("lesser", BuiltInRole::Admin.permissions_in(Era::of_version(2)))
    ));
    assert!(!is_accepted(&mut state, "lesser", Command::RevokeApiKey { key: key("admin") }));
    assert!(is_accepted(&mut state, "second", Command::RevokeApiKey { key: key("admin") }));
}

#[test]
fn the_permissions_that_an_activation_adds_are_stored() {
    let committed = of_format_2().apply(&by_system(Command::ActivateVersion { version: 3 })).committed;
    assert_eq!(committed.expect("accepted").touched, [RowKey::Header, RowKey::ApiKey(key("admin"))]);
}
