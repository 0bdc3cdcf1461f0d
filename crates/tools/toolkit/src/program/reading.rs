//! What the metrics of a program say about its work since they were read last.

use guardian_client::ObservedRequest;
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::time::Duration;

/// The difference between two scrapes, without the agent's own requests.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct WorkReading {
    /// The name of the program or library whose metrics were found.
    pub format: Option<&'static str>,
    /// The requests that have ended.
    pub results: Vec<ResultGroup>,
    /// The number of requests that are open now, if that is known.
    pub open: Option<u64>,
    /// Zero if it is not known.
    pub oldest_open: Duration,
    /// The number of open requests that have become slow.
    pub overdue: u64,
    /// The number of lines that could not be read.
    pub unreadable: u64,
}

/// Requests that have ended in the same way.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ResultGroup {
    pub count: u64,
    /// The lowest status of a class stands for that class. `None` if the callers left before the response.
    pub status: Option<u16>,
    /// A method and a pattern, or `backend` and the name of a proxy's backend.
    pub route: Option<(String, String)>,
    pub duration: Option<Duration>,
    /// Whether they were among the `overdue` of a reading.
    pub is_overdue: bool,
}

impl WorkReading {
    /// The number of requests that have ended.
    pub(super) fn ended(&self) -> u64 {
        self.results.iter().fold(0, |sum, group| sum.saturating_add(group.count))
    }

    /// Each request that has ended. Metrics do not have their order, and group by group, a usual share of errors would
    /// look like a run. So each group is spread evenly over the reading.
    pub(super) fn requests(&self) -> impl Iterator<Item = ObservedRequest<'_>> {
        // The next request of each group: its place in the reading, the index of the group, and its number in that group.
        let turn = |at: usize, number: u64| {
            let count = self.results[at].count;
            (number < count)
                .then(|| Reverse((((u128::from(number) * 2 + 1) << 32) / u128::from(count), at, number)))
        };
        let mut turns: BinaryHeap<_> = (0..self.results.len()).filter_map(|at| turn(at, 0)).collect();

        std::iter::from_fn(move || {
            let Reverse((_, at, number)) = turns.pop()?;
            turns.extend(turn(at, number + 1));
            Some(self.results[at].request())
        })
    }
}

impl ResultGroup {
    fn request(&self) -> ObservedRequest<'_> {
        let mut request = ObservedRequest::new(self.status);
        match &self.route {
            Some((kind, name)) if kind == "backend" => request.backend = Some(name),
            Some((method, pattern)) => {
                request.method = method;
                request.pattern = Some(pattern);
            }
            None => {}
        }
        request.duration = self.duration;
        request.is_overdue = self.is_overdue;
        request
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_usual_share_of_errors_makes_no_run() {
        let group = |count, status| ResultGroup { count, status: Some(status), ..ResultGroup::default() };
        let results = vec![group(6, 200), group(0, 404), group(2, 500)];
        let reading = WorkReading { results, ..WorkReading::default() };
        let statuses: Vec<_> = reading.requests().filter_map(|request| request.status).collect();
        assert_eq!(statuses, [200, 200, 500, 200, 200, 200, 500, 200]);
    }
}
