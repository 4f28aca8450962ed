//! Role-based access control: [`MATRIX`] has one [`Rule`] for each kind of operation, and every route has a rule.
//!
//! A rule says which roles are allowed, whether a token that is bound to a museum network or to venues must be bound to
//! the venue in question, whether the command is recorded in the venue's audit log, and to which class of routes the
//! operation belongs, because a quota may apply to one class only. [`Routes::route`](crate::routes::Routes::route) takes a rule with each route, and
//! [`Pages::page`](crate::routes::Pages::page) with each page that is not in the OpenAPI document, so a route without a rule does not compile. Only
//! the health checks have none: [`crate::app::App::new`] adds them separately. The middleware looks the rule up
//! before a handler runs (`auth::authorize`), and [`Call`](crate::call::Call) checks every command and query of the handler against
//! it. `router/tests/http_api/access.rs` tries each route with each role.
//!
//! There are no permissions for individual users.

use std::collections::HashMap;

use http::Method;
use rotunda_booking::command::Role;
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::token::Holder;
use serde::{Deserialize, Serialize};

/// Number of roles.
const ROLES: usize = Role::ALL.len();

/// How a rule treats tokens that are bound to a network or to venues. Tokens without such a binding pass every scope.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// Accepts every token: the data is public, or the path has the secret id of a ticket.
    Any,
    /// Requires that the token covers the venue of the request, by the venue itself or by its network.
    Venue,
    /// Accepts every token, and the handler returns only data of the venues that the token covers.
    Filtered,
    /// Refuses tokens that are bound to venues, because the request concerns all of them. For a token that is bound to
    /// a network, the handler returns and changes only data of that network.
    Network,
    /// Refuses every bound token, because the request concerns the whole cluster.
    Cluster,
}

/// Whose commands are recorded in the venue's audit log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audit {
    /// No commands: the operation changes nothing, or concerns no venue.
    Nobody,
    /// Commands of the staff: counter, manager and operator.
    Staff,
    /// Commands of every caller with a token.
    Token,
}

/// A class of routes. A quota may apply to one class only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum RouteClass {
    /// Reads of small amounts of data.
    Look,
    /// Holds and purchases of places.
    Hold,
    /// Changes of bookings and of what can be booked.
    Change,
    /// Admission at a gate.
    Admit,
    /// Reads of large amounts of data.
    Report,
    /// Administration of the cluster.
    Admin,
    /// Web pages and their files. Only a quota that names this class applies, because the API calls of a page are
    /// charged by themselves.
    Page,
}

impl RouteClass {
    /// Every class.
    pub const ALL: [Self; 7] = [
        Self::Look,
        Self::Hold,
        Self::Change,
        Self::Admit,
        Self::Report,
        Self::Admin,
        Self::Page,
    ];

    /// The class's name in settings and in labels of metrics, such as `look`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Look => "look",
            Self::Hold => "hold",
            Self::Change => "change",
            Self::Admit => "admit",
            Self::Report => "report",
            Self::Admin => "admin",
            Self::Page => "page",
        }
    }
}

/// The access rule of an operation: a row of [`MATRIX`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rule {
    /// The name of the row, such as `HOLD`.
    pub name: &'static str,
    /// Whether each role is allowed, in the order of [`Role::ALL`].
    may: [bool; ROLES],
    /// How the rule treats tokens that are bound to a network or to venues.
    pub scope: Scope,
    /// Which commands are recorded in the audit log.
    pub audit: Audit,
    /// The class of routes whose quotas apply.
    pub class: RouteClass,
}

macro_rules! mark {
    (x) => {
        true
    };
    (-) => {
        false
    };
}

macro_rules! matrix {
    ($( $name:ident [$($mark:tt)*] $scope:ident $audit:ident $class:ident; )*) => {
        $(
            #[doc = concat!("The row `", stringify!($name), "` of [`MATRIX`].")]
            pub const $name: Rule = Rule {
                name: stringify!($name),
                may: [$(mark!($mark)),*],
                scope: Scope::$scope,
                audit: Audit::$audit,
                class: RouteClass::$class,
            };
        )*

        /// Every rule.
        pub const MATRIX: &[Rule] = &[$($name),*];
    };
}

// The columns are in the order of [`Role::ALL`]: visitor (a caller without a token), kiosk, counter, gate, reseller,
// manager, operator. An `x` allows the operation, a `-` forbids it.
//
// MERGE_SCANS receives the scans that a gate made offline, and ANNUL takes back a scan. GATE_BUNDLE is what a gate
// needs to work offline. DRAWERS opens, fills and closes drawers. CANCEL_VISITS cancels all bookings of a day or slot.
// WEBHOOK is for payment providers, which sign their requests instead of sending a token. SEE_ATTENTION lists orders
// that need a person. The other routes of orders use the rows of bookings: placing an order needs HOLD, for example.
// FIND_ORDER finds lost tickets. PAGE is for the web pages, whose API calls are checked by their own rows.
// SEE_SINKS also shows subscriptions. SUBSCRIBE makes, changes and deletes them. REPLAY of a broker needs an operator.
// SEE_CALENDAR shows held and sold places. STAFF lists, issues and revokes the tokens of one venue.
// CHECK_CARD reads the balance of a gift card by its code. Entering a code for an order needs CONFIRM.
matrix! {
    //              V K C G R M O   scope    audit    class
    LIST_VENUES    [x x x x x x x]  Any      Nobody   Look;
    SEE_VENUE      [x x x x x x x]  Any      Nobody   Look;
    LIST_PRODUCTS  [x x x x x x x]  Any      Nobody   Look;
    SEE_SLOTS      [x x x x x x x]  Any      Nobody   Look;
    HOLD           [x x x - x x x]  Venue    Staff    Hold;
    SEE_BOOKING    [x x x - x x x]  Venue    Nobody   Look;
    EXTEND         [x x x - x x x]  Venue    Staff    Change;
    CONFIRM        [x x x - x x x]  Venue    Staff    Hold;
    RELEASE        [x x x - x x x]  Venue    Staff    Change;
    CANCEL         [x x x - x x x]  Venue    Staff    Change;
    REBOOK         [x x x - x x x]  Venue    Staff    Change;
    SEE_TICKET     [x x x x x x x]  Any      Nobody   Look;
    ADMIT          [- - x x - x x]  Venue    Staff    Admit;
    MERGE_SCANS    [- - x x - x x]  Venue    Staff    Admit;
    ANNUL          [- - x x - x x]  Venue    Token    Admit;
    GATE_BUNDLE    [- - x x - x x]  Venue    Nobody   Admit;
    OCCUPANCY      [- - x x - x x]  Venue    Nobody   Admit;
    SEE_KEYS       [x x x x x x x]  Any      Nobody   Look;
    CHANGE_KEYS    [- - - - - x x]  Venue    Staff    Change;
    SEE_DRAWER     [- - x - - x x]  Venue    Nobody   Report;
    DRAWERS        [- - x - - x x]  Venue    Staff    Change;
    SEE_OWED       [- - x - - x x]  Venue    Nobody   Report;
    SETTLE_OWED    [- - x - - x x]  Venue    Staff    Change;
    SEE_LEDGER     [- - - - - x x]  Venue    Nobody   Report;
    SEE_DOCUMENT   [x x x - x x x]  Venue    Nobody   Report;
    TILL_EXPORT    [- - x - - x x]  Venue    Nobody   Report;
    SEE_REPORTS    [- - - - - x x]  Venue    Nobody   Report;
    SEE_EVENTS     [- - - - - x x]  Filtered Nobody   Report;
    SEE_AUDIT      [- - - - - x x]  Venue    Nobody   Report;
    CHANGE_SLOT    [- - - - - x x]  Venue    Staff    Change;
    SEE_CALENDAR   [- - x - - x x]  Venue    Nobody   Report;
    LIST_BOOKINGS  [- - x - - x x]  Venue    Nobody   Report;
    CANCEL_VISITS  [- - - - - x x]  Venue    Staff    Change;
    ERASE_CONTACT  [x x x - x x x]  Venue    Staff    Change;
    SET_CONTACT    [x x x - x x x]  Venue    Staff    Change;
    FIND_ORDER     [x x x - x x x]  Venue    Nobody   Change;
    CHECK_CARD     [x x x - x x x]  Filtered Nobody   Change;
    SEE_CARDS      [- - - - - x x]  Venue    Nobody   Report;
    CHANGE_CARDS   [- - - - - x x]  Venue    Staff    Change;
    PROMO_CODES    [- - - - - x x]  Filtered Staff    Admin;
    WEBHOOK        [x x x x x x x]  Any      Nobody   Change;
    SEE_ATTENTION  [- - x - - x x]  Filtered Nobody   Report;
    SETTLE_REFUND  [- - x - - x x]  Venue    Staff    Change;
    SEE_SINKS      [- - - - - x x]  Filtered Nobody   Report;
    SUBSCRIBE      [- - - - - x x]  Filtered Staff    Admin;
    REPLAY         [- - - - - x x]  Filtered Staff    Admin;
    FORGET_SINK    [- - - - - - x]  Cluster  Staff    Admin;
    SEE_TEMPLATES  [- - - - - x x]  Venue    Nobody   Report;
    SET_TEMPLATES  [- - - - - x x]  Venue    Staff    Admin;
    RECONCILE      [- - - - - - x]  Cluster  Nobody   Admin;
    REKEY_CONTACTS [- - - - - - x]  Cluster  Nobody   Admin;
    IMPORT         [- - - - - - x]  Network  Staff    Admin;
    EXPORT         [- - - - - - x]  Network  Nobody   Admin;
    SEE_CATALOGUE  [- - - - - x x]  Venue    Nobody   Report;
    EDIT_CATALOGUE [- - - - - x x]  Venue    Staff    Admin;
    SEE_CLUSTER    [- - - - - - x]  Cluster  Nobody   Admin;
    CREATE_TOKEN   [- - - - - - x]  Network  Nobody   Admin;
    LIST_TOKENS    [- - - - - - x]  Network  Nobody   Admin;
    REVOKE_TOKEN   [- - - - - - x]  Network  Nobody   Admin;
    STAFF          [- - - - - x x]  Venue    Nobody   Admin;
    SIGN_IN_LINK   [- - - - - x x]  Venue    Nobody   Admin;
    SESSION        [x x x x x x x]  Any      Nobody   Change;
    SEE_LIMITS     [- - - - - - x]  Cluster  Nobody   Admin;
    SET_LIMITS     [- - - - - - x]  Cluster  Nobody   Admin;
    UPGRADE        [- - - - - - x]  Cluster  Nobody   Admin;
    ABOUT          [x x x x x x x]  Any      Nobody   Look;
    PAGE           [x x x x x x x]  Any      Nobody   Page;
}

impl Rule {
    /// Whether this role is allowed.
    #[must_use]
    pub const fn may(&self, role: Role) -> bool {
        self.may[role as usize]
    }

    /// The allowed roles as a list: `manager, operator`.
    #[must_use]
    pub fn roles(&self) -> String {
        let roles = Role::ALL.iter().filter(|role| self.may(**role));
        roles.map(|role| role.as_str()).collect::<Vec<_>>().join(", ")
    }

    /// Whether the holder of a token is allowed, before the venue of the request is known.
    #[must_use]
    pub fn admits(&self, holder: &Holder) -> bool {
        let is_in_scope = match self.scope {
            Scope::Any | Scope::Venue | Scope::Filtered => true,
            Scope::Network => holder.has_all_venues(),
            Scope::Cluster => holder.is_unbound(),
        };
        self.may(holder.role) && is_in_scope
    }

    /// Whether the holder of a token is allowed at this venue.
    #[must_use]
    pub fn admits_at(&self, holder: &Holder, venue: &VenueInfo) -> bool {
        let network = venue.network.as_deref();
        let is_in_scope = match self.scope {
            Scope::Any | Scope::Cluster => true,
            Scope::Venue | Scope::Filtered => holder.is_good_at(&venue.slug, network),
            Scope::Network => holder.is_of(network),
        };
        self.admits(holder) && is_in_scope
    }

    /// Whether a command of this role is recorded in the audit log.
    #[must_use]
    pub const fn records(&self, role: Role) -> bool {
        match self.audit {
            Audit::Nobody => false,
            Audit::Staff => role.is_staff(),
            Audit::Token => !matches!(role, Role::Visitor),
        }
    }
}

/// The rule of each route.
#[derive(Clone, Debug, Default)]
pub struct Rules(HashMap<String, Vec<(Method, Rule)>>);

impl Rules {
    /// The rule of a route, by method and path template.
    pub fn of(&self, method: &Method, path: &str) -> Option<Rule> {
        // HEAD is answered by the handler of GET.
        let method = if method == Method::HEAD { &Method::GET } else { method };
        let of_path = self.0.get(path)?;
        of_path.iter().find(|(known, _)| known == method).map(|(_, rule)| *rule)
    }

    /// Every route and its rule, in no particular order.
    pub fn iter(&self) -> impl Iterator<Item = (&Method, &str, &Rule)> {
        let paths = self.0.iter();
        paths.flat_map(|(path, rules)| rules.iter().map(move |(method, rule)| (method, path.as_str(), rule)))
    }

    pub(crate) fn add(&mut self, method: Method, path: &str, rule: Rule) {
        self.0.entry(path.to_owned()).or_default().push((method, rule));
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rotunda_booking::ids::VenueNo;

    use super::*;

    fn venue(slug: &str, network: Option<&str>) -> VenueInfo {
        VenueInfo {
            number: VenueNo(1),
            slug: slug.to_owned(),
            shard: 1,
            network: network.map(Arc::from),
        }
    }

    fn holder(role: Role, venues: &[&str]) -> Holder {
        Holder {
            name: "anna".into(),
            role,
            network: None,
            venues: venues.iter().map(|venue| (*venue).to_owned()).collect(),
        }
    }

    #[test]
    fn matrix_columns_are_in_the_order_of_roles() {
        for (column, role) in Role::ALL.iter().enumerate() {
            assert_eq!(*role as usize, column);
        }
        assert_eq!(CHANGE_SLOT.roles(), "manager, operator");
        assert_eq!(HOLD.roles(), "visitor, kiosk, counter, reseller, manager, operator");
    }

    #[test]
    fn venue_token_reaches_its_venue_and_public_data() {
        let anna = holder(Role::Counter, &["lisbon-tides"]);
        let (lisbon, porto) = (venue("lisbon-tides", None), venue("porto-light", Some("north")));
        assert!(HOLD.admits_at(&anna, &lisbon));
        assert!(!HOLD.admits_at(&anna, &porto));
        assert!(SEE_SLOTS.admits_at(&anna, &porto));
        assert!(HOLD.admits_at(&holder(Role::Counter, &[]), &porto));
    }

    #[test]
    fn network_token_reaches_its_venues_but_not_the_cluster() {
        let boss = Holder {
            network: Some("north".into()),
            ..holder(Role::Operator, &[])
        };
        let (here, there) = (venue("porto-light", Some("north")), venue("tokyo-paper", Some("south")));
        for rule in [HOLD, SEE_EVENTS, CHANGE_SLOT] {
            assert!(
                rule.admits_at(&boss, &here) && !rule.admits_at(&boss, &there),
                "{}",
                rule.name
            );
            assert!(!rule.admits_at(&boss, &venue("nowhere", None)), "{}", rule.name);
        }
        assert!(SEE_SLOTS.admits_at(&boss, &there));
        assert!(IMPORT.admits(&boss) && !SEE_CLUSTER.admits(&boss));
        let bound = Holder {
            venues: vec!["porto-light".to_owned()],
            ..boss
        };
        assert!(HOLD.admits_at(&bound, &here) && !HOLD.admits_at(&bound, &venue("oslo-ice", Some("north"))));
        assert!(
            SEE_EVENTS.admits_at(&bound, &here) && !SEE_EVENTS.admits_at(&bound, &venue("oslo-ice", Some("north")))
        );
        assert!(!IMPORT.admits(&bound));
    }

    #[test]
    fn venue_token_may_not_import_a_network() {
        assert!(IMPORT.admits(&holder(Role::Operator, &[])));
        assert!(!IMPORT.admits(&holder(Role::Operator, &["lisbon-tides"])));
    }

    #[test]
    fn only_staff_actions_are_audited() {
        let recorded = |rule: Rule| Role::ALL.iter().filter(|role| rule.records(**role)).count();
        assert_eq!((recorded(HOLD), recorded(SEE_AUDIT)), (3, 0));
        let of_all_tokens = Rule {
            audit: Audit::Token,
            ..HOLD
        };
        assert_eq!(recorded(of_all_tokens), Role::ALL.len() - 1);
    }
}
