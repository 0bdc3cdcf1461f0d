//! `guardian recover-access`: creates a short-lived key for an operator who has lost all credentials. The proof of
//! authority is the private key of a member, whose holder can write to the replicated log anyway.

use crate::args::SettingsArgs;
use crate::terminal;
use adapter_raft::codec::command::{decode_outcome, encode_command};
use adapter_raft::network::{Peers, Tcp};
use adapter_raft::type_config::PeerInfo;
use adapter_raft::{random_request_id, stored_node_id};
use adapter_security::ApiKeyMint;
use adapter_system::SystemClock;
use anyhow::{Context as _, anyhow, bail};
use application::ports::{Clock as _, KeyMint as _};
use domain::limits::RECOVERY_API_KEY_LIFETIME_MS;
use domain::{Actor, Command, Message, NewApiKey, Outcome, Proposal, Provenance};
use guardian_settings::ServerSettings;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

/// Time limit for reaching the member and committing the key.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Commits a recovery key. Prints its secret to standard output, and the next steps to standard error.
pub fn run(args: &SettingsArgs) -> anyhow::Result<()> {
    let settings = guardian_settings::load(&args.config, &args.overrides)
        .with_context(|| args.config.display().to_string())?;
    let folder = settings.data_dir.display();
    if stored_node_id(&settings.data_dir).with_context(|| folder.to_string())?.is_none() {
        bail!("{folder} holds no member's data: run this command on the machine of a running member");
    }

    let now = SystemClock.now();
    let minted = ApiKeyMint.mint();
    let key = NewApiKey::for_recovery(minted.hash, minted.prefix, now);
    let id = key.id.clone();
    let message =
        Message::parse(&format!("guardian recover-access on the member {}", settings.values.node.name))?;
    let proposal = Proposal {
        command: Command::CreateApiKey { project: None, key },
        actor: Actor::System,
        request_id: random_request_id("recover-access")?,
        at: now,
        idempotency: None,
        user_rights: None,
        provenance: Provenance { message: Some(message), ..Provenance::default() },
    };

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let outcome = runtime.context("cannot start threads")?.block_on(commit(&settings, &proposal))?;
    if let Outcome::Rejected { rejection, .. } = outcome {
        bail!("the cluster refused the key: {rejection}");
    }

    terminal::print_secret(&minted.secret)
        .context("cannot write the key to standard output; it is safe to repeat the command")?;
    terminal::print_error(format_args!(
        "created the platform API key {id}, which is valid for {} minutes. The audit records this.\n\
         With its secret in GUARDIAN_TOKEN, give the administrator key a new secret, and then revoke this key:\n  \
         guardian api-key list --platform\n  \
         guardian api-key rotate admin --platform --overlap 0\n  \
         guardian api-key revoke {id} --platform",
        RECOVERY_API_KEY_LIFETIME_MS / 60_000
    ));
    Ok(())
}

/// Sends the proposal to the member on this machine, which passes it to the leader.
async fn commit(settings: &ServerSettings, proposal: &Proposal<Command>) -> anyhow::Result<Outcome> {
    let name = &settings.values.node.name;
    let address = local_address(settings.values.peer.listen);
    let member = PeerInfo { name: name.clone(), peer_addr: address.to_string(), api_url: String::new() };
    let peers = Peers::new(Arc::new(Tcp), settings.peer_tls.clone());
    peers.learn(settings.node_id, &member);

    let deadline = Instant::now() + TIMEOUT;
    let status = peers.status(settings.node_id, deadline).await;
    let status = status.map_err(|error| {
        let cause = anyhow::Error::new(error).root_cause().to_string();
        anyhow!("the member {name} must run, but does not answer at {address} (peer.listen): {cause}")
    })?;
    if !status.takes_part || status.revision == 0 {
        bail!("{name} is not a member of a formed cluster yet");
    }

    let payload = encode_command(proposal)?.into();
    let reply = peers.forward(settings.node_id, payload, sleep_until(deadline), async {}).await;
    Ok(decode_outcome(&reply.context("no key was issued, and it is safe to repeat the command")?)?)
}

/// The address at which this machine reaches its own listener.
fn local_address(listen: SocketAddr) -> SocketAddr {
    match listen.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => (Ipv4Addr::LOCALHOST, listen.port()).into(),
        IpAddr::V6(ip) if ip.is_unspecified() => (Ipv6Addr::LOCALHOST, listen.port()).into(),
        IpAddr::V4(_) | IpAddr::V6(_) => listen,
    }
}
