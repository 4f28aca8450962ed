//! Authorizes gRPC calls by the caller's certificate. In a cluster with certificates every call passes [`guard`], which
//! refuses a call unless a line of [`PERMISSIONS`] allows it. Only nodes may call the Raft service, each only under its
//! own id.

use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use axum::response::Response;
use rotunda_protocol::proto::{
    admin::{admin_server, joining_server},
    booking::booking_server,
    placement::{placement_server, reports_server},
    raft::raft_server,
};
use rotunda_raft::peer::FROM_HEADER;
use rotunda_tls::identity::{Identity, Role};
use tonic::Status;
use tonic::codegen::http::HeaderMap;
use tonic::service::Routes;

use super::connections::CallerInfo;

/// The kind of a caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Nodes,
    Routers,
    Clients,
}

use Kind::{Clients, Nodes, Routers};

impl Kind {
    fn of(role: &Role) -> Self {
        match role {
            Role::Node(_) => Nodes,
            Role::Router(_) => Routers,
            Role::Client(_) => Clients,
        }
    }
}

/// Service, method, and the kinds of callers that may call it. The first matching line counts; an empty method stands
/// for all methods. Clients are tools that an operator has made a certificate for. They may do what a router may, and
/// also read logs and rows, record backups, add and remove nodes, and move replicas and leaders.
const PERMISSIONS: &[(&str, &str, &[Kind])] = &[
    (raft_server::SERVICE_NAME, "", &[Nodes]),
    (booking_server::SERVICE_NAME, "", &[Routers, Clients]),
    (admin_server::SERVICE_NAME, "RegisterNode", &[Nodes]),
    // Nodes compare their replicas, and ask each other for the version that they run.
    (admin_server::SERVICE_NAME, "Status", &[Nodes, Routers, Clients]),
    // The leader of the meta group polls the nodes and transfers leaderships, and other nodes confirm their maps with it.
    (reports_server::SERVICE_NAME, "", &[Nodes]),
    (admin_server::SERVICE_NAME, "TransferLeader", &[Nodes, Clients]),
    (admin_server::SERVICE_NAME, "ReadPoint", &[Nodes, Clients]),
    (placement_server::SERVICE_NAME, "", &[Clients]),
    (admin_server::SERVICE_NAME, "ReadLog", &[Clients]),
    // For backups, which contain secrets, and for replacing nodes. The `rotunda` command calls these methods itself,
    // with a client's certificate, since there may be no router.
    (admin_server::SERVICE_NAME, "ReadRows", &[Clients]),
    (admin_server::SERVICE_NAME, "RecordBackup", &[Clients]),
    (admin_server::SERVICE_NAME, "RemoveNode", &[Clients]),
    (admin_server::SERVICE_NAME, "AddNode", &[Clients]),
    (joining_server::SERVICE_NAME, "", &[Nodes]),
    (admin_server::SERVICE_NAME, "", &[Routers, Clients]),
    ("grpc.health.v1.Health", "", &[Nodes, Routers, Clients]),
];

/// Adds the authorization to `routes`.
pub fn guard(routes: Routes) -> Routes {
    let authorized = from_fn(|request: Request, next: Next| async move {
        match authorize(request.extensions().get(), request.uri().path(), request.headers()) {
            Ok(()) => next.run(request).await,
            Err(refused) => {
                tracing::warn!(path = request.uri().path(), "a call was refused: {}", refused.message());
                refused.into_http::<axum::body::Body>() as Response
            }
        }
    });
    Routes::from(routes.into_axum_router().layer(authorized))
}

fn authorize(caller_info: Option<&CallerInfo>, path: &str, headers: &HeaderMap) -> Result<(), Status> {
    let Some(caller) = caller_info.and_then(|caller_info| caller_info.identity.as_ref()) else {
        return Err(Status::unauthenticated("the caller presented no certificate"));
    };
    let (service, method) = path.trim_start_matches('/').split_once('/').unwrap_or((path, ""));
    let permission = PERMISSIONS
        .iter()
        .find(|(of, only, _)| *of == service && (only.is_empty() || *only == method));
    if !permission.is_some_and(|(_, _, may)| may.contains(&Kind::of(&caller.role))) {
        return Err(Status::permission_denied(format!(
            "{caller} may not call {path}: its certificate does not allow it"
        )));
    }
    if service == raft_server::SERVICE_NAME {
        check_node_identity(caller, headers)?;
    }
    Ok(())
}

/// Checks that the node id in the metadata is that of the certificate.
fn check_node_identity(caller: &Identity, headers: &HeaderMap) -> Result<(), Status> {
    let says = headers
        .get(FROM_HEADER)
        .and_then(|value| value.to_str().ok())
        .unwrap_or("");
    match caller.role {
        Role::Node(id) if id.to_string() == says => Ok(()),
        _ => Err(Status::permission_denied(format!(
            "{caller} claims to be node {says}: give that node its own certificate"
        ))),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use super::*;

    fn is_allowed(role: &str, path: &str, from: &str) -> bool {
        let identity = Some(Identity::parse(&format!("{role}.c.rotunda")).unwrap());
        let caller_info = CallerInfo {
            identity,
            address: None,
        };
        let mut headers = HeaderMap::new();
        headers.insert(FROM_HEADER, from.parse().unwrap());
        authorize(Some(&caller_info), path, &headers).is_ok()
    }

    #[test]
    fn only_nodes_call_raft_and_only_under_their_own_id() {
        let exchange = "/rotunda.raft.v1.Raft/Exchange";
        assert!(is_allowed("node-2", exchange, "2"));
        for (role, from) in [
            ("node-2", "1"),
            ("node-2", ""),
            ("node-2", "02"),
            ("router-a", "1"),
            ("client-a", "1"),
        ] {
            assert!(!is_allowed(role, exchange, from), "{role} as {from}");
        }
    }

    #[test]
    fn each_role_may_call_only_its_methods() {
        for (path, may) in [
            ("/rotunda.booking.v1.Booking/Submit", [false, true, true]),
            ("/rotunda.booking.v1.Booking/Query", [false, true, true]),
            ("/rotunda.admin.v1.Admin/WatchMap", [false, true, true]),
            ("/rotunda.admin.v1.Admin/CreateToken", [false, true, true]),
            ("/rotunda.admin.v1.Admin/RegisterNode", [true, false, false]),
            ("/rotunda.admin.v1.Admin/Status", [true, true, true]),
            ("/rotunda.admin.v1.Admin/TransferLeader", [true, false, true]),
            ("/rotunda.admin.v1.Admin/ReadPoint", [true, false, true]),
            ("/rotunda.placement.v1.Placement/Change", [false, false, true]),
            ("/rotunda.placement.v1.Reports/Report", [true, false, false]),
            ("/rotunda.admin.v1.Admin/ReadLog", [false, false, true]),
            ("/rotunda.admin.v1.Admin/ReadRows", [false, false, true]),
            ("/rotunda.admin.v1.Admin/RecordBackup", [false, false, true]),
            ("/rotunda.admin.v1.Admin/RemoveNode", [false, false, true]),
            ("/rotunda.admin.v1.Joining/Standing", [true, false, false]),
            ("/grpc.health.v1.Health/Check", [true, true, true]),
            ("/rotunda.raft.v2.Raft/Exchange", [false, false, false]),
            ("/", [false, false, false]),
        ] {
            let found = ["node-1", "router-a", "client-a"].map(|role| is_allowed(role, path, "1"));
            assert_eq!(found, may, "{path}");
        }
    }

    #[test]
    fn a_caller_without_a_certificate_is_refused() {
        let headers = HeaderMap::new();
        let nobody = CallerInfo {
            identity: None,
            address: None,
        };
        for caller_info in [None, Some(&nobody)] {
            let refused = authorize(caller_info, "/grpc.health.v1.Health/Check", &headers).unwrap_err();
            assert_eq!(refused.code(), tonic::Code::Unauthenticated);
        }
    }
}
