//! Runs the shell sessions in the documentation, and compares their output with the documented output.
//! `every_command.md` must contain every client command. Its commands, plus those of `docs/access.md#enrolment` and a sign-in
//! with a second factor, must call every API operation that is not in `EXCEPTIONS`.

use crate::dev_cluster::cluster;
use crate::operators::add_and_remove_member;
use crate::sessions::second_factor;
use crate::shell::{CommandOutput, Shell};
use std::collections::BTreeSet;
use std::fs;
use testkit::{DevCluster, api_spec, free_ports, guardian, workspace};

/// The session with every client command.
const EVERY_COMMAND: &str = "tests/cli/every_command.md";
/// Operations that no command calls.
const EXCEPTIONS: &[(&str, &str, &str)] = &[
    ("GET", "/.well-known/jwks.json", "for services that verify access tokens"),
    ("GET", "/docs", "a page for browsers"),
    ("GET", "/openapi.yaml", "`guardian openapi` prints it without a server"),
    ("POST", "/api/v1/projects/{project}/environments/{environment}/alarms", "for monitors"),
    ("GET", "/startupz", "for the supervisor of the node"),
    (
        "POST",
        "/api/v1/auth/providers/{provider}/begin",
        "`login --provider`; the test cluster has no provider",
    ),
    ("GET", "/api/v1/auth/providers/{provider}/callback", "as above"),
    ("POST", "/api/v1/auth/security-keys", "only a browser can use a security key"),
    ("POST", "/api/v1/auth/security-keys/options", "as above"),
    ("POST", "/api/v1/auth/second-factor/key", "as above"),
    ("POST", "/api/v1/auth/second-factor/key-options", "as above"),
];
/// How a printed request begins.
const METHODS: &[&str] = &["GET ", "POST ", "PUT ", "PATCH ", "DELETE "];
/// The ports of the nodes that a page starts. The tests use free ports instead.
const PORTS: &[u16] = &[8083, 8084, 8085, 8086, 9083, 9084, 9085, 9086, 9093];

fn read(page: &str) -> String {
    fs::read_to_string(workspace().join(page)).unwrap_or_else(|error| panic!("{page}: {error}"))
}

/// The commands of a session with their expected output. `PAGE#NAME` is the session with that name, and `PAGE` is the one
/// without a name.
fn steps(page: &str) -> Vec<(String, Option<String>)> {
    let (page, marker) = match page.split_once('#') {
        Some((page, name)) => (read(page), format!("<!-- session {name} -->")),
        None => (read(page), "<!-- session -->".to_owned()),
    };
    let page = page.split(&marker).nth(1).and_then(|rest| rest.split("<!-- end").next());
    let mut steps: Vec<(String, Option<String>)> = Vec::new();
    for block in page.expect("the page has a session").split("\n```\n") {
        if let Some((_, commands)) = block.split_once("```sh\n") {
            steps.push((commands.to_owned(), None));
        } else if let (Some((before, text)), Some(step)) = (block.split_once("```text\n"), steps.last_mut())
            && before.trim().is_empty()
            && step.1.is_none()
        {
            step.1 = Some(text.to_owned());
        }
    }
    steps
}

/// A shell in a folder with `guardian-dev`, as the page assumes.
fn reader(cluster: &DevCluster) -> Shell {
    let shell = Shell::of(cluster).with("GUARDIAN_VERBOSE", "true");
    fs::create_dir(shell.path("guardian-dev")).expect("a folder");
    for file in ["config.toml", "admin.key", "dev.json"] {
        let target = shell.path("guardian-dev").join(file);
        fs::copy(cluster.dir().join(file), target).expect("the file can be copied");
    }
    let path = std::env::var("PATH").unwrap_or_default();
    std::os::unix::fs::symlink(guardian(), shell.path("guardian")).expect("a link");
    let path = format!("{}:{path}", shell.path("").display());
    shell.with("PATH", &path)
}

/// As [`reader`], but `guardian-dev` is the real folder of the cluster, which the commands for operators need.
fn operator(cluster: &DevCluster) -> Shell {
    let shell = reader(cluster);
    let folder = shell.path("guardian-dev");
    fs::remove_dir_all(&folder).expect("it was created");
    std::os::unix::fs::symlink(cluster.dir(), folder).expect("a link");
    shell
}

/// Whether the printed text matches the expected text, in which `…` stands for anything.
fn fits(printed: &str, expected: &str) -> bool {
    let mut parts = expected.split('…');
    let Some(mut rest) = parts.next().and_then(|first| printed.strip_prefix(first)) else { return false };
    let parts: Vec<&str> = parts.collect();
    let Some((last, middle)) = parts.split_last() else { return rest.is_empty() };
    for part in middle {
        match rest.split_once(part) {
            Some((_, after)) => rest = after,
            None => return false,
        }
    }
    rest.ends_with(last)
}

/// Removes the lines that `GUARDIAN_VERBOSE` prints for each request, and adds their operations to
/// `operations`. Returns the remaining lines, which are the output that a user normally sees.
fn split(text: &str, operations: &mut BTreeSet<(String, String)>) -> String {
    let mut shown = Vec::new();
    for line in text.lines() {
        if !METHODS.iter().any(|method| line.starts_with(method) && line.contains(" http://")) {
            shown.push(line);
            continue;
        }
        let (method, rest) = line.split_once(' ').expect("a method");
        let path = rest.trim_start_matches("http://").split_once('/').expect("a path").1;
        let path = format!("/{}", path.split(' ').next().unwrap_or_default());
        // The drop-in endpoints follow the API descriptions of other systems.
        if path.starts_with("/compat/") {
            continue;
        }
        let template =
            api_spec().template(&path).unwrap_or_else(|| panic!("{path} is not in the API description"));
        operations.insert((method.to_owned(), template.to_owned()));
    }
    shown.join("\n")
}

/// Makes a line that ends with `# exits with status N` end the session unless it exits with exactly that status.
fn with_status_check(line: &str) -> String {
    let Some((command, status)) = line.rsplit_once(" # exits with status ") else { return line.to_owned() };
    let status: u8 = status.parse().unwrap_or_else(|error| panic!("{line}: {error}"));
    format!(
        "{command} && exited=0 || exited=$?; \
         [ $exited = {status} ] || {{ echo exited with status $exited; exit 1; }}"
    )
}

/// Runs the session of a page in a new shell. The session must use the cluster.
fn check(page: &str, cluster: &DevCluster, shell: fn(&DevCluster) -> Shell) {
    assert!(!run(page, cluster, &shell(cluster)).is_empty(), "{page} has a session");
}

/// Runs the session of a page, and compares what it prints. Returns the called operations.
fn run(page: &str, cluster: &DevCluster, shell: &Shell) -> BTreeSet<(String, String)> {
    run_at(page, cluster.url(0), shell)
}

/// As [`run`]; `url` takes the place of the first node of `guardian dev`.
pub fn run_at(page: &str, url: &str, shell: &Shell) -> BTreeSet<(String, String)> {
    let steps = steps(page);
    let mut operations = BTreeSet::new();
    let ports = free_ports(PORTS.len());
    // Nodes that the page starts must stop with the script.
    let mut script = vec!["set -e; trap 'kill -9 $(jobs -p) 2> /dev/null || true' EXIT".to_owned()];
    for (at, (commands, _)) in steps.iter().enumerate() {
        let lines: Vec<String> = commands.lines().map(with_status_check).collect();
        let mut commands = lines.join("\n").replace("http://127.0.0.1:8080", url);
        for (written, free) in PORTS.iter().zip(&ports) {
            commands = commands.replace(&format!("127.0.0.1:{written}"), &format!("127.0.0.1:{free}"));
        }
        script.push(format!("echo {at} > step\n{{ {commands}\n}} > out{at} 2>&1"));
    }
    let script = script.join("\n");
    let mut bash = shell.command("bash".as_ref(), &["-c", &script]);
    let ended = CommandOutput::new(&bash.output().expect("bash can be run"), page.to_owned());
    let last = fs::read_to_string(shell.path("step")).expect("a step was begun");
    let last: usize = last.trim().parse().expect("a number");
    let mut wrong = Vec::new();
    for (at, (commands, expected)) in steps.iter().enumerate().take(last + 1) {
        let text = fs::read_to_string(shell.path(&format!("out{at}"))).expect("the output");
        let printed = split(&text, &mut operations);
        let failed = at == last && ended.status != 0;
        if failed || expected.as_ref().is_some_and(|expected| !fits(&printed, expected)) {
            let expected = expected.as_deref().unwrap_or_default();
            let errors = &ended.err;
            wrong.push(format!("{commands}\nprinted:\n{printed}{errors}\n\nthe page says:\n{expected}"));
        }
    }
    assert!(wrong.is_empty(), "{}\n{}", wrong.join("\n"), logs_of_nodes(shell));
    operations
}

/// The last lines that each node of a page has logged, apart from its requests.
fn logs_of_nodes(shell: &Shell) -> String {
    let files =
        fs::read_dir(shell.path("")).expect("the folder").map(|entry| entry.expect("an entry").path());
    let logs =
        files.filter(|path| path.extension().is_some_and(|extension| extension == "log")).map(|path| {
            let text = fs::read_to_string(&path).expect("a log");
            let lines: Vec<_> = text.lines().filter(|line| !line.contains("\"request_id\"")).collect();
            format!("{}:\n{}", path.display(), lines[lines.len().saturating_sub(20)..].join("\n"))
        });
    logs.collect::<Vec<_>>().join("\n")
}

#[tokio::test]
async fn the_page_about_the_agent_is_correct() {
    check("docs/agent.md", cluster().await, reader);
}

#[tokio::test]
async fn the_page_about_segments_is_correct() {
    check("docs/flags.md#segments", cluster().await, reader);
}

#[tokio::test]
async fn the_page_about_flags_is_correct() {
    check("docs/flags.md", cluster().await, reader);
}

#[tokio::test]
async fn the_page_about_configs_in_git_is_correct() {
    check("docs/pipeline.md", cluster().await, reader);
}

#[tokio::test]
async fn the_page_about_secret_values_is_correct() {
    check("docs/secrets.md", cluster().await, reader);
}

#[tokio::test]
async fn the_steps_of_the_pipeline_work() {
    let page = read("docs/pipeline.md");
    let steps: Vec<&str> = page.lines().filter_map(|line| line.trim().strip_prefix("- run: ")).collect();
    let [plan, apply] = &steps[..] else { panic!("{steps:?}") };
    let shell = Shell::new().await;
    shell.run(&["set", "web", "1"]).ok();
    shell.run(&["pull", "-f", "config", "--project", shell.variable("GUARDIAN_PROJECT")]).ok();
    shell.write("config/default/web.json", "2");
    let step = |command: &str| {
        let path = format!("{}:/usr/bin:/bin", guardian().parent().expect("a folder").display());
        let mut bash = shell.command("bash".as_ref(), &["-e", "-c", command]);
        bash.env("PATH", path).env("GITHUB_SHA", "d6cd1e2").env_remove("GUARDIAN_PROJECT");
        CommandOutput::new(&bash.output().expect("bash can be run"), command.to_owned())
    };
    assert!(step(plan).ok().contains("1 to update."));
    assert_eq!(shell.run(&["get", "web"]).ok(), "1");
    assert_eq!(step(apply).ok(), "Applied: 1 updated.");
    assert!(shell.run(&["history", "web"]).ok().contains("d6cd1e2"));
}

#[tokio::test]
async fn the_pages_are_correct_and_their_commands_call_every_operation() {
    // A separate cluster, because the page lists all projects and users.
    let cluster = DevCluster::start().await;
    let shell = reader(&cluster);
    let mut operations = run(EVERY_COMMAND, &cluster, &shell);
    split(&fs::read_to_string(shell.path("a.log")).expect("the log of an agent"), &mut operations);
    operations.extend(run("docs/access.md#enrolment", &cluster, &reader(&cluster)));
    // Call the operations that the page mentions but does not run. They need a device, an identity provider or a new
    // cluster.
    split(&second_factor(&reader(&cluster)), &mut operations);
    let bootstrap = ["account", "bootstrap", "late@localhost", "--name", "Late"];
    split(&shell.run_with("wrong\na password\n", &bootstrap).fails(6), &mut operations);
    split(&shell.run(&["login", "--provider", "nobody"]).fails(3), &mut operations);
    split(&shell.run(&["session", "revoke", "nothing"]).fails(6), &mut operations);
    split(
        &shell.run(&["session", "revoke", "nothing", "--user", "admin@localhost"]).fails(3),
        &mut operations,
    );
    split(&add_and_remove_member(&cluster, &reader(&cluster)).await, &mut operations);

    let excepted = EXCEPTIONS.iter().map(|(method, path, _)| ((*method).to_owned(), (*path).to_owned()));
    let excepted: BTreeSet<_> = excepted.collect();
    assert!(
        excepted.len() <= 15 && excepted.is_disjoint(&operations),
        "EXCEPTIONS is too long or has a called operation"
    );
    let called: BTreeSet<_> = operations.union(&excepted).cloned().collect();
    let missing: Vec<_> = api_spec().operations().difference(&called).cloned().collect();
    assert!(missing.is_empty(), "no command of {EVERY_COMMAND} calls {missing:#?}");
}

#[tokio::test]
async fn the_example_of_environments_is_correct() {
    check("docs/environments.md", &DevCluster::single().await, reader);
}

#[tokio::test]
async fn the_page_about_changes_is_correct() {
    check("docs/changes.md", cluster().await, reader);
}

#[tokio::test]
async fn the_page_about_rollouts_is_correct() {
    check("docs/rollouts.md", cluster().await, reader);
}

#[tokio::test]
async fn the_page_about_the_command_line_is_correct() {
    check("docs/cli.md", cluster().await, reader);
}

#[tokio::test]
async fn the_page_about_operations_is_correct() {
    check("docs/operations.md", &DevCluster::start().await, operator);
}

#[tokio::test]
async fn the_page_about_backups_is_correct() {
    check("docs/backups.md", &DevCluster::start().await, operator);
}

#[tokio::test]
async fn the_page_about_monitoring_is_correct() {
    check("docs/monitoring.md", &DevCluster::start().await, operator);
}

#[tokio::test]
async fn the_page_about_a_lost_majority_is_correct() {
    check("docs/incidents/writes-fail.md#majority-lost", &DevCluster::start().await, operator);
}

#[tokio::test]
async fn the_page_about_a_bad_config_is_correct() {
    check("docs/incidents/bad-config.md", cluster().await, reader);
}

#[tokio::test]
async fn the_page_about_a_stuck_rollout_is_correct() {
    check("docs/incidents/bad-config.md#stuck-rollout", cluster().await, reader);
}

#[tokio::test]
async fn the_page_about_a_leaked_secret_is_correct() {
    check("docs/incidents/leaked-secret.md", cluster().await, reader);
}

#[tokio::test]
async fn the_page_about_a_missing_approver_is_correct() {
    check("docs/incidents/bad-config.md#no-approver", &DevCluster::single().await, reader);
}

#[tokio::test]
async fn the_page_about_a_lost_database_is_correct() {
    check("docs/incidents/writes-fail.md#database-down", cluster().await, reader);
}

/// Runs a session in which `command` is documented to exit with 5.
fn expect_status_5(command: &str) {
    let shell = Shell::empty();
    let session = format!("```sh\n{command}  # exits with status 5\necho next\n```\n```text\nnext\n```\n");
    let page = shell.write("page.md", format!("<!-- session -->\n{session}<!-- end of session -->"));
    run_at(page.to_str().expect("a path in UTF-8"), "", &shell);
}

#[test]
fn a_session_continues_after_the_documented_status() {
    expect_status_5("sh -c 'exit 5'");
}

#[test]
#[should_panic(expected = "exited with status 4")]
fn another_status_than_the_documented_one_fails() {
    expect_status_5("sh -c 'exit 4'");
}

#[test]
#[should_panic(expected = "exited with status 0")]
fn a_success_instead_of_the_documented_status_fails() {
    expect_status_5("true");
}

#[test]
fn the_page_shows_every_client_command() {
    let page = read(EVERY_COMMAND);
    let commands = [guardian_cli::command_names(), vec!["agent".to_owned()]].concat();
    assert!(commands.len() > 80, "{commands:?}");
    let missing: Vec<_> =
        commands.iter().filter(|name| !page.contains(&format!("guardian {name}"))).collect();
    assert!(missing.is_empty(), "{EVERY_COMMAND} has no example of {missing:?}");
}

#[test]
fn each_task_of_the_cookbook_needs_at_most_three_lines() {
    let page = read("docs/cookbook.md");
    let tasks: Vec<&str> = page.split("\n## ").skip(1).collect();
    assert_eq!(tasks.len(), 16);
    for task in tasks {
        let blocks = task.split("```sh\n").skip(1).filter_map(|block| block.split("```").next());
        let lines = blocks.flat_map(str::lines).count();
        assert!((1..=3).contains(&lines), "{lines} lines: {task}");
    }
}
