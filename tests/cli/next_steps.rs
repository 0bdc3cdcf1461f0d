//! What a new user tries first either works, or names the next step.

use crate::shell::Shell;

#[track_caller]
fn check(text: &str, part: &str) {
    assert!(text.contains(part), "{text}");
}

async fn layered() -> Shell {
    let shell = Shell::new().await;
    for line in [
        "env create common",
        "env create prod --unprotected --base common",
        r#"set web {"db":{"n":1}} -e common"#,
        "set web 2 --pointer /db/n -e prod",
    ] {
        shell.run_line(line).ok();
    }
    shell
}

#[test]
fn usage_and_help_name_the_right_form() {
    let shell = Shell::empty().with("GUARDIAN_PROJECT", "shop");
    check(
        &shell.run_line("promote staging prod").fails(2),
        "Usage: guardian promote [OPTIONS] --from <ENVIRONMENT> --to <ENVIRONMENT> [KEY]...\n",
    );
    check(&shell.run_line("env get").fails(2), "Usage: guardian env get [OPTIONS] <NAME>\n");
    for line in ["backup", "backup create"] {
        check(&shell.run_line(line).fails(2), "guardian cluster backup");
    }
    check(&shell.run_line("get --help").ok(), "A string keeps its quotes, also with `-o raw`");
    check(&shell.run_line("rollout --help").ok(), "Rollouts of configs");
}

#[tokio::test]
async fn a_miss_names_where_to_look() {
    let shell = layered().await;
    check(&shell.run_line("get web -e prod --pointer db").fails(3), "did you mean `/db`?");
    check(&shell.run_line("get web -e prod --pointer db.n").fails(3), "did you mean `/db/n`?");
    for line in ["get web", "history web"] {
        check(&shell.run_line(line).fails(3), "it exists in common, prod;");
    }
    check(&shell.run_line("audit list --action user.erase").fails(0), "add --platform");
    check(&shell.run_line(&format!("audit list --after 1-{:064}", 1)).err, "--after start");
    let key = shell.run_line("api-key create reader --only-env default --only-env prod -o raw").ok();
    shell.write("empty.key", "\n");
    let shell = shell.with("GUARDIAN_TOKEN_FILE", "empty.key");
    check(&shell.run_line("get web").err, "empty.key is empty");
    check(&shell.with("GUARDIAN_TOKEN", &key).run_line("get web").fails(3), "it exists in prod;");
}

#[tokio::test]
async fn log_shows_what_has_changed_since() {
    let shell = layered().await;
    shell.run_line(r#"set db {"pin":"hunter2"} --secret /pin -e prod"#).ok();
    let log = shell.run_line("log --all-envs --since 1h --diff").ok();
    check(&log, "-    \"n\": 1\n+    \"n\": 2");
    check(&log, "+  \"pin\": \"(secret)\"");
    let revisions = shell.run_line("log -e prod -o name").ok();
    let revisions: Vec<_> = revisions.lines().collect();
    assert_eq!(shell.run_line(&format!("log -e prod --from {} -o name", revisions[1])).ok(), revisions[0]);
    check(&shell.run_line("log -e prod --diff -o json").ok(), "\"diff\": \"@@");
    shell.run_line("get web -e prod --as-of 1h").fails(3);
}

#[tokio::test]
async fn an_api_key_has_one_name_for_those_who_may_read_it() {
    let shell = Shell::new().await;
    for line in ["set a 1 --emergency now", "set b 1 --not-before 2h", "schema set s true"] {
        shell.run_line(line).ok();
    }
    for line in ["log", "history a", "blame a", "alert list", "change list", "schema list"] {
        check(&shell.run_line(line).ok(), "first administrator");
    }
    let key = shell.run_line("api-key create reader -o raw").ok();
    let id = shell.run_line("api-key list -o name").ok();
    check(&shell.run(&["access", "of", &id]).ok(), "reader: API key");
    check(&shell.with("GUARDIAN_TOKEN", &key).run_line("log").ok(), "api-key:admin");
}

#[tokio::test]
async fn variables_of_an_env_file_are_expanded_or_kept() {
    let shell = Shell::new().await;
    shell.write("f/app.env", "APP_NAME=Shop\nMAIL_FROM_NAME=\"${APP_NAME}\"\n");
    for (line, value) in [
        ("set app @f/app.env --variables expand", "Shop"),
        ("import f --from dir --dotenv --variables keep --yes", "${APP_NAME}"),
    ] {
        shell.run_line(line).ok();
        assert_eq!(shell.run_line("get app --pointer /MAIL_FROM_NAME --string").ok(), value);
    }
    check(&shell.run_line("set app 1 --variables keep").fails(2), "needs a .env file");
}

#[tokio::test]
async fn refusals_about_layers_come_early_and_fit_the_command() {
    let shell = layered().await;
    let other = Shell::new().await;
    check(
        &shell.run_line("env update prod --no-base").fails(2),
        "the base of prod cannot be removed: web merges",
    );
    shell.run_line("export e.ndjson -e prod").ok();
    check(&shell.run_line("import e.ndjson").ok(), "configs: 0 created, 0 updated, 0 deleted, 1 unchanged");
    shell.run_line("set web 3 --pointer /db/n -e prod").ok();
    other.write("e.ndjson", shell.run_line("export -e prod --own").ok());
    for line in ["import e.ndjson --dry-run", "import e.ndjson"] {
        check(&shell.run_line(line).fails(2), "is inherited or merged\nhelp: the file has whole documents");
        check(&other.run_line(line).fails(2), "give the environment its base first");
    }
    assert_eq!(other.run_line("env list -o name").ok(), "default");
}
