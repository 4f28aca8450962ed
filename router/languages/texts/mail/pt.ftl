# The texts of mail in European Portuguese, with the same ids and variables as en.ftl.

## Subjects

mail-subject-confirmation = Os seus bilhetes: { $what }
mail-subject-change = Os seus novos bilhetes: { $what }
mail-subject-cancellation = Cancelamento: { $what }
mail-subject-part-cancellation = Cancelamento parcial: { $what }
mail-subject-refund = O seu reembolso: { $what }
mail-subject-refund-failed = O seu reembolso falhou: { $what }
mail-subject-reminder = A sua visita: { $what }

## Headings

mail-title-change = Os seus novos bilhetes
mail-title-part-cancellation = Alguns bilhetes foram cancelados
mail-title-refund = O seu reembolso
mail-title-refund-failed = O seu reembolso falhou
mail-title-reminder = Até breve
mail-no-longer-valid = Já não são válidos
mail-still-valid = Continuam válidos
mail-your-order = A sua compra

## What has happened

mail-thanks = Agradecemos a sua compra.
mail-new-address = Este endereço foi indicado para a reserva. Aqui estão os bilhetes.
mail-old-codes-void = A sua visita foi alterada: { $museum }. Os códigos antigos dos bilhetes alterados ou removidos já não funcionam. Use os códigos deste e-mail.
mail-change-paid = Pagou { $amount } pela alteração.
mail-change-free = A alteração não teve custos.
mail-cancelled = Foram cancelados bilhetes para { $museum }. Os respetivos códigos já não funcionam.
mail-cancelled-by-museum = Lamentamos: { $museum } teve de cancelar a sua visita. Os códigos dos bilhetes cancelados já não funcionam.
mail-for-cancellation = O reembolso diz respeito a bilhetes cancelados.
mail-for-change = O reembolso é a diferença de preço após a sua alteração.
mail-part-of-refund = Este valor faz parte de um reembolso total de { $amount }.
mail-for-unused-payment = O reembolso diz respeito a um pagamento com o qual nada foi comprado, como um pagamento repetido ou o de uma alteração que não foi feita.
mail-for-failed-order = Lamentamos: não foi possível concluir a sua compra, pelo que não foram emitidos bilhetes.
mail-reminder = A sua visita está a chegar. Aqui estão novamente os seus bilhetes.

## Every mail

mail-more-tickets = Este e-mail contém { $shown } dos seus { $count } bilhetes. Encontra-os todos na página da sua reserva.
mail-open = Abrir a sua reserva
mail-codes-online = Os códigos de entrada estão na página da sua reserva.
mail-keep-private = Não reencaminhe este e-mail: quem tiver a ligação pode usar, alterar ou cancelar os seus bilhetes.

## Goods, donations and the sale of gift cards

mail-subject-order = A sua compra: { $what }
mail-subject-goods-cancellation = Parte da compra cancelada: { $what }
mail-title-goods-cancellation = Parte da sua compra foi cancelada
mail-goods-cancelled = Cancelado: { $goods }.
mail-for-cancelled-goods = O reembolso refere-se ao que foi cancelado.

## Invoices

mail-invoices = Faturas e comprovativos (PDF)
