//! The declaration of every setting: name, type, default, range and description.
//!
//! Parsing, the checks in [`super::check`] and the page `docs/configuration.md` are derived from it:
//!
//! - `#[default]` is the default. An empty string is "not set", and refused if `length(min = 1)` is declared.
//! - `range`, `length`, `regex`, `enum` and `format` (see [`super::formats`]) limit the value.
//! - `writeOnly` keeps the value out of error messages.
//! - The documentation comment is the description.

use super::backup::BackupSection;
use super::egress::EgressSection;
use super::formats::{
    ADDRESS, CLIENT_KEY, HOST_AND_PORT, HTTP_URL, IP_RANGE, MEMBER_ID, NAME, ORIGIN, PATH, PUBLIC_URL, SHA256,
};
use super::limits::LimitsSection;
use super::provider::ProviderEntry;
use super::secrets::SecretsSection;
use super::upgrade::UpgradeSection;
use domain::limits::MEMBERS_MAX;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use smart_default::SmartDefault;
use std::net::SocketAddr;

/// All settings.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct Settings {
    pub node: NodeSection,
    pub http: HttpSection,
    pub peer: PeerSection,
    pub bootstrap: BootstrapSection,
    pub raft: RaftSection,
    pub storage: StorageSection,
    pub log: LogSection,
    pub shutdown: ShutdownSection,
    pub cluster: ClusterSection,
    pub limits: LimitsSection,
    pub identity: IdentitySection,
    pub backup: BackupSection,
    pub egress: EgressSection,
    // Left out of generated files while it is the default, so that an operator can append the section.
    #[serde(skip_serializing_if = "SecretsSection::is_default")]
    #[schemars(extend("default" = {}))]
    pub secrets: SecretsSection,
    pub upgrade: UpgradeSection,
}

/// This node.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct NodeSection {
    /// The node id. If it is not set, the node generates a random id and stores it in the data folder. This ensures
    /// that a node that lost its disk never rejoins with its old id. Without ids, all members can share one settings
    /// file. To replace a lost disk, start the node with an empty data folder, and pass the field `member` from its log
    /// to `guardian cluster replace`.
    #[schemars(extend("format" = MEMBER_ID))]
    pub id: String,
    /// The name of this member, as in its certificate.
    #[schemars(length(min = 1), extend("format" = NAME))]
    pub name: String,
    /// The address for the other members. Needed only if `cluster.members` does not list this member.
    #[schemars(extend("format" = HOST_AND_PORT))]
    pub peer_addr: String,
    /// The URL for clients. Needed only if `cluster.members` does not list this member.
    #[schemars(extend("format" = HTTP_URL, "writeOnly" = true))]
    pub api_url: String,
    /// The data folder. Only one process may use it at a time.
    #[schemars(length(min = 1), extend("format" = PATH))]
    pub data_dir: String,
}

/// The HTTP server for clients.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct HttpSection {
    /// The listen address for clients. Port 0 picks a free port.
    #[default(SocketAddr::from(([127, 0, 0, 1], 8080)))]
    #[schemars(extend("format" = ADDRESS))]
    pub listen: SocketAddr,
    /// Allows `http.listen` without TLS on an address other than loopback, as behind a proxy that terminates TLS. API
    /// keys and secret values then cross that network unencrypted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("default" = false))]
    pub allow_plaintext: bool,
    /// Time limit of a request. The outcome of a write that exceeds it is unknown. A value above the default also lengthens
    /// the waits for a connection to the identity database (a fifth of it) and for the names of users (a tenth).
    #[default = 10_000]
    #[schemars(range(min = 100, max = 600_000))]
    pub request_timeout_ms: u64,
    /// Maximum number of clients that watch or wait for a change at the same time. Each needs a connection. A project
    /// may use half of this limit, or up to three quarters if its quotas allow. A principal may use a quarter.
    /// 0 means 25,000, of which a principal may use 11,250.
    #[schemars(range(max = 100_000))]
    pub watchers_max: usize,
    /// Idle time after which a watcher is sent a bookmark event as a heartbeat. Keep it below the idle timeout of
    /// proxies.
    #[default = 15_000]
    #[schemars(range(min = 100, max = 60_000))]
    pub watch_heartbeat_ms: u64,
    /// The number of entries that proxies add to `X-Forwarded-For` of every request, usually one for each proxy. The
    /// node trusts that many, counted from the right, and also `X-Forwarded-Proto`. With 0, the address of the
    /// connection is used, so all clients behind a proxy count as one address.
    #[default = 0]
    #[schemars(range(max = 8))]
    pub trusted_proxies: usize,
    /// The [networks](access.md#address-allow-lists) from which this node accepts platform and cluster operations.
    /// Empty means all. Use the same list on every member. In an environment variable or a flag, separate the ranges
    /// with commas. These operations concern the cluster, users, groups, roles, organisations, quotas, the platform's
    /// keys and audit, and creating, suspending and deleting projects. No IPv6 range covers an IPv4 client.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256), extend("default" = [], "items" = { "type": "string", "format": IP_RANGE }))]
    pub admin_networks: Vec<String>,
    /// The origins whose pages may read responses (CORS).
    #[schemars(length(max = 32), extend("items" = { "type": "string", "format": ORIGIN }))]
    pub cors_origins: Vec<String>,
    /// Maximum number of connections per client address (per /64 network with IPv6). One address never gets more than
    /// three quarters of all connections. 0 disables the limit per address. Idle connections are closed to make room.
    /// Ignored behind trusted proxies.
    #[default = 2_000]
    #[schemars(range(max = 100_000))]
    pub connections_per_address: usize,
    /// Time without a request after which an HTTP/2 connection is closed (GOAWAY). HTTP/1.1 connections are
    /// closed after 20 seconds, or after this time if it is shorter.
    #[default = 60_000]
    #[schemars(range(min = 100, max = 3_600_000))]
    pub idle_timeout_ms: u64,
    /// Age after which a connection accepts no new requests (GOAWAY). Requests in progress are completed.
    #[default = 3_600_000]
    #[schemars(range(min = 1_000, max = 86_400_000))]
    pub connection_age_max_ms: u64,
    /// Time after which a response is aborted because the client has stopped reading it: the HTTP/2 stream is reset, or
    /// the HTTP/1.1 connection is closed.
    #[default = 60_000]
    #[schemars(range(min = 100, max = 600_000))]
    pub write_timeout_ms: u64,
    /// A second listen address, without TLS, that redirects browsers to `http.listen`. Only with `http.tls`.
    #[schemars(extend("format" = ADDRESS))]
    pub redirect_listen: String,
    /// The URL at which browsers reach the cluster. Its path is a prefix of every path. Security keys are bound to its
    /// host name, and stop working if that changes. Links in the messages of webhooks begin with it.
    #[schemars(extend("format" = PUBLIC_URL))]
    pub public_url: String,
    /// Whether the node serves the web console at `/ui/`.
    #[default = true]
    pub console: bool,
    pub tls: TlsSection,
}

/// TLS for clients. Without a certificate, the node listens only on loopback, unless `http.allow_plaintext` is set.
/// Changed files are used within seconds, for new connections.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct TlsSection {
    /// The certificate chain, PEM.
    #[schemars(extend("format" = PATH))]
    pub cert_file: String,
    /// The private key of the certificate, PEM.
    #[schemars(extend("format" = PATH))]
    pub key_file: String,
    /// The authority of client certificates, PEM. If it is set, clients may send a certificate. Clients without a
    /// certificate need an API key or a session.
    #[schemars(extend("format" = PATH))]
    pub client_ca_file: String,
    /// Maps client certificates to API keys. Each entry has the form `NAME=PROJECT/KEY_ID`. `NAME` is a DNS name, URI,
    /// email address or common name in the certificate.
    #[schemars(length(max = 1000), extend("items" = { "type": "string", "format": CLIENT_KEY }))]
    pub client_keys: Vec<String>,
    /// Issues client certificates to enrolled instances, and accepts them.
    pub instance_certificates: bool,
    /// The lowest accepted version of TLS.
    #[default = "1.2"]
    #[schemars(extend("enum" = ["1.2", "1.3"]))]
    pub min_version: String,
}

/// The server for the other members (mutual TLS).
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct PeerSection {
    /// The listen address for the other members.
    #[default(SocketAddr::from(([127, 0, 0, 1], 9080)))]
    #[schemars(extend("format" = ADDRESS))]
    pub listen: SocketAddr,
    /// The certificate authority of the cluster, PEM.
    #[default = "tls/ca.pem"]
    #[schemars(length(min = 1), extend("format" = PATH))]
    pub ca_file: String,
    /// The certificate of this member, PEM, for `<node.name>.<cluster.id>.guardian.internal`. A certificate for
    /// `*.<cluster.id>.guardian.internal` is valid for every member. It must permit server and client authentication.
    #[default = "tls/cert.pem"]
    #[schemars(length(min = 1), extend("format" = PATH))]
    pub cert_file: String,
    /// The private key of the certificate, PEM.
    #[default = "tls/key.pem"]
    #[schemars(length(min = 1), extend("format" = PATH))]
    pub key_file: String,
}

/// The initial contents of a new cluster.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct BootstrapSection {
    /// SHA-256 of the first administrator key. Used only when the cluster forms or is restored; identical on every member.
    #[schemars(length(min = 1), extend("format" = SHA256, "writeOnly" = true))]
    pub admin_key_sha256: String,
}

/// The replicated log.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct RaftSection {
    /// The election timeout. A leader that stops responding is replaced after about two and a half times this time, and
    /// a vote must be on disk within three quarters of it. Raise it on all members if slow disks or pauses cause elections.
    #[default = 300]
    #[schemars(range(min = 300, max = 2_000))]
    pub election_timeout_ms: u64,
    /// Number of log entries between two snapshots. The same number of entries, up to 100,000, is kept for lagging
    /// members.
    #[default = 100_000]
    #[schemars(range(min = 10, max = 10_000_000))]
    pub snapshot_every_entries: u64,
    /// Total size of the log entries between two snapshots. This limit or `raft.snapshot_every_entries` triggers a
    /// snapshot, whichever is reached first. The log uses at most about three times this size plus 32 MiB, and 2 GiB
    /// more while a member receives a snapshot.
    #[default = 268_435_456]
    #[schemars(range(min = 1_048_576, max = 1_099_511_627_776_u64))]
    pub snapshot_every_bytes: u64,
}

/// The disk of the data folder.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct StorageSection {
    /// Maximum memory for the cache of the state file. With more than about 20,000 configs, a larger cache makes writes
    /// cheaper.
    #[default = 33_554_432]
    #[schemars(range(min = 1_048_576, max = 1_099_511_627_776_u64))]
    pub cache_bytes: u64,
    /// Minimum free disk space. Below it, the cluster responds with 507 `disk_full` to changes that increase disk use.
    /// 0 means 5 % of the disk, at least 256 MiB and at most 1 GiB, and never more than a quarter of the disk.
    #[schemars(range(max = 1_125_899_906_842_624_u64))]
    pub free_bytes_min: u64,
}

/// Log lines, which are written to standard error.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct LogSection {
    /// The format of log lines.
    #[default = "json"]
    #[schemars(extend("enum" = ["json", "text"]))]
    pub format: String,
    /// The log level, and the levels of individual modules. The default hides the warnings of openraft, which logs one
    /// for every missed heartbeat. SIGHUP reloads this setting.
    #[default = "info,openraft=error,chunked_wal=warn,raft_log=warn"]
    pub filter: String,
    /// Access log sampling: one line per this many requests. 0 disables the access log. With any other value, responses
    /// with a status of 500 or higher are always logged, except most `overloaded`. Its module in `log.filter` is
    /// `access`. A line has the fields `request_id`, `trace_id`, `principal`, `client`, `method`, `route`, `status`,
    /// `code`, `duration_ms`, `bytes` and `node`.
    #[default = 1]
    #[schemars(range(max = 1_000_000))]
    pub access_every: u64,
}

/// Graceful shutdown.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct ShutdownSection {
    /// Maximum time that a graceful shutdown waits for requests in progress.
    #[default = 10_000]
    #[schemars(range(max = 300_000))]
    pub drain_ms: u64,
    /// Time for which a stopping node continues to serve while `/readyz` is 503, so that load balancers stop sending
    /// requests. Not used if standard error is a terminal.
    #[default = 5_000]
    #[schemars(range(max = 300_000))]
    pub lame_duck_ms: u64,
}

/// The cluster that the node forms or joins.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct ClusterSection {
    /// The id of the cluster. Members of different clusters refuse each other.
    #[schemars(length(min = 1), extend("format" = NAME))]
    pub id: String,
    /// Whether a node with an empty data folder waits until it is added to an existing cluster instead of forming
    /// a new one. Ignored once the data folder is in use.
    pub join: bool,
    /// The initial members, identical on every member. A node that joins lists some existing members. Once the data
    /// folder is in use, the cluster stores its members itself. A `peer_addr` from this list is then only tried if the
    /// member cannot be reached at its stored address.
    #[schemars(length(min = 1, max = MEMBERS_MAX))]
    pub members: Vec<MemberEntry>,
    /// Time after which an unresponsive member is replaced automatically. The replacement must be a node that waits to
    /// join, with the same name and an empty data folder. With 0, only `guardian cluster replace` replaces members.
    #[schemars(range(max = 525_600))]
    pub auto_replace_after_minutes: u64,
}

/// An initial member.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct MemberEntry {
    /// The node id of the member. Set it only if `node.id` is set.
    #[schemars(extend("format" = MEMBER_ID))]
    pub id: String,
    /// The name of the member.
    #[schemars(length(min = 1), extend("format" = NAME))]
    pub name: String,
    /// The address at which the other members connect.
    #[schemars(length(min = 1), extend("format" = HOST_AND_PORT))]
    pub peer_addr: String,
    /// The URL at which clients connect.
    #[schemars(length(min = 1), extend("format" = HTTP_URL, "writeOnly" = true))]
    pub api_url: String,
}

/// Users: their database, sessions and identity providers.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize, SmartDefault)]
#[serde(deny_unknown_fields, default)]
pub struct IdentitySection {
    /// The identity database, without a password: `sqlite:FILE` for one node,
    /// `postgres://user@host/name?sslmode=verify-full` for a cluster. A server on another host needs an `sslmode`
    /// other than `prefer` and `allow`. Without a database users cannot sign in; API keys still work. The address names
    /// one host: host lists and `target_session_attrs` are not supported.
    #[schemars(extend("writeOnly" = true))]
    pub database: String,
    /// A file with the address of the database, instead of `identity.database`; it may contain a password. A
    /// changed PostgreSQL address applies without a restart.
    #[schemars(extend("format" = PATH))]
    pub database_file: String,
    /// Whether the node migrates the database schema when it starts; otherwise run `guardian migrate`.
    #[default = true]
    pub migrate: bool,
    /// The folder with the secrets of the cluster, identical on every member: `signing-N.pem`, `pepper-N.key`,
    /// `cluster-N.key`. `guardian init` creates them. The environment variables `GUARDIAN_SIGNING_KEY`,
    /// `GUARDIAN_PEPPER` and `GUARDIAN_CLUSTER_KEY` each add one secret, which counts as the newest of its kind.
    #[default = "secrets"]
    #[schemars(extend("format" = PATH))]
    pub secrets_dir: String,
    /// The secrets to use for new tokens and hashes, such as `signing-1`. By default, the newest secret of each kind is
    /// used. While you distribute new secrets, set this to the old ones until every member has the new files.
    pub secrets_in_use: Vec<String>,
    /// The issuer of access tokens (`iss`). If not set, `guardian:<cluster id>`.
    pub issuer: String,
    /// Who may register: nobody (`closed`), invited users (`invitation`), or anybody (`open`).
    #[default = "closed"]
    #[schemars(extend("enum" = ["closed", "invitation", "open"]))]
    pub registration: String,
    /// SHA-256 of the token with which the first user becomes administrator. Ignored once a user exists.
    #[schemars(extend("format" = SHA256, "writeOnly" = true))]
    pub bootstrap_token_sha256: String,
    /// The cost of password hashes (bcrypt). Each step doubles the time of a hash.
    #[default = 12]
    #[schemars(range(min = 10, max = 16))]
    pub bcrypt_cost: u32,
    /// Time without a refresh after which a session ends.
    #[default = 30]
    #[schemars(range(min = 5, max = 1_440))]
    pub session_idle_minutes: u64,
    /// Maximum lifetime of a session, even if it is refreshed.
    #[default = 24]
    #[schemars(range(min = 1, max = 720))]
    pub session_max_hours: u64,
    /// Maximum number of sessions per user. A new session revokes the least recently used one.
    #[default = 10]
    #[schemars(range(min = 1, max = 100))]
    pub sessions_max: u32,
    /// Time for which audit records are stored.
    #[default = 90]
    #[schemars(range(min = 1, max = 3_650))]
    pub audit_kept_days: u64,
    /// The identity providers.
    // An empty list is left out of generated settings files. With `providers = []` in the file, an operator could not
    // add an `[[identity.providers]]` table, because TOML forbids both together.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("default" = []))]
    pub providers: Vec<ProviderEntry>,
}
