//! Backups and exports that do not arrive whole, downloads into streams, and imports of files that were cut off.

use crate::canned::{canned, stalling};
use crate::nginx::Nginx;
use crate::shell::{CommandOutput, Shell};
use std::fs;
use testkit::{DevCluster, guardian};

const OK: &str = "200 OK\r\nGuardian-Cluster-Id: c\r\nGuardian-Revision: 1";
const BACKUP: &[&str] = &["cluster", "backup", "--to"];

/// A shell of a separate small cluster, whose backup has several frames.
async fn small_cluster() -> (DevCluster, Shell) {
    let cluster = DevCluster::single().await;
    let shell = Shell::of(&cluster);
    shell.write("large.json", format!("\"{}\"", "x".repeat(300_000)));
    for key in ["a", "b"] {
        shell.run(&["set", key, "@large.json"]).ok();
    }
    (cluster, shell)
}

/// Runs a script in which `guardian` is the program.
fn bash(shell: &Shell, script: &str) -> CommandOutput {
    let script = format!("set -eo pipefail; guardian() {{ '{}' \"$@\"; }}; {script}", guardian().display());
    let output = shell.command("bash".as_ref(), &["-c", &script]).output().expect("bash can be run");
    CommandOutput::new(&output, script)
}

/// Asserts that a download from this server fails, to a file and to standard output, and leaves the old file.
#[track_caller]
fn check_refused(shell: &Shell, command: &[&str], server: &str, reason: &str) {
    let old = shell.write("out/old", "the last good one");
    for to in ["out/old", "-"] {
        let message = shell.run(&[command, &[to, "--server", server]].concat()).fails(1);
        assert!(message.contains(reason), "{to}: {reason}: {message}");
    }
    assert_eq!(fs::read_to_string(old).expect("the file"), "the last good one");
    assert_eq!(fs::read_dir(shell.path("out")).expect("the folder").count(), 1, "nothing remains");
}

#[tokio::test]
async fn a_backup_is_verified_and_never_mixed_with_messages() {
    let (mut cluster, shell) = small_cluster().await;
    for script in [
        "guardian cluster backup --to - | cat > b",
        "guardian cluster backup --to /dev/stdout | cat > b",
        "guardian cluster backup --to /dev/stdout 2>&1 | cat > b",
        "guardian cluster backup --to /dev/stderr 2>&1 > /dev/null | cat > b",
        "guardian cluster backup --to /dev/fd/3 3>&1 | cat > b",
        "guardian cluster backup --to /dev/stdout > b",
        "echo x > c; guardian cluster backup --to /dev/fd/3 3>> c; test \"$(head -n 1 c)\" = x; tail -c +3 c > b",
        "mkfifo pipe; { cat pipe & guardian cluster backup --to pipe; wait; } > b",
        "guardian api GET cluster/backup > b",
    ] {
        assert!(
            bash(&shell, &format!("{script}; guardian backup verify b")).ok().starts_with("b: valid backup")
        );
    }
    assert!(bash(&shell, "guardian cluster backup --to /dev/stdout > b").err.starts_with("Wrote "));
    assert!(bash(&shell, "guardian cluster backup --to - | true").fails(1).contains("closed before the end"));
    for to in ["-", "/dev/stdout"] {
        let bundle: serde_json::Value =
            serde_json::from_str(&shell.run(&["cluster", "bundle", to]).ok()).expect("JSON");
        assert!(bundle["nodes"]["node1"]["diagnostics"]["settings"].is_object(), "{to}");
    }
    assert!(shell.run(&["cluster", "bundle", "b"]).fails(1).contains("File exists"));
    cluster.stop().await;

    let whole = fs::read(shell.path("b")).expect("the backup");
    // A frame begins with the length of its body, and a checksum.
    let after =
        |at: usize| at + 8 + u32::from_le_bytes(whole[at..at + 4].try_into().expect("four bytes")) as usize;
    let records = after(8);
    let next = after(after(8));
    let mut changed = whole.clone();
    changed[records + 20] ^= 1;
    for (body, reason) in [
        (&[][..], "cut off"),
        (&whole[..next], "cut off"),
        (&whole[..whole.len() - 1], "cut off"),
        (&changed, "checksum"),
        (&[&whole[..records], &whole[next..]].concat(), "digest"),
        (&[&whole[..], b"\n"].concat(), "data follows"),
        (b"<html>Sign in</html>", "does not begin like a backup"),
    ] {
        check_refused(&shell, BACKUP, &canned(OK, body), reason);
    }
    let cut = canned(OK, &whole[..next + 100]);
    check_refused(&shell, BACKUP, &canned(&format!("{OK}\r\nContent-Length: 9000000"), &whole), "cut off");
    shell.write("key", shell.run(&["backup", "new-key"]).ok());
    check_refused(&shell, &["cluster", "backup", "--key", "key", "--to"], &cut, "cut off");
    shell.run(&["cluster", "backup", "--to", "out", "--server", &cut]).fails(1);
    assert!(!shell.path("out/c-1.backup").exists());
    assert!(shell.run(&["api", "GET", "cluster/backup", "--server", &cut]).fails(1).contains("cut off"));
    let stalled =
        ["cluster", "backup", "--to", "b", "--timeout", "5", "--server", &stalling(OK, &whole[..next])];
    assert!(shell.run(&stalled).fails(1).contains("nothing has arrived for 5s"));
    // With its default of HTTP/1.0 to the node, nginx ends a cut-off response like a whole one.
    let Some(nginx) = Nginx::with_location(&format!("proxy_pass {cut}; proxy_buffering off;")).await else {
        return;
    };
    check_refused(&shell, BACKUP, &nginx.url(), "cut off before its end");
}

#[tokio::test]
async fn an_export_is_verified() {
    let shell = Shell::new().await;
    shell.run(&["set", "a", "{\n\"end\": 1}"]).ok();
    shell.run(&["set", "b", "2"]).ok();
    let whole = bash(&shell, "guardian export /dev/stdout --all").out;
    let lines: Vec<&str> = whole.split_inclusive('\n').collect();
    assert!(lines.len() == 5 && lines[4].starts_with("{\"end\""), "{whole}");
    for (body, reason) in [
        ("", "cut off"),
        (&lines[..4].concat(), "cut off"),
        (&whole[..whole.len() - 3], "cut off"),
        (&whole.replace(lines[3], ""), "counts 2 configs, but it has 1"),
        (&whole.replace(lines[3], "<h1>502</h1>\n"), "line 4 is damaged"),
        (&whole.repeat(2), "data follows"),
        ("{\"error\": \"sign in\"}\n", "does not begin like an export"),
    ] {
        check_refused(&shell, &["export"], &canned(OK, body), reason);
    }
    for (path, kind, body) in [
        ("projects/p/export?layer=own", "application/x-ndjson", lines[0]),
        ("audit", "text/csv", "number,actor\r\n\"1\",\"ap"),
        ("projects", "application/json", "{\"items\": ["),
    ] {
        let failed = shell.run(&[
            "api",
            "GET",
            path,
            "--server",
            &canned(&format!("{OK}\r\nContent-Type: {kind}"), body),
        ]);
        assert_eq!(failed.out, "");
        assert!(failed.fails(1).contains("incomplete"), "{path}");
    }
}

#[tokio::test]
async fn an_export_that_was_cut_off_is_not_imported() {
    let source = Shell::new().await;
    let shell = Shell::new().await;
    for key in ["a", "b"] {
        source.run(&["set", key, "\"größe\""]).ok();
    }
    let whole = source.run(&["export"]).out;
    let lines: Vec<&str> = whole.split_inclusive('\n').collect();
    let keys = || shell.run(&["list", "-o", "name"]).ok();
    for cut in [lines[0], &whole[..whole.len() - 3], &lines[..3].concat()] {
        shell.write("cut", cut);
        for file in ["cut", "/dev/stdin"] {
            let message = shell.run_with(cut, &["import", file]).fails(2);
            assert!(message.contains("incomplete") && message.contains("--partial"), "{message}");
        }
    }
    assert_eq!(keys(), "");
    shell.run(&["import", "cut", "--partial"]).ok();
    assert_eq!(keys(), "a");

    // A file that a user wrote needs no last line.
    shell.write("own", format!("{{\"export\": {{\"format\": 1, \"project\": \"p\"}}}}\n{}", lines[3]));
    assert!(shell.run(&["import", "own"]).err.contains("warning: the file has no `end` line"));
    assert_eq!(keys(), "a\nb");
    // PowerShell saves the output of a command like this.
    let saved = format!("\u{feff}{}\r\n", whole.replace('\n', "\r\n"));
    shell.write("saved", saved.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>());
    assert!(shell.run(&["import", "saved"]).ok().ends_with("2 unchanged"));
}
