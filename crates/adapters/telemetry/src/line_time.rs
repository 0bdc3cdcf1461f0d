//! The time of a line of the access log. Each thread formats the date and the time of day once a second.

use std::cell::RefCell;
use std::fmt;
use std::time::{Duration, SystemTime};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{self, FormatTime as _};

thread_local! {
    /// A second since 1970, and its text before the decimal point.
    static SECOND: RefCell<Option<(u64, String)>> = const { RefCell::new(None) };
}

/// Appends the present time, as the general formatter writes it.
pub(crate) fn push_now(line: &mut String) -> fmt::Result {
    let now = since_1970();
    SECOND.with_borrow_mut(|known| {
        if let Some((_, text)) = known.as_ref().filter(|(second, _)| *second == now.as_secs()) {
            line.extend([text.as_str(), "."]);
            let digit = |unit: u32| char::from_digit(now.subsec_micros() / unit % 10, 10);
            line.extend([100_000, 10_000, 1000, 100, 10, 1].into_iter().filter_map(digit));
            line.push('Z');
            return Ok(());
        }
        let start = line.len();
        time::SystemTime.format_time(&mut Writer::new(line))?;
        // The formatter reads the clock itself, possibly in the next second.
        if since_1970().as_secs() == now.as_secs() {
            *known = line[start..].split_once('.').map(|(text, _)| (now.as_secs(), text.to_owned()));
        }
        Ok(())
    })
}

fn since_1970() -> Duration {
    #[expect(clippy::disallowed_methods, reason = "the log shows the time of the machine")]
    let now = SystemTime::now();
    now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_lies_between_two_of_the_general_formatter() {
        SECOND.set(Some((1, "1970-01-01T00:00:01".to_owned())));
        for _ in 0..100 {
            let mut times = [const { String::new() }; 3];
            time::SystemTime.format_time(&mut Writer::new(&mut times[0])).expect("a time");
            push_now(&mut times[1]).expect("a time");
            time::SystemTime.format_time(&mut Writer::new(&mut times[2])).expect("a time");
            assert!(times.is_sorted(), "{times:?}");
        }
    }
}
