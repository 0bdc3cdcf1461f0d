//! The standard environment variables of OpenTelemetry that concern the export of metrics.

use super::OtlpError;
use percent_encoding::percent_decode_str;
use reqwest::Url;
use reqwest::header::{HeaderMap, HeaderName, HeaderValue};
use std::time::Duration;

const OWN_ENDPOINT: &str = "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT";
const MILLISECONDS: &str = "a number of milliseconds above 0";

type VariableLookup<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Where and how metrics are sent.
pub(super) struct OtlpTarget {
    pub(super) url: Url,
    pub(super) is_grpc: bool,
    pub(super) headers: HeaderMap,
    pub(super) interval: Duration,
    pub(super) timeout: Duration,
}

impl OtlpTarget {
    /// `None` unless a variable names metrics. The common endpoint alone is not enough: it may take only traces.
    pub(super) fn read(variable: VariableLookup<'_>) -> Result<Option<Self>, OtlpError> {
        let is_wanted = match variable("OTEL_METRICS_EXPORTER") {
            Some(list) => list.split(',').any(|name| name.trim().eq_ignore_ascii_case("otlp")),
            None => variable(OWN_ENDPOINT).is_some(),
        };
        if !is_wanted || variable("OTEL_SDK_DISABLED").is_some_and(|text| text.eq_ignore_ascii_case("true")) {
            return Ok(None);
        }
        let name = |ending: &str| {
            let own = format!("OTEL_EXPORTER_OTLP_METRICS_{ending}");
            if variable(&own).is_some() { own } else { format!("OTEL_EXPORTER_OTLP_{ending}") }
        };
        let protocol = |text: &str| ["grpc", "http/protobuf"].contains(&text).then_some(text == "grpc");
        let is_grpc =
            parsed(variable, &name("PROTOCOL"), "http/protobuf", "http/protobuf or grpc", protocol)?;
        let address =
            |text: &str| Url::parse(text).ok().filter(|url| ["http", "https"].contains(&url.scheme()));
        let mut url = parsed(variable, &name("ENDPOINT"), "", "an http or https URL", address)?;
        if !is_grpc && variable(OWN_ENDPOINT).is_none() {
            url.set_path(&format!("{}/v1/metrics", url.path().trim_end_matches('/')));
        }
        Ok(Some(Self {
            url,
            is_grpc,
            headers: parsed(variable, &name("HEADERS"), "", "a list such as name=value,name=value", headers)?,
            interval: parsed(variable, "OTEL_METRIC_EXPORT_INTERVAL", "60000", MILLISECONDS, duration)?,
            timeout: parsed(variable, &name("TIMEOUT"), "10000", MILLISECONDS, duration)?,
        }))
    }
}

fn parsed<T>(
    variable: VariableLookup<'_>,
    name: &str,
    default: &str,
    expected: &'static str,
    parse: fn(&str) -> Option<T>,
) -> Result<T, OtlpError> {
    parse(variable(name).as_deref().unwrap_or(default))
        .ok_or_else(|| OtlpError::Variable { name: name.to_owned(), expected })
}

fn duration(text: &str) -> Option<Duration> {
    text.parse::<u32>().ok().filter(|ms| *ms > 0).map(|ms| Duration::from_millis(ms.into()))
}

fn headers(text: &str) -> Option<HeaderMap> {
    let header = |pair: &str| {
        let (name, value) = pair.split_once('=')?;
        let value: Vec<u8> = percent_decode_str(value.trim()).collect();
        Some((HeaderName::try_from(name.trim()).ok()?, HeaderValue::from_bytes(&value).ok()?))
    };
    text.split_terminator(',').map(header).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// In `variables`, `*` stands for `OTEL_EXPORTER_OTLP_`.
    fn check(variables: &str, expected: &str) {
        let all = variables.replace('*', "OTEL_EXPORTER_OTLP_");
        let variable = |name: &str| {
            all.split(' ').find_map(|one| Some(one.strip_prefix(name)?.strip_prefix('=')?.to_owned()))
        };
        let found = match OtlpTarget::read(&variable) {
            Ok(target) => target.map_or("off".to_owned(), |one| format!("{} {:?}", one.url, one.headers)),
            Err(error) => error.to_string(),
        };
        assert!(found.contains(expected), "{variables}: {found}");
    }

    #[test]
    fn the_variables_decide() {
        check("*ENDPOINT=http://a", "off");
        check("*ENDPOINT=http://a/b/ OTEL_METRICS_EXPORTER=otlp", "http://a/b/v1/metrics ");
        check("*ENDPOINT=http://a OTEL_METRICS_EXPORTER=otlp *PROTOCOL=grpc", "http://a/ ");
        check("*ENDPOINT=http://a *METRICS_ENDPOINT=http://b/c", "http://b/c ");
        check("*METRICS_ENDPOINT=http://b OTEL_METRICS_EXPORTER=none", "off");
        check("*METRICS_ENDPOINT=http://b OTEL_SDK_DISABLED=true", "off");
        check("*METRICS_ENDPOINT=http://b *HEADERS=a=b%20c=,d=e", r#"{"a": "b c=", "d": "e"}"#);
        check("OTEL_METRICS_EXPORTER=otlp", "OTLP_ENDPOINT must be");
        check("*METRICS_ENDPOINT=b:4318", "METRICS_ENDPOINT must be");
        check("*METRICS_ENDPOINT=http://b *PROTOCOL=http/json", "PROTOCOL must be");
        check("*METRICS_ENDPOINT=http://b *HEADERS=token", "HEADERS must be");
        check("*METRICS_ENDPOINT=http://b OTEL_METRIC_EXPORT_INTERVAL=0", "INTERVAL must be");
    }
}
