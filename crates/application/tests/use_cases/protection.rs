//! What protects a config either follows it to another key, environment or schema, or is named in a warning.

use crate::copies::moving;
use crate::layered::*;
use crate::promotions::promote;
use crate::world::*;
use application::{
    ChangeRoute, ChangeWarning, CopyConfig, CreateApiKey, RequestContext, Step, Transact, WarningCode,
    WriteOutcome,
};
use domain::{
    BindingChange, ChangeKind, ChangeRequestId, FLAG_SCHEMA, KeyLabel, LayerMode, Message, Permission,
    PolicyException, PolicyRules, Precondition, SecretForm, SecretPlace,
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
    async fn rename_warnings(&self, from: &str, to: &str, text: &str) -> Vec<ChangeWarning> {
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
        warnings_of(
            self.test.application.transactions.transact(&self.trying(), request).await.expect("accepted"),
        )
    }

    async fn policy_warnings(
        &self,
        ctx: &RequestContext,
        exceptions: Vec<PolicyException>,
    ) -> Vec<ChangeWarning> {
        let outcome =
            self.test.application.policies.set(ctx, environment("prod"), rules(exceptions), None).await;
        warnings_of(outcome.expect("accepted"))
    }

    async fn bind_warnings(&self, key: &str, binding: BindingChange) -> Vec<ChangeWarning> {
        let request = put_request(key, FLAG, binding, Precondition::Any);
        warnings_of(self.test.application.configs.put(&self.trying(), request).await.expect("accepted"))
    }

    /// What the reviewers of the first change request see.
    async fn review_warnings(&self) -> Vec<ChangeWarning> {
        let id = ChangeRequestId { project: project("p"), number: 1 };
        let detail = Box::pin(self.test.application.changes.detail(&self.test.admin, &id, FRESH)).await;
        detail.expect("visible").item.summary.warnings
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

            let warnings =
                world.copy_warnings(&world.test.admin, CopyConfig { is_move, ..moving("old", "new") }).await;
            assert!(messages(&warnings, WarningCode::SealLost).is_empty(), "{warnings:?}");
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
async fn a_seal_that_cannot_follow_is_named() {
    let lost = |name| {
        format!("in {name}, new does not get the seal of /dsn from old: write such a value as a secret")
    };

    let world = World::layered().await;
    world.put("old", "{}").await;
    world.seal_and_empty("prod", "old", LayerMode::Merge).await;
    world.delete_layer("prod", "old").await.expect("deleted");
    let warnings = world.copy_warnings(&world.trying(), moving("old", "new")).await;
    assert_eq!(messages(&warnings, WarningCode::SealLost), [lost("prod")]);

    world.seal_and_empty("default", "old", LayerMode::Replace).await;
    for text in ["{}", r#"{"dsn":"typed"}"#] {
        let warnings = world.rename_warnings("old", "new", text).await;
        assert_eq!(messages(&warnings, WarningCode::SealLost), [lost("default"), lost("prod")]);
    }
}

#[tokio::test]
async fn a_promotion_and_an_export_name_the_seals_that_they_lack() {
    let world = World::staged().await;
    let export_warning = async || {
        let export =
            world.test.application.transfer.export_project(&world.test.admin, &project("p"), FRESH).await;
        export.expect("permitted").seal_warning().await.expect("readable").map(|warning| warning.message)
    };
    world.seal_and_empty("staging", "db", LayerMode::Merge).await;
    let exported = export_warning().await.expect("a warning");
    assert!(exported.ends_with("which have no value: /dsn of staging/db"), "{exported}");

    let promoted = world.promoted(promote(&["db"])).await.expect("promoted");
    let lost = "in prod, db does not get the seal of /dsn from staging: write such a value as a secret";
    assert_eq!(messages(&promoted.warnings, WarningCode::SealLost), [lost]);

    world.delete_layer("staging", "db").await.expect("deleted");
    assert!(world.seals_dsn("staging", "db").await, "a seal outlasts a deletion");
    assert_eq!(export_warning().await, None);
}

#[tokio::test]
async fn the_author_and_the_reviewer_learn_that_an_exception_stays_behind() {
    let world = World::layered().await;
    world.put("pay", "1").await;
    world.put("other", "2").await;
    world.policy_warnings(&world.test.admin, vec![for_key("pay", 1), for_prefix("safe.", 1)]).await;
    let changed = WarningCode::ProtectionChanged;
    let expected = [
        "in prod, changes to pay need 1 approval (exception 1), but changes to payments need no approval (no exception)",
    ];

    let copy = CopyConfig { is_move: false, ..moving("pay", "payments") };
    assert_eq!(messages(&world.copy_warnings(&world.trying(), copy).await, changed), expected);
    assert_eq!(messages(&world.rename_warnings("pay", "payments", "99").await, changed), expected);
    assert_eq!(
        messages(&world.copy_warnings(&world.proposing(), moving("pay", "payments")).await, changed),
        expected
    );
    assert_eq!(messages(&world.review_warnings().await, changed), expected);

    for (from, to, count) in [("pay", "safe.pay", 0), ("other", "another", 0), ("other", "safe.other", 1)] {
        let warnings = world.copy_warnings(&world.trying(), moving(from, to)).await;
        assert_eq!(messages(&warnings, changed).len(), count, "{from} {to}");
    }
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
async fn an_exception_that_a_present_config_misses_is_named() {
    let world = World::layered().await;
    world.put_with("pay.card", FLAG, follow(FLAG_SCHEMA), Precondition::Any).await.expect("a flag");
    world.put("pay.limit", "1").await;
    let missed = "exception 2 of prod never applies to the key pay.card, because exception 1 matches first";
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
        let warnings = world.policy_warnings(&world.trying(), exceptions.to_vec()).await;
        let expected = is_missed.then_some(missed);
        assert_eq!(
            messages(&warnings, WarningCode::UnreachableException),
            expected.as_slice(),
            "{exceptions:?}"
        );
    }

    let exceptions = vec![for_flags(0), for_key("pay.card", 1), for_key("typo", 1)];
    let proposed = world.policy_warnings(&world.proposing(), exceptions).await;
    for warnings in [proposed, world.review_warnings().await] {
        assert_eq!(messages(&warnings, WarningCode::UnreachableException), [missed]);
        assert_eq!(
            messages(&warnings, WarningCode::UnmatchedException),
            ["exception 3 matches no config of prod"]
        );
    }
}

#[tokio::test]
async fn a_binding_that_takes_a_config_from_its_exception_is_named() {
    let world = World::layered().await;
    world.put("pay", FLAG).await;
    world
        .policy_warnings(&world.test.admin, vec![for_flags(0), for_key("pay", 1), for_key("later", 1)])
        .await;

    let warnings = world.bind_warnings("pay", follow(FLAG_SCHEMA)).await;
    let changed = "in prod, changes to pay need 1 approval (exception 2), but with the new binding they need no \
                   approval (exception 1)";
    assert_eq!(messages(&warnings, WarningCode::ProtectionChanged), [changed]);

    let warnings = world.bind_warnings("later", follow(FLAG_SCHEMA)).await;
    let missed = "exception 3 of prod never applies to the key later, because exception 1 matches first";
    assert_eq!(messages(&warnings, WarningCode::UnreachableException), [missed]);

    let warnings = world.bind_warnings("free", follow(FLAG_SCHEMA)).await;
    assert!(warnings.iter().all(|warning| warning.code == WarningCode::InheritedChange), "{warnings:?}");
}
