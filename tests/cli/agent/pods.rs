//! Services under `guardian run`, with what an orchestrator does to them. Their own logs say what they really ran.

use super::fleet::{Operator, one_stage};
use crate::changes::team::Background;
use crate::shell::Shell;
use crate::supervision::supervisor::{IDLE, Supervisor, shell, wrote};
use serde_json::json;
use std::collections::BTreeSet;

/// The start of a command line for the pod `$POD`.
const RUN: &str = "$G run --instance=$POD --service shop -k web";

/// A project whose application is the script `app.sh`, which ends in an idle loop.
async fn service(script: &str) -> (Shell, Operator) {
    let shell = shell().await;
    shell.write("app.sh", format!("{script}\n{IDLE}"));
    let operator = Operator::of(&shell).await;
    (shell, operator)
}

fn pod(shell: &Shell, name: &str, line: &str) -> Supervisor {
    Supervisor::start(shell, &format!("export POD={name}; {line}"))
}

/// A pod whose container starts again after each exit.
fn restarting_pod(shell: &Shell, name: &str, line: &str) -> Supervisor {
    pod(shell, name, &format!("while [ -e config.toml ]; do {line}; sleep 0.5; done"))
}

#[tokio::test]
async fn a_crash_fails_the_wait_and_the_fix_of_the_crash_loop_is_rolled_out() {
    let (shell, operator) = service("echo $WEB >> $POD.log; [ $WEB != 0 ] || exit 3").await;
    let line = format!("{RUN} --health 'test $WEB != 0' -- sh app.sh");
    let _pods = ["a", "b"].map(|name| restarting_pod(&shell, name, &line));
    operator.sees_healthy(2).await;
    let set = Background::start(&shell, "set web 0 --wait");
    for log in ["a.log", "b.log"] {
        wrote(&shell, log, "0\n0\n0\n").await;
    }
    let reason = "the command exited with status 3 on stable values";
    assert_eq!(operator.sees_health("failing").await["health"]["reason"], reason);
    assert!(set.end().await.fails(14).contains(reason));
    let shown = async || shell.run_line("instance list").ok().contains("RESTARTS").then_some(());
    testkit::until("the list has the restarts", testkit::EVENTUALLY, shown).await;
    operator.sees_end(operator.roll_out_by(json!({"web": 1}), one_stage(50, 1)).await, "applied").await;
    operator.sees_healthy(2).await;
}

#[tokio::test]
async fn a_hang_that_a_probe_ends_with_term_stays_in_its_stage() {
    let (shell, operator) = service("[ $WEB != 2 ] || { echo $POD >> hung; touch $POD.hangs; }").await;
    let probe = "while [ -e config.toml ] && ! rm $POD.hangs 2> /dev/null; do sleep 0.1; done; sleep 1.5";
    let line = format!("{RUN} -- sh app.sh & {probe}; kill $!; wait");
    let _pods = ["a", "b", "c", "d"].map(|name| restarting_pod(&shell, name, &line));
    operator.sees_healthy(4).await;
    operator.sees_end(operator.roll_out_by(json!({"web": 2}), one_stage(50, 20)).await, "aborted").await;
    let hung = wrote(&shell, "hung", "\n").await;
    assert!(hung.lines().collect::<BTreeSet<_>>().len() <= 2, "{hung}");
}

#[tokio::test]
async fn a_pod_that_is_killed_while_it_drains_takes_no_change_and_stops_no_rollout() {
    let (shell, operator) = service("[ $POD = a ] || trap '' TERM; echo $WEB >> $POD.log").await;
    let [_stays, leaves] = ["a", "b"].map(|name| pod(&shell, name, &format!("exec {RUN} -- sh app.sh")));
    operator.sees_healthy(2).await;
    wrote(&shell, "b.log", "1\n").await;
    leaves.signal("TERM");
    operator.sees("is stopping", |instance| instance["stopping"] == true).await;
    let id = operator.roll_out_by(json!({"web": 2}), one_stage(100, 1)).await;
    wrote(&shell, "a.log", "2\n").await;
    leaves.signal("KILL");
    operator.sees_end(id, "applied").await;
    assert_eq!(wrote(&shell, "b.log", "").await, "1\n");
}

#[tokio::test]
async fn a_rollout_and_its_abort_restart_one_of_four_instances_at_a_time() {
    let stop = "trap 'rm $POD.ready; echo down >> events; exit' TERM";
    let (shell, operator) =
        service(&format!("{stop}; sleep 1.2; echo up $WEB >> events; touch $POD.ready")).await;
    let line = format!("exec {RUN} --health 'test -e $POD.ready' -- sh app.sh");
    let _runs = ["a", "b"].map(|name| pod(&shell, name, &line));
    shell.write("restart.sh", "echo down >> events; sleep 0.3; echo up $(cat $POD.json) >> events");
    let _agents = ["c", "d"].map(|name| {
        let settings = format!(
            "[instance]\nid = '{name}'\nservice = 'shop'\n[[file]]\nkey = 'web'\npath = '{name}.json'\n\
             reload = {{ command = ['sh', 'restart.sh'] }}"
        );
        shell.write(&format!("{name}.toml"), settings);
        pod(&shell, name, "exec $G agent --config $POD.toml")
    });
    operator.sees_healthy(4).await;
    shell.write("events", "");
    let id = operator.roll_out_by(json!({"web": 2}), one_stage(100, 600)).await;
    let there = "down\nup 2\n".repeat(4);
    wrote(&shell, "events", &there).await;
    operator.sees_healthy(4).await;
    operator.step(id, "abort").await;
    let back = "down\nup 1\n".repeat(4);
    assert_eq!(wrote(&shell, "events", &back).await, there + &back);
}

#[tokio::test]
async fn a_job_runs_once_on_stable_and_the_end_of_a_rollout_restarts_nothing() {
    let (shell, operator) = service("echo $WEB >> started").await;
    let _pod = pod(&shell, "a", &format!("exec {RUN} -- sh app.sh"));
    operator.sees_healthy(1).await;
    let id = operator.roll_out(json!({"web": 2})).await;
    operator.sees_candidate(id, "applied").await;
    assert_eq!(shell.run_line("run --job --instance=a -k web -- printenv WEB").ok(), "1");
    operator.finish(id).await;
    operator.sees_end(id, "applied").await;
    operator
        .sees("is on stable", |instance| instance["changes"].is_null() && instance["state"] == "current")
        .await;
    assert_eq!(wrote(&shell, "started", "2\n").await, "1\n2\n");
}

#[tokio::test]
async fn a_pod_that_is_not_ready_says_why() {
    let (shell, operator) = service("").await;
    let _pod = pod(&shell, "a", &format!("exec {RUN} --health 'cat ready' -- sh app.sh 2> log"));
    let instance = operator.sees("says why", |instance| instance["health"]["reason"].is_string()).await;
    assert_eq!(instance["health"]["state"], "starting");
    wrote(&shell, "log", "No such file or directory\n").await;
    shell.write("ready", "");
    assert!(operator.sees_health("ok").await["health"]["reason"].is_null());
    let log = wrote(&shell, "log", "the health check passes\n").await;
    assert_eq!(log.matches("not ready yet: the health check failed").count(), 1, "{log}");
}
