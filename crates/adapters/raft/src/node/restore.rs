//! Restores a backup into the data folder of the first member of a new cluster.

use super::NodeMember;
use super::config::declared;
use super::identity::DataFolder;
use super::start::{NodeError, SNAPSHOTS_FOLDER};
use crate::codec::proto;
use crate::state_machine::{BUILDING, CURRENT, replace};
use crate::store::backup::VerifiedBackup;
use crate::store::marker::Marker;
use crate::type_config::{LogId, NodeId, RaftMembership, StoredMembership};
use domain::{Restore, Revision};
use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;

/// The member whose data folder receives the backup.
#[derive(Clone, Debug)]
pub struct RestoredMember {
    pub id: NodeId,
    /// Its data folder, which must be new.
    pub data_dir: PathBuf,
    /// All initial members of the new cluster. The other members receive the state from the restored member.
    pub members: Vec<NodeMember>,
}

/// Writes the state of a backup into the data folder of a member of a new cluster. Returns the revision at which the
/// cluster continues. Blocks on disk I/O.
pub fn restore_member(
    backup: &VerifiedBackup,
    restore: &Restore,
    member: &RestoredMember,
) -> Result<Revision, NodeError> {
    if !member.members.iter().any(|initial| initial.id == member.id) {
        return Err(NodeError::NotMember(member.id));
    }
    let folder = DataFolder::claim_empty(&member.data_dir, &restore.cluster_id, member.id)?;

    let snapshots = member.data_dir.join(SNAPSHOTS_FOLDER);
    let restored = std::fs::create_dir_all(&snapshots).and_then(|()| {
        let building = snapshots.join(BUILDING);
        let revision = backup.write_restored(restore, &marker(&member.members)?, &building)?;
        // When the node starts, it installs the snapshot over its empty state. Mark the folder as restored before
        // moving the snapshot into place: if the restore is interrupted in between, the node then refuses to start.
        folder.save()?;
        replace(&building, &snapshots.join(CURRENT), &snapshots)?;
        Ok(revision)
    });

    restored.map_err(|cause| {
        // Cleanup is best effort: the original error is returned.
        let _ = std::fs::remove_dir_all(&snapshots);
        NodeError::io("the backup cannot be restored")(cause)
    })
}

/// The log position of the restored state in the new cluster. The state appears to have applied one artificial entry,
/// which contains the membership. The other members lack this entry, so the leader sends them the state as a snapshot.
fn marker(members: &[NodeMember]) -> io::Result<Marker> {
    let log_id: LogId = proto::LogId { term: 0, node_id: 0, index: 1 }.into();
    let voters: BTreeSet<NodeId> = members.iter().map(|member| member.id).collect();
    let membership = RaftMembership::new(vec![voters], declared(members));
    let membership = membership.map_err(|error| io::Error::other(error.to_string()))?;
    Ok(Marker { applied: Some(log_id), membership: StoredMembership::new(Some(log_id), membership).into() })
}
