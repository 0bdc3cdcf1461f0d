//! The name of the state that a reader has. Any node can continue from it. It grants nothing: a wrong mark only makes
//! its sender miss documents.

use crate::candidates::StagedConfigs;
use crate::ports::View;
use crate::request::RequestContext;
use domain::{Digest, EnvironmentId, KeyFilter, Permission, Revision, Timestamp};
use std::fmt;

/// As text: the revision, a hyphen and 33 hexadecimal digits.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct StateMark {
    pub revision: Revision,
    /// See [`scope_digest`].
    pub(super) scope: u64,
    /// See [`candidates_digest`].
    pub(super) candidates: u64,
    /// Whether the reader missed a document because a node had no root key.
    pub(super) lacks_root_key: bool,
}

impl StateMark {
    pub fn parse(text: &str) -> Option<Self> {
        let (revision, rest) = text.split_once('-').filter(|(_, rest)| rest.len() == 33)?;
        let number = |digits| u64::from_str_radix(rest.get(digits)?, 16).ok();
        Some(Self {
            revision: Revision(revision.parse::<i64>().ok()?.try_into().ok()?),
            scope: number(0..16)?,
            candidates: number(16..32)?,
            lacks_root_key: number(32..33)? != 0,
        })
    }
}

impl fmt::Display for StateMark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { revision, scope, candidates, lacks_root_key } = self;
        write!(f, "{revision}-{scope:016x}{candidates:016x}{}", u8::from(*lacks_root_key))
    }
}

/// Covers what decides the stable configs of a reader, apart from the revision.
pub(super) fn scope_digest(
    ctx: &RequestContext,
    view: &View,
    environment: &EnvironmentId,
    filter: &KeyFilter,
    now: Timestamp,
) -> u64 {
    let header = view.state.header();
    let created = view.state.environment(environment).map(|present| present.revision);
    // A user may have the permission for only some of the keys.
    let grants: &[_] = ctx.user_rights.as_ref().map_or(&[], |rights| &rights.grants);
    let limited =
        ctx.require_keys(filter, view, Permission::SecretRead, environment, now).is_err().then_some(grants);
    digest(&(&header.cluster_id, &header.incarnation, environment, created, filter, ctx.reveal, limited))
}

/// The documents of a candidate never change, so its request and its start name them.
pub(super) fn candidates_digest(staged: &StagedConfigs) -> u64 {
    let names: Vec<_> = staged.all().iter().map(|candidate| (candidate.number, candidate.start)).collect();
    if names.is_empty() { 0 } else { digest(&names) }
}

fn digest(value: &impl serde::Serialize) -> u64 {
    let Digest(bytes) = Digest::of(&[&serde_json::to_vec(value).unwrap_or_default()]);
    u64::from_be_bytes(std::array::from_fn(|at| bytes[at]))
}
