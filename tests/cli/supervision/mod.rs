//! `guardian run` and `guardian watch` as supervisors: process trees, signals, terminals, pipes and PID 1.

mod forms;
mod job_control;
mod pipes;
mod signals;
pub mod supervisor;
mod trees;
