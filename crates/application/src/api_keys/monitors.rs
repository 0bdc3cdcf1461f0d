//! The API keys of monitors, and their alarms. The leader's controller acts on the stored alarms.

use super::{Access, CreateApiKey, CreatedApiKey, check_scope, with_secret};
use crate::commit::ChangeResult;
use crate::error::Error;
use crate::ports::Freshness;
use crate::request::RequestContext;
use domain::{AlarmDelivery, Command, ProjectName};
use std::collections::BTreeSet;

impl Access {
    /// Creates a key that can only send alarms. Needs the permission to write the configs of its environments.
    pub async fn create_for_monitor(
        &self,
        ctx: &RequestContext,
        request: CreateApiKey<Option<ProjectName>>,
    ) -> Result<ChangeResult<CreatedApiKey>, Error> {
        let invalid = |field, message: &str| Error::Invalid { field, message: message.to_owned() };
        check_scope(&request)?;
        let project =
            request.project.clone().ok_or_else(|| invalid("monitor", "needs a project, not the platform"))?;
        if !request.permissions.is_empty() {
            return Err(invalid("permissions", "must be left out: a monitor only sends alarms"));
        }
        if request.key_prefixes.is_some() {
            return Err(invalid("key_prefixes", "must be left out: an alarm concerns a whole environment"));
        }
        if request.environments.as_ref().is_none_or(BTreeSet::is_empty) {
            return Err(invalid("environments", "must name the environments that the monitor watches"));
        }

        let (key, secret) = self.new_key(request)?;
        with_secret(self.commit(ctx, Command::CreateMonitorKey { project, key }).await?, secret)
    }

    /// Stores what is new in a monitor's delivery. Most deliveries repeat an earlier one, and stay out of the log.
    pub async fn receive_alarms(&self, ctx: &RequestContext, delivery: AlarmDelivery) -> Result<(), Error> {
        // A node that lags may not know of the change that the alarm should stop.
        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        let now = self.replica.now();
        ctx.check_credential(&view, now)?;

        match view.state.is_news(ctx.principal(), &delivery, now) {
            Ok(true) => self.committer.commit(ctx, Command::ReceiveAlarms(delivery)).await.map(drop),
            Ok(false) => Ok(()),
            Err(rejection) => Err(self.replica.refusal(ctx, rejection).await),
        }
    }
}
