//! The variables with which an application uses a new API key.

use crate::invocation::Invocation;
use crate::noun::whole;
use crate::output::note;
use crate::prompt;
use guardian_client::api::{CreatedApiKeyBody, EnvironmentBody, operations};
use guardian_toolkit::context::DEFAULT_ENVIRONMENT;
use guardian_toolkit::failure::Result;

/// Prints the variables on standard error, so that the secret stays the last line of the output. They precede a
/// command and are not exported, because the key would then replace the credential of later commands in that shell.
pub async fn print(invocation: &Invocation, key: &CreatedApiKeyBody) -> Result {
    let target = &invocation.target;
    let mut variables = vec![
        ("GUARDIAN_SERVER", target.servers()?.join(",")),
        ("GUARDIAN_PROJECT", target.project_name()?.to_owned()),
        ("GUARDIAN_ENVIRONMENT", environment(invocation, key).await.unwrap_or_else(|| "NAME".to_owned())),
    ];
    variables.extend(target.ca_file().map(|path| ("GUARDIAN_CA_FILE", path.display().to_string())));

    // If the secret has gone to a file or a pipe, it must not reach a log as well.
    let is_on_screen = invocation.out.is_terminal() && prompt::is_terminal();
    variables.push(("GUARDIAN_TOKEN", if is_on_screen { key.key.expose() } else { "SECRET" }.to_owned()));

    let lines: Vec<String> =
        variables.iter().map(|(name, value)| format!("  {name}={} \\", shell_words::quote(value))).collect();
    note(&format!("\nStart the application with these variables:\n{}\n  COMMAND", lines.join("\n")));
    Ok(())
}

/// The environment that the application most likely reads.
async fn environment(invocation: &Invocation, key: &CreatedApiKeyBody) -> Option<String> {
    let names: Vec<String> = if let Some(scope) = &key.item.environments {
        scope.clone()
    } else {
        let call = whole(invocation.project().ok()?.request(operations::list_environments()));
        let all = call.pages::<EnvironmentBody>().all().await.ok()?;
        all.into_iter().map(|environment| environment.name).collect()
    };
    if let [only] = &names[..] {
        return Some(only.clone());
    }

    let mut likely = invocation.target.chosen_environment().into_iter().chain(["prod", DEFAULT_ENVIRONMENT]);
    likely.find(|likely| names.iter().any(|name| name == likely)).map(str::to_owned)
}
