//! The members of a cohort, as the model derives them from the waves.

use super::scene::SimReader;
use domain::{CohortTag, CohortWave, Digest};
use std::collections::BTreeMap;

#[derive(Clone, Default)]
pub(super) struct ModelCohort {
    /// For each member, whether it was healthy at its admission.
    pub(super) members: BTreeMap<CohortTag, bool>,
    pub(super) is_open: bool,
    pub(super) expected: usize,
}

impl ModelCohort {
    pub(super) fn follow(&mut self, wave: &CohortWave) {
        for tag in &wave.removed {
            self.members.remove(tag);
        }
        self.members.extend(wave.admitted.iter().map(|(tag, seat)| (*tag, seat.sickness.is_none())));
        self.is_open |= wave.opens;
        self.expected = wave.expected as usize;
    }
}

/// Members of all releases must compute the same tag, so this copy also keeps it from changing.
pub(super) fn tag_of(reader: &SimReader, credential: &str) -> CohortTag {
    let digest = Digest::of(&[format!("{}\n{credential}\n{}", reader.environment, reader.name).as_bytes()]);
    CohortTag(digest.0[..8].iter().fold(0, |tag, byte| (tag << 8) | u64::from(*byte)))
}
