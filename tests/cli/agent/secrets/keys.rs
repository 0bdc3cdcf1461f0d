//! A private key on its way to a file, and the API key of the agent that writes it.

use super::{PERMISSION, machine};
use crate::shell::Shell;

#[tokio::test]
async fn after_a_grant_a_running_agent_writes_a_key_that_ssh_accepts() {
    let target = "[instance]\n[[file]]\nkey = \"deploy\"\npath = \"id\"\nformat = \"raw\"\nmode = \"0600\"\n";
    let (mut machine, operator) = machine(target, false).await;
    let keygen = |shell: &Shell, words: &[&str]| {
        let output = shell.command("ssh-keygen".as_ref(), words).output().expect("ssh-keygen is installed");
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    };
    keygen(&machine.shell, &["-t", "ed25519", "-N", "", "-f", "made"]);
    machine.shell.run_with(&machine.text("made"), &["set", "deploy", "--secret", ""]).ok();
    machine.start();
    operator.sees("lacks the permission", |instance| instance.to_string().contains(PERMISSION)).await;
    let id = machine.shell.run_line("api-key list -o name").ok();
    machine.shell.run(&["api-key", "grant", &id, PERMISSION]).ok();
    machine.has("id", &machine.text("made")).await;
    assert_eq!(keygen(&machine.shell, &["-y", "-f", "id"]), machine.text("made.pub"));
}

#[tokio::test]
async fn an_unknown_environment_in_a_scope_is_pointed_out() {
    let shell = Shell::new().await;
    let warned = shell.run_line("api-key create app --only-env default --only-env prdo").fails(0);
    assert!(warned.contains("no environment prdo") && !warned.contains("environment default"), "{warned}");
}
