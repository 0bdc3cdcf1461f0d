//! Schedules large commands fairly between projects. Otherwise one project's large documents would occupy the disks and
//! delay small changes in other projects.

use application::Overload;
use domain::{Command, ProjectName};
use limiter::{Limiter, LimiterPortion, LimiterRefusal, LimiterRules};
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::timeout;

/// Total document size at which a command counts as large and must wait for its turn, in bytes.
const LARGE_BYTES: usize = 64 * 1024;
/// The burst window: an idle project may immediately write as many bytes as its rate allows in this time.
const BURST: Duration = Duration::from_secs(1);
/// Maximum total size of waiting and running large commands of one project on this node, in bytes.
const PROJECT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Maximum total size of waiting and running large commands of all projects on this node, in bytes.
const NODE_BYTES_MAX: usize = 128 * 1024 * 1024;
/// Maximum total size of the large commands that the leader replicates at a time, in KiB. A larger command goes alone.
const WINDOW_KIB: u32 = 1024;
/// Maximum wait for room in that window. The command is then proposed anyway, so the window refuses nothing.
const WINDOW_WAIT: Duration = Duration::from_secs(1);

/// The queues of all projects that write large documents through this node.
#[derive(Debug)]
pub(super) struct LargeCommands {
    /// Rate of large documents for each project, in bytes per second; 0 means unlimited.
    bytes_per_second: u64,
    /// The bytes of the waiting and running commands.
    pub(super) queued: Limiter<Option<ProjectName>>,
    turns: Limiter<Option<ProjectName>>,
    /// One permit for each KiB that the leader may replicate.
    window: Semaphore,
}

/// Holds a project's turn until it is dropped; `None` for a small command.
type LargeWriteTurn = Option<[LimiterPortion<Option<ProjectName>>; 2]>;

impl LargeCommands {
    pub(super) fn new(bytes_per_second: u64) -> Self {
        let name = Overload::LargeCommands.name();
        let turns = LimiterRules {
            per_second: bytes_per_second,
            burst: BURST,
            ..LimiterRules::new(name, 1, LimiterRules::UNLIMITED)
        };
        let queued = Limiter::new(LimiterRules::new(name, PROJECT_BYTES_MAX, NODE_BYTES_MAX));
        Self {
            bytes_per_second,
            queued,
            turns: Limiter::new(turns),
            window: Semaphore::new(WINDOW_KIB as usize),
        }
    }

    /// On the leader, waits until a command with this encoded size may enter the log. Keep the permit until the command
    /// is applied. The log is applied in order, so a small command waits for every large command ahead of it. Without
    /// the window, that would be one command for each project and node. A small command does not wait for the window.
    pub(super) async fn enter_window(&self, bytes: usize) -> Option<SemaphorePermit<'_>> {
        if bytes < LARGE_BYTES || self.bytes_per_second == 0 {
            return None;
        }
        let kib = u32::try_from(bytes.div_ceil(1024)).unwrap_or(u32::MAX).min(WINDOW_KIB);
        timeout(WINDOW_WAIT, self.window.acquire_many(kib)).await.ok()?.ok()
    }

    /// Waits for the project's turn, in order of arrival. Fails at the request's deadline, or if too many bytes are
    /// already queued for the project or the node. A small command does not wait.
    pub(super) async fn turn(&self, command: &Command) -> Result<LargeWriteTurn, LimiterRefusal> {
        let command = command.properties();
        let bytes = command.content_bytes() + command.operations_bytes();
        if bytes < LARGE_BYTES || self.bytes_per_second == 0 {
            return Ok(None);
        }

        // Room comes before the turn, so that the limits cover the memory of waiting commands too.
        let project = command.project.cloned();
        let room = self.queued.try_take(&project, bytes)?;
        let turn = self.turns.take(&project, 1).await?;
        turn.charge(bytes);
        Ok(Some([room, turn]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{
        BindingChange, ChangeKind, ConfigId, ConfigKey, ConfigWrite, Content, EnvironmentName, Message,
        Precondition,
    };

    use tokio::time::Instant;

    fn put(project: &str, bytes: usize) -> Command {
        Command::PutConfig {
            write: ConfigWrite {
                id: ConfigId {
                    project: ProjectName::parse(project).expect("a name"),
                    environment: EnvironmentName::parse("default").expect("a name"),
                    key: ConfigKey::parse("a").expect("a key"),
                },
                content: Content::from_compact(&format!("\"{}\"", "x".repeat(bytes - 2))).expect("small"),
                binding: BindingChange::Keep,
                checked: None,
                expected: Precondition::Any,
                kind: ChangeKind::Update,
                keep_same: false,
                mode: domain::LayerMode::Replace,
                digest: None,
                sealing: domain::SealTerms::default(),
                edit: None,
            },
            message: Message::default(),
        }
    }

    /// The time until `command` has its turn, in milliseconds.
    async fn waits(large: &LargeCommands, command: &Command) -> Option<u128> {
        let began = Instant::now();
        let turn = large.turn(command).await;
        turn.ok().map(|_| began.elapsed().as_millis())
    }

    #[tokio::test(start_paused = true)]
    async fn a_project_does_not_delay_the_large_commands_of_another() {
        let large = LargeCommands::new(1_000_000);
        tokio::time::advance(BURST).await;
        let busy = put("one", 500_000);
        let other = put("other", 500_000);
        // One second's worth of bytes passes immediately; then the rate limit applies.
        assert_eq!(waits(&large, &busy).await, Some(0));
        assert_eq!(waits(&large, &busy).await, Some(0));
        assert_eq!(waits(&large, &busy).await, Some(0));
        assert_eq!(waits(&large, &busy).await, Some(500));
        assert_eq!(waits(&large, &put("one", LARGE_BYTES - 1)).await, Some(0), "a small one");
        assert_eq!(waits(&large, &other).await, Some(0), "a command of another project");
    }

    #[tokio::test(start_paused = true)]
    async fn large_commands_of_a_project_run_one_at_a_time() {
        let large = LargeCommands::new(1_000_000);
        let command = put("one", 100_000);
        let held = large.turn(&command).await.expect("the first");
        assert_eq!(waits(&large, &command).await, None, "the first command is still running");
        drop(held);
        assert!(waits(&large, &command).await.is_some());
        let long = put("one", 900_000);
        let mut refused = 0;
        for _ in 0..8 {
            let times = limiter::RequestTimes::new(Duration::from_millis(100), Duration::ZERO);
            refused += usize::from(limiter::with_deadline(Some(times), large.turn(&long)).await.is_err());
        }
        assert!(refused > 0, "a turn that comes after the deadline is refused at once");
    }

    #[tokio::test(start_paused = true)]
    async fn the_leader_replicates_a_bounded_size_of_large_commands() {
        const HALF: usize = WINDOW_KIB as usize * 1024 / 2;
        let large = LargeCommands::new(1_000_000);
        let began = Instant::now();
        let halves = [large.enter_window(HALF).await, large.enter_window(HALF).await];
        large.enter_window(LARGE_BYTES - 1).await;
        assert_eq!(began.elapsed(), Duration::ZERO, "two halves fit, and a small command does not wait");
        large.enter_window(LARGE_BYTES).await;
        assert_eq!(began.elapsed(), WINDOW_WAIT, "the window is full");
        drop(halves);
        assert!(large.enter_window(8 * HALF).await.is_some(), "a larger command goes alone");
    }

    #[tokio::test]
    async fn waiting_commands_are_bounded_by_project_and_by_node() {
        const MIB: usize = 1024 * 1024;
        let large = LargeCommands::new(1_000_000);
        let command = put("p0", MIB);
        let mut turns: Vec<_> =
            (0..=PROJECT_BYTES_MAX / MIB).map(|_| Box::pin(large.turn(&command))).collect();
        let polled: Vec<_> = turns.iter_mut().map(futures::FutureExt::now_or_never).collect();
        let refusals = polled.iter().filter_map(|turn| turn.as_ref()?.as_ref().err());
        assert_eq!(refusals.map(|refusal| refusal.is_of_node).collect::<Vec<_>>(), [false]);
        let _others = large.queued.force(&None, NODE_BYTES_MAX - PROJECT_BYTES_MAX);
        assert!(large.turn(&put("p1", MIB)).await.expect_err("the node has no room").is_of_node);
        drop((polled, turns));
        assert!(large.turn(&put("p1", MIB)).await.is_ok(), "there is room again");
    }
}
