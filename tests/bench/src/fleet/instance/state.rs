//! Checks the data of a `state` event. A process parses each text once, and then only compares the bytes.

use std::cell::RefCell;
use std::collections::VecDeque;

use anyhow::{Context, Result, bail, ensure};
use guardian_api::{StateBody, WatchPut};

use crate::fleet::configs::Delivery;

/// More than the different texts that are under way at one time.
const TEXTS_KEPT: usize = 16;

thread_local! {
    /// The newest texts, each without its revision, which changes with every write to the cluster.
    static KNOWN: RefCell<VecDeque<(Vec<u8>, StatePart)>> = RefCell::default();
}

/// A state or a part of one, whose documents are right.
#[derive(Debug, Clone, Copy, Default)]
pub struct StatePart {
    pub revision: u64,
    pub is_full: bool,
    pub has_more: bool,
    pub stable: Delivery,
    pub candidate: Option<Candidate>,
    pub heartbeat_ms: u64,
    pub report_within_ms: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Candidate {
    /// The id of the change request.
    pub id: u64,
    pub change: u64,
}

impl StatePart {
    pub fn read(data: &[u8]) -> Result<Self> {
        let numbered =
            data.strip_prefix(br#"{"revision":"#).context("a state does not begin with its revision")?;
        let (digits, rest) =
            numbered.split_at(numbered.iter().take_while(|byte| byte.is_ascii_digit()).count());
        let revision = std::str::from_utf8(digits)?.parse()?;
        KNOWN.with_borrow_mut(|known| {
            if let Some((_, part)) = known.iter().find(|(text, _)| text == rest) {
                return Ok(Self { revision, ..*part });
            }
            let part = Self::parse(data)?;
            known.truncate(TEXTS_KEPT - 1);
            known.push_front((rest.to_vec(), part));
            Ok(part)
        })
    }

    /// This part together with the next one.
    pub fn followed_by(mut self, next: Self) -> Self {
        if next.is_full {
            return next;
        }
        self.stable.merge(next.stable);
        Self {
            is_full: self.is_full,
            stable: self.stable,
            candidate: next.candidate.or(self.candidate),
            ..next
        }
    }

    fn parse(data: &[u8]) -> Result<Self> {
        let body: StateBody = serde_json::from_slice(data)?;
        ensure!(body.delete.is_empty() && body.errors.is_empty(), "a state has deletions or errors");
        let candidate = match &body.candidates[..] {
            [] => None,
            [one] => {
                let change = delivery(&one.put)?.change.context("a candidate lacks the changed config")?;
                Some(Candidate { id: one.id, change })
            }
            several => bail!("a state has {} candidates", several.len()),
        };
        Ok(Self {
            revision: body.revision,
            is_full: body.full,
            has_more: body.more,
            stable: delivery(&body.put)?,
            candidate,
            heartbeat_ms: body.heartbeat_ms,
            report_within_ms: body.report_within_ms,
        })
    }
}

fn delivery(configs: &[WatchPut]) -> Result<Delivery> {
    let mut delivery = Delivery::default();
    for WatchPut { meta, content } in configs {
        delivery.add(meta.key.as_bytes(), content.as_str().as_bytes())?;
    }
    Ok(delivery)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fleet::configs::{document, key};

    fn read(revision: u64, content: &str) -> Result<StatePart> {
        let meta = r#""project":"p","environment":"e","version":1,"revision":1,"message":"","created_at":"","updated_at":"","updated_by":"""#;
        let put = format!(r#""put":[{{{meta},"key":"{}","content":{content}}}]"#, key(0));
        let rest = r#""full":false,"more":false,"delete":[],"errors":[],"candidates":[],"heartbeat_ms":1"#;
        StatePart::read(format!(r#"{{"revision":{revision},{put},{rest}}}"#).as_bytes())
    }

    #[test]
    fn a_known_text_stands_only_for_the_same_bytes() -> Result<()> {
        for (revision, change) in [(9, 3), (10, 3), (10, 4)] {
            let part = read(revision, &document(0, change))?;
            assert_eq!((part.revision, part.stable.change), (revision, Some(change)));
        }
        assert!(read(10, &document(1, 4)).is_err());
        Ok(())
    }
}
