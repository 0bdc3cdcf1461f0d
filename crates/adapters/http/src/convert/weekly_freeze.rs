//! Bodies of weekly freezes. This is the one place that reads zone data, which is built into the program.

use super::invalid;
use crate::problem::Problem;
use domain::limits::WEEKLY_FREEZES_MAX;
use domain::{Reason, Timestamp, WeekTime, WeeklyFreeze, ZoneOffset};
use guardian_api::WeeklyFreezeBody;
use jiff::tz::{Offset, TimeZone, TimeZoneDatabase};
use std::ops::Range;

/// The time for which a policy stores offsets, in seconds since 1970: the years 2026 to 2099.
const STORED_SECONDS: Range<i64> = 1_767_225_600..4_102_444_800;

pub(super) fn weekly_freezes(bodies: &[WeeklyFreezeBody]) -> Result<Vec<WeeklyFreeze>, Problem> {
    if bodies.len() > WEEKLY_FREEZES_MAX {
        return Err(invalid("weekly_freezes", &format!("must have at most {WEEKLY_FREEZES_MAX} items")));
    }
    bodies.iter().enumerate().map(|(index, body)| weekly_freeze(index, body)).collect()
}

pub(super) fn weekly_freeze_body(freeze: &WeeklyFreeze) -> WeeklyFreezeBody {
    WeeklyFreezeBody::new(freeze.from, freeze.until, &freeze.time_zone, freeze.reason.as_str())
}

fn weekly_freeze(index: usize, body: &WeeklyFreezeBody) -> Result<WeeklyFreeze, Problem> {
    let refused =
        |member: &str, message: &'static str| invalid(format!("weekly_freezes[{index}].{member}"), message);
    let from = WeekTime::try_from(body.from.clone()).map_err(|message| refused("from", message))?;
    let until = WeekTime::try_from(body.until.clone()).map_err(|message| refused("until", message))?;
    if from == until {
        return Err(refused("until", "must differ from the start"));
    }
    let unknown =
        || refused("time_zone", "must be the IANA name of a time zone, such as Europe/Berlin or UTC");
    let zone = TimeZoneDatabase::bundled().get(&body.time_zone).map_err(|_| unknown())?;
    let time_zone = zone.iana_name().ok_or_else(unknown)?.to_owned();
    Ok(WeeklyFreeze { from, offsets: offsets(&zone), reason: Reason::parse(&body.reason)?, time_zone, until })
}

fn offsets(zone: &TimeZone) -> Vec<ZoneOffset> {
    let entry = |from: jiff::Timestamp, offset: Offset| ZoneOffset {
        from: Timestamp(from.as_millisecond()),
        seconds: offset.seconds(),
    };
    let start = jiff::Timestamp::from_second(STORED_SECONDS.start).expect("the constant is in range");
    let changes = zone
        .following(start)
        .take_while(|transition| transition.timestamp().as_second() < STORED_SECONDS.end);
    let changes = changes.map(|transition| entry(transition.timestamp(), transition.offset()));
    std::iter::once(entry(start, zone.to_offset(start))).chain(changes).collect()
}
