//! The irregular variants of derived enums, which name these modules in `#[wire(with = ..)]`. Most have two forms: that
//! of the first release, and one with another number that appends a field.

use super::CodecError;
use super::wire::{Reader, Wire, Writer};
use crate::command::{LineRequest, Payment};
use crate::ids::BookingId;
use crate::outcome::DrawerView;

/// Reads the field that only the second form has.
fn appended<T: Wire>(reader: &mut Reader<'_>, form: usize) -> Result<Option<T>, CodecError> {
    (form == 1).then(|| reader.take()).transpose()
}

/// The first release knows cancellations only without a payment.
pub(crate) mod cancel {
    use super::{BookingId, CodecError, Payment, Reader, Wire, Writer, appended};

    pub(crate) fn write(
        writer: &mut Writer,
        [plain, paid]: [u8; 2],
        booking: &BookingId,
        lines: &impl Wire,
        payment: &Option<Payment>,
    ) {
        writer.put(if payment.is_none() { &plain } else { &paid });
        writer.put(booking);
        writer.put(lines);
        payment.iter().for_each(|payment| writer.put(payment));
    }

    pub(crate) fn read(
        reader: &mut Reader<'_>,
        form: usize,
    ) -> Result<(BookingId, Vec<u16>, Option<Payment>), CodecError> {
        Ok((reader.take()?, reader.take()?, appended(reader, form)?))
    }
}

/// The first release knows rebookings only without a payment.
pub(crate) mod rebook {
    use super::{BookingId, CodecError, LineRequest, Payment, Reader, Wire, Writer, appended};

    pub(crate) fn write(
        writer: &mut Writer,
        [plain, paid]: [u8; 2],
        booking: &BookingId,
        nonce: &u64,
        lines: &impl Wire,
        payment: &Option<Payment>,
    ) {
        writer.put(if payment.is_none() { &plain } else { &paid });
        writer.put(booking);
        writer.put(nonce);
        writer.put(lines);
        payment.iter().for_each(|payment| writer.put(payment));
    }

    pub(crate) fn read(
        reader: &mut Reader<'_>,
        form: usize,
    ) -> Result<(BookingId, u64, Vec<LineRequest>, Option<Payment>), CodecError> {
        Ok((reader.take()?, reader.take()?, reader.take()?, appended(reader, form)?))
    }
}

/// The first release stored cash drawers without the refunded amount, so it follows only if it is not zero.
pub(crate) mod drawer {
    use super::{CodecError, DrawerView, Reader, Writer, appended};

    pub(crate) fn write(writer: &mut Writer, [plain, refunded]: [u8; 2], view: &DrawerView) {
        writer.put(if view.given_back == 0 { &plain } else { &refunded });
        writer.put(view);
        if view.given_back != 0 {
            writer.put(&view.given_back);
        }
    }

    pub(crate) fn read(reader: &mut Reader<'_>, form: usize) -> Result<DrawerView, CodecError> {
        let view: DrawerView = reader.take()?;
        let given_back = appended(reader, form)?.unwrap_or(0);
        Ok(DrawerView { given_back, ..view })
    }
}

/// A list of cash drawers, each followed by the refunded amount, which its own layout lacks.
pub(crate) mod drawers {
    use super::{CodecError, DrawerView, Reader, Writer};

    pub(crate) fn write(writer: &mut Writer, [number]: [u8; 1], drawers: &[DrawerView]) {
        writer.put(&number);
        writer.length(drawers.len());
        for view in drawers {
            writer.put(view);
            writer.put(&view.given_back);
        }
    }

    pub(crate) fn read(reader: &mut Reader<'_>, _form: usize) -> Result<Vec<DrawerView>, CodecError> {
        let drawers = reader.take::<Vec<(DrawerView, i64)>>()?.into_iter();
        Ok(drawers
            .map(|(view, given_back)| DrawerView { given_back, ..view })
            .collect())
    }
}
