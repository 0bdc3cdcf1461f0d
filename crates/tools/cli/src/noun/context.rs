//! `guardian context`: the named contexts.

use crate::output::{ListTable, Output, note};
use clap::{Args, Subcommand};
use guardian_toolkit::context::{Context, ContextFile, ExplicitTarget, Options};
use guardian_toolkit::failure::{Failure, Result};
use serde::Serialize;
use std::fs;
use std::path::{Path, PathBuf};

/// `guardian context`.
#[derive(Args, Debug)]
pub struct ContextArgs {
    #[command(subcommand)]
    command: ContextCommand,
}

#[derive(Debug, Subcommand)]
enum ContextCommand {
    /// List the contexts
    #[command(after_help = "Example: guardian context list")]
    List,
    /// Make a context the current one
    #[command(after_help = "Example: guardian context use prod")]
    Use {
        /// Name of the context
        name: String,
    },
    /// Create or change a context
    ///
    /// Omitted values are unchanged. The first context becomes the current one. The common options `--server`,
    /// `--project` and `--env` are stored in the context.
    #[command(
        after_help = "Example: guardian context set prod --server https://guardian.example.org --project shop"
    )]
    Set(SetArgs),
    /// Delete a context and its session
    #[command(after_help = "Example: guardian context delete old")]
    Delete {
        /// Name of the context
        name: String,
    },
}

#[derive(Args, Debug)]
struct SetArgs {
    /// Name of the context
    name: String,
    /// File with an API key
    #[arg(long, value_name = "FILE")]
    api_key_file: Option<PathBuf>,
    /// File with the certificate authorities to trust instead of those of the system (PEM)
    #[arg(long, value_name = "FILE")]
    ca_file: Option<PathBuf>,
    /// File with a client certificate and its key (PEM)
    #[arg(long, value_name = "FILE")]
    client_certificate_file: Option<PathBuf>,
}

/// A context in the list.
#[derive(Serialize)]
struct ContextRow {
    name: String,
    current: bool,
    #[serde(flatten)]
    context: Context,
}

/// Runs the command.
pub fn run(args: ContextArgs, options: &Options, out: &Output) -> Result {
    if matches!(args.command, ContextCommand::List) {
        return list(&ContextFile::read()?, out);
    }
    let mut file = ContextFile::read_for_change()?;
    match args.command {
        // Handled above, because it changes nothing.
        ContextCommand::List => Ok(()),
        ContextCommand::Use { name } => {
            file.get(&name)?;
            file.content.current = Some(name.clone());
            file.write()?;
            out.text(&format!("Using the context {name}."))
        }
        ContextCommand::Set(args) => set(file, args, &options.explicit, out),
        ContextCommand::Delete { name } => {
            file.get(&name)?;
            file.content.contexts.remove(&name);
            file.content.current.take_if(|current| *current == name);
            file.write()?;
            // The error is ignored: the context may have no session file.
            let _ = fs::remove_file(file.session(&name));
            out.text(&format!("Deleted the context {name}."))
        }
    }
}

fn list(file: &ContextFile, out: &Output) -> Result {
    let current = file.content.current.as_ref();
    let listed: Vec<ContextRow> = file
        .content
        .contexts
        .iter()
        .map(|(name, context)| ContextRow {
            name: name.clone(),
            current: current == Some(name),
            context: context.clone(),
        })
        .collect();
    let table = ListTable::new("contexts", "NAME", |item: &ContextRow| item.name.clone())
        .column("CURRENT", |item| if item.current { "yes" } else { "" }.to_owned())
        .column("PROJECT", |item| item.context.project.clone().unwrap_or_default())
        .column("ENVIRONMENT", |item| item.context.environment.clone().unwrap_or_default())
        .column("SERVERS", |item| item.context.servers.join(" "));
    out.list(&listed, &table)
}

fn set(mut file: ContextFile, args: SetArgs, options: &ExplicitTarget, out: &Output) -> Result {
    let SetArgs { name, api_key_file, ca_file, client_certificate_file } = args;
    if name.is_empty()
        || !name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
        || name.starts_with('.')
    {
        return Err(Failure::usage(format!(
            "`{name}` is not a valid context name: use letters, digits, `-`, `_` and `.`"
        )));
    }

    let context = file.content.contexts.entry(name.clone()).or_default();
    if !options.servers.is_empty() {
        context.servers.clone_from(&options.servers);
    }

    // Later commands may run in another folder, so they need absolute paths.
    let absolute =
        |path: &Path| std::path::absolute(path).map_err(|error| Failure::io(path.display(), &error));
    for (value, new) in [
        (&mut context.api_key_file, api_key_file),
        (&mut context.ca_file, ca_file),
        (&mut context.client_certificate_file, client_certificate_file),
    ] {
        if let Some(path) = new {
            if !path.exists() {
                note(&format!("warning: {} does not exist", path.display()));
            }
            *value = Some(absolute(&path)?);
        }
    }
    for (value, new) in
        [(&mut context.project, &options.project), (&mut context.environment, &options.environment)]
    {
        if new.is_some() {
            value.clone_from(new);
        }
    }

    if context.servers.is_empty() {
        return Err(Failure::usage("a context needs a server").advise("use --server URL"));
    }
    file.content.current.get_or_insert_with(|| name.clone());
    file.write()?;
    out.text(&format!("Stored the context {name}."))
}
