//! The names, arguments and help of all client commands, and their groups in the help of the program.

use crate::noun::enrolment::{host, join_token, trust_rule};
use crate::noun::{
    access, account, alert, api, api_key, audit, change_request, cluster, context, contract, environment,
    group, instance, invitation, login, member, organisation, policy, project, role, rollout, schema,
    session, transfer, user, webhook,
};
use crate::{config, flag, folder, process, segment};
use clap::Subcommand;
use std::io::{self, IsTerminal as _};

/// The commands in groups, as the help of the program lists them.
pub const GROUPS: &[(&str, &[&str])] = &[
    (
        "Daily work",
        &[
            "get", "set", "edit", "list", "log", "diff", "rollback", "flag", "rollout", "change", "project",
            "api-key",
        ],
    ),
    (
        "Configs and flags",
        &[
            "patch", "delete", "undelete", "matrix", "search", "history", "blame", "promote", "copy", "move",
            "segment",
        ],
    ),
    ("Follow changes", &["agent", "watch", "events", "run"]),
    ("A folder in Git as desired state", &["check", "render", "plan", "apply", "pull"]),
    ("Protected environments", &["policy", "alert", "webhook", "mcp"]),
    ("Readers", &["instance", "contract", "join-token", "trust-rule", "enrolment"]),
    ("Projects", &["env", "schema", "member", "export", "import"]),
    ("Users and rights", &["user", "group", "role", "org", "invitation", "session", "access", "audit"]),
    ("This computer", &["login", "logout", "whoami", "can", "account", "context", "completion"]),
    ("Operators", &["cluster", "api"]),
];

/// A client command.
#[derive(Debug, Subcommand)]
pub(super) enum CommandTree {
    /// Print a document
    ///
    /// Pretty-prints to a terminal, and writes the exact bytes to a pipe. `-o json` prints the whole config with its
    /// version and author. A string keeps its quotes, also with `-o raw`; --string prints the bare text.
    #[command(after_help = "Example: guardian get checkout.limits --pointer /max_items")]
    Get(config::GetArgs),
    /// Create or change a config
    ///
    /// Overwrites an existing config, unless --if-version or --create is given.
    #[command(
        after_help = "Examples:\n  guardian set checkout.limits '{\"max_items\": 20}' -m 'for the sale'\n  guardian set checkout.limits @limits.yaml --schema limits\n  guardian set db --secret /password\n  guardian set checkout.limits @limits.yaml --stages 1%,25% --bake 5m --wait"
    )]
    Set(config::SetArgs),
    /// Change a document in your editor
    #[command(after_help = "Example: guardian edit checkout.limits")]
    Edit(config::EditArgs),
    /// Change parts of a document
    #[command(after_help = "Example: guardian patch checkout.limits --merge '{\"max_items\": 30}'")]
    Patch(config::PatchArgs),
    /// Delete a config. Its history is kept
    #[command(after_help = "Example: guardian delete checkout.limits")]
    Delete(config::DeleteArgs),
    /// Restore a deleted config
    #[command(after_help = "Example: guardian undelete checkout.limits")]
    Undelete(config::UndeleteArgs),
    /// List the configs
    #[command(after_help = "Example: guardian list checkout.")]
    List(config::ListArgs),
    /// Show the keys of the project by its environments
    #[command(after_help = "Example: guardian matrix checkout. --differences")]
    Matrix(config::MatrixArgs),
    /// List the changes of an environment and its bases, of the project, or of all projects
    #[command(
        after_help = "Examples:\n  guardian log --all-envs --since 1h --diff\n  guardian log --all-projects -e prod"
    )]
    Log(config::LogArgs),
    /// Show who set each value of a document, when and why
    #[command(after_help = "Example: guardian blame checkout.limits --pointer /max_items")]
    Blame(config::BlameArgs),
    /// Print which parts of the project change, without documents
    #[command(after_help = "Example: guardian events")]
    Events(config::EventsArgs),
    /// Find text in keys and documents
    #[command(
        after_help = "Examples:\n  guardian search timeout\n  guardian search db1.internal --all-projects"
    )]
    Search(config::SearchArgs),
    /// List the versions of a config, or show one
    #[command(after_help = "Example: guardian history checkout.limits")]
    History(config::HistoryArgs),
    /// Compare two versions of a config, or two environments
    #[command(
        after_help = "Examples:\n  guardian diff checkout.limits 3..5\n  guardian diff --from staging --to prod checkout."
    )]
    Diff(config::DiffArgs),
    /// Return to an earlier version of a config, or of a whole environment
    #[command(
        after_help = "Examples:\n  guardian rollback checkout.limits\n  guardian rollback checkout.limits 3\n  guardian rollback --all --to '10 minutes ago'"
    )]
    Rollback(config::RollbackArgs),
    /// Apply changes from one environment to another
    ///
    /// Values that were changed only in the target are kept. The command shows the effects first, including those in
    /// environments that inherit from the target.
    #[command(after_help = "Example: guardian promote --from staging --to prod --exclude /db/url")]
    Promote(config::PromoteArgs),
    /// Copy a config to a new key, in all environments
    ///
    /// The copy has the same layers, schema and secrets. It is one atomic change.
    #[command(after_help = "Example: guardian copy checkout.db search.db")]
    Copy(config::CopyArgs),
    /// Rename a config, in all environments
    ///
    /// The command copies the config and deletes the old key, as one atomic change. It shows the effects first, and names
    /// the instances that select the old key. The history stays with the old key.
    #[command(after_help = "Example: guardian move db database")]
    Move(config::MoveArgs),
    /// Switch, split and evaluate feature flags
    #[command(subcommand)]
    Flag(flag::FlagVerb),
    /// Keep lists of users, or rules, that several flags share
    #[command(subcommand)]
    Segment(segment::SegmentVerb),
    /// Print changes, or run a command for each change
    #[command(
        after_help = "Examples:\n  guardian watch checkout.\n  guardian watch checkout. -- ./notify.sh"
    )]
    Watch(process::WatchArgs),
    /// Run a command with values from configs as environment variables
    ///
    /// Signals are passed on to the command. The exit status is the command's; 125 to 127 mean that `guardian run`
    /// failed.
    #[command(after_help = "Example: guardian run --key web --restart -- ./server")]
    Run(process::RunArgs),
    /// Check a folder without a server: its syntax, layers, schemas and flags
    ///
    /// It needs no credential. Policies, contracts and the server's present configs are checked only by `plan`.
    #[command(after_help = "Example: guardian check -f config")]
    Check(folder::CheckArgs),
    /// Print the effective documents of one environment of a folder, without a server
    ///
    /// The output is an export, from which an SDK starts with `GUARDIAN_OFFLINE_FILE`. Secrets get their values from the
    /// folder's .secrets.yaml, which Git must ignore.
    #[command(after_help = "Example: guardian render -f config --env prod > prod.ndjson")]
    Render(folder::RenderArgs),
    /// Show how a folder differs from the server
    #[command(after_help = "Examples:\n  guardian plan -f config\n  guardian plan -o markdown > comment.md")]
    Plan(folder::PlanArgs),
    /// Change the server to match a folder
    ///
    /// Up to 2,000 configs and 8 MiB change in one transaction; the plan says if it takes more. The command stops at
    /// the first config that was changed concurrently. It can be interrupted and run again.
    #[command(
        after_help = "Examples:\n  guardian apply -f config --yes -m \"$(git rev-parse HEAD)\"\n  guardian apply -f config --propose --wait"
    )]
    Apply(folder::ApplyArgs),
    /// Write the configs and schemas of the server to a folder
    #[command(after_help = "Example: guardian pull -f config --project shop")]
    Pull(folder::PullArgs),
    /// Approvals, minimum plans and freezes that protect environments
    #[command(subcommand)]
    Policy(policy::PolicyVerb),
    /// Change requests: approve, apply, follow, undo, retry
    #[command(subcommand)]
    Change(change_request::ChangeRequestVerb),
    /// Rollouts of configs: show, wait, pause, advance, abort
    #[command(subcommand)]
    Rollout(rollout::RolloutVerb),
    /// Alerts about rollouts, instances, emergency changes and webhooks
    #[command(subcommand)]
    Alert(alert::AlertVerb),
    /// Endpoints that receive the events of the project
    #[command(subcommand)]
    Webhook(webhook::WebhookVerb),
    /// Processes that read the environment, and what they run
    #[command(subcommand)]
    Instance(instance::InstanceVerb),
    /// What the consumers of a config can read
    #[command(subcommand)]
    Contract(contract::ContractVerb),
    /// Tokens with which hosts enrol
    #[command(subcommand)]
    JoinToken(join_token::JoinTokenVerb),
    /// Rules that let pods and CI jobs in with their own tokens
    #[command(subcommand)]
    TrustRule(trust_rule::TrustRuleVerb),
    /// Enrolled hosts, and the enrolment of this one
    #[command(subcommand)]
    Enrolment(host::EnrolmentVerb),
    /// Projects: begin with `guardian project init NAME`
    #[command(subcommand)]
    Project(project::ProjectCommand),
    /// Environments of the project
    #[command(subcommand, name = "env")]
    Environment(environment::EnvironmentCommand),
    /// Schemas of the project
    #[command(subcommand)]
    Schema(schema::SchemaCommand),
    /// API keys of the project or the platform
    #[command(subcommand)]
    ApiKey(api_key::ApiKeyCommand),
    /// Roles of users and groups in the project
    #[command(subcommand)]
    Member(member::MemberCommand),
    /// Write an environment or a project to a file
    #[command(after_help = "Example: guardian export shop.ndjson --all")]
    Export(transfer::ExportArgs),
    /// Import an exported file, or the configs of another system
    ///
    /// --from reads etcd (a URL, or the output of `etcdctl get --prefix '' -w json`), Consul (the output of
    /// `consul kv export`), a folder of JSON, YAML, TOML and properties files, or a folder of Spring Cloud Config. The
    /// command shows the plan first, and can be run again after an interruption.
    #[command(
        after_help = "Examples:\n  guardian import shop.ndjson --dry-run\n  guardian import --from etcd http://127.0.0.1:2379 --strip-prefix /config/"
    )]
    Import(transfer::ImportArgs),
    /// Users of the platform
    #[command(subcommand)]
    User(user::UserCommand),
    /// Groups of users
    #[command(subcommand)]
    Group(group::GroupCommand),
    /// Roles and their permissions
    #[command(subcommand)]
    Role(role::RoleCommand),
    /// Organisations: projects with shared members
    #[command(subcommand, name = "org")]
    Organisation(organisation::OrganisationCommand),
    /// Invitations of new users
    #[command(subcommand)]
    Invitation(invitation::InvitationCommand),
    /// Sign-in sessions of a user
    #[command(subcommand)]
    Session(session::SessionCommand),
    /// Who may do what
    #[command(subcommand)]
    Access(access::AccessVerb),
    /// Audit records
    #[command(subcommand)]
    Audit(audit::AuditCommand),
    /// Sign in
    #[command(after_help = "Example: guardian login --email ed@example.org")]
    Login(login::LoginArgs),
    /// Sign out
    #[command(after_help = "Example: guardian logout")]
    Logout,
    /// Show who you are and what you may do
    #[command(after_help = "Example: guardian whoami")]
    Whoami,
    /// List what you may do in the environment or with a config, and why not
    #[command(after_help = "Example: guardian can checkout.limits --env prod")]
    Can(login::CanArgs),
    /// Your own account: password and second factor
    #[command(subcommand)]
    Account(account::AccountCommand),
    /// Named sets of servers and defaults
    Context(context::ContextArgs),
    /// Print the script that completes commands in a shell
    #[command(after_help = "Example: source <(guardian completion bash)")]
    Completion {
        /// bash, zsh, fish, elvish or powershell
        shell: String,
    },
    /// Members and state of the cluster
    #[command(subcommand)]
    Cluster(cluster::ClusterCommand),
    /// Any operation of the HTTP API
    #[command(after_help = "Example: guardian api GET projects/shop/environments")]
    Api(api::ApiArgs),
}

impl CommandTree {
    /// Whether the command stops harm, and so cannot wait for a frozen node.
    pub(super) fn is_urgent(&self) -> bool {
        use change_request::ChangeRequestVerb::{Steer, Undo};
        use rollout::{RolloutVerb, SteeringVerb};
        matches!(
            self,
            Self::Rollback(_)
                | Self::Flag(flag::FlagVerb::Kill(_) | flag::FlagVerb::Off(_))
                | Self::Change(Undo(_) | Steer(SteeringVerb::Abort(_) | SteeringVerb::Pause(_)))
                | Self::Rollout(RolloutVerb::Steer(SteeringVerb::Abort(_) | SteeringVerb::Pause(_)))
        )
    }

    /// Whether the command hands configs to a program. What it prints on a terminal is for a person.
    pub(super) fn serves_program(&self) -> bool {
        let prints_configs = match self {
            Self::Run(_) | Self::Watch(_) => return true,
            Self::List(args) => args.has_content(),
            Self::Get(_) | Self::Api(_) | Self::Flag(flag::FlagVerb::Evaluate(_)) => true,
            _ => false,
        };
        prints_configs && !io::stdout().is_terminal()
    }

    pub(super) fn is_offline(&self) -> bool {
        matches!(self, Self::Check(_) | Self::Render(_))
            || matches!(self, Self::Run(args) if args.is_offline())
    }
}

/// The full name of every client command, such as `schema get`.
pub fn command_names() -> Vec<String> {
    fn collect(command: &clap::Command, path: &str, names: &mut Vec<String>) {
        for inner in command.get_subcommands() {
            let path = format!("{path}{}", inner.get_name());
            if inner.has_subcommands() {
                collect(inner, &format!("{path} "), names);
            } else {
                names.push(path);
            }
        }
    }
    let mut names = Vec::new();
    collect(&CommandTree::augment_subcommands(clap::Command::new("guardian")), "", &mut names);
    names
}
