//! `guardian group`.

use super::{NameArg, creating, keeping, scope, whole};
use crate::invocation::Invocation;
use crate::output::ListTable;
use clap::{Args, Subcommand};
use guardian_client::api::{GroupBody, GroupMemberBody, GroupPut, operations};
use guardian_toolkit::failure::Result;

/// `guardian group`.
#[derive(Debug, Subcommand)]
pub enum GroupCommand {
    /// List the groups
    #[command(after_help = "Example: guardian group list")]
    List,
    /// Create or change a group. Omitted settings are unchanged
    #[command(after_help = "Example: guardian group set payments --display-name 'Payments team'")]
    Set(SetArgs),
    /// Delete a group. Its users lose the roles of the group
    #[command(after_help = "Example: guardian group delete payments")]
    Delete(NameArg),
    /// List the users of a group
    #[command(after_help = "Example: guardian group users payments")]
    Users(NameArg),
    /// Add a user to a group
    #[command(after_help = "Example: guardian group add payments ed@example.org")]
    Add(UserArgs),
    /// Remove a user from a group
    #[command(after_help = "Example: guardian group remove payments ed@example.org")]
    Remove(UserArgs),
}

/// `guardian group set`.
#[derive(Args, Debug)]
pub struct SetArgs {
    /// Name: a-z, 0-9 and -
    name: String,
    /// Display name. Default for a new group: the name
    #[arg(long, value_name = "TEXT")]
    display_name: Option<String>,
    /// Parent group. The users of this group also get the parent's roles
    #[arg(long, value_name = "GROUP")]
    parent: Option<String>,
    /// Remove the parent
    #[arg(long, conflicts_with = "parent")]
    no_parent: bool,
    /// Fail if the group exists
    #[arg(long)]
    create: bool,
}

/// A user of a group.
#[derive(Args, Debug)]
pub struct UserArgs {
    /// Name of the group
    group: String,
    /// E-mail address or id of a user
    user: String,
}

pub async fn run(invocation: &Invocation, command: GroupCommand) -> Result {
    let client = invocation.client()?;
    let out = &invocation.out;

    match command {
        GroupCommand::List => {
            let table = ListTable::new("groups", "NAME", |group: &GroupBody| group.name.clone())
                .column("DISPLAY NAME", |group| group.display_name.clone())
                .column("PARENT", |group| group.parent.clone().unwrap_or_default());
            out.list(&whole(client.request(operations::list_groups())).pages().all().await?, &table)
        }
        GroupCommand::Set(SetArgs { name, display_name, parent, no_parent, create }) => {
            if parent.is_some() {
                scope::refuse_target(
                    invocation,
                    "the users get all roles of the parent, wherever they apply",
                )?;
            }

            let groups: Vec<GroupBody> =
                whole(client.request(operations::list_groups())).pages().all().await?;
            let present = groups.into_iter().find(|group| group.name == name);
            let (old_name, old_parent) = present.map(|group| (group.display_name, group.parent)).unzip();
            let kept = [("display_name", display_name.is_none()), ("parent", parent.is_none() && !no_parent)];
            let body = GroupPut {
                display_name: display_name.or(old_name).unwrap_or_else(|| name.clone()),
                parent: parent.or(old_parent.flatten()).filter(|_| !no_parent),
            };

            let put = creating(client.request(operations::put_group(&name, &body)), create);
            let group: GroupBody = keeping(put, kept).json().await?;
            out.value(&group, &name, || format!("The group {name} is stored."))
        }
        GroupCommand::Delete(NameArg { name }) => {
            client.request(operations::delete_group(&name)).send().await?;
            out.text(&format!("Deleted the group {name}."))
        }
        GroupCommand::Users(NameArg { name }) => {
            let table =
                ListTable::new("users in the group", "USER", |item: &GroupMemberBody| item.user.clone());
            out.list(
                &whole(client.request(operations::list_group_members(&name))).pages().all().await?,
                &table,
            )
        }
        GroupCommand::Add(UserArgs { group, user }) => {
            scope::refuse_target(invocation, "the user gets all roles of the group, wherever they apply")?;
            let id = super::user::id(invocation, &user).await?;
            client.request(operations::add_group_member(&group, &id)).send().await?;
            out.text(&format!("{user} is in the group {group}."))
        }
        GroupCommand::Remove(UserArgs { group, user }) => {
            let id = super::user::id(invocation, &user).await?;
            client.request(operations::remove_group_member(&group, &id)).send().await?;
            out.text(&format!("{user} is no longer in the group {group}."))
        }
    }
}
