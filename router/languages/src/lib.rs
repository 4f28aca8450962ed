//! What the shop and mail share: the languages with their texts, dates and money, the names of ticket types, and
//! calendar files. All results are plain text, which a template still escapes.

pub mod calendar;
mod formats;
mod language;
pub mod terms;
mod texts;
mod units;
mod validity;

/// For [`t!`].
#[doc(hidden)]
pub use fluent_bundle::FluentArgs;

pub use self::formats::Currency;
pub use self::language::{LANGUAGES, Language};
pub use self::units::UnitNaming;
pub use self::validity::PassValidity;
