//! The commands of the driver that evaluate flags, directly or through an OpenFeature client.

use guardian_client::{FlagContext, Guardian, GuardianFlags, GuardianProvider};
use open_feature::provider::{FeatureProvider as _, ProviderStatus};
use open_feature::{
    Client, EvaluationContext, EvaluationContextFieldValue as Field, EvaluationDetails, EvaluationResult,
    OpenFeature, StructValue, Value as FlagValue,
};
use serde::Deserialize;
use serde_json::{Map, Value, json};

#[derive(Deserialize)]
pub struct FlagQuestion {
    key: String,
    r#type: String,
    context: Map<String, Value>,
}

pub struct DrivenProvider {
    provider: GuardianProvider,
    client: Client,
}

impl DrivenProvider {
    pub async fn register(guardian: Guardian) -> Self {
        let provider = GuardianProvider::new(&guardian);
        let mut api = OpenFeature::default();
        api.set_provider(provider.clone()).await;
        Self { provider, client: api.create_client() }
    }

    pub fn status(&self) -> &'static str {
        if self.provider.status() == ProviderStatus::Ready { "READY" } else { "STALE" }
    }

    pub async fn is_on(&self, key: &str, user: &str) -> bool {
        let context = EvaluationContext::default().with_targeting_key(user);
        self.client.get_bool_value(key, Some(&context), None).await.unwrap_or(false)
    }

    pub async fn answer(&self, questions: Vec<FlagQuestion>) -> Value {
        let mut answers = Vec::new();
        for FlagQuestion { key, r#type, context } in questions {
            let context = context_of(context);
            let context = Some(&context);
            answers.push(match r#type.as_str() {
                "boolean" => answer(self.client.get_bool_details(&key, context, None).await),
                "string" => answer(self.client.get_string_details(&key, context, None).await),
                "integer" => answer(self.client.get_int_details(&key, context, None).await),
                "float" => answer(self.client.get_float_details(&key, context, None).await),
                _ => answer(self.client.get_struct_details::<StructValue>(&key, context, None).await),
            });
        }
        answers.into()
    }
}

pub fn answer_directly(flags: &GuardianFlags, questions: Vec<FlagQuestion>) -> Value {
    let answer = |FlagQuestion { key, r#type, context }| -> Value {
        let context =
            context.into_iter().fold(FlagContext::default(), |all, (name, value)| all.with(&name, value));
        match r#type.as_str() {
            "boolean" => flags.is_on(&key, &context).into(),
            "string" => flags.value(&key, &context, String::new()).into(),
            "integer" => flags.value(&key, &context, 0_i64).into(),
            "float" => flags.value(&key, &context, 0.0_f64).into(),
            _ => flags.value(&key, &context, Map::new()).into(),
        }
    };
    questions.into_iter().map(answer).collect()
}

fn context_of(members: Map<String, Value>) -> EvaluationContext {
    let mut context = EvaluationContext::default();
    for (name, member) in members {
        match member {
            Value::String(key) if name == "targetingKey" => context.targeting_key = Some(key),
            Value::String(text) => context.add_custom_field(name, text),
            Value::Bool(value) => context.add_custom_field(name, value),
            other => {
                let number = other.as_i64().map(Field::Int).or_else(|| other.as_f64().map(Field::Float));
                context.add_custom_field(name, number.unwrap_or_else(|| Field::new_struct(other)));
            }
        }
    }
    context
}

/// Where the other languages return the default of the code with a reason, Rust has an error with that code.
fn answer<T: Default + Into<FlagValue>>(result: EvaluationResult<EvaluationDetails<T>>) -> Value {
    let default = json_of(T::default().into());
    match result.map_err(|error| error.code.to_string()) {
        Ok(details) => {
            let reason = details.reason.unwrap_or_default().to_string();
            json!({"value": json_of(details.value.into()), "variant": details.variant, "reason": reason})
        }
        Err(code) if code == "DISABLED" || code == "DEFAULT" => json!({"value": default, "reason": code}),
        Err(code) => json!({"value": default, "reason": "ERROR", "error": code}),
    }
}

fn json_of(value: FlagValue) -> Value {
    match value {
        FlagValue::Bool(value) => value.into(),
        FlagValue::Int(value) => value.into(),
        FlagValue::Float(value) => value.into(),
        FlagValue::String(value) => value.into(),
        FlagValue::Array(items) => items.into_iter().map(json_of).collect(),
        FlagValue::Struct(object) => {
            object.fields.into_iter().map(|(name, field)| (name, json_of(field))).collect()
        }
    }
}
