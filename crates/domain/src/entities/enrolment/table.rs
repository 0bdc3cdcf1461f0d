//! The tables of join tokens, trust rules and enrolled instances.

use super::{EnrolledId, EnrolledInstance, EnrolmentEvent, EnrolmentRule};
use crate::state::table::{TableKey, key_parts};
use crate::{ApiKey, ApiKeyId, Event, InstanceName, KeyRef, ProjectName, State};

impl TableKey for EnrolledId {
    fn write(&self, bytes: &mut Vec<u8>) {
        self.key.write(bytes);
        key_parts(bytes, &[&self.name]);
    }
}

fn first_key(project: &ProjectName) -> KeyRef {
    KeyRef { project: Some(project.clone()), id: ApiKeyId::min() }
}

fn first_enrolled(key: KeyRef) -> EnrolledId {
    EnrolledId { key, name: InstanceName::parse("0").expect("a digit is a name") }
}

impl State {
    /// The join token or the trust rule that owns this API key.
    pub fn enrolment_rule(&self, key: &KeyRef) -> Option<&EnrolmentRule> {
        self.enrolment_rules.get(key)
    }

    /// The join tokens, also deleted ones, and the trust rules of a project, sorted by id.
    pub fn enrolment_rules<'a>(
        &'a self,
        project: &'a ProjectName,
    ) -> impl Iterator<Item = &'a EnrolmentRule> + 'a {
        let rules = self.enrolment_rules.range(first_key(project)..).map(|(_, rule)| rule);
        rules.take_while(move |rule| rule.key.project.as_ref() == Some(project))
    }

    /// The trust rule with this name, and its API key.
    pub fn trust_rule<'a>(
        &'a self,
        project: &'a ProjectName,
        name: &str,
    ) -> Option<(&'a EnrolmentRule, &'a ApiKey)> {
        let rules = self.enrolment_rules(project).filter(|rule| rule.trust().is_some());
        rules
            .filter_map(|rule| Some((rule, self.api_key(&rule.key)?)))
            .find(|(_, key)| key.name.as_str() == name)
    }

    /// As [`Self::api_keys`], without the keys that join tokens and trust rules own.
    pub fn plain_api_keys<'a>(
        &'a self,
        project: Option<&'a ProjectName>,
    ) -> impl Iterator<Item = &'a ApiKey> + 'a {
        self.api_keys(project).filter(|key| self.enrolment_rule(&key.key).is_none())
    }

    pub fn enrolled(&self, id: &EnrolledId) -> Option<&EnrolledInstance> {
        self.enrolled.get(id)
    }

    /// The enrolled instances of a project, sorted by join token and then by name.
    pub fn enrolled_in<'a>(
        &'a self,
        project: &'a ProjectName,
    ) -> impl Iterator<Item = &'a EnrolledInstance> + 'a {
        let all = self.enrolled.range(first_enrolled(first_key(project))..).map(|(_, instance)| instance);
        all.take_while(move |instance| instance.id.key.project.as_ref() == Some(project))
    }

    /// The instances that a join token has enrolled.
    pub fn enrolled_by<'a>(&'a self, key: &'a KeyRef) -> impl Iterator<Item = &'a EnrolledInstance> + 'a {
        let all = self.enrolled.range(first_enrolled(key.clone())..).map(|(_, instance)| instance);
        all.take_while(move |instance| instance.id.key == *key)
    }

    /// Whether an instance of this name is enrolled under the key. Under a trust rule, every name is.
    pub fn is_enrolled(&self, key: &KeyRef, name: &InstanceName) -> bool {
        self.enrolment_rule(key).is_some_and(|rule| {
            rule.trust().is_some()
                || self.enrolled.contains_key(&EnrolledId { key: key.clone(), name: name.clone() })
        })
    }

    /// The events that delete, after a restore, all join tokens with uses left: the lost changes may have spent them.
    pub(crate) fn void_join_tokens(&self) -> Vec<Event> {
        let open =
            self.enrolment_rules.values().filter(|rule| rule.join().is_some_and(super::JoinTerms::has_uses));
        open.flat_map(|rule| self.join_token_deletion(&rule.key, false)).collect()
    }

    /// The events that delete a join token. Its key stays as long as an enrolled instance needs it.
    pub(super) fn join_token_deletion(&self, key: &KeyRef, deregisters: bool) -> Vec<Event> {
        let mut events = vec![EnrolmentEvent::JoinTokenDeleted(key.clone())];
        if deregisters {
            events.extend(
                self.enrolled_by(key).map(|instance| EnrolmentEvent::Deregistered(instance.id.clone())),
            );
        }
        if deregisters || self.enrolled_by(key).next().is_none() {
            events.push(EnrolmentEvent::Removed(key.clone()));
        }
        events.into_iter().map(Event::Enrolment).collect()
    }

    /// Removes the join token or the trust rule that owns this key, and its enrolments.
    pub(crate) fn remove_enrolment_rule(&mut self, key: &KeyRef) {
        if self.enrolment_rules.remove(key).is_some() {
            let ids: Vec<EnrolledId> = self.enrolled_by(key).map(|instance| instance.id.clone()).collect();
            for id in &ids {
                self.enrolled.remove(id);
            }
        }
    }
}
