//! An automatic policy needs format 6, so `guardian project init` must create nothing before that is active.

use crate::archive::Archive;
use crate::node::UpgradedNode;

#[tokio::test]
async fn project_init_creates_nothing_until_format_6_is_active() {
    let node = UpgradedNode::on_data(Archive::unpack("0.4.0-sqlite"), "stopped");
    node.start().await;
    let admin = node.admin();
    let contexts = node.archive.path("contexts.toml");
    std::fs::write(&contexts, "").expect("the folder is writable");
    let init = || {
        let mut command = node.program();
        command.args(["project", "init", "late", "--server", admin.url()]);
        command.env("GUARDIAN_CONFIG", &contexts);
        command.env("GUARDIAN_TOKEN", &node.archive.manifest.admin_key).output().expect("guardian can be run")
    };

    let refused = init();
    let message = String::from_utf8_lossy(&refused.stderr);
    assert!(refused.status.code() == Some(4) && message.contains("guardian cluster activate"), "{message}");
    admin.get("/api/v1/projects/late").send().await.is(404);

    admin.post("/api/v1/cluster/activation").send().await.is(200);
    assert!(init().status.success());
    admin.get("/api/v1/projects/late/environments/prod/policy").send().await.is(200);
}
