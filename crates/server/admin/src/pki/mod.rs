//! `guardian pki`: the certificates of the members.

mod files;
mod kubernetes;

use crate::terminal;
use adapter_pki::rotation::RotationStep;
use clap::{Args, Subcommand};
use files::PkiFiles;
use kubernetes::KubernetesArgs;
use std::path::PathBuf;

/// `guardian pki`.
#[derive(Debug, Subcommand)]
pub enum PkiCommand {
    /// List the certificates and when they expire.
    #[command(after_help = "Example: guardian pki list --cluster cluster")]
    List(ClusterFolder),
    /// Issue new certificates, for every member or for some.
    ///
    /// Copy the folder `tls` of each member to its machine. Running nodes use the new files within seconds.
    #[command(after_help = "Example: guardian pki renew --cluster cluster --member node1")]
    Renew(RenewArgs),
    /// Run the next step of a certificate authority rotation.
    ///
    /// There are three steps. First, members trust a new authority in addition to the current one. Second, they get
    /// certificates from the new authority. Third, they stop trusting the former authority. After each step, copy the
    /// folder `tls` of each member to its machine, and wait until all nodes have logged `certificate replaced`.
    #[command(after_help = "Example: guardian pki rotate --cluster cluster")]
    Rotate(ClusterFolder),
    /// Create and renew the Secrets of a cluster on Kubernetes. Runs in a pod.
    ///
    /// Creates `NAME-secrets` and `NAME-peer-tls` for the members, `NAME-ca` with the authority, and `NAME-admin` with
    /// the administrator key. Existing Secrets are kept. Certificates and their authority are renewed a year before
    /// they expire. The steps of a renewal are at least half a day apart.
    #[command(after_help = "Example: guardian pki kubernetes --name guardian --cluster-id prod")]
    Kubernetes(KubernetesArgs),
}

/// The folder of a cluster.
#[derive(Args, Debug)]
pub struct ClusterFolder {
    /// Folder that `guardian init` created, with `ca/ca.key`.
    #[arg(long, value_name = "DIR")]
    cluster: PathBuf,
}

/// `guardian pki renew`.
#[derive(Args, Debug)]
pub struct RenewArgs {
    #[command(flatten)]
    folder: ClusterFolder,
    /// Member whose certificate to renew. May be repeated. Default: every member.
    #[arg(long = "member", value_name = "NAME")]
    members: Vec<String>,
}

pub fn run(command: &PkiCommand) -> anyhow::Result<()> {
    match command {
        PkiCommand::List(folder) => {
            for line in PkiFiles::open(&folder.cluster)?.list()? {
                terminal::print(line);
            }
        }
        PkiCommand::Renew(args) => {
            let renewed = PkiFiles::open(&args.folder.cluster)?.renew(&args.members)?;
            terminal::print(format_args!("Renewed the certificates of {}.", renewed.join(", ")));
            print_copy(&args.folder);
        }
        PkiCommand::Rotate(folder) => {
            let done = match PkiFiles::open(&folder.cluster)?.rotate()? {
                RotationStep::NewAuthority => {
                    "Step 1 of 3: members also trust a new authority. Repeat the command for step 2."
                }
                RotationStep::NewCertificates => {
                    "Step 2 of 3: members have certificates from the new authority. Repeat the command for step 3."
                }
                RotationStep::DropFormer => "Step 3 of 3: members trust only the new authority.",
            };
            terminal::print(done);
            print_copy(folder);
        }
        PkiCommand::Kubernetes(args) => kubernetes::run(args)?,
    }
    Ok(())
}

fn print_copy(folder: &ClusterFolder) {
    terminal::print(format_args!(
        "Copy {}/NAME/tls to the machine of each member now. Running nodes use the files within seconds.",
        folder.cluster.display()
    ));
}
