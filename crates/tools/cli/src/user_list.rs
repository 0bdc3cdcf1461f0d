//! Reads the users of a segment from a file that was typed, or exported from a spreadsheet as one column of CSV.

use crate::output::{inert, note};
use guardian_toolkit::failure::{Failure, Result};
use std::path::Path;

/// The usual headings of a column of users, in lower case and without separators.
const HEADINGS: &str = "account accountid customer customerid email emailaddress emails id ids key login mail name \
                        targetingkey tenant tenantid uid user useremail userid username users uuid";

/// Ignores empty lines, spaces around a user, and a first line that is certainly a heading. One that may be a
/// heading is refused, unless `takes_heading` makes it a user. `attribute` is a likely heading.
pub fn read(path: &Path, attribute: Option<&str>, takes_heading: bool) -> Result<Vec<String>> {
    let text = user_files::read_text(path)?;
    users_of(&text, attribute, takes_heading)
        .map_err(|failure| failure.during(format_args!("--add-file {}", path.display())))
}

fn users_of(text: &str, attribute: Option<&str>, takes_heading: bool) -> Result<Vec<String>> {
    let mut users = Vec::new();
    let mut first_line = None;
    for (number, line) in (1_usize..).zip(text.lines().flat_map(|line| line.split('\r'))) {
        let user = only_field(line.trim()).ok_or_else(|| {
            Failure::usage(format!("line {number} is not one column of CSV"))
                .advise("export only the column of the users; put a user with a comma into double quotes")
        })?;
        if !user.is_empty() {
            first_line.get_or_insert(number);
            users.push(user);
        }
    }

    let (Some(number), [first, others @ ..]) = (first_line, &users[..]) else {
        return Err(Failure::usage("the file has no users"));
    };

    let shown = inert(first);
    match (is_usual_heading(first, attribute), is_unlike(first, others)) {
        (true, true) => {
            note(&format!("note: line {number}, `{shown}`, is a heading, and is left out"));
            Ok(others.to_vec())
        }
        (true, false) | (false, true) if !takes_heading => {
            Err(Failure::usage(format!("line {number}, `{shown}`, looks like a heading"))
                .advise("remove that line; if it is a user, add --allow odd_user"))
        }
        _ => Ok(users),
    }
}

/// The value of a line of CSV (RFC 4180); `None` if it has several fields, or an open quote.
fn only_field(line: &str) -> Option<String> {
    let Some(quoted) = line.strip_prefix('"') else {
        return (!line.contains([',', ';', '\t'])).then(|| line.to_owned());
    };
    let inner = quoted.strip_suffix('"').filter(|inner| !inner.replace("\"\"", "").contains('"'))?;
    Some(inner.replace("\"\"", "\"").trim().to_owned())
}

fn is_usual_heading(line: &str, attribute: Option<&str>) -> bool {
    let letters = |text: &str| text.replace([' ', '_', '-', '.'], "").to_lowercase();
    let line = letters(line);
    HEADINGS.split(' ').chain(attribute).any(|heading| letters(heading) == line)
}

/// Whether all other lines are addresses, or all are numbers or hexadecimal ids, and the first is not.
fn is_unlike(first: &str, others: &[String]) -> bool {
    let has_digit = |text: &str| text.contains(|c: char| c.is_ascii_digit());
    let is_id = |text: &str| has_digit(text) && text.chars().all(|c| c.is_ascii_hexdigit() || c == '-');
    let are_addresses = !first.contains('@') && others.iter().all(|user| user.contains('@'));
    let are_ids = !has_digit(first) && others.iter().all(|user| is_id(user));
    !others.is_empty() && (are_addresses || are_ids)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_column_is_read_without_its_quotes_and_its_heading() {
        for (text, users) in [
            ("ann\r\n\r\n bob \rcy", &["ann", "bob", "cy"][..]),
            ("\"17\"\n\"18\"\n\"\"\n", &["17", "18"]),
            ("\"Acme, \"\"A\"\"\"", &["Acme, \"A\""]),
            ("email\nann@example.org", &["ann@example.org"]),
            ("\"User ID\"\n17", &["17"]),
            ("org.id\n5f2a-17", &["5f2a-17"]),
        ] {
            assert_eq!(users_of(text, Some("org.id"), false).expect("a list"), users, "{text}");
        }
        assert_eq!(users_of("root\n17", None, true).expect("a list"), ["root", "17"]);
    }

    #[test]
    fn anything_else_is_refused_with_its_line() {
        for (text, cause) in [
            ("id,name\n17,Ann", "line 1 is not one column"),
            ("17\n\n18;Bob", "line 3 is not one column"),
            ("17\t18", "line 1 is not one column"),
            ("\"17\",\"Ann\"", "line 1 is not one column"),
            ("17\n\"18", "line 2 is not one column"),
            ("\nusername\nann", "line 2, `username`, looks like a heading"),
            ("Kundennummer\n17", "line 1, `Kundennummer`, looks like a heading"),
            ("\n", "has no users"),
        ] {
            let refused = users_of(text, None, false).expect_err("a refusal").to_string();
            assert!(refused.contains(cause), "{text}: {refused}");
        }
    }
}
