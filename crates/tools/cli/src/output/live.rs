//! The status of a wait on standard error: redrawn in place on a terminal, and otherwise a line for each change.

use super::note;
use super::table::wrapped;
use console::{Term, truncate_str};
use std::time::Duration;
use tokio::time::Instant;

/// Without a terminal, an unchanged status is repeated after this time, with its present numbers.
const REPEAT_AFTER: Duration = Duration::from_mins(1);

/// The status of a wait. It is removed from the terminal when the wait ends.
#[derive(Debug)]
pub struct LiveStatus {
    terminal: Option<Term>,
    /// The number of lines on the terminal.
    drawn: usize,
    /// The state of the last printed line, and its time.
    printed: Option<(String, Instant)>,
}

impl LiveStatus {
    /// `is_alone`: whether nothing else is printed during the wait.
    pub fn new(is_alone: bool) -> Self {
        let is_dumb = std::env::var("TERM").is_ok_and(|name| name == "dumb");
        let terminal = Some(Term::stderr()).filter(|terminal| is_alone && !is_dumb && terminal.is_term());
        Self { terminal, drawn: 0, printed: None }
    }

    /// Draws `block` on a terminal. Otherwise prints `line`, if `state` differs from the last one.
    pub fn show(&mut self, state: String, line: &str, block: &[String]) {
        self.clear();
        let Some(terminal) = &self.terminal else {
            if self.printed.as_ref().is_none_or(|(last, at)| *last != state || at.elapsed() > REPEAT_AFTER) {
                note(line);
                self.printed = Some((state, Instant::now()));
            }
            return;
        };
        // A line that wraps or scrolls away could not be erased.
        let (rows, columns) = terminal.size();
        // The first line is a sentence, which must be read to its end.
        let first = block.first().map_or_default(|line| wrapped(line, columns.into()));
        let shown = first.iter().chain(block.iter().skip(1)).take(usize::from(rows).saturating_sub(1).max(1));
        let lines: Vec<_> = shown.map(|line| truncate_str(line, usize::from(columns), "…")).collect();
        note(&lines.join("\n"));
        self.drawn = lines.len();
    }

    /// Prints a text that stays.
    pub fn note(&mut self, text: &str) {
        self.clear();
        note(text);
    }

    pub fn clear(&mut self) {
        if let Some(terminal) = &self.terminal
            && self.drawn > 0
        {
            // A closed terminal must not end the wait.
            let _ = terminal.clear_last_lines(std::mem::take(&mut self.drawn));
        }
    }
}

impl Drop for LiveStatus {
    fn drop(&mut self) {
        self.clear();
    }
}
