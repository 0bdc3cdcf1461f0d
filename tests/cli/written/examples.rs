//! Single documents with the exact text that Guardian writes for them.

use crate::shell::{CommandOutput, Shell};
use std::fs;

/// Runs the agent once with these targets.
fn agent(shell: &Shell, targets: &str) -> CommandOutput {
    shell.write("agent.toml", targets);
    shell.run(&["agent", "--config", "agent.toml", "--once"])
}

fn text(shell: &Shell, file: &str) -> String {
    fs::read_to_string(shell.path(file)).expect("the file exists")
}

#[tokio::test]
async fn the_agent_and_the_commands_write_the_same_yaml() {
    let shell = Shell::new().await;
    let document = r#"{"country":"NO","ssl":"off","ports":"22:22","day":"2026-03-01","n":"1_000","on":1.10,"z":"a\nb\n"}"#;
    let yaml = "country: 'NO'\nssl: 'off'\nports: '22:22'\nday: '2026-03-01'\n'n': '1_000'\n'on': 1.10\nz: |\n  a\n  b\n";
    shell.run(&["set", "web", document]).ok();
    agent(&shell, "[[file]]\nkey = 'web'\npath = 'web.yaml'\n").ok();
    assert_eq!(text(&shell, "web.yaml"), yaml);
    let printed = shell.run(&["get", "web", "-o", "yaml"]).ok();
    assert!(yaml.lines().all(|line| printed.contains(line)), "{printed}");
    let editor = shell.script("editor", "cp \"$1\" edited");
    let shell = shell.with("EDITOR", &editor);
    shell.run(&["edit", "web"]).ok();
    assert_eq!(text(&shell, "edited"), yaml);
}

#[tokio::test]
async fn the_extension_chooses_the_format_in_any_letter_case() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", r#"{"v":"pa$$w0rd"}"#]).ok();
    let file = |path| format!("[[file]]\nkey = 'web'\npath = '{path}'\n");
    let tree = "[[tree]]\nprefix = ''\npath = 'tree'\nformat = 'docker'\n";
    agent(&shell, &[&file("web.YML"), &file("web.Env"), tree].concat()).ok();
    assert_eq!(text(&shell, "web.YML"), "v: pa$$w0rd\n");
    assert_eq!(text(&shell, "web.Env"), "V='pa$$w0rd'\n");
    assert_eq!(text(&shell, "tree/web.env"), "V=pa$$w0rd\n");
    let message = agent(&shell, &file(".env")).fails(1);
    assert!(message.contains("env, dotenv, docker or systemd"), "{message}");
}

#[tokio::test]
async fn two_values_for_one_property_are_refused() {
    let shell = Shell::new().await;
    let target = "[[file]]\nkey = 'web'\npath = 'web.properties'\n";
    shell.run(&["set", "web", r#"{"a":{"b":1}}"#]).ok();
    agent(&shell, target).ok();
    shell.run(&["set", "web", r#"{"a":{"b":1},"a.b":2}"#]).ok();
    let message = agent(&shell, target).fails(1);
    assert!(message.contains("/a/b and /a.b both map to the property a.b"), "{message}");
    assert_eq!(text(&shell, "web.properties"), "a.b=1\n");
}

#[tokio::test]
async fn a_template_has_the_order_and_the_spelling_of_the_document() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", r#"{"/z":1.10,"/a":null,"/m":true}"#]).ok();
    let source = "{% for path, value in configs.web | items %}{{ path ~ '=' ~ value }} {% endfor %}{{ 'x=' ~ true }}\n";
    let utf16: Vec<u8> = format!("\u{feff}{source}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [source.into(), format!("\u{feff}{source}").into_bytes(), utf16] {
        shell.write("web.jinja", bytes);
        agent(&shell, "[[template]]\ntemplate = 'web.jinja'\nconfigs = ['web']\npath = 'web.conf'\n").ok();
        assert_eq!(text(&shell, "web.conf"), "/z=1.10 /a=null /m=true x=true\n");
        fs::remove_file(shell.path("web.conf")).expect("the file exists");
    }
}

#[tokio::test]
async fn run_names_variables_that_are_too_large_together() {
    let shell = Shell::new().await;
    let value = "x".repeat(100_000);
    shell.write("web.json", format!(r#"{{"a":"{value}","b":"{value}","c":"{value}"}}"#));
    shell.run(&["set", "web", "@web.json"]).ok();
    let run = |stack_kib: u32| {
        let script = format!("ulimit -s {stack_kib} && exec \"$0\" run --key web -- true");
        let mut command = shell.command("sh".as_ref(), &["-c", &script]);
        CommandOutput::new(&command.arg(testkit::guardian()).output().expect("sh can be run"), script)
    };
    run(4096).ok();
    let message = run(1024).fails(125);
    assert!(message.contains("a command can get at most 256 KiB"), "{message}");
}
