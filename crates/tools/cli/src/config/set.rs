//! `guardian set`: creates or changes a config.

use super::pointer::PartPointer;
use super::set_part::PartChange;
use super::{binding, set_stored, suggest, written};
use crate::change::{ChangeArgs, WithRollout};
use crate::complete;
use crate::config_reader;
use crate::invocation::Invocation;
use crate::secret::suspect::{self, sealable};
use crate::secret::{self, SecretArgs, SuspectReport, check_pointer};
use clap::Args;
use guardian_client::CallPrecondition;
use guardian_client::api::{BindingField, ConfigPut, Document, LayerModeBody, operations};
use guardian_toolkit::document::{self, Syntax};
use guardian_toolkit::failure::{Failure, Result};
use user_files::EnvReferences;

/// `guardian set`.
#[derive(Args, Debug)]
pub struct SetArgs {
    /// Key of the config
    #[arg(add = complete::keys())]
    key: String,
    /// The document: JSON, @FILE in the syntax of its extension, or - for standard input. Without it, --secret reads one
    /// string from a hidden prompt or from standard input
    #[arg(allow_hyphen_values = true, required_unless_present_any = ["secret", "seal", "unseal"])]
    value: Option<String>,
    /// Treat the value as a string, not as JSON
    #[arg(long)]
    string: bool,
    /// Syntax of the value: json, yaml, toml, properties or env
    #[arg(long, conflicts_with = "string")]
    syntax: Option<Syntax>,
    /// In a .env file: expand or keep ${NAME}. A copy of a secret is sealed with it
    #[arg(long, value_name = "HOW", requires = "value", conflicts_with = "string")]
    variables: Option<EnvReferences>,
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
    marks: SecretArgs,
    /// Store the values that look like passwords as secrets. With a pointer and no value, make the stored value there a
    /// secret. May be repeated
    #[arg(long, value_name = "POINTER", num_args = 0..=1, help_heading = SecretArgs::HEADING)]
    seal: Option<Vec<String>>,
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
pub async fn run(invocation: &Invocation, mut args: SetArgs) -> Result {
    args.take_document_after_seal();
    args.check()?;
    let seals_suspects = args.seal.as_ref().is_some_and(Vec::is_empty);
    args.change.review.seals_suspects = seals_suspects;
    let environment = invocation.environment()?;

    let content = match (&args.value, args.marks.secret.first()) {
        (Some(value), _) if args.string => Some(document::text_argument(value)?),
        (Some(value), _) => {
            let has_secrets = seals_suspects || !args.marks.secret.is_empty();
            let file = document::convert_argument(value, args.syntax_of(value)?, has_secrets)?;
            let outer = args.pointer.as_ref().map_or("", |pointer| pointer.text.as_str());
            let place = |pointer: &str| Some(format!("{outer}{pointer}"));
            let binding = args.schema.binding();
            let content = config_reader::argument(
                invocation,
                &args.key,
                &file,
                &binding,
                &mut args.marks,
                seals_suspects,
                place,
            );
            Some(Box::pin(content).await?)
        }
        (None, Some(pointer)) => {
            let part = (!pointer.is_empty()).then(|| PartPointer::parse(pointer));
            args.pointer = part.transpose().map_err(Failure::usage)?;
            Box::pin(secret::input::check_place(&environment, &args.key, pointer)).await?;
            Some(secret::input::read(&args.key, pointer, args.string)?)
        }
        (None, None) => None,
    };

    args.marks.secret.extend(args.seal.take().unwrap_or_default());
    // A schema may mark secrets.
    args.change.seals = seals_suspects || !args.marks.secret.is_empty() || args.schema.schema.is_some();
    let SetArgs { key, marks, change, .. } = &args;
    let ExpectedArgs { if_version, create } = args.expected;
    marks.warn_ahead(invocation, &environment, key, change).await;

    let suspects = content.as_ref().filter(|_| seals_suspects && args.pointer.is_none());
    let sealed = suspects.map_or_default(|content| sealable(&suspect::find(key, content)));
    let changed = match (content, &args.pointer) {
        (None, _) => Box::pin(set_stored::run(invocation, key, marks, if_version, change)).await,
        (Some(content), None) => write(invocation, &args, content).await,
        (Some(value), Some(pointer)) => {
            let may_create = args.value.is_none() && if_version.is_none();
            let part = PartChange {
                environment: &environment,
                key,
                pointer,
                value: &value,
                marks,
                create,
                may_create,
                if_version,
            };
            Box::pin(part.run(invocation, change)).await
        }
    };

    if changed.is_ok() {
        SuspectReport::sealing(environment.name(), key, &sealed);
    }
    suggest(&environment, key, changed).await
}

impl SchemaArgs {
    fn binding(&self) -> BindingField {
        let removed = if self.no_schema { BindingField::Null } else { BindingField::Missing };
        self.schema.clone().unwrap_or(removed)
    }
}

impl SetArgs {
    /// The syntax that the options choose for the value.
    fn syntax_of(&self, value: &str) -> Result<Option<Syntax>> {
        let Some(references) = self.variables else { return Ok(self.syntax) };
        match self.syntax.or_else(|| Syntax::of(value.strip_prefix('@')?.as_ref())) {
            Some(Syntax::Env(_)) => Ok(Some(Syntax::Env(references))),
            _ => Err(Failure::usage("--variables needs a .env file, or --syntax env")),
        }
    }

    /// In `set KEY --seal @FILE`, the word after the option is the document.
    fn take_document_after_seal(&mut self) {
        if let Some(words) = self.seal.as_mut().filter(|_| self.value.is_none()) {
            self.value = words.pop_if(|word| word.starts_with(['@', '{']) || word == "-");
        }
    }

    /// Whether the argument is a bare value that `--secret` cannot seal.
    fn has_misplaced_secret(&self) -> bool {
        let Some(value) = &self.value else { return false };
        if self.marks.secret.is_empty() || self.syntax.is_some() || value == "-" || value.starts_with('@') {
            return false;
        }
        let is_bare = self.string || !value.trim_start().starts_with(['{', '[']);
        let needs_object = self.pointer.is_none() && self.marks.secret != [""];
        is_bare && (needs_object || !self.string && document::argument(value).is_err())
    }

    /// Refuses invalid pointers, and options that would have no effect without a value.
    fn check(&self) -> Result {
        self.marks.check()?;
        let stored = self.seal.as_deref().unwrap_or_default();
        stored.iter().try_for_each(|pointer| check_pointer("--seal", pointer))?;
        if !stored.is_empty()
            && (self.value.is_some() || !self.marks.secret.is_empty() || self.expected.create)
        {
            return Err(Failure::usage("--seal POINTER is for a stored value")
                .advise("for a new value, use --secret POINTER, or --seal without a pointer"));
        }

        if self.has_misplaced_secret() {
            return Err(Failure::usage("the argument seems to be the secret itself, so nothing was changed").advise(
                "leave it out: `guardian set KEY --secret POINTER` reads it from a hidden prompt or from standard \
                 input. An argument stays in the shell's history, so remove it there",
            ));
        }

        let is_whole = self.marks.secret == [""];
        let options = [
            (self.marks.secret.len() > 1, "more than one --secret"),
            (self.pointer.is_some(), "--pointer"),
            (self.syntax.is_some(), "--syntax"),
            (self.merge, "--merge"),
            (self.replace && !is_whole, "--replace"),
            (self.schema.schema.is_some() && !is_whole, "--schema"),
            (self.schema.no_schema && !is_whole, "--no-schema"),
            (self.expected.create && self.marks.secret.is_empty(), "--create"),
        ];
        match options.iter().find(|(is_given, _)| *is_given && self.value.is_none()) {
            Some((_, option)) => Err(Failure::usage(format!("{option} needs a document after the key"))
                .advise("give it as @FILE, or as - for standard input; or enter one value: guardian set KEY --secret POINTER")),
            None => Ok(()),
        }
    }
}

/// Writes a whole document, or merges one.
async fn write(invocation: &Invocation, args: &SetArgs, content: Document) -> Result {
    let environment = invocation.environment()?;
    let precondition = match args.expected.if_version {
        Some(version) => CallPrecondition::Version(version),
        None if args.expected.create => CallPrecondition::Absent,
        None if args.merge => CallPrecondition::Exists,
        None => CallPrecondition::Any,
    };

    let call = if args.merge {
        let call = args.marks.attach(environment.request(operations::patch_config(&args.key)));
        call.bytes("application/merge-patch+json", content.as_str().into())
    } else {
        let body = ConfigPut {
            content: args.marks.mark(content),
            mode: args.replace.then_some(LayerModeBody::Replace),
            schema: args.schema.binding(),
            inherit_schema: false,
            message: None,
        };
        environment.request(operations::put_config(&args.key, &body))
    };
    invocation.change_config(&args.key, call.precondition(precondition), &args.change, written).await
}
