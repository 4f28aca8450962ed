//! The visitors' shop. [`answer`] passes a [`Visit`] to the module of its page.
//!
//! Pages that caches may share never contain an idempotency key: callers without a token are known by their key alone,
//! so everybody who received that copy would share one order. Forms are sent with POST and answered with a redirect,
//! also when the API refuses them, so that reloading and the back button repeat nothing.

mod amount;
mod choices;
mod conditions;
mod extras;
mod failure;
mod fees;
mod form;
mod gift_card;
mod hold;
mod home;
mod layout;
mod month;
mod museum;
mod offer;
mod opening;
mod order;
mod passes;
mod people;
mod plate;
mod prices;
mod release;
mod schedule;
mod selection;
mod times;
mod visit;
mod window;

use http::header::{ACCEPT_LANGUAGE, VARY};
use http::{HeaderMap, StatusCode};
use rotunda_languages::Language;

pub(crate) use visit::Visit;

use crate::api::Failure;
use crate::response::{self, Response, ResponseExt as _};
use crate::route::Page;

type Outcome = Result<Response, Failure>;

pub(crate) async fn answer(visit: &Visit<'_>) -> Response {
    let outcome = match visit.page {
        Page::Home => home::show(visit).await,
        Page::Museum => museum::show(visit).await,
        Page::Form => form::show(visit).await,
        Page::Hold => hold::place(visit).await,
        Page::Review => hold::review(visit).await,
        Page::GiftCardForm => gift_card::show(visit).await,
        Page::BuyGiftCard => gift_card::buy(visit).await,
        Page::PassForm => passes::show(visit).await,
        Page::BuyPass => passes::buy(visit).await,
        Page::Lookup => Ok(order::lookup::show(visit).await),
        Page::FindOrder => order::lookup::find(visit).await,
        Page::Return => order::lookup::return_from_payment(visit).await,
        Page::Order => order::show(visit).await,
        Page::Pay => order::pay::pay(visit).await,
        Page::EnterCode => order::codes::enter(visit).await,
        Page::Extend => order::held::extend(visit).await,
        Page::Release => order::held::release(visit).await,
        Page::ChangeForm => order::change::show(visit).await,
        Page::Change => order::change::change(visit).await,
        Page::CancelForm => order::cancel::show(visit).await,
        Page::Cancel => order::cancel::cancel(visit).await,
        Page::CalendarFile => order::calendar_file::download(visit).await,
        Page::Invoices => order::invoices::show(visit).await,
        Page::SaveRecipient => order::invoices::save(visit).await,
        Page::InvoiceFile => order::invoices::download(visit).await,
        Page::Missing => Err(Failure::NotFound),
    };
    outcome.unwrap_or_else(|failure| failure::page(visit, &failure))
}

/// Leads to the shop in the browser's language.
pub(crate) fn redirect_to_language(headers: &HeaderMap) -> Response {
    let accepted = headers.get(ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
    let home = format!("/shop/{}", Language::negotiate(accepted.unwrap_or_default()).tag);
    response::redirect(StatusCode::TEMPORARY_REDIRECT, &home).with(VARY, "accept-language")
}
