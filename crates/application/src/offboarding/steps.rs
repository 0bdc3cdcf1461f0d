//! Revokes or hands over one item, with the rights of the caller. Each step is audited as it would be on its own.

use super::Offboarding;
use super::item::{Holding, OffboardingItem};
use crate::error::Error;
use crate::ports::identity::Subject;
use crate::request::RequestContext;
use domain::{Command, EnrolmentCommand, HandOver, HandOverItem, UserId, WebhookCommand};
use secrecy::SecretString;

impl Offboarding<'_> {
    /// Returns the new secret, if the step has made one.
    pub(super) async fn step(
        &self,
        ctx: &RequestContext,
        user: &UserId,
        item: &OffboardingItem,
    ) -> Result<Option<SecretString>, Error> {
        let identity = self.identity;
        match &item.holding {
            Holding::Account => drop(identity.users.deactivate(ctx, user, false).await?),
            Holding::Role(scope) => identity.members.delete(ctx, scope, &Subject::User(user.clone())).await?,
            Holding::Group(group) => identity.groups.remove(ctx, group, user).await?,
            Holding::Invitation(id) => identity.invitations.revoke(ctx, id).await?,
            Holding::ApiKey(key) if item.is_kept => {
                let minted = self.access.mint.mint();
                let item =
                    HandOverItem::ApiKey { key: key.clone(), hash: minted.hash, prefix: minted.prefix };
                self.hand_over(ctx, user, item).await?;
                return Ok(Some(minted.secret.into()));
            }
            Holding::Webhook(id) if item.is_kept => {
                let webhooks =
                    self.webhooks.ok_or_else(|| Error::Internal("this node has no webhooks".into()))?;
                let (plain, secret) = webhooks.new_secret(ctx, &id.project).await?;
                self.hand_over(ctx, user, HandOverItem::Webhook { id: id.clone(), secret }).await?;
                return Ok(Some(plain.expose().into()));
            }
            Holding::JoinToken(key) | Holding::TrustRule(key, _) if item.is_kept => {
                self.hand_over(ctx, user, HandOverItem::Rule(key.clone())).await?;
            }
            other => {
                if let Some(command) = revocation(other) {
                    self.access.committer.commit(ctx, command).await?;
                }
            }
        }
        Ok(None)
    }

    async fn hand_over(&self, ctx: &RequestContext, user: &UserId, item: HandOverItem) -> Result<(), Error> {
        let command = Command::HandOver(HandOver { from: user.clone(), item });
        self.access.committer.commit(ctx, command).await.map(drop)
    }
}

/// The command that revokes a credential. The other holdings are in the identity database, or end with the account or
/// the key that they belong to.
pub(super) fn revocation(holding: &Holding) -> Option<Command> {
    match holding.clone() {
        Holding::ApiKey(key) => Some(Command::RevokeApiKey { key }),
        Holding::JoinToken(key) => {
            let deletion =
                EnrolmentCommand::DeleteJoinToken { project: key.project?, id: key.id, deregister: true };
            Some(Command::Enrolment(deletion))
        }
        Holding::TrustRule(key, name) => {
            Some(Command::Enrolment(EnrolmentCommand::DeleteTrustRule { project: key.project?, name }))
        }
        Holding::Webhook(id) => Some(Command::Webhook(WebhookCommand::Delete { id })),
        Holding::Account
        | Holding::Session(_)
        | Holding::Role(_)
        | Holding::Group(_)
        | Holding::Invitation(_)
        | Holding::PasswordReset(_)
        | Holding::ChangeRequest(_)
        | Holding::Approval(_) => None,
    }
}
