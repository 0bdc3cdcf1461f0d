//! The folder of a development cluster: created on the first run, resumed later. Locked by one process at a
//! time.

use super::args::DevArgs;
use super::{dev_file, ports, tls};
use crate::cluster_files::{self, ClusterPlan, MemberPlan, SETTINGS_FILE};
use crate::{private_file, root_key};
use adapter_security::random_text;
use anyhow::{Context as _, bail};
use domain::Digest;
use guardian_settings::{IdentitySection, PrometheusEntry, load};
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

const NODES_DEFAULT: u16 = 3;
const PORT_DEFAULT: u16 = 8080;
/// Offset of a node's peer port from its HTTP port.
const PEER_PORT_OFFSET: u16 = 1000;
pub(super) const ADMIN_KEY_FILE: &str = "admin.key";
const ADMIN_FILE: &str = "admin.json";
const DATABASE_FILE: &str = "identity.db";
const LOCK_FILE: &str = "dev.lock";
pub(super) const LOG_FILE: &str = "log.txt";
/// The default of `egress.allow` in a development cluster.
const LOOPBACK: &str = "127.0.0.0/8,::1";
/// The lowest cost. The passwords are stored in the folder anyway, and the demo needs a dozen hashes.
const BCRYPT_COST: u32 = 10;
/// Number of log lines shown when a node fails to start.
const LINES_SHOWN: usize = 5;

/// One node of the cluster.
#[derive(Debug)]
pub(super) struct DevNode {
    pub(super) id: u64,
    pub(super) name: String,
    pub(super) url: String,
    /// The URL for browsers. Security keys need a host name.
    pub(super) public_url: String,
    pub(super) has_console: bool,
    /// The settings that override those of its file.
    overrides: Vec<(String, String)>,
    pub(super) http: SocketAddr,
    pub(super) peer: SocketAddr,
    /// The folder of its root keys; `None` if it uses a transit engine.
    key_dir: Option<PathBuf>,
}

impl DevNode {
    /// The flags that give the node its public URL and its Prometheus servers, and let webhooks reach this machine.
    pub(super) fn flags(&self) -> Vec<String> {
        self.overrides
            .iter()
            .flat_map(|(key, value)| ["--set".to_owned(), format!("{key}={value}")])
            .collect()
    }
}

/// The first administrator, and the token that creates the account.
#[derive(Debug, Deserialize, Serialize)]
pub(super) struct Admin {
    pub(super) token: String,
    pub(super) email: String,
    pub(super) password: String,
}

impl Admin {
    fn new() -> Self {
        Self { token: random_text(), email: "admin@localhost".to_owned(), password: random_text() }
    }
}

/// The folder of a cluster that can be started.
#[derive(Debug)]
pub(super) struct DevFolder {
    pub(super) dir: PathBuf,
    pub(super) program: PathBuf,
    pub(super) admin_key: String,
    /// `None` if the folder was created by an older release that had no users.
    pub(super) admin: Option<Admin>,
    pub(super) nodes: Vec<DevNode>,
    /// The CA certificate of the nodes, if they use TLS.
    pub(super) ca_file: Option<PathBuf>,
    _lock: File,
}

impl DevFolder {
    /// Creates or resumes the folder, locks it, and checks that its ports are free.
    pub(super) fn open(args: &DevArgs) -> anyhow::Result<Self> {
        let dir = std::path::absolute(&args.data_dir)?;
        if !dir.join(ADMIN_KEY_FILE).exists() {
            create(&dir, args)?;
        }
        let lock =
            File::create(dir.join(LOCK_FILE)).with_context(|| format!("cannot lock {}", dir.display()))?;
        if lock.try_lock().is_err() {
            bail!("{} is in use by another `guardian dev`", dir.display());
        }
        dev_file::remove(&dir)?;
        let admin_key = fs::read_to_string(dir.join(ADMIN_KEY_FILE))?.trim().to_owned();
        let admin = match fs::read(dir.join(ADMIN_FILE)) {
            Ok(text) => Some(serde_json::from_slice(&text).context(ADMIN_FILE)?),
            Err(_) => None,
        };
        let nodes = read_nodes(&dir, &args.prometheus)?;
        check_unchanged(args, &dir, &nodes)?;
        let ca_file = Some(dir.join(tls::CA_FILE)).filter(|file| file.exists());
        if args.tls && ca_file.is_none() {
            bail!("{} has nodes without TLS: omit --tls, or use another --data-dir", dir.display());
        }
        ports::require_free(nodes.iter().flat_map(|node| [node.http, node.peer]))?;
        // An older release made the folder without a root key.
        root_key::complete(&nodes.iter().filter_map(|node| node.key_dir.clone()).collect::<Vec<_>>())?;
        let program = std::env::current_exe().context("cannot find the path of the guardian executable")?;
        Ok(Self { dir, program, admin_key, admin, nodes, ca_file, _lock: lock })
    }

    /// The folder of a node.
    pub(super) fn of(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    /// The settings file of a node.
    pub(super) fn settings_file(&self, name: &str) -> PathBuf {
        self.of(name).join(SETTINGS_FILE)
    }

    /// The program path, quoted for the shell.
    pub(super) fn program(&self) -> String {
        if in_path(&self.program) { "guardian".to_owned() } else { quoted(&self.program) }
    }

    /// The shell command that starts a node.
    pub(super) fn command(&self, name: &str) -> String {
        let node = self.nodes.iter().find(|node| node.name == name);
        let flags: Vec<String> = node.into_iter().flat_map(DevNode::flags).map(quoted).collect();
        format!("{} server --config {} {}", self.program(), quoted(self.settings_file(name)), flags.join(" "))
    }

    /// The last lines of a node's log.
    pub(super) fn last_lines(&self, name: &str) -> String {
        let text = fs::read_to_string(self.of(name).join(LOG_FILE)).unwrap_or_default();
        let lines: Vec<&str> = text.lines().collect();
        lines[lines.len().saturating_sub(LINES_SHOWN)..].join("\n")
    }
}

fn create(dir: &Path, args: &DevArgs) -> anyhow::Result<()> {
    let nodes = args.nodes.unwrap_or(NODES_DEFAULT);
    let first = args.port.unwrap_or(PORT_DEFAULT);
    let local = |port: u16| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let scheme = if args.tls { "https" } else { "http" };
    let members: Vec<MemberPlan> = (0..nodes)
        .map(|at| {
            let http = local(first + at);
            let peer = local(first + at + PEER_PORT_OFFSET);
            MemberPlan {
                name: format!("node{}", at + 1),
                peer_addr: peer.to_string(),
                api_url: format!("{scheme}://{http}"),
                http_listen: http,
                peer_listen: peer,
            }
        })
        .collect();
    ports::require_free(members.iter().flat_map(|member| [member.http_listen, member.peer_listen]))?;
    let admin = Admin::new();
    let identity = IdentitySection {
        // One SQLite file for all nodes, which run on one machine.
        database: format!("sqlite:../{DATABASE_FILE}"),
        registration: "invitation".to_owned(),
        bootstrap_token_sha256: Digest::of(&[admin.token.as_bytes()]).to_string(),
        bcrypt_cost: BCRYPT_COST,
        ..IdentitySection::default()
    };
    let cluster_id = cluster_files::random_cluster_id("dev")?;
    let plan = ClusterPlan { cluster_id, members, log_format: "text", identity, shares_machine: true };
    cluster_files::create_with(dir, &plan, |dir, secret| {
        if args.tls {
            tls::create(dir, &plan.cluster_id, &plan.members)?;
        }
        private_file::create(&dir.join(ADMIN_FILE), &serde_json::to_vec(&admin)?)?;
        Ok(private_file::create(&dir.join(ADMIN_KEY_FILE), format!("{secret}\n").as_bytes())?)
    })?;
    Ok(())
}

fn read_nodes(dir: &Path, prometheus: &[PrometheusEntry]) -> anyhow::Result<Vec<DevNode>> {
    let files =
        (1..).map(|at| dir.join(format!("node{at}")).join(SETTINGS_FILE)).take_while(|file| file.exists());
    let mut nodes = Vec::new();
    for file in files {
        let settings = load(&file, &[]).with_context(|| file.display().to_string())?;
        let own = settings.members.into_iter().find(|member| member.id == settings.node_id);
        let own = own.context("the node is missing from its own cluster.members")?;
        let http = &settings.values.http;
        let scheme = if http.tls.cert_file.is_empty() { "http" } else { "https" };
        let own_url = Some(http.public_url.trim_end_matches('/').to_owned()).filter(|url| !url.is_empty());
        let public_url = own_url.unwrap_or_else(|| format!("{scheme}://localhost:{}", http.listen.port()));
        let egress = &settings.values.egress;
        let mut overrides = vec![("http.public_url".to_owned(), public_url.clone())];
        overrides.extend(egress.allow.is_empty().then(|| ("egress.allow".to_owned(), LOOPBACK.to_owned())));
        overrides.extend(
            prometheus.iter().zip(egress.prometheus.len()..).flat_map(|(source, at)| source.overrides(at)),
        );
        nodes.push(DevNode {
            public_url,
            has_console: http.console,
            overrides,
            id: own.id,
            name: own.name,
            url: own.api_url,
            http: settings.values.http.listen,
            peer: settings.values.peer.listen,
            key_dir: settings.root_keys.transit.is_none().then_some(settings.root_keys.folder),
        });
    }
    if nodes.is_empty() {
        bail!("{} contains no node", dir.display());
    }
    Ok(nodes)
}

/// Such as "1 node" or "3 nodes".
pub(super) fn node_count(nodes: &[DevNode]) -> String {
    if nodes.len() == 1 { "1 node".to_owned() } else { format!("{} nodes", nodes.len()) }
}

fn check_unchanged(args: &DevArgs, dir: &Path, nodes: &[DevNode]) -> anyhow::Result<()> {
    let dir = dir.display();
    if let Some(requested) = args.nodes
        && usize::from(requested) != nodes.len()
    {
        bail!("{dir} has {}, not {requested}: omit --nodes, or use another --data-dir", node_count(nodes));
    }
    let first = nodes[0].http.port();
    if let Some(requested) = args.port
        && requested != first
    {
        bail!("{dir} uses ports from {first}, not {requested}: omit --port, or use another --data-dir");
    }
    Ok(())
}

fn in_path(program: &Path) -> bool {
    let Some(path) = std::env::var_os("PATH") else { return false };
    std::env::split_paths(&path).any(|folder| {
        fs::canonicalize(folder.join("guardian"))
            .is_ok_and(|found| Ok(found) == fs::canonicalize(program).map_err(drop))
    })
}

/// Quotes a path or another word for the shell.
pub(super) fn quoted(path: impl AsRef<Path>) -> String {
    let text = path.as_ref().display().to_string();
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"/._-+=:,".contains(&byte);
    if text.bytes().all(plain) { text } else { format!("'{}'", text.replace('\'', r"'\''")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn args(dir: &Path, nodes: Option<u16>, port: Option<u16>) -> DevArgs {
        DevArgs {
            nodes,
            data_dir: dir.to_owned(),
            port,
            tls: false,
            demo: false,
            unprotected: false,
            prometheus: Vec::new(),
            die_with_parent: None,
        }
    }

    #[test]
    fn an_existing_folder_is_resumed_unchanged() {
        let outer = tempfile::tempdir().expect("a folder");
        let dir = outer.path().join("dev");
        let first = DevFolder::open(&args(&dir, Some(2), Some(23_480))).expect("a new folder");
        let key = first.admin_key.clone();
        let ids = first.nodes.iter().map(|node| node.id).collect::<Vec<_>>();
        assert!(DevFolder::open(&args(&dir, None, None)).is_err(), "the folder is in use");
        drop(first);
        let again = DevFolder::open(&args(&dir, None, None)).expect("the same folder");
        assert_eq!(again.admin_key, key);
        assert_eq!(again.nodes.iter().map(|node| node.id).collect::<Vec<_>>(), ids);
        drop(again);
        let other = DevFolder::open(&args(&dir, Some(3), None)).expect_err("another number of nodes");
        assert!(other.to_string().contains("has 2 nodes, not 3"), "{other}");
        let other = DevFolder::open(&args(&dir, None, Some(9_000))).expect_err("another port");
        assert!(other.to_string().contains("23480, not 9000"), "{other}");
    }

    #[test]
    fn a_folder_without_a_root_key_gets_one_and_keeps_it() {
        let outer = tempfile::tempdir().expect("a folder");
        let dir = outer.path().join("dev");
        let nodes = ["node1", "node2"];
        let file = |node: &str| {
            let found = adapter_security::RootKeyFiles::paths(&dir.join(node).join("secrets"));
            found.expect("readable").pop().expect("a key").1
        };
        let key_after_removing = |count: usize| {
            for node in &nodes[..count] {
                fs::remove_file(file(node)).expect("removed");
            }
            DevFolder::open(&args(&dir, Some(2), Some(23_484))).expect("a folder");
            let [first, second] = nodes.map(|node| fs::read(file(node)).expect("a key"));
            assert_eq!(first, second);
            first
        };
        let first = key_after_removing(0);
        assert_eq!([key_after_removing(0), key_after_removing(1)], [first.clone(), first.clone()]);
        assert_ne!(key_after_removing(2), first);
    }

    #[test]
    fn a_new_folder_can_have_tls() {
        let outer = tempfile::tempdir().expect("a folder");
        let dir = outer.path().join("dev");
        let with_tls = DevArgs { tls: true, ..args(&dir, Some(1), Some(23_490)) };
        let folder = DevFolder::open(&with_tls).expect("a new folder");
        assert_eq!(folder.nodes[0].url, "https://127.0.0.1:23490");
        let settings = load(&folder.settings_file("node1"), &[]).expect("valid settings");
        assert!(settings.client_tls.is_some());
        drop(folder);
        assert!(DevFolder::open(&args(&dir, None, None)).expect("the same folder").ca_file.is_some());
        let other = outer.path().join("other");
        drop(DevFolder::open(&args(&other, Some(1), Some(23_491))).expect("a new folder"));
        let refused = DevFolder::open(&DevArgs { tls: true, ..args(&other, None, None) });
        assert!(refused.expect_err("no TLS").to_string().contains("without TLS"));
    }

    #[test]
    fn paths_are_quoted_as_one_word() {
        assert_eq!(quoted(Path::new("/a/b-c.d")), "/a/b-c.d");
        assert_eq!(quoted(Path::new("/a b/it's")), r"'/a b/it'\''s'");
    }
}
