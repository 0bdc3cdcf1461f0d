//! Changes to a base affect the environments that inherit from it: checks, permissions and concurrent changes.

use crate::layered::*;
use crate::world::*;
use application::ports::{ChangeSignal, ConsensusError, Freshness, StateReader, View};
use application::testing::SingleNode;
use application::{
    Application, BaseChange, CommitMode, CreateEnvironment, Effect, EffectAction, Error, OptionalPorts,
    Patch, PatchConfig, PutConfig, RequestContext, UpdateEnvironment, UpdateSchema, WriteOutcome,
};
use async_trait::async_trait;
use domain::{
    BindingChange, Command, Description, Digest, EnvironmentDefinition, EnvironmentId, Idempotency,
    LayerMode, Message, Permission, Precondition, Proposal, Rejection, Revision, SchemaMode, Version,
};
use parking_lot::Mutex;
use std::sync::Arc;

#[tokio::test]
async fn a_change_of_a_base_is_checked_in_every_environment_above() {
    let world = World::layered().await;
    world.create_schema("s", r#"{"required":["x"]}"#).await.expect("created");
    world.put_with("a", r#"{"x":1,"y":1}"#, follow("s"), Precondition::Absent).await.expect("valid");
    world.layer("eu", "a", LayerMode::Merge, r#"{"y":null}"#).await.expect("valid");
    let broken = world.layer("prod", "a", LayerMode::Merge, r#"{"x":null}"#).await;
    let Err(Error::ChangeBreaksDocuments(found)) = broken else { panic!("{broken:?}") };
    let ids: Vec<_> = found.failures.iter().map(|failure| failure.id.clone()).collect();
    assert_eq!((found.total, ids), (2, vec![of("eu", "a"), of("prod", "a")]));
    let outdated = world.update_schema("s", r#"{"required":["x","y"]}"#).await;
    let Err(Error::SchemaBreaksDocuments(found)) = outdated else { panic!("{outdated:?}") };
    assert_eq!((found.total, &found.failures[0].id), (1, &of("eu", "a")));
    assert_eq!(found.failures[0].layers.len(), 2);
    world.environment("alone", None, false).await.expect("created");
    world.layer("alone", "a", LayerMode::Replace, "{}").await.expect("no schema");
    let moved =
        world.update_environment("prod", BaseChange::Set(Some(environment("alone").name)), None).await;
    moved.expect("the binding was inherited, so nothing is checked any more");
}

/// Waits for the result, and counts the polls.
pub async fn counted<T>(future: impl Future<Output = T>) -> (T, usize) {
    let mut future = Box::pin(future);
    let mut polls = 0;
    let done = std::future::poll_fn(|context| {
        polls += 1;
        future.as_mut().poll(context)
    });
    let done = done.await;
    (done, polls)
}

/// After a concurrent write, the change is checked again. This second check must be short, because it may block other
/// changes. The comparison yields after each config, so the number of polls shows how many configs were compared.
#[tokio::test]
async fn a_second_check_compares_only_what_changed() {
    let world = World::layered().await;
    world.environment("alone", None, false).await.expect("created");
    for key in 0..100 {
        world.layer("alone", &format!("k{key}"), LayerMode::Replace, "1").await.expect("accepted");
    }
    world.test.node.inject_before_next_proposal(world.rival_layer("alone", "1"));
    let base = BaseChange::Set(Some(environment("alone").name));
    let (done, polls) = counted(world.update_environment("prod", base, None)).await;
    done.expect("accepted");
    assert!((100..150).contains(&polls), "{polls} polls");
}

/// A comparison of documents would yield after each config, which would show in the number of polls.
#[tokio::test]
async fn a_new_description_compares_no_documents() {
    let world = World::layered().await;
    for key in 0..100 {
        world.put(&format!("k{key}"), "1").await;
    }
    let id = environment("prod");
    let description = Description::parse("for customers").expect("text");
    let expected = None;
    let base = BaseChange::Keep;
    let is_abstract = None;
    let request = UpdateEnvironment { id, expected, base, is_abstract, description: Some(description) };
    let change = world.test.application.projects.update_environment(&world.test.admin, request);
    let (done, polls) = counted(change).await;
    assert_eq!(
        done.and_then(WriteOutcome::changed).expect("accepted").item.description.as_str(),
        "for customers"
    );
    assert!(polls < 50, "{polls} polls");
}

#[tokio::test]
async fn an_abstract_environment_may_be_incomplete() {
    let world = World::new().await;
    world.create_schema("s", r#"{"required":["x"]}"#).await.expect("created");
    world.environment("common", None, true).await.expect("created");
    let put = world.layer_with("common", "a", None, r#"{"y":1}"#, follow("s"), Precondition::Absent).await;
    put.expect("an abstract environment is not checked");
    let above = world.environment("prod", Some("common"), false).await;
    assert!(matches!(above, Err(Error::ChangeBreaksDocuments(_))), "{above:?}");
    world.environment("prod", Some("common"), true).await.expect("abstract as well");
    world.layer("prod", "a", LayerMode::Merge, r#"{"x":1}"#).await.expect("accepted");
    world.update_environment("prod", BaseChange::Keep, Some(false)).await.expect("complete");
    let ended = world.update_environment("common", BaseChange::Keep, Some(false)).await;
    assert!(matches!(ended, Err(Error::ChangeBreaksDocuments(_))), "{ended:?}");
    world.update_schema("s", r#"{"required":["x","y"]}"#).await.expect("only complete documents count");
    let refused = world.delete_layer("prod", "a").await;
    assert!(matches!(refused, Err(Error::ChangeBreaksDocuments(_))), "{refused:?}");
}

/// A concurrent change makes the only abstract environment concrete. The second check of the schema must cover that
/// environment, although the project then has no layered environments.
#[tokio::test]
async fn a_schema_change_checks_an_environment_that_became_concrete() {
    let world = World::new().await;
    world.create_schema("s", "{}").await.expect("created");
    world.environment("draft", None, true).await.expect("created");
    world.layer_with("draft", "a", None, "{}", follow("s"), Precondition::Absent).await.expect("accepted");
    let concrete = Command::DefineEnvironment(EnvironmentDefinition {
        id: environment("draft"),
        expected: Version(1),
        base: None,
        is_abstract: false,
        description: Description::default(),
        inherits_secrets: false,
        policy: None,
    });
    world.test.node.inject_before_next_proposal(world.rival_checked(concrete));
    let refused = world.update_schema("s", r#"{"required":["x"]}"#).await;
    assert!(matches!(refused, Err(Error::SchemaBreaksDocuments(_))), "{refused:?}");
}

/// Inheriting a document reveals it, so setting a base needs the permission to read the whole base.
#[tokio::test]
async fn a_base_does_not_bypass_read_permissions() {
    let world = World::layered().await;
    world.put("a", r#"{"secret":1}"#).await;
    let creator = world.key(&[Permission::EnvironmentWrite, Permission::EnvironmentRead]).await;
    let create = async |ctx: &RequestContext, name: &str| {
        let base = Some(environment("default").name);
        let description = Description::default();
        let new = CreateEnvironment {
            id: environment(name),
            base,
            is_abstract: false,
            description,
            is_unprotected: true,
        };
        world.test.application.projects.create_environment(ctx, new).await
    };
    let refused = create(&creator, "mine").await;
    assert!(
        matches!(refused, Err(Error::Forbidden(_) | Error::Rejected(Rejection::Denied(_)))),
        "{refused:?}"
    );
    let reader = world.key(&[Permission::EnvironmentWrite, Permission::DocumentRead]).await;
    create(&reader, "mine").await.expect("permitted");
}

impl World {
    /// A write of the config `a` through another node.
    fn rival_layer(&self, name: &str, text: &str) -> Proposal<Command> {
        self.rival_write(of(name, "a"), text)
    }

    /// A project in which `prod` has a merge layer for the config `a`. Its schema requires the member `x`, which only
    /// the base `default` provides.
    async fn bound_above() -> Self {
        let world = Self::layered().await;
        world.environment("alone", None, false).await.expect("created");
        world.create_schema("s", r#"{"required":["x"]}"#).await.expect("created");
        world.put("a", r#"{"x":1}"#).await;
        let mode = Some(LayerMode::Merge);
        let expected = Precondition::Any;
        world.layer_with("prod", "a", mode, "{}", follow("s"), expected).await.expect("valid");
        world.layer("alone", "a", LayerMode::Replace, r#"{"x":2}"#).await.expect("accepted");
        world
    }
}

#[tokio::test]
async fn a_new_base_is_checked_again_when_it_changes_meanwhile() {
    let world = World::bound_above().await;
    world.test.node.inject_before_next_proposal(world.rival_layer("alone", "{}"));
    let moved =
        world.update_environment("prod", BaseChange::Set(Some(environment("alone").name)), None).await;
    assert!(matches!(moved, Err(Error::ChangeBreaksDocuments(_))), "{moved:?}");
}

#[tokio::test]
async fn concurrent_changes_of_an_environment_are_combined() {
    for expected in [None, Some(Version(1))] {
        let world = World::layered().await;
        let id = environment("prod");
        let description = Description::parse("a rival").expect("text");
        let base = Some(environment("default").name);
        let rival = EnvironmentDefinition {
            id: id.clone(),
            expected: Version(1),
            base,
            is_abstract: false,
            description: description.clone(),
            inherits_secrets: true,
            policy: None,
        };
        let rival = world.test.ports.env.proposal(&world.test.admin, Command::DefineEnvironment(rival));
        world.test.node.inject_before_next_proposal(rival);
        let base = BaseChange::Set(None);
        let request = UpdateEnvironment { id, expected, base, is_abstract: None, description: None };
        let changed = world
            .test
            .application
            .projects
            .update_environment(&world.test.admin, request)
            .await
            .and_then(WriteOutcome::changed);
        let Some(expected) = expected else {
            let changed = changed.expect("accepted").item;
            assert_eq!((changed.base(), &changed.description), (None, &description));
            continue;
        };
        let Err(Error::Rejected(Rejection::EnvironmentVersionConflict { current, .. })) = changed else {
            panic!("{changed:?}")
        };
        assert_eq!(current, expected.next());
    }
}

/// The document of `prod` is invalid under both the old and the new base. While the base is being changed, a concurrent
/// write makes the current document valid.
#[tokio::test]
async fn a_new_base_must_not_break_a_document_that_was_repaired_meanwhile() {
    let world = World::layered().await;
    world.environment("alone", None, false).await.expect("created");
    world.create_schema("s", "{}").await.expect("created");
    world.put_with("a", "{}", follow("s"), Precondition::Absent).await.expect("valid");
    let mode = Some(LayerMode::Replace);
    let expected = Precondition::Any;
    world.layer_with("alone", "a", mode, "{}", follow("s"), expected).await.expect("valid");
    let text = content(r#"{"required":["x"]}"#);
    let mode = Some(SchemaMode::Ratchet);
    let request = UpdateSchema { id: schema("s"), schema: text, mode, expected: None };
    let ratchet = world.test.application.schemas.update(&world.test.admin, request).await;
    ratchet.expect("invalid documents may stay");
    world.test.node.inject_before_next_proposal(world.rival_layer("default", r#"{"x":1}"#));
    let moved =
        world.update_environment("prod", BaseChange::Set(Some(environment("alone").name)), None).await;
    assert!(matches!(moved, Err(Error::ChangeBreaksDocuments(_))), "{moved:?}");
}

/// A concurrent writer commits before every proposal, until the change takes a hold (a short lock) on the layers.
#[tokio::test]
async fn a_change_of_a_base_completes_despite_constant_writes() {
    let world = World::bound_above().await;
    for number in 0..100 {
        let text = format!(r#"{{"x":{number}}}"#);
        world.test.node.inject_before_next_proposal(world.rival_layer("alone", &text));
    }
    let base = BaseChange::Set(Some(environment("alone").name));
    world.update_environment("prod", base, None).await.expect("the writer waits");
    let held = world.test.node.state().project(&project("p")).expect("exists").layers_hold.clone();
    assert_eq!(held, None, "released");
}

/// Before every proposal, a concurrent writer changes the base's layer, until the change takes a hold on the layers.
#[tokio::test]
async fn a_change_of_a_layer_completes_despite_constant_writes_below() {
    let world = World::bound_above().await;
    for number in 0..100 {
        let text = format!(r#"{{"x":{number}}}"#);
        world.test.node.inject_before_next_proposal(world.rival_layer("default", &text));
    }
    world.layer("prod", "a", LayerMode::Merge, r#"{"y":1}"#).await.expect("the writer waits");
    let held = world.test.node.state().project(&project("p")).expect("exists").layers_hold.clone();
    assert_eq!(held, None, "released");
}

#[tokio::test]
async fn configs_that_lose_an_inherited_schema_are_named() {
    let world = World::layered().await;
    world.create_schema("s", r#"{"required":["x"]}"#).await.expect("created");
    world.put_with("a", r#"{"x":1}"#, follow("s"), Precondition::Absent).await.expect("valid");
    world.layer("eu", "a", LayerMode::Merge, r#"{"y":1}"#).await.expect("valid");
    let configs = &world.test.application.configs;
    let admin = &world.test.admin;
    let request = put_request("a", r#"{"x":2}"#, BindingChange::Set(None), at(1));
    let dry_run = RequestContext { dry_run: true, ..admin.clone() };
    let planned =
        configs.put(&dry_run, request.clone()).await.and_then(WriteOutcome::changed).expect("valid");
    assert_eq!(planned.unbound, [of("eu", "a"), of("prod", "a")]);
    let CommitMode::DryRun(effects) = planned.mode else { panic!("{:?}", planned.mode) };
    let shown = |effect: &Effect| {
        (effect.name.clone(), effect.after.as_ref().map(|text| text.as_str().to_owned()), effect.unbound)
    };
    let expected = [
        ("p/default/a", r#"{"x":2}"#, false),
        ("p/eu/a", r#"{"x":2,"y":1}"#, true),
        ("p/prod/a", r#"{"x":2}"#, true),
    ];
    let expected = expected.map(|(name, text, unbound)| (name.to_owned(), Some(text.to_owned()), unbound));
    assert_eq!(effects.iter().map(shown).collect::<Vec<_>>(), expected);
    let changed = configs.put(admin, request).await.and_then(WriteOutcome::changed).expect("valid");
    assert_eq!(changed.unbound, planned.unbound);
}

#[tokio::test]
async fn a_dry_run_lists_the_configs_that_disappear_with_a_base() {
    let world = World::layered().await;
    world.put("a", "1").await;
    let dry_run = RequestContext { dry_run: true, ..world.test.admin.clone() };
    let id = environment("eu");
    let base = BaseChange::Set(None);
    let request = UpdateEnvironment { id, expected: None, base, is_abstract: None, description: None };
    let planned = world
        .test
        .application
        .projects
        .update_environment(&dry_run, request)
        .await
        .and_then(WriteOutcome::changed)
        .expect("valid");
    let CommitMode::DryRun(effects) = planned.mode else { panic!("{:?}", planned.mode) };
    let gone = effects.iter().filter(|effect| effect.action == EffectAction::Delete);
    assert_eq!(gone.map(|effect| effect.name.as_str()).collect::<Vec<_>>(), ["p/eu/a"]);
}

/// A node that commits a concurrent change right after the next view is taken.
struct Overtaken {
    node: Arc<SingleNode>,
    rival: Mutex<Option<Proposal<Command>>>,
}

#[async_trait]
impl StateReader for Overtaken {
    async fn view(&self, freshness: Freshness) -> Result<View, ConsensusError> {
        let view = self.node.view(freshness).await;
        let rival = self.rival.lock().take();
        if let Some(rival) = rival {
            self.node.apply(&rival);
        }
        view
    }

    fn follow(&self, environment: &EnvironmentId) -> Box<dyn ChangeSignal> {
        self.node.follow(environment)
    }
}

impl World {
    /// The application on a node that commits `rival` right after the first view is taken.
    fn overtaken_by(&self, rival: Proposal<Command>) -> Application {
        let mut ports = self.test.ports.clone();
        ports.state = Arc::new(Overtaken { node: self.test.node.clone(), rival: Mutex::new(Some(rival)) });
        Application::new(&ports, OptionalPorts::default())
    }

    /// Patches a config and returns the resulting document. After the patch has read the config, another request adds a
    /// member to it. Then `later` is committed, and only then is the patch proposed.
    async fn patch_overtaken(&self, name: &str, later: Option<Proposal<Command>>) -> Option<String> {
        self.layer(name, "a", LayerMode::Replace, r#"{"x":1}"#).await.expect("accepted");
        if let Some(command) = later {
            self.test.node.inject_before_next_proposal(command);
        }
        let application = self.overtaken_by(self.rival_layer(name, r#"{"x":1,"y":1}"#));
        let patch = Patch::merge(r#"{"x":2}"#).expect("a patch");
        let id = of(name, "a");
        let expected = Precondition::Present;
        let message = Message::default();
        let request = PatchConfig { id, patch, expected, message };
        application.configs.patch(&self.test.admin, request).await.expect("applied again");
        self.show(name, "a").await
    }
}

#[tokio::test]
async fn a_patch_does_not_undo_a_concurrent_change_to_the_layer() {
    let world = World::layered().await;
    world.put("a", "{}").await;
    assert_eq!(world.patch_overtaken("prod", None).await.as_deref(), Some(r#"{"x":2,"y":1}"#));
    // The patch must also notice the concurrent write if the environment's base is removed before the patch commits.
    let id = environment("eu");
    let expected = Version(1);
    let description = Description::default();
    let alone = EnvironmentDefinition {
        id,
        expected,
        base: None,
        is_abstract: false,
        description,
        inherits_secrets: false,
        policy: None,
    };
    let command = Box::new(Command::DefineEnvironment(alone));
    let alone = Command::Layered { checked: Revision(u64::MAX), command, overwrites: None, segments: None };
    let removal = world.test.ports.env.proposal(&world.test.admin, alone);
    assert_eq!(world.patch_overtaken("eu", Some(removal)).await.as_deref(), Some(r#"{"x":2,"y":1}"#));
}

/// A retry looks for the receipt of the first request and finds none. Right after that, the first request commits.
#[tokio::test]
async fn a_concurrent_retry_is_a_replay() {
    let world = World::layered().await;
    let idempotency = Some(Idempotency::new(&world.test.admin.actor, "one", Digest::of(&[b"one"])));
    let ctx = RequestContext { idempotency, ..world.test.admin.clone() };
    let first = Proposal { idempotency, ..world.rival_layer("prod", "1") };
    let request = PutConfig {
        id: of("prod", "a"),
        content: content("1"),
        mode: Some(LayerMode::Replace),
        binding: BindingChange::Keep,
        expected: Precondition::Absent,
        message: Message::default(),
    };
    let answer = world
        .overtaken_by(first)
        .configs
        .put(&ctx, request)
        .await
        .and_then(WriteOutcome::changed)
        .expect("a replay");
    assert!(matches!(answer.mode, CommitMode::Replayed), "{:?}", answer.mode);
}
