//! The simulated fleets are small, so this checks that their reports wait all the same.

use std::process::Command;

#[test]
fn reports_wait_in_one_of_the_first_scenarios() {
    let has_delays = |seed: &str| {
        let run = Command::new(env!("CARGO_BIN_EXE_fleet-sim")).args(["one", seed]).output().expect("a run");
        String::from_utf8_lossy(&run.stdout).contains("delays its report")
    };
    assert!(["0", "3", "6"].into_iter().any(has_delays));
}
