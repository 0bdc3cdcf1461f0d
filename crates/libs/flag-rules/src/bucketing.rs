//! The operator `fractional`: which bucket a value falls into.
//!
//! The value is encoded as deterministic CBOR (RFC 8949 section 4.2.1) with whole numbers as integers, and hashed with
//! the 32-bit `MurmurHash3`. The hash is scaled to the sum of the weights. This must never change: any change moves
//! users between variants.

use crate::coercion::truncate;
use crate::value::RuleValue;

/// Maximum of one weight, and of the sum of all.
pub(crate) const WEIGHT_MAX: u64 = 0x7fff_ffff;

/// The first item of the bucket that `subject` falls into. `None` if a bucket is malformed or all weights are zero.
pub(crate) fn choose<'b>(subject: &RuleValue, buckets: &'b [RuleValue]) -> Option<&'b RuleValue> {
    let buckets: Vec<_> = buckets.iter().map(read_bucket).collect::<Option<_>>()?;
    let total =
        Some(buckets.iter().map(|(_, weight)| weight).sum::<u64>()).filter(|sum| *sum <= WEIGHT_MAX)?;
    let mut encoded = Vec::with_capacity(subject.bytes());
    encode(subject, &mut encoded);
    let mut position = (u64::from(murmur3(&encoded)) * total) >> 32;
    for (result, weight) in buckets {
        if position < weight {
            return Some(result);
        }
        position -= weight;
    }
    None
}

fn read_bucket(bucket: &RuleValue) -> Option<(&RuleValue, u64)> {
    let (result, rest) = bucket.as_list()?.split_first()?;
    let weight = match rest.first() {
        None | Some(RuleValue::Null) => 1,
        // A weight that is computed from the time is negative before its rollout begins.
        Some(RuleValue::Number(number)) if is_whole(*number, 63) => truncate(*number).max(0).unsigned_abs(),
        Some(_) => return None,
    };
    let is_scalar = !matches!(result, RuleValue::List { .. } | RuleValue::Object { .. });
    (is_scalar && weight <= WEIGHT_MAX).then_some((result, weight))
}

/// Whether the number is an integer from -2^63 to just below 2^`bits`.
fn is_whole(number: f64, bits: i32) -> bool {
    number.fract() == 0.0 && (-(2_f64.powi(63))..2_f64.powi(bits)).contains(&number)
}

fn encode(value: &RuleValue, out: &mut Vec<u8>) {
    match value {
        RuleValue::Null => out.push(0xf6),
        RuleValue::Bool(value) => out.push(0xf4 + u8::from(*value)),
        RuleValue::Number(number) => encode_number(*number, out),
        RuleValue::Text(text) => encode_text(text, out),
        RuleValue::List { items, .. } => {
            encode_head(4, items.len() as u64, out);
            for item in items.iter() {
                encode(item, out);
            }
        }
        RuleValue::Object { members, .. } => {
            encode_head(5, members.len() as u64, out);
            let mut sorted: Vec<_> = members.iter().collect();
            sorted.sort_by_key(|(name, _)| name.len());
            for (name, value) in sorted {
                encode_text(name, out);
                encode(value, out);
            }
        }
    }
}

fn encode_text(text: &str, out: &mut Vec<u8>) {
    encode_head(3, text.len() as u64, out);
    out.extend(text.as_bytes());
}

fn encode_head(major_type: u8, argument: u64, out: &mut Vec<u8>) {
    let bytes = argument.to_be_bytes();
    let (information, length) = match argument {
        0..24 => (bytes[7], 0),
        24..0x100 => (24, 1),
        0x100..0x1_0000 => (25, 2),
        0x1_0000..0x1_0000_0000 => (26, 4),
        _ => (27, 8),
    };
    out.push((major_type << 5) | information);
    out.extend(&bytes[8 - length..]);
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a cast is used only if it is exact"
)]
fn encode_number(number: f64, out: &mut Vec<u8>) {
    let single = number as f32;
    if is_whole(number, 64) && number >= 0.0 {
        encode_head(0, number as u64, out);
    } else if is_whole(number, 64) {
        encode_head(1, (number as i64).unsigned_abs() - 1, out);
    } else if let Some(half) = half_precision(number) {
        out.push(0xf9);
        out.extend(half.to_be_bytes());
    } else if f64::from(single).to_bits() == number.to_bits() {
        out.push(0xfa);
        out.extend(single.to_be_bytes());
    } else {
        out.push(0xfb);
        out.extend(number.to_be_bytes());
    }
}

/// The bits of the 16-bit float with exactly this value, if there is one.
fn half_precision(number: f64) -> Option<u16> {
    let sign = u16::from(number < 0.0) << 15;
    if !number.is_finite() {
        return Some(if number.is_nan() { 0x7e00 } else { sign | 0x7c00 });
    }
    // Every such float is a multiple of 2^-24 with at most 11 significant bits.
    let scaled = number.abs() * f64::from(1 << 24);
    let units = is_whole(scaled, 40).then(|| truncate(scaled).unsigned_abs())?;
    let shift = units.bit_width().saturating_sub(11);
    let bits = (units.trailing_zeros() >= shift).then(|| (u64::from(shift) << 10) + (units >> shift))?;
    Some(sign | u16::try_from(bits).ok()?)
}

/// The variant for x86 with 32 bits, and the seed 0.
fn murmur3(bytes: &[u8]) -> u32 {
    let scramble = |word: u32| word.wrapping_mul(0xcc9e_2d51).rotate_left(15).wrapping_mul(0x1b87_3593);
    let (words, tail) = bytes.as_chunks::<4>();
    let mut hash = words.iter().fold(0_u32, |hash, word| {
        (hash ^ scramble(u32::from_le_bytes(*word))).rotate_left(13).wrapping_mul(5).wrapping_add(0xe654_6b64)
    });
    hash ^= scramble(tail.iter().rev().fold(0, |word, byte| (word << 8) | u32::from(*byte)));
    hash ^= u32::try_from(bytes.len()).unwrap_or(u32::MAX);
    for (shift, factor) in [(16, 0x85eb_ca6b), (13, 0xc2b2_ae35)] {
        hash = (hash ^ (hash >> shift)).wrapping_mul(factor);
    }
    hash ^ (hash >> 16)
}
