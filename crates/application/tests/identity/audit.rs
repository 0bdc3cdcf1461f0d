//! The audit: recorded events, read permissions, and verification.

use crate::world::*;
use application::Error;
use application::identity::*;
use application::ports::identity::{
    ActorName, AuditOutcome, AuditQuery, ChainPosition, Observation, RoleScope, ThrottleRule,
    ThrottledAttempt, UserChange, UserStatus,
};
use domain::{ApiKeyId, DisplayName, KeyRef, Permission};

fn refusal(n: usize) -> RefusedRequest {
    RefusedRequest {
        operation: "putConfig".to_owned(),
        resource: format!("/api/v1/projects/a/environments/default/configs/k{n}"),
        project: Some(project("a")),
        code: "forbidden".to_owned(),
    }
}

#[tokio::test]
async fn refusals_are_queued_and_written_by_the_next_flush() {
    let world = World::new().await;
    let (ann, ctx) = world.member("ann", "viewer", in_project("a")).await;
    let audit = &world.identity().audit;
    audit.record_refusal(&caller(), Some(&ctx.actor), refusal(1));
    audit.record_refusal(&caller(), None, refusal(2));
    assert!(world.audited("request.refused").await.is_empty());
    world.id.store.set_unavailable(true);
    assert_eq!(refused(audit.flush().await), "IdentityUnavailable");
    world.id.store.set_unavailable(false);
    assert_eq!(audit.flush().await.expect("written"), 2);
    assert_eq!(audit.flush().await.expect("nothing left"), 0);
    let records = world.audited("request.refused").await;
    assert_eq!(&*records[1].record.actor, format!("user:{}", ann.id));
    assert_eq!(&*records[0].record.actor, "anonymous");
    assert!(records.iter().all(|stored| stored.record.outcome == AuditOutcome::Denied));
    assert_eq!(records[0].record.project.as_deref(), Some("a"));
    assert_eq!(records[0].record.detail, "{\"code\":\"forbidden\",\"operation\":\"putConfig\"}");
}

/// 50,000 anonymous refusals become two records, and refusals of other callers are not lost.
#[tokio::test]
async fn equal_refusals_are_folded_into_one_record_with_a_count() {
    let world = World::new().await;
    let (_, ctx) = world.member("ann", "viewer", in_project("a")).await;
    let audit = &world.identity().audit;
    for n in 0..50_000 {
        audit.record_refusal(&caller(), None, refusal(n));
    }
    audit.record_refusal(&caller(), Some(&ctx.actor), refusal(1));
    assert_eq!(audit.flush().await.expect("written"), 2);
    world.test.clock.advance(60_000);
    assert_eq!(audit.flush().await.expect("written"), 0, "anonymous refusals are folded for an hour");
    world.test.clock.advance(59 * 60_000);
    assert_eq!(audit.flush().await.expect("written"), 1);
    let records = world.audited("request.refused").await;
    assert_eq!(records.len(), 3);
    assert!(records[0].record.detail.contains("\"count\":\"49999\""), "{}", records[0].record.detail);
    assert_eq!(world.id.observed.count(Observation::AuditDropped(1)), 0);
    // Refusals that were only counted so far get their record when the node stops.
    audit.record_refusal(&caller(), None, refusal(1));
    audit.record_refusal(&caller(), None, refusal(2));
    assert_eq!(audit.finish().await.expect("written"), 2);
}

#[tokio::test]
async fn a_token_that_is_used_up_reports_its_change_although_the_record_must_wait() {
    let world = World::new().await;
    let identity = world.identity();
    let ann = world.new_user("ann").await;
    let reset = identity.users.reset_password(&world.test.admin, &ann.id).await.expect("permitted");
    let new = "another password, just as long";

    world.id.store.set_audit_away(true);
    let request = application::identity::ResetPassword { token: reset.token, new: new.into() };
    identity.account.reset_password(&caller(), request).await.expect("the password is set");
    world.id.store.set_audit_away(false);

    identity.audit.flush().await.expect("written");
    assert_eq!(world.audited(application::identity::AuditAction::AuthReset.as_str()).await.len(), 1);
    identity.sign_in.login(&caller(), login("ann", new)).await.expect("the new password");
}

#[tokio::test]
async fn a_record_that_cannot_be_written_is_written_later() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let record = &world.audited("user.create").await[0].record;
    assert_eq!(&*record.actor, "api-key:ak-admin");
    assert_eq!(record.resource, ann.id.to_string());
    assert_eq!(record.request_id, "req-admin");
    world.id.store.set_audit_away(true);
    world.new_user("bob").await;
    let wrong = world.identity().sign_in.login(&caller(), login("ann", "wrong")).await;
    assert_eq!(refused(wrong), "SignInFailed");
    let right = world.identity().sign_in.login(&caller(), login("ann", PASSWORD)).await;
    assert_eq!(refused(right), "IdentityUnavailable", "no sign-in without an audit record");
    world.id.store.set_audit_away(false);
    assert_eq!(world.identity().audit.flush().await.expect("written"), 2);
    assert_eq!(world.audited("user.create").await.len(), 2);
    assert_eq!(world.audited("auth.login").await[0].record.outcome, AuditOutcome::Failure);
}

#[tokio::test]
async fn reading_the_audit_needs_the_permission_in_its_scope() {
    let world = World::new().await;
    let (_, of_a) = world.member("ann", "admin", in_project("a")).await;
    let (_, viewer) = world.member("vic", "viewer", in_project("a")).await;
    world.member("bob", "admin", in_project("b")).await;
    let audit = &world.identity().audit;
    let of = |name: Option<&str>| AuditQuery { project: name.map(str::to_owned), ..AuditQuery::default() };
    let found = audit.search(&of_a, of(Some("a")), None, 100).await.expect("the user's project").items;
    assert!(!found.is_empty());
    assert!(found.iter().all(|stored| stored.record.project.as_deref() == Some("a")));
    assert_eq!(refused(audit.search(&of_a, of(None), None, 100).await), "Forbidden");
    assert_eq!(refused(audit.search(&of_a, of(Some("b")), None, 100).await), "Forbidden");
    assert_eq!(refused(audit.search(&of_a, of(Some("No Name")), None, 100).await), "Invalid");
    assert_eq!(refused(audit.search(&viewer, of(Some("a")), None, 100).await), "Forbidden");
    assert_eq!(refused(audit.verify(&of_a).await), "Forbidden");
    let request = PutRole {
        name: role("auditor"),
        description: String::new(),
        permissions: [Permission::AuditRead].into(),
    };
    world.identity().roles.put(&world.test.admin, request).await.expect("permitted");
    let (_, auditor) = world.member("aud", "auditor", RoleScope::Platform).await;
    let all = audit.search(&auditor, of(None), None, 1000).await.expect("an auditor").items;
    assert!(all.iter().any(|stored| stored.record.project.as_deref() == Some("b")));
    let first = audit.search(&auditor, of(None), None, 2).await.expect("a page");
    let second = audit.search(&auditor, of(None), first.next, 2).await.expect("a page");
    assert_eq!(
        all[..4].iter().map(|stored| stored.number).collect::<Vec<_>>(),
        first.items.iter().chain(&second.items).map(|stored| stored.number).collect::<Vec<_>>()
    );
    assert_eq!(refused(world.identity().users.list(&auditor, None, 10).await), "Forbidden");
}

#[tokio::test]
async fn records_of_an_earlier_project_of_the_same_name_are_hidden() {
    let world = World::new().await;
    let of_a = AuditQuery { project: Some("a".to_owned()), ..AuditQuery::default() };
    world.member("ann", "admin", in_project("a")).await;
    let projects = &world.test.application.projects;
    projects.delete(&world.test.admin, project("a")).await.expect("empty");
    let audit = &world.identity().audit;
    world.test.clock.advance(60_000);
    projects.create(&world.test.admin, project("a"), DisplayName::default()).await.expect("created again");
    while world.identity().projector.run().await.expect("projects") {}
    let created = world.now();
    let (_, bob) = world.member("bob", "admin", in_project("a")).await;
    let his = audit.search(&bob, of_a.clone(), None, 100).await.expect("the user's project").items;
    assert!(his.iter().any(|stored| &*stored.record.action == "project.create"), "{his:?}");
    assert!(his.iter().all(|stored| stored.record.at >= created), "{his:?}");
    let all = audit
        .search(&world.test.admin, of_a, None, 100)
        .await
        .expect("an administrator of the platform")
        .items;
    assert!(all.len() > his.len());
}

#[tokio::test]
async fn verification_names_the_first_invalid_record() {
    let world = World::new().await;
    for n in 0..30 {
        world.new_user(&format!("p{n}")).await;
    }
    let audit = &world.identity().audit;
    let whole = audit.verify(&world.test.admin).await.expect("permitted");
    let count = world.id.store.audited().len() as u64;
    assert_eq!((whole.records, whole.first_bad), (count, None));
    assert_eq!(Some(whole.last.head), world.id.store.audited().last().map(|last| last.head));
    world.id.store.tamper(|records| records[16].record.actor = ActorName::stored("user:somebody-else"));
    let bad = audit.verify(&world.test.admin).await.expect("permitted");
    assert_eq!((bad.records, bad.first_bad), (16, Some(17)));
    world.id.store.tamper(|records| {
        records.remove(9);
    });
    let bad = audit.verify(&world.test.admin).await.expect("permitted");
    assert_eq!((bad.records, bad.first_bad), (9, Some(10)), "a missing record");
}

#[tokio::test]
async fn verification_detects_records_removed_at_the_end() {
    let world = World::new().await;
    world.new_user("ann").await;
    let audit = &world.identity().audit;
    let count = world.id.store.audited().len() as u64;
    world.id.store.tamper(|records| drop(records.pop()));
    let bad = audit.verify(&world.test.admin).await.expect("permitted");
    assert_eq!((bad.records, bad.first_bad), (count - 1, Some(count)), "the last is deleted");
    world.id.store.tamper(Vec::clear);
    let bad = audit.verify(&world.test.admin).await.expect("permitted");
    assert_eq!((bad.records, bad.first_bad), (0, Some(1)), "all are deleted");
}

#[tokio::test]
async fn the_chain_still_verifies_after_old_records_are_pruned() {
    let world = World::new().await;
    world.new_user("ann").await;
    world.signed("ann").await;
    let _ = world.identity().sign_in.login(&caller(), login("ann", "wrong")).await;
    world.test.clock.advance(89 * 24 * 60 * 60 * 1000);
    world.new_user("bob").await;
    let before = world.id.store.audited().len() as u64;
    let tidied = world.identity().pruner.prune().await.expect("prunes");
    assert_eq!((tidied.sessions, tidied.records), (1, 0));
    assert!(tidied.attempts > 0);
    world.test.clock.advance(24 * 60 * 60 * 1000 + 1);
    let tidied = world.identity().pruner.prune().await.expect("prunes");
    assert_eq!(tidied.records, before - 1);
    let left = world.identity().audit.verify(&world.test.admin).await.expect("permitted");
    assert_eq!((left.records, left.first_bad), (1, None));
}

#[tokio::test]
async fn failed_proofs_of_the_password_are_audited() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let signed = world.signed("ann").await;
    let ctx = world.with_token(&signed).await.expect("valid");
    let account = &world.identity().account;
    let factors = &world.identity().factors;
    let wrong = || "wrong".into();
    let change = ChangePassword { current: wrong(), new: PASSWORD.into() };
    assert_eq!(refused(account.change_password(&ctx, change).await), "Invalid");
    assert_eq!(refused(factors.begin(&ctx, Some(&wrong())).await), "Invalid");
    factors.begin(&ctx, Some(&PASSWORD.into())).await.expect("the right password");
    assert_eq!(refused(factors.confirm(&ctx, &wrong()).await), "Invalid");
    factors.confirm(&ctx, &world.code()).await.expect("the code");
    let signed = world
        .identity()
        .sign_in
        .refresh(&caller(), refresh(&signed.refresh))
        .await
        .expect("the session continues");
    let ctx = world.with_token(&signed).await.expect("valid");
    assert_eq!(refused(factors.remove(&ctx, &wrong()).await), "Invalid");
    assert_eq!(refused(factors.regenerate(&ctx, &wrong()).await), "Invalid");
    for action in ["user.password", "factor.begin", "factor.confirm", "factor.remove", "factor.recovery"] {
        let records = world.audited(action).await;
        let failed = records.iter().filter(|stored| stored.record.outcome == AuditOutcome::Failure);
        let failed: Vec<_> =
            failed.map(|stored| (stored.record.actor.to_string(), stored.record.resource.clone())).collect();
        assert_eq!(failed, [(format!("user:{}", ann.id), ann.id.to_string())], "{action}");
    }
}

#[tokio::test]
async fn records_of_user_changes_name_the_changed_fields() {
    let world = World::new().await;
    let ann = world.new_user("ann").await;
    let signed = world.signed("ann").await;
    let users = &world.identity().users;
    let key = &world.test.admin;
    users.revoke_sessions(key, &ann.id, Some(&signed.session.id)).await.expect("permitted");
    users.revoke_sessions(key, &ann.id, None).await.expect("permitted");
    let change = UserChange {
        email: Some(email("ann")),
        name: Some(label("Ann B.")),
        second_factor_required: Some(true),
        ..UserChange::default()
    };
    users.change(key, &ann.id, change, false).await.expect("permitted");
    users.deactivate(key, &ann.id, false).await.expect("permitted");
    let status = Some(UserStatus::Active);
    users
        .change(key, &ann.id, UserChange { status, ..UserChange::default() }, false)
        .await
        .expect("permitted");
    let detail = async |action: &str| -> Vec<String> {
        world.audited(action).await.into_iter().map(|stored| stored.record.detail).collect()
    };
    assert_eq!(detail("session.end").await, [format!("{{\"session\":\"{}\"}}", signed.session.id)]);
    assert_eq!(detail("session.end_all").await, ["{\"ended\":\"0\"}"]);
    assert_eq!(
        detail("user.change").await,
        [
            "{\"changed\":\"status\",\"status\":\"active\"}",
            "{\"changed\":\"name second_factor_required\",\"status\":\"active\"}"
        ]
    );
    assert_eq!(detail("user.deactivate").await, ["{\"changed\":\"status\",\"status\":\"deactivated\"}"]);
}

#[tokio::test]
async fn one_call_prunes_all_expired_records() {
    let world = World::new().await;
    let audit = &world.id.ports.audit;
    let throttle = &world.id.ports.throttle;
    let one = world.id.store.audited()[0].record.clone();
    audit.append(&vec![one; 12_000]).await.expect("written");
    let rule = ThrottleRule { free: 1, delay_ms: 1, delay_max_ms: 1, window_ms: 1 };
    let keys = (0..12_000).map(|n| (format!("key-{n}"), rule)).collect();
    let attempt = ThrottledAttempt { keys, reset_on_success: None, at: world.now(), pending: false };
    throttle.begin(&attempt).await.expect("counted");
    world.test.clock.advance(91 * 24 * 60 * 60 * 1000);
    let tidied = world.identity().pruner.prune().await.expect("prunes");
    assert!(tidied.records >= 12_000 && tidied.attempts >= 12_000, "{tidied:?}");
    assert!(world.id.store.audited().is_empty());
}

#[tokio::test]
async fn the_last_use_of_an_api_key_is_pruned_after_400_days() {
    let world = World::new().await;
    let id = ApiKeyId::parse("ak-1").expect("an id");
    let uses = &world.id.ports.key_uses;
    let key = KeyRef { project: Some(project("a")), id: id.clone() };
    uses.save(&[(key, world.now())]).await.expect("stored");
    world.test.clock.advance(KEY_USE_RETENTION_DAYS * 24 * 60 * 60 * 1000);
    assert_eq!(world.identity().pruner.prune().await.expect("pruned").key_uses, 0);
    world.test.clock.advance(1);
    assert_eq!(world.identity().pruner.prune().await.expect("pruned").key_uses, 1);
    assert_eq!(uses.last(Some(&project("a")), &id, &id).await.expect("a result"), []);
}

#[tokio::test]
async fn without_an_identity_database_identity_is_unavailable() {
    let test = application::testing::application();
    let error = test.application.identity().map(drop).expect_err("no identity database");
    assert!(matches!(error, Error::IdentityUnavailable(None)));
    let world = World::new().await;
    let application = test.with_identity(Box::new(world.identity().clone()));
    assert!(application.identity().is_ok());
}

#[tokio::test]
async fn verification_detects_records_removed_at_the_start() {
    let world = World::new().await;
    for n in 0..10 {
        world.new_user(&format!("p{n}")).await;
    }
    let audit = &world.identity().audit;
    let log = &world.id.ports.audit;
    assert_eq!(audit.anchor().await.expect("known"), None);
    world.identity().pruner.prune().await.expect("prunes");
    let anchor = audit.anchor().await.expect("known").expect("the first pruning sets the anchor");
    let end = log.chain(1, 1).await.expect("the chain").end;
    assert_eq!((anchor.cut.number, anchor.end), (0, end));
    world.identity().pruner.prune().await.expect("prunes");
    assert_eq!(audit.anchor().await.expect("known"), Some(anchor), "a second pruning keeps the anchor");
    // Removes the oldest records directly in the store, without moving the anchor.
    let third = world.id.store.audited()[2].clone();
    log.prune(ChainPosition { number: third.number, head: third.head }).await.expect("pruned");
    let bad = audit.verify(&world.test.admin).await.expect("permitted");
    assert_eq!(bad.first_bad, Some(1));
    world.test.clock.advance(61 * 60 * 1000);
    assert_eq!(refused(world.identity().pruner.prune().await), "Internal", "the truncation is not repaired");
    assert_eq!(audit.anchor().await.expect("known"), Some(anchor));
}

#[tokio::test]
async fn an_altered_audit_log_is_not_pruned() {
    const DAY_MS: i64 = 24 * 60 * 60 * 1000;
    let world = World::new().await;
    world.new_user("ann").await;
    world.identity().pruner.prune().await.expect("prunes");
    world.test.clock.advance(80 * DAY_MS);
    world.new_user("bob").await;
    world.identity().pruner.prune().await.expect("prunes");
    world.test.clock.advance(11 * DAY_MS);
    world.id.store.tamper(|records| records[0].record.actor = ActorName::stored("user:somebody-else"));
    assert_eq!(
        refused(world.identity().pruner.prune().await),
        "Internal",
        "the altered record is not pruned"
    );
    world.id.store.tamper(|records| records[0].record.actor = ActorName::stored("anonymous"));
    let audit = &world.identity().audit;
    let broken = audit.verify(&world.test.admin).await.expect("permitted").first_bad;
    assert_eq!(broken, Some(1), "the actor was altered");
}
