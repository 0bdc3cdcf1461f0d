//! The settings with which Alertmanager uses the API key of a monitor.

use crate::invocation::Invocation;
use crate::output::note;
use crate::prompt;
use guardian_client::api::CreatedApiKeyBody;
use guardian_toolkit::failure::Result;
use serde_json::Value;

/// Prints them on standard error, so that the secret stays the last line of the output.
pub fn print(invocation: &Invocation, key: &CreatedApiKeyBody) -> Result {
    let target = &invocation.target;
    let project = target.project_name()?;
    let servers = target.servers()?;

    // If the secret has gone to a file or a pipe, it must not reach a log as well.
    let is_on_screen = invocation.out.is_terminal() && prompt::is_terminal();
    let secret = if is_on_screen { key.key.expose() } else { "SECRET" };
    let authority = target.ca_file().map_or_default(|path| {
        format!("\n          tls_config: {{ca_file: {}}}", Value::from(path.display().to_string()))
    });

    // Each node gets the alarm, so that it arrives while one of them is down. Repeated deliveries count once.
    let mut lines =
        vec!["\nAdd this to the settings of Alertmanager, and route alerts to it:\n\nreceivers:".to_owned()];
    for environment in key.item.environments.iter().flatten() {
        lines.push(format!("  - name: guardian-{project}-{environment}\n    webhook_configs:"));
        for server in servers {
            let server = server.trim_end_matches('/');
            lines.push(format!(
                "      - url: {server}/api/v1/projects/{project}/environments/{environment}/alarms\n        \
                 send_resolved: true\n        max_alerts: 50\n        http_config:\n          \
                 authorization: {{credentials: {secret}}}{authority}"
            ));
        }
    }
    lines.push(
        "\nGive its route `continue: true`, `group_wait: 10s` and `group_interval: 30s`, so that Guardian soon learns \
         when an alarm begins and ends."
            .to_owned(),
    );
    note(&lines.join("\n"));
    Ok(())
}
