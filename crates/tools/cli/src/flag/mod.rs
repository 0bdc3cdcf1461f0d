//! `guardian flag`: configs that are bound to the built-in schema of feature flags.

mod change;
mod commands;
mod edit;
mod evaluate;
mod heirs;
mod kill;
pub mod list;
mod manifest;
pub mod object;
mod obstacles;
mod segments;
mod split;
mod summary;

use crate::invocation::Invocation;
use clap::Subcommand;
use edit::FlagEdit;
use guardian_toolkit::failure::Result;
pub use kill::has_kill;

/// `guardian flag`.
#[derive(Debug, Subcommand)]
pub enum FlagVerb {
    /// List the flags of the environment, with those that it inherits
    #[command(after_help = "Example: guardian flag list checkout. --unused=30")]
    List(list::ListArgs),
    /// Create a flag, or change its variants, percentages or rule
    ///
    /// A new flag is disabled, unless --on or its definition says otherwise. Without --variant, it has the variants on
    /// (true) and off (false), and serves on. An existing flag keeps what the options do not name.
    #[command(
        after_help = "Examples:\n  guardian flag set new-cart\n  guardian flag set new-cart --split on=25\n  guardian flag set theme --variant light --variant dark --default light --on\n  guardian flag set theme --targeting @rule.yaml"
    )]
    Set(Box<commands::SetArgs>),
    /// Switch a flag on, also after a kill: it serves what its rule chooses, or else its default variant
    #[command(after_help = "Example: guardian flag on new-cart --env prod -m 'launch'")]
    On(change::ChangedFlagArgs),
    /// Switch a flag off: everyone gets its off variant. The same as `guardian flag kill`
    #[command(after_help = "Example: guardian flag off sale --env prod --at 10h")]
    Off(commands::KillArgs),
    /// Serve the off variant to everyone. The rule is kept, and `guardian flag on` brings it back
    #[command(after_help = "Example: guardian flag kill new-cart --env prod -m 'carts are lost'")]
    Kill(commands::KillArgs),
    /// Serve no variant, so that applications use the default in their code. The rule is kept
    ///
    /// This is the state DISABLED of flagd. `guardian flag on` ends it.
    #[command(after_help = "Example: guardian flag disable new-cart --env prod -m 'the code decides'")]
    Disable(change::ChangedFlagArgs),
    /// Show what a flag serves to a user
    ///
    /// `-o raw` prints only the value, and nothing if the flag is disabled.
    #[command(
        after_help = "Example: guardian flag evaluate new-cart --targeting-key user-7 --attribute plan=pro"
    )]
    Evaluate(evaluate::EvaluateArgs),
    /// Print the manifest from which `OpenFeature`'s generator makes typed accessors
    #[command(after_help = "Example: guardian flag manifest --env prod > flags.json")]
    Manifest(manifest::ManifestArgs),
}

/// Runs the command.
pub async fn run(invocation: &Invocation, command: FlagVerb) -> Result {
    match command {
        FlagVerb::List(args) => list::run(invocation, args).await,
        FlagVerb::Set(args) => commands::set(invocation, *args).await,
        FlagVerb::On(args) => commands::switch(invocation, &args, FlagEdit::switch(true)).await,
        FlagVerb::Off(args) | FlagVerb::Kill(args) => commands::kill(invocation, args).await,
        FlagVerb::Disable(args) => commands::switch(invocation, &args, FlagEdit::switch(false)).await,
        FlagVerb::Manifest(args) => manifest::run(invocation, args).await,
        FlagVerb::Evaluate(args) => evaluate::run(invocation, args).await,
    }
}
