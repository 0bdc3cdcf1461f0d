//! A cluster whose upgrade is not complete activates the newest format version only when all members support it.

use application::Error;
use application::ports::{MemberFault, MemberRefusal};
use application::testing::application;
use domain::FORMAT_VERSION_MAX;

#[tokio::test]
async fn the_activation_waits_for_every_member() {
    let test = application();
    test.node.lower_version();
    let cluster = &test.application.cluster;
    test.node.refuse_members(Some(MemberFault::Outdated));
    assert_eq!(cluster.is_upgraded().await, Some(false));
    let refused = cluster.activate_version(&test.admin).await;
    let outdated = |refusal: &MemberRefusal| refusal.fault == MemberFault::Outdated;
    assert!(matches!(&refused, Err(Error::Member(refusal)) if outdated(refusal)), "{refused:?}");
    test.node.refuse_members(None);
    assert_eq!(cluster.is_upgraded().await, Some(true));
    let proposals = test.node.proposals();
    for _ in 0..2 {
        let active = cluster.activate_version(&test.admin).await.expect("all members support it");
        assert_eq!(active.item, FORMAT_VERSION_MAX);
    }
    assert_eq!(test.node.proposals(), proposals + 1, "the second activation changes nothing");
}
