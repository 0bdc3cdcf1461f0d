//! The identity file of a data folder. Whatever the file contains, a node of another cluster refuses to start with that
//! folder, and leaves the file unchanged.

use crate::scratch;
use adapter_pki::ClusterCa;
use adapter_raft::network::{PeerIdentity, PeerTls};
use adapter_raft::observe::NoRaftObserver;
use adapter_raft::{NodeConfig, NodeError, NodeMember, RaftNode};
use domain::{ApiKeyId, ClusterId, Digest, KeyLabel, NewApiKey, Timestamp};
use fuzz::Target;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::Arc;

/// A clock that is always at 0.
struct ZeroClock;

impl application::ports::Clock for ZeroClock {
    fn now(&self) -> Timestamp {
        Timestamp(0)
    }
}

/// The cluster id of the node. No mutation of the ids in the corpus can produce it, so the folder never belongs to this
/// node.
const CLUSTER: &str = "unguessable-7f3a9c51d0";

fn config(dir: &Path) -> NodeConfig {
    let cluster_id = ClusterId::parse(CLUSTER).expect("a name");
    let ca = ClusterCa::new(&cluster_id, Timestamp(1_790_000_000_000)).expect("an authority");
    let node = ca.issue("a").expect("a certificate");
    let authority = ca.credentials().cert_pem;
    let chain = node.cert_pem;
    let key = node.key_pem;
    let own = PeerIdentity { cluster_id: CLUSTER.to_owned(), name: "a".to_owned(), node_id: 1 };
    let peer_tls = PeerTls::from_pem(own, authority.as_bytes(), chain.as_bytes(), key.as_bytes());
    NodeConfig {
        cluster_id,
        node_id: 1,
        data_dir: dir.to_owned(),
        peer_listen: ([127, 0, 0, 1], 0).into(),
        peer_tls: peer_tls.expect("its own credentials"),
        members: vec![NodeMember {
            id: 1,
            name: "a".to_owned(),
            peer_addr: "127.0.0.1:1".to_owned(),
            api_url: "http://127.0.0.1:1".to_owned(),
        }],
        named_members: Vec::new(),
        join: false,
        admin_key: NewApiKey {
            id: ApiKeyId::parse("ak-admin").expect("an id"),
            name: KeyLabel::parse("admin").expect("a label"),
            hash: Digest([1; 32]),
            prefix: "gdn_sk_".to_owned(),
            permissions: BTreeSet::new(),
            environments: None,
            key_prefixes: None,
            expires_at: None,
            networks: None,
        },
        snapshot_every_entries: 1000,
        election_timeout: adapter_raft::ElectionTimeout::DEFAULT,
        snapshot_every_bytes: 1 << 30,
        large_bytes_per_second: 0,
        cache_bytes: 1 << 20,
        space: adapter_raft::space::SpaceLimits::default(),
        clock: Arc::new(ZeroClock),
        observer: Arc::new(NoRaftObserver),
        on_fatal: Arc::new(|cause| panic!("{cause}")),
    }
}

#[test]
fn identity() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let dir = scratch::folder();
    let config = config(dir.path());
    let file = dir.path().join("identity.json");
    Target::new("identity").rounds(3000).bytes_max(400).check(|bytes| {
        scratch::write(&file, bytes);
        match runtime.block_on(RaftNode::start(config.clone())) {
            Err(NodeError::DataFolder(error)) => {
                let text = error.to_string();
                assert!(text.contains(&*dir.path().to_string_lossy()), "{text} does not contain the folder");
            }
            Err(other) => panic!("{other}: the start reached the network or the log"),
            Ok(_) => panic!("a node started with the folder of another cluster"),
        }
        assert_eq!(fs::read(&file).expect("the identity file exists"), bytes, "a refused file was changed");
        let others = fs::read_dir(dir.path()).expect("a folder").count();
        assert_eq!(others, 2, "the folder must contain only the identity file and the lock");
    });
}
