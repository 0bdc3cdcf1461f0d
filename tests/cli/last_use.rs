//! The last use of configs on real processes: who counts, what the lists show, and the warning of each removal.

use crate::dev_cluster::cluster;
use crate::shell::Shell;
use crate::terminal::on_terminal;
use guardian_client::{Client, Method};
use serde_json::{Value, json};
use testkit::{EVENTUALLY, until};

/// Waits until exactly these keys are listed, because another node may have served the read.
async fn await_names(shell: &Shell, line: &str, expected: &[&str]) {
    let listed = || shell.run_line(&format!("{line} -o name")).ok();
    until(line, EVENTUALLY, async || listed().lines().eq(expected.iter().copied()).then_some(())).await;
}

#[tokio::test]
async fn programs_keep_keys_in_use_and_tools_do_not() {
    let shell = Shell::new().await;
    for key in ["edited", "fetched", "listed.a", "run.a"] {
        shell.run_line(&format!("set {key} 1")).ok();
    }
    for flag in ["cart", "stale"] {
        shell.run_line(&format!("flag set {flag} --on")).ok();
    }
    let folder = shell.path("folder").display().to_string();
    for line in ["flag list", "flag kill stale", "export", "history edited", "set edited 2", "matrix"] {
        shell.run_line(line).ok();
    }
    shell.run(&["pull", "-f", &folder]).ok();
    shell.run(&["plan", "-f", &folder]).ok();
    await_names(&shell, "list --unused", &["cart", "edited", "fetched", "listed.a", "run.a", "stale"]).await;

    shell.run_line("get fetched").ok();
    shell.run_line("flag evaluate cart").ok();
    shell.run_line("list listed. --content -o json").ok();
    shell.run_line("run --prefix run. --instance -- true").ok();
    await_names(&shell, "list --unused", &["edited", "stale"]).await;
    await_names(&shell, "flag list --unused", &["stale"]).await;
    await_names(&shell, "list --unused=1", &[]).await;

    let table = shell.run_line("list").ok();
    let use_cell =
        |line: &str| line.split_whitespace().nth(4).unwrap_or_default().replace(char::is_numeric, "0");
    let cells: Vec<_> = table.lines().skip(1).map(use_cell).collect();
    assert_eq!(cells, ["0000-00-00", "none", "0000-00-00", "unknown", "0000-00-00", "none"], "{table}");
}

#[tokio::test]
async fn a_key_in_use_is_removed_only_by_name() {
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected --base default").ok();
    shell.run_line("env create empty").ok();
    shell.run_line("set idle 1").ok();
    let without_db = shell.write("export.jsonl", shell.run_line("export").ok()).display().to_string();
    let folder = shell.path("folder").display().to_string();
    shell.run(&["pull", "-f", &folder]).ok();
    let revision = shell.run_line("set idle 2 -o json").ok();
    let revision = serde_json::from_str::<Value>(&revision).expect("JSON")["revision"].to_string();
    shell.run_line("set db 1").ok();
    shell.run_line("get db -e prod").ok();
    await_names(&shell, "list --unused", &["idle"]).await;

    let removal = "this removes db from prod, where a program used it";
    let check = |line: &str, is_refused: bool| {
        let output = shell.run_line(line);
        let text = format!("{}{}", output.out, output.err);
        assert!(text.contains(removal), "{line}: {text}");
        assert!(!text.contains("removes idle") && !text.contains("from default, where"), "{line}: {text}");
        assert_eq!(
            (output.status != 0, text.contains("--allow in_use")),
            (is_refused, is_refused),
            "{line}: {text}"
        );
    };
    for line in [
        "env update prod --base empty".to_owned(),
        format!("import {without_db} --mode replace --yes"),
        format!("plan -f {folder} --prune --overwrite"),
        format!("apply -f {folder} --prune --overwrite --yes"),
    ] {
        check(&line, true);
    }
    for line in [
        "delete db -e default --dry-run".to_owned(),
        "delete db -e prod --hide --dry-run".to_owned(),
        "move db database --dry-run".to_owned(),
        "env delete prod --inherited --dry-run".to_owned(),
        format!("rollback --all --to {revision} -e default --dry-run"),
        format!("plan -f {folder} --prune --overwrite --allow in_use"),
        "delete db -e default --propose".to_owned(),
        "delete db -e default".to_owned(),
    ] {
        check(&line, false);
    }
}

#[tokio::test]
async fn a_caller_learns_only_the_uses_of_what_it_may_read() {
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected --base default").ok();
    for line in ["set cart.a 1", "set cart.b 1", "set db 1", "get cart.a -e prod"] {
        shell.run_line(line).ok();
    }
    await_names(&shell, "list --unused", &["cart.b", "db"]).await;

    let create =
        "api-key create narrow --permission config:document:read --only-env default --only-prefix cart.";
    let key: Value = serde_json::from_str(&shell.run_line(&format!("{create} -o json")).ok()).expect("JSON");
    let client =
        Client::builder().endpoints([cluster().await.url(0)]).api_key(key["key"].as_str().expect("a key"));
    let project = client.build().expect("a client").project(shell.variable("GUARDIAN_PROJECT"));
    let items = project.call(Method::GET, &["uses"]).query("page_size", 1).pages::<Value>().all().await;

    let own = json!([{"environment": "default", "state": "unknown", "unknown_reason": "no_access"}]);
    let item =
        |key| json!({"key": key, "state": "unknown", "unknown_reason": "no_access", "environments": own});
    assert_eq!(items.expect("permitted"), [item("cart.a"), item("cart.b")]);
}

#[tokio::test]
async fn a_terminal_asks_before_a_key_in_use_is_deleted() {
    let shell = Shell::new().await;
    for line in ["set used 1", "set seen 1", "get used"] {
        shell.run_line(line).ok();
    }
    on_terminal(&shell, "", "get seen").ok();
    assert!(!on_terminal(&shell, "", "delete seen").ok().contains("[y/N]"));

    let refused = on_terminal(&shell, "n\n", "delete used");
    assert!(refused.status == 1 && refused.out.contains("where a program used it"), "{}", refused.out);
    assert_eq!(shell.run_line("list -o name").ok(), "used");
}
