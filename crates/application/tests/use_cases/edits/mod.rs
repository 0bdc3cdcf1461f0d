//! Random days of edits, approvals, schedules, kills, rollbacks, temporary changes, commits and aborts, on a flag with a
//! base and two heirs. The [model](model) judges every version that they make.
//!
//! `PROPTEST_CASES` and `PROPTEST_RNG_SEED` choose other days than those of CI.

mod model;

use crate::layered::{FRESH, of};
use crate::world::*;
use application::jobs::{Job, JobBoard, JobTime};
use application::ports::{Clock as _, StateReader as _};
use application::{
    ChangeRoute, Error, Patch, PatchConfig, PutConfig, QueueManner, RequestContext, Rollback,
    RollbackSecrets, WriteOutcome, WriteTurn,
};
use domain::{
    Actor, BindingChange, BuiltInRole, ChangeRequest, ChangeRequestId, ChangeWindow, ConfigId, Digest,
    FLAG_SCHEMA, FileMarkChange, Grant, LayerMode, Message, PlanStage, PolicyRules, Precondition, Reason,
    RequestStart, RequestTerms, RoleName, RolloutPlan, Timestamp, UntestedRule, UserId, UserRights, Version,
};
use model::{AskedChange, ChangeSort, ENVIRONMENTS, FIELDS, ValueModel};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

/// The numbers choose among the environments, the fields, the requests or the versions.
#[derive(Clone, Copy, Debug)]
enum Action {
    Edit { environment: usize, fields: u8, way: EditWay },
    Commit { environment: usize, rolls_out: bool },
    Kill(usize),
    Rollback { environment: usize, back: u64 },
    Approve(usize),
    Apply(usize),
    Undo(usize),
    Wait(u64),
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum EditWay {
    Plain,
    Rollout,
    Scheduled(i64),
    Temporary(u64),
    Emergency,
}

fn action() -> impl Strategy<Value = Action> {
    let environment = || 0..ENVIRONMENTS.len();
    let way = prop_oneof![
        6 => Just(EditWay::Plain),
        4 => Just(EditWay::Rollout),
        2 => (5..90_i64).prop_map(EditWay::Scheduled),
        3 => (5..90_u64).prop_map(EditWay::Temporary),
        1 => Just(EditWay::Emergency),
    ];
    let fields = prop_oneof![4 => prop::sample::select(&[1_u8, 2, 4][..]), 1 => 1..8_u8];
    prop_oneof![
        16 => (environment(), fields, way).prop_map(|(environment, fields, way)| Action::Edit { environment, fields, way }),
        2 => (environment(), any::<bool>()).prop_map(|(environment, rolls_out)| Action::Commit { environment, rolls_out }),
        1 => environment().prop_map(Action::Kill),
        1 => (environment(), 1..3_u64).prop_map(|(environment, back)| Action::Rollback { environment, back }),
        5 => (0..4_usize).prop_map(Action::Approve),
        3 => (0..2_usize).prop_map(Action::Apply),
        3 => (0..5_usize).prop_map(Action::Undo),
        6 => (1..40_u64).prop_map(Action::Wait),
    ]
}

fn days() -> ProptestConfig {
    let mut config =
        ProptestConfig { failure_persistence: None, max_shrink_time: 20_000, ..ProptestConfig::default() };
    if std::env::var_os("PROPTEST_CASES").is_none() {
        config.cases = 60;
    }
    if config.rng_seed == RngSeed::Random {
        config.rng_seed = RngSeed::Fixed(1);
    }
    config
}

proptest! {
    #![proptest_config(days())]

    #[test]
    fn a_change_alters_only_its_own_values_in_its_turn(is_protected: bool, actions in prop::collection::vec(action(), 10..40)) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        runtime.expect("a runtime").block_on(Box::pin(async {
            let mut day = Box::pin(Day::begin(is_protected)).await;
            for action in actions {
                Box::pin(day.play(action)).await;
            }
            Box::pin(day.end()).await;
        }));
    }
}

/// A leader with its jobs. If the day is protected, `eu` demands an approval, and so does the base.
struct Day {
    world: World,
    jobs: Vec<Box<dyn Job>>,
    uptime: Duration,
    model: ValueModel,
    /// The newest version of each layer that the model has judged.
    versions: [u64; 3],
}

fn layer(environment: usize) -> ConfigId {
    of(ENVIRONMENTS[environment], "flag")
}

fn document(environment: usize, metadata: &Value, is_killed: bool) -> Value {
    let mut document = json!({ "metadata": metadata });
    if environment == 0 {
        document["state"] = json!("ENABLED");
        document["variants"] = json!({ "on": true, "off": false });
    }
    if is_killed {
        document["targeting"] = kill(environment);
    }
    document
}

fn kill(environment: usize) -> Value {
    json!({ "if": [if environment == 0 { "killed" } else { "killed, rule inherited" }, "off", null] })
}

fn mode(environment: usize) -> LayerMode {
    if environment == 0 { LayerMode::Replace } else { LayerMode::Merge }
}

impl Day {
    async fn begin(is_protected: bool) -> Self {
        let world = World::new().await;
        for (environment, name) in ENVIRONMENTS.into_iter().enumerate() {
            let (metadata, binding) = if environment == 0 {
                (json!({ "a": 0, "b": 0, "c": 0 }), follow(FLAG_SCHEMA))
            } else {
                world.environment(name, Some("default"), false).await.expect("an heir");
                (json!({ "a": 0 }), BindingChange::Keep)
            };
            let text = document(environment, &metadata, false).to_string();
            world
                .layer_with(name, "flag", Some(mode(environment)), &text, binding, Precondition::Any)
                .await
                .expect("a layer");
        }
        let app = &world.test.application;
        if is_protected {
            let rules = PolicyRules { approvals: 1, ..PolicyRules::default() };
            Box::pin(app.policies.set(&world.test.admin, environment("eu"), rules, None))
                .await
                .expect("a policy");
        }

        let jobs = vec![app.rollouts.job(), app.changes.job()];
        let mut day = Self {
            world,
            jobs,
            uptime: Duration::ZERO,
            model: ValueModel::new(is_protected),
            versions: [1; 3],
        };
        day.pass(7, 10).await;
        day
    }

    async fn play(&mut self, action: Action) {
        let (app, admin) = (self.world.test.application.clone(), self.world.test.admin.clone());
        let open: Vec<_> = self.requests().into_iter().filter(|request| request.end.is_none()).collect();
        match action {
            Action::Edit { environment, fields, way } => Box::pin(self.edit(environment, fields, way)).await,
            Action::Commit { environment, rolls_out } => Box::pin(self.commit(environment, rolls_out)).await,
            Action::Kill(environment) => {
                let kill = json!({ "targeting": kill(environment) });
                let (ctx, message) =
                    (self.context(EditWay::Plain), self.ask(environment, &[], ChangeSort::Kill));
                let made = Box::pin(self.patch(ctx, environment, &kill, message)).await;
                self.model.answer(request_of(made).expect("a kill gets through"));
            }
            Action::Rollback { environment, back } => {
                let to_version = Version(self.versions[environment].saturating_sub(back).max(1));
                let (ctx, message) =
                    (self.context(EditWay::Plain), self.ask(environment, &[], ChangeSort::Rollback));
                let (id, expected, secrets) =
                    (layer(environment), Precondition::Any, RollbackSecrets::default());
                let rollback = Rollback { id, to_version, expected, secrets, message };
                let write = |ctx| async {
                    let ctx = ctx;
                    Box::pin(app.configs.rollback(&ctx, rollback.clone())).await
                };
                let made = Box::pin(app.changes.make(ctx, &project("p"), write)).await;
                self.model.answer(request_of(made).unwrap_or_default());
            }
            Action::Approve(at) => {
                if let Some(request) = open.get(at) {
                    self.approve(request).await;
                }
            }
            // The newest requests are those that must not jump the queue.
            Action::Apply(at) => {
                if let Some(request) = open.iter().rev().nth(at) {
                    drop(Box::pin(app.changes.apply(&admin, &request.id)).await);
                }
            }
            Action::Undo(at) => match self.requests().iter().rev().nth(at) {
                Some(request) if request.is_rolling() => {
                    app.rollouts.abort(&admin, &request.id).await.expect("it rolls");
                }
                Some(request) if self.model.is_edit(request.id.number) => {
                    let undo = |ctx| async {
                        let ctx = ctx;
                        Box::pin(app.changes.undo(&ctx, &request.id)).await
                    };
                    drop(Box::pin(app.changes.make(self.context(EditWay::Plain), &project("p"), undo)).await);
                }
                _ => {}
            },
            Action::Wait(seconds) => self.pass(1, seconds).await,
        }
        self.observe().await;
    }

    async fn edit(&mut self, environment: usize, fields: u8, way: EditWay) {
        let fields: Vec<_> = FIELDS
            .into_iter()
            .enumerate()
            .filter(|(at, _)| fields >> at & 1 == 1)
            .map(|(_, name)| name)
            .collect();
        let sort = match way {
            EditWay::Plain | EditWay::Rollout => ChangeSort::Edit,
            EditWay::Scheduled(_) => ChangeSort::Scheduled,
            EditWay::Temporary(_) => ChangeSort::Temporary,
            EditWay::Emergency => ChangeSort::Emergency,
        };
        let (ctx, message) = (self.context(way), self.ask(environment, &fields, sort));
        let patch = json!({ "metadata": self.model.newest_values() });
        let made = request_of(Box::pin(self.patch(ctx, environment, &patch, message)).await);
        // A schedule may be refused, because a later one exists.
        self.model.answer(if sort == ChangeSort::Scheduled {
            made.unwrap_or_default()
        } else {
            made.expect("an edit waits")
        });
    }

    /// Writes every value, as a folder does, and keeps the kill.
    async fn commit(&mut self, environment: usize, rolls_out: bool) {
        let file = FileMarkChange { id: layer(environment), file: Some(Digest::default()) };
        let ctx = self.context(if rolls_out { EditWay::Rollout } else { EditWay::Plain });
        let ctx = ctx.with_write_options(|options| options.files = vec![file]);
        let message = self.ask(environment, &FIELDS, ChangeSort::Commit);
        let text =
            document(environment, &self.model.newest_values(), self.model.is_killed(environment)).to_string();

        let (id, mode, binding) = (layer(environment), Some(mode(environment)), BindingChange::Keep);
        let put =
            PutConfig { id, content: content(&text), mode, binding, expected: Precondition::Any, message };
        let app = &self.world.test.application;
        let write = |ctx| async {
            let ctx = ctx;
            Box::pin(app.configs.put(&ctx, put.clone())).await
        };
        let outcome = Box::pin(app.changes.make(ctx, &project("p"), write)).await;
        self.model.answer(request_of(outcome).expect("a commit waits"));
    }

    async fn patch(
        &self,
        ctx: RequestContext,
        environment: usize,
        patch: &Value,
        message: Message,
    ) -> Result<WriteOutcome<application::WrittenConfig>, Error> {
        let patch = Patch::Merge(content(&patch.to_string()));
        let request = PatchConfig { id: layer(environment), patch, expected: Precondition::Present, message };
        let app = &self.world.test.application;
        let write = |ctx| async {
            let ctx = ctx;
            Box::pin(app.configs.patch(&ctx, request.clone())).await
        };
        Box::pin(app.changes.make(ctx, &project("p"), write)).await
    }

    fn ask(&mut self, environment: usize, fields: &[&'static str], sort: ChangeSort) -> Message {
        let revision = self.world.test.node.state().revision().0;
        let number = self.model.ask(AskedChange::new(environment, fields, sort, revision));
        Message::parse(&number.to_string()).expect("a message")
    }

    fn context(&self, way: EditWay) -> RequestContext {
        let ctx = self.world.test.admin.clone();
        let terms = RequestTerms { start: RequestStart::WhenReady, ..RequestTerms::default() };
        let route = match way {
            EditWay::Emergency => ChangeRoute::Emergency(Reason::parse("now").expect("text")),
            EditWay::Rollout => {
                let plan = RolloutPlan {
                    untested: Some(UntestedRule::Allow),
                    ..RolloutPlan::new(vec![PlanStage::new(100, 30)])
                };
                ChangeRoute::Propose(Box::new(RequestTerms { plan: Some(plan), ..terms }))
            }
            EditWay::Scheduled(seconds) => {
                let not_before = Some(Timestamp(self.world.test.clock.now().0 + seconds * 1000));
                ChangeRoute::Propose(Box::new(RequestTerms {
                    window: ChangeWindow { not_before, not_after: None },
                    ..RequestTerms::default()
                }))
            }
            EditWay::Plain | EditWay::Temporary(_) => {
                return ctx.with_write_options(|options| {
                    options.turn = Some(WriteTurn { terms, manner: QueueManner::Always });
                    options.duration_ms =
                        if let EditWay::Temporary(seconds) = way { Some(seconds * 1000) } else { None };
                });
            }
        };
        RequestContext { route, ..ctx }
    }

    async fn approve(&mut self, request: &ChangeRequest) {
        let grant = Grant {
            role: RoleName::parse("admin").expect("a role"),
            permissions: BuiltInRole::Admin.permissions(),
            project: Some(project("p")),
            environments: None,
            key_prefixes: None,
        };
        let user_rights = Some(Arc::new(UserRights { grants: vec![grant], ..UserRights::default() }));
        let ann =
            RequestContext { user_rights, ..context(Actor::User(UserId::parse("ann").expect("an id"))) };
        if Box::pin(self.world.test.application.changes.approve(&ann, &request.id, request.digest))
            .await
            .is_ok()
        {
            self.model.approve(request.id.number);
        }
    }

    /// Runs the jobs that are due, `times` times, with `seconds` before each.
    async fn pass(&mut self, times: usize, seconds: u64) {
        for _ in 0..times {
            let rested = Duration::from_secs(seconds);
            self.uptime += rested;
            self.world.test.clock.advance(seconds.cast_signed() * 1000);
            let time =
                JobTime { now: self.world.test.clock.now(), uptime: self.uptime, rested, term: Some(1) };
            for job in &mut self.jobs {
                if job.due(time).await == Some(Duration::ZERO) {
                    Box::pin(job.run(time, &JobBoard::default().add("job"))).await.expect("the job succeeds");
                }
            }
            self.observe().await;
        }
    }

    /// Approves everything, and then only lets time pass.
    async fn end(mut self) {
        for request in self.requests().iter().filter(|request| request.end.is_none()) {
            self.approve(request).await;
        }
        let is_waiting = |day: &Self, request: &ChangeRequest| {
            request.end.is_none() && !day.world.test.node.state().is_stale(request)
        };
        for _ in 0..400 {
            if self.requests().iter().any(|request| is_waiting(&self, request)) {
                self.pass(1, 10).await;
            }
        }

        for request in self.requests() {
            assert!(!is_waiting(&self, &request), "request {} never ends: {request:#?}", request.id.number);
            let ending = request.end.as_ref().map(|end| end.ending);
            if !matches!(ending, Some(domain::Ending::Applied | domain::Ending::Aborted)) {
                self.model.require_overtaken(
                    request.id.number,
                    &format!("{:?} {:?}", request.overtaken(), request.end),
                );
            }
        }
        self.model.require_no_temporary_value();
    }

    fn requests(&self) -> Vec<ChangeRequest> {
        let state = self.world.test.node.state();
        (1..)
            .map_while(|number| state.change(&ChangeRequestId { project: project("p"), number }).cloned())
            .collect()
    }

    /// Lets the model judge the new versions, in their order.
    async fn observe(&mut self) {
        let archive = self.world.test.node.view(FRESH).await.expect("a view").archive;
        let mut versions = Vec::new();
        for (environment, newest) in self.versions.iter_mut().enumerate() {
            while let Some(version) =
                archive.config_revision(&layer(environment), Version(*newest + 1)).expect("read")
            {
                *newest += 1;
                versions.push((environment, version));
            }
        }
        versions.sort_by_key(|(_, version)| version.revision);
        for (environment, version) in versions {
            let document =
                serde_json::from_str(version.content.expect("no deletion").as_str()).expect("JSON");
            self.model.judge(environment, version.revision.0, version.message.as_str(), &document);
        }
    }
}

fn request_of<T>(made: Result<WriteOutcome<T>, Error>) -> Result<Option<u64>, Error> {
    Ok(match made? {
        WriteOutcome::Proposed(request) => Some(request.item.request.id.number),
        WriteOutcome::Changed(_) => None,
    })
}
