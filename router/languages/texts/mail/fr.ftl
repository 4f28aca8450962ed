# The texts of mail in French, with the same ids and variables as en.ftl.

## Subjects

mail-subject-confirmation = Vos billets : { $what }
mail-subject-change = Vos nouveaux billets : { $what }
mail-subject-cancellation = Annulation : { $what }
mail-subject-part-cancellation = Annulation partielle : { $what }
mail-subject-refund = Votre remboursement : { $what }
mail-subject-refund-failed = Votre remboursement a échoué : { $what }
mail-subject-reminder = Votre visite : { $what }

## Headings

mail-title-change = Vos nouveaux billets
mail-title-part-cancellation = Certains billets sont annulés
mail-title-refund = Votre remboursement
mail-title-refund-failed = Votre remboursement a échoué
mail-title-reminder = À bientôt
mail-no-longer-valid = Billets annulés
mail-still-valid = Toujours valables
mail-your-order = Votre commande

## What has happened

mail-thanks = Merci pour votre commande.
mail-new-address = Cette adresse a été indiquée pour la réservation. Voici les billets.
mail-old-codes-void = Votre visite a été modifiée : { $museum }. Les anciens codes des billets déplacés ou retirés ne fonctionnent plus. Utilisez les codes de cet e-mail.
mail-change-paid = Vous avez payé { $amount } pour la modification.
mail-change-free = La modification était gratuite.
mail-cancelled = Des billets pour { $museum } ont été annulés. Leurs codes ne fonctionnent plus.
mail-cancelled-by-museum = Nous sommes désolés : { $museum } a dû annuler votre visite. Les codes des billets annulés ne fonctionnent plus.
mail-for-cancellation = Ce remboursement concerne des billets annulés.
mail-for-change = Ce remboursement correspond à la différence de prix après votre modification.
mail-part-of-refund = Ce montant fait partie d’un remboursement total de { $amount }.
mail-for-unused-payment = Ce remboursement concerne un paiement resté sans objet, par exemple un double paiement ou celui d’une modification non effectuée.
mail-for-failed-order = Nous sommes désolés : votre commande n’a pas abouti, aucun billet n’a donc été émis.
mail-reminder = Votre visite approche. Voici de nouveau vos billets.

## Every mail

mail-more-tickets = Cet e-mail contient { $shown } de vos { $count } billets. Ils sont tous sur la page de votre réservation.
mail-open = Ouvrir votre réservation
mail-codes-online = Les codes d’entrée sont sur la page de votre réservation.
mail-keep-private = Ne transférez pas cet e-mail : toute personne disposant du lien peut utiliser, modifier ou annuler vos billets.

## Goods, donations and the sale of gift cards

mail-subject-order = Votre commande : { $what }
mail-subject-goods-cancellation = Commande annulée en partie : { $what }
mail-title-goods-cancellation = Une partie de votre commande est annulée
mail-goods-cancelled = Annulé : { $goods }.
mail-for-cancelled-goods = Le remboursement correspond à ce qui a été annulé.

## Invoices

mail-invoices = Factures et justificatifs (PDF)
