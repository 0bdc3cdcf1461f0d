//! Every changing command is refused in a protected environment, and can propose its change or force it.

use super::team::Team;
use serde_json::Value;

/// A team whose `prod` also has a schema, a history, a deleted config and a base. Returns an early revision.
async fn prepared() -> (Team, String) {
    let team = Team::new().await;
    let drafts = team.author.path("").display().to_string();
    let team = Team { author: team.author.with("EDITOR", "sed -i s/2/7/").with("TMPDIR", &drafts), ..team };
    let shell = &team.author;
    let config: Value = serde_json::from_str(&shell.run_line("get web -o json").ok()).expect("JSON");
    for line in ["env create common", "set web 5 --env default", "schema set any true"] {
        shell.run_line(line).ok();
    }
    for line in ["set web 2 --schema any", r#"set db {"pool":1}"#, "set old 1", "delete old"] {
        shell.run_line(&format!("{line} --emergency setup")).ok();
    }
    shell.write("files/new.json", "1");
    shell.run_line("pull -f config").ok();
    shell.write("config/prod/db.json", "3");
    let export = shell.run_line("export").ok().replace(r#"{"pool":1}"#, r#"{"pool":4}"#);
    shell.write("prod.ndjson", export + "\n");
    (team, config["revision"].to_string())
}

#[tokio::test]
async fn each_command_says_how_to_propose_and_then_proposes() {
    let (team, revision) = prepared().await;
    let shell = &team.author;
    let project = shell.variable("GUARDIAN_PROJECT");
    let before = shell.run_line("log --all-envs -o json").ok();
    let lines = [
        "set web 3".to_owned(),
        "set db 2 --pointer /pool".to_owned(),
        r#"patch db --merge {"pool":3}"#.to_owned(),
        "edit web".to_owned(),
        "delete web".to_owned(),
        "undelete old".to_owned(),
        "rollback web".to_owned(),
        format!("rollback --all --to {revision} --yes"),
        "promote web --from default --to prod --strategy from --yes".to_owned(),
        "schema bind any --key db".to_owned(),
        "schema unbind --key web".to_owned(),
        "schema set any {}".to_owned(),
        "env update prod --base common".to_owned(),
        "apply -f config --yes".to_owned(),
        "import prod.ndjson".to_owned(),
        "import files --from dir --yes".to_owned(),
        format!("project update {project} --keep-versions 1"),
        format!("project purge {project} --yes"),
        format!("project purge-policy {project} --after-days 1"),
        "policy set prod --approvals 0".to_owned(),
        "policy delete prod".to_owned(),
    ];
    for (at, line) in lines.iter().enumerate() {
        let message = shell.run_line(line).fails(4);
        assert!(message.contains("repeat the command with --propose; add --wait"), "{line}: {message}");
        assert!(!message.contains("propose=true"), "{line}: {message}");
        let id = at + 1;
        let printed = shell.run_line(&format!("{line} --propose")).ok();
        assert!(
            printed.starts_with(&format!("Proposed change request {id}. It needs 1 approval.\n")),
            "{line}: {printed}"
        );
        assert!(printed.ends_with(&format!("/ui/projects/{project}/changes/{id}")), "{line}: {printed}");
    }
    assert_eq!(shell.run_line("log --all-envs -o json").ok(), before, "nothing was changed");
    assert_eq!(team.approver.run_line("change inbox -o name").ok().lines().count(), lines.len());
}

#[tokio::test]
async fn a_dry_run_shows_the_impact_and_an_unchanged_document_needs_no_request() {
    let team = Team::new().await;
    let shell = &team.author;
    for line in ["set web 2 --dry-run", "set web 2 --dry-run --propose --wait", "policy delete --dry-run"] {
        let printed = shell.run_line(line).ok();
        assert!(printed.ends_with("prod is protected: the change needs 1 approval."), "{line}: {printed}");
    }
    let answer: Value =
        serde_json::from_str(&shell.run_line("set web 2 --dry-run -o json").ok()).expect("JSON");
    assert_eq!(answer["impact"]["approvals_needed"], 1);
    assert_eq!(shell.run_line("set web 1 --propose --wait").ok(), "web is unchanged, at version 1.");
    assert_eq!(shell.run_line("change list --state all -o name").ok(), "");
}

#[tokio::test]
async fn an_approval_is_for_the_diff_that_was_shown() {
    let team = Team::new().await;
    team.author.run_line("set web 2 --propose").ok();
    let unconfirmed = team.approver.run_line("change approve 1");
    assert!(unconfirmed.out.contains("\n-1\n+2"), "{unconfirmed:?}");
    let advice = unconfirmed.fails(2);
    let (_, command) = advice.trim_end().split_once("to approve what is shown: guardian ").expect(&advice);

    team.approver.run_line(&format!("change approve 1 --digest {}", "0".repeat(64))).fails(4);
    team.author.run_line(command).fails(6);
    assert!(team.author.run_line("change apply 1").fails(4).contains("`guardian change approve 1`"));
    assert_eq!(team.approver.run_line(command).ok(), "Approved. Change request 1 is ready to be applied.");
    assert_eq!(team.web(), "1");
    team.author.run_line("change wait 1").ok();
    assert_eq!(team.web(), "2");
}

#[tokio::test]
async fn an_emergency_change_opens_an_alert_for_another_user() {
    let team = Team::new().await;
    assert_eq!(
        team.approver.run(&["set", "web", "2", "--emergency", "checkout is down"]).ok(),
        "web has version 2."
    );
    assert!(team.author.run_line("history web").ok().contains("emergency: checkout is down"));
    let alerts = team.author.run_line("alert list").ok();
    assert!(alerts.contains("emergency change in prod") && alerts.contains("checkout is down"), "{alerts}");
    team.approver.run_line("alert acknowledge 1").fails(6);

    team.author.run_line("set web 3 --emergency again").ok();
    assert_eq!(
        team.approver.run_line("alert acknowledge 2").ok(),
        "Alert 2 is acknowledged: emergency change in prod."
    );
    assert_eq!(team.author.run_line("alert list -o name").ok(), "1");
}

#[tokio::test]
async fn options_that_contradict_each_other_are_refused() {
    let team = Team::new().await;
    for (line, reason) in [
        ("policy delete --wait", "--propose"),
        ("set web 2 --replaces 1", "--propose"),
        ("set web 2 --propose --emergency now", "cannot be used with"),
        ("policy delete --wait --emergency now", "cannot be used with"),
        ("set web 2 --emergency=", "a value is required"),
        ("set web 2 --at 10:30", "zone"),
        ("set web 2 --at yesterday", "has passed"),
        ("change submit {} --at 2020-01-01", "has passed"),
        ("rollback web --at 10m", "use --to"),
        ("rollback web --at yesterday", "with --to"),
        ("schema unbind --key web --batches --propose", "cannot have --batches"),
        ("api-key create reader --propose", "unexpected argument"),
        ("policy show prod --env default", "two environments"),
        ("policy freeze prod --until yesterday --reason late", "has passed"),
        ("change submit {}", "missing field `operations`"),
        ("webhook update 1", "required"),
    ] {
        let message = team.author.run_line(line).fails(2);
        assert!(message.contains(reason), "{line}: {message}");
    }
    assert_eq!(team.author.run_line("change list --state all -o name").ok(), "");
}
