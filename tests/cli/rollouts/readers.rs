//! `--wait` for a direct change, and `guardian instance`.

use super::fleet::{HARMLESS, HOSTILE, PlayedFleet};
use crate::changes::team::Background;
use crate::dev_cluster::cluster;
use guardian_client::{Client, Method};
use serde_json::json;

#[tokio::test]
async fn the_wait_ends_when_the_readers_of_the_key_have_applied_it() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    assert_eq!(shell.run_line("set web 2 --wait").ok(), "web has version 2.\nNo live instance reads it.");
    shell.run_line("env create eu --base default").ok();
    fleet.report("web-1", json!({"keys": ["web"]}));
    fleet.report("other", json!({"prefixes": ["db"]}));
    fleet.report_in("eu", "heir", json!({"prefixes": ["we"]}));

    let mut set = Background::start(shell, "set web 3 --wait --wait-timeout 10m");
    set.prints("web has version 3.").await;
    fleet.report("web-1", json!({"keys": ["web"]}));
    set.prints("waiting for the readers: 1 applied, 1 pending\n").await;
    fleet.report_in("eu", "heir", json!({"prefixes": ["we"]}));
    assert_eq!(set.end().await.ok(), "web has version 3.\nApplied by 2 instances.");
}

#[tokio::test]
async fn the_wait_for_a_large_fleet_hears_every_late_report() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    let client =
        Client::builder().endpoints([cluster().await.url(0)]).api_key(fleet.host.variable("GUARDIAN_TOKEN"));
    let environment =
        client.build().expect("a client").environment(shell.variable("GUARDIAN_PROJECT"), "default");
    let report_all = async || {
        let report = json!({"boot_id": "1", "applied_revision": fleet.json("get web")["revision"]});
        for number in 0..201 {
            let call = environment.call(Method::PUT, &["instances", &format!("web-{number}")]);
            call.body(&report).send().await.expect("stored");
        }
    };
    report_all().await;
    let message = shell.run_line("set web 2 --wait --wait-timeout 1s").fails(15);
    assert!(message.contains("use a longer --wait-timeout"), "{message}");

    let mut set = Background::start(shell, "set web 3 --wait --wait-timeout 10m");
    set.prints("web has version 3.").await;
    fleet.report("worker", json!({"rejected": [{"key": "web", "reason": "no"}]}));
    report_all().await;
    let message = set.end().await.fails(14);
    assert!(message.contains("in all: 201 applied, 1 rejected"), "{message}");
}

#[tokio::test]
async fn a_reader_that_rejects_the_change_is_named() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    let rejects = |key| json!({"rejected": [{"key": key, "reason": HOSTILE}]});
    // These rejections are about an older version, and about another config.
    fleet.report("web-1", rejects("web"));
    fleet.report("web-2", rejects("db"));
    let mut set = Background::start(shell, "set web 2 --wait --wait-timeout 10m");
    set.prints("2 pending").await;
    fleet.report("web-1", rejects("web"));
    fleet.report("web-2", rejects("db"));
    // The same command again changes nothing, and has the same result.
    for message in [set.end().await.fails(14), shell.run_line("set web 2 --wait").fails(14)] {
        assert!(message.contains("the change was made, but 1 instance rejected it"), "{message}");
        assert!(message.contains(&format!("web-1 in default: rejected web: {HARMLESS}\n")), "{message}");
        assert!(message.contains("in all: 1 applied, 1 rejected"), "{message}");
    }
}

#[tokio::test]
async fn every_direct_change_names_a_reader_that_does_not_answer() {
    let fleet = PlayedFleet::new().await;
    let shell = fleet.shell.with("EDITOR", "sed -i s/2/7/");
    let fleet = PlayedFleet { shell, ..fleet };
    let shell = &fleet.shell;
    let revision = fleet.json("get web")["revision"].clone();
    for line in ["env create test", "set web 5 --env test", "pull -f config"] {
        shell.run_line(line).ok();
    }
    shell.write("config/default/web.json", "8");
    shell.write("config/default/db.json", "8");
    shell.write("all.ndjson", shell.run_line("export").ok() + "\n");
    for line in [
        "set web 2",
        "edit web",
        "delete web",
        "undelete web",
        "rollback web 2",
        "promote web --from test --to default --strategy from --yes",
        "apply -f config --yes",
        &format!("rollback --all --to {revision} --yes"),
        "set web 3 --propose",
        "import all.ndjson",
        "set web 4 --emergency outage",
    ] {
        fleet.report("mute", json!({"applied_revision": revision}));
        let message = shell.run_line(&format!("{line} --wait --wait-timeout 0")).fails(15);
        assert!(message.contains("1 instance did not answer"), "{line}: {message}");
        assert!(message.contains("mute in default: no answer"), "{line}: {message}");
    }
}

#[tokio::test]
async fn the_list_says_who_runs_which_version() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    fleet.report("old", json!({"labels": {"zone": "a", "tier": "web"}}));
    shell.run_line("set web 2").ok();
    fleet.report("new", json!({"labels": {"zone": "a"}}));
    fleet.report(
        "db-1",
        json!({"sdk": "go/0.3.0", "keys": ["db"], "rejected": [{"key": "db", "reason": HOSTILE}]}),
    );

    let list = shell.run_line("instance list --key web");
    assert!(list.err.contains("web: 1 on version 1, 1 on version 2."), "{list:?}");
    let table = list.ok();
    assert!(
        table.contains("\nnew  current  version 2") && table.contains("\nold  behind   version 1"),
        "{table}"
    );
    for (options, ids) in [
        ("--state behind", "old"),
        ("--label zone=a", "new\nold"),
        ("--label zone=a --label tier=web", "old"),
        ("--limit 1", "db-1"),
    ] {
        assert_eq!(shell.run_line(&format!("instance list {options} -o name")).ok(), ids, "{options}");
    }
    shell.run_line("instance list --label zone").fails(2);
    for line in ["instance list", "instance get db-1"] {
        let text = shell.run_line(line).ok();
        assert!(text.contains(&format!("rejects db: {HARMLESS}")) && text.contains(" go/0.3.0"), "{text}");
    }
    assert_eq!(shell.run_line("instance delete old").ok(), "Forgot the instance old.");
    assert!(shell.run_line("instance delete nobody").fails(3).contains("guardian instance list"));
    fleet.host.run_line("set web 3").fails(6);
}

#[tokio::test]
async fn a_reader_that_was_unhealthy_before_holds_the_wait_only_if_there_is_no_other() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    fleet.report("sick", json!({"health": {"state": "failing", "reason": HOSTILE}}));
    let text = "sick in default: unhealthy since before the change";
    assert!(shell.run_line("set web 2 --wait --wait-timeout 0").fails(15).contains(text));
    fleet.report("well", json!({}));
    assert!(shell.run_line("set web 2 --wait").fails(0).contains(text));
    let table = shell.run_line("instance list").ok();
    assert!(table.contains(" failing ") && table.contains(&format!("unhealthy: {HARMLESS}")), "{table}");
}

#[tokio::test]
async fn a_seal_names_the_readers_that_may_not_read_secrets() {
    let fleet = PlayedFleet::new().await;
    fleet.shell.run_line(r#"set web {"pin":"1234"}"#).ok();
    fleet.report("web-1", json!({}));
    let text = "lack config:secret:read, and will not get the config: default/web-1";
    assert!(fleet.shell.run_line("set web --seal /pin --dry-run").ok().contains(text));
    assert!(fleet.shell.run_line("set web --seal /pin").fails(0).contains(text));
    fleet.shell.write("d/web.json", r#"{"password":"hunter1"}"#);
    fleet.shell.run_line("export file --all").ok();
    fleet.shell.run_line("pull -f c").ok();
    fleet.shell.write("c/default/web.json", r#"{"pin":"5678"}"#);
    for line in ["import --from dir d --seal --yes", "import file", "apply -f c --yes"] {
        assert!(fleet.shell.run_line(line).fails(0).contains(text), "{line}");
    }
}

#[tokio::test]
async fn the_wait_says_what_the_application_really_has() {
    let fleet = PlayedFleet::new().await;
    let shell = &fleet.shell;
    fleet.report("web-1", json!({"needs_restart": ["web"]}));
    let text = shell.run_line("set web 1 --wait").ok();
    assert!(text.ends_with(".\nThe change needs a restart of 1 instance: web-1 in default."), "{text}");
    assert!(!text.contains("Applied"), "{text}");
    assert!(shell.run_line("instance list").ok().contains("needs a restart for web"));

    for line in ["flag set sale --on", "flag kill sale"] {
        shell.run_line(line).ok();
    }
    let revision = fleet.json("get sale")["revision"].take();
    let rejected = json!([{"key": "web", "reason": "too small"}]);
    fleet.report("web-1", json!({"applied_revision": revision, "sdk": "go/0.3.0", "rejected": rejected}));
    let message = shell.run_line("flag kill sale --wait").fails(14);
    assert!(message.contains("another config keeps it from 1 instance"), "{message}");
    assert!(message.contains("sale: held back, because the application rejects web"), "{message}");

    fleet.report("web-1", json!({"crash": HOSTILE}));
    assert!(shell.run_line("instance get web-1").ok().contains(&format!("crashed: {HARMLESS}")));
}
