//! A kill must reach every application, also one that cannot read or cache secret values. A killed flag needs only the
//! variant that it serves, so applications get it without its secrets.

use crate::error::Error;
use crate::request::RequestContext;
use domain::{ConfigRevision, Content, SchemaRef};

/// Removes the secrets from a sealed config, if it is a killed flag that serves a public variant. Needs no permission and
/// no key. Only for applications: an editor who wrote the result back would lose the rule and the secrets.
pub(crate) async fn reduce_killed_flag(
    ctx: &RequestContext,
    config: &mut ConfigRevision,
) -> Result<(), Error> {
    let is_flag = config.schema.as_ref().is_some_and(SchemaRef::is_flag);
    let Some(sealed) = config.content.as_ref().filter(|content| is_flag && content.has_secrets()).cloned()
    else {
        return Ok(());
    };

    let bytes = sealed.as_str().len();
    let reduce = move || {
        let secrets = sealed.secrets().iter().map(|place| place.pointer.as_str());
        Content::from_compact(&flag_rules::public_kill(sealed.as_str(), secrets)?).ok()
    };
    if let Some(public) = Box::pin(ctx.work(bytes, reduce)).await? {
        config.digest = public.digest();
        config.content = Some(public);
    }
    Ok(())
}
