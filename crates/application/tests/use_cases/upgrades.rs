//! A cluster whose upgrade is not complete refuses changes that members with an older release could not read.

use application::ports::{MemberFault, MemberRefusal};
use application::testing::application;
use application::{Error, RequestContext};
use domain::FORMAT_VERSION_MAX;

#[tokio::test]
async fn newer_formats_are_refused_until_they_are_active() {
    let test = application();
    test.node.lower_version();
    let cluster = &test.application.cluster;
    let dry_run = RequestContext { dry_run: true, ..test.admin.clone() };
    for ctx in [&test.admin, &dry_run] {
        let refused = cluster.set_read_only(ctx, true).await;
        assert!(matches!(refused, Err(Error::VersionNotActive { needed: 2, active: 1 })), "{refused:?}");
    }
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
    cluster.set_read_only(&test.admin, true).await.expect("the format is active");
}
