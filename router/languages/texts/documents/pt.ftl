# Invoices and credit notes.

document-percent = { $number }%

document-invoice = Fatura
document-credit-note = Nota de crédito
document-record-of-sale = Comprovativo de compra
document-record-of-refund = Comprovativo de devolução
document-not-fiscal = Este documento não serve de fatura. A lei exige que a fatura seja emitida por um programa de faturação certificado. Peça-a ao museu.
document-number = Número
document-date = Data de emissão
document-tax-id = NIF: { $id }
document-buyer-tax-id = NIF do cliente
document-corrects = Esta nota de crédito retifica a fatura { $number }, de { $date }.
document-corrects-record = Este documento retifica o comprovativo { $number }, de { $date }.
document-revised-title = { $title } (versão corrigida)
document-revision = Correção { $number }, de { $date }: os dados do destinatário foram alterados. Esta versão substitui todas as anteriores com o mesmo número.
document-buyer-reference = A sua referência: { $text }
document-due = O valor a pagar vence em { $date }.
document-transfer = Transfira-o para o IBAN { $iban } e indique o número acima.
document-page = Página { $page } de { $pages }

document-description = Descrição
document-quantity = Qtd.
document-net-unit-price = Preço s/ imp.
document-unit-price = Preço unit.
document-discount = Desconto
document-tax = Imposto
document-amount = Valor
document-total = Total
document-total-credited = Total creditado

document-paid = Pago
document-paid-cash = Pago em numerário
document-paid-card = Pago com cartão
document-paid-online = Pago online
document-paid-gift-card = Pago com cartão de oferta
document-owed = Valor a pagar
document-refund = Reembolso
document-refund-cash = Reembolso em numerário
document-refund-card = Reembolso para o cartão
document-refund-online = Reembolso para o meio de pagamento
document-refund-gift-card = Reembolso para o cartão de oferta
document-refund-owed = Valor em dívida a seu favor
document-offset = Compensado com outro documento

document-taxes = Resumo de impostos
document-tax-rate = Taxa
document-net = Incidência
document-gross = Total
document-outside-tax = Não sujeito a imposto
document-prices-with-tax = Os preços incluem impostos.
document-date-of-supply = Os artigos sem data foram colocados à disposição na data de emissão.
