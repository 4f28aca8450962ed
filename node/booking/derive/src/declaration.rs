//! Reads a type with its `#[wire(..)]` attributes, and refuses missing and duplicate numbers and missing versions. It
//! cannot see whether an enum without any version is part of a command; `Layout::assert_versioned` checks that.

use syn::parse::ParseStream;
use syn::{Attribute, Data, DeriveInput, Error, Expr, Field, Fields, Ident, Lit, LitInt, Path, Result, Token};

const USAGE: &str = "write `#[wire(25)]`, `#[wire(25, since = V3)]` or `#[wire(with = module)]`";
const MISPLACED: &str = "this `#[wire(..)]` belongs on a variant; a field can only have `#[wire(added = TAG)]`";

/// A type whose layout can be derived.
pub(crate) enum Declaration<'a> {
    Struct(&'a Fields),
    Enum(Vec<Variant<'a>>),
}

pub(crate) struct Variant<'a> {
    pub(crate) name: &'a Ident,
    pub(crate) fields: &'a Fields,
    /// Exactly one, unless the variant is handwritten.
    pub(crate) forms: Vec<Form>,
    /// The module that writes and reads a handwritten variant.
    pub(crate) with: Option<Path>,
}

/// A number of a variant.
pub(crate) struct Form {
    pub(crate) number: u8,
    /// A variant of `Rules`.
    pub(crate) since: Option<Ident>,
}

impl<'a> Declaration<'a> {
    pub(crate) fn of(input: &'a DeriveInput) -> Result<Self> {
        let refuse = |message| Err(Error::new(input.ident.span(), message));
        if !input.generics.params.is_empty() {
            return refuse("`Wire` cannot be derived for a generic type; implement it by hand");
        }
        refuse_attributes(&input.attrs)?;
        match &input.data {
            Data::Struct(data) if data.fields.is_empty() => {
                refuse("every value must take at least one byte; add a field such as `reserved: u8`")
            }
            Data::Struct(data) => {
                check_added(&data.fields)?;
                Ok(Self::Struct(&data.fields))
            }
            Data::Enum(data) => {
                let variants = data.variants.iter().map(Variant::of).collect::<Result<Vec<_>>>()?;
                check_numbers(&variants)?;
                check_versions(&variants)?;
                Ok(Self::Enum(variants))
            }
            Data::Union(_) => refuse("`Wire` cannot be derived for a union; use an enum"),
        }
    }
}

impl<'a> Variant<'a> {
    fn of(variant: &'a syn::Variant) -> Result<Self> {
        let name = &variant.ident;
        let refuse = |message: &str| Error::new(name.span(), format!("`{name}` {message}"));
        let no_number = || refuse("has no number; add `#[wire(N)]` with a number that this enum has never used");
        check_added(&variant.fields)?;
        let discriminant = match &variant.discriminant {
            None => None,
            Some((_, Expr::Lit(expression))) if let Lit::Int(number) = &expression.lit => Some(byte(number)?),
            Some(_) => return Err(refuse("has a computed discriminant; write the number itself")),
        };
        let (mut forms, mut with) = (Vec::new(), None);
        for attribute in wire_attributes(&variant.attrs) {
            let arguments = attribute.parse_args_with(Arguments::parse)?;
            if arguments.number.is_some() && discriminant.is_some() {
                return Err(refuse(
                    "has its discriminant as number; remove the one in `#[wire(..)]`",
                ));
            }
            if arguments.number.is_some() || arguments.since.is_some() {
                forms.push(Form {
                    number: arguments.number.or(discriminant).ok_or_else(no_number)?,
                    since: arguments.since,
                });
            }
            with = arguments.with.or(with);
        }
        if forms.is_empty() {
            let number = discriminant.ok_or_else(no_number)?;
            forms.push(Form { number, since: None });
        }
        if forms.len() > 1 && with.is_none() {
            return Err(refuse(
                "has several numbers; keep one, or choose between them in `#[wire(with = module)]`",
            ));
        }
        let fields = &variant.fields;
        Ok(Self {
            name,
            fields,
            forms,
            with,
        })
    }
}

/// The content of one `#[wire(..)]`.
#[derive(Default)]
struct Arguments {
    number: Option<u8>,
    since: Option<Ident>,
    with: Option<Path>,
}

impl Arguments {
    fn parse(input: ParseStream<'_>) -> Result<Self> {
        let mut arguments = Self::default();
        while !input.is_empty() {
            if input.peek(LitInt) && arguments.number.is_none() {
                arguments.number = Some(byte(&input.parse()?)?);
            } else if input.peek(Ident) && input.peek2(Token![=]) {
                let key: Ident = input.parse()?;
                input.parse::<Token![=]>()?;
                if key == "since" && arguments.since.is_none() {
                    arguments.since = Some(input.parse()?);
                } else if key == "with" && arguments.with.is_none() {
                    arguments.with = Some(input.parse()?);
                } else {
                    return Err(Error::new(key.span(), USAGE));
                }
            } else {
                return Err(input.error(USAGE));
            }
            if !input.is_empty() {
                input.parse::<Token![,]>()?;
            }
        }
        Ok(arguments)
    }
}

fn byte(number: &LitInt) -> Result<u8> {
    let message = "a variant's number takes one byte; choose one from 0 to 255";
    number.base10_parse().map_err(|_| Error::new(number.span(), message))
}

fn wire_attributes(attributes: &[Attribute]) -> impl Iterator<Item = &Attribute> {
    attributes.iter().filter(|attribute| attribute.path().is_ident("wire"))
}

/// An attribute on a type would be ignored, and its author would rely on it.
fn refuse_attributes(attributes: &[Attribute]) -> Result<()> {
    wire_attributes(attributes)
        .next()
        .map_or(Ok(()), |attribute| Err(Error::new_spanned(attribute, MISPLACED)))
}

/// The tag of a field with `#[wire(added = TAG)]`.
pub(crate) fn added(field: &Field) -> Result<Option<u8>> {
    let mut tag = None;
    for attribute in wire_attributes(&field.attrs) {
        attribute.parse_nested_meta(|argument| {
            if !argument.path.is_ident("added") || tag.is_some() {
                return Err(argument.error(MISPLACED));
            }
            tag = Some(byte(&argument.value()?.parse()?)?);
            Ok(())
        })?;
    }
    Ok(tag)
}

fn check_added(fields: &Fields) -> Result<()> {
    fields.iter().try_for_each(|field| added(field).map(drop))
}

fn check_numbers(variants: &[Variant<'_>]) -> Result<()> {
    let mut owners = [None; 256];
    for Variant { name, forms, .. } in variants {
        for Form { number, .. } in forms {
            if let Some(owner) = owners[usize::from(*number)].replace(name) {
                let message = format!(
                    "`{owner}` and `{name}` both have the number {number}; give the new one a number that this enum \
                     has never used"
                );
                return Err(Error::new(name.span(), message));
            }
        }
    }
    Ok(())
}

/// Whether the variants state versions. After [`check_versions`], either all do or none.
pub(crate) fn is_versioned(variants: &[Variant<'_>]) -> bool {
    let mut forms = variants.iter().flat_map(|variant| &variant.forms);
    forms.any(|form| form.since.is_some())
}

fn check_versions(variants: &[Variant<'_>]) -> Result<()> {
    let lacks_version = |variant: &&Variant<'_>| variant.forms.iter().any(|form| form.since.is_none());
    match variants.iter().find(lacks_version) {
        Some(Variant { name, .. }) if is_versioned(variants) => {
            let message = format!(
                "`{name}` has no version; add `since = VN` to its `#[wire(..)]`, with a version of `Rules` that no \
                 release knows yet"
            );
            Err(Error::new(name.span(), message))
        }
        _ => Ok(()),
    }
}
