//! The settings of this node and of the initial members.
//!
//! The settings contain either the node ids of all members or none. Without ids, a node with a new data folder
//! generates its id and finds the other members by name. All members can then use the same file.

use super::fault::Faults;
use super::{MemberEntry, Settings};
use crate::node_id;
use adapter_raft::type_config::PeerInfo;
use adapter_raft::{NodeMember, stored_node_id};
use domain::MemberId;
use std::collections::BTreeSet;
use std::path::Path;

/// This node and the declared members.
#[derive(Debug)]
pub(crate) struct DeclaredMembers {
    /// The id of this node.
    pub(crate) node_id: u64,
    /// This node, and the members whose ids are known.
    pub(crate) known: Vec<NodeMember>,
    /// The members whose ids are not known.
    pub(crate) named: Vec<PeerInfo>,
    /// Whether a new node waits until it is added to an existing cluster.
    pub(crate) join: bool,
}

/// Checks the settings of this node and the members; `None` if they are not valid. The id of this node may be read from
/// `data_dir`.
pub(crate) fn members(faults: &mut Faults, settings: &Settings, data_dir: &Path) -> Option<DeclaredMembers> {
    let declared = &settings.cluster.members;
    check_distinct(faults, declared);
    if declared.is_empty() {
        // An empty list is reported as a separate error.
        return None;
    }
    if declared.iter().any(|member| member.id.is_empty() != settings.node.id.is_empty()) {
        faults.add("node.id", "must be set if and only if the entries of cluster.members have ids");
        return None;
    }
    if settings.node.id.is_empty() { by_name(faults, settings, data_dir) } else { by_id(faults, settings) }
}

fn check_distinct(faults: &mut Faults, declared: &[MemberEntry]) {
    for (field, of) in [
        ("id", (|member| &member.id) as fn(&MemberEntry) -> &String),
        ("name", |member| &member.name),
        ("peer_addr", |member| &member.peer_addr),
        ("api_url", |member| &member.api_url),
    ] {
        let values: Vec<&String> = declared.iter().map(of).filter(|value| !value.is_empty()).collect();
        let distinct: BTreeSet<&String> = values.iter().copied().collect();
        if distinct.len() != values.len() {
            faults.add("cluster.members", format!("two members have the same {field}"));
        }
    }
}

fn by_id(faults: &mut Faults, settings: &Settings) -> Option<DeclaredMembers> {
    let node = &settings.node;
    let declared = &settings.cluster.members;
    if settings.cluster.join && declared.len() == 1 {
        faults.add("cluster.join", "needs at least one other member in cluster.members");
    }
    match declared.iter().find(|member| member.id == node.id) {
        None => faults.add("node.id", "must be the id of one of cluster.members"),
        Some(own) if own.name != node.name => {
            faults.add("node.name", "must match the name of the entry in cluster.members with this node.id");
        }
        Some(_) => (),
    }
    let id = |text: &str| MemberId::parse(text).map_or(0, MemberId::get);
    let node_id = faults.check("node.id", MemberId::parse(&node.id))?.get();
    let known = declared.iter().map(|member| with_id(id(&member.id), info(member))).collect();
    Some(DeclaredMembers { node_id, known, named: Vec::new(), join: settings.cluster.join })
}

fn by_name(faults: &mut Faults, settings: &Settings, data_dir: &Path) -> Option<DeclaredMembers> {
    let node = &settings.node;
    let (own, others): (Vec<&MemberEntry>, Vec<&MemberEntry>) =
        settings.cluster.members.iter().partition(|member| member.name == node.name);
    let is_initial = !own.is_empty();
    let listed = own.first().map(|member| info(member));
    let own = listed.unwrap_or_else(|| PeerInfo {
        name: node.name.clone(),
        peer_addr: node.peer_addr.clone(),
        api_url: node.api_url.trim_end_matches('/').to_owned(),
    });
    if !node.name.is_empty() {
        for (key, value) in [("node.peer_addr", &own.peer_addr), ("node.api_url", &own.api_url)] {
            if value.is_empty() {
                faults.add(key, "is required, because cluster.members does not list this member");
            }
        }
    }
    let stored = stored_node_id(data_dir)
        .map_err(|error| format!("the node id in {} cannot be read: {error}", data_dir.display()));
    let node_id = match faults.check("node.data_dir", stored)? {
        Some(id) => id,
        None => faults.check("node.id", node_id::random())?,
    };
    Some(DeclaredMembers {
        node_id,
        known: vec![with_id(node_id, own)],
        named: others.into_iter().map(info).collect(),
        join: settings.cluster.join || !is_initial,
    })
}

fn info(member: &MemberEntry) -> PeerInfo {
    PeerInfo {
        name: member.name.clone(),
        peer_addr: member.peer_addr.clone(),
        api_url: member.api_url.trim_end_matches('/').to_owned(),
    }
}

fn with_id(id: u64, info: PeerInfo) -> NodeMember {
    NodeMember { id, name: info.name, peer_addr: info.peer_addr, api_url: info.api_url }
}
