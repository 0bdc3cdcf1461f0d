//! Text from users and instances, made harmless for terminals and CI logs. Everything that is printed for people passes
//! [`inert_output`]. It cannot tell whose a line break or a colour is, so a part with free text also passes [`inert`].

/// The colours and weights that the command line uses. None of them hides text.
const STYLES: [&str; 8] = ["[0m", "[1m", "[2m", "[31m", "[32m", "[33m", "[34m", "[36m"];
/// With a `[` after them, these start a command to a CI service anywhere in a line.
const LOG_COMMANDS: [&str; 3] = ["##", "##vso", "##teamcity"];

/// A text on one line. Characters that could move the cursor or reorder the text are escaped, so that an author cannot
/// hide a part of a request from its reviewer.
pub fn inert(text: &str) -> String {
    escaped(&text.replace(['\n', '\t'], " "), false)
}

/// A whole output, with its lines and tabs. No line is a command to a terminal or to a CI service.
pub fn inert_output(text: &str, has_colours: bool) -> String {
    let line = |line: &str| {
        let shown = escaped(line, has_colours);
        // GitHub Actions reads `::name::value`. An address such as `::1` is no command.
        let is_command = shown.trim_start().strip_prefix("::").is_some_and(|rest| rest.contains("::"));
        if is_command { shown.replacen(':', r"\u{3a}", 1) } else { shown }
    };
    text.split_inclusive('\n').map(line).collect()
}

fn escaped(text: &str, has_colours: bool) -> String {
    let mut shown = String::with_capacity(text.len());
    for (at, character) in text.char_indices() {
        let is_active = match character {
            '\n' | '\t' => false,
            '\u{1b}' if has_colours => !STYLES.iter().any(|style| text[at + 1..].starts_with(style)),
            '[' => LOG_COMMANDS.iter().any(|start| shown.ends_with(start)),
            '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => true,
            _ => character.is_control(),
        };
        if is_active {
            shown.extend(character.escape_unicode());
        } else {
            shown.push(character);
        }
    }
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_line_is_a_command() {
        for (text, shown) in [
            ("größe\t[1]\n## a\n::1\na::b::c\n", "größe\t[1]\n## a\n::1\na::b::c\n"),
            ("a\n \u{a0}::notice::b", "a\n \u{a0}\\u{3a}:notice::b"),
            ("a\r::notice::b", r"a\u{d}::notice::b"),
            ("a ###[error] ##vso[b] ##teamcity[c]", r"a ###\u{5b}error] ##vso\u{5b}b] ##teamcity\u{5b}c]"),
            ("\u{1b}[31m\u{9b}\u{202e}\u{1b}", r"\u{1b}[31m\u{9b}\u{202e}\u{1b}"),
        ] {
            assert_eq!(inert_output(text, false), shown);
            assert_eq!(inert_output(shown, false), shown, "a second pass changes nothing");
        }
    }

    #[test]
    fn a_terminal_gets_colours_and_no_other_sequence() {
        assert_eq!(inert_output("\u{1b}[31ma\u{1b}[0m", true), "\u{1b}[31ma\u{1b}[0m");
        assert_eq!(inert_output("\u{1b}[8m\u{1b}[2J\u{1b}]0;", true), r"\u{1b}[8m\u{1b}[2J\u{1b}]0;");
    }
}
