//! The agent's connection to the cluster. Its client can be replaced, for example after the CA file has changed.

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use guardian_cli::failure::Failure;
use guardian_cli::follow::{Events, Upstream};
use guardian_client::{Client, EnvironmentClient, Error, Selection};
use tokio::sync::watch;

/// The selected configs of an environment, from the newest client.
#[derive(Debug)]
pub struct RenewableUpstream {
    pub client: watch::Receiver<Client>,
    pub project: String,
    pub environment: String,
    pub selection: Selection,
}

impl RenewableUpstream {
    fn current(&self) -> (EnvironmentClient, Selection) {
        (self.client.borrow().environment(&self.project, &self.environment), self.selection.clone())
    }
}

impl Upstream for RenewableUpstream {
    fn watch(&self) -> BoxFuture<'_, Result<Events, Error>> {
        let current = self.current();
        async move { current.watch().await }.boxed()
    }

    fn obstacle(&self) -> BoxFuture<'_, Option<Failure>> {
        let current = self.current();
        async move { current.obstacle().await }.boxed()
    }

    fn renewed(&self) -> BoxFuture<'_, ()> {
        let mut client = self.client.clone();
        client.mark_unchanged();
        async move {
            if client.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
        .boxed()
    }
}
