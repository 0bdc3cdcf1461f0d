//! Feature unification: enables every feature that the program, a test or the simulation needs. Cargo compiles a package
//! again for each set of features, so the scripts select this package too, and all of them share one build. The
//! released program never depends on this crate.
