//! Turns the declaration of an operation into its entry in the document.

use crate::path_parameters;
use crate::refusals::problems;
use guardian_api::body_schemas::Components;
use guardian_api::operation::ApiOperation;
use guardian_api::operation::parameter::{Parameter, Place, ValueType};
use guardian_api::operation::response::{BodyForm, BodySchema, Response, ResponseHeader};
use guardian_api::operations::refusals::COMMON;
use serde_json::Value;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::header::HeaderBuilder;
use utoipa::openapi::path::{OperationBuilder, ParameterBuilder, ParameterIn};
use utoipa::openapi::request_body::{RequestBody, RequestBodyBuilder};
use utoipa::openapi::response::ResponseBuilder;
use utoipa::openapi::schema::{
    ArrayBuilder, KnownFormat, ObjectBuilder, Schema, SchemaFormat, SchemaType, Type,
};
use utoipa::openapi::security::SecurityRequirement;
use utoipa::openapi::{self, Ref, RefOr, Required};

/// Adds the schemas of the operation's bodies to `components`.
pub(crate) fn entry(declared: &ApiOperation, components: &mut Components) -> openapi::path::Operation {
    let documentation = text(declared.documentation);
    let (summary, description) = documentation.split_once("\n\n").unwrap_or((&documentation, ""));
    let scheme = |name| SecurityRequirement::new::<&str, [String; 0], String>(name, []);
    let parameters: Vec<_> =
        path_parameters::of(declared.path).chain(declared.all_parameters().map(parameter)).collect();

    let mut entry = OperationBuilder::new()
        .operation_id(Some(declared.id))
        .tag(declared.tag)
        .summary(Some(summary))
        .description(Some(description).filter(|text| !text.is_empty()))
        .securities((!declared.is_anonymous).then(|| ["bearer", "api_key", "cookie"].map(scheme)))
        .build();
    entry.parameters = (!parameters.is_empty()).then(|| parameters.into_iter().map(RefOr::T).collect());
    entry.request_body = request_body(declared, components).map(RefOr::T);

    let common = if declared.is_anonymous { &[] } else { COMMON };
    entry.responses.responses = problems(&[&[common], declared.refusals].concat());
    for success in declared.responses {
        let response = response(success, declared, components);
        entry.responses.responses.insert(success.status.to_string(), RefOr::T(response));
    }
    entry
}

/// The text of a doc comment.
fn text(lines: &[&str]) -> String {
    let lines: Vec<&str> = lines.iter().map(|line| line.strip_prefix(' ').unwrap_or(line)).collect();
    lines.join("\n")
}

fn parameter(declared: &Parameter) -> openapi::path::Parameter {
    let typed = |value: &str| match declared.value_type {
        ValueType::Text | ValueType::Time => Value::from(value),
        _ => value.parse().expect("a flag or a number is JSON"),
    };
    let example = declared.example.map(typed);
    let value = value_schema(declared.value_type)
        .pattern(declared.pattern)
        .min_length(declared.min_length)
        .max_length(declared.max_length)
        .maximum(declared.maximum)
        .default(declared.default.map(typed));
    let value = if declared.minimum.is_some() { value.minimum(declared.minimum) } else { value };

    let parameter = ParameterBuilder::new()
        .name(declared.name)
        .parameter_in(if declared.place == Place::Query { ParameterIn::Query } else { ParameterIn::Header })
        .required(if declared.is_required { Required::True } else { Required::False })
        .description(Some(text(declared.documentation)));
    if declared.may_repeat {
        let values = ArrayBuilder::new().items(value.examples(example)).max_items(declared.max_items);
        parameter.schema(Some(values)).build()
    } else {
        parameter.schema(Some(value)).example(example).build()
    }
}

pub(crate) fn value_schema(value_type: ValueType) -> ObjectBuilder {
    let of = |kind: Type, format: Option<KnownFormat>| {
        ObjectBuilder::new().schema_type(kind).format(format.map(SchemaFormat::KnownFormat))
    };
    match value_type {
        ValueType::Text => of(Type::String, None),
        ValueType::Time => of(Type::String, Some(KnownFormat::DateTime)),
        ValueType::Flag => of(Type::Boolean, None),
        ValueType::Number => of(Type::Integer, Some(KnownFormat::Int64)).minimum(Some(0)),
        ValueType::SmallNumber => of(Type::Integer, Some(KnownFormat::Int32)).minimum(Some(0)),
    }
}

fn request_body(declared: &ApiOperation, components: &mut Components) -> Option<RequestBody> {
    let mut body = RequestBodyBuilder::new().required(Some(Required::True));
    if let Some(register) = declared.schemas.request {
        let json = ContentBuilder::new().schema(Some(register(components))).build();
        return Some(body.content("application/json", json).build());
    }

    let other = declared.other_body?;
    for form in other.content {
        body = body.content(form.media_type, content(form, declared, components));
    }
    Some(body.description(other.description).build())
}

fn response(success: &Response, declared: &ApiOperation, components: &mut Components) -> openapi::Response {
    let mut response = ResponseBuilder::new().description(success.description);
    for form in success.content {
        response = response.content(form.media_type, content(form, declared, components));
    }
    for declared in success.headers {
        response = response.header(declared.name, header(declared));
    }
    response.build()
}

fn header(declared: &ResponseHeader) -> openapi::Header {
    let mut schema = value_schema(declared.value_type).build();
    if let (true, SchemaType::Type(kind)) = (declared.is_optional, &schema.schema_type) {
        schema.schema_type = SchemaType::Array(vec![kind.clone(), Type::Null]);
    }
    HeaderBuilder::new().schema(Some(schema)).description(Some(declared.description)).build()
}

fn content(form: &BodyForm, declared: &ApiOperation, components: &mut Components) -> openapi::Content {
    let schema: RefOr<Schema> = match form.schema {
        BodySchema::Declared => (declared.schemas.response)(components).into(),
        BodySchema::Named(name) => Ref::from_schema_name(name).into(),
        BodySchema::AnyJson => ObjectBuilder::new().schema_type(SchemaType::AnyValue).into(),
        BodySchema::Text => value_schema(ValueType::Text).into(),
    };
    let example = form.example.map(|example| match form.schema {
        BodySchema::Text => Value::from(example),
        _ => example.parse().expect("the example is JSON"),
    });
    ContentBuilder::new().schema(Some(schema)).example(example).build()
}
