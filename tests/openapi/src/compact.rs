//! Makes the document small without changing its meaning. Repeated headers, parameters, responses and security
//! requirements become `components`. All refusals of an operation become its `default` response.

use super::parts;
use guardian_api::Code;
use guardian_api::operations::refusals::{BODY, CHANGE, COMMON, IDENTITY, LIST, READ};
use std::collections::BTreeMap;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::header::Header;
use utoipa::openapi::path::{Operation, Parameter, ParameterIn};
use utoipa::openapi::response::ResponseBuilder;
use utoipa::openapi::schema::{RefBuilder, Schema, Type};
use utoipa::openapi::security::SecurityRequirement;
use utoipa::openapi::{OpenApi as Document, Ref, RefOr, Required, Response};

/// The media type of a refusal.
const PROBLEM: &str = "application/problem+json";
/// The component that every `default` response refers to.
const REFUSAL: &str = "Refusal";
/// Headers not listed per operation. `components` defines them; the introduction says when they are sent.
const EVERYWHERE: [&str; 12] = [
    "X-Request-ID",
    "traceresponse",
    "RateLimit",
    "RateLimit-Policy",
    "Guardian-Cluster-Id",
    "Guardian-Consistency",
    "Guardian-Stale-For-Ms",
    "Guardian-Change-Requests",
    "Guardian-Dry-Run",
    "Guardian-Warning",
    "Guardian-Warning-Codes",
    "Idempotent-Replayed",
];

/// Refusal codes that are common to a group of operations. The document's description lists these codes once, and the
/// operations omit them.
struct General {
    /// The name of the group in the document's description.
    operations: &'static str,
    codes: &'static [&'static [Code]],
    covers: fn(&Operation) -> bool,
}

const GENERAL: [General; 8] = [
    General { operations: "every operation", codes: &[COMMON, READ], covers: |_| true },
    General {
        operations: "operations on users, sessions and the audit",
        codes: &[IDENTITY, &[Code::TooManyAttempts]],
        covers: |operation| {
            let mut tags = operation.tags.iter().flatten();
            tags.any(|tag| ["auth", "users", "audit"].contains(&tag.as_str()))
        },
    },
    General {
        operations: "operations with parameters in the path",
        codes: &[&[Code::InvalidName]],
        covers: |operation| has_parameter(operation, |own| own.parameter_in == ParameterIn::Path),
    },
    General {
        operations: "operations with the parameter `project`",
        codes: &[&[Code::ProjectNotFound]],
        covers: |operation| has_parameter(operation, |own| own.name == "project"),
    },
    General {
        operations: "operations with the parameter `environment`",
        codes: &[&[Code::EnvironmentNotFound]],
        covers: |operation| has_parameter(operation, |own| own.name == "environment"),
    },
    General {
        operations: "operations with the parameter `page_token`",
        codes: &[LIST],
        covers: |operation| has_parameter(operation, |own| own.name == "page_token"),
    },
    General {
        operations: "operations with the header `Idempotency-Key`",
        codes: &[CHANGE],
        covers: |operation| has_parameter(operation, |own| own.name == "Idempotency-Key"),
    },
    General {
        operations: "operations with a body",
        codes: &[BODY],
        covers: |operation| operation.request_body.is_some(),
    },
];

impl General {
    fn codes(&self) -> impl Iterator<Item = &'static str> {
        self.codes.iter().copied().flatten().map(|code| code.as_str())
    }
}

/// Moves repeated parts to `components`. Takes the complete document.
pub(crate) fn compact(document: &mut Document) {
    let mut headers = BTreeMap::new();
    let mut parameters = PartCounter::default();
    let mut responses = PartCounter::default();

    // Whether a part is repeated is known only after all operations were counted, so replacing takes a second pass.
    for operation in operations(document) {
        list_refusals(operation);
        for response in operation.responses.responses.values_mut() {
            let RefOr::T(own) = response else { continue };
            move_headers(own, &mut headers);
            own.headers.retain(|name, _| !EVERYWHERE.contains(&name.as_str()));
        }
        for parameter in operation.parameters.iter().flatten() {
            parameters.count(parameter, parameter_name);
        }
        for (status, response) in &operation.responses.responses {
            responses.count(response, |response| response_name(status, response));
        }
    }

    for operation in operations(document) {
        for parameter in operation.parameters.iter_mut().flatten() {
            parameters.replace(parameter, "parameters");
        }
        for response in operation.responses.responses.values_mut() {
            responses.replace(response, "responses");
        }
    }

    let shared_security = most_common_security(document);
    for operation in operations(document) {
        if operation.security == shared_security {
            operation.security = None;
        } else if operation.security.is_none() {
            // Without the empty list, an operation that needs no authentication would inherit the document's security.
            operation.security = Some(Vec::new());
        }
    }
    document.security = shared_security;

    describe(document.info.description.get_or_insert_default());
    let components = document.components.get_or_insert_default();
    components.headers.extend(headers);
    components.parameters.extend(parameters.into_components());
    components.responses.extend(responses.into_components());
    components.responses.insert(REFUSAL.to_owned(), RefOr::T(refusal()));
}

/// Extends the description of the document with the information that the compact form omits.
fn describe(description: &mut String) {
    description.push_str(
        "\n\nEvery response has the header `X-Request-ID`. Responses below `/api/` may have `RateLimit`,\n\
         `RateLimit-Policy` and `traceresponse`.\n\
         Responses with `Guardian-Revision` have `Guardian-Cluster-Id`. Reads with a revision have\n\
         `Guardian-Consistency`; stale reads add `Guardian-Stale-For-Ms`, and reads with candidates add\n\
         `Guardian-Change-Requests`. Changes may have\n\
         `Guardian-Dry-Run`, `Guardian-Warning`, `Guardian-Warning-Codes` and \
         `Idempotent-Replayed`.\n\nThe response `default` stands for every refusal. It lists \
         the codes of the operation by status.\n`/problems/<code>` explains a code. General codes are listed only \
         here:\n",
    );
    let general = GENERAL.map(|general| {
        let codes: Vec<String> = general.codes().map(|code| format!("`{code}`")).collect();
        format!("\n- {}: {}", general.operations, codes.join(", "))
    });
    description.push_str(&general.concat());
}

/// Replaces the refusals of an operation with one `default` response. That response lists the refusal codes by status,
/// except the general codes.
fn list_refusals(operation: &mut Operation) {
    let covering = GENERAL.iter().filter(|general| (general.covers)(operation));
    let general: Vec<&str> = covering.flat_map(General::codes).collect();
    let mut listed = Vec::new();
    operation.responses.responses.retain(|status, response| {
        let RefOr::T(refusal) = response else { return true };
        if !refusal.content.contains_key(PROBLEM) {
            return true;
        }
        // Each code is in backticks, before its title.
        let codes = refusal.description.split('`').skip(1).step_by(2);
        let own = codes.filter(|code| !general.contains(code)).map(|code| format!("`{code}`"));
        let own: Vec<String> = own.collect();
        if !own.is_empty() {
            listed.push(format!("{status} {}", own.join(", ")));
        }
        false
    });
    let reference = RefBuilder::new()
        .ref_location(format!("#/components/responses/{REFUSAL}"))
        .description(Some(listed.join("; ")))
        .build();
    operation.responses.responses.insert("default".to_owned(), RefOr::Ref(reference));
}

/// The component for all refusals.
fn refusal() -> Response {
    let schema = Ref::from_schema_name("Problem");
    let mut refusal = ResponseBuilder::new()
        .description("A refusal")
        .content(PROBLEM, ContentBuilder::new().schema(Some(schema)).build())
        .build();
    let retry_after = parts::header("Seconds to wait before a retry", Type::Integer);
    refusal.headers.insert("Retry-After".to_owned(), retry_after);
    let retry = parts::header(parts::RETRY_ADVICE, Type::String);
    refusal.headers.insert("Guardian-Retry".to_owned(), retry);
    refusal
}

fn operations(document: &mut Document) -> impl Iterator<Item = &mut Operation> {
    let items = document.paths.paths.values_mut();
    items
        .flat_map(|item| [&mut item.get, &mut item.put, &mut item.post, &mut item.delete, &mut item.patch])
        .flatten()
}

fn has_parameter(operation: &Operation, is_wanted: fn(&Parameter) -> bool) -> bool {
    let mut parameters = operation.parameters.iter().flatten();
    parameters.any(|parameter| matches!(parameter, RefOr::T(own) if is_wanted(own)))
}

/// The most common security requirement; the document states it once.
fn most_common_security(document: &mut Document) -> Option<Vec<SecurityRequirement>> {
    let mut found: Vec<(Vec<SecurityRequirement>, usize)> = Vec::new();
    for security in operations(document).filter_map(|operation| operation.security.as_ref()) {
        match found.iter_mut().find(|(known, _)| known == security) {
            Some((_, count)) => *count += 1,
            None => found.push((security.clone(), 1)),
        }
    }
    found.into_iter().max_by_key(|(_, count)| *count).map(|(security, _)| security)
}

/// Moves headers to `components`. A header with the same name but a different definition stays inline.
fn move_headers(response: &mut Response, headers: &mut BTreeMap<String, RefOr<Header>>) {
    for (name, header) in &mut response.headers {
        if matches!(header, RefOr::Ref(_)) {
            continue;
        }
        let known = headers.entry(name.clone()).or_insert_with(|| header.clone());
        if known == header {
            *header = RefOr::Ref(Ref::new(format!("#/components/headers/{name}")));
        }
    }
}

/// The component name of a parameter; the header `key` becomes `KeyHeader`.
fn parameter_name(parameter: &Parameter) -> String {
    let place = match parameter.parameter_in {
        ParameterIn::Path => "Path",
        ParameterIn::Header => "Header",
        ParameterIn::Cookie => "Cookie",
        _ => "Query",
    };
    let required = parameter.parameter_in == ParameterIn::Header && parameter.required == Required::True;
    let words = parameter.name.split(|c: char| !c.is_ascii_alphanumeric()).map(parts::capitalised);
    let name = words.collect::<String>() + place;
    let pattern = match &parameter.schema {
        Some(RefOr::T(Schema::Object(own))) => own.pattern.as_deref(),
        _ => None,
    };
    // A write takes only `*`, a read any entity tag.
    if name == "IfNoneMatchHeader" && pattern.is_some() {
        return "CreateOnlyHeader".to_owned();
    }
    // The audit has its own `actor`, and other lists have their own `state` and `include`.
    let pattern = pattern.unwrap_or_default();
    match name.as_str() {
        "ActorQuery" if pattern.starts_with("^[^@") => return "AuthorQuery".to_owned(),
        "StateQuery" if pattern.contains("acknowledged") => return "AlertStateQuery".to_owned(),
        "IncludeQuery" if pattern.contains("values") => return "IncludeValuesQuery".to_owned(),
        "QQuery" => return "SearchTextQuery".to_owned(),
        _ => {}
    }
    // These two parameters may be repeated in some operations, and not in others.
    match (name.as_str(), matches!(parameter.schema, Some(RefOr::T(Schema::Array(_))))) {
        ("KeyQuery", false) => return "SingleKeyQuery".to_owned(),
        ("PrefixQuery", false) => return "SinglePrefixQuery".to_owned(),
        ("EnvironmentQuery", true) => return "EnvironmentListQuery".to_owned(),
        _ => {}
    }
    if required { format!("Required{name}") } else { name }
}

/// The component name of a response, such as `ConfigResponse`. Without a named schema, it is the status text, such as
/// `NoContent` or `NoContentWithRevision`.
fn response_name(status: &str, response: &Response) -> String {
    let named = response.content.values().find_map(|content| {
        let RefOr::T(content) = content else { return None };
        let Some(RefOr::Ref(schema)) = &content.schema else { return None };
        schema.ref_location.rsplit_once('/')
    });
    if let Some((_, name)) = named {
        return format!(
            "{}{}",
            super::schemas::name(name),
            if status == "201" { "Created" } else { "Response" }
        );
    }
    let reason = status.parse::<http::StatusCode>().ok().and_then(|status| status.canonical_reason());
    let words = reason.unwrap_or(status).split_whitespace().map(parts::capitalised);
    let name = words.collect::<String>().replace('-', "");
    if response.headers.contains_key("Guardian-Revision") { format!("{name}WithRevision") } else { name }
}

/// A part of the document that can be a component. A reference can override the component's description.
trait Component: Clone + PartialEq {
    /// Removes the description and returns it.
    fn take_description(&mut self) -> String;
}

impl Component for Parameter {
    fn take_description(&mut self) -> String {
        self.description.take().unwrap_or_default()
    }
}

impl Component for Response {
    fn take_description(&mut self) -> String {
        std::mem::take(&mut self.description)
    }
}

/// Counts parts that are equal except for their descriptions. Parts that occur more than once become components.
struct PartCounter<T> {
    parts: Vec<RepeatedPart<T>>,
}

struct RepeatedPart<T> {
    name: String,
    whole: T,
    description: String,
    count: usize,
}

impl<T> Default for PartCounter<T> {
    fn default() -> Self {
        Self { parts: Vec::new() }
    }
}

impl<T: Component> PartCounter<T> {
    fn count(&mut self, part: &RefOr<T>, name: impl FnOnce(&T) -> String) {
        let RefOr::T(whole) = part else { return };
        if let Some(known) = self.parts.iter_mut().find(|known| known.is_like(whole)) {
            known.count += 1;
            return;
        }
        let description = whole.clone().take_description();
        self.parts.push(RepeatedPart { name: name(whole), whole: whole.clone(), description, count: 1 });
    }

    fn replace(&self, part: &mut RefOr<T>, kind: &str) {
        let RefOr::T(whole) = part else { return };
        let Some(found) = self.components().find(|known| known.is_like(whole)) else {
            return;
        };
        let own = whole.take_description();
        let description = if own == found.description { String::new() } else { own };
        let reference = RefBuilder::new()
            .ref_location(format!("#/components/{kind}/{}", found.name))
            .description(Some(description));
        *part = RefOr::Ref(reference.build());
    }

    /// The repeated parts. If several have the same name, only the first one becomes a component.
    fn components(&self) -> impl Iterator<Item = &RepeatedPart<T>> {
        let mut names = std::collections::BTreeSet::new();
        self.parts.iter().filter(move |part| part.count > 1 && names.insert(part.name.clone()))
    }

    fn into_components(self) -> Vec<(String, RefOr<T>)> {
        self.components().map(|part| (part.name.clone(), RefOr::T(part.whole.clone()))).collect()
    }
}

impl<T: Component> RepeatedPart<T> {
    fn is_like(&self, other: &T) -> bool {
        let bare = |part: &T| {
            let mut part = part.clone();
            part.take_description();
            part
        };
        bare(&self.whole) == bare(other)
    }
}
