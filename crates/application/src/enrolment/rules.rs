//! What an administrator does: creating, reading and deleting join tokens and trust rules, and deregistering.

use super::{Enrolments, Pass};
use crate::api_keys::{CreateApiKey, check_scope, unusable};
use crate::commit::{ChangeResult, CommitMode};
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::request::{AtRevision, Page, PageRequest, RequestContext};
use domain::{
    ApiKey, ApiKeyId, Command, EnrolledInstance, EnrolmentCommand, EnrolmentRule, EnrolmentTerms,
    InstanceName, JoinTerms, KeyRef, Labels, NewApiKey, Permission, ProjectName, Receipt, Resource,
    ResourceKind, State, Timestamp, TrustTerms,
};

/// Maximum number of claims that a trust rule demands.
const TRUST_CLAIMS_MAX: usize = 16;
/// Maximum length of an issuer, an audience, and the name or the value of a claim, in bytes.
const TRUST_TEXT_BYTES_MAX: usize = 500;
/// Maximum size of the keys in a trust rule, in bytes.
const TRUST_KEYS_BYTES_MAX: usize = 16 * 1024;
/// The default and the longest lifetime of a join token.
const JOIN_LIFETIME_MS_DEFAULT: i64 = 60 * 60 * 1000;
const JOIN_LIFETIME_DAYS_MAX: i64 = 366;
const DAY_MS: i64 = 24 * 60 * 60 * 1000;

/// What join tokens and trust rules have in common.
#[derive(Clone, Debug)]
pub struct CreateEnrolmentRule {
    /// The name, and the rights of its credentials.
    pub key: CreateApiKey,
    pub labels: Labels,
}

/// A join token or a trust rule, with the API key that has its name and rights.
#[derive(Clone, Debug)]
pub struct EnrolmentRuleDetail {
    pub rule: EnrolmentRule,
    pub key: ApiKey,
    /// The instances that it has enrolled and that are not deregistered.
    pub enrolled: u64,
}

/// An enrolled instance, with what its join token gives it.
#[derive(Clone, Debug)]
pub struct EnrolledDetail {
    pub instance: EnrolledInstance,
    pub key: ApiKey,
    pub labels: Labels,
}

impl EnrolmentRuleDetail {
    fn of(state: &State, rule: &EnrolmentRule) -> Option<Self> {
        let enrolled = state.enrolled_by(&rule.key).count() as u64;
        Some(Self { rule: rule.clone(), key: state.api_key(&rule.key)?.clone(), enrolled })
    }
}

impl EnrolledDetail {
    pub(super) fn of(state: &State, instance: &EnrolledInstance) -> Option<Self> {
        let labels = state.enrolment_rule(&instance.id.key)?.labels.clone();
        Some(Self { instance: instance.clone(), key: state.api_key(&instance.id.key)?.clone(), labels })
    }

    /// The text by which the instance names itself in assertions.
    pub fn subject(&self) -> String {
        let EnrolledInstance { id, revision, enrolled_at, .. } = &self.instance;
        Pass { key: id.key.clone(), instance: Some((id.name.clone(), *revision)), expires_at: *enrolled_at }
            .subject()
    }
}

impl Enrolments {
    /// Creates a join token, by default for one hour. Also returns its text, which is empty in a dry run.
    pub async fn create_join_token(
        &self,
        ctx: &RequestContext,
        request: CreateEnrolmentRule,
        uses: u32,
        expires_at: Option<Timestamp>,
    ) -> Result<ChangeResult<(EnrolmentRuleDetail, String)>, Error> {
        let now = self.replica.now();
        if !(1..=EnrolmentRule::ENROLLED_MAX).contains(&(uses as usize)) {
            return Err(invalid("uses", &format!("must be 1 to {}", EnrolmentRule::ENROLLED_MAX)));
        }
        let expires_at = expires_at.unwrap_or(Timestamp(now.0 + JOIN_LIFETIME_MS_DEFAULT));
        if expires_at <= now || expires_at.0 > now.0 + JOIN_LIFETIME_DAYS_MAX * DAY_MS {
            let rule = format!("must be in the future, and at most {JOIN_LIFETIME_DAYS_MAX} days ahead");
            return Err(invalid("expires_at", &rule));
        }
        let (created, text) =
            self.create(ctx, request, EnrolmentTerms::Join(JoinTerms::new(uses, expires_at))).await?;
        let text = match created.mode {
            CommitMode::Committed => text,
            CommitMode::DryRun(_) => String::new(),
            CommitMode::Replayed => return Err(Error::SecretShownOnce(created.item.key.key.id)),
        };
        created.map(|detail| Ok((detail, text)))
    }

    pub async fn create_trust_rule(
        &self,
        ctx: &RequestContext,
        request: CreateEnrolmentRule,
        terms: TrustTerms,
    ) -> Result<ChangeResult<EnrolmentRuleDetail>, Error> {
        check_terms(&terms)?;
        self.ports.foreign.check(&terms).map_err(|(field, rule)| invalid(field, &rule))?;
        Ok(self.create(ctx, request, EnrolmentTerms::Trust(terms)).await?.0)
    }

    /// Also returns the text whose digest the new API key has. For a trust rule, nobody learns it.
    async fn create(
        &self,
        ctx: &RequestContext,
        CreateEnrolmentRule { key, labels }: CreateEnrolmentRule,
        terms: EnrolmentTerms,
    ) -> Result<(ChangeResult<EnrolmentRuleDetail>, String), Error> {
        check_scope(&key)?;
        if key.expires_at.is_some_and(|expiry| expiry <= self.replica.now()) {
            return Err(invalid("access_ends_at", "must be in the future"));
        }

        // The command names only the caller's key, and its secret may have been rotated since.
        self.managed(ctx, &key.project, Freshness::LINEARIZABLE).await?;

        let minted = self.ports.mint.join_token();
        let CreateApiKey { project, name, permissions, environments, key_prefixes, expires_at, networks } =
            key;
        let id = self.replica.env.ids.api_key_id();
        let hash = minted.hash;
        let prefix = String::new();
        let key = Box::new(NewApiKey {
            id,
            name,
            hash,
            prefix,
            permissions,
            environments,
            key_prefixes,
            expires_at,
            networks,
        });

        let command =
            EnrolmentCommand::Create { project, key, labels: labels.clone(), terms: Box::new(terms.clone()) };
        let mut created = self.committer.commit(ctx, Command::Enrolment(command)).await?.map(|receipt| {
            let Receipt::ApiKey(key) = receipt else { return Err(Error::unexpected_receipt()) };
            Ok(EnrolmentRuleDetail {
                rule: EnrolmentRule { key: key.key.clone(), labels, terms },
                key,
                enrolled: 0,
            })
        })?;
        created.warnings.extend(unusable(created.item.key.scope(), &created.item.key.permissions));
        Ok((created, minted.secret))
    }

    /// Deletes a join token. The instances that it has enrolled stay, unless `deregister` is set.
    pub async fn delete_join_token(
        &self,
        ctx: &RequestContext,
        project: ProjectName,
        id: ApiKeyId,
        deregister: bool,
    ) -> Result<ChangeResult<()>, Error> {
        self.remove(ctx, EnrolmentCommand::DeleteJoinToken { project, id, deregister }).await
    }

    /// Deletes a trust rule, which ends all tokens that it has issued.
    pub async fn delete_trust_rule(
        &self,
        ctx: &RequestContext,
        project: ProjectName,
        name: String,
    ) -> Result<ChangeResult<()>, Error> {
        self.remove(ctx, EnrolmentCommand::DeleteTrustRule { project, name }).await
    }

    /// Ends an enrolment, and with it the tokens, certificates and watches of the instance.
    pub async fn deregister(
        &self,
        ctx: &RequestContext,
        project: ProjectName,
        name: InstanceName,
    ) -> Result<ChangeResult<()>, Error> {
        self.remove(ctx, EnrolmentCommand::Deregister { project, name }).await
    }

    async fn remove(
        &self,
        ctx: &RequestContext,
        command: EnrolmentCommand,
    ) -> Result<ChangeResult<()>, Error> {
        Ok(self.committer.commit(ctx, Command::Enrolment(command)).await?.done())
    }

    pub async fn join_token(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        id: &ApiKeyId,
        freshness: Freshness,
    ) -> Result<AtRevision<EnrolmentRuleDetail>, Error> {
        let view = self.managed(ctx, project, freshness).await?;
        let rule = view.state.enrolment_rule(&KeyRef { project: Some(project.clone()), id: id.clone() });
        let found = rule
            .filter(|rule| is_listed_token(rule))
            .and_then(|rule| EnrolmentRuleDetail::of(&view.state, rule));
        Ok(AtRevision::new(found.ok_or_else(|| Error::not_found(ResourceKind::JoinToken, id))?, &view))
    }

    pub async fn trust_rule(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        name: &str,
        freshness: Freshness,
    ) -> Result<AtRevision<EnrolmentRuleDetail>, Error> {
        let view = self.managed(ctx, project, freshness).await?;
        let found = view
            .state
            .trust_rule(project, name)
            .and_then(|(rule, _)| EnrolmentRuleDetail::of(&view.state, rule));
        Ok(AtRevision::new(found.ok_or_else(|| Error::not_found(ResourceKind::TrustRule, name))?, &view))
    }

    /// The join tokens of a project, sorted by id.
    pub async fn join_tokens(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        page: PageRequest<ApiKeyId>,
        freshness: Freshness,
    ) -> Result<Page<EnrolmentRuleDetail, ApiKeyId>, Error> {
        self.list(ctx, project, page, freshness, is_listed_token).await
    }

    /// The trust rules of a project, sorted by id.
    pub async fn trust_rules(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        page: PageRequest<ApiKeyId>,
        freshness: Freshness,
    ) -> Result<Page<EnrolmentRuleDetail, ApiKeyId>, Error> {
        self.list(ctx, project, page, freshness, |rule| rule.trust().is_some()).await
    }

    async fn list(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        page: PageRequest<ApiKeyId>,
        freshness: Freshness,
        is_wanted: fn(&EnrolmentRule) -> bool,
    ) -> Result<Page<EnrolmentRuleDetail, ApiKeyId>, Error> {
        let view = self.managed(ctx, project, freshness).await?;
        let rules = view
            .state
            .enrolment_rules(project)
            .filter(|rule| is_wanted(rule) && page.after.as_ref().is_none_or(|after| rule.key.id > *after))
            .filter_map(|rule| EnrolmentRuleDetail::of(&view.state, rule));
        Ok(Page::take(rules, page.size, &view, |detail| detail.rule.key.id.clone()))
    }

    /// The enrolled instances of a project, sorted by name.
    pub async fn instances(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        page: PageRequest<InstanceName>,
        freshness: Freshness,
    ) -> Result<Page<EnrolledDetail, InstanceName>, Error> {
        let view = self.managed(ctx, project, freshness).await?;
        let is_later =
            |instance: &&EnrolledInstance| page.after.as_ref().is_none_or(|after| instance.id.name > *after);
        let mut all: Vec<_> = view.state.enrolled_in(project).filter(is_later).collect();
        all.sort_unstable_by(|left, right| left.id.name.cmp(&right.id.name));
        let details = all.into_iter().filter_map(|instance| EnrolledDetail::of(&view.state, instance));
        Ok(Page::take(details, page.size, &view, |detail| detail.instance.id.name.clone()))
    }

    /// A view in which the project exists and the caller may manage its enrolments.
    async fn managed(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        freshness: Freshness,
    ) -> Result<View, Error> {
        let resource = Resource::Project(project);
        let view = self.replica.authorized_view(ctx, freshness, Permission::EnrolmentWrite, resource).await?;
        view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;
        Ok(view)
    }
}

fn is_listed_token(rule: &EnrolmentRule) -> bool {
    rule.join().is_some_and(|terms| !terms.is_deleted)
}

pub(super) fn invalid(field: &'static str, rule: &str) -> Error {
    Error::Invalid { field, message: format!("{field} {rule}") }
}

fn check_terms(terms: &TrustTerms) -> Result<(), Error> {
    let named = [("issuer", &terms.issuer), ("audience", &terms.audience)];
    let claims = terms.claims.iter().flat_map(|(name, value)| [("claims", name), ("claims", value)]);
    for (field, text) in named.into_iter().chain(claims) {
        if !(1..=TRUST_TEXT_BYTES_MAX).contains(&text.len()) || text.contains(char::is_control) {
            let rule =
                format!("must have 1 to {TRUST_TEXT_BYTES_MAX} bytes in a text, without control characters");
            return Err(invalid(field, &rule));
        }
    }
    if terms.claims.len() > TRUST_CLAIMS_MAX {
        return Err(invalid("claims", &format!("may have at most {TRUST_CLAIMS_MAX} members")));
    }
    if terms.claims.values().any(|pattern| pattern.strip_suffix('*').unwrap_or(pattern).contains('*')) {
        return Err(invalid("claims", "may have a * only at the end of a value"));
    }
    // A public issuer signs tokens with any audience for anybody.
    if !terms.claims.iter().any(|(name, pattern)| pattern != "*" && !["iss", "aud"].contains(&name.as_str()))
    {
        return Err(invalid("claims", "must narrow the rule to your own workloads, for example by sub"));
    }
    if terms.keys.as_ref().is_some_and(|keys| keys.len() > TRUST_KEYS_BYTES_MAX) {
        return Err(invalid("keys", &format!("may have at most {TRUST_KEYS_BYTES_MAX} bytes")));
    }
    Ok(())
}
