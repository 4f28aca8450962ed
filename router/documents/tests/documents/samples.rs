//! Documents of invented museums, for the tests and for the example program.

use jiff::civil::date;
use rotunda_documents::{Corrected, Document, Kind, Line, Method, Payment, Recipient, Seller, TaxSum};

/// What differs between the sample museums.
struct Museum {
    name: &'static str,
    colour: [u8; 3],
    /// Name, address, tax number, register and footer.
    seller: [&'static str; 5],
    /// Name, address and tax number.
    recipient: [&'static str; 3],
    /// Admission, adult, child, tour, catalogue and gift card.
    items: [&'static str; 6],
    /// Code, digits, and minor units for a cent.
    currency: (&'static str, u8, i64),
    /// For tickets, and for the tour.
    rates: [u32; 2],
}

const TIDES: Museum = Museum {
    name: "Museum of Tides",
    colour: [0x0f, 0x5a, 0x78],
    seller: [
        "Meridian Museums Trust",
        "14 Harbour Quay\nGalway H91 X2K7\nIreland",
        "IE 1234567T",
        "Registered charity 20012345",
        "Bank of the Quays · IBAN IE00 QUAY 0000 0012 3456 78",
    ],
    recipient: [
        "Łukasz Øberg Travel Ltd",
        "7 Orchard Lane\nDublin D02 Y006",
        "IE 7654321W",
    ],
    items: [
        "General admission",
        "Adult",
        "Child",
        "Lighthouse tour",
        "Exhibition catalogue",
        "Gift card",
    ],
    currency: ("EUR", 2, 1),
    rates: [900, 1_350],
};

fn museum(language: &str) -> Museum {
    match language {
        "de" => Museum {
            name: "Museum der Webstühle",
            colour: [0xa3, 0x2a, 0x33],
            seller: [
                "Stiftung Textilgeschichte Niederrhein",
                "Färberstraße 12\n47798 Krefeld",
                "DE123456789",
                "Amtsgericht Krefeld, VR 1234",
                "Vorstand: Dr. Jördis Weiß, Çağrı Öztürk\nIBAN DE00 1234 5678 0000 1234 56",
            ],
            recipient: [
                "Gesamtschule am Stadtpark",
                "Frau Müller-Lüdenscheidt\nParkallee 3\n40210 Düsseldorf",
                "",
            ],
            items: [
                "Eintritt",
                "Erwachsene",
                "Kind",
                "Führung durch die Weberei",
                "Katalog",
                "Gutschein",
            ],
            rates: [700, 1_900],
            ..TIDES
        },
        "pt" => Museum {
            name: "Casa do Azulejo",
            colour: [0x27, 0x47, 0xa8],
            seller: [
                "Fundação Casa do Azulejo",
                "Rua das Olarias, 28\n1100-378 Lisboa",
                "500 000 000",
                "Conservatória do Registo Comercial de Lisboa",
                "",
            ],
            recipient: [
                "Conceição Gonçalves",
                "Praça da Sé, 4, 2.º Esq.\n4050-573 Porto",
                "123 456 789",
            ],
            items: [
                "Entrada geral",
                "Adulto",
                "Criança",
                "Oficina de pintura",
                "Catálogo",
                "Cartão-oferta",
            ],
            rates: [600, 2_300],
            ..TIDES
        },
        "ja" => Museum {
            name: "和紙の博物館",
            colour: [0x85, 0x5a, 0x06],
            seller: [
                "公益財団法人 和紙文化振興会",
                "〒604-0000\n京都府京都市中京区紙屋町1-2-3",
                "T1234567890123",
                "",
                "お問い合わせは、開館日の午前10時から午後5時まで承ります。",
            ],
            recipient: ["株式会社髙﨑トラベル", "〒100-0000\n東京都千代田区丸の内4-5-6", ""],
            items: [
                "常設展",
                "大人",
                "子ども",
                "紙すき体験「はがきづくり」ワークショップ（材料費込み）",
                "図録",
                "ギフトカード",
            ],
            currency: ("JPY", 0, 1),
            rates: [800, 1_000],
        },
        "ar" => Museum {
            name: "متحف اللؤلؤ",
            colour: [0x0b, 0x6b, 0x55],
            seller: [
                "مؤسسة متاحف الخليج",
                "شارع الخليج العربي 25\nمدينة الكويت 13001",
                "300-123-456",
                "السجل التجاري 45678",
                "للاستفسار زوروا museum.example أو اسألوا في مكتب الاستقبال.",
            ],
            recipient: [
                "شركة النور للسياحة (Al Noor Tours)",
                "قطعة 3، شارع 12\nالسالمية",
                "310-987-654",
            ],
            items: [
                "تذكرة دخول",
                "بالغ",
                "طفل",
                "جولة Pearl Route مع مرشد",
                "دليل المعرض",
                "بطاقة هدية",
            ],
            currency: ("KWD", 3, 5),
            rates: [500, 1_500],
        },
        _ => TIDES,
    }
}

/// An invoice with so many lines, of a museum that speaks the language.
pub(crate) fn invoice(language: &str, lines: usize) -> Document {
    let museum = museum(language);
    let [admission, adult, child, tour, catalogue, gift_card] = museum.items;
    let ([low, high], (currency, currency_digits, cent)) = (museum.rates, museum.currency);
    let kinds = [
        (admission, Some(adult), 2, 1_400, 280, Some(low)),
        (admission, Some(child), 3, 600, 180, Some(low)),
        (tour, Some(adult), 2, 950, 0, Some(high)),
        (catalogue, None, 1, 2_500, 0, Some(low)),
        (gift_card, None, 1, 5_000, 0, None),
    ];
    let line = |index: usize| {
        let (name, detail, quantity, price, discount, basis_points) = kinds[index % kinds.len()];
        let day = 1 + (15 + index / kinds.len()) % 28;
        Line {
            name: name.to_owned(),
            detail: detail.map(str::to_owned),
            visit: detail.map(|_| date(2027, 1, day as i8).at(if name == tour { 14 } else { 11 }, 15, 0, 0)),
            quantity,
            unit_price: price * cent,
            discount: discount * cent,
            tax_rate: basis_points.map(|rate| rate * 100),
            total: (i64::from(quantity) * price - discount) * cent,
            ..Line::default()
        }
    };
    let lines: Vec<_> = (0..lines).map(line).collect();
    let tax_sum = |basis_points: u32| {
        let of_rate = lines.iter().filter(|line| line.tax_rate == Some(basis_points * 100));
        let gross = of_rate.map(|line| line.total).reduce(|sum, total| sum + total)?;
        let net = (gross * 20_000 / i64::from(10_000 + basis_points) + 1) / 2;
        let tax = gross - net;
        let rate = basis_points * 100;
        Some(TaxSum { rate, net, tax })
    };
    let total = lines.iter().map(|line| line.total).sum();
    let optional = |text: &str| (!text.is_empty()).then(|| text.to_owned());
    Document {
        number: "TIDES-000042".to_owned(),
        date: date(2026, 12, 28),
        museum: museum.name.to_owned(),
        colour: Some(museum.colour),
        seller: Seller {
            name: museum.seller[0].to_owned(),
            address: museum.seller[1].to_owned(),
            tax_id: museum.seller[2].to_owned(),
            register: optional(museum.seller[3]),
            email: optional("accounts@museum.example"),
            footer: optional(museum.seller[4]),
            ..Seller::default()
        },
        recipient: Some(Recipient {
            name: museum.recipient[0].to_owned(),
            address: museum.recipient[1].to_owned(),
            tax_id: optional(museum.recipient[2]),
            ..Recipient::default()
        }),
        reference: optional("TIDES-7QK2-M9"),
        currency: currency.to_owned(),
        currency_digits,
        taxes: museum.rates.into_iter().filter_map(tax_sum).collect(),
        lines,
        total,
        payments: vec![Payment {
            method: Method::Online,
            amount: total,
        }],
        needs_certified_till: language == "pt",
        ..Document::default()
    }
}

/// A credit note for the first line of [`invoice`], without a recipient.
pub(crate) fn credit_note(language: &str) -> Document {
    let invoice = invoice(language, 1);
    let corrected = Corrected {
        number: invoice.number.clone(),
        date: invoice.date,
    };
    Document {
        kind: Kind::CreditNote {
            corrects: vec![corrected],
        },
        number: "TIDES-C-000007".to_owned(),
        date: date(2027, 1, 4),
        recipient: None,
        ..invoice
    }
}

/// A credit note that has this in every text.
pub(crate) fn filled_with(text: &str) -> Document {
    let own = || text.to_owned();
    let mut document = invoice("pt", 3);
    document.kind = Kind::CreditNote {
        corrects: vec![Corrected {
            number: own(),
            date: document.date,
        }],
    };
    (document.number, document.museum, document.reference) = (own(), own(), Some(own()));
    document.seller = Seller {
        name: own(),
        address: own(),
        tax_id: own(),
        register: Some(own()),
        email: Some(own()),
        footer: Some(own()),
        tax_note: Some(own()),
        ..Seller::default()
    };
    document.recipient = Some(Recipient {
        name: own(),
        address: own(),
        tax_id: Some(own()),
        reference: Some(own()),
        ..Recipient::default()
    });
    document.taxes[0].rate = 0;
    for line in &mut document.lines {
        (line.name, line.detail) = (own(), Some(own()));
    }
    document
}
