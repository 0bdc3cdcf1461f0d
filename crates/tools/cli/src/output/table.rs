//! Tables without borders. On a narrow terminal, columns are omitted, and a last line names them. The first column is
//! always shown.

use super::inert;
use console::{Alignment, measure_text_width, pad_str, style, truncate_str};

const GAP: &str = "  ";

type Cell<T> = fn(&T) -> String;

/// The columns of a list of `T`. The first one is the name of an item.
#[derive(Debug)]
pub struct ListTable<T> {
    what: &'static str,
    columns: Vec<(&'static str, Cell<T>)>,
    /// The positions of the columns that give way to later ones.
    minor: Vec<usize>,
}

impl<T> ListTable<T> {
    /// Creates a table whose first column shows the item names. `what` is a plural noun, such as `projects`.
    pub fn new(what: &'static str, heading: &'static str, name: Cell<T>) -> Self {
        Self { what, columns: vec![(heading, name)], minor: Vec::new() }
    }

    /// Adds a column. Put the more important ones first.
    #[must_use]
    pub fn column(mut self, heading: &'static str, cell: Cell<T>) -> Self {
        self.columns.push((heading, cell));
        self
    }

    /// Adds a column that is omitted if this makes room for all later ones.
    #[must_use]
    pub fn minor_column(mut self, heading: &'static str, cell: Cell<T>) -> Self {
        self.minor.push(self.columns.len());
        self.column(heading, cell)
    }

    /// Adds a column, unless it is empty for all items.
    #[must_use]
    pub fn column_if_used(self, items: &[T], heading: &'static str, cell: Cell<T>) -> Self {
        if items.iter().all(|item| cell(item).is_empty()) { self } else { self.column(heading, cell) }
    }

    /// The name of the items, in the plural.
    pub fn what(&self) -> &'static str {
        self.what
    }

    /// The name of an item.
    pub fn name(&self, item: &T) -> String {
        self.columns[0].1(item)
    }

    /// The table as text. If `width` is set, its rows have at most that many characters.
    pub fn render(&self, items: &[T], width: Option<usize>) -> String {
        let rows: Vec<Vec<String>> = items
            .iter()
            .map(|item| self.columns.iter().map(|(_, cell)| one_line(&cell(item))).collect())
            .collect();
        let widths: Vec<usize> = self
            .columns
            .iter()
            .enumerate()
            .map(|(at, (heading, _))| {
                let cells = rows.iter().map(|row| measure_text_width(&row[at]));
                cells.chain([heading.len()]).max().unwrap_or_default()
            })
            .collect();
        let limit = width.unwrap_or(usize::MAX);
        let shown = self.shown(&widths, limit);
        let heading: Vec<String> = self.columns.iter().map(|(heading, _)| (*heading).to_owned()).collect();
        let mut lines = vec![style(line(&heading, &shown, &widths, limit)).bold().to_string()];
        lines.extend(rows.iter().map(|row| line(row, &shown, &widths, limit)));
        let omitted: Vec<&str> =
            (0..widths.len()).filter(|at| !shown.contains(at)).map(|at| self.columns[at].0).collect();
        if !omitted.is_empty() {
            let sign = format!("… no room for {}; use a wider terminal or -o yaml", omitted.join(", "));
            lines.extend(wrapped(&sign, limit).iter().map(|line| style(line).dim().to_string()));
        }
        lines.join("\n")
    }

    /// The positions of the columns to show: all but the fewest minor ones, or else the first ones that fit.
    fn shown(&self, widths: &[usize], limit: usize) -> Vec<usize> {
        let without = |count: usize| -> Vec<usize> {
            (0..widths.len()).filter(|at| !self.minor[..count].contains(at)).collect()
        };
        let fits = |shown: &Vec<usize>| {
            fitting(&shown.iter().map(|at| widths[*at]).collect::<Vec<_>>(), limit) == shown.len()
        };
        (0..=self.minor.len())
            .map(without)
            .find(fits)
            .unwrap_or_else(|| (0..fitting(widths, limit)).collect())
    }
}

/// The number of columns that fit. The last one may be truncated if enough of it remains.
fn fitting(widths: &[usize], limit: usize) -> usize {
    const CUT_MIN: usize = 16;
    let mut used = 0;
    for (at, width) in widths.iter().enumerate() {
        let last = at + 1 == widths.len();
        let needed = if last { (*width).min(CUT_MIN) } else { *width };
        if at > 0 && used + GAP.len() + needed > limit {
            return at;
        }
        used += width + if at > 0 { GAP.len() } else { 0 };
    }
    widths.len()
}

fn line(cells: &[String], shown: &[usize], widths: &[usize], limit: usize) -> String {
    let padded: Vec<_> =
        shown.iter().map(|&at| pad_str(&cells[at], widths[at], Alignment::Left, None)).collect();
    truncate_str(padded.join(GAP).trim_end(), limit, "…").into_owned()
}

/// Breaks a text between its words into lines of at most `limit` characters. A longer word has its own line.
pub fn wrapped(text: &str, limit: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match lines.last_mut() {
            Some(line) if measure_text_width(line) + measure_text_width(word) < limit => {
                line.extend([" ", word]);
            }
            _ => lines.push(word.to_owned()),
        }
    }
    lines
}

/// Joins a multi-line text, such as a message, into one line, and escapes it.
fn one_line(text: &str) -> String {
    inert(&text.lines().map(str::trim).collect::<Vec<_>>().join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(width: Option<usize>, expected: &[&str]) {
        let items = [("web", "a long message\nin two lines"), ("größe", "b")];
        let table = ListTable::new("things", "KEY", |item: &(&str, &str)| item.0.to_owned())
            .column("SIZE", |_| "12".to_owned())
            .column("MESSAGE", |item| item.1.to_owned());
        let text = console::strip_ansi_codes(&table.render(&items, width)).into_owned();
        assert_eq!(text.lines().collect::<Vec<_>>(), expected, "{width:?}");
    }

    #[test]
    fn columns_fit_the_terminal() {
        check(None, &["KEY    SIZE  MESSAGE", "web    12    a long message in two lines", "größe  12    b"]);
        check(Some(30), &["KEY    SIZE  MESSAGE", "web    12    a long message i…", "größe  12    b"]);
        let sign = ["… no room for", "MESSAGE; use a wider", "terminal or -o yaml"];
        check(Some(20), &[["KEY    SIZE", "web    12", "größe  12"], sign].concat());
        let words = "KEY web grö… … no room for SIZE, MESSAGE; use a wider terminal or -o yaml";
        let lines: Vec<_> = words.split(' ').collect();
        check(Some(4), &[&lines[..3], &["… no"], &lines[5..]].concat());
    }

    #[test]
    fn a_cell_has_no_colours_of_its_own() {
        let table = ListTable::new("things", "KEY", |(): &()| "x\u{1b}[31m".to_owned());
        assert!(table.render(&[()], None).ends_with(r"x\u{1b}[31m"));
    }

    #[test]
    fn a_minor_column_gives_way() {
        let table = ListTable::new("things", "KEY", |(): &()| "web".to_owned())
            .minor_column("SIZE", |()| "12".to_owned())
            .column("MESSAGE", |()| "hello".to_owned());
        let text = |width| console::strip_ansi_codes(&table.render(&[()], Some(width))).into_owned();
        assert_eq!(text(18), "KEY  SIZE  MESSAGE\nweb  12    hello");
        assert!(text(17).starts_with("KEY  MESSAGE\nweb  hello\n… no room for\nSIZE;"), "{}", text(17));
        assert!(text(11).starts_with("KEY  SIZE\nweb  12\n… no room\nfor\nMESSAGE;"), "{}", text(11));
    }
}
