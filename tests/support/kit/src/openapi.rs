//! Checks responses against the API document: status, headers, media type and body.

use crate::components::{DRY_RUN, close, standalone};
use crate::{Answer, workspace};
use jsonschema::{Draft, Validator};
use parking_lot::Mutex;
use serde_json::{Map, Value, json};
use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, LazyLock};

/// An API document with a cached validator for each response body.
#[derive(Debug)]
pub struct ApiSpec {
    document: Value,
    components: Value,
    /// The path templates, each with its segments. A parameter is `None`.
    templates: Vec<(String, Vec<Option<String>>)>,
    validators: Mutex<HashMap<String, Arc<Validator>>>,
}

/// The committed `openapi.yaml`, parsed once per process.
pub fn api_spec() -> &'static ApiSpec {
    static API_SPEC: LazyLock<ApiSpec> = LazyLock::new(|| {
        let path = workspace().join("openapi.yaml");
        let text = std::fs::read_to_string(&path)
            .unwrap_or_else(|error| panic!("{}: {error}; `guardian openapi` writes it", path.display()));
        ApiSpec::new(yaml_serde::from_str(&text).expect("openapi.yaml is YAML"))
    });
    &API_SPEC
}

impl ApiSpec {
    /// Reads an `OpenAPI` 3.1 document.
    pub fn new(document: Value) -> Self {
        assert!(
            document["openapi"].as_str().is_some_and(|version| version.starts_with("3.1")),
            "OpenAPI 3.1"
        );
        let mut components = document["components"].clone();
        close(&mut components);
        let literal = |segment: &str| (!segment.starts_with('{')).then(|| segment.to_owned());
        let paths = document["paths"].as_object().into_iter().flat_map(Map::keys);
        let templates = paths.map(|path| (path.clone(), path.split('/').map(literal).collect())).collect();
        Self { document, components, templates, validators: Mutex::default() }
    }

    /// Every documented operation: method in upper case, path template.
    pub fn operations(&self) -> BTreeSet<(String, String)> {
        let paths = self.document["paths"].as_object().expect("the document has paths");
        let of = |(path, item): (&String, &Value)| {
            let methods = item.as_object().into_iter().flatten().map(|(name, _)| name.to_uppercase());
            methods.map(|method| (method, path.clone())).collect::<Vec<_>>()
        };
        paths.iter().flat_map(of).collect()
    }

    /// Whether the API description documents this operation; `template` is its path template.
    pub fn has(&self, method: &str, template: &str) -> bool {
        self.document["paths"][template].get(method.to_lowercase()).is_some()
    }

    /// The path template of a path.
    pub fn template(&self, path: &str) -> Option<&str> {
        self.path(path).map(|(template, _)| template.as_str())
    }

    /// Panics unless the API description permits this response to `method` on `path`, which is a path or its
    /// template.
    #[track_caller]
    pub fn check(&self, method: &str, path: &str, answer: &Answer) {
        if let Err(fault) = self.judge(method, path, answer) {
            panic!(
                "{}: {} differs from openapi.yaml: {fault}\n{}",
                answer.request,
                answer.status,
                excerpt(answer)
            );
        }
    }

    /// As [`Self::check`]; returns the violation as an error.
    pub fn judge(&self, method: &str, path: &str, answer: &Answer) -> Result<(), String> {
        let (template, item) = self.path(path).ok_or("the path is not documented")?;
        let operation = &item[method.to_lowercase()];
        let responses = operation["responses"].as_object().ok_or("the method is not documented")?;
        let status = answer.status.to_string();
        let response = responses.get(&status).or_else(|| responses.get("default"));
        let part = response.ok_or("the status is not documented")?;
        let response = self.resolve(part);
        check_headers(response, answer)?;
        let Some(content) = response["content"].as_object() else {
            return if answer.body.is_empty() { Ok(()) } else { Err("a body is not documented".to_owned()) };
        };
        let kind = answer.header("content-type").ok_or("the header Content-Type is missing")?;
        let kind = kind.split(';').next().unwrap_or_default().trim();
        let media = content.get(kind).ok_or_else(|| format!("the type {kind} is not documented"))?;
        if answer.header("content-encoding").is_some() {
            return Ok(());
        }
        if kind == "application/x-ndjson" {
            for line in answer.text().lines() {
                let line: Value = serde_json::from_str(line).map_err(|error| error.to_string())?;
                self.body(&format!("{method} {template} line"), &media["schema"], &line)?;
            }
        } else if kind.ends_with("json") {
            let mut body: Value = serde_json::from_slice(&answer.body).map_err(|error| error.to_string())?;
            let is_dry_run = answer.header("guardian-dry-run").is_some();
            if answer.status < 300 && (is_dry_run || body.get("unbound").is_some()) {
                let common = take_common(&mut body, is_dry_run)?;
                self.body("dry run", &json!({ "$ref": DRY_RUN }), &common)?;
                if body == json!({}) {
                    return Ok(());
                }
            }
            self.body(&format!("{method} {template} {status} {kind}"), &media["schema"], &body)?;
        }
        if kind == "application/problem+json" {
            check_problem(answer)?;
            let code = answer.code();
            // The error code must be listed in the response's description or, for general codes, in `info.description`.
            // A description next to a `$ref` overrides the description of the referenced response.
            let own = part.get("description").unwrap_or(&response["description"]);
            let texts = [own, &self.document["info"]["description"]];
            let listed = |text: &Value| text.as_str().is_some_and(|text| text.contains(&format!("`{code}`")));
            return if texts.into_iter().any(listed) {
                Ok(())
            } else {
                Err(format!("the code {code} is not documented here"))
            };
        }
        Ok(())
    }

    /// Panics if the response has one of Guardian's own headers that its operation does not document. Does not work
    /// with the committed `openapi.yaml`, which lists common headers once instead of for each operation.
    #[track_caller]
    pub fn check_own_headers(&self, method: &str, template: &str, answer: &Answer) {
        let responses = &self.document["paths"][template][method.to_lowercase()]["responses"];
        let documented = documented_headers(&responses[answer.status.to_string()]);
        for name in answer.headers.keys().map(reqwest::header::HeaderName::as_str) {
            let own = name.starts_with("guardian-") || matches!(name, "etag" | "location" | "retry-after");
            assert!(
                !own || documented.contains(name),
                "{}: the header {name} is not documented",
                answer.request
            );
        }
    }

    /// Checks that every JSON body of a request or of a successful response has an example, and that all
    /// examples are valid. Panics otherwise. A body counts as having an example if its own schema has one, or
    /// a nested schema such as that of its list items.
    #[track_caller]
    pub fn check_examples(&self) {
        let mut missing = Vec::new();
        let paths = self.document["paths"].as_object().expect("the document has paths").values();
        for operation in paths.flat_map(|item| item.as_object().into_iter().flatten()).map(|(_, fault)| fault)
        {
            let responses = operation["responses"].as_object().into_iter().flatten();
            let good = responses.filter(|(status, _)| status.starts_with('2')).map(|(_, response)| response);
            for part in good.map(|response| self.resolve(response)).chain([&operation["requestBody"]]) {
                let schema = &part["content"]["application/json"]["schema"];
                if schema.is_object() && schema != &json!({}) && !self.has_example(schema) {
                    missing.push(operation["operationId"].to_string());
                }
            }
        }
        assert!(missing.is_empty(), "without an example: {missing:?}");
        for (name, schema) in self.document["components"]["schemas"].as_object().expect("there are schemas") {
            // The example of `WatchEvent` is the text of a whole stream, so it cannot satisfy the schema of
            // one event.
            if let Some(example) = schema.get("example").filter(|_| name != "WatchEvent") {
                let reference = json!({ "$ref": format!("#/components/schemas/{name}") });
                let valid = self.body(name, &reference, example);
                valid.unwrap_or_else(|fault| panic!("the example of {name}: {fault}"));
            }
            self.check_without_dry_run(name, schema);
        }
    }

    /// Panics if the schema of a change's result requires the members of a dry run. Uses the document as clients
    /// read it, without the changes that [`close`] makes.
    #[track_caller]
    fn check_without_dry_run(&self, name: &str, schema: &Value) {
        if let Some([body, dry_run]) = schema["allOf"].as_array().map(Vec::as_slice)
            && dry_run["$ref"] == DRY_RUN
            && let Some(example) = self.resolve(body).get("example")
        {
            let whole = standalone(schema, &self.document["components"]);
            let options = jsonschema::options().with_draft(Draft::Draft202012);
            let validator = options.build(&whole).unwrap_or_else(|error| panic!("{name}: {error}"));
            let fault = validator.iter_errors(example).next();
            assert!(
                fault.is_none(),
                "{name} without a dry run: {}",
                fault.map_or_default(|fault| fault.to_string())
            );
        }
    }

    fn has_example(&self, schema: &Value) -> bool {
        let schema = self.resolve(schema);
        let parts = ["allOf", "anyOf", "oneOf"].iter().filter_map(|name| schema[*name].as_array()).flatten();
        let items =
            [&schema["items"], &schema["properties"]["items"]].into_iter().filter(|items| items.is_object());
        schema.get("example").is_some() || parts.chain(items).any(|part| self.has_example(part))
    }

    /// Follows a reference to a component; returns anything else unchanged.
    fn resolve<'a>(&'a self, part: &'a Value) -> &'a Value {
        let pointer = part["$ref"].as_str().and_then(|reference| reference.strip_prefix('#'));
        pointer.map_or(part, |pointer| self.document.pointer(pointer).unwrap_or(&Value::Null))
    }

    /// Panics unless the API description permits this data of a watch event.
    #[track_caller]
    pub fn check_event(&self, event: &str, data: &Value) {
        let schema = match event {
            "project" => "ProjectEvent",
            "put" => "WatchPut",
            "delete" => "WatchDelete",
            "reset" if data.get("items").is_some() => "WatchReset",
            "bookmark" | "reset" | "synced" => "WatchBookmark",
            _ => panic!("unknown event {event}"),
        };
        let reference = json!({ "$ref": format!("#/components/schemas/{schema}") });
        if let Err(fault) = self.body(schema, &reference, data) {
            panic!("the event {event} differs from openapi.yaml: {fault}\n{data}");
        }
    }

    fn body(&self, name: &str, schema: &Value, body: &Value) -> Result<(), String> {
        let validator = self.validator(name, schema)?;
        let errors: Vec<String> = validator
            .iter_errors(body)
            .map(|error| format!("at {:?}: {error}", error.instance_path().to_string()))
            .collect();
        if errors.is_empty() { Ok(()) } else { Err(errors.join("; ")) }
    }

    fn validator(&self, name: &str, schema: &Value) -> Result<Arc<Validator>, String> {
        let mut validators = self.validators.lock();
        if let Some(validator) = validators.get(name) {
            return Ok(validator.clone());
        }
        let whole = standalone(schema, &self.components);
        let options = jsonschema::options().with_draft(Draft::Draft202012).should_validate_formats(true);
        let validator = options.build(&whole).map_err(|error| format!("the schema: {error}"))?;
        let validator = Arc::new(validator);
        validators.insert(name.to_owned(), validator.clone());
        Ok(validator)
    }

    /// The path template that matches with the fewest parameters.
    fn path(&self, path: &str) -> Option<(&String, &Value)> {
        let given: Vec<_> = path.split('?').next()?.split('/').collect();
        let fitting = self.templates.iter().filter(|(_, segments)| {
            segments.len() == given.len()
                && segments.iter().zip(&given).all(|(part, own)| part.as_ref().is_none_or(|part| part == own))
        });
        let (template, _) = fitting.min_by_key(|(template, _)| template.matches('{').count())?;
        Some((template, &self.document["paths"][template]))
    }
}

/// Removes the members that any change or a dry run can add to a body. The schemas of bodies do not list these members,
/// and would reject them as undocumented.
fn take_common(body: &mut Value, is_dry_run: bool) -> Result<Value, String> {
    let mut common = serde_json::Map::new();
    // A change request has an `impact` of its own.
    let impact = (is_dry_run && body.get("digest").is_none()).then_some(("impact", false));
    let always = [("dry_run", is_dry_run), ("effects", is_dry_run), ("unbound", false)];
    for (name, is_required) in always.into_iter().chain(impact) {
        match body.as_object_mut().and_then(|body| body.remove_entry(name)) {
            Some((name, value)) => drop(common.insert(name, value)),
            None if is_required => return Err(format!("the dry run has no {name}")),
            None => {}
        }
    }
    Ok(Value::Object(common))
}

/// Checks the members that every problem has, including problems that the API description does not contain.
pub(crate) fn check_problem(answer: &Answer) -> Result<(), String> {
    let body: Value = serde_json::from_slice(&answer.body).map_err(|error| error.to_string())?;
    let text = |name: &str| body[name].as_str().filter(|text| !text.is_empty()).map(str::to_owned);
    let code = text("code").ok_or("the problem has no code")?;
    text("title").ok_or("the problem has no title")?;
    text("detail").ok_or("the problem has no detail")?;
    if text("type") != Some(format!("/problems/{code}")) {
        return Err(format!("the type {} does not match the code", body["type"]));
    }
    if body["status"] != answer.status {
        return Err(format!("the problem has the status {}", body["status"]));
    }
    if text("instance").as_deref() != answer.header("x-request-id") {
        return Err(format!("the instance {} is not the X-Request-ID", body["instance"]));
    }
    Ok(())
}

/// Checks that every documented header is present. Conditional headers are exempt. Only stale reads have an age, and
/// only retryable errors have `Retry-After`. A dry run creates nothing, so it has no entity tag or location.
fn check_headers(response: &Value, answer: &Answer) -> Result<(), String> {
    for name in documented_headers(response) {
        let expected = match name.as_str() {
            "retry-after" => answer.status == 503,
            // Always optional. The rate limit headers are missing if the server has no rate limits, or if it
            // refuses the request before authentication. Only a report with `restart_for` gets `Guardian-Restart`,
            // and only a service with an unlikely run gets `Guardian-Routes`, or during a rollout `Guardian-All-Routes`.
            "idempotent-replayed"
            | "guardian-change-requests"
            | "guardian-restart"
            | "guardian-routes"
            | "guardian-all-routes"
            | "guardian-dry-run"
            | "guardian-warning"
            | "guardian-warning-codes"
            | "ratelimit"
            | "ratelimit-policy"
            | "traceresponse" => false,
            "etag" | "location" => answer.header("guardian-dry-run").is_none(),
            "guardian-stale-for-ms" => answer.header("guardian-consistency") == Some("stale"),
            "guardian-heartbeat-ms" => answer.request.contains("form=state"),
            "guardian-report-after-ms" | "guardian-report-version" => {
                answer.status == 204 || answer.request.contains("form=state")
            }
            _ => true,
        };
        if expected && answer.header(&name).is_none() {
            return Err(format!("the header {name} is missing"));
        }
    }
    if answer.header("x-request-id").is_none_or(str::is_empty) {
        return Err("X-Request-ID is missing".to_owned());
    }
    Ok(())
}

fn documented_headers(response: &Value) -> BTreeSet<String> {
    response["headers"].as_object().into_iter().flatten().map(|(name, _)| name.to_lowercase()).collect()
}

fn excerpt(answer: &Answer) -> String {
    String::from_utf8_lossy(&answer.body).chars().take(4000).collect()
}
