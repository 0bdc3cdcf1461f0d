//! What the command line and the agent share: contexts, failures and exit statuses, following configs, writers of
//! formats, child processes, and their work. It has no command of its own, and knows nothing of the server.

pub mod advice;
pub mod context;
pub mod document;
pub mod exit;
pub mod failure;
pub mod follow;
pub mod given_time;
pub mod output;
pub mod pauses;
pub mod process;
pub mod program;
pub mod replacement;
pub mod runtime;
pub mod suggest;
pub mod warnings;
pub mod writer;
