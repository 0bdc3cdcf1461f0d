//! Warns of pointers that are sealed where a document comes from, and not where it goes.

use super::new_keys::CopiedLayer;
use super::protection::ProtectionCheck;
use crate::change_warnings::{ShortList, place_name};
use crate::commit::{ChangeWarning, WarningCode};
use domain::{ChangeKind, ConfigId, ConfigWrite, State, is_within};

impl ProtectionCheck<'_> {
    /// Names the seals that a config loses with its new key. `copies` are its layers. A deleted layer is not copied, so
    /// its seals stay behind too.
    pub(super) fn seals_left(self, copies: &[&CopiedLayer<'_>]) -> Vec<ChangeWarning> {
        let state = &self.view.state;
        let Some(first) = copies.first().filter(|first| state.seed(&first.from.project).is_some()) else {
            return Vec::new();
        };
        let writes: Vec<_> = copies.iter().map(|copy| copy.write).collect();

        let mut warnings = Vec::new();
        for environment in state.environments(&first.from.project) {
            let from = environment.id.config(&first.from.key);
            let to = environment.id.config(&first.write.id.key);
            let stays = state.config(&from).is_some() && copies.iter().all(|copy| *copy.from != from);
            if let Some(pointers) = lost_seals(state, &from, &to, &writes)
                && !stays
                && self.may_read(&from)
                && self.may_read(&to)
            {
                let message = format!(
                    "in {}, {} does not get the seal of {pointers} from {}: write such a value as a secret",
                    from.environment, to.key, from.key
                );
                warnings.push(ChangeWarning::new(WarningCode::SealLost, message).about(&to));
            }
        }
        warnings
    }

    /// Names the seals that the target of a promotion lacks. A promotion takes neither secrets nor seals along.
    pub(super) fn seals_not_promoted(self, write: &ConfigWrite) -> Option<ChangeWarning> {
        let ChangeKind::Promote { environment, .. } = &write.kind else { return None };
        let to = &write.id;
        let from = ConfigId { environment: environment.clone(), ..to.clone() };
        let pointers = lost_seals(&self.view.state, &from, to, &[write])
            .filter(|_| self.may_read(&from) && self.may_read(to))?;

        let message = format!(
            "in {}, {} does not get the seal of {pointers} from {environment}: write such a value as a secret",
            to.environment, to.key
        );
        Some(ChangeWarning::new(WarningCode::SealLost, message).about(to))
    }
}

/// Names the marked pointers of `from` that are not marked for `to` after the writes, which all have its key.
fn lost_seals(state: &State, from: &ConfigId, to: &ConfigId, writes: &[&ConfigWrite]) -> Option<String> {
    let wanted = &state.marks(from)?.pointers;
    let mut sealed: Vec<&String> = Vec::new();
    for below in state.chain(&to.environment_id()) {
        sealed.extend(state.marks(&below.config(&to.key)).into_iter().flat_map(|marks| &marks.pointers));
        for write in writes.iter().filter(|write| write.id.environment == below.name) {
            sealed.extend(write.content.secrets().iter().map(|place| &place.pointer));
            sealed.extend(&write.sealing.marked);
        }
    }

    let lost = wanted.iter().filter(|pointer| !sealed.iter().any(|outer| is_within(pointer, outer)));
    lost.map(|pointer| place_name(pointer)).collect::<ShortList>().text()
}
