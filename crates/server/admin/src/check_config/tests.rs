//! Tests of loading and validating settings.

use crate::cluster_files::{self, ClusterPlan, MemberPlan, SETTINGS_FILE};
use guardian_settings::*;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

struct Case {
    _dir: tempfile::TempDir,
    file: PathBuf,
}

/// A valid settings file of one member, with `from` replaced by `to`.
fn case(from: &str, to: &str) -> Case {
    let dir = tempfile::tempdir().expect("a folder");
    let member = MemberPlan {
        name: "a".to_owned(),
        peer_addr: "127.0.0.1:9080".to_owned(),
        api_url: "http://127.0.0.1:8080".to_owned(),
        http_listen: ([127, 0, 0, 1], 8080).into(),
        peer_listen: ([127, 0, 0, 1], 9080).into(),
    };
    let cluster_id = domain::ClusterId::parse("test").expect("an id");
    let plan = ClusterPlan {
        cluster_id,
        members: vec![member],
        log_format: "json",
        identity: IdentitySection::default(),
        shares_machine: false,
    };
    cluster_files::create(&dir.path().join("c"), &plan).expect("files");
    let file = dir.path().join("c/a").join(SETTINGS_FILE);
    let text = std::fs::read_to_string(&file).expect("text");
    assert!(text.contains(from), "{from} is in {text}");
    std::fs::write(&file, text.replacen(from, to, 1)).expect("written");
    Case { _dir: dir, file }
}

fn environment(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
    pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
}

fn fault_keys(result: Result<ServerSettings, SettingsError>) -> Vec<String> {
    match result {
        Err(SettingsError::Faults(faults)) => faults.into_iter().map(|fault| fault.key).collect(),
        other => panic!("expected faults, not {other:?}"),
    }
}

#[test]
fn all_errors_are_listed_at_once() {
    let case = case("format = \"json\"", "format = \"yaml\"");
    let pairs = [
        ("GUARDIAN__HTTP__REQUEST_TIMEOUT_MS", "5"),
        ("GUARDIAN__HTTP__LISTEN", "localhost"),
        ("GUARDIAN__CLUSTER__ID", "Not A Label"),
        ("GUARDIAN__PEER__CA_FILE", "nowhere.pem"),
        ("GUARDIAN__NODE__DATA_DIR", ""),
        ("GUARDIAN__LOG__FILTER", "info,=,="),
        ("GUARDIAN__SHUTDOWN__DRAIN_MS", "300001"),
    ];
    let found: BTreeSet<String> =
        fault_keys(load_with(&case.file, Some(environment(&pairs)), &[])).into_iter().collect();
    let expected = [
        "cluster.id",
        "http.listen",
        "http.request_timeout_ms",
        "log.filter",
        "log.format",
        "node.data_dir",
        "peer.ca_file",
        "shutdown.drain_ms",
    ];
    assert_eq!(found, expected.map(str::to_owned).into());
}

#[test]
fn a_joining_node_needs_another_member() {
    let case = case("[node]", "[node]");
    let pairs = [("GUARDIAN__CLUSTER__JOIN", "true")];
    assert_eq!(fault_keys(load_with(&case.file, Some(environment(&pairs)), &[])), ["cluster.join"]);
}

#[test]
fn wrong_transit_settings_are_errors_and_unreadable_keys_are_warnings() {
    let load = |lines: &str| {
        load_with(&case("[node]", &format!("[secrets]\n{lines}\n[node]")).file, Some(BTreeMap::new()), &[])
    };
    assert_eq!(fault_keys(load("transit.token_file = 't'")), ["secrets.transit.url"]);
    let wrong = load("transit = { url = 'http://vault.test', mount = 'a/../b', key = 'a@b' }");
    assert_eq!(fault_keys(wrong), ["key", "mount", "token_file"].map(|key| format!("secrets.transit.{key}")));
    let valid = load("key_dir = 'none'\ntransit = { url = 'http://vault.test', token_file = 'none' }");
    let warned: Vec<String> =
        valid.expect("valid").warnings().into_iter().map(|warning| warning.key).collect();
    assert_eq!(warned, ["secrets.key_dir", "secrets.transit", "secrets.transit.url"]);
}

#[test]
fn backups_are_outside_the_data_folder() {
    let case = case("[node]", "[node]");
    let bucket = [
        ("AWS_ENDPOINT_URL", "http://127.0.0.1:1"),
        ("AWS_ACCESS_KEY_ID", "a"),
        ("AWS_SECRET_ACCESS_KEY", "b"),
    ];
    let load = |dir: &str| {
        load_with(&case.file, Some(environment(&bucket)), &[("backup.dir".to_owned(), dir.to_owned())])
    };
    assert_eq!(fault_keys(load("data/backups")), ["backup.dir"]);
    let schedule = load("backups").expect("valid settings").backups.expect("a schedule");
    let name = backup_files::BackupName::parse("c-1.backup").expect("a name");
    assert_eq!(
        schedule.files.path(&name),
        case.file.with_file_name("backups").join("c-1.backup").display().to_string()
    );
    assert!(load("").expect("valid settings").backups.is_none());
    for wrong in ["s3://", "gs://backups/prod"] {
        assert_eq!(fault_keys(load(wrong)), ["backup.dir"], "{wrong}");
    }
    let schedule = load("s3://backups/prod").expect("valid settings").backups.expect("a schedule");
    assert_eq!((schedule.files.path(&name).starts_with("s3://"), schedule.keep), (true, 7));
    let key = [("backup.key_file".to_owned(), "missing.key".to_owned())];
    assert_eq!(fault_keys(load_with(&case.file, Some(environment(&[])), &key)), ["backup.key_file"]);
}

#[test]
fn all_members_can_have_one_file_without_ids() {
    let case = case("[node]", "[node]");
    let load = |name: &str, more: &[(&str, &str)]| {
        let pairs = [&[("GUARDIAN__NODE__NAME", name)][..], more].concat();
        load_with(&case.file, Some(environment(&pairs)), &[])
    };
    let text = std::fs::read_to_string(&case.file).expect("text");
    let ids: Vec<&str> =
        text.lines().filter(|line| line.starts_with("id = ") && *line != "id = \"test\"").collect();
    assert_eq!(ids.len(), 2, "node.id and the id in cluster.members: {text}");
    std::fs::write(&case.file, text.replacen(ids[0], "", 1)).expect("written");
    assert_eq!(fault_keys(load("a", &[])), ["node.id"], "only the member has an id");
    std::fs::write(&case.file, text.replace(ids[0], "")).expect("written");

    let own = load("a", &[]).expect("valid settings");
    assert_eq!(own.members[0].id, own.node_id);
    assert!(!own.join);
    let data = case.file.with_file_name("data");
    std::fs::create_dir(&data).expect("a folder");
    let identity = r#"{"format": 1, "cluster_id": "test", "node_id": 77, "phase": "ready"}"#;
    std::fs::write(data.join("identity.json"), identity).expect("written");
    assert_eq!(load("a", &[]).expect("valid settings").node_id, 77, "the id of the data folder");

    // The certificate is that of the member `a`.
    assert_eq!(fault_keys(load("b", &[])), ["node.peer_addr", "node.api_url", "peer"]);
    let addresses = [("GUARDIAN__NODE__PEER_ADDR", "b:9080"), ("GUARDIAN__NODE__API_URL", "http://b:8080")];
    assert_eq!(fault_keys(load("b", &addresses)), ["peer"]);
}

/// The errors of the settings with an identity database and these overrides.
fn identity_faults(case: &Case, overrides: &[(&str, &str)]) -> Vec<String> {
    let pairs = [("identity.database", "sqlite:identity.db")].iter().chain(overrides);
    let pairs: Vec<_> = pairs.map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    match load_with(&case.file, Some(environment(&[])), &pairs) {
        Ok(_) => Vec::new(),
        faults => fault_keys(faults),
    }
}

#[test]
fn members_on_several_machines_need_a_database_server() {
    let case = case("[node]", "[node]");
    assert!(identity_faults(&case, &[]).is_empty(), "one node");
    let text = std::fs::read_to_string(&case.file).expect("text");
    for (address, faults) in [
        ("127.0.0.1:9081", &[][..]),
        ("[::1]:9081", &[]),
        ("guardian-1.guardian:9081", &["identity.database"]),
    ] {
        let other = format!(
            "{text}\n[[cluster.members]]\nid = \"77\"\nname = \"b\"\npeer_addr = \"{address}\"\n\
             api_url = \"http://b:8080\"\n"
        );
        std::fs::write(&case.file, other).expect("written");
        assert_eq!(identity_faults(&case, &[]), faults, "{address}");
        assert!(
            identity_faults(&case, &[("identity.database", "postgres://u@h/d?sslmode=verify-full")])
                .is_empty(),
            "{address}"
        );
    }
    for bad in ["sqlite::memory:", "sqlite:x.db?mode=memory", "mysql://h/d"] {
        assert!(
            identity_faults(&case, &[("identity.database", bad)]).contains(&"identity.database".to_owned())
        );
    }
}

#[test]
fn a_database_file_must_be_private_and_not_empty() {
    use std::os::unix::fs::PermissionsExt as _;
    let case = case("[node]", "[node]");
    let path = case.file.with_file_name("database");
    let write = |text: &str, mode: u32| {
        std::fs::write(&path, text).expect("written");
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).expect("changed");
    };
    let own = [("identity.database", ""), ("identity.database_file", "database")];
    write("postgres://u:swordfish@h/d?sslmode=verify-full\n", 0o600);
    assert!(identity_faults(&case, &own).is_empty());
    write("postgres://u:swordfish@h/d?sslmode=verify-full\n", 0o644);
    assert_eq!(identity_faults(&case, &own), ["identity.database_file"], "the file is readable by everybody");
    write(" \n", 0o600);
    assert_eq!(identity_faults(&case, &own), ["identity.database_file"], "the file is empty");
}

#[test]
fn secrets_can_come_from_the_environment() {
    let case = case("[node]", "[node]");
    let folder = case.file.with_file_name("secrets");
    let names = ["signing-1.pem", "pepper-1.key", "cluster-1.key"];
    let texts = names.map(|name| std::fs::read_to_string(folder.join(name)).expect("a secret"));
    std::fs::remove_dir_all(&folder).expect("removed");
    assert_eq!(identity_faults(&case, &[]), ["identity.secrets_dir"], "there are no secrets");
    let variables = ["GUARDIAN_SIGNING_KEY", "GUARDIAN_PEPPER", "GUARDIAN_CLUSTER_KEY"];
    let pairs: Vec<_> = variables.into_iter().zip(texts.iter().map(String::as_str)).collect();
    let database = [("identity.database".to_owned(), "sqlite:identity.db".to_owned())];
    let loaded = load_with(&case.file, Some(environment(&pairs)), &database).expect("all secrets are set");
    let shown = format!("{loaded:?}");
    for text in &texts {
        let middle = text.lines().nth(1).unwrap_or(text).trim();
        assert!(!shown.contains(middle), "no secret is shown");
    }
    let weak = [pairs[0], ("GUARDIAN_PEPPER", "swordfish"), pairs[2]];
    let refused = load_with(&case.file, Some(environment(&weak)), &database);
    assert_eq!(fault_keys(refused), ["identity.secrets_dir"], "a weak secret");
}

#[test]
fn an_empty_file_lacks_the_required_settings() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("empty.toml");
    std::fs::write(&file, "").expect("written");
    let found = fault_keys(load_with(&file, Some(environment(&[])), &[]));
    for key in ["node.name", "node.data_dir", "cluster.id", "cluster.members", "bootstrap.admin_key_sha256"] {
        assert!(found.iter().any(|fault| fault == key), "{key} is in {found:?}");
    }
}

#[test]
fn errors_name_unknown_keys() {
    let case = case("[log]", "[extra]\nx = 1\n[log]\ncolour = true");
    let pairs = [("GUARDIAN__HTTP__PORT", "1"), ("OTHER__KEY", "1")];
    let found = fault_keys(load_with(&case.file, Some(environment(&pairs)), &[]));
    assert_eq!(found, ["extra", "http.port", "log.colour"]);
    let found =
        fault_keys(load_with(&case.file, Some(environment(&[])), &[("node.nme".to_owned(), "x".to_owned())]));
    assert!(found.contains(&"node.nme".to_owned()), "{found:?}");
}

#[test]
fn flags_override_the_environment_which_overrides_the_file() {
    let case = case(&LogSection::default().filter, "warn");
    let read = |pairs: &[(&str, &str)], flags: &[(String, String)]| {
        load_with(&case.file, Some(environment(pairs)), flags).expect("valid settings").values.log.filter
    };
    let flag = [("log.filter".to_owned(), "trace".to_owned())];
    assert_eq!(read(&[], &[]), "warn");
    assert_eq!(read(&[("GUARDIAN__LOG__FILTER", "debug")], &[]), "debug");
    assert_eq!(read(&[("GUARDIAN__LOG__FILTER", "debug")], &flag), "trace");
}

#[test]
fn an_administrator_key_in_place_of_its_digest_is_refused_and_hidden() {
    let case = case("[node]", "[node]");
    for bad in ["gdn_sk_secretsecretsecret", "00", &"0".repeat(64), &"g".repeat(64)] {
        let pairs = [("GUARDIAN__BOOTSTRAP__ADMIN_KEY_SHA256", bad)];
        let error =
            load_with(&case.file, Some(environment(&pairs)), &[]).expect_err("not a digest").to_string();
        assert!(error.contains("bootstrap.admin_key_sha256"), "{error}");
        assert!(!error.contains("secretsecret"), "{error}");
    }
}

#[test]
fn errors_name_the_key_of_a_value_of_the_wrong_type() {
    let case = case("drain_ms = 10000", "drain_ms = \"soon\"");
    let error = load_with(&case.file, Some(environment(&[])), &[]).expect_err("not a number");
    assert!(format!("{:#}", anyhow::Error::new(error)).contains("drain_ms"));
}

#[test]
fn errors_of_every_kind_are_reported_together_without_internal_names() {
    let case = case("drain_ms = 10000", "drain_ms = \"soon\"\nnonsense = 1");
    let pairs = [
        ("GUARDIAN__HTTP__WATCHERS_MAX", "many"),
        ("GUARDIAN__HTTP__REQUEST_TIMEOUT_MS", "5"),
        ("GUARDIAN__HTTP__LISTEN", "localhost"),
        ("GUARDIAN__CLUSTER__JOIN", "perhaps"),
        ("GUARDIAN__LOG__FILTER", "access=loud"),
        ("GUARDIAN__HTTP__CORS_ORIGINS", "https://a.example"),
    ];
    let error = load_with(&case.file, Some(environment(&pairs)), &[]).expect_err("invalid settings");
    let text = error.to_string();
    for named in [
        "shutdown.drain_ms: must be an integer from 0 to 300000 ms, not \"soon\"\n",
        "http.request_timeout_ms: must be an integer from 100 to 600000 ms, not 5, from the environment\n",
        "shutdown.nonsense: unknown setting",
        "http.watchers_max: must be an integer",
        "http.listen: must be an IP address and a port",
        "log.filter: the log filter \"access=loud\" is not valid",
        "http.cors_origins: must be a list",
        "cluster.join: must be true or false",
    ] {
        assert!(text.contains(named), "{named} is not in {text}");
    }
    for name in ["u64", "i64", "String", "struct", "Vec<", "ParseIntError", "invalid type"] {
        assert!(!text.contains(name), "{name} is in {text}");
    }
}

#[test]
fn plain_http_beyond_loopback_needs_its_setting() {
    let case = case("[node]", "[node]");
    let load = |pairs: &[(&str, &str)]| load_with(&case.file, Some(environment(pairs)), &[]);
    for address in ["0.0.0.0:8080", "[::]:8080", "10.0.0.1:8080"] {
        let open = ("GUARDIAN__HTTP__LISTEN", address);
        assert_eq!(fault_keys(load(&[open])), ["http.listen"]);
        assert_eq!(fault_keys(load(&[open, ("GUARDIAN__HTTP__TRUSTED_PROXIES", "1")])), ["http.listen"]);
        let allowed = load(&[open, ("GUARDIAN__HTTP__ALLOW_PLAINTEXT", "true")]).expect("valid settings");
        assert!(allowed.warnings().is_empty());
    }
    for address in ["127.0.0.2:8080", "[::1]:8080"] {
        load(&[("GUARDIAN__HTTP__LISTEN", address)]).expect("valid settings");
    }
}

#[test]
fn a_refused_webhook_causes_a_warning() {
    let case = case("[node]", "[node]");
    let mut settings = load_with(&case.file, Some(environment(&[])), &[]).expect("valid settings");
    assert!(settings.warnings().is_empty());
    settings.values.egress.security_webhook_url = "https://127.0.0.1/in".to_owned();
    assert_eq!(settings.warnings()[0].key, "egress.security_webhook_url");
    settings.values.egress.allow.push("127.0.0.0/8".to_owned());
    assert!(settings.warnings().is_empty());
}

#[test]
fn allowed_ranges_come_from_the_file_or_from_a_list_with_commas() {
    let case = case("allow = []", "allow = [\"10.1.0.0/16\"]");
    let load = |pairs: &[(&str, &str)]| load_with(&case.file, Some(environment(pairs)), &[]);
    let allowed = |pairs| load(pairs).expect("valid settings").values.egress.allow;
    assert_eq!(allowed(&[]), ["10.1.0.0/16"]);
    assert_eq!(allowed(&[("GUARDIAN__EGRESS__ALLOW", "127.0.0.0/8, ::1")]), ["127.0.0.0/8", "::1"]);
    assert!(allowed(&[("GUARDIAN__EGRESS__ALLOW", "")]).is_empty());
    for wrong in ["10.1.2.3/8", "hooks.example.com", "::1,,::2"] {
        assert_eq!(fault_keys(load(&[("GUARDIAN__EGRESS__ALLOW", wrong)])), ["egress.allow"], "{wrong}");
    }
}

#[test]
fn prometheus_servers_come_from_the_file_or_from_flags() {
    let entry = "[[egress.prometheus]]\nname = 'main'\nurl = 'http://p:9090'\nprojects = ['shop']\n[http]";
    let case = case("[http]", entry);
    let load = |pairs: &[(&str, &str)]| {
        let flags = pairs.iter().map(|(key, value)| (format!("egress.prometheus{key}"), (*value).to_owned()));
        load_with(&case.file, Some(environment(&[])), &flags.collect::<Vec<_>>())
    };
    let second = |name| [("[1].name", name), ("[1].url", "https://q/prom"), ("[1].projects", "*")];
    let source = load(&second("all")).expect("valid settings").metric_source();
    let serves = |server, name| source.serves(server, &domain::ProjectName::parse(name).expect(name));
    assert!(serves("main", "shop") && !serves("main", "bank") && serves("all", "bank"));
    assert_eq!(fault_keys(load(&second("main"))), ["egress.prometheus[1].name"]);
    for wrong in [
        ("[0].url", "http://user:word@p"),
        ("[0].projects", ""),
        ("[0].projects", "shop,Not A Name"),
        ("[0].bearer_token_file", "nowhere"),
        ("[0].basic_user", "alone"),
        ("[0].basic_password_file", "alone"),
        ("[0].ca_file", "nowhere"),
        ("[0].headers", "no colon"),
        ("[0].headers", "Host: other"),
    ] {
        assert_eq!(fault_keys(load(&[wrong])), [format!("egress.prometheus{}", wrong.0)]);
    }
    let file = case.file.with_file_name("bearer");
    let with_file = |text: &[u8]| {
        crate::private_file::replace(&file, text).expect("written");
        load(&[("[0].bearer_token_file", "bearer")])
    };
    with_file(b"abc\n").expect("valid settings");
    assert_eq!(fault_keys(with_file(b"abc\ndef")), ["egress.prometheus[0].bearer_token_file"]);
}

#[test]
fn links_begin_with_the_public_url_or_the_url_of_the_node() {
    let case = case("allow = []", "");
    let origin =
        |pairs| load_with(&case.file, Some(environment(pairs)), &[]).expect("valid settings").link_origin();
    assert_eq!(origin(&[]), "http://127.0.0.1:8080");
    assert_eq!(
        origin(&[("GUARDIAN__HTTP__PUBLIC_URL", "https://a.example/guardian/")]),
        "https://a.example/guardian"
    );
}
