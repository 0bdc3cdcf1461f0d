//! `guardian export` and `guardian import`: projects and environments as files.

use super::download::{DownloadBody, STANDARD_OUTPUT, save};
use crate::failure::{Failure, Result};
use crate::invocation::Invocation;
use crate::migration::{Migration, System};
use crate::output::Progress;
use clap::{Args, ValueEnum};
use futures_util::{StreamExt as _, stream};
use guardian_client::api::{ImportCountsBody, ImportReportBody, ProjectBody, UsageBody};
use guardian_client::{Method, ProjectClient};
use std::fs::File;
use std::io::{self, IsTerminal as _, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// Size of the chunks in which a file is read.
const CHUNK_BYTES: usize = 64 * 1024;
const MEDIA_TYPE: &str = "application/x-ndjson";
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
}

/// `guardian import`.
#[derive(Args, Debug)]
pub struct ImportArgs {
    /// File that `guardian export` wrote. With --from, a file, a folder or a URL
    file: PathBuf,
    /// Import from another system: etcd, consul, dir or spring
    #[arg(long, value_enum, value_name = "SYSTEM", hide_possible_values = true)]
    from: Option<System>,
    /// With --from: import only names with this prefix, and remove it from the keys
    #[arg(long, requires = "from", value_name = "PREFIX")]
    strip_prefix: Option<String>,
    /// With --from: do not ask for confirmation
    #[arg(short, long, requires = "from")]
    yes: bool,
    /// How to handle existing configs
    #[arg(long, value_enum, default_value = "merge", conflicts_with = "from")]
    mode: Mode,
    /// Change the bases of existing environments to those of the file
    #[arg(long, conflicts_with = "from")]
    change_bases: bool,
    /// Check the file and count the changes, but do not make them
    #[arg(long)]
    dry_run: bool,
    /// Reason for the changes
    #[arg(short, long, value_name = "TEXT")]
    message: Option<String>,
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

/// The content of a file, read in chunks.
struct Chunks(File);

impl Iterator for Chunks {
    type Item = io::Result<Vec<u8>>;

    fn next(&mut self) -> Option<Self::Item> {
        let mut chunk = Vec::with_capacity(CHUNK_BYTES);
        match (&mut self.0).take(CHUNK_BYTES as u64).read_to_end(&mut chunk) {
            Ok(0) => None,
            Ok(_) => Some(Ok(chunk)),
            Err(error) => Some(Err(error)),
        }
    }
}

/// Writes an export to a file. An incomplete file is removed.
pub async fn export(invocation: &Invocation, args: ExportArgs) -> Result {
    let call = if args.all {
        invocation.project()?.call(Method::GET, &["export"])
    } else {
        let call = invocation.environment()?.call(Method::GET, &["export"]);
        call.query_if("layer", args.own.then_some("own"))
    };
    let file = args.file.as_deref().filter(|file| *file != Path::new(STANDARD_OUTPUT));
    let has_bar = args.all && io::stderr().is_terminal();
    let usage = if has_bar { read_usage(&invocation.project()?).await } else { None };
    let content = DownloadBody::new(call.download().await?, None);
    save(invocation, content, Progress::bytes("Exporting", usage.as_ref().map(export_bytes)), file).await
}

/// The usage of a project. `None` if it cannot be read; the export runs anyway.
async fn read_usage(project: &ProjectClient) -> Option<UsageBody> {
    project.call(Method::GET, &[]).timeout(ESTIMATE_TIMEOUT).json::<ProjectBody>().await.ok()?.usage
}

/// The estimated size of the export of a project.
fn export_bytes(usage: &UsageBody) -> u64 {
    usage.bytes + usage.schema_bytes + LINE_BYTES * (usage.documents + usage.schema_versions)
}

/// Reads a file into the project.
pub async fn import(invocation: &Invocation, args: ImportArgs) -> Result {
    if let Some(system) = args.from {
        let prefix = args.strip_prefix.unwrap_or_default();
        let migration = Migration { system, source: args.file, prefix, dry_run: args.dry_run, yes: args.yes };
        return migration.run(invocation, args.message.as_deref()).await;
    }
    invocation.target.refuse_environment("the file")?;
    let failed = |error| Failure::usage(format!("cannot read {}: {error}", args.file.display()));
    let file = File::open(&args.file).map_err(failed)?;
    let total = file.metadata().map_err(failed)?.len();
    let progress = Arc::new(Progress::bytes("Importing", Some(total)));
    let seen = progress.clone();
    let body = stream::iter(Chunks(file)).inspect(move |chunk| {
        seen.add(chunk.as_ref().map_or(0, |chunk| chunk.len() as u64));
    });
    let mode = match args.mode {
        Mode::Create => "create",
        Mode::Merge => "merge",
        Mode::Replace => "replace",
    };
    let call = invocation.project()?.call(Method::POST, &["import"]).query("mode", mode);
    let call = call.query_if("bases", args.change_bases.then_some("change"));
    let call = call.query_if("dry_run", args.dry_run.then_some(true)).query_if("message", args.message);
    let answer: ImportReportBody = call.upload(MEDIA_TYPE, body).await?.json()?;
    drop(progress);
    invocation.out.value(&answer, &answer.project, || {
        let verb = if args.dry_run { "Would import" } else { "Imported" };
        let kinds = [
            ("environments", &answer.environments),
            ("schema versions", &answer.schemas),
            ("configs", &answer.configs),
        ];
        let lines = kinds.map(|(kind, counts)| format!("\n  {kind}: {}", count(counts)));
        format!("{verb} into the project {}:{}", answer.project, lines.concat())
    })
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
