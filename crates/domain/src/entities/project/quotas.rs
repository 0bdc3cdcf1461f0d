//! The checks of a project's quotas.

use crate::entities::rules::Decision;
use crate::limits::HISTORY_ROW_BYTES;
use crate::{ConfigTombstone, Content, Event, Limit, NewConfigVersion, ProjectName, Rejection};
use std::collections::BTreeMap;

/// How much events change the usage of a project.
#[derive(Default)]
struct Growth {
    documents: i64,
    bytes: i64,
    history_versions: i64,
    history_bytes: i64,
    /// The number of newly inherited layers, counted once for each environment that inherits them.
    inherited: i64,
    /// Whether the events write a document, rather than only delete documents.
    writes: bool,
}

impl Decision<'_> {
    /// Rejects events that would exceed a quota of their project. Events that do not increase a usage are accepted even
    /// if that usage is above its quota. The exception is the history: above a history quota, every write is rejected,
    /// even a write that adds no history.
    pub(crate) fn within_quotas(&self, events: &[Event]) -> Result<(), Rejection> {
        for (name, growth) in self.growth(events) {
            let Some(project) = self.state.project(name) else { continue };
            let used = self.state.usage(name);
            let quotas = &project.quotas;

            let grown = |limit: Limit, max: u64, used: u64, more: i64| {
                if more > 0 && used.saturating_add_signed(more) > max {
                    exceeded(name, limit, max, used)
                } else {
                    Ok(())
                }
            };
            grown(Limit::Documents, quotas.documents(), used.documents, growth.documents)?;
            grown(Limit::Bytes, quotas.bytes(), used.bytes, growth.bytes)?;
            if growth.inherited > 0 {
                self.room_for_effective(name, growth.documents + growth.inherited)?;
            }

            // A deletion adds to the history too, but must stay possible in a project that is full.
            if !growth.writes || !self.state.era().counts_sizes() {
                continue;
            }
            let check_quota = |limit: Limit, max: u64, used: u64, more: i64| {
                if used.saturating_add_signed(more) > max { exceeded(name, limit, max, used) } else { Ok(()) }
            };
            let history = used.history;
            let versions = growth.history_versions;
            check_quota(Limit::HistoryVersions, quotas.history_versions(), history.versions, versions)?;
            check_quota(Limit::HistoryBytes, quotas.history_bytes(), history.bytes, growth.history_bytes)?;
        }
        Ok(())
    }

    /// The growth of each project.
    fn growth<'e>(&self, events: &'e [Event]) -> BTreeMap<&'e ProjectName, Growth> {
        let mut growth: BTreeMap<&ProjectName, Growth> = BTreeMap::new();
        for event in events {
            let (id, bytes) = match event {
                Event::ConfigPut(NewConfigVersion { id, content, .. }) => (id, Some(content.as_str().len())),
                Event::ConfigDeleted(ConfigTombstone { id, .. }) => (id, None),
                _ => continue,
            };
            let before = self.state.config(id).map(|config| i64::from(config.bytes));
            let now = bytes.map(|bytes| i64::try_from(bytes).unwrap_or(i64::MAX));

            let own = growth.entry(&id.project).or_default();
            own.documents += i64::from(now.is_some()) - i64::from(before.is_some());
            own.inherited += (i64::from(now.is_some()) - i64::from(before.is_some()))
                * self.state.seen_above(id).cast_signed();
            own.bytes += now.unwrap_or(0) - before.unwrap_or(0);
            own.writes |= now.is_some();
            if let Some(before) = before {
                own.history_versions += 1;
                own.history_bytes += before + HISTORY_ROW_BYTES.cast_signed();
            }
        }
        growth
    }

    /// Rejects the change if `more` additional effective documents would exceed the project's quota.
    pub(crate) fn room_for_effective(&self, name: &ProjectName, more: i64) -> Result<(), Rejection> {
        let Some(project) = self.state.project(name) else { return Ok(()) };
        let used = self.state.usage(name);
        let max = project.quotas.effective_documents();
        let used = used.documents + used.inherited;
        if more > 0 && used.saturating_add_signed(more) > max {
            return exceeded(name, Limit::EffectiveDocuments, max, used);
        }
        Ok(())
    }

    /// Rejects a new schema version if the project would exceed a quota.
    pub(crate) fn room_for_schema(&self, name: &ProjectName, schema: &Content) -> Result<(), Rejection> {
        let limited = self.state.project(name).filter(|_| self.state.era().counts_sizes());
        let Some(project) = limited else { return Ok(()) };
        let used = self.state.usage(name);
        let quotas = &project.quotas;
        let bytes = schema.as_str().len() as u64;
        if used.schema_versions >= quotas.schema_versions() {
            return exceeded(name, Limit::SchemaVersions, quotas.schema_versions(), used.schema_versions);
        }
        if used.schema_bytes.saturating_add(bytes) > quotas.schema_bytes() {
            return exceeded(name, Limit::SchemaBytes, quotas.schema_bytes(), used.schema_bytes);
        }
        Ok(())
    }
}

fn exceeded(project: &ProjectName, limit: Limit, max: u64, used: u64) -> Result<(), Rejection> {
    Err(Rejection::QuotaExceeded { project: project.clone(), limit, max, used })
}
