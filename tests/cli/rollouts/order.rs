//! Environments in order, judged by the values with which real processes were started.

use super::running::RunningFleet;
use std::fs::read_to_string;

#[tokio::test]
async fn a_bad_change_to_a_base_stops_in_staging_and_a_good_one_takes_the_regions_in_turn() {
    let mut fleet = RunningFleet::new(&[
        "set db 10",
        "env create staging --base default",
        "env create prod-eu --base default",
        "env create prod-us --base default",
        "policy set prod-eu --approvals 0 --min-stages 50% --min-bake 0 --min-guard 0",
        "policy set prod-us --approvals 0 --min-stages 50% --min-bake 0 --min-guard 0",
        "env protect prod-eu --after prod-us",
    ])
    .await;
    for environment in ["staging", "prod-eu", "prod-us"] {
        fleet.start("web", &format!("{environment}/db"), 2).await;
    }
    let shell = &fleet.shell;
    assert!(shell.run_line("env protect prod-us --after prod-eu").err.contains("would close a circle"));
    let preview = shell.run_line("set db 20 --dry-run");
    let order = "It goes to staging, then to prod-us, then to prod-eu.";
    assert!(format!("{}{}", preview.out, preview.err).contains(order), "{preview:?}");

    shell.write("fatal.web", "20\n");
    shell.run_line("set db 20 --bake 1h --wait").fails(13);
    assert!(fleet.starts("web-staging", 20) > 0);
    assert_eq!(fleet.starts("web-prod", 20), 0);

    fleet.runs("web-staging-0", 10).await;
    fleet.runs("web-staging-1", 10).await;
    fleet.lists_healthy("-e staging", 2).await;
    shell.run_line("set db 30 --wait").ok();
    fleet.runs("web-prod-eu-0", 30).await;
    fleet.runs("web-prod-eu-1", 30).await;
    let log = read_to_string(shell.path("ran.30")).expect("the log");
    let mut environments: Vec<_> = log.lines().map(|id| id.trim_end_matches(['-', '0', '1'])).collect();
    environments.dedup();
    assert_eq!(environments, ["web-staging", "web-prod-us", "web-prod-eu"]);
}
