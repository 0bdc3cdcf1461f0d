//! The files of a cluster, created as described in the manual: `guardian init`, `guardian add-member` and
//! `guardian restore`.

use crate::leaks;
use anyhow::{Context as _, ensure};
use serde_json::Value;
use std::path::Path;
use std::process::Command;

/// The first characters of an API key.
const KEY_PREFIX: &str = "gdn_";

/// A member, as given to `--member`.
#[derive(Clone, Debug)]
pub struct MemberAddress {
    /// The member name, which is also the name of its folder.
    pub name: String,
    /// The address for peers: `host:port`.
    pub peer: String,
    /// The URL for clients.
    pub url: String,
}

/// A cluster whose files the program itself creates.
#[derive(Clone, Copy, Debug)]
pub struct ClusterFiles<'a> {
    /// The program under test.
    pub program: &'a Path,
    /// The folder of the cluster; each member has a folder in it.
    pub home: &'a Path,
    /// The address on which the members listen for clients, without TLS; loopback by default.
    pub http_listen: Option<&'a str>,
}

impl ClusterFiles<'_> {
    /// Creates the files of a new cluster; returns the administrator key.
    pub fn init(&self, members: &[MemberAddress]) -> anyhow::Result<String> {
        let output = self.run("init", "--out", members)?;
        let key = output.lines().map(str::trim).find(|line| line.starts_with(KEY_PREFIX));
        let key = key.with_context(|| format!("guardian init printed no key: {output}"))?;
        leaks::secret(key);
        leaks::secrets_below(self.home);
        Ok(key.to_owned())
    }

    /// Creates the files of an additional member; returns the body of the request that adds it.
    pub fn add_member(&self, member: &MemberAddress) -> anyhow::Result<Value> {
        let output = self.run("add-member", "--cluster", std::slice::from_ref(member))?;
        let body = output.lines().find(|line| line.starts_with('{'));
        Ok(serde_json::from_str(body.context("guardian add-member printed no request")?)?)
    }

    /// Restores a backup into the data folder of a member. The arguments are those of `guardian restore`.
    pub fn restore(&self, member: &str, arguments: &[String]) -> anyhow::Result<()> {
        let mut process = Command::new(self.program);
        process.arg("restore").args(arguments);
        process.arg("--config").arg(self.home.join(member).join("guardian.toml"));
        output("restore", process).map(drop)
    }

    fn run(&self, command: &str, home: &str, members: &[MemberAddress]) -> anyhow::Result<String> {
        let mut process = Command::new(self.program);
        process.arg(command).arg(home).arg(self.home);
        for MemberAddress { name, peer, url } in members {
            process.arg("--member").arg(format!("{name}={peer}={url}"));
        }
        if let Some(address) = self.http_listen {
            process.arg("--http-listen").arg(address);
            // An added member takes over the settings.
            if command == "init" {
                process.args(["--set", "http.allow_plaintext=true"]);
            }
        }
        output(command, process)
    }
}

/// The output of a `guardian` command. Fails if the command fails.
fn output(command: &str, mut process: Command) -> anyhow::Result<String> {
    let output = process.output().context("the program cannot be run")?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "guardian {command}: {errors}");
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
