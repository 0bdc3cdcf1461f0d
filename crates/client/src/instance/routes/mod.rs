//! Counts the results of an application by route, as `sdks/conformance/routes.md` describes. It knows no framework.
//!
//! `RouteTable` has the rules. It does no I/O, and takes the time as milliseconds of a steady clock.

mod call;
mod changes;
mod counter;
mod counts;
mod entries;
mod file;
mod listing;
mod names;
mod paths;
mod results;
mod table;
#[cfg(test)]
mod tests;

pub(super) use call::{CallTarget, EvaluatedFlag, FAILED, FinishedCall};
pub(super) use changes::RunningChange;
pub(super) use counter::RouteCounter;
pub(super) use file::RouteFile;
