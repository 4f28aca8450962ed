//! Passes and undated tickets in a mail. They are elements of `visits`, so a museum's own template shows their codes too.

use jiff::civil::Date;
use rotunda_booking::goods::GoodView;
use rotunda_booking::outcome::TicketStatus;
use rotunda_booking::passes::{PassView, Validity};
use rotunda_booking::time::ServiceDay;
use rotunda_languages::{PassValidity, t};

use super::{Code, VisitVariables, Writer, theme, tickets};
use crate::{Input, Kind};

/// A pass with its line and its signed payload.
pub(super) type Pass<'a> = (&'a GoodView, &'a PassView, Option<&'a [u8]>);

/// The passes that can still admit, if this kind of mail has them. It then comes from the museum that sold them.
pub(super) fn valid<'a>(input: &Input<'a>, kind: Kind) -> Vec<Pass<'a>> {
    let home = input
        .legs
        .first()
        .filter(|_| !matches!(kind, Kind::Reminder | Kind::Refund));
    let Some((booking, payloads)) = home.and_then(|leg| Some((leg.booking?, leg.payloads))) else {
        return Vec::new();
    };
    let passes = (booking.tickets.len()..).zip(booking.passes());
    let passes =
        passes.map(|(position, (_, good, pass))| (good, pass, payloads.get(position).and_then(Option::as_deref)));
    passes
        .filter(|(_, pass, _)| pass.status == TicketStatus::Valid)
        .collect()
}

/// Whether two passes share a heading.
pub(super) fn are_alike(one: &Pass<'_>, other: &Pass<'_>) -> bool {
    one.0.good == other.0.good && one.1.validity.span() == other.1.validity.span()
}

/// Describes passes that [`are_alike`], in a mail that has `earlier` tickets already.
pub(super) fn describe(
    input: &Input<'_>,
    writer: &Writer<'_>,
    passes: &[Pass<'_>],
    earlier: usize,
    message_id: &str,
) -> VisitVariables {
    let (language, venue, (good, first, _)) = (writer.language, writer.venue, passes[0]);
    let known = input
        .passes
        .iter()
        .find(|(id, _)| *id == good.good)
        .map(|(_, terms)| terms);
    let validity = validity(&first.validity, known.is_none_or(|pass| pass.venues.len() > 1));
    // A mail has only the catalogues of its order, and so not the names of other museums.
    let museums = match known.is_some_and(|pass| pass.venues == [venue.slug.as_str()]) {
        true => t!(
            language,
            "pass-museums",
            museums = language.isolate(writer.museum(venue))
        ),
        false => t!(language, "pass-museums-online"),
    };
    let mut sentences = vec![language.pass_rules(&validity).into(), museums];
    if let Some(pass) = known {
        let products = language.list(
            pass.products
                .iter()
                .map(|id| language.isolate(writer.product_of(venue, id))),
        );
        sentences.extend((!products.is_empty()).then(|| t!(language, "pass-products", products = products)));
        sentences.extend((pass.pax > 1).then(|| t!(language, "pass-persons", count = pass.pax)));
        sentences.extend(pass.id_required.then(|| t!(language, "pass-proof")));
    }
    let people = passes.len() * known.map_or(1, |pass| pass.pax as usize);
    let name = writer.good(venue, good);
    let codes = passes.iter().map(|&(_, pass, payload)| Code {
        id: pass.id,
        status: pass.status,
        unit: name.to_owned(),
        holder: String::new(),
        payload,
    });
    VisitVariables {
        museum: writer.museum(venue).to_owned(),
        product: name.to_owned(),
        product_id: good.good.clone(),
        when: language.pass_days(&validity),
        doors: Vec::new(),
        people: t!(language, "people-count", count = people).into_owned(),
        directions: sentences.join(" "),
        colour: theme(venue).0.to_string(),
        tickets: tickets(language, codes, earlier, message_id),
    }
}

fn validity(sold: &Validity, is_shared: bool) -> PassValidity {
    let date = |day: ServiceDay| day.to_string().parse::<Date>().unwrap_or_default();
    PassValidity {
        days: sold.days,
        use_by: date(sold.use_by),
        span: sold.span().map(|(first, last)| (date(first), date(last))),
        once_per_day: sold.once_per_day,
        is_shared,
    }
}
