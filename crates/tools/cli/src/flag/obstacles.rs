//! Warns of what works against `flag on`, `kill` or `disable`: other layers, rollouts and scheduled requests. What the
//! caller may not read is left out.

use super::heirs;
use super::summary::FlagOutline;
use crate::invocation::Invocation;
use crate::key_rollout::KeyRollout;
use crate::optional_read::unless_refused;
use crate::output::note;
use guardian_client::ProjectClient;
use guardian_client::api::{ChangeRequestBody, ChangeTargetBody, operations};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// Runs after the switch was made. `verb` is its command. Fails if a kill has missed an heir, or may have.
pub async fn warn(invocation: &Invocation, key: &str, verb: &str) -> Result {
    let here = invocation.target.environment_name();
    let missed = match Box::pin(look_around(invocation, key, verb)).await {
        Ok(missed) => missed,
        Err(failure) if verb == "kill" => {
            let unknown = format!(
                "{key} is killed in {here}, but the environments that inherit it could not be checked"
            );
            return Err(failure.during(unknown).advise("repeat the command"));
        }
        Err(failure) => {
            note(&format!("warning: the other environments could not be checked: {}", failure.message()));
            return Ok(());
        }
    };
    if missed.is_empty() {
        return Ok(());
    }

    let message =
        format!("{key} is killed in {here}, but not in {}, where it is overridden", missed.join(", "));
    let commands: Vec<_> =
        missed.iter().map(|name| invocation.suggestion(&["flag", "kill", key], name)).collect();
    Err(Failure::new(exit::CONFLICT, message)
        .advise(format!("to kill it there too: {}", commands.join("; "))))
}

/// Prints the warnings, and returns the heirs that a kill has missed.
async fn look_around(invocation: &Invocation, key: &str, verb: &str) -> Result<Vec<String>> {
    let project = invocation.project()?;
    let here = invocation.target.environment_name();
    let Some(config) = unless_refused(project.environment(here).config(key).await)? else {
        return Ok(Vec::new());
    };
    let own = FlagOutline::of(&config.content).state;

    let heirs = heirs::names(&project, here).await?;
    let mut missed = Vec::new();
    for name in &heirs {
        let effect = match (verb, state(&project, name, key).await?) {
            ("on", Some("killed")) if own == "on" => "still killed",
            ("disable", Some("on" | "killed")) => "not disabled",
            ("kill", Some(state)) if state != "killed" => {
                missed.push(name.clone());
                continue;
            }
            _ => continue,
        };
        let command = invocation.suggestion(&["flag", verb, key], name);
        note(&format!("warning: {name} overrides the flag, so it is {effect} there: {command}"));
    }
    KeyRollout::warn(invocation, key).await;

    let layers = config.meta.layers.into_iter().flatten().map(|layer| layer.environment);
    let bases: Vec<_> = layers.filter(|name| name != here).collect();
    if verb != "on" {
        warn_of_schedules(invocation, &project, key, &[bases, vec![here.to_owned()], heirs].concat()).await?;
    } else if let Some(base) = killing_base(&project, &bases, key).await? {
        note(&if own == "killed" {
            let command = invocation.suggestion(&["flag", "on", key], base);
            format!("warning: {here} still inherits the kill in {base}. To end that: {command}")
        } else {
            format!(
                "warning: {here} overrides the kill in {base} with its own rule, so it no longer inherits one"
            )
        });
    }
    Ok(missed)
}

async fn state(project: &ProjectClient, environment: &str, key: &str) -> Result<Option<&'static str>> {
    let config = unless_refused(project.environment(environment).config(key).await)?;
    Ok(config.map(|config| FlagOutline::of(&config.content).state))
}

/// The base from which a kill comes. The nearest base is the first.
async fn killing_base<'a>(
    project: &ProjectClient,
    bases: &'a [String],
    key: &str,
) -> Result<Option<&'a str>> {
    let mut found = None;
    for base in bases {
        if state(project, base, key).await? != Some("killed") {
            break;
        }
        found = Some(base.as_str());
    }
    Ok(found)
}

async fn warn_of_schedules(
    invocation: &Invocation,
    project: &ProjectClient,
    key: &str,
    environments: &[String],
) -> Result {
    let is_flag = |target: &ChangeTargetBody| {
        target.name == key && target.environment.as_ref().is_some_and(|name| environments.contains(name))
    };
    let open =
        project.request(operations::list_changes()).query("state", "open").pages::<ChangeRequestBody>();
    for request in unless_refused(open.all().await)?.unwrap_or_default() {
        if let Some(time) = &request.not_before
            && !request.stale
            && request.ends.is_none()
            && request.targets.iter().any(is_flag)
        {
            let id = request.id.to_string();
            let command = invocation.suggestion_in(project, &["change", "withdraw", &id]);
            note(&format!(
                "warning: change request {id} will still change {key} at {time}. To stop it: {command}"
            ));
        }
    }
    Ok(())
}
