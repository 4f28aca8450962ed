//! Writes the implementation of `Wire` for a checked declaration. Paths begin with `::rotunda_booking`, so that other
//! crates can derive it too.
//!
//! `skip` is `#[inline]` so that it is only compiled where a command needs it. `LAYOUT` is a constant: it adds no code.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::{Field, Fields, Ident};

use crate::declaration::{Declaration, Form, Variant, added, is_versioned};

/// The parts in which structs and enums differ.
struct Bodies {
    layout: TokenStream,
    write: TokenStream,
    read: TokenStream,
    /// `None`: skipping decodes the value.
    skip: Option<TokenStream>,
    /// Whether `write` and `read` are so small that other crates should inline them.
    is_small: bool,
}

pub(crate) fn implementation(name: &Ident, declaration: &Declaration<'_>) -> TokenStream {
    let Bodies {
        layout,
        write,
        read,
        skip,
        is_small,
    } = match declaration {
        Declaration::Struct(fields) => of_struct(fields),
        Declaration::Enum(variants) => of_enum(name, variants),
    };
    let has_added = |fields: &Fields| fields.iter().any(|field| tag(field).is_some());
    let must_check = match declaration {
        Declaration::Struct(fields) => has_added(fields),
        Declaration::Enum(variants) => variants.iter().any(|variant| has_added(variant.fields)),
    };
    let check = must_check.then(|| quote!(<#name as wire::Wire>::LAYOUT.assert_unambiguous();));
    let inline = is_small.then(|| quote!(#[inline]));
    let skip = skip.map(|skip| {
        quote! {
            #[inline]
            fn skip(reader: &mut wire::Reader<'_>) -> ::core::result::Result<(), codec::CodecError> {
                #skip
                Ok(())
            }
        }
    });
    quote! {
        const _: () = {
            use ::rotunda_booking::codec::{self, wire};

            #[automatically_derived]
            impl wire::Wire for #name {
                const LAYOUT: &'static wire::Layout = &#layout;
                #inline
                fn write(&self, writer: &mut wire::Writer) {
                    #write
                }
                #inline
                fn read(reader: &mut wire::Reader<'_>) -> ::core::result::Result<Self, codec::CodecError> {
                    Ok(#read)
                }
                #skip
            }

            #check
        };
    }
}

fn of_struct(fields: &Fields) -> Bodies {
    let layouts = layouts(fields);
    Bodies {
        layout: quote!(wire::Layout::Fields(#layouts)),
        write: write_fields(fields, fields.members().map(|member| quote!(&self.#member))),
        read: read_fields(&quote!(Self), fields),
        skip: Some(skip_fields(fields)),
        is_small: fields.len() == 1,
    }
}

fn of_enum(name: &Ident, variants: &[Variant<'_>]) -> Bodies {
    let has_fields = variants
        .iter()
        .any(|variant| !variant.fields.is_empty() || variant.with.is_some());
    let (mut layouts_of_forms, mut writes, mut reads, mut skips) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for Variant {
        name,
        fields,
        forms,
        with,
    } in variants
    {
        let values: Vec<_> = (0..fields.len()).map(|index| format_ident!("field{index}")).collect();
        let members = fields.members();
        let variant = quote!(Self::#name { #(#members: #values),* });
        let numbers = forms.iter().map(|form| form.number);
        writes.push(match with {
            Some(with) => quote!(#variant => #with::write(writer, [#(#numbers),*], #(#values),*),),
            None if has_fields => {
                let write = write_fields(fields, values.iter().map(|value| quote!(#value)));
                quote!(#variant => { #(writer.put(&#numbers);)* #write })
            }
            None => quote!(#variant => #(#numbers)*,),
        });
        for (form, Form { number, since }) in forms.iter().enumerate() {
            // Every reader begins with the first version.
            let needs = since.as_ref().filter(|since| *since != "V1");
            let needs = needs.map(|since| quote!(reader.needs(::rotunda_booking::command::Rules::#since);));
            let (read, skip) = match with {
                Some(with) => (
                    quote!(let (#(#values),*) = #with::read(reader, #form)?; #variant),
                    quote!(#with::read(reader, #form)?;),
                ),
                None => (read_fields(&quote!(Self::#name), fields), skip_fields(fields)),
            };
            reads.push(quote!(#number => { #needs #read }));
            skips.push(quote!(#number => { #needs #skip }));
            let (fields, is_handwritten) = (layouts(fields), with.is_some());
            layouts_of_forms.push(quote! {
                wire::Variant { number: #number, fields: #fields, is_handwritten: #is_handwritten }
            });
        }
    }
    let what = name.to_string();
    let by_number = |arms: &[TokenStream]| {
        quote! {
            match reader.take::<u8>()? {
                #(#arms)*
                _ => return Err(codec::CodecError::Value { what: #what }),
            }
        }
    };
    let unversioned = if is_versioned(variants) {
        quote!(None)
    } else {
        let message = format!("`{name}` is part of a command; add `since = VN` to `#[wire(..)]` on each variant");
        quote!(Some(#message))
    };
    let write = quote!(match self { #(#writes)* });
    Bodies {
        layout: quote! {
            wire::Layout::Enum { name: #what, variants: &[#(#layouts_of_forms),*], unversioned: #unversioned }
        },
        write: if has_fields {
            write
        } else {
            quote!(writer.put(&#write);)
        },
        read: by_number(&reads),
        // Only commands are skipped.
        skip: (has_fields && is_versioned(variants)).then(|| by_number(&skips)),
        is_small: !has_fields,
    }
}

/// The tag of an added field. The declaration has checked the attribute.
fn tag(field: &Field) -> Option<u8> {
    added(field).ok().flatten()
}

fn write_fields(fields: &Fields, values: impl Iterator<Item = TokenStream>) -> TokenStream {
    let write = |(field, value)| match tag(field) {
        Some(tag) => quote!(writer.put_added(#tag, #value);),
        None => quote!(writer.put(#value);),
    };
    fields.iter().zip(values).map(write).collect()
}

/// Rust evaluates the fields of a struct expression in the order in which they are written.
fn read_fields(constructor: &TokenStream, fields: &Fields) -> TokenStream {
    let members = fields.members();
    let values = fields.iter().map(|field| match tag(field) {
        Some(tag) => quote!(reader.take_added(#tag)?),
        None => quote!(reader.take()?),
    });
    quote!(#constructor { #(#members: #values),* })
}

fn skip_fields(fields: &Fields) -> TokenStream {
    let skip = |field @ Field { ty, .. }: &Field| match tag(field) {
        Some(tag) => quote!(reader.take_added::<#ty>(#tag)?;),
        None => quote!(<#ty as wire::Wire>::skip(reader)?;),
    };
    fields.iter().map(skip).collect()
}

fn layouts(fields: &Fields) -> TokenStream {
    let layouts = fields.iter().map(|field @ Field { ty, .. }| match tag(field) {
        Some(tag) => quote!(&wire::Layout::Added(#tag, <#ty as wire::Wire>::LAYOUT)),
        None => quote!(<#ty as wire::Wire>::LAYOUT),
    });
    quote!(&[#(#layouts),*])
}
