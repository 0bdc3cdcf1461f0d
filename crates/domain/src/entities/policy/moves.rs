//! An exception follows a config to another key, so that a move does not lower what a policy demands of the config.
//!
//! A move is recognised in the events, so a renamed file and the undo of a move are moves too.

use super::{Policy, PolicyClause, PolicyEvent, PolicyException, PolicyRules};
use crate::{ConfigId, ConfigKey, EnvironmentName, Event, LayerMode, SchemaName, State};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// What the moves of one command mean for the policies.
#[derive(Debug, Default)]
pub struct FollowedMoves<'a> {
    /// Give the new keys their exceptions.
    pub(crate) events: Vec<Event>,
    /// The moves that no exception follows: the old key had none, or the policy has no room for another.
    pub left: Vec<LoweringMove<'a>>,
}

/// A move to a key of which a policy demands less.
#[derive(Clone, Copy, Debug)]
pub struct LoweringMove<'a> {
    pub policy: &'a Policy,
    pub from: &'a ConfigKey,
    pub to: &'a ConfigKey,
    pub before: PolicyClause<'a>,
    pub after: PolicyClause<'a>,
    /// Whether the documents differ, so that it is only likely that one config replaces the other.
    pub is_guess: bool,
}

/// Deleted and new layers of one environment. Any of the new ones may replace any of the deleted ones.
#[derive(Default)]
struct LayerMove<'a> {
    from: Vec<&'a ConfigId>,
    to: Vec<&'a ConfigId>,
    is_guess: bool,
}

impl State {
    /// `self` is the state before the events.
    pub fn follow_moves<'a>(&'a self, events: &'a [Event]) -> FollowedMoves<'a> {
        let mut followed = FollowedMoves::default();
        let project = events.iter().find_map(|event| {
            if let Event::ConfigDeleted(gone) = event { Some(&gone.id.project) } else { None }
        });
        let policies = project.into_iter().flat_map(|project| self.policies(project));
        let policies: Vec<_> = policies.filter(|policy| !policy.rules.exceptions().is_empty()).collect();
        if policies.is_empty() {
            return followed;
        }

        let moves = self.layer_moves(events);
        let schema_after = self.schemas_after(events);
        for policy in policies {
            let (following, left): (Vec<_>, Vec<_>) = self
                .lowering_moves(policy, &moves, &schema_after)
                .into_iter()
                .partition(|lowering| lowering.before.exception.is_some());
            followed.left.extend(left);
            if following.is_empty() {
                continue;
            }

            let rules = with_new_keys(policy, &following);
            if self.era().follows_moves() && rules.exception_fault().is_none() {
                followed
                    .events
                    .push(Event::Policy(PolicyEvent { id: policy.id.clone(), rules: Some(rules) }));
            } else {
                followed.left.extend(following);
            }
        }
        followed
    }

    /// Groups the deleted and the new layers by their documents. Ciphertext differs under each key, so documents with
    /// secrets count as equal if they have the same size.
    fn layer_moves<'a>(&self, events: &'a [Event]) -> Vec<LayerMove<'a>> {
        let mut alike = BTreeMap::<_, LayerMove<'a>>::new();
        for event in events {
            if let Event::ConfigPut(new) = event
                && new.mode != LayerMode::Hide
                && self.config(&new.id).is_none()
            {
                let digest = (!new.content.has_secrets()).then_some(new.digest);
                let document = (&new.id.environment, new.content.as_str().len(), digest);
                alike.entry(document).or_default().to.push(&new.id);
            }
        }
        for event in events {
            let Event::ConfigDeleted(gone) = event else { continue };
            let Some(layer) = self.config(&gone.id) else { continue };
            let mut document = (&gone.id.environment, layer.bytes as usize, Some(layer.digest));
            if self.marks(&gone.id).is_some() && !alike.contains_key(&document) {
                document.2 = None;
            }
            alike.entry(document).or_default().from.push(&gone.id);
        }

        // A file that is renamed and edited at once leaves one deleted layer and one new layer.
        let mut moves = Vec::new();
        let mut unmatched = BTreeMap::<&EnvironmentName, LayerMove<'a>>::new();
        for ((environment, ..), group) in alike {
            if group.from.is_empty() || group.to.is_empty() {
                let rest = unmatched.entry(environment).or_default();
                rest.is_guess = true;
                rest.from.extend(group.from);
                rest.to.extend(group.to);
            } else {
                moves.push(group);
            }
        }
        moves.extend(unmatched.into_values().filter(|rest| rest.from.len() == 1 && rest.to.len() == 1));
        moves
    }

    /// A new key that an exception names has what its author meant.
    fn lowering_moves<'a>(
        &self,
        policy: &'a Policy,
        moves: &[LayerMove<'a>],
        schema_after: &impl Fn(&ConfigId) -> Option<SchemaName>,
    ) -> Vec<LoweringMove<'a>> {
        let Policy { id, rules, .. } = policy;
        let chain = self.chain(id);
        let is_below = |layer: &ConfigId| chain.iter().any(|below| below.name == layer.environment);
        let is_named =
            |key: &ConfigKey| rules.exceptions().iter().any(|exception| exception.keys.contains(key));

        let mut lowering = Vec::new();
        for group in moves {
            let mut targets = Vec::new();
            for &layer in &group.to {
                let config = id.config(&layer.key);
                if is_below(layer) && !self.stack(&config).exists() {
                    targets.push((&layer.key, rules.clause_for(&layer.key, schema_after(&config).as_ref())));
                }
            }

            // One old key stands for all with its clause, which bounds the number of pairs.
            let mut sources = BTreeMap::new();
            for &layer in &group.from {
                let stack = self.stack(&id.config(&layer.key));
                if stack.layers.iter().any(|own| own.id == *layer) {
                    let clause = rules.clause_for(&layer.key, stack.binding().map(|binding| &binding.schema));
                    sources.entry(clause.exception).or_insert((&layer.key, clause));
                }
            }

            for (from, before) in sources.into_values() {
                if targets
                    .iter()
                    .all(|&(to, after)| after.demands_less_than(before, &id.name) && !is_named(to))
                {
                    let pairs = targets.iter().map(|&(to, after)| LoweringMove {
                        policy,
                        from,
                        to,
                        before,
                        after,
                        is_guess: group.is_guess,
                    });
                    lowering.extend(pairs);
                }
            }
        }
        lowering
    }
}

/// The rules with exceptions for the new keys before all others. Each demands the more of what the old key and the new
/// one needed, so a move loosens nothing.
fn with_new_keys(policy: &Policy, moves: &[LoweringMove<'_>]) -> PolicyRules {
    let Policy { id, rules, .. } = policy;
    let mut added: Vec<(u32, _, BTreeSet<ConfigKey>)> = Vec::new();
    for &LoweringMove { to, before, after, .. } in moves {
        let approvals = before.approvals.max(after.approvals);
        let plan = if after.lacks_plan_of(before, &id.name) { before.min_plan } else { after.min_plan };
        match added.iter_mut().find(|known| known.0 == approvals && known.1 == plan) {
            Some((_, _, keys)) => drop(keys.insert(to.clone())),
            None => added.push((approvals, plan, BTreeSet::from([to.clone()]))),
        }
    }
    added.sort_by_key(|(approvals, ..)| Reverse(*approvals));

    let added = added.into_iter().map(|(approvals, plan, keys)| {
        let keeps_plan = plan == rules.min_plan.as_ref();
        PolicyException {
            approvals: Some(approvals),
            keeps_plan: keeps_plan.then_some(true),
            keys,
            min_plan: plan.filter(|_| !keeps_plan).cloned(),
            ..PolicyException::default()
        }
    });
    PolicyRules {
        exceptions: Some(added.chain(rules.exceptions().iter().cloned()).collect()),
        ..rules.clone()
    }
}
