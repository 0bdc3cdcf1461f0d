//! The output of commands: tables for users, JSON and YAML for programs. Nothing else writes to the terminal.

mod amount;
mod comparison;
mod detection;
mod diff;
mod evidence;
mod json;
mod line_diff;
mod live;
mod long_lines;
mod measures;
mod pager;
mod plan;
mod progress;
mod review;
mod rollout;
mod table;
mod text_diff;

use console::Term;
use guardian_client::api::{Document, DryRunBody, EffectBody, ImpactAnswer, ImpactBody};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::writer::yaml;
use serde::Serialize;
use std::io::{self, Write as _};

pub use amount::{INSTANCES_SHOWN_MAX, counted, named, span, tally};
pub use diff::{coloured, config_diff, inert_with_tabs, readable, uncut_texts, unified, unified_with};
pub use guardian_toolkit::output::{Format, ago, inert, inert_output, note, parse_time};
pub use json::{compact, pretty};
pub use live::LiveStatus;
pub use plan::{label_terms, plan_facts, stages_text, unpermitted_line, unstaged_lines, untested_line};
pub use progress::Progress;
pub use review::{
    actor_name, comment_text, impact_lines, needs_confirmation, request_page, request_status, rollout_page,
};
pub use rollout::{RolloutView, guard_state, is_in_progress, stage_text};
pub use table::ListTable;

/// Standard output with the requested format.
#[derive(Debug)]
pub struct Output {
    format: Option<Format>,
    terminal: Term,
}

impl Output {
    /// Wraps standard output. If `format` is `None`, each command uses its default format.
    pub fn new(format: Option<Format>) -> Self {
        Self { format, terminal: Term::stdout() }
    }

    /// The requested format, if any.
    pub fn format(&self) -> Option<Format> {
        self.format
    }

    /// Whether the output is text for users, not data for programs.
    pub fn is_text(&self) -> bool {
        matches!(self.format, None | Some(Format::Table))
    }

    /// Prints text for users: on standard output, unless that is reserved for data.
    pub fn remark(&self, text: &str) -> Result {
        if self.is_text() {
            return self.text(text);
        }
        note(text);
        Ok(())
    }

    /// Whether the output is a terminal.
    pub fn is_terminal(&self) -> bool {
        self.terminal.is_term()
    }

    /// The output width: `COLUMNS` if it is set, otherwise the width of the terminal. `None` if neither is available.
    pub fn width(&self) -> Option<usize> {
        let columns = std::env::var("COLUMNS").ok().and_then(|columns| columns.parse().ok());
        columns.or_else(|| self.terminal.size_checked().map(|(_, columns)| usize::from(columns)))
    }

    /// Prints text as it is. If the reader has closed the pipe, as `head` does, the command ends without a failure.
    pub fn bytes(&self, bytes: &[u8]) -> Result {
        (&self.terminal).write_all(bytes).map_err(|error| match error.kind() {
            io::ErrorKind::BrokenPipe => Failure::silent(exit::DONE),
            _ => Failure::io("cannot write to standard output", &error),
        })
    }

    /// Prints text for users, escaped by [`inert_output`].
    pub fn text(&self, text: &str) -> Result {
        self.line(&inert_output(text, console::colors_enabled()))
    }

    /// Prints data for programs. It is escaped only on a terminal, and never with `-o raw`.
    pub fn data(&self, text: &str) -> Result {
        if self.is_terminal() && self.format != Some(Format::Raw) { self.text(text) } else { self.line(text) }
    }

    /// Prints a text that is data itself. A pipe or a file gets exactly its bytes.
    pub fn exact(&self, text: &str) -> Result {
        if self.is_terminal() { self.data(text) } else { self.bytes(text.as_bytes()) }
    }

    /// Prints text, and ends it with exactly one line break.
    fn line(&self, text: &str) -> Result {
        let mut text = text.trim_end_matches('\n').to_owned();
        text.push('\n');
        self.bytes(text.as_bytes())
    }

    /// Prints text that may be long, in a pager if it does not fit the terminal.
    pub fn long_text(&self, text: &str) -> Result {
        if self.is_terminal() && pager::show(&inert_output(text, console::colors_enabled()), &self.terminal) {
            return Ok(());
        }
        self.text(text)
    }

    /// Prints a value in the requested machine-readable format. By default, prints the result of `text`.
    pub fn value<T: Serialize>(&self, value: &T, name: &str, text: impl FnOnce() -> String) -> Result {
        match self.format.unwrap_or(Format::Table) {
            Format::Table | Format::Markdown => self.text(&text()),
            Format::Name => self.data(name),
            Format::Json => self.data(&pretty_json(value)?),
            Format::Yaml => self.data(&yaml::from_json(&json_text(value)?)?),
            Format::Raw => self.data(&json_text(value)?),
        }
    }

    /// Prints all members of one object, by default as YAML.
    pub fn details<T: Serialize>(&self, value: &T, name: &str) -> Result {
        let yaml = yaml::from_json(&json_text(value)?)?;
        self.value(value, name, || yaml)
    }

    /// Prints a list in the requested machine-readable format. By default, prints a table.
    pub fn list<T: Serialize>(&self, items: &[T], table: &ListTable<T>) -> Result {
        match self.format.unwrap_or(Format::Table) {
            Format::Table if items.is_empty() => {
                note(&format!("No {}.", table.what()));
                Ok(())
            }
            Format::Table | Format::Markdown => self.long_text(&table.render(items, self.width())),
            Format::Name => self.lines(items.iter().map(|item| table.name(item))),
            Format::Raw => {
                let lines: Vec<String> = items.iter().map(json_text).collect::<Result<_>>()?;
                self.lines(lines.into_iter())
            }
            Format::Json => self.data(&pretty_json(&items)?),
            Format::Yaml => self.data(&yaml::from_json(&json_text(&items)?)?),
        }
    }

    fn lines(&self, lines: impl Iterator<Item = String>) -> Result {
        let text: String = lines.map(|line| line + "\n").collect();
        if text.is_empty() { Ok(()) } else { self.data(&text) }
    }

    /// Prints a document. By default, a terminal gets it pretty-printed, and a pipe gets its exact bytes and a line
    /// break. `-o raw` prints only the bytes.
    pub fn document(&self, document: &Document) -> Result {
        match self.format {
            Some(Format::Raw) => self.bytes(document.as_str().as_bytes()),
            Some(Format::Yaml) => self.data(&yaml::from_json(document.as_str())?),
            Some(Format::Json) => self.data(&pretty(document.as_str(), console::colors_enabled())),
            _ if self.is_terminal() => self.long_text(&pretty(document.as_str(), console::colors_enabled())),
            _ => self.data(document.as_str()),
        }
    }

    /// Prints the effects of a dry run, and what policies demand of the change.
    pub fn dry_run(&self, answer: &DryRunBody, impact: Option<&ImpactBody>) -> Result {
        self.value(&ImpactAnswer { body: answer, impact: impact.cloned() }, "", || {
            if answer.effects.is_empty() {
                return "Nothing would change.".to_owned();
            }
            let demands = impact.into_iter().flat_map(impact_lines);
            answer.effects.iter().map(effect).chain(demands).collect::<Vec<_>>().join("\n")
        })
    }
}

/// Formats one effect of a dry run: a summary line, followed by the diff if there is one.
fn effect(effect: &EffectBody) -> String {
    let version = match (effect.from_version, effect.to_version) {
        (Some(from), Some(to)) if from > 0 => format!(" (version {from} -> {to})"),
        _ => String::new(),
    };
    let EffectBody { action, kind, name, .. } = effect;
    let kind = kind.replace('_', " ");
    let diff = effect_diff(effect).unwrap_or_default();
    format!("would {action} {kind} {name}{version}\n{diff}").trim_end().to_owned()
}

/// The diff of an effect for users, with a warning if it is incomplete; `None` if the server has sent neither.
fn effect_diff(effect: &EffectBody) -> Option<String> {
    let EffectBody { action, name, before, after, .. } = effect;
    let has_documents = (before.is_some() || action == "create") && (after.is_some() || action == "delete");
    if effect.truncated == Some(true)
        && has_documents
        && let Some(diff) = uncut_texts(name, before.as_ref(), after.as_ref())
    {
        return Some(coloured(&diff));
    }

    let gap = diff_gap(effect);
    let diff = effect.text.as_deref().map(coloured).or(gap.map(|_| String::new()))?;
    Some(diff + gap.unwrap_or_default())
}

/// What the diff of an effect leaves out, if anything.
fn diff_gap(effect: &EffectBody) -> Option<&'static str> {
    if effect.too_large == Some(true) {
        return Some("WARNING: the change is too large to compare, so its differences here are not shown");
    }
    (effect.truncated == Some(true)).then_some("WARNING: the diff ends after 1 MiB; more has changed")
}

pub fn pretty_json<T: Serialize>(value: &T) -> Result<String> {
    Ok(pretty(&json_text(value)?, console::colors_enabled()))
}

/// A value as JSON in one line.
pub fn json_text<T: Serialize>(value: &T) -> Result<String> {
    let invalid = |error: serde_json::Error| Failure::new(exit::FAILED, error.to_string());
    serde_json::to_string(value).map_err(invalid)
}
