//! The seeds of every CI run, and their committed outcomes. A seed determines its whole run, so the outcomes are
//! compared exactly, and a changed verdict shows in a diff.

use crate::routes::{
    CONTROL_CASES, FIRST_CONTROL_SEED, FIRST_ROUTE_SEED, FIRST_SERVICE_SEED, RouteCase, SERVICE_CASES,
};
use crate::summary::SeedRun;
use std::collections::BTreeSet;
use std::fs;
use std::ops::Range;

/// Situations that occur in about one of 10,000 scenarios, and that only a rule of their own gets right. Their
/// clients report no measures.
pub const RARE_SEEDS: &[u64] = &[
    106_811, // A hang in the guard less than triples the goodbyes of recycled workers.
    107_637, // A deploy says its goodbyes to a node that is cut off.
    108_646, // Members are replaced for ever, and none of them bakes.
    108_993, // An old client dies together with its node, and returns after the bake.
    202_249, // An old client returns to a node that is cut off before its first report.
    207_336, // A host dies just before the stage in which three members do.
    208_278, // A young worker loses its host, and serves again when the cohort opens.
    209_721, // A single recycled worker hangs in the guard, and only its last processes are remembered.
];
/// The same in scenarios with measures.
pub const RARE_WORK_SEEDS: &[u64] = &[
    5_594,   // A single instance gets company that shares its errors, and only its signals show them.
    500_255, // In the guard, all processes exit cleanly and stay away.
    500_403, // Old clients keep exiting before they report the change, and the leader changes.
    501_747, // A single instance gets company, and leaves its pool with more than the share of the rest.
    502_905, // The cohort loses its traffic, and all stable instances are new.
    503_353, // A single instance gets company that shares its errors.
    503_738, // Another rollout restarts a hung instance.
    504_207, // A scanner on a stable instance looks like an outage that the change repairs.
    505_044, // An instance that was dismissed as idle looks busy by its past.
    506_693, // An instance of the cohort restarts at a node that then freezes.
    506_911, // An instance spins that has only just got its traffic.
    509_018, // The median of the only stable instance jumps while the cohort is slow.
    509_973, // In the guard, all processes of one service exit cleanly and stay away.
    700_813, // A hang of an older change outlasts the undo of a newer one.
    900_089, // A deploy takes away a single instance whose calls are suspect.
    901_390, // An instance restarts while the whole cohort is switched back.
];
const ORDINARY_SEEDS: Range<u64> = 0..80;
/// One for each case.
const ROUTE_SEEDS: Range<u64> = FIRST_ROUTE_SEED..FIRST_ROUTE_SEED + RouteCase::COUNT;
/// Three for each case.
const SERVICE_SEEDS: Range<u64> = FIRST_SERVICE_SEED..FIRST_SERVICE_SEED + 3 * SERVICE_CASES.len() as u64;
const CONTROL_SEEDS: Range<u64> = FIRST_CONTROL_SEED..FIRST_CONTROL_SEED + 2 * CONTROL_CASES.len() as u64;
const RARE_ROUTE_SEEDS: &[u64] = &[
    10_000_700_015, // A single worker is recycled more often in a held stage than its processes are remembered.
    10_000_800_227, // By chance, the last calls of a route before the rollout were refused.
    10_000_901_801, // The only broken pod is being recycled when the switch back begins.
    10_000_902_430, // An outage of the first stage becomes suspect only in the last.
    20_000_005_051, // A rare route has too few calls to show that an outage is over.
    30_000_005_103, // A route that becomes slow was first reported for a run, without its durations.
    30_000_005_249, // In an outage of the whole service, one route looks worse than its control by chance.
];

const OUTCOMES_FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/outcomes.txt");
const HEADER: &str = "\
# How each fixed seed of the fleet simulation ends. `scripts/fleet-sim one SEED` shows why.
# Columns: seed, harm, end. `excused by` names a reason of src/promises.rs to allow an escape.
# `UPDATE=1 scripts/fleet-sim fixed` writes this file. Explain each changed line in the commit.
";

pub fn seeds() -> Vec<u64> {
    let fleets = ORDINARY_SEEDS.chain([RARE_SEEDS, RARE_WORK_SEEDS].concat());
    let routes = ROUTE_SEEDS.chain(RARE_ROUTE_SEEDS.iter().copied());
    fleets.chain(routes).chain(SERVICE_SEEDS).chain(CONTROL_SEEDS).collect()
}

/// Prints the faults of these runs, and returns whether there is none. With `UPDATE=1`, first writes their outcomes.
pub fn check(runs: &[SeedRun]) -> bool {
    let lines: Vec<String> = runs.iter().map(outcome).collect();
    let actual = format!("{HEADER}{}\n", lines.join("\n"));
    if std::env::var("UPDATE").is_ok_and(|value| value == "1") {
        fs::write(OUTCOMES_FILE, &actual).expect("the outcomes can be written");
    }
    let committed = fs::read_to_string(OUTCOMES_FILE).expect("the outcomes can be read");

    // An update must not accept a broken rule.
    let broken = runs.iter().filter(|run| run.has_violation());
    let mut faults: Vec<String> =
        broken.map(|run| format!("Seed {} breaks a rule.", run.scenario.seed)).collect();
    if committed != actual {
        faults.push(format!(
            "The outcomes differ from tests/fleet/outcomes.txt. If that is intended, run with UPDATE=1.\n{}",
            difference(&committed, &actual)
        ));
    }

    for fault in &faults {
        println!("FAILED: {fault}");
    }
    if faults.is_empty() {
        println!("ok: {} outcomes as committed", runs.len());
    }
    faults.is_empty()
}

/// One line with the harm, the verdict on each change, and the judgement of the checker. It has no times and no
/// sentences, which change without a change of the verdict.
fn outcome(run: &SeedRun) -> String {
    let SeedRun { scenario, result } = run;
    let harmless = || {
        scenario.routes.as_ref().map_or("harmless".to_owned(), |routes| format!("harmless {:?}", routes.case))
    };
    let harm = run.harm().unwrap_or_else(harmless);
    let verdicts = (0..scenario.changes.len()).map(|change| match result.verdicts.get(&change) {
        Some(verdict) => format!("change {} {verdict}", change + 1),
        None => format!("change {} has no verdict", change + 1),
    });
    let excuse = result.excuse.map(|excuse| format!("excused by {excuse:?}"));
    let violations = result.violations.keys().map(|kind| format!("BREAKS {kind:?}"));

    let parts: Vec<String> = verdicts.chain(excuse).chain(violations).collect();
    format!("{:<6} {harm:<14} {}", scenario.seed, parts.join("; "))
}

/// The lines that only one of the texts has, with those of one seed next to each other.
fn difference(committed: &str, actual: &str) -> String {
    let committed: BTreeSet<&str> = committed.lines().collect();
    let actual: BTreeSet<&str> = actual.lines().collect();

    let marked = committed.symmetric_difference(&actual).map(|line| {
        let sign = if actual.contains(line) { '+' } else { '-' };
        format!("{sign} {line}")
    });
    marked.collect::<Vec<_>>().join("\n")
}
