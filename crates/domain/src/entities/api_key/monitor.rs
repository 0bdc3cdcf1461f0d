//! The API keys of monitors, and the alarms that they send. Such a key has no permissions, so it can do nothing else.
//! `rollout::alarms` says which changes an alarm stops.

use crate::access::{Denial, Principal, identify};
use crate::entities::rules::Decision;
use crate::limits::{ALARMS_PER_MONITOR_MAX, UNDATED_ALARM_MS};
use crate::{
    Alarm, AlarmArrival, AlarmDelivery, ApiKey, Digest, EnvironmentId, Event, Limit, NewApiKey, Permission,
    ProjectName, Rejection, Resource, State, Timestamp,
};

/// An arrival that changes nothing else is recorded at most this often, so that repeated alarms do not fill the log.
const ARRIVAL_INTERVAL_MS: i64 = 60_000;

impl ApiKey {
    pub fn is_monitor(&self) -> bool {
        self.monitor.is_some()
    }

    fn monitors(&self, environment: &EnvironmentId) -> bool {
        self.is_monitor()
            && self.key.project.as_ref() == Some(&environment.project)
            && self.environments.as_ref().is_none_or(|names| names.contains(&environment.name))
    }
}

impl Decision<'_> {
    /// Creates the key of a monitor. It gets no permissions, whatever `new` says.
    pub(super) fn create_monitor_key(
        &self,
        project: &ProjectName,
        new: &NewApiKey,
    ) -> Result<Vec<Event>, Rejection> {
        self.require(Permission::KeyWrite, Resource::Project(project))?;
        self.existing_project(project)?;
        for name in new.environments.iter().flatten() {
            self.existing_environment(&EnvironmentId { project: project.clone(), name: name.clone() })?;
        }

        let mut key = self.free_api_key(Some(project.clone()), new)?;
        key.permissions.clear();
        key.monitor = Some(Box::default());
        self.room_for_api_key(Some(project))?;
        self.within_own_rights(&key)?;
        Ok(vec![Event::ApiKeyCreated { key }])
    }

    pub(super) fn receive_alarms(&self, delivery: &AlarmDelivery) -> Result<Vec<Event>, Rejection> {
        let arrival = self.state.alarm_arrival(self.proposal.principal(), delivery, self.proposal.at)?;
        Ok(vec![Event::AlarmsReceived(arrival)])
    }
}

impl State {
    /// Whether a monitor can send alarms for the environment.
    pub fn is_monitored(&self, environment: &EnvironmentId, at: Timestamp) -> bool {
        self.api_keys(Some(&environment.project))
            .any(|key| key.monitors(environment) && key.expires_at.is_none_or(|expiry| at < expiry))
    }

    /// The alarms of a project that are firing, each with the key of its monitor.
    pub(crate) fn firing_alarms<'a>(
        &'a self,
        project: &'a ProjectName,
    ) -> impl Iterator<Item = (&'a ApiKey, &'a Alarm)> {
        let all = self.api_keys(Some(project)).flat_map(|key| {
            key.monitor.iter().flat_map(|monitor| monitor.alarms.values()).map(move |alarm| (key, alarm))
        });
        all.filter(|(_, alarm)| alarm.is_firing)
    }

    /// Whether a delivery is worth an entry in the log. Fails where its command would be refused.
    pub fn is_news(
        &self,
        who: Principal<'_>,
        delivery: &AlarmDelivery,
        at: Timestamp,
    ) -> Result<bool, Rejection> {
        let arrival = self.alarm_arrival(who, delivery, at)?;
        Ok(self.api_key(&arrival.key).and_then(|key| key.monitor.as_deref()) != Some(&arrival.monitor))
    }

    fn alarm_arrival(
        &self,
        who: Principal<'_>,
        AlarmDelivery { environment, notices }: &AlarmDelivery,
        at: Timestamp,
    ) -> Result<AlarmArrival, Rejection> {
        identify(self, who, at).map_err(Rejection::Denied)?;
        let key = self.key_of(who.actor);
        let Some((key, known)) = key.zip(key.and_then(|key| key.monitor.as_deref())) else {
            return Err(Rejection::Denied(Denial::NotMonitor));
        };
        if !key.monitors(environment) {
            return Err(Rejection::Denied(Denial::OutOfScope));
        }

        // An undated alarm stays even if it concerns no change. Its next delivery must not seem to begin after the fix.
        let matters = |alarm: &Alarm| {
            (alarm.is_undated && at.0 < alarm.began_at.0.saturating_add(UNDATED_ALARM_MS))
                || self.has_change_before(&environment.project, alarm)
        };
        let mut monitor = known.clone();
        monitor.alarms.retain(|_, alarm| matters(alarm));

        let mut raised = None;
        let mut is_full = false;
        for notice in notices {
            let id = Digest::of(&[environment.name.as_str().as_bytes(), &notice.id.0]);
            let has_lapsed = |old: &Alarm| {
                notice.began_at.is_none() && old.began_at.0.saturating_add(UNDATED_ALARM_MS) <= at.0
            };
            monitor.alarms.extract_if(id..=id, |_, old| has_lapsed(old)).for_each(drop);
            if let Some(old) = monitor.alarms.get_mut(&id) {
                old.is_firing &= notice.is_firing;
                continue;
            }

            let alarm = notice.alarm_in(&environment.name, at);
            if !alarm.is_firing || !matters(&alarm) {
                continue;
            }
            // Alarms that come and go must not crowd out the one that matters.
            if monitor.alarms.len() >= ALARMS_PER_MONITOR_MAX {
                let resolved = monitor.alarms.iter().filter(|(_, old)| !old.is_firing);
                if let Some((&oldest, _)) = resolved.min_by_key(|(_, old)| old.began_at) {
                    monitor.alarms.remove(&oldest);
                }
            }
            if monitor.alarms.len() < ALARMS_PER_MONITOR_MAX {
                raised.get_or_insert_with(|| alarm.clone());
                monitor.alarms.insert(id, alarm);
            } else {
                is_full = true;
            }
        }

        // What fits is taken, because the first alarms of a storm are enough to stop its cause.
        let has_changed = monitor.alarms != known.alarms;
        if is_full && !has_changed {
            return Err(Rejection::LimitReached { limit: Limit::Alarms, max: ALARMS_PER_MONITOR_MAX as u64 });
        }
        if has_changed
            || known.last_alarm_at.is_none_or(|last| last.0.saturating_add(ARRIVAL_INTERVAL_MS) <= at.0)
        {
            monitor.last_alarm_at = Some(at);
        }
        Ok(AlarmArrival { key: key.key.clone(), monitor, raised })
    }
}
