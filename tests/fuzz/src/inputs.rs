//! The strategy that generates inputs: random bytes, or a file of the corpus with a few mutations.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use std::sync::Arc;

/// Maximum number of bytes that one mutation removes or copies.
const RUN_MAX: usize = 64;
/// Boundary values of integers, `MessagePack` markers, and the JSON string delimiter.
const EDGES: &[u8] = &[0, 1, 0x7f, 0x80, 0xc0, 0xdc, 0xdd, 0xde, 0xdf, 0xfe, 0xff, b'"'];

/// Inputs of at most `bytes_max` bytes. Seven in ten are mutated files, unless the corpus is empty.
pub(crate) fn inputs(corpus: Vec<Arc<[u8]>>, bytes_max: usize) -> BoxedStrategy<Vec<u8>> {
    // The length is distributed logarithmically, so that short inputs are as likely as long ones.
    let random = (0..=bytes_max.ilog2()).prop_flat_map(|bits| vec(any::<u8>(), 0..=1_usize << bits));
    if corpus.is_empty() {
        return random.boxed();
    }
    let file = select(corpus);
    let single = (any::<Index>(), mutation(file.clone()));
    // Few mutations are preferred, because they leave more of the input valid.
    let mutations = prop_oneof![2 => vec(single.clone(), 1..=2), 1 => vec(single, 1..=6)];
    let mutated = (file, mutations).prop_map(move |(file, mutations)| {
        let mut bytes = file.to_vec();
        for (position, mutation) in mutations {
            mutation.apply(&mut bytes, position);
        }
        bytes.truncate(bytes_max);
        bytes
    });
    prop_oneof![3 => random, 7 => mutated].boxed()
}

/// A change at one position of an input.
#[derive(Clone, Debug)]
enum Mutation {
    FlipBit(u8),
    SetByte(u8),
    AddToByte(i8),
    /// Changes a number in a text.
    SetDigit(u8),
    Truncate,
    Insert(Vec<u8>),
    /// Removes this number of bytes.
    Remove(usize),
    /// Repeats this number of bytes.
    Repeat(usize),
    /// Overwrites bytes with a part of another file.
    Overwrite(Vec<u8>),
}

fn mutation(file: impl Strategy<Value = Arc<[u8]>> + 'static) -> BoxedStrategy<Mutation> {
    let part = (file, any::<Index>(), 1..=RUN_MAX).prop_map(|(file, from, length)| {
        file.iter().skip(from.index(file.len() + 1)).take(length).copied().collect()
    });
    prop_oneof![
        (0..8_u8).prop_map(Mutation::FlipBit),
        select(EDGES).prop_map(Mutation::SetByte),
        select(&[1, -1][..]).prop_map(Mutation::AddToByte),
        (b'0'..=b'9').prop_map(Mutation::SetDigit),
        Just(Mutation::Truncate),
        vec(any::<u8>(), 1..=8).prop_map(Mutation::Insert),
        (1..=RUN_MAX).prop_map(Mutation::Remove),
        (1..=RUN_MAX).prop_map(Mutation::Repeat),
        part.prop_map(Mutation::Overwrite),
    ]
    .boxed()
}

impl Mutation {
    fn apply(self, bytes: &mut Vec<u8>, position: Index) {
        let size = bytes.len();
        let at = position.index(size + 1);
        let run = |length: usize| at..(at + length).min(size);
        match self {
            Self::FlipBit(_) | Self::SetByte(_) | Self::AddToByte(_) if at == size => {}
            Self::FlipBit(bit) => bytes[at] ^= 1 << bit,
            Self::SetByte(byte) => bytes[at] = byte,
            Self::AddToByte(delta) => bytes[at] = bytes[at].wrapping_add_signed(delta),
            Self::SetDigit(digit) => {
                let mut digits: Vec<&mut u8> =
                    bytes.iter_mut().filter(|byte| byte.is_ascii_digit()).collect();
                if !digits.is_empty() {
                    **position.get_mut(&mut digits) = digit;
                }
            }
            Self::Truncate => bytes.truncate(at),
            Self::Insert(part) => drop(bytes.splice(at..at, part)),
            Self::Remove(length) => drop(bytes.drain(run(length))),
            Self::Repeat(length) => {
                let part = bytes[run(length)].to_vec();
                drop(bytes.splice(at..at, part));
            }
            Self::Overwrite(part) => drop(bytes.splice(run(part.len()), part)),
        }
    }
}
