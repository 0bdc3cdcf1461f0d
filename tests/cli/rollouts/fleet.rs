//! A project whose instances the test plays: it sends their reports, as any HTTP client may.

use crate::shell::Shell;
use serde_json::{Value, json};
use testkit::{EVENTUALLY, until};

/// The environment `default` has the config `web` with the document 1.
pub struct PlayedFleet {
    /// A shell with the administrator key.
    pub shell: Shell,
    /// A shell with the key that `--for-instance` makes.
    pub host: Shell,
}

impl PlayedFleet {
    pub async fn new() -> Self {
        let shell = Shell::new().await;
        shell.run_line("set web 1").ok();
        let key = shell.run_line("api-key create hosts --for-instance -o raw").ok();
        let host = Shell::without_project().await.with("GUARDIAN_TOKEN", &key);
        let host = host.with("GUARDIAN_PROJECT", shell.variable("GUARDIAN_PROJECT"));
        Self { shell, host }
    }

    pub fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.shell.run_line(&format!("{line} -o json")).ok()).expect("JSON")
    }

    /// Sends a report with these members. Its default revision is the present one of `web`.
    pub fn report(&self, id: &str, members: Value) {
        self.report_in("default", id, members);
    }

    /// As [`Self::report`], in another environment.
    pub fn report_in(&self, environment: &str, id: &str, members: Value) {
        let mut report = members;
        report["boot_id"] = "1".into();
        if report["applied_revision"].is_null() {
            report["applied_revision"] = self.json("get web")["revision"].take();
        }
        let project = self.shell.variable("GUARDIAN_PROJECT");
        let path = format!("projects/{project}/environments/{environment}/instances/{id}");
        self.host.run_with(&report.to_string(), &["api", "PUT", &path, "-f", "-"]).ok();
    }

    /// Waits until `change show` has a text.
    pub async fn shows(&self, id: u64, text: &str) -> String {
        until(&format!("change request {id} shows {text:?}"), EVENTUALLY, async || {
            Some(self.shell.run_line(&format!("change show {id}")).ok()).filter(|page| page.contains(text))
        })
        .await
    }
}

/// The members of a report of an instance in `zone` that runs the candidate of a request.
pub fn applied(zone: &str, id: u64) -> Value {
    json!({"labels": {"zone": zone}, "changes": [{"id": id, "state": "applied"}]})
}

/// A reason that would clear a terminal and reverse a line, and the same as it must be printed. The server removes the
/// escape character.
pub const HOSTILE: &str = "too\u{1b}[2J\u{202e}\nsmall";
pub const HARMLESS: &str = r"too [2J\u{202e} small";
