//! The diffs of the effects of one change, within a budget. An effect beyond the budget says so.

use super::Effect;
use crate::documents::{Difference, Versions, difference};
use crate::error::Error;
use crate::request::{RequestContext, yield_now};

/// Maximum total size of the contents that are compared, in bytes.
pub(crate) const COMPARED_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Nothing more is compared once the diffs have this size, in bytes. The time of a comparison grows with its result.
const TEXT_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The size of the contents that are compared in one turn of the tenant, in bytes, unless one effect has more.
const BATCH_BYTES: usize = 256 * 1024;

/// Gives each effect its diff, or marks it as too large.
pub(crate) async fn add_differences(ctx: &RequestContext, effects: &mut [Effect]) -> Result<(), Error> {
    let mut waiting: Vec<&mut Effect> = effects.iter_mut().filter(|one| is_comparable(one)).collect();
    // A few large documents must not use up the budget of many small ones.
    waiting.sort_by_key(|one| one.bytes());
    let mut compared = 0;
    let mut text = 0;
    let mut rest = waiting.as_mut_slice();
    while !rest.is_empty() {
        let mut count = 0;
        let mut bytes = 0;
        while count < rest.len() && bytes < BATCH_BYTES {
            bytes += rest[count].bytes();
            count += 1;
        }
        let batch;
        (batch, rest) = rest.split_at_mut(count);
        compared += bytes;
        let mut found = Vec::new();
        if compared <= COMPARED_BYTES_MAX && text < TEXT_BYTES_MAX {
            let all: Vec<Versions> = batch.iter().map(|one| versions(one)).collect();
            found = ctx.work(bytes, move || differences(&all, TEXT_BYTES_MAX - text)).await??;
            text += found.iter().map(|one| one.text.len()).sum::<usize>();
            yield_now().await;
        }
        let mut found = found.into_iter();
        for effect in batch {
            effect.difference = found.next();
            effect.is_too_large = effect.difference.is_none();
        }
    }
    Ok(())
}

/// An effect without `from_version` withholds the stored content, and one that is too large may lack it.
fn is_comparable(effect: &Effect) -> bool {
    effect.from_version.is_some() && effect.bytes() > 0 && !effect.is_too_large
}

fn versions(effect: &Effect) -> Versions {
    Versions {
        from: effect.from_version.unwrap_or_default(),
        from_content: effect.before.clone(),
        to: effect.to_version.unwrap_or_default(),
        to_content: effect.after.clone(),
    }
}

/// The first differences, until their texts fill `room` bytes.
fn differences(all: &[Versions], mut room: usize) -> Result<Vec<Difference>, Error> {
    let mut found = Vec::new();
    for versions in all {
        if room == 0 {
            break;
        }
        let one = difference(versions)?;
        room = room.saturating_sub(one.text.len());
        found.push(one);
    }
    Ok(found)
}
