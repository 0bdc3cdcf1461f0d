//! Tests of the syntaxes that users write.

mod causes;
mod public_cases;
mod syntaxes;
