//! The form of imported documents, the guess at profiles, and what the import refuses or names.

use crate::shell::{CommandOutput, Shell};

/// Writes the files into a folder and imports it.
pub fn import(shell: &Shell, folder: &str, files: &[(&str, &str)], flags: &[&str]) -> CommandOutput {
    for (name, text) in files {
        shell.write(&format!("{folder}/{name}"), text);
    }
    shell.run(&[&["import", "--from", "spring", folder, "--yes"], flags].concat())
}

#[track_caller]
pub fn has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in:\n{text}");
    }
}

#[tokio::test]
async fn documents_are_nested_typed_and_overridden_as_in_spring() {
    let shell = Shell::new().await;
    let files = [
        ("mixed.yml", "db:\n  url: localhost\n  max-size: 1\n"),
        ("mixed-prod.properties", "\u{feff}db.url=prod-db\r\ndb.maxSize=2\r\n"),
        ("list.properties", "hosts[0]=dev1\nhosts[1]=dev2\n"),
        ("list-prod.properties", "hosts[0]=prod1\n"),
        ("sections.yml", "port: 1\n---\nspring.config.activate.on-profile: prod\nport: 2\n"),
        ("types.YML", "open-in-view: off\nmax: 1_000\nversion: 1.10\nnone: []\nunset: ~\n"),
        ("maps.yml", "to: {'[a-b]': 1, '[ab]': 2, 名前: 3, 住所: 4}\nlog: {a: 1, a.b: 2}\n"),
        ("pinned.yml", "a: 1\nb: 1\n---\nspring.config.activate.on-profile: '!prod'\nc: 1\n"),
        ("pinned-prod.yml", "a: 1\n"),
    ];
    import(&shell, "tree", &files, &[]).ok();
    for (key, expected) in [
        ("mixed", r#"{"db":{"url":"prod-db","max-size":"2"}}"#),
        ("list", r#"{"hosts":["prod1"]}"#),
        ("sections", r#"{"port":2}"#),
        ("types", r#"{"open-in-view":false,"max":1000,"version":1.10,"none":[],"unset":""}"#),
        ("maps", r#"{"to":{"a-b":1,"ab":2,"名前":3,"住所":4},"log":{"a":1,"a.b":2}}"#),
    ] {
        assert_eq!(shell.run(&["get", key, "-e", "prod"]).ok(), expected);
    }
    assert_eq!(shell.run(&["get", "pinned", "-e", "prod", "--own"]).ok(), r#"{"a":1,"c":null}"#);
    assert_eq!(import(&shell, "tree", &[], &[]).ok(), "No changes.");
}

#[tokio::test]
async fn a_legacy_section_ranks_with_its_profile() {
    let shell = Shell::new().await;
    let files = [
        ("application.yml", "spring.profiles: prod\na: section\nb: section\nc: section\n"),
        ("application-prod.yml", "b: file\n"),
        ("web.yml", "a: own\nb: own\n---\nspring: {profiles: [qa, prod]}\nc: own-section\n"),
    ];
    import(&shell, "tree", &files, &[]).ok();
    assert_eq!(shell.run(&["get", "web"]).ok(), r#"{"a":"own","b":"own"}"#);
    assert_eq!(
        shell.run(&["get", "web", "-e", "prod"]).ok(),
        r#"{"a":"section","b":"file","c":"own-section"}"#
    );
}

#[tokio::test]
async fn layers_suit_the_order_of_the_spring_endpoint() {
    let shell = Shell::new().await;
    let shared = "a: shared\n---\nspring.config.activate.on-profile: '!prod'\na: elsewhere\n\
        ---\nspring.config.activate.on-profile: prod\nb: section\n";
    let files = [("application.yml", shared), ("web.yml", "a: own\nb: own\n"), ("web-default.yml", "c: 1\n")];
    let imported = import(&shell, "tree", &files, &["--profiles", "prod"]);
    has(&imported.err, &["web in prod: Spring's server gives other values", "check b, c"]);
    imported.ok();
    assert_eq!(shell.run(&["get", "web", "-e", "prod", "--own"]).ok(), r#"{"a":"own","c":null}"#);
}

#[tokio::test]
async fn profiles_are_named_or_shown_as_a_guess() {
    let shell = Shell::new().await;
    let files = [("api.yml", "a: 1\n"), ("api-gateway.yml", "b: 2\n"), ("my-shop.yml", "c: 3\n")];
    let guessed = import(&shell, "tree", &files, &["--dry-run"]);
    let lines = ["api-gateway is api with the profile gateway", "my-shop is an application"];
    has(&guessed.err, &["this is a guess", "--profiles", lines[0], lines[1]]);
    has(&guessed.ok(), &["create environment gateway"]);
    assert_eq!(import(&shell, "tree", &[], &["--profiles", ""]).ok(), "Imported: 3 created.");

    let files = [("api-gateway-EU_west.yml", "b: 3\n"), ("application-qa.yml", "d: 4\n")];
    let named = import(&shell, "tree", &files, &["--profiles", "west,EU_west"]);
    assert!(!named.err.contains("guess"), "{}", named.err);
    let unused = "skipped tree/application-qa.yml: line 1: the section applies in no environment";
    has(&named.err, &["has the profile west", "EU_west becomes the environment eu-west", unused]);
    named.ok();
    assert_eq!(shell.run(&["get", "api-gateway", "-e", "eu-west"]).ok(), r#"{"b":3}"#);
    let clash = import(&shell, "tree", &[], &["--profiles", "eu-west,EU_west"]).fails(2);
    has(&clash, &["would both be the environment eu-west"]);
}

#[tokio::test]
async fn a_name_that_has_profiles_itself_is_an_application() {
    let shell = Shell::new().await;
    let files =
        [("order.yml", "a: 1\n"), ("order-service.yml", "b: 2\n"), ("order-service-prod.yml", "c: 3\n")];
    import(&shell, "tree", &files, &[]).ok();
    assert_eq!(shell.run(&["get", "order-service", "-e", "prod"]).ok(), r#"{"b":2,"c":3}"#);
    shell.run(&["get", "order", "-e", "service"]).fails(3);
}

#[tokio::test]
async fn what_differs_from_spring_is_named() {
    let shell = Shell::new().await;
    let web = "url: ${DB}\nkey: '{cipher}AQ'\nspring.config.import: more.yml\nspring.profiles.active: qa\n\
        limit: .inf\nlog: {a: 1, a.b: 2}\n";
    let files = [
        ("application.yml", "a: 1\n"),
        ("web.yml", web),
        ("web.properties", "city=Köln\ncodes[1]=x\nb=1\nb=2\n"),
        ("web.json", "{}"),
        ("web.xml", "<properties/>"),
        ("flags.json", r#"{"a.b": null}"#),
    ];
    let imported = import(&shell, "tree", &files, &[]);
    let remarks = [
        "tree/web.yml has placeholders",
        "line 2: key stays encrypted",
        "line 3: spring.config.import is kept as a value",
        "line 4: spring.profiles.active is kept as a value",
        "line 5: JSON has no number Infinity",
        "log.a has a value and names below it",
        "tree/web.properties is read as UTF-8",
        "line 2: codes becomes an object",
        "line 4: b repeats b with another value; the later one counts",
        "skipped tree/web.json",
        "skipped tree/web.xml",
        "flags does not consist of properties",
        "--merge-shared",
    ];
    has(&imported.err, &remarks);
    assert_eq!(imported.ok(), "Imported: 3 created.");
    assert_eq!(shell.run(&["get", "flags"]).ok(), r#"{"a.b":null}"#);
}

#[tokio::test]
async fn what_has_no_certain_meaning_is_refused() {
    let shell = Shell::new().await;
    let deep = format!("{}a=1", "a.".repeat(10_000));
    let cases = [
        ("web-prod.properties", "hosts[1]=x", "line 1: hosts overrides a list"),
        ("web-prod.yml", "codes: [a]", "is a map with numbers"),
        ("web-prod.yml", "spring.profiles.include: db", "a profile activates other profiles"),
        ("web.yaml", "spring.config.activate.on-profile: a & b | c", "is malformed"),
        ("web.yaml", "spring.config.activate.on-profile: ${P}", "depend on a placeholder"),
        ("web.yaml", "spring.config.activate.on-cloud-platform: kubernetes", "is not supported"),
        ("web.yaml", "myKey: 1\nmy_key: 2", "line 2: my_key repeats myKey"),
        ("web.yaml", "server:\n  port:\u{a0}8080", "line 2, column 3: the line has a no-break space"),
        ("web.yaml", "a: !!binary AQ==", "has no form in JSON"),
        ("web.yaml", "a: 1\n---\nb: [", "not YAML"),
        ("web.properties", "a[0]=1\na[0].b=2", "both a value and an object"),
        ("web.properties", "a[]=x\\,y", "escaped comma"),
        ("web.properties", "a=1\n\0\0\0\0", "line 2"),
        ("web.properties", &deep, "more than 64 parts"),
    ];
    for (at, (name, text, cause)) in cases.into_iter().enumerate() {
        let folder = format!("tree{at}");
        let files = [("web.yml", "hosts: [a, b]\ncodes: {404: x}\n"), (name, text)];
        has(&import(&shell, &folder, &files, &[]).fails(2), &[cause, name]);
    }
    assert_eq!(shell.run(&["list", "-o", "name"]).ok(), "");
}

#[tokio::test]
async fn an_empty_or_missing_file_removes_nothing() {
    let shell = Shell::new().await;
    import(&shell, "tree", &[("web.yml", "a: 1\n"), ("web-prod.yml", "a: 2\n")], &[]).ok();
    let refused = import(&shell, "tree", &[("web-prod.yml", "")], &[]).fails(2);
    has(&refused, &["tree/web-prod.yml is empty", "guardian delete web --env prod"]);
    has(&import(&shell, "other", &[("web.yml", "# Gone.\n")], &[]).fails(2), &["other/web.yml is empty"]);
    let partial = import(&shell, "other", &[("web.yml", "a: 1\n")], &["--profiles", "prod"]);
    has(&partial.err, &["prod/web keeps its layer"]);
    assert_eq!(partial.ok(), "No changes.");
    std::os::unix::fs::symlink("gone", shell.path("other/web-prod.yml")).expect("a link");
    has(&import(&shell, "other", &[], &[]).fails(2), &["the link other/web-prod.yml"]);
    assert_eq!(shell.run(&["get", "web", "-e", "prod"]).ok(), r#"{"a":2}"#);
}
