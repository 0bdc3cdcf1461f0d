//! The log of an instance: `tracing` if the application has a subscriber, or else standard error.

use std::io::{self, Write as _};
use tracing::subscriber::NoSubscriber;
use tracing::{Dispatch, dispatcher};

pub(super) const TARGET: &str = "guardian_client";

pub(super) fn error(text: &str) {
    if has_subscriber() {
        tracing::error!(target: TARGET, "{text}");
    } else {
        print(text);
    }
}

pub(super) fn warn(text: &str) {
    if has_subscriber() {
        tracing::warn!(target: TARGET, "{text}");
    } else {
        print(text);
    }
}

pub(super) fn info(text: &str) {
    if has_subscriber() {
        tracing::info!(target: TARGET, "{text}");
    } else {
        print(text);
    }
}

fn has_subscriber() -> bool {
    !dispatcher::get_default(Dispatch::is::<NoSubscriber>)
}

/// A closed standard error is ignored.
fn print(text: &str) {
    drop(io::stderr().write_all(format!("{text}\n").as_bytes()));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::InstanceOptions;
    use std::sync::Mutex;

    #[test]
    fn a_subscriber_gets_what_no_hook_takes() -> io::Result<()> {
        assert!(!has_subscriber());
        let (reader, writer) = io::pipe()?;
        let subscriber =
            tracing_subscriber::fmt().without_time().with_ansi(false).with_writer(Mutex::new(writer));

        tracing::subscriber::with_default(subscriber.finish(), || {
            let options = InstanceOptions::new("web-1");
            options.notify("first");
            options.inform("second");
            options.on_notice(|_| {}).notify("third");
        });
        assert_eq!(
            io::read_to_string(reader)?,
            " WARN guardian_client: first\n INFO guardian_client: second\n"
        );
        Ok(())
    }
}
