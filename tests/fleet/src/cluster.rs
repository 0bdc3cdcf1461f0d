//! The product under test: one or three applications on one replicated state, their exchange, and the leader's
//! controller. There is no Raft: a node that is cut off keeps an old view.

use crate::delay::COMMON_KEY;
use crate::scenario::{Disturbance, Layout, SECOND, Scenario};
use application::exchange::ExchangePull;
use application::jobs::{Job, JobBoard, JobTime};
use application::ports::{ChangeSignal, Clock as _, ConsensusError, Freshness, StateReader, View};
use application::testing::{EPOCH_MS, SeededIds, SingleNode, TestApplication, application};
use application::{
    Application, CreateApiKey, CreateEnvironment, Env, Moment, OptionalPorts, Ports, PutConfig,
    RequestContext, Step, Transact,
};
use domain::{
    Actor, BindingChange, ChangeKind, ChangeRequestId, ConfigId, ConfigKey, Content, DisplayName,
    EnvironmentId, EnvironmentName, KeyLabel, LayerMode, Message, Permission, Precondition, ProjectName,
    RequestTerms, ReviewOutcome, Revision,
};
use futures::executor::block_on;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;

const NEW_VALUE: &str = "2";
const ELECTION: u32 = 3 * SECOND;
/// After this time, a request to a node that does not answer has failed.
pub const TIMEOUT: u32 = 5 * SECOND;

pub struct SimulatedCluster {
    pub test: TestApplication,
    pub nodes: Vec<Node>,
    pub outage: Option<Outage>,
    pub revision: Revision,
    /// The revision of the last change of [`COMMON_KEY`].
    pub common_revision: Revision,
    /// The environments that a guard watches.
    guarded: Vec<EnvironmentName>,
    leader: usize,
    leads_from: u32,
    job: Box<dyn Job>,
    /// The environment that changes are written to.
    written: &'static str,
}

pub struct Node {
    pub app: Application,
    replica: Arc<NodeReplica>,
}

#[derive(Clone, Copy)]
pub struct Outage {
    pub kind: Disturbance,
    pub node: usize,
    since: u32,
}

/// What a read returns for the keys of one change.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Served {
    #[default]
    Earlier,
    Candidate,
    Applied,
    /// The earlier value as a candidate, in a switch back of the guard.
    Inverse,
}

/// The view of one node. It is shared between requests, because a copy of the state costs more than a report.
struct NodeReplica {
    source: Arc<SingleNode>,
    held: Mutex<Option<View>>,
}

#[async_trait::async_trait]
impl StateReader for NodeReplica {
    async fn view(&self, freshness: Freshness) -> Result<View, ConsensusError> {
        let held = self.held.lock().clone();
        match held {
            Some(view) => Ok(view),
            None => self.source.view(freshness).await,
        }
    }

    fn follow(&self, environment: &EnvironmentId) -> Box<dyn ChangeSignal> {
        self.source.follow(environment)
    }
}

impl Node {
    fn start(test: &TestApplication, id: usize, count: usize, seed: u64) -> Self {
        let replica = Arc::new(NodeReplica { source: test.node.clone(), held: Mutex::default() });
        let env = Env { clock: test.clock.clone(), ids: Arc::new(SeededIds::new(seed)) };
        let ports = Ports { env, state: replica.clone(), ..test.ports.clone() };
        let app = Application::new(&ports, OptionalPorts::default());
        let peers: Vec<u64> = (0..count as u64).filter(|peer| *peer != id as u64).collect();
        app.exchange.set_peers(&peers);
        Self { app, replica }
    }

    fn hold(&self, view: Option<View>) {
        *self.replica.held.lock() = view;
    }
}

fn project() -> ProjectName {
    ProjectName::parse("p").expect("a name")
}

pub fn environment(name: &str) -> EnvironmentId {
    EnvironmentId { project: project(), name: EnvironmentName::parse(name).expect("a name") }
}

pub fn config(within: &str, key: &str) -> ConfigId {
    environment(within).config(&ConfigKey::parse(key).expect("a key"))
}

pub fn request_id(change: usize) -> ChangeRequestId {
    ChangeRequestId { project: project(), number: change as u64 + 1 }
}

impl SimulatedCluster {
    pub fn new(scenario: &Scenario, now: u32) -> Self {
        let test = application();
        test.clock.advance(now.into());
        let projects = &test.application.projects;
        block_on(projects.create(&test.admin, project(), DisplayName::default())).expect("a project");
        let has_base = scenario.layout != Layout::OnlyProd;
        for name in ["prod", "staging"] {
            let base = has_base.then(|| environment("default").name);
            let new = CreateEnvironment { base, is_unprotected: true, ..environment(name).into() };
            block_on(projects.create_environment(&test.admin, new)).expect("an environment");
        }
        let count = if scenario.node_fault().is_some() { 3 } else { 1 };
        let nodes: Vec<_> = (0..count).map(|id| Node::start(&test, id, count, id as u64 + 2)).collect();
        let mut cluster = Self {
            job: nodes[0].app.rollouts.job(),
            test,
            nodes,
            outage: None,
            revision: Revision(0),
            common_revision: Revision(0),
            guarded: Vec::new(),
            leader: 0,
            leads_from: 0,
            written: if has_base { "default" } else { "prod" },
        };
        cluster.put_all(cluster.written, "0", Precondition::Absent);
        if scenario.layout == Layout::Overridden {
            cluster.put_all("staging", "7", Precondition::Any);
        }
        cluster
    }

    pub fn set_time(&self, now: u32) {
        self.test.clock.advance(EPOCH_MS + i64::from(now) - self.test.clock.now().0);
    }

    /// An ordinary write before the rollouts, which leaves stuck instances behind.
    pub fn write_plainly(&mut self) {
        self.put_all(self.written, "1", Precondition::Present);
    }

    pub fn write_common(&mut self, value: u32) {
        self.put(&[COMMON_KEY], self.written, &value.to_string(), Precondition::Any);
        self.common_revision = self.revision;
    }

    /// A change of another key that reaches all instances at once.
    pub fn write_unstaged(&mut self, key: &str) {
        self.put(&[key], self.written, "9", Precondition::Any);
    }

    pub fn is_guarded(&self, within: &str) -> bool {
        self.guarded.iter().any(|name| name.as_str() == within)
    }

    fn put_all(&mut self, within: &str, text: &str, expected: Precondition) {
        self.put(&["a", "b", "c"], within, text, expected);
    }

    fn put(&mut self, keys: &[&str], within: &str, text: &str, expected: Precondition) {
        for key in keys {
            let put = PutConfig {
                id: config(within, key),
                content: Content::from_compact(text).expect("small"),
                mode: Some(LayerMode::Replace),
                binding: BindingChange::Keep,
                expected,
                message: Message::default(),
            };
            block_on(self.test.application.configs.put(&self.test.admin, put)).expect("a write");
        }
        self.replicate();
    }

    pub fn create_credential(&mut self) -> RequestContext {
        let request = CreateApiKey {
            project: project(),
            name: KeyLabel::parse("instance").expect("a label"),
            permissions: [Permission::InstanceReport, Permission::DocumentRead].into(),
            environments: None,
            key_prefixes: None,
            expires_at: None,
            networks: None,
        };
        let created =
            block_on(self.test.application.access.create(&self.test.admin, request)).expect("a key");
        self.replicate();
        RequestContext::new(Actor::ApiKey(created.item.key.key), self.test.admin.request_id.clone())
    }

    pub fn start_rollout(&mut self, scenario: &Scenario, change: usize) {
        let steps = scenario.changes[change].iter().map(|key| Step::Put {
            id: config(self.written, key),
            content: Content::from_compact(NEW_VALUE).expect("small"),
            mode: None,
            binding: BindingChange::Keep,
            expected: Precondition::Any,
            kind: ChangeKind::Update,
        });
        let transact = Transact { steps: steps.collect(), message: Message::default() };

        // The oracle follows the scenario's stages. Guardian adds none to a plan that names its environments.
        let mut plan = scenario.plan.clone();
        if scenario.layout != Layout::OnlyProd && plan.stages[0].environments.is_empty() {
            plan.stages[0].environments = ["prod", "staging"].map(|name| environment(name).name).into();
        }
        let terms = RequestTerms { plan: Some(plan), ..RequestTerms::default() };
        let leader = &self.nodes[self.leader];
        leader.hold(None);
        block_on(leader.app.changes.submit(&self.test.admin, transact, terms)).expect("a request");
        block_on(leader.app.changes.apply(&self.test.admin, &request_id(change))).expect("a rollout");
        self.replicate();
    }

    pub fn read(&self, node: usize, ctx: &RequestContext, id: &ConfigId) -> Served {
        let read = self.nodes[node].app.configs.get(ctx, id, Moment::Now, Freshness::STALE);
        let found = block_on(read).expect("a config").item.config;
        let is_new = found.content.as_ref().is_some_and(|content| content.as_str() == NEW_VALUE);
        match (is_new, matches!(found.review_outcome.as_deref(), Some(ReviewOutcome::Candidate { .. }))) {
            (false, false) => Served::Earlier,
            (false, true) => Served::Inverse,
            (true, true) => Served::Candidate,
            (true, false) => Served::Applied,
        }
    }

    /// The server's sentence about a rollout.
    pub fn detail(&self, change: usize) -> String {
        let changes = &self.nodes[self.leader].app.changes;
        let found = block_on(changes.get(&self.test.admin, &request_id(change), Freshness::STALE));
        found.expect("a request").item.progress.map_or_default(|progress| progress.detail)
    }

    /// What the leader tells the other nodes about a rollout.
    pub fn progress_note(&self, change: usize) -> Option<Arc<str>> {
        self.nodes[self.leader].app.exchange.note(&request_id(change))
    }

    pub fn fault_of(&self, node: usize) -> Option<Disturbance> {
        self.outage.filter(|outage| outage.node == node).map(|outage| outage.kind)
    }

    /// This node, or the next one if it has a fault.
    pub fn good_node(&self, node: usize) -> usize {
        (node + usize::from(self.fault_of(node).is_some())) % self.nodes.len()
    }

    pub fn fail(&mut self, kind: Disturbance, node: usize, now: u32) {
        self.outage = Some(Outage { kind, node, since: now });
        if node == self.leader {
            self.leader += 1;
            self.leads_from = now + ELECTION;
            self.job = self.nodes[self.leader].app.rollouts.job();
        }
    }

    pub fn heal(&mut self) {
        if let Some(Outage { kind: Disturbance::LeaderKilled, node, .. }) = self.outage.take() {
            self.nodes[node] = Node::start(&self.test, node, self.nodes.len(), 9);
        }
        self.replicate();
    }

    /// Every node pulls the news of each other one.
    pub fn exchange(&self, now: u32) {
        for (id, node) in self.nodes.iter().enumerate() {
            let own = &node.app.exchange;
            for (peer, other) in self.nodes.iter().enumerate().filter(|(peer, _)| *peer != id) {
                if let Some(outage) = self.outage.filter(|outage| [id, peer].contains(&outage.node)) {
                    if outage.kind == Disturbance::LeaderKilled || now >= outage.since + TIMEOUT {
                        own.pull_failed(peer as u64);
                    }
                    continue;
                }
                let mut has_more = true;
                while has_more {
                    let pull =
                        ExchangePull::decode(&own.pull(peer as u64).expect("encoded")).expect("a pull");
                    let news = other.app.exchange.respond(&pull).expect("encoded");
                    has_more = own.receive(peer as u64, &news).expect("decoded");
                }
            }
        }
    }

    /// Gives the controller one look.
    pub fn control(&mut self, now: u32) {
        let time = JobTime {
            now: self.test.clock.now(),
            uptime: Duration::from_millis(now.into()),
            rested: Duration::from_secs(1),
            term: Some(self.leader as u64 + 1),
        };
        if now >= self.leads_from && block_on(self.job.due(time)) == Some(Duration::ZERO) {
            self.nodes[self.leader].hold(None);
            block_on(self.job.run(time, &JobBoard::default().add("rollouts"))).expect("the controller runs");
            self.replicate();
        }
    }

    fn replicate(&mut self) {
        let view = block_on(self.test.node.view(Freshness::STALE)).expect("a view");
        self.revision = view.state.revision();
        self.guarded =
            view.state.guards_of(&project()).flat_map(|guard| guard.environments.iter().cloned()).collect();
        for node in (0..self.nodes.len()).filter(|node| self.fault_of(*node).is_none()) {
            self.nodes[node].hold(Some(view.clone()));
        }
    }
}
