//! The result of a check.

use crate::event::Event;
use std::fmt;

/// The result of a check.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Report {
    /// The number of checked operations.
    pub operations: usize,
    pub violations: Vec<Violation>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Violation {
    pub rule: Rule,
    /// The numbers of the events that show the violation.
    pub events: Vec<usize>,
    /// One sentence that quotes the events.
    pub text: String,
}

/// The rules that every history must satisfy.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Rule {
    /// An acknowledged change is in the history, and matches its acknowledgement.
    Acknowledged,
    /// No change is applied twice.
    Once,
    /// A refused or unsent change was not applied.
    Refused,
    /// Every change in the truth (the history that the cluster reports) was requested by a client.
    Requested,
    /// A committed document is the document that the client wrote. After a rollback, it is the document of the target
    /// version.
    Content,
    /// The versions of a key have no gaps and never restart; revisions increase and are unique.
    Versions,
    /// The truth does not contradict itself.
    Account,
    /// A change was applied only if its precondition held.
    Precondition,
    /// The version that a writer replaced is the one that it had read.
    Predecessor,
    /// All parts of a transaction were applied at one revision, or none was. Its checks held at that
    /// revision.
    Transaction,
    /// A request with an idempotency key is applied once, and its retries get the same response. A different request
    /// with the same key is refused.
    Replay,
    /// Only versions beyond the retention are pruned, and pruned versions are not returned.
    Retention,
    /// A response is at least as new as every response received before its request was sent. It reflects no change that
    /// was requested after it arrived.
    RealTime,
    /// A read returns the state at its stated revision.
    Read,
    /// A list contains exactly the keys at its revision.
    List,
    /// A read is not older than the requested revision.
    MinRevision,
    /// A read with `min_revision` never returns a lower revision than its client has already received.
    Session,
    /// A refusal is correct for at least one state that the change may have observed.
    Refusal,
    /// At every revision every bound document satisfies its schema.
    Schema,
    /// A watcher receives every change once, in order, and nothing else.
    Watch,
    /// A response has the form that the API description requires.
    Form,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}: {}", self.rule, self.text)
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} operations, {} violations", self.operations, self.violations.len())?;
        self.violations.iter().try_for_each(|violation| write!(f, "\n{violation}"))
    }
}

/// Collects violations.
#[derive(Debug, Default)]
pub(super) struct Findings(Vec<Violation>);

impl Findings {
    /// Adds a violation that involves no event: it was found in the [`Truth`](crate::Truth) itself.
    pub(super) fn add(&mut self, rule: Rule, text: String) {
        self.0.push(Violation { rule, events: Vec::new(), text });
    }

    /// Adds a violation shown by one event.
    pub(super) fn about(&mut self, rule: Rule, event: &Event, text: impl fmt::Display) {
        self.0.push(Violation { rule, events: vec![event.number], text: format!("{event}: {text}") });
    }

    /// Adds a violation shown by two events.
    pub(super) fn between(&mut self, rule: Rule, event: &Event, other: &Event, text: impl fmt::Display) {
        let text = format!("{event}: {text} ({other})");
        self.0.push(Violation { rule, events: vec![event.number, other.number], text });
    }

    pub(super) fn report(self, operations: usize) -> Report {
        Report { operations, violations: self.0 }
    }
}
