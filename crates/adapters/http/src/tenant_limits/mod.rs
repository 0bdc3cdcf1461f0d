//! What tenants share on this node: request slots, threads for large documents, unread responses, imports and exports.
//! Each is a [`limiter::Limiter`].

mod large_documents;
mod requests;
mod responses;
mod tenant;
mod transfers;

pub(crate) use large_documents::{DocumentThreads, TenantThreads};
pub(crate) use requests::{RequestSlot, RequestSlots, SlotPool};
pub(crate) use responses::{ReservedBytes, ResponseBudget};
pub use responses::{ResponseBudgetRules, ResponseReservation};
pub(crate) use tenant::Tenant;
pub(crate) use transfers::{ExportSlot, TransferSlots};
