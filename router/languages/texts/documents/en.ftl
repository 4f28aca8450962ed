# Invoices and credit notes.

document-percent = { $number }%

document-invoice = Invoice
document-credit-note = Credit note
# The titles where the law demands a certified till.
document-record-of-sale = Record of sale
document-record-of-refund = Record of refund
document-not-fiscal = This document is not a fiscal invoice. The law requires that one is issued by a certified till or invoicing program. Please ask the museum for it.
document-number = Number
document-date = Date of issue
document-tax-id = Tax ID: { $id }
document-buyer-tax-id = Your tax ID
document-corrects = This credit note corrects invoice { $number } of { $date }.
document-corrects-record = This document corrects record { $number } of { $date }.
document-revised-title = { $title } (corrected)
document-revision = Correction { $number } of { $date }: the recipient was changed. This version replaces all earlier ones with the same number.
document-buyer-reference = Your reference: { $text }
document-due = The amount due is payable by { $date }.
document-transfer = Please transfer it to IBAN { $iban }, quoting the number above.
document-page = Page { $page } of { $pages }

document-description = Description
document-quantity = Qty
document-net-unit-price = Net price
document-unit-price = Unit price
document-discount = Discount
document-tax = Tax
document-amount = Amount
document-total = Total
document-total-credited = Total credited

document-paid = Paid
document-paid-cash = Paid in cash
document-paid-card = Paid by card
document-paid-online = Paid online
document-paid-gift-card = Paid with a gift card
document-owed = Amount due
document-refund = Refund
document-refund-cash = Refund in cash
document-refund-card = Refund to the card
document-refund-online = Refund to the means of payment
document-refund-gift-card = Refund to the gift card
document-refund-owed = Owed to you
document-offset = Offset against another document

document-taxes = Tax summary
document-tax-rate = Rate
document-net = Net
document-gross = Gross
document-outside-tax = Outside the scope of tax
document-prices-with-tax = Prices include tax.
document-date-of-supply = Items without a date were supplied on the date of issue.
