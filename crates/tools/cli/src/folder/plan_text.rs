//! Prints a plan: a line and a diff for each difference, and a summary.

use super::change::Action;
use super::plan::Plan;
use super::report::{CommentedChange, PlanComment};
use crate::invocation::Invocation;
use crate::output::{Format, ListTable, coloured, counted, inert, note};
use guardian_toolkit::failure::Result;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// A plan with more configs says how many transactions it takes, even if that is one.
const FEW_CONFIGS_MAX: usize = 128;

impl Plan {
    /// How many transactions the configs take; `None` if they are few, and fit into one.
    pub(super) fn transactions(&self) -> Option<String> {
        let count = self.batches().len();
        (count > 1 || self.configs.len() > FEW_CONFIGS_MAX).then(|| crate::batches::count_text(count))
    }

    /// Prints the differences, with diffs for users.
    pub fn print(&self, invocation: &Invocation) -> Result {
        match invocation.out.format() {
            None | Some(Format::Table) => invocation.out.long_text(&self.text()),
            _ => {
                if let Some(text) = self.transactions() {
                    note(&text);
                }
                let table = ListTable::new("differences", "NAME", |line: &Line| line.name.clone());
                invocation.out.list(&self.lines(), &table)
            }
        }
    }

    /// Puts the differences into a comment. Deletions come first, because the end of a long list is left out.
    pub(super) fn describe(&self, project: &str, comment: &mut PlanComment) {
        let mut lines = self.lines();
        lines.sort_by_key(|line| line.action != "delete");
        comment.summary = format!("Project {project:.100}: {}", self.summary());
        comment.changes =
            lines.into_iter().map(|line| CommentedChange { title: line.title(), diff: line.diff }).collect();
    }

    fn text(&self) -> String {
        let mut out = String::new();
        for line in self.lines() {
            // Writing to a `String` does not fail.
            let _ = writeln!(out, "{}", line.title());
            out.push_str(&coloured(&line.diff));
        }
        out + &self.summary()
    }

    /// A summary of the changes in one line.
    fn summary(&self) -> String {
        let counts = self.counts(|action| format!("to {action}"));
        let mut text = if counts.is_empty() { "No changes.".to_owned() } else { counts + "." };
        if self.extra > 0 {
            // Writing to a `String` does not fail.
            let _ = write!(
                text,
                " Not in the folder: {}. Add --prune to delete.",
                counted(&self.extra, "config")
            );
        }
        if self.left_alone() > 0 {
            let _ = write!(text, " Changed outside the folder: {}.", counted(&self.left_alone(), "config"));
        }
        match self.transactions() {
            Some(transactions) => format!("{text}\n{transactions}"),
            None => text,
        }
    }

    /// The number of changes by action. `word` is the text for an action.
    pub fn counts(&self, word: impl Fn(&str) -> String) -> String {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for line in self.lines() {
            *counts.entry(line.action).or_default() += 1;
        }
        let parts: Vec<String> =
            counts.iter().map(|(action, count)| format!("{count} {}", word(action))).collect();
        parts.join(", ")
    }

    fn lines(&self) -> Vec<Line> {
        let environments = self.environments.iter().map(|environment| {
            let action = if environment.is_new { "create" } else { "update" };
            let settings = environment.settings();
            Line { settings, ..Line::new(action, "environment", environment.name.clone()) }
        });
        let schemas = self.schemas.iter().map(|schema| {
            let action = if schema.before.is_some() { "update" } else { "create" };
            Line { diff: schema.diff(), ..Line::new(action, "schema", schema.name.clone()) }
        });
        let configs = self.configs.iter().map(|config| {
            let action = match config.action {
                Action::Create => "create",
                Action::Update => "update",
                Action::Delete => "delete",
            };
            let name = config.name();
            let diff = config.diff();
            let binding = config.new_binding();
            let settings = config.new_mode();
            Line { binding, settings, diff, ..Line::new(action, "config", name) }
        });
        environments.chain(schemas).chain(configs).collect()
    }
}

/// One difference, as it is printed.
#[derive(Serialize)]
struct Line {
    action: &'static str,
    kind: &'static str,
    name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    binding: Option<String>,
    /// The settings of an environment, or the mode of a layer.
    #[serde(skip_serializing_if = "Option::is_none")]
    settings: Option<String>,
    diff: String,
}

impl Line {
    fn new(action: &'static str, kind: &'static str, name: String) -> Self {
        Self { action, kind, name, binding: None, settings: None, diff: String::new() }
    }

    fn title(&self) -> String {
        inert(&format!("{} {} {}{}", self.action, self.kind, self.name, self.note()))
    }

    fn note(&self) -> String {
        let notes = [&self.settings, &self.binding].into_iter().flatten();
        notes.map(|note| format!(" ({note})")).collect::<Vec<_>>().concat()
    }
}
