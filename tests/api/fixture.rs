//! The cluster that all tests of this program share. The first test starts it.

use domain::Digest;
use testkit::{Options, Project, TestClient, TestCluster};
use tokio::sync::OnceCell;

/// Heartbeat of watches, in milliseconds.
pub const HEARTBEAT_MS: u64 = 1000;

/// The token with which the first user becomes administrator.
pub const BOOTSTRAP_TOKEN: &str = "once-and-never-again-0123456789";

static CLUSTER: OnceCell<TestCluster> = OnceCell::const_new();

pub async fn cluster() -> &'static TestCluster {
    let often = ("http.watch_heartbeat_ms".to_owned(), HEARTBEAT_MS.to_string());
    let own = [
        ("identity.database", "sqlite:../identity.db".to_owned()),
        ("identity.registration", "invitation".to_owned()),
        ("identity.bcrypt_cost", "10".to_owned()),
        ("identity.bootstrap_token_sha256", Digest::of(&[BOOTSTRAP_TOKEN.as_bytes()]).to_string()),
        ("backup.dir", "../backups".to_owned()),
    ];
    // Use the most verbose log, so that scripts/leaks finds any secret that is logged.
    let everything = ("log.filter".to_owned(), "debug,h2=info,openraft=info,chunked_wal=info".to_owned());
    // Otherwise a busy machine makes requests give up on the database.
    let patient = ("http.request_timeout_ms".to_owned(), "60000".to_owned());
    let mut settings = vec![often, everything, patient];
    settings.extend(own.map(|(key, value)| (key.to_owned(), value)));
    let options = Options { settings, ..Options::default() };
    CLUSTER.get_or_init(|| TestCluster::with(options)).await
}

/// A client with the administrator key, at the first node.
pub async fn admin() -> TestClient {
    cluster().await.client(0)
}

/// Clients with the administrator key, at each node.
pub async fn everywhere() -> Vec<TestClient> {
    cluster().await.clients()
}

/// A new project.
pub async fn project() -> Project {
    Project::create(admin().await).await
}
