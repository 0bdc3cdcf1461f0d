//! Notices harm after a change without stages, and opens the alert `harm_after_change`. It never undoes anything.
//!
//! Every ten seconds, the leader adds the new reports of each service group to its `timeline`, and its ended processes
//! to its `exits`. If a config that the group reads has changed, the `group` keeps its past for five minutes, and
//! compares the present with it. So the cost does not grow with the number of writes. Once there is a symptom,
//! `suspects` reads the history of the changed configs. The `alert` lasts until `recovery` sees the group well again.

mod alert;
mod environment;
mod exits;
mod group;
mod job;
mod recovery;
mod suspects;
mod symptoms;
mod timeline;
