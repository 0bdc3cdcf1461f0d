//! The identity of the data folder. Written on the first start, and checked on all later ones.
//!
//! A node must never restart under its old id with an empty log, because it could vote twice in one term. So a new
//! folder starts as *fresh*, and its node does not participate. The folder becomes *ready* when all declared members
//! respond and none reports an existing cluster, or when a leader asks the node to join. If an existing member has a
//! fresh folder, its disk was lost and replaced; the node reports the loss and stops.
//!
//! A folder with a restored backup starts as *restored*. The other members must be new. The restored node becomes ready
//! only after all of them are ready, and then copies its state to them.

use crate::type_config::NodeId;
use domain::ClusterId;
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

const FILE: &str = "identity.json";
const LOCK: &str = "lock";
/// The files that mark a data folder as not empty. An interrupted restore leaves none of these files.
const DATA: [&str; 4] = [FILE, "log", "snapshots/current.snap", "state.redb"];

/// The phase of a data folder.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// New: does not participate yet.
    Fresh,
    /// Has the state of a backup, and does not participate yet. The other members must be fresh.
    Restored,
    /// Participates in the cluster.
    Ready,
}

/// The content of the identity file.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct IdentityRecord {
    format: u32,
    cluster_id: ClusterId,
    node_id: NodeId,
    phase: Phase,
    /// Whether the node joins an existing cluster; used only if the node's id is not in the settings.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    joins: bool,
}

/// The format of the data folder; a folder with a newer format is refused.
const FORMAT: u32 = 1;

/// A data folder that is locked by this process and belongs to this node.
#[derive(Debug)]
pub struct DataFolder {
    dir: PathBuf,
    record: IdentityRecord,
    lock: Arc<File>,
}

/// The reason why a data folder cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DataFolderError {
    /// Another process uses the folder.
    #[error("the data folder {0} is in use by another process")]
    InUse(PathBuf),
    /// The folder belongs to another node.
    #[error(
        "the data folder {dir} belongs to node {found_node} of cluster {found_cluster}, \
         not to node {node} of cluster {cluster}"
    )]
    Foreign {
        dir: PathBuf,
        /// The cluster that owns the folder.
        found_cluster: ClusterId,
        /// The node that owns the folder.
        found_node: NodeId,
        /// The expected cluster.
        cluster: ClusterId,
        /// The expected node.
        node: NodeId,
    },
    /// A newer release wrote the folder.
    #[error("the data folder {dir} has format {found}, but this release reads format {FORMAT}")]
    Newer {
        dir: PathBuf,
        /// The format of the folder.
        found: u32,
    },
    /// A backup can only be restored into a new folder.
    #[error("the data folder {0} is not empty: a restore needs a new folder")]
    NotEmpty(PathBuf),
    /// The folder cannot be read or written.
    #[error("the data folder {dir} cannot be used")]
    Io {
        dir: PathBuf,
        #[source]
        cause: io::Error,
    },
}

impl DataFolder {
    /// Locks the folder for this process; creates it if it does not exist.
    pub fn claim(dir: &Path, cluster: &ClusterId, node: NodeId) -> Result<Self, DataFolderError> {
        let io = |cause| DataFolderError::Io { dir: dir.to_owned(), cause };
        let lock = lock(dir)?;

        let record = match std::fs::read(dir.join(FILE)) {
            Ok(bytes) => serde_json::from_slice(&bytes).map_err(|cause| io(cause.into()))?,
            Err(cause) if cause.kind() == io::ErrorKind::NotFound => {
                let record = IdentityRecord {
                    format: FORMAT,
                    cluster_id: cluster.clone(),
                    node_id: node,
                    phase: Phase::Fresh,
                    joins: false,
                };
                write(dir, &record).map_err(io)?;
                record
            }
            Err(cause) => return Err(io(cause)),
        };

        if record.format > FORMAT {
            return Err(DataFolderError::Newer { dir: dir.to_owned(), found: record.format });
        }
        if record.cluster_id != *cluster || record.node_id != node {
            return Err(DataFolderError::Foreign {
                dir: dir.to_owned(),
                found_cluster: record.cluster_id,
                found_node: record.node_id,
                cluster: cluster.clone(),
                node,
            });
        }

        Ok(Self { dir: dir.to_owned(), record, lock: Arc::new(lock) })
    }

    /// Locks an empty folder for the state of a backup. The folder belongs to the node only after [`Self::save`].
    pub fn claim_empty(dir: &Path, cluster: &ClusterId, node: NodeId) -> Result<Self, DataFolderError> {
        let lock = lock(dir)?;
        if DATA.iter().any(|name| dir.join(name).exists()) {
            return Err(DataFolderError::NotEmpty(dir.to_owned()));
        }
        let record = IdentityRecord {
            format: FORMAT,
            cluster_id: cluster.clone(),
            node_id: node,
            phase: Phase::Restored,
            joins: false,
        };
        Ok(Self { dir: dir.to_owned(), record, lock: Arc::new(lock) })
    }

    /// Writes the identity file, durably.
    pub fn save(&self) -> io::Result<()> {
        write(&self.dir, &self.record)
    }

    /// The lock file. The folder stays locked while any clone of this handle exists.
    pub fn claim_file(&self) -> Arc<File> {
        self.lock.clone()
    }

    pub fn phase(&self) -> Phase {
        self.record.phase
    }

    /// Whether the node joins an existing cluster and never forms one; see [`Self::make_joining`].
    pub fn joins(&self) -> bool {
        self.record.joins
    }

    /// Durably records that the node joins an existing cluster.
    pub fn make_joining(&mut self) -> io::Result<()> {
        self.replace(IdentityRecord { joins: true, ..self.record.clone() })
    }

    /// Marks the folder as ready, durably.
    pub fn make_ready(&mut self) -> io::Result<()> {
        self.replace(IdentityRecord { phase: Phase::Ready, ..self.record.clone() })
    }

    fn replace(&mut self, record: IdentityRecord) -> io::Result<()> {
        write(&self.dir, &record)?;
        self.record = record;
        Ok(())
    }
}

fn lock(dir: &Path) -> Result<File, DataFolderError> {
    let io = |cause| DataFolderError::Io { dir: dir.to_owned(), cause };
    std::fs::create_dir_all(dir).map_err(io)?;
    let lock = File::options().create(true).truncate(false).write(true).open(dir.join(LOCK)).map_err(io)?;
    if lock.try_lock().is_err() {
        return Err(DataFolderError::InUse(dir.to_owned()));
    }
    Ok(lock)
}

/// The node id in a data folder; `None` if the folder is new. Fails if its identity cannot be read.
pub fn stored_node_id(dir: &Path) -> io::Result<Option<u64>> {
    match std::fs::read(dir.join(FILE)) {
        Ok(bytes) => Ok(Some(serde_json::from_slice::<IdentityRecord>(&bytes)?.node_id)),
        Err(cause) if cause.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(cause) => Err(cause),
    }
}

/// Writes the record atomically: a crash leaves either the old or the new record.
fn write(dir: &Path, record: &IdentityRecord) -> io::Result<()> {
    operating_system::files::replace(&dir.join(FILE), 0o666, |file| {
        serde_json::to_writer_pretty(&mut *file, record)?;
        file.write_all(b"\n")
    })?;

    // The rename survives a power failure only once the folder is synced too.
    File::open(dir)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cluster(name: &str) -> ClusterId {
        ClusterId::parse(name).expect("a valid name")
    }

    #[test]
    fn an_interrupted_restore_can_be_repeated() {
        let dir = tempfile::tempdir().expect("a folder");
        let claim = || DataFolder::claim_empty(dir.path(), &cluster("a"), 7);
        std::fs::create_dir(dir.path().join("snapshots")).expect("a folder can be created");
        std::fs::write(dir.path().join("snapshots/building.tmp"), "half").expect("written");
        claim().expect("nothing was restored yet");
        std::fs::write(dir.path().join("snapshots/current.snap"), "whole").expect("written");
        assert!(matches!(claim(), Err(DataFolderError::NotEmpty(_))));
    }

    #[test]
    fn a_folder_belongs_to_one_node_of_one_cluster() {
        let dir = tempfile::tempdir().expect("a folder");
        let mut own = DataFolder::claim(dir.path(), &cluster("a"), 7).expect("a new folder");
        assert_eq!(own.phase(), Phase::Fresh);
        assert!(matches!(DataFolder::claim(dir.path(), &cluster("a"), 7), Err(DataFolderError::InUse(_))));
        own.make_ready().expect("written");
        assert_eq!(stored_node_id(dir.path()).expect("readable"), Some(7));
        drop(own);
        assert_eq!(
            DataFolder::claim(dir.path(), &cluster("a"), 7).expect("its own folder").phase(),
            Phase::Ready
        );
        assert!(matches!(
            DataFolder::claim(dir.path(), &cluster("b"), 7),
            Err(DataFolderError::Foreign { .. })
        ));
        assert!(matches!(
            DataFolder::claim(dir.path(), &cluster("a"), 8),
            Err(DataFolderError::Foreign { .. })
        ));
    }
}
