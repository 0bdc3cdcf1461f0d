//! Secret values. A write is sealed before it is proposed, so everything stored, cached or compared is ciphertext. Only
//! two things open a document: a schema check, and a read that reveals.

pub(crate) mod error;
pub(crate) mod keys;
mod keys_job;
pub(crate) mod opener;
mod reveal;
mod reveal_log;
pub(crate) mod schemas;
pub(crate) mod seal;
mod values;

use crate::ports::{KeyFault, Keyring, View};
use crate::{Core, Error, RequestContext};
use domain::limits::SECRETS_FORMAT_VERSION;
use domain::{Actor, Command, Digest, ProjectName, SeedCommand, State, WrappedSeed};
use error::SecretError;
use opener::Opener;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

/// Use cases for secret values.
#[derive(Clone, Debug)]
pub struct SecretValues {
    pub(crate) core: Core,
}

/// What a node has done since its start.
#[derive(Clone, Copy, Debug, Default)]
pub struct SecretCounts {
    /// Documents whose secrets were revealed.
    pub revealed: u64,
    /// Documents that an allowed caller did not get, because of a key or a base.
    pub failed: u64,
}

/// What the services of a node share for secrets.
#[derive(Default)]
pub(crate) struct NodeSecrets {
    pub(crate) keyring: OnceLock<Arc<dyn Keyring>>,
    pub(crate) reveals: reveal_log::RevealLog,
    revealed: AtomicU64,
    failed: AtomicU64,
}

impl SecretValues {
    pub fn counts(&self) -> SecretCounts {
        let NodeSecrets { revealed, failed, .. } = &*self.core.secrets;
        SecretCounts { revealed: revealed.load(Ordering::Relaxed), failed: failed.load(Ordering::Relaxed) }
    }
}

impl Core {
    pub(crate) async fn opener(&self, state: &Arc<State>, project: &ProjectName) -> Opener {
        Opener::new(self.secrets.keyring.get(), state.clone(), project).await
    }

    /// Gives the project a seed if it has none. Returns whether the view lacks it, and is therefore outdated.
    async fn sow(&self, ctx: &RequestContext, view: &View, project: &ProjectName) -> Result<bool, Error> {
        if view.state.seed(project).is_some() {
            return Ok(false);
        }
        self.require_version(SECRETS_FORMAT_VERSION).await?;
        let refused = |fault| SecretError::of_key(fault, &view.state);
        let keyring = self.secrets.keyring.get().ok_or(KeyFault::NotConfigured).map_err(refused)?;
        keyring.trial().map_err(refused)?;
        if ctx.dry_run {
            return Ok(false);
        }
        let seed = if self.is_trial {
            WrappedSeed::default()
        } else {
            let others: Vec<_> = view.state.seeds().map(|other| &other.seed).collect();
            keyring.create(project, &others).await.map_err(refused)?
        };
        let system = RequestContext::new(Actor::System, ctx.request_id.clone());
        self.commit(&system, Command::Seed(SeedCommand::Create { project: project.clone(), seed })).await?;
        Ok(true)
    }

    /// The digest of a request that has secrets, as the log may store it. A plain digest would let its readers test
    /// guesses.
    pub(crate) async fn keyed(
        &self,
        view: &View,
        project: &ProjectName,
        request: &Digest,
    ) -> Result<Digest, Error> {
        Ok(self.opener(&view.state, project).await.cipher()?.keyed(request))
    }
}
