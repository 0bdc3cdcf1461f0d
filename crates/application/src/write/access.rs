//! Warns if a new key takes a config out of the scope of a credential, or into it.
//!
//! The roles of users are not examined, because the replicated state does not have them.

use super::new_keys::CopiedLayer;
use super::protection::ProtectionCheck;
use crate::change_warnings::ShortList;
use crate::commit::{ChangeWarning, WarningCode};
use crate::layers::is_flag_layer;
use domain::access::{Principal, authorize};
use domain::{Actor, ApiKey, ConfigKey, EnvironmentId, Permission, Resource};
use std::collections::BTreeSet;

impl ProtectionCheck<'_> {
    /// Names the credentials that lose or gain access. `copies` are the layers of one config that gets a new key.
    pub(super) fn access_changed(self, copies: &[&CopiedLayer<'_>]) -> Vec<ChangeWarning> {
        let Some(first) = copies.first() else { return Vec::new() };
        let state = &self.view.state;
        let environments: BTreeSet<_> =
            copies.iter().flat_map(|copy| state.subtree(&copy.from.environment_id())).collect();
        let is_flag = copies.iter().any(|copy| is_flag_layer(state, copy.from));

        let only_for = |included: &ConfigKey, excluded: &ConfigKey| {
            let all = state.api_keys(Some(&first.from.project)).chain(state.api_keys(None));
            let differing = all.filter(|credential| {
                has_prefix_of(credential, included)
                    && !has_prefix_of(credential, excluded)
                    && environments.iter().any(|place| self.may_use(credential, place, included, is_flag))
            });
            self.names(&differing.collect::<Vec<_>>())
        };
        let old = &first.from.key;
        let new = &first.write.id.key;
        let lost = only_for(old, new)
            .map(|names| format!("credentials that may use {old} have no access to {new}{names}"));
        let gained = only_for(new, old)
            .map(|names| format!("credentials without access to {old} may use {new}{names}"));

        let warning = |message| ChangeWarning {
            key: Some(new.clone()),
            ..ChangeWarning::new(WarningCode::AccessChanged, message)
        };
        lost.into_iter().chain(gained).map(warning).collect()
    }

    /// Whether the credential may do anything with the config. Only an environment that the caller may read counts.
    fn may_use(
        self,
        credential: &ApiKey,
        environment: &EnvironmentId,
        key: &ConfigKey,
        is_flag: bool,
    ) -> bool {
        use Permission as P;

        let id = environment.config(key);
        let actor = Actor::ApiKey(credential.key.clone());
        let who = Principal { actor: &actor, user_rights: None };
        let is_allowed = |permission| {
            authorize(&self.view.state, who, permission, Resource::Config(&id), self.now).is_ok()
        };
        let may_use = [P::DocumentRead, P::DocumentWrite, P::DocumentDelete, P::ChangePropose]
            .into_iter()
            .any(is_allowed)
            || (is_flag && is_allowed(P::FlagEvaluate));
        may_use && self.may_read(&id)
    }

    /// The end of a warning, with the names that the caller may list; `None` without any credential.
    fn names(self, credentials: &[&ApiKey]) -> Option<String> {
        let is_listed = |credential: &&&ApiKey| {
            let is_rule = self.view.state.enrolment_rule(&credential.key).is_some();
            let permission = if is_rule { Permission::EnrolmentWrite } else { Permission::KeyRead };
            self.may(
                permission,
                credential.key.project.as_ref().map_or(Resource::Platform, Resource::Project),
            )
        };
        let mut names: Vec<_> = credentials
            .iter()
            .filter(is_listed)
            .map(|credential| credential.name.as_str().to_owned())
            .collect();
        names.sort();

        let others = if names.len() < credentials.len() { ", and others that you may not list" } else { "" };
        match names.into_iter().collect::<ShortList>().text() {
            Some(names) => Some(format!(": {names}{others}")),
            None => (!credentials.is_empty()).then(String::new),
        }
    }
}

fn has_prefix_of(credential: &ApiKey, key: &ConfigKey) -> bool {
    credential
        .key_prefixes
        .as_ref()
        .is_none_or(|prefixes| prefixes.iter().any(|prefix| key.as_str().starts_with(prefix)))
}
