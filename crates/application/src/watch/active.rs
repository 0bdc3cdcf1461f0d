//! How an open watch reads its next part: a snapshot page by page, then the changes after its position.

use super::stable::{RESET_COST, reset_request, stable_changes, stable_page};
use super::{ActiveWatch, Stage, WatchPart, require_watchable};
use crate::candidates::{PageSelection, StagedConfigs};
use crate::error::Error;
use crate::ports::{ChangePosition, ChangeQuery, Changes, Freshness, View};
use crate::request::yield_now;
use crate::secrets::HistoryCover;
use domain::Revision;
use std::sync::Arc;

impl ActiveWatch {
    /// The revision at which the watch was opened. For a stale read, also returns the time since this node last heard
    /// from a leader, in milliseconds.
    pub fn opened_at(&self) -> (Revision, Option<u64>) {
        self.opened_at
    }

    /// The revision that created the environment. A recreated environment has a different revision.
    pub fn environment_revision(&self) -> Revision {
        self.created_at
    }

    /// The change requests whose candidates are in the last snapshot.
    pub fn candidates(&self) -> Vec<u64> {
        self.staged.as_ref().map_or_default(StagedConfigs::numbers)
    }

    /// The candidates of the watcher in this view.
    async fn staged_in(&mut self, view: &View) -> Result<StagedConfigs, Error> {
        if self.silent.is_some() {
            return Ok(StagedConfigs::default());
        }
        let filter = &self.filter;
        Box::pin(self.candidates.staged(&self.ctx, view, &self.environment, |key| filter.covers(key))).await
    }

    /// As [`Self::staged_in`], but fails if a snapshot would meet a secret that the watcher cannot get.
    pub(super) async fn servable_in(&mut self, view: &View) -> Result<StagedConfigs, Error> {
        let staged = self.staged_in(view).await?;
        Box::pin(self.secrets.require_servable(
            &self.ctx,
            &self.replica,
            view,
            &self.environment,
            &self.filter,
            &staged,
        ))
        .await?;
        Ok(staged)
    }

    /// Whether a rollout has taken a step after the position, so that the watcher may have other candidates now.
    async fn has_other_candidates(&mut self, view: &View, after: ChangePosition) -> Result<bool, Error> {
        // The candidate of a switch back also changes with each write to its keys.
        let is_switching = view.state.switching_guards(&self.environment).next().is_some();
        if self.silent.is_some()
            || (view.state.rollout_mark(&self.environment) <= after.revision && !is_switching)
        {
            return Ok(false);
        }
        let Some(sent) = self.staged.clone() else { return Ok(true) };
        Ok(!sent.is_same_as(&self.staged_in(view).await?))
    }

    /// Waits for the next part.
    ///
    /// - Returns `None` if the node is stopping.
    /// - Fails if the caller may no longer watch, or the environment was deleted.
    /// - Cancel-safe: dropping the future loses no part.
    pub async fn next(&mut self) -> Result<Option<WatchPart>, Error> {
        loop {
            if let Some(part) = self.ready().await? {
                return Ok(Some(part));
            }

            // The signal remembers a change that came after the view of `ready`, so this wait cannot sleep through it.
            if !self.signal.changed().await {
                return Ok(None);
            }
        }
    }

    /// The part to send after an idle period: the next part if there is one, otherwise a bookmark.
    pub async fn idle(&mut self) -> Result<WatchPart, Error> {
        let part = self.ready().await?;
        Ok(part.unwrap_or(WatchPart::Bookmark(match &self.stage {
            Stage::Following(position) => position.revision,
            Stage::Resetting(at, _) | Stage::ResetDone(at) => *at,
            Stage::ResetDue => Revision(0),
        })))
    }

    /// The revision after which a new watch can resume without a gap. `None` during a reset, or while changes that were
    /// already read, or the rest of a revision, are still to be sent. In that case the watcher resumes after the last
    /// revision that it received.
    pub fn resume_point(&self) -> Option<Revision> {
        match &self.stage {
            Stage::Following(position) if position.is_end() && self.pending.is_empty() => {
                Some(position.revision)
            }
            _ => None,
        }
    }

    /// The next part, if there is one. Checks the permission of the caller each time.
    async fn ready(&mut self) -> Result<Option<WatchPart>, Error> {
        loop {
            // A stale view only delays changes: it has every change up to its revision, and the position never passes a
            // revision that was not read.
            let view = self.replica.view(Freshness::STALE).await?;
            require_watchable(&self.ctx, &view, &self.environment, &self.filter, self.replica.now())?;
            if let Some(change) = self.pending.pop_front() {
                return Ok(Some(WatchPart::Changed(change)));
            }

            // An arm changes the stage only after the reads that it waits for, so a dropped future skips nothing.
            match &self.stage {
                Stage::ResetDue => {
                    // This revision is never lower than the revision that was reported when the watch was opened.
                    let at = view.state.revision();
                    self.staged = Some(self.servable_in(&view).await?);
                    self.stage = Stage::Resetting(at, None);
                    return Ok(Some(WatchPart::ResetBegins(at)));
                }
                Stage::Resetting(at, after) => {
                    // Every page is read at `at`, although the view is newer, so that the pages form one state.
                    let request = reset_request(*at, after.clone());
                    let environment = &self.environment;
                    let merger = self.replica.merger(&self.ctx);
                    let mut page = stable_page(&view, environment, &self.filter, &request, merger).await?;

                    if let Some(staged) = &self.staged {
                        let bytes_max = RESET_COST.content_bytes_max;
                        let selection =
                            PageSelection { environment, filter: &self.filter, asked: &request, bytes_max };
                        Box::pin(staged.overlay(&self.ctx, &view, selection, &mut page)).await?;
                    }
                    for item in &mut page.items {
                        self.secrets.serve(&self.ctx, &view, &mut item.config).await?;
                    }

                    self.stage = match page.next {
                        Some(key) => Stage::Resetting(*at, Some(key)),
                        None => Stage::ResetDone(*at),
                    };
                    let items = page.items.into_iter().map(|item| item.config).collect();
                    return Ok(Some(WatchPart::ResetItems(items)));
                }
                Stage::ResetDone(at) => {
                    // The changes that came while the snapshot was sent are after `at`, so they follow now.
                    let at = *at;
                    self.stage = Stage::Following(ChangePosition::end_of(at));
                    return Ok(Some(WatchPart::ResetEnds(at)));
                }
                Stage::Following(after) => {
                    let after = *after;
                    let through = view.state.revision();
                    if after >= ChangePosition::end_of(through) {
                        return Ok(None);
                    }

                    // Candidates are not among the stored changes. Only a snapshot can bring or withdraw them.
                    if self.has_other_candidates(&view, after).await? {
                        self.stage = Stage::ResetDue;
                        continue;
                    }

                    // Skip the read if the signal reports no newer change. This is safe: the signal is checked after
                    // the view was taken, so the signal covers all changes in the view.
                    if after.is_end() && self.signal.newest() <= after.revision {
                        self.stage = Stage::Following(ChangePosition::end_of(through));
                        return Ok(None);
                    }

                    self.read(&view, after, through).await?;
                    let has_caught_up =
                        matches!(self.stage, Stage::Following(at) if at >= ChangePosition::end_of(through));
                    if !has_caught_up {
                        yield_now().await;
                    }
                }
            }
        }
    }

    /// Reads the next changes into `pending`, which must be empty. If they cannot be had, a snapshot is due instead.
    async fn read(&mut self, view: &View, after: ChangePosition, through: Revision) -> Result<(), Error> {
        let wanted = ChangeQuery { environment: &self.environment, filter: &self.filter, after, through };
        match stable_changes(view, &wanted, self.replica.merger(&self.ctx)).await? {
            Changes::Retained { mut changes, up_to } => {
                let cover = HistoryCover { replica: &self.replica, ctx: &self.ctx, view };
                for change in &mut changes {
                    cover.shared(&mut change.config).await?;
                    if !change.config.content.as_ref().is_some_and(domain::Content::has_secrets) {
                        continue;
                    }
                    let config = Arc::make_mut(&mut change.config);
                    if Box::pin(self.secrets.serve(&self.ctx, view, config)).await.is_err() {
                        // The reset ends the watch, unless the secret is only in the past.
                        self.stage = Stage::ResetDue;
                        return Ok(());
                    }
                }

                // No wait separates these two, so the position never passes a change that is not pending.
                self.pending = changes.into();
                self.stage = Stage::Following(up_to);
            }
            Changes::Gone => self.stage = Stage::ResetDue,
        }
        Ok(())
    }
}
