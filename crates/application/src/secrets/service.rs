//! The service that holds the keyring. Its methods open documents for checks; those in `reveal` open them for callers.

use super::opener::{Opener, effort, redacted};
use super::reveal_log::RevealLog;
use crate::commit::Committer;
use crate::debug::debug_by_name;
use crate::error::{Error, SecretError};
use crate::identity::Audit;
use crate::ports::{Clock, Freshness, KeyFault, Keyring, Validator, View, Violation};
use crate::replica::LocalReplica;
use crate::request::RequestContext;
use domain::{Command, ConfigId, Content, Digest, ProjectName, SeedCommand, State};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Maximum number of first seeds that a request proposes. A rotation of the root key can overtake one.
const SEED_ATTEMPTS_MAX: usize = 3;

/// Opens and reveals secret values.
pub struct SecretValues {
    /// `None` on a node without root keys.
    keyring: Option<Arc<dyn Keyring>>,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) reveals: RevealLog,
    pub(super) revealed: AtomicU64,
    pub(super) failed: AtomicU64,
}

debug_by_name!(SecretValues);

/// What a node has done since its start.
#[derive(Clone, Copy, Debug, Default)]
pub struct SecretCounts {
    /// Documents whose secrets were revealed.
    pub revealed: u64,
    /// Documents that an allowed caller did not get, because of a key or a base.
    pub failed: u64,
}

impl SecretValues {
    pub(crate) fn new(
        keyring: Option<Arc<dyn Keyring>>,
        clock: Arc<dyn Clock>,
        audit: Option<Audit>,
    ) -> Self {
        Self { keyring, clock, reveals: RevealLog::new(audit), revealed: 0.into(), failed: 0.into() }
    }

    pub fn counts(&self) -> SecretCounts {
        SecretCounts {
            revealed: self.revealed.load(Ordering::Relaxed),
            failed: self.failed.load(Ordering::Relaxed),
        }
    }

    pub(crate) async fn opener(&self, state: &Arc<State>, project: &ProjectName) -> Opener {
        Opener::new(self.keyring.as_ref(), state.clone(), project).await
    }

    /// Whether this node can open the secrets of the project.
    pub(crate) async fn has_key(&self, view: &View, project: &ProjectName) -> bool {
        self.opener(&view.state, project).await.cipher().is_ok()
    }

    /// The keyring, if it has a root key.
    pub(crate) fn usable_keyring(&self, state: &State) -> Result<&dyn Keyring, SecretError> {
        let keyring = self.keyring.as_deref().ok_or(KeyFault::NotConfigured);
        let usable = keyring.and_then(|keyring| keyring.dry_run_cipher().map(|_| keyring));
        usable.map_err(|fault| SecretError::of_key(fault, state))
    }

    /// Gives a project its first seed unless it has one. Returns a state with the seed.
    pub(crate) async fn ensure_seed(
        &self,
        system: &RequestContext,
        replica: &LocalReplica,
        committer: &Committer,
        project: &ProjectName,
    ) -> Result<Arc<State>, Error> {
        let mut attempts = 0;
        loop {
            // A stale state could name a root key that is retired.
            let state = replica.view(Freshness::LINEARIZABLE).await?.state;
            if state.seed(project).is_some() {
                return Ok(state);
            }
            if attempts == SEED_ATTEMPTS_MAX {
                return Err(Error::Contended);
            }
            attempts += 1;

            let others: Vec<_> = state.seeds().map(|other| &other.seed).collect();
            let created = self.usable_keyring(&state)?.create(project, &others).await;
            let seed = created.map_err(|fault| SecretError::of_key(fault, &state))?;
            committer
                .commit(system, Command::Seed(SeedCommand::Create { project: project.clone(), seed }))
                .await?;
        }
    }

    /// The digest of a request that has secrets, as the log may store it. A plain digest would let its readers test
    /// guesses. A retry gets the digest that is `stored` for its first attempt, even if an earlier seed made that.
    pub(crate) async fn keyed(
        &self,
        view: &View,
        project: &ProjectName,
        request: &Digest,
        stored: Option<Digest>,
    ) -> Result<Digest, Error> {
        let opener = self.opener(&view.state, project).await;
        let cipher = opener.cipher()?;
        Ok(stored.filter(|stored| cipher.has_keyed(request, stored)).unwrap_or_else(|| cipher.keyed(request)))
    }

    /// The violations of a document whose numbers are not limited, as anyone may see them who may read it.
    pub(crate) async fn stored_violations(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ConfigId,
        content: &Content,
        validator: &dyn Validator,
    ) -> Result<Vec<Violation>, Error> {
        let opened = self.opened(ctx, view, id, content).await?;
        Ok(redacted(&opened, validator.violations_allowing(&opened, &opened).await?))
    }

    /// As [`Opener::open`]. The result must not leave the node.
    pub(crate) async fn opened(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ConfigId,
        content: &Content,
    ) -> Result<Content, Error> {
        if !content.has_secrets() {
            return Ok(content.clone());
        }
        let id = id.clone();
        let content = content.clone();
        // Boxed, so that the futures of plain documents stay small.
        Box::pin(async move {
            let opener = self.opener(&view.state, &id.project).await;
            Ok(ctx.work(effort(&content), move || opener.open(&id, &content)).await??)
        })
        .await
    }
}
