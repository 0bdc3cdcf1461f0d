//! Security keys and passkeys, checked by `webauthn-rs`. A key is a second factor, so it needs a touch and no PIN.

use application::ports::identity::{Ceremony, RelyingParty, SecurityKey, User, VerifiedKey};
use domain::Digest;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use webauthn_rs::prelude::{self as library, Url, Uuid, Webauthn, WebauthnBuilder};

/// The offset of the flags in authenticator data, and the flag BE (Web Authentication, section 6.1).
const FLAGS_OFFSET: usize = 32;
const BACKUP_ELIGIBLE: u8 = 0x08;

/// The relying party of one host name.
#[derive(Debug)]
pub struct WebauthnParty(Webauthn);

impl WebauthnParty {
    /// The relying party for pages at `public_url`; `None` unless that is a URL with a host name. On `localhost`, the
    /// pages of every port count, because each node of a development cluster has its own.
    pub fn new(public_url: &str) -> Option<Self> {
        let origin = Url::parse(&Url::parse(public_url).ok()?.origin().ascii_serialization()).ok()?;
        let host = origin.domain()?;
        let builder = WebauthnBuilder::new(host, &origin).ok()?.rp_name("Guardian");
        let builder =
            builder.allow_any_port(host == "localhost").danger_set_user_presence_only_security_keys(true);
        builder.build().ok().map(Self)
    }
}

fn read<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    serde_json::from_str(text)
        .map_err(|error| format!("the response is not the data of a security key: {error}"))
}

fn write(value: &impl Serialize) -> Result<String, String> {
    serde_json::to_string(value).map_err(|error| error.to_string())
}

fn stored(keys: &[SecurityKey]) -> Result<Vec<library::SecurityKey>, String> {
    keys.iter().map(|key| read(&key.credential)).collect()
}

fn verified(key: &library::SecurityKey) -> Result<VerifiedKey, String> {
    Ok(VerifiedKey { id: Digest::of(&[key.cred_id().as_slice()]), credential: write(key)? })
}

/// The state of a sign-in. A passkey can become eligible for backup after its registration, which the library refuses,
/// so the state takes that flag from the response. The signature covers it.
fn state_for(
    state: &str,
    response: &library::PublicKeyCredential,
) -> Result<library::SecurityKeyAuthentication, String> {
    let mut state: Value = read(state)?;
    if response
        .response
        .authenticator_data
        .get(FLAGS_OFFSET)
        .is_some_and(|flags| flags & BACKUP_ELIGIBLE != 0)
    {
        let keys = state.pointer_mut("/ast/credentials").and_then(Value::as_array_mut).into_iter().flatten();
        for flag in keys.filter_map(|key| key.get_mut("backup_eligible")) {
            *flag = true.into();
        }
    }
    read(&state.to_string())
}

impl RelyingParty for WebauthnParty {
    fn begin_registration(&self, user: &User, keys: &[SecurityKey]) -> Result<Ceremony, String> {
        let digest = Digest::of(&[user.id.as_str().as_bytes()]);
        let handle = Uuid::from_slice(&digest.0[..16]).map_err(|error| error.to_string())?;
        let known = stored(keys)?.iter().map(|key| key.cred_id().clone()).collect();
        let (mut options, state) = self
            .0
            .start_securitykey_registration(
                handle,
                user.email.as_str(),
                user.name.as_str(),
                Some(known),
                None,
                None,
            )
            .map_err(|error| error.to_string())?;
        // Without a hint, browsers offer passkeys as readily as security keys.
        options.public_key.hints = None;
        Ok(Ceremony { options: write(&options.public_key)?, state: write(&state)? })
    }

    fn finish_registration(&self, state: &str, response: &str) -> Result<VerifiedKey, String> {
        let key = self.0.finish_securitykey_registration(&read(response)?, &read(state)?);
        verified(&key.map_err(|error| format!("the security key is refused: {error}"))?)
    }

    fn begin_sign_in(&self, keys: &[SecurityKey]) -> Result<Ceremony, String> {
        let (mut options, state) =
            self.0.start_securitykey_authentication(&stored(keys)?).map_err(|error| error.to_string())?;
        options.public_key.hints = None;
        Ok(Ceremony { options: write(&options.public_key)?, state: write(&state)? })
    }

    fn finish_sign_in(
        &self,
        state: &str,
        keys: &[SecurityKey],
        response: &str,
    ) -> Result<VerifiedKey, String> {
        let response = read(response)?;
        let result = self.0.finish_securitykey_authentication(&response, &state_for(state, &response)?);
        let result = result.map_err(|error| format!("the security key is refused: {error}"))?;
        let found = stored(keys)?.into_iter().find(|key| key.cred_id() == result.cred_id());
        let mut key = found.ok_or("the security key was removed")?;
        key.update_credential(&result);
        verified(&key)
    }
}
