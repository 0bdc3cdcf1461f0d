//! Tests of the syntaxes that users write.

mod public_cases;
mod syntaxes;
