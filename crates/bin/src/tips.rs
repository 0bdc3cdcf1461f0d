//! Tips for commands that users expect, but that have another name here.

use clap::error::{ContextKind, ContextValue, Error, ErrorKind};

/// Adds the tip for a word that `command` has refused. It replaces the commands that are only spelt alike.
pub fn add(error: &mut Error, command: &clap::Command) {
    let kind = match error.kind() {
        ErrorKind::InvalidSubcommand => ContextKind::InvalidSubcommand,
        ErrorKind::UnknownArgument => ContextKind::InvalidArg,
        _ => return,
    };
    let Some(ContextValue::String(word)) = error.get(kind) else { return };
    let path = command.get_bin_name().and_then(|name| name.split_once(' ')).map_or("", |(_, path)| path);
    let Some(tip) = tip(path, word) else { return };

    error.remove(ContextKind::SuggestedSubcommand);
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
}

fn tip(command: &str, word: &str) -> Option<&'static str> {
    Some(match (command, word) {
        _ if word.starts_with('-') => return None,
        ("", "status") => {
            "`guardian rollout list` shows the running changes, `guardian alert list` what needs attention, and \
             `guardian cluster status` the nodes"
        }
        ("project", "use" | "switch") => {
            "`export GUARDIAN_PROJECT=NAME` chooses the project for this shell, and `guardian context set CONTEXT \
             --project NAME` for good"
        }
        ("env", "use" | "switch") => {
            "`export GUARDIAN_ENVIRONMENT=NAME` chooses the environment for this shell, and `guardian context set \
             CONTEXT --env NAME` for good"
        }
        ("env create", _) => {
            "create one environment at a time; `guardian project init PROJECT` creates dev and a protected prod"
        }
        ("flag", "get" | "show") => {
            "`guardian get KEY` prints a flag's definition, and `guardian flag evaluate KEY` what it serves"
        }
        ("flag", "create") => "`guardian flag set KEY` creates a flag",
        ("flag", "delete") => "a flag is a config, so `guardian delete KEY` deletes it",
        ("change", "view") => "`guardian change show ID` shows a change request",
        ("backup", _) => "`guardian cluster backup` makes a backup, and `guardian restore` restores one",
        _ => return None,
    })
}
