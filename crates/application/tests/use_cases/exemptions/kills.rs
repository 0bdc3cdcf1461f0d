//! Kills, and changes that look like one.

use super::*;
use application::{Patch, PatchConfig, PlanStep, WrittenConfig};
use domain::{
    Actor, Command, Epoch, FLAG_SCHEMA, Freeze, Grant, Permission, PolicyCommand, RequestTerms, RoleName,
    SecretForm, SecretPlace, Timestamp, UserId, UserRights,
};
use std::sync::Arc;

const RULE: &str = r#"{"fractional":[["on",25],["off",75]]}"#;
const WIDER: &str = r#"{"fractional":[["on",99],["off",1]]}"#;

fn flag(rule: &str) -> String {
    format!(r#"{{"state":"ENABLED","variants":{{"on":true,"off":false}},"targeting":{rule}}}"#)
}

fn switch(variant: &str, kept: &str) -> String {
    format!(r#"{{"if":["killed","{variant}",{kept}]}}"#)
}

fn killed() -> String {
    flag(&switch("off", RULE))
}

/// The merge layer that kills a flag with percentages.
fn killing_layer(kept: &str) -> String {
    format!(r#"{{"targeting":{{"fractional":null,"if":["killed","off",{kept}]}}}}"#)
}

/// Adds the flag `cart` and the config `limit` to `default`.
async fn with_cart(world: World) -> World {
    world.put_with("cart", &flag(RULE), follow(FLAG_SCHEMA), Precondition::Any).await.expect("a flag");
    world.put("limit", "1").await;
    world
}

async fn protected_cart(rules: PolicyRules) -> World {
    let world = Box::pin(with_cart(Box::pin(World::new()).await)).await;
    Box::pin(protect(&world, "default", rules)).await;
    world
}

async fn put(world: &World, ctx: &RequestContext, key: &str, text: &str) -> Written<WrittenConfig> {
    let request = put_request(key, text, BindingChange::Keep, Precondition::Any);
    Box::pin(world.test.application.configs.put(ctx, request)).await
}

async fn patch(world: &World, name: &str, text: &str) -> Written<WrittenConfig> {
    let patch = Patch::merge(text).expect("a patch");
    let request = PatchConfig {
        id: of(name, "cart"),
        patch,
        expected: Precondition::Present,
        message: Message::default(),
    };
    Box::pin(world.test.application.configs.patch(&direct(world), request)).await
}

fn approver() -> RequestContext {
    let grant = Grant {
        role: RoleName::parse("all").expect("a name"),
        permissions: Permission::ALL.iter().copied().collect(),
        project: Some(project("p")),
        environments: None,
        key_prefixes: None,
    };
    let rights = UserRights { epoch: Epoch(0), grants: vec![grant], as_of: None };
    let user = Actor::User(UserId::parse("u-1").expect("an id"));
    RequestContext { user_rights: Some(Arc::new(rights)), ..context(user) }
}

#[tokio::test]
async fn every_way_to_write_a_kill_aborts_the_rollout_of_its_key() {
    for way in ["put", "patch", "transaction"] {
        let world = protected_cart(automatic()).await;
        let own = request(&world, vec![whole("cart", &flag(WIDER))]).await;
        let other = request(&world, vec![whole("limit", "2")]).await;

        let named = match way {
            "put" => aborted(&made(put(&world, &direct(&world), "cart", &killed()).await)),
            "patch" => aborted(&made(patch(&world, "default", &killing_layer(RULE)).await)),
            _ => aborted(&made(transact(&world, &direct(&world), vec![whole("cart", &killed())]).await)),
        };

        assert_eq!(named, [own.number], "{way}");
        assert_eq!(world.show("default", "cart").await, Some(killed()));
        assert_eq!((ending(&world, &own), ending(&world, &other)), (Some(Ending::Aborted), None));
        assert_eq!(recorded(&world, "cart").await, Some(ExemptionKind::Kill));
    }
}

#[tokio::test]
async fn a_dry_run_and_a_plan_show_a_kill_as_it_will_be() {
    let world = protected_cart(automatic()).await;
    let rolling = request(&world, vec![whole("cart", &flag(WIDER))]).await;

    for ctx in [direct(&world), proposing(&world)] {
        let tried = made(put(&world, &trying(ctx), "cart", &killed()).await);
        assert_eq!(aborted(&tried), [rolling.number]);
        assert_eq!(tried.impact.expect("a dry run").demands[0].min_plan, None);
    }
    let steps = vec![PlanStep::Transact(Transact {
        steps: vec![whole("cart", &killed())],
        message: Message::default(),
    })];
    let plans = &world.test.application.plans;
    Box::pin(plans.check(&direct(&world), &project("p"), steps)).await.expect("no lock refuses it");

    assert_eq!(ending(&world, &rolling), None);
}

#[tokio::test]
async fn a_repeated_kill_aborts_the_rollout_that_would_end_it() {
    let world = protected_cart(automatic()).await;
    made(put(&world, &direct(&world), "cart", &killed()).await);
    let mut end = whole("cart", &flag(RULE));
    if let Step::Put { expected, .. } = &mut end {
        *expected = Precondition::Version(domain::Version(2));
    }
    takes_stages(transact(&world, &direct(&world), vec![end.clone()]).await, "the end of a kill");

    for ctx in [direct(&world), proposing(&world)] {
        let revival = request(&world, vec![end.clone()]).await;
        let proposer = world.key(&[Permission::DocumentRead, Permission::ChangePropose]).await;
        made(
            put(&world, &RequestContext { route: proposing(&world).route, ..proposer }, "cart", &killed())
                .await,
        );
        assert_eq!(ending(&world, &revival), None, "a proposer is no writer");

        let repeated = made(put(&world, &ctx, "cart", &killed()).await);
        assert!(repeated.item.unchanged);
        assert_eq!(aborted(&repeated), [revival.number]);
        assert!(aborted(&made(put(&world, &ctx, "cart", &killed()).await)).is_empty());
    }
}

#[tokio::test]
async fn a_kill_with_anything_else_takes_stages_and_aborts_nothing() {
    let world = with_cart(World::new().await).await;
    world.put("unbound", &flag(RULE)).await;
    world.create_schema("other", "{}").await.expect("a schema");
    protect(&world, "default", automatic()).await;
    let rolling = request(&world, vec![whole("cart", &flag(WIDER))]).await;
    let rebinding = |key, binding| {
        let mut write = whole(key, &killed());
        if let Step::Put { binding: own, .. } = &mut write {
            *own = binding;
        }
        write
    };
    let deletion = Step::Delete { id: config("limit"), expected: Precondition::Present };

    for (case, steps) in [
        ("it serves on", vec![whole("cart", &flag(&switch("on", RULE)))]),
        ("it edits the rule", vec![whole("cart", &flag(&switch("off", WIDER)))]),
        ("it keeps the candidate's variants", vec![whole("cart", &killed().replace("false", "true"))]),
        ("it switches the flag off", vec![whole("cart", &killed().replace("ENABLED", "DISABLED"))]),
        ("it is no flag", vec![whole("unbound", &killed())]),
        ("it becomes a flag", vec![rebinding("unbound", follow(FLAG_SCHEMA))]),
        ("it is a new flag", vec![rebinding("new", follow(FLAG_SCHEMA))]),
        ("it gets another schema", vec![rebinding("cart", follow("other"))]),
        ("it loses its schema", vec![rebinding("cart", BindingChange::Set(None))]),
        ("with another write", vec![whole("cart", &killed()), whole("limit", r#""killed""#)]),
        ("with an unchanged write", vec![whole("cart", &killed()), whole("limit", "1")]),
        ("with a deletion", vec![whole("cart", &killed()), deletion]),
    ] {
        takes_stages(transact(&world, &direct(&world), steps.clone()).await, case);
        let request = proposed(transact(&world, &proposing(&world), steps).await).request;
        assert!(request.plan.is_some() && request.exemption.is_none(), "{case}");
    }

    made(put(&world, &direct(&world), "cart", &flag(RULE)).await);
    assert_eq!(ending(&world, &rolling), None);
}

#[tokio::test]
async fn a_kill_keeps_the_secrets_of_its_flag() {
    let document = |token: &str, rule: &str| {
        format!(r#"{{"state":"ENABLED","variants":{{"on":"{token}","off":"none"}},"targeting":{rule}}}"#)
    };
    let write = async |world: &World, text: &str, places: &[(&str, SecretForm)]| {
        let place = |(pointer, form): &(&str, SecretForm)| SecretPlace {
            pointer: (*pointer).to_owned(),
            form: form.clone(),
        };
        let mut request = put_request("cart", text, follow(FLAG_SCHEMA), Precondition::Any);
        request.content = content(text).with_secrets(places.iter().map(place).collect());
        Box::pin(world.test.application.configs.put(&world.test.admin, request)).await
    };
    let world = World::new().await;
    made(write(&world, &document("first", RULE), &[("/variants/on", SecretForm::Open)]).await);
    protect(&world, "default", automatic()).await;

    let kill = switch("off", RULE);
    takes_stages(write(&world, &document("second", &kill), &[]).await, "a new value");
    let unsealed = [("/variants/on", SecretForm::Unsealing)];
    takes_stages(write(&world, &document("first", &kill), &unsealed).await, "an unsealed value");
    let sealed = [("/variants/off", SecretForm::Open)];
    takes_stages(write(&world, &document("first", &kill), &sealed).await, "a new seal");

    made(patch(&world, "default", &killing_layer(RULE)).await);
    assert!(!world.show("default", "cart").await.expect("a flag").contains("first"));
}

#[tokio::test]
async fn a_kill_in_a_base_must_kill_every_document_that_it_changes() {
    let own_rule = format!(r#"{{"targeting":{WIDER}}}"#);
    let own_kill = format!(r#"{{"targeting":{{"fractional":null,"if":["killed","on",{RULE}]}}}}"#);
    for (case, mode, layer, is_exempt) in [
        ("it inherits the rule", LayerMode::Merge, r#"{"description":"eu"}"#, true),
        ("it replaces the flag", LayerMode::Replace, &flag(WIDER), true),
        ("it hides the flag", LayerMode::Hide, "", true),
        ("it serves on in any case", LayerMode::Merge, &own_kill, true),
        ("it is off", LayerMode::Merge, r#"{"state":"DISABLED"}"#, false),
        ("it has its own rule", LayerMode::Merge, &own_rule, false),
        ("it has no off variant", LayerMode::Merge, r#"{"variants":{"off":null,"no":true}}"#, false),
    ] {
        let world = with_cart(World::layered().await).await;
        world.layer("eu", "cart", mode, layer).await.expect(case);
        protect(&world, "prod", automatic()).await;

        let outcome = put(&world, &direct(&world), "cart", &killed()).await;
        if is_exempt { drop(made(outcome)) } else { takes_stages(outcome, case) }
    }
}

#[tokio::test]
async fn a_kill_passes_in_an_heir_and_together_with_its_base() {
    let world = with_cart(World::layered().await).await;
    world
        .layer("eu", "cart", LayerMode::Merge, &format!(r#"{{"targeting":{WIDER}}}"#))
        .await
        .expect("a rule");
    protect(&world, "eu", automatic()).await;
    let in_eu = |kept| step("eu", "cart", LayerMode::Merge, &killing_layer(kept));

    let base_rule = vec![whole("cart", &killed()), in_eu(RULE)];
    takes_stages(transact(&world, &direct(&world), base_rule).await, "eu loses its own rule");
    let rolling = request(&world, vec![whole("cart", &flag(WIDER))]).await;
    assert_eq!(aborted(&made(patch(&world, "eu", &killing_layer(WIDER)).await)), [rolling.number]);
    made(transact(&world, &direct(&world), vec![whole("cart", &killed()), in_eu(WIDER)]).await);
}

#[tokio::test]
async fn other_policies_keep_their_refusals() {
    let world = with_cart(World::layered().await).await;
    let staged = ChangeRoute::Propose(Box::new(RequestTerms {
        plan: automatic().min_plan,
        ..RequestTerms::default()
    }));
    let staged = RequestContext { route: staged, ..direct(&world) };
    let rolling = proposed(put(&world, &staged, "cart", &flag(WIDER)).await).request.id;
    Box::pin(world.test.application.changes.apply(&direct(&world), &rolling)).await.expect("started");
    let kill = async || put(&world, &direct(&world), "cart", &killed()).await;

    let tried = put(&world, &trying(direct(&world)), "cart", &killed()).await;
    assert_eq!(aborted(&made(tried)), [rolling.number], "without a policy");
    protect(&world, "eu", PolicyRules { automatic: Some(false), ..automatic() }).await;
    takes_stages(kill().await, "a policy that is not automatic");
    protect(&world, "prod", automatic()).await;
    takes_stages(kill().await, "one of two policies is not automatic");

    assert!(proposed(put(&world, &proposing(&world), "cart", &killed()).await).request.plan.is_some());
    assert_eq!(ending(&world, &rolling), None);
}

#[tokio::test]
async fn a_freeze_holds_a_kill() {
    let reason = Reason::parse("sale").expect("text");
    let freezes = vec![Freeze {
        from: Timestamp(0),
        reason,
        until: Timestamp(application::testing::EPOCH_MS + 60_000),
    }];
    let world = protected_cart(PolicyRules { freezes, ..automatic() }).await;

    let refusal = refusal(put(&world, &direct(&world), "cart", &killed()).await);
    assert!(matches!(refusal, ReviewRefusal::Frozen { .. }), "{refusal:?}");
}

#[tokio::test]
async fn a_kill_needs_its_approvals_but_no_plan() {
    let world = protected_cart(automatic()).await;
    let rolling = request(&world, vec![whole("cart", &flag(WIDER))]).await;
    protect(&world, "default", PolicyRules { approvals: 1, ..automatic() }).await;
    let changes = &world.test.application.changes;

    let refused = refusal(put(&world, &direct(&world), "cart", &killed()).await);
    assert!(matches!(refused, ReviewRefusal::RequestRequired { missing: 1, .. }), "{refused:?}");
    let ChangeSummary { request: kill, locked_by, .. } =
        proposed(put(&world, &proposing(&world), "cart", &killed()).await);
    assert_eq!((&kill.plan, locked_by), (&None, None));
    let refused = refusal(Box::pin(changes.apply(&direct(&world), &kill.id)).await);
    assert!(matches!(refused, ReviewRefusal::ApprovalsMissing { .. }), "{refused:?}");
    assert_eq!(ending(&world, &rolling), None);

    Box::pin(changes.approve(&approver(), &kill.id, kill.digest)).await.expect("approved");
    let applied = Box::pin(changes.apply(&direct(&world), &kill.id)).await.expect("applied");
    assert_eq!(aborted(&applied), [rolling.number]);
    assert_eq!(world.show("default", "cart").await, Some(killed()));
}

#[tokio::test]
async fn a_proposed_kill_meets_the_policy_of_its_time() {
    let world = protected_cart(automatic()).await;
    let kill = proposed(put(&world, &proposing(&world), "cart", &killed()).await).request.id;
    protect(&world, "default", PolicyRules { automatic: Some(false), ..automatic() }).await;

    let refused = refusal(Box::pin(world.test.application.changes.apply(&direct(&world), &kill)).await);
    assert_eq!(refused, ReviewRefusal::PlanTooLoose(environment("default")));
}

/// Another node commits between the examination of the kill and its commit.
#[tokio::test]
async fn an_outdated_verdict_lets_nothing_pass() {
    let emergency = |world: &World, text: &str| {
        let mut rival = world.rival_write(config("cart"), text);
        for write in rival.command.writes_mut() {
            write.binding = BindingChange::Set(None);
        }
        let reason = Reason::parse("now").expect("text");
        rival.command =
            Command::Change(domain::ChangeCommand::Emergency { reason, command: Box::new(rival.command) });
        rival
    };
    for is_proposed in [false, true] {
        let world = protected_cart(automatic()).await;
        world.test.node.inject_before_next_proposal(emergency(&world, &flag(WIDER)));
        let request = put_request("cart", &killed(), follow(FLAG_SCHEMA), Precondition::Any);
        let ctx = if is_proposed { proposing(&world) } else { direct(&world) };
        let outcome = Box::pin(world.test.application.configs.put(&ctx, request)).await;

        if is_proposed {
            assert!(proposed(outcome).request.plan.is_some());
        } else {
            takes_stages(outcome, "the rule has changed");
        }
    }

    let world = protected_cart(automatic()).await;
    let rules = Some(PolicyRules { automatic: Some(false), ..automatic() });
    let stricter = Command::Policy(PolicyCommand { id: environment("default"), rules, expected: None });
    world.test.node.inject_before_next_proposal(world.test.ports.env.proposal(&world.test.admin, stricter));
    takes_stages(put(&world, &direct(&world), "cart", &killed()).await, "the policy has changed");
}
