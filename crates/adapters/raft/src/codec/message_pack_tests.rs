//! Compares the reader with that of `rmp_serde`, which has read the rows of earlier releases.

use super::from_slice;
use bytes::Bytes;
use proptest::prelude::*;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
struct Empty;

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
struct Wrapped(Option<i64>);

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
enum Sample {
    Unit,
    Scalars { flag: bool, small: u8, large: u64, signed: Wrapped, empty: Empty, text: String },
    Pair(Bytes, [u8; 2]),
    List(Vec<Sample>),
    Map(BTreeMap<u32, Option<Sample>>),
}

fn samples() -> impl Strategy<Value = Sample> {
    let scalars = any::<(bool, u8, u64, u8, Option<i64>, String)>().prop_map(
        |(flag, small, large, shift, signed, text)| {
            // The shift gives the numbers every width.
            let signed = Wrapped(signed.map(|number| number >> (shift % 64)));
            Sample::Scalars { flag, small, large: large >> (shift % 64), signed, empty: Empty, text }
        },
    );
    let pair = any::<(Vec<u8>, [u8; 2])>().prop_map(|(bytes, array)| Sample::Pair(bytes.into(), array));
    prop_oneof![Just(Sample::Unit), scalars, pair].prop_recursive(3, 40, 20, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..20).prop_map(Sample::List),
            prop::collection::btree_map(any::<u32>(), prop::option::of(inner), 0..20).prop_map(Sample::Map),
        ]
    })
}

proptest! {
    #[test]
    fn everything_that_is_written_is_read_or_skipped(sample in samples()) {
        for bytes in [rmp_serde::to_vec_named(&(&sample, 7)), rmp_serde::to_vec(&(&sample, 7))] {
            let bytes = bytes.expect("it can be written");
            prop_assert_eq!(from_slice(&bytes), Ok((sample.clone(), 7)));
            prop_assert_eq!(from_slice(&bytes), Ok((IgnoredAny, 7)));
        }
    }

    #[test]
    fn damaged_bytes_are_refused_or_read_as_the_library_reads_them(
        sample in samples(),
        at in any::<prop::sample::Index>(),
        byte in any::<u8>(),
    ) {
        let mut bytes = rmp_serde::to_vec_named(&sample).expect("it can be written");
        let at = at.index(bytes.len());
        prop_assert!(from_slice::<Sample>(&bytes[..at]).is_err());

        bytes[at] = byte;
        if let Ok(read) = from_slice::<Sample>(&bytes) {
            prop_assert_eq!(rmp_serde::from_slice(&bytes).ok(), Some(read));
        }
    }
}

#[test]
fn bytes_and_lists_of_bytes_are_read_as_each_other() {
    // 0xc0 and 0x81 would be markers if they were taken for values of their own.
    let items = vec![0xc0, 0x81, 3];
    let binary = rmp_serde::to_vec(&(Bytes::from(items.clone()), 0.5)).expect("it can be written");
    let list = rmp_serde::to_vec(&(&items, 0.5)).expect("it can be written");

    assert_eq!(from_slice(&binary), Ok((items.clone(), 0.5)));
    assert_eq!(from_slice(&list), Ok((Bytes::from(items), 0.5)));
}

#[test]
fn deep_nesting_is_refused() {
    let refusal = from_slice::<IgnoredAny>(&vec![0x91; 100_000]).expect_err("it is too deep");
    assert!(refusal.to_string().contains("nested"), "{refusal}");
}
