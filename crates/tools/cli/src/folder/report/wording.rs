//! The text of a violation without the value, which may be a password. Comments are sent by e-mail, and cannot be recalled.

use guardian_client::api::ViolationBody;
use serde::de::IgnoredAny;

/// The keywords whose messages quote only names of members, or the schema.
const WITHOUT_VALUE: &[&str] =
    &["required", "dependentRequired", "const", "additionalProperties", "unevaluatedProperties"];
/// The keywords whose messages begin with the value, and then quote only the schema.
const VALUE_FIRST: &[&str] = &[
    "type",
    "enum",
    "pattern",
    "format",
    "minimum",
    "maximum",
    "exclusiveMinimum",
    "exclusiveMaximum",
    "multipleOf",
    "minLength",
    "maxLength",
    "minItems",
    "maxItems",
    "uniqueItems",
    "minProperties",
    "maxProperties",
    "anyOf",
    "oneOf",
];

/// The place and the broken rule.
pub fn without_value(violation: &ViolationBody) -> String {
    let ViolationBody { pointer, keyword, message, schema_pointer, .. } = violation;
    let place = if pointer.is_empty() { "the document" } else { pointer };
    let mut values = serde_json::Deserializer::from_str(message).into_iter::<IgnoredAny>();
    if WITHOUT_VALUE.contains(&keyword.as_str()) {
        format!("{place}: {message}")
    } else if VALUE_FIRST.contains(&keyword.as_str()) && matches!(values.next(), Some(Ok(_))) {
        format!("{place}{}", &message[values.byte_offset()..])
    } else {
        format!(
            "{place} breaks the rule {}",
            if schema_pointer.is_empty() { keyword } else { schema_pointer }
        )
    }
}

/// The pointer of the first member that the schema does not allow. The violation only has that of its object.
pub fn unexpected_member(violation: &ViolationBody) -> Option<String> {
    let rest = ["Additional", "Unevaluated"].iter().find_map(|word| violation.message.strip_prefix(word))?;
    let (name, _) = rest.strip_prefix(" properties are not allowed ('")?.split_once('\'')?;
    Some(format!("{}/{}", violation.pointer, name.replace('~', "~0").replace('/', "~1")))
}
