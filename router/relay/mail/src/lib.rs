//! Composes the mail to buyers: from an event, the order's current state and a venue's templates.
//!
//! A relay calls [`Composer::compose`] for each event of [`EVENT_KINDS`], and sends the result. A router calls
//! [`validate`] before it stores a template, and [`preview`]. This crate has no I/O and no clock.
//!
//! `news` decides what a mail says, `variables` puts that into words, `templates` renders them, and `message` makes
//! the MIME message.

mod calendar_files;
mod composer;
mod goods;
mod input;
mod kind;
mod message;
mod news;
mod notice;
mod preview;
mod qr;
pub mod sample;
mod templates;
mod variables;
mod visits;

pub use self::composer::{ComposeError, Composer, Mail, SettingError};
pub use self::input::{Input, Leg};
pub use self::kind::{EVENT_KINDS, Kind};
pub use self::preview::{Preview, preview, validate};
pub use self::templates::{TemplateError, built_in, template_name};
