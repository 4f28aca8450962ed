//! How one client of a benchmark sends its requests: HTTP to the router, or commands by gRPC to the nodes.

mod grpc;
mod http;

use rotunda_booking::ids::BookingId;

pub use self::grpc::GrpcClient;
pub(super) use self::grpc::{DEADLINE, hold, response_from_library, response_from_node};
pub use self::http::HttpClient;
use super::inventory::Target;
use super::samples::RequestResult;

/// The response to a request, reduced to what clients and the audit need.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Response {
    /// Success, refusal or failure.
    pub result: RequestResult,
    /// Shard and index of the log entry that contains the command.
    pub commit: Option<(u64, u64)>,
    /// The booking that a hold created.
    pub booking: Option<BookingId>,
    /// Vacancies, if a hold was refused as sold out.
    pub left: Option<u32>,
}

impl Response {
    /// A response without booking or log entry.
    #[must_use]
    pub fn without_details(result: RequestResult) -> Self {
        Response {
            result,
            commit: None,
            booking: None,
            left: None,
        }
    }
}

/// The connection of one client.
pub enum ApiClient {
    /// HTTP on a connection of its own to the router.
    Http(Box<HttpClient>),
    /// gRPC streams to the nodes, which the clients of a process share.
    Grpc(GrpcClient),
}

impl ApiClient {
    /// Reads the availability of the slot's product on the slot's day.
    pub async fn look(&mut self, target: &Target) -> Response {
        match self {
            ApiClient::Http(http) => http.look(target).await,
            ApiClient::Grpc(grpc) => grpc.look(target).await,
        }
    }

    /// Holds `target.min_quantity + more` places.
    pub async fn hold(&mut self, target: &Target, more: u32) -> Response {
        match self {
            ApiClient::Http(http) => http.hold(target, more).await,
            ApiClient::Grpc(grpc) => grpc.hold(target, more).await,
        }
    }

    /// Confirms a hold.
    pub async fn confirm(&mut self, booking: BookingId) -> Response {
        match self {
            ApiClient::Http(http) => http.change(booking, "confirm").await,
            ApiClient::Grpc(grpc) => grpc.confirm(booking).await,
        }
    }

    /// Releases a hold.
    pub async fn release(&mut self, booking: BookingId) -> Response {
        match self {
            ApiClient::Http(http) => http.change(booking, "release").await,
            ApiClient::Grpc(grpc) => grpc.release(booking).await,
        }
    }
}
