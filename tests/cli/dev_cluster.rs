//! The cluster that all tests of this program share: `guardian dev` with three nodes, started by the first test.

use testkit::DevCluster;
use tokio::sync::OnceCell;

static CLUSTER: OnceCell<DevCluster> = OnceCell::const_new();

pub async fn cluster() -> &'static DevCluster {
    CLUSTER.get_or_init(DevCluster::start).await
}
