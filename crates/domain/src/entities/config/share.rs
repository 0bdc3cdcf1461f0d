//! Lets equal names share one allocation.

use crate::Config;

/// Makes the config reuse the name allocations of the preceding config, where the names are equal. Neighbouring configs
/// mostly differ only at the end of their keys, and a million decoded copies of each name would take much memory.
pub(crate) fn share_names(config: &mut Config, near: &Config) {
    share(&mut config.id.project, &near.id.project);
    share(&mut config.id.environment, &near.id.environment);
    share(&mut config.id.key, &near.id.key);
    share(&mut config.updated_by, &near.updated_by);
    share(&mut config.binding, &near.binding);
}

/// Replaces the value by a clone of `near` if they are equal, so that both share one allocation.
pub(crate) fn share<T: Clone + PartialEq>(value: &mut T, near: &T) {
    if value == near {
        value.clone_from(near);
    }
}
