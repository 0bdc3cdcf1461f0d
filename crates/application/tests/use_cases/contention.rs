//! Many writers of one key in layered environments, through three nodes, in virtual time.

use crate::layered::*;
use crate::world::*;
use application::ports::{
    ChangeSignal, Consensus, ConsensusError, Consistency, Freshness, StateReader, View,
};
use application::testing::SingleNode;
use application::{
    Application, Error, OptionalPorts, Patch, PatchConfig, PutConfig, RequestContext, Step, Transact,
    UpdateSchema,
};
use async_trait::async_trait;
use domain::{
    BindingChange, ChangeKind, Command, EnvironmentId, LayerMode, Message, Outcome, Precondition, Proposal,
    RequestId, SchemaMode, Version,
};
use futures::future::{join, join_all};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const WRITERS: usize = 8;
const WRITES: usize = 20;
/// The time that a message takes between the leader and each node, in milliseconds. The first node always wins a race.
const DISTANCES_MS: [u64; 3] = [1, 3, 4];
/// How long a node waits for a revision.
const READ_TIMEOUT: Duration = Duration::from_secs(5);

/// A node at some distance from the leader.
struct DistantNode {
    leader: Arc<SingleNode>,
    distance: Duration,
}

#[async_trait]
impl Consensus for DistantNode {
    async fn propose(&self, command: Proposal<Command>) -> Result<Outcome, ConsensusError> {
        sleep(self.distance).await;
        let outcome = self.leader.propose(command).await;
        sleep(self.distance).await;
        outcome
    }
}

#[async_trait]
impl StateReader for DistantNode {
    async fn view(&self, freshness: Freshness) -> Result<View, ConsensusError> {
        if freshness.consistency == Consistency::Linearizable {
            sleep(self.distance).await;
        }
        let began = Instant::now();
        while freshness.min_revision > Some(self.leader.state().revision()) && began.elapsed() < READ_TIMEOUT
        {
            sleep(self.distance).await;
        }
        self.leader.view(freshness).await
    }

    fn follow(&self, environment: &EnvironmentId) -> Box<dyn ChangeSignal> {
        self.leader.follow(environment)
    }
}

/// How a writer changes the config `hot` of an environment.
#[derive(Clone, Copy, Debug)]
enum Writing {
    Put(&'static str),
    Patch(&'static str),
    Transaction(&'static str),
}

fn put_in(name: &str, key: &str, text: &str) -> PutConfig {
    let mode = Some(if name == "prod" { LayerMode::Merge } else { LayerMode::Replace });
    PutConfig { id: of(name, key), mode, ..put_request(key, text, BindingChange::Keep, Precondition::Any) }
}

impl Writing {
    async fn run(self, node: &Application, ctx: &RequestContext) -> Result<(), Error> {
        let text = format!(r#"{{"{}":1}}"#, ctx.request_id);
        let message = Message::default();
        match self {
            Self::Put(name) => node.configs.put(ctx, put_in(name, "hot", &text)).await.map(drop),
            Self::Patch(name) => {
                let id = of(name, "hot");
                let patch = Patch::merge(&text)?;
                let expected = Precondition::Present;
                node.configs.patch(ctx, PatchConfig { id, patch, expected, message }).await.map(drop)
            }
            Self::Transaction(name) => {
                let PutConfig { id, content, mode, binding, expected, .. } = put_in(name, "hot", &text);
                let steps =
                    vec![Step::Put { id, content, mode, binding, expected, kind: ChangeKind::Update }];
                node.transactions.transact(ctx, Transact { steps, message }).await.map(drop)
            }
        }
    }
}

/// The time that all writers needed, and the longest write of another key.
struct Race {
    time: Duration,
    other_max: Duration,
}

impl World {
    /// The writers use the ways in turn, and no write may be refused. Another key of `prod` is written meanwhile.
    async fn race(&self, ways: &[Writing]) -> Race {
        Box::pin(self.run_writers(ways)).await
    }

    async fn run_writers(&self, ways: &[Writing]) -> Race {
        let nodes = DISTANCES_MS.map(|ms| {
            let node =
                Arc::new(DistantNode { leader: self.test.node.clone(), distance: Duration::from_millis(ms) });
            let mut ports = self.test.ports.clone();
            ports.consensus = node.clone();
            ports.state = node;
            Application::new(&ports, OptionalPorts::default())
        });
        let request = |writer: usize, write: usize| RequestContext {
            request_id: RequestId::parse(&format!("w{writer}-{write}")).expect("an id"),
            ..self.test.admin.clone()
        };
        let nodes = &nodes;
        let began = Instant::now();
        let writers = (0..WRITERS).map(|writer| async move {
            for write in 0..WRITES {
                let way = ways[writer % ways.len()];
                let written = way.run(&nodes[writer % nodes.len()], &request(writer, write)).await;
                written.unwrap_or_else(|error| panic!("{way:?} of {ways:?}: {error:?}"));
            }
            began.elapsed()
        });
        let other = async {
            let mut longest = Duration::ZERO;
            for write in 0..5 * WRITES {
                let began = Instant::now();
                let put = put_in("prod", "other", &format!(r#"{{"n":{write}}}"#));
                nodes[0].configs.put(&request(WRITERS, write), put).await.expect("another key");
                longest = longest.max(began.elapsed());
            }
            longest
        };
        let (times, other_max) = join(join_all(writers), other).await;
        let state = self.test.node.state();
        let project = state.project(&project("p")).expect("exists");
        assert!(project.layers_hold.is_none() && project.key_holds.is_empty(), "{project:?}");
        Race { time: times.into_iter().max().expect("writers"), other_max }
    }
}

async fn hot_world() -> World {
    let world = World::layered().await;
    world.environment("plain", None, false).await.expect("created");
    for name in ["default", "plain"] {
        world.layer(name, "hot", LayerMode::Replace, "{}").await.expect("accepted");
    }
    world
}

#[tokio::test(start_paused = true)]
async fn unconditional_writers_of_a_base_key_are_as_fast_as_without_layers() {
    let world = hot_world().await;
    let plain = world.race(&[Writing::Put("plain")]).await;
    let base = world.race(&[Writing::Put("default")]).await;
    assert_eq!((base.time, base.other_max), (plain.time, plain.other_max));
}

#[tokio::test(start_paused = true)]
async fn conflicting_writers_of_a_key_all_succeed_and_delay_no_other_key() {
    use Writing::{Patch, Put};
    for ways in [&[Put("default"), Put("prod")][..], &[Patch("default")], &[Patch("prod"), Put("default")]] {
        let race = hot_world().await.race(ways).await;
        assert_eq!(race.other_max, Duration::from_millis(2 * DISTANCES_MS[0]), "{ways:?}");
    }
}

/// Transactions block the whole project, but never until a hold expires.
#[tokio::test(start_paused = true)]
async fn holds_on_the_project_are_short() {
    use Writing::{Put, Transaction};
    let race = hot_world().await.race(&[Transaction("default"), Put("prod")]).await;
    assert!(race.other_max < Duration::from_millis(500), "{:?}", race.other_max);
}

#[tokio::test(start_paused = true)]
async fn no_concurrent_patch_is_lost() {
    for name in ["default", "prod"] {
        let world = hot_world().await;
        world.race(&[Writing::Patch(name)]).await;
        let document = world.show(name, "hot").await.expect("exists");
        assert_eq!(document.matches(':').count(), WRITERS * WRITES, "{name}");
    }
}

#[tokio::test]
async fn an_overtaken_put_responds_with_its_own_version() {
    let world = World::layered().await;
    world.layer("prod", "a", LayerMode::Replace, "1").await.expect("accepted");
    world.test.node.inject_before_next_proposal(world.rival_write(of("prod", "a"), "2"));
    let before = world.test.node.proposals();
    let written = world.layer("prod", "a", LayerMode::Replace, "3").await.expect("accepted").document.item;
    assert_eq!(world.test.node.proposals(), before + 1);
    assert_eq!(
        (written.version, written.layers.as_ref().expect("layers")[0].version),
        (Version(3), Version(3))
    );
}

#[tokio::test]
async fn a_put_is_checked_again_if_its_layer_was_bound_meanwhile() {
    let world = World::layered().await;
    world.create_schema("s", r#"{"required":["x"]}"#).await.expect("created");
    world.put("a", r#"{"y":1}"#).await;
    let mut rival = world.rival_write(of("default", "a"), r#"{"x":1}"#);
    rival.command.writes_mut()[0].binding = follow("s");
    world.test.node.inject_before_next_proposal(rival);
    let refused = world.layer("default", "a", LayerMode::Replace, r#"{"y":2}"#).await;
    assert!(matches!(refused, Err(Error::ChangeBreaksDocuments(_))), "{refused:?}");
}

/// The document of `prod` is invalid, so the put may leave it invalid, unless another put repairs it first.
#[tokio::test]
async fn a_put_must_not_break_a_document_that_was_repaired_meanwhile() {
    let world = World::layered().await;
    world.create_schema("s", "{}").await.expect("created");
    world.put("a", "{}").await;
    let bound = world.layer_with("prod", "a", Some(LayerMode::Merge), "{}", follow("s"), Precondition::Any);
    bound.await.expect("valid");
    let text = content(r#"{"required":["x"]}"#);
    let mode = Some(SchemaMode::Ratchet);
    let request = UpdateSchema { id: schema("s"), schema: text, mode, expected: None };
    world
        .test
        .application
        .schemas
        .update(&world.test.admin, request)
        .await
        .expect("invalid documents may stay");
    world.layer("default", "a", LayerMode::Replace, r#"{"y":1}"#).await.expect("no worse than before");
    world.test.node.inject_before_next_proposal(world.rival_write(of("default", "a"), r#"{"x":1}"#));
    let refused = world.layer("default", "a", LayerMode::Replace, r#"{"y":2}"#).await;
    assert!(matches!(refused, Err(Error::ChangeBreaksDocuments(_))), "{refused:?}");
}
