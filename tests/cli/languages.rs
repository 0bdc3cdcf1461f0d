//! Every program in `docs/languages.md` reads a config, through the agent's file and directly. A language whose tools
//! are not installed is reported as skipped.

use crate::dev_cluster::cluster;
use crate::shell::Shell;
use std::fs::{self, File};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use testkit::{free_ports, skip_without, until, workspace};

#[path = "../../crates/client/examples/agent_file.rs"]
#[expect(dead_code, reason = "its main function is not used here")]
mod agent_file;
#[path = "../../crates/client/examples/follow.rs"]
#[expect(dead_code, reason = "its main function is not used here")]
mod follow;

/// For each language: the label of its code block, the name of the source file, and the command that runs the file.
const LANGUAGES: [(&str, &str, &[&str]); 4] = [
    ("python", "program.py", &["python3"]),
    ("js", "program.js", &["node"]),
    ("go", "program.go", &["go", "run"]),
    ("java", "program.java", &["java"]),
];
const SOON: Duration = Duration::from_mins(3);

/// The code block with this language label in `docs/languages.md`.
fn program(label: &str) -> String {
    let page = fs::read_to_string(workspace().join("docs/languages.md")).expect("the page can be read");
    let found = page.split_once(&format!("```{label}\n")).and_then(|(_, rest)| rest.split_once("```\n"));
    found.unwrap_or_else(|| panic!("the page has no {label}")).0.to_owned()
}

fn exists(program: &str) -> bool {
    Command::new("sh")
        .args(["-c", &format!("command -v {program}")])
        .output()
        .is_ok_and(|found| found.status.success())
}

/// Starts a program in its own folder, with its output in the file `out`.
fn start(shell: &Shell, folder: &str, text: &str, file: &str, command: &[&str]) -> Child {
    shell.write(&format!("{folder}/{file}"), text);
    shell.write(&format!("{folder}/limits.json"), r#"{"max_items": 20}"#);
    let out = File::create(shell.path(&format!("{folder}/out"))).expect("a file");
    let mut process = shell.command(command[0].as_ref(), &command[1..]);
    let dead = format!("http://127.0.0.1:{}", free_ports(1)[0]);
    process.arg(file).current_dir(shell.path(folder)).stdin(Stdio::null());
    process.env("GOCACHE", workspace().join("target/go-cache"));
    process.env("GUARDIAN_SERVER", format!("{dead},{}", shell.variable("SERVER")));
    process.env("GUARDIAN_TOKEN", shell.variable("KEY"));
    process
        .stdout(out.try_clone().expect("a second handle"))
        .stderr(out)
        .spawn()
        .expect("the program can be started")
}

#[tokio::test]
async fn every_program_reads_a_config() {
    let cluster = cluster().await;
    let shell = Shell::of(cluster).with("SERVER", cluster.url(0)).with("KEY", cluster.api_key());
    shell.run(&["set", "limits", r#"{"max_items": 20}"#]).ok();
    let mut running = Vec::new();
    for (label, file, command) in LANGUAGES {
        if !exists(command[0]) {
            skip_without(format_args!("the {label} programs of docs/languages.md"), command[0]);
            continue;
        }
        for kind in ["agent", "direct"] {
            let folder = format!("{label}-{kind}");
            let child = start(&shell, &folder, &program(&format!("{label} {kind}")), file, command);
            running.push((folder, child));
        }
    }
    let has = async |folder: &str, text: &str| {
        until(&format!("{folder} prints {text}"), SOON, async || {
            fs::read_to_string(shell.path(&format!("{folder}/out")))
                .is_ok_and(|out| out.contains(text))
                .then_some(())
        })
        .await;
    };
    for (folder, _) in &running {
        has(folder, "20").await;
    }
    shell.run(&["set", "limits", r#"{"max_items": 30}"#]).ok();
    for (folder, child) in &mut running {
        if folder.ends_with("direct") {
            has(folder, "30").await;
            // `go run` starts the program as a child process, which must be stopped too.
            let _ = Command::new("pkill").args(["-P", &child.id().to_string()]).status();
            let _ = child.kill();
        }
        child.wait().expect("it exits");
    }
}

#[tokio::test]
async fn the_rust_program_is_the_example_of_the_client() {
    let example =
        fs::read_to_string(workspace().join("crates/client/examples/follow.rs")).expect("the example");
    assert!(example.contains(&program("rust direct")), "docs/languages.md differs from the example");
    let cluster = cluster().await;
    Shell::of(cluster).run(&["set", "limits", r#"{"max_items": 20}"#]).ok();
    let (sender, mut receiver) = tokio::sync::mpsc::channel(10);
    let show = move |max_items| sender.try_send(max_items).expect("the test receives");
    let followed = follow::follow(cluster.url(0), cluster.api_key(), show);
    tokio::select! {
        ended = followed => panic!("{ended:?}"),
        max_items = receiver.recv() => assert!(max_items.is_some_and(|max_items| max_items >= 20)),
    }
}

#[tokio::test]
async fn the_rust_program_reads_the_file_of_the_agent() {
    let example = include_str!("../../crates/client/examples/agent_file.rs");
    assert!(example.contains(&program("rust agent")), "docs/languages.md differs from the example");
    let shell = Shell::new().await;
    shell.run(&["set", "limits", r#"{"max_items": 20}"#]).ok();
    shell.write("agent.toml", "[[file]]\nkey = \"limits\"\npath = \"limits.json\"\n");
    shell.run(&["agent", "--config", "agent.toml", "--once"]).ok();
    assert_eq!(agent_file::max_items(&shell.path("")).expect("the file has JSON"), Some(20));
}
