//! Throttles failed attempts, without locking out legitimate users while their account or network is under attack.
//!
//! - Passwords and codes can be guessed, so attempts are counted before they are checked.
//! - A network is known if the user has recently signed in from it. In a known network, only attempts on this account
//!   from that network count, so failures elsewhere never delay the user.
//! - In an unknown network, two more counters apply: one for the account across networks, and one for the network
//!   across accounts.
//! - Random tokens cannot be guessed, so they are looked up first and only failures are counted, per network.

use super::network::{network, source};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{
    IdentityObserver, Observation, SessionStore, ThrottleRule, ThrottleStore, ThrottledAttempt, User,
};
use crate::request::{Env, RequestContext};
use domain::{Digest, SessionId, Timestamp, UserId};
use std::sync::Arc;

const SECOND_MS: i64 = 1000;
const MINUTE_MS: i64 = 60 * SECOND_MS;

/// The rule for attempts on one account from one network. If the user has recently signed in from the exact address,
/// that address has its own counter, so failures from the rest of the network do not delay it. A user who mistypes is
/// delayed after five failures.
const ACCOUNT_FROM_NETWORK: ThrottleRule =
    ThrottleRule { free: 4, delay_ms: SECOND_MS, delay_max_ms: 15 * MINUTE_MS, window_ms: 15 * MINUTE_MS };
/// The rule for one account from any network. Delays are short, so an attacker cannot lock out a user for long.
const ACCOUNT: ThrottleRule =
    ThrottleRule { free: 20, delay_ms: SECOND_MS, delay_max_ms: 30 * SECOND_MS, window_ms: 60 * MINUTE_MS };
/// The rule for one network, which many users may share. It counts attempts on all accounts that have not recently
/// signed in from that network.
const NETWORK: ThrottleRule =
    ThrottleRule { free: 50, delay_ms: SECOND_MS, delay_max_ms: 5 * MINUTE_MS, window_ms: 60 * MINUTE_MS };
/// The rule for provider sign-ins started from one network. Prevents one network from evicting the pending sign-ins of
/// others.
const BEGIN: ThrottleRule =
    ThrottleRule { free: 300, delay_ms: SECOND_MS, delay_max_ms: SECOND_MS, window_ms: 15 * MINUTE_MS };
/// How long a sign-in from a network counts as recent.
const RECENT_NETWORK_MS: i64 = 30 * 24 * 60 * MINUTE_MS;
/// Stands for all networks from which a user has not recently signed in.
const ELSEWHERE: &str = "elsewhere";
/// A placeholder id for looking up the networks of an unknown user.
const UNKNOWN_USER: &str = "unknown";
/// The window in which the failures of one address are counted for an alert. Also the shortest time between two alerts.
const SUSPICION_MS: i64 = 60 * MINUTE_MS;
/// The rule for one challenge. After the allowed attempts, the delay is longer than the challenge's lifetime.
const CHALLENGE: ThrottleRule = ThrottleRule {
    free: super::challenge::CHALLENGE_ATTEMPTS_MAX - 1,
    delay_ms: 10 * MINUTE_MS,
    delay_max_ms: 10 * MINUTE_MS,
    window_ms: 10 * MINUTE_MS,
};
/// The rule for one user's second factor, across all challenges. With six attempts and then a delay that doubles up to
/// 15 minutes, guessing a six-digit code takes years.
const FACTOR: ThrottleRule = ThrottleRule {
    free: 5,
    delay_ms: SECOND_MS,
    delay_max_ms: 15 * MINUTE_MS,
    window_ms: 24 * 60 * MINUTE_MS,
};
/// The rule for invalid tokens from one network. Tokens cannot be guessed, but each attempt costs a lookup and an audit
/// record.
const TOKENS: ThrottleRule =
    ThrottleRule { free: 300, delay_ms: SECOND_MS, delay_max_ms: 10 * SECOND_MS, window_ms: 15 * MINUTE_MS };

/// The windows of all rules.
const WINDOWS_MS: [i64; 8] = [
    ACCOUNT_FROM_NETWORK.window_ms,
    ACCOUNT.window_ms,
    NETWORK.window_ms,
    BEGIN.window_ms,
    SUSPICION_MS,
    CHALLENGE.window_ms,
    FACTOR.window_ms,
    TOKENS.window_ms,
];
/// The longest window, in milliseconds. Failures within this window must not be pruned.
pub(super) const WINDOW_LONGEST_MS: i64 = longest(&WINDOWS_MS);

const fn longest(spans: &[i64]) -> i64 {
    let mut longest = 0;
    let mut at = 0;
    while at < spans.len() {
        if spans[at] > longest {
            longest = spans[at];
        }
        at += 1;
    }
    longest
}

/// A kind of token that cannot be guessed.
#[derive(Clone, Copy, Debug)]
pub(super) enum TokenGuess {
    Refresh,
    Reset,
    Challenge,
    Invitation,
    /// The state of a sign-in through a provider.
    External,
}

impl TokenGuess {
    fn as_str(self) -> &'static str {
        match self {
            Self::Refresh => "refresh-network",
            Self::Reset => "reset",
            Self::Challenge => "challenge-network",
            Self::Invitation => "invitation",
            Self::External => "external",
        }
    }
}

/// Throttles failed attempts.
#[derive(Clone)]
pub(super) struct Throttling {
    pub(super) env: Env,
    pub(super) store: Arc<dyn ThrottleStore>,
    pub(super) sessions: Arc<dyn SessionStore>,
    pub(super) observer: Arc<dyn IdentityObserver>,
    /// Number of failures from one address within an hour that triggers an alert.
    pub(super) suspicious_failures: u32,
}

debug_by_name!(Throttling);

impl Throttling {
    /// A password sign-in attempt. The account may not exist.
    pub(super) fn sign_in_attempt(
        &self,
        account: &str,
        recent_network: Option<&str>,
        address: &str,
    ) -> ThrottledAttempt {
        if let Some(network) = recent_network {
            return self.attempt(sign_in_key(account, network), ACCOUNT_FROM_NETWORK);
        }
        let network = network(address);
        let mut attempt = self.attempt(sign_in_key(account, &network), ACCOUNT_FROM_NETWORK);
        attempt.keys.push((key("sign-in-account", &[account]), ACCOUNT));
        attempt.keys.push((key("sign-in-network", &[&network]), NETWORK));
        attempt
    }

    /// The prefixes of the keys that delay the sign-ins of this user and of no other, with their rules.
    pub(super) async fn counters_of(&self, user: &User) -> Result<Vec<(String, ThrottleRule)>, Error> {
        let account = user.email.as_str();
        let mut counters = vec![
            (key("sign-in", &[account]), ACCOUNT_FROM_NETWORK),
            (key("sign-in-account", &[account]), ACCOUNT),
        ];
        let since = Timestamp(self.env.clock.now().0 - RECENT_NETWORK_MS);
        let known = self.sessions.networks(&user.id, since).await?;
        let networks = known.iter().map(String::as_str).chain([ELSEWHERE]);
        counters.extend(networks.map(|network| (key("factor", &[user.id.as_str(), network]), FACTOR)));
        Ok(counters)
    }

    /// An attempt with the bootstrap token. It is throttled like a password, because the token may be weak.
    pub(super) fn bootstrap_attempt(&self, address: &str) -> ThrottledAttempt {
        self.attempt(key("bootstrap", &[&source(address)]), ACCOUNT_FROM_NETWORK)
    }

    /// An open registration.
    pub(super) fn register_attempt(&self, address: &str) -> ThrottledAttempt {
        self.attempt(key("register", &[&network(address)]), NETWORK)
    }

    /// An attempt at the second factor, after the password. If the user has recently signed in from this network,
    /// attempts from other networks cause no delay.
    pub(super) async fn factor_attempt(
        &self,
        challenge: &str,
        user: &UserId,
        address: &str,
    ) -> Result<ThrottledAttempt, Error> {
        let network = self.recent_network(Some(user), address).await?;
        let network = network.as_deref().unwrap_or(ELSEWHERE);
        let mut attempt = self.attempt(key("factor", &[user.as_str(), network]), FACTOR);
        attempt.keys.push((key("challenge", &[challenge]), CHALLENGE));
        Ok(attempt)
    }

    /// An attempt to confirm a new second factor. Counted per session, so a stolen session cannot delay other sessions.
    pub(super) fn confirm_attempt(&self, ctx: &RequestContext, user: &UserId) -> ThrottledAttempt {
        self.attempt(key("factor-confirm", &[user.as_str(), session(ctx)]), FACTOR)
    }

    /// An attempt to re-enter the password within a session. Counted per session, so a stolen session cannot delay
    /// other sessions.
    pub(super) fn prove_attempt(&self, ctx: &RequestContext, user: &User) -> ThrottledAttempt {
        self.attempt(key("prove", &[user.id.as_str(), session(ctx)]), ACCOUNT_FROM_NETWORK)
    }

    /// Counts the start of a sign-in through a provider. Fails with the delay if there are too many.
    pub(super) async fn count_begin(&self, address: &str) -> Result<(), Error> {
        self.begin_attempt(&self.failure(key("external-begin", &[&network(address)]), BEGIN)).await
    }

    /// Counts an invalid token. Fails with the delay if there are too many. Must be called after the lookup,
    /// so that valid tokens are never delayed.
    pub(super) async fn count_bad_token(&self, kind: TokenGuess, address: &str) -> Result<(), Error> {
        self.begin_attempt(&self.failure(key(kind.as_str(), &[&network(address)]), TOKENS)).await
    }

    /// Counts a failure of an address. True if the limit is exceeded and no alert was raised in this window.
    pub(super) async fn is_suspicious(&self, address: &str) -> Result<bool, Error> {
        let rule = |free| ThrottleRule {
            free,
            delay_ms: SUSPICION_MS,
            delay_max_ms: SUSPICION_MS,
            window_ms: SUSPICION_MS,
        };
        let source = source(address);
        // A rule allows `free + 1` attempts and refuses the next one. So with `free = n - 2`, the `n`th failure is the
        // first that is refused, and that refusal triggers the alert.
        let counted = rule(self.suspicious_failures.saturating_sub(2));
        let failures = self.failure(key("suspicious", &[&source]), counted);
        let alarm = self.failure(key("alarm", &[&source]), rule(0));
        let throttle = &self.store;
        Ok(throttle.begin(&failures).await?.is_some() && throttle.begin(&alarm).await?.is_none())
    }

    /// An attempt that is counted before it is checked. A success resets only the counter `key`. Counters that the
    /// calling code adds to the attempt are not reset.
    fn attempt(&self, key: String, rule: ThrottleRule) -> ThrottledAttempt {
        assert!(WINDOWS_MS.contains(&rule.window_ms), "the window is missing from WINDOWS_MS");
        let reset_on_success = Some(key.clone());
        let at = self.env.clock.now();
        ThrottledAttempt { keys: vec![(key, rule)], reset_on_success, at, pending: true }
    }

    /// An attempt that has already failed.
    fn failure(&self, key: String, rule: ThrottleRule) -> ThrottledAttempt {
        ThrottledAttempt { pending: false, ..self.attempt(key, rule) }
    }

    /// Counts the attempt. Fails with the delay if there were too many.
    pub(super) async fn begin_attempt(&self, attempt: &ThrottledAttempt) -> Result<(), Error> {
        match self.store.begin(attempt).await? {
            Some(retry_after_ms) => {
                self.observer.observe(Observation::Throttled);
                Err(Error::TooManyAttempts { retry_after_ms })
            }
            None => Ok(()),
        }
    }

    /// Reports that the attempt succeeded.
    pub(super) async fn succeed_attempt(&self, attempt: &ThrottledAttempt) -> Result<(), Error> {
        Ok(self.store.succeed(attempt).await?)
    }

    /// Withdraws an attempt that was not checked.
    pub(super) async fn withdraw_attempt(&self, attempt: &ThrottledAttempt) -> Result<(), Error> {
        Ok(self.store.withdraw(attempt).await?)
    }

    /// Counts an attempt as failed. If the failure cannot be stored, the attempt stays pending and counts as failed
    /// after a timeout.
    pub(super) async fn fail_attempt(&self, attempt: &ThrottledAttempt) {
        if let Err(error) = self.store.fail(attempt).await {
            tracing::warn!(%error, "failed sign-in not counted by the throttle");
        }
    }

    /// The narrowest address range from which the user has recently signed in: the address itself or its network. Runs
    /// the same query for an unknown user, so that the timing does not reveal whether the user exists.
    pub(super) async fn recent_network(
        &self,
        user: Option<&UserId>,
        address: &str,
    ) -> Result<Option<String>, Error> {
        let nobody = UserId::parse(UNKNOWN_USER).expect("a constant id");
        let since = Timestamp(self.env.clock.now().0 - RECENT_NETWORK_MS);
        let known = self.sessions.networks(user.unwrap_or(&nobody), since).await?;
        Ok([source(address), network(address)].into_iter().find(|network| known.contains(network)))
    }
}

/// The address ranges to store for the address of a sign-in.
pub(super) fn networks_of(address: &str) -> Vec<String> {
    let mut networks = vec![source(address), network(address)];
    networks.dedup();
    networks
}

fn session(ctx: &RequestContext) -> &str {
    ctx.session.as_ref().map_or("", SessionId::as_str)
}

/// The keys of one account have a common prefix, so that they can be found without their networks.
fn sign_in_key(account: &str, network: &str) -> String {
    key("sign-in", &[account]) + &key("sign-in", &[account, network])
}

/// The throttle key. It is a digest, so that the store does not contain names.
fn key(kind: &str, parts: &[&str]) -> String {
    let mut bytes = kind.as_bytes().to_vec();
    for part in parts {
        bytes.push(0);
        bytes.extend_from_slice(part.as_bytes());
    }
    Digest::of(&[&bytes]).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_unique_and_contain_no_names() {
        assert_ne!(key("a", &["bc"]), key("ab", &["c"]));
        assert_ne!(key("a", &["b", "c"]), key("a", &["bc"]));
        assert!(!key("sign-in", &["ann@example.org"]).contains("ann"));
    }
}
