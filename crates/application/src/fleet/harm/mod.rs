//! Notices harm after a change, and opens the alert `harm_after_change`. It never aborts or undoes anything.
//!
//! Every ten seconds, the leader adds the new reports of each service group to its `timeline`, and its ended processes
//! to its `exits`. After `changes` to configs, or `waves` of a rollout, every `group` of the environment keeps its past
//! for five minutes, and compares the present with it. So the cost does not grow with the number of writes. Harm that a
//! rollout or its guard reports is left to those `requests`. Once there is a symptom, `suspects` reads the history of
//! the changed configs. The `alert` lasts until `recovery` sees the group well again.

mod alert;
mod changes;
mod environment;
mod exits;
mod finding;
mod group;
mod job;
mod recovery;
mod requests;
mod routes;
mod runs;
mod suspects;
mod symptoms;
mod timeline;
mod waves;
