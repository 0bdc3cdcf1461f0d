//! The connection to the cluster, and the check that its credential is the key of an assistant.

use crate::answer::{ToolFailure, ToolResult};
use guardian_client::api::operation::{ApiRequest, InProject};
use guardian_client::api::{CallerBody, operations};
use guardian_client::{Call, Client, EnvironmentClient};
use guardian_toolkit::context::{Options, Target};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::output::note;

const ADVICE: &str = "create a key with `guardian api-key create NAME --for-assistant`, and give it to this command in \
    GUARDIAN_TOKEN or GUARDIAN_TOKEN_FILE";

#[derive(Debug)]
pub(crate) struct AssistantSession {
    client: Client,
    /// The start of links to the console.
    console: String,
    /// The project that the options name. The key has only one, so they need not.
    named_project: Option<String>,
}

/// The project of the assistant, for one call of a tool.
pub(crate) struct AssistantProject<'a> {
    pub(crate) client: &'a Client,
    pub(crate) name: String,
    console: &'a str,
}

impl AssistantSession {
    /// Fails for any other credential. While no node answers, the tools say so, and the check is theirs.
    pub(crate) async fn open(options: &Options) -> Result<Self> {
        let target = Target::find(options)?;
        let session = Self {
            client: target.client()?,
            console: target.console_url("")?,
            named_project: options.explicit.project.clone(),
        };
        match session.project().await {
            Ok(_) => {}
            Err(ToolFailure::Cluster(error)) if error.is_temporary() => note(&format!("warning: {error}")),
            Err(ToolFailure::Cluster(error)) => return Err(Failure::from(*error).advise(ADVICE)),
            Err(ToolFailure::Usage(message)) => return Err(Failure::usage(message)),
        }
        Ok(session)
    }

    /// Asks for each call, because the file of the credential may have changed since the last one.
    pub(crate) async fn project(&self) -> ToolResult<AssistantProject<'_>> {
        let refusal = |what: &str| ToolFailure::Usage(format!("the credential is {what}; {ADVICE}"));
        let key = match self.client.request(operations::me()).json().await? {
            CallerBody::User(_) => {
                return Err(refusal("a person's sign-in, which an assistant must not use"));
            }
            CallerBody::Key(key) => key.api_key,
        };
        let Some(name) = key.project.filter(|_| key.assistant) else {
            return Err(refusal("an API key that is not limited to proposals"));
        };

        if let Some(named) = self.named_project.as_ref().filter(|named| **named != name) {
            return Err(refusal(&format!("for the project {name}, not {named}")));
        }
        Ok(AssistantProject { client: &self.client, name, console: &self.console })
    }
}

impl AssistantProject<'_> {
    pub(crate) fn request<Response>(&self, request: ApiRequest<InProject, Response>) -> Call<Response> {
        self.client.project(&self.name).request(request)
    }

    pub(crate) fn environment(&self, name: &str) -> EnvironmentClient {
        self.client.environment(&self.name, name)
    }

    pub(crate) fn link(&self, console_path: &str) -> String {
        format!("{}{console_path}", self.console)
    }
}
