//! `dev.json` exists only while `guardian dev` is ready. Scripts rely on this.

use crate::shell::Shell;
use std::fs;
use testkit::DevCluster;

#[tokio::test]
async fn dev_json_is_not_written_before_the_context() {
    let mut cluster = DevCluster::single().await;
    let dev_file = cluster.dir().join("dev.json");
    let context = cluster.dir().join("config.toml");
    assert!(context.exists());
    cluster.stop().await;
    assert!(!dev_file.exists());

    // A folder in place of the context makes the next start fail at that step.
    fs::remove_file(&context).expect("the file exists");
    fs::create_dir(&context).expect("the folder can be created");
    // The steps before it need no platform operation, because the set-up is not repeated.
    let shell = Shell::empty().with("GUARDIAN__HTTP__ADMIN_NETWORKS", "127.0.1.0/24");
    let message = shell.run(&["dev", "--data-dir", &cluster.dir().display().to_string()]).fails(1);
    assert!(message.contains("the context cannot be stored"), "{message}");
    assert!(!dev_file.exists());
}
