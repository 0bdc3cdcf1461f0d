//! Logging: one line per event on standard error. Standard output is reserved for the output of commands.

use crate::access_format::AccessFormat;
use crate::log_output::LogOutput;
use crate::recent::{self, RecentWriter};
use crate::traces::{self, Traces};
use parking_lot::Mutex;
use std::str::FromStr;
use std::sync::OnceLock;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::Registry;
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{Layer, fmt, reload};

/// The format of log lines.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum LogFormat {
    /// One JSON object per line.
    #[default]
    Json,
    /// Readable text.
    Text,
}

/// A log format that does not exist.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("the log format is \"json\" or \"text\", not {0:?}")]
pub struct UnknownLogFormat(String);

impl FromStr for LogFormat {
    type Err = UnknownLogFormat;

    fn from_str(text: &str) -> Result<Self, UnknownLogFormat> {
        match text {
            "json" => Ok(Self::Json),
            "text" => Ok(Self::Text),
            other => Err(UnknownLogFormat(other.to_owned())),
        }
    }
}

/// Why logging could not be set up or changed.
#[derive(Debug, thiserror::Error)]
pub enum TracingError {
    /// The filter is invalid.
    #[error("the log filter {filter:?} is not valid: {fault}")]
    Filter { filter: String, fault: String },
    /// Logging is not set up in this process.
    #[error("logging is not set up")]
    NotSet,
    /// Logging is already set up.
    #[error("logging is already set up")]
    AlreadySet(#[source] tracing_subscriber::util::TryInitError),
}

/// Sets up logging, and trace export if environment variables enable it. Call it once per process, inside a Tokio
/// runtime. `filter` is a log filter such as `info,openraft=warn`. `node` is the name of the node in traces.
pub fn init_tracing(format: LogFormat, filter: &str, node: &str) -> Result<Traces, TracingError> {
    let (filtering, handle) = reload::Layer::new(parse(filter)?);
    // The final subscriber needs the tracer, so warnings about the tracer's variables go to a temporary one.
    let early = tracing_subscriber::registry().with(layer(format, parse(filter)?, std::io::stderr));
    let exported = tracing::subscriber::with_default(early, || Traces::from_environment(node));
    let subscriber = tracing_subscriber::registry()
        .with(layer(format, filtering, LogOutput::default()))
        .with(layer(format, parse(recent::FILTER)?, || RecentWriter));
    let set = match exported.tracer() {
        Some(tracer) => subscriber.with(traces::layer(tracer.clone())).try_init(),
        None => subscriber.try_init(),
    };
    set.map_err(TracingError::AlreadySet)?;
    let current = Current { handle, filter: Mutex::new(filter.to_owned()) };
    // Cannot fail: `try_init` succeeds only once.
    let _ = CURRENT.set(current);
    traces::warn_of_certificate_variables();
    Ok(exported)
}

/// The current log configuration.
struct Current {
    handle: reload::Handle<EnvFilter, Registry>,
    filter: Mutex<String>,
}

static CURRENT: OnceLock<Current> = OnceLock::new();

/// The current filter; `None` if logging is not set up.
pub fn log_filter() -> Option<String> {
    CURRENT.get().map(|current| current.filter.lock().clone())
}

/// Replaces the filter.
pub fn set_log_filter(filter: &str) -> Result<(), TracingError> {
    let parsed = parse(filter)?;
    let current = CURRENT.get().ok_or(TracingError::NotSet)?;
    let mut known = current.filter.lock();
    current.handle.reload(parsed).map_err(|_gone| TracingError::NotSet)?;
    filter.clone_into(&mut known);
    Ok(())
}

/// Checks that a filter can be used.
pub fn check_log_filter(filter: &str) -> Result<(), TracingError> {
    parse(filter).map(drop)
}

/// Maximum length of a filter, in bytes.
const FILTER_BYTES_MAX: usize = 1024;

/// Why a filter is not a list of levels and `module=level`; `None` if it is one. `EnvFilter` alone would read a
/// misspelt level as a module, and turn the log off.
fn irregularity(filter: &str) -> Option<String> {
    if filter.len() > FILTER_BYTES_MAX {
        return Some(format!("it has more than {FILTER_BYTES_MAX} bytes"));
    }
    // Directives with spans and fields are checked by `parse`.
    let irregular =
        filter.split(',').map(str::trim).filter(|directive| !directive.contains('[')).find(|directive| {
            let (module, level) = directive.rsplit_once('=').unwrap_or(("any", directive));
            module.is_empty() || level.is_empty() || level.parse::<LevelFilter>().is_err()
        })?;
    Some(format!("{irregular:?} is neither a level (off, error, warn, info, debug, trace) nor module=level"))
}

fn parse(filter: &str) -> Result<EnvFilter, TracingError> {
    if let Some(fault) = irregularity(filter) {
        return Err(refused(filter, fault));
    }
    EnvFilter::try_new(filter).map_err(|error| refused(filter, error.to_string()))
}

fn refused(filter: &str, fault: String) -> TracingError {
    TracingError::Filter { filter: filter.chars().take(80).collect(), fault }
}

fn layer<S, W, F>(format: LogFormat, filter: F, writer: W) -> impl Layer<S>
where
    S: tracing::Subscriber + for<'a> tracing_subscriber::registry::LookupSpan<'a>,
    W: for<'a> fmt::MakeWriter<'a> + Send + Sync + 'static,
    F: tracing_subscriber::layer::Filter<S> + Send + Sync + 'static,
{
    let lines = fmt::layer().with_writer(writer);
    let lines = match format {
        LogFormat::Json => lines
            .json()
            .flatten_event(true)
            .map_event_format(|general| AccessFormat { is_json: true, general })
            .boxed(),
        LogFormat::Text => lines
            .with_ansi(false)
            .map_event_format(|general| AccessFormat { is_json: false, general })
            .boxed(),
    };
    lines.with_filter(filter)
}

#[cfg(test)]
mod tests {
    use super::*;
    use parking_lot::Mutex;
    use std::io;
    use std::sync::Arc;

    #[derive(Clone, Default)]
    struct Lines(Arc<Mutex<Vec<u8>>>);

    impl io::Write for Lines {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().extend_from_slice(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    fn logged(format: LogFormat, filter: &str) -> String {
        let lines = Lines::default();
        let writer = lines.clone();
        let layer = layer(format, parse(filter).expect("a filter"), move || writer.clone());
        tracing::subscriber::with_default(tracing_subscriber::registry().with(layer), || {
            tracing::info!(revision = 7, "line\nbreak \u{1b}[31m");
            tracing::debug!("hidden");
        });
        let bytes = lines.0.lock().clone();
        String::from_utf8(bytes).expect("log lines are UTF-8")
    }

    #[test]
    fn access_lines_are_those_of_the_general_formatter() {
        for format in [LogFormat::Json, LogFormat::Text] {
            let own = Lines::default();
            let general = Lines::default();
            let reference = fmt::layer().with_ansi(false).with_writer(std::sync::Mutex::new(general.clone()));
            let reference = match format {
                LogFormat::Json => reference.json().flatten_event(true).boxed(),
                LogFormat::Text => reference.boxed(),
            };
            let both =
                layer(format, LevelFilter::INFO, std::sync::Mutex::new(own.clone())).and_then(reference);
            tracing::subscriber::with_default(tracing_subscriber::registry().with(both), || {
                for text in ('\0'..='\u{ff}').map(|character| format!("a{character}")) {
                    tracing::info!(target: "access", text, client = %"::1", status = 200_u16, duration_ms = 0.25);
                }
                tracing::info_span!("request").in_scope(|| tracing::info!(target: "access", code = ""));
            });
            let without_times = |lines: Lines| {
                let text = String::from_utf8(lines.0.lock().clone()).expect("UTF-8");
                let parts = text.lines().map(|line| line.split_once('Z').expect("a time"));
                parts.map(|(time, rest)| time.replace(char::is_numeric, "0") + rest).collect::<Vec<_>>()
            };
            let own = without_times(own);
            assert_eq!((own.len(), own), (257, without_times(general)));
        }
    }

    #[test]
    fn each_event_is_one_json_line() {
        let text = logged(LogFormat::Json, "info");
        assert_eq!(text.lines().count(), 1, "{text}");
        for part in ["\"level\":\"INFO\"", "\"message\":\"line\\nbreak", "\"revision\":7"] {
            assert!(text.contains(part), "{part} is in {text}");
        }
    }

    #[test]
    fn the_text_format_has_no_colours_and_obeys_the_filter() {
        let text = logged(LogFormat::Text, "info");
        assert!(text.contains("revision=7") && !text.contains("hidden"), "{text}");
        assert!(!text.contains('\u{1b}'), "{text:?}");
        assert!(logged(LogFormat::Text, "error").is_empty());
    }

    #[test]
    fn errors_name_the_invalid_setting() {
        let refused = init_tracing(LogFormat::Json, "info,=,=", "").err().map(|error| error.to_string());
        let refused = refused.expect("it is refused");
        assert!(
            refused.starts_with("the log filter \"info,=,=\" is not valid: \"=\" is neither"),
            "{refused}"
        );
        for bad in ["guardian=loud", "=debug", "inof", "", "info,", "info,openraft", "debug="] {
            assert!(check_log_filter(bad).is_err(), "{bad:?}");
        }
        for good in ["info", "WARN", "off", "info,openraft=error", "a::b=trace, warn", "[span]=debug"] {
            assert!(check_log_filter(good).is_ok(), "{good:?}");
        }
        assert_eq!("text".parse(), Ok(LogFormat::Text));
        assert!("yaml".parse::<LogFormat>().is_err());
    }
}
