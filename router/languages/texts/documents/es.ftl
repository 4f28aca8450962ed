# Invoices and credit notes.

document-percent = { $number }{"\u00A0"}%

document-invoice = Factura
document-credit-note = Factura rectificativa
document-record-of-sale = Justificante de compra
document-record-of-refund = Justificante de devolución
document-not-fiscal = Este documento no es válido como factura. La ley exige que la factura se emita con una caja o un programa de facturación certificados. Solicítela al museo.
document-number = Número
document-date = Fecha de expedición
document-tax-id = NIF: { $id }
document-buyer-tax-id = NIF del cliente
document-corrects = Este documento rectifica la factura { $number } del { $date }.
document-corrects-record = Este documento rectifica el justificante { $number } del { $date }.
document-revised-title = { $title } (versión corregida)
document-revision = Corrección { $number } del { $date }: se han cambiado los datos del destinatario. Esta versión sustituye a todas las anteriores con el mismo número.
document-buyer-reference = Su referencia: { $text }
document-due = El importe pendiente vence el { $date }.
document-transfer = Transfiéralo al IBAN { $iban } e indique el número de arriba.
document-page = Página { $page } de { $pages }

document-description = Concepto
document-quantity = Cant.
document-net-unit-price = Precio neto
document-unit-price = Precio
document-discount = Descuento
document-tax = Impuesto
document-amount = Importe
document-total = Total
document-total-credited = Total abonado

document-paid = Pagado
document-paid-cash = Pagado en efectivo
document-paid-card = Pagado con tarjeta
document-paid-online = Pagado en línea
document-paid-gift-card = Pagado con tarjeta regalo
document-owed = Pendiente de pago
document-refund = Reembolso
document-refund-cash = Reembolso en efectivo
document-refund-card = Reembolso a la tarjeta
document-refund-online = Reembolso al medio de pago
document-refund-gift-card = Reembolso a la tarjeta regalo
document-refund-owed = Pendiente a su favor
document-offset = Compensado con otro documento

document-taxes = Desglose de impuestos
document-tax-rate = Tipo
document-net = Base imponible
document-gross = Total
document-outside-tax = No sujeto
document-prices-with-tax = Los precios incluyen impuestos.
document-date-of-supply = En los conceptos sin fecha, la fecha de la operación es la de expedición.
