//! Reads of configs, with the paths and parameters of Guardian's API.

use super::access::ListenerAccess;
use super::answer::{AgentResponse, Refusal};
use super::query::ReadParameters;
use super::served::ServedConfigs;
use super::{Source, secrets};
use crate::core::FollowedEnvironment;
use guardian_client::api::{ConfigBody, ConfigItem, ConfigMeta, List, WatchPut};
use guardian_toolkit::follow::Pattern;
use hyper::header::{ETAG, IF_NONE_MATCH};
use hyper::{HeaderMap, StatusCode};
use percent_encoding::percent_decode_str;
use std::ops::Bound;
use std::sync::Arc;
use tokio::time::{Instant, timeout_at};

const ROOT: &str = "/api/v1/projects/";

/// Responds to reads of a config, its document, or a list of configs.
pub async fn answer(
    source: &Source,
    access: &ListenerAccess,
    path: &str,
    query: &str,
    headers: &HeaderMap,
) -> Result<AgentResponse, Refusal> {
    let unknown =
        || Refusal::not_served("the agent serves only /status and the config paths of Guardian's API");
    let segments = path.strip_prefix(ROOT).ok_or_else(unknown)?.split('/');
    let segments: Vec<_> = segments.map(|segment| percent_decode_str(segment).decode_utf8_lossy()).collect();
    let segments: Vec<&str> = segments.iter().map(AsRef::as_ref).collect();
    let [project, "environments", environment, "configs", rest @ ..] = &segments[..] else {
        return Err(unknown());
    };

    let followed = source.followed.get(*environment).filter(|_| *project == source.project);
    let followed =
        followed.ok_or_else(|| Refusal::not_served(format!("{project}/{environment} is not followed")))?;

    let query = ReadParameters::parse(query)?;
    let check = |config: &WatchPut| secrets::check(source, access, &query, config);
    match rest {
        [] => list(source, followed, &query, check),
        [key] => {
            let whole = |config: &WatchPut| check(config).and_then(|()| AgentResponse::json(&body(config)));
            get(source, followed, key, &query, headers, whole).await
        }
        [key, "content"] => {
            let document =
                |config: &WatchPut| check(config).map(|()| AgentResponse::document(config.content.as_str()));
            get(source, followed, key, &query, headers, document).await
        }
        _ => Err(unknown()),
    }
}

/// Reads a config. With `wait`, first waits until the config differs from the client's version.
async fn get(
    source: &Source,
    followed: &FollowedEnvironment,
    key: &str,
    query: &ReadParameters,
    headers: &HeaderMap,
    show: impl Fn(&WatchPut) -> Result<AgentResponse, Refusal>,
) -> Result<AgentResponse, Refusal> {
    if !followed.patterns.iter().any(|pattern| pattern.matches(key)) {
        return Err(Refusal::not_served(format!("{key} is not among the configs of the agent")));
    }

    let known = headers.get(IF_NONE_MATCH).and_then(|tags| tags.to_str().ok()).unwrap_or_default();
    let mut replica = followed.replica.clone();
    let until = Instant::now() + query.wait;
    let mut entries = source.board.subscribe();
    let wanted = Pattern::Key(key.to_owned());

    loop {
        // Both channels are marked as seen before they are read, so that any later change ends the wait.
        entries.mark_unchanged();
        let newest = replica.borrow_and_update().clone();
        let served = ServedConfigs::of(source, followed, &newest, &wanted)?;
        let config = served.get(key);
        let tag = entity_tag(config);
        let is_known = known.split(',').any(|known| known.trim() == tag);

        // The served configs also change when a target takes a candidate, or configs that it had held back.
        let awaits_targets = !followed.all_or_nothing.is_empty() || !newest.running().is_empty();
        let changed = async {
            tokio::select! {
                changed = replica.changed() => changed,
                changed = entries.changed(), if awaits_targets => changed,
            }
        };
        if is_known && timeout_at(until, changed).await.is_ok_and(|changed| changed.is_ok()) {
            continue;
        }

        let missing = || {
            if let Some(error) = newest.state.as_ref().and_then(|state| state.unreadable.get(key)) {
                return Refusal::unavailable(error.detail.clone());
            }
            let detail = format!("config {}/{key} does not exist", followed.name);
            Refusal::new(StatusCode::NOT_FOUND, "config_not_found", "Config not found", detail)
        };
        let config = config.ok_or_else(missing)?;
        let answer = if is_known { AgentResponse::not_modified() } else { show(config)? };
        return Ok(answer.header(ETAG, tag).seen(served.revision, served.age));
    }
}

/// The entity tag of a config. It contains the revision as well as the version, because an inherited document can
/// change without a new version. `"0"` stands for a missing config.
fn entity_tag(config: Option<&Arc<WatchPut>>) -> String {
    let tag = |config: &Arc<WatchPut>| format!("\"{}.{}\"", config.meta.version, config.meta.revision);
    config.map_or_else(|| "\"0\"".to_owned(), tag)
}

/// Lists the configs with a prefix, page by page.
fn list(
    source: &Source,
    followed: &FollowedEnvironment,
    query: &ReadParameters,
    check: impl Fn(&WatchPut) -> Result<(), Refusal>,
) -> Result<AgentResponse, Refusal> {
    let has_all =
        |pattern: &Pattern| matches!(pattern, Pattern::Prefix(own) if query.prefix.starts_with(own));
    if !followed.patterns.iter().any(has_all) {
        let detail = format!("the agent does not have all configs with the prefix {:?}", query.prefix);
        return Err(Refusal::not_served(detail));
    }
    let newest = followed.replica.borrow().clone();
    let wanted = Pattern::Prefix(query.prefix.clone());
    let served = ServedConfigs::of(source, followed, &newest, &wanted)?;
    let start = query.page_token.as_deref().map_or(Bound::Included(query.prefix.as_str()), Bound::Excluded);
    let found = served.page(&query.prefix, start, query.page_size + 1);
    if query.with_content {
        found.iter().take(query.page_size).try_for_each(|config| check(config))?;
    }
    let items: Vec<ConfigItem> =
        found.iter().take(query.page_size).map(|config| item(config, query)).collect();
    let last = items.last().map(|item| item.meta.key.clone());
    let next_page_token = last.filter(|_| found.len() > items.len()).unwrap_or_default();
    Ok(AgentResponse::json(&List { items, next_page_token })?.seen(served.revision, served.age))
}

fn item(config: &Arc<WatchPut>, query: &ReadParameters) -> ConfigItem {
    let content = query.with_content.then(|| config.content.clone());
    ConfigItem { meta: meta(config), content, deleted: None }
}

fn body(config: &WatchPut) -> ConfigBody {
    ConfigBody { meta: meta(config), content: config.content.clone(), unchanged: None }
}

fn meta(config: &WatchPut) -> ConfigMeta {
    let meta = config.meta.clone();
    ConfigMeta {
        project: meta.project,
        environment: meta.environment,
        key: meta.key,
        version: meta.version,
        revision: meta.revision,
        schema: meta.schema,
        message: meta.message,
        created_at: meta.created_at,
        updated_at: meta.updated_at,
        updated_by: meta.updated_by,
        layers: None,
        inherited: None,
        mode: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::board::Board;
    use crate::test_configs::config;
    use guardian_toolkit::follow::{Replica, ReplicaState};
    use hyper::header::HeaderValue;
    use std::time::Duration;
    use tokio::sync::watch;

    /// Reads a config that has version 1 and this revision. Returns the status and the entity tag.
    async fn read(revision: u64, known: Option<HeaderValue>) -> (StatusCode, HeaderValue) {
        let configs = [("web".to_owned(), Arc::new(config("web", revision)))].into();
        let state = ReplicaState { revision, configs, ..ReplicaState::default() };
        let (_sender, replica) = watch::channel(Replica::from_copy(state, Duration::ZERO));
        let patterns = vec![Pattern::Key("web".to_owned())];
        let followed = FollowedEnvironment {
            name: "e".to_owned(),
            patterns,
            targets: Vec::new(),
            all_or_nothing: Vec::new(),
            replica,
        };
        let source = Source {
            project: "p".to_owned(),
            followed: [("e".to_owned(), followed)].into(),
            board: Arc::new(Board::new(std::iter::empty())),
            max_stale: None,
            is_sealed: false,
            work: None,
        };
        let headers: HeaderMap = known.map(|tag| (IF_NONE_MATCH, tag)).into_iter().collect();
        let path = "/api/v1/projects/p/environments/e/configs/web";
        let answer = answer(&source, &ListenerAccess::Socket, path, "", &headers)
            .await
            .expect("an answer")
            .into_response();
        (answer.status(), answer.headers()[ETAG].clone())
    }

    #[tokio::test]
    async fn a_change_to_the_base_changes_the_entity_tag() {
        let (_, tag) = read(5, None).await;
        assert_eq!(read(5, Some(tag.clone())).await, (StatusCode::NOT_MODIFIED, tag.clone()));
        assert_eq!(read(6, Some(tag)).await.0, StatusCode::OK, "the same version of another document");
    }
}
