//! The agent's connection to the cluster. Its client can be replaced, for example after the CA file has changed.

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use guardian_client::{
    Client, EnvironmentClient, Error, InstanceOptions, InstanceReporter, Selection, StaleConfigs,
};
use guardian_toolkit::failure::Failure;
use guardian_toolkit::follow::{ClusterUpstream, Events, Upstream};
use tokio::sync::watch;

/// The selected configs of an environment, from the newest client.
#[derive(Clone, Debug)]
pub struct RenewableUpstream {
    pub client: watch::Receiver<Client>,
    pub project: String,
    pub environment: String,
    pub selection: Selection,
    /// Present if the agent takes part in rollouts.
    pub instance: Option<InstanceOptions>,
    /// Whether secret values are read as ciphertext.
    pub is_sealed: bool,
}

impl RenewableUpstream {
    fn environment(&self) -> EnvironmentClient {
        let environment = self.client.borrow().environment(&self.project, &self.environment);
        if self.is_sealed { environment.sealed() } else { environment }
    }

    fn current(&self) -> ClusterUpstream {
        let selection = self.selection.clone();
        let instance = self.instance.clone();
        ClusterUpstream { environment: self.environment(), selection, instance }
    }
}

impl Upstream for RenewableUpstream {
    fn watch(&self) -> BoxFuture<'_, Result<Events, Error>> {
        let current = self.current();
        async move { current.watch().await }.boxed()
    }

    fn stale_configs(&self) -> BoxFuture<'_, Option<Result<StaleConfigs, Error>>> {
        let current = self.current();
        async move { current.stale_configs().await }.boxed()
    }

    fn stale_configs_by_timeout(&self) -> BoxFuture<'_, Option<Result<StaleConfigs, Error>>> {
        let current = self.current();
        async move { current.stale_configs_by_timeout().await }.boxed()
    }

    fn obstacle(&self) -> BoxFuture<'_, Option<Failure>> {
        let current = self.current();
        async move { current.obstacle().await }.boxed()
    }

    fn reporter(&self) -> Result<Option<InstanceReporter>, Error> {
        let own = self.clone();
        let start = |options| InstanceReporter::start(options, &self.selection, move || own.environment());
        self.instance.as_ref().map(start).transpose()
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
