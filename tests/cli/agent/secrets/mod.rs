//! Secret values on their way to applications: plaintext or a refusal, and no copy anywhere else.

mod commands;
mod drop_in;
mod files;
mod keys;
mod library;
mod reasons;
mod rollouts;

use super::fleet::Operator;
use super::machine::Machine;
use crate::shell::Shell;
use guardian_client::CallPrecondition;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

/// A part of every secret value in these tests.
const MARK: &str = "hunter";
const PERMISSION: &str = "config:secret:read";

fn database(password: &str) -> Value {
    json!({"password": password})
}

/// The text of a JSON file with this password.
fn file(password: &str) -> String {
    format!("{}\n", database(password))
}

/// Writes a config with a sealed password. Returns the revision.
async fn seal(operator: &Operator, key: &str, password: &str) -> u64 {
    let put = operator.environment.put(key, &database(password), CallPrecondition::Any);
    put.secret("/password").await.expect("a change").meta.revision
}

async fn unseal(operator: &Operator, key: &str, password: &str) {
    let put = operator.environment.put(key, &database(password), CallPrecondition::Any);
    put.unseal("/password").await.expect("a change");
}

/// The secret of a new API key that reads and reports.
fn api_key(shell: &Shell, may_reveal: bool) -> String {
    let more = if may_reveal { " --permission config:secret:read" } else { "" };
    let rights = format!("--permission config:document:read --permission fleet:instance:report{more}");
    shell.run_line(&format!("api-key create app-{may_reveal} -o raw {rights}")).ok()
}

/// A machine whose agent has its own API key.
async fn machine(settings: &str, may_reveal: bool) -> (Machine, Operator) {
    let machine = Machine::new(settings).await;
    machine.shell.write("app.key", api_key(&machine.shell, may_reveal));
    machine.shell.write("agent.toml", machine.text("agent.toml").replace("admin.key", "app.key"));
    let operator = Operator::of(&machine.shell).await;
    (machine, operator)
}

/// The text of all files in a folder.
fn stored(folder: &Path) -> String {
    let files = fs::read_dir(folder).expect("the folder").flatten();
    files.filter_map(|file| fs::read_to_string(file.path()).ok()).collect()
}

/// Searches all that an agent stores, logs, shows and reports.
async fn assert_no_leak(machine: &Machine, operator: &Operator) {
    let mut texts = vec![
        stored(&machine.shell.path("agent.state")),
        machine.text("log"),
        json!(operator.instances().await).to_string(),
    ];
    for path in ["/status", "/metrics", "/readyz"] {
        texts.push(machine.get(path).await.expect("an answer").2);
    }
    for text in texts {
        assert!(!text.to_lowercase().contains(MARK), "{text}");
    }
}
