//! The addresses and command lines of the demo's processes.

use std::path::Path;

use rotunda_contacts::key_file;
use rotunda_tls::identity::Role;

use super::certificates::Certificates;
use super::fleet::{Kind, Plan};
use super::{payment_provider, ports};
use crate::args::DemoArguments;
use crate::binaries::Binaries;
use crate::failure::Failure;

/// With these two settings, followers replace a dead leader after 360 to 480 ms: they wait for the end of its lease
/// (240 ms), and then for a random time of 120 to 240 ms.
const HEARTBEAT_MS: &str = "50";
const ELECTION_MS: &str = "120-240";

/// How to start the demo's processes.
pub(super) struct Plans {
    pub(super) nodes: Vec<Plan>,
    pub(super) routers: Vec<Plan>,
    /// `None` if its program is missing.
    pub(super) payment_provider: Plan,
}

/// Plans all processes. Writes the settings of the payment provider, and the keys that encrypt e-mail addresses.
pub(super) fn plan(
    arguments: &DemoArguments,
    binaries: &Binaries,
    folder: &Path,
    token: &str,
    certificates: Option<&Certificates>,
) -> Result<Plans, Failure> {
    // Two addresses for each node and router, and one for the payment provider.
    let count = usize::try_from(2 * (arguments.nodes + arguments.routers) + 1).unwrap_or_default();
    let mut addresses = ports::free(count)?.into_iter();
    let mut address = || addresses.next().ok_or_else(|| Failure::failed("too few free ports"));
    let mut nodes = Vec::new();
    for id in 1..=arguments.nodes {
        nodes.push(Plan {
            kind: Kind::Node,
            id,
            program: binaries.node.clone(),
            arguments: Vec::new(),
            environment: Vec::new(),
            address: address()?,
            admin: address()?,
            secured: certificates.is_some(),
            data: Some(folder.join(format!("node-{id}"))),
            log: folder.join(format!("node-{id}.log")),
        });
    }
    let peers: Vec<String> = nodes.iter().map(|node| format!("{}={}", node.id, node.url())).collect();
    for node in &mut nodes {
        node.arguments = node_arguments(arguments, node, &peers);
        let flags = certificates.map(|certificates| certificates.flags(&Role::Node(node.id)));
        node.arguments.extend(flags.unwrap_or_default());
    }
    let contact_keys = folder.join("contact-keys");
    key_file::add_key(&contact_keys, &jiff::Zoned::now().date().to_string())?;
    let contact_keys = contact_keys.display().to_string();
    let mut routers = Vec::new();
    for id in 1..=arguments.routers {
        let (address, admin) = (address()?, address()?);
        let mut flags = owned(&["--http", &address.to_string(), "--admin", &admin.to_string()]);
        for node in &nodes {
            flags.extend(owned(&["--node", &node.url()]));
        }
        flags.extend(owned(&["--contact-keys-file", &contact_keys]));
        if let (1, Some(https), Some(cert), Some(key)) =
            (id, &arguments.https, &arguments.https_cert, &arguments.https_key)
        {
            flags.extend(owned(&["--https", &https.listen.to_string()]));
            flags.extend(owned(&["--https-cert", &cert.display().to_string()]));
            flags.extend(owned(&["--https-key", &key.display().to_string()]));
        }
        let tls_flags = certificates.map(|certificates| certificates.flags(&Role::Router(id.to_string())));
        flags.extend(tls_flags.unwrap_or_default());
        routers.push(Plan {
            kind: Kind::Router,
            id,
            program: binaries.router.clone(),
            arguments: flags,
            environment: vec![("ROTUNDA_ADMIN_TOKEN".to_owned(), token.to_owned())],
            address,
            admin,
            secured: false,
            data: None,
            log: folder.join(format!("router-{id}.log")),
        });
    }
    let webhook_receiver = routers.first().map(Plan::url).unwrap_or_default();
    let (payment_provider, settings) = payment_provider::plan(folder, address()?, &webhook_receiver)?;
    for router in &mut routers {
        router
            .arguments
            .extend(owned(&["--config", &settings.display().to_string()]));
    }
    Ok(Plans {
        nodes,
        routers,
        payment_provider,
    })
}

fn node_arguments(arguments: &DemoArguments, node: &Plan, peers: &[String]) -> Vec<String> {
    let data = node.data.clone().unwrap_or_default().display().to_string();
    // Two nodes get one replica of each shard: with two replicas, a shard would stop if either node failed.
    let replication = arguments.nodes.min(3) - u32::from(arguments.nodes == 2);
    let mut flags = owned(&["--node-id", &node.id.to_string(), "--cluster", "demo", "--data", &data]);
    flags.extend(owned(&[
        "--grpc",
        &node.address.to_string(),
        "--admin",
        &node.admin.to_string(),
    ]));
    flags.extend(owned(&[
        "--shards",
        &arguments.shards.to_string(),
        "--replication",
        &replication.to_string(),
    ]));
    flags.extend(owned(&["--heartbeat-ms", HEARTBEAT_MS, "--election-ms", ELECTION_MS]));
    for peer in peers {
        flags.extend(owned(&["--peer", peer]));
    }
    flags
}

fn owned(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| (*word).to_owned()).collect()
}
