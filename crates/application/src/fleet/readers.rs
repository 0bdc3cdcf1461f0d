//! Readers that use the client of another system. They send no name and no report, so the table knows only which API
//! key has read an environment in which dialect, and when.

use super::table::{FleetTable, locked};
use domain::{Actor, EnvironmentId, ProjectName, State, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A reader is listed for this long after its last read, because some applications read only at their start.
const LISTED_MS: i64 = 24 * 60 * 60 * 1000;
/// Further reads within this time change nothing, so that they cause no messages between members.
const PRECISION_MS: i64 = 10_000;
/// Maximum number of readers of one project. A further one displaces the one that has been silent the longest.
const PROJECT_READERS_MAX: usize = 1000;
/// Maximum number of readers in the table. Beyond it, a project can only displace its own.
const READERS_MAX: usize = 20_000;

/// The clients that read an environment with one API key in one dialect.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SilentReader {
    pub dialect: String,
    pub credential: Actor,
    /// By the wall clock of the node that served the read.
    pub last_read: Timestamp,
}

/// A reader in a message between members.
pub(crate) type ReaderNews = (EnvironmentId, SilentReader);

#[derive(Debug)]
struct ReaderRow {
    reader: SilentReader,
    /// Its position in the table's log; 0 if a peer has served the read.
    position: u64,
}

/// The readers by project, and then by environment and credential.
#[derive(Debug, Default)]
pub(crate) struct ReaderRows {
    projects: BTreeMap<ProjectName, BTreeMap<(EnvironmentId, Actor), Vec<ReaderRow>>>,
    /// The highest position of a row.
    newest: u64,
    count: usize,
    swept: Timestamp,
}

impl FleetTable {
    /// Records a read.
    pub fn note_reader(
        &self,
        environment: &EnvironmentId,
        dialect: &str,
        credential: &Actor,
        now: Timestamp,
    ) {
        let mut readers = locked(&self.readers);
        let rows = readers.projects.get(&environment.project);
        let rows = rows.and_then(|rows| rows.get(&(environment.clone(), credential.clone())));
        let is_recent =
            |row: &ReaderRow| row.reader.dialect == dialect && now.0 - row.reader.last_read.0 < PRECISION_MS;
        if rows.is_some_and(|rows| rows.iter().any(is_recent)) {
            return;
        }

        // The lock on the readers is held, so a response to a peer cannot pass this position without the row.
        let position = locked(&self.rows).next_position();
        let reader =
            SilentReader { dialect: dialect.to_owned(), credential: credential.clone(), last_read: now };
        readers.insert(environment, ReaderRow { reader, position });
    }

    /// The readers of the environment whose API keys still exist, the last one to read first.
    pub fn silent_readers(&self, state: &State, id: &EnvironmentId, now: Timestamp) -> Vec<SilentReader> {
        let Some(environment) = state.environment(id) else { return Vec::new() };
        let readers = locked(&self.readers);
        let rows = readers.projects.get(&id.project).into_iter().flatten().filter(|(key, _)| key.0 == *id);
        let is_listed = |reader: &&SilentReader| {
            let exists = matches!(&reader.credential, Actor::ApiKey(key) if state.api_key(key).is_some());
            // An earlier environment of this name may have had the reader.
            let since = (environment.created_at.0 - PRECISION_MS).max(now.0 - LISTED_MS);
            exists && reader.last_read.0 > since
        };
        let mut listed: Vec<_> =
            rows.flat_map(|(_, rows)| rows).map(|row| &row.reader).filter(is_listed).cloned().collect();
        listed.sort_by_key(|reader| std::cmp::Reverse(reader.last_read));
        listed
    }
}

impl ReaderRows {
    /// The readers that this node has served after the position. A peer that starts anew gets all.
    pub(crate) fn after(&self, position: u64) -> Vec<ReaderNews> {
        if position > 0 && self.newest <= position {
            return Vec::new();
        }
        let all = self.projects.values().flatten();
        let all = all.flat_map(|(key, rows)| rows.iter().map(move |row| (&key.0, row)));
        let new = all.filter(|(_, row)| position == 0 || row.position > position);
        new.map(|(environment, row)| (environment.clone(), row.reader.clone())).collect()
    }

    pub(crate) fn merge(&mut self, news: Vec<ReaderNews>) {
        for (environment, reader) in news {
            self.insert(&environment, ReaderRow { reader, position: 0 });
        }
    }

    fn insert(&mut self, environment: &EnvironmentId, row: ReaderRow) {
        self.sweep(row.reader.last_read);
        self.newest = self.newest.max(row.position);

        let project = self.projects.entry(environment.project.clone()).or_default();
        let key = (environment.clone(), row.reader.credential.clone());
        if !project.contains_key(&key) {
            if project.len() >= PROJECT_READERS_MAX || self.count >= READERS_MAX {
                let last_read = |rows: &[ReaderRow]| rows.iter().map(|row| row.reader.last_read).max();
                let oldest = project.iter().min_by_key(|(_, rows)| last_read(rows));
                let Some(oldest) = oldest.map(|(key, _)| key.clone()) else { return };
                project.remove(&oldest);
            } else {
                self.count += 1;
            }
        }

        let rows = project.entry(key).or_default();
        match rows.iter_mut().find(|known| known.reader.dialect == row.reader.dialect) {
            Some(known) if known.reader.last_read >= row.reader.last_read => {}
            Some(known) => *known = ReaderRow { position: known.position.max(row.position), ..row },
            None => rows.push(row),
        }
    }

    /// Forgets the readers that are no longer listed.
    fn sweep(&mut self, now: Timestamp) {
        if now.0 - self.swept.0 < LISTED_MS / 24 {
            return;
        }
        self.swept = now;
        self.projects.retain(|_, project| {
            project.retain(|_, rows| rows.iter().any(|row| now.0 - row.reader.last_read.0 < LISTED_MS));
            !project.is_empty()
        });
        self.count = self.projects.values().map(BTreeMap::len).sum();
    }
}
