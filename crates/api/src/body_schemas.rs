//! How the generator of `openapi.yaml` gets from an operation to the schemas of its bodies.

use crate::operation::AnyBody;
use crate::{List, NoBody};
use std::borrow::Cow;
use utoipa::openapi::schema::{ArrayBuilder, ObjectBuilder, Schema, Type};
use utoipa::openapi::{Ref, RefOr};
use utoipa::{PartialSchema, ToSchema};

/// Schemas with the names of their types.
pub type Components = Vec<(String, RefOr<Schema>)>;

/// Adds the schemas of a type and of its members, and returns a reference to it.
pub type RegisterSchemas = fn(&mut Components) -> Ref;

/// The types of the bodies of an operation.
#[derive(Debug)]
pub struct BodySchemas {
    pub request: Option<RegisterSchemas>,
    pub response: RegisterSchemas,
}

impl BodySchemas {
    pub(crate) const fn of<Response: ToSchema>(request: &[RegisterSchemas]) -> Self {
        Self { request: request.first().copied(), response: register::<Response> }
    }
}

pub(crate) fn register<T: ToSchema>(components: &mut Components) -> Ref {
    components.push((T::name().into(), T::schema()));
    T::schemas(components);
    Ref::from_schema_name(T::name())
}

impl<T: ToSchema> PartialSchema for List<T> {
    fn schema() -> RefOr<Schema> {
        let items =
            ArrayBuilder::new().items(Ref::from_schema_name(T::name())).description(Some("The items."));
        let token = ObjectBuilder::new()
            .schema_type(Type::String)
            .description(Some("The `page_token` of the next page; empty on the last page."));
        ObjectBuilder::new()
            .description(Some("A page of a list."))
            .property("items", items)
            .required("items")
            .property("next_page_token", token)
            .required("next_page_token")
            .into()
    }
}

impl<T: ToSchema> ToSchema for List<T> {
    fn name() -> Cow<'static, str> {
        format!("List_{}", T::name()).into()
    }

    fn schemas(components: &mut Components) {
        register::<T>(components);
    }
}

// The document has no component for these two, because their responses name no `BodySchema::Declared`.
impl PartialSchema for NoBody {
    fn schema() -> RefOr<Schema> {
        panic!("a response with a body needs a type other than `NoBody`")
    }
}

impl ToSchema for NoBody {}

impl PartialSchema for AnyBody {
    fn schema() -> RefOr<Schema> {
        panic!("a response with `AnyBody` must name its `content`")
    }
}

impl ToSchema for AnyBody {}
