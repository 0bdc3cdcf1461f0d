//! The header `Guardian-Instance`, with which a reader takes part in rollouts: a string with parameters (RFC 8941).

use super::Caller;
use crate::problem::{Code, Problem};
use crate::state::Api;
use application::RequestContext;
use axum::extract::FromRequestParts;
use domain::limits::LABELS_MAX;
use domain::{InstanceName, LabelName, LabelValue, Labels};
use guardian_api::INSTANCE_HEADER;
use http::HeaderName;
use http::request::Parts;
use std::sync::Arc;

const HEADER: HeaderName = HeaderName::from_static(INSTANCE_HEADER);
const FORM: &str = r#"must be an id in double quotes with labels, such as "web-1";zone="a""#;

/// Extractor: the authenticated caller of a read, with the instance that it announces.
pub(crate) struct ReadingCaller(pub(crate) RequestContext);

impl FromRequestParts<Api> for ReadingCaller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let Caller(mut ctx) = Caller::from_request_parts(parts, api).await?;
        let mut values = parts.headers.get_all(HEADER).iter();
        if let Some(value) = values.next() {
            let invalid = |rule: &str| {
                Problem::new(Code::InvalidParameter, format!("Guardian-Instance {rule}"))
                    .with("parameter", "Guardian-Instance")
            };
            if values.next().is_some() {
                return Err(invalid("must appear only once"));
            }

            let (name, labels) = parse(value.to_str().unwrap_or_default()).map_err(|rule| invalid(&rule))?;
            let identity =
                ctx.identity(name, labels).map_err(|error| invalid(&format!("is refused: {error}")))?;
            ctx.instance = Some(Arc::new(identity));
        }
        Ok(Self(ctx))
    }
}

fn parse(text: &str) -> Result<(InstanceName, Labels), String> {
    let refused = |error: domain::NameError| format!("is refused: {error}");
    let (name, mut rest) = string(text.trim()).ok_or(FORM)?;

    let mut labels = Labels::new();
    while !rest.is_empty() {
        let (label, after) =
            rest.strip_prefix(';').and_then(|after| after.trim_start().split_once('=')).ok_or(FORM)?;
        let value;
        (value, rest) = string(after).or_else(|| token(after)).ok_or(FORM)?;
        labels.insert(LabelName::parse(label).map_err(refused)?, LabelValue::parse(&value).map_err(refused)?);
    }

    if labels.len() > LABELS_MAX {
        return Err(format!("may have at most {LABELS_MAX} labels"));
    }
    Ok((InstanceName::parse(&name).map_err(refused)?, labels))
}

/// The string at the start of the text, and what follows it.
fn string(text: &str) -> Option<(String, &str)> {
    let mut rest = text.strip_prefix('"')?.chars();
    let mut found = String::new();
    loop {
        match rest.next()? {
            '"' => return Some((found, rest.as_str())),
            '\\' => found.push(rest.next().filter(|escaped| matches!(escaped, '"' | '\\'))?),
            other => found.push(other),
        }
    }
}

/// A token or a number, taken as its text.
fn token(text: &str) -> Option<(String, &str)> {
    let (found, rest) = text.split_at(text.find(';').unwrap_or(text.len()));
    let is_plain = |character: char| character.is_ascii_alphanumeric() || "._:/-".contains(character);
    found.chars().all(is_plain).then(|| (found.to_owned(), rest))
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn a_label_may_contain_the_characters_of_the_syntax() {
        let (name, labels) = parse(r#""web-1";note="a;b=\"c\\"; zone=eu-1"#).expect("valid");
        let labels: Vec<_> = labels.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        assert_eq!((name.as_str(), labels), ("web-1", vec![("note", r#"a;b="c\"#), ("zone", "eu-1")]));
        for wrong in [
            "web-1",
            r#""web-1"#,
            r#""a" x"#,
            r#""a";zone"#,
            r#""a";Zone="b""#,
            r#""a";z="\n""#,
            r#""a","b""#,
            r#""a b""#,
        ] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
    }
}
