//! The patterns of strings in bodies and parameters. The attribute `pattern = "…"` accepts only a literal, so the
//! attribute holds a pattern name, and this module replaces the name with the regular expression.

use domain::{ApiKeyId, ConfigKey, ConsumerName, Email, MemberId, ProjectName, SchemaName, UserId};
use guardian_api::MEASURES;
use yaml_serde::Mapping;

/// Pattern names and their expressions. `name` is the syntax of project names and similar names.
const PATTERNS: &[(&str, &str)] = &[
    ("config key", ConfigKey::PATTERN),
    ("consumer", ConsumerName::PATTERN),
    ("email", Email::INPUT_PATTERN),
    // For `If-Match`. "layered entity tag" below also accepts the tag of an effective document, such as "7.1042".
    ("entity tag", r#"^([*]|"(0|[1-9][0-9]{0,18})")$"#),
    ("host and port", "^[!-~]+:[0-9]{1,5}$"),
    (
        "instance",
        r#"^"[A-Za-z0-9][A-Za-z0-9._:@-]{0,127}"(;[a-z][a-z0-9._-]{0,62}="([ !#-\[\]-~]|\\["\\]){1,128}"){0,16}$"#,
    ),
    ("key prefix", ConfigKey::PREFIX_PATTERN),
    ("layered entity tag", r#"^([*]|"(0|[1-9][0-9]{0,18})"|"(0|[1-9][0-9]{0,18})[.](0|[1-9][0-9]{0,18})")$"#),
    ("line", "^[^\\x00-\\x1f\\x7f-\\x9f]*$"),
    ("member id", MemberId::PATTERN),
    ("name", ProjectName::PATTERN),
    ("one-time code", "^[0-9]{6}$"),
    ("pointer", "^(/([^/~]|~[01])*)*$"),
    (
        "project bounds",
        "^(((effective_)?documents|(history_|schema_)?(bytes|versions)|api_keys|watchers|age_days)(, ?|$))*$",
    ),
    ("schema name", SchemaName::PATTERN),
    ("text", "^[^\\x00-\\x08\\x0b-\\x1f\\x7f-\\x9f]*$"),
    ("url", "^https?://[!-~]+$"),
];

/// Replaces the name of a pattern by its expression. Expressions, which begin with `^`, are not changed.
pub(super) fn expand(schema: &mut Mapping) {
    if let Some(pattern) = schema.get_mut("pattern")
        && let Some(name) = pattern.as_str().filter(|text| !text.starts_with('^'))
    {
        *pattern = expression(name).into();
    }
}

fn expression(name: &str) -> String {
    let unanchored = |pattern: &'static str| pattern.trim_start_matches('^').trim_end_matches('$');
    match name {
        "actor" => format!(
            "^(system|anonymous|user:{}|api-key:{}|(user:)?{})$",
            unanchored(UserId::PATTERN),
            unanchored(ApiKeyId::PATTERN),
            unanchored(Email::INPUT_PATTERN),
        ),
        // Not an `enum`: responses have plans too, and a generated type would refuse a later measure.
        "measure" => format!("^({})$", MEASURES.join("|")),
        _ => {
            let found = PATTERNS.iter().find(|(known, _)| *known == name);
            let (_, expression) = found.expect("every other pattern name is in PATTERNS");
            (*expression).to_owned()
        }
    }
}
