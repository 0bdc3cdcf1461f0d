//! Changes to configs, with their options. A change is sent when it is awaited.

use crate::call::Call;
use crate::environment::EnvironmentClient;
use crate::error::Error;
use crate::precondition::CallPrecondition;
use crate::proposal::ProposalOptions;
use futures_util::future::BoxFuture;
use guardian_api::{
    BindingBody, BindingField, ChangeRequestBody, ConfigBody, ConfigPut, Document, DryRunAnswer, operations,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt;
use std::future::IntoFuture;

/// A new document. See [`EnvironmentClient::put`](crate::EnvironmentClient::put).
#[must_use = "the change is made when it is awaited"]
pub struct Put {
    environment: EnvironmentClient,
    key: String,
    precondition: CallPrecondition,
    emergency: Option<String>,
    body: Result<ConfigPut, serde_json::Error>,
}

impl Put {
    pub(crate) fn new<T: Serialize + ?Sized>(
        environment: EnvironmentClient,
        key: &str,
        document: &T,
        precondition: CallPrecondition,
    ) -> Self {
        let body = Document::from_value(&document);
        let body = body.map(|content| ConfigPut {
            content,
            mode: None,
            schema: BindingField::Missing,
            inherit_schema: false,
            message: None,
        });
        Self { environment, key: key.to_owned(), precondition, emergency: None, body }
    }

    /// Binds the config to the newest version of a schema. Without this, the binding is unchanged.
    pub fn schema(self, name: impl Into<String>) -> Self {
        self.binding(BindingField::Named(BindingBody { name: name.into(), version: None }))
    }

    /// Seals the value at a JSON pointer; `""` is the whole document. The pointer stays sealed in later versions.
    pub fn secret(mut self, pointer: impl Into<String>) -> Self {
        if let Ok(ConfigPut { content, .. }) = &mut self.body {
            *content = content.clone().with_secrets([content.secrets(), &[pointer.into()]].concat());
        }
        self
    }

    /// Makes the value at a sealed pointer an ordinary one. This needs `config:secret:read`.
    pub fn unseal(mut self, pointer: impl Into<String>) -> Self {
        if let Ok(ConfigPut { content, .. }) = &mut self.body {
            *content = content.clone().with_unseal([content.unseal(), &[pointer.into()]].concat());
        }
        self
    }

    /// Sets or removes the binding.
    pub fn binding(mut self, schema: BindingField) -> Self {
        self.body = self.body.map(|body| ConfigPut { schema, ..body });
        self
    }

    /// The reason for the change.
    pub fn message(mut self, text: impl Into<String>) -> Self {
        let message = Some(text.into());
        self.body = self.body.map(|body| ConfigPut { message, ..body });
        self
    }

    /// Checks the change and commits nothing.
    pub async fn dry_run(self) -> Result<DryRunAnswer<ConfigBody>, Error> {
        self.ready()?.untyped().query("dry_run", true).json().await
    }

    /// See [`Call::emergency`].
    pub fn emergency(self, reason: impl AsRef<str>) -> Self {
        Self { emergency: Some(reason.as_ref().to_owned()), ..self }
    }

    /// Submits the change as a change request. Returns `None` if it would change nothing.
    pub async fn propose(self, options: &ProposalOptions) -> Result<Option<ChangeRequestBody>, Error> {
        self.ready()?.propose(options).await
    }

    fn ready(self) -> Result<Call<ConfigBody>, Error> {
        let body = self.body.map_err(|error| Error::Invalid(format!("the document is not JSON: {error}")))?;
        let call = self.environment.request(operations::put_config(&self.key, &body));
        Ok(call.precondition(self.precondition).query_if("emergency", self.emergency))
    }
}

/// Leaves out the document: only the server knows all its secret pointers.
impl fmt::Debug for Put {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Put").field("key", &self.key).finish_non_exhaustive()
    }
}

impl IntoFuture for Put {
    type Output = Result<ConfigBody, Error>;
    type IntoFuture = BoxFuture<'static, Self::Output>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move { self.ready()?.json().await })
    }
}

/// A change without a new document, such as a deletion. The response is a `T`.
#[derive(Debug)]
#[must_use = "the change is made when it is awaited"]
pub struct Change<T> {
    call: Call<T>,
}

impl<T: DeserializeOwned + Send + 'static> Change<T> {
    pub(crate) fn new(call: Call<T>) -> Self {
        Self { call }
    }

    /// The reason for the change.
    pub fn message(self, text: impl AsRef<str>) -> Self {
        Self::new(self.call.query("message", text.as_ref()))
    }

    /// Checks the change and commits nothing.
    pub async fn dry_run(self) -> Result<DryRunAnswer<T>, Error> {
        self.call.untyped().query("dry_run", true).json().await
    }

    /// See [`Call::emergency`].
    pub fn emergency(self, reason: impl AsRef<str>) -> Self {
        Self::new(self.call.emergency(reason.as_ref()))
    }

    /// Submits the change as a change request. Returns `None` if it would change nothing.
    pub async fn propose(self, options: &ProposalOptions) -> Result<Option<ChangeRequestBody>, Error> {
        self.call.propose(options).await
    }
}

impl Change<ConfigBody> {
    /// As [`Put::secret`], for a merge or a patch. The server refuses it for a rollback.
    pub fn secret(self, pointer: impl AsRef<str>) -> Self {
        Self::new(self.call.query("secret", pointer.as_ref()))
    }

    /// As [`Put::unseal`], for a merge or a patch. The server refuses it for a rollback.
    pub fn unseal(self, pointer: impl AsRef<str>) -> Self {
        Self::new(self.call.query("unseal", pointer.as_ref()))
    }
}

impl<T: DeserializeOwned + Send + 'static> IntoFuture for Change<T> {
    type Output = Result<T, Error>;
    type IntoFuture = BoxFuture<'static, Self::Output>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(self.call.json())
    }
}
