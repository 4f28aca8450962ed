//! The trait [`trait@Wire`] with its [derive](macro@Wire), and the basic encodings: integers, text, options and lists.
//! They are public for the crate that stores rows; a client needs only the functions of [`crate::codec`].
//!
//! Everything is big-endian and has a fixed width, except lengths: they take one byte up to 254, and five bytes from
//! 255 on (the byte 255 and a `u32`). [`Reader`] validates all input and compares a length with the remaining bytes
//! before allocating.

pub use rotunda_booking_derive::Wire;
use smallvec::{Array, SmallVec};

pub use super::layout::{Layout, Variant};
use crate::codec::CodecError;
use crate::command::Rules;

/// Lengths of at least this value are written as this byte and a `u32`.
const LONG_LENGTH: u8 = 255;

/// An added field begins with these bytes and its tag. As a length they would mean 4 GiB, which no input has.
const ADDED_MARK: [u8; 4] = [LONG_LENGTH, 255, 255, 255];

/// Maximum number of list elements to allocate in advance, because a length in the input may be wrong.
const MAX_PREALLOCATED: usize = 64;

/// Collects encoded bytes.
#[derive(Debug)]
pub struct Writer {
    bytes: Vec<u8>,
}

impl Writer {
    /// Creates a writer whose first byte is the version byte.
    #[inline]
    pub fn versioned(version: u8, capacity: usize) -> Self {
        let mut bytes = Vec::with_capacity(capacity);
        bytes.push(version);
        Self { bytes }
    }

    /// A writer that appends to existing bytes.
    #[inline]
    pub fn append_to(bytes: Vec<u8>) -> Self {
        Self { bytes }
    }

    /// Number of bytes so far.
    #[inline]
    pub fn position(&self) -> usize {
        self.bytes.len()
    }

    /// Overwrites the bytes at `position`.
    #[inline]
    pub fn patch(&mut self, position: usize, bytes: &[u8]) {
        self.bytes[position..position + bytes.len()].copy_from_slice(bytes);
    }

    /// Returns the bytes.
    #[inline]
    pub fn finish(self) -> Vec<u8> {
        self.bytes
    }

    /// Appends bytes without a length.
    #[inline]
    pub fn raw(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// Appends the length of a list or text. Nothing in the domain reaches 2^32 elements; a larger length is clamped.
    #[inline]
    pub fn length(&mut self, length: usize) {
        match u8::try_from(length) {
            Ok(short) if short != LONG_LENGTH => self.bytes.push(short),
            _ => {
                self.bytes.push(LONG_LENGTH);
                self.raw(&u32::try_from(length).unwrap_or(u32::MAX).to_be_bytes());
            }
        }
    }

    /// Writes a text.
    #[inline]
    pub fn text(&mut self, text: &str) {
        self.length(text.len());
        self.raw(text.as_bytes());
    }

    /// Writes a value in the layout of its type.
    pub fn put<T: Wire + ?Sized>(&mut self, value: &T) {
        value.write(self);
    }

    /// Writes an [added field](macro@Wire), unless it has its default value.
    #[inline]
    pub fn put_added<T: Wire + Default + PartialEq>(&mut self, tag: u8, value: &T) {
        if *value != T::default() {
            self.raw(&ADDED_MARK);
            self.put(&tag);
            self.put(value);
        }
    }
}

/// The remaining input.
#[derive(Clone, Debug)]
pub struct Reader<'a> {
    rest: &'a [u8],
    version: u8,
    rules: Rules,
}

impl<'a> Reader<'a> {
    /// Starts reading `bytes`, whose first byte must be `version`.
    #[inline]
    pub fn versioned(version: u8, bytes: &'a [u8]) -> Result<Self, CodecError> {
        match bytes.split_first() {
            None => Err(CodecError::Truncated),
            Some((found, rest)) if *found == version => Ok(Self {
                rest,
                version,
                rules: Rules::V1,
            }),
            Some((found, _)) => Err(CodecError::Version {
                found: *found,
                known: version,
            }),
        }
    }

    /// The version byte of the input.
    #[inline]
    pub fn version(&self) -> u8 {
        self.version
    }

    /// Records that the value being read needs at least these rules.
    #[inline]
    pub fn needs(&mut self, rules: Rules) {
        self.rules = self.rules.max(rules);
    }

    /// The oldest rules that support everything that was read or skipped so far.
    #[inline]
    pub fn rules(&self) -> Rules {
        self.rules
    }

    /// Number of remaining bytes.
    #[inline]
    pub fn remaining(&self) -> usize {
        self.rest.len()
    }

    /// Reads the next `count` bytes.
    #[inline]
    pub fn raw(&mut self, count: usize) -> Result<&'a [u8], CodecError> {
        let (taken, rest) = self.rest.split_at_checked(count).ok_or(CodecError::Truncated)?;
        self.rest = rest;
        Ok(taken)
    }

    /// Reads the next `N` bytes.
    pub fn array<const N: usize>(&mut self) -> Result<[u8; N], CodecError> {
        let (taken, rest) = self.rest.split_first_chunk::<N>().ok_or(CodecError::Truncated)?;
        self.rest = rest;
        Ok(*taken)
    }

    /// Reads a length. It never exceeds the number of remaining bytes, because each element takes at least one.
    #[inline]
    pub fn length(&mut self) -> Result<usize, CodecError> {
        let [first] = self.array::<1>()?;
        let length = if first == LONG_LENGTH {
            usize::try_from(u32::from_be_bytes(self.array()?)).map_err(|_| CodecError::Truncated)?
        } else {
            usize::from(first)
        };
        if length > self.remaining() {
            Err(CodecError::Truncated)
        } else {
            Ok(length)
        }
    }

    /// Reads a text.
    #[inline]
    pub fn text(&mut self) -> Result<&'a str, CodecError> {
        let length = self.length()?;
        std::str::from_utf8(self.raw(length)?).map_err(|_| CodecError::Value { what: "text" })
    }

    /// Reads a value in the layout of its type.
    pub fn take<T: Wire>(&mut self) -> Result<T, CodecError> {
        T::read(self)
    }

    /// Reads an [added field](macro@Wire), or returns its default value if the input does not have it.
    #[inline]
    pub fn take_added<T: Wire + Default>(&mut self, tag: u8) -> Result<T, CodecError> {
        match self.rest.strip_prefix(&ADDED_MARK) {
            Some([found, rest @ ..]) if *found == tag => {
                self.rest = rest;
                self.needs(Rules::V4);
                self.take()
            }
            _ => Ok(T::default()),
        }
    }

    /// Checks that nothing remains.
    #[inline]
    pub fn end(self) -> Result<(), CodecError> {
        if self.rest.is_empty() {
            Ok(())
        } else {
            Err(CodecError::Trailing { bytes: self.rest.len() })
        }
    }
}

/// A type with a binary layout. Every value takes at least one byte (see [`Reader::length`]).
pub trait Wire {
    /// The shape of the bytes.
    const LAYOUT: &'static Layout;

    /// Encodes the value.
    fn write(&self, writer: &mut Writer);
    /// Decodes a value.
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError>
    where
        Self: Sized;
    /// Skips a value, failing exactly where [`Wire::read`] fails. Texts and lists are skipped without allocating,
    /// except within options, boxes, handwritten layouts and enums without versions, which are decoded.
    fn skip(reader: &mut Reader<'_>) -> Result<(), CodecError>
    where
        Self: Sized,
    {
        Self::read(reader).map(drop)
    }
    /// The first byte of a row with this value: the oldest layout that can represent it. See `values` in
    /// `rotunda-inventory`.
    fn row_version(&self) -> u8 {
        1
    }
}

macro_rules! wire_integers {
    ($($type:ty),*) => { $(
        impl Wire for $type {
            const LAYOUT: &'static Layout = &Layout::Integer(size_of::<$type>());

            #[inline]
            fn write(&self, writer: &mut Writer) {
                writer.raw(&self.to_be_bytes());
            }
            #[inline]
            fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
                Ok(<$type>::from_be_bytes(reader.array()?))
            }
        }
    )* };
}

wire_integers!(u8, u16, u32, u64, u128, i16, i32, i64);

impl Wire for bool {
    const LAYOUT: &'static Layout = &Layout::Flag;

    #[inline]
    fn write(&self, writer: &mut Writer) {
        writer.put(&u8::from(*self));
    }
    #[inline]
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        match reader.take::<u8>()? {
            0 => Ok(false),
            1 => Ok(true),
            _ => Err(CodecError::Value { what: "flag" }),
        }
    }
}

impl Wire for String {
    const LAYOUT: &'static Layout = &Layout::Text;

    #[inline]
    fn write(&self, writer: &mut Writer) {
        writer.text(self);
    }
    #[inline]
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        reader.text().map(str::to_owned)
    }
    #[inline]
    fn skip(reader: &mut Reader<'_>) -> Result<(), CodecError> {
        reader.text().map(drop)
    }
}

impl<T: Wire> Wire for Option<T> {
    const LAYOUT: &'static Layout = &Layout::Optional(T::LAYOUT);

    fn write(&self, writer: &mut Writer) {
        writer.put(&self.is_some());
        if let Some(value) = self {
            writer.put(value);
        }
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(if reader.take::<bool>()? {
            Some(reader.take()?)
        } else {
            None
        })
    }
}

impl<T: Wire> Wire for Vec<T> {
    const LAYOUT: &'static Layout = &Layout::List(T::LAYOUT);

    fn write(&self, writer: &mut Writer) {
        writer.length(self.len());
        for element in self {
            writer.put(element);
        }
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        let length = reader.length()?;
        let mut elements = Vec::with_capacity(length.min(MAX_PREALLOCATED));
        for _ in 0..length {
            elements.push(reader.take()?);
        }
        Ok(elements)
    }
    fn skip(reader: &mut Reader<'_>) -> Result<(), CodecError> {
        (0..reader.length()?).try_for_each(|_| T::skip(reader))
    }
}

/// The layout is that of a [`Vec`].
impl<A: Array<Item: Wire>> Wire for SmallVec<A> {
    const LAYOUT: &'static Layout = &Layout::List(A::Item::LAYOUT);

    fn write(&self, writer: &mut Writer) {
        writer.length(self.len());
        for element in self {
            writer.put(element);
        }
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        let length = reader.length()?;
        let mut elements = Self::with_capacity(length.min(MAX_PREALLOCATED));
        for _ in 0..length {
            elements.push(reader.take()?);
        }
        Ok(elements)
    }
    fn skip(reader: &mut Reader<'_>) -> Result<(), CodecError> {
        (0..reader.length()?).try_for_each(|_| A::Item::skip(reader))
    }
}

impl<T: Wire> Wire for Box<T> {
    const LAYOUT: &'static Layout = T::LAYOUT;

    fn write(&self, writer: &mut Writer) {
        writer.put(self.as_ref());
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Box::new(reader.take()?))
    }
}

impl<A: Wire, B: Wire> Wire for (A, B) {
    const LAYOUT: &'static Layout = &Layout::Fields(&[A::LAYOUT, B::LAYOUT]);

    fn write(&self, writer: &mut Writer) {
        writer.put(&self.0);
        writer.put(&self.1);
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok((reader.take()?, reader.take()?))
    }
}

impl<T: Wire + Copy + Default, const N: usize> Wire for [T; N] {
    const LAYOUT: &'static Layout = &Layout::Array(N, T::LAYOUT);

    fn write(&self, writer: &mut Writer) {
        for element in self {
            writer.put(element);
        }
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        let mut elements = [T::default(); N];
        for element in &mut elements {
            *element = reader.take()?;
        }
        Ok(elements)
    }
}
