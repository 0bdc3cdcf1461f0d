//! Proposes commands to the replicated log.

use super::change_result::ChangeResult;
use super::preview::ChangePreview;
use super::stopped::WatchedSchedule;
use crate::debug::debug_by_name;
use crate::error::{DocumentFault, Error};
use crate::ports::{Consensus, Consistency, Freshness};
use crate::replica::LocalReplica;
use crate::request::RequestContext;
use domain::limits::COMMAND_CONTENT_BYTES_MAX;
use domain::{Actor, Authority, Command, FORMAT_VERSION_MIN, Proposal, Receipt, Rejection};
use std::pin::Pin;
use std::sync::Arc;

/// A command with at least this many bytes is tested against the current state before it is proposed.
const LARGE_COMMAND_BYTES: usize = 4096;

/// Boxed, so that the futures of the many use cases that commit stay small, and quick to compile.
pub(crate) type CommitFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, Error>> + Send + 'a>>;

/// Commits commands as they are. A command that can become a change request goes through `write::Writer` instead.
#[derive(Clone)]
pub(crate) struct Committer {
    replica: LocalReplica,
    consensus: Arc<dyn Consensus>,
}

debug_by_name!(Committer);

impl Committer {
    pub(crate) fn new(replica: LocalReplica, consensus: Arc<dyn Consensus>) -> Self {
        Self { replica, consensus }
    }

    /// Commits a command. In a dry run, only evaluates it. A rejection becomes an error.
    pub(crate) fn commit<'a>(
        &'a self,
        ctx: &'a RequestContext,
        command: Command,
    ) -> CommitFuture<'a, ChangeResult<Receipt>> {
        Box::pin(async move {
            ctx.check_network_of_command(&command)?;
            let bytes = checked_size(&command)?;
            let proposal = self.proposal(ctx, command).await?;
            if !ctx.dry_run {
                return self.append(ctx, proposal, bytes).await;
            }

            let preview =
                Box::pin(ChangePreview::new(&self.replica, ctx, &Arc::new(proposal), Authority::Own)).await?;
            preview.before.state.require_unlocked(preview.events()).map_err(Error::Rejected)?;
            Ok(preview.into_result())
        })
    }

    /// The proposal of a command. Fails unless every member can decode it.
    pub(crate) async fn proposal(
        &self,
        ctx: &RequestContext,
        command: Command,
    ) -> Result<Proposal<Command>, Error> {
        self.require_version(command.properties().format_version).await?;

        // Overriding a suspension is a platform operation, like resuming.
        if ctx.is_outside_admin_networks
            && command.overrides_suspension()
            && let Some(project) = command.properties().project
        {
            let view = self.replica.view(Freshness::LINEARIZABLE).await?;
            ctx.check_network_of_override(&view.state, project, self.replica.now())?;
        }

        Ok(self.replica.env.proposal(ctx, command))
    }

    /// Fails unless the format version is active. If a stale view shows the version as active, no linearizable read is
    /// needed, because activation is permanent.
    pub(crate) async fn require_version(&self, needed: u32) -> Result<(), Error> {
        let mut active = FORMAT_VERSION_MIN;
        for freshness in [Freshness::STALE, Freshness::LINEARIZABLE] {
            if needed <= active {
                break;
            }
            active = self.replica.view(freshness).await?.state.header().active_version;
        }
        if needed <= active { Ok(()) } else { Err(Error::VersionNotActive { needed, active }) }
    }

    /// Appends a proposal with `bytes` of documents to the log, and waits for its outcome.
    ///
    /// Proposes once. After [`Error::OutcomeUnknown`] the command may still be committed, so the caller must not take
    /// that error for a refusal.
    pub(crate) async fn append(
        &self,
        ctx: &RequestContext,
        mut proposal: Proposal<Command>,
        bytes: usize,
    ) -> Result<ChangeResult<Receipt>, Error> {
        // The log would keep the plaintext of a refused unseal.
        let unseals = proposal.command.writes_mut().iter().any(|write| !write.sealing.unsealed.is_empty());
        let proposal = Arc::new(proposal);
        if (unseals || is_large(&proposal, bytes))
            && let Some(rejection) = self.refused(ctx, &proposal).await?
        {
            return Err(self.replica.refusal(ctx, rejection).await);
        }

        // Only a comparison with the state before the command shows which scheduled requests it stops.
        let watched = match self.replica.view(Freshness::STALE).await {
            Ok(view) => Some(WatchedSchedule::before(ctx, &view.state, &proposal.command)),
            Err(_) => None,
        };

        let outcome = self.consensus.propose(Arc::unwrap_or_clone(proposal)).await?;
        let mut changed = ChangeResult::of(&self.replica, ctx, outcome).await?;

        // The change is made, so a node that lags must not fail it.
        if let Some(watched) = watched.filter(|watched| !watched.is_empty())
            && let Ok(after) = Box::pin(changed.state_after(&self.replica)).await
        {
            changed.warnings = watched.warnings(ctx, &after, self.replica.now());
        }
        Ok(changed)
    }

    /// Why the current state would reject a command; `None` if it would accept the command. This check keeps rejected
    /// documents out of the replicated log. If a stale view rejects the command, a linearizable view must confirm the
    /// rejection.
    async fn refused(
        &self,
        ctx: &RequestContext,
        proposal: &Arc<Proposal<Command>>,
    ) -> Result<Option<Rejection>, Error> {
        for freshness in [Freshness::STALE, Freshness::LINEARIZABLE] {
            let view = self.replica.view(freshness).await?;
            let bytes = proposal.command.properties().operations_bytes();
            let proposal = proposal.clone();
            let Err(rejection) = ctx.work(bytes, move || view.state.would_accept(&proposal)).await? else {
                return Ok(None);
            };
            if freshness.consistency == Consistency::Linearizable {
                return Ok(Some(rejection));
            }
        }
        Ok(None)
    }
}

/// Whether a proposal with `bytes` of documents is large. Lists, such as the keys of a policy, can also make it so.
fn is_large(proposal: &Proposal<Command>, bytes: usize) -> bool {
    let command = &proposal.command;
    if bytes + command.properties().operations_bytes() >= LARGE_COMMAND_BYTES {
        return true;
    }
    if proposal.actor == Actor::System || command.writes_documents() {
        return false;
    }

    // The encoding stops as soon as the buffer is full.
    let mut buffer = [0_u8; LARGE_COMMAND_BYTES];
    serde_json::to_writer(buffer.as_mut_slice(), command).is_err_and(|error| error.is_io())
}

/// The size of the documents in a command, in bytes. Fails if one entry of the log cannot hold them.
pub(crate) fn checked_size(command: &Command) -> Result<usize, DocumentFault> {
    let bytes = command.properties().content_bytes();
    if bytes > COMMAND_CONTENT_BYTES_MAX {
        return Err(DocumentFault::TooLarge {
            field: "transaction",
            bytes,
            bytes_max: COMMAND_CONTENT_BYTES_MAX,
        });
    }
    Ok(bytes)
}

/// Adds the digests of the documents to a large command. Otherwise every test of the command would compute them again,
/// and so would every node when it applies the command, which delays all later commands.
pub(crate) async fn with_digests(ctx: &RequestContext, mut command: Command) -> Result<Command, Error> {
    let bytes = command.properties().content_bytes();
    if bytes < LARGE_COMMAND_BYTES || command.writes_mut().iter().all(|write| write.digest.is_some()) {
        return Ok(command);
    }
    let digested = move || {
        for write in command.writes_mut() {
            write.digest = Some(write.content.digest());
        }
        command
    };
    ctx.work(bytes, digested).await
}
