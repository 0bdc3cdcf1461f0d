//! `guardian diff`: the differences between two versions of a config, or between two environments.

use super::suggest;
use crate::complete;
use crate::exit;
use crate::failure::{Failure, Result};
use crate::invocation::Invocation;
use crate::output::{Format, ListTable, coloured};
use clap::Args;
use guardian_client::Method;
use guardian_client::api::{ConfigDifferenceBody, DiffBody};

/// `guardian diff`.
#[derive(Args, Debug)]
pub struct DiffArgs {
    /// Key of the config. With --from, the prefix of the keys to compare
    #[arg(required_unless_present = "from", add = complete::keys())]
    key: Option<String>,
    /// The versions to compare, such as 3..5, or 3.. to compare with the newest version. Default: the last change
    #[arg(value_name = "A..B", value_parser = range, conflicts_with = "from")]
    versions: Option<Range>,
    /// Compare the configs of this environment with those of --to
    #[arg(long, value_name = "ENVIRONMENT", requires = "to", add = complete::environments())]
    from: Option<String>,
    /// The environment to compare with --from
    #[arg(long, value_name = "ENVIRONMENT", requires = "from", add = complete::environments())]
    to: Option<String>,
    /// With --from: compare only the environments' own layers, without inherited configs
    #[arg(long, requires = "from")]
    own: bool,
    /// Exit with 8 if there are differences
    #[arg(long)]
    exit_code: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Range {
    from: u64,
    to: Option<u64>,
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
    let (environment, key) = (invocation.environment()?, args.key.unwrap_or_default());
    let call = environment.call(Method::GET, &["configs", &key, "diff"]);
    let call = call.query_if("from_version", args.versions.map(|range| range.from));
    let diff = call.query_if("to_version", args.versions.and_then(|range| range.to)).json::<DiffBody>().await;
    let diff = suggest(&environment, &key, diff.map_err(Failure::from)).await?;
    let out = &invocation.out;
    match out.format() {
        None | Some(Format::Table) if diff.text.is_empty() => {
            out.text(&format!("Versions {} and {} are equal.", diff.from_version, diff.to_version))?;
        }
        None | Some(Format::Table) => out.long_text(&coloured(&diff.text))?,
        _ => out.value(&diff, &key, String::new)?,
    }
    if args.exit_code && !diff.patch.is_empty() {
        return Err(Failure::silent(exit::DIFFERENT));
    }
    Ok(())
}

/// Prints the differences between two environments.
async fn environments(invocation: &Invocation, args: &DiffArgs, from: &str, to: &str) -> Result {
    let call = invocation.project()?.call(Method::GET, &["compare"]).query("from", from).query("to", to);
    let call = call.query_if("prefix", args.key.as_ref()).query_if("layer", args.own.then_some("own"));
    let found = call.pages::<ConfigDifferenceBody>().all().await?;
    let out = &invocation.out;
    match out.format() {
        None | Some(Format::Table) if found.is_empty() => out.text(&format!("{from} and {to} are equal."))?,
        None | Some(Format::Table) => {
            let texts: Vec<&str> = found.iter().map(|config| config.text.as_str()).collect();
            out.long_text(&coloured(&texts.concat()))?;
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
