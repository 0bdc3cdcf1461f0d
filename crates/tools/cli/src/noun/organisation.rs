//! `guardian org`.

use super::{NameArg, creating, keeping, scope, whole};
use crate::invocation::Invocation;
use crate::output::ListTable;
use clap::{Args, Subcommand};
use guardian_client::api::{List, OrganisationBody, OrganisationPut, OwnedProjectBody, operations};
use guardian_toolkit::failure::Result;

/// `guardian org`.
#[derive(Debug, Subcommand)]
pub enum OrganisationCommand {
    /// List the organisations
    #[command(after_help = "Example: guardian org list")]
    List,
    /// Create or change an organisation. Omitted settings are unchanged
    #[command(after_help = "Example: guardian org set acme --display-name 'Acme Ltd' --second-factor")]
    Set(SetArgs),
    /// Delete an organisation
    #[command(after_help = "Example: guardian org delete acme")]
    Delete(NameArg),
    /// List the projects of an organisation
    #[command(after_help = "Example: guardian org projects acme")]
    Projects(NameArg),
    /// Add a project to an organisation. Roles in the organisation then also apply to the project
    #[command(after_help = "Example: guardian org add-project acme shop")]
    AddProject(ProjectArgs),
    /// Remove a project from an organisation
    #[command(after_help = "Example: guardian org remove-project acme shop")]
    RemoveProject(ProjectArgs),
}

/// `guardian org set`.
#[derive(Args, Debug)]
pub struct SetArgs {
    /// Name: a-z, 0-9 and -
    name: String,
    /// Display name. Default for a new organisation: the name
    #[arg(long, value_name = "TEXT")]
    display_name: Option<String>,
    /// Require a second factor for users with a role in the organisation. `--second-factor=false` turns this off
    #[arg(long, value_name = "true|false", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    second_factor: Option<bool>,
    /// Fail if the organisation exists
    #[arg(long)]
    create: bool,
}

/// A project of an organisation.
#[derive(Args, Debug)]
pub struct ProjectArgs {
    /// Name of the organisation
    organisation: String,
    /// Name of the project
    #[arg(id = "owned", value_name = "PROJECT")]
    project: String,
}

pub async fn run(invocation: &Invocation, command: OrganisationCommand) -> Result {
    let client = invocation.client()?;
    let out = &invocation.out;

    match command {
        OrganisationCommand::List => {
            let table = ListTable::new("organisations", "NAME", |item: &OrganisationBody| item.name.clone())
                .column("DISPLAY NAME", |item| item.display_name.clone())
                .column("SECOND FACTOR", |item| {
                    if item.second_factor_required { "required" } else { "" }.to_owned()
                });
            out.list(&whole(client.request(operations::list_organisations())).pages().all().await?, &table)
        }
        OrganisationCommand::Set(SetArgs { name, display_name, second_factor, create }) => {
            let present: Vec<OrganisationBody> =
                whole(client.request(operations::list_organisations())).pages().all().await?;
            let present = present.into_iter().find(|organisation| organisation.name == name);
            let is_required = present.as_ref().is_some_and(|present| present.second_factor_required);
            let old_name = present.map(|present| present.display_name);

            let kept = [
                ("display_name", display_name.is_none()),
                ("second_factor_required", second_factor.is_none()),
            ];
            let body = OrganisationPut {
                display_name: display_name.or(old_name).unwrap_or_else(|| name.clone()),
                second_factor_required: second_factor.unwrap_or(is_required),
            };

            let put = creating(client.request(operations::put_organisation(&name, &body)), create);
            let organisation: OrganisationBody = keeping(put, kept).json().await?;
            out.value(&organisation, &name, || format!("The organisation {name} is stored."))
        }
        OrganisationCommand::Delete(NameArg { name }) => {
            client.request(operations::delete_organisation(&name)).send().await?;
            out.text(&format!("Deleted the organisation {name}."))
        }
        OrganisationCommand::Projects(NameArg { name }) => {
            let projects: List<OwnedProjectBody> =
                client.request(operations::list_organisation_projects(&name)).json().await?;
            let table = ListTable::new("projects", "PROJECT", |item: &OwnedProjectBody| item.project.clone());
            out.list(&projects.items, &table)
        }
        OrganisationCommand::AddProject(ProjectArgs { organisation, project }) => {
            let reach = "the roles in the organisation apply to the whole project that you add";
            scope::refuse_project(invocation, Some(&project), reach)?;
            scope::refuse_environment(invocation, reach)?;
            client.request(operations::add_organisation_project(&organisation, &project)).send().await?;
            out.text(&format!("{project} belongs to {organisation}."))
        }
        OrganisationCommand::RemoveProject(ProjectArgs { organisation, project }) => {
            client.request(operations::remove_organisation_project(&organisation, &project)).send().await?;
            out.text(&format!("{project} no longer belongs to {organisation}."))
        }
    }
}
