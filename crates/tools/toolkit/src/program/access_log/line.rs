//! Reads one line of an access log. Each line is read on its own, so a change of the format needs no restart.

use serde_json::Value;
use std::borrow::Cow;
use std::time::Duration;

/// The status with which nginx, Caddy and Traefik say that the caller has left.
const CALLER_LEFT: u16 = 499;
/// A higher number of seconds is a time of day, and no duration.
const DURATION_MAX: Duration = Duration::from_hours(24);
/// Caddy logs the status 0 both for an empty response and for a caller that left. Only the time tells them apart.
const EMPTY_RESPONSE_TIME: Duration = Duration::from_millis(100);
/// Stands for a request whose connection the program has closed without a response.
const ABORTED: u16 = 500;
pub(super) const UPGRADED: u16 = 101;

/// The places of the fields in the JSON of Caddy, nginx, Envoy and Traefik.
const STATUS_FIELDS: &[&str] = &["/status", "/status_code", "/response_code", "/DownstreamStatus"];
const METHOD_FIELDS: &[&str] = &["/request/method", "/request_method", "/method", "/RequestMethod"];
const TARGET_FIELDS: &[&str] = &["/request/uri", "/request_uri", "/uri", "/path", "/RequestPath"];
const USER_AGENT_FIELDS: &[&str] =
    &["/request/headers/User-Agent/0", "/http_user_agent", "/user_agent", "/request_User-Agent"];

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum LineFormat {
    Common,
    Combined,
    Json,
}

/// A request that has ended.
#[derive(Debug, Eq, PartialEq)]
pub(super) struct LogLine<'a> {
    pub(super) format: LineFormat,
    /// `None` if the caller left before the response.
    pub(super) status: Option<u16>,
    pub(super) method: Cow<'a, str>,
    /// The path with its query. It may be anything if the request was malformed.
    pub(super) target: Cow<'a, str>,
    /// `None` if the line has no value for it.
    pub(super) user_agent: Option<Cow<'a, str>>,
    pub(super) duration: Option<Duration>,
}

impl<'a> LogLine<'a> {
    /// `None` if the line has no known format.
    pub(super) fn parse(text: &'a str) -> Option<Self> {
        if text.starts_with('{') {
            Self::of_json(&serde_json::from_str(text).ok()?)
        } else {
            Self::of_text(text)
        }
    }

    /// The target without its query, if it is a path.
    pub(super) fn path(&self) -> Option<&str> {
        self.target.split('?').next().filter(|path| path.starts_with('/'))
    }

    /// The format, as users read it.
    pub(super) fn format_name(&self) -> &'static str {
        match (self.format, self.duration.is_some()) {
            (LineFormat::Common, false) => "the common format without durations",
            (LineFormat::Common, true) => "the common format with durations",
            (LineFormat::Combined, false) => "the combined format without durations",
            (LineFormat::Combined, true) => "the combined format with durations",
            (LineFormat::Json, false) => "JSON lines without durations",
            (LineFormat::Json, true) => "JSON lines with durations",
        }
    }

    /// Reads `HOST IDENTITY USER [TIME] "REQUEST" STATUS BYTES`, and what follows.
    fn of_text(text: &'a str) -> Option<Self> {
        // A caller can put spaces and brackets into the user, but no quote without an escape.
        let (head, _) = text.split_once("] \"").filter(|(head, _)| head.contains(" ["))?;
        let mut fields = TextFields(&text[head.len() + 1..]).peekable();
        let (method, target) = split_request(fields.next()?.text);
        let status = fields.next()?.text.parse().ok().filter(|number| is_status(*number))?;
        fields.next().filter(|bytes| bytes.text == "-" || bytes.text.parse::<u64>().is_ok())?;

        let referrer = fields.next_if(|field| field.is_quoted);
        let user_agent = referrer.and_then(|_| fields.next_if(|field| field.is_quoted));
        // Quoted fields are headers, which callers choose.
        let (time, duration) = fields
            .filter(|field| !field.is_quoted)
            .find_map(|field| Some((field.text, text_duration(field.text)?)))
            .unzip();
        let is_traefik = time.is_some_and(|time| time.ends_with("ms"));
        Some(Self {
            format: if user_agent.is_some() { LineFormat::Combined } else { LineFormat::Common },
            status: if is_traefik { traefik_status(status) } else { answered(status) },
            method: method.into(),
            target: target.into(),
            user_agent: user_agent.map(|field| field.text).filter(|agent| has_value(agent)).map(Cow::from),
            duration,
        })
    }

    fn of_json(line: &Value) -> Option<Self> {
        let text = |fields: &[&str]| fields.iter().find_map(|field| line.pointer(field)?.as_str());
        // Caddy repeats a failed request in its error log, which may be the same file.
        if text(&["/logger"]).is_some_and(|logger| logger.starts_with("http.log.error")) {
            return None;
        }

        let request = text(&["/request"]).map(split_request);
        let method = text(METHOD_FIELDS).or(request.map(|(method, _)| method));
        let target = text(TARGET_FIELDS).or(request.map(|(_, target)| target));
        method.or(target)?;

        let is_caddy = line["request"].is_object();
        let duration = json_duration(line, is_caddy);
        let status = STATUS_FIELDS
            .iter()
            .find_map(|field| number(line.pointer(field)?))
            .filter(|number| is_status(*number))?;
        let status = if is_caddy {
            caddy_status(status, duration, line)
        } else if line.get("DownstreamStatus").is_some() {
            traefik_status(status)
        } else {
            answered(status)
        };
        Some(Self {
            format: LineFormat::Json,
            status,
            method: method.unwrap_or_default().to_owned().into(),
            target: target.unwrap_or_default().to_owned().into(),
            user_agent: text(USER_AGENT_FIELDS)
                .filter(|agent| has_value(agent))
                .map(|agent| agent.to_owned().into()),
            duration,
        })
    }
}

/// The fields of a line, which spaces separate outside quotes.
struct TextFields<'a>(&'a str);

#[derive(Clone, Copy)]
struct TextField<'a> {
    text: &'a str,
    is_quoted: bool,
}

impl<'a> Iterator for TextFields<'a> {
    type Item = TextField<'a>;

    fn next(&mut self) -> Option<TextField<'a>> {
        let rest = self.0.trim_start();
        let Some(quoted) = rest.strip_prefix('"') else {
            let (text, after) = rest.split_once(' ').unwrap_or((rest, ""));
            self.0 = after;
            return (!text.is_empty()).then_some(TextField { text, is_quoted: false });
        };

        let mut is_escaped = false;
        let end = quoted.bytes().position(|byte| {
            let is_end = byte == b'"' && !is_escaped;
            is_escaped = byte == b'\\' && !is_escaped;
            is_end
        })?;
        self.0 = &quoted[end + 1..];
        Some(TextField { text: &quoted[..end], is_quoted: true })
    }
}

/// The method and the target of a request line.
fn split_request(request: &str) -> (&str, &str) {
    let mut words = request.split(' ');
    (words.next().unwrap_or_default(), words.next().unwrap_or_default())
}

/// Reads seconds with at least three decimals, as nginx writes them, or `12ms`, as Traefik does. A bare integer may
/// be a size.
fn text_duration(field: &str) -> Option<Duration> {
    if let Some(milliseconds) = field.strip_suffix("ms") {
        return seconds(milliseconds.parse::<f64>().ok()? / 1e3);
    }
    let value = ["rt=", "request_time="].iter().find_map(|name| field.strip_prefix(name)).unwrap_or(field);
    value.split_once('.').filter(|(_, decimals)| decimals.len() >= 3)?;
    seconds(value.parse().ok()?)
}

/// Caddy and Envoy both have `duration`, in different units. In any other log, its unit is unknown.
fn json_duration(line: &Value, is_caddy: bool) -> Option<Duration> {
    let (field, per_second) = if is_caddy {
        ("duration", 1.0)
    } else if line.get("request_time").is_some() {
        ("request_time", 1.0)
    } else if line.get("response_code").is_some() {
        ("duration", 1e3)
    } else {
        ("Duration", 1e9)
    };
    seconds(number::<f64>(line.get(field)?)? / per_second)
}

fn seconds(value: f64) -> Option<Duration> {
    Duration::try_from_secs_f64(value).ok().filter(|duration| *duration <= DURATION_MAX)
}

/// Reads a number, which nginx usually writes as a string.
fn number<T: std::str::FromStr>(value: &Value) -> Option<T> {
    match value {
        Value::String(text) => text.parse().ok(),
        Value::Number(number) => number.to_string().parse().ok(),
        _ => None,
    }
}

/// Whether a number is a status, or the 0 of a request that got none.
fn is_status(number: u16) -> bool {
    matches!(number, 0 | 100..600)
}

/// The status, unless it says that the caller has left.
fn answered(status: u16) -> Option<u16> {
    (!matches!(status, 0 | CALLER_LEFT)).then_some(status)
}

/// Caddy's status 0 has four meanings. The directive `abort` logs no time at all.
fn caddy_status(status: u16, duration: Option<Duration>, line: &Value) -> Option<u16> {
    match (status, duration) {
        (0, _) if line.pointer("/resp_headers/Upgrade").is_some() => Some(UPGRADED),
        (0, Some(Duration::ZERO)) => Some(ABORTED),
        (0, Some(took)) if took < EMPTY_RESPONSE_TIME => Some(200),
        _ => answered(status),
    }
}

/// Traefik logs an upgraded connection with the status 0, and a caller that has left with 499.
fn traefik_status(status: u16) -> Option<u16> {
    if status == 0 { Some(UPGRADED) } else { answered(status) }
}

/// Traefik writes `-` for each header that it is not told to log.
fn has_value(field: &str) -> bool {
    !matches!(field, "" | "-")
}
