//! A change counts as applied only if the application may have taken it: a real nginx, and PID files that mislead.

use super::fleet::Operator;
use super::machine::{Machine, SOON};
use crate::supervision::supervisor::{IDLE, Supervisor, id_in, wrote};
use serde_json::json;
use std::net::TcpListener;
use std::process::Command;
use testkit::{skip_without, until};

/// A master with its workers, which only TERM ends together.
struct NginxMaster(Supervisor);

impl Drop for NginxMaster {
    fn drop(&mut self) {
        // It may have ended.
        let _ = Command::new("kill").arg(self.0.0.id().to_string()).status().and_then(|_| self.0.0.wait());
    }
}

#[tokio::test]
async fn nginx_keeps_its_tree_unless_it_takes_the_new_one() {
    let runs = |program: &&str| Command::new(program).arg("-v").output().is_ok();
    let Some(nginx) = ["nginx", "/usr/sbin/nginx"].into_iter().find(runs) else {
        return skip_without("the reloads of nginx", "nginx");
    };
    let mut machine = Machine::new(&format!(
        "[[tree]]\nprefix = 'nginx/'\npath = 'conf'
        check = ['{nginx}', '-t', '-e', 'stderr', '-c', '{{path}}/nginx.conf']
        reload = {{ signal = 'HUP', pid_file = 'pid' }}"
    ))
    .await;
    let operator = Operator::of(&machine.shell).await;
    let home = machine.shell.path("").display().to_string();
    let site = |more: &str| format!("server {{ listen unix:{home}/site.sock; {more} }}");
    let answer = async || {
        let client = reqwest::Client::builder().unix_socket(format!("{home}/site.sock")).build().ok()?;
        client.get("http://site/").send().await.ok()?.text().await.ok()
    };

    // As in Debian, the sites are included by their absolute path, which does not exist on a new host.
    let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        .map(|name| format!("{name}_temp_path {home}/{name};"));
    let main = format!(
        "daemon off; pid {home}/pid; error_log stderr; events {{}}
        http {{ access_log off; {} include {home}/conf/site; }}",
        temporary.concat()
    );
    let stable = site("return 200 old;");
    operator.set("nginx/nginx.conf", json!(main)).await;
    let revision = operator.set("nginx/site", json!(stable)).await;
    machine.start();
    operator.sees_current(revision).await;
    wrote(&machine.shell, "log", "the reload is unconfirmed: the PID file pid is empty").await;
    let line = format!("exec {nginx} -e stderr -c {home}/conf/nginx.conf");
    let _master = NginxMaster(Supervisor::start(&machine.shell, &line));
    assert_eq!(until("nginx answers", SOON, answer).await, "old");

    let taken = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let listen = format!("listen {};", taken.local_addr().expect("an address"));
    for (fault, expected) in [("gzipp on;", "gzipp"), (&listen, "nginx started no new worker")] {
        let id = operator.roll_out(json!({"nginx/site": site(fault)})).await;
        let reason = operator.sees_candidate(id, "rejected").await;
        assert!(reason.contains(expected), "{reason}");
        machine.has("conf/site", &stable).await;
        operator.step(id, "abort").await;
    }

    let id = operator.roll_out(json!({"nginx/site": site("return 200 new;")})).await;
    operator.sees_candidate(id, "applied").await;
    assert_eq!(machine.is_in("conf", "applied", "").await["reload"], "confirmed");
    until("nginx has the change", SOON, async || answer().await.filter(|text| text == "new")).await;
}

#[tokio::test]
async fn an_application_that_writes_its_pid_file_late_is_still_reloaded() {
    let mut machine = Machine::new(
        "[instance]\nhealth = ['test', '-s', 'pid']
        [[file]]\nkey = 'app'\npath = 'app.json'\nreload = { signal = 'HUP', pid_file = 'pid' }",
    )
    .await;
    Operator::of(&machine.shell).await.set("app", json!(1)).await;

    // It has read its config before the agent writes the new one.
    let script = format!("trap 'cat app.json > loaded' HUP; echo $$ > late; {IDLE}");
    let _application = Supervisor::start(&machine.shell, &script);
    machine.start();
    wrote(&machine.shell, "log", "the reload is unconfirmed").await;
    machine.shell.write("pid", id_in(&machine.shell, "late").await.to_string());
    machine.has("loaded", "1\n").await;
}

#[tokio::test]
async fn a_healthy_application_needs_its_pid_file_but_no_new_worker() {
    let mut machine = Machine::new(
        "[instance]\nhealth = ['true']
        [[file]]\nkey = 'app'\npath = 'app.json'\nreload = { signal = 'HUP', pid_file = 'pid' }",
    )
    .await;
    let operator = Operator::of(&machine.shell).await;
    operator.set("app", json!(1)).await;
    machine.start();
    machine
        .is_in("app.json", "reload_failed", "the health check passes, but the PID file pid does not")
        .await;

    // It reloads in place, and has a child that stays.
    let script = format!("trap 'cat app.json > loaded' HUP; ({IDLE}) & echo $$ > pid; {IDLE}");
    let _application = Supervisor::start(&machine.shell, &script);
    id_in(&machine.shell, "pid").await;
    let id = operator.roll_out(json!({"app": 2})).await;
    operator.sees_candidate(id, "applied").await;
    machine.has("loaded", "2\n").await;
    assert_eq!(machine.is_in("app.json", "applied", "").await["reload"], "unconfirmed");
    let metrics = machine.get("/metrics").await.expect("an answer").2;
    assert!(metrics.contains("guardian_agent_target_reload_unconfirmed{path=\"app.json\"} 1"), "{metrics}");
}
