//! Series of numbers with gaps: revisions and versions after a restore.
//!
//! Revisions, and the versions of a config or a schema, are consecutive numbers, except after a restore. A restored
//! cluster skips numbers, because clients may have seen those numbers with different content.

use serde::{Deserialize, Serialize};

/// The numbers that a series skips. Empty in a cluster that was never restored.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(transparent)]
pub struct NumberGaps(Box<[NumberGap]>);

/// A gap, given by the numbers just before and just after it.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
struct NumberGap {
    /// The last number before the gap; 0 if the series begins after the gap.
    after: u64,
    /// The first number after the gap.
    next: u64,
}

impl NumberGaps {
    /// Whether the series has no gaps.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns these gaps, plus a new gap if numbers are skipped between `last` and `next`.
    #[must_use]
    pub fn continued(&self, last: u64, next: u64) -> Self {
        if next <= last.saturating_add(1) {
            return self.clone();
        }
        Self(self.0.iter().copied().chain([NumberGap { after: last, next }]).collect())
    }

    /// The rank of `number`: how many numbers of the series are less than or equal to it. `number` may be in a gap.
    pub fn rank(&self, number: u64) -> u64 {
        let skipped = |gap: &NumberGap| number.min(gap.next.saturating_sub(1)).saturating_sub(gap.after);
        number.saturating_sub(self.0.iter().map(skipped).sum())
    }

    /// The number with this rank in the series. A rank past the end of the series gives a number that is not used yet.
    pub fn member(&self, rank: u64) -> u64 {
        self.0.iter().fold(rank, |number, gap| {
            let skipped = gap.next.saturating_sub(gap.after).saturating_sub(1);
            if number > gap.after { number.saturating_add(skipped) } else { number }
        })
    }

    /// Whether the number is not in a gap.
    pub fn has(&self, number: u64) -> bool {
        self.member(self.rank(number)) == number
    }

    /// How many numbers the series has from `from` (inclusive) to `to` (exclusive). Both bounds are at least 1 and may
    /// be in a gap.
    pub fn count(&self, from: u64, to: u64) -> u64 {
        let before = |number: u64| self.rank(number.saturating_sub(1));
        before(to).saturating_sub(before(from))
    }

    /// Starts at the first number of the series that is at least `from`, and returns the number `steps` positions
    /// later. `from` is at least 1.
    pub fn after(&self, from: u64, steps: u64) -> u64 {
        self.member(self.rank(from.saturating_sub(1)).saturating_add(steps).saturating_add(1))
    }

    /// The first number after the last gap; 0 without gaps.
    pub fn resumed_at(&self) -> u64 {
        self.0.last().map_or(0, |gap| gap.next)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The series 1, 2, 3, 10, 11, 20 and its gaps.
    fn series() -> (Vec<u64>, NumberGaps) {
        let members = vec![1, 2, 3, 10, 11, 20];
        let gaps =
            members.windows(2).fold(NumberGaps::default(), |gaps, pair| gaps.continued(pair[0], pair[1]));
        (members, gaps)
    }

    #[test]
    fn ranks_and_members_are_inverse() {
        let (members, gaps) = series();
        for (member, rank) in members.iter().zip(1..) {
            assert_eq!((gaps.rank(*member), gaps.member(rank)), (rank, *member));
        }
        assert_eq!((gaps.member(0), gaps.member(7)), (0, 21));
        let present: Vec<u64> = (1..=20).filter(|number| gaps.has(*number)).collect();
        assert_eq!(present, members);
        assert_eq!(gaps.resumed_at(), 20);
    }

    #[test]
    fn counts_and_steps_ignore_skipped_numbers() {
        let (members, gaps) = series();
        for from in 1..=20 {
            for to in from..=21 {
                let expected = members.iter().filter(|member| (from..to).contains(*member)).count();
                assert_eq!(gaps.count(from, to), expected as u64, "{from}..{to}");
            }
            let later: Vec<u64> = members.iter().copied().filter(|member| *member >= from).collect();
            for (steps, member) in (0..).zip(later) {
                assert_eq!(gaps.after(from, steps), member, "{steps} after {from}");
            }
        }
    }

    #[test]
    fn a_series_may_begin_after_a_gap() {
        let gaps = NumberGaps::default().continued(0, 100);
        assert_eq!((gaps.rank(100), gaps.member(1), gaps.count(1, 102)), (1, 100, 2));
        assert_eq!((gaps.rank(0), gaps.member(0), gaps.rank(99)), (0, 0, 0));
    }

    #[test]
    fn consecutive_numbers_leave_no_gap() {
        let gaps = NumberGaps::default().continued(4, 5);
        assert!(gaps.is_empty());
        assert_eq!((gaps.rank(9), gaps.member(9), gaps.count(3, 9), gaps.after(3, 2)), (9, 9, 6, 5));
        assert_eq!(gaps.resumed_at(), 0);
    }
}
