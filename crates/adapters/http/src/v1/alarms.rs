//! The alarms that monitors send for an environment.

use crate::convert::api_key::timestamp;
use crate::convert::invalid;
use crate::extract::{Caller, EnvironmentPath, any_body};
use crate::problem::{Code, Problem};
use crate::routes::routes;
use crate::state::Api;
use axum::Router;
use axum::extract::{Request, State};
use domain::limits::{ALARM_BODY_BYTES_MAX, ALARM_TEXT_BYTES_MAX};
use domain::{AlarmDelivery, AlarmNotice, Digest};
use guardian_api::{AlarmBody, AlarmsBody};
use http::StatusCode;
use std::collections::BTreeMap;
use std::time::Duration;

/// Some monitors give up after a second, and then do not repeat the alarm.
const ANSWERED_WITHIN: Duration = Duration::from_millis(900);

pub(super) fn routes() -> Router<Api> {
    routes![send_alarms]
}

async fn send_alarms(
    State(api): State<Api>,
    Caller(ctx): Caller,
    path: EnvironmentPath,
    request: Request,
) -> Result<StatusCode, Problem> {
    let bytes = any_body(request, &api, ALARM_BODY_BYTES_MAX).await?;
    let body = if bytes.is_empty() { Ok(AlarmsBody::default()) } else { serde_json::from_slice(&bytes) };
    let body = body.map_err(|error| Problem::new(Code::InvalidJson, error.to_string()))?;
    let delivery = AlarmDelivery { environment: path.id(), notices: notices(body)? };

    let late =
        |_| Problem::new(Code::Unavailable, "no leader has taken the alarm within a second; send it again");
    tokio::time::timeout(ANSWERED_WITHIN, api.app.access.receive_alarms(&ctx, delivery))
        .await
        .map_err(late)??;
    Ok(StatusCode::NO_CONTENT)
}

fn notices(body: AlarmsBody) -> Result<Vec<AlarmNotice>, Problem> {
    let Some(alerts) = body.alerts else {
        // All such bodies are one alarm, whatever their labels.
        return Ok(vec![notice(Digest::default(), body.status.as_deref(), &body.labels)?]);
    };

    let dated = |alert: &AlarmBody| {
        let began_at =
            alert.starts_at.as_deref().map(|text| timestamp("alerts.startsAt", text)).transpose()?;
        let start = began_at.map_or_default(|at| at.0).to_be_bytes();
        let labels =
            alert.labels.iter().flat_map(|(name, value)| [name.as_bytes(), b"\0", value.as_bytes(), b"\0"]);
        let id = Digest::of(&labels.chain([&start[..]]).collect::<Vec<_>>());
        Ok(AlarmNotice { began_at, ..notice(id, alert.status.as_deref(), &alert.labels)? })
    };
    alerts.iter().map(dated).collect()
}

fn notice(
    id: Digest,
    status: Option<&str>,
    labels: &BTreeMap<String, String>,
) -> Result<AlarmNotice, Problem> {
    let is_firing = match status {
        None | Some("firing") => true,
        Some("resolved") => false,
        Some(_) => return Err(invalid("status", "must be firing or resolved")),
    };
    // A refusal of a long or odd name would lose the alarm.
    let label = |name: &str| {
        let text = labels.get(name)?;
        Some(text[..text.floor_char_boundary(ALARM_TEXT_BYTES_MAX)].replace(char::is_control, " "))
    };
    let name = label("alertname").unwrap_or_else(|| "unnamed".to_owned());
    Ok(AlarmNotice { id, name, service: label("service"), began_at: None, is_firing })
}
