//! `guardian role`.

use super::{NameArg, creating, keeping, scope};
use crate::complete;
use crate::invocation::Invocation;
use crate::output::ListTable;
use clap::{Args, Subcommand};
use guardian_client::api::{AccessRoleBody, AccessRolePut, Code, List, operations};
use guardian_toolkit::failure::Result;

/// `guardian role`.
#[derive(Debug, Subcommand)]
pub enum RoleCommand {
    /// List the roles
    #[command(after_help = "Example: guardian role list")]
    List,
    /// Show a role with its permissions
    #[command(after_help = "Example: guardian role get editor")]
    Get(NameArg),
    /// Create or change a role
    #[command(
        after_help = "Example: guardian role set deployer --permission config:document:read --permission config:document:write --permission change:request:propose"
    )]
    Set(SetArgs),
    /// Delete a role
    #[command(after_help = "Example: guardian role delete deployer")]
    Delete(NameArg),
}

/// `guardian role set`.
#[derive(Args, Debug)]
pub struct SetArgs {
    /// Name: a-z, 0-9 and -
    name: String,
    /// Description. Unchanged if omitted
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// Permission. May be repeated. Replaces the current permissions of the role
    #[arg(long = "permission", required = true, value_name = "PERMISSION", add = complete::permissions())]
    permissions: Vec<String>,
    /// Fail if the role exists
    #[arg(long)]
    create: bool,
}

pub async fn run(invocation: &Invocation, command: RoleCommand) -> Result {
    let client = invocation.client()?;
    match command {
        RoleCommand::List => {
            let roles: List<AccessRoleBody> = client.request(operations::list_roles()).json().await?;
            let table = ListTable::new("roles", "NAME", |role: &AccessRoleBody| role.name.clone())
                .column("BUILT IN", |role| if role.built_in { "yes" } else { "" }.to_owned())
                .column("DESCRIPTION", |role| role.description.clone());
            invocation.out.list(&roles.items, &table)
        }
        RoleCommand::Get(NameArg { name }) => {
            let role: AccessRoleBody = client.request(operations::get_role(&name)).json().await?;
            invocation.out.details(&role, &name)
        }
        RoleCommand::Set(SetArgs { name, description, permissions, create }) => {
            scope::refuse_target(invocation, "the role has these permissions wherever it is granted")?;

            let kept = [("description", description.is_none())];
            let description = match description {
                Some(description) => description,
                None => match client.request(operations::get_role(&name)).json::<AccessRoleBody>().await {
                    Err(error) if error.code() == Some(Code::RoleNotFound) => String::new(),
                    present => present?.description,
                },
            };

            let body = AccessRolePut { description, permissions };
            let call = keeping(client.request(operations::put_role(&name, &body)), kept);
            let role: AccessRoleBody = creating(call, create).json().await?;
            invocation.out.value(&role, &name, || {
                format!("The role {name} has {} permissions.", role.permissions.len())
            })
        }
        RoleCommand::Delete(NameArg { name }) => {
            client.request(operations::delete_role(&name)).send().await?;
            invocation.out.text(&format!("Deleted the role {name}."))
        }
    }
}
