//! `guardian env`.

use super::dependants::DeletionTarget;
use super::project_deletion::with_advice_for_one_user;
use super::protection::{self, ProtectArgs};
use super::whole;
use crate::change::ChangeArgs;
use crate::invocation::{Confirmation, Invocation};
use crate::output::{ListTable, ago};
use clap::{Args, Subcommand};
use guardian_client::CallPrecondition;
use guardian_client::api::{
    BaseField, Code, EnvironmentBody, EnvironmentChange, EnvironmentDetail, NewEnvironment, NoBody,
    operations,
};
use guardian_toolkit::failure::{Failure, Result};

/// `guardian env`.
#[derive(Debug, Subcommand)]
pub enum EnvironmentCommand {
    /// List the environments of the project
    #[command(after_help = "Example: guardian env list")]
    List,
    /// Show an environment
    #[command(after_help = "Example: guardian env get prod")]
    Get(super::NameArg),
    /// Create an environment
    ///
    /// One with the name of production, such as prod, prod-eu or live, is protected: a change that instances read rolls out
    /// in stages.
    #[command(after_help = "Example: guardian env create staging --base common")]
    Create(CreateArgs),
    /// Let every change to an environment's configs roll out in stages
    ///
    /// The policy is automatic, and demands no approval. A change goes to 5% of the instances and then to all, for a
    /// minute each, and has a guard of five minutes. If somebody has set a policy, the command only shows it.
    #[command(
        after_help = "Examples:\n  guardian env protect prod\n  guardian env protect prod-us --after prod-eu"
    )]
    Protect(ProtectArgs),
    /// Change the base of an environment
    #[command(after_help = "Example: guardian env update staging --base common")]
    Update(UpdateArgs),
    /// Delete an environment that has no configs
    #[command(after_help = "Example: guardian env delete prod")]
    Delete(DeleteArgs),
}

/// The name of an environment, and the options of a change.
#[derive(Args, Debug)]
pub struct EnvironmentArgs {
    /// Name: a-z, 0-9 and -
    name: String,
    #[command(flatten)]
    change: ChangeArgs,
}

/// An environment to create.
#[derive(Args, Debug)]
pub struct CreateArgs {
    /// Environment to inherit configs from
    #[arg(long, value_name = "NAME")]
    base: Option<String>,
    /// Make the environment only a base, whose documents may be incomplete
    #[arg(long = "abstract")]
    is_abstract: bool,
    /// Do not protect the environment, although it has the name of production
    #[arg(long)]
    unprotected: bool,
    #[command(flatten)]
    environment: EnvironmentArgs,
}

/// An environment to change.
#[derive(Args, Debug)]
#[command(group = clap::ArgGroup::new("changes").required(true).multiple(true))]
pub struct UpdateArgs {
    /// Environment to inherit configs from
    #[arg(long, value_name = "NAME", group = "changes")]
    base: Option<String>,
    /// Remove the base
    #[arg(long, conflicts_with = "base", group = "changes")]
    no_base: bool,
    /// Whether the environment is only a base, so that its documents may be incomplete
    #[arg(long = "abstract", value_name = "true|false", group = "changes")]
    is_abstract: Option<bool>,
    #[command(flatten)]
    environment: EnvironmentArgs,
}

/// An environment to delete.
#[derive(Args, Debug)]
pub struct DeleteArgs {
    /// Delete the environment even if it inherits configs
    #[arg(long)]
    inherited: bool,
    #[command(flatten)]
    environment: EnvironmentArgs,
}

pub async fn run(invocation: &Invocation, command: EnvironmentCommand) -> Result {
    let project = invocation.project()?;
    match command {
        EnvironmentCommand::List => {
            let call = whole(project.request(operations::list_environments()));
            let environments = call.untyped().pages::<EnvironmentDetail>().all().await?;
            let table = ListTable::new("environments", "NAME", |item: &EnvironmentDetail| {
                item.environment.name.clone()
            })
            .column("CREATED", |item| ago(&item.environment.created_at));

            let is_layered = environments.iter().any(|item| item.environment.base.is_some());
            let base = |item: &EnvironmentDetail| item.environment.base.clone().unwrap_or_default();
            let table = if is_layered { table.column("BASE", base) } else { table };
            let secrets =
                |item: &EnvironmentDetail| if item.secrets_withheld { "withheld" } else { "" }.to_owned();
            let withholds = environments.iter().any(|item| item.secrets_withheld);
            let table = if withholds { table.column("SECRETS", secrets) } else { table };
            invocation.out.list(&environments, &table)
        }
        EnvironmentCommand::Get(super::NameArg { name }) => {
            let call = project.environment(&name).request(operations::get_environment());
            invocation.out.details(&call.untyped().json::<EnvironmentDetail>().await?, &name)
        }
        EnvironmentCommand::Create(CreateArgs { base, is_abstract, unprotected, environment }) => {
            let EnvironmentArgs { name, change } = environment;
            let is_abstract = is_abstract.then_some(true);
            let unprotected = unprotected.then_some(true);
            let new =
                NewEnvironment { name: name.clone(), base, is_abstract, description: None, unprotected };

            let call = project.request(operations::create_environment(&new));
            let done =
                |_: &EnvironmentBody| Confirmation::new(&name, format!("Created the environment {name}."));
            invocation.change(call, &change, done).await?;
            protection::announce(invocation, &name).await
        }
        EnvironmentCommand::Protect(args) => protection::protect(invocation, args).await,
        EnvironmentCommand::Update(UpdateArgs { base, no_base, is_abstract, environment }) => {
            let EnvironmentArgs { name, change } = environment;
            let removed = if no_base { BaseField::Null } else { BaseField::Missing };
            let base = base.map_or(removed, BaseField::Named);
            let body = EnvironmentChange { base, is_abstract, description: None };
            let call = project.environment(&name).request(operations::update_environment(&body));

            let effect = if no_base { " It has no base, and so only its own configs." } else { "" };
            let done = |_: &EnvironmentBody| {
                Confirmation::new(&name, format!("Changed the environment {name}.{effect}"))
            };
            let changed = invocation.change(call.precondition(CallPrecondition::Exists), &change, done).await;
            changed.map_err(|failure| with_advice_for_one_user(explain_needed_base(failure, &name)))
        }
        EnvironmentCommand::Delete(DeleteArgs { inherited, environment }) => {
            let EnvironmentArgs { name, change } = environment;
            let call = project.environment(&name).request(operations::delete_environment());
            let call = call.query_if("inherited", inherited.then_some(true));
            let done = |_: &NoBody| Confirmation::new(&name, format!("Deleted the environment {name}."));
            let target = DeletionTarget { project: &project, environment: Some(&name) };
            let deleted = Box::pin(target.explained(&change, invocation.change(call, &change, done)));
            deleted.await.map_err(with_advice_for_one_user)
        }
    }
}

/// The server describes the state after the removal of a base, as if it were gone already.
fn explain_needed_base(failure: Failure, name: &str) -> Failure {
    if failure.code != Some(Code::BaseRequired) {
        return failure;
    }
    let key = failure.problem.as_ref().and_then(|problem| problem.key.as_deref()).unwrap_or("a layer");
    let text = format!("the base of {name} cannot be removed: {key} merges with or hides one of its configs");
    Failure::new(failure.status, text).advise(format!(
"store each such document whole with `guardian set KEY @FILE --replace --env {name}`, or remove its layer \
         with `guardian delete KEY --env {name}`"))
}
