//! The state stream: takes a reader from the state that it has to the newest one, with the candidates beside the stable
//! configs. It skips states that a slow reader has missed, and a secret that cannot be served fails only its key.

use super::report_wait::StableNews;
use super::shared_pages::SharedPageQuery;
use super::stable::{RESET_COST, RESET_ITEMS_MAX, stable_changes};
use super::state_mark::{StateMark, candidates_digest, scope_digest};
use super::{OpenWatch, Watches};
use crate::candidates::StagedConfigs;
use crate::documents::history;
use crate::error::{Error, SecretError};
use crate::fleet::WatcherMark;
use crate::last_use::FollowedKeys;
use crate::ports::{ChangePosition, ChangeQuery, ChangeSignal, Changes, Consistency, Freshness, View};
use crate::request::{RequestContext, yield_now};
use crate::secrets::{HistoryCover, reduce_killed_flag};
use domain::{CohortTag, ConfigKey, ConfigRevision, Content, EnvironmentId, KeyFilter, Permission, Revision};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// What a reader gets for one key.
#[derive(Debug)]
pub enum StateEntry {
    /// A document, or a deletion.
    Version(Arc<ConfigRevision>),
    /// The candidate deletes the config.
    Absent,
    Unreadable(Error),
}

pub type StateEntries = BTreeMap<ConfigKey, StateEntry>;

/// A state, or a part of a large one.
#[derive(Debug, Default)]
pub struct StatePart {
    pub revision: Revision,
    /// Whether it replaces everything that was sent before.
    pub is_full: bool,
    pub has_more: bool,
    pub stable: StateEntries,
    /// By change request.
    pub candidates: BTreeMap<u64, StateEntries>,
    /// How long the report that the state was applied may wait; 0 if it may not, and before the last part.
    pub report_within_ms: u64,
    /// Whether it completes the newest state, so that there is nothing to read before [`StateWatch::changed`].
    pub is_newest: bool,
    items: usize,
    bytes: usize,
}

/// An open state stream.
#[derive(Debug)]
pub struct StateWatch {
    watches: Watches,
    ctx: RequestContext,
    environment: EnvironmentId,
    filter: Arc<KeyFilter>,
    signal: Box<dyn ChangeSignal>,
    /// The revision that created the environment.
    created_at: Revision,
    /// The revision of the first view, and its staleness.
    opened_at: (Revision, Option<u64>),
    /// The last complete state that the reader has.
    mark: StateMark,
    is_full_due: bool,
    /// The permission for secrets, while the reader lacks it. An API key can gain it.
    lacking: Option<Permission>,
    transfer: Option<StateTransfer>,
    /// The reader's name in cohorts, once a rollout has needed it.
    tag: Option<CohortTag>,
    is_urgent: bool,
    /// Whether the stream was urgent at its last complete state; `None` before the first.
    was_urgent: Option<bool>,
    is_leaderless: bool,
    _silent: Option<WatcherMark>,
    _followed: Option<FollowedKeys>,
}

/// A state that is being sent.
#[derive(Debug)]
struct StateTransfer {
    revision: Revision,
    staged: StagedConfigs,
    cursor: TransferCursor,
    /// Stable configs that were read and not yet sent.
    pending: VecDeque<Arc<ConfigRevision>>,
    /// Whether it is known to differ from the reader's state.
    differs: bool,
    news: Option<StableNews>,
}

/// What is read next.
#[derive(Debug)]
enum TransferCursor {
    /// All stable configs after this key.
    Configs(Option<ConfigKey>),
    Changes(ChangePosition),
    /// The candidate with this index, from the key with this index.
    Candidate {
        index: usize,
        skipped: usize,
    },
}

const FIRST_CANDIDATE: TransferCursor = TransferCursor::Candidate { index: 0, skipped: 0 };

impl Watches {
    /// Opens a state stream for a reader that has the state `known`, or else the stable configs at `request.after`.
    /// Fails with [`Error::Behind`] if this node does not reach that state in time.
    pub async fn open_state(
        &self,
        ctx: &RequestContext,
        mut request: OpenWatch,
        known: Option<StateMark>,
    ) -> Result<StateWatch, Error> {
        let now = self.replica.now();
        if let Some(known) = known {
            let local = self.replica.view(Freshness::STALE).await?;
            // A revision of another cluster cannot be compared, but no state is newer than a linearizable one.
            let local_scope = scope_digest(ctx, &local, &request.environment, &request.filter, now);
            request.after = (known.scope == local_scope).then_some(known.revision);
            request.consistency = Consistency::Linearizable;
        }

        // The permission for secrets is checked for each key.
        let view = self.first_view(&RequestContext { reveal: None, ..ctx.clone() }, &request).await?;
        let scope = scope_digest(ctx, &view, &request.environment, &request.filter, now);
        let lacks_permission = ctx
            .require_keys(&request.filter, &view, Permission::SecretRead, &request.environment, now)
            .is_err();

        // Changes suffice only if the reader's state is of this environment and this scope. The scope is compared
        // again, because the first comparison used a view that may be older.
        let OpenWatch { environment, filter, after, .. } = request;
        let after = after.filter(|after| {
            history::belongs(&view, &environment, after.next())
                && known.is_none_or(|known| known.scope == scope)
        });

        let present =
            view.state.environment(&environment).ok_or_else(|| Error::no_environment(&environment))?;
        let takes_part = self.candidates.takes_part(ctx, &view, &environment);
        let mut watch = StateWatch {
            watches: self.clone(),
            ctx: ctx.clone(),
            signal: self.replica.state.follow_keys(&environment, &filter),
            created_at: present.revision,
            opened_at: (view.state.revision(), view.stale_for_ms),
            mark: StateMark {
                revision: after.unwrap_or_default(),
                scope,
                // Unknown candidates differ from any.
                candidates: known.map_or(u64::MAX, |known| known.candidates),
                lacks_root_key: known.is_some_and(|known| known.lacks_root_key),
            },
            is_full_due: after.is_none(),
            lacking: lacks_permission.then_some(Permission::SecretRead),
            transfer: None,
            tag: None,
            is_urgent: false,
            was_urgent: None,
            is_leaderless: false,
            _silent: (!takes_part).then(|| self.fleet.watching(&environment)),
            _followed: self.followed(ctx, &view, &environment, &filter, takes_part),
            environment,
            filter: Arc::new(filter),
        };
        watch.transfer = Some(watch.begin(&view).await?);
        Ok(watch)
    }
}

impl StateWatch {
    /// See [`super::ActiveWatch::opened_at`].
    pub fn opened_at(&self) -> (Revision, Option<u64>) {
        self.opened_at
    }

    /// The revision that created the environment.
    pub fn environment_revision(&self) -> Revision {
        self.created_at
    }

    /// The name of the last complete state.
    pub fn mark(&self) -> StateMark {
        self.mark
    }

    /// Whether an abort or an undo may come: the reader has a candidate, or a guard watches its environment.
    pub fn is_urgent(&self) -> bool {
        self.is_urgent
    }

    /// Whether the node had lost its leader at the last [`Self::read`].
    pub fn is_leaderless(&self) -> bool {
        self.is_leaderless
    }

    /// Drops a full state of which nothing was read yet, so that the next read begins with the newest one.
    pub fn skip_to_newest(&mut self) {
        let unread =
            self.transfer.take_if(|transfer| matches!(transfer.cursor, TransferCursor::Configs(None)));
        self.is_full_due |= unread.is_some();
    }

    /// Waits until there may be something to read. Returns `false` if the node is stopping. Cancel-safe.
    pub async fn changed(&mut self) -> bool {
        self.signal.changed().await
    }

    /// The next part; `None` if the reader has the newest state. Fails if the caller may no longer watch, or the
    /// environment was deleted. Not cancel-safe.
    pub async fn read(&mut self) -> Result<Option<StatePart>, Error> {
        let replica = &self.watches.replica;
        let view = replica.view(Freshness::STALE).await?;
        self.ctx.require_keys(
            &self.filter,
            &view,
            Permission::DocumentRead,
            &self.environment,
            replica.now(),
        )?;
        if !history::belongs(&view, &self.environment, self.created_at) {
            return Err(Error::no_environment(&self.environment));
        }
        self.is_leaderless = view.stale_for_ms.is_none() || view.is_cut_off();

        loop {
            let mut transfer = match self.transfer.take() {
                Some(transfer) => transfer,
                None => self.begin(&view).await?,
            };
            let mut part = match transfer.cursor {
                TransferCursor::Candidate { .. } if !transfer.differs => StatePart::default(),
                _ => Box::pin(self.fill(&view, &mut transfer)).await?,
            };
            // The changes were not retained. Drop this transfer, and begin a full one.
            if self.is_full_due {
                continue;
            }
            if part.has_more {
                self.transfer = Some(transfer);
                return Ok(Some(part));
            }

            // The mark moves only with the last part, so a reader that is cut off earlier resumes before this state.
            self.mark.revision = transfer.revision;
            self.mark.candidates = candidates_digest(&transfer.staged);
            // The end of a candidate and the undo of a guard come in the first state that is no longer urgent.
            let may_wait = self.was_urgent.replace(self.is_urgent) == Some(false) && !self.is_urgent;
            if may_wait && let Some(news) = transfer.news {
                let Watches { report_waits, fleet, .. } = &self.watches;
                part.report_within_ms = report_waits.wait_ms(fleet, &view, &self.environment, news)?;
            }

            // A transfer may have begun in an older view. If it brought nothing, go on to the state of this view.
            part.is_newest = transfer.revision >= view.state.revision();
            if transfer.differs || part.is_newest {
                return Ok(transfer.differs.then_some(part));
            }
        }
    }

    /// Begins the way from the reader's state to that of the view.
    async fn begin(&mut self, view: &View) -> Result<StateTransfer, Error> {
        let Self { watches, ctx, environment, filter, tag, .. } = self;
        let staged = if view.state.has_candidates(environment) {
            Box::pin(watches.candidates.staged_again(ctx, view, environment, |key| filter.covers(key), tag))
                .await?
        } else {
            StagedConfigs::default()
        };
        let has_key_again =
            self.mark.lacks_root_key && Box::pin(watches.secrets.has_key(view, &environment.project)).await;
        self.is_urgent = !staged.all().is_empty()
            || view
                .state
                .guards_of(&environment.project)
                .any(|guard| guard.is_watched() && guard.environments.contains(&environment.name));

        // Documents that were unreadable have not changed, so only a full state brings them once they are readable.
        let now = watches.replica.now();
        let is_granted = |permission: &mut Permission| {
            ctx.require_keys(filter, view, *permission, environment, now).is_ok()
        };
        if self.lacking.take_if(is_granted).is_some() {
            self.mark.scope = scope_digest(ctx, view, environment, filter, now);
            self.is_full_due = true;
        }
        let is_full = std::mem::take(&mut self.is_full_due) || has_key_again;

        let cursor = if is_full {
            self.mark.lacks_root_key = false;
            TransferCursor::Configs(None)
        } else if self.signal.newest().min(view.state.revision()) <= self.mark.revision {
            // The signal is read after the view was taken, so it covers all changes in the view.
            FIRST_CANDIDATE
        } else {
            TransferCursor::Changes(ChangePosition::end_of(self.mark.revision))
        };

        let differs = is_full || candidates_digest(&staged) != self.mark.candidates;
        Ok(StateTransfer {
            revision: view.state.revision(),
            staged,
            cursor,
            pending: VecDeque::new(),
            differs,
            news: is_full.then_some(StableNews::All),
        })
    }

    /// Reads until a part is large enough or the state is complete. Sets `is_full_due` if changes are not retained.
    async fn fill(&mut self, view: &View, transfer: &mut StateTransfer) -> Result<StatePart, Error> {
        let mut part = StatePart { revision: transfer.revision, ..StatePart::default() };
        while !part.is_large() {
            // The cursor is already past the pending configs, so they go first. A later change to a key replaces an
            // earlier one in the part.
            if let Some(config) = transfer.pending.pop_front() {
                transfer.differs = true;
                let key = config.id.key.clone();
                let entry = part.counted(self.served(view, config).await?);
                part.stable.insert(key, entry);
                continue;
            }

            let Self { ref watches, ref ctx, ref environment, ref filter, .. } = *self;
            let merger = watches.replica.merger(ctx);
            transfer.cursor = match transfer.cursor {
                TransferCursor::Configs(ref after) => {
                    part.is_full |= after.is_none();
                    let wanted = SharedPageQuery {
                        environment,
                        filter,
                        after: after.as_ref(),
                        at: transfer.revision,
                        last_change: self.signal.newest(),
                    };
                    let page = watches.pages.page(view, wanted, merger).await?;
                    transfer.pending.extend(page.configs.iter().cloned());
                    page.next.clone().map_or(FIRST_CANDIDATE, |key| TransferCursor::Configs(Some(key)))
                }
                TransferCursor::Changes(after) => {
                    let wanted = ChangeQuery { environment, filter, after, through: transfer.revision };
                    let Changes::Retained { changes, up_to } = stable_changes(view, &wanted, merger).await?
                    else {
                        self.is_full_due = true;
                        return Ok(part);
                    };

                    if let Some(newest) = changes.last() {
                        transfer.news = Some(StableNews::Change(newest.position.revision));
                    }
                    for mut change in changes {
                        HistoryCover { replica: &watches.replica, ctx, view }
                            .shared(&mut change.config)
                            .await?;
                        transfer.pending.push_back(change.config);
                    }
                    let is_done = up_to >= ChangePosition::end_of(transfer.revision);
                    if is_done { FIRST_CANDIDATE } else { TransferCursor::Changes(up_to) }
                }
                TransferCursor::Candidate { index, skipped } => {
                    let Some(candidate) = transfer.staged.all().get(index).filter(|_| transfer.differs)
                    else {
                        return Ok(part);
                    };

                    let mut keys =
                        candidate.keys.get(&environment.name).into_iter().flatten().enumerate().skip(skipped);
                    if let Some((at, key)) = keys.find(|(_, key)| filter.covers(key)) {
                        let resolved =
                            Box::pin(candidate.config(ctx, view, &environment.config(key))).await?;
                        let entry = part.counted(match resolved {
                            Some(resolved) => self.served(view, Arc::new(resolved.config)).await?,
                            None => StateEntry::Absent,
                        });
                        part.candidates.entry(candidate.number).or_default().insert(key.clone(), entry);
                        TransferCursor::Candidate { index, skipped: at + 1 }
                    } else {
                        TransferCursor::Candidate { index: index + 1, skipped: 0 }
                    }
                }
            };

            if !matches!(transfer.cursor, TransferCursor::Candidate { .. }) {
                yield_now().await;
            }
        }

        part.has_more = true;
        Ok(part)
    }

    /// The config in the form that the reader asks for, or why it cannot have that.
    async fn served(&mut self, view: &View, mut config: Arc<ConfigRevision>) -> Result<StateEntry, Error> {
        if !config.content.as_ref().is_some_and(Content::has_secrets) {
            return Ok(StateEntry::Version(config));
        }

        Box::pin(reduce_killed_flag(&self.ctx, Arc::make_mut(&mut config))).await?;
        match Box::pin(self.watches.secrets.serve(&self.ctx, view, Arc::make_mut(&mut config))).await {
            Ok(()) => Ok(StateEntry::Version(config)),
            Err(error @ (Error::Forbidden(_) | Error::Secret(_))) => {
                self.mark.lacks_root_key |= matches!(error, Error::Secret(SecretError::KeyUnavailable(_)));
                Ok(StateEntry::Unreadable(error))
            }
            Err(error) => Err(error),
        }
    }
}

impl StatePart {
    fn is_large(&self) -> bool {
        self.items >= RESET_ITEMS_MAX || self.bytes >= RESET_COST.content_bytes_max
    }

    fn counted(&mut self, entry: StateEntry) -> StateEntry {
        self.items += 1;
        if let StateEntry::Version(config) = &entry {
            self.bytes += config.content.as_ref().map_or(0, |content| content.as_str().len());
        }
        entry
    }
}
