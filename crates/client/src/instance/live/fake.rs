//! A [`Guardian`] for the tests of an application.

use super::Guardian;
use super::document::LiveDocument;
use super::running::RunningConfigs;
use super::values::DocumentSet;
use crate::{Error, InstanceOptions, InstanceSignals, Selection};
use guardian_api::Document;
use serde::Serialize;
use std::collections::BTreeMap;

/// Gives documents to a [`Guardian`] that has no server, no cache and no reports.
#[derive(Clone, Debug)]
pub struct FakeGuardian(Guardian);

impl FakeGuardian {
    /// A fake with these documents, by key. An object with `state` and `variants` is a flag. Fails if a document
    /// cannot be written as JSON.
    pub fn new(
        documents: impl IntoIterator<Item = (impl Into<String>, impl Serialize)>,
    ) -> Result<Self, Error> {
        let documents = documents.into_iter().map(|(key, value)| entry(key.into(), &value));
        let first = DocumentSet { revision: 1, documents: documents.collect::<Result<_, _>>()? };
        let options = InstanceOptions::new("fake");
        let signals = InstanceSignals::new(options.clone());
        Ok(Self(Guardian::new(RunningConfigs::new(options, Selection::all(), first), signals)))
    }

    /// The client for the code under test.
    pub fn guardian(&self) -> Guardian {
        self.0.clone()
    }

    /// Changes a document, and returns after the callbacks. If the application refuses it, the error has the reason,
    /// and the document is forgotten.
    pub async fn set(&self, key: &str, document: impl Serialize) -> Result<(), Error> {
        let mut running = self.0.core.running.lock().await;
        let mut stable = running.accepted.clone();
        stable.revision += 1;
        stable.documents.extend([entry(key.to_owned(), &document)?]);
        running.check_for_start(key, stable.documents.get(key)).map_err(Error::Invalid)?;
        running.take_stable(stable, &BTreeMap::new()).await;
        #[cfg(feature = "flags")]
        self.0.core.flags.publish(&running);
        running.refused.pop_first().map_or(Ok(()), |(_, reason)| Err(Error::Invalid(reason)))
    }
}

fn entry(key: String, value: &impl Serialize) -> Result<(String, LiveDocument), Error> {
    match Document::from_value(value) {
        Ok(document) => Ok((key, LiveDocument::by_shape(document))),
        Err(source) => Err(Error::Document { key, source }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use parking_lot::Mutex;
    use std::sync::Arc;

    #[tokio::test]
    async fn a_snapshot_keeps_its_values_and_knows_its_bindings() -> Result<(), Error> {
        let fake = FakeGuardian::new([("a", 1)])?;
        let config = fake.guardian().bind::<u8>("a").await?;
        let snapshot = fake.guardian().snapshot();
        fake.set("a", 2).await?;
        assert_eq!((snapshot.get(&config), *config.get()), (Some(&1), 2));
        assert_eq!(snapshot.get(&fake.guardian().bind::<u8>("a").await?), None);
        assert_eq!(snapshot.get(&FakeGuardian::new([("a", 3)])?.guardian().bind::<u8>("a").await?), None);
        Ok(())
    }

    #[tokio::test]
    async fn a_callback_may_use_the_client_and_one_that_it_adds_gets_the_change() -> Result<(), Error> {
        let fake = FakeGuardian::new([("a", 1)])?;
        let guardian = fake.guardian();
        let seen = Arc::new(Mutex::new(Vec::new()));
        let config = guardian.bind::<u8>("a").await?;
        let inner = config.clone();
        let list = seen.clone();
        config.on_change(move |_| {
            guardian.reject("no");
            tokio::runtime::Handle::current().block_on(guardian.close());
            let old = *inner.get();
            let list = list.clone();
            inner.on_change(move |new| {
                list.lock().extend([old, *new]);
                Ok::<_, &str>(())
            });
            Ok::<_, Error>(())
        });
        fake.set("a", 2).await?;
        assert_eq!(*seen.lock(), [1, 2]);
        Ok(())
    }

    #[tokio::test]
    async fn a_closed_client_says_so() -> Result<(), Error> {
        let guardian = FakeGuardian::new([("a", 1)])?.guardian();
        assert_eq!(guardian.status().connection_error, None);
        guardian.close().await;
        assert_eq!(guardian.status().connection_error.as_deref(), Some("the client is closed"));
        Ok(())
    }

    #[tokio::test]
    async fn a_check_that_panics_refuses_the_value() -> Result<(), Error> {
        let fake = FakeGuardian::new([("a", 1)])?;
        let check = |value: &u8| if 10 / value > 0 { Ok(()) } else { Err("too large") };
        let config = fake.guardian().bind_checked("a", check).await?;
        let error = fake.set("a", 0).await.expect_err("refused").to_string();
        assert_eq!((error.as_str(), *config.get()), ("a: panicked: attempt to divide by zero", 1));
        Ok(())
    }
}
