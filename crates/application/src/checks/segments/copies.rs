//! Finds the flags whose copies a change leaves outdated, and refuses what no new copy can repair.

use super::reader::{copies_in, document, flags_in, layer, used_segments};
use super::{SegmentCheck, writes};
use crate::error::{Error, SegmentRefusal};
use crate::request::{ChangeRoute, yield_now};
use domain::limits::{COMMAND_CONTENT_BYTES_MAX, DOCUMENT_BYTES_MAX};
use domain::{
    ChangeDirection, Command, ConfigId, ConfigKey, ConfigWrite, Content, FLAG_SCHEMA, Permission,
    ReviewRefusal, SEGMENT_SCHEMA, Version,
};
use flag_rules::{current_copy, segment_condition, segment_copies_bytes, with_segment_copies};
use std::collections::{BTreeMap, BTreeSet};

/// Number of earlier versions of a flag in which a rollback looks for the copy of a segment.
const OLDER_VERSIONS_MAX: usize = 16;

/// The conditions of segments, by name.
type SegmentConditions = BTreeMap<String, String>;

impl SegmentCheck<'_> {
    /// The configs that the command names, also as the environments above see them.
    fn reached(&self) -> BTreeSet<ConfigId> {
        let mut reached = BTreeSet::new();
        for id in self.command.layers() {
            reached.extend(
                self.after
                    .state
                    .subtree(&id.environment_id())
                    .iter()
                    .map(|environment| environment.config(&id.key)),
            );
        }
        reached
    }

    /// The reached configs that are segments before or after the command.
    pub(super) fn changed_segments(&self) -> BTreeSet<ConfigId> {
        let mut segments = self.reached();
        segments.retain(|id| {
            self.before.state.has_built_in(id, SEGMENT_SCHEMA)
                || self.after.state.has_built_in(id, SEGMENT_SCHEMA)
        });
        segments
    }

    /// The layers of flags that need other copies, each with its new document.
    pub(super) async fn outdated_flags(
        &self,
        segments: &BTreeSet<ConfigId>,
    ) -> Result<BTreeMap<ConfigId, Content>, Error> {
        self.require_no_secrets(segments).await?;
        self.require_no_rollout(segments).await?;

        let state = &self.after.state;
        let mut reached = self.reached();
        reached.retain(|id| state.has_built_in(id, FLAG_SCHEMA));
        if let Command::DefineEnvironment(new) = self.command {
            reached.extend(flags_in(state, &state.subtree(&new.id)));
        }
        let environments: BTreeSet<_> = segments.iter().map(ConfigId::environment_id).collect();
        let mut flags = flags_in(state, &Vec::from_iter(environments));
        flags.extend(reached.iter().cloned());
        let changed: BTreeSet<String> = segments.iter().map(|id| id.key.to_string()).collect();

        let mut outdated = BTreeMap::new();
        let mut bytes = 0;
        for flag in &flags {
            yield_now().await;
            let names =
                used_segments(self.ctx, &document(self.ctx, self.after, flag, FLAG_SCHEMA).await?).await?;
            if names.is_empty() || (!reached.contains(flag) && names.is_disjoint(&changed)) {
                continue;
            }
            if let Some(content) = self.refreshed(flag, &names).await? {
                bytes += content.as_str().len();
                outdated.insert(flag.clone(), content);
            }
            if bytes > COMMAND_CONTENT_BYTES_MAX {
                return Err(SegmentRefusal::Unusable(format!(
                    "with their segments, the flags of this change have more than {COMMAND_CONTENT_BYTES_MAX} bytes"
                ))
                .into());
            }
        }
        Ok(outdated)
    }

    /// The environment's own layer of a flag with current copies; `None` if it needs no change.
    async fn refreshed(&self, flag: &ConfigId, names: &BTreeSet<String>) -> Result<Option<Content>, Error> {
        let own = layer(self.after, flag)?;
        let given = copies_in(self.ctx, &own).await?;
        let earlier = copies_in(self.ctx, &document(self.ctx, self.before, flag, FLAG_SCHEMA).await?).await?;

        let older = self.older_copies(flag).await?;

        let mut conditions = SegmentConditions::new();
        let mut bytes = 0;
        for name in names {
            let key = ConfigKey::parse(name).map_err(|_| {
                SegmentRefusal::Unusable(format!(
                    "{} uses a segment whose name is no key",
                    self.flag_name(flag)
                ))
            })?;
            let segment = ConfigId { key, ..flag.clone() };
            if !given.contains_key(name) {
                self.require_inherited(flag, &segment)?;
                continue;
            }

            // A kill needs no right to a segment that the flag already shows.
            let is_shown = earlier.contains_key(name) && self.may(Permission::DocumentRead, flag);
            let is_asked = !earlier.contains_key(name) || self.command.layers().contains(&flag);
            if is_asked && !is_shown && !self.is_granted() && !self.may(Permission::DocumentRead, &segment) {
                let message =
                    format!("a flag gets a copy of segment {name}, which needs the right to read it");
                return Err(SegmentRefusal::Forbidden(message).into());
            }

            let present = [&given, &earlier]
                .into_iter()
                .chain(&older)
                .filter_map(|copies| copies.get(name))
                .cloned()
                .collect();
            let condition =
                self.copy_of(&segment, present).await?.ok_or_else(|| self.missing(flag, &segment))?;
            bytes += condition.len();
            if bytes > DOCUMENT_BYTES_MAX {
                return Err(self.too_large(flag));
            }
            conditions.insert(name.clone(), condition);
        }

        let text = own.shared();
        let effort = text.len() + bytes;
        let fill = move || {
            let fits = segment_copies_bytes(&text, &conditions) <= DOCUMENT_BYTES_MAX;
            Content::from_compact(&fits.then(|| with_segment_copies(&text, &conditions))?).ok()
        };
        let filled = self.ctx.work(effort, fill).await?.ok_or_else(|| self.too_large(flag))?;
        Ok((filled.as_str() != own.as_str()).then(|| filled.with_secrets(own.secrets().to_vec())))
    }

    /// On the way back: the copies in the recent versions of a flag, the newest first. One from an older release selects
    /// other users than a new copy of the same segment, so a rollback of the segment must find it again.
    async fn older_copies(&self, flag: &ConfigId) -> Result<Vec<SegmentConditions>, Error> {
        let mut older = Vec::new();
        let is_back = self.ctx.direction == ChangeDirection::Back;
        let Some(current) = self.before.state.config(flag).filter(|_| is_back) else { return Ok(older) };
        for version in (1..current.version.0).rev().take(OLDER_VERSIONS_MAX) {
            let stored = self.before.archive.config_revision(flag, Version(version))?;
            let Some(content) = stored.and_then(|stored| stored.content) else { break };
            older.push(copies_in(self.ctx, &content).await?);
        }
        Ok(older)
    }

    /// The copy for a flag. `present` has the one that the change gives the flag, and those that it has had.
    async fn copy_of(&self, segment: &ConfigId, present: Vec<String>) -> Result<Option<String>, Error> {
        let content = document(self.ctx, self.after, segment, SEGMENT_SCHEMA).await?;
        if content.has_secrets() || content.as_str().is_empty() {
            return Ok(None);
        }

        // A member of the previous release would turn any other copy back into the condition as it is written.
        let is_upgraded = self.before.state.has_edits();
        let key = segment.key.clone();
        let bytes = content.as_str().len();
        let copy = move || {
            if is_upgraded {
                current_copy(key.as_str(), content.as_str(), &present)
            } else {
                segment_condition(content.as_str())
            }
        };
        self.ctx.work(bytes, copy).await
    }

    /// A flag that inherits its copy must inherit the segment too, and the base must keep that copy current.
    fn require_inherited(&self, flag: &ConfigId, segment: &ConfigId) -> Result<(), Error> {
        let state = &self.after.state;
        let chain = state.chain(&flag.environment_id());
        let is_flag_below =
            chain.get(1).is_some_and(|base| state.has_built_in(&base.config(&flag.key), FLAG_SCHEMA));
        let name = self.flag_name(flag);
        let key = &segment.key;
        if !is_flag_below {
            let message = format!("{name} inherits its use of segment {key} from a config that is no flag");
            return Err(SegmentRefusal::Unusable(message).into());
        }
        if state.config(segment).is_some() {
            return Err(SegmentRefusal::InUse(format!(
                "{name} inherits a rule that uses segment {key}, so its environment cannot override the segment; \
                 give the flag its own rule there first, or inherit the segment"
            ))
            .into());
        }
        Ok(())
    }

    fn missing(&self, flag: &ConfigId, segment: &ConfigId) -> SegmentRefusal {
        let name = self.flag_name(flag);
        let key = &segment.key;
        if self.before.state.has_built_in(segment, SEGMENT_SCHEMA) {
            SegmentRefusal::InUse(format!(
                "{name} uses segment {key}; remove the segment from its rule first"
            ))
        } else {
            SegmentRefusal::Unusable(format!(
                "{name} uses segment {key}, but its environment has no such segment; create the segment there first"
            ))
        }
    }

    fn too_large(&self, flag: &ConfigId) -> Error {
        SegmentRefusal::Unusable(format!("{} would be too large with its segments", self.flag_name(flag)))
            .into()
    }

    /// A copy would reveal the secret of a segment, and a copy inside a secret could not be kept current.
    async fn require_no_secrets(&self, segments: &BTreeSet<ConfigId>) -> Result<(), Error> {
        for segment in segments {
            if document(self.ctx, self.after, segment, SEGMENT_SCHEMA).await?.has_secrets() {
                let message = format!("segment {} cannot have secrets, because flags copy it", segment.key);
                return Err(SegmentRefusal::Unusable(message).into());
            }
        }

        for write in writes(self.command) {
            let mut pointers = write.content.secrets().iter().map(|place| &place.pointer);
            let seals_rule = pointers.any(|pointer| pointer.is_empty() || pointer.starts_with("/targeting"));
            if seals_rule && self.after.state.has_built_in(&write.id, FLAG_SCHEMA) {
                let opened =
                    self.checks.secrets.opened(self.ctx, self.before, &write.id, &write.content).await?;
                if !used_segments(self.ctx, &opened).await?.is_empty() {
                    let message =
                        format!("the rule of flag {} is secret, so it cannot use a segment", write.id.key);
                    return Err(SegmentRefusal::Unusable(message).into());
                }
            }
        }
        Ok(())
    }

    /// A rollout could not end if its flags' segments changed, or if its segments got another flag. An emergency change
    /// and a guard's undo go ahead all the same. A flag that keeps its segments is left to the lock of the rollout, which
    /// yields to a kill or a rollback.
    async fn require_no_rollout(&self, segments: &BTreeSet<ConfigId>) -> Result<(), Error> {
        let own = match &self.ctx.route {
            ChangeRoute::Direct if !self.ctx.dry_run => None,
            ChangeRoute::Apply(id) => Some(id),
            _ => return Ok(()),
        };
        let state = &self.before.state;
        let Some(project) = self.command.properties().project else { return Ok(()) };
        let rolling: Vec<_> = state.rollouts_of(project).filter(|request| Some(&request.id) != own).collect();
        if rolling.is_empty() {
            return Ok(());
        }

        let mut used = BTreeSet::new();
        for write in writes(self.command) {
            let before =
                used_segments(self.ctx, &document(self.ctx, self.before, &write.id, FLAG_SCHEMA).await?)
                    .await?;
            let sources = self.sources(vec![write]).await?;
            used.extend(sources.into_iter().filter(|id| !before.contains(id.key.as_str())));
        }
        for request in rolling {
            let mut is_locked = request.changed_layers().any(|id| used.contains(id));
            if !segments.is_empty()
                && let Some(body) = self.before.archive.change_body(&request.id.body())?
            {
                let sources = self.sources(writes(&body.command)).await?;
                is_locked |= sources.iter().any(|id| segments.contains(id) && self.changes(id));
            }
            if is_locked {
                return Err(Error::Rejected(ReviewRefusal::RolloutInProgress(request.id.number).into()));
            }
        }
        Ok(())
    }

    fn changes(&self, layer: &ConfigId) -> bool {
        self.before.state.layer_changed(layer) != self.after.state.layer_changed(layer)
    }

    /// The layers of the segments that these documents use.
    async fn sources(&self, writes: Vec<&ConfigWrite>) -> Result<BTreeSet<ConfigId>, Error> {
        let mut sources = Vec::new();
        for write in writes {
            let names = used_segments(self.ctx, &write.content).await?;
            let keys = names.iter().filter_map(|name| ConfigKey::parse(name).ok());
            sources.extend(keys.map(|key| ConfigId { key, ..write.id.clone() }));
        }
        sources.retain(|id| self.before.state.has_built_in(id, SEGMENT_SCHEMA));
        Ok(self.before.state.layers_near(&sources))
    }
}
