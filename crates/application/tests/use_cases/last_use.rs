//! The last use of configs over many days: what counts, what is unknown, and what is never called unused.

use crate::fleet::members::{key, report};
use crate::world::{World, config, environment, page, project};
use UnknownUse::{Bulk, NewRecord, NoDatabase};
use UseState::{Unknown, Used};
use application::fleet::{InstanceReport, MeasureCounters};
use application::identity::IdentityRules;
use application::overview::ProjectPart;
use application::ports::identity::UseDay;
use application::ports::{Consistency, Freshness};
use application::testing::EPOCH_MS;
use application::testing::identity::{TestIdentity, identity};
use application::{
    DeleteConfig, Error, InstanceIdentity, KeyFilter, Moment, OpenWatch, Origin, ReportedUses,
    RequestContext, StateWatch, UnknownUse, UseState,
};
use domain::{Message, Precondition, Timestamp};
use std::collections::BTreeSet;

const DAY_MS: i64 = 86_400_000;

struct UseWorld {
    world: World,
    id: TestIdentity,
}

/// Unused since this day of the test.
fn unused(day: i64) -> UseState {
    UseState::Unused { since: UseDay::of(Timestamp(EPOCH_MS + day * DAY_MS)) }
}

impl UseWorld {
    async fn new(keys: &[&str]) -> Self {
        let mut world = World::new().await;
        let id = identity(&world.test, IdentityRules::default());
        world.test.application = world.test.with_identity(id.services.clone());
        for key in keys {
            world.put(key, "1").await;
        }
        Self { world, id }
    }

    async fn pass_days(&self, days: u32) {
        self.save().await;
        for _ in 0..days {
            self.world.test.clock.advance(DAY_MS);
            self.save().await;
        }
    }

    async fn save(&self) -> usize {
        self.id.services.config_uses.save().await.expect("the database is available")
    }

    async fn list(&self, unused_days: Option<u32>) -> Result<Vec<(String, UseState)>, Error> {
        let test = &self.world.test;
        let part =
            ProjectPart { project: project("p"), environments: BTreeSet::new(), prefix: String::new() };
        let overview = &test.application.overview;
        let listed =
            overview.last_uses(&test.admin, &part, unused_days, page(100, None, None), Freshness::STALE);
        Ok(listed.await?.items.into_iter().map(|item| (item.key.to_string(), item.overall.state)).collect())
    }

    async fn states(&self) -> Vec<UseState> {
        self.list(None).await.expect("permitted").into_iter().map(|(_, state)| state).collect()
    }

    async fn unused_for(&self, days: u32) -> Vec<String> {
        self.list(Some(days)).await.expect("permitted").into_iter().map(|(key, _)| key).collect()
    }

    async fn fetch(&self, ctx: &RequestContext, name: &str) {
        let configs = &self.world.test.application.configs;
        configs.get(ctx, &config(name), Moment::Now, Freshness::STALE).await.expect("permitted");
    }

    async fn watch(&self, ctx: &RequestContext, filter: KeyFilter) -> StateWatch {
        let environment = environment("default");
        let request = OpenWatch { environment, filter, after: None, consistency: Consistency::Stale };
        Box::pin(self.world.test.application.watches.open_state(ctx, request, None)).await.expect("permitted")
    }

    async fn report(&self, name: &str, prefix: &str, keys: &[&str], has_more: bool) {
        let test = &self.world.test;
        let mut report = InstanceReport { reads: KeyFilter::prefix(prefix).into(), ..report(name, "1") };
        let uptime_ms = if name == "job" { 5 } else { 45_000 };
        report.vitals.measures = Some(Box::new(MeasureCounters { uptime_ms, cpu_ms: None, work: None }));
        let uses = ReportedUses { keys: keys.iter().map(|name| key(name)).collect(), has_more };
        test.application
            .fleet
            .report(&test.admin, &environment("default"), report, &uses)
            .await
            .expect("stored");
    }

    fn instance(&self, name: &str) -> RequestContext {
        let identity: InstanceIdentity = report(name, "1").identity;
        RequestContext { instance: Some(identity.into()), ..self.world.test.admin.clone() }
    }

    async fn deletion_warnings(&self, name: &str) -> Vec<String> {
        let ctx = RequestContext { dry_run: true, ..self.world.test.admin.clone() };
        let request =
            DeleteConfig { id: config(name), expected: Precondition::Any, message: Message::default() };
        let done = self.world.test.application.configs.delete(&ctx, request).await.expect("permitted");
        done.changed().expect("no request").warnings.into_iter().map(|warning| warning.message).collect()
    }
}

#[tokio::test]
async fn a_key_stays_in_use_for_a_week_and_is_saved_once_a_day() {
    let uses = UseWorld::new(&["fetched", "idle", "managed"]).await;
    let admin = &uses.world.test.admin;
    let origin = Origin { is_management: true, ..Origin::default() };
    uses.pass_days(2).await;
    uses.fetch(admin, "fetched").await;
    uses.fetch(&RequestContext { origin, ..admin.clone() }, "managed").await;
    assert_eq!(uses.states().await, [Used, unused(0), unused(0)], "a use shows before it is saved");
    assert_eq!(uses.save().await, 1);
    uses.fetch(admin, "fetched").await;
    assert_eq!(uses.save().await, 0);

    uses.pass_days(7).await;
    assert_eq!(uses.unused_for(0).await, ["idle", "managed"]);
    assert_eq!(
        uses.deletion_warnings("fetched").await,
        ["this removes fetched from default, where a program used it 7 days ago"]
    );

    uses.pass_days(1).await;
    assert_eq!(uses.states().await, [unused(2), unused(0), unused(0)]);
    assert_eq!(uses.unused_for(8).await, ["fetched", "idle", "managed"]);
    assert_eq!(uses.unused_for(9).await, ["idle", "managed"]);
    assert!(uses.deletion_warnings("fetched").await.is_empty());
}

#[tokio::test]
async fn a_report_names_keys_within_what_it_reads_and_an_older_one_makes_them_unknown() {
    let uses = UseWorld::new(&["new.bound", "new.idle", "old.any", "other"]).await;
    uses.report("new", "new.", &["new.bound", "other"], false).await;
    uses.report("old", "old.", &[], true).await;
    assert_eq!(uses.states().await, [Used, unused(0), Unknown(Bulk), unused(0)]);
    assert!(uses.deletion_warnings("old.any").await[0].ends_with("what this removes: default/old.any"));
}

#[tokio::test]
async fn a_short_job_that_ends_without_a_goodbye_may_have_used_its_keys() {
    let uses = UseWorld::new(&["job.flag"]).await;
    let watch = uses.watch(&uses.instance("job"), KeyFilter::prefix("job.")).await;
    uses.report("job", "job.", &[], false).await;
    uses.save().await;
    drop(watch);
    uses.pass_days(1).await;
    assert_eq!(uses.states().await, [Unknown(Bulk)]);
    uses.pass_days(8).await;
    assert_eq!(uses.states().await, [unused(1)]);
}

#[tokio::test]
async fn an_open_watch_counts_every_day_unless_its_instance_reports() {
    let uses = UseWorld::new(&["bulk.a", "mute.a", "named", "reported.a"]).await;
    let admin = &uses.world.test.admin;
    let watches = [
        uses.watch(admin, KeyFilter::new([key("named")].into(), ["bulk.".to_owned()].into())).await,
        uses.watch(&uses.instance("mute"), KeyFilter::prefix("mute.")).await,
        uses.watch(&uses.instance("web"), KeyFilter::prefix("reported.")).await,
    ];
    uses.report("web", "reported.", &[], false).await;
    uses.pass_days(10).await;
    assert_eq!(uses.states().await, [Unknown(Bulk), Unknown(Bulk), Used, unused(0)]);

    drop(watches);
    uses.pass_days(8).await;
    assert_eq!(uses.states().await, [unused(10), unused(10), unused(10), unused(0)]);
}

#[tokio::test]
async fn an_older_key_is_unknown_until_the_record_has_a_week() {
    let uses = UseWorld::new(&["old"]).await;
    uses.pass_days(1).await;

    // To the nodes, a database from an old backup looks like such a gap.
    uses.world.test.clock.advance(9 * DAY_MS);
    uses.world.put("young", "1").await;
    assert_eq!(uses.states().await, [Unknown(NewRecord), unused(10)]);
    uses.pass_days(7).await;
    assert_eq!(uses.states().await, [Unknown(NewRecord), unused(10)]);
    uses.pass_days(1).await;
    assert_eq!(uses.states().await, [unused(10), unused(10)]);
}

#[tokio::test]
async fn without_the_database_nothing_is_unused_and_no_use_is_lost() {
    let uses = UseWorld::new(&["a", "b"]).await;
    uses.id.store.set_unavailable(true);
    uses.fetch(&uses.world.test.admin, "a").await;
    uses.id.services.config_uses.save().await.expect_err("the database is unavailable");
    assert_eq!(uses.states().await, [Unknown(NoDatabase); 2]);
    assert!(matches!(uses.list(Some(0)).await, Err(Error::IdentityUnavailable(_))));
    assert!(uses.deletion_warnings("b").await[0].starts_with("it is unknown whether"));

    uses.id.store.set_unavailable(false);
    assert_eq!(uses.save().await, 1);
    assert_eq!(uses.states().await, [Used, unused(0)]);
}
