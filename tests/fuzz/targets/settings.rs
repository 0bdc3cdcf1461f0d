//! Settings from a file, the environment and the command line. They are either refused with a list of errors, or
//! accepted with every value within its limits.

use crate::scratch;
use adapter_pki::ClusterCa;
use domain::{ClusterId, Timestamp};
use fuzz::Target;
use guardian_settings::{SettingsError, load_with};
use std::collections::BTreeMap;
use std::fs;

/// The cluster and the member in the files of the corpus, so that the credentials match.
const CLUSTER: &str = "fuzz";
const MEMBER: &str = "a";

/// `NAME=VALUE` as a pair.
fn pair(text: &str) -> Option<(String, String)> {
    text.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned()))
}

#[test]
fn settings() {
    let dir = scratch::folder();
    let cluster = ClusterId::parse(CLUSTER).expect("a name");
    let ca = ClusterCa::new(&cluster, Timestamp(1_790_000_000_000)).expect("an authority");
    let node = ca.issue(MEMBER).expect("a certificate");
    fs::create_dir(dir.path().join("tls")).expect("a writable folder");
    for (name, text) in [("ca", &ca.credentials().cert_pem), ("cert", &node.cert_pem), ("key", &node.key_pem)]
    {
        fs::write(dir.path().join(format!("tls/{name}.pem")), text).expect("a writable folder");
    }
    let file = dir.path().join("guardian.toml");
    Target::new("settings").rounds(1200).check(|bytes| {
        // The input is the settings file, followed by environment variables and arguments. Zero bytes separate the
        // parts.
        let mut parts = bytes.split(|byte| *byte == 0);
        scratch::write(&file, parts.next().unwrap_or_default());
        let texts: Vec<String> = parts.map(|part| String::from_utf8_lossy(part).into_owned()).collect();
        let (environment, overrides): (Vec<_>, Vec<_>) =
            texts.iter().filter_map(|text| pair(text)).partition(|(name, _)| name.starts_with("GUARDIAN"));
        let environment: BTreeMap<String, String> = environment.into_iter().collect();
        let load = || load_with(&file, Some(environment.clone()), &overrides);
        match load() {
            Ok(settings) => {
                assert_eq!(settings.cluster_id, cluster, "credentials of another cluster were accepted");
                assert!(settings.members.iter().any(|member| member.id == settings.node_id));
                let values = settings.values;
                assert_eq!(values.node.name, MEMBER, "credentials of another member were accepted");
                assert!((100..=600_000).contains(&values.http.request_timeout_ms));
                assert!((10..=10_000_000).contains(&values.raft.snapshot_every_entries));
                assert!(((1 << 20)..=(1 << 40)).contains(&values.raft.snapshot_every_bytes));
                assert!(values.shutdown.drain_ms <= 300_000);
            }
            Err(SettingsError::Faults(faults)) => {
                assert!(!faults.is_empty(), "a refusal without an error");
                let again = load().expect_err("the first load failed").to_string();
                assert_eq!(
                    SettingsError::Faults(faults).to_string(),
                    again,
                    "the second load has other errors"
                );
            }
            Err(SettingsError::Unreadable(_) | SettingsError::NoFile(..)) => {}
        }
    });
}
