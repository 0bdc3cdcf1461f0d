//! One test for each rule, with the rule's name. The expected values come from `docs/development/rollout-rules.md`.

mod cohort;
mod control;
mod exits;
mod failures;
mod guards;
mod measures;
mod metric_checks;
mod pace;
mod passing;
mod restarts;
mod routes;
mod signals;
mod starts;
mod switch_back;
mod unhealthy;
mod untested;
mod waiting;
