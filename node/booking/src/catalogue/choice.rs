//! Settings whose value is one of a few words.

/// Declares a stored enum with the word that a catalogue file has for each variant.
macro_rules! choice {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident = $number:tt, $word:literal;)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, $crate::codec::wire::Wire)]
        #[repr(u8)]
        pub enum $name {
            $($(#[$variant_doc])* #[wire(since = V4)] $variant = $number,)*
        }

        impl $name {
            /// All values.
            pub const ALL: &'static [Self] = &[$(Self::$variant),*];

            /// The word in catalogue files and responses.
            #[must_use]
            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $word,)*
                }
            }
        }
    };
}

pub(super) use choice;
