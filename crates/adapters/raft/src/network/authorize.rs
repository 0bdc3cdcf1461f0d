//! Authorisation of peers. Every call has metadata that names the cluster, the sending node and the target node. The
//! server checks this metadata against the certificate of the connection.

use std::sync::Arc;

use rustls_pki_types::CertificateDer;
use tonic::metadata::{Ascii, MetadataMap, MetadataValue};
use tonic::service::Interceptor;
use tonic::{Request, Status};

use super::listener::PeerCertificate;
use super::tls::{certificate_names, node_dns_name, node_label, server_name};
use super::{ANY_NODE, PeerHandler, PeerTls, TlsError, WIRE_VERSION, peer_dns_name};
use crate::type_config::NodeId;

const CLUSTER: &str = "guardian-cluster";
const FROM: &str = "guardian-from";
const NAME: &str = "guardian-name";
const TO: &str = "guardian-to";
const WIRE: &str = "guardian-wire";

/// Adds the metadata to every call to one peer.
#[derive(Clone, Debug)]
pub(super) struct Stamp {
    cluster: MetadataValue<Ascii>,
    from: MetadataValue<Ascii>,
    name: MetadataValue<Ascii>,
    to: MetadataValue<Ascii>,
}

impl Stamp {
    pub(super) fn new(tls: &PeerTls, to: NodeId) -> Result<Self, TlsError> {
        let ascii = |text: &str| -> Result<MetadataValue<Ascii>, TlsError> {
            text.parse().map_err(|_| TlsError::BadName(text.to_owned()))
        };
        Ok(Self {
            cluster: ascii(tls.cluster_id())?,
            from: tls.node_id().into(),
            name: ascii(tls.name())?,
            to: to.into(),
        })
    }
}

impl Interceptor for Stamp {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        let metadata = request.metadata_mut();
        metadata.insert(CLUSTER, self.cluster.clone());
        metadata.insert(FROM, self.from.clone());
        metadata.insert(NAME, self.name.clone());
        metadata.insert(TO, self.to.clone());
        metadata.insert(WIRE, WIRE_VERSION.into());
        Ok(request)
    }
}

/// The sender of a request, as proven by its certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Sender(pub(super) NodeId);

impl Sender {
    pub(super) fn of<T>(request: &Request<T>) -> Result<Self, Status> {
        let sender = request.extensions().get::<Self>().copied();
        sender.ok_or_else(|| Status::internal("the call was not authorised"))
    }

    /// Refuses a message that was sent on behalf of another node.
    pub(super) fn must_be(self, node_id: NodeId) -> Result<(), Status> {
        if self.0 == node_id {
            Ok(())
        } else {
            Err(Status::permission_denied(format!(
                "node {} sent a message on behalf of node {node_id}",
                self.0
            )))
        }
    }
}

/// Admits only calls that are addressed to this node and come from nodes with a certificate of this cluster.
#[derive(Clone)]
pub(super) struct Authorize {
    cluster_id: Arc<str>,
    node_id: NodeId,
    handler: Arc<dyn PeerHandler>,
}

impl Authorize {
    pub(super) fn new(tls: &PeerTls, handler: Arc<dyn PeerHandler>) -> Self {
        Self { cluster_id: tls.cluster_id().into(), node_id: tls.node_id(), handler }
    }

    fn sender(&self, request: &Request<()>) -> Result<Sender, Status> {
        let metadata = request.metadata();
        let wire = number(metadata, WIRE)?;
        if wire != u64::from(WIRE_VERSION) {
            return Err(Status::failed_precondition(format!(
                "wire version {wire} is not supported, only {WIRE_VERSION}"
            )));
        }
        if text(metadata, CLUSTER)? != &*self.cluster_id {
            return Err(Status::failed_precondition("the call is for another cluster"));
        }
        if ![ANY_NODE, self.node_id].contains(&number(metadata, TO)?) {
            return Err(Status::failed_precondition("the call is for another node"));
        }

        // The metadata only claims a sender. It is checked against the certificate.
        let from = number(metadata, FROM)?;
        let certificate = request
            .extensions()
            .get::<PeerCertificate>()
            .and_then(|peer| peer.0.as_ref())
            .ok_or_else(|| Status::permission_denied("the peer has no certificate"))?;
        let name = text(metadata, NAME)?;
        if !self.names_node(certificate, from)? {
            self.check_name(certificate, from, name)?;
        }
        Ok(Sender(from))
    }

    /// Whether the certificate names the node id, as older certificates do (`node-3` for the id 3). If a member with
    /// another id happens to be named `node-3`, the certificate is that member's, and the result is `false`.
    fn names_node(&self, certificate: &CertificateDer<'_>, node: NodeId) -> Result<bool, Status> {
        let is_named = proves(certificate, node_dns_name(&self.cluster_id, node))?;
        Ok(is_named && self.handler.member_id(&node_label(node)).is_none_or(|owner| owner == node))
    }

    /// Checks that the certificate names a member, and that the sender has that member's current node id.
    fn check_name(&self, certificate: &CertificateDer<'_>, from: NodeId, name: &str) -> Result<(), Status> {
        if !proves(certificate, peer_dns_name(&self.cluster_id, name))? {
            let refusal = "the peer's certificate does not name the member that it claims to be";
            return Err(Status::permission_denied(refusal));
        }
        match self.handler.member_name(from) {
            Some(known) if known != name => {
                Err(Status::permission_denied(format!("node {from} is the member {known}, not {name}")))
            }
            // An unknown node id is accepted: the member may be new, and this node may be lagging.
            _ => Ok(()),
        }
    }
}

impl Interceptor for Authorize {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        let sender = self.sender(&request)?;
        request.extensions_mut().insert(sender);
        Ok(request)
    }
}

/// Whether the certificate has this DNS name.
fn proves(certificate: &CertificateDer<'_>, dns_name: String) -> Result<bool, Status> {
    let name = server_name(dns_name).map_err(|cause| Status::invalid_argument(cause.to_string()))?;
    Ok(certificate_names(certificate, &name).is_ok())
}

fn text<'a>(metadata: &'a MetadataMap, key: &str) -> Result<&'a str, Status> {
    metadata
        .get(key)
        .and_then(|value| value.to_str().ok())
        .ok_or_else(|| Status::failed_precondition(format!("the metadata {key} is missing")))
}

fn number(metadata: &MetadataMap, key: &str) -> Result<u64, Status> {
    let value = text(metadata, key)?;
    value.parse().map_err(|_| Status::failed_precondition(format!("the metadata {key} is not a number")))
}
