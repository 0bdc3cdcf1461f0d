//! The work that one page of the search of all projects may do.

use crate::bases::counted;
use crate::world::*;
use application::overview::ConfigSelection;
use application::ports::Freshness;

/// Small documents need no wait, so only the yields let other requests run on the same thread.
#[tokio::test]
async fn a_search_yields_after_each_config() {
    let world = World::new().await;
    for n in 0..100 {
        world.put(&format!("k{n}"), "1").await;
    }

    let selection = ConfigSelection::default();
    let overview = &world.test.application.overview;
    let search = overview.search_all_projects(
        &world.test.admin,
        &selection,
        "none",
        page(10, None, None),
        Freshness::LINEARIZABLE,
    );
    let (found, polls) = counted(search).await;
    assert!(found.expect("allowed").items.is_empty());
    assert!(polls >= 100, "{polls} polls");
}
