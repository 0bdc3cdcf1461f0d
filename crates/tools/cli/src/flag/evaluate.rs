//! `guardian flag evaluate`: asks the server what a flag serves for an evaluation context.

use super::object::{TextObject, loose_value, quoted};
use super::summary::IN_CODE;
use crate::built_in::is_flag;
use crate::complete;
use crate::config::suggest;
use crate::invocation::Invocation;
use crate::optional_read::unless_refused;
use crate::output::{Format, inert, note};
use crate::secret::is_within;
use clap::Args;
use flag_rules::{FlagContext, doubts};
use guardian_client::api::{ConfigBody, Document};
use guardian_toolkit::failure::{Failure, Result};

/// `guardian flag evaluate`.
#[derive(Args, Debug)]
pub struct EvaluateArgs {
    /// Key of the flag
    #[arg(add = complete::flags())]
    key: String,
    /// Id of the user. Percentages are assigned by it
    #[arg(short, long, value_name = "ID")]
    targeting_key: Option<String>,
    /// An attribute of the user. A value that is not JSON is a string. May be repeated
    #[arg(short, long = "attribute", value_name = "NAME=VALUE")]
    attributes: Vec<String>,
    /// The evaluation context: JSON, @FILE, or - for standard input. The options above add to it
    #[arg(long, value_name = "OBJECT")]
    context_json: Option<String>,
    /// Print a secret value in plaintext. Needs the permission config:secret:read
    #[arg(long)]
    reveal: bool,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: EvaluateArgs) -> Result {
    let environment = invocation.environment()?;
    let out = &invocation.out;
    let key = &args.key;
    let context = args.context()?;
    let evaluated = environment.evaluate_flag(key, &context).await.map_err(Failure::from);
    let evaluated = suggest(&environment, key, evaluated).await?;

    // A caller who may only evaluate flags cannot read the rule.
    let config = unless_refused(environment.config(key).await)?;
    if matches!(evaluated.reason.as_str(), "DEFAULT" | "TARGETING_MATCH")
        && let Ok(context) = FlagContext::parse(context.as_str())
        && let Some(config) = &config
    {
        for doubt in doubts(config.content.as_str(), Some(&context)) {
            note(&inert(&format!("warning: {doubt}")));
        }
    }

    let is_secret =
        evaluated.value.is_some() && config.is_some_and(|config| has_secret(&config, &evaluated.variant));
    if is_secret && !args.reveal {
        if !out.is_text() {
            return Err(
                Failure::usage(format!("the value of {key} is secret")).advise("add --reveal to print it")
            );
        }
        return out
            .data(&inert(&format!("(secret) (variant {}, reason {})", evaluated.variant, evaluated.reason)));
    }

    let cause = if evaluated.reason == "DISABLED" { "is disabled" } else { "has no default variant" };
    let off = format!("{key} {cause}: {IN_CODE}.");
    match (out.format(), &evaluated.value) {
        (Some(Format::Raw), Some(value)) => out.data(value.as_str()),
        (Some(Format::Raw), None) => {
            note(&off);
            Ok(())
        }
        (_, None) => out.value(&evaluated, key, || off),
        (_, Some(value)) => out.value(&evaluated, key, || {
            inert(&format!("{} (variant {}, reason {})", value.as_str(), evaluated.variant, evaluated.reason))
        }),
    }
}

/// Whether the value of a variant has a secret. The value of a config that is no flag is its whole document.
fn has_secret(config: &ConfigBody, variant: &str) -> bool {
    let name = variant.replace('~', "~0").replace('/', "~1");
    let place = if is_flag(&config.meta) { format!("/variants/{name}") } else { String::new() };
    config.content.secrets().iter().any(|secret| is_within(secret, &place) || is_within(&place, secret))
}

impl EvaluateArgs {
    fn context(&self) -> Result<Document> {
        let whole = self.context_json.as_ref().map(|text| TextObject::argument("--context-json", text));
        let mut context = whole.transpose()?.unwrap_or_default();
        for term in &self.attributes {
            let (name, value) = term.split_once('=').ok_or_else(|| {
                Failure::usage(format!("--attribute: `{term}` is not NAME=VALUE, such as plan=pro"))
            })?;
            let value =
                loose_value(value).map_err(|failure| failure.during(format_args!("--attribute {name}")))?;
            context.set(name, value);
        }
        if let Some(id) = &self.targeting_key {
            context.set("targetingKey", quoted(id));
        }
        Ok(Document::from_checked(context.text().into()))
    }
}
