//! Finds the environments that a kill in their base does not reach, because their layer overrides the rule or the state.

use super::summary::FlagOutline;
use crate::invocation::Invocation;
use crate::output::note;
use guardian_client::Method;
use guardian_client::api::EnvironmentBody;
use guardian_toolkit::failure::Result;

/// Warns of each such environment that the caller may read.
pub async fn warn_of_survivors(invocation: &Invocation, key: &str) -> Result {
    let project = invocation.project()?;
    let mut others: Vec<EnvironmentBody> =
        project.call(Method::GET, &["environments"]).pages().all().await.unwrap_or_default();
    let mut bases = vec![invocation.target.environment_name().to_owned()];
    while let Some(base) = bases.pop() {
        let heirs: Vec<_> = others.extract_if(.., |other| other.base.as_ref() == Some(&base)).collect();
        for EnvironmentBody { name, .. } in heirs {
            let config = project.environment(&name).config(key).await;
            if config.is_ok_and(|config| FlagOutline::of(&config.content).state != "killed") {
                let command = invocation.suggestion(&["flag", "kill", key], &name);
                note(&format!("warning: {name} overrides the flag, so it is not killed there: {command}"));
            }
            bases.push(name);
        }
    }
    Ok(())
}
