//! The key-value engine on disk: ordered tables, atomic durable batches, point-in-time views.

use std::fmt;
use std::io;
use std::ops::Bound;
use std::sync::Arc;

/// The tables. The number is part of the snapshot format.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Table {
    /// The rows of the state.
    State = 1,
    /// All versions of configs, with their documents.
    Configs = 2,
    /// All versions of schemas, with their bodies.
    Schemas = 3,
    /// The audit entries by revision.
    Audit = 4,
    /// The applied position of this node. Differs between nodes; not hashed.
    Marker = 5,
    /// The config and version of each change, by revision and index.
    Changes = 6,
    /// The bodies of change requests.
    Requests = 7,
}

impl Table {
    /// The tables that are equal on all nodes, in the order in which they are streamed and hashed.
    pub const REPLICATED: [Self; 6] =
        [Self::State, Self::Configs, Self::Schemas, Self::Audit, Self::Changes, Self::Requests];

    /// The table with this number; `None` if there is none.
    pub fn from_number(number: u8) -> Option<Self> {
        Self::REPLICATED.into_iter().chain([Self::Marker]).find(|table| *table as u8 == number)
    }
}

/// Changes that become durable together or not at all.
#[derive(Debug, Default)]
pub struct Batch {
    /// The keys to write (`Some`) or remove (`None`).
    pub changes: Vec<RowChange>,
}

/// A table, a key, and its new value; `None` removes the key.
pub type RowChange = (Table, Vec<u8>, Option<Vec<u8>>);

/// Visits a key and its value; returns whether to continue.
pub type Visit<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> io::Result<bool>;

/// A consistent view of all tables.
pub trait EngineView: Send + Sync {
    /// The value of a key; `None` if it does not exist.
    fn get(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>>;

    /// Visits the keys in `range` in ascending order (descending if `reverse`), until the visitor returns `false`.
    fn scan(
        &self,
        table: Table,
        range: (Bound<&[u8]>, Bound<&[u8]>),
        reverse: bool,
        visit: Visit<'_>,
    ) -> io::Result<()>;

    /// The keys in `range`, in ascending order. Reads values only if the index does not have every key.
    fn keys(&self, table: Table, range: (Bound<&[u8]>, Bound<&[u8]>)) -> io::Result<Vec<Vec<u8>>>;
}

/// An ordered key-value store. All errors are failures of the disk or the file.
pub trait Engine: Send + Sync + fmt::Debug {
    /// Commits a batch durably.
    fn commit(&self, batch: &Batch) -> io::Result<()>;

    /// A view that later commits do not change.
    fn view(&self) -> io::Result<Arc<dyn EngineView>>;

    /// In one atomic commit, empties these tables and writes the batches that `fill` returns, until `fill` returns
    /// `None`.
    fn replace(
        &self,
        tables: &[Table],
        fill: &mut dyn FnMut() -> io::Result<Option<Batch>>,
    ) -> io::Result<()>;

    /// Frees the disk space of some removed rows. Calls `has_room` with the size of each write before writing.
    fn compact(&self, has_room: &dyn Fn(u64) -> bool) -> io::Result<()>;
}
