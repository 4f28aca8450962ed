//! The legal person that sells a venue's tickets and goods, as its invoices name it.

/// The seller of a venue. A venue that has one issues invoices and credit notes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Seller {
    /// Legal name.
    pub name: String,
    /// Postal address; lines are separated by `\n`.
    pub address: String,
    /// VAT or tax number.
    pub tax_id: String,
    /// Entry in a register of companies or charities.
    pub register: Option<String>,
    /// Mail address for questions about invoices.
    pub email: Option<String>,
    /// Text at the foot of every document; lines are separated by `\n`.
    pub footer: Option<String>,
    /// Prefix of the documents' numbers: ASCII capitals, digits and `-`. By default the venue's id in capitals. Venues
    /// that have the same tax number have different series.
    pub series: String,
    /// Why no tax is charged, for documents with a rate of 0.
    pub tax_note: Option<String>,
    /// Whether the law demands a certified till, so that the documents must say that they are no fiscal invoices.
    pub certified_till: bool,
    /// Account numbers for the journal, as (purpose, account), sorted by purpose.
    pub accounts: Vec<(String, String)>,
    /// What invoices on account and electronic invoices need.
    pub billing: Billing,
}

/// The settings of a seller that need version 4 of the rules.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Billing {
    /// The postcode in [`Seller::address`].
    pub postcode: Option<String>,
    /// The city in [`Seller::address`].
    pub city: Option<String>,
    /// The country, as a code of ISO 3166-1.
    pub country: Option<String>,
    /// Telephone number for questions about invoices.
    pub phone: Option<String>,
    /// The account to which open amounts are transferred, without spaces.
    pub iban: Option<String>,
    /// Days from an invoice until its open amount is due.
    pub payment_days: Option<u32>,
    /// `None`: as the law of the currency's country demands, as far as the rules know it.
    pub tax_rounding: Option<TaxRounding>,
}

/// How often a document rounds its tax. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum TaxRounding {
    /// For each line.
    Line = 0,
    /// Once for each rate.
    Rate = 1,
}

impl TaxRounding {
    /// All ways, in the order of their numbers.
    pub const ALL: [Self; 2] = [Self::Line, Self::Rate];

    /// The name in catalogue files.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Line => "line",
            Self::Rate => "rate",
        }
    }
}

/// Whether the text is a country's code of ISO 3166-1, in capitals. Not for the apply path, because two versions of the
/// binary may have different tables.
#[must_use]
pub fn is_country(code: &str) -> bool {
    !code.is_empty() && code.parse::<iso_currency::Country>().is_ok()
}

impl Seller {
    /// The tax number without spaces and punctuation, and the series. Two venues with the same would repeat numbers.
    #[must_use]
    pub fn numbering(&self) -> (String, String) {
        let tax_id = self.tax_id.replace(|c: char| !c.is_alphanumeric(), "");
        (tax_id.to_uppercase(), self.series.clone())
    }

    /// The account for a purpose such as `sales`, if the catalogue names one.
    #[must_use]
    pub fn account(&self, purpose: &str) -> Option<&str> {
        let found = self.accounts.iter().find(|(known, _)| known == purpose);
        found.map(|(_, account)| account.as_str())
    }
}
