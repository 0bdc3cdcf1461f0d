//! Tests of the files for Kubernetes: the settings of the pods are valid, and the values of the chart match their
//! schema.

use adapter_pki::ClusterCa;
use domain::{ClusterId, Timestamp};
use guardian_settings::{ServerSettings, load_with};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../deploy").join(name)
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn yaml(text: &str) -> Value {
    yaml_serde::from_str(text).expect("YAML")
}

/// The manifest of this kind.
fn manifest(kind: &str) -> Value {
    let text = read(&path("kubernetes/guardian.yaml"));
    let line = format!("\nkind: {kind}\n");
    yaml(text.split("\n---\n").find(|manifest| manifest.contains(&line)).expect("a manifest of this kind"))
}

/// The environment of a pod, with the values that Kubernetes fills in.
fn environment(pod: &str) -> BTreeMap<String, String> {
    let set = manifest("StatefulSet");
    let entries = set["spec"]["template"]["spec"]["containers"][0]["env"].as_array().expect("variables");
    let value = |entry: &Value| match (&entry["value"], &entry["valueFrom"]["fieldRef"]) {
        (Value::String(text), _) => text.replace("$(GUARDIAN__NODE__NAME)", pod),
        (_, Value::Null) => "ab".repeat(32),
        _ => pod.to_owned(),
    };
    entries.iter().map(|entry| (entry["name"].as_str().expect("a name").to_owned(), value(entry))).collect()
}

/// Loads the settings as the pod does. `folder` has the files of the Secrets.
fn load(pod: &str, folder: &Path) -> ServerSettings {
    let config = manifest("ConfigMap");
    let text = config["data"]["guardian.toml"].as_str().expect("settings");
    let file = folder.join("guardian.toml");
    // One certificate stands for both Secrets.
    let text = text.replace("/etc/guardian/http-tls", "/etc/guardian/peer-tls");
    fs::write(&file, text.replace("/etc/guardian/peer-tls", &folder.display().to_string())).expect("written");
    let data = ("node.data_dir".to_owned(), "data".to_owned());
    load_with(&file, Some(environment(pod)), &[data]).unwrap_or_else(|error| panic!("{pod}: {error}"))
}

#[test]
fn the_settings_of_initial_and_later_pods_are_valid() {
    let folder = tempfile::tempdir().expect("a folder");
    let cluster_id = ClusterId::parse("guardian-guardian").expect("an id");
    let ca = ClusterCa::new(&cluster_id, Timestamp(1_800_000_000_000)).expect("an authority");
    let own = ca.issue("*").expect("a certificate");
    for (name, text) in
        [("ca.crt", ca.credentials().cert_pem), ("tls.crt", own.cert_pem), ("tls.key", own.key_pem)]
    {
        fs::write(folder.path().join(name), text).expect("written");
    }
    let first = load("guardian-0", folder.path());
    assert_eq!((first.join, first.named_members.len()), (false, 2));
    assert!(first.client_tls.is_some(), "a new cluster serves HTTPS");
    let later = load("guardian-3", folder.path());
    assert_eq!((later.join, later.named_members.len()), (true, 3));
    let domain = first.members[0].peer_addr.strip_prefix("guardian-0.").expect("the name of the pod");
    assert_eq!(later.members[0].peer_addr, format!("guardian-3.{domain}"));
}

/// Merges the overrides in `set` into the default values.
fn merge(values: &mut Value, set: Value) {
    match (values, set) {
        (Value::Object(values), Value::Object(set)) => {
            for (key, value) in set {
                merge(values.entry(key).or_insert(Value::Null), value);
            }
        }
        (value, new) => *value = new,
    }
}

#[test]
fn the_values_of_the_chart_fit_their_schema() {
    let chart = path("helm/guardian");
    let schema = serde_json::from_str(&read(&chart.join("values.schema.json"))).expect("JSON");
    let schema = jsonschema::validator_for(&schema).expect("a schema");
    let default = yaml(&read(&chart.join("values.yaml")));
    assert!(schema.is_valid(&default), "the default values");
    for entry in fs::read_dir(chart.join("ci")).expect("sets of values") {
        let file = entry.expect("a file").path();
        let mut values = default.clone();
        merge(&mut values, yaml(&read(&file)));
        assert!(schema.is_valid(&values), "{}", file.display());
    }
    let mut wrong = default;
    merge(&mut wrong, serde_json::json!({ "peerTls": { "source": "magic" } }));
    assert!(!schema.is_valid(&wrong), "the schema refuses an unknown word");
}
