//! An operator's confirmation that a cluster has the right state, although it lacks configs: after a restore, for
//! example. The request is used once, so that configs are retained again after a later accident.

use parking_lot::{Mutex, MutexGuard};
use std::fs;
use std::future::pending;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::sleep;

/// Interval at which the file with the request is read.
const POLL_PAUSE: Duration = Duration::from_secs(1);

/// The request to accept a cluster, for one environment. The default never accepts one.
#[derive(Debug, Default)]
pub struct ClusterAcceptance {
    /// The file to which another process writes the id of the cluster.
    file: Option<PathBuf>,
    request: Mutex<Option<AcceptanceRequest>>,
}

#[derive(Debug)]
struct AcceptanceRequest {
    cluster_id: String,
    /// Whether the replica has the accepted state.
    is_applied: bool,
}

impl ClusterAcceptance {
    /// Accepts this cluster.
    pub fn of(cluster_id: Option<String>) -> Self {
        let request = cluster_id.map(|cluster_id| AcceptanceRequest { cluster_id, is_applied: false });
        Self { file: None, request: Mutex::new(request) }
    }

    /// Accepts the cluster that a file names, now or later.
    pub fn from_file(file: PathBuf) -> Self {
        let acceptance = Self { file: Some(file), request: Mutex::default() };
        acceptance.read();
        acceptance
    }

    /// Waits until the file has a new request.
    pub(super) async fn requested(&self) {
        if self.file.is_none() {
            return pending().await;
        }
        while !self.read() {
            sleep(POLL_PAUSE).await;
        }
    }

    /// Whether a request for this cluster is open. The caller must apply it.
    pub(super) fn take(&self, cluster_id: &str) -> bool {
        let mut request = self.request();
        let open = request.as_mut().filter(|request| !request.is_applied && request.cluster_id == cluster_id);
        open.map(|request| request.is_applied = true).is_some()
    }

    /// Whether the replica has the accepted state, and the request waits for [`Self::finish`].
    pub fn is_applied(&self) -> bool {
        self.request().as_ref().is_some_and(|request| request.is_applied)
    }

    /// Removes an applied request. Must be called once the accepted state is on disk, and not before: a process that
    /// is killed would otherwise start with the retained configs again.
    pub fn finish(&self) {
        let mut request = self.request();
        let (Some(file), Some(AcceptanceRequest { cluster_id, is_applied: true })) = (&self.file, &*request)
        else {
            return;
        };
        // The file may already have the next request.
        if fs::read_to_string(file).is_ok_and(|text| text == *cluster_id) && fs::remove_file(file).is_ok() {
            *request = None;
        }
    }

    /// Reads the file. Returns whether it has a new request.
    fn read(&self) -> bool {
        let mut request = self.request();
        let text = self.file.as_ref().and_then(|file| fs::read_to_string(file).ok());
        if text.as_ref() == request.as_ref().map(|request| &request.cluster_id) {
            return false;
        }
        *request = text.map(|cluster_id| AcceptanceRequest { cluster_id, is_applied: false });
        request.is_some()
    }

    fn request(&self) -> MutexGuard<'_, Option<AcceptanceRequest>> {
        self.request.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_used_once_and_only_for_its_cluster() {
        let home = tempfile::tempdir().expect("a folder");
        let file = home.path().join("request");
        let acceptance = ClusterAcceptance::from_file(file.clone());
        for _ in 0..2 {
            assert!(!acceptance.read() && !acceptance.take("new"));
            fs::write(&file, "new").expect("the file is writable");
            assert!(acceptance.read() && !acceptance.read() && !acceptance.take("other"));
            acceptance.finish();
            assert!(file.exists(), "it is not applied yet");
            assert!(acceptance.take("new") && !acceptance.take("new") && acceptance.is_applied());
            acceptance.finish();
            assert!(!file.exists());
        }
    }
}
