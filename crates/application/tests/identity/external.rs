//! Sign-in through an identity provider.

use crate::world::*;
use application::Error;
use application::identity::*;
use application::ports::identity::{EmailFault, ExternalIdentity, ExternalProfile};
use domain::{Email, ProviderName};

fn named(text: &str) -> ProviderName {
    ProviderName::parse(text).expect("a name")
}

fn profile(subject: &str, email: Option<Email>, groups: &[&str]) -> ExternalProfile {
    ExternalProfile {
        identity: ExternalIdentity { issuer: "https://corp.example".to_owned(), subject: subject.to_owned() },
        email: email.ok_or(EmailFault::Absent),
        name: Some("Ann".to_owned()),
        groups: Some(groups.iter().map(|group| (*group).to_owned()).collect()),
    }
}

async fn come(world: &World, code: &str) -> Result<SignInResult, Error> {
    let went = world.identity().external.begin(&caller(), &named("corp")).await?;
    finish(world, &went.state, code).await
}

async fn finish(world: &World, state: &secrecy::SecretString, code: &str) -> Result<SignInResult, Error> {
    finish_at(world, "corp", state, code).await
}

async fn finish_at(
    world: &World,
    provider: &str,
    state: &secrecy::SecretString,
    code: &str,
) -> Result<SignInResult, Error> {
    let request = FinishExternal {
        provider: named(provider),
        state: state.clone(),
        code: code.into(),
        device: String::new(),
    };
    world.identity().external.finish(&caller(), request).await
}

fn signed(came: SignInResult) -> SessionTokens {
    match came {
        SignInResult::Session(signed) => *signed,
        SignInResult::Challenge(_) => panic!("no second factor"),
    }
}

fn open() -> IdentityRules {
    IdentityRules { registration: RegistrationMode::Open, ..rules() }
}

#[tokio::test]
async fn users_are_identified_by_issuer_and_subject() {
    let world = World::with(open()).await;
    world.id.provider.say("first", profile("7", Some(email("ann")), &[]));
    world.id.provider.say("moved", profile("7", Some(email("other")), &[]));
    let first = signed(come(&world, "first").await.expect("open registration"));
    assert_eq!(first.session.method, "oidc:corp");
    let again = signed(come(&world, "moved").await.expect("the same user"));
    assert_eq!((again.user.id, again.user.email), (first.user.id, email("ann")));
}

#[tokio::test]
async fn without_a_password_enrolment_needs_a_recent_sign_in() {
    let world = World::with(open()).await;
    world.id.provider.say("ann", profile("7", Some(email("ann")), &[]));
    let came = signed(come(&world, "ann").await.expect("open registration"));
    let ctx = world.with_token(&came).await.expect("valid");
    world.test.clock.advance(10 * 60 * 1000);
    assert_eq!(refused(world.identity().factors.begin(&ctx, None).await), "Unauthenticated");
    let any = world.identity().factors.begin(&ctx, Some(&PASSWORD.into())).await;
    assert_eq!(refused(any), "Unauthenticated", "the user has no password");
    let came = signed(come(&world, "ann").await.expect("known"));
    let ctx = world.with_token(&came).await.expect("valid");
    world.test.clock.advance(10 * 60 * 1000 - 1);
    world.identity().factors.begin(&ctx, None).await.expect("a recent sign-in");
}

#[tokio::test]
async fn an_email_address_does_not_identify_a_user() {
    let world = World::with(open()).await;
    let root_address = profile("evil", Some(email("root")), &[]);
    world.id.provider.say("evil", root_address);
    world.id.provider.say("none", profile("8", None, &[]));
    assert_eq!(
        refused(come(&world, "evil").await),
        "Taken",
        "the address of an administrator gives no access"
    );
    assert_eq!(refused(come(&world, "evil").await), "Taken");
    assert_eq!(refused(come(&world, "none").await), "EmailUnusable", "no verified address");
}

#[tokio::test]
async fn only_a_registration_needs_the_address_and_its_refusal_names_the_reason() {
    let world = World::with(open()).await;
    let without = |fault| ExternalProfile { email: Err(fault), ..profile("7", None, &[]) };
    world.id.provider.say("unstated", without(EmailFault::NotVouchedFor));
    world.id.provider.say("down", without(EmailFault::Unavailable));
    world.id.provider.say("ann", profile("7", Some(email("ann")), &[]));
    let refusal = come(&world, "unstated").await.expect_err("refused").to_string();
    assert!(refusal.contains("trust_email") && !refusal.contains("invitation"), "{refusal}");
    let audited = world.audited("auth.register").await;
    assert!(audited[0].record.detail.contains("trust_email"), "{audited:?}");
    assert_eq!(refused(come(&world, "down").await), "ProviderUnavailable");
    for code in ["ann", "unstated", "down"] {
        come(&world, code).await.expect("registered by the first code");
    }
}

#[tokio::test]
async fn a_group_overage_keeps_the_memberships_and_is_audited() {
    let world = World::with(open()).await;
    let key = &world.test.admin;
    let groups = &world.identity().groups;
    let request = PutGroup { name: group("engineers"), label: label("engineers"), parent: None };
    groups.put(key, request).await.expect("permitted");
    world.id.provider.map("eng", group("engineers"));
    let member = profile("7", Some(email("ann")), &["eng"]);
    world.id.provider.say("overage", ExternalProfile { groups: None, ..member.clone() });
    world.id.provider.say("in", member);
    for (code, expected) in [("overage", 0), ("in", 1), ("overage", 1)] {
        come(&world, code).await.expect("signed in");
        let members = groups.members(key, &group("engineers"), None, 10).await.expect("permitted");
        assert_eq!(members.items.len(), expected, "{code}");
    }
    let audited = world.audited("group.mirror").await;
    assert_eq!(audited[0].record.detail, r#"{"provider":"corp","reason":"group overage"}"#);
}

#[tokio::test]
async fn the_registration_mode_applies_to_external_sign_ins() {
    let world = World::with(IdentityRules { registration: RegistrationMode::Closed, ..rules() }).await;
    world.id.provider.say("ann", profile("7", Some(email("ann")), &[]));
    assert_eq!(refused(come(&world, "ann").await), "RegistrationClosed");
    assert_eq!(world.audited("auth.register").await.len(), 1, "audited");

    let world = World::new().await;
    world.id.provider.say("ann", profile("7", Some(email("ann")), &[]));
    assert_eq!(refused(come(&world, "ann").await), "RegistrationClosed");
    let invite = CreateInvitation { email: email("ann"), role: Some((role("editor"), in_project("a"))) };
    world.identity().invitations.create(&world.test.admin, invite).await.expect("permitted");
    let came = signed(come(&world, "ann").await.expect("invited by that address"));
    let ctx = world.with_token(&came).await.expect("valid");
    assert_eq!(ctx.user_rights.as_ref().expect("a user").grants.len(), 1);
    assert!(
        world.identity().invitations.list(&world.test.admin).await.expect("permitted").is_empty(),
        "used up"
    );
}

#[tokio::test]
async fn the_state_of_a_sign_in_is_valid_once_and_expires() {
    let world = World::with(open()).await;
    world.id.provider.say("ann", profile("7", Some(email("ann")), &[]));
    let external = &world.identity().external;
    assert_eq!(external.providers(), [named("corp")]);
    assert_eq!(refused(external.begin(&caller(), &named("other")).await), "NotFound");
    let went = external.begin(&caller(), &named("corp")).await.expect("exists");
    assert!(went.location.starts_with("https://corp.example/"));
    finish(&world, &went.state, "ann").await.expect("the first use");
    assert_eq!(
        refused(finish(&world, &went.state, "ann").await),
        "ProviderRefused",
        "the state is valid once"
    );
    assert_eq!(refused(finish(&world, &"challenge-forged".into(), "ann").await), "ProviderRefused");
    assert_eq!(refused(finish(&world, &"nonsense".into(), "ann").await), "ProviderRefused");
    assert_eq!(refused(come(&world, "wrong").await), "ProviderRefused");
    for _ in 0..60 {
        assert_eq!(
            refused(come(&world, "silent").await),
            "ProviderUnavailable",
            "the provider does not respond"
        );
    }
    assert_eq!(world.audited("auth.external").await.len(), 4);
    world.test.clock.advance(60 * 60 * 1000);
    let late = external.begin(&caller(), &named("corp")).await.expect("exists");
    world.test.clock.advance(600_000);
    assert_eq!(refused(finish(&world, &late.state, "ann").await), "ProviderRefused", "too late");
}

#[tokio::test]
async fn a_response_of_another_provider_is_refused() {
    let world = World::with(open()).await;
    world.id.provider.say("ann", profile("7", Some(email("ann")), &[]));
    let went = world.identity().external.begin(&caller(), &named("corp")).await.expect("exists");
    assert_eq!(refused(finish_at(&world, "other", &went.state, "ann").await), "ProviderRefused");
    assert_eq!(refused(finish(&world, &went.state, "ann").await), "ProviderRefused", "the state was used");
    let audited = world.audited("auth.external").await;
    assert_eq!(audited.len(), 2);
}

#[tokio::test]
async fn one_network_cannot_evict_the_pending_sign_ins_of_others() {
    let world = World::new().await;
    for _ in 0..301 {
        world.identity().external.begin(&caller(), &named("corp")).await.expect("begun");
    }
    assert_eq!(refused(world.identity().external.begin(&caller(), &named("corp")).await), "TooManyAttempts");
    world.identity().external.begin(&from("203.0.113.9"), &named("corp")).await.expect("another network");
    world.test.clock.advance(1000);
    world.identity().external.begin(&caller(), &named("corp")).await.expect("one a second");
}

#[tokio::test]
async fn groups_of_the_provider_are_mirrored() {
    let world = World::with(open()).await;
    let key = &world.test.admin;
    for name in ["engineers", "own"] {
        let request = PutGroup { name: group(name), label: label(name), parent: None };
        world.identity().groups.put(key, request).await.expect("permitted");
    }
    world.id.provider.map("eng", group("engineers"));
    world.id.provider.say("in", profile("7", Some(email("ann")), &["eng", "unmapped"]));
    world.id.provider.say("out", profile("7", Some(email("ann")), &[]));
    let came = signed(come(&world, "in").await.expect("open"));
    world.identity().groups.add(key, &group("own"), &came.user.id).await.expect("permitted");
    let members = async |name: &str| {
        world.identity().groups.members(key, &group(name), None, 10).await.expect("permitted").items.len()
    };
    assert_eq!((members("engineers").await, members("own").await), (1, 1));
    let before = world.with_token(&signed(come(&world, "in").await.expect("known"))).await.expect("valid");
    come(&world, "out").await.expect("known");
    assert_eq!((members("engineers").await, members("own").await), (0, 1), "only mapped groups");
    let details: Vec<_> =
        world.audited("group.mirror").await.into_iter().map(|stored| stored.record.detail).collect();
    assert_eq!(
        details,
        [
            r#"{"joined":"","left":"engineers","provider":"corp"}"#,
            r#"{"joined":"engineers","left":"","provider":"corp"}"#
        ],
        "one record per change, newest first"
    );
    assert_eq!(refused(world.identity().account.me(&before).await), "Unauthenticated");
}

#[tokio::test]
async fn external_sign_ins_check_the_status_and_the_second_factor() {
    let world = World::with(open()).await;
    world.id.provider.say("ann", profile("7", Some(email("ann")), &[]));
    let came = signed(come(&world, "ann").await.expect("open"));
    let ctx = world.with_token(&came).await.expect("valid");
    world.enrol(&ctx).await;
    let SignInResult::Challenge(challenge) = come(&world, "ann").await.expect("known") else {
        panic!("the user has a second factor");
    };
    world.test.clock.advance(60_000);
    let answer = FactorAnswer::Code(world.code());
    let request = AnswerChallenge { challenge: challenge.challenge, answer };
    let in_now = world.identity().sign_in.second_factor(&caller(), request).await.expect("a valid code");
    assert_eq!(in_now.session.method, "oidc:corp+totp");
    world.identity().users.deactivate(&world.test.admin, &came.user.id, false).await.expect("permitted");
    assert_eq!(refused(come(&world, "ann").await), "ProviderRefused");
}
