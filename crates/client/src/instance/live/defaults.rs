//! The reads of a [`Guardian`] that have a default for a missing config.

use super::values::BoundType;
use super::{Guardian, LiveConfig};
use crate::error::Error;
use serde::de::DeserializeOwned;
use std::convert::Infallible;
use std::fmt::Display;
use std::sync::Arc;

impl Guardian {
    /// As [`Self::bind`], with a value that serves while the config does not exist, also after its deletion. An invalid
    /// config, an unreadable secret and a key outside the selection still fail.
    pub async fn bind_or<T: DeserializeOwned + Send + Sync + 'static>(
        &self,
        key: &str,
        default: T,
    ) -> Result<LiveConfig<T>, Error> {
        self.bind_checked_or(key, |_| Ok::<_, Infallible>(()), default).await
    }

    /// As [`Self::bind_or`], with a check of each value other than the default. The check must not block.
    pub async fn bind_checked_or<T: DeserializeOwned + Send + Sync + 'static, E: Display>(
        &self,
        key: &str,
        check: impl Fn(&T) -> Result<(), E> + Send + Sync + 'static,
        default: T,
    ) -> Result<LiveConfig<T>, Error> {
        self.bind_type(BoundType::new(key, check).or(Arc::new(default))).await
    }

    /// As [`Self::at_start`], with a default as in [`Self::bind_or`].
    pub async fn at_start_or<T: DeserializeOwned + Send + Sync + 'static>(
        &self,
        key: &str,
        default: T,
    ) -> Result<T, Error> {
        self.at_start_checked_or(key, |_| Ok::<_, Infallible>(()), default).await
    }

    /// As [`Self::at_start_or`], with a check of each value other than the default. The check must not block.
    pub async fn at_start_checked_or<T: DeserializeOwned + Send + Sync + 'static, E: Display>(
        &self,
        key: &str,
        check: impl Fn(&T) -> Result<(), E> + Send + Sync + 'static,
        default: T,
    ) -> Result<T, Error> {
        // Later values are never delivered, so a placeholder is enough, and `T` need not be `Clone`.
        let bound = BoundType::new(key, check).or(Arc::new(()));
        Ok(self.read_type(bound).await?.unwrap_or(default))
    }
}

#[cfg(test)]
mod tests {
    use crate::{Error, FakeGuardian};

    #[tokio::test]
    async fn a_default_serves_only_for_a_missing_config() -> Result<(), Error> {
        let fake = FakeGuardian::new([("invalid", 256)])?;
        let guardian = fake.guardian();
        assert!(guardian.bind_or("invalid", 7_u8).await.is_err());
        assert!(guardian.at_start_or("invalid", 7_u8).await.is_err());

        let config = guardian.bind_or("a", 7_u8).await?;
        assert_eq!((*config.get(), guardian.at_start_or("b", 8_u8).await?), (7, 8));
        assert!(fake.set("a", 256).await.is_err());
        assert!(fake.set("b", 256).await.is_err());

        fake.set("a", 1).await?;
        fake.set("b", 2).await?;
        assert_eq!((*config.get(), guardian.at_start_or("b", 8_u8).await?), (1, 2));
        Ok(())
    }
}
