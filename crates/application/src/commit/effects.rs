//! The effects of a dry run, limited to what the caller may read.

use crate::documents::Difference;
use crate::error::Error;
use crate::ports::View;
use domain::{
    ArchivedContent, Command, Commit, ConfigId, Content, EffectAction, NamedEffects, Permission, Resource,
    ResourceKind, Version,
};

/// Once the earlier documents in the dry run of a large transaction reach this size, in bytes, further effects have
/// none. The size of the request does not limit them.
const EARLIER_BYTES_MAX: usize = 16 * 1024 * 1024;

/// A change that a dry run would make.
#[derive(Clone, Debug)]
pub struct Effect {
    pub action: EffectAction,
    pub kind: ResourceKind,
    /// The name of the entity with its owners, such as `demo/default/checkout.limits`.
    pub name: String,
    /// The version before; 0 if the entity does not exist, `None` if it has no versions.
    pub from_version: Option<Version>,
    /// The version afterwards.
    pub to_version: Option<Version>,
    /// The content before, if any.
    pub before: Option<Content>,
    /// The content afterwards, if any.
    pub after: Option<Content>,
    /// The diff of the contents, if there are any and the caller may read them.
    pub difference: Option<Difference>,
    /// Whether the diff is missing because the change as a whole is too large.
    pub is_too_large: bool,
    /// Whether the config loses the schema that it inherited.
    pub unbound: bool,
    /// The number of inherited documents that would change and that the caller may not read. If it is not 0, the effect
    /// stands for all of them.
    pub unreadable: u64,
}

/// The effects of a change on effective documents, in the changed environment and in those that inherit from it.
#[derive(Clone, Debug, Default)]
pub(crate) struct LayerEffects {
    /// The changed documents; only in a dry run.
    pub(crate) effects: Vec<Effect>,
    /// The first few configs that lose their inherited schema. Lists only configs that the caller may read.
    pub(crate) unbound: Vec<ConfigId>,
}

/// Whether the caller has a permission on a resource.
pub(crate) type MayRead<'a> = dyn Fn(Permission, Resource<'_>) -> bool + Sync + 'a;

/// The changes that the events would make, limited to what the caller may read. If the caller may not read an entity
/// that the request names, the entity is listed without stored values. Other entities that the caller may not read are
/// left out. The effects have no diffs yet.
pub(crate) fn effects(
    view: &View,
    command: &Command,
    committed: Option<&Commit>,
    may_read: &MayRead<'_>,
) -> Result<Vec<Effect>, Error> {
    let command = command.properties();
    let mut effects = Vec::new();
    let mut bytes = 0;
    let events = committed.into_iter().flat_map(|committed| &committed.events);
    for effect in events.filter_map(|event| event.effect(&view.state)) {
        let is_readable = effect.needs.is_none_or(|(permission, resource)| may_read(permission, resource));
        let is_named = [NamedEffects::All, NamedEffects::Only(effect.kind)].contains(&command.named);
        if !is_readable && !is_named {
            continue;
        }

        let has_room = bytes < EARLIER_BYTES_MAX || !command.is_large_transaction();
        let before = match effect.before.filter(|_| is_readable && has_room) {
            Some(ArchivedContent::Config(id, version)) => {
                view.archive.config_revision(id, version)?.and_then(|stored| stored.content)
            }
            Some(ArchivedContent::Schema(id, version)) => {
                view.archive.schema_revision(id, version)?.map(|stored| stored.schema)
            }
            None => None,
        };
        bytes += before.as_ref().map_or(0, |before| before.as_str().len());

        effects.push(Effect {
            from_version: effect.from_version.filter(|_| is_readable),
            to_version: effect.to_version.filter(|_| is_readable || effect.action != EffectAction::Delete),
            before,
            after: effect.after.cloned(),
            is_too_large: is_readable && !has_room,
            ..Effect::plain(effect.action, effect.kind, effect.name)
        });
    }
    Ok(effects)
}

impl Effect {
    /// The size of both contents, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        [&self.before, &self.after].into_iter().flatten().map(|content| content.as_str().len()).sum()
    }

    /// An effect without versions and contents.
    pub(crate) fn plain(action: EffectAction, kind: ResourceKind, name: String) -> Self {
        Self {
            action,
            kind,
            name,
            from_version: None,
            to_version: None,
            before: None,
            after: None,
            difference: None,
            is_too_large: false,
            unbound: false,
            unreadable: 0,
        }
    }
}
