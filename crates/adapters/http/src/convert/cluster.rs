//! Bodies of the cluster. Ids are strings, because JavaScript rounds 63-bit numbers.

use super::invalid;
use super::project::DAY_MS;
use crate::problem::Problem;
use crate::times::rfc3339;
use application::UpdateMember;
use application::ports::{ClusterMember, ClusterStatus, MemberRole, View};
use domain::limits::RETENTION_AGE_MS_MAX;
use domain::{Header, MemberAddress, MemberId, MemberName, NewMember};
use guardian_api::{
    AuditRetentionBody, AuditRetentionChange, ChainAnchorBody, ClusterBody, MemberBody, MemberChange,
    NewMemberBody, RaftRoleBody, TransferBody,
};
use http::Uri;

pub(crate) fn cluster_body(status: &ClusterStatus, view: &View) -> ClusterBody {
    let header = view.state.header();
    ClusterBody {
        cluster_id: status.cluster_id.to_string(),
        node_id: status.node_id.to_string(),
        leader_id: status.leader_id.map(|id| id.to_string()),
        term: status.term,
        revision: header.revision.0,
        active_version: header.active_version,
        read_only: header.read_only,
        members: status.members.iter().map(member_body).collect(),
        audit_head: header.audit_head.to_string(),
    }
}

pub(crate) fn audit_retention_body(header: &Header) -> AuditRetentionBody {
    AuditRetentionBody {
        age_days: header.audit_retention_ms.map(|age| (age / DAY_MS).unsigned_abs()),
        entries: header.audit_entries(),
        anchor: header.chain_anchor.map(|anchor| ChainAnchorBody {
            revision: anchor.revision.0,
            created_at: rfc3339(anchor.at),
            head: anchor.head.to_string(),
        }),
    }
}

/// The retention in milliseconds; `None` retains all entries.
pub(crate) fn audit_retention_request(body: &AuditRetentionChange) -> Result<Option<i64>, Problem> {
    let days_max = RETENTION_AGE_MS_MAX / DAY_MS;
    let age_ms = |days: u64| match i64::try_from(days) {
        Ok(days) if (1..=days_max).contains(&days) => Ok(days * DAY_MS),
        _ => Err(invalid("age_days", &format!("must be 1 to {days_max}, or null to retain all entries"))),
    };
    body.age_days.map(age_ms).transpose()
}

pub(crate) fn member_body(member: &ClusterMember) -> MemberBody {
    MemberBody {
        id: member.id.to_string(),
        name: member.name.clone(),
        role: match member.role {
            MemberRole::Leader => RaftRoleBody::Leader,
            MemberRole::Follower => RaftRoleBody::Follower,
            MemberRole::Learner => RaftRoleBody::Learner,
        },
        voter: member.voter,
        reachable: member.reachable,
        applied_index: member.applied_index,
        lag: member.lag,
        peer_addr: member.peer_addr.clone(),
        api_url: member.api_url.clone(),
        release: member.release.clone(),
        disk_low: member.disk_low,
    }
}

pub(crate) fn update_member_request(body: &MemberChange, id: MemberId) -> Result<UpdateMember, Problem> {
    if body.peer_addr.is_none() && body.api_url.is_none() {
        return Err(invalid("peer_addr", "or api_url is required"));
    }
    let peer_addr = body.peer_addr.as_deref().map(peer_addr).transpose()?;
    Ok(UpdateMember { id, peer_addr, api_url: body.api_url.as_deref().map(api_url).transpose()? })
}

fn peer_addr(text: &str) -> Result<MemberAddress, Problem> {
    let rule = "must be host:port of at most 255 bytes, with a port from 1 to 65535";
    let address = MemberAddress::parse(text).ok().filter(|_| is_host_and_port(text));
    address.ok_or_else(|| invalid("peer_addr", rule))
}

fn api_url(text: &str) -> Result<MemberAddress, Problem> {
    let rule = "must be an http or https URL of at most 255 bytes, without a user, query or fragment";
    let text = text.trim_end_matches('/');
    let address = MemberAddress::parse(text).ok().filter(|_| is_api_url(text));
    address.ok_or_else(|| invalid("api_url", rule))
}

pub(crate) fn new_member(body: &NewMemberBody) -> Result<NewMember, Problem> {
    Ok(NewMember {
        id: member_id("id", &body.id)?,
        name: MemberName::parse(&body.name).map_err(|_| {
            invalid("name", &format!("must be 1 to 63 bytes and match {}", MemberName::PATTERN))
        })?,
        peer_addr: peer_addr(&body.peer_addr)?,
        api_url: api_url(&body.api_url)?,
    })
}

/// The member id in a field of a body.
pub(crate) fn member_id(field: &str, text: &str) -> Result<MemberId, Problem> {
    MemberId::parse(text).map_err(|error| {
        let message = error.to_string();
        invalid(field, message.strip_prefix("a member id ").unwrap_or(&message))
    })
}

fn is_host_and_port(text: &str) -> bool {
    let Some((host, port)) = text.rsplit_once(':') else { return false };
    let bracketed = host.starts_with('[') && host.ends_with(']');
    let host_is_valid =
        !host.is_empty() && !host.contains(['/', '@', '?', '#']) && (!host.contains(':') || bracketed);
    let digits = port.bytes().all(|byte| byte.is_ascii_digit());
    host_is_valid && digits && port.parse::<u16>().is_ok_and(|port| port > 0)
}

fn is_api_url(text: &str) -> bool {
    let scheme = ["http://", "https://"].iter().any(|scheme| text.starts_with(scheme));
    scheme
        && !text.contains(['@', '?', '#'])
        && text.parse::<Uri>().is_ok_and(|uri| uri.host().is_some_and(|host| !host.is_empty()))
}

pub(crate) fn transfer_to(body: &TransferBody) -> Result<Option<MemberId>, Problem> {
    body.to.as_ref().map(|text| member_id("to", text)).transpose()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_checked() {
        for good in ["127.0.0.1:9080", "node-1.local:1", "[::1]:9080"] {
            assert!(is_host_and_port(good), "{good}");
        }
        for bad in ["", "host", "host:", ":1", "host:0", "host:65536", "host:+1", "::1:9080", "http://h:1"] {
            assert!(!is_host_and_port(bad), "{bad}");
        }
        for good in ["http://h", "https://h:1/base", "http://[::1]:8080"] {
            assert!(is_api_url(good), "{good}");
        }
        for bad in ["", "h", "ftp://h", "http://", "http://u@h", "http://h?x", "http://h#x", "http:///x"] {
            assert!(!is_api_url(bad), "{bad}");
        }
    }
}
