//! The operator `fractional`: which bucket a value falls into.
//!
//! The value is encoded as deterministic CBOR (RFC 8949 section 4.2.1) with whole numbers as integers, and hashed with
//! the 32-bit `MurmurHash3`. The hash is scaled to the sum of the weights. This must never change: any change moves
//! users between variants.

use crate::coercion::truncate;
use crate::murmur::Murmur3;
use crate::value::RuleValue;

/// Maximum of one weight, and of the sum of all.
pub(crate) const WEIGHT_MAX: u64 = 0x7fff_ffff;

/// The hash of a value.
pub(crate) fn hash(subject: &RuleValue) -> u32 {
    let mut out = Murmur3::default();
    encode(subject, &mut out);
    out.finish()
}

/// The hash of the array of these two strings.
pub(crate) fn hash_of_user(flag_key: &str, targeting_key: &str) -> u32 {
    let mut out = Murmur3::default();
    encode_head(4, 2, &mut out);
    encode_text(flag_key, &mut out);
    encode_text(targeting_key, &mut out);
    out.finish()
}

/// The results of the buckets, each with the sum of the weights up to its end.
#[derive(Debug)]
pub(crate) struct SplitBuckets(Vec<(RuleValue, u64)>);

impl SplitBuckets {
    /// `None` if a bucket is malformed, or the weights are too large.
    pub(crate) fn read(buckets: &[RuleValue]) -> Option<Self> {
        let mut total = 0;
        let with_end = |bucket| {
            let (result, weight) = read_bucket(bucket)?;
            total += weight;
            (total <= WEIGHT_MAX).then(|| (result.clone(), total))
        };
        buckets.iter().map(with_end).collect::<Option<_>>().map(Self)
    }

    /// The result of the bucket that a hash falls into; `None` if all weights are zero.
    pub(crate) fn choose(&self, hash: u32) -> Option<&RuleValue> {
        let position = (u64::from(hash) * self.0.last()?.1) >> 32;
        self.0.get(self.0.partition_point(|(_, end)| *end <= position)).map(|(result, _)| result)
    }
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

fn encode(value: &RuleValue, out: &mut Murmur3) {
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

fn encode_text(text: &str, out: &mut Murmur3) {
    encode_head(3, text.len() as u64, out);
    out.write(text.as_bytes());
}

fn encode_head(major_type: u8, argument: u64, out: &mut Murmur3) {
    let bytes = argument.to_be_bytes();
    let (information, length) = match argument {
        0..24 => (bytes[7], 0),
        24..0x100 => (24, 1),
        0x100..0x1_0000 => (25, 2),
        0x1_0000..0x1_0000_0000 => (26, 4),
        _ => (27, 8),
    };
    out.push((major_type << 5) | information);
    out.write(&bytes[8 - length..]);
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a cast is used only if it is exact"
)]
fn encode_number(number: f64, out: &mut Murmur3) {
    let single = number as f32;
    if is_whole(number, 64) && number >= 0.0 {
        encode_head(0, number as u64, out);
    } else if is_whole(number, 64) {
        encode_head(1, (number as i64).unsigned_abs() - 1, out);
    } else if let Some(half) = half_precision(number) {
        out.push(0xf9);
        out.write(&half.to_be_bytes());
    } else if f64::from(single).to_bits() == number.to_bits() {
        out.push(0xfa);
        out.write(&single.to_be_bytes());
    } else {
        out.push(0xfb);
        out.write(&number.to_be_bytes());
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
