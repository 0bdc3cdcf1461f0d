//! Secret values on the command line.

mod imports;
mod kills;
mod moves;
mod plans;
mod prompt;
mod reads;
mod writes;

use crate::shell::{CommandOutput, Shell};

/// Every secret of these tests begins so.
const PLAINTEXT: &str = "hunter";
const CIPHERTEXT: &str = "guardian:secret:";

/// A shell whose config `db` has the secret `/pin`. The name is no hint of a secret.
async fn sealed() -> Shell {
    let shell = Shell::new().await;
    shell.run_line(r#"set db {"host":"a","pin":"hunter1"} --secret /pin"#).ok();
    shell
}

/// Both outputs of a command with this status. Asserts that they have neither plaintext nor ciphertext.
#[track_caller]
fn discreet(output: CommandOutput, status: i32) -> String {
    let text = output.out.clone() + &output.fails(status);
    assert!(!text.contains(PLAINTEXT) && !text.contains(CIPHERTEXT), "{text}");
    text
}

/// Asserts that a command is [`discreet`], and prints all the parts.
#[track_caller]
fn check(shell: &Shell, line: &str, status: i32, parts: &[&str]) -> String {
    let text = discreet(shell.run_line(line), status);
    assert!(parts.iter().all(|part| text.contains(part)), "{line}: {parts:?}\n{text}");
    text
}

/// The plaintext of what `get` selects. Asserts that it needs `--reveal`.
#[track_caller]
fn revealed(shell: &Shell, selection: &str) -> String {
    let stored = shell.run_line(&format!("get {selection}")).ok();
    assert!(stored.contains(CIPHERTEXT) && !stored.contains(PLAINTEXT), "{stored}");
    shell.run_line(&format!("get {selection} --reveal")).ok()
}

/// Runs the suggested commands that follow a label in a real shell. Returns their messages.
#[track_caller]
fn follow(shell: &Shell, text: &str, label: &str) -> String {
    let commands: Vec<&str> = text.split(label).skip(1).filter_map(|rest| rest.lines().next()).collect();
    assert!(!commands.is_empty(), "{text}");
    let script = format!("guardian() {{ \"$0\" \"$@\"; }}\n{}", commands.join("\n"));
    let output = shell.command("sh".as_ref(), &["-ec", &script]).arg(testkit::guardian()).output();
    discreet(CommandOutput::new(&output.expect("sh can be run"), script), 0)
}

/// A shell in the same project that may write, but not read secrets.
async fn editor(shell: &Shell) -> Shell {
    let permissions = [
        "config:document:read",
        "config:document:write",
        "config:schema:read",
        "project:environment:read",
        "project:environment:write",
    ];
    let options = permissions.map(|name| format!("--permission {name}")).join(" ");
    let key = shell.run_line(&format!("api-key create editor -o raw {options}")).ok();
    let project = shell.variable("GUARDIAN_PROJECT");
    Shell::without_project().await.with("GUARDIAN_PROJECT", project).with("GUARDIAN_TOKEN", &key)
}
