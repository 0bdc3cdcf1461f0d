//! The program in `docs/languages.md` and the Rust example follow a config without an instance.

use crate::dev_cluster::cluster;
use crate::shell::Shell;
use std::fs::{self, File};
use std::process::Stdio;
use std::time::Duration;
use testkit::{free_ports, until, workspace};

#[path = "../../crates/client/examples/follow.rs"]
#[expect(dead_code, reason = "its main function is not used here")]
mod follow;

const SOON: Duration = Duration::from_mins(3);

#[tokio::test]
async fn the_programs_without_an_instance_read_a_config() {
    let cluster = cluster().await;
    let shell = Shell::of(cluster);
    let page = fs::read_to_string(workspace().join("docs/languages.md")).expect("the page can be read");
    let block = page.split_once("```python\n").and_then(|(_, rest)| rest.split_once("```\n"));
    let mut python = shell.command("python3".as_ref(), &["-c", block.expect("the page has a program").0]);
    python.env("GUARDIAN_SERVER", format!("http://127.0.0.1:{},{}", free_ports(1)[0], cluster.url(0)));
    python.env("GUARDIAN_TOKEN", cluster.api_key());
    python.stdin(Stdio::null()).stdout(File::create(shell.path("out")).expect("a file"));
    let mut child = python.spawn().expect("python3 can be started");
    for max_items in ["20", "30"] {
        shell.run(&["set", "limits", &format!(r#"{{"max_items": {max_items}}}"#)]).ok();
        let printed =
            async || fs::read_to_string(shell.path("out")).ok().filter(|out| out.contains(max_items));
        until(&format!("the program prints {max_items}"), SOON, printed).await;
    }
    child.kill().expect("it runs");
    child.wait().expect("it exits");

    let (sender, mut receiver) = tokio::sync::mpsc::channel(10);
    let show = move |max_items| sender.try_send(max_items).expect("the test receives");
    tokio::select! {
        ended = follow::follow(cluster.url(0), cluster.api_key(), show) => panic!("{ended:?}"),
        max_items = receiver.recv() => assert_eq!(max_items, Some(30)),
    }
}
