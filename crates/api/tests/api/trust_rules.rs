//! Which trust rules have a warning.

use guardian_api::trust_warning;

const GITHUB: &str = "https://token.actions.githubusercontent.com";

fn warns(issuer: &str, claims: &str) -> bool {
    let pairs = claims.split(' ').filter_map(|claim| claim.split_once('='));
    trust_warning(issuer, &pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()).is_some()
}

#[test]
fn a_rule_must_have_the_whole_name_of_an_owner() {
    for open in [
        "sub=repo:*",
        "sub=re*",
        "sub=repo:acme*",
        "/sub=project_path:acme*",
        "sub=environment:prod",
        "ref=refs/heads/main actor=ann",
        "repository_id=12*",
        "job_workflow_ref=acme/ci/*",
        "email=ci@acme*",
    ] {
        assert!(warns(GITHUB, open), "{open}");
    }
    for closed in [
        "sub=repo:acme/*",
        "sub=repo:acme@1/shop@2:*",
        "sub=repo:* repository_id=12",
        "/project_path=acme/*",
        "sub=organization:acme:*",
        "sub=1234",
    ] {
        assert!(!warns(GITHUB, closed), "{closed}");
    }
    assert!(warns("https://git.example", "sub=project_path:acme*"));
    assert!(!warns("kubernetes", "sub=system:serviceaccount:shop:*"));
}
