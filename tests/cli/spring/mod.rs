//! `guardian import --from spring` gives what Spring gives, or says why it cannot.

mod oracle;
mod rules;
mod served;
mod trees;
