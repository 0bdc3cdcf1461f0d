//! A plan in Markdown. Text from files and from the server stands only in code blocks, where it cannot become a link, a
//! mention or HTML.

use super::faults::FileFault;
use crate::output::{inert, inert_with_tabs, readable};

/// GitHub accepts 65,536 characters. The rest is for the last heading, and for text that a workflow adds.
const COMMENT_BYTES_MAX: usize = 60_000;
/// The part of each list before the diffs.
const LIST_BYTES_MAX: usize = 15_000;
const FENCE: &str = "```";

/// The content of a comment.
#[derive(Debug, Default)]
pub struct PlanComment {
    /// The project and the numbers of changes; empty if no plan could be made.
    pub summary: String,
    pub changes: Vec<CommentedChange>,
    /// Demands of policies, and warnings. The most important come first.
    pub notes: Vec<String>,
}

/// One change in a comment.
#[derive(Debug)]
pub struct CommentedChange {
    pub title: String,
    pub diff: String,
}

impl PlanComment {
    pub fn markdown(&self, faults: &[FileFault]) -> String {
        let mut text = format!("### Guardian plan{}\n", if faults.is_empty() { "" } else { ": failed" });
        text += &block("text", &code(&self.summary));
        let errors = faults.iter().map(|fault| format!("{}:{}: {}", fault.path, fault.line, fault.message));
        text += &section("Errors", "text", errors.map(|error| inert(&error)), LIST_BYTES_MAX);
        text += &section("Notes", "text", self.notes.iter().map(|note| inert(note)), LIST_BYTES_MAX);
        text += &section(
            "Changes",
            "text",
            self.changes.iter().map(|change| inert(&change.title)),
            LIST_BYTES_MAX,
        );
        let diffs = self.changes.iter().filter(|change| !change.diff.is_empty());
        let diffs = diffs.map(|change| format!("# {}\n{}", inert(&change.title), readable(&change.diff)));
        text += &section("Diffs", "diff", diffs, COMMENT_BYTES_MAX.saturating_sub(text.len()));
        text
    }
}

/// The items that fit into `room` bytes, each of them whole, and the number of the others.
fn section(heading: &str, language: &str, items: impl Iterator<Item = String>, room: usize) -> String {
    let mut shown = String::new();
    let mut total = 0;
    let mut omitted = 0;
    for item in items.map(|item| code(&item)) {
        total += 1;
        if shown.len() + item.len() <= room {
            shown += &item;
        } else {
            omitted += 1;
        }
    }
    let notice = match (total, omitted) {
        (0, _) => return String::new(),
        (_, 0) => String::new(),
        _ => format!(
            "\n**Left out for lack of room: {omitted} of {total}.** Run `guardian plan` to see more.\n"
        ),
    };
    format!("\n#### {heading}\n{notice}{}", block(language, &shown))
}

fn block(language: &str, code: &str) -> String {
    if code.is_empty() { String::new() } else { format!("\n{FENCE}{language}\n{code}{FENCE}\n") }
}

/// Lines that cannot end a code block: a fence that is indented by four spaces is text.
fn code(text: &str) -> String {
    let lines = text.lines().map(inert_with_tabs);
    lines
        .map(|line| if line.trim_start().starts_with(FENCE) { format!("    {line}\n") } else { line + "\n" })
        .collect()
}
