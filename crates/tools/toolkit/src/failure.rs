//! Failures as users see them: what failed and why, what to do, and the id of the request.

use crate::advice;
use crate::exit;
use crate::output::{ago, inert, inert_output};
use console::style;
use guardian_client::Error;
use guardian_client::api::{Code, DocumentFailureBody, ProblemBody, ProblemCode, ViolationBody};
use serde_json::Value;
use std::error::Error as _;
use std::fmt::{self, Write as _};
use std::io;

/// The result of a command.
pub type Result<T = ()> = std::result::Result<T, Failure>;

/// Maximum number of details that are printed, such as violations.
const SHOWN_MAX: usize = 20;

/// The server's advice for callers of the HTTP API. The command line has its own.
const HTTP_ADVICE: [&str; 3] = [
    "; repeat the request with apply=when_ready to roll it out, which needs no approval",
    "; repeat the request with propose=true to submit it for approval",
    "; repeat the request with propose=true, and apply the change request",
];

/// A failed command.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The exit status.
    pub status: u8,
    /// The code of a refusal by the server.
    pub code: Option<Code>,
    /// The refusal by the server.
    pub problem: Option<Box<ProblemBody>>,
    message: String,
    details: Vec<String>,
    advice: Option<String>,
    request_id: Option<String>,
}

impl Failure {
    /// A failure with an exit status and the reason.
    pub fn new(status: u8, message: impl Into<String>) -> Self {
        Self {
            status,
            code: None,
            problem: None,
            message: message.into(),
            details: Vec::new(),
            advice: None,
            request_id: None,
        }
    }

    /// An exit status without a message, for a result that was already printed.
    pub fn silent(status: u8) -> Self {
        Self::new(status, "")
    }

    pub fn usage(message: impl Into<String>) -> Self {
        Self::new(exit::USAGE, message)
    }

    /// An I/O error on a file or the terminal.
    pub fn io(what: impl fmt::Display, error: &io::Error) -> Self {
        Self::new(exit::FAILED, format!("{what}: {error}"))
    }

    /// Adds advice.
    #[must_use]
    pub fn advise(mut self, advice: impl Into<String>) -> Self {
        self.advice = Some(advice.into());
        self
    }

    /// Adds advice, unless the failure has some.
    #[must_use]
    pub fn or_advise(mut self, advice: impl Into<String>) -> Self {
        self.advice.get_or_insert_with(|| advice.into());
        self
    }

    /// Rewrites the advice, if there is any.
    #[must_use]
    pub fn map_advice(mut self, rewrite: impl FnOnce(&str) -> String) -> Self {
        self.advice = self.advice.as_deref().map(rewrite);
        self
    }

    /// Prefixes the reason with the action that failed.
    #[must_use]
    pub fn during(mut self, what: impl fmt::Display) -> Self {
        self.message = format!("{what}: {}", self.message);
        self
    }

    /// Adds a cause to the reason, unless that has it already.
    #[must_use]
    pub fn because(mut self, cause: &str) -> Self {
        if !self.message.contains(cause) {
            self.message = format!("{} ({cause})", self.message);
        }
        self
    }

    /// Adds a line between the reason and the advice.
    #[must_use]
    pub fn detail(mut self, line: impl Into<String>) -> Self {
        self.details.push(line.into());
        self
    }

    pub fn message(&self) -> &str {
        &self.message
    }

    /// Whether there is nothing to print.
    pub fn is_silent(&self) -> bool {
        self.message.is_empty()
    }

    /// The lines between the reason and the advice.
    pub fn details(&self) -> &[String] {
        &self.details
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", style("error:").for_stderr().red().bold(), inert(&self.message))?;
        for detail in &self.details {
            write!(f, "\n  {}", inert(detail))?;
        }
        if let Some(advice) = &self.advice {
            let advice = inert_output(advice, false);
            write!(f, "\n{} {advice}", style("help:").for_stderr().cyan())?;
        }
        if let Some(id) = &self.request_id {
            write!(f, "\n{}", style(format!("request {id}")).for_stderr().dim())?;
        }
        Ok(())
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let status = status_of(&error);
        let message = match &error {
            Error::Refused(problem) => match &problem.code {
                ProblemCode::Known(Code::ApprovalRequired) => {
                    HTTP_ADVICE.iter().fold(problem.detail.clone(), |text, advice| text.replace(advice, ""))
                }
                ProblemCode::Known(Code::UnsafeChange) => cause_of_hazard(&problem.detail).to_owned(),
                ProblemCode::Known(_) => with_subject(problem),
                // The code is from a newer server and unknown to this client, so print it as it is.
                ProblemCode::Unknown(code) => format!("{} ({code})", problem.detail),
            },
            _ => with_cause(&error),
        };
        Self {
            status,
            code: error.code(),
            problem: error.problem().cloned().map(Box::new),
            message,
            details: error.problem().map_or_default(details),
            advice: advice::of(&error),
            request_id: error.request_id().map(str::to_owned),
        }
    }
}

/// The detail of `unsafe_change` without its advice for callers of the HTTP API.
pub fn cause_of_hazard(detail: &str) -> &str {
    let cause =
        detail.rsplit_once("; if that is intended, repeat the request").map_or(detail, |(cause, _)| cause);
    cause.trim_end_matches("; seal=true stores such values as secrets")
}

/// The detail of a refusal. If it begins with a verb, its subject is the field.
fn with_subject(problem: &ProblemBody) -> String {
    match (&problem.field, problem.detail.split(' ').next()) {
        (Some(field), Some("is" | "has" | "must" | "may" | "needs")) => format!("{field} {}", problem.detail),
        _ => problem.detail.clone(),
    }
}

/// The exit status of an error. For an unknown code of a newer server, the HTTP status decides.
fn status_of(error: &Error) -> u8 {
    let Some(problem) = error.problem() else {
        return match error {
            _ if advice::is_certificate_refused(error) => exit::FAILED,
            Error::JobToken { is_temporary: true, .. }
            | Error::Unavailable { .. }
            | Error::InvalidAnswer { status: 429 | 502..=504, .. } => exit::UNAVAILABLE,
            Error::OutcomeUnknown { .. } => exit::UNKNOWN,
            Error::SignedOut
            | Error::CredentialFile { .. }
            | Error::JobToken { .. }
            | Error::InvalidAnswer { status: 401 | 403 | 407, .. } => exit::FORBIDDEN,
            Error::Invalid(_) | Error::InvalidAnswer { status: 413 | 414 | 431, .. } => exit::USAGE,
            _ => exit::FAILED,
        };
    };
    match (error.code(), problem.status) {
        (
            Some(
                Code::ValidationFailed
                | Code::SchemaBreaksDocuments
                | Code::ChangeBreaksDocuments
                | Code::ContractViolated,
            ),
            _,
        ) => exit::INVALID,
        (Some(Code::OutcomeUnknown), _) => exit::UNKNOWN,
        // Unlike a conflict, these do not end when the command is repeated.
        (Some(Code::SecretsNotConfigured | Code::SecretLost), _) => exit::FAILED,
        (Some(Code::ChangeStale), _) => exit::STALE,
        (Some(Code::Contended), _) | (_, 429 | 503) => exit::UNAVAILABLE,
        (Some(Code::UnknownSchema), _) | (_, 404 | 410) => exit::NOT_FOUND,
        (_, 409 | 412) => exit::CONFLICT,
        (_, 401 | 403) => exit::FORBIDDEN,
        (_, 400 | 413 | 414 | 415 | 422 | 431) => exit::USAGE,
        _ => exit::FAILED,
    }
}

/// The violations, documents or lines that a refusal names.
fn details(problem: &ProblemBody) -> Vec<String> {
    let mut lines: Vec<String> = problem.errors.iter().flatten().map(violation).collect();
    if let (Some(version), Some(by)) = (problem.current_version, &problem.updated_by) {
        let when = problem.updated_at.as_deref().map_or_default(ago);
        lines.push(format!("it has version {version}, written {when} by {by}"));
    }
    for failure in problem.failures.iter().flatten() {
        lines.push(failing(failure));
    }
    for conflict in problem.conflicts.iter().flatten() {
        let value = |value: &Option<Value>| value.as_ref().map_or("nothing".to_owned(), Value::to_string);
        let from = value(&conflict.from);
        let to = value(&conflict.to);
        let kill = match &conflict.killed_in[..] {
            [] => String::new(),
            environments => format!(" (the flag is killed in {})", environments.join(" and ")),
        };
        // The server leaves out long values, and a text is unreadable on one line.
        let is_text = |value: &Value| value.as_str().is_some_and(|text| text.contains('\n'));
        let mut quoted = conflict.from.iter().chain(&conflict.to).peekable();
        let sides = if quoted.peek().is_none() || quoted.any(is_text) {
            format!("changed on both sides; see `guardian diff {} --from SOURCE --to TARGET`", conflict.key)
        } else {
            format!("{from}, but {to} in the target")
        };
        lines.push(format!("{} {}{kill}: {sides}", conflict.key, conflict.pointer));
    }
    for refused in problem.refused.iter().flatten() {
        // That is the mode of a layer, which `import --mode` does not set.
        let detail = refused.detail.trim_end_matches("; choose the mode replace or merge");
        lines.push(format!("line {}: {}", refused.line, cause_of_hazard(detail)));
        lines.extend(refused.errors.iter().flatten().map(violation));
    }
    let total = usize::try_from(problem.total.unwrap_or_default()).unwrap_or(usize::MAX).max(lines.len());
    lines.truncate(SHOWN_MAX);
    if total > lines.len() {
        lines.push(format!("and {} more", total - lines.len()));
    }
    lines
}

fn violation(violation: &ViolationBody) -> String {
    let place = if violation.pointer.is_empty() { "the document" } else { &violation.pointer };
    // The message may quote the schema of a contract, which an instance has written.
    inert(&format!("{place}: {}", violation.message))
}

/// A document that fails a schema, with its first violations.
pub fn failing(failure: &DocumentFailureBody) -> String {
    let mut line = format!("{}/{}", failure.environment, failure.key);
    for error in &failure.errors {
        // Writing to a `String` cannot fail.
        let _ = write!(line, "  {}", violation(error));
    }
    line
}

/// An error with its innermost cause, which is the most specific one.
fn with_cause(error: &Error) -> String {
    let mut cause = error.source();
    while let Some(next) = cause.and_then(|cause| cause.source()) {
        cause = Some(next);
    }
    let text = error.to_string();
    match cause.map(ToString::to_string) {
        Some(cause) if !text.contains(&cause) => format!("{text}: {cause}"),
        _ => text,
    }
}
