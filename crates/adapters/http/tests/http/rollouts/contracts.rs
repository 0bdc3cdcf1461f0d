//! How long a contract lasts, and in which environments it holds.

use super::*;

const IN_BASE: &str = "/environments/default/configs/shared/contracts/web";

fn needs_n() -> Value {
    json!({ "schema": { "required": ["n"] } })
}

/// The operation that gives `shared` a document without `n` in the environment.
fn without_n(environment: &str) -> Value {
    with(with(put(&format!("{environment}/shared"), 0), "content", json!({})), "mode", json!("replace"))
}

#[tokio::test]
async fn a_contract_is_permanent_and_holds_in_the_heirs_of_its_environment() {
    let site = RolloutSite::new().await;
    assert_eq!(site.send("PUT", IN_BASE, needs_n()).await.is(200).json()["permanent"], true);
    let refusal = site.write(&[without_n("prod")]).await.is_problem(422, "contract_violated");
    assert_eq!([&refusal["environment"], &refusal["consumer"]], ["prod", "web"]);
    assert_eq!(site.get("/environments/prod/contracts").await["items"][0]["environment"], "default");
    assert_eq!(
        site.get("/environments/prod/configs/shared/contracts/web").await["schema"],
        needs_n()["schema"]
    );

    site.send("POST", "/environments", json!({ "name": "alone" })).await.is(201);
    site.write(&[without_n("alone")]).await.is(200);
    let joining = site.send("PATCH", "/environments/alone", json!({ "base": "default" })).await;
    joining.is_problem(422, "contract_violated");

    site.send("PUT", IN_BASE, with(needs_n(), "permanent", json!(false))).await.is(200);
    site.write(&[without_n("prod")]).await.is(200);
    site.send("PUT", IN_BASE, needs_n()).await.is_problem(422, "contract_violated");
}

#[tokio::test]
async fn a_contract_that_is_broken_in_one_heir_still_holds_in_the_others() {
    let site = RolloutSite::new().await;
    site.environment("staging").await;
    site.send("PUT", IN_BASE, needs_n()).await.is(200);
    site.send("POST", "/transactions?emergency=trial", json!({ "operations": [without_n("staging")] }))
        .await
        .is(200);

    site.write(&[without_n("prod")]).await.is_problem(422, "contract_violated");
    site.write(&[put("default/shared", 2)]).await.is(200);
    assert_eq!(site.get(IN_BASE).await["suspended"], true);
    site.write(&[with(put("staging/shared", 3), "mode", json!("replace"))]).await.is(200);
    assert_eq!(site.get(IN_BASE).await["suspended"], false);
}
