//! `guardian cluster`: for operators.

use super::audit_retention::{self, AuditRetentionArgs};
use super::backup::{self, BackupArgs};
use super::bundle;
use super::key_overview::{self, KeyOverviewArgs};
use super::secret_key::{self, SecretKeyCommand};
use crate::invocation::Invocation;
use crate::output::ListTable;
use clap::{Args, Subcommand, ValueEnum};
use guardian_client::api::{
    ActiveVersionBody, ClusterBody, LeaderBody, List, LogFilterBody, LogFilterChange, MemberBody,
    MemberChange, NewMemberBody, RaftRoleBody, ReadOnlyChange, TransferBody, operations,
};
use guardian_toolkit::document;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::path::PathBuf;

/// `guardian cluster`.
#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Show the cluster as one node sees it
    #[command(after_help = "Example: guardian cluster status")]
    Status,
    /// List the members
    #[command(after_help = "Example: guardian cluster members -o name")]
    Members,
    /// List the background jobs with their last and next runs
    #[command(after_help = "Example: guardian cluster jobs")]
    Jobs {
        /// Also list the leader's jobs on the members that do not lead
        #[arg(long)]
        all: bool,
    },
    /// List the principals whose requests are refused most at a limit
    #[command(after_help = "Example: guardian cluster limited")]
    Limited,
    /// Add a member. The new node must be running with `cluster.join` set
    #[command(after_help = "Example: guardian cluster add @node4.json")]
    Add {
        /// The body that `guardian add-member` prints: JSON, @FILE, or -
        member: String,
        /// Add the member as a learner. `guardian cluster promote` makes it a voter
        #[arg(long)]
        learner: bool,
    },
    /// Make a learner (added with --learner) a voter
    #[command(after_help = "Example: guardian cluster promote node4")]
    Promote(MemberArg),
    /// Change the addresses of a member
    #[command(after_help = "Example: guardian cluster update node3 --peer-addr 10.0.1.3:9080")]
    Update(UpdateArgs),
    /// Remove a member permanently
    #[command(after_help = "Example: guardian cluster remove node3")]
    Remove(MemberArg),
    /// Replace a dead member. The new node must be running with `cluster.join` set
    #[command(after_help = "Example: guardian cluster replace node3 @node4.json")]
    Replace {
        /// Name or id of the dead member
        member: String,
        /// The body that `guardian add-member` prints: JSON, @FILE, or -
        by: String,
    },
    /// Transfer the leadership, for example before an upgrade of the leader
    #[command(after_help = "Example: guardian cluster transfer node2")]
    Transfer {
        /// Name or id of a voter. Default: the one with the longest log
        to: Option<String>,
    },
    /// Write a backup of the cluster
    ///
    /// Contains all projects with their history, API keys and the audit chain. Users are in the identity database,
    /// which needs its own backups. `guardian restore` makes a new cluster from the file.
    #[command(after_help = "Example: guardian cluster backup --to /var/backups/guardian")]
    Backup(BackupArgs),
    /// Show or set the log filter of the node at --server
    #[command(
        after_help = "Example: guardian cluster log-filter info,openraft=debug --server http://127.0.0.1:8080"
    )]
    LogFilter {
        /// Log level, optionally followed by levels for single modules
        filter: Option<String>,
    },
    /// Write a snapshot on the node at --server, which shortens its log
    #[command(after_help = "Example: guardian cluster snapshot --server http://127.0.0.1:8080")]
    Snapshot,
    /// Refuse all changes for maintenance, or accept them again
    #[command(after_help = "Example: guardian cluster read-only on")]
    ReadOnly {
        /// Whether changes are refused
        switch: Switch,
    },
    /// Show or set for how long the members and their backups hold the audit chain
    ///
    /// The records of `guardian audit list` are in the identity database, and have their own retention: the setting
    /// `identity.audit_kept_days`.
    #[command(after_help = "Example: guardian cluster audit-retention --keep-days 90")]
    AuditRetention(AuditRetentionArgs),
    /// Show the keys of the members: their age, what still needs them, and the next step of a rotation
    #[command(after_help = "Example: guardian cluster keys")]
    Keys(KeyOverviewArgs),
    /// Show and rotate the root key of secret values
    #[command(subcommand)]
    SecretKey(SecretKeyCommand),
    /// Activate the newest format version after an upgrade. Afterwards, no member can return to an older release
    #[command(after_help = "Example: guardian cluster activate")]
    Activate,
    /// Write a file for support, with the status, settings, metrics and newest log lines of every node
    ///
    /// It needs `cluster:member:write`, and contacts each node directly. If the nodes serve plain HTTP behind a TLS
    /// proxy, it gets settings and logs only from a node that --server names.
    #[command(after_help = "Example: guardian cluster bundle support.json")]
    Bundle {
        /// File to create, or - for standard output
        file: PathBuf,
    },
}

/// A state that is on or off.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum Switch {
    /// Refuse changes.
    On,
    /// Accept changes.
    Off,
}

/// A member.
#[derive(Args, Debug)]
pub struct MemberArg {
    /// Name or id
    member: String,
}

/// `guardian cluster update`.
#[derive(Args, Debug)]
pub struct UpdateArgs {
    /// Name or id
    member: String,
    /// Address for other members: host and port
    #[arg(long, value_name = "HOST:PORT", required_unless_present = "api_url")]
    peer_addr: Option<String>,
    /// URL for clients
    #[arg(long, value_name = "URL")]
    api_url: Option<String>,
}

pub async fn run(invocation: &Invocation, command: ClusterCommand) -> Result {
    let client = invocation.client()?;
    let out = &invocation.out;

    match command {
        ClusterCommand::Status => {
            let mut cluster: ClusterBody = client.request(operations::get_cluster()).json().await?;
            cluster.members.sort_by(|a, b| a.name.cmp(&b.name));
            out.value(&cluster, &cluster.cluster_id, || status(&cluster, out.width()))
        }
        ClusterCommand::Members => out.list(&members(invocation).await?, &table()),
        ClusterCommand::Limited => super::limited::list(invocation).await,
        ClusterCommand::Jobs { all } => super::jobs::list(invocation, all).await,
        ClusterCommand::Keys(args) => key_overview::run(invocation, args).await,
        ClusterCommand::SecretKey(command) => secret_key::run(invocation, command).await,
        ClusterCommand::Add { member, learner } => {
            let mut body = new_member(&member)?;
            body.learner |= learner;
            let added: MemberBody = client.request(operations::add_member(&body)).json().await?;
            let kind = if added.voter { "member" } else { "member without a vote" };
            out.value(&added, &added.name, || format!("{} is a {kind}.", added.name))
        }
        ClusterCommand::Promote(MemberArg { member }) => {
            let MemberBody { id, name, peer_addr, api_url, .. } = find(invocation, &member).await?;
            // The API promotes a learner that is added again as a voter.
            let body = NewMemberBody { id, name, peer_addr, api_url, learner: false, replaces: None };
            let voter: MemberBody = client.request(operations::add_member(&body)).json().await?;
            out.value(&voter, &voter.name, || format!("{} has a vote.", voter.name))
        }
        ClusterCommand::Update(UpdateArgs { member, peer_addr, api_url }) => {
            let id = id(invocation, &member).await?;
            let call = client.request(operations::update_member(&id, &MemberChange { peer_addr, api_url }));
            let changed: MemberBody = call.json().await?;
            out.value(&changed, &changed.name, || format!("{} has new addresses.", changed.name))
        }
        ClusterCommand::Remove(MemberArg { member }) => {
            // Also accept an id that is not in the member list: a node that was added but has not joined yet is not
            // listed.
            let is_id =
                |failure: &Failure| failure.status == exit::NOT_FOUND && member.parse::<u64>().is_ok();
            let id = id(invocation, &member)
                .await
                .or_else(|failure| if is_id(&failure) { Ok(member.clone()) } else { Err(failure) })?;

            client.request(operations::remove_member(&id)).send().await?;
            out.text(&format!("{member} is no longer a member. Its id cannot be used again."))
        }
        ClusterCommand::Replace { member, by } => {
            let mut body = new_member(&by)?;
            body.replaces = dead_id(&members(invocation).await?, &member, &body)?;
            let added: MemberBody = client.request(operations::add_member(&body)).json().await?;
            out.value(&added, &added.name, || match body.replaces {
                Some(_) => format!("{} replaces {member}.", added.name),
                None => format!("{} is already a member. No member was removed.", added.name),
            })
        }
        ClusterCommand::Transfer { to } => {
            let to = match &to {
                Some(name) => Some(id(invocation, name).await?),
                None => None,
            };
            let call = client.request(operations::transfer_leadership(&TransferBody { to }));
            let leader: LeaderBody = call.json().await?;

            // The transfer is done, so a caller who may not read the members gets the id instead of a failure.
            let name = find(invocation, &leader.leader_id)
                .await
                .map_or(leader.leader_id.clone(), |found| found.name);
            out.value(&leader, &leader.leader_id, || format!("The leader is {name}."))
        }
        ClusterCommand::Backup(args) => backup::run(invocation, args).await,
        ClusterCommand::LogFilter { filter } => {
            require_one_node(invocation)?;
            let call = match filter {
                Some(filter) => client.request(operations::set_log_filter(&LogFilterChange { filter })),
                None => client.request(operations::get_log_filter()),
            };
            let set: LogFilterBody = call.untyped().json().await?;
            out.value(&set, &set.filter, || set.filter.clone())
        }
        ClusterCommand::Snapshot => {
            require_one_node(invocation)?;
            client.request(operations::write_snapshot()).send().await?;
            out.text("The node writes a snapshot.")
        }
        ClusterCommand::ReadOnly { switch } => {
            let read_only = switch == Switch::On;
            client.request(operations::set_read_only(&ReadOnlyChange { read_only })).send().await?;
            out.text(if read_only { "The cluster is read-only." } else { "The cluster accepts changes." })
        }
        ClusterCommand::AuditRetention(args) => audit_retention::run(invocation, args).await,
        ClusterCommand::Activate => {
            let active: ActiveVersionBody = client.request(operations::activate_version()).json().await?;
            let version = active.active_version.to_string();
            out.value(&active, &version, || format!("The cluster uses format version {version}."))
        }
        ClusterCommand::Bundle { file } => bundle::write(invocation, &file).await,
    }
}

async fn members(invocation: &Invocation) -> Result<Vec<MemberBody>> {
    let mut members: List<MemberBody> = invocation.request(operations::list_members())?.json().await?;
    members.items.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(members.items)
}

/// Fails if the command has several servers.
fn require_one_node(invocation: &Invocation) -> Result {
    if invocation.target.servers()?.len() > 1 {
        return Err(Failure::usage("which node?").advise("name one: --server URL"));
    }
    Ok(())
}

/// The body of the request that adds a member.
fn new_member(text: &str) -> Result<NewMemberBody> {
    document::argument(text)?.parse().map_err(|error| {
        Failure::usage(format!("this does not describe a member: {error}"))
            .advise("use the output of `guardian add-member`")
    })
}

/// Resolves a member's name or id to its id.
async fn id(invocation: &Invocation, name: &str) -> Result<String> {
    Ok(find(invocation, name).await?.id)
}

async fn find(invocation: &Invocation, name: &str) -> Result<MemberBody> {
    find_in(&members(invocation).await?, name).cloned()
}

fn find_in<'a>(members: &'a [MemberBody], name: &str) -> Result<&'a MemberBody> {
    members.iter().find(|member| member.name == name || member.id == name).ok_or_else(|| {
        let names: Vec<&str> = members.iter().map(|member| member.name.as_str()).collect();
        Failure::new(exit::NOT_FOUND, format!("there is no member {name}"))
            .advise(format!("there are {}", names.join(", ")))
    })
}

/// The id of the member that `new` replaces; `None` if an earlier command has already made the replacement.
fn dead_id(members: &[MemberBody], name: &str, new: &NewMemberBody) -> Result<Option<String>> {
    match find_in(members, name) {
        Err(_) if members.iter().any(|member| member.id == new.id) => Ok(None),
        Err(failure) => Err(failure
            .detail("if an earlier `replace` removed it, add the new member with `guardian cluster add`")),
        // The replacement was already made, and the new member took the name of the old one.
        Ok(old) if old.id == new.id => Ok(None),
        Ok(old) if old.reachable => {
            let alive = Failure::new(exit::CONFLICT, format!("{name} is not dead: it responds"));
            Err(alive.advise("add the new member first, then remove the old one"))
        }
        Ok(old) => Ok(Some(old.id.clone())),
    }
}

fn table() -> ListTable<MemberBody> {
    ListTable::new("members", "NAME", |member: &MemberBody| member.name.clone())
        .column("ROLE", |member| role(member).to_owned())
        .column("REACHABLE", |member| if member.reachable { "yes" } else { "no" }.to_owned())
        .column("BEHIND", |member| member.lag.map_or_default(|lag| lag.to_string()))
        .column("RELEASE", |member| member.release.clone().unwrap_or_default())
        .column("URL", |member| member.api_url.clone())
        .column("ID", |member| member.id.clone())
}

fn role(member: &MemberBody) -> &'static str {
    match member.role {
        RaftRoleBody::Leader => "leader",
        RaftRoleBody::Follower => "follower",
        RaftRoleBody::Learner => "learner",
    }
}

fn status(cluster: &ClusterBody, width: Option<usize>) -> String {
    let leader = cluster.members.iter().find(|member| Some(&member.id) == cluster.leader_id.as_ref());
    let leader = leader.map_or("no leader".to_owned(), |leader| format!("leader {}", leader.name));
    let ClusterBody { cluster_id, revision, term, active_version, .. } = cluster;
    let read_only = if cluster.read_only { ", read-only" } else { "" };
    let members = table().render(&cluster.members, width);
    let numbers = format!("revision {revision}, term {term}{read_only}, format version {active_version}");
    let mut lines = vec![format!("Cluster {cluster_id}: {leader}, {numbers}")];
    lines.extend(isolation(&cluster.members));
    for member in cluster.members.iter().filter(|member| member.disk_low == Some(true)) {
        lines.push(format!("{} is low on disk space, so changes that need space are refused.", member.name));
    }
    format!("{}\n\n{members}", lines.join("\n"))
}

/// Why the first line may mislead: a leader goes on calling itself so without a majority, and a new node knows no cluster.
fn isolation(members: &[MemberBody]) -> Option<String> {
    let voters = members.iter().filter(|member| member.voter).count();
    let reached = members.iter().filter(|member| member.voter && member.reachable).count();
    if voters == 0 {
        return Some("The node that has answered is not a member yet. Ask another with --server.".to_owned());
    }
    (reached <= voters / 2).then(|| {
        format!(
            "The node that has answered reaches only {reached} of {voters} voters. Writes need a majority."
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Each member is a voter or a learner, in upper case if it can be reached.
    fn status_of(members: &str) -> String {
        let member = |kind: char| {
            json!({
                "id": "1", "name": "n", "role": "follower", "peer_addr": "", "api_url": "",
                "voter": kind.eq_ignore_ascii_case(&'v'), "reachable": kind.is_uppercase(),
            })
        };
        let cluster = json!({
            "cluster_id": "c", "node_id": "1", "leader_id": "1", "term": 1, "revision": 1, "active_version": 7,
            "audit_head": "", "members": members.chars().map(member).collect::<Vec<_>>(),
        });
        status(&serde_json::from_value(cluster).expect("a cluster"), None)
    }

    #[test]
    fn the_status_says_when_its_node_is_cut_off() {
        assert!(status_of("VvvLL").contains("only 1 of 3 voters"));
        assert!(status_of("VVvv").contains("only 2 of 4 voters"));
        assert!(status_of("").contains("not a member yet"));
        for members in ["V", "VVv", "VVVll"] {
            assert!(!status_of(members).contains("has answered"), "{members}");
        }
    }
}
