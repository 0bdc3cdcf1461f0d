//! The configs of an environment.

use crate::call::Call;
use crate::change::{Change, Put};
use crate::error::Error;
use crate::flag::{EvaluationRequest, FlagEvaluation};
use crate::instance::InstanceOptions;
use crate::operation;
use crate::pages::{PAGE_SIZE_MAX, Pages};
use crate::precondition::CallPrecondition;
use crate::secrets::{SecretReading, mismatch};
use crate::snapshot::Snapshot;
use crate::transport::Transport;
use crate::watch::{Selection, Watch, WatchCalls};
use guardian_api::operation::{ApiRequest, InEnvironment};
use guardian_api::{
    ConfigBody, ConfigItem, Document, HistoryItem, INSTANCE_HEADER, JsonPatch, NoBody, RollbackBody,
    operations,
};
use reqwest::Method;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::sync::Arc;

/// An environment: its configs can be read, changed and followed.
#[derive(Clone, Debug)]
pub struct EnvironmentClient {
    pub(crate) transport: Arc<Transport>,
    project: String,
    name: String,
    secrets: SecretReading,
}

impl EnvironmentClient {
    pub(crate) fn new(transport: Arc<Transport>, project: String, name: String) -> Self {
        Self { transport, project, name, secrets: SecretReading::OnDemand }
    }

    /// A client whose reads of documents, including [`Self::config`], return secret values as plaintext. They need
    /// `config:secret:read` even if nothing is sealed. [`Self::call`] is not affected.
    #[must_use]
    pub fn revealed(&self) -> Self {
        Self { secrets: SecretReading::Revealed, ..self.clone() }
    }

    /// A client whose reads of documents return secret values as ciphertext. It is for tools that show or copy
    /// configs, not for applications that use them. [`Self::call`] is not affected.
    #[must_use]
    pub fn sealed(&self) -> Self {
        Self { secrets: SecretReading::Sealed, ..self.clone() }
    }

    pub fn project(&self) -> &str {
        &self.project
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// Builds the call of an operation in the environment, such as `operations::list_configs()`.
    pub fn request<Response>(&self, request: ApiRequest<InEnvironment, Response>) -> Call<Response> {
        Call::declared(&self.transport, &[&self.project, &self.name], request)
    }

    /// Builds an API call. `segments` is the path relative to the environment, such as `["configs"]`.
    pub fn call(&self, method: Method, segments: &[&str]) -> Call {
        let mut path = vec!["projects", self.project.as_str(), "environments", self.name.as_str()];
        path.extend(segments);
        Call::new(self.transport.clone(), method, operation::path(&path))
    }

    /// Reads a document and deserializes it. The result reflects every change that was acknowledged before the call.
    /// Secret values are plaintext, and need `config:secret:read`.
    pub async fn get<T: DeserializeOwned>(&self, key: &str) -> Result<T, Error> {
        let call = self.request(operations::get_config_content(key));
        let (answer, is_revealed) = self.secrets.read(call, Call::send).await?;
        let differs = |source| mismatch(key, source, is_revealed);
        serde_json::from_slice(&answer.body).map_err(differs)
    }

    /// Reads a config: document, version, schema, author. Secret values are ciphertext, unless the client is
    /// [`Self::revealed`]; [`Document::secrets`] lists their pointers.
    pub async fn config(&self, key: &str) -> Result<ConfigBody, Error> {
        self.secrets.first(self.request(operations::get_config(key))).json().await
    }

    /// Evaluates a feature flag on the server. `context` is an object with the attributes that the flag's rule reads;
    /// percentages need `targetingKey`. The result reflects every change that was acknowledged before the call.
    ///
    /// - It needs the permission `config:flag:evaluate` or `config:document:read`. With the latter, any config can be
    ///   evaluated: its value is its document.
    /// - A missing flag is refused with `config_not_found`. An invalid context, and one for which the rule fails, are
    ///   refused with `invalid_body`. The problem has OFREP's code in the member `errorCode`.
    ///
    /// ```no_run
    /// # async fn example(environment: guardian_client::EnvironmentClient) -> Result<(), guardian_client::Error> {
    /// let user = serde_json::json!({"targetingKey": "user-7", "plan": "pro"});
    /// let evaluated = environment.evaluate_flag("new-cart", &user).await?;
    /// let has_new_cart: bool = evaluated.value.and_then(|value| value.parse().ok()).unwrap_or(false);
    /// # Ok(()) }
    /// ```
    pub async fn evaluate_flag<T: Serialize + ?Sized>(
        &self,
        key: &str,
        context: &T,
    ) -> Result<FlagEvaluation, Error> {
        let context = Document::from_value(&context);
        let context = context.map_err(|error| Error::Invalid(format!("the context is not JSON: {error}")))?;
        let path = operation::evaluation_path(&self.project, &self.name, key);
        let call = Call::new(self.transport.clone(), Method::POST, path).query("consistency", "linearizable");
        call.body(&EvaluationRequest { context }).json().await
    }

    /// Creates or replaces a document.
    ///
    /// ```no_run
    /// # async fn example(environment: guardian_client::EnvironmentClient) -> Result<(), guardian_client::Error> {
    /// use guardian_client::CallPrecondition;
    /// let limits = serde_json::json!({"max_items": 20});
    /// environment.put("checkout.limits", &limits, CallPrecondition::Absent).message("first limits").await?;
    /// # Ok(()) }
    /// ```
    pub fn put<T: Serialize + ?Sized>(&self, key: &str, document: &T, precondition: CallPrecondition) -> Put {
        Put::new(self.clone(), key, document, precondition)
    }

    /// Changes members of a document (JSON Merge Patch, RFC 7396): `null` removes a member.
    pub fn merge<T: Serialize + ?Sized>(
        &self,
        key: &str,
        patch: &T,
        state: CallPrecondition,
    ) -> Change<ConfigBody> {
        self.patch_as("application/merge-patch+json", key, patch, state)
    }

    /// Applies a list of operations to a document (JSON Patch, RFC 6902).
    pub fn patch(&self, key: &str, patch: &JsonPatch, state: CallPrecondition) -> Change<ConfigBody> {
        self.patch_as("application/json-patch+json", key, patch, state)
    }

    fn patch_as<T: Serialize + ?Sized>(
        &self,
        media_type: &str,
        key: &str,
        patch: &T,
        state: CallPrecondition,
    ) -> Change<ConfigBody> {
        let call = self.request(operations::patch_config(key)).precondition(state.of_existing());
        let patch = serde_json::to_vec(patch).expect("a patch can be written as JSON");
        Change::new(call.bytes(media_type, patch))
    }

    /// Deletes a config. Its history is kept.
    pub fn delete(&self, key: &str, state: CallPrecondition) -> Change<NoBody> {
        Change::new(self.request(operations::delete_config(key)).precondition(state.of_existing()))
    }

    /// Writes the document of an earlier version again. With [`CallPrecondition::Absent`], this restores a deleted
    /// config.
    pub fn rollback(&self, key: &str, to_version: u64, state: CallPrecondition) -> Change<ConfigBody> {
        let call =
            self.request(operations::rollback_config(key, &RollbackBody { to_version, message: None }));
        Change::new(call.precondition(state.of_existing()))
    }

    /// The configs whose keys begin with `prefix`, without documents, sorted by key.
    pub fn list(&self, prefix: &str) -> Pages<ConfigItem> {
        let call = self.request(operations::list_configs()).query("page_size", PAGE_SIZE_MAX);
        call.query_if("prefix", (!prefix.is_empty()).then_some(prefix)).pages()
    }

    /// The versions of a config, newest first.
    pub fn history(&self, key: &str) -> Pages<HistoryItem> {
        self.request(operations::list_config_history(key)).pages()
    }

    /// Follows the changes to the selected configs. Fails if the first connection fails.
    pub async fn watch(&self, selection: Selection) -> Result<Watch, Error> {
        Watch::start(self.watch_call(&selection)).await
    }

    /// As [`Self::watch`], for an instance. The stream has only the stable changes, and [`Watch::candidates`] has the
    /// candidates. The caller must report them with an [`InstanceReporter`](crate::InstanceReporter).
    /// Most programs want [`Self::instance`].
    pub async fn watch_as(&self, options: &InstanceOptions, selection: Selection) -> Result<Watch, Error> {
        Watch::start(self.instance_calls(options, &selection)?).await
    }

    /// As [`Self::watch`] or [`Self::watch_as`], for a program that needs the newest state and not every change.
    ///
    /// - Versions that were replaced meanwhile may be skipped.
    /// - A secret that cannot be read fails only its config: see [`Watch::unreadable`] and
    ///   [`OfferedCandidates::error`](crate::OfferedCandidates::error).
    /// - The whole client leaves a node that hangs or has lost its leader.
    pub async fn watch_state(
        &self,
        instance: Option<&InstanceOptions>,
        selection: Selection,
    ) -> Result<Watch, Error> {
        let calls = match instance {
            Some(options) => self.instance_calls(options, &selection)?,
            None => self.watch_call(&selection),
        };
        Watch::start(WatchCalls { wants_state: true, ..calls }).await
    }

    /// Waits until a state stream of the client has connected again. Its earlier node may have lost reports.
    pub(crate) async fn reconnected(&self) {
        self.transport.nodes.endpoints.reconnected.notified().await;
    }

    pub(crate) fn instance_calls(
        &self,
        options: &InstanceOptions,
        selection: &Selection,
    ) -> Result<WatchCalls, Error> {
        let watch =
            self.selecting(operations::watch_configs(), selection).header(INSTANCE_HEADER, options.header()?);
        Ok(WatchCalls {
            watch,
            stable: Some(self.selecting(operations::list_configs(), selection)),
            secrets: self.secrets,
            wants_state: false,
            rounds: None,
        })
    }

    pub(crate) fn watch_call(&self, selection: &Selection) -> WatchCalls {
        WatchCalls {
            watch: self.selecting(operations::watch_configs(), selection),
            stable: None,
            secrets: self.secrets,
            wants_state: false,
            rounds: None,
        }
    }

    fn selecting<Response>(
        &self,
        request: ApiRequest<InEnvironment, Response>,
        selection: &Selection,
    ) -> Call {
        let call = self.request(request).untyped();
        let call = selection.keys.iter().fold(call, |call, key| call.query("key", key));
        selection.prefixes.iter().fold(call, |call, prefix| call.query("prefix", prefix))
    }

    /// Keeps the selected configs current in memory. Returns once the initial state is loaded.
    pub async fn snapshot(&self, selection: Selection) -> Result<Snapshot, Error> {
        Snapshot::start(self.watch_call(&selection), |_| {}).await
    }

    /// As [`Self::snapshot`], but also calls `on_change` after each change. The function must return quickly.
    pub async fn snapshot_with(
        &self,
        selection: Selection,
        on_change: impl Fn(&crate::WatchUpdate) + Send + Sync + 'static,
    ) -> Result<Snapshot, Error> {
        Snapshot::start(self.watch_call(&selection), on_change).await
    }
}
