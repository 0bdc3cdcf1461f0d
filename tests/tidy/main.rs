//! Checks beyond the compiler: dependencies between crates, import cycles, migrations, old formats, paths in the documentation,
//! forbidden words, type names, file layout, alert rules.

mod circles;
mod dependencies;
mod documents;
mod formats;
mod imports;
mod layers;
mod migrations;
mod monitoring;
mod names;
mod packages;
mod promql;
mod released;
mod requests;
mod sources;
mod words;
mod workflows;
