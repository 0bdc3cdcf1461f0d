//! The page of the commands, with their arguments, examples and exit statuses.

use super::markdown::{code, code_list, escape, table};
use super::source::{declarations, read};
use clap::builder::PossibleValue;
use clap::{Arg, Command};

const INTRODUCTION: &str = "\
This page has the `--help` of every command. [Command line](cli.md) explains contexts, credentials, input, output and
times.";
/// The options that the page lists only once: their heading in the help of `guardian set`, and on the page.
const SHARED: [(&str, &str); 3] = [
    ("Common options", "Common options"),
    ("Protected environments", "Approval options"),
    ("Rollouts", "Rollout options"),
];

struct SharedOptions {
    title: &'static str,
    rows: Vec<[String; 2]>,
}

pub fn page() -> Vec<String> {
    let mut program = guardian::cli::program();
    program.build();
    let find = |name: &str| program.find_subcommand(name).expect("the command exists");
    let shared = SHARED.map(|(heading, title)| {
        let options = arguments(find("set")).filter(|option| option.get_help_heading() == Some(heading));
        SharedOptions { title, rows: options.map(row).collect() }
    });
    let mut groups = guardian_cli::GROUPS.to_vec();
    let names = subcommands(&program).map(Command::get_name);
    let others: Vec<_> = names.filter(|name| !groups.iter().any(|group| group.1.contains(name))).collect();
    groups.push(("Servers and the program", &others));

    let index = groups.iter().map(|(title, names)| {
        let links: Vec<_> = names.iter().map(|name| format!("[`{name}`](#guardian-{name})")).collect();
        [(*title).to_owned(), links.join(", ")]
    });
    let mut blocks = vec![INTRODUCTION.to_owned(), table(["Topic", "Commands"], index)];
    for SharedOptions { title, rows } in &shared {
        blocks.extend([format!("## {title}"), table(["Option", "Meaning"], rows.clone())]);
    }
    blocks.extend(["## Exit statuses".to_owned(), exit_statuses()]);
    for (title, names) in groups {
        blocks.push(format!("## {title}"));
        blocks.extend(names.iter().flat_map(|name| section(find(name), "###", &shared)));
    }
    blocks
}

fn exit_statuses() -> String {
    let statuses = declarations(&read("crates/tools/toolkit/src/exit.rs"));
    let rows = statuses.iter().map(|status| match status.constant().1 {
        0 => ["0".to_owned(), "Success.".to_owned()],
        number => [number.to_string(), status.meaning()],
    });
    table(["Status of a client command", "Meaning"], rows)
}

fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command
        .get_subcommands()
        .filter(|subcommand| !subcommand.is_hide_set() && subcommand.get_name() != "help")
}

fn arguments(command: &Command) -> impl Iterator<Item = &Arg> {
    let options = command.get_arguments().filter(|argument| !argument.is_positional());
    command
        .get_positionals()
        .chain(options)
        .filter(|argument| !argument.is_hide_set() && argument.get_id() != "help")
}

/// The blocks of a command and its subcommands.
fn section(command: &Command, level: &str, shared: &[SharedOptions]) -> Vec<String> {
    let name = command.get_bin_name().expect("the program is built");
    let about = command.get_long_about().or_else(|| command.get_about());
    let about = about.unwrap_or_else(|| panic!("{name} has no help")).to_string();
    let mut blocks = vec![format!("{level} {name}"), escape(&sentences(&about), &['<'])];
    if command.get_visible_aliases().next().is_some() {
        blocks.push(format!("Alias: {}.", code_list(command.get_visible_aliases())));
    }
    let mut rows: Vec<_> = arguments(command).map(row).collect();
    let links: Vec<_> = shared.iter().filter_map(|options| options.take_from(&mut rows)).collect();
    let runs_alone = !command.is_subcommand_required_set();
    if runs_alone {
        // The line begins with "Usage:", so `the_commands_in_the_documentation_exist` does not take it for an example.
        blocks.push(format!("```text\n{}\n```", command.clone().render_usage()));
    }
    if !rows.is_empty() {
        blocks.push(table(["Argument", "Meaning"], rows));
    }
    if runs_alone && !links.is_empty() {
        blocks.push(format!("More options: {}.", links.join(";\n")));
    }
    if let Some(text) = command.get_after_long_help().or_else(|| command.get_after_help()) {
        blocks.extend(text.to_string().split("\n\n").map(after_help));
    }
    blocks.extend(subcommands(command).flat_map(|subcommand| section(subcommand, "####", shared)));
    blocks
}

impl SharedOptions {
    /// Removes these options from the rows of a command, and returns the link that replaces them.
    fn take_from(&self, rows: &mut Vec<[String; 2]>) -> Option<String> {
        let taken: Vec<_> =
            rows.extract_if(.., |row| self.rows.contains(row)).map(|[name, _]| name).collect();
        let title = self.title.to_lowercase();
        let link = format!("the [{title}](#{})", title.replace(' ', "-"));
        match taken.len() {
            0 => None,
            count if count == self.rows.len() => Some(link),
            _ => Some(format!("{} of {link}", taken.join(", "))),
        }
    }
}

/// A paragraph after the options: examples, or other text with its own layout.
fn after_help(text: &str) -> String {
    match text.strip_prefix("Examples:").or_else(|| text.strip_prefix("Example:")) {
        Some(examples) => format!("```sh\n{}\n```", examples.replace("\n  ", "\n").trim()),
        None => format!("```text\n{text}\n```"),
    }
}

fn row(argument: &Arg) -> [String; 2] {
    let mut names: Vec<_> = argument.get_short().map(|short| format!("-{short}")).into_iter().collect();
    names.push(argument.to_string());
    names.extend(argument.get_visible_aliases().into_iter().flatten().map(|alias| format!("--{alias}")));
    let help = argument.get_long_help().or_else(|| argument.get_help());
    let mut meaning = vec![sentences(&help.unwrap_or_else(|| panic!("{argument} has no help")).to_string())];
    if argument.get_action().takes_values() {
        let values = argument.get_possible_values();
        let values: Vec<_> = values.iter().filter(|value| !value.is_hide_set()).map(possible_value).collect();
        if !values.is_empty() && !argument.is_hide_possible_values_set() {
            meaning.push(format!("Values: {}.", values.join(", ")));
        }
        let defaults = argument.get_default_values();
        if defaults.iter().any(|value| !value.is_empty()) && !argument.is_hide_default_value_set() {
            meaning.push(format!(
                "Default: {}.",
                code_list(defaults.iter().map(|value| value.to_string_lossy()))
            ));
        }
    }
    meaning.extend(argument.get_env().map(|name| format!("Variable: `{}`.", name.display())));
    [code_list(names), meaning.join(" ")]
}

fn possible_value(value: &PossibleValue) -> String {
    let name = code(value.get_name());
    match value.get_help() {
        Some(help) => format!("{name} ({})", sentences(&help.to_string()).trim_end_matches('.')),
        None => name,
    }
}

/// A help text as one paragraph. Help is plain text except for its code spans, and often lacks the last full stop.
fn sentences(help: &str) -> String {
    let paragraphs = help.split("\n\n").map(|text| format!("{}.", text.strip_suffix('.').unwrap_or(text)));
    let text = paragraphs.collect::<Vec<_>>().join(" ");
    // Outside of a code span, a renderer may turn the two hyphens of an option into a dash.
    let spans = text.split('`').enumerate().map(|(at, span)| match at % 2 {
        0 => span.split(' ').map(option_as_code).collect::<Vec<_>>().join(" "),
        _ => code(span),
    });
    escape(&spans.collect::<String>(), &['*', '[', '\\'])
}

fn option_as_code(word: &str) -> String {
    let bare = word.trim_matches(['(', ')', '.', ',', ':', ';']);
    if bare.starts_with("--") { word.replace(bare, &code(bare)) } else { word.to_owned() }
}
