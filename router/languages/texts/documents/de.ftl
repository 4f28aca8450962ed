# Invoices and credit notes.

document-percent = { $number }{"\u00A0"}%

document-invoice = Rechnung
document-credit-note = Rechnungskorrektur
document-record-of-sale = Kaufbestätigung
document-record-of-refund = Erstattungsbestätigung
document-not-fiscal = Dieses Dokument ist keine Rechnung im steuerlichen Sinn. Eine solche muss laut Gesetz aus einer zertifizierten Kasse oder Rechnungssoftware stammen. Sie erhalten sie beim Museum.
document-number = Nummer
document-date = Ausstellungsdatum
document-tax-id = Steuer-Nr./USt-IdNr.: { $id }
document-buyer-tax-id = Ihre USt-IdNr.
document-corrects = Dieses Dokument korrigiert die Rechnung { $number } vom { $date }.
document-corrects-record = Dieses Dokument korrigiert die Kaufbestätigung { $number } vom { $date }.
document-revised-title = { $title } (berichtigt)
document-revision = Berichtigung { $number } vom { $date }: Die Angaben zum Empfänger wurden geändert. Diese Fassung ersetzt alle früheren mit derselben Nummer.
document-buyer-reference = Ihre Referenz: { $text }
document-due = Der offene Betrag ist bis zum { $date } zu zahlen.
document-transfer = Bitte überweisen Sie ihn unter Angabe der obigen Nummer auf IBAN { $iban }.
document-page = Seite { $page } von { $pages }

document-description = Bezeichnung
document-quantity = Menge
document-net-unit-price = Nettopreis
document-unit-price = Einzelpreis
document-discount = Rabatt
document-tax = Steuer
document-amount = Betrag
document-total = Gesamtbetrag
document-total-credited = Erstattungsbetrag

document-paid = Bezahlt
document-paid-cash = Bar bezahlt
document-paid-card = Mit Karte bezahlt
document-paid-online = Online bezahlt
document-paid-gift-card = Mit Geschenkkarte bezahlt
document-owed = Offener Betrag
document-refund = Erstattung
document-refund-cash = Erstattung in bar
document-refund-card = Erstattung auf die Karte
document-refund-online = Erstattung auf das Zahlungsmittel
document-refund-gift-card = Erstattung auf die Geschenkkarte
document-refund-owed = Offener Betrag zu Ihren Gunsten
document-offset = Mit einem anderen Beleg verrechnet

document-taxes = Steuerübersicht
document-tax-rate = Steuersatz
document-net = Netto
document-gross = Brutto
document-outside-tax = Nicht steuerbar
document-prices-with-tax = Die Preise enthalten die Steuer.
document-date-of-supply = Bei Positionen ohne Datum entspricht das Leistungsdatum dem Ausstellungsdatum.
