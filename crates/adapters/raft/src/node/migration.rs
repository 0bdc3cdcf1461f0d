//! The migration of a state that the first release wrote. See [`domain::ApplyRules`].

use super::timing::RETRY_PAUSE;
use super::{NodeState, RaftNode};
use crate::codec::command::encode_command;
use crate::network::CONNECT_TIMEOUT;
use crate::type_config::Payload;
use bytes::Bytes;
use domain::{Actor, Command, Proposal, Provenance, RequestId};
use std::io;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The interval between checks of the state and the leadership.
const INTERVAL: Duration = Duration::from_millis(50);

impl RaftNode {
    /// Fails if this node has the data of the first release and another member still runs that release. Call this before
    /// changing anything that the members share, such as the identity database.
    pub async fn refuse_first_release(&self) -> io::Result<()> {
        if !self.shared.needs_migration() {
            return Ok(());
        }
        self.shared
            .peers
            .refuse_first_release(Instant::now() + CONNECT_TIMEOUT)
            .await
            .map_err(io::Error::other)
    }
}

impl NodeState {
    /// Proposes the migration while this node is the leader and the state needs it. The state must have its cluster id:
    /// an empty state does not show which release wrote the log.
    pub(super) async fn migrate(&self) -> io::Result<()> {
        while self.needs_migration() {
            if self.raft.is_leader() {
                match self.raft.client_write(self.migration()?).await {
                    Ok(_) => tracing::info!(
                        "state of the first release migrated: its projects keep an unlimited history"
                    ),
                    Err(error) => tracing::info!(%error, "migration not committed yet: retrying"),
                }
            }
            sleep(INTERVAL).await;
        }
        Ok(())
    }

    /// Waits until new commands get the current rules. Returns `false` if that is not the case by `deadline`.
    pub(super) async fn is_migrated_by(&self, deadline: Instant) -> bool {
        while self.needs_migration() && Instant::now() < deadline {
            sleep(RETRY_PAUSE).await;
        }
        !self.needs_migration()
    }

    fn needs_migration(&self) -> bool {
        self.store.published().state.needs_migration()
    }

    fn migration(&self) -> io::Result<Payload> {
        let command = Proposal {
            command: Command::Migrate,
            actor: Actor::System,
            request_id: RequestId::parse("migration").map_err(io::Error::other)?,
            at: self.clock.now(),
            idempotency: None,
            user_rights: None,
            provenance: Provenance::default(),
        };
        Ok(Payload::from(Bytes::from(encode_command(&command)?)))
    }
}
