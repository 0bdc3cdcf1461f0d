//! Prints a typed config until Ctrl-C. It needs `GUARDIAN_SERVER`, `GUARDIAN_PROJECT` and `GUARDIAN_TOKEN`.

use guardian_client::Guardian;
use std::io::{Write as _, stdout};
use std::num::NonZeroU32;

#[derive(serde::Deserialize)]
struct Limits {
    max_items: NonZeroU32,
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let guardian = Guardian::builder().service("checkout").prefix("checkout.").open().await?;
    let limits = guardian.bind::<Limits>("checkout.limits").await?;
    // An error rejects the change.
    limits.on_change(|next| writeln!(stdout(), "{}", next.max_items));
    writeln!(stdout(), "{}", limits.get().max_items)?;
    tokio::signal::ctrl_c().await?;
    guardian.close().await;
    Ok(())
}
