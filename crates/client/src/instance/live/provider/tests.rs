//! The provider on a fake. The conformance suite compares its answers with those of the server.

use super::*;
use crate::instance::routes::RunningChange;
use crate::{Error, FakeGuardian};
use axum::Router;
use axum::body::Body;
use open_feature::{EvaluationContextFieldValue, FlagMetadata};
use serde_json::{Value, json};
use std::sync::Arc;
use tower::ServiceExt as _;

fn flag(state: &str, targeting: &Value) -> Value {
    json!({
        "state": state, "variants": {"on": true, "off": false}, "defaultVariant": "off",
        "targeting": targeting, "metadata": {"team": "web"},
    })
}

#[tokio::test]
async fn a_rule_reads_json_and_ignores_other_structs() -> Result<(), Error> {
    let rule = json!({"if": [{"in": ["staff", {"var": "groups"}]}, "on"]});
    let fake = FakeGuardian::new([("cart", flag("ENABLED", &rule))])?;
    let context = EvaluationContext::default()
        .with_custom_field("groups", EvaluationContextFieldValue::new_struct(json!(["staff"])))
        .with_custom_field("opaque", EvaluationContextFieldValue::new_struct(()));

    let provider = GuardianProvider::new(&fake.guardian());
    let details = provider.resolve_bool_value("cart", &context).await.expect("a value");
    assert!(details.value);
    assert_eq!(details.flag_metadata, Some(FlagMetadata::default().with_value("team", "web")));
    Ok(())
}

#[tokio::test]
async fn a_flag_that_is_off_has_no_value_and_is_no_bad_event() -> Result<(), Error> {
    let guardian = FakeGuardian::new([("cart", flag("DISABLED", &json!({})))])?.guardian();
    let provider = GuardianProvider::new(&guardian);

    let result = provider.resolve_bool_value("cart", &EvaluationContext::default()).await;
    assert_eq!(result.expect_err("no value").code, EvaluationErrorCode::General("DISABLED".to_owned()));
    let counts = &guardian.core.signals.read().signals["flags"];
    assert_eq!((counts.total, counts.bad), (1, 0));
    Ok(())
}

#[tokio::test]
async fn only_a_flag_that_has_changed_is_prepared_again() -> Result<(), Error> {
    let enabled = flag("ENABLED", &json!({}));
    let fake = FakeGuardian::new([("changes", &enabled), ("stays", &enabled)])?;
    let before = fake.guardian().core.flags.current().clone();
    fake.set("changes", flag("DISABLED", &json!({}))).await?;

    let after = fake.guardian().core.flags.current();
    let is_kept = |key: &str| Arc::ptr_eq(&before.entries[key], &after.entries[key]);
    assert_eq!((is_kept("changes"), is_kept("stays")), (false, true));
    Ok(())
}

#[tokio::test]
async fn a_call_counts_under_its_first_four_watched_flags_even_if_it_panics() -> Result<(), Error> {
    let keys = ["old", "a", "a", "b", "c", "d", "e"];
    let guardian = FakeGuardian::new(keys.map(|key| (key, flag("ENABLED", &json!({})))))?.guardian();
    let routes = guardian.core.signals.routes();
    let flags = keys[1..].iter().map(ToString::to_string).collect();
    routes.with(|table, now| table.take_change(RunningChange { flags, ..RunningChange::default() }, now));

    let provider = GuardianProvider::new(&guardian);
    let handler = async move || {
        for key in keys {
            tokio::task::yield_now().await;
            let context = EvaluationContext::default();
            let evaluation = provider.resolve_bool_value(key, &context);
            let result = if key == "b" {
                provider.flags.guardian.named_job("mail", evaluation).await
            } else {
                evaluation.await
            };
            assert!(key != "e" && result.is_ok(), "the handler fails");
        }
    };
    let app = Router::new().fallback(handler).layer(guardian.layer());
    assert!(tokio::spawn(app.oneshot(http::Request::new(Body::empty()))).await.is_err());

    let failed = ["*", "* a=off", "* b=off", "* c=off", "* d=off"].map(|name| format!("{name} [0, 0, 0, 1]"));
    assert_eq!(routes.lines()[..5], failed);
    assert_eq!(routes.lines()[5..], ["job mail [1, 0, 0, 0]", "job mail b=off [1, 0, 0, 0]"]);
    Ok(())
}
