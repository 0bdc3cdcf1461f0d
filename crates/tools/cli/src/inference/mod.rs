//! `guardian schema infer`: prints a JSON Schema that existing documents satisfy.

mod shape;

use crate::complete;
use crate::invocation::Invocation;
use crate::output::{Format, counted, inert, note, pretty};
use crate::secret::sealed_content;
use clap::Args;
use futures_util::StreamExt as _;
use guardian_client::api::{Code, ConfigItem, EnvironmentBody, operations};
use guardian_client::{EnvironmentClient, PAGE_SIZE_MAX};
use guardian_toolkit::document;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use shape::DocumentShape;

/// `guardian schema infer`.
#[derive(Args, Debug)]
pub struct InferArgs {
    /// Key of a config, @FILE, or - for standard input
    #[arg(value_name = "KEY|@FILE", required_unless_present_any = ["keys", "prefixes"], add = complete::keys())]
    sources: Vec<String>,
    /// Config key. May be repeated
    #[arg(short, long = "key", value_name = "KEY", add = complete::keys())]
    keys: Vec<String>,
    /// Key prefix of several configs. May be repeated
    #[arg(long = "prefix", value_name = "PREFIX")]
    prefixes: Vec<String>,
    /// Read the configs of this environment, instead of the selected one. May be repeated
    #[arg(long = "from", value_name = "ENVIRONMENT", add = complete::environments())]
    environments: Vec<String>,
    /// Read the configs of all environments that are not abstract
    #[arg(long, conflicts_with = "environments")]
    all_envs: bool,
    /// Forbid the members that no document has
    #[arg(long)]
    closed: bool,
}

/// Runs the command. With files alone, it needs no server.
pub async fn run(invocation: &Invocation, args: InferArgs) -> Result {
    let mut shape = DocumentShape::default();
    let (files, keys): (Vec<&String>, Vec<&String>) =
        args.sources.iter().partition(|source| *source == "-" || source.starts_with('@'));
    for file in files {
        shape.add(&document::argument(file)?).map_err(|failure| failure.during(file))?;
    }

    let mut count = args.sources.len() - keys.len();
    let keys = keys.into_iter().chain(&args.keys);
    let mut read = String::new();
    if count < args.sources.len() + args.keys.len() + args.prefixes.len() {
        let client = invocation.client()?;
        let project = invocation.target.project_name()?;
        let names = environments(invocation, &args).await?;
        let environments: Vec<_> = names.iter().map(|name| client.environment(project, name)).collect();
        let missing = |what: String| Failure::new(exit::NOT_FOUND, format!("{what} in {}", names.join(", ")));

        for key in keys {
            let found = add_key(&mut shape, &environments, key).await?;
            let advice = "see what exists with `guardian list`; a file is @FILE";
            count += found.ok_or_else(|| missing(format!("there is no config {key}")).advise(advice))?;
        }
        for prefix in &args.prefixes {
            let found = add_prefix(&mut shape, &environments, prefix).await?;
            count += found.ok_or_else(|| missing(format!("no key begins with `{prefix}`")))?;
        }
        read = format!(", with the configs of {}", names.join(", "));
    }

    let (schema, omissions) = shape.schema(args.closed)?;
    note(&format!("Inferred from {}{read}.", counted(&count, "document")));
    for omission in omissions {
        note(&inert(&format!("warning: {omission}")));
    }

    match invocation.out.format() {
        None | Some(Format::Table) => {
            invocation.out.data(&pretty(schema.as_str(), console::colors_enabled()))
        }
        _ => invocation.out.document(&schema),
    }
}

/// The names of the environments to read.
async fn environments(invocation: &Invocation, args: &InferArgs) -> Result<Vec<String>> {
    if !args.all_envs && args.environments.is_empty() {
        return Ok(vec![invocation.target.environment_name().to_owned()]);
    }
    invocation.target.refuse_environment(if args.all_envs { "--all-envs" } else { "--from" })?;
    if !args.all_envs {
        return Ok(args.environments.clone());
    }
    let call =
        invocation.project()?.request(operations::list_environments()).query("page_size", PAGE_SIZE_MAX);
    let mut names = Vec::new();
    for environment in call.pages::<EnvironmentBody>().all().await? {
        if environment.is_abstract == Some(true) {
            note(&format!(
                "Skipped {}: it is abstract, so its documents may be incomplete.",
                environment.name
            ));
        } else {
            names.push(environment.name);
        }
    }
    Ok(names)
}

/// Adds the documents of a key. Returns their number; `None` if no environment has one.
async fn add_key(
    shape: &mut DocumentShape,
    environments: &[EnvironmentClient],
    key: &str,
) -> Result<Option<usize>> {
    let mut count = 0;
    for environment in environments {
        match sealed_content(environment.request(operations::get_config_content(key))).await {
            Ok(document) => shape.add(&document)?,
            Err(error) if error.code() == Some(Code::ConfigNotFound) => continue,
            Err(error) => {
                return Err(Failure::from(error).during(format_args!("{}/{key}", environment.name())));
            }
        }
        count += 1;
    }
    Ok((count > 0).then_some(count))
}

/// As [`add_key`], for all keys with a prefix. Holds one page of documents at a time.
async fn add_prefix(
    shape: &mut DocumentShape,
    environments: &[EnvironmentClient],
    prefix: &str,
) -> Result<Option<usize>> {
    let mut count = 0;
    for environment in environments {
        let call = environment.request(operations::list_configs()).query("page_size", PAGE_SIZE_MAX);
        let mut configs = call.query("prefix", prefix).query("include", "content").pages::<ConfigItem>();
        while let Some(config) = configs.next().await {
            let config = config.map_err(|error| Failure::from(error).during(environment.name()))?;
            let missing =
                || Failure::new(exit::FAILED, format!("the list has no document of {}", config.meta.key));
            shape.add(config.content.as_ref().ok_or_else(missing)?)?;
            count += 1;
        }
    }
    Ok((count > 0).then_some(count))
}
