//! What a change in the activity did to the document that readers get, with the values before and after.

use super::{PREVIEW_CHARS_MAX, compute, preview};
use crate::documents::history::Instant;
use crate::documents::masked_documents;
use crate::error::Error;
use crate::layers::past;
use crate::ports::View;
use crate::replica::LocalReplica;
use crate::request::RequestContext;
use crate::secrets::HistoryCover;
use domain::{ChangeKind, ConfigId, ConfigRevision, Content, Revision};
use exact_json::JsonNode;
use std::collections::BTreeMap;

/// Maximum number of values that one effect lists.
const VALUES_MAX: usize = 5;
/// Number of characters around the first difference that the previews of long values have at least.
const CONTEXT_CHARS: usize = 40;

/// What happened to the document of a config.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ReaderEffectKind {
    Created,
    Changed,
    Removed,
    /// The environment's own layer was deleted, and its readers get the document of the base.
    Inherited,
    Unchanged,
}

/// What a change did to the document that readers get.
#[derive(Clone, Debug)]
pub struct ReaderEffect {
    pub kind: ReaderEffectKind,
    /// The first values that differ. Secrets are masked.
    pub values: Vec<ChangedValue>,
    pub value_count: usize,
    /// The size of the documents that were compared.
    pub(super) bytes: usize,
}

/// A value that differs. Each text may be cut at both ends.
#[derive(Clone, Debug)]
pub struct ChangedValue {
    pub pointer: String,
    pub before: Option<String>,
    pub after: Option<String>,
}

/// The effect of `layer` on the config `seen`, which is the layer's own or one that inherits from it. The caller must be
/// allowed to read `seen`.
pub(super) async fn reader_effect(
    replica: &LocalReplica,
    ctx: &RequestContext,
    view: &View,
    seen: &ConfigId,
    layer: &ConfigRevision,
) -> Result<ReaderEffect, Error> {
    let document = async |revision: Revision| {
        let instant = Instant { revision, time: None };
        let config = past(view, seen, instant, Some(replica.merger(ctx)), &mut 0).await?;
        Ok::<_, Error>(config.and_then(|found| found.config.content))
    };
    let previous = Revision(layer.revision.0.saturating_sub(1));
    let before = document(previous).await?;
    let after = document(layer.revision).await?;

    let kind = match (&before, &after) {
        (_, Some(_)) if layer.kind == ChangeKind::Delete && layer.id == *seen => ReaderEffectKind::Inherited,
        _ if before == after => ReaderEffectKind::Unchanged,
        (None, _) => ReaderEffectKind::Created,
        (_, None) => ReaderEffectKind::Removed,
        _ => ReaderEffectKind::Changed,
    };
    let cover = HistoryCover { replica, ctx, view };
    let before = cover.document(seen, previous, before).await?;
    let after = cover.document(seen, layer.revision, after).await?;
    let bytes = before.iter().chain(&after).map(|content| content.as_str().len()).sum();
    let key = seen.key.clone();
    let (values, value_count) =
        compute(ctx, bytes, move || changed_values(key.as_str(), before.as_ref(), after.as_ref())).await?;
    Ok(ReaderEffect { kind, values, value_count, bytes })
}

/// The first values that differ, and the number of all.
fn changed_values(
    key: &str,
    before: Option<&Content>,
    after: Option<&Content>,
) -> Option<(Vec<ChangedValue>, usize)> {
    let (from, to) = masked_documents(key, before, after).ok()?;
    let from = from.as_deref().and_then(exact_json::parse);
    let to = to.as_deref().and_then(exact_json::parse);
    let mut found = ValueComparison::default();
    found.compare(from.as_ref(), to.as_ref());
    Some((found.values, found.count))
}

#[derive(Default)]
struct ValueComparison {
    /// The place that is being compared.
    pointer: String,
    values: Vec<ChangedValue>,
    count: usize,
}

impl ValueComparison {
    /// A list whose length has changed counts as one value. Compared by position, items that have only moved would seem to
    /// be changed or removed.
    fn compare(&mut self, from: Option<&JsonNode<'_>>, to: Option<&JsonNode<'_>>) {
        match (from, to) {
            (Some(JsonNode::Object(from)), Some(JsonNode::Object(to))) => {
                let mut added: BTreeMap<_, _> =
                    to.iter().map(|member| (member.name(), &member.value)).collect();
                for member in from {
                    let later = added.remove(&member.name());
                    self.compare_below(&member.name(), Some(&member.value), later);
                }
                for (name, value) in added {
                    self.compare_below(&name, None, Some(value));
                }
            }
            (Some(JsonNode::Array(from)), Some(JsonNode::Array(to))) if from.len() == to.len() => {
                for (index, (earlier, later)) in from.iter().zip(to).enumerate() {
                    self.compare_below(&index.to_string(), Some(earlier), Some(later));
                }
            }
            (Some(JsonNode::Scalar(from)), Some(JsonNode::Scalar(to))) if from == to => {}
            (None, None) => {}
            _ => self.add(from, to),
        }
    }

    fn compare_below(&mut self, token: &str, from: Option<&JsonNode<'_>>, to: Option<&JsonNode<'_>>) {
        let length = self.pointer.len();
        self.pointer.push('/');
        self.pointer.push_str(&token.replace('~', "~0").replace('/', "~1"));
        self.compare(from, to);
        self.pointer.truncate(length);
    }

    fn add(&mut self, from: Option<&JsonNode<'_>>, to: Option<&JsonNode<'_>>) {
        self.count += 1;
        if self.count > VALUES_MAX {
            return;
        }

        let (before, after) = (from.map(JsonNode::text), to.map(JsonNode::text));
        let skipped =
            before.as_ref().zip(after.as_ref()).map_or(0, |(before, after)| common_start(before, after));
        let shown =
            |text: String| preview(&if skipped == 0 { text } else { format!("…{}", &text[skipped..]) });
        self.values.push(ChangedValue {
            pointer: preview(&self.pointer),
            before: before.map(shown),
            after: after.map(shown),
        });
    }
}

/// The number of bytes at the start of two long texts that their previews leave out, so that they show the difference.
fn common_start(before: &str, after: &str) -> usize {
    let same = before.chars().zip(after.chars()).take_while(|(a, b)| a == b).count();
    if same + CONTEXT_CHARS < PREVIEW_CHARS_MAX {
        return 0;
    }
    before.chars().take(same - CONTEXT_CHARS).map(char::len_utf8).sum()
}
