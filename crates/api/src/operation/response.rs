//! The successful responses of an operation, and bodies that are not the JSON of one type.

use super::parameter::ValueType;

/// A successful response.
#[derive(Clone, Copy, Debug)]
pub struct Response {
    pub status: u16,
    pub description: &'static str,
    /// The forms of its body.
    pub content: &'static [BodyForm],
    /// Its headers, without those that all responses of its kind have.
    pub headers: &'static [ResponseHeader],
}

/// A response with the declared body as JSON, unless its status has no body.
pub(crate) const fn status(status: u16, description: &'static str) -> Response {
    let content = if matches!(status, 204 | 304) { &[] } else { JSON };
    Response { status, description, content, headers: &[] }
}

impl Response {
    pub(crate) const fn content(self, content: &'static [BodyForm]) -> Self {
        Self { content, ..self }
    }

    pub(crate) const fn headers(self, headers: &'static [ResponseHeader]) -> Self {
        Self { headers, ..self }
    }
}

/// A request body that the caller adds as bytes.
#[derive(Clone, Copy, Debug)]
pub struct OtherBody {
    pub description: Option<&'static str>,
    pub content: &'static [BodyForm],
}

/// One form of a body.
#[derive(Clone, Copy, Debug)]
pub struct BodyForm {
    pub media_type: &'static str,
    pub schema: BodySchema,
    /// The text itself for [`BodySchema::Text`], and JSON otherwise.
    pub example: Option<&'static str>,
}

/// What a body consists of.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum BodySchema {
    /// The response type of the declaration.
    Declared,
    /// Another type of this crate.
    Named(&'static str),
    AnyJson,
    Text,
}

const JSON: &[BodyForm] = &[BodyForm::new("application/json", BodySchema::Declared)];
/// Server-sent events, each with the declared body as its data.
pub(crate) const EVENTS: &[BodyForm] = &[BodyForm::new("text/event-stream", BodySchema::Declared)];

impl BodyForm {
    pub(crate) const fn new(media_type: &'static str, schema: BodySchema) -> Self {
        Self { media_type, schema, example: None }
    }

    pub(crate) const fn example(self, example: &'static str) -> Self {
        Self { example: Some(example), ..self }
    }
}

/// A header of a response.
#[derive(Clone, Copy, Debug)]
pub struct ResponseHeader {
    pub name: &'static str,
    pub value_type: ValueType,
    pub description: &'static str,
    pub is_optional: bool,
}

pub(crate) const ETAG: ResponseHeader =
    ResponseHeader::new("ETag", ValueType::Text, "The entity tag: the version in quotes");
pub(crate) const LOCATION: ResponseHeader =
    ResponseHeader::new("Location", ValueType::Text, "The URL of the new resource");

impl ResponseHeader {
    pub(crate) const fn new(name: &'static str, value_type: ValueType, description: &'static str) -> Self {
        Self { name, value_type, description, is_optional: false }
    }

    pub(crate) const fn optional(self) -> Self {
        Self { is_optional: true, ..self }
    }
}
