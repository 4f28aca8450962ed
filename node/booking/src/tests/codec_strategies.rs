//! Strategies (generators of random values) for the tests of the codec. They generate bytes from a type's [`Layout`],
//! so a derived type, field or variant needs no line here. Irregular layouts have handwritten strategies in
//! [`irregular`].

mod irregular;

use std::fmt::Debug;

use proptest::prelude::*;
use proptest::strategy::Union;

use crate::codec::CodecError;
use crate::codec::wire::{Layout, Reader, Wire, Writer};

/// Generates valid encodings, without a version byte.
pub(super) type Encodings = BoxedStrategy<Vec<u8>>;

pub(super) fn encode<T: Wire>(value: &T) -> Vec<u8> {
    let mut writer = Writer::append_to(Vec::new());
    writer.put(value);
    writer.finish()
}

pub(super) fn decode<T: Wire>(bytes: &[u8]) -> Result<T, CodecError> {
    let bytes = [&[1], bytes].concat();
    let mut reader = Reader::versioned(1, &bytes)?;
    let value = reader.take()?;
    reader.end().map(|()| value)
}

/// Any value of a type.
pub(super) fn value<T: Wire + Debug + 'static>() -> BoxedStrategy<T> {
    let decode = |bytes: Vec<u8>| decode(&bytes).expect("the bytes follow the type's layout");
    Union::new(shapes(T::LAYOUT)).prop_map(decode).boxed()
}

/// Strategies for the encodings of a layout. Each variant of each enum within the layout, however deeply nested, has a
/// strategy that always contains it.
pub(super) fn shapes(layout: &Layout) -> Vec<Encodings> {
    match *layout {
        Layout::Integer(bytes) => vec![prop::collection::vec(any::<u8>(), bytes).boxed()],
        Layout::Flag => vec![encoded(any::<bool>())],
        Layout::Text => {
            thread_local! {
                // Compiling the patterns for each field would take most of a test's time.
                static TEXT: Encodings = encoded(prop_oneof![
                    8 => prop::string::string_regex("[a-z-]{0,12}").unwrap(),
                    1 => prop::string::string_regex("\\PC{0,40}").unwrap(),
                    1 => Just("x".repeat(300)),
                ]);
            }
            vec![TEXT.with(Clone::clone)]
        }
        Layout::Optional(inner) => repeated(inner, 1),
        Layout::Added(tag, inner) => {
            // The bytes of a default value are zeros, and a writer leaves it out.
            let marked = move |value: Vec<u8>| match value.iter().all(|byte| *byte == 0) {
                true => Vec::new(),
                false => [vec![255, 255, 255, 255, tag], value].concat(),
            };
            let present = shapes(inner).into_iter().map(|shape| shape.prop_map(marked).boxed());
            present.chain([Just(Vec::new()).boxed()]).collect()
        }
        Layout::List(inner) => repeated(inner, 4),
        Layout::Array(count, inner) => concatenated(&vec![inner; count]),
        Layout::Fields(fields) => concatenated(fields),
        Layout::Enum { name, variants, .. } => {
            let mut shapes = Vec::new();
            for variant in variants.iter().filter(|variant| !variant.is_handwritten) {
                let with_number = |fields: Encodings| fields.prop_map(|fields| [vec![variant.number], fields].concat());
                shapes.extend(
                    concatenated(variant.fields)
                        .into_iter()
                        .map(with_number)
                        .map(Strategy::boxed),
                );
            }
            for variant in variants.iter().filter(|variant| variant.is_handwritten) {
                shapes.push(irregular::variant(name, variant.number));
            }
            shapes
        }
        Layout::Handwritten(name) | Layout::HandwrittenWithVersions(name) => vec![irregular::layout(name)],
    }
}

fn encoded<T: Wire + Debug>(values: impl Strategy<Value = T> + 'static) -> Encodings {
    values.prop_map(|value| encode(&value)).boxed()
}

/// A count of at most `most`, and that many elements. An option is a list of at most one element.
fn repeated(element: &Layout, most: usize) -> Vec<Encodings> {
    let list = |element: Encodings, least: usize| {
        let with_count =
            |elements: Vec<Vec<u8>>| [vec![u8::try_from(elements.len()).unwrap()], elements.concat()].concat();
        prop::collection::vec(element, least..=most)
            .prop_map(with_count)
            .boxed()
    };
    let shapes = shapes(element);
    let mut lists = vec![list(Union::new(shapes.clone()).boxed(), 0)];
    if shapes.len() > 1 {
        lists.extend(shapes.into_iter().map(|shape| list(shape, 1)));
    }
    lists
}

/// Each strategy fixes the shape of one field, and leaves the others to chance.
fn concatenated(fields: &[&Layout]) -> Vec<Encodings> {
    let join = |fields: Vec<Encodings>| fields.prop_map(|fields| fields.concat()).boxed();
    let shapes: Vec<_> = fields.iter().map(|field| shapes(field)).collect();
    let any_shape: Vec<_> = shapes.iter().map(|shapes| Union::new(shapes.clone()).boxed()).collect();
    let mut joined = Vec::new();
    for (index, shapes) in shapes.into_iter().enumerate().filter(|(_, shapes)| shapes.len() > 1) {
        for shape in shapes {
            let mut fields = any_shape.clone();
            fields[index] = shape;
            joined.push(join(fields));
        }
    }
    if joined.is_empty() {
        vec![join(any_shape)]
    } else {
        joined
    }
}
