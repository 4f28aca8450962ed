//! The journal as a DATEV Buchungsstapel: format EXTF 700, category 21, version 13.
//!
//! Sales are posted gross to one account for each tax rate, without a tax key (BU-Schlüssel). These must be automatic
//! accounts, from which DATEV computes the tax itself. The batch is not locked (Festschreibung 0), so the accountant
//! can review it.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use rotunda_booking::catalogue::{Seller, VenueDefinition, tax_rate};
use rotunda_booking::ledger::Account;
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::call::invalid_parameter;
use rotunda_front::problem::{Code, Problem};

use super::entry::{Entry, Movement};
use crate::invoices::file::local;
use crate::reports::decimal;

/// The key of `seller.accounts` for the first day of the fiscal year.
const FISCAL_YEAR: &str = "datev_fiscal_year";

/// Number of fields in a row.
const FIELDS: usize = 125;

/// Position of the field Festschreibung, from 1.
const LOCKED: usize = 114;

/// The names of the fields before, between and after the two groups of numbered pairs.
const NAMES: [&str; 3] = [
    "Umsatz (ohne Soll/Haben-Kz);Soll/Haben-Kennzeichen;WKZ Umsatz;Kurs;Basis-Umsatz;WKZ Basis-Umsatz;Konto;\
     Gegenkonto (ohne BU-Schlüssel);BU-Schlüssel;Belegdatum;Belegfeld 1;Belegfeld 2;Skonto;Buchungstext;Postensperre;\
     Diverse Adressnummer;Geschäftspartnerbank;Sachverhalt;Zinssperre;Beleglink;",
    "KOST1 - Kostenstelle;KOST2 - Kostenstelle;Kost-Menge;EU-Land u. UStID (Bestimmung);EU-Steuersatz (Bestimmung);\
     Abw. Versteuerungsart;Sachverhalt L+L;Funktionsergänzung L+L;BU 49 Hauptfunktionstyp;BU 49 Hauptfunktionsnummer;\
     BU 49 Funktionsergänzung;",
    "Stück;Gewicht;Zahlweise;Forderungsart;Veranlagungsjahr;Zugeordnete Fälligkeit;Skontotyp;Auftragsnummer;\
     Buchungstyp;USt-Schlüssel (Anzahlungen);EU-Land (Anzahlungen);Sachverhalt L+L (Anzahlungen);\
     EU-Steuersatz (Anzahlungen);Erlöskonto (Anzahlungen);Herkunft-Kz;Buchungs GUID;KOST-Datum;SEPA-Mandatsreferenz;\
     Skontosperre;Gesellschaftername;Beteiligtennummer;Identifikationsnummer;Zeichnernummer;Postensperre bis;\
     Bezeichnung SoBil-Sachverhalt;Kennzeichen SoBil-Buchung;Festschreibung;Leistungsdatum;\
     Datum Zuord. Steuerperiode;Fälligkeit;Generalumkehr (GU);Steuersatz;Land;Abrechnungsreferenz;BVV-Position;\
     EU-Land u. UStID (Ursprung);EU-Steuersatz (Ursprung);Abw. Skontokonto",
];

/// The settings of the seller that DATEV would refuse, each with what it accepts.
pub(crate) fn wrong_settings(seller: &Seller) -> Vec<String> {
    let ranges = [("datev_consultant", 1_001, 9_999_999), ("datev_client", 1, 99_999)];
    let wrong = ranges.into_iter().filter(|&(key, first, last)| {
        let is_valid = |text: &str| text.parse().is_ok_and(|number: u32| (first..=last).contains(&number));
        seller.account(key).is_some_and(|text| !is_valid(text))
    });
    let mut wrong: Vec<String> = wrong
        .map(|(key, first, last)| format!("{key} ({first} to {last})"))
        .collect();
    if seller
        .account(FISCAL_YEAR)
        .is_some_and(|text| day_of(text, 2001).is_none())
    {
        wrong.push(format!("{FISCAL_YEAR} (as MMDD)"));
    }
    wrong
}

/// The day `MMDD` of a year.
fn day_of(text: &str, year: i32) -> Option<ServiceDay> {
    let (month, of_month) = text.split_at_checked(2)?;
    ServiceDay::from_civil(year, month.parse().ok()?, of_month.parse().ok()?)
}

/// A batch under construction.
pub(super) struct Datev<'a> {
    venue: &'a VenueDefinition,
    text: String,
    /// The keys of `seller.accounts` that the batch needs and that have no valid number.
    missing: BTreeSet<String>,
    /// The first ledger line with a sale whose tax rate is not known.
    without_rate: Option<u64>,
}

impl<'a> Datev<'a> {
    /// A batch with its two header rows.
    pub(super) fn new(
        venue: &'a VenueDefinition,
        (from, to): (ServiceDay, ServiceDay),
        now: Timestamp,
    ) -> Result<Self, Problem> {
        if venue.currency_digits > 2 {
            let detail = format!(
                "DATEV has two decimal digits, and {} has more; use `csv`",
                venue.currency
            );
            return Err(invalid_parameter("format", detail));
        }
        let mut batch = Self {
            venue,
            text: String::new(),
            missing: venue.seller.iter().flat_map(wrong_settings).collect(),
            without_rate: None,
        };
        let (consultant, client) = (batch.number("datev_consultant"), batch.number("datev_client"));
        // A row has only day and month, and DATEV takes the year from the header.
        let year = batch.fiscal_year(from);
        if batch.fiscal_year(to) != year {
            let detail = "a DATEV batch must lie within one fiscal year; export each year by itself";
            return Err(invalid_parameter("to", detail));
        }
        let compact = |day: ServiceDay| day.to_string().replace('-', "");
        let (year, from, to) = (compact(year), compact(from), compact(to));
        let created = local(now, 0).strftime("%Y%m%d%H%M%S000");
        let (length, currency) = (batch.account_length(), &venue.currency);
        let name: String = venue.slug.chars().take(30).collect();
        let pairs = |name: &str, count| {
            let pair = |n| format!("{name} - Art {n};{name} - Inhalt {n};");
            (1..=count).map(pair).collect::<String>()
        };
        let (notes, extras) = (pairs("Beleginfo", 8), pairs("Zusatzinformation", 20));
        batch.text = format!(
            "\"EXTF\";700;21;\"Buchungsstapel\";13;{created};;\"RE\";\"Rotunda\";\"\";{consultant};{client};{year};\
             {length};{from};{to};\"{name}\";\"\";1;0;0;\"{currency}\";;\"\";;;\"\";;;\"\";\"\"\r\n\
             {}{notes}{}{extras}{}\r\n",
            NAMES[0], NAMES[1], NAMES[2],
        );
        Ok(batch)
    }

    /// A setting of the seller, if it is a number that DATEV accepts.
    fn setting(&self, key: &str) -> Option<&'a str> {
        let value = self.venue.seller.as_ref()?.account(key);
        value.filter(|value| value.len() <= 9 && value.bytes().all(|byte| byte.is_ascii_digit()))
    }

    fn number(&mut self, key: &str) -> &'a str {
        self.setting(key).unwrap_or_else(|| {
            self.missing.insert(key.to_owned());
            ""
        })
    }

    /// The first day of the fiscal year that has this day.
    fn fiscal_year(&self, day: ServiceDay) -> ServiceDay {
        let seller = self.venue.seller.as_ref();
        let text = seller.and_then(|seller| seller.account(FISCAL_YEAR)).unwrap_or("0101");
        let (year, ..) = day.civil();
        let found = day_of(text, year).filter(|start| *start <= day);
        // A wrong setting is among the missing ones.
        found.or(day_of(text, year - 1)).unwrap_or(ServiceDay(0))
    }

    /// Digits of general ledger accounts: those of the accounts for sales. Debtors have one more.
    fn account_length(&self) -> usize {
        let accounts = self.venue.seller.iter().flat_map(|seller| &seller.accounts);
        let of_sales = accounts.filter(|(key, _)| key.starts_with("sales"));
        of_sales.map(|(_, number)| number.len()).max().unwrap_or(4).clamp(4, 8)
    }

    /// The account that is credited. `sales` stands only for the venue's own rate: an automatic account has one rate.
    fn other(&mut self, entry: &Entry<'_>, movement: &Movement<'_>) -> &'a str {
        if movement.other != Account::Sales && movement.tax == 0 {
            return self.number(movement.other.as_str());
        }
        let Some(rate) = movement.rate else {
            self.without_rate.get_or_insert(entry.line.number);
            return "";
        };
        let key = format!("sales_{}", tax_rate::rounded(rate));
        let general = self.setting("sales").filter(|_| rate == self.venue.tax_basis_points);
        self.setting(&key).or(general).unwrap_or_else(|| self.number(&key))
    }

    pub(super) fn add(&mut self, entry: &Entry<'_>) {
        for movement in &entry.movements {
            let (money, other) = (self.number(movement.money.as_str()), self.other(entry, movement));
            let scale = 10_i64.pow(2 - u32::from(self.venue.currency_digits));
            let amount = decimal(movement.gross.abs().saturating_mul(scale), 2).replace('.', ",");
            let side = if movement.gross > 0 { 'S' } else { 'H' };
            let document = match movement.document {
                "" => format!("L{}", entry.line.number),
                // The field has 36 characters, and the end of a number tells documents apart.
                number => number
                    .get(number.len().saturating_sub(36)..)
                    .unwrap_or(number)
                    .to_owned(),
            };
            let (day, text) = (entry.at.strftime("%d%m"), entry.text());
            let (before, after) = (";".repeat(LOCKED - 14), ";".repeat(FIELDS - LOCKED));
            let _ = write!(
                self.text,
                "{amount};\"{side}\";\"{}\";;;\"\";{money};{other};\"\";{day};\"{document}\";\"\";;\"{text:.60}\"\
                 {before}0{after}\r\n",
                self.venue.currency,
            );
        }
    }

    /// The file, in Windows-1252.
    pub(super) fn finish(self) -> Result<Vec<u8>, Problem> {
        if !self.missing.is_empty() {
            let keys = self.missing.into_iter().collect::<Vec<_>>().join(", ");
            let detail = format!("DATEV needs numbers in the catalogue's `seller.accounts` for: {keys}.");
            return Err(Problem::new(Code::AccountsMissing, detail).issue("{venue}", "account numbers are missing"));
        }
        if let Some(line) = self.without_rate {
            let detail = format!(
                "ledger line {line} has no invoice, and no rate of the catalogue gives its tax alone; use `csv` for \
                 this period"
            );
            return Err(invalid_parameter("format", detail));
        }
        // The only letters beyond ASCII are the umlauts of the header, which have their Unicode numbers in Windows-1252.
        Ok(self.text.chars().map(|c| u8::try_from(c).unwrap_or(b'?')).collect())
    }
}
