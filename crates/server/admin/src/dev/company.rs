//! `guardian dev --demo`: the project of a small company, made through the API by its users. The data is in
//! `company.json`.

use super::client::{AdminClient, ApiCall};
use anyhow::Context as _;
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(super) const PROJECT: &str = "shop";
pub(super) const PRODUCTION: &str = "prod";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Company {
    environments: Vec<Value>,
    users: Vec<DemoUser>,
    api_keys: Vec<Value>,
    history: Vec<DemoChange>,
    /// That of [`PRODUCTION`], as `guardian env protect` makes it.
    policy: Value,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DemoUser {
    name: String,
    role: String,
}

/// A change by a user: a new schema, or a config as `ENVIRONMENT/KEY`, or a promotion.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DemoChange {
    by: String,
    schema: Option<String>,
    config: Option<String>,
    /// Text, so that members keep their order.
    body: Box<RawValue>,
}

impl DemoChange {
    fn call(self) -> anyhow::Result<ApiCall> {
        let project = format!("/projects/{PROJECT}");
        Ok(match (self.schema, self.config) {
            (Some(name), _) => ApiCall::new(
                "POST",
                project + "/schemas",
                format!(r#"{{"name":"{name}","schema":{}}}"#, self.body),
            ),
            (None, Some(config)) => {
                let (environment, key) = config.split_once('/').context("a config has no environment")?;
                ApiCall::new(
                    "PUT",
                    format!("{project}/environments/{environment}/configs/{key}?overwrite=true"),
                    self.body,
                )
            }
            (None, None) => ApiCall::new("POST", project + "/promotions", self.body),
        })
    }
}

/// Creates the project unless it exists. Its users are `NAME@example.com`, and get `password`.
pub(super) async fn create(
    client: &AdminClient,
    url: &str,
    password: &str,
    protects: bool,
) -> anyhow::Result<()> {
    if client.has_project(url, PROJECT).await? {
        return Ok(());
    }
    let company: Company = serde_json::from_str(include_str!("company.json"))?;
    let project = format!("/projects/{PROJECT}");
    let as_admin = async |method, path: String, body: Value| {
        client.call(url, Some(client.key()), &ApiCall::new(method, path, body)).await
    };
    as_admin("POST", "/projects".to_owned(), json!({ "name": PROJECT, "display_name": "Web shop" })).await?;
    as_admin("DELETE", format!("{project}/environments/default"), Value::Null).await?;
    for environment in company.environments {
        as_admin("POST", format!("{project}/environments"), environment).await?;
    }
    for api_key in company.api_keys {
        client.ensure(url, &ApiCall::new("POST", format!("{project}/api-keys"), api_key)).await?;
    }
    let email = |name: &str| format!("{}@example.com", name.to_lowercase());
    for DemoUser { name, role } in company.users {
        let user = json!({ "email": email(&name), "name": name, "password": password });
        let id = client.ensure_user(url, &user).await?;
        as_admin("PUT", format!("{project}/members/{id}"), json!({ "role": role })).await?;
    }
    let mut tokens = BTreeMap::new();
    for change in company.history {
        let by = change.by.clone();
        if !tokens.contains_key(&by) {
            tokens.insert(by.clone(), client.sign_in(url, &email(&by), password).await?);
        }
        client.call(url, Some(&tokens[&by]), &change.call()?).await?;
    }

    // The policy comes last, because it would refuse the direct writes of the history.
    if protects {
        as_admin("PUT", policy_path(), company.policy).await?;
    }
    Ok(())
}

/// Whether a plain change to production rolls out in stages. The demo of an earlier release has no policy, and the user
/// may have changed it.
pub(super) async fn is_protected(client: &AdminClient, url: &str) -> bool {
    let policy = client.call(url, Some(client.key()), &ApiCall::new("GET", policy_path(), Value::Null)).await;
    policy.is_ok_and(|policy| policy["automatic"] == true && policy["min_plan"].is_object())
}

fn policy_path() -> String {
    format!("/projects/{PROJECT}/environments/{PRODUCTION}/policy")
}
