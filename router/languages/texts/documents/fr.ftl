# Invoices and credit notes.

document-percent = { $number }{"\u00A0"}%

document-invoice = Facture
document-credit-note = Avoir
document-record-of-sale = Justificatif d’achat
document-record-of-refund = Justificatif de remboursement
document-not-fiscal = Ce document ne vaut pas facture. La loi exige que celle-ci soit émise par une caisse ou un logiciel de facturation certifiés. Vous pouvez la demander au musée.
document-number = Numéro
document-date = Date d’émission
document-tax-id = N°{"\u00A0"}fiscal/TVA{"\u00A0"}: { $id }
document-buyer-tax-id = N°{"\u00A0"}TVA du client
document-corrects = Cet avoir rectifie la facture { $number } du { $date }.
document-corrects-record = Ce document rectifie le justificatif { $number } du { $date }.
document-revised-title = { $title } (version corrigée)
document-revision = Correction { $number } du { $date }{"\u00A0"}: le destinataire a été modifié. Cette version remplace toutes les précédentes portant le même numéro.
document-buyer-reference = Votre référence{"\u00A0"}: { $text }
document-due = Le montant restant est à régler au plus tard le { $date }.
document-transfer = Merci de le virer sur l’IBAN { $iban } en rappelant le numéro ci-dessus.
document-page = Page { $page } sur { $pages }

document-description = Désignation
document-quantity = Qté
document-net-unit-price = Prix HT
document-unit-price = Prix unitaire
document-discount = Remise
document-tax = Taxe
document-amount = Montant
document-total = Total TTC
document-total-credited = Total de l’avoir

document-paid = Payé
document-paid-cash = Payé en espèces
document-paid-card = Payé par carte
document-paid-online = Payé en ligne
document-paid-gift-card = Payé par carte cadeau
document-owed = Reste à payer
document-refund = Remboursement
document-refund-cash = Remboursement en espèces
document-refund-card = Remboursement sur la carte
document-refund-online = Remboursement sur le moyen de paiement
document-refund-gift-card = Remboursement sur la carte cadeau
document-refund-owed = Montant qui vous est dû
document-offset = Compensé avec un autre document

document-taxes = Détail des taxes
document-tax-rate = Taux
document-net = Montant HT
document-gross = Montant TTC
document-outside-tax = Hors champ de la taxe
document-prices-with-tax = Les prix s’entendent toutes taxes comprises.
document-date-of-supply = Pour les articles sans date, la date de la vente est la date d’émission.
