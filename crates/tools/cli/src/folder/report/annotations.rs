//! Errors in the formats that CI services show beside the lines of a pull request.

use super::faults::FileFault;
use crate::output::inert;
use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use clap::Args;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::output::note_workflow_command;
use serde_json::{Value, json};
use std::path::PathBuf;

/// Where the errors of a plan are reported.
#[derive(Args, Debug)]
pub struct AnnotationArgs {
    /// Also print errors as annotations of GitHub Actions, on standard error
    #[arg(long)]
    github_annotations: bool,
    /// Also write errors to this file, as a Code Quality report of GitLab
    #[arg(long, value_name = "FILE")]
    gitlab_report: Option<PathBuf>,
}

impl AnnotationArgs {
    pub fn is_wanted(&self) -> bool {
        self.github_annotations || self.gitlab_report.is_some()
    }

    /// Reports the errors. GitLab needs a report also if there are none.
    pub fn write(&self, faults: &[FileFault]) -> Result {
        for fault in faults.iter().filter(|_| self.github_annotations) {
            note_workflow_command(&workflow_command(fault));
        }
        let Some(path) = &self.gitlab_report else { return Ok(()) };
        let report: Value = faults.iter().map(code_quality_issue).collect();
        std::fs::write(path, format!("{report:#}\n")).map_err(|error| Failure::io(path.display(), &error))
    }
}

/// See <https://docs.github.com/actions/reference/workflow-commands-for-github-actions>.
fn workflow_command(FileFault { path, line, check, message, .. }: &FileFault) -> String {
    let data = |text: &str| text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A");
    let property = |text: &str| data(text).replace(':', "%3A").replace(',', "%2C");
    format!("error file={},line={line},title={}::{}", property(path), property(check), data(&inert(message)))
}

/// See <https://docs.gitlab.com/ci/testing/code_quality/>. GitLab shows one issue for each fingerprint.
fn code_quality_issue(FileFault { path, line, check, message, .. }: &FileFault) -> Value {
    let fingerprint = digest(&SHA256, format!("{path}\0{message}").as_bytes());
    json!({
        "description": inert(message),
        "check_name": check,
        "fingerprint": URL_SAFE_NO_PAD.encode(fingerprint),
        "severity": "blocker",
        "location": { "path": path, "lines": { "begin": line } },
    })
}
