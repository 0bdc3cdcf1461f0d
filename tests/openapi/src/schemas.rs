//! Rewrites the schemas of the document so that client generators name their types well.
//!
//! - The items of lists are references.
//! - An enum of one-member objects, such as the lines of an export, becomes one object.
//! - The variants of a tagged enum become components, with a discriminator.
//! - A union of objects and booleans becomes "any value", because generators cannot express it.
//! - The name of a pattern is replaced by its regular expression.
//! - Optional members of responses are not nullable. Those of requests are left out when they are not set.
//! - The alternatives of a union are references without a description.
//! - A file of bytes has the format `binary`.
//! - The default `required: false` is removed, as are descriptions that repeat a member's name.
//! - `List_ConfigItem` becomes `ConfigItemList`. The suffix `Body`, which distinguishes wire types from domain types,
//!   is removed.

use super::parts;
use std::collections::BTreeSet;
use yaml_serde::{Mapping, Value};

/// The prefix of references to schemas.
const SCHEMAS: &str = "#/components/schemas/";
/// The prefix of the name of a list.
const LIST: &str = "List_";
/// The suffix of Rust types.
const BODY: &str = "Body";

/// Rewrites the schemas of a document. Its meaning stays the same.
pub(super) fn rewrite(document: &mut Value) {
    let in_requests = schemas_of_requests(document);
    if let Some(schemas) = schemas(document) {
        add_names_of_authors(schemas);
        add_effect_of_activity(schemas);
        add_review_members(schemas);
        add_withheld(schemas);
        super::secret_members::add(schemas);
        split_unions(schemas);

        for (name, schema) in schemas.iter_mut() {
            visit(schema, &mut allow_any_value);
            visit(schema, &mut remove_repeated_names);
            visit(schema, &mut remove_descriptions_of_alternatives);
            if name.as_str().is_some_and(|name| in_requests.contains(name)) {
                visit(schema, &mut omit_unset_members);
            } else {
                visit(schema, &mut never_null);
            }
        }
    }

    visit(document, &mut super::patterns::expand);
    visit(document, &mut |content| {
        if let Some(file) = content.get_mut("application/octet-stream") {
            file["schema"]["format"] = "binary".into();
        }
    });
    visit(document, &mut |members| {
        if members.get("required") == Some(&Value::Bool(false)) {
            members.shift_remove("required");
        }
    });

    // This comes last, because the steps above find schemas by their Rust names.
    rename(document);
}

/// The name of a schema in the document.
pub(super) fn name(name: &str) -> String {
    let (name, suffix) = name.strip_prefix(LIST).map_or((name, ""), |item| (item, "List"));
    format!("{}{suffix}", name.strip_suffix(BODY).unwrap_or(name))
}

fn schemas(document: &mut Value) -> Option<&mut Mapping> {
    document.get_mut("components")?.get_mut("schemas")?.as_mapping_mut()
}

/// Calls `change` for every object below `value`, the inner ones first. Examples are data and are skipped.
fn visit(value: &mut Value, change: &mut impl FnMut(&mut Mapping)) {
    match value {
        Value::Mapping(members) => {
            let parts = members.iter_mut().filter(|(name, _)| *name != "example");
            parts.for_each(|(_, member)| visit(member, change));
            change(members);
        }
        Value::Sequence(items) => items.iter_mut().for_each(|item| visit(item, change)),
        _ => {}
    }
}

/// The names of the schemas that request bodies use.
fn schemas_of_requests(document: &Value) -> BTreeSet<String> {
    let operations = values(&document["paths"]).flat_map(values);
    let mut open: Vec<String> =
        operations.flat_map(|operation| references(operation.get("requestBody"))).collect();
    let mut found = BTreeSet::new();
    while let Some(name) = open.pop() {
        if !found.contains(&name) {
            open.extend(references(document["components"]["schemas"].get(&name)));
            found.insert(name);
        }
    }
    found
}

/// The names of the schemas that `value` refers to.
fn references(value: Option<&Value>) -> Vec<String> {
    match value {
        Some(Value::Mapping(members)) => {
            let own = members.get("$ref").and_then(target).map(str::to_owned);
            own.into_iter().chain(members.values().flat_map(|member| references(Some(member)))).collect()
        }
        Some(Value::Sequence(items)) => items.iter().flat_map(|item| references(Some(item))).collect(),
        _ => Vec::new(),
    }
}

/// The name of the referenced schema.
fn target(reference: &Value) -> Option<&str> {
    reference.as_str()?.strip_prefix(SCHEMAS)
}

/// The values of an object's members.
fn values(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_mapping().into_iter().flat_map(Mapping::values)
}

/// The text values of an array's items.
fn texts(value: Option<&Value>) -> Vec<String> {
    let items = value.and_then(Value::as_sequence).into_iter().flatten();
    items.filter_map(Value::as_str).map(str::to_owned).collect()
}

fn reference(name: &str) -> Value {
    let mut reference = Mapping::new();
    reference.insert("$ref".into(), format!("{SCHEMAS}{name}").into());
    reference.into()
}

/// Adds the member of [`guardian_api::Authored`] to its items, which keep their names in generated clients.
fn add_names_of_authors(schemas: &mut Mapping) {
    for item in ["HistoryItem", "SchemaItem"] {
        let Some(schema) = schemas.get_mut(item) else { continue };
        let member = &mut schema["properties"]["created_by_name"];
        member["type"] = "string".into();
        member["description"] =
            "The name of the actor, in lists of changes, if the caller may see it.".into();
    }
}

/// Adds the member of [`guardian_api::WithEffect`] to the part of an item of the activity that is its own.
fn add_effect_of_activity(schemas: &mut Mapping) {
    let Some(item) = schemas.get_mut("ActivityItem") else { return };
    let member = &mut item["allOf"][1]["properties"]["effect"];
    *member = reference("ReaderEffectBody");
    member["description"] =
        "With `include=values`. Absent for the kind `base`, and if the earlier document was pruned.".into();
}

/// Adds the member with which `convert::reduced` names its placeholders.
fn add_withheld(schemas: &mut Mapping) {
    for body in ["ApiKeyBody", "ProjectBody"] {
        let Some(body) = schemas.get_mut(body) else { continue };
        let member = &mut body["properties"]["withheld"];
        member["type"] = "array".into();
        member["items"]["type"] = "string".into();
        member["description"] =
            "Only after a change by a caller without the permission to read: the members that \
            have a placeholder (empty, 0, `null` or the year 1970) instead of their value."
                .into();
    }
}

/// Adds the members that policies give to bodies whose Rust types are released, and so cannot gain fields.
fn add_review_members(schemas: &mut Mapping) {
    for (body, member, schema) in
        [("HistoryItem", "review", "ReviewBody"), ("DryRunBody", "impact", "ImpactBody")]
    {
        if let Some(body) = schemas.get_mut(body) {
            body["properties"][member] = reference(schema);
        }
    }

    for body in ["ConfigMeta", "WatchMeta"] {
        let Some(body) = schemas.get_mut(body) else { continue };
        let member = &mut body["properties"]["change_request"];
        member["type"] = "integer".into();
        member["format"] = "int64".into();
        member["description"] = "For a candidate, which only an instance reads: its change request.".into();
    }

    for body in ["WatchBookmark", "WatchReset"] {
        let Some(body) = schemas.get_mut(body) else { continue };
        let member = &mut body["properties"]["change_requests"];
        member["type"] = "array".into();
        member["items"]["type"] = "integer".into();
        member["description"] =
            "In the `reset` of an instance: the change requests whose candidates it has.".into();
    }

    let Some(problem) = schemas.get_mut("ProblemBody") else { return };
    for (member, kind, description) in [
        ("configured", "boolean", "False if the node has no such database (`identity_unavailable`)."),
        ("approvals_needed", "integer", "The number of missing approvals (`approval_required`)."),
        (
            "automatic",
            "boolean",
            "Whether a client may propose and apply the change at once (`approval_required`).",
        ),
        ("change_request", "integer", "The change request whose rollout or candidate is the cause."),
        ("consumer", "string", "The consumer whose contract would break (`contract_violated`)."),
        ("until", "string", "The end of the freeze (`frozen`)."),
        ("not_before", "string", "The start of the window (`change_not_due`)."),
        ("state", "string", "How the change request has ended (`change_closed`)."),
    ] {
        let member = &mut problem["properties"][member];
        member["type"] = kind.into();
        member["description"] = description.into();
    }
}

/// Replaces the unions of inline objects among the components.
fn split_unions(schemas: &mut Mapping) {
    let mut variants = Vec::new();
    for (name, schema) in schemas.iter_mut() {
        let (Some(name), Some(union)) = (name.as_str(), schema.as_mapping_mut()) else { continue };
        let Some(items) = union.get("oneOf").and_then(Value::as_sequence).cloned() else { continue };

        if let Some(properties) = single_members(&items) {
            union.remove("oneOf");
            union.insert("type".into(), "object".into());
            union.insert("properties".into(), properties.into());
            union.insert("minProperties".into(), 1.into());
            union.insert("maxProperties".into(), 1.into());
        } else if let Some((member, tagged)) = by_tag(&items) {
            let mut mapping = Mapping::new();
            let mut references = Vec::new();
            for (tag, variant) in tagged {
                let component = format!("{name}{}", parts::capitalised(&tag));
                references.push(reference(&component));
                mapping.insert(tag.into(), format!("{SCHEMAS}{component}").into());
                variants.push((Value::from(component), variant));
            }

            union.insert("oneOf".into(), references.into());
            let mut discriminator = Mapping::new();
            discriminator.insert("propertyName".into(), member.into());
            discriminator.insert("mapping".into(), mapping.into());
            union.insert("discriminator".into(), discriminator.into());
        }
    }

    schemas.extend(variants);
    sort(schemas);
}

/// The member of each variant, if every variant has just one required member.
fn single_members(variants: &[Value]) -> Option<Mapping> {
    let mut all = Mapping::new();
    for variant in variants {
        let properties = variant.get("properties")?.as_mapping().filter(|members| members.len() == 1)?;
        properties.keys().eq(variant.get("required")?.as_sequence()?).then_some(())?;
        all.extend(properties.clone());
    }
    Some(all)
}

/// The discriminator member, and the variants by discriminator value.
fn by_tag(variants: &[Value]) -> Option<(String, Vec<(String, Value)>)> {
    let tag = |variant: &Value| {
        let properties = variant.get("properties")?.as_mapping()?;
        properties.iter().find_map(|(name, property)| match texts(property.get("enum")).as_slice() {
            [only] => Some((name.as_str()?.to_owned(), only.clone())),
            _ => None,
        })
    };
    let (member, _) = tag(variants.first()?)?;
    let tagged = variants.iter().map(|variant| {
        let (_, value) = tag(variant).filter(|(name, _)| *name == member)?;
        let mut variant = variant.clone();
        let property = variant.get_mut("properties")?.get_mut(&member)?.as_mapping_mut()?;
        property.remove("enum");
        property.insert("const".into(), value.clone().into());
        Some((value, variant))
    });
    let tagged = tagged.collect::<Option<_>>()?;
    Some((member, tagged))
}

/// Removes a type that is a union of several types other than `null`.
fn allow_any_value(schema: &mut Mapping) {
    if texts(schema.get("type")).iter().filter(|kind| *kind != "null").count() > 1 {
        schema.remove("type");
    }
}

/// Removes `null` from the members that are not required: the server leaves them out.
fn never_null(schema: &mut Mapping) {
    let required = texts(schema.get("required"));
    let Some(properties) = schema.get_mut("properties").and_then(Value::as_mapping_mut) else { return };
    for (name, property) in properties.iter_mut() {
        if name.as_str().is_some_and(|name| required.iter().any(|member| member == name)) {
            continue;
        }
        let types = texts(property.get("type"));
        if let [kind, null] = types.as_slice()
            && null == "null"
        {
            property["type"] = kind.as_str().into();
        } else if let Some([schema, null]) =
            property.get("oneOf").and_then(Value::as_sequence).map(Vec::as_slice)
            && null.get("type").is_some_and(|kind| kind == "null")
        {
            *property = schema.clone();
        }
    }
}

/// Marks the optional members that may be `null`. Without the mark, oapi-codegen sends `null` for a field that is not
/// set, and for some members `null` removes what is stored.
fn omit_unset_members(schema: &mut Mapping) {
    let required = texts(schema.get("required"));
    let Some(properties) = schema.get_mut("properties").and_then(Value::as_mapping_mut) else { return };
    for (name, property) in properties.iter_mut() {
        let is_optional = name.as_str().is_some_and(|name| !required.iter().any(|member| member == name));
        if is_optional && is_nullable(property) {
            property["x-omitempty"] = true.into();
        }
    }
}

fn is_nullable(schema: &Value) -> bool {
    let mut alternatives = schema.get("oneOf").and_then(Value::as_sequence).into_iter().flatten();
    texts(schema.get("type")).iter().any(|kind| kind == "null")
        || alternatives.any(|alternative| alternative.get("type").is_some_and(|kind| kind == "null"))
}

/// Removes the descriptions from a union of references. With them, the TypeScript client of openapi-generator does not
/// compile. The referenced schemas have descriptions of their own.
fn remove_descriptions_of_alternatives(schema: &mut Mapping) {
    let Some(alternatives) = schema.get_mut("oneOf").and_then(Value::as_sequence_mut) else { return };
    if alternatives.iter().all(|alternative| alternative.get("$ref").is_some()) {
        for alternative in alternatives.iter_mut().filter_map(Value::as_mapping_mut) {
            alternative.shift_remove("description");
        }
    }
}

/// Removes descriptions such as "The display name." from members such as `display_name`.
fn remove_repeated_names(schema: &mut Mapping) {
    let Some(properties) = schema.get_mut("properties").and_then(Value::as_mapping_mut) else { return };
    for (name, property) in properties.iter_mut() {
        let name = name.as_str().unwrap_or_default().replace('_', " ");
        let phrases = [format!("The {name}."), format!("Its {name}.")];
        if let Some(property) = property.as_mapping_mut()
            && let Some(text) = property.get("description").and_then(Value::as_str)
            && phrases.iter().any(|phrase| phrase == text)
        {
            property.shift_remove("description");
        }
    }
}

/// Renames the schemas, and the references to them.
fn rename(document: &mut Value) {
    visit(document, &mut |members| {
        for value in members.values_mut() {
            if let Some(found) = target(value) {
                *value = format!("{SCHEMAS}{}", name(found)).into();
            }
        }
    });
    if let Some(schemas) = schemas(document) {
        let before = std::mem::take(schemas);
        let renamed = |(key, schema): (Value, Value)| (key.as_str().map_or_default(name).into(), schema);
        schemas.extend(before.into_iter().map(renamed));
        sort(schemas);
    }
}

/// Sorts members by name.
fn sort(members: &mut Mapping) {
    let mut sorted: Vec<(Value, Value)> = std::mem::take(members).into_iter().collect();
    sorted.sort_by(|(name, _), (other, _)| name.as_str().cmp(&other.as_str()));
    members.extend(sorted);
}
