//! Refuses a change that sets all values of one that was aborted or undone. Otherwise every later run of a
//! pipeline would harm another cohort.

use super::repetition::COMPARED_MAX;
use super::writer::Writer;
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::request::{ChangeRoute, RequestContext};
use domain::{
    ChangeDirection, ChangeKind, ChangeRequest, Command, ConfigId, Content, EnvironmentId, EnvironmentName,
    LayerMode, Operation, Permission, Resource, ReviewRefusal, Revision, RolloutPlan, State, StopCode,
    Version,
};
use exact_json::JsonNode;
use std::collections::BTreeMap;

/// A stopped change is forgotten once one of its layers has this many later versions.
const LATER_VERSIONS_MAX: usize = 16;

/// `None` stands for a deletion.
type WrittenLayer = Option<(LayerMode, Content)>;
type WrittenLayers = BTreeMap<ConfigId, WrittenLayer>;

impl Writer {
    /// A retry, a rollback and an emergency change name what they bring back, so they pass.
    pub(super) async fn refuse_stopped(&self, ctx: &RequestContext, command: &Command) -> Result<(), Error> {
        let Some(project) = command.properties().project.filter(|_| command.writes_documents()) else {
            return Ok(());
        };
        let view = self.replica.view(Freshness::STALE).await?;
        let state = &view.state;
        if state.stopped_changes(project).next().is_none() || names_its_purpose(ctx, state) {
            return Ok(());
        }

        // The refusal would confirm a guess of the content to a caller who may not read it.
        let now = self.replica.now();
        let written = written_layers(command);
        let stopped: Vec<ChangeRequest> = state
            .stopped_changes(project)
            .filter(|request| request.ends().is_none() && !has_other_plan(ctx, state, request))
            // These say nothing against the values, and the remedy is another plan.
            .filter(|request| {
                !matches!(request.stop_code(), Some(StopCode::Timeout | StopCode::UntestedKeys))
            })
            .filter(|request| request.changed_layers().all(|id| written.contains_key(id)))
            .filter(|request| {
                may_be_retried(state, request) && state.may_read_change(ctx.principal(), request, now)
            })
            .take(COMPARED_MAX)
            .cloned()
            .collect();
        for request in &stopped {
            Box::pin(self.refuse_repetition(ctx, &view, request, &written)).await?;
        }
        Ok(())
    }

    async fn refuse_repetition(
        &self,
        ctx: &RequestContext,
        view: &View,
        request: &ChangeRequest,
        written: &WrittenLayers,
    ) -> Result<(), Error> {
        let Some(body) = view.archive.change_body(&request.id.body())? else { return Ok(()) };
        let stopped = written_layers(&body.command);

        let mut first = None;
        for id in request.changed_layers() {
            let bad = stopped.get(id).cloned().flatten();
            let Some((stable, later)) = versions_since(view, request, id)? else { return Ok(()) };
            for later in later {
                let layers = [bad.clone(), stable.clone(), later];
                let bytes = layers.iter().flatten().map(|(_, content)| content.as_str().len()).sum();
                // Somebody has decided on one of its values since.
                if matches!(ctx.work(bytes, move || compare(&layers)).await?, Repetition::Differs) {
                    return Ok(());
                }
            }
            let mut layers = [stable, bad, written.get(id).cloned().flatten()];

            // A secret that is entered again gets other ciphertext. For other callers, a refusal would confirm a guess.
            if ctx.require(view, Permission::SecretRead, Resource::Config(id), self.replica.now()).is_ok() {
                for (_, content) in layers.iter_mut().flatten() {
                    // The ciphertext of a dry run or of a lost key stays as it is.
                    if let Ok(opened) = self.checks.secrets.opened(ctx, view, id, content).await {
                        *content = opened;
                    }
                }
            }

            let bytes = layers.iter().flatten().map(|(_, content)| content.as_str().len()).sum();
            match ctx.work(bytes, move || compare(&layers)).await? {
                Repetition::Differs => return Ok(()),
                Repetition::Repeats => first = first.or(Some(id)),
                Repetition::HasNoValues => {}
            }
        }

        let refusal = |id: &ConfigId| ReviewRefusal::Repeated { number: request.id.number, id: id.clone() };
        first.map_or(Ok(()), |id| Err(Error::Rejected(refusal(id).into())))
    }
}

/// How a new layer compares with a stopped change of it.
enum Repetition {
    Differs,
    Repeats,
    /// The stopped change had changed only the binding.
    HasNoValues,
}

fn names_its_purpose(ctx: &RequestContext, state: &State) -> bool {
    let terms = match &ctx.route {
        ChangeRoute::Direct => None,
        ChangeRoute::Propose(terms) => Some((terms.retries, terms.direction)),
        ChangeRoute::Apply(id) | ChangeRoute::Review(id) | ChangeRoute::Rebase(id) => {
            state.change(id).map(|request| (request.retries, request.direction.unwrap_or_default()))
        }
        ChangeRoute::Emergency(_) | ChangeRoute::Undo(_) | ChangeRoute::Finish(..) => return true,
    };
    ctx.direction == ChangeDirection::Back
        || terms.is_some_and(|(retries, direction)| retries.is_some() || direction == ChangeDirection::Back)
}

/// A person may have aborted a rollout for its plan. Then a later write with another plan, or under another policy, passes.
fn has_other_plan(ctx: &RequestContext, state: &State, stopped: &ChangeRequest) -> bool {
    let since = stop_revision(stopped);
    let has_new_policy = |name: &EnvironmentName| {
        let id = EnvironmentId { project: stopped.id.project.clone(), name: name.clone() };
        state.policy(&id).is_some_and(|policy| Some(policy.revision) > since)
    };
    let is_other = |plan: &RolloutPlan| stopped.given_plan() != Some(plan);
    stopped.stop_code().is_none()
        && stopped.has_edits()
        && match &ctx.route {
            // It has passed this check at its submission.
            ChangeRoute::Apply(id) | ChangeRoute::Review(id) | ChangeRoute::Rebase(id) => {
                state.change(id).is_some_and(|own| Some(own.revision) > since)
            }
            ChangeRoute::Propose(terms) if terms.plan.as_ref().is_some_and(is_other) => true,
            _ => stopped.environments.iter().any(has_new_policy),
        }
}

fn stop_revision(request: &ChangeRequest) -> Option<Revision> {
    let undone = request.guard().filter(|_| request.is_undone()).map(|guard| guard.revision);
    undone.or(request.end.as_ref().map(|end| end.revision))
}

/// Whether the layers near the request are as the stop has left them. Its own may have changed if it has edits.
fn may_be_retried(state: &State, request: &ChangeRequest) -> bool {
    let is_merged = |layer| request.has_edits() && request.changed_layers().any(|own| own == layer);
    let near = state.layers_near(request.changed_layers());
    near.iter().all(|layer| is_merged(layer) || state.layer_changed(layer) <= stop_revision(request))
}

/// The layer as the stop has left it, and its later versions. `None` if those are too many, or are pruned.
fn versions_since(
    view: &View,
    request: &ChangeRequest,
    id: &ConfigId,
) -> Result<Option<(WrittenLayer, Vec<WrittenLayer>)>, Error> {
    let stopped = stop_revision(request);
    let count = if view.state.layer_changed(id) <= stopped { 1 } else { LATER_VERSIONS_MAX };
    let mut later = Vec::new();
    let mut oldest = None;
    for version in view.archive.config_history(id, None, count)? {
        let is_stored = version.kind != ChangeKind::Delete;
        let document = is_stored.then(|| (version.mode, version.content.unwrap_or_else(Content::empty)));
        if Some(version.revision) <= stopped {
            return Ok(Some((document, later)));
        }
        later.push(document);
        oldest = Some(version.version);
    }
    Ok(oldest.is_none_or(|oldest| oldest == Version(1)).then_some((None, later)))
}

/// Takes the stable layer, the stopped one and the new one.
fn compare(layers: &[WrittenLayer; 3]) -> Repetition {
    let [stable_mode, bad_mode, new_mode] =
        layers.each_ref().map(|layer| layer.as_ref().map(|(mode, _)| *mode));
    let trees = layers.each_ref().map(|layer| exact_json::parse(layer.as_ref()?.1.as_str()));
    let [stable, bad, new] = trees.each_ref().map(Option::as_ref);
    if bad_mode != new_mode || !sets_all(stable, bad, new) {
        Repetition::Differs
    } else if stable_mode == bad_mode && is_same(stable, bad) {
        Repetition::HasNoValues
    } else {
        Repetition::Repeats
    }
}

/// Whether `new` has every value in which `bad` differs from `stable`. Lists and texts count whole.
fn sets_all(stable: Option<&JsonNode<'_>>, bad: Option<&JsonNode<'_>>, new: Option<&JsonNode<'_>>) -> bool {
    let [Some(stable), Some(bad), Some(new)] = [stable, bad, new].map(members) else {
        return is_same(stable, bad) || is_same(bad, new);
    };
    let mut names = stable.keys().chain(bad.keys().filter(|name| !stable.contains_key(*name)));
    names.all(|name| sets_all(stable.get(name).copied(), bad.get(name).copied(), new.get(name).copied()))
}

fn members<'a, 'text>(node: Option<&'a JsonNode<'text>>) -> Option<BTreeMap<String, &'a JsonNode<'text>>> {
    let JsonNode::Object(members) = node? else { return None };
    Some(members.iter().map(|member| (member.name().into_owned(), &member.value)).collect())
}

fn is_same(one: Option<&JsonNode<'_>>, other: Option<&JsonNode<'_>>) -> bool {
    match (one, other) {
        (Some(one), Some(other)) => one.equals(other),
        (one, other) => one.is_none() && other.is_none(),
    }
}

fn written_layers(command: &Command) -> WrittenLayers {
    let put = |write: &domain::ConfigWrite| (write.id.clone(), Some((write.mode, write.content.clone())));
    let of_operation = |operation: &Operation| match operation {
        Operation::Put(write) => Some(put(write)),
        Operation::Delete { id, .. } => Some((id.clone(), None)),
        Operation::Check { .. } => None,
    };
    match command.unlayered() {
        Command::PutConfig { write, .. } => [put(write)].into(),
        Command::DeleteConfig(deletion) => [(deletion.id.clone(), None)].into(),
        other => other.properties().operations.iter().filter_map(of_operation).collect(),
    }
}
