//! Tests of the use cases with fake ports: authorisation, checks, retries, lists.

mod access;
mod all_projects;
mod bases;
mod configs;
mod contention;
mod copies;
mod drop_in;
mod edits;
mod exemptions;
mod failures;
mod fleet;
mod fleet_time;
mod harm;
mod inherited_bindings;
mod kept_values;
mod lagging_retries;
mod large_documents;
mod large_transactions;
mod last_use;
mod layer_reads;
mod layer_refusals;
mod layer_transfer;
mod layered;
mod layers;
mod lists;
mod metric_checks;
mod other_environments;
mod overtaken;
mod past;
mod patches;
mod promise;
mod promotions;
mod protection;
mod purges;
mod ratchet;
mod references;
mod replays;
mod restored;
mod retention;
mod rollout_reasons;
mod schemas;
mod segments;
mod state_stream;
mod transfer;
mod unchanged;
mod upgrades;
mod warnings;
mod watch;
mod webhooks;
mod world;

use application::testing::{SingleNode, application, conformance};

#[tokio::test]
async fn the_fake_passes_the_conformance_tests() {
    let node = SingleNode::new();
    conformance::check_all(&node, &node).await;
}

#[tokio::test]
async fn the_conformance_tests_pass_on_a_cluster_with_data() {
    let test = application();
    conformance::check_all(&*test.node, &*test.node).await;
}
