//! Opens secret values for the drop-in endpoints. Their clients are applications, which would use ciphertext as a
//! value, so every document leaves a reading as plaintext or not at all.

use super::{KeySelection, ProjectReading};
use crate::error::Error;
use crate::layers::ResolvedConfig;
use crate::request::yield_now;
use domain::ConfigKey;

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

    /// As [`Self::documents`], but a config that cannot be revealed fails alone.
    pub async fn flags(
        &self,
        selection: &KeySelection,
    ) -> Result<Vec<Result<FlagConfig, RefusedFlag>>, Error> {
        let mut flags = Vec::with_capacity(selection.keys().len());
        for mut found in self.sealed_documents(selection).await? {
            let revealed = self.reveal(&mut found).await;
            if !matches!(revealed, Ok(false)) {
                yield_now().await;
            }
            flags.push(match revealed {
                Ok(is_secret) => Ok(FlagConfig { found, is_secret }),
                Err(error @ (Error::Forbidden(_) | Error::Secret(_))) => Err(RefusedFlag {
                    key: found.config.id.key,
                    reason: format!("the config has secret values: {error}"),
                }),
                Err(error) => return Err(error),
            });
        }
        Ok(flags)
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
