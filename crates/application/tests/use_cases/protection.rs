//! What protects a config either follows it to another key, environment or schema, or the change is refused or has a warning.

use crate::copies::moving;
use crate::layered::*;
use crate::world::*;
use application::{
    ChangeRoute, ChangeWarning, CopyConfig, CreateApiKey, Error, Hazard, RequestContext, Step, Transact,
    WarningCode, WriteOutcome,
};
use domain::{
    BindingChange, ChangeKind, ChangeRequestId, Command, FLAG_SCHEMA, KeyLabel, LayerMode, Message,
    Permission, PolicyCommand, PolicyException, PolicyRules, Precondition, Reason, SecretForm, SecretPlace,
};

const FLAG: &str = r#"{"state":"ENABLED","variants":{"on":true,"off":false},"defaultVariant":"off"}"#;

fn messages(warnings: &[ChangeWarning], code: WarningCode) -> Vec<&str> {
    warnings.iter().filter(|warning| warning.code == code).map(|warning| warning.message.as_str()).collect()
}

fn for_key(key: &str, approvals: u32) -> PolicyException {
    PolicyException {
        keys: [config(key).key].into(),
        approvals: Some(approvals),
        ..PolicyException::default()
    }
}

fn for_prefix(prefix: &str, approvals: u32) -> PolicyException {
    PolicyException {
        prefixes: [prefix.to_owned()].into(),
        approvals: Some(approvals),
        ..PolicyException::default()
    }
}

fn for_flags(approvals: u32) -> PolicyException {
    PolicyException {
        schema: Some(schema(FLAG_SCHEMA).name),
        approvals: Some(approvals),
        ..PolicyException::default()
    }
}

fn rules(exceptions: Vec<PolicyException>) -> PolicyRules {
    PolicyRules { exceptions: Some(exceptions), ..PolicyRules::default() }
}

impl World {
    fn trying(&self) -> RequestContext {
        RequestContext { dry_run: true, ..self.test.admin.clone() }
    }

    fn proposing(&self) -> RequestContext {
        RequestContext { route: ChangeRoute::Propose(Box::default()), ..self.test.admin.clone() }
    }

    /// Seals `/dsn` in a layer, and then removes its value.
    async fn seal_and_empty(&self, name: &str, key: &str, mode: LayerMode) {
        let mut request = put_request(key, "0", BindingChange::Keep, Precondition::Any);
        let place = SecretPlace { pointer: "/dsn".to_owned(), form: SecretForm::Open };
        request.id = of(name, key);
        request.mode = Some(LayerMode::Replace);
        request.content = content(r#"{"dsn":"first"}"#).with_secrets(vec![place]);
        self.test.application.configs.put(&self.test.admin, request).await.expect("sealed");

        let version = self.test.node.state().config(&of(name, key)).expect("a layer").version;
        let mut request = put_request(key, "{}", BindingChange::Keep, Precondition::Version(version));
        request.id = of(name, key);
        request.mode = Some(mode);
        self.test.application.configs.put(&self.test.admin, request).await.expect("emptied");
    }

    /// Whether a plain write of `/dsn` is stored as a secret.
    async fn seals_dsn(&self, name: &str, key: &str) -> bool {
        self.layer(name, key, LayerMode::Replace, r#"{"dsn":"second"}"#).await.expect("written");
        !self.show(name, key).await.expect("a document").contains("second")
    }

    async fn copy_warnings(&self, ctx: &RequestContext, request: CopyConfig) -> Vec<ChangeWarning> {
        let outcome = Box::pin(self.test.application.transactions.copy(ctx, request)).await;
        warnings_of(outcome.expect("accepted"))
    }

    /// Deletes one key and creates another, as `guardian apply` does after a file was renamed.
    async fn rename_file(&self, ctx: &RequestContext, from: &str, to: &str, text: &str) -> Result<(), Error> {
        let put = Step::Put {
            id: config(to),
            content: content(text),
            mode: None,
            binding: BindingChange::Keep,
            expected: Precondition::Absent,
            kind: ChangeKind::Create,
        };
        let steps = vec![put, Step::Delete { id: config(from), expected: Precondition::Present }];
        let request = Transact { steps, message: Message::default() };
        self.test.application.transactions.transact(ctx, request).await.map(drop)
    }

    async fn set_exceptions(
        &self,
        ctx: &RequestContext,
        exceptions: Vec<PolicyException>,
    ) -> Result<Vec<ChangeWarning>, Error> {
        let outcome =
            self.test.application.policies.set(ctx, environment("prod"), rules(exceptions), None).await;
        outcome.map(warnings_of)
    }

    /// A caller whose changes need no approval.
    fn in_emergency(&self) -> RequestContext {
        let route = ChangeRoute::Emergency(Reason::parse("a test").expect("a reason"));
        RequestContext { route, ..self.test.admin.clone() }
    }

    fn approvals_for(&self, key: &str) -> u32 {
        let state = self.test.node.state();
        state
            .policy(&environment("prod"))
            .expect("a policy")
            .rules
            .clause_for(&config(key).key, None)
            .approvals
    }

    async fn key_for_prefix(&self, name: &str, prefix: &str, permission: Permission) {
        let request = CreateApiKey {
            project: project("p"),
            name: KeyLabel::parse(name).expect("a label"),
            permissions: [permission].into(),
            environments: None,
            key_prefixes: Some([prefix.to_owned()].into()),
            expires_at: None,
            networks: None,
        };
        self.test.application.access.create(&self.test.admin, request).await.expect("permitted");
    }
}

fn warnings_of<T>(outcome: WriteOutcome<T>) -> Vec<ChangeWarning> {
    match outcome {
        WriteOutcome::Changed(changed) => changed.warnings,
        WriteOutcome::Proposed(proposed) => proposed.warnings,
    }
}

#[tokio::test]
async fn a_seal_without_a_value_follows_a_copy_and_a_move() {
    for (name, mode) in
        [("default", LayerMode::Replace), ("prod", LayerMode::Merge), ("prod", LayerMode::Hide)]
    {
        for is_move in [true, false] {
            let world = World::layered().await;
            world.put("old", "{}").await;
            world.seal_and_empty(name, "old", mode).await;

            world.copy_warnings(&world.test.admin, CopyConfig { is_move, ..moving("old", "new") }).await;
            assert!(world.seals_dsn(name, "new").await, "{name} {mode:?}");
            assert_eq!(world.seals_dsn("default", "new").await, name == "default");
        }
    }
}

#[tokio::test]
async fn a_seal_follows_a_proposed_move() {
    let world = World::new().await;
    world.seal_and_empty("default", "old", LayerMode::Replace).await;
    world.copy_warnings(&world.proposing(), moving("old", "new")).await;

    let id = ChangeRequestId { project: project("p"), number: 1 };
    Box::pin(world.test.application.changes.apply(&world.test.admin, &id)).await.expect("applied");
    assert!(world.seals_dsn("default", "new").await);
}

#[tokio::test]
async fn a_seal_follows_from_a_deleted_override() {
    let world = World::layered().await;
    world.put("old", "{}").await;
    world.seal_and_empty("prod", "old", LayerMode::Merge).await;
    world.delete_layer("prod", "old").await.expect("deleted");
    world.copy_warnings(&world.test.admin, moving("old", "new")).await;
    assert!(world.seals_dsn("prod", "new").await);
    assert!(!world.seals_dsn("default", "new").await);
}

#[tokio::test]
async fn a_seal_follows_a_renamed_file() {
    for text in ["{}", r#"{"dsn":"typed"}"#] {
        let world = World::new().await;
        world.seal_and_empty("default", "old", LayerMode::Replace).await;
        world.rename_file(&world.test.admin, "old", "new", text).await.expect("renamed");

        assert!(!world.show("default", "new").await.expect("a document").contains("typed"));
        assert!(world.seals_dsn("default", "new").await, "{text}");
    }
}

/// The cause for which a change is refused, because it would lower a protection.
#[track_caller]
fn lowering<T>(result: Result<T, Error>) -> String {
    match result.map(drop) {
        Err(Error::Unsafe(change)) if change.hazard == Hazard::LessProtection => change.cause,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_stricter_exception_follows_a_move_and_a_renamed_file() {
    let world = World::layered().await;
    for (key, text) in [("pay", "1"), ("safe.fee", "2"), ("other", "3")] {
        world.put(key, text).await;
    }
    let exceptions = vec![for_key("pay", 1), for_prefix("safe.", 2), for_prefix("ui.", 0)];
    world.set_exceptions(&world.test.admin, exceptions).await.expect("accepted");

    let ctx = world.in_emergency();
    world.copy_warnings(&ctx, CopyConfig { is_move: false, ..moving("pay", "copy") }).await;
    world.copy_warnings(&ctx, moving("pay", "payments")).await;
    world.rename_file(&ctx, "safe.fee", "ui.fee", "99").await.expect("renamed and edited");
    world.copy_warnings(&ctx, moving("other", "another")).await;
    assert_eq!(["copy", "payments", "ui.fee", "another"].map(|key| world.approvals_for(key)), [0, 1, 2, 0]);
}

#[tokio::test]
async fn a_move_into_a_looser_exception_is_refused() {
    let world = World::layered().await;
    world.put("pay", "1").await;
    let strict = PolicyRules { approvals: 1, ..rules(vec![for_prefix("ui.", 0)]) };
    world
        .test
        .application
        .policies
        .set(&world.test.admin, environment("prod"), strict, None)
        .await
        .expect("set");

    let cause = "in prod, changes to pay need 1 approval (no exception), but under the key ui.pay they need no \
                 approval (exception 1)";
    for ctx in [world.trying(), world.proposing()] {
        assert_eq!(lowering(world.rename_file(&ctx, "pay", "ui.pay", "1").await), cause);
    }
    world.rename_file(&world.trying(), "pay", "ui.banner", "2").await.expect("another config");
    let allowing =
        world.proposing().with_write_options(|options| options.allowed.push(Hazard::LessProtection));
    world.rename_file(&allowing, "pay", "ui.pay", "1").await.expect("proposed");
}

#[tokio::test]
async fn a_move_names_the_credentials_that_it_leaves_or_reaches() {
    let world = World::new().await;
    world.put("pay.db", "1").await;
    world.key_for_prefix("till", "pay.", Permission::DocumentRead).await;
    world.key_for_prefix("site", "web.", Permission::DocumentRead).await;
    world.key_for_prefix("browser", "web.", Permission::FlagEvaluate).await;
    let lost = "credentials that may use pay.db have no access to web.db";
    let gained = "credentials without access to pay.db may use web.db";

    let warnings = world.copy_warnings(&world.trying(), moving("pay.db", "web.db")).await;
    assert_eq!(
        messages(&warnings, WarningCode::AccessChanged),
        [format!("{lost}: till"), format!("{gained}: site")]
    );

    let editor = world.key(&[Permission::DocumentRead, Permission::DocumentWrite]).await;
    let copy = |to| CopyConfig { is_move: false, ..moving("pay.db", to) };
    assert_eq!(
        messages(&world.copy_warnings(&editor, copy("web.db")).await, WarningCode::AccessChanged),
        [lost, gained]
    );
    assert_eq!(world.copy_warnings(&editor, copy("pay.database")).await, []);
}

#[tokio::test]
async fn an_exception_that_a_present_config_misses_is_refused() {
    let world = World::layered().await;
    world.put_with("pay.card", FLAG, follow(FLAG_SCHEMA), Precondition::Any).await.expect("a flag");
    world.put("pay.limit", "1").await;
    let missed = "exception 2 never applies to the key pay.card, because exception 1 matches first; it must come \
                  before that one";
    let some_flags = PolicyException { prefixes: ["pay.c".to_owned()].into(), ..for_flags(0) };

    for (exceptions, is_missed) in [
        ([for_flags(0), for_key("pay.card", 1)], true),
        ([for_flags(0), for_prefix("pay.", 1)], true),
        ([for_prefix("pay.", 0), for_flags(1)], true),
        ([for_flags(0), for_key("pay.limit", 1)], false),
        ([for_flags(1), for_prefix("pay.", 0)], false),
        ([for_key("pay.card", 0), for_flags(1)], false),
        ([some_flags, for_prefix("pay.", 1)], false),
    ] {
        let refusal = world.set_exceptions(&world.trying(), exceptions.to_vec()).await.err();
        assert_eq!(
            refusal.map(|error| error.to_string()).as_deref(),
            is_missed.then_some(missed),
            "{exceptions:?}"
        );
    }

    world.set_exceptions(&world.proposing(), vec![for_flags(0), for_key("typo", 1)]).await.expect("proposed");
    let id = ChangeRequestId { project: project("p"), number: 1 };
    let review = Box::pin(world.test.application.changes.detail(&world.test.admin, &id, FRESH)).await;
    assert_eq!(
        messages(&review.expect("visible").item.summary.warnings, WarningCode::UnmatchedException),
        ["exception 2 matches no config of prod"]
    );
}

#[tokio::test]
async fn a_stored_exception_that_is_hidden_blocks_no_other_change_of_its_policy() {
    let world = World::layered().await;
    let hiding = || vec![for_prefix("ui.", 0), for_prefix("ui.pay.", 1)];
    let stored = PolicyCommand { id: environment("prod"), rules: Some(rules(hiding())), expected: None };
    world.test.node.apply(&world.test.ports.env.proposal(&world.test.admin, Command::Policy(stored)));

    world.set_exceptions(&world.test.admin, hiding()).await.expect("as it is stored");
    let edited = vec![for_prefix("ui.", 0), for_prefix("ui.pay.", 2)];
    world.set_exceptions(&world.trying(), edited).await.expect_err("the edit would have no effect");
}

#[tokio::test]
async fn a_binding_that_takes_a_config_from_its_exception_is_refused() {
    let world = World::layered().await;
    world.put("pay", FLAG).await;
    let exceptions = vec![for_flags(0), for_key("pay", 1), for_key("later", 1)];
    world.set_exceptions(&world.test.admin, exceptions).await.expect("accepted");
    let bind = async |key: &str| {
        let request = put_request(key, FLAG, follow(FLAG_SCHEMA), Precondition::Any);
        world.test.application.configs.put(&world.trying(), request).await
    };

    let cause = "in prod, changes to pay need 1 approval (exception 2), but with the new binding they need no \
                 approval (exception 1)";
    assert_eq!(lowering(bind("pay").await), cause);
    assert!(lowering(bind("later").await).contains("(exception 3)"));
    bind("free").await.expect("no exception is meant for it");
}
