//! Asks a cluster whether it knows that its instances are current.

use std::future::ready;
use std::time::Duration;

use anyhow::{Result, ensure};
use http::Method;

use crate::etcd::Etcd;
use crate::guardian::Guardian;
use crate::watch::Watchable;

const LISTED_WITHIN: Duration = Duration::from_mins(2);
const POLL: Duration = Duration::from_millis(100);

pub trait FleetLister: Watchable {
    /// Waits until a node lists so many instances as current. Returns false if the system has no such list.
    fn until_current(&self, _node: usize, _instances: usize) -> impl Future<Output = Result<bool>> {
        ready(Ok(false))
    }
}

impl FleetLister for Etcd {}

impl FleetLister for Guardian {
    /// Also fails if the node drops the measures, which would make reports cheaper than those of the SDKs.
    async fn until_current(&self, node: usize, instances: usize) -> Result<bool> {
        let path = &format!("{}/instances?page_size=1", self.environment_path());
        let list = || async move {
            let list = self.call(node, Method::GET, path, None).await?;
            ensure!(
                list["counts"]["current"] == instances,
                "node {node} lists these instances: {}",
                list["counts"]
            );
            Ok(list)
        };
        let first = &testkit::until_ok(LISTED_WITHIN, POLL, list).await?["items"][0];
        ensure!(
            first["measures"].is_object() && first["measure_fault"].is_null(),
            "no valid measures: {first}"
        );
        Ok(true)
    }
}
