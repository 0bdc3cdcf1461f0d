//! The ports that every node has.

use crate::debug::debug_by_name;
use crate::ports::{BackupSource, ClusterView, Consensus, KeyMint, Membership, SchemaEngine, StateReader};
use crate::request::Env;
use std::sync::Arc;

/// The interfaces (ports) through which the services access the outside world.
#[derive(Clone)]
pub struct Ports {
    /// Commits commands.
    pub consensus: Arc<dyn Consensus>,
    /// Reads state.
    pub state: Arc<dyn StateReader>,
    /// Compiles schemas and checks documents.
    pub schemas: Arc<dyn SchemaEngine>,
    /// Generates and parses secrets of API keys.
    pub keys: Arc<dyn KeyMint>,
    /// Reads the status of the cluster.
    pub cluster: Arc<dyn ClusterView>,
    /// Changes the membership.
    pub membership: Arc<dyn Membership>,
    /// Makes backups.
    pub backups: Arc<dyn BackupSource>,
    /// Clock and ids.
    pub env: Env,
}

debug_by_name!(Ports);
