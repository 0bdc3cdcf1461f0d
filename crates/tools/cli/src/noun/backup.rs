//! `guardian cluster backup`: the whole cluster as a file.

use super::transfer::ESTIMATE_TIMEOUT;
use crate::download::{ContentCheck, DownloadBody, STANDARD_OUTPUT, save};
use crate::invocation::Invocation;
use crate::output::Progress;
use backup_files::{BackupFiles, BackupName, Encryptor, Keys, Upload};
use clap::Args;
use guardian_client::Download;
use guardian_client::api::{ProjectBody, operations};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};

/// The label of the progress bar.
const WHAT: &str = "Backing up";
/// Typical size of a config version's metadata and audit entry in a backup. The document is not included.
const VERSION_BYTES: u64 = 850;

/// `guardian cluster backup`.
#[derive(Args, Debug)]
pub struct BackupArgs {
    /// File to create, or `s3://BUCKET/PREFIX`. In a folder or a bucket, the file is named after the cluster and the
    /// revision. A bucket needs a link of 3 Mbit/s. Use - for standard output, with `set -o pipefail` to notice an
    /// incomplete backup
    #[arg(long, value_name = "PATH")]
    to: PathBuf,
    /// Encrypt the backup with the keys in this file
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// Back up one node's local state, which may be stale. Works without a leader
    #[arg(long)]
    stale: bool,
}

/// Writes a backup.
pub async fn run(invocation: &Invocation, args: BackupArgs) -> Result {
    let encryptor = args.key.as_deref().map(encryptor).transpose()?;
    let call = invocation.request(operations::backup_cluster())?;
    let call = call.query_if("consistency", args.stale.then_some("stale"));
    let total = if io::stderr().is_terminal() { estimate(invocation).await } else { None };
    if let Some(bucket) = args.to.to_str().filter(|to| BackupFiles::is_bucket(to)) {
        let files = BackupFiles::open(bucket, Path::new(""), None).map_err(|error| failed(bucket, &error))?;
        let download = call.download().await?;
        let name = name(&download)?;
        let body = DownloadBody::new(download, ContentCheck::backup(), encryptor);
        return send(invocation, body, total, &files, &name).await;
    }
    let download = call.download().await?;
    let is_folder = args.to != Path::new(STANDARD_OUTPUT) && args.to.is_dir();
    let path = if is_folder { args.to.join(name(&download)?.to_string()) } else { args.to };
    let body = DownloadBody::new(download, ContentCheck::backup(), encryptor);
    save(&invocation.out, body, Progress::bytes(WHAT, total), &path).await
}

/// The estimated size of the backup, in bytes. `None` if the estimate fails or times out; the backup runs anyway.
async fn estimate(invocation: &Invocation) -> Option<u64> {
    let sum = async {
        let projects = invocation.request(operations::list_projects()).ok()?.pages::<ProjectBody>();
        let mut bytes = 0;
        for project in projects.all().await.ok()? {
            let call = invocation.client().ok()?.project(&project.name).request(operations::get_project());
            let usage = call.json::<ProjectBody>().await.ok()?.usage?;
            bytes += usage.bytes + usage.history_bytes + usage.schema_bytes;
            bytes += VERSION_BYTES * (usage.documents + usage.history_versions + usage.schema_versions);
        }
        Some(bytes)
    };
    tokio::time::timeout(ESTIMATE_TIMEOUT, sum).await.ok()?
}

fn encryptor(file: &Path) -> Result<Encryptor> {
    let keys = user_files::fs::read_to_string(file).and_then(|text| Keys::parse(&text));
    let encryptor = keys.and_then(|keys| Encryptor::new(&keys));
    encryptor.map_err(|error| Failure::usage(format!("cannot use the keys in {}: {error}", file.display())))
}

/// The name of the backup in a folder or a bucket.
fn name(download: &Download) -> Result<BackupName> {
    let name = name_of(download.header("guardian-cluster-id"), download.header("guardian-revision"));
    name.ok_or_else(|| Failure::new(exit::FAILED, "the response does not name the cluster and the revision"))
}

/// Builds the file name from response headers. Validates them, so that a server cannot name a path outside the folder.
fn name_of(cluster: Option<&str>, revision: Option<&str>) -> Option<BackupName> {
    let is_id = |id: &&str| id.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    let cluster = cluster.filter(is_id)?.to_owned();
    Some(BackupName { cluster, revision: revision?.parse().ok()?, after: None })
}

/// Writes a backup to a bucket.
async fn send(
    invocation: &Invocation,
    content: DownloadBody,
    total: Option<u64>,
    files: &BackupFiles,
    name: &BackupName,
) -> Result {
    let to = files.display_path(name).display().to_string();
    let mut upload = files.begin(name, "").await.map_err(|error| failed(&to, &error))?;
    if let Err(error) = copy(content, total, &mut upload, &to).await {
        upload.abort().await;
        return Err(error);
    }
    let bytes = upload.finish().await.map_err(|error| failed(&to, &error))?;
    invocation.out.text(&format!("Wrote {bytes} bytes to {to}."))
}

async fn copy(mut content: DownloadBody, total: Option<u64>, upload: &mut Upload, to: &str) -> Result {
    let progress = Progress::bytes(WHAT, total);
    while let Some(chunk) = content.chunk().await? {
        progress.add(chunk.len() as u64);
        upload.write(chunk).await.map_err(|error| failed(to, &error))?;
    }
    Ok(())
}

fn failed(to: &str, error: &io::Error) -> Failure {
    Failure::io(format_args!("cannot write to {to}"), error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_cannot_choose_the_folder() {
        let name = |cluster| name_of(Some(cluster), Some("7")).map(|name| name.to_string());
        assert_eq!(name("prod-2").as_deref(), Some("prod-2-7.backup"));
        for cluster in ["../prod", "/etc/prod", "a/b"] {
            assert_eq!(name(cluster), None, "{cluster}");
        }
    }
}
