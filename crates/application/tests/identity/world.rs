//! Fixtures: a cluster with the projects `a` and `b`, and users who sign in.

use application::identity::*;
use application::ports::identity::{AuditQuery, RoleScope, Session, Subject, User};
use application::testing::identity::{CountingTotp, TestIdentity, identity};
use application::testing::{TestApplication, application};
use application::{Error, Origin, RequestContext};
use domain::{
    Digest, DisplayName, Email, GroupName, KeyLabel, OrganisationName, ProjectName, RequestId, RoleName,
    UserId,
};

pub const PASSWORD: &str = "a password of some length";
pub const BOOTSTRAP: &str = "the bootstrap token";

pub struct World {
    pub test: TestApplication,
    pub id: TestIdentity,
}

pub fn project(name: &str) -> ProjectName {
    ProjectName::parse(name).expect("a name")
}

pub fn role(name: &str) -> RoleName {
    RoleName::parse(name).expect("a name")
}

pub fn group(name: &str) -> GroupName {
    GroupName::parse(name).expect("a name")
}

pub fn organisation(name: &str) -> OrganisationName {
    OrganisationName::parse(name).expect("a name")
}

pub fn email(name: &str) -> Email {
    Email::parse(&format!("{name}@example.org")).expect("an address")
}

pub fn label(text: &str) -> KeyLabel {
    KeyLabel::parse(text).expect("a label")
}

pub fn in_project(name: &str) -> RoleScope {
    RoleScope::Project(project(name))
}

pub fn request_id() -> RequestId {
    RequestId::parse("req-test").expect("an id")
}

pub fn from(address: &str) -> AnonymousCaller {
    let origin = Origin {
        address: address.into(),
        user_agent: "curl/8".into(),
        trace_id: "0af7651916cd43dd8448eb211c80319c".into(),
        ..Origin::default()
    };
    AnonymousCaller { request_id: request_id(), origin }
}

pub fn caller() -> AnonymousCaller {
    from("192.0.2.7")
}

pub fn login(name: &str, password: &str) -> Login {
    let email = SignInEmail::parse(&format!("{name}@example.org")).expect("an address");
    Login { email, password: password.into(), device: "laptop".to_owned() }
}

pub fn refresh(token: &secrecy::SecretString) -> Refresh {
    Refresh { token: token.clone() }
}

pub fn rules() -> IdentityRules {
    IdentityRules {
        bootstrap: Some(Digest::of(&[BOOTSTRAP.as_bytes()])),
        registration: RegistrationMode::Invitation,
        ..IdentityRules::default()
    }
}

/// The name of the error's variant, for comparison.
pub fn word(error: &Error) -> String {
    let text = format!("{error:?}");
    text.split([' ', '(', '{']).next().unwrap_or_default().to_owned()
}

#[track_caller]
pub fn refused<T: std::fmt::Debug>(result: Result<T, Error>) -> String {
    word(&result.expect_err("the call is refused"))
}

impl World {
    /// A world with the administrator `root` and the projects `a` and `b`.
    pub async fn new() -> Self {
        Self::with(rules()).await
    }

    pub async fn with(rules: IdentityRules) -> Self {
        let world = Self::empty(rules).await;
        let request = Bootstrap {
            token: BOOTSTRAP.into(),
            email: email("root"),
            name: label("root"),
            password: PASSWORD.into(),
        };
        world.id.services.sign_in.bootstrap(&caller(), request).await.expect("no user exists yet");
        world
    }

    /// A world without users.
    pub async fn empty(rules: IdentityRules) -> Self {
        let test = application();
        for name in ["a", "b"] {
            let created =
                test.application.projects.create(&test.admin, project(name), DisplayName::default());
            created.await.expect("a new project");
        }
        let id = identity(&test, rules);
        Self { test, id }
    }

    pub fn identity(&self) -> &Identity {
        &self.id.services
    }

    /// Creates a user with a password.
    pub async fn new_user(&self, name: &str) -> User {
        let request = CreateUser {
            email: email(name),
            name: label(name),
            password: Some(PASSWORD.into()),
            second_factor_required: false,
        };
        self.identity().users.create(&self.test.admin, request).await.expect("a new user")
    }

    /// Creates a user with a role and signs in.
    pub async fn member(&self, name: &str, role: &str, scope: RoleScope) -> (User, RequestContext) {
        let user = self.new_user(name).await;
        self.give(&self.test.admin, &user.id, role, scope).await.expect("permitted");
        let ctx = self.ctx(name).await;
        (user, ctx)
    }

    pub async fn give(
        &self,
        ctx: &RequestContext,
        user: &UserId,
        name: &str,
        scope: RoleScope,
    ) -> Result<(), Error> {
        let request = PutMember {
            scope,
            subject: Subject::User(user.clone()),
            role: role(name),
            environments: None,
            key_prefixes: None,
            kept: KeptLimits::default(),
        };
        self.identity().members.put(ctx, request).await.map(drop)
    }

    pub async fn signed(&self, name: &str) -> SessionTokens {
        match self.identity().sign_in.login(&caller(), login(name, PASSWORD)).await.expect("the password") {
            SignInResult::Session(signed) => *signed,
            SignInResult::Challenge(_) => panic!("{name} has a second factor"),
        }
    }

    /// Signs a user in; returns the context of a request with the access token.
    pub async fn ctx(&self, name: &str) -> RequestContext {
        let signed = self.signed(name).await;
        self.with_token(&signed).await.expect("a fresh token")
    }

    pub async fn with_token(&self, signed: &SessionTokens) -> Result<RequestContext, Error> {
        use secrecy::ExposeSecret;
        let authenticated = self.identity().sign_in.authenticate(signed.access.expose_secret()).await?;
        Ok(authenticated.context(request_id(), caller().origin))
    }

    /// Enrols a second factor for the caller.
    pub async fn enrol(&self, ctx: &RequestContext) -> RecoveryCodes {
        self.identity().factors.begin(ctx, Some(&PASSWORD.into())).await.expect("begun");
        self.identity().factors.confirm(ctx, &self.code()).await.expect("the right code")
    }

    pub fn code(&self) -> secrecy::SecretString {
        CountingTotp::code(self.now())
    }

    pub fn now(&self) -> domain::Timestamp {
        use application::ports::Clock;
        self.test.clock.now()
    }

    pub fn epoch(&self, user: &UserId) -> u64 {
        self.test.node.state().epoch(user).0
    }

    /// The audit records with this action, newest first.
    pub async fn audited(&self, action: &str) -> Vec<application::ports::identity::AuditRecord> {
        let query = AuditQuery { action: Some(action.to_owned()), ..AuditQuery::default() };
        self.identity().audit.search(&self.test.admin, query, None, 100).await.expect("permitted").items
    }

    pub async fn sessions(&self, user: &UserId) -> Vec<Session> {
        self.identity().users.sessions(&self.test.admin, user).await.expect("permitted")
    }
}
