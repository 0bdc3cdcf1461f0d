//! The audit of reveals: one record on each node for a principal, a config and a minute. A read never waits for it.

use crate::identity::Audit;
use crate::request::RequestContext;
use domain::{Actor, ConfigId, ConfigKey, EnvironmentName, ProjectName, Timestamp};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};

/// One record covers the reads of this period.
const MINUTE_MS: i64 = 60_000;
/// Once a project has this many records in a minute, a record stands for all further keys of an environment.
const RECORDS_PER_PROJECT_MAX: usize = 1000;

type ProjectReveals = BTreeSet<(Actor, EnvironmentName, Option<ConfigKey>)>;

pub(super) struct RevealLog {
    /// `None` on a node without an identity database, which only logs.
    audit: Option<Audit>,
    /// The present minute, and what is recorded for it.
    recorded: Mutex<(i64, BTreeMap<ProjectName, ProjectReveals>)>,
}

impl RevealLog {
    pub(super) fn new(audit: Option<Audit>) -> Self {
        Self { audit, recorded: Mutex::default() }
    }

    pub(super) fn note(&self, ctx: &RequestContext, id: &ConfigId, now: Timestamp) {
        let Some(resource) = self.unrecorded(&ctx.actor, id, now) else { return };
        tracing::info!(actor = %ctx.actor, resource, request_id = %ctx.request_id, "secret revealed");
        if let Some(audit) = &self.audit {
            audit.record_reveal(ctx, &id.project, resource);
        }
    }

    /// The resource of the record to write; `None` if one of this minute covers the read.
    fn unrecorded(&self, actor: &Actor, id: &ConfigId, now: Timestamp) -> Option<String> {
        let mut recorded = self.recorded.lock();
        let minute = now.0 / MINUTE_MS;
        if recorded.0 != minute {
            *recorded = (minute, BTreeMap::new());
        }
        let own = recorded.1.entry(id.project.clone()).or_default();
        let read = (actor.clone(), id.environment.clone(), Some(id.key.clone()));
        if own.len() < RECORDS_PER_PROJECT_MAX || own.contains(&read) {
            return own.insert(read).then(|| id.to_string());
        }
        own.insert((read.0, read.1, None)).then(|| format!("{}/*", id.environment_id()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_is_recorded_once_a_minute_and_a_flood_is_folded() {
        let log = RevealLog::new(None);
        let read = |project: &str, key: &str, ms| {
            let project = ProjectName::parse(project).expect("a name");
            let key = ConfigKey::parse(key).expect("a key");
            let id = ConfigId { project, environment: EnvironmentName::parse("prod").expect("a name"), key };
            log.unrecorded(&Actor::System, &id, Timestamp(ms))
        };
        assert_eq!(read("shop", "db", 0).as_deref(), Some("shop/prod/db"));
        assert_eq!(read("shop", "db", 59_999), None);
        assert!(read("shop", "db", 60_000).is_some());
        let flood: Vec<_> = (0..2000).filter_map(|n| read("shop", &format!("k{n}"), 60_000)).collect();
        assert_eq!((flood.len(), flood[999].as_str()), (1000, "shop/prod/*"));
        assert_eq!(read("other", "db", 60_000).as_deref(), Some("other/prod/db"));
    }
}
