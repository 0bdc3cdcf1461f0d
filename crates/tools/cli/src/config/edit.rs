//! `guardian edit`: changes a document in an editor. If the server refuses the document, the editor opens again and
//! shows the reasons. Concurrent changes by other users are merged.

use super::edit_format::EditFormat;
use super::merge::merge;
use super::update::ConfigUpdate;
use super::{suggest, written};
use crate::change::{ReviewArgs, WithRollout};
use crate::complete;
use crate::config_reader::ConfigReader;
use crate::folder::server::KeyTrace;
use crate::invocation::Invocation;
use crate::output::note;
use crate::readers::ChangedConfigs;
use crate::staging::require_plan;
use clap::Args;
use exact_json::{JsonNode, NESTING_MAX, compact, merge_patch, parse};
use guardian_client::api::{Code, ConfigBody, ConfigMeta, ConfigPut, Document};
use guardian_client::{Call, CallPrecondition};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::io::{ErrorKind, Write as _};
use std::process::Command;
use tempfile::NamedTempFile;

/// `guardian edit`.
#[derive(Args, Debug)]
pub struct EditArgs {
    /// Key of the config
    #[arg(add = complete::keys())]
    key: String,
    /// Edit as JSON. Default: a string with a line break as it is, and otherwise YAML, if YAML can represent the document exactly
    #[arg(long)]
    json: bool,
    /// Reason for the change; recorded in the history and the audit
    #[arg(short, long, value_name = "TEXT")]
    message: Option<String>,
    #[command(flatten)]
    review: WithRollout<ReviewArgs>,
}

/// A document in the editor.
struct Draft {
    format: EditFormat,
    /// The user's text, without the remarks.
    text: String,
    /// Comment lines above the text, such as the reasons for a refusal.
    remarks: Vec<String>,
    /// Whether the text is the result of a merge. Such a text is saved even if the user does not edit it.
    is_merged: bool,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: EditArgs) -> Result {
    let environment = invocation.environment()?;
    require_plan(&invocation.project()?, &args.review.rollout).await?;

    let read = || ConfigUpdate::read(&environment, &args.key, None, &args.review);
    let mut base = suggest(&environment, &args.key, read().await).await?;
    let format = if args.json { EditFormat::Json } else { EditFormat::of(&args.key, &base.config.content) };
    let text = format.show(&base.config.content)?.unwrap_or_default();
    let mut draft = Draft { format, text, remarks: Vec::new(), is_merged: false };
    let mut reader = ConfigReader::new(&invocation.project()?);

    loop {
        let before = draft.text.clone();
        // After the first round, the text contains the user's work.
        let is_edited = !draft.remarks.is_empty();
        draft.text = draft.open().inspect_err(|_| {
            if is_edited {
                draft.keep();
            }
        })?;
        if draft.text == before && !draft.is_merged {
            return match draft.remarks.first() {
                None => invocation.out.text("Nothing was changed."),
                Some(_) => Err(draft.abandon()),
            };
        }

        let content = match draft.format.parse(&draft.text, &base.config.content) {
            Ok(file) => reader.document(&file, &KeyTrace::of(&base.config)).await,
            Err(failure) => Err(failure),
        };
        let failure = match content.and_then(|content| save(&args, &base, content)) {
            Err(failure) => failure,
            Ok(call) => match submit(invocation, &call, &args.review).await {
                Ok(Some(config)) => {
                    let done = written(&config);
                    let printed = invocation.out.value(&config, &done.name, || done.text);
                    Box::pin(crate::secret::after_write(invocation, &config)).await;
                    let changed = ChangedConfigs::one(config.meta.revision, environment.name(), &args.key);
                    return invocation.await_readers(&args.review, &changed, printed).await;
                }
                Ok(None) => return Ok(()),
                Err(failure) if failure.code == Some(Code::VersionConflict) => {
                    let newest = read().await.inspect_err(|_| draft.keep())?;
                    draft.merge_with_newest(&base.config, &newest.config).inspect_err(|_| draft.keep())?;
                    base = newest;
                    continue;
                }
                Err(failure) => failure,
            },
        };

        // The editor opens again only for a refusal that another text can resolve. The plan comes from the options.
        if !matches!(failure.status, exit::INVALID | exit::USAGE) || failure.code == Some(Code::PlanTooLoose)
        {
            draft.keep();
            return Err(failure);
        }
        draft.is_merged = false;
        draft.remarks =
            [failure.message().to_owned()].into_iter().chain(failure.details().iter().cloned()).collect();
    }
}

/// Returns the config, unless the change became a change request.
async fn submit(
    invocation: &Invocation,
    call: &Call<ConfigBody>,
    review: &ReviewArgs,
) -> Result<Option<ConfigBody>> {
    let answer = invocation.submit(call.another(), review, Failure::from).await?;
    Ok(answer.map(|answer| answer.json()).transpose()?)
}

/// The call that writes the new document.
fn save(args: &EditArgs, update: &ConfigUpdate<'_>, new: Document) -> Result<Call<ConfigBody>> {
    let base = &update.config;
    let ConfigMeta { version, revision, .. } = base.meta;
    let call = if update.is_merged() {
        // Only the changed members are written to the layer of this environment.
        let changes = difference(&base.content, &new)?;
        let call = update.patch_call().bytes("application/merge-patch+json", changes.as_str().into());
        let call = new.secrets().iter().fold(call, |call, copy| call.query("secret", copy));
        call.precondition(CallPrecondition::Layers { version, revision })
    } else {
        update.put_call(&ConfigPut::new(new)).precondition(CallPrecondition::Version(version))
    };
    Ok(call.query_if("message", args.message.as_ref()))
}

/// The merge patch with the changes of the user.
fn difference(old: &Document, new: &Document) -> Result<Document> {
    let texts = [old, new].map(|document| compact(document.as_str(), NESTING_MAX).unwrap_or_default());
    let patch = match texts.each_ref().map(|text| parse(text)) {
        [Some(old), Some(new)] if matches!(new, JsonNode::Object(_)) => merge_patch(&old, &new),
        _ => None,
    };
    let refused = || {
        Failure::usage("an inherited document must stay an object, and its members cannot become null")
            .advise("write the whole document: guardian set KEY VALUE --replace")
    };
    Document::new(patch.ok_or_else(refused)?.text()).map_err(|error| Failure::usage(error.to_string()))
}

impl Draft {
    /// Opens the text with its remarks in the editor, and returns the new text.
    fn open(&self) -> Result<String> {
        let failed = |error| Failure::io("cannot write a temporary file", &error);
        let extension = format!(".{}", self.format.extension());
        let mut file =
            tempfile::Builder::new().prefix("guardian-").suffix(&extension).tempfile().map_err(failed)?;
        // A remark may have several lines.
        for remark in self.remarks.iter().flat_map(|remark| remark.lines()) {
            writeln!(file, "{}{remark}", self.format.mark()).map_err(failed)?;
        }
        file.write_all(self.text.as_bytes()).map_err(failed)?;
        edit(&file)?;
        let path = file.path().to_owned();
        self.format.read(&path, !self.remarks.is_empty()).inspect_err(|_| {
            file.disable_cleanup(true);
            let option = if matches!(self.format, EditFormat::Text { .. }) { " --string" } else { "" };
            note(&format!("The file is kept; save it as UTF-8, and use `guardian set KEY @FILE{option}`."));
        })
    }

    /// Merges the newest document of the server into the text.
    fn merge_with_newest(&mut self, base: &ConfigBody, newest: &ConfigBody) -> Result {
        let (Some(old), Some(new)) = (self.format.show(&base.content)?, self.format.show(&newest.content)?)
        else {
            if self.format == EditFormat::Yaml {
                let changed = "the config was changed meanwhile, and YAML cannot represent its new document";
                return Err(Failure::new(exit::CONFLICT, changed).advise("edit it again; it opens as JSON"));
            }
            return Err(Failure::new(
                exit::CONFLICT,
                "the config was changed meanwhile, and is no text any more",
            ));
        };
        let merged = merge(&old, &self.text, &new);
        self.remarks = vec![format!("The config was changed by {} meanwhile.", newest.meta.updated_by)];
        self.remarks.push(if merged.has_conflicts {
            "Your changes and theirs are on the same lines: resolve the conflicts marked below.".to_owned()
        } else {
            "Your changes were merged with it. Save to write the result.".to_owned()
        });
        self.text = merged.text;
        self.is_merged = !merged.has_conflicts;
        Ok(())
    }

    /// The failure to return if the user gives up after a refusal.
    fn abandon(&self) -> Failure {
        self.keep();
        let failure = Failure::new(exit::INVALID, "nothing was changed");
        self.remarks.iter().fold(failure, Failure::detail)
    }

    /// Saves the text in a file, so that no work is lost.
    fn keep(&self) {
        let extension = if self.format == EditFormat::Json { "jsonc" } else { self.format.extension() };
        let file =
            tempfile::Builder::new().prefix("guardian-edit-").suffix(&format!(".{extension}")).tempfile();
        let draft =
            file.and_then(|mut file| file.write_all(self.text.as_bytes()).and_then(|()| Ok(file.keep()?)));
        if let Ok((_, path)) = draft {
            note(&format!("Your text is in {}.", path.display()));
        }
    }
}

/// Opens a file in the user's editor.
fn edit(file: &NamedTempFile) -> Result {
    let named = |name| std::env::var(name).ok().filter(|editor| !editor.trim().is_empty());
    let editor = named("VISUAL").or_else(|| named("EDITOR")).unwrap_or_else(|| "vi".to_owned());
    let status =
        Command::new("sh").arg("-c").arg(format!("{editor} \"$1\"")).arg("sh").arg(file.path()).status();
    match status {
        Ok(status) if status.success() => Ok(()),
        Ok(status) if status.code() == Some(127) => {
            let missing = Failure::usage(format!("the editor `{editor}` was not found"));
            Err(missing.advise("set EDITOR to your editor"))
        }
        Ok(status) => {
            Err(Failure::new(exit::FAILED, format!("the editor ended with {status}; nothing was changed")))
        }
        Err(error) if error.kind() == ErrorKind::NotFound => {
            Err(Failure::usage("there is no shell to start an editor"))
        }
        Err(error) => Err(Failure::io("the editor cannot be started", &error)),
    }
}
