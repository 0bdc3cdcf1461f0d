//! The keywords of each dialect, and which of them contain sub-schemas.

use crate::value::{Json, Member};
use domain::Dialect;

/// The form of the sub-schemas.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Form {
    /// One schema, or an array of schemas.
    Schemas,
    /// An object whose members are schemas.
    SchemaReference,
}

const D4: Dialect = Dialect::Draft4;
const D6: Dialect = Dialect::Draft6;
const D7: Dialect = Dialect::Draft7;
const D19: Dialect = Dialect::Draft201909;
const D20: Dialect = Dialect::Draft202012;

/// Every keyword that contains sub-schemas, with the first and the last dialect that has the keyword. All other
/// keywords (`enum`, `const`, `examples`, `default`, …) contain data.
const HOLDING_SCHEMAS: [(&str, Form, Dialect, Dialect); 22] = [
    ("$defs", Form::SchemaReference, D19, D20),
    ("additionalItems", Form::Schemas, D4, D19),
    ("additionalProperties", Form::Schemas, D4, D20),
    ("allOf", Form::Schemas, D4, D20),
    ("anyOf", Form::Schemas, D4, D20),
    ("contains", Form::Schemas, D6, D20),
    ("contentSchema", Form::Schemas, D19, D20),
    ("definitions", Form::SchemaReference, D4, D20),
    ("dependencies", Form::SchemaReference, D4, D20),
    ("dependentSchemas", Form::SchemaReference, D19, D20),
    ("else", Form::Schemas, D7, D20),
    ("if", Form::Schemas, D7, D20),
    ("items", Form::Schemas, D4, D20),
    ("not", Form::Schemas, D4, D20),
    ("oneOf", Form::Schemas, D4, D20),
    ("patternProperties", Form::SchemaReference, D4, D20),
    ("prefixItems", Form::Schemas, D20, D20),
    ("properties", Form::SchemaReference, D4, D20),
    ("propertyNames", Form::Schemas, D6, D20),
    ("then", Form::Schemas, D7, D20),
    ("unevaluatedItems", Form::Schemas, D19, D20),
    ("unevaluatedProperties", Form::Schemas, D19, D20),
];

/// Every other keyword that a check or a reference depends on, with its first and its last dialect.
const HOLDING_DATA: [(&str, Dialect, Dialect); 29] = [
    ("$anchor", D19, D20),
    ("$dynamicAnchor", D20, D20),
    ("$dynamicRef", D20, D20),
    ("$id", D6, D20),
    ("$recursiveAnchor", D19, D19),
    ("$recursiveRef", D19, D19),
    ("$ref", D4, D20),
    ("const", D6, D20),
    ("dependentRequired", D19, D20),
    ("enum", D4, D20),
    ("exclusiveMaximum", D4, D20),
    ("exclusiveMinimum", D4, D20),
    ("format", D4, D20),
    ("id", D4, D4),
    ("maxContains", D19, D20),
    ("maxItems", D4, D20),
    ("maxLength", D4, D20),
    ("maxProperties", D4, D20),
    ("maximum", D4, D20),
    ("minContains", D19, D20),
    ("minItems", D4, D20),
    ("minLength", D4, D20),
    ("minProperties", D4, D20),
    ("minimum", D4, D20),
    ("multipleOf", D4, D20),
    ("pattern", D4, D20),
    ("required", D4, D20),
    ("type", D4, D20),
    ("uniqueItems", D4, D20),
];

/// The keywords of all dialects except annotations, each with whether this dialect has it.
pub(crate) fn all(dialect: Dialect) -> impl Iterator<Item = (&'static str, bool)> {
    let schemas = HOLDING_SCHEMAS.into_iter().map(|(keyword, _, first, last)| (keyword, first, last));
    let has = move |first, last| (age(first)..=age(last)).contains(&age(dialect));
    schemas.chain(HOLDING_DATA).map(move |(keyword, first, last)| (keyword, has(first, last)))
}

/// Whether keywords next to `$ref` are ignored.
pub(crate) fn hides_siblings(dialect: Dialect) -> bool {
    age(dialect) <= age(Dialect::Draft7)
}

/// The order of dialects: a later dialect has a larger number.
pub(crate) fn age(dialect: Dialect) -> u8 {
    match dialect {
        Dialect::Draft4 => 4,
        Dialect::Draft6 => 6,
        Dialect::Draft7 => 7,
        Dialect::Draft201909 => 8,
        Dialect::Draft202012 => 9,
    }
}

/// The sub-schemas of an object in this dialect, each with its pointer relative to the object.
pub(crate) fn held(members: &[Member], dialect: Dialect) -> Vec<(String, &Json)> {
    let mut found = Vec::new();
    for (keyword, form, first, last) in HOLDING_SCHEMAS {
        if !(age(first)..=age(last)).contains(&age(dialect)) {
            continue;
        }
        let place = crate::uri::join("", keyword);
        match (form, crate::value::member(members, keyword)) {
            (Form::SchemaReference, Some(Json::Object(named))) => {
                found.extend(named.iter().map(|(name, inner)| (crate::uri::join(&place, name), inner)));
            }
            (Form::Schemas, Some(Json::Array(listed))) => {
                let numbered = listed.iter().enumerate();
                found.extend(numbered.map(|(at, inner)| (format!("{place}/{at}"), inner)));
            }
            (Form::Schemas, Some(inner)) => found.push((place, inner)),
            _ => {}
        }
    }
    found.retain(|(_, inner)| inner.is_schema());
    found
}
