//! `guardian schema`.

use super::whole;
use crate::batches::BatchArgs;
use crate::built_in;
use crate::bundle;
use crate::change::{ChangeArgs, WithRollout};
use crate::complete;
use crate::config::binding;
use crate::inference::{self, InferArgs};
use crate::invocation::{Confirmation, Invocation};
use crate::output::{Format, ListTable, ago, counted, inert};
use crate::readers::ChangedConfigs;
use crate::schema_warnings;
use clap::{Args, Subcommand, ValueEnum};
use guardian_client::ProjectClient;
use guardian_client::api::{
    Authored, BindingField, BindingsBody, BoundConfigBody, Code, Document, DocumentFailureBody, DryRunBody,
    ImpactAnswer, NewSchema, NoBody, SchemaAnswer, SchemaChange, SchemaItem, SchemaModeBody,
    SchemaVersionBody, operations,
};
use guardian_toolkit::document::{self, Syntax};
use guardian_toolkit::failure::{Failure, Result, failing};

/// `guardian schema`.
#[derive(Debug, Subcommand)]
pub enum SchemaCommand {
    /// List the schemas of the project
    #[command(after_help = "Example: guardian schema list")]
    List,
    /// Print a schema
    #[command(after_help = "Example: guardian schema get limits@3")]
    Get(SchemaGetArgs),
    /// Create a schema, or a new version of it
    ///
    /// Documents that are bound to the schema without a pinned version are checked against the new version. If one of
    /// them fails, the version is refused, unless --mode is ratchet.
    #[command(after_help = "Example: guardian schema set limits @limits.schema.json")]
    Set(SetArgs),
    /// Print a schema that existing configs or files satisfy
    ///
    /// The schema has the types and the names of members, and no values. A member is required if every document has it.
    #[command(
        after_help = "Examples:\n  guardian schema infer checkout.limits --all-envs > limits.schema.json\n  guardian schema infer @staging.yaml @prod.yaml | guardian schema set limits -"
    )]
    Infer(InferArgs),
    /// List the versions of a schema
    #[command(after_help = "Example: guardian schema versions limits")]
    Versions(SchemaNameArg),
    /// Bind configs to a schema
    #[command(after_help = "Example: guardian schema bind limits --prefix checkout.")]
    Bind(BindArgs),
    /// Unbind configs from their schemas
    #[command(after_help = "Example: guardian schema unbind --key checkout.limits")]
    Unbind(UnbindArgs),
    /// List the configs that are bound to a schema
    #[command(after_help = "Example: guardian schema configs limits")]
    Configs(SchemaNameArg),
    /// List the documents that fail the newest version of a schema
    #[command(after_help = "Example: guardian schema failures limits")]
    Failures(SchemaNameArg),
    /// Delete a schema that no config uses
    #[command(after_help = "Example: guardian schema delete limits")]
    Delete(DeleteArgs),
}

/// The name of a schema.
#[derive(Args, Debug)]
pub struct SchemaNameArg {
    /// Name of the schema, or NAME@N for version N
    #[arg(value_name = "NAME[@N]", value_parser = binding, add = complete::usable_schemas())]
    schema: BindingField,
}

impl SchemaNameArg {
    fn parts(&self) -> (&str, Option<u64>) {
        match &self.schema {
            BindingField::Named(binding) => (&binding.name, binding.version),
            _ => ("", None),
        }
    }
}

/// `guardian schema get`.
#[derive(Args, Debug)]
pub struct SchemaGetArgs {
    #[command(flatten)]
    schema: SchemaNameArg,
    /// Include the schemas that it refers to, for a code generator or another validator
    #[arg(long)]
    bundle: bool,
}

/// `guardian schema set`.
#[derive(Args, Debug)]
pub struct SetArgs {
    /// Name of the schema
    #[arg(add = complete::schemas())]
    name: String,
    /// JSON Schema: JSON, @FILE, or - for standard input
    schema: String,
    /// Syntax of the schema: json, yaml or toml
    #[arg(long)]
    syntax: Option<Syntax>,
    /// How to handle documents that fail this and later versions
    #[arg(long, value_enum)]
    mode: Option<Mode>,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Mode {
    /// The version is refused
    Strict,
    /// Failing documents are kept until they are next written
    Ratchet,
}

/// `guardian schema delete`.
#[derive(Args, Debug)]
pub struct DeleteArgs {
    /// Name of the schema
    #[arg(add = complete::schemas())]
    name: String,
    #[command(flatten)]
    change: ChangeArgs,
}

/// `guardian schema bind`.
#[derive(Args, Debug)]
pub struct BindArgs {
    #[command(flatten)]
    schema: SchemaNameArg,
    #[command(flatten)]
    configs: UnbindArgs,
}

/// The configs whose binding changes.
#[derive(Args, Debug)]
pub struct UnbindArgs {
    /// Config key. May be repeated
    #[arg(short, long = "key", value_name = "KEY", required_unless_present = "prefixes", add = complete::keys())]
    keys: Vec<String>,
    /// Key prefix of several configs. May be repeated
    #[arg(long = "prefix", value_name = "PREFIX")]
    prefixes: Vec<String>,
    #[command(flatten)]
    batches: BatchArgs,
    #[command(flatten)]
    change: WithRollout<ChangeArgs>,
}

pub async fn run(invocation: &Invocation, command: SchemaCommand) -> Result {
    let project = || invocation.project();
    match command {
        SchemaCommand::Infer(args) => inference::run(invocation, args).await,
        SchemaCommand::List => {
            let schemas =
                whole(project()?.request(operations::list_schemas()).untyped()).pages().all().await?;
            invocation.out.list(&schemas, &versions("schemas", "NAME", |schema| schema.item.name.clone()))
        }
        SchemaCommand::Versions(schema) => {
            let call =
                whole(project()?.request(operations::list_schema_versions(schema.parts().0)).untyped());
            let table = versions("versions", "VERSION", |schema| schema.item.version.to_string());
            invocation.out.list(&call.pages().all().await?, &table)
        }
        SchemaCommand::Get(args) => get(invocation, &project()?, &args).await,
        SchemaCommand::Set(args) => set(invocation, &project()?, args).await,
        SchemaCommand::Bind(BindArgs { schema, configs }) => bind(invocation, schema.schema, configs).await,
        SchemaCommand::Unbind(configs) => bind(invocation, BindingField::Null, configs).await,
        SchemaCommand::Configs(schema) => {
            let call = whole(project()?.request(operations::list_bound_configs(schema.parts().0)));
            let table = ListTable::new("configs", "CONFIG", |item: &BoundConfigBody| {
                format!("{}/{}", item.environment, item.key)
            })
            .column("VERSION", |item| item.version.to_string())
            .column("SCHEMA VERSION", |item| {
                item.pinned_version.map_or("newest".to_owned(), |version| version.to_string())
            });
            invocation.out.list(&call.pages().all().await?, &table)
        }
        SchemaCommand::Failures(schema) => {
            let call =
                whole(project()?.request(operations::list_schema_failures(schema.parts().0)).untyped());
            let table = ListTable::new("failing documents", "CONFIG", |item: &DocumentFailureBody| {
                format!("{}/{}", item.environment, item.key)
            })
            .column("VIOLATIONS", failing);
            invocation.out.list(&call.pages().all().await?, &table)
        }
        SchemaCommand::Delete(DeleteArgs { name, change }) => {
            built_in::require_other(&project()?, &name).await?;
            let call = project()?.request(operations::delete_schema(&name)).header("If-Match", "*");
            let done = |_: &NoBody| Confirmation::new(&name, format!("Deleted the schema {name}."));
            invocation.change(call, &change, done).await
        }
    }
}

fn versions(
    what: &'static str,
    heading: &'static str,
    name: fn(&Authored<SchemaItem>) -> String,
) -> ListTable<Authored<SchemaItem>> {
    ListTable::new(what, heading, name)
        .column("VERSION", |schema| schema.item.version.to_string())
        .column("CONFIGS", |schema| schema.item.bound_documents.to_string())
        .column("CREATED", |schema| ago(&schema.item.created_at))
        .column("BY", |Authored { item, created_by_name, .. }| {
            inert(item.created_by_email.as_ref().or(created_by_name.as_ref()).unwrap_or(&item.created_by))
        })
}

async fn get(invocation: &Invocation, project: &ProjectClient, args: &SchemaGetArgs) -> Result {
    let (name, version) = args.schema.parts();
    let call = match version {
        Some(version) => project.request(operations::get_schema_version(name, version)),
        None => project.request(operations::get_schema(name)),
    };
    let schema: SchemaVersionBody = call.json().await?;
    if args.bundle {
        return invocation.out.document(&bundle::of(project, schema).await?);
    }
    match invocation.out.format() {
        Some(Format::Json | Format::Yaml) => invocation.out.details(&schema, name),
        _ => invocation.out.document(&schema.schema),
    }
}

/// Creates the schema, or adds a version if the schema exists.
async fn set(invocation: &Invocation, project: &ProjectClient, args: SetArgs) -> Result {
    let schema: Document = document::argument_in(&args.schema, args.syntax)?;
    let mode = args.mode.map(|mode| match mode {
        Mode::Strict => SchemaModeBody::Strict,
        Mode::Ratchet => SchemaModeBody::Ratchet,
    });

    let name = args.name;
    built_in::require_other(project, &name).await?;
    let call = match project.request(operations::get_schema(&name)).json::<SchemaVersionBody>().await {
        Ok(newest) => {
            let call = project.request(operations::update_schema(&name, &SchemaChange { schema, mode }));
            call.header("If-Match", format_args!("\"{}\"", newest.item.version)).untyped()
        }
        Err(error) if error.code() == Some(Code::SchemaNotFound) => project
            .request(operations::create_schema(&NewSchema { name: name.clone(), schema, mode }))
            .untyped(),
        Err(error) => return Err(error.into()),
    };

    let ChangeArgs { message, dry_run, review, .. } = args.change;
    let call = call.query_if("message", message).query_if("dry_run", dry_run.then_some(true));
    let Some(answer) = invocation.submit(call, &review, Failure::from).await? else { return Ok(()) };
    schema_warnings::print(&format_args!("schema {name}"), &answer.json()?);

    let out = &invocation.out;
    if !dry_run {
        let schema: SchemaAnswer<SchemaVersionBody> = answer.json()?;
        return out.value(&schema, &name, || {
            format!("The schema {name} has version {}.", schema.body.item.version)
        });
    }

    let plan: SchemaAnswer<DryRunBody> = answer.json()?;
    let impact = answer.impact()?;
    if out.is_text() {
        return out.dry_run(&plan.body, impact.as_ref());
    }
    out.value(&ImpactAnswer { body: plan, impact }, "", String::new)
}

async fn bind(invocation: &Invocation, schema: BindingField, configs: UnbindArgs) -> Result {
    let UnbindArgs { keys, prefixes, batches, change } = configs;
    let body = BindingsBody { keys, prefixes, schema, message: change.message.clone() };
    let call = invocation.environment()?.request(operations::bind_configs(&body));
    // Check all batches before the first is committed.
    if change.dry_run || batches.batches {
        let plan = batches.plan(&call, &change.review).await?;
        if change.dry_run {
            return plan.print(invocation);
        }
    }
    let Some(answer) = batches.commit(invocation, &call, &change.review, None).await? else { return Ok(()) };
    let changed = answer.results.iter().filter(|result| result.unchanged != Some(true)).count();
    let text = || format!("Changed the binding of {}.", counted(&changed, "config"));
    let printed = invocation.out.value(&answer, "", text);
    invocation.await_readers(&change.review, &ChangedConfigs::of_transaction(&answer), printed).await
}
