//! Recognises trust rules that the workloads of other owners can satisfy. It knows the claims of common CI systems.

use std::collections::BTreeMap;

/// Issuers that sign tokens for everybody.
const PUBLIC_ISSUERS: [&str; 5] = [
    "https://token.actions.githubusercontent.com",
    "https://gitlab.com",
    "https://agent.buildkite.com",
    "https://app.terraform.io",
    "https://accounts.google.com",
];
/// Claims, and labels within `sub`, whose value belongs to one owner or begins with its name. `actor` and
/// `job_workflow_ref` are missing on purpose: the repository of another owner can have the same values.
const OWNER_CLAIMS: &[&str] = &[
    "email",
    "enterprise",
    "enterprise_id",
    "hd",
    "namespace_id",
    "namespace_path",
    "organization",
    "organization_id",
    "organization_slug",
    "pipeline_id",
    "project_id",
    "project_path",
    "repo",
    "repository",
    "repository_id",
    "repository_owner",
    "repository_owner_id",
    "terraform_organization_id",
    "terraform_organization_name",
    "terraform_workspace_id",
    "workflow_ref",
];

/// A warning if the claims of a trust rule do not name one owner. `None` is no proof: the claims of an unknown issuer
/// cannot be judged.
pub fn trust_warning(issuer: &str, claims: &BTreeMap<String, String>) -> Option<String> {
    let verdicts: Vec<bool> = claims
        .iter()
        .filter_map(|(name, pattern)| names_owner(name.trim_start_matches('/'), pattern))
        .collect();
    let is_known = PUBLIC_ISSUERS.contains(&issuer) || !verdicts.is_empty();
    (is_known && !verdicts.contains(&true)).then(|| {
        "the claims do not name one owner, so the jobs of other owners at this issuer can get access; add an exact claim \
         such as repository_id (GitHub) or project_id (GitLab)".to_owned()
    })
}

/// Whether the pattern has the whole name of an owner; `None` if the claim is not about an owner.
fn names_owner(name: &str, pattern: &str) -> Option<bool> {
    let is_exact = !pattern.ends_with('*');
    match (name, pattern.split_once(':')) {
        ("sub", Some((label, rest))) => names_owner(label, rest),
        ("sub", None) => is_exact.then_some(true),
        ("email", _) => Some(is_exact),
        _ => OWNER_CLAIMS.contains(&name).then(|| is_exact || pattern.contains(['/', '@', ':'])),
    }
}
