//! What users wrote stays text in every output, and stays in their files.

use crate::shell::Shell;

#[tokio::test]
async fn names_are_escaped_for_people_and_exact_for_programs() {
    let shell = Shell::new().await;
    let document = "{\"x\\u001b[31m\":\"needle ##[error]\u{9b}\"}";
    shell.run(&["set", "a", document]).ok();
    for line in ["search needle", "search needle --all-envs", "blame a", "set a 1 --dry-run"] {
        let text = shell.run_line(line).ok();
        assert!(
            text.contains("[31m") && !text.contains(['\u{1b}', '\u{9b}']) && !text.contains("##["),
            "{text}"
        );
    }
    for line in ["get a", "get a -o raw"] {
        assert_eq!(shell.run_line(line).ok().trim_end(), document);
    }
    shell.run_line("pull -f f").ok();
    shell.write("f/a\n::notice::hello.txt", "");
    let log = shell.run_line("plan -f f --github-annotations").err;
    assert!(log.contains("skipped f/a ::notice::hello.txt"), "{log}");
    shell.write("flags.yaml", "flags:\n  banner:\n  \"b\\e[31m\": 1");
    let log = shell.run_line("import --from flagd flags.yaml --yes").fails(5);
    assert!(log.contains("banner: a flag is an object") && log.contains(r"b\u{1b}[31m: "), "{log}");
}

#[tokio::test]
async fn a_search_finds_a_path_and_prints_only_the_line_of_a_text() {
    let shell = Shell::new().await;
    shell.run(&["set", "a", r#"{"pool":{"max":5},"conf":"first;\nlisten 80;\nlast;"}"#]).ok();
    for option in ["", " --all-envs"] {
        let row = |text: &str| {
            let table = shell.run_line(&format!("search {text}{option}")).ok();
            table.lines().skip(1).flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ")
        };
        assert!(row("pool.max").ends_with("/pool/max 5"), "{option}");
        assert!(row("LISTEN").ends_with("/conf 2 listen 80;"), "{option}");
    }
}

#[tokio::test]
async fn pull_keeps_comments_or_names_them() {
    let shell = Shell::new().await;
    let read = |name: &str| std::fs::read_to_string(shell.path(name)).expect("a file");
    shell.run_line(r#"set db {"pool":6}"#).ok();
    shell.run_line("pull -f f --format yaml").ok();
    shell.write("f/default/db.yaml", "# measured\npool: 5\nold: 1 # private\n");
    let log = shell.run_line("pull -f f --overwrite").err;
    assert_eq!(read("f/default/db.yaml"), "# measured\npool: 6\n");
    assert_eq!(log.trim_end(), "warning: f/default/db.yaml lost the comment that was on line 3");
    shell.run_line(r#"set db {"pool":1e3}"#).ok();
    assert!(shell.run_line("pull -f f").err.contains("db.yaml lost the comment that was on line 1"));
}

#[tokio::test]
async fn a_refusal_names_the_slip() {
    let shell = Shell::new().await;
    for (line, expected) in [
        ("api-key rotate admin", "add --platform"),
        ("api-key create a --permission nope", "`nope`"),
        ("access who nope", "`nope`"),
    ] {
        let log = shell.run_line(line).err;
        assert!(log.contains(expected), "{line}: {log}");
    }
}
