//! What the clients of protected environments do: short sequences of requests, many of which must be refused.

use super::client::{LayerName, OpenRequest, ReviewClient, Sender, Wish};
use crate::client::SimCaller;
use crate::nemesis::SKEW_MS;
use crate::platform::{BEGIN_MS, SkewedClock};
use crate::stage::Stage;
use application::ports::Clock as _;
use futures::future::{join, join_all};
use proof::{FreezeSpan, REVIEW_ADMINS, REVIEW_KEY_CREATOR, ReviewCase, ReviewRoute, ReviewRules};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::sleep;

const CLIENTS: usize = 2;
/// Pause between two sequences of a client, in milliseconds. Each sequence costs much CPU time.
const PACE_MS: Range<u64> = 300..1400;
const POLL_INTERVAL: Duration = Duration::from_millis(20);
pub(super) const EDITOR: Sender = Sender::User("dan");
const SENDERS: [Sender; 6] =
    [Sender::Key, Sender::Key, Sender::User("ann"), Sender::User("bob"), Sender::User("cat"), EDITOR];
const ENVIRONMENTS: [&str; 8] = ["base", "base", "staging", "prod", "prod", "solo", "solo", "default"];
const PROTECTED: [&str; 2] = ["prod", "solo"];
const KEYS: u64 = 8;
/// Above this number of requests that may be open, clients end the oldest. A project may have 100.
const LEFTOVERS_MAX: usize = 8;
pub(super) const UNSCHEDULED: ReviewRoute = ReviewRoute::Propose { not_before: None, not_after: None };
/// A time that has passed on every clock, and a freeze that is in force on every clock.
const PAST_MS: i64 = BEGIN_MS - SKEW_MS;
pub(super) const ALWAYS: FreezeSpan = FreezeSpan { from: PAST_MS, until: BEGIN_MS + 24 * SKEW_MS };

/// Prepares the project and runs its clients until the faults end. Then plays the drill, and leaves an approved
/// request to the leader.
pub async fn play_reviews(stage: Rc<Stage>, callers: Vec<SimCaller>, mut random: StdRng) {
    let reviews = &*stage.reviews;
    let clients =
        [(); CLIENTS].map(|()| ReviewClient::new(reviews, &callers, StdRng::seed_from_u64(random.random())));
    while !reviews.is_prepared() {
        sleep(POLL_INTERVAL).await;
        let secret = clients[0].prepare().await;
        reviews.secret.replace(secret);
    }
    stage.busy.set(stage.busy.get() + 1);
    while !stage.playing.get() {
        sleep(POLL_INTERVAL).await;
    }
    join_all(clients.iter().map(ReviewClient::play)).await;

    while stage.playing.get() {
        sleep(POLL_INTERVAL).await;
    }
    Box::pin(clients[0].drill()).await;

    while clients[0].schedule_last().await.is_none() {
        sleep(POLL_INTERVAL).await;
    }
    stage.busy.set(stage.busy.get() - 1);
}

impl ReviewClient<'_> {
    async fn play(&self) {
        while !self.stage.is_healed.get() {
            let is_crowded = self.stage.leftovers.borrow().len() > LEFTOVERS_MAX;
            // A sequence ends early if the cluster is unavailable for long, or refuses its proposal.
            match self.within(0..100) {
                _ if is_crowded => self.end_oldest().await,
                0..28 => self.write(ReviewRoute::Plain).await,
                28..34 => self.write(ReviewRoute::Emergency).await,
                34..48 => self.request().await,
                48..56 => self.race().await,
                56..68 => self.schedule().await,
                68..80 => self.compete().await,
                80..88 => self.loosen().await,
                88..94 => self.freeze().await,
                _ => self.read(self.pick(&PROTECTED)).await,
            };
            sleep(Duration::from_millis(self.within(PACE_MS))).await;
        }
    }

    async fn write(&self, route: ReviewRoute) -> Option<()> {
        let (sender, wish) = self.wish();
        self.change(sender, &wish, route).await.map(drop)
    }

    async fn request(&self) -> Option<()> {
        let (author, wish) = self.wish();
        let request = self.propose(author, &wish, UNSCHEDULED).await?;
        self.collect_approvals(&request).await?;
        if self.chance(10) {
            self.reject(self.admin(), request.id).await;
        }
        self.apply_or_race(request.id).await;
        Some(())
    }

    /// Applies a request twice at the same moment. Both applies pass every check before the log. In `solo`, no check of
    /// layers refuses the second one either: only the state of the request does.
    async fn race(&self) -> Option<()> {
        let wish = Wish::Put(vec![("solo", self.layer().1)]);
        let request = self.propose(self.pick(&SENDERS), &wish, UNSCHEDULED).await?;
        self.approve_fully(&request).await?;
        self.apply_twice(request.id).await;
        Some(())
    }

    /// Proposes a change for the leader's job, sometimes with a second step, and sometimes applies it by hand too.
    async fn schedule(&self) -> Option<()> {
        let (author, wish) = self.wish();
        let start = self.soon(0..5000);
        let not_before = Some(if self.chance(30) { PAST_MS } else { start });
        let not_after = self.chance(25).then(|| start + self.within(1..1500).cast_signed());
        let request = self.propose(author, &wish, ReviewRoute::Propose { not_before, not_after }).await?;
        if self.chance(50) {
            let route = ReviewRoute::Propose { not_before, not_after: None };
            if let Some(second) = self.propose(author, &wish, route).await {
                self.collect_approvals(&second).await;
                self.apply(self.pick(&SENDERS), second.id).await;
            }
        }
        self.collect_approvals(&request).await?;
        if self.chance(60) {
            self.apply(self.pick(&SENDERS), request.id).await;
        }
        Some(())
    }

    /// Two approved requests change one key, in one environment or in two. Each makes the other stale.
    async fn compete(&self) -> Option<()> {
        let key = self.layer().1;
        let line = self.pick(&[["prod", "prod"], ["base", "prod"], ["solo", "solo"]]);
        let approved = async |environment| {
            let wish = Wish::Put(vec![(environment, key.clone())]);
            let request = self.propose(self.pick(&SENDERS), &wish, UNSCHEDULED).await?;
            self.collect_approvals(&request).await.map(|()| request.id)
        };
        let (first, second) = join(approved(line[0]), approved(line[1])).await;
        join_all([first?, second?].map(|id| self.apply(self.pick(&SENDERS), id))).await;
        Some(())
    }

    /// Lowers or deletes a policy, with or without a request, imports into the environment, and protects it again.
    async fn loosen(&self) -> Option<()> {
        let environment = self.pick(&PROTECTED);
        let wish = Wish::Policy(environment, self.pick(&[None, Some(0), Some(1)]).map(rules));
        if self.chance(40) {
            self.change(Sender::Key, &wish, ReviewRoute::Plain).await;
        } else {
            let request = self.propose(Sender::Key, &wish, UNSCHEDULED).await?;
            self.collect_approvals(&request).await?;
            self.apply_or_race(request.id).await;
        }
        self.change(Sender::Key, &Wish::Import((environment, self.layer().1)), ReviewRoute::Plain).await;
        self.protect(environment, ReviewRoute::Plain).await
    }

    /// Freezes an environment between the approval of a request and its apply. A short freeze ends by itself.
    async fn freeze(&self) -> Option<()> {
        let environment = self.pick(&PROTECTED);
        let write = || Wish::Put(vec![(environment, self.layer().1)]);
        let request = self.propose(self.pick(&SENDERS), &write(), UNSCHEDULED).await?;
        self.collect_approvals(&request).await?;
        let span = if self.chance(60) {
            ALWAYS
        } else {
            FreezeSpan { from: self.soon(0..40), until: self.soon(50..600) }
        };
        let frozen = ReviewRules { approvals: self.pick(&[0, 2, 2]), freezes: vec![span] };
        let route = if frozen.approvals == 0 { ReviewRoute::Emergency } else { ReviewRoute::Plain };
        self.change(Sender::Key, &Wish::Policy(environment, Some(frozen)), route).await;
        self.apply(self.pick(&SENDERS), request.id).await;
        let route = self.pick(&[ReviewRoute::Plain, ReviewRoute::Emergency]);
        self.change(self.pick(&SENDERS), &write(), route).await;
        // This would lift the freeze.
        self.protect(environment, ReviewRoute::Plain).await;
        while self.protect(environment, ReviewRoute::Emergency).await.is_none() {}
        self.apply(self.pick(&SENDERS), request.id).await;
        Some(())
    }

    async fn end_oldest(&self) -> Option<()> {
        let id = self.stage.leftovers.borrow_mut().pop_front()?;
        if self.chance(30) {
            self.apply(self.pick(&SENDERS), id).await;
        }
        self.reject(self.admin(), id).await;
        Some(())
    }

    /// Gets a request approved that is due on every clock, and that no other change makes stale.
    async fn schedule_last(&self) -> Option<()> {
        self.protect("prod", ReviewRoute::Emergency).await?;
        let route = ReviewRoute::Propose { not_before: Some(PAST_MS), not_after: None };
        // On one key, it would wait for the request of an attempt that failed.
        let key = format!("last{}", self.within(0..1_000_000));
        let request = self.propose(EDITOR, &Wish::Put(vec![("base", key)]), route).await?;
        self.stage.last_request.set(Some(request.id));
        for user in REVIEW_ADMINS {
            self.approve(Sender::User(user), &request).await?;
        }
        self.read("prod").await?;
        self.read("solo").await
    }

    pub(super) async fn protect(&self, environment: &'static str, route: ReviewRoute) -> Option<()> {
        let wish = Wish::Policy(environment, Some(rules(self.pick(&[1, 2]))));
        self.change(Sender::Key, &wish, route).await.map(drop)
    }

    /// Approves until the cluster is satisfied. Also tries approvals that must not count, and applies too early.
    async fn collect_approvals(&self, request: &OpenRequest) -> Option<()> {
        let author =
            if request.author == Sender::Key { Sender::User(REVIEW_KEY_CREATOR) } else { request.author };
        let mut others: Vec<_> =
            REVIEW_ADMINS.map(Sender::User).into_iter().filter(|admin| *admin != author).collect();
        let first = self.pick(&others);
        others.retain(|other| *other != first);
        let doubtful =
            self.chance(50).then(|| self.pick(&[author, author, author, first, EDITOR, Sender::Key]));
        for approver in doubtful.into_iter().chain([first]).chain(others) {
            if self.approve(approver, request).await? {
                break;
            }
            if self.chance(20) {
                self.apply(self.pick(&SENDERS), request.id).await;
            }
        }
        Some(())
    }

    async fn apply_or_race(&self, id: u64) {
        if self.chance(40) { self.apply_twice(id).await } else { self.apply(self.pick(&SENDERS), id).await }
    }

    pub(super) async fn apply_twice(&self, id: u64) {
        self.count(ReviewCase::ApplyRaced);
        join(self.apply(Sender::Key, id), self.apply(Sender::Key, id)).await;
    }

    fn wish(&self) -> (Sender, Wish) {
        let wish = match self.within(0..100) {
            0..25 => return (Sender::Key, Wish::Import(self.layer())),
            25..35 => Wish::Delete(self.layer()),
            35..50 => Wish::Put(vec![self.layer(), (self.pick(&ENVIRONMENTS), "shared".to_owned())]),
            _ => Wish::Put(vec![self.layer()]),
        };
        (self.pick(&SENDERS), wish)
    }

    fn layer(&self) -> LayerName {
        (self.pick(&ENVIRONMENTS), format!("k{}", self.within(0..KEYS)))
    }

    fn admin(&self) -> Sender {
        Sender::User(self.pick(&REVIEW_ADMINS))
    }

    /// A time so many milliseconds from now, on a clock without skew.
    fn soon(&self, ms: Range<u64>) -> i64 {
        SkewedClock::default().now().0 + self.within(ms).cast_signed()
    }
}

pub(super) fn rules(approvals: usize) -> ReviewRules {
    ReviewRules { approvals, freezes: Vec::new() }
}
