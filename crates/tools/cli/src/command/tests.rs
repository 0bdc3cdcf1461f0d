//! Checks the definitions of all commands.

use super::*;

/// The commands without an example in their help.
fn without_example(command: &clap::Command) -> Vec<String> {
    if command.has_subcommands() {
        return command.get_subcommands().flat_map(without_example).collect();
    }
    let help = command.get_after_help().map_or_default(ToString::to_string);
    if help.starts_with("Example") { Vec::new() } else { vec![command.get_name().to_owned()] }
}

#[test]
fn no_two_options_of_a_command_clash() {
    ClientCommand::augment_subcommands(clap::Command::new("guardian")).debug_assert();
}

#[test]
fn the_help_of_every_command_has_an_example() {
    let program = CommandTree::augment_subcommands(clap::Command::new("guardian"));
    assert_eq!(without_example(&program), Vec::<String>::new());
    assert_eq!(without_example(&clap::Command::new("bare")), ["bare"], "the check can fail");
}
