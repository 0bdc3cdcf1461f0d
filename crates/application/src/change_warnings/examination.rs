//! Compares every effective document that a change reaches with the one before it, within a budget.

use super::edits::{CONFIG_COST_BYTES, LayerEdits};
use super::other_environments::OtherEnvironments;
use super::removed_keys::{RemovedConfig, examine_removals};
use super::renames::renamed_layers;
use super::rollbacks::idle_rollback;
use super::stack::{EditedStack, UnreadableStack};
use super::targeting::{flag_hazards, segment_hazards};
use crate::commit::{COMPARED_BYTES_MAX, ChangeWarning, WarningCode};
use crate::error::{Error, Hazard};
use crate::last_use::ConfigUses;
use crate::ports::View;
use crate::request::RequestContext;
use domain::{Actor, ConfigId, ConfigKey, EnvironmentId, Permission, RelatedList, Resource, Timestamp};
use exact_json::parse;
use flag_rules::{has_flag_shape, is_killed};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

/// When the caller reads the warnings.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(crate) enum WarningOccasion {
    /// Before the change is made. Guesses at what the author has meant are named too.
    Preview,
    Write,
}

/// The warnings about edits to the documents of a view. Fails if they have a hazard that the context refuses. If a part
/// cannot be examined, a warning says so.
pub(crate) async fn examine_documents(
    ctx: &RequestContext,
    uses: &ConfigUses,
    view: View,
    edits: LayerEdits,
    occasion: WarningOccasion,
    now: Timestamp,
) -> Result<Vec<ChangeWarning>, Error> {
    let bytes = edits.cost(&view.state);
    if bytes == 0 || ctx.actor == Actor::System {
        return Ok(Vec::new());
    }
    let refuses_use = ctx.refuses(Hazard::InUse) && (ctx.write_options().prunes || edits.changes_base());
    let caller = ctx.clone();
    let state = view.state.clone();
    let edits = Arc::new(edits);
    let own_edits = edits.clone();
    let examine = move || {
        let edits = own_edits;
        let examination = ChangeExamination {
            ctx: &caller,
            view: &view,
            edits: &edits,
            occasion,
            now,
            renamed: renamed_layers(&view.state, &edits),
            bytes: 0,
            found: ChangeFindings::default(),
        };
        examination.run()
    };

    // A busy node must not let a hazard pass, nor keep anybody from a kill or from the way back.
    let found = match ctx.work(bytes, examine).await {
        Ok(found) => found,
        Err(error) if Hazard::ALL.iter().any(|hazard| ctx.refuses(*hazard)) && !edits.only_kills(&state) => {
            return Err(error);
        }
        Err(_) => return Ok(vec![incomplete("the node is busy")]),
    };
    if let Some(refusal) = found.refusal {
        return Err(refusal);
    }
    if found.removed.is_empty() {
        return Ok(found.warnings);
    }

    let mut warnings = Box::pin(examine_removals(ctx, uses, &state, &found.removed, refuses_use)).await?;
    warnings.extend(found.warnings);
    Ok(warnings)
}

fn incomplete(reason: &str) -> ChangeWarning {
    ChangeWarning::new(WarningCode::Incomplete, format!("warnings may be missing, because {reason}"))
}

#[derive(Default)]
struct ChangeFindings {
    /// The first hazard that the author has not allowed.
    refusal: Option<Error>,
    removed: Vec<RemovedConfig>,
    warnings: Vec<ChangeWarning>,
}

/// What the examination of a config tells about the environments above it.
#[derive(Clone, Copy, Default)]
struct ConfigFinding {
    /// Whether the change writes a killed flag here or in a base.
    expects_kill: bool,
    /// Whether the effective document is a flag that the change alters.
    alters_flag: bool,
    /// Whether the config exists only before the change.
    is_removed: bool,
}

struct ChangeExamination<'a> {
    ctx: &'a RequestContext,
    view: &'a View,
    edits: &'a LayerEdits,
    occasion: WarningOccasion,
    now: Timestamp,
    renamed: BTreeMap<ConfigId, ConfigKey>,
    /// The used part of the budget.
    bytes: usize,
    found: ChangeFindings,
}

impl ChangeExamination<'_> {
    fn run(mut self) -> ChangeFindings {
        let state = &self.view.state;
        if let Some(environment) = &self.edits.deleted_heir {
            let chain = state.chain(environment);
            for key in state.layer_keys(&chain, Bound::Unbounded) {
                self.note_removal(environment.config(key));
            }
            return self.found;
        }

        for (key, origins) in self.edits.origins(state) {
            if !self.examine_key(&key, &origins) {
                self.found
                    .warnings
                    .push(incomplete("the change is too large to examine all of its documents"));
                break;
            }
        }
        self.found
    }

    /// Examines bases before the environments above them. Returns false once the budget is used up.
    fn examine_key(&mut self, key: &ConfigKey, origins: &BTreeSet<EnvironmentId>) -> bool {
        let state = &self.view.state;
        let reached: BTreeSet<_> = origins.iter().flat_map(|origin| state.subtree(origin)).collect();
        let mut chains: RelatedList<_> =
            reached.iter().map(|environment| self.edits.chain(state, environment)).collect();
        chains.sort_by_key(RelatedList::len);

        let mut findings: BTreeMap<&EnvironmentId, ConfigFinding> = BTreeMap::new();
        for (environment, bases) in chains.iter().filter_map(|chain| chain.split_first()) {
            if self.bytes > COMPARED_BYTES_MAX {
                return false;
            }
            self.bytes += CONFIG_COST_BYTES;
            let id = environment.config(key);
            let is_readable = self.may_read(&id);
            let expects_kill =
                bases.iter().filter_map(|base| findings.get(base)).any(|base| base.expects_kill);
            if expects_kill && !is_readable {
                self.found
                    .warnings
                    .push(incomplete("you may not read every environment that inherits the killed flag"));
            }

            let is_edited = self.edits.layers.contains_key(&id);
            let finding = match bases.first().and_then(|base| findings.get(base)) {
                // It has the documents of its base, whose warnings need no repetition.
                Some(of_base) if !is_edited && state.config(&id).is_none() => *of_base,
                of_base => {
                    let expects_change = !is_edited && of_base.is_some_and(|base| base.alters_flag);
                    self.examine(&id, expects_kill, expects_change).unwrap_or_else(|UnreadableStack| {
                        self.found.warnings.push(incomplete("a document could not be read"));
                        ConfigFinding::default()
                    })
                }
            };

            self.examine_rename(&id, bases);
            if is_readable {
                self.found.warnings.extend(idle_rollback(self.view, self.edits, &id));
            }
            if finding.is_removed {
                self.note_removal(id);
            }
            // What a hidden document has must not show in the warnings about its heirs.
            let hidden = ConfigFinding { is_removed: finding.is_removed, ..ConfigFinding::default() };
            findings.insert(environment, if is_readable { finding } else { hidden });
        }
        true
    }

    /// Reads the documents only if the config is a flag or a segment, or for a preview.
    fn examine(
        &mut self,
        id: &ConfigId,
        expects_kill: bool,
        expects_change: bool,
    ) -> Result<ConfigFinding, UnreadableStack> {
        let ConfigId { environment, key, .. } = id;
        let old = EditedStack::before(&self.view.state, id);
        let new = EditedStack::after(&self.view.state, id, self.edits);
        let is_written = matches!(self.edits.layers.get(id), Some(Some(_)));
        let is_removed = old.exists() && !new.exists();

        if !is_written && old.exists() && new.lacks_base() && !old.lacks_base() {
            let cause = format!(
                "{environment} would keep only its overrides of {key}, and lose the values of its base; delete its \
                 layer too, or give it a whole document"
            );
            self.refuse(Hazard::Fragment, id, cause);
        }
        if is_written && !old.is_bound && !new.is_bound && self.occasion == WarningOccasion::Preview {
            self.guess_schema(id, &old, &new)?;
        }
        if !(old.is_flag || new.is_flag || new.is_segment || expects_kill) {
            return Ok(ConfigFinding { is_removed, ..ConfigFinding::default() });
        }

        self.bytes += old.bytes() + new.bytes();
        let old_content = old.document(self.view)?;
        let new_content = new.document(self.view)?;
        let before = old_content.as_ref().and_then(|content| parse(content.as_str()));
        let after = new_content.as_ref().and_then(|content| parse(content.as_str()));

        let was_killed = old.is_flag && before.as_ref().is_some_and(is_killed);
        let stays_killed = new.is_flag && after.as_ref().is_some_and(is_killed);

        // Nothing refuses a kill. An import may have yet to create the base, without which the document is not known.
        let is_kill = old.is_flag && stays_killed && !was_killed;
        let hazards = match after.as_ref().filter(|_| !is_kill && !new.lacks_base()) {
            Some(flag) if new.is_flag => flag_hazards(key, flag, before.as_ref().filter(|_| old.is_flag)),
            Some(segment) if new.is_segment => {
                segment_hazards(segment, before.as_ref().filter(|_| old.is_segment))
            }
            _ => Vec::new(),
        };
        for (hazard, text) in hazards {
            self.refuse(hazard, id, format!("{environment}/{key}: {text}"));
        }

        let is_same = before.as_ref().zip(after.as_ref()).map(|(before, after)| before.equals(after));
        if was_killed && !stays_killed {
            self.warn(WarningCode::KillEnded, id, format!("this ends the kill of {key} in {environment}"));
        } else if !stays_killed && expects_kill && after.is_some() {
            let message = format!(
                "{environment} overrides the flag, so it is not killed there: kill {key} in {environment} too"
            );
            self.warn(WarningCode::ChangeMissed, id, message);
        } else if expects_change && !stays_killed && is_same == Some(true) {
            let message = format!("{environment} overrides the flag {key}, so this change does not reach it");
            self.warn(WarningCode::ChangeMissed, id, message);
        }
        Ok(ConfigFinding {
            expects_kill: expects_kill || (stays_killed && is_written),
            alters_flag: old.is_flag && is_same == Some(false),
            is_removed,
        })
    }

    /// For a config that is written without a schema: says which one it may be meant to have.
    fn guess_schema(
        &mut self,
        id: &ConfigId,
        old: &EditedStack<'_>,
        new: &EditedStack<'_>,
    ) -> Result<(), UnreadableStack> {
        if !self.may_read(id) || !new.exists() {
            return Ok(());
        }
        let view = self.view;
        let is_like_flag = |stack: &EditedStack<'_>| -> Result<bool, UnreadableStack> {
            let content = stack.document(view)?;
            Ok(content
                .as_ref()
                .and_then(|content| parse(content.as_str()))
                .is_some_and(|root| has_flag_shape(&root)))
        };

        self.bytes += new.bytes();
        if !is_like_flag(new)? {
            let may_read = Box::new(|id: &ConfigId| self.may_read(id));
            let warning =
                OtherEnvironments { state: &view.state, edits: self.edits, may_read }.missing_schema(id);
            self.found.warnings.extend(warning);
        } else if !is_like_flag(old)? {
            let message = format!(
                "{}/{}: this looks like a flag, but is not evaluated as one until it has the schema guardian.flag",
                id.environment, id.key
            );
            self.warn(WarningCode::UnboundFlag, id, message);
        }
        Ok(())
    }

    /// Finds a layer that stays behind when a base gives its config a new key.
    fn examine_rename(&mut self, id: &ConfigId, bases: &[EnvironmentId]) {
        let ConfigId { environment, key, .. } = id;
        let state = &self.view.state;
        let renamed = |base: &EnvironmentId| self.renamed.get(&base.config(key));
        let Some(new_key) = bases.iter().find_map(renamed) else { return };

        let new = id.environment_id().config(new_key);
        if self.edits.leaves_layer(state, id)
            && state.config(id).is_some()
            && !self.edits.leaves_layer(state, &new)
        {
            let cause = format!(
                "{environment} overrides {key} but not its new key {new_key}, which would get the values of the base; \
                 rename the override too"
            );
            self.refuse(Hazard::Fragment, id, cause);
        }
    }

    fn note_removal(&mut self, id: ConfigId) {
        let is_readable = self.may_read(&id);
        self.found.removed.push(RemovedConfig { id, is_readable });
    }

    fn may_read(&self, id: &ConfigId) -> bool {
        self.ctx.require(self.view, Permission::DocumentRead, Resource::Config(id), self.now).is_ok()
    }

    fn warn(&mut self, code: WarningCode, id: &ConfigId, message: String) {
        if self.may_read(id) {
            self.found.warnings.push(ChangeWarning::new(code, message).about(id));
        }
    }

    fn refuse(&mut self, hazard: Hazard, id: &ConfigId, cause: String) {
        if self.found.refusal.is_some() || !self.ctx.refuses(hazard) {
            return;
        }
        self.found.refusal = Some(if self.may_read(id) {
            Error::unsafe_change(hazard, Some(id), cause)
        } else {
            let cause = format!("a config that you may not read would get the hazard {}", hazard.as_str());
            Error::unsafe_change(hazard, None, cause)
        });
    }
}
