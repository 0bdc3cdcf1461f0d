//! What a host or a job does: enrolling, getting a short-lived credential, and presenting it.

use super::claims::{check_assertion, check_foreign};
use super::rules::invalid;
use super::{EnrolledDetail, Enrolments, ForeignFault, Pass};
use crate::error::Error;
use crate::identity::AnonymousCaller;
use crate::ports::Freshness;
use crate::request::{EnrolledCaller, RequestContext, check_networks};
use domain::{
    Actor, ApiKey, Command, EnrolledId, EnrolmentCommand, EnrolmentRefusal, EnrolmentRule, InstanceName,
    ProjectName, Rejection, State, Timestamp,
};
use std::net::IpAddr;

/// The lifetime of a token, in milliseconds.
pub(crate) const TOKEN_LIFETIME_MS: i64 = 15 * 60 * 1000;
/// The lifetime of a client certificate, in milliseconds.
pub(crate) const CERTIFICATE_LIFETIME_MS: i64 = 24 * 60 * 60 * 1000;

/// A short-lived token.
pub struct IssuedPass {
    pub token: String,
    pub expires_at: Timestamp,
    pub lifetime_seconds: u64,
}

impl std::fmt::Debug for IssuedPass {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("IssuedPass").field("expires_at", &self.expires_at).finish_non_exhaustive()
    }
}

/// A client certificate for the key of an enrolled instance.
#[derive(Clone, Debug)]
pub struct IssuedCertificate {
    pub certificate: String,
    pub expires_at: Timestamp,
}

impl Enrolments {
    /// Spends a use of a join token on a public key. A retry with the same name and key succeeds and writes nothing.
    /// Another key raises an alert if the token is spent, or if the token has enrolled this name.
    pub async fn enrol(
        &self,
        caller: &AnonymousCaller,
        token: &str,
        name: InstanceName,
        public_key: &str,
    ) -> Result<EnrolledDetail, Error> {
        let unknown = || Error::Rejected(EnrolmentRefusal::UnknownToken.into());
        let public_key = self.ports.mint.public_key(public_key);
        let public_key = public_key
            .ok_or_else(|| invalid("public_key", "must be an Ed25519 or P-256 public key in PEM"))?;
        let hash = self.ports.mint.join_digest(token).ok_or_else(unknown)?;

        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        let join_key = view.state.api_key_by_hash(&hash).ok_or_else(unknown)?;
        check_networks(join_key, caller.origin.address.parse().ok())?;
        let key = join_key.key.clone();
        let project = key.project.clone().ok_or_else(unknown)?;

        let id = EnrolledId { key: key.clone(), name: name.clone() };
        let ctx = context(caller, Actor::ApiKey(key));
        let command = Command::Enrolment(EnrolmentCommand::Enrol { project, name, public_key });
        // Refusals stay out of the log.
        let result = match view.state.would_accept(&self.replica.env.proposal(&ctx, command.clone())) {
            Ok(()) => self.committer.commit(&ctx, command).await.map(drop),
            Err(rejection) => Err(Error::Rejected(rejection)),
        };

        match result.as_ref().err().and_then(refusal_in) {
            Some(EnrolmentRefusal::Repeated(_)) => {}
            Some(EnrolmentRefusal::Spent | EnrolmentRefusal::NameTaken { by_same_token: true, .. }) => {
                self.report_reuse(caller, &view.state, id.clone()).await?;
                result?;
            }
            _ => result?,
        }

        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        view.state
            .enrolled(&id)
            .and_then(|instance| EnrolledDetail::of(&view.state, instance))
            .ok_or_else(unknown)
    }

    async fn report_reuse(
        &self,
        caller: &AnonymousCaller,
        state: &State,
        id: EnrolledId,
    ) -> Result<(), Error> {
        let terms = state.enrolment_rule(&id.key).and_then(EnrolmentRule::join);
        if !terms.is_some_and(|terms| terms.is_alert_due(self.replica.now())) {
            return Ok(());
        }
        let command = Command::Enrolment(EnrolmentCommand::ReportReuse { key: id.key, name: id.name });
        match self.committer.commit(&context(caller, Actor::System), command).await {
            // A concurrent request has raised the alert.
            Ok(_) | Err(Error::Rejected(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// A token for the enrolled instance that has signed the assertion.
    pub async fn token(&self, assertion: &str, address: Option<IpAddr>) -> Result<IssuedPass, Error> {
        let (pass, _) = self.prove(assertion, address, TOKEN_LIFETIME_MS).await?;
        Ok(self.issue(&pass))
    }

    /// A client certificate for the key that has signed the assertion; `None` if this node issues none.
    pub async fn certificate(
        &self,
        assertion: &str,
        address: Option<IpAddr>,
    ) -> Result<Option<IssuedCertificate>, Error> {
        let (pass, public_key) = self.prove(assertion, address, CERTIFICATE_LIFETIME_MS).await?;
        let Some(issuer) = &self.ports.certificates else { return Ok(None) };
        let certificate = issuer.issue(&pass, &public_key).map_err(Error::Internal)?;
        Ok(Some(IssuedCertificate { certificate, expires_at: pass.expires_at }))
    }

    /// The pass of the instance that has signed the assertion, and its public key.
    async fn prove(
        &self,
        assertion: &str,
        address: Option<IpAddr>,
        lifetime_ms: i64,
    ) -> Result<(Pass, String), Error> {
        let now = self.replica.now();
        let malformed =
            || refused("the assertion must be a signed JWT whose claim sub is the subject of an enrolment");
        let assertion = self.ports.mint.assertion(assertion).ok_or_else(malformed)?;
        let subject = assertion.claims()["sub"].as_str();
        let pass = subject
            .and_then(|text| Pass::parse(text, Timestamp(now.0 + lifetime_ms)))
            .ok_or_else(malformed)?;
        let (name, revision) = pass.instance.clone().ok_or_else(malformed)?;
        let id = EnrolledId { key: pass.key.clone(), name };
        let find = |state: &State| {
            let enrolled = state.enrolled(&id).filter(|instance| instance.revision == revision)?;
            Some((enrolled.public_key.clone(), state.api_key(&id.key)?.clone()))
        };
        let found = self.look_up(find).await?.filter(|(public_key, _)| assertion.is_signed_by(public_key));
        let (public_key, key) = found
            .ok_or_else(|| refused("the instance is not enrolled with this key, or was deregistered"))?;
        check_assertion(assertion.claims(), now).map_err(Error::Unauthenticated)?;
        check_access(&key, address, now)?;
        Ok((pass, public_key))
    }

    /// A token for the holder of another system's token that satisfies the trust rule.
    pub async fn exchange(
        &self,
        project: &ProjectName,
        rule: &str,
        token: &str,
        address: Option<IpAddr>,
    ) -> Result<IssuedPass, Error> {
        let find = |state: &State| {
            let (rule, key) = state.trust_rule(project, rule)?;
            Some((rule.trust()?.clone(), key.clone()))
        };
        let missing = || Error::Unauthenticated(format!("project {project} has no trust rule {rule}"));
        let (terms, key) = self.look_up(find).await?.ok_or_else(missing)?;
        let claims = self.ports.foreign.claims(&terms, token).await.map_err(|fault| match fault {
            ForeignFault::Refused(_) => Error::Unauthenticated(fault.to_string()),
            ForeignFault::Unavailable(_) => Error::ProviderUnavailable(Box::new(fault)),
        })?;
        let now = self.replica.now();
        check_foreign(&claims, &terms, now).map_err(Error::ForeignToken)?;
        check_access(&key, address, now)?;
        Ok(self.issue(&Pass {
            key: key.key,
            instance: None,
            expires_at: Timestamp(now.0 + TOKEN_LIFETIME_MS),
        }))
    }

    fn issue(&self, pass: &Pass) -> IssuedPass {
        let lifetime_seconds = TOKEN_LIFETIME_MS.unsigned_abs() / 1000;
        IssuedPass { token: self.ports.mint.seal(pass), expires_at: pass.expires_at, lifetime_seconds }
    }

    /// The pass in a short-lived token.
    pub fn open(&self, token: &str) -> Result<Pass, Error> {
        self.ports.mint.open(token).ok_or_else(|| refused("the short-lived token is not from this cluster"))
    }

    /// Authenticates the holder of a token or a certificate.
    pub async fn identify(&self, pass: &Pass, address: Option<IpAddr>) -> Result<EnrolledCaller, Error> {
        if pass.expires_at <= self.replica.now() {
            return Err(refused("the short-lived credential has expired; get a new one"));
        }
        let find = |state: &State| {
            let caller = pass.caller(state)?;
            Some(check_networks(state.api_key(&pass.key)?, address).map(|()| caller))
        };
        let found = self.look_up(find).await?;
        found.ok_or_else(|| refused("the instance was deregistered, or the trust rule was deleted"))?
    }

    /// Looks in this node's state, which needs no leader. The node may be behind, so a miss is confirmed.
    async fn look_up<T>(&self, find: impl Fn(&State) -> Option<T>) -> Result<Option<T>, Error> {
        if let Some(found) = find(&self.replica.view(Freshness::STALE).await?.state) {
            return Ok(Some(found));
        }
        Ok(find(&self.replica.view(Freshness::LINEARIZABLE).await?.state))
    }
}

fn context(caller: &AnonymousCaller, actor: Actor) -> RequestContext {
    RequestContext { origin: caller.origin.clone(), ..RequestContext::new(actor, caller.request_id.clone()) }
}

fn refusal_in(error: &Error) -> Option<&EnrolmentRefusal> {
    if let Error::Rejected(Rejection::Enrolment(refusal)) = error { Some(refusal) } else { None }
}

fn refused(reason: &str) -> Error {
    Error::Unauthenticated(reason.to_owned())
}

fn check_access(key: &ApiKey, address: Option<IpAddr>, now: Timestamp) -> Result<(), Error> {
    match key.expires_at.filter(|end| *end <= now) {
        Some(end) => Err(Error::Unauthenticated(format!("the access ended at {end}"))),
        None => check_networks(key, address),
    }
}
