//! Random commands. They use only a few names, so they often interact. About half of them are likely to be valid.

mod schemas;

use super::{config, content, environment, project, schema};
use crate::limits::RECEIPT_LIFETIME_MS;
use crate::state::State;
use crate::{
    Actor, AdmissionRequest, ApiKeyId, Binding, BindingChange, ChangeKind, ClusterBootstrap, ClusterId,
    Command, ConfigWrite, DeletionRequest, Digest, DisplayName, EnvironmentDefinition, Idempotency, KeyLabel,
    KeyRef, KeyRotation, LayerMode, MemberAddress, MemberId, MemberName, Message, NewApiKey, NewMember,
    Operation, Permission, Precondition, ProjectName, ProjectUpdate, Proposal, PruneRange, Quotas, RequestId,
    Retention, Revision, SchemaId, SchemaRef, SchemaVersion, Timestamp, UserId, Version,
};
use proptest::prelude::*;

/// The number of distinct secrets.
pub const SECRETS: u8 = 6;

/// The recipe of a purge.
const PURGE: u8 = 99;

/// A recipe for a command; the command depends on the state that it is applied to.
#[derive(Clone, Debug)]
pub struct CommandRecipe {
    what: u8,
    project: u8,
    environment: u8,
    name: u8,
    secret: u8,
    detail: u8,
    binding: u8,
    /// Whether the command carries the versions that the state expects, rather than random ones.
    aimed: bool,
    actor: u8,
}

pub fn steps() -> impl Strategy<Value = Vec<CommandRecipe>> {
    // Without a project and a schema most commands would be rejected.
    prop::collection::vec(step(prop_oneof![14 => 0..42_u8, 1 => Just(PURGE)]), 1..100).prop_map(
        |mut steps| {
            steps.splice(0..0, [CommandRecipe::first(1), CommandRecipe::first(9)]);
            steps
        },
    )
}

/// Changes of configs in the project `p0`, in which `prod` has the base `default`, and `top` has the base `prod`.
pub fn layered_steps() -> impl Strategy<Value = Vec<CommandRecipe>> {
    let of_configs = prop_oneof![8 => 16..28_u8, 1 => 37..39_u8, 1 => Just(12_u8)];
    let step = step(of_configs).prop_map(|step| CommandRecipe { project: 0, actor: 0, ..step });
    prop::collection::vec(step, 1..60).prop_map(|mut steps| {
        let above = |environment| CommandRecipe { environment, ..CommandRecipe::first(37) };
        steps.splice(0..0, [CommandRecipe::first(1), CommandRecipe::first(9), above(1), above(2)]);
        steps
    })
}

fn step(what: impl Strategy<Value = u8>) -> impl Strategy<Value = CommandRecipe> {
    let fields =
        (what, 0..2_u8, 0..3_u8, 0..3_u8, 0..SECRETS, 0..8_u8, 0..6_u8, prop::bool::weighted(0.8), 0..8_u8);
    fields.prop_map(|(what, project, environment, name, secret, detail, binding, aimed, actor)| {
        CommandRecipe { what, project, environment, name, secret, detail, binding, aimed, actor }
    })
}

/// The digest of a secret.
pub fn hash(secret: u8) -> Digest {
    Digest::of(&[&[secret]])
}

pub fn all_schemas() -> impl Iterator<Item = SchemaId> {
    ["p0", "p1"].into_iter().flat_map(|owner| ["s0", "s1", "s2"].map(|name| schema(owner, name)))
}

impl CommandRecipe {
    /// A command that is valid at the start of a sequence.
    fn first(what: u8) -> Self {
        let project = 0;
        let environment = 0;
        let name = 0;
        let secret = 5;
        let detail = 0;
        let binding = 0;
        let actor = 0;
        Self { what, project, environment, name, secret, detail, binding, aimed: true, actor }
    }

    pub fn proposal(&self, state: &State, number: usize) -> Proposal<Command> {
        let owner = self.actor.is_multiple_of(2).then(|| self.project());
        let key = KeyRef { project: owner, id: self.key_id() };
        Proposal {
            command: self.checked(state, self.command(state)),
            actor: if self.actor < 6 { Actor::System } else { Actor::ApiKey(key) },
            request_id: RequestId::parse(&format!("req-{number}")).expect("an id"),
            at: Timestamp(i64::try_from(number).expect("few steps") * self.stride()),
            idempotency: self.idempotency(),
            user_rights: None,
            provenance: crate::Provenance::default(),
        }
    }

    /// How far the time advances: usually a little, occasionally a day.
    fn stride(&self) -> i64 {
        if self.detail == 7 && self.binding == 2 { RECEIPT_LIFETIME_MS } else { 10 }
    }

    /// Uses few distinct keys and requests, so that retries and conflicts occur.
    fn idempotency(&self) -> Option<Idempotency> {
        let key = Digest::of(&[&[self.name]]);
        (self.secret == 4).then(|| Idempotency { key, request: Digest::of(&[&[self.what % 4]]) })
    }

    fn project(&self) -> ProjectName {
        project(["p0", "p1"][usize::from(self.project)])
    }

    fn key_id(&self) -> ApiKeyId {
        ApiKeyId::parse(["k0", "k1", "k2"][usize::from(self.name)]).expect("an id")
    }

    fn command(&self, state: &State) -> Command {
        let name = self.project();
        let id = environment(name.as_str(), ["default", "prod", "top"][usize::from(self.environment)]);

        match self.what {
            0 => Command::Bootstrap(ClusterBootstrap {
                cluster_id: ClusterId::parse("c").expect("a name"),
                admin_key: self.new_key(),
                active_version: 1 + u32::from(self.detail % 2),
            }),
            1 | 2 => Command::CreateProject { name, display_name: DisplayName::default() },
            3 if self.binding > 2 => self.change_project(name),
            31 => Command::PruneHistory {
                pruned: vec![PruneRange {
                    id: self.config(),
                    oldest: Version(u64::from(self.detail)),
                    from: Version(0),
                    bytes: None,
                }],
            },
            3 => {
                let display_name = DisplayName::parse(&format!("name {}", self.detail)).expect("text");
                Command::ChangeProject(ProjectUpdate {
                    name,
                    display_name: Some(display_name),
                    quotas: None,
                    retention: None,
                    kept: crate::KeptFields::NONE,
                })
            }
            PURGE if self.detail == 0 => Command::SetPurgePolicy { project: name, after_ms: Some(5) },
            PURGE => {
                let target =
                    |(id, tombstone): (&crate::ConfigId, &crate::DeletedConfig)| crate::PurgeTarget {
                        environment: id.environment.clone(),
                        key: id.key.clone(),
                        version: if self.aimed { tombstone.version } else { Version(2) },
                        deleted_at: Timestamp(self.detail.into()),
                    };
                let configs = state.tombstones(&name).map(target).collect();
                Command::PurgeDeleted(crate::PurgeRequest { project: name.clone(), configs })
            }
            4 => Command::DeleteProject { name },
            5 | 6 => Command::CreateEnvironment { id },
            7 | 8 => Command::DeleteEnvironment { id },
            9..=15 | 34 => self.schema_command(state),
            16..=20 => self.put(state),
            21 | 22 => self.transact(state),
            23..=27 => {
                let id = self.config();
                let message = Message::default();
                Command::DeleteConfig(DeletionRequest { expected: self.precondition(state), id, message })
            }
            28 | 29 => {
                Command::CreateApiKey { project: (self.detail > 1).then_some(name), key: self.new_key() }
            }
            35 if self.detail == 7 => Command::ExtendApiKey(crate::KeyExtension {
                key: KeyRef { project: Some(name), id: self.key_id() },
                permissions: [crate::Permission::SecretRead].into(),
            }),
            35 => Command::RotateApiKey(KeyRotation {
                key: KeyRef { project: (self.detail > 1).then_some(name), id: self.key_id() },
                hash: hash(self.secret),
                prefix: "gdn_sk_".to_owned(),
                overlap_ms: u64::from(self.detail % 2) * 1000,
            }),
            36 if self.secret == 0 => Command::SetUserLock {
                user: UserId::parse(&format!("u{}", self.name)).expect("an id"),
                on: self.detail > 0,
            },
            36 if self.secret == 1 && self.detail == 0 => {
                Command::RecordErasure { user: UserId::parse(&format!("u{}", self.name)).expect("an id") }
            }
            36 if self.detail > 1 => Command::RecordRightsChange {
                users: vec![UserId::parse(&format!("u{}", self.name)).expect("an id")],
                version: crate::RightsVersion(self.detail.into()),
            },
            36 => Command::RaiseEpochs {
                users: vec![UserId::parse(&format!("u{}", self.name)).expect("an id")],
            },
            37..=40 => self.define_environment(state, id),
            41 if self.detail % 2 == 1 => Command::HoldKey { id: self.config(), hold: self.detail < 4 },
            41 => Command::HoldLayers { project: name, hold: self.detail < 4 },
            32 => Command::AdmitMember(AdmissionRequest {
                member: self.new_member(),
                learner: self.detail > 5,
                replaces: self.detail.is_multiple_of(3).then(|| self.member_id()),
            }),
            33 => Command::RetireMember { id: self.member_id() },
            _ => Command::RevokeApiKey {
                key: KeyRef { project: (self.detail > 1).then_some(name), id: self.key_id() },
            },
        }
    }

    fn member_id(&self) -> MemberId {
        MemberId::new(u64::from(self.name) + 1).expect("an id")
    }

    fn new_member(&self) -> NewMember {
        let address = |text: &str| MemberAddress::parse(text).expect("an address");
        NewMember {
            id: self.member_id(),
            name: MemberName::parse("m").expect("a name"),
            peer_addr: address("m:1"),
            api_url: address("m:2"),
        }
    }

    /// Usually returns a mode that is allowed in the environment.
    fn mode(&self, state: &State, id: &crate::ConfigId) -> LayerMode {
        match self.detail {
            5 if self.aimed
                && state
                    .environment(&id.environment_id())
                    .is_some_and(|environment| environment.base().is_none()) =>
            {
                LayerMode::Replace
            }
            5 => LayerMode::Hide,
            6 => LayerMode::Merge,
            _ => LayerMode::Replace,
        }
    }

    /// Usually gives `top` the base `prod`, and other environments the base `default`. Sometimes sets `top` as the
    /// base, or sets no base.
    fn define_environment(&self, state: &State, id: crate::EnvironmentId) -> Command {
        let base = ["default", "prod", "top"].map(|name| environment("p0", name).name);
        let [default, prod, top] = base;
        let base = match self.detail {
            0..=3 if id.name == top => Some(prod),
            0..=3 => Some(default),
            4 => Some(top),
            _ => None,
        };
        let current = state.environment(&id).map_or_default(|environment| environment.version);
        let expected = if self.aimed { current } else { Version(u64::from(self.detail)) };
        let is_abstract = self.binding == 1;
        let description = crate::Description::default();
        Command::DefineEnvironment(EnvironmentDefinition {
            id,
            expected,
            base,
            is_abstract,
            description,
            inherits_secrets: false,
            policy: None,
        })
    }

    /// Wraps a change to a layered environment in `Command::Layered` with the checked revision, as use cases do.
    fn checked(&self, state: &State, command: Command) -> Command {
        let is_layered = match &command {
            Command::DefineEnvironment(_) => true,
            Command::PutConfig { write: ConfigWrite { id, .. }, .. }
            | Command::DeleteConfig(DeletionRequest { id, .. }) => state.is_layered(&id.environment_id()),
            Command::Transact { operations, .. } => {
                operations.iter().any(|operation| state.is_layered(&operation.id().environment_id()))
            }
            _ => false,
        };
        if !is_layered || self.secret == 1 {
            return command;
        }
        let checked = if self.aimed { state.revision() } else { Revision(u64::from(self.detail)) };
        Command::Layered { checked, command: Box::new(command), overwrites: None, segments: None }
    }

    fn config(&self) -> crate::ConfigId {
        let environment = ["default", "prod", "top"][usize::from(self.environment)];
        config(self.project().as_str(), environment, ["a", "A/b:1", "a/b+c"][usize::from(self.name)])
    }

    fn precondition(&self, state: &State) -> Precondition {
        let current = state.config(&self.config()).map(|config| config.version);
        match (self.aimed, current) {
            (true, None) => Precondition::Absent,
            (true, Some(version)) if self.detail > 3 => Precondition::Version(version),
            (true, Some(_)) => Precondition::Present,
            (false, _) if self.detail == 0 => Precondition::Absent,
            (false, _) => Precondition::Version(Version(u64::from(self.detail))),
        }
    }

    fn put(&self, state: &State) -> Command {
        let id = self.config();
        let name = schema("p0", ["s0", "s1", "s2"][usize::from(self.detail) % 3]).name;
        let pinned = (self.binding == 3).then(|| SchemaVersion(u64::from(self.detail)));
        let change = match self.binding {
            0 | 1 => BindingChange::Keep,
            4 => BindingChange::Inherit,
            5 => BindingChange::Set(None),
            _ => BindingChange::Set(Some(Binding { schema: name.clone(), pinned })),
        };

        let binding = match &change {
            BindingChange::Keep => state.config(&id).and_then(|config| config.binding.clone()),
            BindingChange::Set(binding) => binding.clone(),
            BindingChange::Inherit => None,
        };
        let right = state.effective_schema(&id, binding.as_ref()).ok().flatten();
        let wrong = Some(SchemaRef { name, version: SchemaVersion(u64::from(self.detail)) });

        Command::PutConfig {
            write: ConfigWrite {
                edit: None,
                content: content(&format!("{}", self.detail)),
                binding: change,
                checked: if self.aimed || self.secret > 3 { right } else { wrong },
                expected: self.precondition(state),
                // A peer may send any change kind. The recorded kind must still be correct.
                kind: match self.secret {
                    0 => ChangeKind::Create,
                    1 => ChangeKind::Delete,
                    2 => ChangeKind::Rollback { from: Version(1) },
                    3 => ChangeKind::Patch,
                    4 => ChangeKind::Import,
                    _ => ChangeKind::Update,
                },
                keep_same: self.detail.is_multiple_of(2),
                mode: self.mode(state, &id),
                id,
                digest: None,
                sealing: crate::SealTerms::default(),
            },
            message: Message::parse("why").expect("text"),
        }
    }

    fn change_project(&self, name: ProjectName) -> Command {
        let documents = self.aimed.then(|| u64::from(self.detail));
        let quotas = (self.name > 0).then(|| Quotas { documents, ..Quotas::default() });
        let retention = Retention { versions: Some(u64::from(self.detail)), age_ms: None };
        let retention = (self.name < 2).then_some(retention);
        Command::ChangeProject(ProjectUpdate {
            name,
            display_name: None,
            quotas,
            retention,
            kept: crate::KeptFields::NONE,
        })
    }

    /// A transaction with the step's put, a check before it, and sometimes a delete after it.
    fn transact(&self, state: &State) -> Command {
        let Command::PutConfig { write, message } = self.put(state) else {
            unreachable!("expected a put");
        };
        let put = Operation::Put(write);
        let other = |more: u8| Self { name: (self.name + more) % 3, ..self.clone() };
        let first = other(1);
        let last = other(u8::from(self.aimed) * 2);
        let check = Operation::Check { id: first.config(), expected: first.precondition(state) };
        let delete = Operation::Delete { id: last.config(), expected: last.precondition(state) };
        let operations = if self.secret > 2 { vec![check, put] } else { vec![check, put, delete] };
        Command::Transact { operations, message }
    }

    fn new_key(&self) -> NewApiKey {
        let permissions = Permission::ALL.iter().copied();
        NewApiKey {
            id: self.key_id(),
            name: KeyLabel::parse("key").expect("a label"),
            hash: hash(self.secret),
            prefix: "gdn_sk_".to_owned(),
            permissions: permissions.skip(usize::from(self.detail) * 3).collect(),
            environments: None,
            key_prefixes: None,
            expires_at: (self.binding == 1).then_some(Timestamp(400)),
            networks: None,
        }
    }
}
