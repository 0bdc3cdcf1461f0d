//! Tests of removed members, which never join again.

use super::*;
use crate::access::{Denial, Permission};
use crate::{
    AdmissionRequest, ApiKeyId, Digest, KeyLabel, KeyRef, MemberAddress, MemberId, MemberName, NewApiKey,
    NewMember,
};

fn id(number: u64) -> MemberId {
    MemberId::new(number).expect("an id")
}

fn admit(number: u64) -> Command {
    let address = |text: &str| MemberAddress::parse(text).expect("an address");
    let name = MemberName::parse("m").expect("a name");
    let member = NewMember { id: id(number), name, peer_addr: address("m:1"), api_url: address("m:2") };
    Command::AdmitMember(AdmissionRequest { member, learner: false, replaces: None })
}

#[test]
fn a_retired_id_is_never_admitted_again() {
    let mut state = State::default();
    accept(&mut state, admit(4));
    accept(&mut state, admit(4));
    accept(&mut state, Command::RetireMember { id: id(4) });
    assert_eq!(reject(&mut state, admit(4)), Rejection::MemberRetired(id(4)));
    // An interrupted removal can be repeated.
    accept(&mut state, Command::RetireMember { id: id(4) });
    accept(&mut state, admit(5));
    assert!(state.is_retired_member(id(4)) && !state.is_retired_member(id(5)));
    let mut again = State::default();
    state.rows().for_each(|row| again.insert(row));
    assert_eq!(reject(&mut again, admit(4)), Rejection::MemberRetired(id(4)), "kept");
}

#[test]
fn a_replacement_is_one_revision_and_is_recorded_for_the_next_leader() {
    let replace = |new, old| match admit(new) {
        Command::AdmitMember(AdmissionRequest { member, learner, .. }) => {
            Command::AdmitMember(AdmissionRequest { member, learner, replaces: Some(id(old)) })
        }
        other => other,
    };
    let recorded = |state: &State| {
        let changes = &state.header().member_changes;
        (changes.retired, changes.admitted.as_ref().map(|admission| admission.member.id))
    };
    let mut state = State::default();
    accept(&mut state, admit(2));
    accept(&mut state, Command::RetireMember { id: id(1) });
    assert_eq!(recorded(&state), (None, None), "the previous release has no such field");
    accept(&mut state, Command::ActivateVersion { version: 2 });
    assert_eq!(reject(&mut state, replace(3, 3)), Rejection::MemberRetired(id(3)));
    assert_eq!(reject(&mut state, replace(1, 3)), Rejection::MemberRetired(id(1)));
    assert!(!state.is_retired_member(id(3)), "a refused replacement retires no member");
    accept(&mut state, replace(4, 3));
    assert!(state.is_retired_member(id(3)));
    assert_eq!(recorded(&state), (Some(id(3)), Some(id(4))));
    accept(&mut state, Command::RetireMember { id: id(4) });
    assert_eq!(recorded(&state), (Some(id(4)), None), "a removed member is not added again");
}

#[test]
fn a_read_only_cluster_accepts_only_upkeep() {
    let mut state = State::default();
    accept(&mut state, create_project("p"));
    accept(&mut state, Command::SetReadOnly { on: true });
    assert_eq!(reject(&mut state, create_project("q")), Rejection::ReadOnly);
    assert_eq!(reject(&mut state, create_project("p")), Rejection::ProjectExists(project("p")));
    accept(&mut state, Command::RetireMember { id: id(4) });
    let mut again = State::default();
    state.rows().for_each(|row| again.insert(row));
    assert_eq!(reject(&mut again, create_project("q")), Rejection::ReadOnly, "kept");
    accept(&mut state, Command::SetReadOnly { on: false });
    accept(&mut state, create_project("q"));
}

#[test]
fn the_active_version_is_only_raised() {
    let mut state = State::default();
    assert_eq!(state.header().active_version, 1);
    for (version, active) in [(2, 2), (1, 2), (3, 3)] {
        accept(&mut state, Command::ActivateVersion { version });
        assert_eq!(state.header().active_version, active, "after {version}");
    }
    let mut again = State::default();
    state.rows().for_each(|row| again.insert(row));
    assert_eq!(again.header().active_version, 3, "kept");
}

#[test]
fn only_platform_keys_can_change_members() {
    let mut state = State::default();
    accept(&mut state, create_project("p"));

    let mut check = |owner: Option<&str>, permission, expected: Option<Denial>| {
        let key = KeyRef { project: owner.map(project), id: ApiKeyId::parse("k").expect("an id") };
        let new = NewApiKey {
            id: key.id.clone(),
            name: KeyLabel::parse("key").expect("a label"),
            hash: Digest::of(&[&[u8::from(owner.is_some())]]),
            prefix: String::new(),
            permissions: [permission].into(),
            environments: None,
            key_prefixes: None,
            expires_at: None,
            networks: None,
        };
        accept(&mut state, Command::CreateApiKey { project: key.project.clone(), key: new });

        let activation = Command::ActivateVersion { version: 2 };
        for command in [admit(9), Command::RetireMember { id: id(8) }, activation] {
            let refused = match state.apply(&by(Actor::ApiKey(key.clone()), command, 1)).outcome {
                Outcome::Rejected { rejection, .. } => Some(rejection),
                Outcome::Accepted { .. } | Outcome::Replayed { .. } => None,
            };
            assert_eq!(refused, expected.clone().map(Rejection::Denied), "{owner:?} {permission:?}");
        }
        accept(&mut state, Command::RevokeApiKey { key });
    };

    check(None, Permission::ClusterWrite, None);
    let read = Permission::ClusterRead;
    check(None, read, Some(Denial::MissingPermission(Permission::ClusterWrite)));
    check(Some("p"), Permission::ClusterWrite, Some(Denial::OutOfScope));
}
