//! Finds the keywords of a valid schema that check nothing: misspelt ones, those of another dialect, and those that
//! `$ref` hides. JSON Schema requires a validator to ignore them, so they are warnings. Only a misspelt check
//! refuses a new version.

use crate::dialect::names_no_draft;
use crate::format::FORMATS;
use crate::keywords::{self, hides_siblings};
use crate::uri;
use crate::value::{Json, member};
use crate::violation::cut;
use application::ports::{SchemaWarning, SchemaWarnings};
use domain::Dialect;
use std::collections::BTreeMap;

/// Keywords of the specification that are not meant to check anything. They cause no warning in any dialect.
const ANNOTATIONS: [&str; 15] = [
    "$comment",
    "$defs",
    "$schema",
    "$vocabulary",
    "contentEncoding",
    "contentMediaType",
    "contentSchema",
    "default",
    "definitions",
    "deprecated",
    "description",
    "examples",
    "readOnly",
    "title",
    "writeOnly",
];
/// Annotations of `OpenAPI`, editors and form generators.
const TOOL_ANNOTATIONS: [&str; 15] = [
    "allowComments",
    "allowTrailingCommas",
    "defaultSnippets",
    "deprecationMessage",
    "discriminator",
    "doNotSuggest",
    "enumDescriptions",
    "enumNames",
    "errorMessage",
    "example",
    "externalDocs",
    "markdownDescription",
    "markdownEnumDescriptions",
    "patternErrorMessage",
    "xml",
];
/// A longer name gets no suggestion, in bytes.
const NAME_BYTES_MAX: usize = 40;
/// The resemblance to a name of up to so many bytes may be chance.
const SHORT_NAME_BYTES: usize = 4;

/// The sub-schemas of one document with their dialects, by JSON Pointer.
pub(crate) type SubSchemas<'a> = BTreeMap<&'a str, (&'a Json, Dialect)>;

/// Why a keyword checks nothing.
#[derive(Clone, Copy)]
enum NoEffect {
    Unknown,
    OtherDialect,
    NextToReference,
    /// The format is not checked, but is similar to this one.
    Format(&'static str),
    /// It resembles `"x-secret": true`.
    NoSecret,
    /// It is a `$schema` that selects no dialect.
    NoDraft,
}

/// The warnings about a document, sorted by the pointers of their sub-schemas.
pub(crate) fn find(schemas: &SubSchemas<'_>) -> SchemaWarnings {
    let mut found = SchemaWarnings::default();
    for (pointer, (schema, dialect)) in schemas {
        let members = schema.as_object().unwrap_or_default();
        let is_hidden = hides_siblings(*dialect) && member(members, "$ref").is_some();
        for (name, value) in members {
            let Some(cause) = cause(name, value, *dialect, is_hidden) else { continue };
            let pointer = uri::join(pointer, name);
            // A reference may point below any name, such as `#/components/port`.
            if matches!(cause, NoEffect::Unknown) && contains_schema(schemas, &pointer) {
                continue;
            }
            found.total += 1;
            let has_room = found.listed.len() < SchemaWarnings::LISTED_MAX;
            if !has_room && found.near_miss.is_some() {
                continue;
            }

            let warning = warning(pointer, name, cause, *dialect);
            if found.near_miss.is_none() && is_near_miss(cause, &warning) {
                found.near_miss = Some(warning.clone());
            }
            found.listed.extend(has_room.then_some(warning));
        }
    }
    found
}

fn cause(name: &str, value: &Json, dialect: Dialect, is_hidden: bool) -> Option<NoEffect> {
    let is_like_mark =
        ["x-secret", "x-secrets", "x_secret"].iter().any(|like| name.eq_ignore_ascii_case(like));
    if is_like_mark && (name != "x-secret" || !matches!(value, Json::Bool(_))) {
        return Some(NoEffect::NoSecret);
    }
    if name == "$schema" && names_no_draft(value) {
        return Some(NoEffect::NoDraft);
    }
    if name.starts_with("x-") || ANNOTATIONS.contains(&name) || TOOL_ANNOTATIONS.contains(&name) {
        return None;
    }
    match keywords::all(dialect).find(|(keyword, _)| *keyword == name) {
        None => Some(NoEffect::Unknown),
        Some((_, false)) => Some(NoEffect::OtherDialect),
        Some(("$ref" | "$id" | "id", _)) => None,
        Some(_) if is_hidden => Some(NoEffect::NextToReference),
        Some(("format", _)) => {
            let format = value.as_str().filter(|format| !FORMATS.contains(format))?;
            nearest(format, FORMATS.into_iter()).map(NoEffect::Format)
        }
        Some(_) => None,
    }
}

/// Whether the author has almost certainly meant a check. Too many words resemble a short name, as `note` resembles `not`
/// and `url` resembles `uri`.
fn is_near_miss(cause: NoEffect, warning: &SchemaWarning) -> bool {
    match cause {
        NoEffect::Unknown | NoEffect::Format(_) => warning.suggestion.is_some_and(|meant| {
            let is_short = meant.len() <= SHORT_NAME_BYTES && !["type", "enum", "$ref"].contains(&meant);
            !is_short && !ANNOTATIONS.contains(&meant)
        }),
        NoEffect::NoSecret => true,
        NoEffect::OtherDialect | NoEffect::NextToReference | NoEffect::NoDraft => false,
    }
}

/// Whether there is a sub-schema at or below the pointer.
fn contains_schema(schemas: &SubSchemas<'_>, pointer: &str) -> bool {
    let inside = format!("{pointer}/");
    let next = schemas.range(inside.as_str()..).next();
    schemas.contains_key(pointer) || next.is_some_and(|(next, _)| next.starts_with(&inside))
}

fn warning(pointer: String, name: &str, cause: NoEffect, dialect: Dialect) -> SchemaWarning {
    let keyword = cut(&name);
    let draft = draft_name(dialect);
    let own = || keywords::all(dialect).filter(|(_, has)| *has).map(|(keyword, _)| keyword);
    let (text, suggestion) = match cause {
        NoEffect::Unknown => {
            let known = || own().chain(ANNOTATIONS);
            let suggestion = nearest(name, known()).or_else(|| completed(name, known()));
            (format!("`{keyword}` is not a keyword and checks nothing"), suggestion)
        }
        NoEffect::NoSecret => (r#"only `"x-secret": true` seals a value"#.to_owned(), None),
        NoEffect::NoDraft => (format!("`$schema` names no draft, so draft {draft} applies"), None),
        NoEffect::OtherDialect => (
            format!("`{keyword}` is not a keyword of draft {draft} and checks nothing"),
            own().find(|own| letters(own) == letters(name)),
        ),
        NoEffect::NextToReference => (
            format!("`{keyword}` checks nothing next to `$ref` in draft {draft}; put both into `allOf`"),
            None,
        ),
        NoEffect::Format(format) => ("this format is not known and checks nothing".to_owned(), Some(format)),
    };
    let message = match suggestion {
        Some(suggestion) => format!("{text}; did you mean `{suggestion}`?"),
        None => text,
    };
    SchemaWarning { pointer, keyword, suggestion, message }
}

/// The known name that differs least, by at most one edit for every four letters.
fn nearest(name: &str, known: impl Iterator<Item = &'static str>) -> Option<&'static str> {
    if name.len() > NAME_BYTES_MAX {
        return None;
    }
    let name = letters(name);
    let rated = known.map(|known| (strsim::osa_distance(&name, &letters(known)), known));
    rated.min().filter(|(edits, _)| *edits <= (name.len() + 1) / 4).map(|(_, known)| known)
}

/// The shortest known name that begins with an abbreviation, such as `max`.
fn completed(name: &str, known: impl Iterator<Item = &'static str>) -> Option<&'static str> {
    let name = Some(letters(name)).filter(|name| name.len() >= 3)?;
    known.filter(|known| letters(known).starts_with(&name)).min_by_key(|known| known.len())
}

/// The letters and digits of a name, in lower case.
fn letters(name: &str) -> String {
    name.chars().filter(|c| c.is_alphanumeric()).map(|c| c.to_ascii_lowercase()).collect()
}

fn draft_name(dialect: Dialect) -> &'static str {
    match dialect {
        Dialect::Draft4 => "4",
        Dialect::Draft6 => "6",
        Dialect::Draft7 => "7",
        Dialect::Draft201909 => "2019-09",
        Dialect::Draft202012 => "2020-12",
    }
}
