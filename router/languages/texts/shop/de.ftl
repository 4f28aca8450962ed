# The shop's texts in German, with the same ids and variables as en.ftl.

## Formats

list-separator = {", "}
day-and-time = { $day }, { $time }
valid-until = Gültig bis einschließlich { $day }.
money-with-symbol = { $amount }{"\u00A0"}{ $symbol }
money-with-code = { $amount }{"\u00A0"}{ $code }
free = kostenlos
weekday-letters = Mo Di Mi Do Fr Sa So

## Every page

skip = Zum Inhalt springen
shop = Shop
all-museums = Alle Museen
terms = AGB
privacy = Datenschutz
imprint = Impressum
continue = Weiter
mistakes = Bitte prüfen Sie Ihre Angaben

## The list of museums

museums = Museen
title-tickets = { $name }: Tickets
choose-one-of =
    { $count ->
        [1] Tickets
       *[other] Wählen Sie eines von { $count }
    }
choose-museum = Wählen Sie ein Museum
no-museums = Kein Museum gefunden
search-label = Name oder Stadt
search = Suchen
more-museums = Weitere Museen
passes = Mehrere Museen, ein Ticket
open-until = Geöffnet bis { $time }
open-now = Geöffnet
always-open = Immer geöffnet
opens-at = Öffnet um { $time }
opens-on = Öffnet am { $day }
closed-now = Geschlossen

## A museum

tickets = Tickets
opening-hours = Öffnungszeiten
address = Adresse
weekday-range = { $first } bis { $last }
closed-all-day = geschlossen
all-day = ganztägig
on-sale-from = Erhältlich ab { $when }.
not-on-sale = Noch nicht im Verkauf
sale-begins = Der Verkauf beginnt am { $when } (Ortszeit { $city }).
sale-reloads = Diese Seite zeigt die Tickets dann automatisch an.

## Day, people and time

title-form = { $name }: Tag, Personen, Uhrzeit
day = Tag
day-at = Tag: { $museum }
choose-day = Wählen Sie einen Tag
museum-count =
    { $count ->
        [one] { $count } Museum
       *[other] { $count } Museen
    }
people = Personen
nobody = Noch niemand
more-units = Weitere Ticketarten
fewer = Weniger: { $unit }
more = Mehr: { $unit }
ages =
    { $max ->
        [one] { $min } bis { $max } Jahr
       *[other] { $min } bis { $max } Jahre
    }
ages-from =
    { $min ->
        [one] Ab { $min } Jahr
       *[other] Ab { $min } Jahren
    }
ages-up-to =
    { $max ->
        [one] Bis { $max } Jahr
       *[other] Bis { $max } Jahre
    }
persons = Für { $count } Personen
with-proof = mit Nachweis
claim = Mitgliedscode
time = Uhrzeit
time-at = Uhrzeit: { $museum }
time-in = { $time } ({ $city })
times-of = Ortszeit { $city }
morning = Vormittag
afternoon = Nachmittag
evening = Abend
after-midnight = Nach Mitternacht
no-times = An diesem Tag ist keine Uhrzeit frei. Bitte wählen Sie einen anderen Tag.
no-days = In diesem Monat ist kein Tag frei.
time-gone = Die gewählte Uhrzeit ist seit eben ausverkauft. Bitte wählen Sie eine andere.
total = Gesamt
hold-for =
    { $minutes ->
        [one] { $minutes } Minute reservieren
       *[other] { $minutes } Minuten reservieren
    }
pay-next = Sie bezahlen auf der nächsten Seite. Bis dahin wird nichts abgebucht.
price-usually = regulär { $price }
prices-vary = Der Preis hängt von Tag und Uhrzeit ab. Bei jeder Uhrzeit steht der Preis für alle Ihre Tickets.
price-changed = Der Preis hat sich soeben von { $before } auf { $now } geändert. Es wurde nichts reserviert und nichts abgebucht. Sie können zum neuen Preis fortfahren oder eine andere Uhrzeit wählen.
check-order = Prüfen Sie Ihre Bestellung

## Where and when tickets are sold

not-online = Nicht online erhältlich
only-at-museum = Nur im Museum erhältlich.
only-by-phone = Nur telefonisch erhältlich.
only-by-partners = Nur bei Partnern des Museums erhältlich.
units-at-museum = Nur im Museum erhältlich: { $units }.
kept-at-museum = Das Museum hält einige Tickets für die Kasse zurück. Auch sie können ausverkauft sein.
channel-refused = Eine dieser Ticketarten ist nicht online erhältlich. Bitte prüfen Sie Ihre Auswahl. Es wurde nichts abgebucht.
notice-hours =
    { $count ->
        [one] Buchen Sie mindestens 1 Stunde im Voraus.
       *[other] Buchen Sie mindestens { $count } Stunden im Voraus.
    }
notice-days = Buchen Sie mindestens { $count } Tage im Voraus.
notice-refused = Für diesen Termin ist die Buchungsfrist vorbei. Wählen Sie einen späteren.
days-on-sale = { $days }: erhältlich ab { $when }.
more-on-sale = Weitere Tickets für diesen Tag gibt es ab { $when } (Ortszeit { $city }).
good-sold-out = ausverkauft
good-other-days = an diesem Tag nicht erhältlich
good-dropped = { $good }: { $why }. Wir haben es aus Ihrer Auswahl entfernt.
good-short = { $good }: nur noch { $count } verfügbar.

## Fees, groups, families, carers, and prices that the visitor names

fees-included = Inklusive { $amount } Gebühren.
fee-per-ticket = { $fee }: { $amount } pro Ticket, in den Preisen enthalten.
fee-per-order = { $fee }: { $amount } pro Bestellung, in der Summe enthalten.
plus-fees = zuzüglich { $amount } Gebühren
group-price = anderer Preis ab { $count } Tickets
prices-of-party = Jede Uhrzeit zeigt den Preis für alle Ihre Tickets.
persons-range = Für { $min } bis { $max } Personen
people-count =
    { $count ->
        [one] 1 Person
       *[other] { $count } Personen
    }
pax-label = { $unit }: Personen pro Ticket
pax-wrong = { $unit }: Wählen Sie { $min } bis { $max } Personen pro Ticket.
up-to-per = bis zu { $count } je { $others }
too-many-per = { $unit }: { $rule }. Ihre anderen Tickets erlauben { $max }.
price-suggested = empfohlen: { $price }
own-price-label = { $unit }: Ihr Wunschpreis pro Ticket, ab { $min }
own-price-wrong = { $unit }: Geben Sie einen Preis von mindestens { $min } ein.
own-price-refused = Das Museum kann den eingegebenen Preis nicht annehmen. Geben Sie einen anderen ein.

## Bundles, doors, passes and undated tickets

visit-count = { $count } Besuche
day-for = Tag: { $product }
time-for = Uhrzeit: { $product }
bundle-within =
    { $count ->
        [one] Alle Besuche finden am selben Tag statt.
       *[other] Alle Besuche finden innerhalb von { $count } aufeinanderfolgenden Tagen statt.
    }
bundle-dates = Der erste Besuch ist nur an bestimmten Tagen möglich; der Kalender zeigt sie.
bundle-refused = Dieses Ticket erlaubt diese Tage nicht. Wählen Sie einen anderen Tag.
door-when = { $door }: { $when }
no-latecomers = Nach Beginn ist kein Einlass mehr.
entry-closes = Der Einlass endet { $minutes } Min. vor Beginn.
private-slot = Ihre Gruppe hat diesen Termin für sich.
pass-days =
    { $count ->
        [one] Ein Tag Ihrer Wahl
       *[other] { $count } Tage in Folge ab dem ersten Besuch
    }
pass-on = Gültig am { $day }
pass-span = Gültig vom { $first } bis { $last }
pass-use-by = Erste Nutzung spätestens am { $day }.
pass-once = Ein Besuch.
pass-once-each = Ein Besuch pro Museum.
pass-daily = Ein Besuch pro Tag.
pass-daily-each = Ein Besuch pro Tag und Museum.
pass-museums = Gültig in: { $museums }.
pass-museums-online = Die Seite Ihrer Buchung nennt die Museen.
pass-products = Nur für: { $products }.
pass-proof = Bringen Sie einen Nachweis Ihrer Berechtigung mit.
pass-persons = Gilt für bis zu { $count } Personen gemeinsam.
pass-expired = abgelaufen

## States of days and times. A cell has room for about seven letters.

few = wenige
full = voll
closed = geschl.
later = später
above = oben
yours = gebucht
places-left = noch { $count }

## Ticket types that the catalogue gives no name. The ids end with a unit's id or type.

unit-adult = Erwachsene
unit-youth = Jugendliche
unit-child = Kind
unit-infant = Kleinkind
unit-family = Familie
unit-senior = Senioren
unit-student = Studierende
unit-military = Militärangehörige
unit-member = Mitglied
unit-companion = Begleitperson
count-adult =
    { $count ->
        [one] { $count } Erwachsener
       *[other] { $count } Erwachsene
    }
count-youth =
    { $count ->
        [one] { $count } Jugendlicher
       *[other] { $count } Jugendliche
    }
count-child =
    { $count ->
        [one] { $count } Kind
       *[other] { $count } Kinder
    }
count-infant =
    { $count ->
        [one] { $count } Kleinkind
       *[other] { $count } Kleinkinder
    }
count-family =
    { $count ->
        [one] { $count } Familie
       *[other] { $count } Familien
    }
count-senior =
    { $count ->
        [one] { $count } Senior
       *[other] { $count } Senioren
    }
count-student =
    { $count ->
        [one] { $count } Studierender
       *[other] { $count } Studierende
    }
count-military =
    { $count ->
        [one] { $count } Militärangehöriger
       *[other] { $count } Militärangehörige
    }
count-member =
    { $count ->
        [one] { $count } Mitglied
       *[other] { $count } Mitglieder
    }
count-companion =
    { $count ->
        [one] { $count } Begleitperson
       *[other] { $count } Begleitpersonen
    }
named-count = { $count } × { $name }
with-people = { $tickets } ({ $people })

## Mistakes and refusals

choose-time = Wählen Sie eine Uhrzeit.
not-a-number = { $unit }: Geben Sie eine ganze Zahl ein.
too-many-of = { $unit }: höchstens { $max } pro Bestellung.
not-accompanied = { $unit }: nur zusammen mit einer dieser Ticketarten: { $others }.
claim-missing = { $unit }: Geben Sie Ihren Mitgliedscode ein.
claim-wrong = Der Mitgliedscode ist falsch, abgelaufen oder gilt für ein anderes Museum.
too-many =
    { $max ->
        [one] Wählen Sie höchstens ein Ticket.
       *[other] Wählen Sie höchstens { $max } Tickets.
    }
too-few =
    { $min ->
        [one] Wählen Sie mindestens ein Ticket.
       *[other] Wählen Sie mindestens { $min } Tickets.
    }
refused = Das Museum kann diese Tickets nicht zusammen verkaufen. Es wurde nichts abgebucht.
sold-out = { $time } ist ausverkauft
only-left =
    { $count ->
        [one] Um { $time } ist nur noch { $count } Platz frei
       *[other] Um { $time } sind nur noch { $count } Plätze frei
    }
not-available = { $time } ist nicht mehr verfügbar
choose-these = Wählen Sie eine dieser Uhrzeiten
sold-out-why = Die letzten Plätze wurden vergeben, während Sie gewählt haben. Es wurde nichts abgebucht.
not-available-why = Dieses Zeitfenster hat schon begonnen oder wurde vom Museum geschlossen. Es wurde nichts abgebucht.
choose-other-time = Andere Uhrzeit wählen
no-other-time = { $what }, und keine andere Uhrzeit an diesem Tag hat genug Platz. Wählen Sie einen anderen Tag.
change-else = Oder ändern Sie etwas anderes
all-times = Alle an diesem Tag

## The shop does not answer

not-found = Diese Seite gibt es nicht
not-found-why = Prüfen Sie, ob die Adresse vollständig ist, oder beginnen Sie neu bei der Liste der Museen.
busy = Der Shop ist ausgelastet
busy-why = Diese Seite versucht es in wenigen Sekunden automatisch erneut.
nothing-taken = Es wurde nichts ausgeführt
nothing-taken-why = Der Shop ist ausgelastet. Bitte warten Sie kurz und versuchen Sie es erneut.
unknown = Wir wissen es noch nicht
unknown-why = Der Shop hat nicht rechtzeitig geantwortet. Bitte versuchen Sie es erneut: Nichts wird doppelt ausgeführt.
try-again = Erneut versuchen
status-busy = Es wurde nichts ausgeführt. Der Shop ist ausgelastet, wir versuchen es erneut.
status-unknown = Wir wissen noch nicht, ob es geklappt hat, und fragen erneut nach.
status-offline = Die Verbindung ist unterbrochen. Es geht weiter, sobald sie wieder da ist.
status-again = Der Shop antwortet nicht. Bitte drücken Sie die Schaltfläche noch einmal: Nichts wird doppelt ausgeführt.

## The hold

title-held = Ihre Plätze sind reserviert: jetzt bezahlen
yours-for = Reserviert für
held-until = Reserviert bis { $time }.
strip =
    { $count ->
        [one] { $count } Ticket ist bis { $time } für Sie reserviert.
       *[other] { $count } Tickets sind bis { $time } für Sie reserviert.
    }
more-time = Mehr Zeit
release = Freigeben
extended = Sie haben mehr Zeit.
minutes-left =
    { $minutes ->
        [one] Noch { $minutes } Minute.
       *[other] Noch { $minutes } Minuten.
    }
with-tax = inkl. { $tax } Steuern
answers = Angaben zum Besuch
names-are-final = Schreiben Sie jeden Namen so, wie er im Ausweis steht. Nach dem Kauf kann ihn nur das Museum korrigieren.
answers-of-buyer = Ihre Angaben
answers-of-visitor = Person { $number }
full-name = Vor- und Nachname
full-name-wrong = Geben Sie den Namen mit höchstens 100 Zeichen ein.
answer-optional = (freiwillig)
answer-choose = Bitte wählen
answer-yes = Ja
answer-no = Nein
answer-missing = Bitte beantworten Sie diese Frage.
answer-wrong = Schreiben Sie einfachen Text mit höchstens 300 Zeichen.
answers-too-long = Namen und Antworten sind zusammen zu lang. Kürzen Sie sie, oder teilen Sie die Gruppe auf mehrere Buchungen auf.
answers-unavailable = Dieser Shop kann Namen und Antworten zurzeit nicht speichern. Sie haben nichts bezahlt. Bitte wenden Sie sich an das Museum.
note-answers-required = Das Museum braucht noch einige Angaben. Bitte tragen Sie sie unten ein.
change-needs-answers = Für diese Änderung fehlen Namen oder Antworten. Buchen Sie weitere Personen getrennt, oder wenden Sie sich an das Museum.
email = E-Mail-Adresse
email-why = Damit und mit Ihrer Buchungsnummer finden Sie Ihre Tickets wieder.
email-why-mailed = An diese Adresse senden wir Ihre Tickets.
email-stored = Wir haben Ihre Adresse. Geben Sie nur eine ein, wenn Sie sie ändern möchten.
email-wrong = Geben Sie eine E-Mail-Adresse wie ana@example.org ein.
pay = { $amount } bezahlen
confirm = Bestätigen
terms-apply = Es gelten die { $terms } des Museums.
terms-link = AGB
not-paid-yet = Wir haben noch keine Zahlung erhalten. Ihre Plätze sind weiterhin reserviert.
note-no-more-time = Die Zeit kann nicht noch einmal verlängert werden.
note-no-provider = Dieser Shop kann zurzeit keine Zahlungen annehmen. Bitte kaufen Sie Ihre Tickets im Museum.
note-amount-too-small = Dieser Betrag ist für eine Online-Zahlung zu klein. Es wurde nichts abgebucht. Bitte bezahlen Sie im Museum.
note-amount-not-taken = Unser Zahlungsanbieter nimmt diesen Betrag nicht an. Es wurde nichts abgebucht. Bitte bezahlen Sie im Museum.
note-too-many-payments = Für diese Buchung kann keine weitere Zahlung gestartet werden. Bitte buchen Sie neu oder wenden Sie sich an das Museum.
note-payment-refused = Die Zahlung konnte nicht gestartet werden. Es wurde nichts abgebucht. Bitte versuchen Sie es erneut.
to-payment = Weiter zur Zahlung
asking-bank = Wir fragen bei der Bank nach
do-not-pay-again = Bitte nicht erneut bezahlen
issuing = Wir stellen Ihre Tickets aus
page-updates = Diese Seite zeigt Ihre Tickets, sobald sie bereit sind.
look-again = Erneut prüfen
processing = Ihre Zahlung ist unterwegs
processing-why = Ihre Bank hat die Zahlung noch nicht bestätigt. Geschieht das rechtzeitig, schließt diese Seite Ihre Buchung ab. Andernfalls verfällt die Buchung, und Sie erhalten den abgebuchten Betrag zurück.
processing-too-late = Ihre Zahlung ist noch unterwegs und kommt für diese Buchung zu spät. Wir erstatten sie, sobald sie eingeht. Das kann mehrere Tage dauern.
time-over = Ihre Zeit ist abgelaufen
nothing-charged = Es wurde nichts abgebucht
places-gone = Die Plätze waren schon vergeben
money-returns = Sie erhalten Ihr Geld zurück
hold-again = Dasselbe erneut reservieren

## Tickets

title-own-tickets = Ihre Tickets: { $when }
your-tickets = Ihre Tickets
booking = Buchung
code-of = Code von Ticket { $number }
number-of = { $number } von { $count }
used = eingelöst
no-code = Dieses Ticket hat keinen Code. Nennen Sie am Eingang Ihre Buchungsnummer.
add-to-calendar = Zum Kalender hinzufügen
print = Drucken
what-next = So geht es weiter
come-at-time = Kommen Sie am { $day } um { $time } hierher: { $place }.
come-on-day = Kommen Sie am { $day } jederzeit während der Öffnungszeiten hierher: { $place }.
show-codes = Zeigen Sie jeden Code am Eingang vor.
keep-page = Speichern Sie diese Seite als Lesezeichen oder drucken Sie sie aus, und geben Sie den Link nicht weiter.
keep-page-or-find = Speichern Sie diese Seite als Lesezeichen und notieren Sie Ihre Buchungsnummer. Mit der Nummer und Ihrer E-Mail-Adresse finden Sie die Tickets wieder.
keep-mail = Wir senden Ihnen die Tickets auch per E-Mail. Falls nichts ankommt, finden Sie sie mit Ihrer Buchungsnummer und Ihrer Adresse wieder.
change-of-plan = Planänderung
terms-refund-step = Stornierung { $until }: { $cost }.
terms-refund-end = Danach keine Erstattung.
terms-refund-never = Tickets können nicht storniert oder erstattet werden.
terms-change-step = Umbuchung { $until }: { $cost }.
terms-change-end = Danach keine Umbuchung.
terms-change-never = Tickets können nicht umgebucht werden.
terms-until-start = bis zum Beginn des Besuchs
terms-until-hours =
    { $count ->
        [one] bis { $count } Stunde vor dem Besuch
       *[other] bis { $count } Stunden vor dem Besuch
    }
terms-until-days = bis { $count } Tage vor dem Besuch
terms-no-fee = ohne Gebühr
terms-fixed-fee = { $amount } Gebühr je Ticket
terms-share-fee = { $share } des Preises als Gebühr
terms-both-fees = { $share } des Preises und { $amount } je Ticket als Gebühr
terms-refund-fee = Stornogebühr
terms-change-fee = Umbuchungsgebühr
terms-of-product = { $name } – { $terms }
terms-of-bundle = Der Pass kann nur storniert werden, solange das für alle seine Besuche möglich ist.
terms-fees-stay = Gebühren werden nicht erstattet, wenn Sie stornieren.
terms-fees-kept = Das Museum behält { $amount } an Gebühren ein.
terms-less-fee = Eine Stornogebühr von { $amount } wird abgezogen.
terms-refund-now = Bis { $until } können Sie stornieren und erhalten { $amount } zurück.
terms-in-change = Nach den Bedingungen Ihrer Tickets fallen für diese Änderung { $amount } an. Im Betrag unten ist das berücksichtigt.
terms-after-change = Eine abgelaufene Stornofrist beginnt durch eine Umbuchung nicht neu.
terms-no-change = Die Bedingungen Ihrer Tickets erlauben diese Änderung nicht. Ihre Tickets sind unverändert.
terms-no-fewer = Ihre Tickets sind nicht erstattbar, daher können Sie keine Personen entfernen.
note-refund-changed = Die angezeigte Erstattung gilt nicht mehr. Es wurde nichts storniert.
terms-of-change = Bis { $until } können Sie einen anderen Termin wählen oder { $amount } zurückerhalten.
terms-of-change-free = Bis { $until } können Sie einen anderen Termin wählen oder stornieren.
terms-of-used-pass = Ein Pass, der schon genutzt wurde, kann hier nicht storniert werden. Bis { $until } können Sie für den Rest einen anderen Termin wählen.
note-too-late = Diese Tickets können hier nicht mehr geändert oder storniert werden.
change = Ändern
cancel = Stornieren
refund-pending = Die Erstattung von { $amount } ist unterwegs. Das kann einige Tage dauern.
refund-done = Wir haben Ihnen { $amount } erstattet.
refund-failed = Wir konnten { $amount } nicht erstatten. Bitte wenden Sie sich mit Ihrer Buchungsnummer an das Museum.

## Change and cancel

change-visit = Besuch ändern
price-next = Die nächste Seite zeigt, was die Änderung kostet. Bis dahin bleiben Ihre Tickets unverändert.
check-change = Änderung prüfen
before = Bisher
after = Neu
new-codes = Geänderte Tickets erhalten neue Codes, die alten werden ungültig.
change-free = Kostenlos ändern
change-no-refund = Ohne Erstattung ändern
change-and-pay = Ändern und { $amount } bezahlen
change-with-refund = Ändern und { $amount } zurückerhalten
change-nothing = Diese Tickets haben Sie bereits. Wählen Sie eine andere Uhrzeit oder andere Personen.
change-sold-out = Zu dieser Uhrzeit ist nicht genug Platz. Ihre Tickets sind unverändert. Wählen Sie eine andere Uhrzeit.
change-no-extra = Ein Extra Ihrer Buchung ist an diesem Tag nicht verfügbar. Ihre Tickets sind unverändert. Wählen Sie einen anderen Tag, oder fragen Sie das Museum.
change-price-changed = Der angezeigte Betrag gilt nicht mehr. Fahren Sie fort, um den neuen zu sehen.
change-ask-museum = Für andere Tage fragen Sie bitte das Museum.
change-together = Alle Besuche in diesem Museum verschieben
change-refused = Das Museum kann diese Änderung nicht vornehmen. Ihre Tickets sind unverändert.
note-changed = Ihre Tickets wurden geändert. Verwenden Sie die Codes auf dieser Seite.
exchange-running = Wir ändern Ihre Tickets. Bitte nicht erneut bezahlen: Diese Seite aktualisiert sich automatisch.
exchange-unpaid = Ihre Änderung ist noch nicht bezahlt. Bezahlen Sie bis { $until }, sonst bleiben die Tickets unten unverändert.
exchange-failed = Ihre letzte Änderung wurde nicht ausgeführt. Falls Sie dafür bezahlt haben, erhalten Sie das Geld zurück. Die Tickets unten sind gültig.
cancel-question = Tickets stornieren?
cancel-why = Die Codes werden ungültig, und die Plätze gehen wieder in den Verkauf.
cancel-with-refund = Stornieren und { $amount } zurückerhalten
cancel-free = Tickets stornieren
keep-tickets = Tickets behalten
note-cancel-refused = Die Tickets konnten nicht storniert werden: Der Besuch hat begonnen, ein Ticket wurde eingelöst oder eine Änderung läuft.
note-partly-cancelled = Ein Teil Ihrer Tickets ist storniert. Für die Tickets unten hat das Museum die Stornierung abgelehnt.
cancelled = Storniert
cancelled-why = Diese Tickets sind nicht mehr gültig.

## Lost tickets

lookup = Tickets wiederfinden
lookup-why = Geben Sie Ihre Buchungsnummer und die E-Mail-Adresse ein, die Sie beim Bezahlen angegeben haben.
reference = Buchungsnummer
reference-hint = Zum Beispiel TIDES-7QK2-M9.
lookup-button = Meine Tickets anzeigen
lookup-nothing = Es gibt keine Buchung mit dieser Nummer und dieser E-Mail-Adresse. Prüfen Sie beides oder fragen Sie das Museum.
lookup-wait =
    { $minutes ->
        [one] Zu viele Versuche. Versuchen Sie es in { $minutes } Minute erneut.
       *[other] Zu viele Versuche. Versuchen Sie es in { $minutes } Minuten erneut.
    }
return-expired = Dieser Link von der Zahlungsseite ist abgelaufen. Ihre Tickets sind davon nicht betroffen.

## Goods, donations and the sale of gift cards

add-extras-or-donation = Extras oder eine Spende hinzufügen
add-extras = Extras hinzufügen
add-donation = Eine Spende hinzufügen
no-amount = Keine
own-amount = Betrag, von { $min } bis { $max }
other-amount = Oder ein anderer Betrag, von { $min } bis { $max }
amount-wrong = { $good }: Geben Sie einen Betrag von { $min } bis { $max } ein.
goods-refused = Das Museum hat sein Angebot gerade geändert. Bitte prüfen Sie Ihre Auswahl. Es wurde nichts abgebucht.
gift-a-visit = Einen Besuch verschenken
gift-card-how = Sobald Sie bezahlt haben, erhalten Sie einen Code zum Weitergeben.
gift-card-valid =
    { $months ->
        [one] Er gilt 1 Monat.
       *[other] Er gilt { $months } Monate.
    }
gift-card-use = Geben Sie den Code beim Bezahlen ein, oder zeigen Sie ihn an der Kasse. Wer ihn kennt, kann ihn einlösen.
also-bought = Außerdem bestellt
collect-goods = Holen Sie Ihre Artikel mit Ihrer Buchungsnummer an der Kasse ab: { $museum }.
donation-thanks = Vielen Dank für Ihre Spende.
your-order = Ihre Bestellung
only-goods-remain = Ihre Tickets sind storniert. Der Rest Ihrer Bestellung bleibt gültig.
goods-ask-museum = Zum Stornieren wenden Sie sich bitte mit Ihrer Buchungsnummer an das Museum.
cancel-keeps-goods = Gutscheine und Artikel, die Sie an der Kasse erhalten haben, werden nicht storniert.
strip-goods = Ihre Bestellung wartet bis { $time } auf die Zahlung.
not-paid-yet-goods = Wir haben noch keine Zahlung erhalten. Sie können weiterhin bezahlen.
email-why-goods = Damit und mit Ihrer Buchungsnummer finden Sie Ihre Bestellung wieder.
email-why-mailed-goods = Wir senden Ihre Bestellung an diese Adresse.

## Invoices

invoices = Rechnungen und Belege
invoices-none = Zu dieser Bestellung gibt es keine Rechnung.
invoices-back = Zurück zu Ihrer Buchung
invoice-address-link = Rechnungsanschrift angeben oder ändern
invoice-address = Rechnungsanschrift
invoice-address-why = Sie steht auf allen Belegen dieser Bestellung. Sie können sie zweimal korrigieren; die Belege sind dann als berichtigt gekennzeichnet.
invoice-name = Firma oder Name
invoice-postal-address = Straße und Hausnummer
invoice-postcode = Postleitzahl
invoice-city = Ort
invoice-country = Ländercode, etwa DE oder AT
invoice-reference = Ihre Referenz, etwa Bestellnummer oder Leitweg-ID (optional)
invoice-email = E-Mail-Adresse für eine E-Rechnung (optional)
invoice-tax-id = USt-IdNr. oder Steuernummer (optional)
invoice-address-save = Anschrift speichern
invoice-address-saved = Die Anschrift ist gespeichert. Laden Sie Ihre Belege erneut herunter.
invoice-name-wrong = Geben Sie einen Namen mit höchstens 200 Zeichen ein.
invoice-postal-address-wrong = Geben Sie eine Anschrift mit höchstens 6 Zeilen und 400 Zeichen ein.
invoice-tax-id-wrong = Geben Sie eine Steuernummer mit höchstens 40 Zeichen ein.
invoice-postcode-wrong = Geben Sie eine Postleitzahl mit höchstens 20 Zeichen ein.
invoice-city-wrong = Geben Sie einen Ort mit höchstens 100 Zeichen ein.
invoice-country-wrong = Geben Sie die zwei Buchstaben des Landes ein, etwa DE oder AT.
invoice-reference-wrong = Geben Sie eine Referenz mit höchstens 100 Zeichen ein.
invoice-email-wrong = Geben Sie eine E-Mail-Adresse ein, etwa name@example.org.
invoice-latin-letters = Rechnungen können nicht jede Schrift darstellen. Schreiben Sie chinesische, koreanische, thailändische und indische Namen in lateinischen Buchstaben.
invoice-electronic-incomplete = Eine E-Rechnung braucht Postleitzahl, Ort, Land, Ihre Referenz und eine E-Mail-Adresse. Wenn Sie alles eingegeben haben, wenden Sie sich bitte an das Museum.
invoice-address-refused = Die Anschrift lässt sich hier nicht ändern. Bitte wenden Sie sich mit Ihrer Buchungsnummer an das Museum.

## Gift cards and promo codes

code-question = Haben Sie eine Geschenkkarte oder einen Aktionscode?
code-label = Geschenkkarte oder Aktionscode
code-redeem = Einlösen
code-unknown = Diesen Code kennen wir nicht. Bitte prüfen Sie ihn.
code-not-valid = Dieser Code ist zurzeit nicht gültig.
code-used-up = Dieser Code ist aufgebraucht.
code-not-applicable = Dieser Code gilt nicht für diese Bestellung.
code-remove = Code { $code } entfernen
code-remove-card = Geschenkkarte mit der Endung { $last4 } entfernen
note-card-blocked = Ihre Geschenkkarte wurde gesperrt und deshalb aus der Bestellung entfernt. Bitte zahlen Sie auf andere Weise.
code-discount = Mit dem Code { $code } sparen Sie { $amount }.
code-card-pays = Ihre Geschenkkarte mit der Endung { $last4 } zahlt { $amount }.
refund-gift-card = { $amount } gehen zurück auf Ihre Geschenkkarte mit der Endung { $last4 }.
refund-at-counter = Sie erhalten { $amount } an der Museumskasse zurück.
