//! A command or a watch in a pipeline ends when its reader has gone.

use super::forms::{Form, test_both_forms};
use super::supervisor::{Supervisor, shell, wrote};

test_both_forms! {
    a_pipeline_ends_with_its_reader,
    a_filter_that_the_command_has_started_writes_its_last_lines,
}

async fn a_pipeline_ends_with_its_reader(form: Form) {
    let shell = form.shell().await;
    for (writer, expected) in [
        ("watch", "put web version 1 1\n0\n"),
        ("watch -- sh -c 'echo $GUARDIAN_KEY'", "web\n0\n"),
        ("watch -- yes", "y\n0\n"),
        ("run --key web --restart -- yes", "y\n141\n"),
    ] {
        let line = format!("$G {writer} | head -1 > out; echo ${{PIPESTATUS[0]}} >> out");
        Supervisor::start(&shell, &line).end().await;
        assert_eq!(wrote(&shell, "out", "\n").await, expected, "{writer}");
        assert_eq!(wrote(&shell, "err", "").await, "", "{writer}");
    }
}

#[tokio::test]
async fn a_change_that_could_not_be_printed_is_not_recorded_as_handled() {
    let shell = shell().await;
    Supervisor::start(&shell, "$G watch --once --state-dir state -- yes | head -1").end().await;
    assert_eq!(shell.run(&["watch", "--once", "--state-dir", "state", "--", "cat"]).ok(), "1");
}

async fn a_filter_that_the_command_has_started_writes_its_last_lines(form: Form) {
    let shell = form.shell().await;
    let script = "exec > >(sort -r > out); seq 3";
    shell.run(&["run", "--key", "web", "--", "bash", "-c", script]).ok();
    assert_eq!(wrote(&shell, "out", "").await, "3\n2\n1\n");
}
