//! The checks that are too expensive for the replicated log: documents against their schemas, the effective documents
//! of every environment above a changed layer, and contracts. A command carries what was checked, and `decide` refuses
//! it if that has moved.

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
