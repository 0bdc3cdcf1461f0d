//! Backup files: all replicated tables at one revision, with the origin of the backup.
//!
//! The table order lets one pass verify everything: first the state, then the schemas, then the documents that must
//! satisfy those schemas.

use super::audit_chain::AuditChain;
use super::frames::{FrameFormat, FrameReader, FrameWriter, Record, each_record};
use super::marker::Marker;
use super::{Engine, EngineView, Table, snapshot, tables};
use crate::codec::command::check_supported;
use crate::codec::row;
use application::BackupSchemas;
use application::ports::ChangePosition;
use domain::LogPosition;
use domain::{
    ChangeBody, ClusterId, ConfigRevision, Content, Digest, Restore, Revision, RowKey, SchemaRevision, State,
    Timestamp,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The format. The head is a [`BackupOrigin`] as JSON.
static FORMAT: FrameFormat = FrameFormat { magic: b"GDNBACK1", name: "backup" };

/// The tables in the order of a backup.
const TABLES: [Table; 6] =
    [Table::State, Table::Schemas, Table::Configs, Table::Audit, Table::Changes, Table::Requests];

/// Where and when a backup was made.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct BackupOrigin {
    pub cluster_id: ClusterId,
    /// The revision of the state in the backup.
    pub revision: Revision,
    /// The time at which the backup began.
    pub at: Timestamp,
    /// The log position from which increments continue the backup. `None` if an older release wrote the backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<LogPosition>,
}

impl BackupOrigin {
    /// The origin of a backup of this view. Fails before the cluster is initialised.
    pub fn of(view: &dyn EngineView, at: Timestamp) -> io::Result<Self> {
        if let Some(header) = tables::header(view)?
            && let Some(cluster_id) = header.cluster_id.clone()
        {
            let position = Some(tables::marker(view)?.position(&header));
            return Ok(Self { cluster_id, revision: header.revision, at, position });
        }
        Err(io::Error::other("the cluster is not initialised yet"))
    }

    /// Reads the origin in the first bytes of a backup. `path` is used in error messages.
    pub fn read(beginning: &[u8], path: &Path) -> io::Result<Self> {
        let (frames, head) = FrameReader::new(beginning, path, &FORMAT)?;
        serde_json::from_slice(&head).map_err(|error| frames.damaged(&error.to_string()))
    }
}

/// Replaces the content of an engine with a backup, so that log entries can be applied to the engine. Verifies the
/// checksums and the digest of the backup; [`BackupReader`] verifies the rest.
pub(super) fn load(path: &Path, position: &LogPosition, engine: &dyn Engine) -> io::Result<()> {
    let (frames, _) = FrameReader::open(path, &FORMAT)?;
    snapshot::load(frames, &Marker::at(position), engine, None)
}

/// Writes a backup of `view`.
pub fn write(view: &dyn EngineView, origin: &BackupOrigin, out: impl Write) -> io::Result<()> {
    let mut out = FrameWriter::begin(out, &FORMAT, &serde_json::to_vec(origin)?)?;
    each_record(view, &TABLES, &mut |table, key, value| out.record(table, key, value))?;
    out.finish()?.flush()
}

/// Reads and verifies a backup: checksums, digest, audit chain, and the presence of every document and change
/// request that the state refers to. The caller must check whether documents satisfy their schemas.
pub struct BackupReader {
    frames: FrameReader,
    path: PathBuf,
    origin: BackupOrigin,
    /// The index in [`TABLES`] of the table that is being read.
    table: usize,
    state: State,
    schemas: Arc<BackupSchemas>,
    audit: AuditChain,
    /// Number of current documents read so far.
    documents: u64,
    /// Number of change requests and contracts of the state whose bodies were read so far.
    requests: usize,
    done: bool,
}

impl std::fmt::Debug for BackupReader {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("BackupReader").field("path", &self.path).finish_non_exhaustive()
    }
}

impl BackupReader {
    pub fn open(path: &Path) -> io::Result<Self> {
        let (frames, head) = FrameReader::open(path, &FORMAT)?;
        let origin = serde_json::from_slice(&head).map_err(|error| frames.damaged(&error.to_string()))?;
        Ok(Self {
            frames,
            path: path.to_owned(),
            origin,
            table: 0,
            state: State::default(),
            schemas: Arc::default(),
            audit: AuditChain::default(),
            documents: 0,
            requests: 0,
            done: false,
        })
    }

    /// Where and when the backup was made.
    pub fn origin(&self) -> &BackupOrigin {
        &self.origin
    }

    /// The state read so far. It is complete after the first call of [`Self::next_documents`].
    pub fn state(&self) -> &State {
        &self.state
    }

    /// The schemas read so far. They are complete after the first call of [`Self::next_documents`].
    pub fn schemas(&self) -> &Arc<BackupSchemas> {
        &self.schemas
    }

    /// Reads the next batch of documents, only the current version of each config. `None` at the end of a valid backup.
    pub fn next_documents(&mut self) -> io::Result<Option<Vec<ConfigRevision>>> {
        while !self.done {
            let mut documents = Vec::new();
            if let Some(records) = self.frames.next_records()? {
                for record in records {
                    documents.extend(self.record(&record)?);
                }
            } else {
                self.end()?;
                self.done = true;
            }
            if !documents.is_empty() {
                return Ok(Some(documents));
            }
        }
        Ok(None)
    }

    /// Verifies the rest of the backup.
    pub fn finish(mut self) -> io::Result<VerifiedBackup> {
        while self.next_documents()?.is_some() {}
        Ok(VerifiedBackup {
            path: self.path,
            origin: self.origin,
            state: self.state,
            digest: self.frames.digest,
        })
    }

    /// Verifies a record, and returns it if it is the current document of a config.
    fn record(&mut self, (table, _, value): &Record) -> io::Result<Option<ConfigRevision>> {
        // The checks below compare records with the state, which is complete only if the tables come in order.
        let at = TABLES.iter().position(|known| known == table).filter(|at| *at >= self.table);
        self.table = at.ok_or_else(|| self.frames.damaged("its tables are out of order"))?;

        match table {
            Table::State => self.state.insert(row::decode(value)?),
            Table::Schemas => {
                let schema: SchemaRevision = row::decode(value)?;
                Arc::make_mut(&mut self.schemas).insert((schema.id.clone(), schema.version), schema);
            }
            Table::Configs => return self.document(row::decode(value)?),
            Table::Audit => self.audit.add(&row::decode(value)?, self.state.header())?,
            Table::Requests => {
                let body: ChangeBody = row::decode(value)?;
                let contract = match &body.command {
                    domain::Command::Contract(domain::ContractCommand::Register(new)) => {
                        self.state.contract(&new.id)
                    }
                    _ => None,
                };
                let request =
                    domain::ChangeRequestId { project: body.id.project.clone(), number: body.id.number };
                let is_referenced = self.state.change(&request).is_some()
                    || contract.is_some_and(|contract| contract.body() == body.id);
                self.requests += usize::from(is_referenced);
            }
            Table::Changes | Table::Marker => {}
        }
        Ok(None)
    }

    fn document(&mut self, revision: ConfigRevision) -> io::Result<Option<ConfigRevision>> {
        let Some(config) =
            self.state.config(&revision.id).filter(|config| config.version == revision.version)
        else {
            return Ok(None);
        };
        // A layer that hides an inherited config has no document.
        let content = revision.content.clone().unwrap_or_else(Content::empty);
        if content.digest() != config.digest {
            return Err(self
                .frames
                .damaged(&format!("the document of {} does not match its state", revision.id)));
        }
        self.documents += 1;
        Ok(Some(revision))
    }

    fn end(&mut self) -> io::Result<()> {
        std::mem::take(&mut self.audit).finish(&self.state)?;

        let header = self.state.header();
        let origin = &self.origin;
        check_supported(header.active_version)?;
        if header.cluster_id.as_ref() != Some(&origin.cluster_id) || header.revision != origin.revision {
            return Err(self.frames.damaged("its state and its head differ in cluster or revision"));
        }
        if header.incarnation != origin.position.as_ref().and_then(|position| position.incarnation) {
            return Err(self.frames.damaged("its state and its head differ in the incarnation"));
        }

        let requests = self.state.projects_with_changes().flat_map(|project| self.state.changes(project));
        if self.requests != requests.count() + self.state.all_contracts().count() {
            return Err(self.frames.damaged("it lacks the body of a change request or of a contract"));
        }
        let found = self.documents;
        let expected = self.state.config_count();
        if found == expected {
            return Ok(());
        }
        Err(self.frames.damaged(&format!("it has {found} documents, but its state lists {expected}")))
    }
}

#[derive(Debug)]
pub struct VerifiedBackup {
    path: PathBuf,
    origin: BackupOrigin,
    state: State,
    digest: Option<Digest>,
}

impl VerifiedBackup {
    /// Where and when it was made.
    pub fn origin(&self) -> &BackupOrigin {
        &self.origin
    }

    pub fn state(&self) -> &State {
        &self.state
    }

    /// Writes the restored state as a snapshot at this position in the log. Returns its revision.
    pub(crate) fn write_restored(
        &self,
        restore: &Restore,
        marker: &Marker,
        to: &Path,
    ) -> io::Result<Revision> {
        let mut state = self.state.clone();
        let (commit, audit) = state.restore(restore).map_err(io::Error::other)?;
        let changed: BTreeMap<Vec<u8>, RowKey> =
            commit.touched.iter().map(|key| (key.to_bytes(), key.clone())).collect();
        let gone: BTreeSet<Vec<u8>> =
            commit.change_bodies_gone().map(|id| tables::request_key(&id)).collect();

        // The file was verified before. With its digest set, the reader does not hash it again, but still notices if
        // another backup has taken its place.
        let (mut frames, _) = FrameReader::open(&self.path, &FORMAT)?;
        frames.digest = self.digest;
        let mut out = snapshot::begin(to, marker)?;

        // Write the changed rows first, because they include the header. The installation needs the header's format
        // version before it stores the other rows.
        for (key, row_key) in &changed {
            if let Some(changed_row) = state.row(row_key) {
                out.record(Table::State, key, &row::encode_state(&changed_row)?)?;
            }
        }

        while let Some(records) = frames.next_records()? {
            for (table, key, value) in records {
                let is_outdated = table == Table::State && changed.contains_key(&key)
                    || table == Table::Requests && gone.contains(&key);
                if !is_outdated {
                    out.record(table, &key, &value)?;
                }
            }
        }

        // The restore is a change too, with its own history and audit entry.
        for (revision, index) in commit.config_revisions().zip(0..) {
            let key = tables::config_key(&revision.id, revision.version);
            out.record(Table::Configs, &key, &row::encode(&revision)?)?;
            let (key, change) =
                tables::change(ChangePosition { revision: commit.revision, index }, &revision)?;
            out.record(Table::Changes, &key, &change)?;
        }
        out.record(Table::Audit, &tables::audit_key(audit.revision), &row::encode(&audit)?)?;
        snapshot::end(out)?;
        Ok(commit.revision)
    }
}
