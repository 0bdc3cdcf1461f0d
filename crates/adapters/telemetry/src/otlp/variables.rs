//! The standard environment variables of OpenTelemetry for an export. As its specification asks, an unusable value
//! causes a warning and counts as not set. Warnings quote no values, which may hold credentials.

use percent_encoding::percent_decode_str;
use reqwest::Url;
use reqwest::header::{HeaderMap, HeaderName, HeaderValue};
use std::time::Duration;

const ENDPOINT: &str = "OTEL_EXPORTER_OTLP_ENDPOINT";
const OWN_ENDPOINT: &str = "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT";
const INTERVAL: Duration = Duration::from_mins(1);
const TIMEOUT: Duration = Duration::from_secs(10);
/// Stands for a timeout of 0, which means no limit.
const TIMEOUT_MAX: Duration = Duration::from_mins(1);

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
    pub(super) fn read(variable: VariableLookup<'_>) -> Option<Self> {
        let is_wanted = match variable("OTEL_METRICS_EXPORTER") {
            Some(list) => list.split(',').any(|name| name.trim().eq_ignore_ascii_case("otlp")),
            None => variable(OWN_ENDPOINT).is_some(),
        };
        if !is_wanted || variable("OTEL_SDK_DISABLED").is_some_and(|text| text.eq_ignore_ascii_case("true")) {
            return None;
        }

        let is_grpc = uses_grpc(variable, "METRICS");
        let Some(url) = endpoint(variable, is_grpc) else {
            tracing::warn!(
                "metrics are not exported: {OWN_ENDPOINT} or {ENDPOINT} must be an http or https URL"
            );
            return None;
        };
        let headers = option(variable, "METRICS", "HEADERS", "a list such as name=value,name=value", headers);
        let interval =
            parsed(variable, "OTEL_METRIC_EXPORT_INTERVAL", "a number of milliseconds above 0", duration);

        Some(Self {
            url,
            is_grpc,
            headers: headers.unwrap_or_default(),
            interval: interval.unwrap_or(INTERVAL),
            timeout: export_timeout(variable, "METRICS"),
        })
    }
}

/// An unusable endpoint for metrics is not replaced by the common one, which would get headers meant for another.
fn endpoint(variable: VariableLookup<'_>, is_grpc: bool) -> Option<Url> {
    let mut text = variable(OWN_ENDPOINT).or_else(|| variable(ENDPOINT))?;
    if is_grpc && !text.contains("://") {
        let boolean = |text: &str| text.to_ascii_lowercase().parse::<bool>().ok();
        let is_insecure = option(variable, "METRICS", "INSECURE", "true or false", boolean).unwrap_or(false);
        text.insert_str(0, if is_insecure { "http://" } else { "https://" });
    }

    let mut url = Url::parse(&text).ok().filter(|url| ["http", "https"].contains(&url.scheme()))?;
    if !is_grpc && variable(OWN_ENDPOINT).is_none() {
        url.set_path(&format!("{}/v1/metrics", url.path().trim_end_matches('/')));
    }
    Some(url)
}

/// Whether a signal, `METRICS` or `TRACES`, is sent with gRPC.
pub(crate) fn uses_grpc(variable: VariableLookup<'_>, signal: &str) -> bool {
    option(variable, signal, "PROTOCOL", "http/protobuf or grpc", names_grpc).unwrap_or(false)
}

/// The time limit for one export of a signal, `METRICS` or `TRACES`.
pub(crate) fn export_timeout(variable: VariableLookup<'_>, signal: &str) -> Duration {
    let limit = |text: &str| if text == "0" { Some(TIMEOUT_MAX) } else { duration(text) };
    option(variable, signal, "TIMEOUT", "a number of milliseconds", limit).unwrap_or(TIMEOUT)
}

/// The value of the signal's own variable, or else of the common one.
fn option<T>(
    variable: VariableLookup<'_>,
    signal: &str,
    ending: &str,
    expected: &str,
    parse: fn(&str) -> Option<T>,
) -> Option<T> {
    parsed(variable, &format!("OTEL_EXPORTER_OTLP_{signal}_{ending}"), expected, parse)
        .or_else(|| parsed(variable, &format!("OTEL_EXPORTER_OTLP_{ending}"), expected, parse))
}

fn parsed<T>(
    variable: VariableLookup<'_>,
    name: &str,
    expected: &str,
    parse: fn(&str) -> Option<T>,
) -> Option<T> {
    let value = parse(variable(name)?.trim());
    if value.is_none() {
        tracing::warn!("{name} is ignored: it must be {expected}");
    }
    value
}

fn names_grpc(protocol: &str) -> Option<bool> {
    match protocol.to_ascii_lowercase().as_str() {
        "grpc" => Some(true),
        "http/protobuf" => Some(false),
        _ => None,
    }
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
            all.split(' ')
                .find_map(|assignment| Some(assignment.strip_prefix(name)?.strip_prefix('=')?.to_owned()))
        };
        let found = match OtlpTarget::read(&variable) {
            Some(target) => {
                format!(
                    "{} {:?} every {:?} within {:?}",
                    target.url, target.headers, target.interval, target.timeout
                )
            }
            None => "off".to_owned(),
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
        check("*METRICS_ENDPOINT=b:4317 *PROTOCOL=GRPC", "https://b:4317/ ");
        check("*METRICS_ENDPOINT=b:4317 *PROTOCOL=grpc *INSECURE=True", "http://b:4317/ ");
        check("*METRICS_ENDPOINT=http://b *TIMEOUT=0", "within 60s");
    }

    #[test]
    fn unusable_values_are_ignored() {
        check("OTEL_METRICS_EXPORTER=otlp", "off");
        check("*ENDPOINT=http://a *METRICS_ENDPOINT=b:4318", "off");
        check("*ENDPOINT=http://a OTEL_METRICS_EXPORTER=otlp *PROTOCOL=http/json", "http://a/v1/metrics ");
        check("*METRICS_ENDPOINT=http://b *HEADERS=token", "{}");
        check("*METRICS_ENDPOINT=http://b OTEL_METRIC_EXPORT_INTERVAL=0", "every 60s");
        check("*METRICS_ENDPOINT=http://b *METRICS_TIMEOUT=soon *TIMEOUT=2000", "within 2s");
    }
}
