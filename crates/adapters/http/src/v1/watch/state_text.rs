//! Encodes the event `state`. Each config is encoded once for all its readers, and a large one is not copied for them.

use crate::convert::watch::{deletion, unreadable};
use crate::problem::Problem;
use crate::watchers::EncodedPuts;
use application::{StateEntries, StateEntry, StatePart};
use bytes::Bytes;
use serde::Serialize;
use std::collections::VecDeque;
use std::fmt;
use std::io::Write as _;

/// A text of this size is sent from the cache. Smaller ones are copied, so that one write sends many of them.
const SHARED_BYTES_MIN: usize = 8 * 1024;
/// Room for the text of an event apart from its configs, in bytes.
const FRAME_BYTES: usize = 256;

/// The text of events, in the pieces in which it is sent.
#[derive(Default)]
pub(super) struct EventPieces {
    complete: VecDeque<Bytes>,
    last: Vec<u8>,
}

impl EventPieces {
    pub(super) fn pop(&mut self) -> Option<Bytes> {
        let last = || (!self.last.is_empty()).then(|| std::mem::take(&mut self.last).into());
        self.complete.pop_front().or_else(last)
    }

    pub(super) fn text(&mut self, text: &str) {
        if self.last.is_empty() {
            self.last.reserve(FRAME_BYTES);
        }
        self.last.extend_from_slice(text.as_bytes());
    }

    pub(super) fn format(&mut self, text: fmt::Arguments<'_>) {
        // Writing to memory cannot fail.
        _ = self.last.write_fmt(text);
    }

    pub(super) fn json(&mut self, value: &impl Serialize) -> Result<(), Problem> {
        serde_json::to_writer(&mut self.last, value).map_err(Problem::internal)
    }

    /// Adds a [`guardian_api::StateBody`].
    pub(super) fn state(
        &mut self,
        part: StatePart,
        heartbeat_ms: u64,
        puts: &EncodedPuts,
    ) -> Result<(), Problem> {
        let StatePart { revision, is_full, has_more, stable, candidates, report_within_ms, .. } = part;
        self.format(format_args!(r#"{{"revision":{revision},"full":{is_full},"more":{has_more},"#));
        self.entries(stable, puts)?;

        self.text(r#","candidates":["#);
        for (index, (id, entries)) in candidates.into_iter().enumerate() {
            self.text(if index == 0 { r#"{"id":"# } else { r#",{"id":"# });
            self.json(&id)?;
            self.text(",");
            self.entries(entries, puts)?;
            self.text("}");
        }

        self.text(r#"],"heartbeat_ms":"#);
        self.json(&heartbeat_ms)?;
        if report_within_ms > 0 {
            self.text(r#","report_within_ms":"#);
            self.json(&report_within_ms)?;
        }
        self.text("}");
        Ok(())
    }

    /// Adds the members `put`, `delete` and `errors`.
    fn entries(&mut self, entries: StateEntries, puts: &EncodedPuts) -> Result<(), Problem> {
        let mut texts = Vec::new();
        let mut deletions = Vec::new();
        let mut errors = Vec::new();
        for (key, entry) in entries {
            match entry {
                StateEntry::Version(config) => match &config.content {
                    Some(content) => texts.push(puts.text(&config, content)?),
                    None => deletions.push(deletion(key.as_str(), Some(&config))),
                },
                StateEntry::Absent => deletions.push(deletion(key.as_str(), None)),
                StateEntry::Unreadable(error) => errors.push(unreadable(key.as_str(), &error.into())),
            }
        }

        let copied: usize = texts.iter().map(Bytes::len).filter(|bytes| *bytes < SHARED_BYTES_MIN).sum();
        self.last.reserve(copied + texts.len() + FRAME_BYTES);
        self.text(r#""put":["#);
        for (index, text) in texts.into_iter().enumerate() {
            self.text(if index == 0 { "" } else { "," });
            if text.len() < SHARED_BYTES_MIN {
                self.last.extend_from_slice(&text);
            } else {
                self.complete.extend([std::mem::take(&mut self.last).into(), text]);
            }
        }

        self.text(r#"],"delete":"#);
        self.json(&deletions)?;
        self.text(r#","errors":"#);
        self.json(&errors)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{
        Actor, ChangeKind, ConfigId, ConfigKey, ConfigRevision, Content, Digest, EnvironmentName, LayerMode,
        Message, ProjectName, Revision, SecretForm, SecretPlace, Timestamp, Version,
    };
    use guardian_api::StateBody;
    use std::sync::Arc;

    fn content(text: &str) -> Content {
        Content::from_compact(&format!(r#"{{"a":"{text}"}}"#)).expect("small")
    }

    /// All versions have the same revision.
    fn entry(key: &str, content: Option<Content>) -> (ConfigKey, StateEntry) {
        let key = ConfigKey::parse(key).expect("a key");
        let version = ConfigRevision {
            id: ConfigId {
                project: ProjectName::min(),
                environment: EnvironmentName::min(),
                key: key.clone(),
            },
            version: Version(1),
            revision: Revision(7),
            kind: ChangeKind::Create,
            schema: None,
            content,
            digest: Digest::of(&[]),
            message: Message::parse("a \"message\"").expect("a message"),
            at: Timestamp(0),
            created_at: Timestamp(0),
            by: Actor::System,
            mode: LayerMode::Replace,
            inherits_binding: false,
            review_outcome: None,
        };
        (key, StateEntry::Version(Arc::new(version)))
    }

    fn pieces(part: StatePart, puts: &EncodedPuts) -> Vec<Bytes> {
        let mut event = EventPieces::default();
        event.state(part, 2000, puts).expect("encoded");
        std::iter::from_fn(|| event.pop()).collect()
    }

    /// The piece with the large document of a state that has only this one.
    fn large_piece(content: &Content, puts: &EncodedPuts) -> Bytes {
        let mut part = StatePart::default();
        part.stable = [entry("large", Some(content.clone()))].into();
        pieces(part, puts).swap_remove(1)
    }

    #[test]
    fn a_state_has_the_text_of_its_body() {
        let large = content(&"x".repeat(SHARED_BYTES_MIN));
        let entries = || {
            let unreadable = StateEntry::Unreadable(application::Error::Internal("lost".into()));
            StateEntries::from([
                entry("a", Some(large.clone())),
                entry("b", Some(large.clone())),
                entry("c", Some(content("small"))),
                entry("d", None),
                (entry("e", None).0, StateEntry::Absent),
                (entry("f", None).0, unreadable),
            ])
        };
        let mut part = StatePart::default();
        part.is_full = true;
        part.report_within_ms = 300;
        part.stable = entries();
        part.candidates = [(3, entries()), (4, StateEntries::new())].into();
        let text = pieces(part, &EncodedPuts::default()).concat();
        let body: StateBody = serde_json::from_slice(&text).expect("a state");
        assert_eq!(serde_json::to_vec(&body).expect("encoded"), text);
        assert_eq!(
            (body.full, body.more, body.heartbeat_ms, body.report_within_ms),
            (true, false, 2000, 300)
        );
        assert_eq!((body.put.len(), body.delete.len(), body.errors.len()), (3, 2, 1));
        let candidates: Vec<_> =
            body.candidates.iter().map(|candidate| (candidate.id, candidate.put.len())).collect();
        assert_eq!(candidates, [(3, 3), (4, 0)]);
    }

    #[test]
    fn readers_share_a_large_text_only_if_it_is_the_same_and_has_no_plaintext() {
        let puts = EncodedPuts::default();
        let [large, other] = ["x", "y"].map(|letter| content(&letter.repeat(SHARED_BYTES_MIN)));
        let [first, second] = [&large, &large].map(|content| large_piece(content, &puts));
        assert_eq!(first.as_ptr(), second.as_ptr());
        assert_ne!(large_piece(&other, &puts), first);

        let open = large.with_secrets(vec![SecretPlace { pointer: "/a".into(), form: SecretForm::Open }]);
        let [first, second] = [&open, &open].map(|content| large_piece(content, &puts));
        assert_ne!(first.as_ptr(), second.as_ptr());
    }
}
