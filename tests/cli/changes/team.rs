//! A project with a protected environment, an author and an approver.

use crate::dev_cluster::cluster;
use crate::shell::{CommandOutput, Shell};
use serde_json::Value;
use std::fs::{self, File};
use std::process::{Child, Output, Stdio};
use testkit::{DevCluster, EVENTUALLY, fresh_name, guardian, until};

const PASSWORD: &str = "five calm herons on the pier\n";

/// The environment `prod` has the config `web` with the document 1, and needs one approval.
pub struct Team {
    /// A shell with the administrator key, in `prod`.
    pub author: Shell,
    /// The shell of a user who administers the project, in `prod`.
    pub approver: Shell,
    pub email: String,
}

impl Team {
    pub async fn new() -> Self {
        Self::of(cluster().await)
    }

    pub fn of(cluster: &DevCluster) -> Self {
        let project = fresh_name("cli");
        let email = format!("{}@localhost", fresh_name("ann"));
        let shell =
            || Shell::of(cluster).with("GUARDIAN_PROJECT", &project).with("GUARDIAN_ENVIRONMENT", "prod");
        let author = shell();
        let approver = shell();
        author.run(&["project", "create", &project]).ok();
        for line in ["env create prod --unprotected", "set web 1", "policy set prod"] {
            author.run_line(line).ok();
        }
        author.run_with(PASSWORD, &["user", "create", &email, "--name", "Ann", "--password"]).ok();
        author.run(&["member", "grant", &email, "admin"]).ok();
        approver.run_with(PASSWORD, &["login", "--email", &email]).ok();
        Self { author, approver, email }
    }

    pub fn approve(&self, id: &str) {
        self.approver.run(&["change", "approve", id, "--yes"]).ok();
    }

    pub fn request(&self, id: &str) -> Value {
        serde_json::from_str(&self.approver.run(&["change", "show", id, "-o", "json"]).ok()).expect("JSON")
    }

    /// The document of `web` in `prod`.
    pub fn web(&self) -> String {
        self.author.run_line("get web").ok()
    }
}

/// A command that runs beside the test. It is killed if the test ends first.
pub struct Background<'a> {
    shell: &'a Shell,
    child: Child,
    /// The name of its files, without `.out` and `.err`.
    name: String,
}

impl<'a> Background<'a> {
    /// Starts `guardian` with arguments that are separated by single spaces.
    pub fn start(shell: &'a Shell, line: &str) -> Self {
        let name = fresh_name("background");
        let file = |extension| File::create(shell.path(&format!("{name}.{extension}"))).expect("a file");
        let mut command = shell.command(guardian(), &line.split(' ').collect::<Vec<_>>());
        let child = command.stdin(Stdio::null()).stdout(file("out")).stderr(file("err")).spawn();
        Self { shell, child: child.expect("guardian can be run"), name }
    }

    fn read(&self, extension: &str) -> String {
        fs::read_to_string(self.shell.path(&format!("{}.{extension}", self.name))).expect("the file")
    }

    /// Waits until the command has printed a text.
    pub async fn prints(&mut self, text: &str) {
        until(&format!("the command prints {text:?}"), EVENTUALLY, async || {
            let ended = self.child.try_wait().expect("a status");
            let printed = self.read("out") + &self.read("err");
            assert!(printed.contains(text) || ended.is_none(), "it ended without {text:?}: {printed}");
            printed.contains(text).then_some(())
        })
        .await;
    }

    /// Sends TERM, and waits for the end.
    pub async fn terminate(self) -> CommandOutput {
        let id = self.child.id().to_string();
        let sent = self.shell.command("sh".as_ref(), &["-c", "kill $0", &id]).status();
        assert!(sent.expect("sh can be run").success(), "the command still runs");
        self.end().await
    }

    pub async fn end(mut self) -> CommandOutput {
        let status =
            until("the command ends", EVENTUALLY, async || self.child.try_wait().expect("a status")).await;
        let output = Output { status, stdout: self.read("out").into(), stderr: self.read("err").into() };
        CommandOutput::new(&output, self.name.clone())
    }
}

impl Drop for Background<'_> {
    fn drop(&mut self) {
        // Both fail if the command has ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
