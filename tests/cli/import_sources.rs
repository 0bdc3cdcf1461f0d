//! `guardian import --from dir`, `consul` and `etcd` read every entry of their source or name it, and refuse a source
//! that is not whole.

use crate::shell::Shell;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::symlink;

#[track_caller]
fn has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in:\n{text}");
    }
}

/// The text as PowerShell redirects it.
fn utf16(text: &str) -> Vec<u8> {
    "\u{feff}".encode_utf16().chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect()
}

/// The documents of the environment, as one object.
fn documents(shell: &Shell) -> Value {
    let export = shell.run(&["export"]).ok();
    let lines = export.lines().map(|line| serde_json::from_str::<Value>(line).expect("a line of an export"));
    let config =
        |line: Value| Some((line["config"]["key"].as_str()?.to_owned(), line["config"]["content"].clone()));
    lines.filter_map(config).collect()
}

#[tokio::test]
async fn every_entry_of_a_folder_is_read_or_listed() {
    let shell = Shell::new().await;
    shell.write("conf/web.json", "{}");
    shell.write("conf/db.YAML", utf16("a: 1\r\n"));
    shell.write("conf/app.properties", "\u{feff}port=80\r\n");
    shell.write("conf/old.properties", b"city=K\xf6ln\n");
    shell.write("conf/service.env", "A=1\n");
    shell.write("conf/.env", "B=2\n");
    shell.write("conf/nginx.conf", "listen 80;\n");
    shell.write("conf/logo.png", b"\x89PNG");
    shell.write("conf/..data/mounted.json", "1");
    shell.write("secret.json", "2");
    fs::create_dir(shell.path("conf/void")).expect("a folder");
    let links = [
        ("..data/mounted.json", "mounted.json"),
        ("../secret.json", "out.json"),
        ("x", "gone.json"),
        (".", "loop"),
    ];
    for (target, name) in links {
        symlink(target, shell.path("conf").join(name)).expect("a link");
    }
    let import = |flags: &[&str]| shell.run(&[&["import", "--from", "dir", "conf", "--yes"], flags].concat());
    let plain = import(&[]);
    let skipped = [
        "skipped conf/service.env: .env files often hold secrets; add --dotenv",
        "skipped conf/.env: .env files",
        "skipped conf/nginx.conf: its type is unknown; add --text",
        "skipped conf/..data: it is hidden",
        "skipped conf/void: the folder is empty",
        "skipped conf/out.json: the link leads out of the folder",
        "skipped conf/gone.json: the link cannot be followed",
        "skipped conf/loop: the link leads to a folder that contains it",
    ];
    has(&plain.err, &skipped);
    plain.ok();
    let mut expected =
        json!({"web": {}, "db": {"a": 1}, "app": {"port": "80"}, "old": {"city": "Köln"}, "mounted": 1});
    assert_eq!(documents(&shell), expected);

    has(&import(&["--text"]).fails(2), &["logo.png", "--binary skip"]);
    let all = import(&["--text", "--dotenv", "--binary", "skip"]);
    has(&all.err, &["skipped logo.png", ".env becomes default/env"]);
    all.ok();
    expected["service"] = json!({"A": "1"});
    expected["env"] = json!({"B": "2"});
    expected["nginx.conf"] = json!("listen 80;\n");
    assert_eq!(documents(&shell), expected);

    shell.write("conf/db.YAML", "");
    shell.write("conf/team/a.json", "3");
    has(&import(&["--dry-run"]).fails(0), &["skipped conf/db.YAML: the file is empty"]);
    assert_eq!(import(&["--strip-prefix", "team/"]).ok(), "Imported: 1 created.", "other files are not read");
    has(&import(&["--profiles", "prod"]).fails(2), &["--profiles needs --from spring"]);
}

#[tokio::test]
async fn any_value_of_consul_is_imported_or_named() {
    let shell = Shell::new().await;
    let pair =
        |key: &str, value: &[u8]| json!({"key": key, "flags": 0, "value": BASE64_STANDARD.encode(value)});
    let pairs = json!([
        pair("app/commit", b"12e345"),
        pair("app/twice", br#"{"a":1,"a":2}"#),
        pair("app/marked", "\u{feff}{\"a\": 1}\r\n".as_bytes()),
        pair("app/wide", &utf16("[1]")),
        pair("app/short", b"1\0"),
        pair("app/folder/", b"text"),
        {"key": "app/empty", "flags": 7, "value": null},
        pair("other/keystore", b"\xfe\xff"),
        pair("other/gzip", b"\x1f\x8b\x08"),
    ]);
    shell.write("kv.json", utf16(&pairs.to_string()));
    let import =
        |flags: &[&str]| shell.run(&[&["import", "--from", "consul", "kv.json", "--yes"], flags].concat());
    has(&import(&[]).fails(2), &["2 binary values", "other/keystore", "other/gzip", "--binary skip"]);
    let filtered = import(&["--strip-prefix", "app/"]);
    has(
        &filtered.err,
        &["app/commit becomes a string", "app/twice becomes a string", "app/empty has the flags 7"],
    );
    filtered.ok();
    let expected = json!({
        "commit": "12e345", "twice": r#"{"a":1,"a":2}"#, "marked": {"a": 1}, "wide": [1], "short": "1\0",
        "folder": "text", "empty": "",
    });
    assert_eq!(documents(&shell), expected);

    let skipped = import(&["--binary", "skip"]);
    has(&skipped.err, &["skipped other/keystore", "skipped other/gzip"]);
    assert_eq!(skipped.ok(), "Imported: 7 created.");
    assert_eq!(import(&["--binary", "base64"]).ok(), "Imported: 2 created.");
    assert_eq!(shell.run(&["get", "other/keystore"]).ok(), r#""/v8=""#);
}

#[tokio::test]
async fn an_export_that_is_not_whole_is_refused() {
    let shell = Shell::new().await;
    let import = |system: &str, text: &str, flags: &[&str]| {
        shell.write("kv.json", text);
        shell.run(&[&["import", "--from", system, "kv.json", "--yes"], flags].concat())
    };
    for (system, text, cause) in [
        ("etcd", r#"{"kvs":[{"key":"YQ==","value":"MQ=="}],"more":true,"count":1201}"#, "1 of 1201 keys"),
        ("etcd", r#"{"kvs":[{"key":"YQ==","value":"MQ=="}],"more":true}"#, r#""more": true"#),
        ("etcd", r#"{"header":{"revision":"3"},"count":"2"}"#, "0 of 2 keys"),
        ("etcd", r#"{"kvs":[{"key":"YQ=="}],"count":1}"#, "no values"),
        ("etcd", r#"{"kvs":[{"key":"YQ==","value":"MQ=="}"#, "is cut off"),
        ("consul", r#"[{"key":"a","value":"MQ=="},"#, "is cut off"),
        ("consul", r#"[{"key":"a"}]"#, "missing field `value`"),
        ("consul", "", "is empty"),
    ] {
        has(&import(system, text, &[]).fails(2), &["kv.json", cause]);
    }
    assert_eq!(documents(&shell), json!({}));

    // The keys are a1, a2, and a byte that is not UTF-8.
    let whole =
        r#"{"kvs":[{"key":"YTE=","value":"MQ==","lease":5},{"key":"YTI="},{"key":"/w=="}],"count":3}"#;
    has(&import("etcd", whole, &[]).fails(2), &[r"the key \xff"]);
    let filtered = import("etcd", whole, &["--strip-prefix", "a"]);
    has(&filtered.err, &["a1 has a lease"]);
    filtered.ok();
    assert_eq!(documents(&shell), json!({"1": 1, "2": ""}));
}

#[tokio::test]
async fn a_split_that_gets_another_key_is_refused() {
    let shell = Shell::new().await;
    let flag = json!({"state": "ENABLED", "variants": {"on": true, "off": false}, "defaultVariant": "off",
        "targeting": {"fractional": [["on", 1], ["off", 9]]}});
    shell.write("flags.json", json!({"flags": {"shop.cart": flag}}).to_string());

    let kept = shell.run_line("import --from flagd flags.json --yes");
    assert!(!kept.err.contains("other users"), "{}", kept.err);
    kept.ok();
    let renaming = "import --from flagd flags.json --yes --strip-prefix shop.";
    has(&shell.run_line(renaming).fails(4), &["the percentages of shop.cart would select other users"]);
    shell.run_line(&format!("{renaming} --allow new_buckets")).ok();
}
