//! The command line.

use crate::http_certificate::HttpCertificateArgs;
use crate::init_options::InitOptions;
use crate::pki_command::PkiCommand;
use crate::rollout::RolloutArgs;
use crate::root_key::{RootKeyArgs, RootKeyCommand};
use clap::{Args, CommandFactory as _, Parser, Subcommand};
use domain::ClusterId;
use guardian_cli::ClientCommand;
use guardian_toolkit::given_time::GivenTime;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::LazyLock;

/// The commit, if it was set at build time. `scripts/release` sets `GUARDIAN_COMMIT`.
pub const COMMIT: Option<&str> = option_env!("GUARDIAN_COMMIT");

/// The version, plus the commit if it was set at build time.
pub fn version() -> &'static str {
    static VERSION: LazyLock<String> = LazyLock::new(|| {
        let version = env!("CARGO_PKG_VERSION");
        COMMIT.map_or_else(|| version.to_owned(), |commit| format!("{version} ({commit})"))
    });
    &VERSION
}

/// A distributed configuration service: versioned JSON documents that services read and watch at run time.
#[derive(Debug, Parser)]
#[command(name = "guardian", version = version(), about, after_help = "Try it: guardian dev")]
pub struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub command: ProgramCommand,
}

/// A command.
#[derive(Debug, Subcommand)]
pub enum ProgramCommand {
    /// Run a local cluster for development.
    ///
    /// Prints the addresses, a link to the web console, and the first commands to try.
    #[command(after_help = "Example: guardian dev --nodes 1 --port 9000 --data-dir /tmp/guardian")]
    Dev(DevArgs),
    /// Run one node.
    ///
    /// SIGTERM and SIGINT stop it cleanly, SIGHUP reloads the log filter. Exits with 64 if the settings are invalid
    /// and with 70 after a fatal error, such as a failed disk.
    #[command(after_help = "Example: guardian server --config /etc/guardian/guardian.toml")]
    Server(ServerArgs),
    /// Check a settings file.
    ///
    /// Reports all errors at once and exits with 64 if there are any.
    #[command(after_help = "Example: guardian check-config --config guardian.toml --set log.filter=debug")]
    CheckConfig(SettingsArgs),
    /// Create the files of a new cluster.
    ///
    /// The files are certificates, settings and secrets. The administrator key is printed once and stored nowhere.
    /// For TLS, the identity database and backups, follow docs/production.md.
    #[command(after_help = "Example:\n  guardian init --out cluster --cluster-id prod \\\n    \
                            --member node1=10.0.0.1:9080=http://10.0.0.1:8080 \\\n    \
                            --member node2=10.0.0.2:9080=http://10.0.0.2:8080 \\\n    \
                            --member node3=10.0.0.3:9080=http://10.0.0.3:8080")]
    Init(InitArgs),
    /// Create the files of one more member.
    ///
    /// Prints the command that adds the member to the cluster.
    #[command(after_help = "Example: guardian add-member --cluster cluster \
                            --member node4=10.0.0.4:9080=http://10.0.0.4:8080")]
    AddMember(AddMemberArgs),
    /// Certificates of the members.
    #[command(subcommand)]
    Pki(PkiCommand),
    /// Files with the root keys of secret values.
    #[command(subcommand)]
    RootKey(RootKeyCommand),
    /// Check a backup of a cluster.
    #[command(subcommand)]
    Backup(BackupCommand),
    /// Restore a backup as a new cluster.
    ///
    /// Fills the new data folder of one member; the other members copy the state from it. The new cluster needs a
    /// different cluster id than the old one. The new cluster never reuses revisions or versions that clients saw after
    /// the backup.
    #[command(after_help = "Example: guardian restore --from prod.backup --config node1/guardian.toml")]
    Restore(RestoreArgs),
    /// Migrate the identity database to this version.
    #[command(after_help = "Example: guardian migrate --config guardian.toml")]
    Migrate(SettingsArgs),
    /// Make a cluster from the data of one member, after the loss of a majority.
    ///
    /// The node must be stopped. Without `--unsafe`, the command only prints what the data contains. First read the
    /// section "After the loss of a majority" in docs/operations.md.
    #[command(after_help = "Example: guardian recover --config guardian.toml --unsafe")]
    Recover(RecoverArgs),
    /// Restart the outdated pods of a cluster on Kubernetes, one at a time. Runs in a pod.
    ///
    /// For a `StatefulSet` with the strategy `OnDelete`. A pod is restarted only while all others are ready.
    #[command(after_help = "Example: guardian rollout --name guardian")]
    Rollout(RolloutArgs),
    /// Print the `OpenAPI` 3.1 document of the HTTP API.
    #[command(after_help = "Example: guardian openapi > openapi.yaml")]
    Openapi,
    /// Print the version of the program.
    #[command(after_help = "Example: guardian version")]
    Version,
    /// Write configs to files and serve them on this machine, even while no node can be reached
    #[command(
        after_help = "Examples:\n  guardian agent --config agent.toml\n  guardian agent --config agent.toml --once"
    )]
    Agent(guardian_agent::AgentCommand),
    /// A command that uses a cluster as a client.
    #[command(flatten)]
    Client(ClientCommand),
}

/// The help groups of the commands that run or prepare nodes, and of the commands about the program itself.
const OWN_GROUPS: &[(&str, &[&str])] = &[
    (
        "Servers",
        &[
            "dev",
            "server",
            "check-config",
            "init",
            "add-member",
            "pki",
            "root-key",
            "backup",
            "restore",
            "migrate",
            "recover",
            "rollout",
        ],
    ),
    ("The program", &["openapi", "version", "help"]),
];
/// The description of `help`, which clap adds while it parses the command line.
const HELP: &str = "Print this message or the help of the given subcommand(s)";

/// The whole command line. The help groups the commands by purpose.
pub fn program() -> clap::Command {
    let program = Cli::command();
    let mut groups = String::new();
    for (title, names) in guardian_cli::GROUPS.iter().chain(OWN_GROUPS) {
        let lines = names.iter().map(|name| {
            let about = program.find_subcommand(name).and_then(clap::Command::get_about);
            let about = about.map_or_else(|| HELP.to_owned(), ToString::to_string).replace('`', "");
            format!("  {name:<12} {}", about.trim_end_matches('.'))
        });
        groups += &[format!("{title}:")].into_iter().chain(lines).collect::<Vec<_>>().join("\n");
        groups += "\n\n";
    }
    program.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{groups}Options:\n{{options}}{{after-help}}"
    ))
}

/// `guardian dev`.
#[derive(Args, Debug)]
pub struct DevArgs {
    /// Number of nodes, 1 to 7. Default: 3 in a new folder, unchanged in an existing one.
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u16).range(1..=7))]
    pub nodes: Option<u16>,
    /// Data folder. An existing one is resumed with all its data.
    #[arg(long, value_name = "DIR", default_value = "./guardian-dev")]
    pub data_dir: PathBuf,
    /// HTTP port of the first node. The other nodes use the next ports. Each peer port is the HTTP port plus 1000.
    /// Default: 8080 in a new folder, unchanged in an existing one.
    #[arg(long, value_parser = clap::value_parser!(u16).range(1024..=64_000))]
    pub port: Option<u16>,
    /// Serves HTTPS, with a certificate for this machine. The CA certificate is `tls/ca.pem` in the data folder. TLS
    /// can be turned on only when the folder is created.
    #[arg(long)]
    pub tls: bool,
    /// Adds the project `shop` of a small company, with services, schemas, users and a history. Runs 36 simulated
    /// instances, for trying rollouts.
    #[arg(long)]
    pub demo: bool,
    /// A Prometheus server that the checks of all rollouts may query, such as `main=http://127.0.0.1:9090`. May be
    /// repeated.
    #[arg(long, value_name = "NAME=URL", value_parser = crate::settings::PrometheusEntry::of_flag)]
    pub prometheus: Vec<crate::settings::PrometheusEntry>,
    /// Stops when this parent process exits.
    #[arg(long, hide = true, value_name = "PID")]
    pub die_with_parent: Option<i32>,
}

/// The sources of settings.
#[derive(Args, Debug)]
pub struct SettingsArgs {
    /// Settings file (TOML).
    #[arg(long, value_name = "FILE")]
    pub config: PathBuf,
    /// Overrides a setting of the file and the environment, such as `--set log.filter=debug`. May be repeated.
    #[arg(long = "set", value_name = "SECTION.KEY=VALUE", value_parser = assignment)]
    pub overrides: Vec<(String, String)>,
}

/// `guardian server`.
#[derive(Args, Debug)]
pub struct ServerArgs {
    /// The sources of settings.
    #[command(flatten)]
    pub settings: SettingsArgs,
    /// Refuses to start with an outdated schema of the identity database, instead of migrating it.
    #[arg(long)]
    pub no_migrate: bool,
    /// Stops when this parent process exits.
    #[arg(long, hide = true, value_name = "PID")]
    pub die_with_parent: Option<i32>,
}

/// `guardian recover`.
#[derive(Args, Debug)]
pub struct RecoverArgs {
    /// The sources of settings.
    #[command(flatten)]
    pub settings: SettingsArgs,
    /// Makes this node the only member. Changes that only other members have are lost. Asks you to type the cluster id
    /// as confirmation.
    #[arg(long = "unsafe")]
    pub takes_over: bool,
}

/// `guardian init`.
#[derive(Args, Debug)]
pub struct InitArgs {
    /// Cluster id: 1 to 63 characters a-z, 0-9 and -, such as `prod`. Default: random.
    #[arg(long, value_name = "ID", value_parser = cluster_id)]
    pub cluster_id: Option<ClusterId>,
    /// Folder to create. If it exists, it must be empty.
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
    /// A member, such as `node1=10.0.0.1:9080=http://10.0.0.1:8080`. Repeat the option for each member, at most 7.
    #[arg(long = "member", required = true, value_name = "NAME=PEER_ADDR=API_URL", value_parser = member)]
    pub members: Vec<NewMemberArg>,
    /// Address on which members listen for clients. Default: all addresses with TLS, 127.0.0.1 without. Without TLS,
    /// change it only in a private network behind a TLS proxy.
    #[arg(long, value_name = "IP")]
    pub http_listen: Option<IpAddr>,
    /// TLS, the identity database and backups.
    #[command(flatten)]
    pub options: InitOptions,
}

/// `guardian add-member`.
#[derive(Args, Debug)]
pub struct AddMemberArgs {
    /// Folder that `guardian init` created, with `ca/ca.key` and the folder of at least one member.
    #[arg(long, value_name = "DIR")]
    pub cluster: PathBuf,
    /// The new member, such as `node4=10.0.0.4:9080=http://10.0.0.4:8080`. Its folder is created in the cluster's
    /// folder.
    #[arg(long, value_name = "NAME=PEER_ADDR=API_URL", value_parser = member)]
    pub member: NewMemberArg,
    /// Address on which the member listens for clients. Default: all addresses with TLS, 127.0.0.1 without. Without TLS,
    /// change it only in a private network behind a TLS proxy.
    #[arg(long, value_name = "IP")]
    pub http_listen: Option<IpAddr>,
    /// A certificate of your own.
    #[command(flatten)]
    pub certificate: HttpCertificateArgs,
}

/// `guardian backup`.
#[derive(Debug, Subcommand)]
pub enum BackupCommand {
    /// Verify a backup completely, without a cluster.
    ///
    /// Checks that nothing is damaged or missing, and that every document satisfies its schema. For a folder, checks
    /// the state that `guardian restore` would restore from it. Names the root keys that its secret values need.
    #[command(after_help = "Example: guardian backup verify prod.backup")]
    Verify {
        /// File that `guardian cluster backup` wrote, or the value of `backup.dir`: a folder or `s3://BUCKET/PREFIX`.
        #[arg(value_name = "PATH")]
        from: String,
        /// Which state to use, if there are several backups.
        #[command(flatten)]
        wanted: WantedState,
        #[command(flatten)]
        keys: Box<RootKeyArgs>,
    },
    /// Print a new key for encrypted backups.
    ///
    /// Save the output in a file, and keep a copy outside the cluster. Without the key, encrypted backups cannot be
    /// restored.
    #[command(after_help = "Example: guardian backup new-key > backup.key")]
    NewKey,
}

/// Which state to restore from several backups. By default, the newest one.
#[derive(Args, Debug, Default)]
pub struct WantedState {
    /// Restores the state at this revision. Needs a backup folder or bucket, not a single file.
    #[arg(long, value_name = "REVISION", conflicts_with = "to_time")]
    pub to_revision: Option<u64>,
    /// Restores the state at this time, such as 2027-01-31T12:00:00Z or '2 hours ago'. Needs a backup folder or
    /// bucket, not a single file.
    #[arg(long, value_name = "TIME", value_parser = GivenTime::past)]
    pub to_time: Option<GivenTime>,
    /// The id of the old cluster, if there are backups of several clusters.
    #[arg(long, value_name = "ID", value_parser = cluster_id)]
    pub cluster: Option<ClusterId>,
    /// The incarnation of the old cluster, if there are backups of several. A bootstrap and a recovery each begin one.
    /// The command lists them if it needs this option.
    #[arg(long, value_name = "ID")]
    pub incarnation: Option<String>,
    /// File with the secret key of encrypted backups. Default for a restore: `backup.key_file` of the settings.
    #[arg(long, value_name = "FILE")]
    pub key: Option<PathBuf>,
}

/// `guardian restore`.
#[derive(Args, Debug)]
pub struct RestoreArgs {
    /// File that `guardian cluster backup` wrote, or the value of `backup.dir`: a folder or `s3://BUCKET/PREFIX`.
    #[arg(long, value_name = "PATH")]
    pub from: String,
    /// Which state to use, if there are several backups.
    #[command(flatten)]
    pub wanted: WantedState,
    /// The settings of the first member of the new cluster.
    #[command(flatten)]
    pub settings: SettingsArgs,
    /// Deletes configs whose documents break their schemas instead of refusing the backup. Their history stays.
    #[arg(long)]
    pub delete_invalid: bool,
    /// Restores although a root key of the backup is missing. Its secret values stay sealed, and their documents are
    /// neither checked nor deleted.
    #[arg(long)]
    pub without_root_key: bool,
    /// Restores only on the member with this name. Also does nothing if the data folder already has data, or if the
    /// other members already form a cluster. Use this option if the command runs before each start of a node.
    #[arg(long, value_name = "NAME")]
    pub only_on: Option<String>,
}

/// A member on the command line, without an id.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NewMemberArg {
    /// The name; also the name of its folder.
    pub name: String,
    /// `host:port` for peers.
    pub peer_addr: String,
    /// The URL for clients.
    pub api_url: String,
}

pub(crate) fn assignment(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or("expected SECTION.KEY=VALUE")?;
    Ok((key.to_owned(), value.to_owned()))
}

fn cluster_id(text: &str) -> Result<ClusterId, String> {
    ClusterId::parse(text).map_err(|error| error.to_string())
}

fn member(text: &str) -> Result<NewMemberArg, String> {
    let mut parts = text.splitn(3, '=').map(str::to_owned);
    match (parts.next(), parts.next(), parts.next()) {
        (Some(name), Some(peer_addr), Some(api_url)) => Ok(NewMemberArg { name, peer_addr, api_url }),
        _ => Err("expected NAME=PEER_ADDR=API_URL".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_help_lists_every_command_once() {
        let groups = guardian_cli::GROUPS.iter().chain(OWN_GROUPS);
        let mut listed: Vec<&str> = groups.flat_map(|(_, names)| names.iter().copied()).collect();
        let mut program = Cli::command();
        program.build();
        let mut commands: Vec<&str> = program.get_subcommands().map(clap::Command::get_name).collect();
        listed.sort_unstable();
        commands.sort_unstable();
        assert_eq!(listed, commands);
    }

    #[test]
    fn the_command_line_is_valid() {
        Cli::command().debug_assert();
    }

    #[test]
    fn member_arguments_need_three_parts() {
        let parsed = member("a=10.0.0.1:9080=http://h:8080/?x=1").expect("three parts");
        assert_eq!(parsed.api_url, "http://h:8080/?x=1");
        assert!(member("a=10.0.0.1:9080").is_err());
    }
}
