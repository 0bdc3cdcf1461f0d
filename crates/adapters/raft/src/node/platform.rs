//! The platform of a node: log, state file and network, either real or simulated.

use crate::log_store::{LogOpenError, LogStore, LogStoreConfig};
use crate::network::{Sockets, Tcp};
use crate::space::{Disk, FileSystems};
use crate::store::{DiskEngine, Engine};
use crate::type_config::TypeConfig;
use openraft::storage::RaftLogStorage;
use std::io;
use std::path::Path;
use std::sync::Arc;

/// Opens the storage of a node and connects the node to its peers. Other files (identity, snapshots) are in the data
/// folder on any platform.
pub trait Platform: Send + Sync {
    type Log: RaftLogStorage<TypeConfig>;

    /// Opens or creates a log.
    fn open_log(&self, config: LogStoreConfig) -> Result<Self::Log, LogOpenError>;

    /// Opens or creates the state in a data folder, with a cache of at most this size, in bytes.
    fn open_engine(&self, data_dir: &Path, cache_bytes: usize) -> io::Result<Arc<dyn Engine>>;

    /// The network between nodes.
    fn sockets(&self) -> Arc<dyn Sockets>;

    /// The disk to measure; `None` if its size is unlimited.
    fn disk(&self) -> Option<Arc<dyn Disk>> {
        None
    }
}

/// The real platform: this machine's disk and TCP.
#[derive(Clone, Copy, Debug, Default)]
pub struct Machine;

impl Platform for Machine {
    type Log = LogStore;

    fn open_log(&self, config: LogStoreConfig) -> Result<LogStore, LogOpenError> {
        LogStore::open(config)
    }

    fn open_engine(&self, data_dir: &Path, cache_bytes: usize) -> io::Result<Arc<dyn Engine>> {
        Ok(Arc::new(DiskEngine::open_for_node(data_dir, cache_bytes)?))
    }

    fn sockets(&self) -> Arc<dyn Sockets> {
        Arc::new(Tcp)
    }

    fn disk(&self) -> Option<Arc<dyn Disk>> {
        Some(Arc::new(FileSystems))
    }
}
