//! The checks that are too expensive for the replicated log: documents against their schemas, the effective documents
//! of every environment above a changed layer, and contracts. A command carries what was checked, and `decide` refuses
//! it if that has moved.
//!
//! | Check | What the command carries | Rejection if that is outdated |
//! |---|---|---|
//! | a document against its schema | `ConfigWrite::checked`, the schema version | `CheckOutdated` |
//! | which values are sealed | `SealTerms::stamp` | `CheckOutdated` |
//! | effective documents | `Command::Layered`, with the revision of the view | `LayersChanged`, `TreeChanged` |
//! | contracts | `ContractVerdicts`, with the revision of the view | `ContractsOutdated` |
//!
//! After each of these rejections, `write::Attempts` repeats the checks on a linearizable view.

mod compare;
mod contract_cache;
mod contracts;
mod effective_archive;
mod layers;
mod metric_query;
mod schema;
mod segments;

pub(crate) use contracts::{ContractChecks, absence_violation, contract_schema, may_reach_contracts};
pub(crate) use effective_archive::EffectiveArchive;
pub(crate) use layers::CheckedChange;
pub(crate) use metric_query::check_variables;
pub(crate) use schema::{DocumentChecks, keeps_same, resulting_binding};
pub(crate) use segments::{concerns_segments, segment_users};
