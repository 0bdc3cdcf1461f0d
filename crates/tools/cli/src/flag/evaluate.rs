//! `guardian flag evaluate`: asks the server what a flag serves for an evaluation context.

use super::object::{TextObject, loose_value, quoted};
use super::summary::IN_CODE;
use crate::complete;
use crate::config::suggest;
use crate::invocation::Invocation;
use crate::output::{Format, inert, note};
use clap::Args;
use flag_rules::{FlagContext, doubts};
use guardian_client::api::Document;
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
    if matches!(evaluated.reason.as_str(), "DEFAULT" | "TARGETING_MATCH")
        && let Ok(context) = FlagContext::parse(context.as_str())
        && let Ok(config) = environment.config(key).await
    {
        for doubt in doubts(config.content.as_str(), Some(&context)) {
            note(&inert(&format!("warning: {doubt}")));
        }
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
