//! The arguments of `guardian init` and `guardian add-member`.

use super::options::InitOptions;
use crate::args::cluster_id;
use crate::http_certificate::HttpCertificateArgs;
use clap::Args;
use domain::ClusterId;
use std::net::IpAddr;
use std::path::PathBuf;

/// `guardian init`.
#[derive(Args, Debug)]
pub struct InitArgs {
    /// Cluster id: 1 to 63 characters a-z, 0-9 and -, such as `prod`. Default: random.
    #[arg(long, value_name = "ID", value_parser = cluster_id)]
    pub cluster_id: Option<ClusterId>,
    /// Folder to create. If it exists, it must be empty.
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
    /// A member, such as `node1=10.0.0.1:9080=http://10.0.0.1:8080`. Repeat the option for each member, at most 7.
    #[arg(long = "member", required = true, value_name = "NAME=PEER_ADDR=API_URL", value_parser = member)]
    pub members: Vec<NewMemberArg>,
    /// Address on which members listen for clients. Default: all addresses with TLS or with
    /// `--set http.allow_plaintext=true`, and otherwise 127.0.0.1.
    #[arg(long, value_name = "IP")]
    pub http_listen: Option<IpAddr>,
    /// TLS, the identity database and backups.
    #[command(flatten)]
    pub options: InitOptions,
}

/// `guardian add-member`.
#[derive(Args, Debug)]
pub struct AddMemberArgs {
    /// Folder that `guardian init` created, with `ca/ca.key` and the folder of at least one member.
    #[arg(long, value_name = "DIR")]
    pub cluster: PathBuf,
    /// The new member, such as `node4=10.0.0.4:9080=http://10.0.0.4:8080`. Its folder is created in the cluster's
    /// folder.
    #[arg(long, value_name = "NAME=PEER_ADDR=API_URL", value_parser = member)]
    pub member: NewMemberArg,
    /// Address on which the member listens for clients. Default: all addresses if the cluster has TLS or
    /// `http.allow_plaintext`, and otherwise 127.0.0.1.
    #[arg(long, value_name = "IP")]
    pub http_listen: Option<IpAddr>,
    /// A certificate of your own.
    #[command(flatten)]
    pub certificate: HttpCertificateArgs,
}

/// A member on the command line, without an id.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NewMemberArg {
    /// The name; also the name of its folder.
    pub name: String,
    /// `host:port` for peers.
    pub peer_addr: String,
    /// The URL for clients.
    pub api_url: String,
}

fn member(text: &str) -> Result<NewMemberArg, String> {
    let mut parts = text.splitn(3, '=').map(str::to_owned);
    match (parts.next(), parts.next(), parts.next()) {
        (Some(name), Some(peer_addr), Some(api_url)) => Ok(NewMemberArg { name, peer_addr, api_url }),
        _ => Err("expected NAME=PEER_ADDR=API_URL".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn member_arguments_need_three_parts() {
        let parsed = member("a=10.0.0.1:9080=http://h:8080/?x=1").expect("three parts");
        assert_eq!(parsed.api_url, "http://h:8080/?x=1");
        assert!(member("a=10.0.0.1:9080").is_err());
    }
}
