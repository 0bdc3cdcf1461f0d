//! Rollbacks and undos of the last change, and those that go further.

use super::*;
use crate::fleet_time::{Campus, plan};
use application::fleet::CandidateVerdict;
use application::{DeleteConfig, Rollback, WrittenConfig};
use domain::{FLAG_SCHEMA, SEGMENT_SCHEMA, SecretForm, SecretPlace, Version};

const DAY_MS: i64 = 24 * 60 * 60 * 1000;

/// The protected environment `default`, in which `a` has had the documents 1, 2 and 3.
async fn after_three_changes() -> World {
    let world = World::new().await;
    for text in ["1", "2", "3"] {
        world.put("a", text).await;
    }
    protect(&world, "default", automatic()).await;
    world
}

async fn roll_back_on(
    world: &World,
    ctx: &RequestContext,
    id: domain::ConfigId,
    to: u64,
) -> Written<WrittenConfig> {
    let is_live = world.test.node.state().stack(&id).exists();
    let expected = if is_live { Precondition::Present } else { Precondition::Absent };
    let request = Rollback {
        id,
        to_version: Version(to),
        expected,
        secrets: application::RollbackSecrets::default(),
        message: Message::default(),
    };
    Box::pin(world.test.application.configs.rollback(ctx, request)).await
}

async fn roll_back(world: &World, key: &str, to: u64) -> Written<WrittenConfig> {
    roll_back_on(world, &direct(world), config(key), to).await
}

async fn undo(world: &World, ctx: &RequestContext, id: &ChangeRequestId) -> Written<ChangeSummary> {
    Box::pin(world.test.application.changes.undo(ctx, id)).await
}

async fn delete(world: &World, name: &str, key: &str) -> Written<Version> {
    let request =
        DeleteConfig { id: of(name, key), expected: Precondition::Present, message: Message::default() };
    Box::pin(world.test.application.configs.delete(&direct(world), request)).await
}

#[tokio::test]
async fn the_rollback_of_a_staged_change_needs_no_stages() {
    let mut campus = Campus::new(&["a1"]).await;
    protect(&campus.world, "default", PolicyRules { min_plan: Some(plan(10)), ..automatic() }).await;
    campus.submit(None).await.expect("submitted");
    campus.start().await;
    campus.answer(&["a1"], &CandidateVerdict::Applied);
    campus.pass(30, 10).await;
    assert_eq!(campus.progress().1, Some(Ending::Applied));

    let world = &campus.world;
    let tried = made(roll_back_on(world, &trying(direct(world)), config("k"), 1).await);
    assert_eq!(tried.impact.expect("a dry run").demands[0].min_plan, None);
    made(roll_back(world, "k", 1).await);
    assert_eq!(world.show("default", "k").await.as_deref(), Some("1"));
    assert_eq!(recorded(world, "k").await, Some(ExemptionKind::Rollback));
}

#[tokio::test]
async fn only_the_last_change_of_the_last_day_is_rolled_back_at_once() {
    let world = after_three_changes().await;
    takes_stages(roll_back(&world, "a", 1).await, "an old version");
    takes_stages(
        transact(&world, &direct(&world), vec![whole("a", "2")]).await,
        "a write of the old document",
    );

    world.test.clock.advance(DAY_MS);
    let tried = made(roll_back_on(&world, &trying(direct(&world)), config("a"), 2).await);
    assert_eq!(tried.impact.expect("a dry run").demands[0].min_plan, None);
    world.test.clock.advance(1);
    takes_stages(roll_back(&world, "a", 2).await, "an old change");
}

#[tokio::test]
async fn the_rollback_of_a_rollback_takes_stages() {
    for route in [direct, urgent] {
        let world = after_three_changes().await;
        made(roll_back_on(&world, &route(&world), config("a"), 2).await);
        takes_stages(roll_back(&world, "a", 3).await, "it brings the change back");
    }
}

#[tokio::test]
async fn the_rollback_of_an_undo_takes_stages() {
    for (route, key, to) in
        [direct, urgent, proposing].into_iter().flat_map(|route| [(route, "old", 2), (route, "new", 1)])
    {
        let world = World::new().await;
        world.put("old", "1").await;
        let change = request(&world, vec![whole(key, "2")]).await;
        protect(&world, "default", automatic()).await;

        if let WriteOutcome::Proposed(undo) = undo(&world, &route(&world), &change).await.expect("accepted") {
            let id = &undo.item.request.id;
            Box::pin(world.test.application.changes.apply(&direct(&world), id)).await.expect("applied");
            assert_eq!(ending(&world, id), Some(Ending::Applied), "it has no plan");
            takes_stages(self::undo(&world, &direct(&world), id).await, "the undo of an undo");
        }
        assert_ne!(world.show("default", key).await.as_deref(), Some("2"));
        takes_stages(roll_back(&world, key, to).await, key);
    }
}

#[tokio::test]
async fn no_rollback_ends_a_kill() {
    let flag =
        |rule| format!(r#"{{"state":"ENABLED","variants":{{"on":true,"off":false}},"targeting":{rule}}}"#);
    let kills = [
        (direct as fn(&World) -> RequestContext, r#"{"if":["killed","off",null]}"#),
        (urgent, r#"{"if":["killed","on",null]}"#),
    ];
    for (route, switch) in kills {
        let world = World::new().await;
        world.put_with("cart", &flag("{}"), follow(FLAG_SCHEMA), Precondition::Any).await.expect("a flag");
        protect(&world, "default", automatic()).await;
        made(transact(&world, &route(&world), vec![whole("cart", &flag(switch))]).await);

        let refused = roll_back(&world, "cart", 1).await;
        assert!(matches!(refused, Err(Error::Invalid { field: "to_version", .. })), "{switch}: {refused:?}");
    }
}

#[tokio::test]
async fn a_rollback_keeps_a_kill_that_arrives_before_its_commit() {
    let flag =
        |rule| format!(r#"{{"state":"ENABLED","variants":{{"on":true,"off":false}},"targeting":{rule}}}"#);
    let world = World::new().await;
    for rule in [r#"{"var":"a"}"#, r#"{"var":"b"}"#] {
        world.put_with("cart", &flag(rule), follow(FLAG_SCHEMA), Precondition::Any).await.expect("a flag");
    }
    let write = domain::ConfigWrite {
        id: config("cart"),
        content: content(&flag(r#"{"if":["killed","off",{"var":"b"}]}"#)),
        binding: BindingChange::Keep,
        checked: Some(domain::SchemaRef {
            name: schema(FLAG_SCHEMA).name,
            version: domain::SchemaVersion(0),
        }),
        expected: Precondition::Any,
        kind: ChangeKind::Update,
        keep_same: false,
        mode: LayerMode::Replace,
        digest: None,
        sealing: domain::SealTerms::default(),
        edit: None,
    };
    let kill = domain::Command::PutConfig { write, message: Message::default() };
    world.test.node.inject_before_next_proposal(world.test.ports.env.proposal(&world.test.admin, kill));

    made(roll_back(&world, "cart", 1).await);
    assert_eq!(world.show("default", "cart").await, Some(flag(r#"{"if":["killed","off",{"var":"a"}]}"#)));
}

#[tokio::test]
async fn a_rollback_of_some_keys_takes_stages_and_names_the_undo() {
    let world = World::new().await;
    world.put("a", "1").await;
    let before = world.put("gone", "1").await;
    let deletion = Step::Delete { id: config("gone"), expected: Precondition::Present };
    let change = request(&world, vec![whole("a", "2"), whole("new", "2"), deletion]).await;
    protect(&world, "default", automatic()).await;

    takes_stages(roll_back(&world, "a", 1).await, "one of three keys");
    let partial = proposed(roll_back_on(&world, &proposing(&world), config("a"), 1).await);
    let warning = partial.warnings.iter().find(|warning| warning.code == WarningCode::PartialRollback);
    assert!(warning.expect("a warning").message.contains("`guardian change undo 1`"));
    assert!(partial.request.plan.is_some());

    let transactions = &world.test.application.transactions;
    let tried = made(Box::pin(transactions.restore(&trying(direct(&world)), back_to(before))).await);
    assert_eq!(tried.impact.expect("a dry run").demands[0].min_plan, None);
    made(undo(&world, &direct(&world), &change).await);
    assert_eq!(world.show("default", "gone").await.as_deref(), Some("1"));
}

#[tokio::test]
async fn a_rollback_takes_stages_if_it_is_of_two_changes_or_a_key_has_changed_again() {
    let world = World::new().await;
    world.put("a", "1").await;
    let start = world.put("b", "1").await;
    made(transact(&world, &direct(&world), vec![whole("a", "2"), whole("b", "2")]).await);
    let middle = world.test.node.state().revision();
    world.put("b", "3").await;
    protect(&world, "default", automatic()).await;
    let restore =
        async |to| Box::pin(world.test.application.transactions.restore(&direct(&world), back_to(to))).await;

    takes_stages(roll_back(&world, "a", 1).await, "b has changed again");
    takes_stages(restore(start).await, "two changes");
    made(restore(middle).await);
    assert_eq!(world.show("default", "b").await.as_deref(), Some("2"));
}

#[tokio::test]
async fn a_rollback_takes_stages_if_a_layer_that_it_merges_with_has_changed() {
    for (later, is_exempt) in [
        (None, true),
        (Some(("default", LayerMode::Replace)), false),
        (Some(("eu", LayerMode::Merge)), false),
        (Some(("eu", LayerMode::Replace)), true),
    ] {
        let world = World::layered().await;
        world.put("a", r#"{"x":0}"#).await;
        for text in [r#"{"x":1}"#, r#"{"x":2}"#] {
            world.layer("prod", "a", LayerMode::Merge, text).await.expect("written");
        }
        world.environment("preview", Some("prod"), false).await.expect("created");
        if let Some((name, mode)) = later {
            world.layer(name, "a", mode, r#"{"y":1}"#).await.expect("written");
        }
        protect(&world, "eu", automatic()).await;

        let outcome = roll_back_on(&world, &direct(&world), of("prod", "a"), 1).await;
        if is_exempt { drop(made(outcome)) } else { takes_stages(outcome, &format!("{later:?}")) }
    }
}

#[tokio::test]
async fn a_deletion_is_a_rollback_only_of_a_first_override() {
    let world = World::layered().await;
    for key in ["first", "second"] {
        world.put(key, "0").await;
    }
    for (key, text) in [("new", "1"), ("first", "1"), ("second", "1"), ("second", "2")] {
        world.layer("prod", key, LayerMode::Replace, text).await.expect("written");
    }
    protect(&world, "prod", automatic()).await;

    takes_stages(delete(&world, "prod", "new").await, "a new config");
    takes_stages(delete(&world, "prod", "second").await, "an override with an earlier version");
    made(delete(&world, "prod", "first").await);
    takes_stages(roll_back_on(&world, &direct(&world), of("prod", "first"), 1).await, "that was a rollback");
}

#[tokio::test]
async fn a_secret_and_a_segment_with_its_flags_are_rolled_back_at_once() {
    let world = World::new().await;
    let flag = r#"{"targeting":{"if":["killed","off",{"if":["segment:beta",false,false]}]}}"#;
    for user in ["ann", "bob"] {
        let place = SecretPlace { pointer: "/password".to_owned(), form: SecretForm::Open };
        let mut secret =
            put_request("db", &format!(r#"{{"password":"{user}"}}"#), BindingChange::Keep, Precondition::Any);
        secret.content = secret.content.with_secrets(vec![place]);
        made(Box::pin(world.test.application.configs.put(&world.test.admin, secret)).await);

        let users = format!(r#"{{"users":["{user}"]}}"#);
        world.put_with("beta", &users, follow(SEGMENT_SCHEMA), Precondition::Any).await.expect("a segment");
        world.put_with("cart", flag, follow(FLAG_SCHEMA), Precondition::Any).await.expect("a flag");
    }
    protect(&world, "default", automatic()).await;

    let request = Rollback {
        id: config("db"),
        to_version: Version(1),
        expected: Precondition::Present,
        secrets: application::RollbackSecrets::Restore,
        message: Message::default(),
    };
    made(Box::pin(world.test.application.configs.rollback(&direct(&world), request)).await);
    made(roll_back(&world, "beta", 1).await);
    assert!(world.show("default", "cart").await.expect("a flag").contains("ann"));
}

#[tokio::test]
async fn during_a_rollout_a_rollback_only_aborts_it() {
    let world = after_three_changes().await;
    let rolling = request(&world, vec![whole("a", "4")]).await;

    let refused = refusal(roll_back_on(&world, &proposing(&world), config("a"), 1).await);
    assert_eq!(refused, ReviewRefusal::RollbackOfCandidate(rolling.number));
    let stopped = made(roll_back(&world, "a", 1).await);
    assert!(stopped.item.unchanged);
    assert_eq!(aborted(&stopped), [rolling.number]);
    assert_eq!(world.show("default", "a").await.as_deref(), Some("3"));

    let rolling = request(&world, vec![whole("a", "4")]).await;
    protect(&world, "default", PolicyRules { automatic: Some(false), ..automatic() }).await;
    assert_eq!(refusal(roll_back(&world, "a", 2).await), ReviewRefusal::RollbackOfCandidate(rolling.number));
}

#[tokio::test]
async fn an_undo_and_the_rollback_of_an_environment_abort_the_rollouts_that_build_on_the_change() {
    for is_undo in [true, false] {
        let world = World::new().await;
        let before = world.put("a", "1").await;
        let change = request(&world, vec![whole("a", "2")]).await;
        protect(&world, "default", automatic()).await;
        let rolling = request(&world, vec![whole("a", "3")]).await;

        let named = if is_undo {
            aborted(&made(undo(&world, &direct(&world), &change).await))
        } else {
            let transactions = &world.test.application.transactions;
            aborted(&made(Box::pin(transactions.restore(&direct(&world), back_to(before))).await))
        };
        assert_eq!(named, [rolling.number]);
        assert_eq!(world.show("default", "a").await.as_deref(), Some("1"));
    }
}

#[tokio::test]
async fn a_rollback_leaves_the_rollout_of_a_base_to_a_policy_that_is_not_automatic() {
    let world = World::layered().await;
    world.put("a", r#"{"n":1}"#).await;
    for text in [r#"{"m":1}"#, r#"{"m":2}"#] {
        world.layer("eu", "a", LayerMode::Merge, text).await.expect("written");
    }
    protect(&world, "eu", automatic()).await;
    protect(&world, "prod", PolicyRules { automatic: Some(false), ..automatic() }).await;
    let rolling = request(&world, vec![whole("a", r#"{"n":2}"#)]).await;

    let refused = refusal(roll_back_on(&world, &direct(&world), of("eu", "a"), 1).await);
    assert_eq!(refused, ReviewRefusal::RollbackOfCandidate(rolling.number));
    assert_eq!(ending(&world, &rolling), None);
}
