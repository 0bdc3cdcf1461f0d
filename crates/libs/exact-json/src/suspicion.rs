//! Finds values that look like passwords, by their names and their forms. It prefers a miss to a false alarm.

/// The endings of a name, without case and separators, that make it the name of a secret.
const ENDINGS: &[&str] = &[
    "password",
    "passwords",
    "passwd",
    "passphrase",
    "secret",
    "token",
    "credentials",
    "apikey",
    "apikeys",
    "secretkey",
    "secretkeybase",
    "privatekey",
    "accesskey",
    "accountkey",
    "signingkey",
    "encryptionkey",
    "masterkey",
    "enckey",
    "appkey",
    "authkey",
    "cryptokey",
    "hmackey",
    "jwtkey",
    "licensekey",
    "servicerolekey",
    "stripekey",
    "sendgridkey",
    "mailgunkey",
    "openaikey",
];
/// Names with such an ending whose value only refers to a secret.
const REFERENCES: &[&str] = &["existingsecret", "pullsecret", "tlssecret", "pagetoken"];
/// In `${env:NAME}` and the like, the colon is followed by a name, not by a default.
const LOOKUPS: &[&str] = &["env", "ENV", "oc.env", "sys", "file", "vault", "ssm", "secret", "self"];
/// Values that switch something, and so are no password.
const SWITCHES: &[&str] = &[
    "true",
    "false",
    "yes",
    "no",
    "on",
    "off",
    "null",
    "none",
    "enabled",
    "disabled",
    "required",
    "optional",
    "include",
    "omit",
    "same-origin",
    "{}",
    "[]",
];
/// How the tokens of well-known services begin.
const TOKEN_PREFIXES: &[&str] = &[
    "ghp_",
    "gho_",
    "ghs_",
    "ghu_",
    "ghr_",
    "github_pat_",
    "glpat-",
    "xoxb-",
    "xoxp-",
    "xapp-",
    "sk_live_",
    "sk_test_",
    "rk_live_",
    "whsec_",
    "sk-ant-",
    "sk-proj-",
    "hvs.",
    "pypi-AgE",
    "AIza",
    "AGE-SECRET-KEY-",
    "https://hooks.slack.com/services/",
    "https://discord.com/api/webhooks/",
];
/// Minimum length of such a token after its prefix.
const TOKEN_BYTES_MIN: usize = 16;
/// How the values of SOPS and eyaml, Ansible Vault and dotenvx begin. Jasypt's `ENC(…)` is decrypted by the application.
const ENCRYPTED_PREFIXES: &[&str] = &["ENC[", "$ANSIBLE_VAULT;", "encrypted:B"];

/// Why a value is suspected.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Suspicion {
    Name,
    Url,
    PrivateKey,
    Token,
    /// Spring's config server has encrypted the value. Sealing it would not give applications the password.
    Cipher,
    /// As `Cipher`, by another tool.
    Encrypted,
}

impl Suspicion {
    /// Whether another tool has encrypted the value.
    pub fn is_encrypted(self) -> bool {
        matches!(self, Self::Cipher | Self::Encrypted)
    }

    /// The rest of a sentence about the value.
    pub fn text(self) -> &'static str {
        match self {
            Self::Name => "looks like a password",
            Self::Url => "is an address with a password",
            Self::PrivateKey => "is a private key",
            Self::Token => "looks like an access token",
            Self::Cipher => "is a {cipher} value, which Guardian cannot decrypt",
            Self::Encrypted => "is encrypted by a tool such as SOPS, and Guardian cannot decrypt it",
        }
    }
}

/// Why a value with this name should probably be secret; `None` for an ordinary value.
pub fn suspicion(name: &str, value: &str) -> Option<Suspicion> {
    if value.starts_with("{cipher}") {
        Some(Suspicion::Cipher)
    } else if ENCRYPTED_PREFIXES.iter().any(|prefix| value.starts_with(prefix)) {
        Some(Suspicion::Encrypted)
    } else if value.contains("-----END ")
        && (value.contains("PRIVATE KEY-----") || value.contains("PRIVATE KEY BLOCK-----"))
    {
        Some(Suspicion::PrivateKey)
    } else if is_token(value.trim()) {
        Some(Suspicion::Token)
    } else if has_credentials(value) {
        Some(Suspicion::Url)
    } else {
        (is_secret_name(name) && may_be_password(value)).then_some(Suspicion::Name)
    }
}

fn is_token(value: &str) -> bool {
    let value = value.strip_prefix("Bearer ").unwrap_or(value);
    let mut rests = TOKEN_PREFIXES.iter().filter_map(|prefix| value.strip_prefix(prefix));
    is_jwt(value)
        || value.len() > TOKEN_BYTES_MIN
            && rests.any(|rest| rest.len() >= TOKEN_BYTES_MIN && !rest.contains(' ') && !is_placeholder(rest))
}

/// Whether the value is a signed or encrypted JSON Web Token in its compact form (RFC 7519).
fn is_jwt(value: &str) -> bool {
    value.starts_with("eyJ")
        && matches!(value.split('.').count(), 3 | 5)
        && value.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.=".contains(letter))
}

/// Whether the value has `://user:password@`, or a parameter such as `;Password=…`.
fn has_credentials(value: &str) -> bool {
    // Every write is examined, and these searches are much faster than splitting a long text.
    (value.contains('@') || value.contains('=')) && embedded_passwords(value).next().is_some()
}

/// The passwords in the addresses and the parameters of a text.
pub(crate) fn embedded_passwords(value: &str) -> impl Iterator<Item = &str> {
    let in_urls = value.split("://").skip(1).filter_map(|rest| {
        let user = rest.split(['/', '?', ' ', '\n']).next()?.rsplit_once('@')?.0;
        // `${USER:app}` has a colon of its own.
        let user =
            user.strip_prefix("${").and_then(|rest| rest.split_once('}')).map_or(user, |(_, rest)| rest);
        Some(user.split_once(':')?.1)
    });
    let parameters = value.split(['?', '&', ';', ' ', '\n']).filter_map(|part| part.split_once('='));
    let in_parameters = parameters.filter(|(name, value)| is_secret_name(name) && may_be_password(value));
    in_urls.chain(in_parameters.map(|(_, value)| value)).filter(|password| !is_placeholder(password))
}

fn is_secret_name(name: &str) -> bool {
    // Every name of every write comes here. Most differ from all endings in their last two letters.
    let mut backwards =
        name.bytes().rev().filter(u8::is_ascii_alphanumeric).map(|byte| byte.to_ascii_lowercase());
    let (Some(last), Some(previous)) = (backwards.next(), backwards.next()) else { return false };
    let ends_with = |ending: &&str| match ending.as_bytes() {
        [start @ .., one, other] if *other == last && *one == previous => {
            backwards.clone().take(start.len()).eq(start.iter().rev().copied())
        }
        _ => false,
    };
    let last_word =
        name.rsplit(|character: char| !character.is_ascii_alphanumeric()).next().unwrap_or_default();
    ENDINGS.iter().any(ends_with) && !REFERENCES.iter().any(ends_with)
        || last_word.eq_ignore_ascii_case("pass")
        || last_word.eq_ignore_ascii_case("pwd")
        // Alone, these letters are also the code of a country.
        || (last_word.eq_ignore_ascii_case("pw") && last_word.len() < name.len())
}

/// Whether a value with the name of a secret is not a switch, a count, a location or a text for users.
fn may_be_password(value: &str) -> bool {
    let value = without_variables(value);
    let lower = value.to_lowercase();
    let is_count = value.parse::<f64>().is_ok() && (value.len() < 5 || value.contains('.'));
    // Base64 may begin with a slash too, but it has capitals.
    let is_path = ["/", "./", "~/"].iter().any(|start| value.starts_with(start)) && lower == value;
    let is_location = is_path
        || value.contains("://")
        || ["classpath:", "file:"].iter().any(|start| value.starts_with(start));
    let is_label = value == "Password"
        || value.contains(' ') && ["password", "token"].iter().any(|word| lower.contains(word));
    !(is_placeholder(value) || SWITCHES.contains(&lower.as_str()) || is_count || is_location || is_label)
}

/// The innermost default of `${NAME:default}` or `${NAME:-default}`. Any other text is returned as it is.
fn without_variables(mut text: &str) -> &str {
    while let Some((name, default)) =
        text.strip_prefix("${").and_then(|rest| rest.strip_suffix('}')?.split_once(':'))
        && !LOOKUPS.contains(&name)
        && !name.contains('}')
        && !default.starts_with('?')
        && !default.starts_with("//")
        && default.split("${").next().is_some_and(|start| !start.contains('}'))
    {
        text = default.strip_prefix('-').unwrap_or(default);
    }
    text
}

/// Whether a text is empty, or stands for a value that is kept elsewhere.
pub fn is_placeholder(text: &str) -> bool {
    let text = without_variables(text.trim());
    let brackets =
        [("{", "}"), ("<", ">"), ("$(", ")"), ("#{", "}"), ("%", "%"), ("ENC(", ")"), ("ENC[", "]")];
    let is_variable = |name: &str| name.chars().all(|letter| letter.is_ascii_uppercase() || letter == '_');
    text.chars().all(|character| character == '*')
        || text.split_once("${").is_some_and(|(_, rest)| rest.contains('}'))
        || text.strip_prefix('$').is_some_and(is_variable)
        || ["{{", "{cipher}", "vault:", "arn:"].iter().any(|start| text.starts_with(start))
        || !text.contains('"')
            && brackets.iter().any(|(open, close)| text.starts_with(open) && text.ends_with(close))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_are_told_from_their_neighbours() {
        let pem = ["BEGIN", "END"].map(|edge| format!("-----{edge} EC PRIVATE KEY-----")).join("\nAA\n");
        let token = format!("ghp_{}", "a".repeat(36));
        for (name, value, expected) in [
            ("spring.datasource.password", "hunter2", Some(Suspicion::Name)),
            ("PGPASSWORD", "123456", Some(Suspicion::Name)),
            ("clientSecret", "/Xy+9a==", Some(Suspicion::Name)),
            ("db_pass", "$2a$10$abc", Some(Suspicion::Name)),
            ("api-key", "correct horse", Some(Suspicion::Name)),
            ("url", "redis://:hunter2@${HOST}/0", Some(Suspicion::Url)),
            ("dsn", "Server=db;Password=hunter2;", Some(Suspicion::Url)),
            ("tls", &pem, Some(Suspicion::PrivateKey)),
            ("bot", &token, Some(Suspicion::Token)),
            ("password", "{cipher}AQ", Some(Suspicion::Cipher)),
            ("password", "${REDIS_PW:hunter2}", Some(Suspicion::Name)),
            ("password", "${A:${B:-hunter2}}", Some(Suspicion::Name)),
            ("APP_KEY", "base64:c2VjcmV0", Some(Suspicion::Name)),
            ("VAULT_ENC_KEY", "your-encryption-key-32-chars-min", Some(Suspicion::Name)),
            ("ANON_KEY", "eyJhbGciOiJIUzI1NiJ9.e30.c2ln", Some(Suspicion::Token)),
            ("host", "ENC[AES256_GCM,data:AA==,type:str]", Some(Suspicion::Encrypted)),
            ("layout", "eyJhIjoxfQ==", None),
            ("STRIPE_KEY", "sk_live_abc", Some(Suspicion::Name)),
            ("sort_key", "name", None),
            ("ken", "hunter2", None),
            ("Tok_e-N_", "hunter2", Some(Suspicion::Name)),
            ("DB_PWD", "hunter2", Some(Suspicion::Name)),
            ("password", "${A:${B}}", None),
            ("password", "${env:PW}", None),
            ("password", "", None),
            ("password", "${DB_PASSWORD:}", None),
            ("password", "{{ vault_password }}", None),
            ("password", "$DB_PASSWORD", None),
            ("password_min_length", "twelve", None),
            ("require_password", "true", None),
            ("forgot_password", "Forgot your password?", None),
            ("cost_per_token", "0.00002", None),
            ("private_key", "/etc/tls/key.pem", None),
            ("proxy_pass", "http://app:8080/a@b", None),
            ("bypass", "cache", None),
            ("existingSecret", "db", None),
            ("url", "postgres://${USER:app}:${PASSWORD}@db", None),
            ("url", "ssh://git@example.org:22/a?token={token}", None),
        ] {
            assert_eq!(suspicion(name, value), expected, "{name}: {value}");
        }
    }
}
