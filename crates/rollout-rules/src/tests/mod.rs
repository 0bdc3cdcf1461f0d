//! The cases of each rule.
