//! `guardian pki`: the certificates of the members.

mod files;
mod kubernetes;
mod rotate;
#[cfg(test)]
mod tests;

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
    ///
    /// The private keys of the former authorities are not needed. If a new key leaks during the rotation, delete
    /// `ca/ca.key` and `ca/http-ca.key` to start again. Finish the rotation before you add a member.
    #[command(after_help = "Example: guardian pki rotate --cluster cluster")]
    Rotate(PkiRotateArgs),
    /// Create and renew the Secrets of a cluster on Kubernetes. Runs in a pod.
    ///
    /// Creates `NAME-secrets` and `NAME-peer-tls` for the members, `NAME-ca` with the authority, and `NAME-admin` with
    /// the administrator key. Existing Secrets are kept. Certificates and their authority are renewed a year before
    /// they expire. The steps of a renewal are at least half a day apart. The authority for HTTPS, in `NAME-http-ca`, is
    /// never replaced.
    #[command(after_help = "Example: guardian pki kubernetes --name guardian --cluster-id prod")]
    Kubernetes(KubernetesArgs),
}

/// The folder of a cluster.
#[derive(Args, Debug)]
pub struct ClusterFolder {
    /// Folder that `guardian init` created, with its folder `ca`.
    #[arg(long, value_name = "DIR")]
    cluster: PathBuf,
}

/// `guardian pki rotate`.
#[derive(Args, Debug)]
pub struct PkiRotateArgs {
    #[command(flatten)]
    folder: ClusterFolder,
    /// Also replace the HTTPS authority of `guardian init --tls`. Give `ca/http-ca.pem` to every client after the first
    /// step, and again after the third.
    #[arg(long)]
    https: bool,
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
            let files = PkiFiles::open(&args.folder.cluster)?;
            let renewed = files.renew(&args.members)?;
            for authority in [&files.peer_authority, &files.https_authority] {
                if let Some(warning) = authority.rotation_warning()? {
                    terminal::print_error(format_args!("warning: {warning}"));
                }
            }
            terminal::print(format_args!("Renewed the certificates of {}.", renewed.join(", ")));
            print_copy(&args.folder);
        }
        PkiCommand::Rotate(args) => rotate_authorities(&args.folder, args.https)?,
        PkiCommand::Kubernetes(args) => kubernetes::run(args)?,
    }
    Ok(())
}

/// Runs the next step, and says what the operator must do before the one after it.
fn rotate_authorities(folder: &ClusterFolder, with_https: bool) -> anyhow::Result<()> {
    let files = PkiFiles::open(&folder.cluster)?;
    let report = rotate::run(&files, with_https)?;
    for warning in &report.warnings {
        terminal::print_error(format_args!("warning: {warning}"));
    }

    terminal::print(match report.step {
        RotationStep::NewAuthority => {
            "Step 1 of 3: members also trust a new authority. Repeat the command for step 2."
        }
        RotationStep::NewCertificates => {
            "Step 2 of 3: members have certificates from the new authority. Repeat the command for step 3."
        }
        RotationStep::DropFormer => "Step 3 of 3: members trust only the new authority.",
    });
    print_copy(folder);
    if report.step == RotationStep::DropFormer {
        terminal::print(
            "Then restart the nodes one at a time, to end connections that the former authority verified.",
        );
    }

    if report.has_https {
        let file = files.https_authority.cert_file.display();
        terminal::print(match report.step {
            RotationStep::NewAuthority => format!(
                "HTTPS: {file} now has a new authority and the former one. Before step 2, make it the CA file of \
                 every client, proxy and enrolled host. Otherwise they cannot connect after that step."
            ),
            RotationStep::NewCertificates => format!(
                "HTTPS: the certificates are from the new authority too. Clients need {file} as of step 1, and so \
                 does a host with an earlier join token."
            ),
            RotationStep::DropFormer => format!(
                "HTTPS: {file} now has only the new authority. Give it to every client, proxy and enrolled host \
                 again. Until then, they still trust the former one."
            ),
        });
    }
    Ok(())
}

fn print_copy(folder: &ClusterFolder) {
    terminal::print(format_args!(
        "Copy {}/NAME/tls to the machine of each member now. Running nodes use the files within seconds.",
        folder.cluster.display()
    ));
}
