//! Checks the rules that involve several settings. Also checks the files, certificates and secrets that the settings
//! refer to. Individual values have already been checked against their declaration. Reports all errors at once.

use super::fault::Faults;
use super::formats::client_key;
use super::identity::{IdentitySettings, enrolment_secrets, identity};
use super::members::members;
use super::prometheus::servers;
use super::{Fault, RootKeySettings, Settings, TlsSection};
use crate::peer_certificate::PeerFiles;
use adapter_egress::{PrometheusServer, PrometheusSource};
use adapter_pki::{ClientTls, ClientTlsRules};
use adapter_raft::NodeMember;
use adapter_raft::network::{PeerIdentity, PeerTls};
use adapter_raft::type_config::PeerInfo;
use adapter_security::ClusterKeys;
use adapter_telemetry::{LogFormat, check_log_filter};
use application::SecurityEndpoint;
use application::backups::BackupSchedule;
use application::ports::{HeldKey, MetricSource};
use backup_files::{BackupFiles, Keys};
use domain::{ClusterId, Digest};
use rustls::version::{TLS12, TLS13};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Validated settings of a node.
#[derive(Clone, Debug)]
pub struct ServerSettings {
    /// The settings as they were read.
    pub values: Settings,
    /// `cluster.id`.
    pub cluster_id: ClusterId,
    /// The id of this node: `node.id`, or the id in the data folder, or a random id if the folder is new.
    pub node_id: u64,
    /// `node.data_dir`, relative to the working directory.
    pub data_dir: PathBuf,
    /// The TLS credentials of `[peer]`.
    pub peer_tls: PeerTls,
    /// The files of `peer_tls`.
    pub peer_files: PeerFiles,
    /// TLS for clients; `None` without a certificate.
    pub client_tls: Option<ClientTls>,
    /// `http.redirect_listen`.
    pub redirect_listen: Option<SocketAddr>,
    /// This node, and the members whose ids are known.
    pub members: Vec<NodeMember>,
    /// The members whose ids are not known.
    pub named_members: Vec<PeerInfo>,
    /// Whether a new node waits until it is added to an existing cluster.
    pub join: bool,
    /// `bootstrap.admin_key_sha256`.
    pub admin_key_hash: Digest,
    /// `log.format`.
    pub log_format: LogFormat,
    /// Identity settings; `None` without a database, which disables sign-in.
    pub identity: Option<IdentitySettings>,
    /// The keys for the credentials of enrolled instances; `None` without `identity.secrets_dir`.
    pub cluster_keys: Option<ClusterKeys>,
    /// The names and fingerprints of the secrets in `identity.secrets_dir` that the node needs.
    pub held_secrets: Vec<HeldKey>,
    /// `backup.dir`.
    pub backup_files: Option<BackupFiles>,
    /// The schedule of backups; `None` without a folder for them.
    pub backups: Option<BackupSchedule>,
    /// `backup.key_file`.
    pub backup_keys: Option<Arc<Keys>>,
    /// `egress.prometheus`.
    pub prometheus: Vec<PrometheusServer>,
    /// `egress.security_webhook_url`, with its secrets.
    pub security_webhook: Option<SecurityEndpoint>,
    /// `[secrets]`.
    pub root_keys: RootKeySettings,
}

impl ServerSettings {
    /// The source of the metrics that rollouts check.
    pub fn metric_source(&self) -> Arc<dyn MetricSource> {
        Arc::new(PrometheusSource::new(self.prometheus.clone()))
    }

    /// The start of links to the console, without a final slash: `http.public_url`, or else the URL of this node.
    pub fn link_origin(&self) -> String {
        let own = self.members.iter().find(|member| member.id == self.node_id);
        let public = Some(&self.values.http.public_url).filter(|url| !url.is_empty());
        public.or(own.map(|own| &own.api_url)).map_or("", |url| url.trim_end_matches('/')).to_owned()
    }
}

impl Settings {
    /// Validates all settings. Relative paths are relative to `folder`; `environment` may contain secrets.
    pub(crate) fn validate(
        &self,
        folder: &Path,
        environment: &BTreeMap<String, String>,
    ) -> Result<ServerSettings, Vec<Fault>> {
        let mut faults = Faults::default();
        let data_dir = folder.join(&self.node.data_dir);
        let members = members(&mut faults, self, &data_dir);
        let http = self.http.listen;
        let peer = self.peer.listen;
        if http == peer && http.port() != 0 {
            faults.add("peer.listen", "must differ from http.listen");
        }
        let has_tls = !(self.http.tls.cert_file.is_empty() && self.http.tls.key_file.is_empty());
        if !(has_tls || self.http.allow_plaintext || http.ip().to_canonical().is_loopback()) {
            let message = format!(
                "{http} would accept API keys and secret values from other machines without TLS. Set http.tls, or \
                 set http.allow_plaintext=true if the network is private, as behind a TLS proxy"
            );
            faults.add("http.listen", message);
        }
        faults.check("log.filter", check_log_filter(&self.log.filter));
        let log_format = faults.check("log.format", self.log.format.parse());
        let backup_keys = self.backup.keys(&mut faults, folder);
        let backups = self.backup.files(&mut faults, folder, &data_dir, backup_keys.clone(), environment);
        let admin_key_hash = Digest::parse(&self.bootstrap.admin_key_sha256);
        if admin_key_hash.is_none() {
            faults.add("bootstrap.admin_key_sha256", "must be a SHA-256");
        }
        let cluster_id = faults.check("cluster.id", ClusterId::parse(&self.cluster.id));
        let identity = identity(&mut faults, self, folder, environment);
        let secrets = match &identity {
            Some(identity) => Some(identity.secrets.clone()),
            None => enrolment_secrets(self, folder, environment),
        };
        let prometheus = servers(&mut faults, &self.egress.prometheus, folder);
        let security_webhook = self.egress.security_endpoint(&mut faults, folder);
        // An identity database with a fault is reported by itself.
        if security_webhook.is_some() && identity.is_none() && faults.0.is_empty() {
            faults.add("egress.security_webhook_url", "needs identity.database");
        }
        let root_keys = self.secrets.validate(&mut faults, folder, &self.identity.secrets_dir);
        let client_tls = client_tls(&mut faults, &self.http.tls, folder);
        let redirect_listen = self.http.redirect_listen.parse().ok();
        if redirect_listen.is_some() && self.http.tls.cert_file.is_empty() {
            faults.add("http.redirect_listen", "needs http.tls.cert_file");
        }
        let node_id = members.as_ref().map(|members| members.node_id);
        let peer_tls = peer_tls(&mut faults, self, cluster_id.as_ref(), node_id, folder);
        let peer_files = PeerFiles {
            loaded: Arc::default(),
            authorities: folder.join(&self.peer.ca_file),
            certificate: folder.join(&self.peer.cert_file),
            key: folder.join(&self.peer.key_file),
        };
        match (cluster_id, members, peer_tls, admin_key_hash, log_format) {
            (Some(cluster_id), Some(members), Some(peer_tls), Some(admin_key_hash), Some(log_format))
                if faults.0.is_empty() =>
            {
                Ok(ServerSettings {
                    values: self.clone(),
                    backup_files: backups.clone(),
                    backups: backups
                        .and_then(|files| self.backup.schedule(files, cluster_id.clone(), members.node_id)),
                    backup_keys,
                    cluster_id,
                    node_id: members.node_id,
                    data_dir,
                    peer_tls,
                    peer_files,
                    client_tls,
                    redirect_listen,
                    members: members.known,
                    named_members: members.named,
                    join: members.join,
                    admin_key_hash,
                    log_format,
                    identity,
                    cluster_keys: secrets.as_ref().map(|secrets| secrets.cluster.clone()),
                    held_secrets: secrets.map_or_default(|secrets| secrets.held),
                    prometheus,
                    security_webhook,
                    root_keys,
                })
            }
            _ => Err(faults.0),
        }
    }
}

fn client_tls(faults: &mut Faults, tls: &TlsSection, folder: &Path) -> Option<ClientTls> {
    if tls.cert_file.is_empty() && tls.key_file.is_empty() {
        for (key, is_set) in [
            ("client_ca_file", !tls.client_ca_file.is_empty()),
            ("client_keys", !tls.client_keys.is_empty()),
            ("instance_certificates", tls.instance_certificates),
        ] {
            if is_set {
                faults.add(format!("http.tls.{key}"), "needs http.tls.cert_file");
            }
        }
        return None;
    }
    for (key, other, file) in
        [("cert_file", "key_file", &tls.cert_file), ("key_file", "cert_file", &tls.key_file)]
    {
        if file.is_empty() {
            faults.add(format!("http.tls.{key}"), format!("is required with http.tls.{other}"));
            return None;
        }
    }
    if tls.client_ca_file.is_empty() && !tls.client_keys.is_empty() {
        faults.add("http.tls.client_keys", "needs http.tls.client_ca_file");
    }
    let rules = ClientTlsRules {
        cert_file: folder.join(&tls.cert_file),
        key_file: folder.join(&tls.key_file),
        client_ca_file: Some(&tls.client_ca_file)
            .filter(|file| !file.is_empty())
            .map(|file| folder.join(file)),
        versions: if tls.min_version == "1.3" { vec![&TLS13] } else { vec![&TLS13, &TLS12] },
        client_keys: tls.client_keys.iter().filter_map(|text| client_key(text)).collect(),
    };
    faults.check("http.tls", ClientTls::new(rules))
}

fn peer_tls(
    faults: &mut Faults,
    settings: &Settings,
    cluster_id: Option<&ClusterId>,
    node_id: Option<u64>,
    folder: &Path,
) -> Option<PeerTls> {
    let peer = &settings.peer;
    let ca = faults.file("peer.ca_file", folder, &peer.ca_file);
    let cert = faults.file("peer.cert_file", folder, &peer.cert_file);
    let key = faults.file("peer.key_file", folder, &peer.key_file);
    let own = PeerIdentity {
        cluster_id: cluster_id?.to_string(),
        name: settings.node.name.clone(),
        node_id: node_id?,
    };
    faults.check("peer", PeerTls::from_pem(own, &ca?, &cert?, &key?))
}
