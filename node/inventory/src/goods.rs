//! Goods in bookings: items, donations and gift cards. They are stored in the booking's row. [`rotunda_booking::goods`]
//! has the types.

mod apply;
#[cfg(test)]
pub(crate) mod script;

pub(crate) use self::apply::{
    issue_gift_cards, must_be_cancellable, must_have_no_gift_card, price, withdraw_gift_cards,
};
