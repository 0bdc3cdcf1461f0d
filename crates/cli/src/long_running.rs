//! Long-running commands. They must use little memory, because one may run in every container.

use crate::agent::AgentArgs;
use crate::command::ClientCommand;
use crate::context::Options;
use crate::memory::use_small_pages;
use crate::process::{RunArgs, WatchArgs};
use clap::{Args as _, FromArgMatches as _};
use std::ffi::OsString;

/// Parses the command line of a long-running command, using only that command's clap definition. The definitions of all
/// commands would occupy several MB for as long as the process runs.
///
/// Returns `None` for other commands, for `--help`, and for an invalid line. The full parser handles those cases.
pub fn parse_long_running(line: impl IntoIterator<Item = OsString>) -> Option<ClientCommand> {
    let line: Vec<OsString> = line.into_iter().collect();
    let command = match line.get(1)?.to_str()? {
        "agent" => AgentArgs::augment_args(clap::Command::new("agent")),
        "run" => RunArgs::augment_args(clap::Command::new("run")),
        "watch" => WatchArgs::augment_args(clap::Command::new("watch")),
        _ => return None,
    };
    use_small_pages();
    let program = clap::Command::new("guardian").subcommand(Options::augment_args(command));
    ClientCommand::from_arg_matches(&program.try_get_matches_from(line).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Subcommand as _;

    fn words(line: &str) -> impl Iterator<Item = OsString> {
        line.split(' ').map(OsString::from)
    }

    #[test]
    fn a_line_has_the_same_meaning_as_for_the_whole_program() {
        for line in [
            "guardian agent --config a.toml --config b.toml --once -p shop",
            "guardian run --key web --restart -e prod --timeout 5 -- ./server --port 1",
            "guardian watch web. --once --server http://a,http://b -o json",
        ] {
            let program = ClientCommand::augment_subcommands(clap::Command::new("guardian"));
            let matches = program.try_get_matches_from(words(line)).expect(line);
            let whole = ClientCommand::from_arg_matches(&matches).expect(line);
            let alone = parse_long_running(words(line)).expect(line);
            assert_eq!(format!("{alone:?}"), format!("{whole:?}"));
        }
    }

    #[test]
    fn the_whole_program_handles_everything_else() {
        for line in
            ["guardian", "guardian get web", "guardian agent", "guardian run --help", "guardian watch -x"]
        {
            assert!(parse_long_running(words(line)).is_none(), "{line}");
        }
    }
}
