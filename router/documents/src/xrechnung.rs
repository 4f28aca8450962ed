//! Writes a document as an electronic invoice of EN 16931: XRechnung 3.0, in the syntax UBL 2.1. Its totals and taxes
//! are those of the PDF. `BR-..` are rules of the standards, and the order of the elements is that of UBL's schema.

mod xml;

use std::collections::BTreeMap;

use jiff::civil::Date;
use rotunda_languages::Language;

use self::xml::Xml;
use crate::wording::Wording;
use crate::{Document, Kind, Line, Method, Place, Recipient};

const CUSTOMIZATION: &str = "urn:cen.eu:en16931:2017#compliant#urn:xeinkauf.de:kosit:xrechnung_3.0";
const PROFILE: &str = "urn:fdc:peppol.eu:2017:poacc:billing:01:1.0";

/// The prefixes of VAT numbers: the EU's members, Northern Ireland, Norway, Switzerland and the United Kingdom. Any
/// other tax id is a national tax number.
const VAT_PREFIXES: &str =
    "AT BE BG CY CZ DE DK EE EL ES FI FR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK XI NO CH GB";

/// Digits of a net price beyond the currency's. Its product with the quantity must give the line's net amount.
const PRICE_DIGITS: u8 = 4;

/// The fields that XRechnung requires and a document lacks, by their names in the API and the catalogue.
#[derive(Debug, PartialEq, Eq)]
pub struct Missing {
    /// Of the recipient.
    pub recipient: Vec<&'static str>,
    /// Of the seller.
    pub seller: Vec<&'static str>,
}

/// The document as XRechnung. The standard permits only currencies with at most two decimal digits.
///
/// # Errors
///
/// If the document lacks data that XRechnung requires.
pub fn xrechnung(document: &Document, language: &Language) -> Result<String, Missing> {
    let nobody = Recipient::default();
    let writer = Writer {
        document,
        buyer: document.recipient.as_ref().unwrap_or(&nobody),
        words: Wording::new(document, language),
        is_invoice: matches!(document.kind, Kind::Invoice),
        is_outside_tax: document.lines.iter().all(|line| line.tax_rate.is_none()),
    };
    writer.check()?;
    let mut xml = Xml::new(if writer.is_invoice { "Invoice" } else { "CreditNote" });
    writer.head(&mut xml);
    xml.group("AccountingSupplierParty", |xml| {
        xml.group("Party", |xml| writer.seller(xml))
    });
    xml.group("AccountingCustomerParty", |xml| {
        xml.group("Party", |xml| writer.buyer(xml))
    });
    writer.payment(&mut xml);
    writer.sums(&mut xml);
    for (number, line) in (1..).zip(&document.lines) {
        writer.line(&mut xml, number, line);
    }
    Ok(xml.finish())
}

struct Writer<'a> {
    document: &'a Document,
    buyer: &'a Recipient,
    words: Wording<'a>,
    is_invoice: bool,
    /// Whether all lines are outside the tax. Only then may they have that category, `O` (BR-O-11). Next to other lines
    /// they count as exempt, `E`.
    is_outside_tax: bool,
}

impl Writer<'_> {
    fn has_rate(&self, rate: Option<u32>) -> bool {
        self.document.lines.iter().any(|line| line.tax_rate == rate)
    }

    fn check(&self) -> Result<(), Missing> {
        let (document, seller, buyer) = (self.document, &self.document.seller, self.buyer);
        let is_open = self.is_invoice && document.owed() > 0;
        let lacking = |place: &Place, others: &[(&'static str, bool)]| {
            let parts = [
                ("postcode", &place.postcode),
                ("city", &place.city),
                ("country", &place.country),
            ];
            let fields = parts.map(|(name, part)| (name, part.is_none()));
            let fields = fields.iter().chain(others).filter(|(_, is_missing)| *is_missing);
            fields.map(|(name, _)| *name).collect::<Vec<_>>()
        };
        let of_buyer = [
            ("name", buyer.name.is_empty()),
            ("address", buyer.address.is_empty()),
            ("reference", buyer.reference.is_none()),
            ("email", buyer.email.is_none()),
        ];
        let of_seller = [
            ("phone", seller.phone.is_none()),
            ("email", seller.email.is_none()),
            ("iban", is_open && seller.iban.is_none()),
            ("payment_days", is_open && document.due.is_none()),
            ("tax_note", self.has_rate(Some(0)) && seller.tax_note.is_none()),
        ];
        let (recipient, seller) = (lacking(&buyer.place, &of_buyer), lacking(&seller.place, &of_seller));
        match recipient.is_empty() && seller.is_empty() {
            true => Ok(()),
            false => Err(Missing { recipient, seller }),
        }
    }

    fn amount(&self, xml: &mut Xml, name: &str, amount: i64) {
        let amount = decimal(amount.into(), self.document.currency_digits);
        xml.value_with(name, ("currencyID", &self.document.currency), &amount);
    }

    fn head(&self, xml: &mut Xml) {
        let document = self.document;
        xml.value("CustomizationID", CUSTOMIZATION);
        xml.value("ProfileID", PROFILE);
        xml.value("ID", &document.number);
        xml.value("IssueDate", &document.date.to_string());
        let mut earlier: Vec<(&str, Date)> = Vec::new();
        match &document.kind {
            Kind::Invoice => {
                xml.value("DueDate", &document.due.map(|day| day.to_string()).unwrap_or_default());
                // A corrected invoice names the one that it replaces (BR-DE-26), which has the same number.
                earlier.extend(document.revision.map(|_| (document.number.as_str(), document.date)));
                xml.value("InvoiceTypeCode", if earlier.is_empty() { "380" } else { "384" });
            }
            Kind::CreditNote { corrects } => {
                earlier.extend(corrects.iter().map(|invoice| (invoice.number.as_str(), invoice.date)));
                xml.value("CreditNoteTypeCode", "381");
            }
        }
        let label = self.words.text("reference");
        let reference = document
            .reference
            .as_ref()
            .map(|reference| format!("{label}: {reference}"));
        for note in [self.words.revision(), reference, document.seller.footer.clone()]
            .iter()
            .flatten()
        {
            // Three letters between two `#` would be read as the code of a subject (BR-CL-08).
            xml.value("Note", &note.replace('#', "＃"));
        }
        xml.value("DocumentCurrencyCode", &document.currency);
        xml.value("BuyerReference", text(self.buyer.reference.as_ref()));
        for (number, date) in earlier {
            xml.group("BillingReference", |xml| {
                xml.group("InvoiceDocumentReference", |xml| {
                    xml.value("ID", number);
                    xml.value("IssueDate", &date.to_string());
                });
            });
        }
    }

    /// A VAT number without spaces. A document outside the tax must name none (BR-O-02).
    fn vat_number(&self, tax_id: &str) -> Option<String> {
        let compact = tax_id
            .replace(|c: char| !c.is_ascii_alphanumeric(), "")
            .to_ascii_uppercase();
        let is_vat = VAT_PREFIXES.split(' ').any(|prefix| compact.starts_with(prefix));
        (is_vat && !self.is_outside_tax).then_some(compact)
    }

    fn seller(&self, xml: &mut Xml) {
        let seller = &self.document.seller;
        let vat_number = self.vat_number(&seller.tax_id);
        xml.value_with("EndpointID", ("schemeID", "EM"), text(seller.email.as_ref()));
        // A seller without a VAT number needs another identifier (BR-CO-26).
        if vat_number.is_none() {
            xml.group("PartyIdentification", |xml| xml.value("ID", &seller.tax_id));
        }
        address(xml, &seller.address, &seller.place);
        match &vat_number {
            Some(number) => tax_id(xml, number, "VAT"),
            None => tax_id(xml, &seller.tax_id, "FC"),
        }
        xml.group("PartyLegalEntity", |xml| {
            xml.value("RegistrationName", &seller.name);
            xml.value("CompanyLegalForm", text(seller.register.as_ref()));
        });
        xml.group("Contact", |xml| {
            xml.value("Name", &self.document.museum);
            xml.value("Telephone", text(seller.phone.as_ref()));
            xml.value("ElectronicMail", text(seller.email.as_ref()));
        });
    }

    fn buyer(&self, xml: &mut Xml) {
        let buyer = self.buyer;
        xml.value_with("EndpointID", ("schemeID", "EM"), text(buyer.email.as_ref()));
        address(xml, &buyer.address, &buyer.place);
        // The standard has no field for a buyer's national tax number.
        if let Some(number) = self.vat_number(text(buyer.tax_id.as_ref())) {
            tax_id(xml, &number, "VAT");
        }
        xml.group("PartyLegalEntity", |xml| xml.value("RegistrationName", &buyer.name));
    }

    /// The standard has one means of payment, so the terms list all parts.
    fn payment(&self, xml: &mut Xml) {
        let (document, words) = (self.document, self.words);
        let is_open = self.is_invoice && document.owed() > 0;
        // The codes are those of UNTDID 4461. That for cards would need the card's number (BR-DE-24).
        let code = match document.payments.last().map(|payment| payment.method) {
            _ if is_open && document.currency == "EUR" => "58",
            _ if is_open => "30",
            Some(Method::Cash) => "10",
            Some(Method::Online) => "68",
            Some(Method::Offset) => "97",
            _ => "ZZZ",
        };
        xml.group("PaymentMeans", |xml| {
            xml.value("PaymentMeansCode", code);
            if is_open {
                xml.value("PaymentID", &document.number);
                xml.group("PayeeFinancialAccount", |xml| {
                    xml.value("ID", text(document.seller.iban.as_ref()))
                });
            }
        });
        let parts = document.payments.iter();
        let parts = parts.map(|part| format!("{}: {}", words.payment(part.method), words.money(part.amount)));
        let terms: Vec<String> = parts.chain(words.terms()).collect();
        if !terms.is_empty() {
            xml.group("PaymentTerms", |xml| xml.value("Note", &terms.join("\n")));
        }
    }

    fn category(&self, rate: u32) -> &'static str {
        match rate {
            _ if self.is_outside_tax => "O",
            0 => "E",
            _ => "S",
        }
    }

    fn exemption(&self) -> String {
        let note = self.document.seller.tax_note.clone().filter(|_| self.has_rate(Some(0)));
        let outside = self.has_rate(None).then(|| self.words.text("document-outside-tax"));
        note.into_iter().chain(outside).collect::<Vec<_>>().join("; ")
    }

    fn sums(&self, xml: &mut Xml) {
        let document = self.document;
        // Unlike `document.taxes`, these have the rates of free lines and of those outside the tax (BR-S-01, BR-E-01).
        let mut rates = BTreeMap::<u32, (i64, i64)>::new();
        for line in &document.lines {
            let (net, tax) = rates.entry(line.tax_rate.unwrap_or(0)).or_default();
            (*net, *tax) = (*net + line.total - line.tax, *tax + line.tax);
        }
        let tax: i64 = rates.values().map(|(_, tax)| tax).sum();
        xml.group("TaxTotal", |xml| {
            self.amount(xml, "TaxAmount", tax);
            for (rate, (net, tax)) in rates {
                xml.group("TaxSubtotal", |xml| {
                    self.amount(xml, "TaxableAmount", net);
                    self.amount(xml, "TaxAmount", tax);
                    xml.group("TaxCategory", |xml| {
                        xml.value("ID", self.category(rate));
                        xml.value("Percent", &percent(rate));
                        if rate == 0 {
                            xml.value("TaxExemptionReason", &self.exemption());
                        }
                        tax_scheme(xml, "VAT");
                    });
                });
            }
        });
        xml.group("LegalMonetaryTotal", |xml| {
            self.amount(xml, "LineExtensionAmount", document.total - tax);
            self.amount(xml, "TaxExclusiveAmount", document.total - tax);
            self.amount(xml, "TaxInclusiveAmount", document.total);
            self.amount(xml, "PrepaidAmount", document.total - document.owed());
            self.amount(xml, "PayableAmount", document.owed());
        });
    }

    fn line(&self, xml: &mut Xml, number: u32, line: &Line) {
        let document = self.document;
        let (element, quantity, sold) = match &document.kind {
            Kind::Invoice => ("InvoiceLine", "InvoicedQuantity", None),
            Kind::CreditNote { corrects } => ("CreditNoteLine", "CreditedQuantity", corrects.first()),
        };
        let sold = sold.map_or(document.date, |invoice| invoice.date);
        let supplied = line.visit.map_or(sold, |visit| visit.date()).to_string();
        let (net, discount) = (line.total - line.tax, line.net(line.discount.max(0)));
        let count = i128::from(line.quantity.max(1));
        let price = (i128::from(net + discount) * 10_i128.pow(PRICE_DIGITS.into()) + count / 2) / count;
        let rate = line.tax_rate.unwrap_or(0);
        xml.group(element, |xml| {
            xml.value("ID", &number.to_string());
            // C62 is "one".
            xml.value_with(quantity, ("unitCode", "C62"), &line.quantity.to_string());
            self.amount(xml, "LineExtensionAmount", net);
            xml.group("InvoicePeriod", |xml| {
                xml.value("StartDate", &supplied);
                xml.value("EndDate", &supplied);
            });
            if discount > 0 {
                xml.group("AllowanceCharge", |xml| {
                    xml.value("ChargeIndicator", "false");
                    xml.value("AllowanceChargeReason", &self.words.text("document-discount"));
                    self.amount(xml, "Amount", discount);
                });
            }
            xml.group("Item", |xml| {
                xml.value("Description", &self.words.detail(line));
                xml.value("Name", &line.name);
                xml.group("ClassifiedTaxCategory", |xml| {
                    xml.value("ID", self.category(rate));
                    // BR-O-05.
                    if !self.is_outside_tax {
                        xml.value("Percent", &percent(rate));
                    }
                    tax_scheme(xml, "VAT");
                });
            });
            xml.group("Price", |xml| {
                let price = decimal(price, document.currency_digits + PRICE_DIGITS);
                xml.value_with("PriceAmount", ("currencyID", &document.currency), &price);
            });
        });
    }
}

fn text(optional: Option<&String>) -> &str {
    optional.map_or("", String::as_str)
}

fn address(xml: &mut Xml, whole: &str, place: &Place) {
    let street = place.street(whole);
    let (first, further) = street.split_first().unwrap_or((&"", &[]));
    xml.group("PostalAddress", |xml| {
        xml.value("StreetName", first);
        xml.value("AdditionalStreetName", &further.join(", "));
        xml.value("CityName", text(place.city.as_ref()));
        xml.value("PostalZone", text(place.postcode.as_ref()));
        xml.group("Country", |xml| {
            xml.value("IdentificationCode", text(place.country.as_ref()))
        });
    });
}

fn tax_id(xml: &mut Xml, id: &str, scheme: &str) {
    xml.group("PartyTaxScheme", |xml| {
        xml.value("CompanyID", id);
        tax_scheme(xml, scheme);
    });
}

fn tax_scheme(xml: &mut Xml, scheme: &str) {
    xml.group("TaxScheme", |xml| xml.value("ID", scheme));
}

/// A number that is not negative, with its last `digits` digits after the point.
fn decimal(number: i128, digits: u8) -> String {
    let (scale, width) = (10_i128.pow(digits.into()), usize::from(digits));
    match digits {
        0 => number.to_string(),
        _ => format!("{}.{:0width$}", number / scale, number % scale),
    }
}

fn percent(millionths: u32) -> String {
    let text = decimal(millionths.into(), 4);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
