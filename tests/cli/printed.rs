//! The output for users, at 80 and at 120 columns. After an intended change: `INSTA_UPDATE=always scripts/test
//! --test cli`.

use crate::shell::Shell;

/// Replacements for text that differs from run to run. In tables, a replacement keeps the columns aligned.
const FILTERS: &[(&str, &str)] = &[
    (
        r"\b[0-9a-f]{8}-?[0-9a-f]{4}-?7[0-9a-f]{3}-?[0-9a-f]{4}-?[0-9a-f]{12}\b",
        "<--------------- id --------------->",
    ),
    // An age has one or two digits, depending on the speed of the machine. The second digit widens the column WHEN,
    // and so moves the place at which a long message is cut.
    (r"\b\d+[sm] ago {2,3}", "0s ago   "),
    (r"\b\d+[sm] ago", "0s ago"),
    (r"WHEN {4,5}", "WHEN     "),
    (r"(a first message that) .*…", "$1 <cut>…"),
    (r"cli-[a-z0-9-]+", "<project>"),
    (r"127\.0\.0\.1:\d{5}", "127.0.0.1:<port>"),
    (r"dev-[a-z0-9]+", "<cluster>"),
    // The column REVISION of a history.
    (r"(limits@\d  |administrator  )\d+ +", "$1<n>  "),
];

/// Runs each command at both widths and compares the output with the committed text.
fn check(name: &str, shell: &Shell, commands: &[&[&str]]) {
    let mut texts = Vec::new();
    for width in ["80", "120"] {
        for command in commands {
            let mut process = shell.command(testkit::guardian(), command);
            let output = process.env("COLUMNS", width).output().expect("guardian can be run");
            let out = String::from_utf8_lossy(&output.stdout);
            let err = String::from_utf8_lossy(&output.stderr);
            // The filters hide where a line is cut.
            for line in out.lines().filter(|line| line.ends_with('…')) {
                assert_eq!(line.chars().count().to_string(), width, "a cut line fills the width: {line}");
            }
            texts.push(format!("[{width}] $ guardian {}\n{out}{err}", command.join(" ")));
        }
    }
    insta::with_settings!({ filters => FILTERS.to_vec(), omit_expression => true, prepend_module_to_snapshot => false },
        { insta::assert_snapshot!(name, texts.join("\n")) });
}

#[tokio::test]
async fn the_help_lists_the_commands_in_groups() {
    let shell = Shell::without_project().await;
    check("help", &shell, &[&["--help"], &["set", "-h"], &["context", "set", "--help"]]);
}

#[tokio::test]
async fn tables_fit_the_width() {
    let shell = Shell::new().await;
    shell.run(&["schema", "set", "limits", "true"]).ok();
    shell
        .run(&[
            "set",
            "checkout.limits",
            "{\"a\": 1}",
            "--schema",
            "limits",
            "-m",
            "a first message that is rather long, and goes on and on",
        ])
        .ok();
    shell.run(&["set", "checkout.limits", "{\"a\": 2}", "-m", "raise"]).ok();
    let commands: &[&[&str]] = &[
        &["list"],
        &["history", "checkout.limits"],
        &["search", "a"],
        &["diff", "checkout.limits"],
        &["env", "list"],
        &["schema", "list"],
    ];
    check("tables", &shell, commands);
}

#[tokio::test]
async fn failures_contain_the_reason_and_advice() {
    let shell = Shell::new().await;
    shell
        .run(&[
            "schema",
            "set",
            "web",
            r#"{"required": ["host"], "properties": {"port": {"type": "integer"}}}"#,
        ])
        .ok();
    shell.run(&["set", "web", r#"{"host": "a"}"#, "--schema", "web"]).ok();
    let commands: &[&[&str]] = &[
        &["get", "wen"],
        &["set", "web", r#"{"port": "x"}"#],
        &["set", "web", "{", "--create"],
        &["set", "web", "1", "--create"],
        &["schema", "set", "web", "false"],
        &["get", "web", "--server", "http://127.0.0.1:1"],
        &["lst"],
    ];
    check("failures", &shell, commands);
}

#[tokio::test]
async fn yaml_has_the_same_data_as_json() {
    let shell = Shell::new().await;
    shell.run(&["set", "web", r#"{"port": 80, "on": "no", "hosts": ["a", null]}"#]).ok();
    for command in [&["get", "web"][..], &["list"], &["history", "web"]] {
        let [yaml, json] =
            ["yaml", "json"].map(|format| shell.run(&[command, &["-o", format]].concat()).ok());
        assert!(yaml.contains("version: 1"), "{yaml}");
        let yaml: serde_json::Value = yaml_serde::from_str(&yaml).expect("YAML");
        assert_eq!(yaml, serde_json::from_str::<serde_json::Value>(&json).expect("JSON"));
    }
}
