//! `guardian diff`: the differences between two versions of a config, or between two environments.

use super::base_changes::{effective_history, mention};
use super::differing_values::print_values;
use super::moment::{EarlierState, document};
use super::suggest;
use crate::complete;
use crate::invocation::Invocation;
use crate::output::{Format, ListTable, coloured, config_diff, note, uncut_texts};
use crate::secret::sealed_content;
use clap::Args;
use futures_util::StreamExt as _;
use guardian_client::api::{Code, ConfigDifferenceBody, DiffBody, Document, operations};
use guardian_client::{Call, EnvironmentClient};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use serde::Serialize;

/// A longer comparison of two environments mentions its short form.
const LONG_DIFF_LINES: usize = 200;

/// `guardian diff`.
#[derive(Args, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct DiffArgs {
    /// Key of the config. With --from, the prefix of the keys to compare
    #[arg(required_unless_present = "from", add = complete::keys())]
    key: Option<String>,
    /// The versions to compare, such as 3..5, or 3.. to compare with the newest version. Default: the last change
    #[arg(value_name = "A..B", value_parser = range, conflicts_with = "from")]
    versions: Option<Range>,
    /// Compare the effective document, which includes the changes in base environments. A..B are then revisions
    #[arg(long, conflicts_with = "from")]
    effective: bool,
    /// Compare the configs of this environment with those of --to
    #[arg(long, value_name = "ENVIRONMENT", requires = "to", add = complete::environments())]
    from: Option<String>,
    /// The environment to compare with --from
    #[arg(long, value_name = "ENVIRONMENT", requires = "from", add = complete::environments())]
    to: Option<String>,
    /// With --from: compare only the environments' own layers, without inherited configs
    #[arg(long, requires = "from")]
    own: bool,
    /// With --from: print one row for each value that differs, instead of the lines of the documents
    #[arg(long, requires = "from")]
    values: bool,
    /// Exit with 8 if there are differences
    #[arg(long)]
    exit_code: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Range {
    from: u64,
    to: Option<u64>,
}

/// The differences of an effective document between two revisions.
#[derive(Serialize)]
struct EffectiveDiff {
    from_revision: u64,
    /// `None` for the current document.
    to_revision: Option<u64>,
    /// The unified diff; empty if the documents are equal.
    text: String,
}

fn range(text: &str) -> std::result::Result<Range, String> {
    let number = |text: &str| text.parse::<u64>().map_err(|_| format!("`{text}` is not a version number"));
    let (from, to) = text.split_once("..").ok_or("expected two versions, such as 3..5")?;
    Ok(Range { from: number(from)?, to: if to.is_empty() { None } else { Some(number(to)?) } })
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: DiffArgs) -> Result {
    if let (Some(from), Some(to)) = (&args.from, &args.to) {
        return environments(invocation, &args, from, to).await;
    }
    let environment = invocation.environment()?;
    let key = args.key.as_deref().unwrap_or_default();
    let differs = if args.effective {
        effective(invocation, &environment, key, args.versions).await
    } else {
        versions(invocation, &environment, key, args.versions).await
    };
    if suggest(&environment, key, differs).await? && args.exit_code {
        return Err(Failure::silent(exit::DIFFERENT));
    }
    Ok(())
}

/// Prints the differences between two versions of the environment's own layer. Returns whether there are any.
async fn versions(
    invocation: &Invocation,
    environment: &EnvironmentClient,
    key: &str,
    range: Option<Range>,
) -> Result<bool> {
    let call = environment.request(operations::diff_config(key));
    let call = call.query_if("from_version", range.map(|range| range.from));
    let to_version = range.and_then(|range| range.to);
    let diff: DiffBody = match call.query_if("to_version", to_version).json().await {
        // The environment has no layer, but may inherit the config.
        Err(error) if error.code() == Some(Code::ConfigNotFound) => {
            let inherited = if range.is_none() {
                effective(invocation, environment, key, None).await
            } else {
                Err(error.into())
            };
            mention(invocation, environment, key, 1, &[]).await;
            return inherited;
        }
        diff => diff?,
    };

    let out = &invocation.out;
    match out.format() {
        None | Some(Format::Table) if diff.text.is_empty() => {
            out.text(&format!("Versions {} and {} are equal.", diff.from_version, diff.to_version))?;
        }
        None | Some(Format::Table) if diff.text_truncated => {
            let content = environment.request(operations::get_config_content(key));
            let before = diff.from_exists.then(|| content.clone().query("version", diff.from_version));
            let after = diff.to_exists.then(|| content.query("version", diff.to_version));
            out.long_text(&coloured(&completed(key, &diff.text, before, after).await?))?;
        }
        None | Some(Format::Table) => out.long_text(&coloured(&diff.text))?,
        _ => out.value(&diff, key, String::new)?,
    }

    // The versions of a layer do not show what a base has changed in the present document.
    if to_version.is_none() {
        mention(invocation, environment, key, diff.from_version.max(1), &[]).await;
    }
    Ok(!diff.patch.is_empty())
}

/// Prints the differences of the effective document between two revisions. Returns whether there are any.
async fn effective(
    invocation: &Invocation,
    environment: &EnvironmentClient,
    key: &str,
    range: Option<Range>,
) -> Result<bool> {
    let last = effective_history(environment, key).next().await.transpose()?.map_or(1, |last| last.revision);
    let Range { from, to } = range.unwrap_or(Range { from: last.saturating_sub(1), to: Some(last) });
    let before = EarlierState::Revision(from);
    let after = to.map(EarlierState::Revision);
    let old = document(environment, key, Some(&before)).await?;
    let lines = config_diff(key, old.as_ref(), document(environment, key, after.as_ref()).await?.as_ref());
    let after = after.map_or_else(|| "now".to_owned(), |after| after.to_string());
    let text = if lines.is_empty() { lines } else { format!("--- {before}\n+++ {after}\n{lines}") };
    let out = &invocation.out;
    let diff = EffectiveDiff { from_revision: from, to_revision: to, text };
    match out.format() {
        None | Some(Format::Table) if diff.text.is_empty() => {
            out.text(&format!("The documents of {before} and {after} are equal."))?;
        }
        None | Some(Format::Table) => out.long_text(&coloured(&diff.text))?,
        _ => out.value(&diff, key, String::new)?,
    }
    Ok(!diff.text.is_empty())
}

/// Prints the differences between two environments.
async fn environments(invocation: &Invocation, args: &DiffArgs, from: &str, to: &str) -> Result {
    let call = invocation
        .project()?
        .request(operations::compare_environments())
        .untyped()
        .query("from", from)
        .query("to", to);
    let call = call.query_if("prefix", args.key.as_ref()).query_if("layer", args.own.then_some("own"));
    let found = call.pages::<ConfigDifferenceBody>().all().await?;

    let out = &invocation.out;
    match out.format() {
        None | Some(Format::Table) if found.is_empty() => out.text(&format!("{from} and {to} are equal."))?,
        None | Some(Format::Table) if args.values => print_values(invocation, &found, from, to)?,
        None | Some(Format::Table) => {
            let project = invocation.project()?;
            let mut text = String::new();
            for config in &found {
                if config.text_truncated {
                    let content =
                        |name| project.environment(name).request(operations::get_config_content(&config.key));
                    let before = config.from.as_ref().map(|_| content(from));
                    let after = config.to.as_ref().map(|_| content(to));
                    text += &coloured(&completed(&config.key, &config.text, before, after).await?);
                } else {
                    text += &coloured(&config.text);
                }
            }

            out.long_text(&text)?;
            if text.lines().count() > LONG_DIFF_LINES {
                note(&format!("{} keys differ; --values prints one row for each value.", found.len()));
            }
        }
        _ => {
            let name = |config: &ConfigDifferenceBody| config.key.clone();
            out.list(&found, &ListTable::new("differences", "KEY", name))?;
        }
    }

    if args.exit_code && !found.is_empty() {
        return Err(Failure::silent(exit::DIFFERENT));
    }
    Ok(())
}

/// A diff that the server has cut off: the whole diff if the calls read texts, and otherwise with a warning.
async fn completed(key: &str, diff: &str, before: Option<Call>, after: Option<Call>) -> Result<String> {
    let before = read(before).await?;
    let after = read(after).await?;

    Ok(match uncut_texts(key, before.as_ref(), after.as_ref()) {
        Some(whole) => diff.split_inclusive('\n').take(2).collect::<String>() + &whole,
        None => format!("{diff}WARNING: the diff ends after 1 MiB; more has changed\n"),
    })
}

async fn read(call: Option<Call>) -> Result<Option<Document>> {
    let Some(call) = call else { return Ok(None) };
    Ok(Some(Box::pin(sealed_content(call)).await?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_two_versions() {
        assert_eq!(range("3..5"), Ok(Range { from: 3, to: Some(5) }));
        assert_eq!(range("3.."), Ok(Range { from: 3, to: None }));
        for text in ["3", "a..b", "..5", "3...5"] {
            assert!(range(text).is_err(), "{text}");
        }
    }
}
