//! Offboarding: what it finds, and that no secret of the leaver works afterwards.

use crate::world::*;
use application::identity::{CreateInvitation, ResetPassword};
use application::ports::identity::RoleScope;
use application::testing::FakeEndpoints;
use application::{
    Application, ChangeResult, CreateApiKey, CreatedApiKey, Error, OffboardUser, OffboardingReport,
    OptionalPorts, RequestContext, Webhooks,
};
use domain::{
    Actor, ApiKeyId, BuiltInRole, ChangeCommand, ChangeWindow, Command, Digest, EnrolmentCommand,
    EnrolmentTerms, EnvironmentId, EnvironmentName, InstanceName, JoinTerms, KeyRef, Labels, Message,
    NewApiKey, Outcome, Permission, PolicyCommand, PolicyRules, Reason, Submission, SuspensionChange,
    Timestamp, TrustTerms, UserId, Webhook, WebhookFormat, WebhookSettings,
};
use secrecy::ExposeSecret;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A firm that Ed, an admin of the project `a`, is about to leave.
struct Firm {
    world: World,
    app: Application,
    id: UserId,
    ed: RequestContext,
    root: RequestContext,
}

impl Firm {
    async fn new() -> Box<Self> {
        let world = Box::pin(World::new()).await;
        let (user, ed) = Box::pin(world.member("ed", "admin", in_project("a"))).await;
        let root = Box::pin(world.ctx("root")).await;
        let optional = OptionalPorts {
            identity: Some(Box::new(world.identity().clone())),
            webhooks: Some(Arc::new(FakeEndpoints::default()).ports()),
            ..OptionalPorts::default()
        };
        Box::new(Self { app: Application::new(&world.test.ports, optional), world, id: user.id, ed, root })
    }

    fn apply(&self, ctx: &RequestContext, command: Command) {
        let outcome = self.world.test.node.apply(&self.world.test.ports.env.proposal(ctx, command));
        assert!(matches!(outcome, Outcome::Accepted { .. }), "{outcome:?}");
    }

    async fn key(&self, ctx: &RequestContext) -> CreatedApiKey {
        let request = CreateApiKey {
            project: project("a"),
            name: label("deploy"),
            permissions: BuiltInRole::Admin.permissions(),
            environments: None,
            key_prefixes: None,
            expires_at: None,
            networks: None,
        };
        self.app.access.create(ctx, request).await.expect("permitted").item
    }

    async fn rotate(&self, ctx: &RequestContext, key: &KeyRef) -> String {
        self.rotate_with(ctx, key, 60_000).await.item.secret
    }

    async fn rotate_with(
        &self,
        ctx: &RequestContext,
        key: &KeyRef,
        overlap_ms: u64,
    ) -> ChangeResult<CreatedApiKey> {
        self.app.access.rotate(ctx, key.project.clone(), key.id.clone(), overlap_ms).await.expect("permitted")
    }

    /// Rotates a key without an overlap, and returns the context of its new secret a second later.
    async fn replace(&self, ctx: &RequestContext, key: &KeyRef) -> RequestContext {
        let secret = self.rotate_with(ctx, key, 0).await.item.secret;
        self.world.test.clock.advance(1000);
        self.using(&secret).await.expect("valid")
    }

    /// The ids of the API keys that an offboarding would revoke.
    async fn listed_keys(&self) -> BTreeSet<String> {
        let items = self.preview().await.items;
        items.iter().filter(|item| item.holding.kind() == "api_key").map(|item| item.holding.id()).collect()
    }

    async fn using(&self, secret: &str) -> Option<RequestContext> {
        let (actor, digest) = self.app.access.identify(secret, None).await.ok()?;
        Some(RequestContext { credential: Some(digest), ..RequestContext::new(actor, request_id()) })
    }

    fn webhooks(&self) -> &Webhooks {
        self.app.webhooks.as_ref().expect("added")
    }

    async fn webhook(&self, ctx: &RequestContext) -> Webhook {
        let settings = WebhookSettings {
            url: FakeEndpoints::url("hooks.example/token"),
            events: BTreeSet::new(),
            environments: BTreeSet::new(),
            format: WebhookFormat::Standard,
        };
        self.webhooks().create(ctx, project("a"), settings).await.expect("permitted").item.webhook
    }

    fn rule(&self, id: &str, terms: EnrolmentTerms) {
        let key = Box::new(new_key(id));
        let create = EnrolmentCommand::Create {
            project: project("a"),
            key,
            labels: Labels::new(),
            terms: Box::new(terms),
        };
        self.apply(&self.ed, Command::Enrolment(create));
    }

    /// Ed's trust rule `a/trust`, and his join token `a/join` with one host.
    fn enrolment(&self) -> KeyRef {
        let claims = [("sub".to_owned(), "ci".to_owned())].into();
        let trust =
            TrustTerms { issuer: "issuer".to_owned(), audience: "guardian".to_owned(), claims, keys: None };
        self.rule("trust", EnrolmentTerms::Trust(trust));
        self.rule("join", EnrolmentTerms::Join(JoinTerms::new(5, Timestamp(i64::MAX))));

        let token = KeyRef { project: Some(project("a")), id: new_key("join").id };
        let name = InstanceName::parse("web-1").expect("a name");
        let enrol = EnrolmentCommand::Enrol { project: project("a"), name, public_key: "key".to_owned() };
        self.apply(
            &RequestContext::new(Actor::ApiKey(token.clone()), request_id()),
            Command::Enrolment(enrol),
        );
        token
    }

    fn propose(&self, ctx: &RequestContext) {
        let id =
            EnvironmentId { project: project("a"), name: EnvironmentName::parse("default").expect("a name") };
        let policy = PolicyCommand { id, rules: Some(PolicyRules::default()), expected: None };
        let submission = Submission {
            edit: None,
            command: Box::new(Command::Policy(policy)),
            message: Message::default(),
            window: ChangeWindow::default(),
            replaces: None,
            plan: None,
            waive: BTreeSet::new(),
            has_cohort_rules: false,
            retries: None,
            direction: None,
            rules_version: 0,
            exemption: None,
        };
        self.apply(ctx, Command::Change(ChangeCommand::Submit(submission)));
    }

    async fn invite(&self, ctx: &RequestContext) {
        let request =
            CreateInvitation { email: email("friend"), role: Some((role("admin"), in_project("a"))) };
        self.world.identity().invitations.create(ctx, request).await.expect("permitted");
    }

    async fn preview(&self) -> OffboardingReport {
        let request = OffboardUser { user: self.id.clone(), hand_over: BTreeSet::new() };
        self.app.offboarding().expect("added").preview(&self.root, request).await.expect("permitted")
    }

    async fn offboard(&self, ctx: &RequestContext, kept: &[&str]) -> Result<OffboardingReport, Error> {
        let request =
            OffboardUser { user: self.id.clone(), hand_over: kept.iter().map(ToString::to_string).collect() };
        self.app.offboarding().expect("added").run(ctx, request).await
    }

    async fn complete(&self, kept: &[&str]) -> OffboardingReport {
        let report = self.offboard(&self.root, kept).await.expect("permitted");
        assert!(report.is_complete && report.items.iter().all(|item| item.is_done), "{report:#?}");
        assert_eq!(kinds(&self.preview().await), "");
        report
    }
}

fn new_key(id: &str) -> NewApiKey {
    NewApiKey {
        id: ApiKeyId::parse(id).expect("an id"),
        name: label(id),
        hash: Digest::of(&[id.as_bytes()]),
        prefix: String::new(),
        permissions: [Permission::DocumentRead].into(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    }
}

fn kinds(report: &OffboardingReport) -> String {
    let mut kinds: Vec<_> = report.items.iter().map(|item| item.holding.kind()).collect();
    kinds.sort_unstable();
    kinds.join(" ")
}

fn new_secret<'a>(report: &'a OffboardingReport, id: &str) -> &'a str {
    let item = report.items.iter().find(|item| item.holding.id() == id).expect("it is listed");
    item.secret.as_ref().expect("it has a new secret").expose_secret()
}

#[tokio::test]
async fn all_that_the_user_created_or_rotated_ends_and_nothing_else() {
    let firm = Firm::new().await;
    let untouched = firm.key(&firm.root).await;
    let stays = firm.webhook(&firm.root).await;
    let rotated = firm.rotate(&firm.ed, &firm.key(&firm.root).await.key.key).await;
    let through_key = firm.using(&rotated).await.expect("valid");
    let derived = firm.key(&through_key).await;
    firm.webhook(&through_key).await;
    firm.webhooks().rotate(&firm.ed, &firm.webhook(&firm.root).await.id, 0).await.expect("permitted");
    firm.enrolment();
    firm.invite(&firm.ed).await;
    firm.propose(&firm.ed);

    let before = firm.world.test.node.state().revision();
    let plan = firm.preview().await;
    let all = "account api_key api_key change_request invitation join_token role session trust_rule webhook webhook";
    assert_eq!(kinds(&plan), all);
    assert!(
        plan.items.iter().all(|item| item.obstacle.is_none() && !item.name.contains("token")),
        "{plan:#?}"
    );
    assert_eq!(plan.items.iter().flat_map(|item| &item.instances).count(), 1);
    assert_eq!(firm.world.test.node.state().revision(), before);

    assert_eq!(kinds(&firm.complete(&[]).await), all);
    assert!(firm.using(&rotated).await.is_none() && firm.using(&derived.secret).await.is_none());
    assert!(firm.using(&untouched.secret).await.is_some());
    let state = firm.world.test.node.state();
    assert_eq!(state.all_webhooks().map(|webhook| &webhook.id).collect::<Vec<_>>(), [&stays.id]);
    assert_eq!(state.enrolled_in(&project("a")).count() + state.open_changes().count(), 0);
    assert_eq!(firm.world.audited("user.offboard").await.len(), 1);
}

#[tokio::test]
async fn a_hand_over_ends_every_old_secret_even_in_a_suspended_project() {
    let firm = Firm::new().await;
    let key = firm.key(&firm.ed).await;
    let overlapping = firm.rotate(&firm.ed, &key.key.key).await;
    let through_key = firm.using(&overlapping).await.expect("valid");
    firm.propose(&through_key);
    firm.invite(&through_key).await;
    let webhook = firm.webhook(&firm.ed).await;
    firm.webhooks().rotate(&firm.ed, &webhook.id, 60_000).await.expect("permitted");
    let token = firm.enrolment();
    let suspension = |reason| Command::Suspension(SuspensionChange { project: project("a"), reason });
    firm.apply(&firm.root, suspension(Some(Reason::parse("a security incident").expect("a reason"))));

    let id = key.key.key.to_string();
    let kept = [id.as_str(), "a/webhooks/1", "a/join", "a/trust"];
    let report = firm.complete(&kept).await;
    assert!(firm.using(&key.secret).await.is_none() && firm.using(&overlapping).await.is_none());
    let state = firm.world.test.node.state();
    let secrets = state.webhook(&webhook.id).expect("kept").secrets(firm.world.now());
    assert_eq!(secrets, [domain::WebhookSecret::new(new_secret(&report, "a/webhooks/1").to_owned())]);
    assert_eq!(state.enrolled_by(&token).count(), 1);
    assert!(state.enrolment_rule(&token).and_then(domain::EnrolmentRule::join).expect("kept").is_deleted);
    assert!(state.trust_rule(&project("a"), "trust").is_some());
    assert_eq!(state.open_changes().count(), 0);
    assert!(firm.world.identity().invitations.list(&firm.root).await.expect("permitted").is_empty());

    // What the key does from now on is not Ed's, and a repetition replaces no secret.
    firm.apply(&firm.root, suspension(None));
    let successor = firm.using(new_secret(&report, &id)).await.expect("valid");
    firm.key(&successor).await;
    firm.webhook(&successor).await;
    assert_eq!(kinds(&firm.complete(&kept).await), "");
    assert!(firm.using(new_secret(&report, &id)).await.is_some());
}

#[tokio::test]
async fn webhooks_from_before_format_5_are_found_in_the_audit() {
    let firm = Firm::new().await;
    firm.world.test.node.set_format(4);
    let key = firm.key(&firm.ed).await;
    assert_eq!(firm.webhook(&firm.using(&key.secret).await.expect("valid")).await.holders, None);
    firm.app.access.revoke(&firm.ed, project("a"), key.key.key.id).await.expect("permitted");
    firm.webhooks().rotate(&firm.ed, &firm.webhook(&firm.root).await.id, 0).await.expect("permitted");
    firm.webhook(&firm.root).await;

    firm.world.test.node.set_format(domain::FORMAT_VERSION_MAX);
    assert_eq!(kinds(&firm.complete(&["a/webhooks/2"]).await), "account role session webhook webhook");
    let left: Vec<_> = firm.world.test.node.state().all_webhooks().map(|webhook| webhook.id.number).collect();
    assert_eq!(left, [2, 3]);
}

#[tokio::test]
async fn bad_input_changes_nothing() {
    let firm = Firm::new().await;
    firm.webhook(&firm.ed).await;
    firm.webhook(&firm.root).await;
    for id in ["a/webhooks/2", "a/webhooks/9", "account", ""] {
        assert_eq!(refused(firm.offboard(&firm.root, &[id]).await), "Invalid", "{id}");
    }
    assert_eq!(refused(firm.offboard(&firm.ed, &[]).await), "Forbidden");
    assert_eq!(kinds(&firm.preview().await), "account role session webhook");
}

#[tokio::test]
async fn the_last_administrator_key_remains_until_it_is_handed_over() {
    let firm = Firm::new().await;
    let identity = firm.world.identity();
    let Actor::ApiKey(admin) = &firm.world.test.admin.actor else { panic!("it is a key") };
    let victim = firm.world.new_user("victim").await;
    firm.world.give(&firm.root, &firm.id, "platform-admin", RoleScope::Platform).await.expect("permitted");
    let secret = firm.rotate(&firm.world.ctx("ed").await, admin).await;
    let through_key = firm.using(&secret).await.expect("valid");
    let reset = identity.users.reset_password(&through_key, &victim.id).await.expect("permitted");
    assert_eq!(refused(firm.offboard(&through_key, &[]).await), "Invalid");
    assert!(firm.preview().await.items.iter().any(|item| item.obstacle.is_some()));

    assert!(!firm.offboard(&firm.root, &[]).await.expect("permitted").is_complete);
    assert_eq!(kinds(&firm.complete(&[&admin.to_string()]).await), "api_key password_reset");
    assert!(firm.using(&secret).await.is_none());
    assert!(firm.world.test.node.state().api_key(admin).expect("kept").is_first_administrator());
    let request = ResetPassword { token: reset.token, new: "another password, just as long".into() };
    identity
        .account
        .reset_password(&caller(), request)
        .await
        .expect_err("it ends with the secret that issued it");
}

#[tokio::test]
async fn a_key_that_is_created_during_the_offboarding_ends_too() {
    let firm = Firm::new().await;
    let through_key = firm.using(&firm.key(&firm.ed).await.secret).await.expect("valid");
    let late = Command::CreateApiKey { project: Some(project("a")), key: new_key("late") };
    firm.world.test.node.inject_before_next_proposal(firm.world.test.ports.env.proposal(&through_key, late));

    assert_eq!(kinds(&firm.complete(&[]).await), "account api_key api_key role session");
}

fn ids<const N: usize>(keys: [&CreatedApiKey; N]) -> BTreeSet<String> {
    keys.iter().map(|created| created.key.key.to_string()).collect()
}

#[tokio::test]
async fn what_a_key_makes_after_the_secret_of_the_user_has_ended_stays() {
    let firm = Firm::new().await;
    let shared = firm.key(&firm.root).await.key.key;
    let eds = firm.replace(&firm.ed, &shared).await;
    let during = firm.key(&eds).await;
    firm.invite(&eds).await;

    // Later rotations, also by the key itself, do not bring the user back.
    let roots = firm.replace(&firm.root, &shared).await;
    let after = firm.key(&roots).await;
    let grandchild = firm.key(&firm.using(&after.secret).await.expect("valid")).await;
    let latest = firm.replace(&roots, &shared).await;
    firm.webhook(&latest).await;
    firm.propose(&latest);
    let request =
        CreateInvitation { email: email("colleague"), role: Some((role("viewer"), in_project("a"))) };
    firm.world.identity().invitations.create(&latest, request).await.expect("permitted");

    let plan = firm.preview().await;
    assert_eq!(kinds(&plan), "account api_key role session", "the rotation has ended the invitation");
    let item =
        plan.items.iter().find(|item| item.holding.id() == during.key.key.to_string()).expect("listed");
    let reason = item.reason.as_deref().expect("a reason");
    assert!(reason.starts_with(&format!("the API key {} created it at ", shared.id)), "{reason}");

    firm.complete(&[]).await;
    assert!(firm.using(&during.secret).await.is_none());
    assert!(firm.using(&after.secret).await.is_some() && firm.using(&grandchild.secret).await.is_some());
    let open = firm.world.identity().invitations.list(&firm.root).await.expect("permitted");
    assert_eq!(
        open.iter().map(|invitation| invitation.email.clone()).collect::<Vec<_>>(),
        [email("colleague")]
    );
}

#[tokio::test]
async fn the_secret_of_the_user_counts_until_its_overlap_ends() {
    let firm = Firm::new().await;
    let shared = firm.key(&firm.root).await;
    firm.replace(&firm.ed, &shared.key.key).await;
    let roots = firm.using(&firm.rotate(&firm.root, &shared.key.key).await).await.expect("valid");
    let during = firm.key(&roots).await;
    assert_eq!(firm.listed_keys().await, ids([&shared, &during]));

    firm.world.test.clock.advance(60_000);
    firm.key(&roots).await;
    assert_eq!(firm.listed_keys().await, ids([&during]));
    firm.replace(&firm.root, &shared.key.key).await;
    assert_eq!(firm.listed_keys().await, ids([&during]));
}

#[tokio::test]
async fn a_key_stays_listed_while_the_user_may_have_rotated_it_or_has_left_a_request() {
    let firm = Firm::new().await;
    let shared = firm.key(&firm.root).await;
    let eds = firm.replace(&firm.ed, &shared.key.key).await;
    let next = firm.replace(&eds, &shared.key.key).await;
    assert_eq!(firm.listed_keys().await, ids([&shared]));

    // Only a rotation with an overlap leaves the request.
    firm.propose(&next);
    firm.rotate_with(&firm.root, &shared.key.key, 500).await;
    firm.world.test.clock.advance(1000);
    assert_eq!(
        kinds(&firm.complete(&[&shared.key.key.to_string()]).await),
        "account api_key change_request role session"
    );
}

#[tokio::test]
async fn an_audit_that_lacks_records_clears_nothing_that_they_could_explain() {
    let firm = Firm::new().await;
    firm.world.test.node.set_format(5);
    let shared = firm.key(&firm.root).await;
    firm.replace(&firm.ed, &shared.key.key).await;
    let after = firm.key(&firm.replace(&firm.root, &shared.key.key).await).await;
    assert_eq!(firm.listed_keys().await, ids([]));

    // Format 5 does not record an overlap, and the state has only that of the last rotation.
    firm.replace(&firm.root, &shared.key.key).await;
    assert_eq!(firm.listed_keys().await, ids([&after]));
    let rotations = firm.world.audited("api_key.rotate").await;
    assert!(rotations.iter().all(|rotation| !rotation.record.detail.contains("overlap_ms")), "{rotations:?}");

    firm.world
        .id
        .store
        .tamper(|records| records.retain(|stored| !stored.record.action.starts_with("api_key.")));
    assert_eq!(firm.listed_keys().await, ids([&shared, &after]));
}

#[tokio::test]
async fn a_deactivation_spares_what_a_key_of_the_user_made_with_a_later_secret() {
    let firm = Firm::new().await;
    let own = firm.key(&firm.ed).await;
    let during = firm.key(&firm.using(&own.secret).await.expect("valid")).await;
    let after = firm.key(&firm.replace(&firm.root, &own.key.key).await).await;

    while firm.world.identity().projector.run().await.expect("copied") {}
    let changed =
        firm.world.identity().users.deactivate(&firm.root, &firm.id, true).await.expect("permitted");
    let keys = changed.keys.expect("the user is deactivated");
    assert_eq!((keys.revoked, keys.left.len()), (2, 0));
    assert!(firm.using(&during.secret).await.is_none() && firm.using(&after.secret).await.is_some());
}

#[tokio::test]
async fn a_key_that_rotates_itself_learns_what_it_leaves_behind() {
    let firm = Firm::new().await;
    let leaked = firm.key(&firm.root).await;
    let intruder = firm.using(&leaked.secret).await.expect("valid");
    firm.propose(&intruder);
    firm.webhook(&intruder).await;

    let leftovers = firm.rotate_with(&intruder, &leaked.key.key, 0).await.item.leftovers;
    assert_eq!(leftovers.withdrawn, ["a/changes/1"]);
    assert_eq!(leftovers.remaining.iter().map(|item| item.id.as_str()).collect::<Vec<_>>(), ["a/webhooks/1"]);
}
