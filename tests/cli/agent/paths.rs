//! What the agent finds at the path of a target: changes by other processes, links, mount points, and missing folders.

use super::machine::{Machine, SOON};
use crate::supervision::supervisor::{may_unshare, wrote};
use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use testkit::until;

const RELOAD: &str = "reload = { command = ['sh', '-c', 'cat web.json >> reloads'] }\n";

fn file(path: &str) -> String {
    format!("[[file]]\nkey = 'web'\npath = '{path}'\n")
}

fn tree(path: &str) -> String {
    format!("[[tree]]\nprefix = 'web'\npath = '{path}'\n")
}

async fn machine(targets: &[String]) -> Machine {
    let machine = Machine::new(&targets.concat()).await;
    machine.shell.run(&["set", "web", "1"]).ok();
    machine
}

fn mode(machine: &Machine, name: &str) -> u32 {
    fs::metadata(machine.shell.path(name)).expect(name).permissions().mode() & 0o777
}

#[tokio::test]
async fn a_target_that_another_process_changes_is_repaired() {
    let files = ["web.json", "edited.json", "opened.json", "out/deep/web.json", "refusing.json"];
    let trees = ["unlinked", "emptied", "extended", "redirected", "dangling"];
    let mut targets: Vec<String> = files.map(file).into_iter().chain(trees.map(tree)).collect();
    targets[0] += RELOAD;
    targets[4] += "check = ['grep', '-q', '1', '{path}']\n";
    let mut machine = machine(&targets).await;
    machine.start();
    machine.has("reloads", "1\n").await;
    machine.is_in("refusing.json", "applied", "").await;
    machine.shell.run(&["set", "web", "2"]).ok();
    machine.has("reloads", "1\n2\n").await;
    machine.is_in("refusing.json", "rejected", "the check failed").await;
    let current: Vec<String> = files[..4]
        .iter()
        .map(ToString::to_string)
        .chain(trees.map(|tree| format!("{tree}/web.json")))
        .collect();
    for name in &current {
        machine.has(name, "2\n").await;
    }

    // `rm -r` would fail if the agent wrote into a folder meanwhile.
    let damage = "mkdir gone; rm web.json refusing.json unlinked emptied/web.json agent.sock
        mv out agent.state $(readlink dangling) gone
        echo 7 > edited.json; chmod 666 opened.json; touch extended/other
        echo mine > mine; ln -sf ../mine redirected/web.json";
    assert!(machine.shell.command("sh".as_ref(), &["-ec", damage]).status().expect("sh").success());
    for name in files.iter().chain(&trees).chain(&["agent.sock"]) {
        wrote(&machine.shell, "log", &format!("{name}: repaired")).await;
    }
    for name in &current {
        assert_eq!(machine.text(name), "2\n", "{name}");
    }
    assert_eq!(machine.text("refusing.json"), "1\n", "the last accepted content");
    assert_eq!((mode(&machine, "opened.json"), machine.text("mine").as_str()), (0o640, "mine\n"));
    assert!(!machine.shell.path("extended/other").exists());
    machine.has("reloads", "1\n2\n2\n").await;
    let metrics = machine.get("/metrics").await.expect("an answer").2;
    assert!(metrics.contains("guardian_agent_target_repairs_total{path=\"edited.json\"} 1"), "{metrics}");
}

#[tokio::test]
async fn a_target_that_cannot_be_repaired_is_not_reported_as_applied() {
    let mut machine = machine(&[file("out/web.json")]).await;
    fs::create_dir(machine.shell.path("real")).expect("a folder");
    symlink("real", machine.shell.path("out")).expect("a link");
    machine.start();
    machine.is_in("out/web.json", "applied", "").await;
    fs::rename(machine.shell.write("obstacle", ""), machine.shell.path("out")).expect("the link is replaced");
    machine.is_in("out/web.json", "rejected", "Not a directory").await;
    assert_eq!(machine.get("/readyz").await.expect("an answer").0, 503);
    fs::remove_file(machine.shell.path("out")).expect("the file exists");
    machine.is_in("out/web.json", "applied", "").await;
    assert_eq!(machine.get("/readyz").await.expect("an answer").0, 200);
}

#[tokio::test]
async fn a_link_is_followed_or_refused_but_never_replaced() {
    let links = [
        ("link.json", "real/a.json"),
        ("dangling.json", "new/b.json"),
        ("loop.json", "loop.json"),
        ("pipe.json", "fifo"),
        ("tree", "real"),
    ];
    let mut targets: Vec<String> = links[..4].iter().map(|(link, _)| file(link)).collect();
    targets[0] += "allow_empty = true\n";
    targets.push(tree("tree"));
    let mut machine = machine(&targets).await;
    machine.shell.write("real/a.json", "old");
    assert!(machine.shell.command("mkfifo".as_ref(), &["fifo"]).status().expect("mkfifo").success());
    for (link, to) in links {
        symlink(to, machine.shell.path(link)).expect("a link");
    }
    machine.shell.write("twice.toml", machine.text("agent.toml") + &file("real/a.json"));
    machine.start();
    machine.has("real/a.json", "1\n").await;
    machine.has("new/b.json", "1\n").await;
    machine.is_in("loop.json", "rejected", "form a loop").await;
    machine.is_in("pipe.json", "rejected", "not a regular file").await;
    machine.is_in("tree", "rejected", "symbolic link to real").await;
    assert!(links.iter().all(|(link, _)| machine.shell.path(link).is_symlink()));
    let refused = machine.shell.run(&["agent", "--config", "twice.toml"]).fails(2);
    assert!(refused.contains("real/a.json is the same as the target link.json"), "{refused}");
}

#[tokio::test]
async fn a_mount_point_is_rejected_with_advice_and_without_a_reload() {
    if !may_unshare("a target that is a mount point") {
        return;
    }
    let check = "check = ['sh', '-c', 'echo >> attempts', '{path}']\n";
    let reload = RELOAD.replace(" }", ", all_or_nothing = false }");
    let mut machine =
        machine(&[file("web.json") + &reload + check, tree("tree") + &reload, file("fixed/a.json")]).await;
    let mounts = "mkdir tree volume fixed; echo old | tee host fixed/a.json > web.json
        mount --bind host web.json; mount --bind volume tree
        mount --bind -o ro fixed fixed; mount --bind host fixed/a.json";
    machine.start_with(&["unshare", "--mount", "sh", "-ec", &format!("{mounts}; exec \"$0\" \"$@\"")]);
    machine.is_in("web.json", "rejected", "mount the folder that contains the file").await;
    machine.is_in("fixed/a.json", "rejected", "mount the folder that contains the file").await;
    machine.is_in("tree", "rejected", "mount the folder above it").await;
    until("the agent has retried", SOON, async || (machine.text("attempts").len() > 1).then_some(())).await;
    assert_eq!([machine.text("reloads"), machine.text("host")], ["", "old\n"]);
}

#[tokio::test]
async fn new_folders_let_the_readers_of_a_file_through() {
    let targets =
        [file("a/b/web.json") + "mode = '0644'\n", tree("c/tree"), file("old/web.json") + "mode = '0644'\n"];
    let mut machine = machine(&targets).await;
    let settings = machine.text("agent.toml").replace("agent.sock", "run/agent.sock");
    machine.shell.write("agent.toml", format!("state_dir = 'var/state'\n{settings}"));
    machine.start_with(&["sh", "-c", "umask 077; mkdir old; exec \"$0\" \"$@\""]);
    for name in ["a/b/web.json", "c/tree/web.json", "old/web.json"] {
        machine.has(name, "1\n").await;
    }
    let modes =
        ["a", "a/b", "c", "c/tree", "run", "var", "var/state", "old"].map(|name| mode(&machine, name));
    assert_eq!(modes, [0o755, 0o755, 0o751, 0o750, 0o751, 0o711, 0o700, 0o700]);
}
