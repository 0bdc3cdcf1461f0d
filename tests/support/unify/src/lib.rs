//! Feature unification: enables every feature of a dependency that any test needs, so that the simulation and
//! the tests share one build of their dependencies. The released program never depends on this crate.
