//! The Rust client proposes changes, and never takes a request for a change that was made.

use super::team::Team;
use crate::dev_cluster::cluster;
use guardian_client::api::Code;
use guardian_client::{CallPrecondition, Client, Error, Method, ProposalOptions};

#[tokio::test]
async fn a_change_is_refused_proposed_applied_and_forced() {
    let team = Team::new().await;
    let cluster = cluster().await;
    let client = Client::builder().endpoints([cluster.url(0)]).api_key(cluster.api_key()).build();
    let project = client.expect("a client").project(team.author.variable("GUARDIAN_PROJECT"));
    let prod = project.environment("prod");
    let options = ProposalOptions::default();
    let put = |number: u8| prod.put("web", &number, CallPrecondition::Any);
    assert_eq!(put(2).await.expect_err("it is protected").code(), Some(Code::ApprovalRequired));
    assert_eq!(put(1).propose(&options).await.expect("no change"), None);

    // A deletion has no body, so any successful response would look like its result.
    let deletion = prod.call(Method::DELETE, &["configs", "web"]).precondition(CallPrecondition::Exists);
    let error = deletion.query("propose", true).send().await.expect_err("nothing was deleted");
    assert!(matches!(&error, Error::Proposed(request) if request.id == 1), "{error}");

    let request = put(2).propose(&options.replaces(1)).await.expect("accepted").expect("a request");
    assert_eq!((request.id, request.replaces, team.web().as_str()), (2, Some(1), "1"));
    team.approve("2");
    assert_eq!(project.apply_change(2).await.expect("it is approved").state, "applied");
    assert_eq!(put(3).emergency("outage").await.expect("an emergency change").meta.version, 3);
}
