//! The cluster that most tests of this program share: `guardian dev` with one node, started by the first test. A test
//! that needs a second node starts a cluster of its own.

use testkit::DevCluster;
use tokio::sync::OnceCell;

static CLUSTER: OnceCell<DevCluster> = OnceCell::const_new();

pub async fn cluster() -> &'static DevCluster {
    CLUSTER.get_or_init(DevCluster::single).await
}
