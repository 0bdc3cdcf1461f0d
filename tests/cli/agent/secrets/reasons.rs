//! The reasons of instances with secret values: the end of a command's output, masked.

use super::{assert_no_leak, database, machine, seal};
use crate::agent::fleet::Operator;
use crate::supervision::supervisor::{IDLE, Supervisor, shell, wrote};
use serde_json::json;

/// Prints a long traceback, whose last line quotes `$1` in three forms.
const TRACEBACK: &str = r#"echo Traceback; seq 1000
echo "ValueError: $1 $(printf %s "$1" | base64) $(printf %s "$1" | od -An -tx1 | tr -d ' ') is refused"; exit 1"#;
const LAST_LINE: &str = "ValueError: *** *** *** is refused";

#[tokio::test]
async fn the_agent_masks_the_secrets_that_it_knows_and_withholds_output_while_there_may_be_others() {
    let settings = "[instance]\n[[file]]\nkey = 'db'\npath = 'db.json'\ncheck = ['sh', 'check.sh', '{path}']";
    let (mut machine, operator) = machine(settings, true).await;
    machine.shell.write("traceback.sh", TRACEBACK);
    machine.shell.write("check.sh", r#"! grep -q bad $1 || sh traceback.sh $(cut -d '"' -f 4 db.json) >&2"#);
    let revision = seal(&operator, "db", "hunter1").await;
    machine.start();
    operator.sees_current(revision).await;
    seal(&operator, "db", "bad").await;
    let instance = operator.sees("rejects", |instance| instance["state"] == "rejected").await;
    let reason = instance["rejected"][0]["reason"].as_str().expect("a reason");
    assert!(reason.contains("the check failed") && reason.ends_with(LAST_LINE), "{reason}");

    // The next process has never seen the password that is in the file.
    machine.kill();
    machine.start();
    machine.is_in("db.json", "rejected", "details_withheld").await;
    operator.sees_current(seal(&operator, "db", "hunter2").await).await;
    seal(&operator, "db", "bad").await;
    machine.is_in("db.json", "rejected", LAST_LINE).await;
    assert_no_leak(&machine, &operator).await;
}

#[tokio::test]
async fn run_rejects_a_candidate_with_the_masked_output_of_its_health_command() {
    let shell = shell().await;
    let operator = Operator::of(&shell).await;
    seal(&operator, "db", "hunter1").await;
    shell.write("traceback.sh", TRACEBACK);
    let health = "test ! -e $DB_PASSWORD || sh traceback.sh $DB_PASSWORD";
    let line =
        format!("exec $G run --health '{health}' -k db -- sh -c 'echo $DB_PASSWORD >> started; {IDLE}'");
    let _run = Supervisor::start(&shell, &line);
    operator.sees_healthy(1).await;
    let id = operator.roll_out(json!({"db": database("hunter2")})).await;
    operator.sees_candidate(id, "applied").await;
    shell.write("hunter2", "");
    let reason = operator.sees_candidate(id, "rejected").await;
    assert!(reason.starts_with("the health check failed") && reason.ends_with(LAST_LINE), "{reason}");
    wrote(&shell, "started", "hunter1\nhunter2\nhunter1\n").await;
}
