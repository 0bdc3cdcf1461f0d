//! The diffs of the effects of one change, within a budget. An effect beyond the budget says so.

use super::Effect;
use crate::documents::{Difference, Versions, difference};
use crate::error::Error;
use crate::request::{RequestContext, yield_now};
use domain::ResourceKind;

/// Maximum total size of the contents that are compared, in bytes.
pub(crate) const COMPARED_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Nothing more is compared once the diffs have this size, in bytes. The time of a comparison grows with its result.
const TEXT_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The size of the contents that are compared in one turn of the tenant, in bytes, unless one effect has more.
const BATCH_BYTES: usize = 256 * 1024;

/// Gives each effect its diff, or marks it as too large.
pub(crate) async fn add_differences(ctx: &RequestContext, effects: &mut [Effect]) -> Result<(), Error> {
    let mut waiting: Vec<&mut Effect> = effects.iter_mut().filter(|effect| is_comparable(effect)).collect();
    // A few large documents must not use up the budget of many small ones.
    waiting.sort_by_key(|effect| effect.bytes());

    let mut compared_bytes = 0;
    let mut text_bytes = 0;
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
        compared_bytes += bytes;

        let mut diffs = Vec::new();
        if compared_bytes <= COMPARED_BYTES_MAX && text_bytes < TEXT_BYTES_MAX {
            let pairs: Vec<Versions> = batch.iter().map(|effect| versions(effect)).collect();
            diffs = ctx.work(bytes, move || differences(&pairs, TEXT_BYTES_MAX - text_bytes)).await??;
            text_bytes += diffs.iter().map(|diff| diff.text.len()).sum::<usize>();
            yield_now().await;
        }

        // The loop goes on after the budget is used up, so that every remaining effect is marked.
        let mut diffs = diffs.into_iter();
        for effect in batch {
            effect.difference = diffs.next();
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
        key: (effect.kind == ResourceKind::Config).then(|| effect.name.clone()),
        from: effect.from_version.unwrap_or_default(),
        from_content: effect.before.clone(),
        to: effect.to_version.unwrap_or_default(),
        to_content: effect.after.clone(),
    }
}

/// The first differences, until their texts fill `room` bytes.
fn differences(pairs: &[Versions], mut room: usize) -> Result<Vec<Difference>, Error> {
    let mut diffs = Vec::new();
    for versions in pairs {
        if room == 0 {
            break;
        }
        let diff = difference(versions)?;
        room = room.saturating_sub(diff.text.len());
        diffs.push(diff);
    }
    Ok(diffs)
}
