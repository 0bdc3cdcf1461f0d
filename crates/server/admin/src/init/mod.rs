//! `guardian init` creates the files of a new cluster, one folder per member; `guardian add-member` creates
//! one more.

mod args;
mod options;

use crate::cluster_files::{self, ClusterPlan, MemberPlan, SECRETS_FOLDER};
use crate::{http_certificate, root_key, terminal};
use adapter_security::ApiKeyMint;
use anyhow::Context as _;
use application::ports::KeyMint as _;
use domain::Digest;
use guardian_settings::IdentitySection;
use reqwest::Url;
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

pub use args::{AddMemberArgs, InitArgs, NewMemberArg};

/// The listen port if `api_url` has none: without TLS, where a proxy has the port of the URL, and with TLS.
const HTTP_PORT: u16 = 8080;
const HTTPS_PORT: u16 = 443;

/// How a member listens for clients, as far as its URL does not say so.
#[derive(Clone, Copy, Debug)]
struct HttpListening {
    /// `--http-listen`.
    ip: Option<IpAddr>,
    /// Whether other machines may connect: with TLS, or with `http.allow_plaintext`.
    is_open: bool,
    default_port: u16,
}

/// Creates the files and prints the administrator key once.
pub fn run(args: &InitArgs) -> anyhow::Result<()> {
    let options = &args.options;
    let has_tls = args.options.has_tls();
    let default_port = if has_tls { HTTPS_PORT } else { HTTP_PORT };
    let is_open = has_tls || options.allows_plaintext();
    let listening = HttpListening { ip: args.http_listen, is_open, default_port };
    let members =
        args.members.iter().map(|member| planned(member, listening)).collect::<anyhow::Result<_>>()?;
    let cluster_id = match &args.cluster_id {
        Some(id) => id.clone(),
        None => cluster_files::random_cluster_id("guardian")?,
    };
    // A database that comes with its secrets has its users already.
    let token = (options.database_file.is_some() && options.secrets.is_none()).then(bootstrap_token);
    let digest = token.as_ref().map(|token| Digest::of(&[token.as_bytes()]).to_string());
    let identity =
        IdentitySection { bootstrap_token_sha256: digest.unwrap_or_default(), ..Default::default() };
    let plan = ClusterPlan { cluster_id, members, log_format: "json", identity, shares_machine: false };
    let mut warnings = BTreeSet::new();
    let admin_key = cluster_files::create_with(&args.out, &plan, |dir, _| {
        if options.tls {
            http_certificate::create_authority(dir, options.tls_authority.as_deref(), &options.tls_names)?;
        }
        for member in &plan.members {
            warnings.extend(options.apply(dir, member)?.iter().map(ToString::to_string));
        }
        // The folder of --secrets may be from a cluster without a root key.
        let folders = plan.members.iter().map(|member| dir.join(&member.name).join(SECRETS_FOLDER));
        root_key::complete(&folders.collect::<Vec<_>>())
    })?;
    warn(warnings);
    let dir = args.out.display();
    terminal::print(format_args!(
        "Created the cluster files in {dir}. Keep {dir}/ca/ca.key offline: it signs the certificates of new members and is not needed to run nodes."
    ));
    for member in &plan.members {
        terminal::print(format_args!(
            "Copy {dir}/{name} to the machine of {name} and run there: guardian server --config {name}/guardian.toml",
            name = member.name
        ));
    }
    terminal::print(
        "Keep a copy of a member's secrets/root-*.key apart from the backups: secret values cannot be read without it.",
    );
    if options.tls {
        terminal::print(format_args!(
            "Clients must trust {dir}/{}: guardian context set NAME --ca-file FILE",
            http_certificate::CA_FILE
        ));
    }
    if !is_open && args.http_listen.is_none_or(|ip| ip.is_loopback()) {
        terminal::print(
            "Members listen for clients on a loopback address only. Use --tls, run a TLS proxy on each machine, or use --set http.allow_plaintext=true in a private network.",
        );
    }
    if !options.has_backups() {
        terminal::print(
            "Next, schedule backups, because this cluster writes none: set backup.dir on every member. See docs/backups.md.",
        );
    }
    if let Some(token) = token {
        terminal::print("Bootstrap token, for guardian account bootstrap (shown only once):");
        terminal::print(token);
    }
    terminal::print_once(format_args!("Administrator key (shown only once):\n{admin_key}")).map_err(|error| {
        anyhow::anyhow!("cannot write the administrator key to standard output: {error}; remove {dir}, and repeat the command")
    })
}

/// Creates the folder of a new member, and prints the request that adds it.
pub fn add_member(args: &AddMemberArgs) -> anyhow::Result<()> {
    let known = cluster_files::existing_settings(&args.cluster)?.0.http;
    let has_tls = args.certificate.tls_cert.is_some() || !known.tls.cert_file.is_empty();
    let default_port = if has_tls { known.listen.port() } else { HTTP_PORT };
    let is_open = has_tls || known.allow_plaintext;
    let planned = planned(&args.member, HttpListening { ip: args.http_listen, is_open, default_port })?;
    let (id, warnings) = cluster_files::add(&args.cluster, &planned, &args.certificate)?;
    warn(warnings);
    let dir = args.cluster.display();
    let name = &planned.name;
    terminal::print(format_args!(
        "Copy {dir}/{name} to the machine of {name} and run there: guardian server --config {name}/guardian.toml"
    ));
    terminal::print("When the node is running, add it with guardian cluster add 'MEMBER', where MEMBER is:");
    terminal::print(format_args!(
        r#"{{"id":"{id}","name":"{name}","peer_addr":"{}","api_url":"{}"}}"#,
        planned.peer_addr, planned.api_url
    ));
    Ok(())
}

fn warn(warnings: impl IntoIterator<Item = String>) {
    for warning in warnings {
        terminal::print_error(format_args!("warning: {warning}"));
    }
}

/// A random token that does not look like an API key.
fn bootstrap_token() -> String {
    Digest::of(&[b"bootstrap token", ApiKeyMint.mint().secret.as_bytes()]).to_string()
}

fn planned(member: &NewMemberArg, listening: HttpListening) -> anyhow::Result<MemberPlan> {
    let what = || format!("member {}", member.name);
    let url = Url::parse(&member.api_url).with_context(what)?;
    let (peer_host, peer_port) =
        member.peer_addr.rsplit_once(':').context("expected host:port").with_context(what)?;
    let peer_port = peer_port.parse().with_context(what)?;
    let default_ip = if listening.is_open {
        listen_ip(url.host_str().unwrap_or_default())
    } else {
        Ipv4Addr::LOCALHOST.into()
    };
    Ok(MemberPlan {
        name: member.name.clone(),
        peer_addr: member.peer_addr.clone(),
        api_url: member.api_url.clone(),
        http_listen: SocketAddr::new(
            listening.ip.unwrap_or(default_ip),
            url.port().unwrap_or(listening.default_port),
        ),
        peer_listen: SocketAddr::new(listen_ip(peer_host), peer_port),
    })
}

/// Where a member listens that is reached at `host`: on a loopback address, or else on all addresses of its IP family.
fn listen_ip(host: &str) -> IpAddr {
    match host.trim_matches(['[', ']']).parse::<IpAddr>() {
        Ok(ip) if ip.is_loopback() => ip,
        Ok(IpAddr::V6(_)) => Ipv6Addr::UNSPECIFIED.into(),
        _ if host == "localhost" => Ipv4Addr::LOCALHOST.into(),
        _ => Ipv4Addr::UNSPECIFIED.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(peer_addr: &str, api_url: &str, ip: Option<IpAddr>, is_open: bool) -> MemberPlan {
        let member = NewMemberArg {
            name: "a".to_owned(),
            peer_addr: peer_addr.to_owned(),
            api_url: api_url.to_owned(),
        };
        planned(&member, HttpListening { ip, is_open, default_port: HTTP_PORT }).expect("a member")
    }

    #[test]
    fn a_member_listens_in_the_family_of_its_addresses() {
        let listens = |peer_addr| plan(peer_addr, "http://h:8080", None, false).peer_listen.to_string();
        assert_eq!(listens("[2001:db8::1]:9080"), "[::]:9080");
        assert_eq!(listens("10.0.0.1:9080"), "0.0.0.0:9080");
        assert_eq!(listens("a.test:9080"), "0.0.0.0:9080");
        assert_eq!(listens("127.0.0.2:9080"), "127.0.0.2:9080");
        assert_eq!(listens("[::1]:9080"), "[::1]:9080");
        assert_eq!(listens("localhost:9080"), "127.0.0.1:9080");
    }

    #[test]
    fn members_without_tls_listen_on_loopback_by_default() {
        let listens =
            |ip, is_open| plan("10.0.0.1:9080", "https://a.test:8443", ip, is_open).http_listen.to_string();
        assert_eq!(listens(None, false), "127.0.0.1:8443");
        assert_eq!(listens(Some(Ipv4Addr::UNSPECIFIED.into()), false), "0.0.0.0:8443");
        assert_eq!(listens(None, true), "0.0.0.0:8443");
    }
}
