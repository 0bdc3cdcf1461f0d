//! The tables of the state, and the rows in which they are stored, streamed to other nodes, and hashed. One
//! declaration serves all three purposes, and a table records its own writes, so no change can be left out.

use crate::{ConfigId, Digest, EnvironmentId, KeyRef, MemberId, ProjectName, SchemaId, UserId};
use imbl::OrdMap;
use std::fmt::Display;
use std::io::Write as _;
use std::ops::Deref;

/// A stored table. It reads like a map, and remembers the keys that were written or removed.
#[derive(Clone, Debug)]
pub(crate) struct StoredTable<K: Ord, V> {
    rows: OrdMap<K, V>,
    pub(crate) written: Vec<K>,
}

impl<K: Ord, V> Default for StoredTable<K, V> {
    fn default() -> Self {
        Self { rows: OrdMap::new(), written: Vec::new() }
    }
}

impl<K: Ord, V> Deref for StoredTable<K, V> {
    type Target = OrdMap<K, V>;

    fn deref(&self) -> &OrdMap<K, V> {
        &self.rows
    }
}

impl<K: Clone + Ord, V: Clone> StoredTable<K, V> {
    pub(crate) fn insert(&mut self, key: K, value: V) -> Option<V> {
        self.written.push(key.clone());
        self.rows.insert(key, value)
    }

    pub(crate) fn remove(&mut self, key: &K) -> Option<V> {
        self.rows.remove(key).inspect(|_| self.written.push(key.clone()))
    }

    pub(crate) fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.rows.get_mut(key).inspect(|_| self.written.push(key.clone()))
    }
}

/// The key of a table, as it is stored: each part is followed by a zero byte, and never contains one.
pub(crate) trait TableKey {
    fn write(&self, bytes: &mut Vec<u8>);
}

/// Appends parts of a key.
pub(crate) fn key_parts(bytes: &mut Vec<u8>, parts: &[&dyn Display]) {
    for part in parts {
        write!(bytes, "{part}\0").expect("a vector accepts all bytes");
    }
}

macro_rules! table_keys {
    ($($key:ty: |$id:ident| $parts:expr,)*) => {$(
        impl TableKey for $key {
            fn write(&self, bytes: &mut Vec<u8>) {
                let $id = self;
                key_parts(bytes, &$parts);
            }
        }
    )*};
}

table_keys! {
    ConfigId: |id| [&id.project, &id.environment, &id.key],
    crate::ContractId: |id| [&id.config.project, &id.config.environment, &id.config.key, &id.consumer],
    Digest: |digest| [digest],
    EnvironmentId: |id| [&id.project, &id.name],
    KeyRef: |key| [&key.project.as_ref().map_or("", ProjectName::as_str), &key.id],
    MemberId: |id| [id],
    crate::ChangeRequestId: |id| [&id.project, &id.number],
    crate::AlertId: |id| [&id.project, &id.number],
    crate::WebhookId: |id| [&id.project, &id.number],
    ProjectName: |name| [name],
    SchemaId: |id| [&id.project, &id.name],
    UserId: |id| [id],
}

/// Declares the state, and with it `Row` and `RowKey`.
///
/// A line gives the field, the tag that begins its stored keys, and the variant of `Row`. In `rows`, a value contains
/// its key, in the field after `by`. In `pairs`, the variant holds both. The type in memory follows `in`. A table with
/// derived tables names the function that inserts a row, after `with`.
macro_rules! state_tables {
    (
        rows { $(
            $(#[$meta:meta])*
            $field:ident: $tag:literal $variant:ident($key:ty => $value:ty) in $stored:ty, by $id:ident $(with $insert:expr)?;
        )* }
        pairs { $(
            $(#[$pair_meta:meta])*
            $pairs:ident: $pair_tag:literal $pair:ident($pair_key:ty => $pair_value:ty) $(in $pair_stored:ty,)? $(with $pair_insert:expr)?;
        )* }
        derived { $($(#[$derived_meta:meta])* $derived:ident: $derived_type:ty,)* }
    ) => {
        /// The state that all replicas agree on.
        #[derive(Clone, Debug, Default)]
        pub struct State {
            pub(crate) header: Header,
            $($(#[$meta])* pub(crate) $field: StoredTable<$key, $stored>,)*
            $($(#[$pair_meta])* pub(crate) $pairs: StoredTable<$pair_key, state_tables!(@either $([$pair_stored])? [$pair_value])>,)*
            $($(#[$derived_meta])* pub(crate) $derived: $derived_type,)*
        }

        /// One row of one table.
        #[derive(Clone, Debug, serde::Deserialize, Eq, PartialEq, serde::Serialize)]
        #[serde(rename_all = "snake_case")]
        pub enum Row {
            /// The values of the cluster as a whole.
            Header(Header),
            $($(#[$meta])* $variant($value),)*
            $($(#[$pair_meta])* $pair($pair_key, $pair_value),)*
        }

        /// The key of a row.
        #[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
        pub enum RowKey {
            Header,
            $($variant($key),)*
            $($pair($pair_key),)*
        }

        /// Two tables with the same tag do not compile.
        #[expect(dead_code, reason = "only checks the tags")]
        #[repr(u8)]
        enum TableTag {
            Header = 0,
            $($variant = $tag,)*
            $($pair = $pair_tag,)*
        }

        impl RowKey {
            /// The key as bytes, unique across all tables: the tag of the table, then the parts of the key.
            pub fn to_bytes(&self) -> Vec<u8> {
                let (tag, key): (u8, &dyn TableKey) = match self {
                    Self::Header => return vec![0],
                    $(Self::$variant(key) => ($tag, key),)*
                    $(Self::$pair(key) => ($pair_tag, key),)*
                };
                let mut bytes = Vec::with_capacity(64);
                bytes.push(tag);
                key.write(&mut bytes);
                bytes
            }
        }

        impl Row {
            pub fn key(&self) -> RowKey {
                match self {
                    Self::Header(_) => RowKey::Header,
                    $(Self::$variant(value) => RowKey::$variant(value.$id.clone()),)*
                    $(Self::$pair(key, _) => RowKey::$pair(key.clone()),)*
                }
            }
        }

        impl State {
            /// All rows, table by table, in order.
            pub fn rows(&self) -> impl Iterator<Item = Row> + '_ {
                std::iter::once(Row::Header(self.header.clone()))
                    $(.chain(self.$field.values().map(|value| Row::$variant(<$value>::clone(value)))))*
                    $(.chain(self.$pairs.iter().map(|(key, value)| Row::$pair(key.clone(), <$pair_value>::clone(value)))))*
            }

            /// The row with this key; `None` if there is none.
            pub fn row(&self, key: &RowKey) -> Option<Row> {
                Some(match key {
                    RowKey::Header => Row::Header(self.header.clone()),
                    $(RowKey::$variant(key) => Row::$variant(<$value>::clone(self.$field.get(key)?)),)*
                    $(RowKey::$pair(key) => Row::$pair(key.clone(), <$pair_value>::clone(self.$pairs.get(key)?)),)*
                })
            }

            /// Inserts a stored row. Rows may come in any order.
            pub fn insert(&mut self, row: Row) {
                match row {
                    Row::Header(header) => self.header = header,
                    $(Row::$variant(value) => {
                        state_tables!(@either $([($insert)(self, value)])? [self.$field.insert(value.$id.clone(), value.into())]);
                    })*
                    $(Row::$pair(key, value) => {
                        state_tables!(@either $([($pair_insert)(self, key, value)])? [self.$pairs.insert(key, value)]);
                    })*
                }
                $(self.$field.written.clear();)*
                $(self.$pairs.written.clear();)*
            }

            /// The header, and the keys of the rows that were written or removed since the last call.
            pub(crate) fn take_written(&mut self) -> Vec<RowKey> {
                let mut keys = Vec::with_capacity(1 $(+ self.$field.written.len())* $(+ self.$pairs.written.len())*);
                keys.push(RowKey::Header);
                $(keys.extend(self.$field.written.drain(..).map(RowKey::$variant));)*
                $(keys.extend(self.$pairs.written.drain(..).map(RowKey::$pair));)*
                keys
            }
        }
    };
    (@either [$($chosen:tt)*] $($default:tt)?) => {
        $($chosen)*
    };
}

pub(crate) use state_tables;
