//! `guardian get`: prints a document.

use super::suggest;
use crate::complete;
use crate::invocation::Invocation;
use crate::output::{Format, note};
use crate::secret::{is_within, place, places, sealed_content};
use clap::Args;
use guardian_client::api::{ConfigBody, Document, operations};
use guardian_toolkit::document;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::given_time::GivenTime;

/// `guardian get`.
#[derive(Args, Debug)]
pub struct GetArgs {
    /// Key of the config
    #[arg(add = complete::keys())]
    key: String,
    /// An earlier version
    #[arg(long, value_name = "N", conflicts_with = "at")]
    version: Option<u64>,
    /// The state at a time, such as 2026-11-21T08:00:00Z, 2h or '10 minutes ago'
    #[arg(long, visible_alias = "as-of", value_name = "TIME", value_parser = GivenTime::past)]
    at: Option<GivenTime>,
    /// Only the environment's own layer, without inherited values
    #[arg(long, conflicts_with = "version")]
    own: bool,
    /// Only a part of the document, by its JSON Pointer, such as /limits/0
    #[arg(long, value_name = "POINTER")]
    pointer: Option<String>,
    /// Print a string without quotes; a pipe or a file gets no added line break. `-o raw` prints JSON, which has them
    #[arg(long)]
    string: bool,
    /// Print secrets in plaintext. Needs the permission config:secret:read
    #[arg(long)]
    reveal: bool,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: GetArgs) -> Result {
    let GetArgs { key, version, at, own, pointer, string, reveal } = args;
    let environment = invocation.environment()?;
    let out = &invocation.out;
    let at = at.as_ref().map(GivenTime::announce);
    let is_present = version.is_none() && at.is_none();

    let whole = pointer.is_none()
        && !string
        && matches!(out.format(), Some(Format::Json | Format::Yaml | Format::Name));
    let call = if whole {
        environment.request(operations::get_config(&key)).untyped()
    } else {
        environment.request(operations::get_config_content(&key))
    };
    let call = call.query_if("version", version).query_if("at", at);
    let call = call.query_if("layer", own.then_some("own"));
    let call = call.query_if("reveal", reveal.then_some(true));

    if whole {
        let config: ConfigBody =
            suggest(&environment, &key, call.json().await.map_err(Failure::from)).await?;
        out.value(&config, &key, String::new)?;
        if !reveal && out.format() != Some(Format::Name) {
            note_ciphertext(config.content.secrets(), "");
        }
        return Ok(());
    }

    let content = if reveal { call.json().await } else { sealed_content(call).await };
    let content = suggest(&environment, &key, content.map_err(Failure::from)).await?;
    let selected = pointer.as_deref().unwrap_or_default();
    // A script that asks for one value would use the ciphertext as its password.
    if (pointer.is_some() || string || out.format() == Some(Format::Raw))
        && let Some(secret) = content.secrets().iter().find(|secret| is_within(selected, secret))
    {
        let failure = Failure::new(exit::CONFLICT, format!("{} of {key} is a secret", place(secret)));
        return Err(failure.advise("add --reveal, which needs the permission config:secret:read"));
    }

    let part = match &pointer {
        Some(pointer) => {
            document::at(&content, pointer).ok_or_else(|| nothing_at(&key, &content, pointer))?
        }
        None => content.clone(),
    };
    if string { out.exact(&text(&part)?) } else { out.document(&part) }?;

    if !string && out.format() == Some(Format::Raw) && out.is_terminal() && part.as_str().starts_with('"') {
        note("\nnote: -o raw prints the exact JSON; --string prints the text without quotes");
    }
    note_ciphertext(content.secrets(), selected);
    if is_present && out.format().is_none() {
        Box::pin(crate::temporary::note_values(invocation, |other| other == key)).await;
    }
    Ok(())
}

/// The failure for a pointer without a value, with the pointer that may be meant.
fn nothing_at(key: &str, content: &Document, pointer: &str) -> Failure {
    let failure = Failure::new(exit::NOT_FOUND, format!("{key} has nothing at `{pointer}`"));
    let name = pointer.trim_start_matches(['$', '.', '/']);
    let guesses = [format!("/{name}"), format!("/{}", name.replace(['.', '['], "/").replace(']', ""))];
    match guesses.iter().find(|guess| document::at(content, guess).is_some()) {
        Some(meant) => failure.advise(format!("did you mean `{meant}`?")),
        None if pointer.starts_with('/') => failure,
        None => failure.advise("a pointer begins with /, and has a / between names, as in /db/pool"),
    }
}

fn note_ciphertext(secrets: &[String], selected: &str) {
    let printed = places(secrets.iter().filter(|secret| is_within(secret, selected)));
    if !printed.is_empty() {
        note(&format!("note: this has ciphertext for {printed}; --reveal prints the plaintext"));
    }
}

fn text(document: &Document) -> Result<String> {
    document.parse().map_err(|_| Failure::usage("the value is not a string").advise("leave out --string"))
}
