//! `guardian search`: finds text in keys and documents.

use crate::all_projects::{WithProject, in_all_projects};
use crate::invocation::Invocation;
use crate::output::{ListTable, note};
use crate::prompt::is_terminal;
use crate::secret::mask::{is_ciphertext, masked, without_passwords};
use clap::Args;
use exact_json::SearchText;
use futures_util::StreamExt as _;
use guardian_client::PAGE_SIZE_MAX;
use guardian_client::api::{ConfigItem, Document, SearchItem, operations};
use guardian_toolkit::document::leaves;
use guardian_toolkit::failure::Result;
use serde::Serialize;

/// `guardian search`.
#[derive(Args, Debug)]
pub struct SearchArgs {
    /// Text to find in keys, values, member names and paths such as pool.max; case-insensitive
    text: String,
    /// Only configs with this key prefix
    #[arg(long, value_name = "PREFIX")]
    prefix: Option<String>,
    /// Search all environments of the project. Shows at most 20 matches of each key
    #[arg(long)]
    all_envs: bool,
    /// Search all projects that you may read, like --all-envs. With --env, only the environments of that name
    #[arg(long)]
    all_projects: bool,
}

/// A place that contains the text.
#[derive(Serialize)]
struct Hit {
    key: String,
    pointer: String,
    /// In a text of several lines: the number of the line, which is then the value.
    #[serde(skip_serializing_if = "Option::is_none")]
    line: Option<usize>,
    value: Document,
    #[serde(skip)]
    preview: String,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: SearchArgs) -> Result {
    if is_terminal() {
        note("note: secret values are not searched");
    }
    if args.all_envs || args.all_projects {
        return everywhere(invocation, args).await;
    }
    let call =
        invocation.environment()?.request(operations::list_configs()).query("page_size", PAGE_SIZE_MAX);
    let mut configs = call.query("include", "content").query_if("prefix", args.prefix).pages::<ConfigItem>();
    let wanted = SearchText::new(&args.text);
    let mut hits = Vec::new();
    while let Some(config) = configs.next().await {
        hits.extend(find(&config?, &wanted));
    }
    let table = ListTable::new("matches", "KEY", |hit: &Hit| hit.key.clone())
        .column("AT", |hit| hit.pointer.clone())
        .column_if_used(&hits, "LINE", |hit| hit.line.map_or_default(|line| line.to_string()))
        .column("VALUE", |hit| hit.preview.clone());
    invocation.out.list(&hits, &table)
}

/// A match in some environments. A matching key has no pointer and no preview.
#[derive(Serialize)]
struct ProjectHit {
    #[serde(skip_serializing_if = "Option::is_none")]
    project: Option<String>,
    key: String,
    environments: Vec<String>,
    pointer: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    line: Option<u64>,
    preview: Option<String>,
}

/// Lets the server search the project, or all projects.
async fn everywhere(invocation: &Invocation, args: SearchArgs) -> Result {
    if args.all_envs {
        invocation.target.refuse_environment("--all-envs")?;
    }
    let call = if args.all_projects {
        in_all_projects(invocation, operations::search_all_projects())?.untyped()
    } else {
        invocation.project()?.request(operations::search_configs()).untyped()
    };
    let call = call.query("q", args.text).query_if("prefix", args.prefix).query("page_size", PAGE_SIZE_MAX);

    let mut hits = Vec::new();
    for WithProject { project, item } in call.pages().all().await? {
        let SearchItem { key, key_matches, environments, matches, more } = item;
        if more {
            let place = project.as_ref().map_or_default(|name| format!(" in {name}"));
            note(&format!("{key}{place} has more matches than are shown."));
        }

        let hit = |environments, pointer, line, preview| ProjectHit {
            project: project.clone(),
            key: key.clone(),
            environments,
            pointer,
            line,
            preview,
        };
        if key_matches {
            hits.push(hit(environments, None, None, None));
        }
        for matched in matches {
            hits.push(hit(
                matched.environments,
                Some(matched.pointer),
                matched.line,
                Some(masked(&matched.preview)),
            ));
        }
    }

    let table = ListTable::new("matches", "KEY", |hit: &ProjectHit| hit.key.clone())
        .column_if_used(&hits, "PROJECT", |hit| hit.project.clone().unwrap_or_default())
        .column("ENVIRONMENTS", |hit| hit.environments.join(","))
        .column("AT", |hit| hit.pointer.clone().unwrap_or_default())
        .column_if_used(&hits, "LINE", |hit| hit.line.map_or_default(|line| line.to_string()))
        .column("VALUE", |hit| hit.preview.clone().unwrap_or_default());
    invocation.out.list(&hits, &table)
}

/// Finds the matches in a config. A matching key counts as one match, beside the lines of its texts. A password is found,
/// but not shown.
fn find(config: &ConfigItem, wanted: &SearchText) -> Vec<Hit> {
    let key = &config.meta.key;
    let Some(document) = &config.content else { return Vec::new() };
    let key_matches = wanted.is_in(key);
    if !key_matches && !wanted.may_be_in(key, document.as_str()) {
        return Vec::new();
    }

    let shown = Document::from_checked(without_passwords(key, document.as_str()).into());
    let hit = |pointer: &str, line, json: &str, text: &str| Hit {
        key: key.clone(),
        pointer: pointer.to_owned(),
        line,
        value: Document::from_checked(json.into()),
        preview: wanted.excerpt(&masked(text)),
    };

    let mut hits = Vec::new();
    if key_matches {
        hits.push(hit("", None, shown.as_str(), shown.as_str()));
    }
    for (leaf, shown) in leaves(document, true).into_iter().zip(leaves(&shown, true)) {
        let pointer = leaf.pointer();
        // Ciphertext is random text, so a match in it would mean nothing.
        let value = if is_ciphertext(&leaf.json) { String::new() } else { leaf.plain() };
        let text = shown.plain();
        let lines: Vec<&str> = text.lines().collect();
        let before = hits.len();
        for (number, line) in
            wanted.lines(&value).filter_map(|number| Some((number, *lines.get(number - 1)?)))
        {
            hits.push(hit(&pointer, Some(number), &serde_json::Value::from(line).to_string(), line));
        }

        let is_named = || leaf.names().any(|name| wanted.is_in(name)) || wanted.is_in_path(key, &pointer);
        if !key_matches && hits.len() == before && (wanted.is_in(&value) || is_named()) {
            hits.push(hit(&pointer, None, &shown.json, &shown.json));
        }
    }
    hits
}
