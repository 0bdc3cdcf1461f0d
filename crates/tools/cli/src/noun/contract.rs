//! `guardian contract`: what the consumers of a config can read.

use crate::change::DirectChangeArgs;
use crate::complete;
use crate::invocation::{Confirmation, Invocation};
use crate::output::{Format, ListTable, ago, inert, note};
use crate::schema_warnings;
use clap::{Args, Subcommand};
use guardian_client::api::{Code, ContractBody, ContractPut, NoBody, operations};
use guardian_toolkit::document::{self, Syntax};
use guardian_toolkit::failure::{Failure, Result};

/// `guardian contract`.
#[derive(Debug, Subcommand)]
pub enum ContractVerb {
    /// List the contracts of the environment, or of one config
    #[command(after_help = "Example: guardian contract list checkout.limits")]
    List {
        /// Key of the config
        #[arg(add = complete::keys())]
        key: Option<String>,
    },
    /// Print the schema of a contract
    #[command(
        visible_alias = "show",
        after_help = "Example: guardian contract get checkout.limits proxy-2.4"
    )]
    Get(ContractArg),
    /// Say which documents a consumer can read. Changes that it cannot read are then refused
    #[command(after_help = "Example: guardian contract set checkout.limits proxy-2.4 @limits.schema.json")]
    Set(SetArgs),
    /// Delete a contract
    #[command(after_help = "Example: guardian contract delete checkout.limits proxy-2.4")]
    Delete(DeleteArgs),
}

/// The name of a contract.
#[derive(Args, Debug)]
pub struct ContractArg {
    /// Key of the config
    #[arg(add = complete::keys())]
    key: String,
    /// Name of the consumer, usually with its release
    consumer: String,
}

/// `guardian contract set`.
#[derive(Args, Debug)]
pub struct SetArgs {
    #[command(flatten)]
    contract: ContractArg,
    /// JSON Schema: JSON, @FILE, or - for standard input
    schema: String,
    /// Syntax of the schema: json, yaml or toml
    #[arg(long)]
    syntax: Option<Syntax>,
    /// Keep the contract until it is deleted, and let it hold in inheriting environments too. This is the default
    #[arg(long)]
    permanent: bool,
    /// Retire the contract after 24 hours without a live instance. It holds only in this environment
    #[arg(long, conflicts_with = "permanent")]
    while_used: bool,
    #[command(flatten)]
    change: DirectChangeArgs,
}

/// `guardian contract delete`.
#[derive(Args, Debug)]
pub struct DeleteArgs {
    #[command(flatten)]
    contract: ContractArg,
    #[command(flatten)]
    change: DirectChangeArgs,
}

pub async fn run(invocation: &Invocation, command: ContractVerb) -> Result {
    let out = &invocation.out;
    match command {
        ContractVerb::List { key } => {
            let call = invocation.environment()?.request(operations::list_contracts()).query_if("key", key);
            let contracts: Vec<ContractBody> = call.pages().all().await?;

            let own = invocation.target.environment_name();
            let inherits = contracts.iter().any(|contract| contract.environment != own);
            let table =
                ListTable::new("contracts", "CONSUMER", |contract: &ContractBody| inert(&contract.consumer))
                    .column("KEY", |contract| inert(&contract.key))
                    .column("STATE", |contract| {
                        if contract.suspended { "suspended" } else { "in force" }.to_owned()
                    })
                    .column("KEPT", |contract| {
                        if contract.permanent { "always" } else { "while in use" }.to_owned()
                    })
                    .column("CHANGED", |contract| ago(&contract.updated_at));
            let set_in = |contract: &ContractBody| contract.environment.clone();
            let table = if inherits { table.column("SET IN", set_in) } else { table };
            out.list(&contracts, &table)
        }
        ContractVerb::Get(name) => {
            let contract: ContractBody = invocation
                .environment()?
                .request(operations::get_contract(&name.key, &name.consumer))
                .json()
                .await?;
            match (out.format(), &contract.schema) {
                (None | Some(Format::Table | Format::Raw), Some(schema)) => {
                    if contract.suspended {
                        note("warning: the contract is suspended until a document satisfies it");
                    }
                    out.document(schema)
                }
                _ => out.details(&contract, &name.consumer),
            }
        }
        ContractVerb::Set(args) => set(invocation, args).await,
        ContractVerb::Delete(DeleteArgs { contract, change }) => {
            let ContractArg { key, consumer } = &contract;
            let done = |_: &NoBody| {
                Confirmation::new(consumer, format!("Deleted the contract of {consumer} for {key}."))
            };
            let call = invocation.environment()?.request(operations::delete_contract(key, consumer));
            invocation.change(call, &change.into(), done).await
        }
    }
}

async fn set(invocation: &Invocation, args: SetArgs) -> Result {
    let SetArgs { contract, schema, syntax, permanent, while_used, change } = args;
    let ContractArg { key, consumer } = &contract;
    let mut body = ContractPut::new(document::argument_in(&schema, syntax)?);
    body.permanent = Some(permanent || !while_used);
    let call = invocation.environment()?.request(operations::put_contract(key, consumer, &body));
    let call = call.query_if("message", change.message);
    let answer = call.query_if("dry_run", change.dry_run.then_some(true)).send().await;
    let answer = answer.map_err(Failure::from).map_err(|failure| match failure.code {
        Some(Code::ContractViolated) => failure.advise(
            "the consumer cannot read the present document or its candidate; change that first, or correct the schema",
        ),
        _ => failure,
    })?;
    schema_warnings::print(&format_args!("contract of {consumer}"), &answer.json()?);
    let environment = invocation.environment()?;
    if environment.config(key).await.is_err_and(|error| error.code() == Some(Code::ConfigNotFound)) {
        note(&format!("warning: {} has no config {key} yet", environment.name()));
    }
    if change.dry_run {
        return invocation.out.dry_run(&answer.json()?, answer.impact()?.as_ref());
    }
    let text = || format!("Changes to {key} must satisfy the contract of {consumer}.");
    invocation.out.value(&answer.json::<ContractBody>()?, consumer, text)
}
