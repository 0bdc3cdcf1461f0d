//! The check of a plan: a sequence of changes to a project, each of which may depend on those before it.
//!
//! The use cases of the changes run on a planned state, so a plan is refused exactly as its changes would be.

use crate::commit::{ChangeWarning, add_warnings};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::{
    Archive, CompiledSchema, Freshness, Overload, SchemaEngine, SchemaFault, SchemaWarnings, Validator, View,
};
use crate::projects::{CreateEnvironment, Projects, UpdateEnvironment};
use crate::replica::LocalReplica;
use crate::request::{RequestContext, yield_now};
use crate::schemas::{CreateSchema, Schemas, UpdateSchema};
use crate::transactions::{Transact, Transactions};
use crate::write::{PlannedState, Writer};
use async_trait::async_trait;
use domain::access::authorize_somewhere;
use domain::limits::TRANSACTION_OPERATIONS_MAX;
use domain::{
    Content, Permission, ProjectName, ResourceKind, Revision, SchemaId, SchemaVersion, State, Timestamp,
};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of steps in a plan.
pub const PLAN_STEPS_MAX: usize = 1000;
/// Maximum number of transactions in a plan.
const TRANSACTIONS_MAX: usize = 100;
/// Maximum number of operations in all transactions of a plan.
const OPERATIONS_MAX: usize = 10_000;
/// No step begins later than this after the check began, in milliseconds. No client waits that long.
const DURATION_MS_MAX: i64 = 60_000;

/// The use case that checks plans.
#[derive(Clone)]
pub struct Plans {
    pub(crate) replica: LocalReplica,
    pub(crate) writer: Arc<Writer>,
    pub(crate) engine: Arc<dyn SchemaEngine>,
}

debug_by_name!(Plans);

/// One change of a plan.
#[derive(Clone, Debug)]
pub enum PlanStep {
    CreateEnvironment(CreateEnvironment),
    UpdateEnvironment(UpdateEnvironment),
    /// Creates the schema, or a new version if it exists.
    PutSchema(UpdateSchema),
    Transact(Transact),
}

/// A plan whose changes would all be accepted.
#[derive(Clone, Debug)]
pub struct CheckedPlan {
    /// The revision on which the plan was checked.
    pub revision: Revision,
    /// The most operations that a transaction may have now.
    pub transaction_operations_max: usize,
    /// The warnings about each schema of the plan, in order.
    pub warnings: Vec<SchemaWarnings>,
    /// The warnings about its changes to documents.
    pub change_warnings: Vec<ChangeWarning>,
}

/// The reason why a plan is refused.
#[derive(Debug)]
pub struct PlanRefusal {
    /// The index of the refused step, from 0; `None` for the plan as a whole.
    pub step: Option<usize>,
    pub error: Box<Error>,
}

impl Plans {
    /// Checks the steps in order, and commits nothing. Each step needs the permissions of its change.
    pub async fn check(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        steps: Vec<PlanStep>,
    ) -> Result<CheckedPlan, PlanRefusal> {
        let refused = |step, error| PlanRefusal { step, error: Box::new(error) };
        let view = self.admit(ctx, project, &steps).await.map_err(|error| refused(None, error))?;
        let mut checked = CheckedPlan {
            revision: view.state.revision(),
            transaction_operations_max: TRANSACTION_OPERATIONS_MAX,
            warnings: Vec::new(),
            change_warnings: Vec::new(),
        };

        let inner = self.engine.clone();
        let real = view.state.clone();
        let engine = Arc::new(PlanEngine { inner, real, planned: Mutex::default() });
        let writer =
            self.writer.on_planned_state(PlannedState::new(&self.replica, view, &ctx.route), engine.clone());
        let planner = Self { replica: writer.replica.clone(), writer, engine };
        // The steps are no dry runs, because each must see those before it. Their commits reach only the copy.
        let ctx = RequestContext { dry_run: false, idempotency: None, ..ctx.clone() };

        let deadline = Timestamp(self.replica.now().0.saturating_add(DURATION_MS_MAX));
        for (number, step) in steps.into_iter().enumerate() {
            yield_now().await;
            if self.replica.now() > deadline {
                return Err(refused(None, Error::Overloaded(Overload::PlanCheck)));
            }
            let made = Box::pin(planner.make(&ctx, step, &mut checked)).await;
            made.map_err(|error| refused(Some(number), error))?;
        }
        Ok(checked)
    }

    /// Checks the limits, and that the caller has a right in the project. Returns the view to check the plan on.
    async fn admit(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        steps: &[PlanStep],
    ) -> Result<View, Error> {
        use Permission as P;
        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        let now = self.replica.now();
        ctx.check_credential(&view, now)?;
        let any = [P::DocumentRead, P::DocumentWrite, P::DocumentDelete, P::SchemaWrite, P::EnvironmentWrite];
        authorize_somewhere(&view.state, ctx.principal(), &any, project, now)?;
        view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;
        within_limits(steps).map(|()| view)
    }

    /// Makes the change, and adds its warnings to the result.
    async fn make(
        &self,
        ctx: &RequestContext,
        step: PlanStep,
        checked: &mut CheckedPlan,
    ) -> Result<(), Error> {
        let writer = self.writer.clone();
        let warnings = match step {
            PlanStep::CreateEnvironment(new) => {
                Projects::new(writer).create_environment(ctx, new).await?.changed()?.warnings
            }
            PlanStep::UpdateEnvironment(change) => {
                Projects::new(writer).update_environment(ctx, change).await?.changed()?.warnings
            }
            PlanStep::PutSchema(change) => {
                let exists = self.replica.view(Freshness::STALE).await?.state.schema(&change.id).is_some();
                let schemas = Schemas::new(writer, self.engine.clone());
                let made = if exists {
                    schemas.update(ctx, change).await?.changed()?.map(|updated| Ok(updated.detail))?
                } else {
                    let UpdateSchema { id, schema, mode, .. } = change;
                    let new = CreateSchema { id, schema, mode: mode.unwrap_or_default() };
                    schemas.create(ctx, new).await?.changed()?
                };
                checked.warnings.push(made.item.warnings);
                made.warnings
            }
            PlanStep::Transact(transaction) => {
                Transactions::new(writer).transact(ctx, transaction).await?.changed()?.warnings
            }
        };

        add_warnings(&mut checked.change_warnings, warnings);
        Ok(())
    }
}

fn within_limits(steps: &[PlanStep]) -> Result<(), Error> {
    let invalid = |message| Err(Error::Invalid { field: "steps", message });
    let mut transactions = 0;
    let mut operations = 0;
    let mut schemas = Vec::new();
    if steps.len() > PLAN_STEPS_MAX {
        return invalid(format!("has {} items, at most {PLAN_STEPS_MAX} are allowed", steps.len()));
    }

    for step in steps {
        match step {
            PlanStep::PutSchema(change) if schemas.contains(&&change.id) => {
                return invalid(format!("has the schema {} twice", change.id.name));
            }
            PlanStep::PutSchema(change) => schemas.push(&change.id),
            PlanStep::Transact(transaction) => {
                transactions += 1;
                operations += transaction.steps.len();
            }
            PlanStep::CreateEnvironment(_) | PlanStep::UpdateEnvironment(_) => {}
        }
    }

    if transactions > TRANSACTIONS_MAX || operations > OPERATIONS_MAX {
        return invalid(format!(
            "has {transactions} transactions with {operations} operations, at most {TRANSACTIONS_MAX} with \
             {OPERATIONS_MAX} are allowed"
        ));
    }
    Ok(())
}

/// Keeps the planned schema versions out of the cache of the real engine, because their numbers may later belong to
/// other schemas.
struct PlanEngine {
    inner: Arc<dyn SchemaEngine>,
    /// The state before the plan.
    real: Arc<State>,
    /// The one planned version of each schema.
    planned: Mutex<BTreeMap<SchemaId, Arc<dyn Validator>>>,
}

impl PlanEngine {
    fn planned(&self) -> MutexGuard<'_, BTreeMap<SchemaId, Arc<dyn Validator>>> {
        self.planned.lock()
    }
}

#[async_trait]
impl SchemaEngine for PlanEngine {
    async fn compile(
        &self,
        id: &SchemaId,
        schema: &Content,
        view: &View,
    ) -> Result<CompiledSchema, SchemaFault> {
        let compiled = self.inner.compile(id, schema, view).await?;
        self.planned().insert(id.clone(), compiled.validator.clone());
        Ok(compiled)
    }

    async fn committed(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
        archive: &dyn Archive,
    ) -> Result<Arc<dyn Validator>, SchemaFault> {
        if version == domain::BUILT_IN_VERSION
            || self.real.schema(id).is_some_and(|schema| schema.has(version))
        {
            return self.inner.committed(id, version, archive).await;
        }
        self.planned().get(id).cloned().ok_or_else(|| SchemaFault::Missing(id.name.to_string(), version.0))
    }
}
