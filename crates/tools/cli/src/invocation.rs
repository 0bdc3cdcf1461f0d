//! One run of a client command: its target and its output.

use crate::change::ReviewArgs;
use crate::hints::HintOptions;
use crate::output::{Output, note};
use guardian_client::api::operation::{ApiRequest, InCluster};
use guardian_client::{Call, Client, EnvironmentClient, ProjectClient};
use guardian_toolkit::context::{Options, Target};
use guardian_toolkit::failure::Result;
use std::sync::Once;

/// One run of a client command.
#[derive(Debug)]
pub struct Invocation {
    /// The servers, defaults and credential of the command.
    pub target: Target,
    pub out: Output,
    pub hints: HintOptions,
    /// A command that makes several emergency changes mentions the alert once.
    alert_note: Once,
}

impl Invocation {
    /// Finds the context of the command.
    pub fn new(options: &Options) -> Result<Self> {
        Ok(Self {
            target: Target::find(options)?,
            out: Output::new(options.output),
            hints: HintOptions::of(options),
            alert_note: Once::new(),
        })
    }

    /// A command for an environment of this project, to paste into the shell that runs this command.
    pub fn suggestion(&self, words: &[&str], environment: &str) -> String {
        let words = ["guardian"].into_iter().chain(words.iter().copied()).chain(["--env", environment]);
        shell_words::join(words.chain(self.hints.of_project()))
    }

    /// A command for a project that a file may have named.
    pub fn suggestion_in(&self, project: &ProjectClient, words: &[&str]) -> String {
        let mut words = [&["guardian"], words].concat();
        if self.hints.project().is_none() && self.target.project_name().ok() != Some(project.name()) {
            words.extend(["--project", project.name()]);
        }
        shell_words::join(words.into_iter().chain(self.hints.of_project()))
    }

    /// Prints a note whose commands reach the target of this command.
    pub fn hint(&self, text: &str) {
        note(&self.hints.complete(text));
    }

    pub fn client(&self) -> Result<Client> {
        self.target.client()
    }

    pub fn project(&self) -> Result<ProjectClient> {
        self.target.project()
    }

    /// The project with this name, or else that of the command.
    pub fn project_or_own(&self, name: Option<&str>) -> Result<ProjectClient> {
        name.map_or_else(|| self.project(), |name| Ok(self.client()?.project(name)))
    }

    pub fn environment(&self) -> Result<EnvironmentClient> {
        self.target.environment()
    }

    /// Builds the call of an operation that needs no project.
    pub fn request<Response>(&self, request: ApiRequest<InCluster, Response>) -> Result<Call<Response>> {
        Ok(self.client()?.request(request))
    }

    /// After an emergency change, reminds of its alert.
    pub fn changed(&self, review: &ReviewArgs) {
        if review.emergency.is_some() {
            self.alert_note.call_once(|| {
                self.hint(
                    "note: an emergency change opens an alert, which stays open until it is acknowledged: guardian \
                     alert list",
                );
            });
        }
    }
}

/// The message after a change.
#[derive(Debug)]
pub struct Confirmation {
    /// The name of the changed object.
    pub name: String,
    pub text: String,
}

impl Confirmation {
    /// The confirmation of a change to a named object.
    pub fn new(name: impl Into<String>, text: impl Into<String>) -> Self {
        Self { name: name.into(), text: text.into() }
    }
}
