//! The target of one command. Options override environment variables, which override the context.

use super::{Context, ContextFile, Options, short_lived};
use crate::failure::{Failure, Result};
use crate::output::note;
use crate::warnings;
use guardian_client::api::Secret;
use guardian_client::{
    Attempt, Client, Credential, EnvironmentClient, ProjectClient, SessionFile, ShortLivedCredential,
};
use std::env;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use user_files::fs;

/// The environment of a command for which nobody has chosen one.
pub const DEFAULT_ENVIRONMENT: &str = "default";
/// The environment variables for the credential: an API key or an access token, or the path of a file with one.
const TOKEN: &str = "GUARDIAN_TOKEN";
const TOKEN_FILE: &str = "GUARDIAN_TOKEN_FILE";
/// The environment variable that replaces the `ca_file` of the context.
const CA_FILE: &str = "GUARDIAN_CA_FILE";
/// Time limit for the response of a node that may be dead, in seconds.
const NODE_TIMEOUT_SECONDS: u32 = 5;

/// The target of a command: its options, and the context that supplies the missing values.
#[derive(Debug)]
pub struct Target {
    options: Options,
    file: ContextFile,
    /// The name of the context; `None` without one.
    name: Option<String>,
    context: Context,
    /// The source of short-lived tokens, which all clients of the command share.
    short_lived: OnceLock<ShortLivedCredential>,
    /// The first client of the servers. All later ones fail over with it, so a failed node costs only one timeout.
    first_client: OnceLock<Client>,
    has_assumed_environment: AtomicBool,
    /// Whether the command hands configs to a program, so that its reads keep them in use.
    serves_program: bool,
    is_urgent: bool,
}

impl Target {
    /// Finds the context of a command.
    pub fn find(options: &Options) -> Result<Self> {
        let file = ContextFile::read()?;
        let name = options.context.clone().or_else(|| file.content.current.clone());
        let context = name.as_ref().map(|name| file.get(name).cloned()).transpose()?.unwrap_or_default();
        Ok(Self::new(options, file, name, context))
    }

    /// The target for a settings file with its own context. Paths are relative to the folder of the file.
    pub fn of_settings(options: &Options, context: Context, path: &Path) -> Self {
        Self::new(options, ContextFile::empty(path.to_owned()), None, context)
    }

    fn new(options: &Options, file: ContextFile, name: Option<String>, context: Context) -> Self {
        Self {
            options: options.clone(),
            file,
            name,
            context,
            short_lived: OnceLock::new(),
            first_client: OnceLock::new(),
            has_assumed_environment: AtomicBool::new(false),
            serves_program: false,
            is_urgent: false,
        }
    }

    /// Uses this credential instead of those of the environment variables and the context.
    pub fn authenticate_with(&mut self, credential: ShortLivedCredential) {
        self.short_lived = credential.into();
    }

    /// Makes the reads of the command count as uses of configs. Otherwise it only manages them.
    pub fn serve_program(&mut self) {
        self.serves_program = true;
    }

    /// For a command that stops harm: its requests go to the next node too if one has not responded within a second.
    pub fn hurry(&mut self) {
        self.is_urgent = true;
    }

    pub fn context_name(&self) -> Option<&str> {
        self.name.as_deref()
    }

    /// Whether each request is printed.
    pub fn is_verbose(&self) -> bool {
        self.options.verbose
    }

    /// The file with the contexts.
    pub fn file(&self) -> &ContextFile {
        &self.file
    }

    /// The URLs of the nodes.
    pub fn servers(&self) -> Result<&[String]> {
        let own = if self.options.server.is_empty() { &self.context.servers } else { &self.options.server };
        if own.is_empty() {
            let advice = "use --server URL or GUARDIAN_SERVER, or create a context: guardian context set NAME --server URL";
            return Err(Failure::usage("no server is configured").advise(advice));
        }
        Ok(own)
    }

    pub fn project_name(&self) -> Result<&str> {
        let name = self.options.project.as_ref().or(self.context.project.as_ref());
        let missing =
            || Failure::usage("which project?").advise("use --project NAME, GUARDIAN_PROJECT or a context");
        name.map(String::as_str).ok_or_else(missing)
    }

    /// The name of the environment; `default` if neither the options nor the context name one.
    pub fn environment_name(&self) -> &str {
        self.chosen_environment().unwrap_or_else(|| {
            self.has_assumed_environment.store(true, Ordering::Relaxed);
            DEFAULT_ENVIRONMENT
        })
    }

    /// The environment that the option, its variable or the context names.
    pub fn chosen_environment(&self) -> Option<&str> {
        self.options.environment.as_deref().or(self.context.environment.as_deref())
    }

    /// Whether the command has needed an environment so far, although none was chosen.
    pub fn has_assumed_environment(&self) -> bool {
        self.has_assumed_environment.load(Ordering::Relaxed)
    }

    /// The value of `--env`. The variable and the context are only defaults, and do not count.
    pub fn explicit_environment(&self) -> Option<&str> {
        self.options.explicit.environment.as_deref()
    }

    /// The URL of a page of the console, on the first of the servers.
    pub fn console_url(&self, path: &str) -> Result<String> {
        let server = self.servers()?.first().map_or("", |server| server.trim_end_matches('/'));
        Ok(format!("{server}{path}"))
    }

    /// For commands that take their environments from `source`, such as a file. Fails if `--env` is given, because the
    /// command would ignore it and change other environments.
    pub fn refuse_environment(&self, source: &str) -> Result {
        let Some(name) = &self.options.explicit.environment else { return Ok(()) };
        let message =
            format!("--env {name} cannot be used: this command takes its environments from {source}");
        Err(Failure::usage(message).advise("omit --env"))
    }

    /// For commands that cover all projects because of `option`. Fails if `--project` is given.
    pub fn refuse_project(&self, option: &str) -> Result {
        let Some(name) = &self.options.explicit.project else { return Ok(()) };
        Err(Failure::usage(format!("--project {name} cannot be used with {option}")).advise("omit --project"))
    }

    /// For commands that take their project from `source`. Fails if `--project` names another one.
    pub fn require_project(&self, project: &str, source: &str) -> Result {
        let Some(name) = self.options.explicit.project.as_ref().filter(|name| *name != project) else {
            return Ok(());
        };
        let message = format!("--project {name} cannot be used: {source} names the project {project}");
        Err(Failure::usage(message).advise("omit --project"))
    }

    /// A client with the credential of the command.
    pub fn client(&self) -> Result<Client> {
        self.client_as(self.credential()?)
    }

    /// A client with another credential.
    pub fn client_as(&self, credential: Credential) -> Result<Client> {
        let client = self.client_of(self.servers()?, credential, self.options.timeout)?;
        self.first_client.get_or_init(|| client.clone());
        Ok(client)
    }

    /// A client for the single node at `url`, instead of the command's servers. It has a short default timeout.
    pub fn client_at(&self, url: &str) -> Result<Client> {
        let seconds = self.options.timeout.unwrap_or(NODE_TIMEOUT_SECONDS);
        self.client_of(&[url.to_owned()], self.credential_at(url)?, Some(seconds))
    }

    /// The credential for the node at `url`. Returns no credential if the command's servers all use HTTPS but `url`
    /// does not, because the credential would be sent in plain text. This happens with nodes behind a TLS proxy.
    fn credential_at(&self, url: &str) -> Result<Credential> {
        let has_tls = |url: &str| url.starts_with("https:");
        let exposes = self.servers()?.iter().all(|server| has_tls(server)) && !has_tls(url);
        if exposes { Ok(Credential::None) } else { self.credential() }
    }

    fn client_of(&self, servers: &[String], credential: Credential, seconds: Option<u32>) -> Result<Client> {
        let mut builder = Client::builder()
            .endpoints(servers)
            .credential(credential)
            .on_coded_warning(warnings::print)
            .user_agent(concat!("guardian-cli/", env!("CARGO_PKG_VERSION")));
        if !self.serves_program {
            builder = builder.for_management();
        }
        if self.is_urgent {
            builder = builder.urgent();
        }
        if let Some(first) = self.first_client.get() {
            builder = builder.failing_over_with(first);
        }
        if let Some(seconds) = seconds {
            builder = builder.timeout(Duration::from_secs(seconds.into()));
        }
        if self.options.verbose {
            builder = builder.on_attempt(print_attempt);
        }
        if let Some(ca) = self.ca()? {
            builder = builder.ca(ca);
        }
        if let Some(path) = &self.context.client_certificate_file {
            builder = builder.client_certificate(self.read(path)?);
        }
        Ok(builder.build()?)
    }

    pub fn project(&self) -> Result<ProjectClient> {
        Ok(self.client()?.project(self.project_name()?))
    }

    pub fn environment(&self) -> Result<EnvironmentClient> {
        Ok(self.client()?.environment(self.project_name()?, self.environment_name()))
    }

    /// The certificate authorities of the variable or else of the context, in PEM.
    pub fn ca(&self) -> Result<Option<Vec<u8>>> {
        if let Some(path) = env::var_os(CA_FILE).filter(|path| !path.is_empty()) {
            return ca_of_variable(Path::new(&path)).map(Some);
        }
        self.context.ca_file.as_ref().map(|path| self.read(path)).transpose()
    }

    /// The file from which [`Self::ca`] reads.
    pub fn ca_file(&self) -> Option<PathBuf> {
        let of_variable = env::var_os(CA_FILE).filter(|path| !path.is_empty()).map(PathBuf::from);
        of_variable.or_else(|| self.context.ca_file.as_ref().map(|path| self.file.resolve(path)))
    }

    fn credential(&self) -> Result<Credential> {
        if let Some(source) = self.short_lived.get() {
            return Ok(Credential::ShortLived(source.clone()));
        }
        if let Some(token) = env::var(TOKEN).ok().filter(|token| !token.trim().is_empty()) {
            return Ok(Credential::ApiKey(Secret::from(token.trim())));
        }
        if let Some(path) = env::var_os(TOKEN_FILE).filter(|path| !path.is_empty()) {
            return Ok(key_file(PathBuf::from(path)));
        }
        if let Some(source) = short_lived::from_variables(self.project_name())? {
            return Ok(Credential::ShortLived(self.short_lived.get_or_init(|| source).clone()));
        }
        Ok(match self.session() {
            Some(session) if session.path().exists() => Credential::Session(session),
            _ => {
                let file = self.context.api_key_file.as_ref();
                file.map_or(Credential::None, |path| key_file(self.file.resolve(path)))
            }
        })
    }

    /// The id under which the host is enrolled, if the command uses that enrolment. It can report under no other.
    pub fn enrolled_id(&self) -> Result<Option<String>> {
        let Credential::ShortLived(source) = self.credential()? else { return Ok(None) };
        let Some(folder) = source.enrolment_folder() else { return Ok(None) };
        Ok(folder.enrolment()?.map(|enrolled| enrolled.id))
    }

    /// The session file of the context. The file may not exist.
    pub fn session(&self) -> Option<SessionFile> {
        self.name.as_ref().map(|name| SessionFile::new(self.file.session(name)))
    }

    fn read(&self, path: &Path) -> Result<Vec<u8>> {
        let path = self.file.resolve(path);
        fs::read_pem(&path)
            .map_err(|error| Failure::usage(format!("cannot read {}: {error}", path.display())))
    }
}

fn ca_of_variable(path: &Path) -> Result<Vec<u8>> {
    let file = format!("the file {} of {CA_FILE}", path.display());
    let pem = fs::read_pem(path).map_err(|error| Failure::usage(format!("cannot read {file}: {error}")))?;
    if !String::from_utf8_lossy(&pem).contains("-----BEGIN CERTIFICATE-----") {
        return Err(Failure::usage(format!("{file} has no certificate in PEM")));
    }
    Ok(pem)
}

/// An empty file is only a warning, because it may be filled while the command runs. A pipe can be read only once.
fn key_file(path: PathBuf) -> Credential {
    if path.is_file() && fs::read_to_string(&path).is_ok_and(|text| text.trim().is_empty()) {
        warnings::print("empty_key_file", &format!("the API key file {} is empty", path.display()));
    }
    Credential::ApiKeyFile(path)
}

fn print_attempt(attempt: &Attempt<'_>) {
    let Attempt { method, endpoint, path, request_id, elapsed, .. } = attempt;
    let status = attempt.status.map_or_else(|| "no answer".to_owned(), |status| status.to_string());
    note(&format!("{method} {endpoint}{path} {status} {} ms {request_id}", elapsed.as_millis()));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(server: &str, node: &str, sent: bool) {
        let servers = vec![server.to_owned()];
        let api_key_file = Some(PathBuf::from("key"));
        let context = Context { servers, api_key_file, ..Context::default() };
        let target = Target::of_settings(&Options::default(), context, Path::new("/config.toml"));
        let credential = target.credential_at(node).expect("there is a server");
        assert_eq!(!matches!(credential, Credential::None), sent, "{server} {node}");
    }

    #[test]
    fn the_credential_of_a_command_with_tls_is_not_sent_without_tls() {
        check("https://a", "http://b", false);
        check("https://a", "https://b", true);
        check("http://a", "http://b", true);
    }
}
