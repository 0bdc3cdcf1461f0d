//! Secrets and symmetric signatures of Standard Webhooks 1.0.0.

use application::ports::OutgoingMessage;
use aws_lc_rs::hmac;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use domain::WebhookSecret;

const SECRET_PREFIX: &str = "whsec_";
const SECRET_BYTES: usize = 32;

pub(crate) fn new_secret() -> WebhookSecret {
    let mut key = [0; SECRET_BYTES];
    getrandom::fill(&mut key).expect("the operating system provides random numbers");
    WebhookSecret::new(format!("{SECRET_PREFIX}{}", STANDARD.encode(key)))
}

/// Reads a secret that an operator made: `whsec_`, and 24 to 64 bytes in Base64.
pub fn parse_secret(text: &str) -> Option<WebhookSecret> {
    let key = STANDARD.decode(text.strip_prefix(SECRET_PREFIX)?).ok()?;
    (24..=64).contains(&key.len()).then(|| WebhookSecret::new(text.to_owned()))
}

/// The three headers of a signed message; `None` if a secret is malformed.
pub(crate) fn headers(message: &OutgoingMessage) -> Option<[(&'static str, String); 3]> {
    let seconds = message.at.0.div_euclid(1000);
    let content = format!("{}.{seconds}.{}", message.id, message.body);
    let sign = |secret: &WebhookSecret| {
        let key = STANDARD.decode(secret.expose().strip_prefix(SECRET_PREFIX)?).ok()?;
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), content.as_bytes());
        Some(format!("v1,{}", STANDARD.encode(tag)))
    };
    let signatures: Vec<String> = message.secrets.iter().map(sign).collect::<Option<_>>()?;
    Some([
        ("webhook-id", message.id.clone()),
        ("webhook-timestamp", seconds.to_string()),
        ("webhook-signature", signatures.join(" ")),
    ])
}
