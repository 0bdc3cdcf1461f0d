//! The SDKs that are compared, each with the contexts in its own form.

use crate::Fallible;
use guardian_client::{FlagContext, Guardian, GuardianFlags, GuardianProvider};
use launchdarkly_server_sdk as launchdarkly;
use open_feature::{EvaluationContext, OpenFeature};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::hint::black_box;
use std::path::Path;
use std::time::Duration;
use unleash_yggdrasil as unleash;

const TARGETING_KEY: &str = "targetingKey";
const READY_WITHIN: Duration = Duration::from_secs(30);

pub struct Contenders {
    guardian: Guardian,
    direct: GuardianFlags,
    provider: open_feature::Client,
    no_op: open_feature::Client,
    launchdarkly: launchdarkly::Client,
    unleash: unleash::EngineState,
    users: Vec<User>,
}

struct User {
    direct: FlagContext,
    open_feature: EvaluationContext,
    launchdarkly: launchdarkly::Context,
    unleash: unleash::Context,
}

impl Contenders {
    pub async fn open(folder: &Path) -> Fallible<Self> {
        let read = |name: &str| std::fs::read(folder.join(name));
        let contexts: Vec<_> = serde_json::from_slice(&read("contexts.json")?)?;

        let guardian = Guardian::builder().open().await?;
        let mut with_provider = OpenFeature::default();
        with_provider.set_provider(GuardianProvider::new(&guardian)).await;

        let unleash = unleash::EngineState::default();
        if let Some(warnings) = unleash.take_state(serde_json::from_slice(&read("unleash.json")?)?) {
            return Err(format!("Unleash cannot read its flags: {warnings:?}").into());
        }

        Ok(Self {
            direct: guardian.flags(),
            guardian,
            provider: with_provider.create_client(),
            no_op: OpenFeature::default().create_client(),
            launchdarkly: open_launchdarkly(serde_json::from_slice(&read("launchdarkly.json")?)?).await?,
            unleash,
            users: contexts.into_iter().map(User::new).collect::<Fallible<_>>()?,
        })
    }

    /// Returns the checksum.
    pub async fn run(&self, contender: &str, key: &str, passes: usize) -> usize {
        match contender {
            "direct" => self.sum(passes, |user| self.direct.is_on(black_box(key), &user.direct)),
            "openfeature" => self.sum_through(&self.provider, key, passes).await,
            "no-op" => self.sum_through(&self.no_op, key, passes).await,
            "launchdarkly" => self.sum(passes, |user| {
                self.launchdarkly.bool_variation(&user.launchdarkly, black_box(key), false)
            }),
            "unleash" => {
                self.sum(passes, |user| self.unleash.is_enabled(black_box(key), &user.unleash, &None))
            }
            other => panic!("there is no contender {other}"),
        }
    }

    pub async fn close(&self) {
        self.guardian.close().await;
    }

    fn sum(&self, passes: usize, is_on: impl Fn(&User) -> bool) -> usize {
        let pass = || {
            (1..).zip(&self.users).filter(|(_, user)| is_on(user)).map(|(number, _)| number).sum::<usize>()
        };
        (0..passes).map(|_| pass()).sum()
    }

    async fn sum_through(&self, client: &open_feature::Client, key: &str, passes: usize) -> usize {
        let mut checksum = 0;
        for (number, user) in (0..passes).flat_map(|_| (1..).zip(&self.users)) {
            if client.get_bool_value(key, Some(&user.open_feature), None).await.unwrap_or(false) {
                checksum += number;
            }
        }
        checksum
    }
}

impl User {
    fn new(mut attributes: BTreeMap<String, String>) -> Fallible<Self> {
        let key = attributes.remove(TARGETING_KEY).ok_or("a context has no targeting key")?;
        let mut direct = FlagContext::new(&key);
        let mut open_feature = EvaluationContext::default().with_targeting_key(&key);
        let mut launchdarkly = launchdarkly::ContextBuilder::new(&key);
        for (name, value) in &attributes {
            direct = direct.with(name, value.as_str());
            open_feature.add_custom_field(name, value.as_str());
            launchdarkly.set_string(name, value);
        }
        let unleash = serde_json::from_value(json!({"userId": key, "properties": attributes}))?;
        Ok(Self { direct, open_feature, launchdarkly: launchdarkly.build()?, unleash })
    }
}

/// A client that has its data in memory, and sends no events.
async fn open_launchdarkly(mut file: BTreeMap<String, Map<String, Value>>) -> Fallible<launchdarkly::Client> {
    let data = launchdarkly::TestData::new();
    for (_, segment) in file.remove("segments").unwrap_or_default() {
        data.use_preconfigured_segment(serde_json::from_value(segment)?);
    }
    for (_, flag) in file.remove("flags").unwrap_or_default() {
        data.use_preconfigured_flag(serde_json::from_value(flag)?);
    }

    let config = launchdarkly::ConfigBuilder::new("none").data_source(&data);
    let config = config.event_processor(&launchdarkly::NullEventProcessorBuilder::new()).build()?;
    let client = launchdarkly::Client::build(config)?;
    client.start_with_default_executor();
    match client.wait_for_initialization(READY_WITHIN).await {
        Some(true) => Ok(client),
        _ => Err("the client of LaunchDarkly did not start".into()),
    }
}
