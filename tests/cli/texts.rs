//! A text is a file: it keeps its name and its bytes, is compared line by line, and is edited as it is.

use crate::shell::Shell;
use std::fs;

const FILES: [(&str, &str); 5] = [
    ("nginx/sites-enabled/default", "server {\n\tlisten 80; # größe\n}\n"),
    ("nginx/conf.d/a.conf", "\u{feff}gzip on;\r\ngzip_vary on;"),
    ("nginx/conf.d/empty.conf", ""),
    ("nginx/map.json", "{ \"a\":1 } // kept\n"),
    ("prometheus.yml", "# A comment\nglobal:   {}\n"),
];

fn manifest(shell: &Shell, folder: &str, texts: &str) {
    let project = shell.variable("GUARDIAN_PROJECT");
    let manifest = format!("project: {project}\nenvironments: {{default: {{}}}}\ntexts: {texts}\n");
    shell.write(&format!("{folder}/guardian.yaml"), manifest);
}

fn has(output: &str, part: &str) {
    assert!(output.contains(part), "{part:?} is missing in:\n{output}");
}

#[tokio::test]
async fn declared_files_keep_their_names_and_bytes() {
    let shell = Shell::new().await;
    manifest(&shell, "f", "[nginx/*, prometheus.yml]");
    for (name, text) in FILES {
        shell.write(&format!("f/default/{name}"), text);
    }
    shell.write("f/default/haproxy.cfg", "global\n");
    let applied = shell.run(&["apply", "-f", "f", "--yes"]);
    has(&applied.err, r#"texts: ["haproxy.cfg"]"#);
    has(&applied.ok(), "5 created");

    // Another spelling of the same string is no change, for a plan or for an import.
    shell.run(&["set", "prometheus.yml", r##""# A comment\u000aglobal:   {}\n""##]).ok();
    assert_eq!(shell.run(&["plan", "-f", "f"]).ok(), "No changes.");
    assert_eq!(shell.run(&["import", "--from", "dir", "f/default", "--yes"]).ok(), "No changes.");

    // A pull replaces a file that wraps a text, and brings no comment back.
    manifest(&shell, "g", "[nginx/*, '*.yml']");
    let wrapped = shell.write("g/default/prometheus.yml.json", r#""old\n""#);
    has(&shell.run(&["pull", "-f", "g"]).fails(4), "g/default/prometheus.yml.json");
    shell.run(&["pull", "-f", "g", "--overwrite"]).ok();
    assert!(!wrapped.exists());
    shell.write("g/default/prometheus.yml", "# Removed since\nglobal:   {}\n");
    has(&shell.run(&["pull", "-f", "g", "--overwrite"]).ok(), "1 file written");
    for (name, text) in FILES {
        assert_eq!(fs::read_to_string(shell.path(&format!("g/default/{name}"))).expect(name), text);
        assert_eq!(shell.run(&["get", name, "--string"]).out, text);
    }

    fs::remove_file(shell.path("f/default/nginx/sites-enabled/default")).expect("the file");
    has(&shell.run(&["apply", "-f", "f", "--yes", "--prune", "--allow", "in_use"]).ok(), "1 deleted");

    shell.write("f/default/nginx/my site.conf", "");
    has(&shell.run(&["plan", "-f", "f"]).fails(2), "`nginx/my site.conf` cannot be a key");
    has(&shell.run(&["import", "--from", "dir", "f/default", "--yes"]).fails(2), "cannot be a key");
    shell.run(&["set", "nginx/limits", "{}"]).ok();
    has(&shell.run(&["pull", "-f", "g"]).fails(2), "nginx/limits is no text");
}

#[tokio::test]
async fn a_changed_text_is_reviewed_by_its_lines() {
    let shell = Shell::new().await.with("EDITOR", "sed -i s/^port.1/port\\\\t2/");
    // Both versions together are more than the server puts into a diff.
    let filler = "# requirepass foobared, and a long explanation of this example\n".repeat(9000);
    let text = |port: u8, password: &str| format!("```\nport {port}\nrequirepass {password}\n\n\n\n{filler}");
    manifest(&shell, "f", "[redis.conf]");
    shell.write("f/default/redis.conf", text(1, "hunter2"));
    shell.run(&["set", "redis.conf", "--string", "@f/default/redis.conf"]).ok();

    shell.write("f/default/redis.conf", text(3, "hunter3"));
    let plan = shell.run(&["plan", "-f", "f", "-o", "markdown"]);
    has(&plan.out, "default/redis.conf: line 3 looks like a password");
    let hunk = "@@ -1,6 +1,6 @@\n     ```\n-port 1\n-requirepass (hidden)\n+port 3\n+requirepass (hidden, changed)\n";
    has(&plan.out, hunk);
    assert!(!plan.out.contains("hunter") && !plan.err.contains("hunter"), "{}{}", plan.out, plan.err);

    shell.run(&["edit", "redis.conf"]).ok();
    let dry_run = shell.run(&["set", "redis.conf", "--string", "@f/default/redis.conf", "--dry-run"]);
    for output in [shell.run(&["diff", "redis.conf"]).ok(), dry_run.ok()] {
        has(&output, "port\t2\n");
        assert!(!output.contains("hunter"), "{output:.2000}");
        assert!(output.lines().count() < 20 && output.len() < 1000, "{output:.2000}");
    }
}
