//! The text that the demo prints when it is ready: the pages, the processes, the token, and commands to paste.

use std::fmt::Write as _;

use super::first_booking::Offer;
use super::first_order::OrderOffer;
use super::fleet::{Fleet, Kind};
use super::folder::Folder;
use super::pages::{GATE_NAME, Pages};
use crate::{paint, qr_code};

/// The contents of the text.
pub(crate) struct Banner<'a> {
    pub(crate) fleet: &'a Fleet,
    pub(crate) folder: &'a Folder,
    pub(crate) pages: &'a Pages,
    pub(crate) router: &'a str,
    pub(crate) token: &'a str,
    pub(crate) venues: usize,
    pub(crate) shards: u32,
    /// What the curl command books.
    pub(crate) offer: Option<&'a Offer>,
    /// What the commands for an order with an online payment buy.
    pub(crate) order: Option<&'a OrderOffer>,
    /// Process id of the node that leads the offer's shard.
    pub(crate) leader: Option<u32>,
    pub(crate) is_unoptimised: bool,
}

impl Banner<'_> {
    /// Formats the text for stdout.
    pub(crate) fn text(&self) -> String {
        let mut table = paint::table(["process", "pid", "address", "admin (health, metrics)"]);
        for kind in [
            Kind::Router,
            Kind::Node,
            Kind::Relay,
            Kind::Mailbox,
            Kind::PaymentProvider,
        ] {
            for member in self.fleet.of_kind(kind) {
                let (address, admin) = match kind {
                    Kind::Router | Kind::Node => (member.plan.url(), member.plan.admin_url()),
                    Kind::Relay => ("-".to_owned(), member.plan.admin_url()),
                    Kind::Mailbox | Kind::PaymentProvider => (member.plan.url(), "-".to_owned()),
                };
                table.add_row([
                    member.plan.name(),
                    member.pid().map_or_else(|| "-".to_owned(), |pid| pid.to_string()),
                    address,
                    admin,
                ]);
            }
        }
        let nodes = self.fleet.of_kind(Kind::Node).count();
        let program = std::env::args().next().unwrap_or_else(|| "rotunda".to_owned());
        let mut text = self.pages(&program);
        let _ = writeln!(
            text,
            "\n{} venues in {} shards on {nodes} nodes are ready for bookings.\n\n{table}",
            self.venues, self.shards
        );
        let _ = writeln!(text, "\nAdmin token   {}", self.token);
        let _ = writeln!(text, "Data and logs {}", self.folder.path().display());
        match self.offer {
            Some(offer) => {
                let _ = writeln!(text, "\nBook:\n  {}", curl(self.router, offer));
            }
            None => text
                .push_str("\nNo slot of this catalogue can be booked within the next two weeks, so there is no example booking.\n"),
        }
        if let Some(order) = self.order {
            let _ = write!(text, "\n{}", order.commands(self.router));
            if let Some(mailbox) = self.fleet.mailbox_url() {
                let _ = writeln!(text, "The buyer's mail with the tickets arrives at {mailbox}/");
            }
        }
        let _ = writeln!(
            text,
            "\nWatch:\n  ROTUNDA_TOKEN={} {program} status --watch --router {}",
            self.token, self.router
        );
        if let (Some(offer), Some(leader)) = (self.offer, self.leader)
            && nodes >= 3
        {
            let _ = writeln!(
                text,
                "\nKill the leader of {} and book again:\n  kill -9 {leader}",
                offer.venue
            );
        }
        let after = if self.folder.is_kept() {
            "stops all processes and keeps data and logs"
        } else {
            "stops all processes and deletes data and logs"
        };
        if self.is_unoptimised {
            text.push_str("\nThese programs are unoptimised. For full speed: make demo PROFILE=optimised\n");
        }
        let _ = writeln!(text, "\nCtrl-C {after}.");
        text
    }

    /// The addresses of shop, mailbox and staff pages.
    fn pages(&self, program: &str) -> String {
        let Pages { shop, gate, https } = self.pages;
        let mut text = format!("\nShop     {shop}\n");
        if let Some(mailbox) = self.fleet.mailbox_url() {
            let _ = writeln!(text, "Mail     {mailbox}/");
        }
        let Some(gate) = gate else { return text };
        let _ = writeln!(text, "Gate     {}", gate.link);
        let _ = writeln!(text, "Counter  {}", gate.counter);
        let _ = writeln!(text, "Manager  {}", gate.manager);
        let site = https.as_ref().map(|url| format!(" --site {url}")).unwrap_or_default();
        let _ = writeln!(
            text,
            "\nA browser has one session. The admin token opens all staff pages, at {shop}staff/office\nEach link \
             works once, within 15 minutes. For another one:\n  ROTUNDA_TOKEN={} {program} token link \
             '{GATE_NAME}' --venue {} --router {}{site}",
            self.token, gate.venue, self.router
        );
        // A phone cannot open a loopback address, so the QR code is of use only with HTTPS.
        if let Some(code) = https.as_ref().and_then(|_| qr_code::draw(&gate.link, paint::colour())) {
            let _ = writeln!(text, "\n{code}");
        }
        text
    }
}

/// A curl command that creates a booking. It contains an idempotency key, so pasting it twice creates only one booking.
fn curl(router: &str, offer: &Offer) -> String {
    // The body contains only ids of the catalogue, which have no quotes.
    format!(
        "curl -sS {router}/v1/bookings -H 'Content-Type: application/json' -H 'Idempotency-Key: {}' -d '{}'",
        uuid::Uuid::new_v4(),
        offer.body()
    )
}
