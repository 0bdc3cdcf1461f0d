//! Formats the usual line of the access log, in which nothing needs an escape. The general formatter gives the same text
//! at a higher cost, and handles every other line.

use std::fmt::{self, Write as _};
use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::registry::LookupSpan;

/// The target of the access log.
pub(crate) const ACCESS: &str = "access";
const LINE_BYTES_EXPECTED: usize = 512;

pub(crate) struct AccessFormat<E> {
    pub(crate) is_json: bool,
    pub(crate) general: E,
}

impl<S, N, E> FormatEvent<S, N> for AccessFormat<E>
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
    E: FormatEvent<S, N>,
{
    fn format_event(
        &self,
        ctx: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let kind = event.metadata();
        if kind.target() == ACCESS && *kind.level() == Level::INFO && ctx.parent_span().is_none() {
            let [start, level, end] = if self.is_json {
                [r#"{"timestamp":""#, r#"","level":"INFO""#, ",\"target\":\"access\"}\n"]
            } else {
                ["", "  INFO access:", "\n"]
            };
            let mut text = String::with_capacity(LINE_BYTES_EXPECTED) + start;
            write!(text, "{:.6}", jiff::Timestamp::now())?;
            let mut line = AccessLine { text: text + level, is_json: self.is_json, is_plain: true };
            event.record(&mut line);
            if line.is_plain {
                return writer.write_str(&(line.text + end));
            }
        }
        self.general.format_event(ctx, writer, event)
    }
}

struct AccessLine {
    text: String,
    is_json: bool,
    /// If not, the text must not be used.
    is_plain: bool,
}

impl AccessLine {
    fn add(&mut self, field: &Field, is_quoted: bool, write: impl FnOnce(&mut String) -> fmt::Result) {
        if self.is_json {
            self.text.extend([",\"", field.name(), "\":"]);
        } else {
            self.text.extend([" ", field.name(), "="]);
        }
        self.text.extend(is_quoted.then_some('"'));
        let start = self.text.len();
        self.is_plain &= write(&mut self.text).is_ok();
        // Without an early exit, the compiler checks many bytes at once.
        let escape = |byte: u8| u8::from(!matches!(byte, b' ' | b'!' | b'#'..=b'[' | b']'..=b'~'));
        self.is_plain &= self.text[start..].bytes().fold(0, |any, byte| any | escape(byte)) == 0;
        self.text.extend(is_quoted.then_some('"'));
    }
}

impl Visit for AccessLine {
    fn record_str(&mut self, field: &Field, value: &str) {
        self.add(field, true, |text| text.write_str(value));
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.add(field, false, |text| write!(text, "{value}"));
    }

    fn record_f64(&mut self, field: &Field, value: f64) {
        self.is_plain &= value.is_finite();
        self.add(field, false, |text| write!(text, "{value:?}"));
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.add(field, self.is_json, |text| write!(text, "{value:?}"));
    }
}
