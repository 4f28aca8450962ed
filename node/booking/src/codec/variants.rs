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

/// The first release stored cash drawers without the refunded amount, and the second one without the moved amount. So
/// they follow only if they are needed.
pub(crate) mod drawer {
    use super::{CodecError, DrawerView, Reader, Writer};

    pub(crate) fn write(writer: &mut Writer, numbers: [u8; 3], view: &DrawerView) {
        let form = if view.moved == 0 {
            usize::from(view.given_back != 0)
        } else {
            2
        };
        writer.put(&numbers[form]);
        write_form(writer, form, view);
    }

    /// `form` is the number of amounts that follow.
    pub(super) fn write_form(writer: &mut Writer, form: usize, view: &DrawerView) {
        writer.put(view);
        [view.given_back, view.moved][..form]
            .iter()
            .for_each(|amount| writer.put(amount));
    }

    pub(crate) fn read(reader: &mut Reader<'_>, form: usize) -> Result<DrawerView, CodecError> {
        let mut view: DrawerView = reader.take()?;
        for amount in [&mut view.given_back, &mut view.moved].into_iter().take(form) {
            *amount = reader.take()?;
        }
        Ok(view)
    }
}

/// A list of cash drawers, each followed by the refunded amount and, if any drawer has one, by the moved amount.
pub(crate) mod drawers {
    use super::{CodecError, DrawerView, Reader, Writer, drawer};

    pub(crate) fn write(writer: &mut Writer, numbers: [u8; 2], drawers: &[DrawerView]) {
        let form = usize::from(drawers.iter().any(|view| view.moved != 0));
        writer.put(&numbers[form]);
        writer.length(drawers.len());
        drawers
            .iter()
            .for_each(|view| drawer::write_form(writer, form + 1, view));
    }

    pub(crate) fn read(reader: &mut Reader<'_>, form: usize) -> Result<Vec<DrawerView>, CodecError> {
        (0..reader.length()?).map(|_| drawer::read(reader, form + 1)).collect()
    }
}
