//! The keys of which an application does not have, or does not use, what the cluster has sent.

use std::collections::BTreeSet;

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub(super) struct KeyUsage {
    /// Keys whose newest stable version waits for another key, which is refused.
    pub(super) held_back: BTreeSet<String>,
    /// Those of `held_back` that a flag provider has, if there is one.
    pub(super) provided: BTreeSet<String>,
    /// During a refusal: the revision of the stable configs that run.
    pub(super) held_back_since: Option<u64>,
    /// Keys of the running candidates that the application has never read.
    pub(super) unused: BTreeSet<String>,
    /// Keys that were read for the start, and have changed since.
    pub(super) needs_restart: BTreeSet<String>,
    /// Keys that were read for the start, and have no live binding.
    pub(super) at_start: BTreeSet<String>,
}
