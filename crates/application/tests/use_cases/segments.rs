//! Segments: every way to write leaves flags with current copies.

use crate::layered::*;
use crate::promotions::promote;
use crate::world::*;
use application::{
    BindConfigs, ChangeRoute, Error, KeyFilter, Portion, RequestContext, SegmentRefusal, Step, Transact,
    WriteOutcome, WrittenConfig,
};
use domain::{
    BindingChange, ChangeKind, ChangeRequestId, FLAG_SCHEMA, FORMAT_VERSION_MAX, LayerMode, Message,
    Permission, Precondition, SEGMENT_SCHEMA, Version,
};

const FLAG: &str = r#"{"targeting":{"if":[{"if":["segment:beta",false,false]},"on",null]}}"#;

fn users(user: &str) -> String {
    format!(r#"{{"users":["{user}"]}}"#)
}

async fn segment(world: &World, name: &str, user: &str) -> Result<WrittenConfig, Error> {
    let mode = Some(LayerMode::Replace);
    world.layer_with(name, "beta", mode, &users(user), follow(SEGMENT_SCHEMA), Precondition::Any).await
}

async fn flag(world: &World, name: &str, key: &str) -> Result<WrittenConfig, Error> {
    world.layer_with(name, key, Some(LayerMode::Replace), FLAG, follow(FLAG_SCHEMA), Precondition::Any).await
}

/// Adds the segment `beta` with the user `ann`, and the flag `cart` that uses it.
async fn with_beta(world: World) -> World {
    segment(&world, "default", "ann").await.expect("a segment");
    flag(&world, "default", "cart").await.expect("a flag");
    world
}

async fn check_copy(world: &World, name: &str, key: &str, user: &str) {
    let text = world.show(name, key).await.expect("a flag");
    let copy = format!(r#"["segment:beta",{{"in":[{{"var":"targetingKey"}},["{user}"]]}},false]"#);
    assert!(text.contains(&copy), "{name}/{key}: {text}");
}

async fn propose(world: &World, key: &str, text: &str, schema: &str) -> ChangeRequestId {
    let ctx = RequestContext { route: ChangeRoute::Propose(Box::default()), ..world.test.admin.clone() };
    let request = put_request(key, text, follow(schema), Precondition::Any);
    match world.test.application.configs.put(&ctx, request).await {
        Ok(WriteOutcome::Proposed(made)) => made.item.request.id,
        other => panic!("{other:?}"),
    }
}

fn refusal<T: std::fmt::Debug>(result: Result<T, Error>) -> SegmentRefusal {
    match result {
        Err(Error::Segment(refusal)) => refusal,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_segment_changes_with_its_flags_in_one_revision() {
    for world in [World::new().await, World::layered().await] {
        let world = with_beta(world).await;
        check_copy(&world, "default", "cart", "ann").await;
        assert!(flag(&world, "default", "cart").await.expect("accepted").unchanged);

        let written = segment(&world, "default", "bob").await.expect("accepted").document;
        assert_eq!(written.item.version, Version(2));
        assert_eq!(
            world.test.node.state().config(&config("cart")).map(|config| config.revision),
            Some(written.revision)
        );
        check_copy(&world, "default", "cart", "bob").await;

        world.rollback("cart", 1, Precondition::Present).await.expect("accepted");
        check_copy(&world, "default", "cart", "bob").await;
        world.rollback("beta", 1, Precondition::Present).await.expect("accepted");
        check_copy(&world, "default", "cart", "ann").await;
        world.patch_layer("default", "beta", &users("cy")).await.expect("accepted");
        check_copy(&world, "default", "cart", "cy").await;
    }
}

#[tokio::test]
async fn a_flag_never_lacks_its_segment() {
    let world = World::new().await;
    assert!(matches!(refusal(flag(&world, "default", "cart").await), SegmentRefusal::Unusable(_)));
    let world = with_beta(world).await;
    assert!(matches!(refusal(world.delete_layer("default", "beta").await), SegmentRefusal::InUse(_)));
    let unbound = world.put_with("beta", "{}", BindingChange::Set(None), Precondition::Any).await;
    assert!(matches!(refusal(unbound), SegmentRefusal::InUse(_)));
    world.delete("cart").await;
    world.delete("beta").await;
}

#[tokio::test]
async fn only_a_flag_with_its_own_rule_allows_an_override() {
    let world = with_beta(World::layered().await).await;
    assert!(matches!(refusal(segment(&world, "prod", "bob").await), SegmentRefusal::InUse(_)));
    flag(&world, "prod", "cart").await.expect("its own rule");
    let uses = world.test.application.overview.used_by(&world.test.admin, &config("beta"), FRESH).await;
    assert_eq!(uses.expect("readable").item.flags, [config("cart"), of("prod", "cart")]);

    segment(&world, "prod", "bob").await.expect("accepted");
    check_copy(&world, "default", "cart", "ann").await;
    check_copy(&world, "eu", "cart", "bob").await;
    assert!(matches!(refusal(world.delete_layer("prod", "cart").await), SegmentRefusal::InUse(_)));
    assert!(matches!(refusal(flag(&world, "default", "other").await), SegmentRefusal::InUse(_)));
    world.delete_layer("prod", "beta").await.expect("inherited again");
    check_copy(&world, "eu", "cart", "ann").await;
}

#[tokio::test]
async fn a_write_on_an_outdated_view_is_made_again() {
    let world = with_beta(World::new().await).await;
    world.test.node.freeze_stale_views();
    for (key, text, schema) in [
        ("late", FLAG, FLAG_SCHEMA),
        ("beta", r#"{"users":["bob"]}"#, SEGMENT_SCHEMA),
        ("later", FLAG, FLAG_SCHEMA),
    ] {
        // The answer to a single put would wait for the frozen view.
        let step = Step::Put {
            id: config(key),
            content: content(text),
            mode: None,
            binding: follow(schema),
            expected: Precondition::Any,
            kind: ChangeKind::Update,
        };
        let request = Transact { steps: vec![step], message: Message::default() };
        world.test.application.transactions.transact(&world.test.admin, request).await.expect("accepted");
    }
    world.test.node.thaw();
    check_copy(&world, "default", "late", "bob").await;
    check_copy(&world, "default", "later", "bob").await;
}

#[tokio::test]
async fn a_request_never_leaves_an_outdated_copy() {
    let world = with_beta(World::new().await).await;
    let changes = &world.test.application.changes;
    let admin = &world.test.admin;
    let of_flag = propose(&world, "new", FLAG, FLAG_SCHEMA).await;
    let of_segment = propose(&world, "beta", &users("bob"), SEGMENT_SCHEMA).await;
    changes.apply(admin, &of_segment).await.expect("applied");
    check_copy(&world, "default", "cart", "bob").await;
    changes.apply(admin, &of_flag).await.expect("it takes the present copy");
    check_copy(&world, "default", "new", "bob").await;

    let without_late = propose(&world, "beta", &users("cy"), SEGMENT_SCHEMA).await;
    flag(&world, "default", "late").await.expect("accepted");
    changes.apply(admin, &without_late).await.expect("it reaches the new flag too");
    check_copy(&world, "default", "late", "cy").await;
    changes.undo(admin, &without_late).await.expect("undone");
    check_copy(&world, "default", "late", "bob").await;
}

#[tokio::test]
async fn a_new_copy_needs_the_right_to_read_the_segment() {
    let world = with_beta(World::new().await).await;
    let writer = world.key(&[Permission::DocumentWrite]).await;
    let request = put_request("new", FLAG, follow(FLAG_SCHEMA), Precondition::Any);
    let written = world.test.application.configs.put(&writer, request).await;
    assert!(matches!(refusal(written), SegmentRefusal::Forbidden(_)));

    let request = put_request("cart", FLAG, BindingChange::Keep, Precondition::Any);
    let written = world.test.application.configs.put(&writer, request).await;
    assert!(matches!(refusal(written), SegmentRefusal::Forbidden(_)), "the response would show the users");
}

#[tokio::test]
async fn a_promoted_flag_uses_the_segment_of_its_target() {
    let world = World::staged().await;
    segment(&world, "staging", "ann").await.expect("accepted");
    segment(&world, "prod", "bob").await.expect("accepted");
    flag(&world, "staging", "cart").await.expect("accepted");
    world.promoted(promote(&["cart"])).await.expect("promoted");
    check_copy(&world, "prod", "cart", "bob").await;

    segment(&world, "staging", "cy").await.expect("accepted");
    assert!(world.promoted(promote(&["cart"])).await.expect("no conflict").item.results.is_empty());
}

#[tokio::test]
async fn a_stored_copy_keeps_its_meaning_until_its_segment_is_edited() {
    let world = World::new().await;
    let put_tenant = async |name: &str| {
        let text = format!(r#"{{"attribute":"tenant","users":["{name}"]}}"#);
        world.put_with("beta", &text, follow(SEGMENT_SCHEMA), Precondition::Any).await.expect("a segment");
    };
    let compares_text = async |key: &str| {
        world.show("default", key).await.expect("a flag").contains(r#"{"cat":[{"var":"tenant"}]}"#)
    };

    world.test.node.lower_version();
    put_tenant("acme").await;
    flag(&world, "default", "cart").await.expect("accepted");
    world.test.node.set_format(FORMAT_VERSION_MAX);

    flag(&world, "default", "new").await.expect("accepted");
    assert!(flag(&world, "default", "cart").await.expect("accepted").unchanged);
    assert!(compares_text("new").await && !compares_text("cart").await);
    put_tenant("initech").await;
    assert!(compares_text("cart").await);
}

#[tokio::test]
async fn only_a_binding_that_names_a_flag_changes_its_schema() {
    let world = with_beta(World::new().await).await;
    world.create_schema("limits", "{}").await.expect("created");
    world.put("pool", "{}").await;
    let bind = async |filter: KeyFilter, binding: BindingChange| {
        let BindingChange::Set(binding) = binding else { panic!("{binding:?}") };
        let request = BindConfigs {
            environment: environment("default"),
            filter,
            binding,
            portion: Portion::Whole,
            message: Message::default(),
        };
        world.test.application.transactions.bind(&world.test.admin, request).await.expect("accepted");
    };
    let has = |key: &str, schema: &str| {
        let binding = world.test.node.state().config(&config(key)).and_then(|layer| layer.binding.clone());
        binding.is_some_and(|binding| binding.schema.as_str() == schema)
    };

    bind(KeyFilter::prefix(""), BindingChange::Set(None)).await;
    bind(KeyFilter::prefix(""), follow("limits")).await;
    assert!(has("pool", "limits") && has("cart", FLAG_SCHEMA) && has("beta", SEGMENT_SCHEMA));
    bind(KeyFilter::new([config("cart").key].into(), [String::new()].into()), follow("limits")).await;
    assert!(has("cart", "limits") && has("beta", SEGMENT_SCHEMA));
}

#[tokio::test]
async fn the_rollback_of_a_segment_brings_the_stored_copy_back() {
    let world = World::new().await;
    let put_tenant = async |name: &str| {
        let text = format!(r#"{{"attribute":"tenant","users":["{name}"]}}"#);
        world.put_with("beta", &text, follow(SEGMENT_SCHEMA), Precondition::Any).await.expect("a segment");
    };
    world.test.node.lower_version();
    put_tenant("acme").await;
    flag(&world, "default", "cart").await.expect("accepted");
    let stored = world.show("default", "cart").await;
    world.test.node.set_format(FORMAT_VERSION_MAX);

    put_tenant("initech").await;
    world.rollback("beta", 1, Precondition::Present).await.expect("accepted");
    assert_eq!(world.show("default", "cart").await, stored);
}
