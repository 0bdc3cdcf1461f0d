//! A change request after its submission: prints it, and follows it to its end.

mod announcement;
mod wait;

pub use announcement::{announce, warn_of_earlier_steps};
pub use wait::{RequestWait, WaitGoal, brief_request};
