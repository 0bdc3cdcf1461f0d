//! The tools that list and explain.

use crate::answer::{ToolResult, fitted};
use crate::arguments::{ToolArguments, usage};
use crate::session::AssistantProject;
use guardian_client::Call;
use guardian_client::api::{ChangeRequestBody, ConfigDifferenceBody, Document, EffectBody, List, operations};
use guardian_toolkit::given_time::GivenTime;
use serde_json::{Value, json};

const PAGE_SIZE: usize = 20;
/// Keys have short items.
const KEYS_PAGE_SIZE: usize = 50;
/// Maximum number of pages that one call of `history` reads.
const HISTORY_PAGES_MAX: usize = 50;
/// The number of change requests that `recent_changes` lists.
const REQUESTS_MAX: usize = 10;

/// The model gets the JSON of the page as it is.
fn paged<Response>(call: Call<Response>, arguments: &ToolArguments, size: usize) -> Call {
    call.untyped().query("page_size", size).query_if("page_token", arguments.text("page_token"))
}

pub(crate) async fn search(project: &AssistantProject<'_>, arguments: &ToolArguments) -> ToolResult {
    let call = match arguments.text("text") {
        Some(text) => {
            paged(project.request(operations::search_configs()).query("q", text), arguments, PAGE_SIZE)
        }
        None => paged(project.request(operations::list_last_uses()), arguments, KEYS_PAGE_SIZE),
    };
    let call = call.query_if("environment", arguments.text("environment"));
    Ok(fitted(&call.query_if("prefix", arguments.text("prefix")).json::<Value>().await?))
}

/// The activity has the changed values, and the changes of the bases. The history of a config has neither.
pub(crate) async fn history(project: &AssistantProject<'_>, arguments: &ToolArguments) -> ToolResult {
    let key = arguments.needed_text("key")?;
    let call = project
        .request(operations::list_activity())
        .untyped()
        .query("environment", arguments.needed_text("environment")?);
    let call = call.query("prefix", key).query("include", "values").query("page_size", PAGE_SIZE);

    // The activity takes only a prefix, so a page may have nothing but longer keys.
    let mut token = arguments.text("page_token").map(str::to_owned);
    let mut items = Vec::new();
    for _ in 0..HISTORY_PAGES_MAX {
        let page: List<Value> = call.another().query_if("page_token", token.take()).json().await?;
        items.extend(page.items.into_iter().filter(|item| item["key"].is_null() || item["key"] == key));
        token = Some(page.next_page_token).filter(|token| !token.is_empty());
        if token.is_none() || items.len() >= PAGE_SIZE / 2 {
            break;
        }
    }
    Ok(fitted(&json!({"items": items, "next_page_token": token})))
}

pub(crate) async fn recent_changes(project: &AssistantProject<'_>, arguments: &ToolArguments) -> ToolResult {
    let since = arguments.text("since").map(GivenTime::past).transpose();
    let since = since.map_err(|reason| usage(format!("since: {reason}")))?;

    // A token holds for one list, and a time such as 2h has moved by the next call. So the token carries the time.
    let (since, token) = match arguments.text("page_token").map(|token| token.split_once('/')) {
        None => (since.as_ref().map(GivenTime::timestamp), None),
        Some(Some((since, token))) => (Some(since).filter(|since| !since.is_empty()), Some(token)),
        Some(None) => return Err(usage("page_token must be a next_page_token of recent_changes")),
    };
    let call = project
        .request(operations::list_activity())
        .untyped()
        .query("include", "values")
        .query("page_size", PAGE_SIZE);
    let call = call.query_if("environment", arguments.text("environment")).query_if("from", since);
    let mut answer: Value = call.query_if("page_token", token).json().await?;
    if let Some(next) = answer["next_page_token"].as_str().filter(|next| !next.is_empty()) {
        answer["next_page_token"] = format!("{}/{next}", since.unwrap_or_default()).into();
    }
    if token.is_some() {
        return Ok(fitted(&answer));
    }

    // An alert of one environment can have its cause in another, so these are of the whole project.
    let alerts = project
        .request(operations::list_alerts())
        .untyped()
        .query("state", "open")
        .query("page_size", PAGE_SIZE);
    let alerts: List<Value> = alerts.json().await?;
    answer["has_more_alerts"] = (!alerts.next_page_token.is_empty()).then_some(true).into();
    answer["open_alerts"] = alerts.items.into();

    // An aborted rollout has made no version, so only its request tells of it.
    let requests =
        project.request(operations::list_changes()).query_if("environment", arguments.text("environment"));
    let requests: List<ChangeRequestBody> = requests.query("page_size", REQUESTS_MAX).json().await?;
    let brief = |request: &ChangeRequestBody| {
        let ChangeRequestBody { id, state, message, reason, created_at, guard, .. } = request;
        let keys: Vec<_> = request.targets.iter().map(|target| &target.name).collect();
        let guard = guard.as_ref().map(|guard| &guard.state);
        json!({
            "change_request": id, "state": state, "guard": guard, "keys": keys, "created_at": created_at,
            "environments": request.impact.environments, "message": message, "reason": reason,
        })
    };
    answer["latest_requests"] = requests.items.iter().map(brief).collect();
    Ok(fitted(&answer))
}

pub(crate) async fn compare(project: &AssistantProject<'_>, arguments: &ToolArguments) -> ToolResult {
    let call = paged(project.request(operations::compare_environments()), arguments, PAGE_SIZE);
    let call = call.query("from", arguments.needed_text("from")?).query("to", arguments.needed_text("to")?);
    let page: List<ConfigDifferenceBody> = call.query_if("prefix", arguments.text("prefix")).json().await?;

    // A config that only one environment has would fill the answer with its whole document.
    let item = |config: &ConfigDifferenceBody| {
        let diff = (config.from.is_some() && config.to.is_some()).then_some(&config.text);
        json!({"key": config.key, "state": config.state, "diff": diff})
    };
    let items: Vec<_> = page.items.iter().map(item).collect();
    Ok(fitted(&json!({"items": items, "next_page_token": page.next_page_token})))
}

pub(crate) async fn evaluate_flag(project: &AssistantProject<'_>, arguments: &ToolArguments) -> ToolResult {
    let context: Document = serde_json::from_str(arguments.text("context_json").unwrap_or("{}"))
        .map_err(|error| usage(format!("context_json is not JSON: {error}")))?;
    let environment = project.environment(arguments.needed_text("environment")?);
    let evaluated = environment.evaluate_flag(arguments.needed_text("key")?, &context).await?;

    let mut answer = fitted(&json!({
        "variant": evaluated.variant,
        "reason_code": evaluated.reason,
        "value_json": evaluated.value.as_ref().map(Document::as_str),
    }));
    if evaluated.value.is_none() {
        answer["note"] = "The flag serves nothing, so applications use the default in their code.".into();
    }
    Ok(answer)
}

pub(crate) async fn explain_rollout(project: &AssistantProject<'_>, arguments: &ToolArguments) -> ToolResult {
    let id = arguments.needed_number("change_request")?;
    let mut request: ChangeRequestBody = project.request(operations::get_change(id)).json().await?;
    let effects = diffs(&request.effects.take().unwrap_or_default());
    let link = project.link(&request.console_path);
    // A long list loses its end, and the newest comments matter most.
    request.comments.iter_mut().for_each(|comments| comments.reverse());

    let mut body = serde_json::to_value(&request).map_err(|error| usage(error.to_string()))?;
    body["effects"] = effects;
    body["link"] = link.into();
    Ok(fitted(&body))
}

/// The effects of a change with their diffs as text, and without their documents.
pub(crate) fn diffs(effects: &[EffectBody]) -> Value {
    let diff = |effect: &EffectBody| {
        let is_incomplete = [effect.truncated, effect.too_large].contains(&Some(true)).then_some(true);
        json!({"action": effect.action, "target": effect.name, "diff": effect.text, "is_incomplete": is_incomplete,
            "loses_schema": effect.unbound})
    };
    effects.iter().map(diff).collect()
}

pub(crate) async fn readers(project: &AssistantProject<'_>, arguments: &ToolArguments) -> ToolResult {
    let environment = arguments.needed_text("environment")?;
    if let Some(key) = arguments.text("key") {
        // The list would take a misspelt key for one that nobody runs.
        project
            .environment(environment)
            .request(operations::get_config(key))
            .query("reveal", false)
            .send()
            .await?;
    }

    let call = project.environment(environment).request(operations::list_instances());
    let call = call.query_if("key", arguments.text("key")).query_if("state", arguments.text("state"));
    Ok(fitted(&paged(call, arguments, PAGE_SIZE).json::<Value>().await?))
}
