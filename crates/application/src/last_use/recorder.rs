//! Decides which reads count as uses, saves them, and reads them back.

use super::followers::{FollowedKeys, HasNamedKeys, UseFollower, UseFollowers};
use super::notes::{NotedRead, UseNotes};
use super::verdict::{KnownUses, PREFIXES_MAX};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::Freshness;
use crate::ports::identity::{ConfigUseKind, ConfigUseStore, IdentityError, UseDay};
use crate::replica::LocalReplica;
use crate::request::RequestContext;
use domain::{Actor, ConfigId, ConfigKey, EnvironmentId, EnvironmentName, KeyFilter, ProjectName, State};
use parking_lot::{RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

/// Maximum number of uses that are saved in one transaction.
const BATCH: usize = 500;
/// Maximum number of transactions in one call of [`ConfigUses::save`], unless more projects have unsaved uses.
const BATCHES_MAX: usize = 10;
/// After a longer gap, the record begins anew: the database may have come from an old backup. A development server
/// that is off for a weekend keeps its record.
const RECORD_GAP_DAYS: i64 = 3;
/// How long a request waits for the database.
const READ_LIMIT: Duration = Duration::from_secs(2);

/// What a report says about the keys that its process uses.
#[derive(Clone, Debug, Default)]
pub struct ReportedUses {
    /// The keys that it has not named today.
    pub keys: BTreeSet<ConfigKey>,
    /// Whether it may use keys that it does not name, for example because its client is too old.
    pub has_more: bool,
}

/// Records and reads the last uses of configs. On a node without an identity database, it records nothing.
#[derive(Clone)]
pub struct ConfigUses {
    replica: LocalReplica,
    store: Option<Arc<dyn ConfigUseStore>>,
    notes: Arc<RwLock<UseNotes>>,
    followers: UseFollowers,
    /// The last day to which this node has extended the record.
    recorded_day: Arc<AtomicI64>,
}

debug_by_name!(ConfigUses);

/// Whether a program reads for its own use. People, their assistants and the tools that manage configs do not.
pub(crate) fn is_use(ctx: &RequestContext, state: &State) -> bool {
    matches!(ctx.actor, Actor::ApiKey(_)) && !ctx.origin.is_management && !state.is_assistant(&ctx.actor)
}

impl ConfigUses {
    pub(crate) fn new(replica: LocalReplica, store: Option<Arc<dyn ConfigUseStore>>) -> Self {
        Self {
            replica,
            store,
            notes: Arc::default(),
            followers: UseFollowers::default(),
            recorded_day: Arc::default(),
        }
    }

    /// Notes that the caller has fetched or evaluated a config by name. Cheap enough for each request.
    pub(crate) fn note_fetch(&self, ctx: &RequestContext, state: &State, id: &ConfigId) {
        if is_use(ctx, state) {
            self.note_key(state, &id.environment_id(), ConfigUseKind::Used, &id.key);
        }
    }

    /// Notes that the caller has fetched the keys of a filter: its exact keys by name, and its prefixes in bulk.
    pub(crate) fn note_list(
        &self,
        ctx: &RequestContext,
        state: &State,
        environment: &EnvironmentId,
        filter: &KeyFilter,
    ) {
        if is_use(ctx, state) {
            self.note_filter(state, environment, ConfigUseKind::Used, filter);
        }
    }

    /// Notes that the caller has fetched these configs, but not by name.
    pub(crate) fn note_selection<'a>(
        &self,
        ctx: &RequestContext,
        state: &State,
        environment: &EnvironmentId,
        keys: impl Iterator<Item = &'a ConfigKey>,
    ) {
        let is_use = is_use(ctx, state);
        for key in keys.take_while(|_| is_use) {
            self.note_key(state, environment, ConfigUseKind::Followed, key);
        }
    }

    /// Notes a report about the keys of `reads`. A live process counts whoever has started it.
    pub(crate) fn note_report(
        &self,
        state: &State,
        environment: &EnvironmentId,
        reads: &KeyFilter,
        uses: &ReportedUses,
    ) {
        for key in uses.keys.iter().filter(|key| reads.covers(key)) {
            self.note_key(state, environment, ConfigUseKind::Used, key);
        }
        if uses.has_more {
            self.note_filter(state, environment, ConfigUseKind::Followed, reads);
        }
    }

    /// Counts a watch as a list on each day on which it is open. If the watcher is an instance, its reports name its
    /// keys instead, unless `has_named_keys` never becomes true.
    pub(crate) fn follow(
        &self,
        ctx: &RequestContext,
        state: &State,
        environment: &EnvironmentId,
        filter: &KeyFilter,
        has_named_keys: Option<HasNamedKeys>,
    ) -> Option<FollowedKeys> {
        if self.store.is_none() || (has_named_keys.is_none() && !is_use(ctx, state)) {
            return None;
        }

        // A watch may end before the next save.
        let opened_at = self.replica.now();
        let noted = has_named_keys.is_none().then(|| {
            self.note_filter(state, environment, ConfigUseKind::Used, filter);
            UseDay::of(opened_at)
        });
        let (environment, filter) = (environment.clone(), Arc::new(filter.clone()));
        Some(self.followers.add(UseFollower {
            environment,
            filter,
            opened_at,
            is_open: true,
            has_named_keys,
            noted,
        }))
    }

    /// Saves noted uses, and returns their number. Uses that cannot be saved stay in memory. Must be called about
    /// every second.
    pub async fn save(&self) -> Result<usize, Error> {
        let Some(store) = &self.store else { return Ok(0) };
        let state = self.replica.view(Freshness::STALE).await?.state;
        let now = self.replica.now();
        for (environment, kind, filter) in self.followers.take_due(now) {
            self.note_filter(&state, &environment, kind, &filter);
        }

        // The projects take turns, so that one with many keys delays no other.
        let mut saved = 0;
        let mut batches = 0;
        let mut projects = self.notes().unsaved_projects();
        while !projects.is_empty() && batches < BATCHES_MAX {
            for project in &projects {
                let batch = self.notes().unsaved(project, BATCH);
                store.save(&batch).await?;
                let mut notes = self.notes_mut();
                for note in &batch {
                    notes.mark_saved(note);
                }
                saved += batch.len();
                batches += 1;
            }
            projects = self.notes().unsaved_projects();
        }

        let today = UseDay::of(now);
        if self.recorded_day.load(Ordering::Relaxed) != today.0 {
            store.extend_record(today, UseDay(today.0 - RECORD_GAP_DAYS)).await?;
            self.recorded_day.store(today.0, Ordering::Relaxed);
            self.notes_mut().forget_saved();
        }
        Ok(saved)
    }

    /// Whether this node has an identity database.
    pub(crate) fn is_recording(&self) -> bool {
        self.store.is_some()
    }

    /// What is known about the project's keys from `first` to `last`; `None` without a timely answer of the database.
    /// Does not check the permission to read them.
    pub(crate) async fn known(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        first: &ConfigKey,
        last: &ConfigKey,
    ) -> Option<KnownUses> {
        let store = self.store.as_ref()?;

        // What is unsaved now is either in this list or, by the time of the read, in the database.
        let unsaved = self.notes().unsaved_between(project, first.as_str(), last.as_str());
        let read = async {
            let today = UseDay::of(self.replica.now());
            let stored = store.recorded_days().await?.filter(|days| today.0 - days.last.0 <= RECORD_GAP_DAYS);
            // Otherwise the next save begins the record.
            let began = stored.map_or(today, |days| days.first);

            let prefixes = store.prefixes(project, PREFIXES_MAX).await?;
            let mut known = KnownUses::new(today, began, prefixes);
            known.extend(store.keys(project, first, last).await?.into_iter().chain(unsaved));
            Ok::<_, IdentityError>(known)
        };
        let known = ctx.within(READ_LIMIT, read).await?;
        known.inspect_err(|error| tracing::debug!(%error, "last uses of configs cannot be read")).ok()
    }

    /// Whether a program has read one of these keys today or yesterday. If the database does not answer, one may have. Without a
    /// database, that is assumed where a monitor watches.
    pub(crate) async fn were_read_lately(
        &self,
        ctx: &RequestContext,
        state: &State,
        project: &ProjectName,
        keys: &BTreeMap<EnvironmentName, BTreeSet<ConfigKey>>,
    ) -> bool {
        let all = || keys.values().flatten();
        let Some((first, last)) = all().min().zip(all().max()) else { return false };
        let environment =
            |name: &EnvironmentName| EnvironmentId { project: project.clone(), name: name.clone() };
        if !self.is_recording() {
            return keys.keys().any(|name| state.is_monitored(&environment(name), self.replica.now()));
        }
        let Some(known) = self.known(ctx, project, first, last).await else { return true };

        keys.iter().any(|(name, keys)| {
            keys.iter().any(|key| known.was_read_lately(state, &environment(name).config(key)))
        })
    }

    fn note_filter(
        &self,
        state: &State,
        environment: &EnvironmentId,
        of_keys: ConfigUseKind,
        filter: &KeyFilter,
    ) {
        for key in filter.keys() {
            self.note_key(state, environment, of_keys, key);
        }
        let everything = filter.is_everything().then_some("");
        for prefix in filter.prefixes().iter().map(String::as_str).chain(everything) {
            self.note(environment, ConfigUseKind::Prefix, prefix, || true);
        }
    }

    fn note_key(&self, state: &State, environment: &EnvironmentId, kind: ConfigUseKind, key: &ConfigKey) {
        self.note(environment, kind, key.as_str(), || !state.stack(&environment.config(key)).exists());
    }

    fn note(
        &self,
        environment: &EnvironmentId,
        kind: ConfigUseKind,
        name: &str,
        is_free_name: impl Fn() -> bool,
    ) {
        let read = NotedRead { environment, kind, name, day: UseDay::of(self.replica.now()) };
        if self.store.is_some() && !self.notes().has(read) {
            let is_free_name = is_free_name();
            self.notes_mut().insert(read, is_free_name);
        }
    }

    fn notes(&self) -> RwLockReadGuard<'_, UseNotes> {
        self.notes.read()
    }

    fn notes_mut(&self) -> RwLockWriteGuard<'_, UseNotes> {
        self.notes.write()
    }
}
