//! Byte-exact JSON.
//!
#![doc = include_str!("../README.md")]

mod compact;
mod credentials;
mod diff;
mod edit;
mod line_hunks;
mod merge;
mod node;
mod number;
mod parse;
mod password_mask;
mod patch;
mod places;
mod pointer;
mod search;
mod suspect_lines;
mod suspicion;
#[cfg(test)]
mod tests;
mod three_way;
mod unified;
mod visit;

pub use compact::{CompactError, compact, is_nested_deeper};
pub use credentials::{SuspectValue, visit_suspects};
pub use diff::{JsonChange, changes, replacement};
pub use edit::{PlaceSet, parents};
pub use line_hunks::{LineHunk, line_hunks};
pub use merge::{compose, merge, merge_patch};
pub use node::{JsonMember, JsonNode};
pub use parse::{NESTING_MAX, parse};
pub use password_mask::PasswordMask;
pub use patch::{JsonOperation, JsonOperations, PatchError, PatchLimits, PatchedDocument};
pub use places::PlaceFault;
pub use search::SearchText;
pub use suspect_lines::{CommentSearch, StringSuspicion, SuspectLine, examine_string};
pub use suspicion::{Suspicion, is_placeholder, suspicion};
pub use three_way::{MergeConflict, MergeSide, ThreeVersions, ThreeWayMerge};
pub use unified::{DiffSide, unified};
pub use visit::{JsonPlace, visit};
