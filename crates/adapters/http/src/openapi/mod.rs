//! The `OpenAPI` 3.1 document: its top-level structure, and the parts common to all operations.

mod compact;
mod parts;
mod patterns;
mod refusals;
mod request_rules;
mod route;
mod schemas;
mod secret_members;
mod yaml;

pub(crate) use compact::compact;
pub(crate) use refusals::{
    ANONYMOUS, BODY, CHANGE, COMMON, IDENTITY, IN_ENVIRONMENT, IN_PROJECT, LAYERS, LIST, PRECONDITION, READ,
    REVEAL, SECRETS, problems, refusals,
};

use crate::extract::{DryRunQuery, MessageQuery};
use crate::media_type::{JSON_PATCH, MERGE_PATCH};
use crate::operation::{Handling, handling};
use crate::path_item::operations;
use crate::problem::Code;
use domain::limits::IDEMPOTENCY_KEY_BYTES_MAX;
use guardian_api::{
    DocumentFailureBody, DryRunBody, ImportReportBody, ProblemBody, RefusedLine, SchemaWarningBody,
    SchemaWarningsBody, ViolationBody,
};
use http::Method;
use parts::{RETRY_ADVICE, header};
use std::collections::BTreeMap;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::path::{Operation, Parameter, ParameterBuilder, ParameterIn};
use utoipa::openapi::response::ResponseBuilder;
use utoipa::openapi::schema::{AllOfBuilder, ObjectBuilder, Schema, SchemaType, Type};
use utoipa::openapi::security::{
    ApiKey, ApiKeyValue, Http, HttpAuthScheme, SecurityRequirement, SecurityScheme,
};
use utoipa::openapi::{OpenApi as Document, Ref, RefOr, Required, Response};
use utoipa::{IntoParams as _, OpenApi};

/// The component with the fields of a dry run. [`schemas::rewrite`] renames it `DryRun`.
const DRY_RUN: &str = "DryRunBody";
/// The component with the warnings about a schema, and the bodies that get its fields in the response to a change.
const WARNINGS: (&str, [&str; 3]) =
    ("SchemaWarningsBody", ["ContractBody", "SchemaVersionBody", "UpdatedSchemaBody"]);

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Guardian",
        description = "A distributed, strongly consistent config service.\n\nEvery error response is a \
            problem document (RFC 9457, `application/problem+json`) with a stable `code`. Undocumented query \
            parameters and body members are refused. Limits: 8 KiB for a URL, 16 KiB for headers, 2 MiB for \
            a body."
    ),
    servers((url = "/", description = "The node that serves this document")),
    tags(
        (name = "projects", description = "Projects and their environments"),
        (name = "schemas", description = "JSON Schemas and their versions"),
        (name = "configs", description = "Config documents and their history"),
        (name = "changes", description = "Policies, change requests, rollouts and alerts"),
        (name = "fleet", description = "The instances that read configs, and their contracts"),
        (name = "webhooks", description = "Endpoints that receive events"),
        (name = "transfer", description = "Export and import of projects and environments"),
        (name = "api-keys", description = "Credentials of programs"),
        (name = "auth", description = "Sign-in, sessions and second factors"),
        (name = "users", description = "Users, groups, organisations and roles"),
        (name = "audit", description = "Audit records"),
        (name = "cluster", description = "Members of the cluster"),
        (name = "operations", description = "Probes, metrics and this document, without authentication")
    ),
    components(schemas(DryRunBody, DocumentFailureBody, ImportReportBody, ProblemBody, RefusedLine,
        guardian_api::ReaderEffectBody, guardian_api::ReviewBody, guardian_api::SecretPlaceBody, SchemaWarningBody, SchemaWarningsBody, ViolationBody))
)]
struct Frame;

/// The document without operations.
pub(crate) fn base() -> Document {
    let mut document = Frame::openapi();
    env!("CARGO_PKG_VERSION").clone_into(&mut document.info.version);
    let components = document.components.get_or_insert_default();
    let mut bearer = Http::new(HttpAuthScheme::Bearer);
    bearer.description = Some(
        "An API key, or the `access_token` of a user. `POST /api/v1/auth/login` returns a token, and \
         `POST /api/v1/auth/refresh` renews it"
            .to_owned(),
    );
    components.add_security_scheme("bearer", SecurityScheme::Http(bearer));
    let header = ApiKeyValue::with_description("X-API-Key", "An API key, `gdn_<type>_…`");
    components.add_security_scheme("api_key", SecurityScheme::ApiKey(ApiKey::Header(header)));
    let text = "A browser session: `POST /api/v1/auth/login?mode=cookie`. Changes also need `X-CSRF-Token`";
    let cookie = ApiKeyValue::with_description(crate::cookie::ACCESS, text);
    components.add_security_scheme("cookie", SecurityScheme::ApiKey(ApiKey::Cookie(cookie)));
    document
}

/// Adds the common headers, parameters and security of every operation.
pub(crate) fn complete(document: &mut Document) {
    let mut results = BTreeMap::new();
    for (path, item) in &mut document.paths.paths {
        let api = path.starts_with("/api/");
        for (method, operation) in operations(item) {
            let is_get = method == Method::GET;
            let has_tag =
                |tags: &[&str]| operation.tags.iter().flatten().any(|tag| tags.contains(&tag.as_str()));
            // Users are not part of the replicated state: their operations have no revision.
            let replicated = api && !has_tag(&["auth", "users", "audit"]);
            let reads = is_get && replicated;
            // Membership changes are idempotent and have no dry run.
            // A delivery on request and a report change nothing in the replicated state. An alarm is idempotent.
            let id = operation.operation_id.as_deref();
            let is_report = matches!(id, Some("report_instance" | "delete_instance" | "send_alarms"));
            let is_delivery = is_report || matches!(id, Some("test_webhook" | "redeliver_webhook_event"));
            let changes = !is_get && replicated && !has_tag(&["cluster"]) && !is_delivery;
            let import = handling(operation) == Handling::Import;

            operation.security = security(operation);
            if changes {
                let mut parameters = change_parameters();
                if import {
                    parameters.retain(|parameter| matches!(parameter, RefOr::T(p) if p.name == "dry_run"));
                }
                operation.parameters.get_or_insert_default().extend(parameters);
                let responses = &mut operation.responses.responses;
                results.extend(responses.values_mut().filter_map(or_dry_run));
                if responses.contains_key("204") {
                    responses.entry("200".to_owned()).or_insert_with(dry_run_answer);
                }
            }
            route::complete(operation);
            operation.parameters.iter_mut().flatten().for_each(never_null);

            // Headers come last, so that the responses added above get them too.
            let patched = patches(operation);
            for (status, response) in &mut operation.responses.responses {
                let RefOr::T(response) = response else { continue };
                let is_problem = response.content.contains_key("application/problem+json");
                let mut add = |name: &str, text: &str, kind: Type| {
                    response.headers.entry(name.to_owned()).or_insert_with(|| header(text, kind));
                };

                add("X-Request-ID", "The id of the request", Type::String);
                let success = status.starts_with('2') || status == "304";
                if api {
                    add(
                        "RateLimit-Policy",
                        "The rate limit of the request: `\"read\";q=100;w=60`",
                        Type::String,
                    );
                    add("RateLimit", "What remains of the rate limit: `\"read\";r=42;t=12`", Type::String);
                    add("traceresponse", "The id of the trace, if the request was traced", Type::String);
                }

                if success && replicated && !is_report {
                    add("Guardian-Revision", "The revision of the state in the response", Type::Integer);
                    add("Guardian-Cluster-Id", "The id of the cluster that made the revision", Type::String);
                }
                if success && changes {
                    let text = "`true`: the response of an earlier request with this idempotency key";
                    add("Idempotent-Replayed", text, Type::String);
                    let text = "`true`: nothing was changed; the body has `dry_run` and `effects`";
                    add("Guardian-Dry-Run", text, Type::String);
                    let text =
                        "A warning, such as of a scheduled request that the change stops. May be repeated";
                    add("Guardian-Warning", text, Type::String);
                    let text = "The codes of these warnings in their order, separated by commas";
                    add("Guardian-Warning-Codes", text, Type::String);
                }
                if success && reads {
                    add("Guardian-Consistency", "`linearizable` or `stale`", Type::String);
                    let text = "For a stale read: milliseconds since this node last heard from a leader";
                    add("Guardian-Stale-For-Ms", text, Type::Integer);
                    let text = "For an instance: the change requests whose candidates the response has";
                    add("Guardian-Change-Requests", text, Type::String);
                }

                if status == "415" && patched {
                    add("Accept-Patch", "The supported patch formats", Type::String);
                }
                if status == "304" {
                    add("ETag", "The entity tag of the current version", Type::String);
                }
                if is_problem {
                    add("Guardian-Retry", RETRY_ADVICE, Type::String);
                }
                if retried(status) {
                    add("Retry-After", "Seconds to wait before a retry", Type::Integer);
                }
            }
        }
    }

    let schemas = &mut document.components.get_or_insert_default().schemas;
    schemas.extend(results);
    // The results include the members of a dry run, which a real change does not send.
    if let Some(RefOr::T(Schema::Object(dry_run))) = schemas.get_mut(DRY_RUN) {
        dry_run.required.clear();
    }
}

/// The credentials that an operation accepts; `None` for an operation without authentication (`security(())`).
fn security(operation: &Operation) -> Option<Vec<SecurityRequirement>> {
    let none = SecurityRequirement::default();
    if operation.security.as_ref().is_some_and(|marked| marked.contains(&none)) {
        return None;
    }
    let scheme = |name| SecurityRequirement::new::<&str, [String; 0], String>(name, []);
    Some(["bearer", "api_key", "cookie"].map(scheme).into())
}

/// The document as YAML. Its schemas are rewritten for client generators.
pub(crate) fn to_yaml(document: &Document) -> String {
    rewritten(document).and_then(|document| yaml::write(&document)).unwrap_or_default()
}

/// The document as JSON. Its schemas are rewritten for client generators.
pub(crate) fn to_json(document: &Document) -> String {
    rewritten(document).ok().and_then(|document| serde_json::to_string(&document).ok()).unwrap_or_default()
}

fn rewritten(document: &Document) -> Result<yaml_serde::Value, yaml_serde::Error> {
    let mut document = yaml_serde::to_value(document)?;
    request_rules::add(&mut document);
    schemas::rewrite(&mut document);
    Ok(document)
}

/// The parameters of every change.
fn change_parameters() -> Vec<RefOr<Parameter>> {
    let key = ParameterBuilder::new()
        .name("Idempotency-Key")
        .parameter_in(ParameterIn::Header)
        .required(Required::False)
        .description(Some(
            "The client's name for the change. A retry with the same key gets the first response and changes \
             nothing. A key expires after 24 hours, or earlier if there are 10,000 newer keys in the \
             project or 100,000 in the cluster.",
        ))
        .schema(Some(
            ObjectBuilder::new()
                .schema_type(Type::String)
                .min_length(Some(1))
                .max_length(Some(IDEMPOTENCY_KEY_BYTES_MAX))
                .pattern(Some("^[!-~]+$")),
        ))
        .build();
    let dry_run = DryRunQuery::into_params(|| None).into_iter();
    let message = MessageQuery::into_params(|| None).into_iter();
    dry_run.chain(message).chain([key]).map(RefOr::T).collect()
}

/// Makes a change's response refer to a new component, which adds the optional dry run fields to the body. Returns it
/// with its name.
fn or_dry_run(response: &mut RefOr<Response>) -> Option<(String, RefOr<Schema>)> {
    let RefOr::T(response) = response else { return None };
    let RefOr::T(content) = response.content.get_mut("application/json")? else { return None };
    let RefOr::Ref(body) = content.schema.take()? else { return None };
    let (_, name) = body.ref_location.rsplit_once('/')?;
    let warnings = WARNINGS.1.contains(&name).then(|| Ref::from_schema_name(WARNINGS.0));
    let base = ["Body", "Answer", "Report"].iter().find_map(|suffix| name.strip_suffix(suffix));
    let name = format!("{}Result", base.unwrap_or(name));
    content.schema = Some(Ref::from_schema_name(&name).into());
    let both = AllOfBuilder::new().item(body).item(Ref::from_schema_name(DRY_RUN));
    let all = warnings.into_iter().fold(both, AllOfBuilder::item).build();
    Some((name, RefOr::T(Schema::AllOf(all))))
}

/// The dry run response for a change that normally has no response body.
fn dry_run_answer() -> RefOr<Response> {
    let schema = Ref::from_schema_name(DRY_RUN);
    let content = ContentBuilder::new().schema(Some(schema)).build();
    let description = "With `dry_run=true`: the effects of the change";
    RefOr::T(ResponseBuilder::new().description(description).content("application/json", content).build())
}

/// Whether the request body is a patch.
fn patches(operation: &Operation) -> bool {
    let is_patch = |kind: &String| kind == MERGE_PATCH || kind == JSON_PATCH;
    let Some(RefOr::T(body)) = &operation.request_body else { return false };
    body.content.keys().any(is_patch)
}

/// Removes `null` from a parameter's type: a URL or a header has no `null`.
fn never_null(parameter: &mut RefOr<Parameter>) {
    if let RefOr::T(parameter) = parameter
        && let Some(RefOr::T(Schema::Object(schema))) = &mut parameter.schema
        && let SchemaType::Array(types) = &mut schema.schema_type
    {
        types.retain(|kind| *kind != Type::Null);
        if let [only] = types.as_slice() {
            schema.schema_type = SchemaType::Type(only.clone());
        }
    }
}

/// Whether a response with this status may have `Retry-After`.
fn retried(status: &str) -> bool {
    Code::ALL.iter().any(|code| code.retry_after().is_some() && code.status().to_string() == status)
}
