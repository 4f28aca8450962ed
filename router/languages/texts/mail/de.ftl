# The texts of mail in German, with the same ids and variables as en.ftl.

## Subjects

mail-subject-confirmation = Ihre Tickets: { $what }
mail-subject-change = Ihre neuen Tickets: { $what }
mail-subject-cancellation = Storniert: { $what }
mail-subject-part-cancellation = Teilweise storniert: { $what }
mail-subject-refund = Ihre Erstattung: { $what }
mail-subject-refund-failed = Ihre Erstattung ist fehlgeschlagen: { $what }
mail-subject-reminder = Ihr Besuch: { $what }

## Headings

mail-title-change = Ihre neuen Tickets
mail-title-part-cancellation = Einige Tickets sind storniert
mail-title-refund = Ihre Erstattung
mail-title-refund-failed = Ihre Erstattung ist fehlgeschlagen
mail-title-reminder = Bis bald
mail-no-longer-valid = Nicht mehr gültig
mail-still-valid = Weiterhin gültig
mail-your-order = Ihre Bestellung

## What has happened

mail-thanks = Vielen Dank für Ihre Bestellung.
mail-new-address = Diese Adresse wurde für die Buchung angegeben. Hier sind die Tickets.
mail-old-codes-void = Ihr Besuch wurde geändert: { $museum }. Die alten Codes verschobener oder entfernter Tickets sind ungültig. Verwenden Sie die Codes in dieser E-Mail.
mail-change-paid = Sie haben für die Änderung { $amount } bezahlt.
mail-change-free = Die Änderung war kostenlos.
mail-cancelled = Tickets für { $museum } wurden storniert. Die zugehörigen Codes sind ungültig.
mail-cancelled-by-museum = Es tut uns leid: { $museum } musste Ihren Besuch absagen. Die Codes der stornierten Tickets sind ungültig.
mail-for-cancellation = Die Erstattung betrifft stornierte Tickets.
mail-for-change = Die Erstattung ist der Preisunterschied nach Ihrer Änderung.
mail-part-of-refund = Das ist ein Teil der Erstattung von insgesamt { $amount }.
mail-for-unused-payment = Die Erstattung betrifft eine Zahlung, mit der nichts gekauft wurde, etwa eine doppelte Zahlung oder eine für eine nicht erfolgte Änderung.
mail-for-failed-order = Es tut uns leid: Ihre Bestellung konnte nicht abgeschlossen werden, daher gibt es keine Tickets.
mail-reminder = Ihr Besuch steht bevor. Hier sind noch einmal Ihre Tickets.

## Every mail

mail-more-tickets = Diese E-Mail enthält { $shown } Ihrer { $count } Tickets. Auf der Seite Ihrer Buchung finden Sie alle.
mail-open = Buchung öffnen
mail-codes-online = Die Codes für den Eingang finden Sie auf der Seite Ihrer Buchung.
mail-keep-private = Leiten Sie diese E-Mail nicht weiter: Wer den Link hat, kann Ihre Tickets nutzen, ändern oder stornieren.

## Goods, donations and the sale of gift cards

mail-subject-order = Ihre Bestellung: { $what }
mail-subject-goods-cancellation = Teil Ihrer Bestellung storniert: { $what }
mail-title-goods-cancellation = Ein Teil Ihrer Bestellung ist storniert
mail-goods-cancelled = Storniert: { $goods }.
mail-for-cancelled-goods = Die Erstattung gilt für das, was storniert wurde.

## Invoices

mail-invoices = Rechnungen und Belege (PDF)
