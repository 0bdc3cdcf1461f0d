//! Tests of the syntaxes that users write.

mod causes;
mod comments;
mod public_cases;
mod syntaxes;
