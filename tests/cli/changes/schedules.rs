//! Several scheduled steps for one config, and options that do not fit into a request.

use crate::shell::Shell;
use serde_json::{Value, json};

/// Schedules a change, and returns the document that its request will leave.
fn scheduled(shell: &Shell, line: &str) -> Value {
    let id = shell.run_line(&format!("{line} -o name")).ok();
    let mut request: Value =
        serde_json::from_str(&shell.run_line(&format!("change show {id} -o json")).ok()).expect("JSON");
    assert_eq!(request["stale"], false);
    request["effects"][0]["after"].take()
}

#[tokio::test]
async fn commands_work_from_the_document_at_their_time() {
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected --base default").ok();
    for name in ["default", "prod"] {
        shell.run(&["set", name, r#"{"a": 0, "b": 0}"#]).ok();
        shell.run_line(&format!("flag set sale-{name}")).ok();
        shell.run_line(&format!("flag disable sale-{name}")).ok();
        let step = |line: String| scheduled(&shell, &format!("{line} -e {name}"));
        step(format!("set {name} 20 --pointer /a --at 1h"));
        assert_eq!(step(format!("set {name} 1 --pointer /b --at 2h")), json!({ "a": 20, "b": 1 }));
        assert_eq!(step(format!("set {name} 0 --pointer /a --at 3h")), json!({ "a": 0, "b": 1 }));
        assert_eq!(step(format!("flag on sale-{name} --at 1h"))["state"], "ENABLED");
        assert_eq!(step(format!("flag off sale-{name} --at 2h"))["targeting"]["if"][1], "off");
    }
    assert!(shell.run_line("set default 5 --at 10m").fails(4).contains("change request 1 is scheduled"));
    shell.write("export", shell.run_line("export").ok().replace(r#""a":0"#, r#""a":9"#) + "\n");
    for line in ["import export", "promote --from default --to prod", "schema unbind --key default"] {
        assert!(
            shell.run_line(&format!("{line} --at 9h")).fails(4).contains("change request 1 is scheduled")
        );
    }
    for line in ["set default 5 --dry-run", "import export --dry-run", "change withdraw 2"] {
        let told = shell.run_line(line).err;
        assert_eq!(told.matches("change request 3, which is scheduled").count(), 1, "{told}");
    }
}

#[tokio::test]
async fn options_past_the_limits_are_refused_before_they_are_sent() {
    let shell = Shell::new().await;
    shell.write("plan.json", json!({ "stages": vec![json!({ "bake_seconds": 1 }); 10_000] }).to_string());
    assert!(shell.run_line("set a 5 --plan plan.json --dry-run").fails(2).contains("at most 11 stages"));
    for name in ["message", "emergency", "waive"] {
        let refused = shell.run(&["set", "a", "5", &format!("--{name}"), &"x".repeat(100_000)]).fails(2);
        assert!(refused.contains(&format!("`{name}` is too long")), "{refused}");
    }
}
