//! Property test with random changes in random order: no committed change makes a document violate its schema. At every
//! revision, the effective documents must also equal those that an independent implementation of layers computes.

use crate::world::{World, content, project, schema};
use application::ports::{Archive, Consensus, ConsensusError, Consistency, Freshness};
use application::testing::{MemoryArchive, SingleNode, TestApplication};
use application::{
    Application, BaseChange, ConfigList, CreateEnvironment, DeleteConfig, Error, KeyFilter, Moment,
    OpenWatch, OptionalPorts, PageRequest, Patch, PatchConfig, PutConfig, RestoreEnvironment, Rollback, Step,
    Transact, UpdateEnvironment, UpdateSchema, WatchPart,
};
use async_trait::async_trait;
use domain::{
    Binding, BindingChange, ChangeKind, Command, ConfigId, ConfigKey, ConfigRevision, Content, Description,
    EnvironmentId, EnvironmentName, LayerMode, Message, Outcome, Precondition, Proposal, Revision, State,
    Version,
};
use parking_lot::Mutex;
use proptest::prelude::*;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;

const ENVIRONMENTS: [&str; 5] = ["default", "e1", "e2", "e3", "e4"];
const KEYS: [&str; 2] = ["a", "b"];
const MEMBERS: [&str; 3] = ["x", "y", "z"];
/// Requests that run at the same time.
const WORKERS: usize = 4;

/// A request with random choices; each kind of request uses only some of the fields.
#[derive(Clone, Debug)]
struct Attempt {
    kind: u8,
    environment: usize,
    other: usize,
    key: usize,
    mode: u8,
    binding: u8,
    /// For each member: absent, a value, `null`, or an object.
    members: [u8; 3],
    number: u64,
}

fn attempt() -> impl Strategy<Value = Attempt> {
    let names = (0..ENVIRONMENTS.len(), 0..ENVIRONMENTS.len(), 0..KEYS.len());
    (
        0..20_u8,
        names,
        0..4_u8,
        0..5_u8,
        proptest::array::uniform3(prop_oneof![2 => Just(1_u8), 3 => 0..5_u8]),
        0..40_u64,
    )
        .prop_map(|(kind, (environment, other, key), mode, binding, members, number)| Attempt {
            kind,
            environment,
            other,
            key,
            mode,
            binding,
            members,
            number,
        })
}

fn environment(number: usize) -> EnvironmentId {
    let name = EnvironmentName::parse(ENVIRONMENTS[number]).expect("a name");
    EnvironmentId { project: project("p"), name }
}

fn config(environment: &EnvironmentId, key: usize) -> ConfigId {
    let project = environment.project.clone();
    let name = environment.name.clone();
    ConfigId { project, environment: name, key: ConfigKey::parse(KEYS[key]).expect("a key") }
}

impl Attempt {
    fn id(&self) -> ConfigId {
        config(&environment(self.environment), self.key)
    }

    fn document(&self) -> Content {
        if self.members == [4, 4, 4] {
            return content("[1]");
        }
        let mut members = Map::new();
        for (name, kind) in MEMBERS.iter().zip(self.members) {
            match kind {
                0 | 4 => {}
                1 => drop(members.insert((*name).to_owned(), json!(self.number))),
                2 => drop(members.insert((*name).to_owned(), Value::Null)),
                _ => drop(members.insert((*name).to_owned(), json!({ "n": self.number, "gone": null }))),
            }
        }
        content(&Value::Object(members).to_string())
    }

    fn schema(&self) -> Content {
        let required = MEMBERS.iter().zip(self.members).filter(|(_, kind)| *kind == 1).map(|(name, _)| name);
        content(&json!({ "required": required.take(2).collect::<Vec<_>>() }).to_string())
    }

    fn put(&self) -> PutConfig {
        let mode = [None, Some(LayerMode::Replace), Some(LayerMode::Merge), Some(LayerMode::Hide)];
        let mode = mode[usize::from(self.mode)];
        let binding = match self.binding {
            0 => BindingChange::Keep,
            1 | 2 => BindingChange::Set(Some(Binding { schema: schema("s").name, pinned: None })),
            3 => BindingChange::Set(None),
            _ => BindingChange::Inherit,
        };
        let content = if mode == Some(LayerMode::Hide) { Content::empty() } else { self.document() };
        let expected = Precondition::Any;
        let message = Message::default();
        PutConfig { id: self.id(), content, mode, binding, expected, message }
    }

    fn step(&self) -> Step {
        let PutConfig { id, content, mode, binding, expected, .. } = self.put();
        Step::Put { id, content, mode, binding, expected, kind: ChangeKind::Update }
    }

    async fn run(&self, application: &Application, test: &TestApplication) -> Result<(), Error> {
        let ctx = &test.admin;
        let message = Message::default();
        let id = self.id();
        let expected = Precondition::Any;
        match self.kind {
            0..=6 => application.configs.put(ctx, self.put()).await.map(drop),
            7 | 8 => {
                let expected = Precondition::Present;
                application.configs.delete(ctx, DeleteConfig { id, expected, message }).await.map(drop)
            }
            9 | 10 => {
                let patch = Patch::merge(self.document().as_str())?;
                let expected = Precondition::Present;
                application.configs.patch(ctx, PatchConfig { id, patch, expected, message }).await.map(drop)
            }
            11 => {
                let to_version = Version(self.number % 4 + 1);
                application
                    .configs
                    .rollback(
                        ctx,
                        Rollback {
                            id,
                            to_version,
                            expected,
                            secrets: application::RollbackSecrets::default(),
                            message,
                        },
                    )
                    .await
                    .map(drop)
            }
            12 => {
                let to_revision = Revision(self.number + 1);
                let request = RestoreEnvironment::new(environment(self.environment), to_revision, message);
                application.transactions.restore(ctx, request).await.map(drop)
            }
            13 | 14 => {
                let other = Self { environment: self.other, mode: self.binding % 4, ..self.clone() };
                let mut steps = vec![self.step(), other.step()];
                steps.truncate(if self.environment == self.other { 1 } else { 2 });
                application.transactions.transact(ctx, Transact { steps, message }).await.map(drop)
            }
            15 | 16 => {
                let id = schema("s");
                let schema = self.schema();
                let request = UpdateSchema { id, schema, mode: None, expected: None };
                application.schemas.update(ctx, request).await.map(drop)
            }
            _ => {
                let base = environment(self.other).name;
                let request = UpdateEnvironment {
                    id: environment(self.environment),
                    expected: None,
                    base: if self.mode == 0 { BaseChange::Set(None) } else { BaseChange::Set(Some(base)) },
                    is_abstract: (self.binding < 2).then_some(self.binding == 0),
                    description: None,
                };
                application.projects.update_environment(ctx, request).await.map(drop)
            }
        }
    }
}

/// Records the state after every proposal.
struct Recorder {
    node: Arc<SingleNode>,
    states: Mutex<Vec<State>>,
}

#[async_trait]
impl Consensus for Recorder {
    async fn propose(&self, command: Proposal<Command>) -> Result<Outcome, ConsensusError> {
        // Other requests may be committed between a check and its commit.
        let delay = self.states.lock().len() * 7 % 5;
        for _ in 0..delay {
            tokio::task::yield_now().await;
        }
        let outcome = self.node.propose(command).await;
        self.states.lock().push(self.node.state());
        outcome
    }
}

/// An effective document, and the binding that applies to it.
struct Naive {
    document: Option<Value>,
    binding: Option<Binding>,
}

/// Merges the layers, lowest base first, with an independent implementation of merge patches.
fn naive(state: &State, archive: &MemoryArchive, id: &ConfigId) -> Naive {
    let found = state.environment(&id.environment_id()).expect("the environment exists");
    let below = found.base().map(|base| ConfigId { environment: base.clone(), ..id.clone() });
    let below = below.map(|below| naive(state, archive, &below));
    let below = below.unwrap_or(Naive { document: None, binding: None });
    let Some(layer) = state.config(id) else { return below };
    let found = archive.config_revision(id, layer.version).expect("readable").expect("kept");
    let own = || parsed(found.content.as_ref().expect("a document"));
    let document = match layer.mode {
        LayerMode::Hide => return Naive { document: None, binding: None },
        LayerMode::Replace => own(),
        LayerMode::Merge => {
            let mut document = below.document.unwrap_or(json!({}));
            let patch = own();
            assert!(document.is_object() && patch.is_object(), "{id}: only objects merge");
            json_patch::merge(&mut document, &patch);
            document
        }
    };
    let binding = if layer.inherits_binding { below.binding } else { layer.binding.clone() };
    Naive { document: Some(document), binding }
}

/// The documents of a state. Fails if one violates its schema.
fn documents(state: &State, archive: &MemoryArchive) -> BTreeMap<ConfigId, Value> {
    let mut found = BTreeMap::new();
    for environment in state.environments(&project("p")) {
        for key in 0..KEYS.len() {
            let id = config(&environment.id, key);
            let Naive { document: Some(document), binding } = naive(state, archive, &id) else { continue };
            if let Some(binding) = binding.filter(|_| !environment.is_abstract()) {
                let latest = state.schema(&id.schema_id(&binding.schema)).expect("bound").latest;
                let schema = archive.schema_revision(&id.schema_id(&binding.schema), latest);
                let schema = parsed(&schema.expect("readable").expect("kept").schema);
                for name in schema["required"].as_array().into_iter().flatten() {
                    let name = name.as_str().expect("a name");
                    assert!(
                        document.get(name).is_some(),
                        "{id} at {}: {document} lacks {name}",
                        state.revision()
                    );
                }
            }
            found.insert(id, document);
        }
    }
    found
}

async fn read_back(world: &World, at: Revision, expected: &BTreeMap<ConfigId, Value>) {
    let configs = &world.test.application.configs;
    let ctx = &world.test.admin;
    for number in 0..ENVIRONMENTS.len() {
        let environment = environment(number);
        let own: BTreeMap<&ConfigId, &Value> =
            expected.iter().filter(|(id, _)| id.environment == environment.name).collect();
        let list = ConfigList { with_content: true, moment: Moment::Revision(at), ..ConfigList::default() };
        let page = PageRequest { size: 10, after: None, at: None };
        let listed = match configs.list(ctx, &environment, &list, page, Freshness::LINEARIZABLE).await {
            Err(Error::NotFound { .. }) if own.is_empty() => continue,
            listed => listed.expect("readable"),
        };
        let value = |text: &Option<Content>| parsed(text.as_ref().expect("a document"));
        let listed: BTreeMap<ConfigId, Value> =
            listed.items.iter().map(|item| (item.id.clone(), value(&item.content))).collect();
        assert_eq!(listed.iter().collect::<BTreeMap<_, _>>(), own, "{} at {at}", environment.name);
        for (id, document) in own {
            let found = configs.get(ctx, id, Moment::Revision(at), Freshness::LINEARIZABLE).await;
            assert_eq!(value(&found.expect("listed").item.content), *document, "{id} at {at}");
        }
    }
}

/// Applies the events of a watch in order. The result must equal the documents at the last revision.
async fn follow(world: &World, after: Option<Revision>, expected: &BTreeMap<ConfigId, Value>) {
    for number in 0..ENVIRONMENTS.len() {
        let environment = environment(number);
        let filter = KeyFilter::prefix("");
        let open = OpenWatch { environment, filter, after, consistency: Consistency::Linearizable };
        let environment = open.environment.name.clone();
        let mut watch =
            world.test.application.watches.open(&world.test.admin, open).await.expect("permitted");
        let mut found: BTreeMap<ConfigId, Value> = BTreeMap::new();
        loop {
            match watch.idle().await.expect("the watch continues") {
                WatchPart::Bookmark(_) => break,
                WatchPart::ResetItems(items) => items.iter().for_each(|shown| put(&mut found, shown)),
                WatchPart::Changed(change) => put(&mut found, &change.config),
                WatchPart::ResetBegins(_) => found.clear(),
                WatchPart::ResetEnds(_) => {}
            }
        }
        let own = expected.iter().filter(|(id, _)| id.environment == environment);
        let own: BTreeMap<ConfigId, Value> = own.map(|(id, text)| (id.clone(), text.clone())).collect();
        assert_eq!(found, own, "{environment} after {after:?}");
    }
}

fn put(found: &mut BTreeMap<ConfigId, Value>, config: &ConfigRevision) {
    match &config.content {
        Some(text) => drop(found.insert(config.id.clone(), parsed(text))),
        None => drop(found.remove(&config.id)),
    }
}

fn parsed(text: &Content) -> Value {
    serde_json::from_str(text.as_str()).expect("JSON")
}

async fn world() -> (World, Application, Arc<Recorder>) {
    let world = World::new().await;
    let recorder = Arc::new(Recorder { node: world.test.node.clone(), states: Mutex::default() });
    let mut ports = world.test.ports.clone();
    ports.consensus = recorder.clone();
    let application = Application::new(&ports, OptionalPorts::default());
    world.create_schema("s", "{}").await.expect("created");
    for number in 1..ENVIRONMENTS.len() {
        // `e1` has the base `default`. `e2` and `e3` have the base `e1`. `e4` begins without a base.
        let base = (number < 4).then(|| environment(number / 2).name);
        let id = environment(number);
        let is_abstract = false;
        let description = Description::default();
        let new = CreateEnvironment { id, base, is_abstract, description, is_unprotected: true };
        application.projects.create_environment(&world.test.admin, new).await.expect("created");
    }
    (world, application, recorder)
}

async fn check(attempts: &[Attempt]) {
    let (world, application, recorder) = world().await;
    let worker = |number: usize| {
        let application = &application;
        let test = &world.test;
        async move {
            for attempt in attempts.iter().skip(number).step_by(WORKERS) {
                if let Err(Error::Internal(error)) = attempt.run(application, test).await {
                    panic!("{attempt:?}: {error:?}");
                }
            }
        }
    };
    futures::future::join_all((0..WORKERS).map(worker)).await;
    let states = std::mem::take(&mut *recorder.states.lock());
    let archive = world.test.node.archive();
    let mut last = BTreeMap::new();
    for state in &states {
        last = documents(state, archive);
        read_back(&world, state.revision(), &last).await;
    }
    for after in [None, states.first().map(State::revision)] {
        follow(&world, after, &last).await;
    }
}

/// Number of random change histories to test; `scripts/prove` runs 10,000.
fn cases() -> u32 {
    let set = std::env::var("GUARDIAN_LAYER_HISTORIES").ok();
    set.map_or(200, |count| count.parse().expect("GUARDIAN_LAYER_HISTORIES is a number"))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: cases(), ..ProptestConfig::default() })]

    #[test]
    fn every_committed_document_satisfies_its_schema(attempts in prop::collection::vec(attempt(), 1..60)) {
        let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a runtime");
        runtime.block_on(check(&attempts));
    }
}
