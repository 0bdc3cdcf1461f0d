//! `guardian export` and `guardian import`: projects and environments as files.

use super::import_secrets::ImportedSecrets;
use crate::change::{ReviewArgs, WithRollout};
use crate::change_call::ChangeCall;
use crate::download::{ContentCheck, DownloadBody, STANDARD_OUTPUT, save};
use crate::invocation::Invocation;
use crate::migration::{Migration, MigrationOptions, System};
use crate::output::{Progress, impact_lines, note};
use crate::readers::ChangedConfigs;
use crate::secret::{SuspectReport, withheld};
use clap::{Args, ValueEnum};
use guardian_client::ProjectClient;
use guardian_client::api::{
    ImpactAnswer, ImportCountsBody, ImportReportBody, ProjectBody, UsageBody, operations,
};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::{document, exit, warnings};
use serde::de::IgnoredAny;
use serde_json::Value;
use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Typical size of one line in an export, excluding its document.
const LINE_BYTES: u64 = 100;
/// Timeout for estimating the size of an export or a backup.
pub(super) const ESTIMATE_TIMEOUT: Duration = Duration::from_secs(2);

/// `guardian export`.
#[derive(Args, Debug)]
pub struct ExportArgs {
    /// File to write, or - for standard output (the default)
    file: Option<PathBuf>,
    /// Export the whole project, not only the environment
    #[arg(long)]
    all: bool,
    /// Only the environment's own layers, without inherited configs
    #[arg(long, conflicts_with = "all")]
    own: bool,
    /// Write secrets in plaintext, for another project or cluster. Needs the permission config:secret:read
    #[arg(long)]
    reveal: bool,
}

/// `guardian import`.
#[derive(Args, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct ImportArgs {
    /// File that `guardian export` wrote. With --from, a file, a folder or a URL
    file: PathBuf,
    /// Import from another system: etcd, consul, dir, spring or flagd
    #[arg(long, value_enum, value_name = "SYSTEM", hide_possible_values = true)]
    from: Option<System>,
    /// With --from: import only names with this prefix, and remove it from the keys
    #[arg(long, requires = "from", value_name = "PREFIX")]
    strip_prefix: Option<String>,
    #[command(flatten)]
    options: MigrationOptions,
    /// With --from: do not ask for confirmation
    #[arg(short, long, requires = "from")]
    yes: bool,
    /// How to handle existing configs
    #[arg(long, value_enum, default_value = "merge", conflicts_with = "from")]
    mode: Mode,
    /// Change the bases of existing environments to those of the file
    #[arg(long, conflicts_with = "from")]
    change_bases: bool,
    /// Import a file that lacks its last line, `end`, and may be cut off
    #[arg(long, conflicts_with = "from")]
    partial: bool,
    /// Store the values that look like passwords as secrets
    #[arg(long)]
    seal: bool,
    /// Check the file and count the changes, but do not make them
    #[arg(long)]
    dry_run: bool,
    /// Reason for the changes
    #[arg(short, long, value_name = "TEXT")]
    message: Option<String>,
    #[command(flatten)]
    review: WithRollout<ReviewArgs>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Mode {
    /// Refuse configs that differ
    Create,
    /// Update configs that differ
    Merge,
    /// Also delete configs that the file does not have
    Replace,
}

/// Writes an export to a file. An incomplete export replaces no file.
pub async fn export(invocation: &Invocation, args: ExportArgs) -> Result {
    let call = if args.all {
        invocation.project()?.request(operations::export_project())
    } else {
        let call = invocation.environment()?.request(operations::export_environment());
        call.query_if("layer", args.own.then_some("own"))
    };
    let call = call.query_if("reveal", args.reveal.then_some(true));
    let file = args.file.as_deref().unwrap_or(Path::new(STANDARD_OUTPUT));
    let has_bar = args.all && io::stderr().is_terminal();
    let usage = if has_bar { read_usage(&invocation.project()?).await } else { None };
    let content = DownloadBody::new(call.download().await?, ContentCheck::export(), None);
    save(&invocation.out, content, Progress::bytes("Exporting", usage.as_ref().map(export_bytes)), file).await
}

/// The usage of a project. `None` if it cannot be read; the export runs anyway.
async fn read_usage(project: &ProjectClient) -> Option<UsageBody> {
    project
        .request(operations::get_project())
        .timeout(ESTIMATE_TIMEOUT)
        .json::<ProjectBody>()
        .await
        .ok()?
        .usage
}

/// The estimated size of the export of a project.
fn export_bytes(usage: &UsageBody) -> u64 {
    usage.bytes + usage.schema_bytes + LINE_BYTES * (usage.documents + usage.schema_versions)
}

/// Reads a file into the project.
pub async fn import(invocation: &Invocation, args: ImportArgs) -> Result {
    if let Some(system) = args.from {
        let prefix = args.strip_prefix.unwrap_or_default();
        let ImportArgs { file: source, options, dry_run, yes, seal, .. } = args;
        let migration = Migration { system, source, prefix, options, dry_run, yes, seal };
        return Box::pin(migration.run(invocation, args.message.as_deref(), &args.review)).await;
    }

    invocation.target.refuse_environment("the file")?;
    let mut text = read_export(&args)?;
    let project = invocation.project()?;
    let secrets = ImportedSecrets::inspect(&mut text, args.seal, SuspectReport::new(invocation, &project))?;
    secrets.report_unpermitted(&project, &args.review).await;

    let mode = match args.mode {
        Mode::Create => "create",
        Mode::Merge => "merge",
        Mode::Replace => "replace",
    };
    let call = project.request(operations::import_project()).query("mode", mode);
    let call = call.query_if("bases", args.change_bases.then_some("change"));
    let call = ChangeCall::import(call.query_if("message", args.message), text);
    let sent = if args.dry_run {
        Some(Box::pin(call.preview(&args.review)).await?)
    } else {
        invocation.submit_change(&call, &args.review, &Failure::from).await?
    };

    // A change request leaves out the contracts and the policies, so they follow once it is applied.
    let was_applied = sent.as_ref().map_or(args.review.wait, |sent| sent.status == 202);
    let completed = if was_applied { Box::pin(complete(&call, &args.review)).await? } else { None };
    let Some(sent) = sent else { return Ok(()) };

    let mut answer = sent.json::<ImportReportBody>()?;
    if let Some(ImportReportBody { environments, contracts, policies, .. }) = completed {
        answer = ImportReportBody { environments, contracts, policies, ..answer };
    }
    let impact = sent.impact()?;
    let demands: String =
        impact.iter().flat_map(impact_lines).flat_map(|line| ["\n".to_owned(), line]).collect();
    let printed = invocation.out.value(&ImpactAnswer { body: &answer, impact }, &answer.project, || {
        let verb = if args.dry_run { "Would import" } else { "Imported" };
        let kinds = [
            ("environments", &answer.environments),
            ("schema versions", &answer.schemas),
            ("configs", &answer.configs),
        ];
        let protections = [("contracts", &answer.contracts), ("policies", &answer.policies)];
        let protections = protections.into_iter().filter(|(_, counts)| counts.created + counts.unchanged > 0);
        let lines = kinds.into_iter().chain(protections);
        let lines: Vec<_> = lines.map(|(kind, counts)| format!("\n  {kind}: {}", count(counts))).collect();
        format!("{verb} into the project {}:{}{demands}", answer.project, lines.concat())
    });

    if secrets.has_new && answer.configs.updated > 0 {
        note(
            "warning: if an updated config had such a value before, every reader could see it, and it stays in backups: rotate it",
        );
    }
    withheld::check(invocation, &project, &secrets.environments.iter().map(String::as_str).collect()).await;
    if args.dry_run {
        return printed;
    }
    invocation.await_readers(&args.review, &ChangedConfigs::any(answer.revision), printed).await
}

/// Makes the steps that follow the change request of an import, if there are any.
async fn complete(call: &ChangeCall, review: &ReviewArgs) -> Result<Option<ImportReportBody>> {
    let direct = ReviewArgs { allow: review.allow.clone(), ..ReviewArgs::default() };
    let rest: ImportReportBody = warnings::silently(Box::pin(call.preview(&direct))).await?.json()?;
    if rest.environments.updated + rest.contracts.created + rest.policies.created == 0 {
        return Ok(None);
    }
    if rest.configs.created + rest.configs.updated + rest.configs.deleted > 0 {
        let changed = Failure::new(exit::CONFLICT, "configs have changed since the import's change request");
        return Err(changed.advise("import the file again, to add its contracts and policies"));
    }

    note("Importing the file again, to complete it.");
    Ok(Some(call.send(&direct).await?.json()?))
}

/// The text of the file, if it is a whole export.
fn read_export(args: &ImportArgs) -> Result<String> {
    let is_document = document::Syntax::of(&args.file).is_some_and(|syntax| syntax != document::Syntax::Json);
    let text = if args.file.is_dir() { String::new() } else { document::read(&args.file)? };
    if args.file.is_dir() || is_document && !text.starts_with('{') {
        let other =
            Failure::usage(format!("{} is not a file that `guardian export` wrote", args.file.display()));
        return Err(other
            .advise("import a folder with --from dir or --from spring; store one file with `guardian set`"));
    }
    if text.trim_start().starts_with('[') || text.lines().next().is_some_and(|line| line.trim() == "{") {
        let other = Failure::usage(format!(
            "{} is not an export, which has one JSON object on each line",
            args.file.display()
        ));
        return Err(
            other.advise("undo a reformatting with `jq -c .`; for a file of Consul or etcd, add --from")
        );
    }
    if !args.partial {
        require_end(&text).map_err(|failure| failure.during(args.file.display()))?;
    }
    Ok(text)
}

/// Refuses an export that was cut off. The server cannot: it accepts files without the last line, and commits a large
/// file in parts.
fn require_end(text: &str) -> Result {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let json = |line: &str| serde_json::from_str::<Value>(line).unwrap_or_default();
    let first = lines.next().map_or_default(json);
    let last = lines.next_back().unwrap_or("{}");
    // The server explains what is wrong with a file that is no export, and compares the counts.
    let Some(header) = first.get("export").filter(|_| json(last).get("end").is_none()) else { return Ok(()) };
    // Every exported file has a revision. One that a user wrote needs neither the revision nor the last line.
    if header.get("revision").is_none() && serde_json::from_str::<IgnoredAny>(last).is_ok() {
        note("warning: the file has no `end` line, so it cannot be checked for completeness");
        return Ok(());
    }
    let cut = Failure::usage("the export is incomplete: its last line is not the `end` line");
    Err(cut
        .detail("nothing was imported")
        .advise("export it again; to import a part on purpose, add --partial"))
}

fn count(counts: &ImportCountsBody) -> String {
    let ImportCountsBody { created, updated, unchanged, deleted } = counts;
    format!("{created} created, {updated} updated, {deleted} deleted, {unchanged} unchanged")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_estimate_counts_documents_and_schemas_but_no_history() {
        let usage = UsageBody {
            documents: 3,
            bytes: 5000,
            api_keys: 1,
            history_bytes: 90_000,
            history_versions: 70,
            schema_versions: 1,
            schema_bytes: 20,
            effective_documents: Some(9),
        };
        assert_eq!(export_bytes(&usage), 5420);
    }
}
