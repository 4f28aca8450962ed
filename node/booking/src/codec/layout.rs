//! Describes the layout of a type as a constant. The compiler uses it to check that every part of a command states its
//! version, and tests use it to generate values. Encoding and decoding do not use it.

/// The shape of a type's bytes.
#[derive(Debug)]
pub enum Layout {
    /// An integer of this many bytes.
    Integer(usize),
    /// The byte 0 or 1.
    Flag,
    /// A length and UTF-8.
    Text,
    /// A flag, and the value if the flag is set.
    Optional(&'static Layout),
    /// An added field: nothing, or a mark with this tag and the value.
    Added(u8, &'static Layout),
    /// A length and the elements.
    List(&'static Layout),
    /// This many elements.
    Array(usize, &'static Layout),
    /// The fields of a struct or a tuple.
    Fields(&'static [&'static Layout]),
    /// The number of a variant, and its fields.
    Enum {
        /// Name of the type.
        name: &'static str,
        /// One for each number.
        variants: &'static [Variant],
        /// If the variants state no versions: the compile error in case the type is part of a command.
        unversioned: Option<&'static str>,
    },
    /// The irregular layout of the type with this name. It cannot be part of a command.
    Handwritten(&'static str),
    /// Like [`Layout::Handwritten`], but the type reports its version with [`super::wire::Reader::needs`], so it can be
    /// part of a command.
    HandwrittenWithVersions(&'static str),
}

/// One number of an enum.
#[derive(Debug)]
pub struct Variant {
    /// The first byte.
    pub number: u8,
    /// The declared fields.
    pub fields: &'static [&'static Layout],
    /// Whether the bytes after the number may differ from `fields`.
    pub is_handwritten: bool,
}

impl Layout {
    /// Checks that a reader can tell each added field of this type from what follows it.
    ///
    /// # Panics
    /// If it cannot. In a constant, that is a compile error.
    pub const fn assert_unambiguous(&self) {
        match *self {
            Self::Fields(mut rest) => {
                while let [field, others @ ..] = rest {
                    if let Self::Added(tag, _) = **field {
                        assert!(
                            Self::Fields(others).differs_from_mark(tag),
                            "an added field needs a tag of its own, and a text, list, option, flag or enum after it"
                        );
                    }
                    rest = others;
                }
            }
            Self::Enum { mut variants, .. } => {
                while let [variant, others @ ..] = variants {
                    Self::Fields(variant.fields).assert_unambiguous();
                    variants = others;
                }
            }
            _ => {}
        }
    }

    /// Whether no value of this layout begins with the mark of the added field `tag`.
    const fn differs_from_mark(&self, tag: u8) -> bool {
        match *self {
            Self::Flag | Self::Text | Self::Optional(_) | Self::List(_) => true,
            Self::Enum { mut variants, .. } => {
                while let [Variant { number: ..=254, .. }, others @ ..] = variants {
                    variants = others;
                }
                variants.is_empty()
            }
            Self::Fields([Self::Added(other, _), rest @ ..]) => {
                *other != tag && Self::Fields(rest).differs_from_mark(tag)
            }
            Self::Fields([first, ..]) => first.differs_from_mark(tag),
            _ => false,
        }
    }

    /// Checks that every enum within the layout states the versions of its variants.
    ///
    /// # Panics
    /// If one does not. In a constant, that is a compile error.
    pub(crate) const fn assert_versioned(&self) {
        match self {
            Self::Integer(_) | Self::Flag | Self::Text | Self::HandwrittenWithVersions(_) => {}
            Self::Optional(inner) | Self::Added(_, inner) | Self::List(inner) | Self::Array(_, inner) => {
                inner.assert_versioned()
            }
            Self::Fields(fields) => {
                let mut rest = *fields;
                while let [field, others @ ..] = rest {
                    field.assert_versioned();
                    rest = others;
                }
            }
            Self::Enum {
                unversioned: Some(error),
                ..
            } => panic!("{}", *error),
            Self::Enum { variants, .. } => {
                let mut rest = *variants;
                while let [variant, others @ ..] = rest {
                    Self::Fields(variant.fields).assert_versioned();
                    rest = others;
                }
            }
            Self::Handwritten(_) => panic!(
                "a handwritten layout is part of a command; call `Reader::needs` in its `read`, and declare it as \
                 `Layout::HandwrittenWithVersions`"
            ),
        }
    }
}
