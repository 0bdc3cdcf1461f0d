//! The command line.

use crate::tips;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, ArgMatches, Args, CommandFactory as _, Parser, Subcommand};
use guardian_admin::args::SettingsArgs;
use guardian_admin::backup::{BackupCommand, RestoreArgs};
use guardian_admin::dev::DevArgs;
use guardian_admin::identity_key::IdentityKeyCommand;
use guardian_admin::init::{AddMemberArgs, InitArgs};
use guardian_admin::pki::PkiCommand;
use guardian_admin::recover::RecoverArgs;
use guardian_admin::rollout::RestartMembersArgs;
use guardian_admin::root_key::RootKeyCommand;
use guardian_cli::ClientCommand;
use std::ffi::OsString;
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
    /// The file is that of a node or of an agent. Exits with 64 if it has errors; those of a node are reported all at once.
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
    /// Files with signing keys, peppers and cluster keys.
    #[command(subcommand)]
    IdentityKey(IdentityKeyCommand),
    /// Check a backup; `guardian cluster backup` makes one.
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
    /// The node must be stopped. Without `--unsafe`, the command only prints what the data contains. First read
    /// docs/incidents/writes-fail.md#a-majority-is-lost.
    #[command(after_help = "Example: guardian recover --config guardian.toml --unsafe")]
    Recover(RecoverArgs),
    /// Get back in after the loss of all credentials.
    ///
    /// Run it on the machine of a running member. It prints a platform API key that is valid for an hour, and that can
    /// replace the administrator key. The audit records it. See docs/incidents/leaked-secret.md#all-credentials-are-lost.
    #[command(after_help = "Example: guardian recover-access --config guardian.toml > recovery.key")]
    RecoverAccess(SettingsArgs),
    /// Restart the outdated pods of a cluster on Kubernetes, one at a time. Runs in a pod.
    ///
    /// For a `StatefulSet` with the strategy `OnDelete`. A pod is restarted only while all others are ready.
    #[command(after_help = "Example: guardian restart-members --name guardian")]
    RestartMembers(RestartMembersArgs),
    /// Serve one command that works on a folder, such as `guardian check`.
    #[command(hide = true)]
    TemporaryNode,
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
    /// Let an assistant read and propose, over the Model Context Protocol
    ///
    /// The assistant's program starts this command, and talks to it over standard input and output. It needs a key from
    /// `guardian api-key create --for-assistant`, and refuses any other credential. See docs/assistants.md.
    ///
    /// It speaks the versions 2025-11-25 and 2026-07-28 of the protocol.
    #[command(
        after_help = "Example: GUARDIAN_TOKEN_FILE=assistant.key guardian mcp --server https://guardian.example.com"
    )]
    Mcp(guardian_mcp::McpCommand),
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
            "identity-key",
            "backup",
            "restore",
            "migrate",
            "recover",
            "recover-access",
            "restart-members",
        ],
    ),
    ("The program", &["openapi", "version", "help"]),
];
/// The description of `help`, which clap adds while it parses the command line.
const HELP: &str = "Print this message or the help of the given subcommand(s)";

/// The whole command line. The help groups the commands by purpose.
pub fn program() -> clap::Command {
    // Only for the help: `arguments` takes this form to its own command.
    let name = Arg::new("name")
        .long("name")
        .value_name("NAME")
        .help("Without a command: the same as `guardian restart-members --name`");
    let program = Cli::command().mut_subcommand("rollout", |rollout| rollout.arg(name));
    let mut groups = String::new();
    for (title, names) in guardian_cli::GROUPS.iter().chain(OWN_GROUPS) {
        let lines = names.iter().map(|name| {
            let about = program.find_subcommand(name).and_then(clap::Command::get_about);
            let about = about.map_or_else(|| HELP.to_owned(), ToString::to_string).replace('`', "");
            format!("  {name:<15} {}", about.trim_end_matches('.'))
        });
        groups += &[format!("{title}:")].into_iter().chain(lines).collect::<Vec<_>>().join("\n");
        groups += "\n\n";
    }
    program.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{groups}Options:\n{{options}}{{after-help}}"
    ))
}

/// Parses the arguments of the process, or exits with the error.
pub fn matches() -> ArgMatches {
    let mut program = program();
    let words = arguments();
    program.try_get_matches_from_mut(&words).unwrap_or_else(|mut error| {
        let mut command = &program;
        for word in words.iter().skip(1) {
            command = command.find_subcommand(word).unwrap_or(command);
        }
        // In its own usage line, clap shows every argument that was given as if it were required.
        if error.kind() != ErrorKind::InvalidSubcommand
            && error.get(ContextKind::Usage).is_some()
            && command.get_bin_name().is_some()
        {
            error.insert(ContextKind::Usage, ContextValue::StyledStr(command.clone().render_usage()));
        }
        tips::add(&mut error, command);
        error.exit()
    })
}

/// The arguments of the process. `guardian rollout --name` is another name of `guardian restart-members --name`.
fn arguments() -> Vec<OsString> {
    let mut words: Vec<OsString> = std::env::args_os().collect();
    let is_name = |word: &OsString| word == "--name" || word.as_encoded_bytes().starts_with(b"--name=");
    if let [_, command, rest @ ..] = &mut words[..]
        && command == "rollout"
        && rest.iter().any(is_name)
    {
        *command = "restart-members".into();
    }
    words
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_help_lists_every_command_once() {
        let groups = guardian_cli::GROUPS.iter().chain(OWN_GROUPS);
        let mut listed: Vec<&str> = groups.flat_map(|(_, names)| names.iter().copied()).collect();
        let mut program = Cli::command();
        program.build();
        let shown = program.get_subcommands().filter(|command| !command.is_hide_set());
        let mut commands: Vec<&str> = shown.map(clap::Command::get_name).collect();
        listed.sort_unstable();
        commands.sort_unstable();
        assert_eq!(listed, commands);
    }

    #[test]
    fn the_command_line_is_valid() {
        Cli::command().debug_assert();
    }
}
