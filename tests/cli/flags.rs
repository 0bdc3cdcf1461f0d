//! `guardian flag`, and the other commands with the built-in schema.

use crate::dev_cluster::cluster;
use crate::nginx::Nginx;
use crate::shell::Shell;
use std::fs;
use testkit::{EVENTUALLY, until};

const RULE: &str = r#"{"if":[{"==":[{"var":"plan"},"pro"]},"on","off"]}"#;

fn value(shell: &Shell, arguments: &str) -> String {
    shell.run_line(&format!("flag evaluate {arguments} -o raw")).ok()
}

#[tokio::test]
async fn a_flag_is_true_only_while_it_is_on() {
    let shell = Shell::new().await;
    shell.run_line("flag set team/cart").ok();
    assert_eq!(value(&shell, "team/cart"), "");
    assert!(shell.run_line("flag on team/cart --dry-run").ok().contains("+  \"state\": \"ENABLED\""));
    shell.run_line("flag on team/cart --if-version 1").ok();
    assert_eq!(value(&shell, "team/cart"), "true");
    assert!(shell.run_line("flag set team/cart").ok().contains("is unchanged, at version 2"));

    shell.run_line(&format!("flag set team/cart --targeting {RULE}")).ok();
    assert_eq!(value(&shell, r#"team/cart --context-json {"plan":"free"}"#), "false");
    assert_eq!(value(&shell, r#"team/cart --context-json {"plan":"free"} -a plan=pro"#), "true");
    shell.run_line("flag off team/cart").ok();
    assert_eq!(value(&shell, "team/cart -a plan=pro"), "false");
    shell.run_line("flag on team/cart").ok();
    shell.run_line("flag disable team/cart").ok();
    assert_eq!(value(&shell, "team/cart -a plan=pro"), "");
    assert_eq!(shell.run_line("get team/cart --pointer /targeting").ok(), RULE);
}

#[tokio::test]
async fn mistakes_are_refused_and_change_nothing() {
    let shell = Shell::new().await;
    shell.run_line(r#"set plain {"state":"x"}"#).ok();
    shell.run_line(&format!("flag set cart --targeting {RULE}")).ok();
    for (command, status, cause) in [
        ("flag on plain", 4, "not a flag"),
        ("flag set plain", 4, "not a flag"),
        ("flag off carts", 3, "did you mean `cart`"),
        ("flag evaluate carts", 3, "did you mean `cart`"),
        ("flag evaluate cart -e default2", 3, "did you mean `default`"),
        ("flag on cart --if-version 2", 4, "has version 1"),
        ("flag set cart --split on=10", 4, "--replace-rule"),
        ("flag set cart --split on=60,off=60", 2, "add up to 120"),
        ("flag set cart --split on=10,off=10 --replace-rule", 2, "remaining 80%"),
        ("flag set cart --split yes=10 --replace-rule", 2, "no variant `yes`"),
        ("flag set cart --variant big={", 2, "--variant big"),
        ("flag set cart --remove-variant on", 5, "/defaultVariant"),
        ("flag set cart --definition [1]", 2, "not an object"),
        ("schema set guardian.flag true", 2, "built in"),
        ("schema delete guardian.flag", 2, "built in"),
        ("schema bind guardian.flag@0 --key cart", 2, "versions begin at 1"),
    ] {
        let refused = shell.run_line(command).fails(status);
        assert!(refused.contains(cause), "{command}: {refused}");
    }
    assert_eq!(shell.run_line("flag list -o name").ok(), "cart");
    let replaced = shell.run_line("flag set cart --split on=10 --replace-rule").ok();
    assert!(replaced.contains("has version 2.") && replaced.contains("earlier rule is gone"), "{replaced}");
}

#[tokio::test]
async fn an_inherited_flag_gets_a_layer_with_only_the_named_members() {
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected --base default").ok();
    shell.run_line(&format!("flag set cart --targeting {RULE}")).ok();
    shell.run_line("flag set theme --variant light --variant dark").ok();
    let shell = shell.with("GUARDIAN_ENVIRONMENT", "prod");
    let check = |change: &str, layer: &str| {
        shell.run_line(&format!("flag {change}")).ok();
        assert_eq!(shell.run_line("get cart --own").ok(), layer, "{change}");
    };
    check("disable cart", r#"{"state":"DISABLED"}"#);
    check("on cart -e default", r#"{"state":"DISABLED"}"#);
    check("set cart --no-targeting --on", r#"{"state":"ENABLED","targeting":null}"#);
    check(
        "set cart --split on=10",
        r#"{"state":"ENABLED","targeting":{"fractional":[["on",10],["off",90]],"if":null},"defaultVariant":"off"}"#,
    );
    assert_eq!(value(&shell, "cart"), "false");
    check(
        "set cart --split off=0",
        r#"{"state":"ENABLED","targeting":{"fractional":[["on",100],["off",0]],"if":null},"defaultVariant":"on"}"#,
    );
    assert_eq!(value(&shell, "cart -t user-1"), "true");
    shell.run_line("delete theme --hide").ok();
    assert!(shell.run_line("flag set theme").fails(4).contains("theme is hidden in prod"));
    shell.run_line("delete theme").ok();

    // This API key may not read the base.
    let key = shell.run_line("api-key create reader --only-env prod -o raw").ok();
    let reader = Shell::without_project().await.with("GUARDIAN_TOKEN", &key);
    let reader = reader.with("GUARDIAN_PROJECT", shell.variable("GUARDIAN_PROJECT"));
    assert_eq!(reader.run_line("flag list -e prod -o name").ok(), "cart\ntheme");
    assert_eq!(value(&reader, "cart -e prod"), "true");
    // Each command picks a node at random, and a node learns of the readers of the others up to a second later.
    let list = format!("instance list --server {}", cluster().await.url(0));
    until("the node lists a reader", EVENTUALLY, async || {
        shell.run_line(&list).fails(0).contains("through ofrep").then_some(())
    })
    .await;
    assert!(shell.run_line(&format!("{list} --drop-in -o raw")).ok().contains(r#""dialect":"ofrep""#));

    shell.run_line("policy set prod --approvals 1").ok();
    shell.run_line("flag on theme").fails(4);
    assert_eq!(shell.run_line("flag on theme --propose -o name").ok(), "1");
    assert_eq!(value(&shell, "theme"), "");
}

#[tokio::test]
async fn flags_travel_through_a_folder_and_an_export_without_their_schema() {
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected --base default").ok();
    shell.run_line("flag set cart").ok();
    shell.run_line("flag on cart -e prod").ok();
    shell.run_line("pull -f config").ok();
    let manifest = fs::read_to_string(shell.path("config/guardian.yaml")).expect("the manifest");
    assert!(manifest.ends_with("  cart: guardian.flag\n"), "{manifest}");
    assert!(!shell.path("config/schemas/guardian.flag.json").exists());
    assert_eq!(shell.run_line("plan -f config --exit-code").ok(), "No changes.");
    shell.run_line("export all.ndjson --all").ok();

    let project = shell.variable("GUARDIAN_PROJECT");
    let applied = format!("{project}-a");
    let imported = format!("{project}-i");
    shell.write("config/guardian.yaml", manifest.replace(project, &applied));
    for (copy, command) in [(&applied, "apply -f config --yes"), (&imported, "import all.ndjson")] {
        shell.run_line(&format!("project create {copy}")).ok();
        shell.run_line(&format!("{command} -p {copy}")).ok();
        assert_eq!(value(&shell, &format!("cart -e prod -p {copy}")), "true", "{command}");
        assert_eq!(shell.run_line(&format!("schema list -o name -p {copy}")).ok(), "", "{command}");
        let listed = shell.run_line(&format!("list -p {copy}")).ok();
        assert!(listed.split_whitespace().any(|word| word == "guardian.flag"), "{command}: {listed}");
    }
    shell.write("config/schemas/guardian.flag.json", shell.run_line("schema get guardian.flag").ok());
    assert!(
        shell.run_line(&format!("apply -f config --yes -p {applied}")).fails(2).contains("remove the file")
    );
}

#[tokio::test]
async fn many_flags_with_long_keys_are_listed() {
    let shell = Shell::new().await;
    let project = shell.variable("GUARDIAN_PROJECT");
    let manifest =
        format!("project: {project}\nenvironments: {{default: {{}}}}\nbindings: {{'*': guardian.flag}}");
    shell.write("guardian.yaml", manifest);
    let short = (0..120).map(|n| format!("a{n:03}"));
    let keys: Vec<String> = short.chain((0..20).map(|n| format!("b{}{n:02}", "+".repeat(200)))).collect();
    for key in &keys {
        shell.write(
            &format!("default/{key}.json"),
            r#"{"state":"ENABLED","variants":{"a":1},"defaultVariant":"a"}"#,
        );
    }
    shell.run_line("apply --yes").ok();
    assert_eq!(shell.run_line("flag list -o name").ok(), keys.join("\n"));
}

#[tokio::test]
async fn a_killed_flag_serves_its_off_variant_and_keeps_its_rule() {
    let shell = Shell::new().await;
    shell.run_line(&format!("flag set cart --targeting {RULE} --on")).ok();
    let before = shell.run_line("get cart").ok();
    assert!(shell.run_line("flag disable cart").ok().contains("the default in their code"));
    assert!(shell.run_line("flag kill cart").ok().ends_with("gets off (false), until `guardian flag on`."));
    assert!(shell.run_line("flag kill cart").ok().contains("is unchanged"));
    assert_eq!(value(&shell, "cart -a plan=pro"), "false");
    shell.run_line("flag on cart").ok();
    assert_eq!(shell.run_line("get cart").ok(), before);

    shell.run_line("flag set theme --variant light --variant dark").ok();
    assert!(shell.run_line("flag kill theme").fails(2).contains("--variant: light, dark"));
    shell.run_line("flag kill theme --variant dark").ok();
    shell.run_line("flag set theme --split light=100 --on").ok();
    assert_eq!(value(&shell, "theme -t ann"), r#""dark""#);
    assert!(shell.run_line("flag on theme").ok().contains("serves 100% light"));
}

#[tokio::test]
async fn after_a_kill_a_layer_inherits_what_it_inherited_before() {
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected --base default").ok();
    let check = |change: &str, in_prod: &str| {
        let said = shell.run_line(&format!("flag {change}")).fails(0);
        assert_eq!(value(&shell, "cart -e prod -t ann -a plan=pro"), in_prod, "{change}");
        said
    };
    check("set cart --on", "true");
    check("kill cart -e prod", "false");
    check("set cart --split on=100", "false");
    check("on cart -e prod", "true");
    assert_eq!(shell.run_line("get cart --own -e prod").ok(), "{}");
    check("disable cart", "");
    assert_eq!(check("kill cart -e default", "false"), "");
    check("on cart", "true");

    check("kill cart -e prod", "false");
    assert!(check("disable cart", "false").contains("prod overrides the flag, so it is not disabled"));
    check("kill cart", "false");
    assert!(check("on cart -e prod", "false").contains("inherits the kill in default"));
    assert!(check("on cart -e prod", "true").contains("overrides the kill in default"));
}

#[tokio::test]
async fn a_kill_in_a_base_reaches_layers_with_their_own_rule() {
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected --base default").ok();
    shell.run_line("env create eu --base prod").ok();
    shell.run_line("flag set cart --on --split on=10").ok();
    shell.run_line("flag set cart --split on=100 -e prod").ok();
    shell.run_line(&format!("flag set cart --targeting {RULE} -e eu")).ok();
    let layers = || ["prod", "eu"].map(|name| shell.run_line(&format!("get cart -e {name}")).ok());
    let values = || ["prod", "eu"].map(|name| value(&shell, &format!("cart -e {name} -t ann -a plan=pro")));
    let before = layers();
    for base in ["default", "prod"] {
        assert!(shell.run_line(&format!("flag kill cart -e {base} -m outage")).ok().ends_with("prod, eu."));
        assert_eq!(values(), ["false", "false"]);
        assert!(shell.run_line("history cart -e eu").ok().contains("outage"));
        shell.run_line(&format!("flag on cart -e {base}")).ok();
        assert_eq!(layers(), before);
    }
    shell.run_line("flag kill cart -e eu").ok();
    shell.run_line("flag kill cart").ok();
    assert!(shell.run_line("flag on cart").fails(0).contains("eu overrides the flag, so it is still killed"));
    assert_eq!(values(), ["true", "false"]);
}

#[tokio::test]
async fn a_kill_that_cannot_look_at_the_heirs_is_made_and_fails() {
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected --base default").ok();
    shell.run_line("flag set cart --on").ok();
    let own = r#"{"state":"ENABLED","variants":{"on":true,"off":false},"defaultVariant":"on"}"#;
    shell.run_line(&format!("set cart {own} --replace -e prod")).ok();
    let server = cluster().await.url(0);
    let proxy = format!(
        "server {{ listen ADDRESS; location ~ /environments$ {{ return 200 portal; }} location / {{ proxy_pass {server}; }} }}"
    );
    let Some(nginx) = Nginx::start(&proxy).await else { return };

    let message = shell.run_line(&format!("flag kill cart --server {}", nginx.url())).err;
    assert!(message.contains("error: ") && message.contains("could not be checked"), "{message}");
    assert_eq!(value(&shell, "cart"), "false");
    assert!(shell.run_line("flag kill cart").fails(4).contains("but not in prod"));
}

#[tokio::test]
async fn a_scheduled_kill_reaches_every_heir_or_names_the_rest() {
    let shell = Shell::new().await;
    for line in [
        "env create prod --unprotected --base default",
        "flag set cart --on --split on=10",
        &format!("flag set cart --targeting {RULE} -e prod"),
        "flag set cart --split on=50 --at 1h -e default",
    ] {
        shell.run_line(line).ok();
    }
    let id = shell.run_line("flag off cart --at 2h -e default -o name").ok();
    let request: serde_json::Value =
        serde_json::from_str(&shell.run_line(&format!("change show {id} -o json")).ok()).expect("JSON");
    let effects = request["effects"].as_array().expect("the effects");
    let is_killed = |effect: &&serde_json::Value| effect["after"]["targeting"]["if"][0] == "killed";
    let is_in_prod =
        |effect: &serde_json::Value| effect["name"].as_str().is_some_and(|name| name.ends_with("/prod/cart"));
    assert!(effects.iter().filter(is_killed).any(is_in_prod), "{request}");

    shell.run_line("flag set theme --on -e default").ok();
    shell.run_line("flag disable theme -e prod").ok();
    for options in ["--at 1h", "--propose"] {
        let refused = shell.run_line(&format!("flag kill theme -e default {options}")).fails(4);
        assert!(refused.contains("kill theme in prod too"), "{options}: {refused}");
    }
}

#[tokio::test]
async fn only_flag_on_ends_a_kill() {
    let shell = Shell::new().await;
    shell.run_line("flag set cart --on").ok();
    let cart = shell.run_line("get cart").ok();
    shell.write("flags.json", format!(r#"{{"flags":{{"cart":{cart}}}}}"#));
    shell.write("cart.json", cart);
    shell.run_line("flag kill cart").ok();
    for line in ["import --from flagd flags.json --yes", "set cart @cart.json"] {
        let notes = shell.run_line(line).fails(0);
        assert_eq!(shell.run_line("flag evaluate cart -o raw").ok(), "false", "{line}");
        assert!(notes.contains("cart stays killed"), "{line}: {notes}");
    }
    for (command, note) in
        [("flag kill cart", "can no longer be applied"), ("flag disable cart", "change withdraw 2")]
    {
        shell.run_line(command).ok();
        let id = shell.run_line("flag on cart --at 1h -o name").ok();
        let notes = shell.run_line(command).fails(0);
        assert!(notes.contains(note), "{command}: {notes}");
        shell.run_line(&format!("change withdraw {id}")).ok();
    }
}

#[tokio::test]
async fn a_misread_constant_is_refused_unless_the_flag_has_it() {
    let shell = Shell::new().await;
    let rule = |id| format!(r#"{{"if":[{{"in":[{{"var":"targetingKey"}},[{id}]]}},"off"]}}"#);
    let set = |id| shell.run_line(&format!("flag set cart --targeting {}", rule(id)));
    assert!(set("1001").fails(5).contains(r#"write "1001""#));
    set(r#""1001""#).ok();
    shell.run_line("export all.ndjson").ok();
    let export = fs::read_to_string(shell.path("all.ndjson")).expect("the export");
    shell.write("all.ndjson", export.replace(r#""1001""#, "1001"));
    shell.run_line("delete cart").ok();
    shell.run_line("import all.ndjson").ok();
    shell.run_line("env create prod --unprotected --base default").ok();
    for place in ["default", "prod"] {
        for (verb, served) in [("disable", ""), ("kill", "false"), ("on", "true")] {
            shell.run_line(&format!("flag {verb} cart -e {place}")).ok();
            assert_eq!(value(&shell, &format!("cart -t 1001 -e {place}")), served, "{verb} in {place}");
        }
    }
    set("1002").fails(5);
}

#[tokio::test]
async fn a_file_of_flagd_is_imported() {
    let shell = Shell::new().await;
    let file = r#"{"metadata": {"team": "web", "tier": 1}, "flags": {"cart": {
        "description": "The cart", "state": "ENABLED", "variants": {"on": 1.50}, "metadata": {"tier": 2},
        "targeting": {"if": [{"$ref": "new"}, "on"]}}},
        "$evaluators": {"new": {"sem_ver": [{"$ref": "app"}, ">", "2026.1.0"]}, "app": {"var": "app"}}}"#;
    let import = |text: &str| {
        shell.write("flags.json", text);
        shell.run_line("import --from flagd flags.json --yes")
    };
    assert!(import(&file.replace(r#""var""#, r#""$ref""#)).fails(5).contains("in a circle"));
    assert!(import(&file.replace(r#""new":"#, r#""old":"#)).fails(5).contains(r#"has no "new""#));
    assert!(import("[]").fails(2).contains("no file of flagd"));
    assert!(import(file).fails(0).contains("leading zero"));
    assert_eq!(import(file).ok(), "No changes.");
    assert_eq!(value(&shell, "cart -a app=2026.1.5"), "1.50");
    let other = shell.run_line("flag evaluate cart -a app=2026.01.5");
    assert!(other.err.contains(r#""app" is no version"#), "{}", other.err);
    assert!(other.ok().contains("has no default variant"));
    assert_eq!(shell.run_line("get cart --pointer /metadata").ok(), r#"{"team":"web","tier":2}"#);
    assert!(shell.run_line("flag set all --definition @flags.json").fails(2).contains("--from flagd"));
    import(r#"{"flags": [{"key": "b", "state": "ENABLED", "variants": {"a": 1}, "defaultVariant": null}]}"#)
        .ok();
    assert_eq!(shell.run_line("flag list -o name").ok(), "b\ncart");
}

#[tokio::test]
async fn evaluate_shows_a_secret_variant_only_on_request() {
    let shell = Shell::new().await;
    let definition =
        r#"{"state":"ENABLED","variants":{"a":"s3cr3t-value","off":"none"},"defaultVariant":"a"}"#;
    shell.run(&["set", "token", definition, "--schema", "guardian.flag", "--secret", "/variants/a"]).ok();
    assert_eq!(shell.run_line("flag evaluate token").ok(), "(secret) (variant a, reason STATIC)");
    assert!(shell.run_line("flag evaluate token -o json").fails(2).contains("--reveal"));
    assert_eq!(shell.run_line("flag evaluate token --reveal -o raw").ok(), r#""s3cr3t-value""#);

    shell.run_line("flag kill token").ok();
    assert_eq!(shell.run_line("flag evaluate token -o raw").ok(), r#""none""#);
}
