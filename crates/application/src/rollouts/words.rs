//! The parts of the sentences about a rollout. Everybody who may read the request reads them, so they name instances,
//! but no environment, and never quote an instance.

use crate::cohorts::KeyReader;
use domain::{CohortTag, Message};
use std::collections::BTreeSet;

/// Maximum number of names in a sentence.
const NAMED_MAX: usize = 3;

/// What a stage waits for, until its timeout.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Obstacle {
    /// Follows "It waits for".
    pub(super) what: String,
    pub(super) advice: &'static str,
    /// The members that do not answer. At the timeout, each is one failure.
    pub(super) stuck: Vec<CohortTag>,
    /// Whether only a new member can end the wait, which a pause prevents.
    pub(super) needs_members: bool,
}

impl Obstacle {
    pub(super) fn new(what: impl Into<String>, advice: &'static str) -> Self {
        Self { what: what.into(), advice, stuck: Vec::new(), needs_members: false }
    }

    pub(super) fn of_vacancy(what: impl Into<String>, advice: &'static str) -> Self {
        Self { needs_members: true, ..Self::new(what, advice) }
    }

    pub(super) fn of_members(members: &[&KeyReader], to_do: &str) -> Self {
        let stuck = members.iter().filter(|one| one.sickness.is_none()).map(|one| one.history.tag).collect();
        Self { stuck, ..Self::new(instances(members, to_do), "if this lasts, look at their logs") }
    }
}

pub(super) fn listed<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    let names: BTreeSet<_> = names.into_iter().collect();
    let more = (names.len() > NAMED_MAX).then_some("…");
    names.into_iter().take(NAMED_MAX).chain(more).collect::<Vec<_>>().join(", ")
}

/// Such as "2 instances went silent: a, b".
pub(super) fn instances(all: &[&KeyReader], did: &str) -> String {
    let count = all.iter().map(|one| one.history.tag).collect::<BTreeSet<_>>().len();
    let names = listed(all.iter().map(|one| one.report().identity.name.as_str()));
    format!("{count} instance{} {did}: {names}", if count == 1 { "" } else { "s" })
}

pub(super) fn as_message(reason: &str) -> Message {
    let plain: String = reason.chars().filter(|one| !one.is_control()).collect();
    Message::parse(&cut(&plain, domain::limits::MESSAGE_BYTES_MAX)).unwrap_or_default()
}

/// The start of a text, at most `bytes_max` long.
pub(super) fn cut(text: &str, bytes_max: usize) -> String {
    text[..text.floor_char_boundary(bytes_max)].to_owned()
}
