//! Tests of the checker: a correct model has no violations; each bug of the model and each modification of a
//! correct history violates the expected rule.

mod audit_chain;
mod broken;
mod consistency;
mod correct;
mod corrupt;
mod model;
mod reviews;
mod run;
mod text;
mod watches;
