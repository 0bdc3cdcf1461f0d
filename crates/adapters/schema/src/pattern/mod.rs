//! ECMA-262 regular expressions with the `u` flag. Patterns that cannot be matched in linear time are refused.

mod classes;
mod parse;
#[cfg(test)]
mod tests;

pub(crate) use parse::{PatternFault, parse};

use regex_automata::hybrid::dfa::{self, DFA};
use regex_automata::nfa::thompson::pikevm::{self, PikeVM};
use regex_automata::nfa::thompson::{NFA, WhichCaptures};
use regex_automata::util::pool::Pool;
use regex_automata::{Anchored, Input};
use regex_syntax::hir::Hir;
use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};

/// Maximum size of the automaton of one pattern, in bytes.
const PATTERN_BYTES_MAX: usize = 1024 * 1024;
/// Capacity of the state cache of one pattern, in bytes.
const PATTERN_CACHE_BYTES: usize = 256 * 1024;
/// How often the state cache may fill up before a search may fall back from the lazy DFA to the NFA.
const CACHE_FILLED_MAX: usize = 3;
/// The second condition for that fallback: the search has read fewer than this many bytes of text per cached state.
const BYTES_PER_STATE_MIN: usize = 10;
/// Fixed cost of a match, in steps.
const STEPS_PER_MATCH: u64 = 3;
/// Bytes of text that the lazy DFA reads in one step.
const BYTES_PER_STEP: u64 = 16;
/// States that the NFA visits in one step.
const STATES_PER_STEP: u64 = 4;

type MatcherCaches = (dfa::Cache, pikevm::Cache);
type MakeCaches = Box<dyn Fn() -> MatcherCaches + Send + Sync + UnwindSafe + RefUnwindSafe>;

/// A compiled pattern.
pub(crate) struct CompiledPattern {
    fast: DFA,
    slow: PikeVM,
    caches: Pool<MatcherCaches, MakeCaches>,
}

impl fmt::Debug for CompiledPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pattern").finish_non_exhaustive()
    }
}

impl CompiledPattern {
    /// Compiles a pattern. Returns the reason if it is refused.
    pub(crate) fn new(text: &str) -> Result<Self, String> {
        Self::of(&parse(text).map_err(|fault| fault.to_string())?)
    }

    /// Compiles a pattern as the first release did: by the syntax of the `regex` crate, after the translation of the
    /// `jsonschema` library. `None` if that release refused it.
    pub(crate) fn of_first_release(text: &str) -> Option<Self> {
        Self::of(&regex_syntax::parse(&jsonschema_regex::to_rust_regex(text).ok()?).ok()?).ok()
    }

    fn of(hir: &Hir) -> Result<Self, String> {
        let too_large = || format!("the pattern needs more than {PATTERN_BYTES_MAX} bytes of memory");
        let config = NFA::config()
            .utf8(true)
            .nfa_size_limit(Some(PATTERN_BYTES_MAX))
            .which_captures(WhichCaptures::None);
        let nfa = NFA::compiler().configure(config).build_from_hir(hir).map_err(|_| too_large())?;
        let config = DFA::config()
            .cache_capacity(PATTERN_CACHE_BYTES)
            .skip_cache_capacity_check(true)
            // Only patterns of the first release have such boundaries. Text outside ASCII then needs the NFA.
            .unicode_word_boundary(true)
            .minimum_cache_clear_count(Some(CACHE_FILLED_MAX))
            .minimum_bytes_per_state(Some(BYTES_PER_STATE_MIN));
        let fast = DFA::builder().configure(config).build_from_nfa(nfa.clone()).map_err(|_| too_large())?;
        let slow = PikeVM::new_from_nfa(nfa).map_err(|_| too_large())?;
        let for_fast = fast.clone();
        let for_slow = slow.clone();
        let make: MakeCaches = Box::new(move || (for_fast.create_cache(), for_slow.create_cache()));
        Ok(Self { fast, slow, caches: Pool::new(make) })
    }

    /// The memory of the automaton, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.slow.get_nfa().memory_usage()
    }

    /// The number of steps of a match in the worst case, in which every state is visited for every byte.
    pub(crate) fn steps_max(&self, text: &str) -> u64 {
        let states = self.slow.get_nfa().states().len() as u64;
        (text.len() as u64 + 1).saturating_mul(1 + states / STATES_PER_STEP)
    }

    /// Whether the pattern matches anywhere in the text; `None` if `charge` refuses the steps.
    pub(crate) fn is_match(&self, text: &str, charge: &mut impl FnMut(u64) -> bool) -> Option<bool> {
        let length = text.len() as u64;
        if !charge(STEPS_PER_MATCH + length / BYTES_PER_STEP) {
            return None;
        }
        let input = Input::new(text).anchored(Anchored::No).earliest(true);
        let mut caches = self.caches.get();
        let (fast, slow) = &mut *caches;
        if let Ok(found) = self.fast.try_search_fwd(fast, &input) {
            return Some(found.is_some());
        }
        if !charge(self.steps_max(text)) {
            return None;
        }
        Some(self.slow.is_match(slow, input))
    }
}
