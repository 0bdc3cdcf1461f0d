//! The text of `/metrics`, parsed strictly.

use std::collections::{BTreeMap, BTreeSet};

/// Every sample of a scrape.
#[derive(Clone, Debug)]
pub struct Metrics {
    samples: BTreeMap<String, f64>,
    families: BTreeSet<String>,
}

impl Metrics {
    /// Parses the text format; panics with the first invalid line.
    pub fn parse(text: &str) -> Self {
        let mut samples = BTreeMap::new();
        let mut families = BTreeSet::new();
        for line in text.lines().filter(|line| !line.is_empty()) {
            if let Some(comment) = line.strip_prefix('#') {
                let mut words = comment.split_whitespace();
                let kind = words.next();
                let name = words.next();
                assert!(matches!(kind, Some("HELP" | "TYPE")), "neither HELP nor TYPE: {line}");
                families.extend(name.map(str::to_owned));
                continue;
            }
            let (series, value) = line.rsplit_once(' ').unwrap_or_else(|| panic!("no value: {line}"));
            let value = value.parse().unwrap_or_else(|_| panic!("not a number: {line}"));
            assert!(
                samples.insert(series.to_owned(), value).is_none(),
                "a second sample of a series: {line}"
            );
        }
        Self { samples, families }
    }

    /// The sum of the samples of `name` that have all `labels`, such as `status="200"`.
    pub fn sum(&self, name: &str, labels: &[&str]) -> f64 {
        let of_name = |series: &str| series.split('{').next() == Some(name);
        let has_all = |series: &str| labels.iter().all(|label| series.contains(label));
        self.samples
            .range(name.to_owned()..)
            .take_while(|(series, _)| series.starts_with(name))
            .filter(|(series, _)| of_name(series) && has_all(series))
            .map(|(_, value)| value)
            .sum()
    }

    /// Every series with its labels.
    pub fn series(&self) -> impl Iterator<Item = &str> {
        self.samples.keys().map(String::as_str)
    }

    /// Whether the metric has a `HELP` or `TYPE` line.
    pub fn has(&self, family: &str) -> bool {
        self.families.contains(family)
    }
}
