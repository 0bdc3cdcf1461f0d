//! Questions to the user at the terminal. Without a terminal, secrets come from standard input, and confirmation needs
//! `--yes`.

use crate::output::{inert, inert_output};
use dialoguer::{Input, Password};
use guardian_client::api::Secret;
use guardian_toolkit::failure::{Failure, Result};
use nix::sys::termios::{LocalFlags, SetArg, SpecialCharacterIndices, Termios, tcgetattr, tcsetattr};
use std::io::{self, IsTerminal as _, Write as _};

/// Whether there is a terminal for prompts.
pub fn is_terminal() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

fn failed(error: dialoguer::Error) -> Failure {
    let dialoguer::Error::IO(error) = error;
    Failure::io("the question was not answered", &error)
}

/// Reads a secret: from the terminal without showing it, or the next line of standard input.
pub fn secret(question: &str) -> Result<Secret> {
    let text = if is_terminal() {
        Password::new().with_prompt(inert(question)).interact().map_err(failed)?
    } else {
        let mut line = String::new();
        io::stdin()
            .read_line(&mut line)
            .map_err(|error| Failure::io("cannot read standard input", &error))?;
        line.trim_start_matches('\u{feff}').trim_end_matches(['\r', '\n']).to_owned()
    };
    if text.is_empty() {
        let advice = "type it at a terminal, or pass it as a line on standard input";
        return Err(Failure::usage(format!("{question}: nothing was entered")).advise(advice));
    }
    Ok(text.into())
}

/// As [`secret`], for a long text that is pasted. While a terminal edits lines, it cuts them off: at 4,095 bytes on
/// Linux, and at 1,023 on macOS.
pub fn pasted_secret(question: &str) -> Result<Secret> {
    let Ok(modes) = tcgetattr(io::stdin()) else { return secret(question) };
    let set = |modes: &Termios| {
        let done = tcsetattr(io::stdin(), SetArg::TCSANOW, modes);
        done.map_err(|error| Failure::io("the terminal cannot be set up", &io::Error::from(error)))
    };
    let mut unedited = modes.clone();
    unedited.local_flags.remove(LocalFlags::ICANON);
    unedited.control_chars[SpecialCharacterIndices::VMIN as usize] = 1;
    set(&unedited)?;
    let text = secret(question);
    set(&modes)?;
    text
}

/// Prompts for a text. Without a terminal, fails and suggests the command-line `option` instead.
pub fn text(question: &str, option: &str) -> Result<String> {
    if !is_terminal() {
        return Err(Failure::usage(format!("{question}: cannot prompt without a terminal"))
            .advise(format!("use {option}")));
    }
    Input::new().with_prompt(inert(question)).interact_text().map_err(failed)
}

/// Asks before a change that is hard to undo, unless `--yes` was given.
pub fn confirm(question: &str, yes: bool) -> Result {
    if yes {
        return Ok(());
    }
    if !is_terminal() {
        let missing = Failure::usage("cannot ask for confirmation without a terminal");
        return Err(missing.advise("check what the command does, then add --yes"));
    }
    if ask(question)? {
        return Ok(());
    }
    Err(Failure::new(guardian_toolkit::exit::FAILED, "nothing was changed"))
}

/// Asks a question whose default answer is no. Needs a terminal.
pub fn ask(question: &str) -> Result<bool> {
    // `dialoguer` is not used here: its prompt hides the cursor, and Ctrl-C would leave the cursor hidden.
    let unanswered = |error| Failure::io("the question was not answered", &error);
    write!(io::stderr(), "{} [y/N] ", inert_output(question, false)).map_err(unanswered)?;
    let mut answer = String::new();
    io::stdin().read_line(&mut answer).map_err(unanswered)?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}
