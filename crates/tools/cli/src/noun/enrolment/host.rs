//! `guardian enrolment`: the enrolled instances of a project, and the enrolment of this host.

use super::access::{environments, labels, prefixes};
use crate::change::DirectChangeArgs;
use crate::invocation::{Confirmation, Invocation};
use crate::noun::{scope, whole};
use crate::output::{ListTable, ago};
use clap::{Args, Subcommand};
use guardian_client::api::operation::{ApiRequest, InCluster};
use guardian_client::api::{
    Code, EnrolledInstanceBody, InstanceAssertionBody, InstanceCertificateBody, NoBody, ShortLivedTokenBody,
    operations,
};
use guardian_client::{Credential, EnrolmentFolder, Error, ShortLivedCredential};
use guardian_toolkit::failure::{Failure, Result};
use serde::de::DeserializeOwned;
use std::path::PathBuf;

const NEW_TOKEN: &str =
    "the join token may be deleted, expired or used up; get a new one: guardian join-token create NAME";
const ENROL_AGAIN: &str =
    "check this host's clock; if it was deregistered, enrol it into an empty folder with a new join token";

/// `guardian enrolment`.
#[derive(Debug, Subcommand)]
pub enum EnrolmentVerb {
    /// List the enrolled instances of the project
    #[command(after_help = "Example: guardian enrolment list")]
    List,
    /// End the access of an enrolled instance immediately
    #[command(after_help = "Example: guardian enrolment deregister web-1")]
    Deregister {
        /// Id of the instance, as `guardian enrolment list` shows it
        id: String,
        #[command(flatten)]
        change: DirectChangeArgs,
    },
    /// Enrol this host with a join token. Commands then use the folder in `GUARDIAN_ENROLMENT`
    #[command(
        after_help = "Example: guardian enrolment join web-1 --token-file join.token --folder /var/lib/guardian"
    )]
    Join {
        /// Id of the instance, unique in the project
        id: String,
        /// File with the join token
        #[arg(long, value_name = "FILE")]
        token_file: PathBuf,
        #[command(flatten)]
        folder: EnrolmentFolderArg,
    },
    /// Print a token for 15 minutes, for another program on this enrolled host
    #[command(after_help = "Example: guardian enrolment token --folder /var/lib/guardian")]
    Token(EnrolmentFolderArg),
    /// Print a client certificate for 24 hours. Its private key is key.pem in the folder
    #[command(after_help = "Example: guardian enrolment certificate --folder /var/lib/guardian")]
    Certificate(EnrolmentFolderArg),
}

/// The folder of this host's enrolment.
#[derive(Args, Debug)]
pub struct EnrolmentFolderArg {
    /// Folder with the private key and the enrolment of this host
    #[arg(long, value_name = "FOLDER", env = "GUARDIAN_ENROLMENT", hide_env = true)]
    folder: PathBuf,
}

pub async fn run(invocation: &Invocation, command: EnrolmentVerb) -> Result {
    let out = &invocation.out;
    match command {
        EnrolmentVerb::List => {
            let all = whole(invocation.project()?.request(operations::list_enrolled_instances()))
                .pages()
                .all()
                .await?;
            let table = ListTable::new("enrolled instances", "ID", |instance: &EnrolledInstanceBody| {
                instance.id.clone()
            })
            .column("ENROLLED", |instance| ago(&instance.enrolled_at))
            .column("JOIN TOKEN", |instance| instance.join_token.clone())
            .minor_column("ENVIRONMENTS", |instance| environments(&instance.access))
            .column_if_used(&all, "PREFIXES", |instance| prefixes(&instance.access))
            .minor_column("LABELS", |instance| labels(&instance.access));
            out.list(&all, &table)
        }
        EnrolmentVerb::Deregister { id, change } => {
            let call = invocation.project()?.request(operations::deregister_instance(&id));
            let done = |_: &NoBody| Confirmation::new(&id, format!("Deregistered the instance {id}."));
            invocation.change(call, &change.into(), done).await
        }
        EnrolmentVerb::Join { id, token_file, folder } => {
            let folder = EnrolmentFolder::new(folder.folder);
            let advice = if folder.enrolment()?.is_some() { ENROL_AGAIN } else { NEW_TOKEN };
            let credential = ShortLivedCredential::joining(folder.clone(), token_file, &id);
            let client = invocation.target.client_as(Credential::ShortLived(credential))?;
            // The credential enrols the host when it is first used, so any request will do.
            client.request(operations::me()).send().await.map_err(|error| refused(error, advice))?;

            let other = || {
                Failure::usage("the folder has the enrolment of another instance")
                    .advise("use another folder")
            };
            let enrolled = folder.enrolment()?.filter(|enrolment| enrolment.id == id).ok_or_else(other)?;
            out.value(&enrolled, &id, || format!("Enrolled {id} in the project {}.", enrolled.access.project))
        }
        EnrolmentVerb::Token(folder) => {
            let issued: ShortLivedTokenBody =
                prove(invocation, folder, operations::create_instance_token).await?;
            out.value(&issued, issued.access_token.expose(), || issued.access_token.expose().to_owned())
        }
        EnrolmentVerb::Certificate(folder) => {
            let issued: InstanceCertificateBody =
                prove(invocation, folder, operations::create_instance_certificate).await?;
            out.value(&issued, &issued.certificate, || issued.certificate.trim_end().to_owned())
        }
    }
}

/// Presents the assertion of this host  to an operation.
async fn prove<T: DeserializeOwned>(
    invocation: &Invocation,
    folder: EnrolmentFolderArg,
    operation: fn(&InstanceAssertionBody) -> ApiRequest<InCluster, T>,
) -> Result<T> {
    let folder = EnrolmentFolder::new(folder.folder);
    let reach = "this gives all the access that this host has";
    let project = folder.enrolment()?.map(|enrolment| enrolment.access.project);
    scope::refuse_project(invocation, project.as_deref(), reach)?;
    scope::refuse_environment(invocation, reach)?;

    let body = InstanceAssertionBody::new(folder.assertion()?);
    // The credential brings the pinned certificate authority.
    let client =
        invocation.target.client_as(Credential::ShortLived(ShortLivedCredential::enrolled(folder)))?;
    let answer = client.request(operation(&body)).json().await;
    answer.map_err(|error| refused(error, ENROL_AGAIN))
}

/// Replaces the advice to sign in, which a host cannot follow.
fn refused(error: Error, advice: &str) -> Failure {
    let failure = Failure::from(error);
    if failure.code == Some(Code::Unauthenticated) { failure.advise(advice) } else { failure }
}
