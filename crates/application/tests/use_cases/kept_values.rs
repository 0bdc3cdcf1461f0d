//! Promotions that leave single values of the target unchanged.

use crate::promotions::{keys, promote};
use crate::world::*;
use application::{Error, Promote};
use domain::LayerMode;
use std::collections::BTreeSet;

#[tokio::test]
async fn a_kept_value_stays_only_in_its_own_config() {
    let world = World::staged().await;
    for key in ["a", "b", "c"] {
        world.put(key, r#"{"replicas":1}"#).await;
        world.layer("staging", key, LayerMode::Merge, r#"{"replicas":3,"new":1}"#).await.expect("accepted");
    }
    world.layer("prod", "a", LayerMode::Merge, r#"{"replicas":9}"#).await.expect("accepted");
    let keeping = |kept: &[(&str, &str)]| {
        let keep = kept.iter().map(|(key, at)| (config(key).key, BTreeSet::from([(*at).to_owned()])));
        Promote { keep: keep.collect(), ..promote(&["a", "b", "c"]) }
    };
    for wrong in [("db", "/pool"), ("a", "replicas")] {
        let refused = world.promoted(keeping(&[wrong])).await;
        assert!(matches!(refused, Err(Error::Invalid { field: "keep", .. })), "{refused:?}");
    }
    let done = world.promoted(keeping(&[("a", "/replicas"), ("c", "")])).await.expect("no other conflict");
    assert_eq!(keys(&done), ["a", "b"]);
    assert_eq!(world.show("prod", "a").await.as_deref(), Some(r#"{"replicas":9,"new":1}"#));
    assert_eq!(world.show("prod", "b").await.as_deref(), Some(r#"{"replicas":3,"new":1}"#));
    assert_eq!(world.show("prod", "c").await.as_deref(), Some(r#"{"replicas":1}"#));
}
