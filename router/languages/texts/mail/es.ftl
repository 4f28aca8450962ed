# The texts of mail in Spanish, with the same ids and variables as en.ftl.

## Subjects

mail-subject-confirmation = Sus entradas: { $what }
mail-subject-change = Sus nuevas entradas: { $what }
mail-subject-cancellation = Cancelación: { $what }
mail-subject-part-cancellation = Cancelación parcial: { $what }
mail-subject-refund = Su reembolso: { $what }
mail-subject-refund-failed = Su reembolso ha fallado: { $what }
mail-subject-reminder = Su visita: { $what }

## Headings

mail-title-change = Sus nuevas entradas
mail-title-part-cancellation = Algunas entradas se han cancelado
mail-title-refund = Su reembolso
mail-title-refund-failed = Su reembolso ha fallado
mail-title-reminder = Hasta pronto
mail-no-longer-valid = Ya no son válidas
mail-still-valid = Siguen siendo válidas
mail-your-order = Su pedido

## What has happened

mail-thanks = Gracias por su pedido.
mail-new-address = Se ha indicado esta dirección para la reserva. Aquí tiene las entradas.
mail-old-codes-void = Su visita a { $museum } se ha cambiado. Los códigos anteriores de las entradas cambiadas o eliminadas ya no funcionan. Use los códigos de este correo.
mail-change-paid = Ha pagado { $amount } por el cambio.
mail-change-free = El cambio no ha tenido coste.
mail-cancelled = Se han cancelado entradas para { $museum }. Sus códigos ya no funcionan.
mail-cancelled-by-museum = Lo sentimos: { $museum } ha tenido que cancelar su visita. Los códigos de las entradas canceladas ya no funcionan.
mail-for-cancellation = El reembolso corresponde a entradas canceladas.
mail-for-change = El reembolso es la diferencia de precio tras su cambio.
mail-part-of-refund = Es parte de un reembolso de { $amount } en total.
mail-for-unused-payment = El reembolso corresponde a un pago con el que no se compró nada, como un pago duplicado o el de un cambio que no se realizó.
mail-for-failed-order = Lo sentimos: su pedido no se ha podido completar, por lo que no tiene entradas.
mail-reminder = Se acerca su visita. Aquí tiene de nuevo sus entradas.

## Every mail

mail-more-tickets = Este correo contiene { $shown } de sus { $count } entradas. Las encontrará todas en la página de su reserva.
mail-open = Abrir su reserva
mail-codes-online = Los códigos de acceso están en la página de su reserva.
mail-keep-private = No reenvíe este correo: quien tenga el enlace puede usar, cambiar o cancelar sus entradas.

## Goods, donations and the sale of gift cards

mail-subject-order = Su pedido: { $what }
mail-subject-goods-cancellation = Parte de su pedido cancelada: { $what }
mail-title-goods-cancellation = Parte de su pedido está cancelada
mail-goods-cancelled = Cancelado: { $goods }.
mail-for-cancelled-goods = El reembolso corresponde a lo que se ha cancelado.

## Invoices

mail-invoices = Facturas y justificantes (PDF)
