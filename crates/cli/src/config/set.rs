//! `guardian set`: creates or changes a config.

use super::pointer::PartPointer;
use super::set_part::PartChange;
use super::{binding, suggest, written};
use crate::change::{ChangeArgs, WithRollout};
use crate::complete;
use crate::document::{self, Syntax};
use crate::failure::Result;
use crate::invocation::Invocation;
use clap::Args;
use guardian_client::api::{BindingField, ConfigPut, LayerModeBody};
use guardian_client::{CallPrecondition, Method};

/// `guardian set`.
#[derive(Args, Debug)]
pub struct SetArgs {
    /// Key of the config
    #[arg(add = complete::keys())]
    key: String,
    /// The document: JSON, @FILE in the syntax of its extension, or - for standard input
    #[arg(allow_hyphen_values = true)]
    value: String,
    /// Treat the value as a string, not as JSON
    #[arg(long)]
    string: bool,
    /// Syntax of the value: json, yaml, toml, properties or env
    #[arg(long, conflicts_with = "string")]
    syntax: Option<Syntax>,
    /// Change only the members that are in the value, and keep all others
    #[arg(long, conflicts_with_all = ["create", "schema", "no_schema"])]
    merge: bool,
    /// Change only the value at this JSON Pointer, such as /db/pool. /hosts/- appends to a list
    #[arg(long, value_name = "POINTER", value_parser = PartPointer::parse, conflicts_with_all = ["merge", "replace", "schema", "no_schema"])]
    pointer: Option<PartPointer>,
    /// Replace the inherited document as a whole
    #[arg(long, conflicts_with = "merge")]
    replace: bool,
    #[command(flatten)]
    schema: SchemaArgs,
    #[command(flatten)]
    expected: ExpectedArgs,
    #[command(flatten)]
    change: WithRollout<ChangeArgs>,
}

/// The binding of the config. Without these options, the binding is unchanged.
#[derive(Args, Debug)]
struct SchemaArgs {
    /// Schema that the document must satisfy, such as limits, or limits@3 to pin version 3
    #[arg(long, value_name = "NAME[@N]", value_parser = binding, add = complete::usable_schemas())]
    schema: Option<BindingField>,
    /// Remove the binding to a schema
    #[arg(long, conflicts_with = "schema")]
    no_schema: bool,
}

/// The precondition. Without these options, an existing config is overwritten.
#[derive(Args, Debug)]
struct ExpectedArgs {
    /// Fail unless the config has this version
    #[arg(long, value_name = "N", conflicts_with = "create")]
    if_version: Option<u64>,
    /// Fail if the config exists
    #[arg(long)]
    create: bool,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: SetArgs) -> Result {
    let environment = invocation.environment()?;
    let content = if args.string {
        document::text_argument(&args.value)?
    } else {
        document::argument_in(&args.value, args.syntax)?
    };
    if let Some(pointer) = &args.pointer {
        let ExpectedArgs { if_version, create } = args.expected;
        let part = PartChange {
            environment: &environment,
            key: &args.key,
            pointer,
            value: &content,
            create,
            if_version,
        };
        return suggest(&environment, &args.key, part.run(invocation, &args.change).await).await;
    }
    let precondition = match args.expected.if_version {
        Some(version) => CallPrecondition::Version(version),
        None if args.expected.create => CallPrecondition::Absent,
        None if args.merge => CallPrecondition::Exists,
        None => CallPrecondition::Any,
    };
    let path = ["configs", &args.key];
    let call = if args.merge {
        let call = environment.call(Method::PATCH, &path);
        call.bytes("application/merge-patch+json", content.as_str().into())
    } else {
        let removed = if args.schema.no_schema { BindingField::Null } else { BindingField::Missing };
        let schema = args.schema.schema.unwrap_or(removed);
        environment.call(Method::PUT, &path).body(&ConfigPut {
            content,
            mode: args.replace.then_some(LayerModeBody::Replace),
            schema,
            inherit_schema: false,
            message: None,
        })
    };
    let changed =
        invocation.change_config(&args.key, call.precondition(precondition), &args.change, written).await;
    suggest(&environment, &args.key, changed).await
}
