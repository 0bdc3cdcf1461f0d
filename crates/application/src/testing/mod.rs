//! Fakes of all ports, an application built on the fakes, and the conformance tests that fakes and real adapters must
//! both pass. Only for tests; production code does not use this module.

mod archive;
mod clock;
pub mod conformance;
mod endpoints;
pub mod identity;
#[cfg(feature = "testing")]
pub mod identity_conformance;
mod ids;
mod keyring;
mod keys;
mod node;
mod passes;
mod schemas;
mod signal;

pub use archive::MemoryArchive;
pub use clock::FixedClock;
pub use endpoints::FakeEndpoints;
pub use ids::SeededIds;
pub use keyring::FakeKeyring;
pub use keys::PlainKeys;
pub use node::{InjectedFault, SingleNode};
pub use passes::PlainPasses;
pub use schemas::FakeSchemas;
pub use signal::Bell;

use crate::identity::Identity;
use crate::node_ports::Ports;
use crate::ports::{Clock, KeyMint, SchemaEngine};
use crate::request::{Env, RequestContext};
use crate::services::{Application, OptionalPorts};
use domain::{
    Actor, ApiKeyId, ClusterBootstrap, ClusterId, Command, FORMAT_VERSION_MAX, KeyLabel, KeyRef, NewApiKey,
    Permission, Proposal, RequestId,
};
use std::sync::Arc;

/// The time at which every test starts: 2026-01-01T00:00:00Z, in milliseconds.
pub const EPOCH_MS: i64 = 1_767_225_600_000;

/// An application on fakes, with a bootstrapped cluster and its administrator key.
#[derive(Debug)]
pub struct TestApplication {
    /// The use cases.
    pub application: Application,
    /// The ports of the use cases, to build further services on.
    pub ports: Ports,
    pub optional: OptionalPorts,
    /// The node with the replicated state.
    pub node: Arc<SingleNode>,
    /// The clock, which only the test advances.
    pub clock: Arc<FixedClock>,
    /// The secret of the administrator key, which has all permissions.
    pub admin_secret: String,
    /// The context of a request with that key.
    pub admin: RequestContext,
}

impl TestApplication {
    /// New services on the same state, with these identity services.
    pub fn with_identity(&self, identity: Box<Identity>) -> Application {
        Application::new(&self.ports, OptionalPorts { identity: Some(identity), ..self.optional.clone() })
    }
}

/// An application on [`FakeSchemas`].
pub fn application() -> TestApplication {
    application_with(Arc::new(FakeSchemas))
}

/// An application that uses the given schema engine, and fakes for all other ports.
pub fn application_with(schemas: Arc<dyn SchemaEngine>) -> TestApplication {
    application_at(EPOCH_MS, schemas)
}

/// As [`application_with`], for a cluster that is created at this time.
pub fn application_at(at_ms: i64, schemas: Arc<dyn SchemaEngine>) -> TestApplication {
    let node = Arc::new(SingleNode::new());
    let clock = Arc::new(FixedClock::new(at_ms));
    let keys = Arc::new(PlainKeys::default());
    let (admin_secret, key) = bootstrap(&node, &*clock, &*keys);
    let ports = Ports {
        consensus: node.clone(),
        state: node.clone(),
        schemas,
        keys,
        cluster: node.clone(),
        membership: node.clone(),
        backups: node.clone(),
        env: Env { clock: clock.clone(), ids: Arc::new(SeededIds::new(1)) },
    };
    let optional =
        OptionalPorts { keyring: Some(Arc::new(FakeKeyring::default())), ..OptionalPorts::default() };
    let application = Application::new(&ports, optional.clone());
    let admin = RequestContext::new(Actor::ApiKey(key), request_id("req-admin"));
    TestApplication { application, ports, optional, node, clock, admin_secret, admin }
}

fn bootstrap(node: &SingleNode, clock: &dyn Clock, keys: &dyn KeyMint) -> (String, KeyRef) {
    let minted = keys.mint();
    let id = ApiKeyId::parse("ak-admin").expect("the constant is an id");
    let admin_key = NewApiKey {
        id: id.clone(),
        name: KeyLabel::parse("admin").expect("the constant is a label"),
        hash: minted.hash,
        prefix: minted.prefix,
        permissions: Permission::ALL.iter().copied().collect(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    };

    let cluster_id = ClusterId::parse("test").expect("the constant is an id");
    node.apply(&Proposal {
        command: Command::Bootstrap(ClusterBootstrap {
            cluster_id,
            admin_key,
            active_version: FORMAT_VERSION_MAX,
        }),
        actor: Actor::System,
        request_id: request_id("req-bootstrap"),
        at: clock.now(),
        idempotency: None,
        user_rights: None,
        provenance: domain::Provenance::default(),
    });
    (minted.secret, KeyRef { project: None, id })
}

fn request_id(text: &str) -> RequestId {
    RequestId::parse(text).expect("the constant is a request id")
}
