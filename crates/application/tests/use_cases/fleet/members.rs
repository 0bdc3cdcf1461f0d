//! Fixture: three members, and the project `p` with the environment `default`.

use application::exchange::{ExchangePull, PullReadiness};
use application::fleet::{
    FleetTable, InstanceFilter, InstanceList, InstanceReport, KnownInstance, ReportRefusal,
};
use application::ports::Freshness;
use application::testing::{EPOCH_MS, FixedClock, SeededIds, TestApplication, application};
use application::{
    Application, CreateApiKey, Env, InstanceIdentity, KeyFilter, OptionalPorts, PageRequest, Ports,
    PutConfig, RequestContext, WriteOutcome,
};
use domain::{
    Actor, BindingChange, ConfigKey, Content, DisplayName, EnvironmentId, EnvironmentName, InstanceName,
    KeyLabel, Labels, Message, Permission, Precondition, ProjectName, Revision,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub const A: usize = 0;
pub const B: usize = 1;
pub const C: usize = 2;

pub struct FleetMembers {
    pub test: TestApplication,
    nodes: Vec<(Application, Arc<FixedClock>)>,
    /// Whether the members pull from the beginning each time, and so never get a difference.
    pub wants_whole_records: bool,
    starts: u64,
}

pub fn environment(name: &str) -> EnvironmentId {
    EnvironmentId {
        project: ProjectName::parse("p").expect("a name"),
        name: EnvironmentName::parse(name).expect("a name"),
    }
}

pub fn key(text: &str) -> ConfigKey {
    ConfigKey::parse(text).expect("a key")
}

pub fn name(text: &str) -> InstanceName {
    InstanceName::parse(text).expect("an id")
}

/// The report of an instance that reads all keys and has applied nothing.
pub fn report(id: &str, boot: &str) -> InstanceReport {
    InstanceReport {
        identity: InstanceIdentity { name: name(id), labels: Labels::new().into(), is_enrolled: false },
        boot_id: boot.to_owned(),
        applied: Revision(0),
        reads: KeyFilter::default().into(),
        rejected: Vec::new(),
        changes: BTreeMap::new(),
        consumers: BTreeSet::new(),
        vitals: application::fleet::InstanceVitals::default(),
    }
}

impl FleetMembers {
    pub async fn new() -> Self {
        let test = application();
        let created = test.application.projects.create(
            &test.admin,
            environment("default").project,
            DisplayName::default(),
        );
        created.await.expect("the project is new");
        let mut members = Self { test, nodes: Vec::new(), wants_whole_records: false, starts: 0 };
        for node in [A, B, C] {
            let started = members.start(node);
            members.nodes.push(started);
            // The clocks of the members begin at different times.
            members.advance(100_000);
        }
        members.sync();
        members
    }

    fn start(&mut self, node: usize) -> (Application, Arc<FixedClock>) {
        self.starts += 1;
        let clock = Arc::new(FixedClock::new(EPOCH_MS));
        let env = Env { clock: clock.clone(), ids: Arc::new(SeededIds::new(self.starts + 1)) };
        let app = Application::new(&Ports { env, ..self.test.ports.clone() }, OptionalPorts::default());
        let peers: Vec<u64> = [A, B, C].into_iter().filter(|id| *id != node).map(|id| id as u64).collect();
        app.exchange.set_peers(&peers);
        (app, clock)
    }

    pub fn restart(&mut self, node: usize) {
        self.nodes[node] = self.start(node);
    }

    pub fn app(&self, node: usize) -> &Application {
        &self.nodes[node].0
    }

    pub fn table(&self, node: usize) -> &Arc<FleetTable> {
        self.app(node).fleet.table()
    }

    pub fn advance(&self, ms: i64) {
        for (_, clock) in &self.nodes {
            clock.advance(ms);
        }
    }

    fn request(&self, node: usize, peer: usize) -> ExchangePull {
        let mut pull = self.app(node).exchange.pull(peer as u64).expect("encoded");
        if self.wants_whole_records {
            let mut fields: BTreeMap<String, serde_json::Value> =
                serde_json::from_slice(&pull).expect("an object");
            for name in ["cursor", "lost"] {
                fields.remove(name).expect("a field");
            }
            pull = serde_json::to_vec(&fields).expect("encoded");
        }
        ExchangePull::decode(&pull).expect("decoded")
    }

    pub fn readiness(&self, node: usize, peer: usize) -> PullReadiness {
        self.app(peer).exchange.readiness(&self.request(node, peer))
    }

    /// The response of `peer` to a pull of `node`, not yet delivered.
    pub fn response(&self, node: usize, peer: usize) -> Vec<u8> {
        self.app(peer).exchange.respond(&self.request(node, peer)).expect("encoded")
    }

    /// Lets `node` read all changes of `peer`. Returns the sizes of the messages.
    pub fn pull(&self, node: usize, peer: usize) -> Vec<usize> {
        let mut sizes = Vec::new();
        loop {
            let message = self.response(node, peer);
            sizes.push(message.len());
            if !self.app(node).exchange.receive(peer as u64, &message).expect("decoded") {
                return sizes;
            }
        }
    }

    /// Two rounds of pulls between all members.
    pub fn sync(&self) {
        for (node, peer) in [(A, B), (A, C), (B, A), (B, C), (C, A), (C, B)].repeat(2) {
            self.pull(node, peer);
        }
    }

    pub async fn report_as(
        &self,
        ctx: &RequestContext,
        node: usize,
        report: InstanceReport,
    ) -> Result<(), ReportRefusal> {
        self.app(node)
            .fleet
            .report(ctx, &environment("default"), report, &application::ReportedUses::default())
            .await
            .map(drop)
    }

    pub async fn report(&self, node: usize, report: InstanceReport) {
        self.report_as(&self.test.admin, node, report).await.expect("the report is stored");
    }

    pub async fn goodbye(&self, ctx: &RequestContext, node: usize, id: &str) {
        self.app(node).fleet.remove(ctx, &environment("default"), &name(id), None).await.expect("permitted");
    }

    pub fn instances(&self, node: usize) -> Vec<KnownInstance> {
        self.table(node).instances(&self.test.node.state(), &environment("default"))
    }

    /// The only instance.
    pub fn instance(&self, node: usize) -> KnownInstance {
        let [only] = self.instances(node).try_into().expect("one instance");
        only
    }

    pub async fn list(&self, ctx: &RequestContext, within: &str, filter: &InstanceFilter) -> InstanceList {
        let id = environment(within);
        let page = PageRequest { size: 100, after: None, at: None };
        self.app(A).fleet.list(ctx, &id, filter, page, Freshness::STALE).await.expect("permitted")
    }

    /// Writes a new version of a config, and returns its revision.
    pub async fn put(&self, within: &str, text: &str) -> Revision {
        let state = self.test.node.state();
        let id = environment(within).config(&key(text));
        let request = PutConfig {
            expected: if state.stack(&id).exists() { Precondition::Present } else { Precondition::Absent },
            id,
            content: Content::from_compact(&state.revision().to_string()).expect("small"),
            mode: Some(domain::LayerMode::Replace),
            binding: BindingChange::Keep,
            message: Message::default(),
        };
        self.test
            .application
            .configs
            .put(&self.test.admin, request)
            .await
            .and_then(WriteOutcome::changed)
            .expect("accepted")
            .revision
    }

    /// A caller that may report, and read the environment and the configs with this prefix.
    pub async fn caller(&self, prefix: Option<&str>) -> RequestContext {
        let request = CreateApiKey {
            project: environment("default").project,
            name: KeyLabel::parse("agent").expect("a label"),
            permissions: [Permission::InstanceReport, Permission::DocumentRead, Permission::EnvironmentRead]
                .into(),
            environments: None,
            key_prefixes: prefix.map(|prefix| [prefix.to_owned()].into()),
            expires_at: None,
            networks: None,
        };
        let created =
            self.test.application.access.create(&self.test.admin, request).await.expect("permitted");
        RequestContext::new(Actor::ApiKey(created.item.key.key), self.test.admin.request_id.clone())
    }
}
