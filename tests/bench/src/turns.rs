//! The order of alternating turns, and the summary of a figure over them.

use std::fmt;

use serde::Serialize;

/// The index of the system for each turn. Every second round is reversed, so that a drift of the machine's speed
/// favours no system.
pub fn order(systems: usize, rounds: usize) -> impl Iterator<Item = usize> {
    (0..rounds)
        .flat_map(move |round| (0..systems).map(move |at| if round % 2 == 0 { at } else { systems - 1 - at }))
}

/// One figure in each round, with the median and the range.
#[derive(Debug, Serialize)]
pub struct Spread {
    pub median: f64,
    pub range: (f64, f64),
    pub by_round: Vec<f64>,
}

impl Spread {
    /// Needs at least one value.
    pub fn new(values: impl IntoIterator<Item = f64>) -> Self {
        let by_round: Vec<f64> = values.into_iter().collect();
        let mut sorted = by_round.clone();
        sorted.sort_by(f64::total_cmp);
        let last = sorted.len() - 1;
        let median = f64::midpoint(sorted[last / 2], sorted[last.div_ceil(2)]);
        Self { median, range: (sorted[0], sorted[last]), by_round }
    }

    /// Divides each round of `of` by the same round of `to`.
    pub fn ratio(of: &[f64], to: &[f64]) -> Self {
        Self::new(of.iter().zip(to).map(|(of, to)| of / to))
    }
}

impl fmt::Display for Spread {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { median, range: (lowest, highest), by_round } = self;
        write!(formatter, "{median:.2} ({lowest:.2} to {highest:.2}) {by_round:.2?}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_second_round_is_reversed() {
        assert_eq!(order(3, 3).collect::<Vec<_>>(), [0, 1, 2, 2, 1, 0, 0, 1, 2]);
    }

    #[test]
    fn a_ratio_is_of_rounds_with_the_same_number() {
        let ratio = Spread::ratio(&[2.0, 6.0, 3.0], &[2.0, 3.0, 6.0]);
        assert_eq!(ratio.to_string(), "1.00 (0.50 to 2.00) [1.00, 2.00, 0.50]");
    }

    #[test]
    fn the_median_of_an_even_count_is_between_two_values() {
        assert!(Spread::new([9.0, 1.0, 2.0, 3.0]).to_string().starts_with("2.50 "));
    }
}
