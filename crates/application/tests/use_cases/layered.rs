//! Fixtures: the environment `prod` with the base `default`, `eu` with the base `prod`, and helpers for requests on
//! layers.

use crate::world::*;
use application::ports::Freshness;
use application::{
    BaseChange, CreateEnvironment, DeleteConfig, Error, Moment, Patch, PatchConfig, PutConfig,
    RequestContext, ResourceKind, UpdateEnvironment, WriteOutcome, WrittenConfig,
};
use domain::{
    BindingChange, ChangeKind, Command, ConfigId, ConfigWrite, Content, Description, EnvironmentName,
    LayerMode, Message, Precondition, Proposal, RequestId, Revision,
};

pub const FRESH: Freshness = Freshness::LINEARIZABLE;

pub fn of(name: &str, key: &str) -> ConfigId {
    ConfigId { environment: EnvironmentName::parse(name).expect("a name"), ..config(key) }
}

impl World {
    /// The project in which `prod` has the base `default`, and `eu` has the base `prod`.
    pub async fn layered() -> Self {
        let world = Self::new().await;
        world.environment("prod", Some("default"), false).await.expect("created");
        world.environment("eu", Some("prod"), false).await.expect("created");
        world
    }

    pub async fn environment(&self, name: &str, base: Option<&str>, is_abstract: bool) -> Result<(), Error> {
        let base = base.map(|base| environment(base).name);
        let new = CreateEnvironment {
            id: environment(name),
            base,
            is_abstract,
            description: Description::default(),
            is_unprotected: true,
        };
        self.test.application.projects.create_environment(&self.test.admin, new).await.map(drop)
    }

    pub async fn update_environment(
        &self,
        name: &str,
        base: BaseChange,
        is_abstract: Option<bool>,
    ) -> Result<(), Error> {
        let id = environment(name);
        let expected = None;
        let description = None;
        let request = UpdateEnvironment { id, expected, base, is_abstract, description };
        self.test.application.projects.update_environment(&self.test.admin, request).await.map(drop)
    }

    pub async fn layer(
        &self,
        name: &str,
        key: &str,
        mode: LayerMode,
        text: &str,
    ) -> Result<WrittenConfig, Error> {
        self.layer_with(name, key, Some(mode), text, BindingChange::Keep, Precondition::Any).await
    }

    pub async fn layer_with(
        &self,
        name: &str,
        key: &str,
        mode: Option<LayerMode>,
        text: &str,
        binding: BindingChange,
        expected: Precondition,
    ) -> Result<WrittenConfig, Error> {
        let content = if mode == Some(LayerMode::Hide) { Content::empty() } else { content(text) };
        let request =
            PutConfig { id: of(name, key), content, mode, binding, expected, message: Message::default() };
        self.test
            .application
            .configs
            .put(&self.test.admin, request)
            .await
            .and_then(WriteOutcome::changed)
            .map(|changed| changed.item)
    }

    pub async fn show(&self, name: &str, key: &str) -> Option<String> {
        let found =
            self.test.application.configs.get(&self.test.admin, &of(name, key), Moment::Now, FRESH).await;
        match found {
            Ok(found) => Some(found.item.content.as_ref().expect("a document").as_str().to_owned()),
            Err(Error::NotFound { what: ResourceKind::Config, .. }) => None,
            Err(error) => panic!("{error:?}"),
        }
    }

    pub async fn delete_layer(&self, name: &str, key: &str) -> Result<(), Error> {
        let id = of(name, key);
        let message = Message::default();
        let request = DeleteConfig { id, expected: Precondition::Present, message };
        self.test.application.configs.delete(&self.test.admin, request).await.map(drop)
    }

    /// A write of a whole document through another node, checked on the current state.
    pub fn rival_write(&self, id: ConfigId, text: &str) -> Proposal<Command> {
        let write = ConfigWrite {
            id,
            content: content(text),
            binding: BindingChange::Keep,
            checked: None,
            expected: Precondition::Any,
            kind: ChangeKind::Update,
            keep_same: false,
            mode: LayerMode::Replace,
            digest: None,
            sealing: domain::SealTerms::default(),
            edit: None,
        };
        self.rival_checked(Command::PutConfig { write, message: Message::default() })
    }

    /// A command through another node, checked on the current state.
    pub fn rival_checked(&self, command: Command) -> Proposal<Command> {
        let command = Command::Layered {
            checked: Revision(u64::MAX),
            command: Box::new(command),
            overwrites: None,
            segments: None,
        };
        let request_id = RequestId::parse("rival").expect("an id");
        self.test.ports.env.proposal(&RequestContext { request_id, ..self.test.admin.clone() }, command)
    }

    pub async fn patch_layer(&self, name: &str, key: &str, patch: &str) -> Result<WrittenConfig, Error> {
        let patch = if patch.starts_with('[') { Patch::operations(patch) } else { Patch::merge(patch) };
        let id = of(name, key);
        let expected = Precondition::Present;
        let message = Message::default();
        let request = PatchConfig { id, patch: patch.expect("a patch"), expected, message };
        self.test
            .application
            .configs
            .patch(&self.test.admin, request)
            .await
            .and_then(WriteOutcome::changed)
            .map(|changed| changed.item)
    }
}
