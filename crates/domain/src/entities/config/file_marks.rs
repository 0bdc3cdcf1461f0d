//! The marks with which `guardian apply` tells its own changes from those that were made outside its folder.
//!
//! The command line computes the digests. A mark outlives the deletion of its config, but not that of its environment.

use crate::{ConfigId, ConfigKey, Digest, EnvironmentId, FileMarkChange, State};
use std::ops::Bound;

impl State {
    /// The digest of the file that was last applied to the layer.
    pub fn file_mark(&self, id: &ConfigId) -> Option<Digest> {
        self.file_marks.get(id).copied()
    }

    /// The marks of an environment after a key, sorted by key.
    pub fn file_marks_after<'a>(
        &'a self,
        id: &'a EnvironmentId,
        after: Option<&ConfigKey>,
    ) -> impl Iterator<Item = (&'a ConfigId, &'a Digest)> + use<'a> {
        let from = match after {
            Some(key) => Bound::Excluded(id.config(key)),
            None => Bound::Included(id.config(&ConfigKey::min())),
        };
        let later = self.file_marks.range((from, Bound::Unbounded));
        later.take_while(|(layer, _)| layer.project == id.project && layer.environment == id.name)
    }

    /// Sets or removes a mark, and returns the change that takes that back. A config that never existed gets none.
    pub(crate) fn mark_file(&mut self, change: &FileMarkChange) -> FileMarkChange {
        let id = change.id.clone();
        let is_known = self.config(&id).is_some() || self.retired_config(&id).is_some();
        let file = match change.file.filter(|_| is_known) {
            Some(file) => self.file_marks.insert(id.clone(), file),
            None => self.file_marks.remove(&id),
        };
        FileMarkChange { id, file }
    }

    pub(crate) fn remove_file_marks(&mut self, id: &EnvironmentId) {
        for layer in self.file_marks_after(id, None).map(|(layer, _)| layer.clone()).collect::<Vec<_>>() {
            self.file_marks.remove(&layer);
        }
    }
}
