//! Administrator keys and recovery keys.

use super::*;
use crate::access::Denial;
use crate::limits::{API_KEYS_PER_PROJECT_DEFAULT, RECOVERY_API_KEY_LIFETIME_MS};
use crate::upgrade::era::Era;
use crate::{
    ApiKeyId, ClusterBootstrap, ClusterId, Digest, IpRange, KeyLabel, KeyRef, KeyRotation, NewApiKey,
    Permission, Restore, RestoreError,
};

const NOW: Timestamp = Timestamp(1000);
const RECOVERY: &str = "recovery-1000";

fn digest(secret: &str) -> Digest {
    Digest::of(&[secret.as_bytes()])
}

fn key(id: &str) -> KeyRef {
    KeyRef { project: None, id: ApiKeyId::parse(id).expect("an id") }
}

/// An administrator key whose secret is its id.
fn full(id: &str) -> NewApiKey {
    NewApiKey {
        id: key(id).id,
        name: KeyLabel::parse(id).expect("a label"),
        hash: digest(id),
        prefix: String::new(),
        permissions: Permission::ALL.iter().copied().collect(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    }
}

/// Keys with the id `lesser`, each of which falls short of an administrator key in one way.
fn lesser_keys() -> [NewApiKey; 5] {
    [
        NewApiKey { expires_at: Some(Timestamp(i64::MAX)), ..full("lesser") },
        NewApiKey { networks: ["10.0.0.0/8"].into_iter().map(IpRange::parse).collect(), ..full("lesser") },
        NewApiKey { environments: Some([environment("p", "prod").name].into()), ..full("lesser") },
        NewApiKey { key_prefixes: Some(["a".to_owned()].into()), ..full("lesser") },
        NewApiKey {
            permissions: crate::BuiltInRole::PlatformAdmin.permissions_in(Era::of_version(2)),
            ..full("lesser")
        },
    ]
}

fn cluster(active_version: u32) -> State {
    let mut state = State::default();
    let cluster_id = ClusterId::parse("old").expect("an id");
    accept(
        &mut state,
        Command::Bootstrap(ClusterBootstrap { cluster_id, admin_key: full("admin"), active_version }),
    );
    state
}

fn create(key: NewApiKey) -> Command {
    Command::CreateApiKey { project: None, key }
}

fn recover() -> Command {
    create(NewApiKey::for_recovery(digest(RECOVERY), String::new(), NOW))
}

fn revoke(id: &str) -> Command {
    Command::RevokeApiKey { key: key(id) }
}

fn rotate(id: &str, secret: &str) -> Command {
    Command::RotateApiKey(KeyRotation {
        key: key(id),
        hash: digest(secret),
        prefix: String::new(),
        overlap_ms: 60_000,
    })
}

/// Applies a command of the key `id`, and returns the rejection if there is one.
fn refusal(state: &mut State, id: &str, command: Command) -> Option<Rejection> {
    match state.apply(&by(Actor::ApiKey(key(id)), command, NOW.0)).outcome {
        Outcome::Rejected { rejection, .. } => Some(rejection),
        _ => None,
    }
}

/// Restores the stored rows with this secret in the settings.
fn restore(state: &State, secret: &str) -> Result<(), RestoreError> {
    let mut stored = State::default();
    for row in state.rows() {
        stored.insert(row);
    }
    let restore = Restore {
        cluster_id: ClusterId::parse("new").expect("an id"),
        admin_key: full(secret),
        at: NOW,
        request_id: RequestId::parse("restore").expect("an id"),
        invalid: Vec::new(),
        revocations: crate::LostRevocations::default(),
    };
    stored.restore(&restore).map(drop)
}

#[test]
fn the_last_administrator_key_is_not_revoked() {
    let last = |id| Some(Rejection::LastAdministratorKey(key(id).id));
    for lesser in lesser_keys() {
        let mut state = cluster(5);
        assert_eq!(refusal(&mut state, "admin", create(lesser)), None);
        assert_eq!(refusal(&mut state, "admin", revoke("admin")), last("admin"));

        assert_eq!(refusal(&mut state, "admin", create(full("second"))), None);
        assert_eq!(refusal(&mut state, "admin", revoke("admin")), None);
        assert_eq!(refusal(&mut state, "second", revoke("second")), last("second"));
        accept(&mut state, revoke("second"));
    }
}

#[test]
fn a_lesser_key_gets_no_secret_that_leads_to_more_rights() {
    for lesser in lesser_keys() {
        let mut state = cluster(5);
        accept(&mut state, recover());
        assert_eq!(refusal(&mut state, "admin", create(lesser.clone())), None);
        for command in
            [rotate("admin", "new"), rotate(RECOVERY, "new"), revoke(RECOVERY), create(full("new"))]
        {
            assert!(refusal(&mut state, "lesser", command).is_some(), "{lesser:?}");
        }
        assert_eq!(refusal(&mut state, "admin", revoke(RECOVERY)), None);
    }
}

#[test]
fn a_replaced_secret_ends_and_does_not_return_with_a_restore() {
    let mut state = cluster(5);
    assert_eq!(restore(&state, "admin"), Ok(()));
    assert_eq!(refusal(&mut state, "admin", rotate("admin", "two")), None);
    assert_eq!(restore(&state, "admin"), Err(RestoreError::ReplacedAdminKey), "even in the overlap");
    assert_eq!(restore(&state, "two"), Ok(()));

    assert_eq!(refusal(&mut state, "admin", rotate("admin", "three")), None);
    assert_eq!(state.api_key_by_secret(&digest("admin"), NOW), None);
    assert_eq!(refusal(&mut state, "admin", create(full("second"))), None);
    assert_eq!(refusal(&mut state, "second", revoke("admin")), None);
    for secret in ["admin", "two", "three"] {
        assert_eq!(state.api_key_by_secret(&digest(secret), NOW), None);
        assert_eq!(restore(&state, secret), Err(RestoreError::ReplacedAdminKey));
    }

    assert_eq!(refusal(&mut state, "second", rotate("second", "four")), None);
    assert_eq!(restore(&state, "second"), Err(RestoreError::ReplacedAdminKey));
    assert_eq!(restore(&state, "fresh"), Ok(()));
}

#[test]
fn a_recovery_key_replaces_administrator_keys_until_it_expires() {
    let mut state = cluster(5);
    accept(&mut state, recover());
    for command in [rotate("admin", "new"), create(full("second")), revoke("admin")] {
        assert_eq!(refusal(&mut state, RECOVERY, command), None);
    }
    let late =
        by(Actor::ApiKey(key(RECOVERY)), rotate("second", "late"), NOW.0 + RECOVERY_API_KEY_LIFETIME_MS);
    assert_eq!(crate::state::decide(&state, &late).err(), Some(Rejection::Denied(Denial::ExpiredKey)));
}

#[test]
fn only_the_system_creates_a_recovery_key() {
    let mut state = cluster(5);
    assert_eq!(refusal(&mut state, "admin", recover()), None);
    assert_eq!(refusal(&mut state, RECOVERY, rotate("admin", "new")), Some(Rejection::GrantExceedsOwn));
}

#[test]
fn an_intruder_cannot_block_a_recovery() {
    let mut state = cluster(5);
    for number in 1..API_KEYS_PER_PROJECT_DEFAULT {
        accept(&mut state, create(full(&format!("key-{number}"))));
    }
    accept(&mut state, Command::SetReadOnly { on: true });
    assert!(refusal(&mut state, "admin", recover()).is_some());
    accept(&mut state, recover());
    assert_eq!(refusal(&mut state, RECOVERY, Command::SetReadOnly { on: false }), None);
    assert_eq!(refusal(&mut state, RECOVERY, rotate("admin", "new")), None);
}

#[test]
fn the_rules_of_older_members_hold_until_the_activation() {
    let mut state = cluster(4);
    accept(&mut state, recover());
    assert_eq!(refusal(&mut state, RECOVERY, rotate("admin", "new")), Some(Rejection::GrantExceedsOwn));
    assert_eq!(refusal(&mut state, "admin", revoke("admin")), None);
    assert!(!state.is_replaced_admin_key(&digest("admin")));

    let activate = Command::ActivateVersion { version: 5 };
    assert_eq!(refusal(&mut state, RECOVERY, activate), None);
    assert_eq!(refusal(&mut state, RECOVERY, create(full("second"))), None);
}
