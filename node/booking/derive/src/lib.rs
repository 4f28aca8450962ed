//! `#[derive(Wire)]`, which `rotunda_booking::codec::wire` exports next to its trait. `declaration` reads and checks a
//! type, and `expand` writes the implementation. Generic types and irregular layouts implement the trait by hand.

mod declaration;
mod expand;
#[cfg(test)]
mod tests;

use proc_macro::TokenStream;
use syn::{DeriveInput, parse_macro_input};

use crate::declaration::Declaration;

/// Derives the binary layout of a struct or an enum.
///
/// **The order in which fields are declared is the stored layout.** Logs, rows and backups depend on it, so never
/// reorder, remove or retype a field of a released type, and insert only *added fields*. `layouts.txt` lists every
/// derived layout, and a test fails if one changes. The order of variants does not matter.
///
/// A struct is encoded as its fields. An enum is encoded as the number of its variant in one byte, followed by the
/// variant's fields. Each variant states its number, as `#[wire(25)]` or as its discriminant, `Web = 0`.
///
/// # Versions
/// In an enum that is part of a command, however deeply nested, each variant also states the first version of the rules
/// under which a command may contain it: `#[wire(25, since = V3)]`, or `#[wire(since = V3)]` next to a discriminant.
/// `codec::check_command` returns the highest version that it meets. A missing version is a compile error.
///
/// # Added fields
/// A released type can gain a field with `#[wire(added = TAG)]`. While the field has its default value it takes no
/// byte, so the released layout stays. Any other value is written behind a mark with the tag, and needs `Rules::V4`.
/// No length or flag looks like a mark, so the field must stand before one that begins with either; the compiler
/// checks that. Structs that users of the client library construct get no such field: their code would not compile.
///
/// # Irregular variants
/// `#[wire(with = module)]` leaves a variant's bytes to two functions. Such a variant may have several forms, each with
/// a `#[wire(..)]` of its own.
///
/// - `module::write(writer, numbers, fields..)` writes one of the variant's numbers, and the fields.
/// - `module::read(reader, form)` returns the fields, as a tuple if there are several. `form` is the index of the
///   number that was read.
#[proc_macro_derive(Wire, attributes(wire))]
pub fn derive_wire(input: TokenStream) -> TokenStream {
    let input = parse_macro_input!(input as DeriveInput);
    Declaration::of(&input)
        .map_or_else(syn::Error::into_compile_error, |declaration| {
            expand::implementation(&input.ident, &declaration)
        })
        .into()
}
