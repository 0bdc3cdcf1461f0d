//! What operations have in common: the results of dry runs, and most headers of responses.

use crate::parts::{RETRY_ADVICE, header};
use crate::route;
use guardian_api::Code;
use guardian_api::body_schemas::Components;
use guardian_api::operation::{ApiOperation, Method};
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::response::ResponseBuilder;
use utoipa::openapi::schema::{AllOfBuilder, Schema, Type};
use utoipa::openapi::{Ref, RefOr, Response, path};

/// The component with the fields of a dry run. [`crate::schemas::rewrite`] renames it `DryRun`.
pub(crate) const DRY_RUN: &str = "DryRunBody";
/// The component with the warnings about a schema, and the bodies that get its fields in the response to a change.
const WARNINGS: (&str, [&str; 3]) =
    ("SchemaWarningsBody", ["ContractBody", "SchemaVersionBody", "UpdatedSchemaBody"]);

/// Adds the common responses and headers to the entry of an operation.
pub(crate) fn complete(entry: &mut path::Operation, declared: &ApiOperation, components: &mut Components) {
    if declared.change.is_some() {
        let responses = &mut entry.responses.responses;
        components.extend(responses.values_mut().filter_map(or_dry_run));
        if responses.contains_key("204") {
            responses.entry("200".to_owned()).or_insert_with(dry_run_answer);
        }
    }
    route::complete(entry, declared);

    // Headers come last, so that the responses added above get them too.
    for (status, response) in &mut entry.responses.responses {
        if let RefOr::T(response) = response {
            add_headers(response, status, declared);
        }
    }
}

fn add_headers(response: &mut Response, status: &str, declared: &ApiOperation) {
    let api = declared.path.starts_with("/api/");
    // Users are not part of the replicated state: their operations have no revision.
    let replicated = api && !["auth", "users", "audit"].contains(&declared.tag);
    let reads = replicated && declared.method == Method::GET;
    let changes = declared.change.is_some();
    let is_report = ["report_instance", "delete_instance", "send_alarms"].contains(&declared.id);
    let patched = declared.method == Method::PATCH && declared.other_body.is_some();

    let is_problem = response.content.contains_key("application/problem+json");
    let mut add = |name: &str, text: &str, kind: Type| {
        response.headers.entry(name.to_owned()).or_insert_with(|| header(text, kind));
    };

    add("X-Request-ID", "The id of the request", Type::String);
    let success = status.starts_with('2') || status == "304";
    if api {
        add("RateLimit-Policy", "The rate limit of the request: `\"read\";q=100;w=60`", Type::String);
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
        let text = "A warning, such as of a scheduled request that the change stops. Up to ten are sent";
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

/// Whether a response with this status may have `Retry-After`.
fn retried(status: &str) -> bool {
    Code::ALL.iter().any(|code| code.retry_after().is_some() && code.status().to_string() == status)
}
