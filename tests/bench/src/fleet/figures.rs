//! The named figures of a turn, and the table that compares them.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use serde_json::{Value, json};

use crate::turns::Spread;

#[derive(Default)]
pub struct Figures {
    /// The turns of a column have the same names in the same order.
    values: Vec<(String, f64)>,
    /// Reports, refusals and retries. What did not happen is absent.
    counts: BTreeMap<String, u64>,
}

impl Figures {
    pub fn add(&mut self, name: impl Into<String>, value: f64) {
        self.values.push((name.into(), value));
    }

    pub fn get(&self, name: &str) -> Result<f64> {
        let found = self.values.iter().find(|(known, _)| known == name);
        Ok(found.with_context(|| format!("no figure {name}"))?.1)
    }

    pub fn count(&mut self, name: &str, times: u64) {
        *self.counts.entry(name.to_owned()).or_default() += times;
    }
}

/// The turns of one system or size.
pub struct Column {
    pub name: String,
    pub turns: Vec<Figures>,
}

impl Column {
    fn spread(&self, figure: &str) -> Option<Spread> {
        let values: Option<Vec<f64>> = self.turns.iter().map(|turn| turn.get(figure).ok()).collect();
        values.map(Spread::new)
    }
}

/// Prints each figure of the first column with its turns, and its ratio to each other column that has it. Returns the
/// same as JSON.
pub fn compare(columns: &[Column]) -> Value {
    let mut report = json!({});
    println!();
    for (name, _) in &columns[0].turns[0].values {
        let mut cells: Vec<_> =
            columns.iter().filter_map(|column| Some((column.name.clone(), column.spread(name)?))).collect();
        let others = cells[1..].iter().filter(|(_, to)| to.range.0 > 0.0);
        let ratios: Vec<_> = others
            .map(|(title, to)| {
                (format!("ratio to {title}"), Spread::ratio(&cells[0].1.by_round, &to.by_round))
            })
            .collect();
        cells.extend(ratios);
        print!("{name:<52}");
        for (title, spread) in &cells {
            print!("  {title} {:<9.2}", spread.median);
            report["figures"][name][title] = json!(spread);
        }
        for (_, spread) in cells.iter().filter(|(_, spread)| spread.by_round.len() > 1) {
            print!(" {:.2?}", spread.by_round);
        }
        println!();
    }
    for Column { name: column, turns } in columns {
        println!("\n{column}: reports, refusals and retries in each turn");
        for name in turns.iter().flat_map(|turn| turn.counts.keys()).collect::<BTreeSet<_>>() {
            let counts: Vec<_> =
                turns.iter().map(|turn| turn.counts.get(name).copied().unwrap_or(0)).collect();
            println!("  {name:<78} {counts:?}");
            report["counts"][column][name] = json!(counts);
        }
    }
    report
}
