//! `log` and `search` with `--all-projects`, and the note of a cut list.

use crate::shell::Shell;
use serde_json::Value;
use testkit::fresh_name;

#[track_caller]
fn check(text: &str, part: &str) {
    assert!(text.contains(part), "{text}");
}

#[tokio::test]
async fn log_and_search_cover_all_projects() {
    let key = fresh_name("key");
    let (first, second) = (Shell::new().await, Shell::new().await);
    second.run_line("env create prod --unprotected").ok();
    first.run_line(&format!(r#"set {key} {{"host":"old.internal"}}"#)).ok();
    second.run_line(&format!(r#"set {key} {{"host":"new.internal"}} -e prod"#)).ok();
    let names = [&first, &second].map(|shell| shell.variable("GUARDIAN_PROJECT").to_owned());
    let [own, other] = names.each_ref().map(String::as_str);

    // An environment from a variable must not hide the other project.
    let shell = first.with("GUARDIAN_ENVIRONMENT", "default");
    let projects = |line: &str| {
        let items: Vec<Value> =
            serde_json::from_str(&shell.run_line(&format!("{line} -o json")).ok()).expect("JSON");
        items.iter().map(|item| item["project"].as_str().expect("a project").to_owned()).collect::<Vec<_>>()
    };
    let search = format!("search .internal --prefix {key} --all-projects");
    let mut sorted = [own, other];
    sorted.sort_unstable();
    assert_eq!(projects(&search), sorted);
    assert_eq!(projects(&format!("{search} -e prod")), [other]);
    check(&shell.run_line(&search).ok(), other);
    check(&shell.run_line(&format!("{search} -p {own}")).fails(2), "omit --project");

    // Other tests change bases meanwhile, which no prefix excludes.
    let log = format!("log {key} --all-projects --since 1h");
    let changed: Vec<_> = projects(&log).into_iter().filter(|name| name == own || name == other).collect();
    assert_eq!(changed, [other, own]);
    let diffs = shell.run_line(&format!("{log} --diff")).ok();
    check(&diffs, &format!("{other}  prod  {key}"));
    check(&diffs, "+  \"host\": \"new.internal\"");
}

#[tokio::test]
async fn a_log_that_is_cut_says_so() {
    let shell = Shell::new().await;
    for value in 1..=3 {
        shell.run_line(&format!("set a {value}")).ok();
    }
    check(&shell.run_line("log --limit 2").err, "Only the newest 2 changes are shown.");
    assert_eq!(shell.run_line("log --limit 3").err, "");
}
