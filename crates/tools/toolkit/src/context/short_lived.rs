//! The environment variables with which a command gets short-lived tokens instead of using an API key.

use crate::failure::{Failure, Result};
use guardian_client::{EnrolmentFolder, GitHubJob, ShortLivedCredential};
use std::env;

/// The folder of `guardian enrolment join`.
const FOLDER: &str = "GUARDIAN_ENROLMENT";
/// The name of a trust rule, as `RULE` or `PROJECT/RULE`.
const RULE: &str = "GUARDIAN_TRUST_RULE";
/// The token to exchange, or the path of a file with it.
const TOKEN: &str = "GUARDIAN_OIDC_TOKEN";
const TOKEN_FILE: &str = "GUARDIAN_OIDC_TOKEN_FILE";
/// The audience that a trust rule has by default.
const AUDIENCE: &str = "guardian";

/// The credential that the variables describe, if any. `project` is that of the command.
pub(super) fn from_variables(project: Result<&str>) -> Result<Option<ShortLivedCredential>> {
    let given = |name| env::var(name).ok().filter(|value| !value.trim().is_empty());
    let Some(rule) = given(RULE) else {
        return Ok(given(FOLDER).map(|path| ShortLivedCredential::enrolled(EnrolmentFolder::new(path))));
    };
    let (project, rule) = match rule.split_once('/') {
        Some(both) => both,
        None => (project?, rule.as_str()),
    };
    let job = match (given(TOKEN), given(TOKEN_FILE)) {
        (Some(token), _) => match GitHubJob::of_token(token.trim()) {
            Some(job) => job,
            None => return Ok(Some(ShortLivedCredential::exchanging(project, rule, token.trim()))),
        },
        (None, Some(file)) => return Ok(Some(ShortLivedCredential::exchanging_file(project, rule, file))),
        (None, None) => GitHubJob::current(AUDIENCE).ok_or_else(|| {
            Failure::usage(format!("{RULE} needs a token to exchange")).advise(format!(
                "set {TOKEN} or {TOKEN_FILE}; in GitHub Actions, give the job `id-token: write`"
            ))
        })?,
    };
    Ok(Some(ShortLivedCredential::exchanging_github(project, rule, job)))
}
