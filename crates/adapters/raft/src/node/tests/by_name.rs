//! Tests of nodes that know each other by name: forming a cluster, and a lost disk.

use super::*;
use crate::node::auto_replace::SilentMembers;
use application::ports::{MemberFault, Membership as _, MembershipError};
use domain::{AdmissionRequest, MemberAddress, MemberId, MemberName, NewMember};
use std::sync::atomic::Ordering;

/// Retries a change until the cluster has the `expected` members: pairs of an id and whether the member is a voter.
async fn change(node: &RaftNode, command: Command, expected: &[(u64, bool)]) {
    let deadline = Instant::now() + DEADLINE;
    loop {
        // An attempt without a response may have succeeded.
        let _ = node.change(proposal(command.clone())).await;
        let members = members(node).await;
        if members == expected {
            return;
        }
        assert!(Instant::now() < deadline, "the members are {members:?}");
    }
}

/// Three nodes. The first was restarted as node 44 with a new disk. The others have the project `before`.
async fn with_a_lost_disk() -> Trio {
    let mut trio = Trio::new();
    trio.by_name = true;
    for n in 0..3 {
        trio.start(n).await;
    }
    trio.ready().await;
    assert!(matches!(create(trio.node(1), "before").await, Outcome::Accepted { .. }));
    trio.stop(0).await;
    std::fs::remove_dir_all(trio.folder(0)).expect("removed");
    trio.members[0].id = 44;
    trio.tls[0] = trio.tls[0].clone().claiming(44);
    trio.start(0).await;
    trio
}

/// Node 44, once it waits to join.
async fn waiting_member(trio: &Trio) -> NewMember {
    until("a node that waits to join", || trio.node(0).shared.joining.load(Ordering::Acquire)).await;
    let own = &trio.members[0];
    NewMember {
        id: MemberId::new(own.id).expect("an id"),
        name: MemberName::parse(&own.name).expect("a name"),
        peer_addr: MemberAddress::parse(&own.peer_addr).expect("an address"),
        api_url: MemberAddress::parse(&own.api_url).expect("an address"),
    }
}

fn fault<T>(result: Result<T, MembershipError>) -> Option<MemberFault> {
    match result {
        Err(MembershipError::Refused(refusal)) => Some(refusal.fault),
        _ => None,
    }
}

/// The members of a node, by id, and whether they vote.
async fn members(node: &RaftNode) -> Vec<(u64, bool)> {
    node.status().await.members.iter().map(|member| (member.id.get(), member.voter)).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_request_replaces_a_member_and_a_refused_one_removes_none() {
    let mut trio = with_a_lost_disk().await;
    let member = waiting_member(&trio).await;
    let replace = |member, old| {
        Command::AdmitMember(AdmissionRequest { member, learner: false, replaces: MemberId::new(old).ok() })
    };
    let absent =
        NewMember { peer_addr: MemberAddress::parse("127.0.0.1:1").expect("an address"), ..member.clone() };
    let leader = trio.leader().await;
    for (command, expected) in [
        (replace(absent, 11), MemberFault::Unreachable),
        (replace(member.clone(), 99), MemberFault::NotFound),
        (replace(member.clone(), 44), MemberFault::Exists),
    ] {
        let refused = trio.node(leader).change(proposal(command)).await;
        assert_eq!(fault(refused), Some(expected));
    }
    assert_eq!(members(trio.node(leader)).await, [(11, true), (22, true), (33, true)]);
    change(trio.node(1), replace(member.clone(), 11), &[(22, true), (33, true), (44, true)]).await;
    let voter_for_voter = trio.node(1).change(proposal(replace(member.clone(), 33))).await;
    assert_eq!(fault(voter_for_voter), Some(MemberFault::Exists));
    let repeated = trio.node(2).change(proposal(replace(member, 11))).await;
    assert!(!repeated.expect("a retry is safe").changed);
    for n in 0..3 {
        trio.stop(n).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unfinished_admission_blocks_the_next_one_until_it_is_cancelled() {
    let mut trio = with_a_lost_disk().await;
    let member = waiting_member(&trio).await;
    let address = |text| MemberAddress::parse(text).expect("an address");
    let id = MemberId::new(55).expect("an id");
    let name = MemberName::parse("absent").expect("a name");
    let absent = NewMember { id, name, peer_addr: address("127.0.0.1:1"), api_url: address("http://a") };
    let leader = trio.node(trio.leader().await);
    propose(
        leader,
        Command::AdmitMember(AdmissionRequest { member: absent, learner: false, replaces: None }),
    )
    .await;
    let replace =
        Command::AdmitMember(AdmissionRequest { member, learner: false, replaces: MemberId::new(11).ok() });
    assert_eq!(fault(leader.change(proposal(replace.clone())).await), Some(MemberFault::Busy));
    leader.change(proposal(Command::RetireMember { id })).await.expect("cancelled");
    change(leader, replace, &[(22, true), (33, true), (44, true)]).await;
    for n in 0..3 {
        trio.stop(n).await;
    }
}

/// All nodes stop after the state has accepted the replacement, and before the membership changes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_next_leader_finishes_an_interrupted_replacement() {
    let mut trio = with_a_lost_disk().await;
    let member = waiting_member(&trio).await;
    let replace =
        Command::AdmitMember(AdmissionRequest { member, learner: false, replaces: MemberId::new(11).ok() });
    for n in 1..3 {
        // The lock is never released, so this process cannot change the membership.
        std::mem::forget(trio.node(n).shared.changing.lock().await);
    }
    let outcome = trio.node(1).propose(proposal(replace)).await;
    assert!(matches!(outcome, Ok(Outcome::Accepted { .. })), "{outcome:?}");
    assert_eq!(members(trio.node(1)).await, [(11, true), (22, true), (33, true)]);
    for n in 1..3 {
        trio.stop(n).await;
    }
    for n in 1..3 {
        trio.start(n).await;
    }
    let deadline = Instant::now() + DEADLINE;
    while members(trio.node(1)).await != [(22, true), (33, true), (44, true)] {
        assert!(Instant::now() < deadline, "the members are {:?}", members(trio.node(1)).await);
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    assert!(has(trio.node(0), "before").await);
    for n in 0..3 {
        trio.stop(n).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_with_a_new_disk_is_replaced_automatically_if_allowed() {
    let mut trio = with_a_lost_disk().await;
    let others = [1, 2].map(|n| trio.nodes[n].clone().expect("runs"));
    let after = Duration::from_millis(400);
    let replacing = others.map(|node| {
        tokio::spawn(async move {
            let mut job = node.replacement_job(after);
            let handle = node.jobs().add("test");
            loop {
                tokio::time::sleep(job.plan().interval).await;
                let time = application::jobs::JobTime {
                    now: domain::Timestamp(0),
                    uptime: Duration::ZERO,
                    rested: Duration::ZERO,
                    term: None,
                };
                drop(job.run(time, &handle).await);
            }
        })
    });
    until("a new member", || trio.node(0).health().bootstrapped).await;
    assert!(has(trio.node(0), "before").await);
    replacing.iter().for_each(tokio::task::JoinHandle::abort);
    for n in 0..3 {
        trio.stop(n).await;
    }
}

/// The leader fails after it has removed the member, and before it has added the new node.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_next_leader_completes_an_automatic_replacement() {
    let mut trio = with_a_lost_disk().await;
    let leader = trio.leader().await;
    let next = trio.nodes[3 - leader].clone().expect("runs");
    let deadline = Instant::now() + DEADLINE;
    let mut silent = SilentMembers::default();
    while !silent.has_any() {
        assert!(Instant::now() < deadline, "the lost member responds");
        tokio::time::sleep(Duration::from_millis(10)).await;
        silent.watch(&next.shared).await;
    }
    let lost = MemberId::new(11).expect("an id");
    change(trio.node(leader), Command::RetireMember { id: lost }, &[(22, true), (33, true)]).await;
    let to = MemberId::new(next.shared.node_id).expect("an id");
    trio.node(leader).transfer(Some(to)).await.expect("transferred");
    until("the next leader", || next.shared.raft.is_leader()).await;
    while !next.status().await.members.iter().any(|member| member.id.get() == 44 && member.voter) {
        assert!(Instant::now() < deadline, "the new node has no vote");
        drop(silent.replace(&next.shared, Duration::ZERO).await);
    }
    drop(next);
    for n in 0..3 {
        trio.stop(n).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_with_a_new_disk_joins_under_a_new_id() {
    // The member that formed the cluster must not form another one.
    let mut trio = with_a_lost_disk().await;
    let member = waiting_member(&trio).await;
    let lost = MemberId::new(11).expect("an id");
    let admit =
        |learner| Command::AdmitMember(AdmissionRequest { member: member.clone(), learner, replaces: None });
    change(trio.node(1), Command::RetireMember { id: lost }, &[(22, true), (33, true)]).await;
    change(trio.node(1), admit(true), &[(22, true), (33, true), (44, false)]).await;
    until("a learner with the data", || trio.node(0).health().bootstrapped).await;
    change(trio.node(2), admit(false), &[(22, true), (33, true), (44, true)]).await;
    assert!(has(trio.node(0), "before").await);

    for n in 0..3 {
        trio.stop(n).await;
    }
    for n in 0..3 {
        trio.start(n).await;
    }
    trio.ready().await;
    assert!(has(trio.node(0), "before").await);
    for n in 0..3 {
        trio.stop(n).await;
    }
}
