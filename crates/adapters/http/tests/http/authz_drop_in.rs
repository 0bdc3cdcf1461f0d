//! The requests of the drop-in endpoints in the authorisation matrix. They are not in the API document.

use crate::authz_cases::{Case, body};
use crate::support::{CONFIGS, Server};

/// Name, method and path of each request.
pub const REQUESTS: [(&str, &str, &str); 14] = [
    ("spring_environment", "GET", "/compat/spring/demo/a/default"),
    ("spring_properties", "GET", "/compat/spring/demo/a-default.properties"),
    ("spring_flag", "GET", "/compat/spring/demo/flag/default"),
    ("steeltoe_environment", "GET", "/compat/steeltoe/demo/a/default"),
    ("consul_key", "GET", "/compat/consul/demo/default/v1/kv/a?raw"),
    ("consul_prefix", "GET", "/compat/consul/demo/default/v1/kv/?recurse"),
    ("consul_root", "GET", "/v1/kv/default/a?raw"),
    ("consul_write", "PUT", "/compat/consul/demo/default/v1/kv/a"),
    ("ofrep_flag", "POST", "/compat/ofrep/demo/default/ofrep/v1/evaluate/flags/flag"),
    ("ofrep_config", "POST", "/compat/ofrep/demo/default/ofrep/v1/evaluate/flags/a"),
    ("ofrep_bulk", "POST", "/compat/ofrep/demo/default/ofrep/v1/evaluate/flags"),
    ("ofrep_root", "POST", "/ofrep/v1/evaluate/flags/flag"),
    ("ofrep_events", "GET", "/compat/ofrep/demo/default/ofrep/v1/events"),
    ("eso_config", "GET", "/compat/eso/demo/default/a"),
];

pub fn case(name: &str) -> Option<Case> {
    let (_, method, _) = REQUESTS.iter().find(|(known, ..)| *known == name)?;
    Some(body(if *method == "GET" { "" } else { r#"{"context":{"targetingKey":"u"}}"# }))
}

/// Adds a flag. Evaluation may show its variant, but never its rule.
pub async fn populate(server: &Server) {
    let flag = r#"{"schema":{"name":"guardian.flag"},"content":{"state":"ENABLED","defaultVariant":"a",
        "variants":{"a":"canary-variant","b":"b"},"targeting":{"if":[{"==":[{"var":"x"},"canary-rule"]},"b","a"]}}}"#;
    server.send("PUT", &format!("{CONFIGS}/flag"), &[("if-none-match", "*")], flag).await.is(201);
}

#[test]
fn every_dialect_has_a_request() {
    for dialect in adapter_compat::dialects() {
        let mut starts = dialect.routes().iter().map(|route| route.split('{').next().unwrap_or(route));
        assert!(starts.all(|start| REQUESTS.iter().any(|(.., path)| path.starts_with(start))), "{dialect:?}");
    }
}
