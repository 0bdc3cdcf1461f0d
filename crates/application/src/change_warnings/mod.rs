//! Finds the hazards of a change to documents, and what else its author may not have meant. Every way to write is
//! examined here.
//!
//! The edited layers are laid over a view, so that no copy of the state is needed. A config that the caller may not read
//! gets no warning. Its hazards refuse the change all the same, without details.

mod edits;
mod examination;
mod freezes;
mod other_environments;
mod removed_keys;
mod renames;
mod rollbacks;
mod stack;
mod targeting;
mod words;

pub(crate) use edits::{EditedLayer, LayerEdits};
pub(crate) use examination::{WarningOccasion, examine_documents};
pub(crate) use freezes::freeze_warnings;
pub(crate) use words::ShortList;
