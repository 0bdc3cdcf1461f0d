//! The layer for `tracing` that counts the errors that an application logs. It reads no field of an event.

use super::log::TARGET;
use super::signals::InstanceSignals;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::layer::{Context, Layer};

/// Counts the events of the level `ERROR` in the signal `logs`, except those of this crate. It changes nothing about
/// what is logged, and keeps no part of an event.
#[derive(Clone, Debug)]
#[must_use]
pub struct LogLayer {
    errors: Arc<AtomicU64>,
}

impl InstanceSignals {
    /// The layer for the application's `tracing` subscriber. From this call on, each report has the signal `logs`.
    pub fn log_layer(&self) -> LogLayer {
        LogLayer { errors: self.logged_errors().get_or_init(Arc::default).clone() }
    }
}

// It has no `max_level_hint`, because that would also silence the layers that have no filter.
impl<S: Subscriber> Layer<S> for LogLayer {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let metadata = event.metadata();
        if *metadata.level() == Level::ERROR && metadata.target() != TARGET {
            self.errors.fetch_add(1, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::instance::content::{ReportContent, ReportOrder};
    use crate::instance::log;
    use crate::{InstanceOptions, Selection};
    use guardian_api::SignalCountsBody;
    use std::io;
    use std::sync::Mutex;
    use std::time::Duration;
    use tracing_subscriber::layer::SubscriberExt as _;

    fn content() -> ReportContent {
        ReportContent::new(&InstanceOptions::new("web").on_notice(|_| {}), &Selection::default())
    }

    fn logs(content: &ReportContent) -> Option<SignalCountsBody> {
        content.prepare(&ReportOrder::default()).body.signals.remove("logs")
    }

    #[tokio::test(start_paused = true)]
    async fn the_errors_of_the_application_count_beside_its_work_and_its_seconds() -> io::Result<()> {
        let content = content();
        assert_eq!(logs(&content), None);
        let (reader, writer) = io::pipe()?;
        let printer = tracing_subscriber::fmt().with_writer(Mutex::new(writer)).finish();

        tracing::subscriber::with_default(printer.with(content.signals.log_layer()), || {
            tracing::error!(target: "shop", "the card is refused");
            tracing::warn!(target: "shop", "the card is slow");
            log::error("the client has a fault");
        });
        content.signals.job(async { Ok::<_, io::Error>(()) }).await?;
        content.signals.observe("logs", false);
        tokio::time::advance(Duration::from_millis(10_900)).await;

        assert_eq!(logs(&content), Some(SignalCountsBody::new(12, 1)));
        assert_eq!(io::read_to_string(reader)?.lines().count(), 3);
        Ok(())
    }

    #[test]
    fn eight_other_signals_leave_no_room_for_it() {
        let content = content();
        drop(content.signals.log_layer());
        for name in ["job", "flags", "logs", "a", "b", "c", "d", "e", "f", "g"] {
            content.signals.observe(name, true);
        }
        assert!(logs(&content).is_some());
        content.signals.observe("h", true);
        assert_eq!(logs(&content), None);
    }
}
