//! The layout of a venue's definition within commands and rows, and the version of the rules that it needs.

use crate::catalogue::VenueDefinition;
use crate::catalogue::encoding::{
    SALES_VERSION, SETTINGS_VERSION, TEXTS_VERSION, VENUE_VERSION, decode_venue, encode_venue,
};
use crate::codec::CodecError;
use crate::codec::wire::{Layout, Reader, Wire, Writer};
use crate::command::Rules;

/// The oldest rules that support a definition in this version of its encoding.
const fn rules_for(encoding: u8) -> Rules {
    const {
        assert!(
            VENUE_VERSION == 10,
            "state here which rules the new encoding of venues needs"
        )
    };
    match encoding {
        ..=TEXTS_VERSION => Rules::V1,
        SETTINGS_VERSION => Rules::V2,
        _ if encoding <= SALES_VERSION => Rules::V3,
        _ => Rules::V4,
    }
}

/// The length in bytes, followed by the definition's own canonical encoding, from which its revision is computed.
impl Wire for VenueDefinition {
    const LAYOUT: &'static Layout = &Layout::HandwrittenWithVersions("VenueDefinition");

    fn write(&self, writer: &mut Writer) {
        let mut encoded = Vec::with_capacity(2048);
        encode_venue(self, &mut encoded);
        writer.length(encoded.len());
        writer.raw(&encoded);
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        let length = reader.length()?;
        let encoded = reader.raw(length)?;
        match (encoded.first(), decode_venue(encoded)) {
            (Some(version), Ok((definition, read))) if read == length => {
                reader.needs(rules_for(*version));
                Ok(definition)
            }
            _ => Err(CodecError::Value {
                what: "venue definition",
            }),
        }
    }
}
