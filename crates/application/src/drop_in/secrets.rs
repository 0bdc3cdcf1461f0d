//! Opens secret values for the drop-in endpoints. Their clients are applications, which would use ciphertext as a
//! value, so every document leaves a reading as plaintext or not at all.

use super::{KeySelection, ProjectReading};
use crate::error::Error;
use crate::layers::ResolvedConfig;
use crate::request::yield_now;
use crate::secrets::reduce_killed_flag;
use domain::{ConfigKey, Content};

/// A config to evaluate as a flag.
#[derive(Debug)]
pub struct FlagConfig {
    pub found: ResolvedConfig,
    /// Whether the document has revealed secret values. It must then reach no cache and no digest.
    pub is_secret: bool,
}

/// A flag whose secret values cannot be revealed to the caller.
#[derive(Debug)]
pub struct RefusedFlag {
    pub key: ConfigKey,
    pub reason: String,
}

impl ProjectReading<'_> {
    /// The configs of a selection of this reading, with their effective documents. Fails if one cannot be revealed,
    /// because a client would take a config that is left out for a deleted one.
    pub async fn documents(&self, selection: &KeySelection) -> Result<Vec<ResolvedConfig>, Error> {
        let mut configs = self.sealed_documents(selection).await?;
        for config in &mut configs {
            if self.reveal(config).await? {
                yield_now().await;
            }
        }
        Ok(configs)
    }

    /// The configs of a selection of this reading, to evaluate as flags. They are the same for every caller: a killed flag
    /// comes without the secrets that it does not need, and all other secrets stay sealed.
    pub async fn sealed_flags(&self, selection: &KeySelection) -> Result<Vec<ResolvedConfig>, Error> {
        let mut configs = self.sealed_documents(selection).await?;
        for found in &mut configs {
            if found.config.content.as_ref().is_some_and(Content::has_secrets) {
                reduce_killed_flag(self.ctx, &mut found.config).await?;
                yield_now().await;
            }
        }
        Ok(configs)
    }

    /// Reveals a config of [`Self::sealed_flags`], also one of an earlier reading with the same version. If it cannot
    /// be revealed, it fails alone.
    pub async fn revealed_flag(
        &self,
        mut found: ResolvedConfig,
    ) -> Result<Result<FlagConfig, RefusedFlag>, Error> {
        let revealed = self.reveal(&mut found).await;
        yield_now().await;
        match revealed {
            Ok(is_secret) => Ok(Ok(FlagConfig { found, is_secret })),
            Err(error @ (Error::Forbidden(_) | Error::Secret(_))) => Ok(Err(RefusedFlag {
                key: found.config.id.key,
                reason: format!("the config has secret values: {error}"),
            })),
            Err(error) => Err(error),
        }
    }

    /// Replaces the ciphertext in a config with plaintext. Returns whether there was any.
    pub(super) async fn reveal(&self, resolved: &mut ResolvedConfig) -> Result<bool, Error> {
        let config = &mut resolved.config;
        let Some(sealed) = config.content.take_if(|content| content.has_secrets()) else { return Ok(false) };
        config.content =
            Some(Box::pin(self.secrets.revealed(self.ctx, &self.view, &config.id, &sealed)).await?);
        Ok(true)
    }
}
