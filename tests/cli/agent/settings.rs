//! An operator checks and changes the settings of an agent.

use crate::shell::Shell;
use std::fs;

/// Writes settings with two applications. `reload` is that of the first.
fn write_settings(shell: &Shell, reload: &str) {
    let file =
        |name, reload| format!("[[file]]\nkey = 'web'\npath = '{name}.json'\nreload = {{ {reload} }}\n");
    shell.write("agent.toml", file("a", reload) + &file("b", "command = ['touch', 'b.done']"));
}

#[tokio::test]
async fn a_pending_reload_outlasts_a_change_of_its_settings() {
    let shell = Shell::new().await;
    shell.run_line("set web 1").ok();
    let reloads = |status| {
        let output = shell.run_line("agent --config agent.toml --once");
        assert_eq!(output.status, status, "{output:?}");
        ["a.done", "b.done"].map(|name| fs::remove_file(shell.path(name)).is_ok())
    };
    write_settings(&shell, "command = ['sleep', '60'], timeout_ms = 1");
    assert_eq!(reloads(1), [false, true]);
    write_settings(&shell, "command = ['touch', 'a.done']");
    assert_eq!(reloads(0), [true, false]);
    // The markers of release 0.2.0: for the second application, and for settings that have changed since.
    shell.write("agent.state/reload.df6bee7f", "");
    assert_eq!(reloads(0), [false, true]);
    shell.write("agent.state/reload.00000000", "");
    assert_eq!(reloads(0), [true, true]);
    assert_eq!(reloads(0), [false, false]);
}

#[test]
fn check_config_knows_the_file_of_an_agent() {
    let shell =
        Shell::empty().with("GUARDIAN_SERVER", "http://guardian.test").with("GUARDIAN_PROJECT", "shop");
    let check = || shell.run_line("check-config --config agent.toml");
    write_settings(&shell, "command = ['true']");
    assert_eq!(check().ok(), "agent.toml: valid settings for an agent of project shop");
    assert!(!shell.path("agent.state").exists());
    write_settings(&shell, "signal = 'HUP'");
    assert!(check().fails(64).contains("`reload` needs either"));
}
