//! Tests of the derive's errors, and of the list of frozen layouts. `rotunda-booking` tests the generated code.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use quote::ToTokens;
use syn::{DeriveInput, Fields, Item};

use crate::declaration::{Declaration, added};

#[track_caller]
fn assert_refused(source: &str, expected: &str) {
    let input: DeriveInput = syn::parse_str(source).unwrap();
    let error = Declaration::of(&input).err().expect("an error").to_string();
    assert!(error.contains(expected), "{error}");
}

#[test]
fn a_variant_without_a_number_is_refused() {
    let remedy = "`B` has no number; add `#[wire(N)]`";
    assert_refused("enum E { #[wire(0)] A, B }", remedy);
    assert_refused("enum E { A = 0, B }", remedy);
    assert_refused("enum E { #[wire(since = V1)] B(u8) }", remedy);
}

#[test]
fn a_number_that_is_used_twice_is_refused() {
    let remedy = "`A` and `B` both have the number 1; give the new one a number";
    assert_refused("enum E { #[wire(1)] A, #[wire(1)] B }", remedy);
    assert_refused("enum E { #[wire(0)] #[wire(1, with = a)] A(u8), #[wire(1)] B }", remedy);
}

#[test]
fn a_variant_without_a_version_is_refused_if_others_have_one() {
    let remedy = "`B` has no version; add `since = VN`";
    assert_refused("enum E { #[wire(0, since = V1)] A, #[wire(1)] B }", remedy);
    assert_refused("enum E { B = 1, #[wire(since = V1)] A = 0 }", remedy);
    assert_refused("enum E { #[wire(0, since = V1)] #[wire(1, with = b)] B(u8) }", remedy);
}

#[test]
fn declarations_without_a_clear_layout_are_refused() {
    assert_refused("enum E { #[wire(256)] A }", "choose one from 0 to 255");
    assert_refused("enum E { #[wire(1)] A = 0 }", "remove the one in `#[wire(..)]`");
    assert_refused("enum E { A = 1 + 1 }", "write the number itself");
    assert_refused("enum E { #[wire(0)] #[wire(1)] A }", "has several numbers; keep one");
    assert_refused("enum E { #[wire(0, from = V1)] A }", "write `#[wire(25)]`");
    assert_refused("struct S { #[wire(since = V2)] a: u8 }", "belongs on a variant");
    assert_refused("#[wire(since = V2)] enum E { A = 0 }", "belongs on a variant");
    assert_refused("struct S;", "add a field");
    assert_refused("struct S<T>(T);", "implement it by hand");
}

/// Adds a line that begins with `head`. Each added field gets its own line, so that the released one never changes.
fn describe_fields(head: &str, fields: &Fields, lines: &mut Vec<String>) {
    let mut line = head.to_owned();
    for (index, field) in fields.iter().enumerate() {
        let name = field.ident.as_ref().map(|name| format!("{name}:")).unwrap_or_default();
        let text = format!(" {name}{}", field.ty.to_token_stream().to_string().replace(' ', ""));
        match added(field).unwrap() {
            Some(tag) => lines.push(format!("{head} added {tag} at {index}{text}")),
            None => line += &text,
        }
    }
    lines.push(line);
}

/// Adds one line for a struct, and one for each number of an enum.
fn describe(input: &DeriveInput, lines: &mut Vec<String>) {
    let name = &input.ident;
    match Declaration::of(input).unwrap() {
        Declaration::Struct(fields) => describe_fields(&name.to_string(), fields, lines),
        Declaration::Enum(variants) => {
            for variant in &variants {
                for form in &variant.forms {
                    let mut line = format!("{name} {:03} {}", form.number, variant.name);
                    if let Some(since) = &form.since {
                        write!(line, " since {since}").unwrap();
                    }
                    describe_fields(&line, variant.fields, lines);
                }
            }
        }
    }
}

fn describe_items(items: Vec<Item>, lines: &mut Vec<String>) {
    for item in items {
        let input: DeriveInput = match item {
            Item::Struct(item) => item.into(),
            Item::Enum(item) => item.into(),
            Item::Mod(module) if module.ident != "tests" => {
                describe_items(module.content.map(|(_, items)| items).unwrap_or_default(), lines);
                continue;
            }
            _ => continue,
        };
        let mut derives = input
            .attrs
            .iter()
            .filter(|attribute| attribute.path().is_ident("derive"));
        if derives.any(|derive| derive.to_token_stream().to_string().contains("Wire")) {
            describe(&input, lines);
        }
    }
}

fn describe_folder(folder: &Path, lines: &mut Vec<String>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.file_stem().is_some_and(|name| name == "tests" || name == "target") {
            continue;
        }
        if path.is_dir() {
            describe_folder(&path, lines);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let source = fs::read_to_string(&path).unwrap();
            if source.contains("Wire") {
                describe_items(syn::parse_file(&source).unwrap().items, lines);
            }
        }
    }
}

/// Reads the sources of all crates under `node`, so that no derived type can be forgotten. Unlike sample bytes, the
/// list also notices if two fields of the same type change places.
#[test]
fn derived_layouts_are_frozen() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut lines = Vec::new();
    describe_folder(&folder.join("../.."), &mut lines);
    lines.sort();
    let path = folder.join("layouts.txt");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(&path, lines.join("\n") + "\n").unwrap();
    }
    let frozen = fs::read_to_string(&path).unwrap();
    let gone: Vec<_> = frozen
        .lines()
        .filter(|old| !lines.iter().any(|line| line == old))
        .collect();
    let new: Vec<_> = lines
        .iter()
        .filter(|line| !frozen.lines().any(|old| old == *line))
        .collect();
    assert!(
        gone.is_empty() && new.is_empty(),
        "The layouts differ from layouts.txt.\nGone: {gone:#?}\nNew: {new:#?}\nLogs, rows and older nodes depend on \
         the order and types of fields, and on the numbers and versions of variants: restore them. If you have only \
         added a type or a variant, or renamed something, run \
         `UPDATE_GOLDEN=1 cargo test -p rotunda-booking-derive`."
    );
}
