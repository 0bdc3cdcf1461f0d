//! The leader, according to the nodes' responses to `GET /api/v1/cluster`.

use serde_json::Value;

/// The index of the leader on which a majority of the nodes agrees. `views` has the response of each node, or
/// `None`.
pub fn agreed_leader(views: &[Option<Value>]) -> Option<usize> {
    let leads = |view: &&Value| view["leader_id"] == view["node_id"];
    let newest = views.iter().flatten().filter(leads).max_by_key(|view| term(view))?;
    let agrees = |view: &&Value| view["leader_id"] == newest["node_id"] && term(view) == term(newest);
    let majority = views.iter().flatten().filter(agrees).count() > views.len() / 2;
    let leader = views.iter().position(|view| view.as_ref() == Some(newest))?;
    majority.then_some(leader)
}

/// The Raft term in a node's view of the cluster.
pub fn term(view: &Value) -> u64 {
    view["term"].as_u64().or_else(|| view["term"].as_str()?.parse().ok()).unwrap_or_default()
}
