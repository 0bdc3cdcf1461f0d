//! When the agent rejects new content, the old content stays until a later change is accepted. The status shows the
//! reason.

use super::link::Network;
use super::machine::{Machine, SOON};
use testkit::until;

#[tokio::test]
async fn content_that_fails_its_check_is_not_used() {
    let mut machine = Machine::new(
        r#"
        [[file]]
        key = "web"
        path = "web.json"
        check = ["sh", "-c", "grep -q slow \"$0\" && sleep 100; grep -q bad \"$0\" && echo no bad values && exit 1; true", "{path}"]
        check_timeout_ms = 500
        "#,
    )
    .await;
    machine.shell.run(&["set", "web", "\"good\""]).ok();
    machine.start();
    machine.has("web.json", "good").await;
    machine.shell.run(&["set", "web", "\"bad\""]).ok();
    let rejected = machine.is_in("web.json", "rejected", "no bad values").await;
    assert_eq!(rejected["version"], 1, "the version of the present content");
    machine.shell.run(&["set", "web", "\"slow\""]).ok();
    machine.is_in("web.json", "rejected", "did not end within 500 ms").await;
    assert_eq!(machine.text("web.json"), "good");

    // After a restart, the last accepted content is used, even if the file is lost.
    machine.has_copy("good").await;
    machine.kill();
    std::fs::remove_file(machine.shell.path("web.json")).expect("the file exists");
    machine.start();
    machine.has("web.json", "good").await;
    machine.shell.run(&["set", "web", "\"better\""]).ok();
    machine.has("web.json", "better").await;
}

#[tokio::test]
async fn a_full_disk_leaves_the_old_content() {
    let mut machine = Machine::new("[[file]]\nkey = \"web\"\npath = \"web.json\"\n").await;
    machine.shell.run(&["set", "web", "1"]).ok();
    // No file may exceed 64 blocks of 512 or 1024 bytes, so a write fails in the middle.
    machine.start_with(&["sh", "-c", "trap '' XFSZ; ulimit -f 64; exec \"$0\" \"$@\""]);
    machine.has("web.json", "1\n").await;
    machine.shell.write("large.json", format!("\"{}\"", "x".repeat(200_000)));
    machine.shell.run(&["set", "web", "@large.json"]).ok();
    machine.is_in("web.json", "rejected", "File too large").await;
    assert_eq!(machine.text("web.json"), "1\n");
    machine.shell.run(&["set", "web", "2"]).ok();
    machine.has("web.json", "2\n").await;
}

#[tokio::test]
async fn an_agent_is_not_ready_until_a_lost_file_is_restored() {
    let mut machine = Machine::new("[[file]]\nkey = \"web\"\npath = \"out/web.json\"\n").await;
    machine.shell.run(&["set", "web", "4711"]).ok();
    machine.start();
    machine.has_copy("4711").await;
    machine.kill();
    // A file in place of the folder makes the restore fail.
    std::fs::remove_dir_all(machine.shell.path("out")).expect("the folder exists");
    let obstacle = machine.shell.write("out", "");
    machine.start();
    machine.is_in("out/web.json", "rejected", "").await;
    assert_eq!(machine.get("/readyz").await.expect("an answer").0, 503);
    std::fs::remove_file(obstacle).expect("the file exists");
    machine.is_in("out/web.json", "applied", "").await;
    assert_eq!(machine.get("/readyz").await.expect("an answer").0, 200);
}

#[tokio::test]
async fn lost_targets_are_restored_into_an_empty_folder_and_with_a_check_of_the_template() {
    let mut machine = Machine::new(
        r#"
        [[tree]]
        prefix = "app/"
        path = "app"

        [[template]]
        template = "app.tmpl"
        configs = ["app/web"]
        path = "app.conf"
        check = ["grep", "-q", "good", "{path}"]
        "#,
    )
    .await;
    machine.shell.write("app.tmpl", "good");
    machine.shell.run(&["set", "app/web", "4711"]).ok();
    machine.start();
    until("both targets are in the copy", SOON, async || {
        let copy = std::fs::read_to_string(machine.copy()).ok()?;
        (copy.contains("app.conf\"") && copy.contains("app\"")).then_some(())
    })
    .await;
    machine.kill();
    machine.link.set(Network::Closed);
    for target in ["app", "app.conf"] {
        std::fs::remove_file(machine.shell.path(target)).expect("the target exists");
    }
    std::fs::create_dir(machine.shell.path("app")).expect("a folder");
    machine.shell.write("app.tmpl", "bad");
    machine.start();
    machine.has("app/web.json", "4711\n").await;
    machine.is_in("app.conf", "rejected", "the check failed").await;
    assert_eq!(machine.text("app.conf"), "");
}
