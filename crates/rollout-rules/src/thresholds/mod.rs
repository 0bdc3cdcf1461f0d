//! The numbers by which the rules decide, by subject. `docs/development/rollout-rules.md` states most of them, so change both.
//!
//! Each comment says what its threshold is for. Where it gives no figures, the value is a judgement, which only the fleet
//! simulation checks. Figures of a *model* come from simplified versions of the rules, with which they were designed;
//! `docs/development/testing.md` has those of the real controller.
//!
//! Bounds that only limit what is shown or kept stand with their code.

pub(crate) mod calls;
pub(crate) mod forecast;
pub(crate) mod guards;
pub(crate) mod instances;
pub(crate) mod measures;
pub(crate) mod restarts;
pub(crate) mod stages;
