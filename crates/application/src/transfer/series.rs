//! Maps the schema versions in an imported file to the versions in the target project, whose numbers may differ. A
//! version is *planned* until it is registered. In a dry run, new versions stay planned.

use super::SchemaRecord;
use crate::error::Error;
use crate::ports::{Validator, View};
use domain::{Binding, EnvironmentName, Schema, SchemaId, SchemaName, SchemaUse, SchemaVersion};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

/// Maximum number of registered versions, newest first, that are compared with an imported version.
const VERSIONS_COMPARED_MAX: usize = 100;

/// A schema version of the file.
#[derive(Clone)]
pub(super) enum VersionSlot {
    /// Registered under this number.
    Registered(SchemaVersion),
    /// Planned under this number; the validator checks documents until the version is registered.
    Planned(SchemaVersion, Arc<dyn Validator>),
    /// Left out: an old version that does not fit into the target's history.
    Skipped,
}

impl fmt::Debug for VersionSlot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Registered(version) => write!(f, "There({version})"),
            Self::Planned(version, _) => write!(f, "Planned({version})"),
            Self::Skipped => f.write_str("Skipped"),
        }
    }
}

/// The versions of one schema.
#[derive(Debug, Default)]
pub(super) struct Series {
    slots: BTreeMap<SchemaVersion, VersionSlot>,
    /// The last version number that was read from the file.
    last: Option<SchemaVersion>,
    /// Whether a version is planned.
    is_planned: bool,
}

/// The schemas and environments of the file that were read so far.
#[derive(Debug, Default)]
pub(super) struct ImportIndex {
    series: BTreeMap<SchemaName, Series>,
    environments: BTreeSet<EnvironmentName>,
    /// The environments that, according to the file, have a base, are a base or are abstract.
    pub(super) layered: BTreeSet<EnvironmentName>,
    /// The environments that the import creates with a policy.
    pub(super) protected: BTreeSet<EnvironmentName>,
    /// Whether a version of any schema was skipped.
    pub(super) has_skipped: bool,
    /// The number of versions in `series`.
    pub(super) versions: usize,
    /// The size of the planned schemas, in bytes.
    pub(super) planned_bytes: usize,
}

/// The resolved schema of a config.
#[derive(Debug)]
pub(super) enum ResolvedBinding {
    /// A binding in the target.
    Registered(Binding),
    /// A version that is not registered yet.
    Planned(Arc<dyn Validator>),
    /// The file has the schema, but this version is missing or was refused.
    Unknown,
}

impl fmt::Debug for dyn Validator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Validator")
    }
}

impl ImportIndex {
    /// The last version of a schema that was read from the file.
    pub(super) fn last(&self, name: &SchemaName) -> Option<&VersionSlot> {
        let series = self.series.get(name)?;
        series.slots.get(&series.last?)
    }

    /// The last version number of this schema that was read from the file.
    pub(super) fn last_number(&self, name: &SchemaName) -> Option<SchemaVersion> {
        self.series.get(name)?.last
    }

    /// Whether a version of this schema is planned.
    pub(super) fn is_planned(&self, name: &SchemaName) -> bool {
        self.series.get(name).is_some_and(|series| series.is_planned)
    }

    /// Records that the file has this schema, even if its versions are refused.
    pub(super) fn mention(&mut self, name: &SchemaName) {
        self.series.entry(name.clone()).or_default();
    }

    pub(super) fn set(&mut self, name: &SchemaName, version: SchemaVersion, slot: VersionSlot) {
        let series = self.series.entry(name.clone()).or_default();
        series.last = Some(version);
        if matches!(slot, VersionSlot::Skipped) {
            self.has_skipped = true;
        } else {
            series.is_planned = matches!(slot, VersionSlot::Planned(..));
        }
        if series.slots.insert(version, slot).is_none() {
            self.versions += 1;
        }
    }

    pub(super) fn add_environment(&mut self, name: EnvironmentName) {
        self.environments.insert(name);
    }

    pub(super) fn has_environment(&self, name: &EnvironmentName) -> bool {
        self.environments.contains(name)
    }

    pub(super) fn has_schema(&self, name: &SchemaName) -> bool {
        self.series.contains_key(name)
    }

    /// Resolves the binding of a config in the file.
    pub(super) fn resolve_binding(&self, binding: &Binding) -> ResolvedBinding {
        let Some(series) = self.series.get(&binding.schema) else {
            return ResolvedBinding::Registered(binding.clone());
        };
        let slot = binding.pinned.or(series.last).and_then(|version| series.slots.get(&version));
        match slot {
            Some(VersionSlot::Registered(version)) => {
                let pinned = binding.pinned.map(|_| *version);
                ResolvedBinding::Registered(Binding { schema: binding.schema.clone(), pinned })
            }
            Some(VersionSlot::Planned(_, validator)) => ResolvedBinding::Planned(validator.clone()),
            Some(VersionSlot::Skipped) | None => ResolvedBinding::Unknown,
        }
    }

    /// Finds a registered version of `schema` that has the text and the references of the record. `newest` says whether
    /// the record is the file's newest version. `view` must include the planned versions.
    pub(super) fn find(
        &self,
        view: &View,
        schema: &Schema,
        record: &SchemaRecord,
        newest: bool,
    ) -> Result<Option<SchemaVersion>, Error> {
        // Several versions may match. Prefer the version that an earlier import of the same file registered.
        let next = match self.last(&record.name) {
            Some(VersionSlot::Registered(previous)) => previous.next(),
            _ => schema.first,
        };
        let likely = newest.then_some(schema.latest).into_iter().chain([record.version, next]);
        let newest_first = schema.all_versions().rev().take(VERSIONS_COMPARED_MAX);

        for version in likely.filter(|version| schema.has(*version)).chain(newest_first) {
            let Some(stored) = view.archive.schema_revision(&schema.id, version)? else { continue };
            if stored.schema == record.schema
                && self.changed_reference(view, &schema.id, &stored.uses)?.is_none()
            {
                return Ok(Some(version));
            }
        }
        Ok(None)
    }

    /// The first of these references of the schema `id` that resolves to another schema in the target than in the file.
    /// A reference to a version that is not in the file always means the target's version. `view` must include the
    /// planned versions.
    pub(super) fn changed_reference<'a>(
        &self,
        view: &View,
        id: &SchemaId,
        uses: &'a [SchemaUse],
    ) -> Result<Option<&'a SchemaUse>, Error> {
        for used in uses {
            let Some(Series { slots, .. }) = self.series.get(&used.name) else { continue };
            let meant = if used.newest { slots.values().next_back() } else { slots.get(&used.version) };
            let id = SchemaId { project: id.project.clone(), name: used.name.clone() };
            let meaning = |version| {
                let stored = view.archive.schema_revision(&id, version);
                stored.map(|stored| stored.map(|stored| (stored.schema, stored.uses)))
            };
            let is_same = match meant {
                Some(VersionSlot::Registered(version) | VersionSlot::Planned(version, _)) => {
                    *version == used.version || meaning(*version)? == meaning(used.version)?
                }
                Some(VersionSlot::Skipped) => false,
                None => true,
            };
            if !is_same {
                return Ok(Some(used));
            }
        }
        Ok(None)
    }
}
