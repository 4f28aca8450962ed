# The shop's texts in Spanish, with the same ids and variables as en.ftl.

## Formats

list-separator = {", "}
day-and-time = { $day }, { $time }
valid-until = Válido hasta el { $day }, inclusive.
money-with-symbol = { $amount }{"\u00A0"}{ $symbol }
money-with-code = { $amount }{"\u00A0"}{ $code }
free = gratis
weekday-letters = lun mar mié jue vie sáb dom

## Every page

skip = Saltar al contenido
shop = Tienda
all-museums = Todos los museos
terms = Condiciones
privacy = Privacidad
imprint = Aviso legal
continue = Continuar
mistakes = Revise estos datos

## The list of museums

museums = Museos
title-tickets = { $name }: entradas
choose-one-of =
    { $count ->
        [1] Entradas
       *[other] Elija uno de los { $count }
    }
choose-museum = Elija un museo
no-museums = No se ha encontrado ningún museo
search-label = Nombre o ciudad
search = Buscar
more-museums = Más museos
passes = Varios museos, una entrada
open-until = Abierto hasta las { $time }
open-now = Abierto
always-open = Siempre abierto
opens-at = Abre a las { $time }
opens-on = Abre el { $day }
closed-now = Cerrado

## A museum

tickets = Entradas
opening-hours = Horario
address = Dirección
weekday-range = de { $first } a { $last }
closed-all-day = cerrado
all-day = todo el día
on-sale-from = A la venta a partir del { $when }.
not-on-sale = Aún no está a la venta
sale-begins = La venta comienza el { $when }, hora local ({ $city }).
sale-reloads = Esta página mostrará entonces las entradas automáticamente.

## Day, people and time

title-form = { $name }: día, personas, hora
day = Día
day-at = Día: { $museum }
choose-day = Elija un día
museum-count =
    { $count ->
        [one] { $count } museo
       *[other] { $count } museos
    }
people = Personas
nobody = Nadie todavía
more-units = Más tipos de entrada
fewer = Menos: { $unit }
more = Más: { $unit }
ages =
    { $max ->
        [one] De { $min } a { $max } año
       *[other] De { $min } a { $max } años
    }
ages-from =
    { $min ->
        [one] A partir de { $min } año
       *[other] A partir de { $min } años
    }
ages-up-to =
    { $max ->
        [one] Hasta { $max } año
       *[other] Hasta { $max } años
    }
persons = Para { $count } personas
with-proof = con acreditación
claim = Código de socio
time = Hora
time-at = Hora: { $museum }
time-in = { $time } ({ $city })
times-of = Hora local: { $city }
morning = Mañana
afternoon = Tarde
evening = Tarde-noche
after-midnight = Madrugada
no-times = No hay horas disponibles este día. Elija otro día.
no-days = No hay días disponibles este mes.
time-gone = La hora que ha elegido acaba de agotarse. Elija otra.
total = Total
hold-for =
    { $minutes ->
        [one] Reservar durante { $minutes } minuto
       *[other] Reservar durante { $minutes } minutos
    }
pay-next = Pagará en la página siguiente. Hasta entonces no se cobra nada.
price-usually = normalmente { $price }
prices-vary = El precio depende del día y de la hora. Cada hora muestra el precio de todas sus entradas.
price-changed = El precio acaba de cambiar de { $before } a { $now }. No se ha reservado ni cobrado nada. Puede continuar con el nuevo precio o elegir otra hora.
check-order = Revise su pedido

## Where and when tickets are sold

not-online = No se vende en línea
only-at-museum = Solo se vende en el museo.
only-by-phone = Solo se vende por teléfono.
only-by-partners = Solo se vende a través de los colaboradores del museo.
units-at-museum = Solo se vende en el museo: { $units }.
kept-at-museum = El museo reserva algunas entradas para la taquilla. También pueden estar agotadas.
channel-refused = Uno de estos tipos de entrada no se vende en línea. Revise su selección. No se ha cobrado nada.
notice-hours =
    { $count ->
        [one] Reserve con al menos 1 hora de antelación.
       *[other] Reserve con al menos { $count } horas de antelación.
    }
notice-days = Reserve con al menos { $count } días de antelación.
notice-refused = Ya es tarde para reservar esta hora. Elija una posterior.
days-on-sale = { $days }: a la venta a partir del { $when }.
more-on-sale = Habrá más entradas para este día el { $when }, hora local ({ $city }).
good-sold-out = agotado
good-other-days = no se vende este día
good-dropped = { $good }: { $why }. Lo hemos quitado de su selección.
good-short =
    { $count ->
        [one] { $good }: solo queda 1.
       *[other] { $good }: solo quedan { $count }.
    }

## Fees, groups, families, carers, and prices that the visitor names

fees-included = Incluye { $amount } de gastos.
fee-per-ticket = { $fee }: { $amount } por entrada, importe incluido en los precios.
fee-per-order = { $fee }: { $amount } por pedido, importe incluido en el total.
plus-fees = más { $amount } de gastos
group-price = otro precio a partir de { $count } entradas
prices-of-party = Cada hora muestra el precio de todas sus entradas.
persons-range = Para entre { $min } y { $max } personas
people-count =
    { $count ->
        [one] 1 persona
       *[other] { $count } personas
    }
pax-label = { $unit }: personas por entrada
pax-wrong = { $unit }: elija de { $min } a { $max } personas por entrada.
up-to-per = hasta { $count } por { $others }
too-many-per = { $unit }: { $rule }. Sus otras entradas permiten { $max }.
price-suggested = sugerido: { $price }
own-price-label = { $unit }: pague lo que quiera por entrada, desde { $min }
own-price-wrong = { $unit }: indique un precio de al menos { $min }.
own-price-refused = El museo no puede aceptar el precio indicado. Indique otro.

## Bundles, doors, passes and undated tickets

visit-count = { $count } visitas
day-for = Día: { $product }
time-for = Hora: { $product }
bundle-within =
    { $count ->
        [one] Todas las visitas se hacen el mismo día.
       *[other] Todas las visitas se hacen en un plazo de { $count } días seguidos.
    }
bundle-dates = La primera visita solo es posible ciertos días, que muestra el calendario.
bundle-refused = Esta entrada no permite estos días. Elija otro día.
door-when = { $door }: { $when }
no-latecomers = No se permite entrar después del inicio.
entry-closes = El acceso cierra { $minutes } min antes del inicio.
private-slot = Este horario es exclusivo para el grupo.
pass-days =
    { $count ->
        [one] Un día a su elección
       *[other] { $count } días seguidos desde la primera visita
    }
pass-on = Válido el { $day }
pass-span = Válido del { $first } al { $last }
pass-use-by = Primer uso hasta el { $day }.
pass-once = Una visita.
pass-once-each = Una visita a cada museo.
pass-daily = Una visita al día.
pass-daily-each = Una visita al día a cada museo.
pass-museums = Válido en: { $museums }.
pass-museums-online = La página de su reserva indica los museos.
pass-products = Solo para: { $products }.
pass-proof = Traiga su acreditación.
pass-persons = Admite hasta { $count } personas juntas.
pass-expired = caducado

## States of days and times. A cell has room for about seven letters.

few = pocas
full = agotado
closed = cerrado
later = pronto
above = arriba
yours = su hora
places-left =
    { $count ->
        [one] { $count } libre
       *[other] { $count } libres
    }

## Ticket types that the catalogue gives no name. The ids end with a unit's id or type.

unit-adult = Adulto
unit-youth = Joven
unit-child = Niño
unit-infant = Bebé
unit-family = Familia
unit-senior = Sénior
unit-student = Estudiante
unit-military = Militar
unit-member = Socio
unit-companion = Acompañante
count-adult =
    { $count ->
        [one] { $count } adulto
       *[other] { $count } adultos
    }
count-youth =
    { $count ->
        [one] { $count } joven
       *[other] { $count } jóvenes
    }
count-child =
    { $count ->
        [one] { $count } niño
       *[other] { $count } niños
    }
count-infant =
    { $count ->
        [one] { $count } bebé
       *[other] { $count } bebés
    }
count-family =
    { $count ->
        [one] { $count } familia
       *[other] { $count } familias
    }
count-senior =
    { $count ->
        [one] { $count } sénior
       *[other] { $count } séniores
    }
count-student =
    { $count ->
        [one] { $count } estudiante
       *[other] { $count } estudiantes
    }
count-military =
    { $count ->
        [one] { $count } militar
       *[other] { $count } militares
    }
count-member =
    { $count ->
        [one] { $count } socio
       *[other] { $count } socios
    }
count-companion =
    { $count ->
        [one] { $count } acompañante
       *[other] { $count } acompañantes
    }
named-count = { $count } × { $name }
with-people = { $tickets } ({ $people })

## Mistakes and refusals

choose-time = Elija una hora.
not-a-number = { $unit }: introduzca un número entero.
too-many-of = { $unit }: como máximo { $max } por pedido.
not-accompanied = { $unit }: solo junto con una de estas entradas: { $others }.
claim-missing = { $unit }: introduzca su código de socio.
claim-wrong = El código de socio es incorrecto, ha caducado o es de otro museo.
too-many =
    { $max ->
        [one] Elija como máximo una entrada.
       *[other] Elija como máximo { $max } entradas.
    }
too-few =
    { $min ->
        [one] Elija al menos una entrada.
       *[other] Elija al menos { $min } entradas.
    }
refused = El museo no puede vender estas entradas juntas. No se ha cobrado nada.
sold-out = { $time }: entradas agotadas
only-left =
    { $count ->
        [one] { $time }: solo queda { $count } plaza
       *[other] { $time }: solo quedan { $count } plazas
    }
not-available = { $time }: ya no está disponible
choose-these = Elija una de estas horas
sold-out-why = Las últimas plazas se agotaron mientras elegía. No se ha cobrado nada.
not-available-why = Este turno ya ha comenzado o el museo lo ha cerrado. No se ha cobrado nada.
choose-other-time = Elegir otra hora
no-other-time = { $what }. Tampoco hay plazas suficientes a otra hora de este día. Elija otro día.
change-else = O cambie otra cosa
all-times = Todas las de este día

## The shop does not answer

not-found = Esta página no existe
not-found-why = Compruebe que la dirección esté completa o vuelva a empezar desde la lista de museos.
busy = La tienda está saturada
busy-why = Esta página volverá a intentarlo automáticamente en unos segundos.
nothing-taken = No se ha realizado ninguna operación
nothing-taken-why = La tienda está saturada. Espere un momento y vuelva a intentarlo.
unknown = Aún no lo sabemos
unknown-why = La tienda no ha respondido a tiempo. Vuelva a intentarlo: nada se hará dos veces.
try-again = Reintentar
status-busy = No se ha realizado ninguna operación. La tienda está saturada y lo estamos intentando de nuevo.
status-unknown = Aún no sabemos si ha funcionado y lo estamos comprobando de nuevo.
status-offline = Se ha perdido la conexión. Continuaremos en cuanto se restablezca.
status-again = La tienda no responde. Pulse de nuevo el botón: nada se hará dos veces.

## The hold

title-held = Sus plazas están reservadas: pague ahora
yours-for = Reservado durante
held-until = Reservado hasta las { $time }.
strip =
    { $count ->
        [one] Tiene { $count } entrada reservada hasta las { $time }.
       *[other] Tiene { $count } entradas reservadas hasta las { $time }.
    }
more-time = Más tiempo
release = Liberar
extended = Tiene más tiempo.
minutes-left =
    { $minutes ->
        [one] Queda { $minutes } minuto.
       *[other] Quedan { $minutes } minutos.
    }
with-tax = incluye { $tax } de impuestos
answers = Datos de la visita
names-are-final = Escriba cada nombre tal como figura en el documento de identidad. Tras la compra, solo el museo puede corregirlo.
answers-of-buyer = Sus datos
answers-of-visitor = Visitante { $number }
full-name = Nombre y apellidos
full-name-wrong = Introduzca el nombre, con 100 caracteres como máximo.
answer-optional = (opcional)
answer-choose = Elija una opción
answer-yes = Sí
answer-no = No
answer-missing = Responda a esta pregunta.
answer-wrong = Escriba un texto sencillo de 300 caracteres como máximo.
answers-too-long = Los nombres y las respuestas son demasiado largos en conjunto. Acórtelos o divida el grupo en varias reservas.
answers-unavailable = Esta tienda no puede guardar nombres ni respuestas en este momento. No ha pagado nada. Póngase en contacto con el museo.
note-answers-required = El museo necesita algunos datos más. Complételos a continuación.
change-needs-answers = Este cambio requiere más nombres o respuestas. Reserve por separado para más personas o consulte al museo.
email = Correo electrónico
email-why = Con él y su número de reserva podrá recuperar sus entradas.
email-why-mailed = Enviaremos sus entradas a esta dirección.
email-stored = Ya tenemos su dirección. Introduzca otra solo si desea cambiarla.
email-wrong = Introduzca una dirección de correo como ana@example.org.
pay = Pagar { $amount }
confirm = Confirmar
terms-apply = Se aplican las { $terms } del museo.
terms-link = condiciones
not-paid-yet = Aún no hemos recibido el pago. Sus plazas siguen reservadas.
note-no-more-time = El tiempo no se puede ampliar de nuevo.
note-no-provider = Esta tienda no puede aceptar pagos en este momento. Compre sus entradas en el museo.
note-amount-too-small = Este importe es demasiado pequeño para un pago en línea. No se ha cobrado nada. Pague en el museo.
note-amount-not-taken = Nuestro proveedor de pagos no acepta este importe. No se ha cobrado nada. Pague en el museo.
note-too-many-payments = No se pueden iniciar más pagos para esta reserva. Haga una nueva reserva o póngase en contacto con el museo.
note-payment-refused = No se ha podido iniciar el pago. No se ha cobrado nada. Vuelva a intentarlo.
to-payment = Continuar con el pago
asking-bank = Estamos consultando al banco
do-not-pay-again = No vuelva a pagar
issuing = Estamos emitiendo sus entradas
page-updates = Esta página mostrará sus entradas en cuanto estén listas.
look-again = Volver a comprobar
processing = Su pago está en camino
processing-why = Su banco aún no ha confirmado el pago. Si lo hace a tiempo, esta página completará su reserva. De lo contrario, la reserva caducará y le devolveremos lo cobrado.
processing-too-late = Su pago sigue en camino y llegará demasiado tarde para esta reserva. Se lo devolveremos en cuanto llegue, lo que puede tardar varios días.
time-over = Se ha agotado el tiempo
nothing-charged = No se ha cobrado nada
places-gone = Las plazas ya se habían agotado
money-returns = Le devolveremos su dinero
hold-again = Reservar lo mismo de nuevo

## Tickets

title-own-tickets = Sus entradas: { $when }
your-tickets = Sus entradas
booking = Reserva
code-of = Código de la entrada { $number }
number-of = { $number } de { $count }
used = usada
no-code = Esta entrada no tiene código. Indique su número de reserva en el acceso.
add-to-calendar = Añadir al calendario
print = Imprimir
what-next = Próximos pasos
come-at-time = Le esperamos el { $day } a las { $time }. Lugar: { $place }.
come-on-day = Le esperamos el { $day }, a cualquier hora dentro del horario de apertura. Lugar: { $place }.
show-codes = Muestre cada código en el acceso.
keep-page = Guarde esta página en favoritos o imprímala, y no comparta su enlace.
keep-page-or-find = Guarde esta página en favoritos y anote su número de reserva. Con el número y su correo electrónico podrá recuperar las entradas.
keep-mail = También le enviamos las entradas por correo electrónico. Si no llegan, podrá recuperarlas con su número de reserva y su dirección.
change-of-plan = Cambio de planes
terms-refund-step = Cancelación { $until }: { $cost }.
terms-refund-end = Después no hay reembolso.
terms-refund-never = Las entradas no se pueden cancelar ni reembolsar.
terms-change-step = Cambios { $until }: { $cost }.
terms-change-end = Después no hay cambios.
terms-change-never = Las entradas no se pueden cambiar.
terms-until-start = hasta el inicio de la visita
terms-until-hours =
    { $count ->
        [one] hasta { $count } hora antes de la visita
       *[other] hasta { $count } horas antes de la visita
    }
terms-until-days = hasta { $count } días antes de la visita
terms-no-fee = sin cargo
terms-fixed-fee = cargo de { $amount } por entrada
terms-share-fee = cargo del { $share } del precio
terms-both-fees = cargo del { $share } del precio más { $amount } por entrada
terms-refund-fee = Cargo por cancelación
terms-change-fee = Cargo por cambio
terms-of-product = { $name } – { $terms }
terms-of-bundle = El pase solo se puede cancelar mientras se puedan cancelar todas sus visitas.
terms-fees-stay = Los cargos no se reembolsan si usted cancela.
terms-fees-kept = El museo retiene { $amount } en cargos.
terms-less-fee = Se descuenta un cargo por cancelación de { $amount }.
terms-refund-now = Hasta el { $until }, puede cancelar y recuperar { $amount }.
terms-in-change = Según las condiciones de sus entradas, este cambio tiene un cargo de { $amount }. El importe de abajo ya lo incluye.
terms-after-change = Un cambio no reabre un plazo de cancelación vencido.
terms-no-change = Las condiciones de sus entradas no permiten este cambio. Sus entradas no han cambiado.
terms-no-fewer = Sus entradas no son reembolsables, por lo que no puede quitar personas.
note-refund-changed = El reembolso que vio ya no es válido. No se ha cancelado nada.
terms-of-change = Hasta el { $until }, puede elegir otra hora u obtener un reembolso de { $amount }.
terms-of-change-free = Hasta el { $until }, puede elegir otra hora o cancelar.
terms-of-used-pass = Un pase ya utilizado no se puede cancelar aquí. Hasta el { $until }, puede elegir otra hora para el resto.
note-too-late = Estas entradas ya no se pueden cambiar ni cancelar aquí.
change = Cambiar
cancel = Cancelar
refund-pending = Su reembolso de { $amount } está en camino. Puede tardar unos días.
refund-done = Le hemos devuelto { $amount }.
refund-failed = No se ha podido devolver el importe de { $amount }. Póngase en contacto con el museo e indique su número de reserva.

## Change and cancel

change-visit = Cambie su visita
price-next = La página siguiente muestra el coste del cambio. Hasta entonces, sus entradas siguen igual.
check-change = Revisar el cambio
before = Ahora
after = Nuevo
new-codes = Las entradas cambiadas reciben códigos nuevos y los anteriores dejan de funcionar.
change-free = Cambiar sin coste
change-no-refund = Cambiar sin reembolso
change-and-pay = Cambiar y pagar { $amount }
change-with-refund = Cambiar y recuperar { $amount }
change-nothing = Ya tiene estas entradas. Elija otra hora u otras personas.
change-sold-out = No hay plazas suficientes a esta hora. Sus entradas no han cambiado. Elija otra hora.
change-no-extra = Un extra de su reserva no está disponible ese día. Sus entradas no han cambiado. Elija otro día o consulte al museo.
change-price-changed = El importe que vio ya no es válido. Continúe para ver el nuevo.
change-ask-museum = Para otros días, consulte al museo.
change-together = Cambiar todas las visitas de este museo
change-refused = El museo no puede hacer este cambio. Sus entradas no han cambiado.
note-changed = Sus entradas se han cambiado. Use los códigos de esta página.
exchange-running = Estamos cambiando sus entradas. No vuelva a pagar: esta página se actualiza sola.
exchange-unpaid = Su cambio aún no está pagado. Pague antes del { $until }; de lo contrario, las entradas de abajo seguirán igual.
exchange-failed = Su último cambio no se ha realizado. Si pagó por él, le devolveremos el importe. Las entradas de abajo son válidas.
cancel-question = ¿Desea cancelar sus entradas?
cancel-why = Los códigos dejarán de funcionar y las plazas volverán a ponerse a la venta.
cancel-with-refund = Cancelar y recuperar { $amount }
cancel-free = Cancelar las entradas
keep-tickets = Conservar las entradas
note-cancel-refused = No se han podido cancelar las entradas: la visita ha comenzado, se ha usado una entrada o hay un cambio en curso.
note-partly-cancelled = Algunas de sus entradas se han cancelado. El museo ha rechazado cancelar las de abajo.
cancelled = Reserva cancelada
cancelled-why = Estas entradas ya no son válidas.

## Lost tickets

lookup = Recuperar sus entradas
lookup-why = Introduzca su número de reserva y el correo electrónico que indicó al pagar.
reference = Número de reserva
reference-hint = Por ejemplo, TIDES-7QK2-M9.
lookup-button = Ver mis entradas
lookup-nothing = No hay ninguna reserva con este número y este correo electrónico. Compruebe ambos o consulte al museo.
lookup-wait =
    { $minutes ->
        [one] Demasiados intentos. Vuelva a intentarlo dentro de { $minutes } minuto.
       *[other] Demasiados intentos. Vuelva a intentarlo dentro de { $minutes } minutos.
    }
return-expired = Este enlace de la página de pago ha caducado. Esto no afecta a sus entradas.

## Goods, donations and the sale of gift cards

add-extras-or-donation = Añadir extras o un donativo
add-extras = Añadir extras
add-donation = Añadir un donativo
no-amount = Ninguno
own-amount = Importe, de { $min } a { $max }
other-amount = U otro importe, de { $min } a { $max }
amount-wrong = { $good }: indique un importe de { $min } a { $max }.
goods-refused = El museo acaba de cambiar su oferta. Revise su elección. No se ha cobrado nada.
gift-a-visit = Regale una visita
gift-card-how = En cuanto pague, recibirá un código para regalar.
gift-card-valid =
    { $months ->
        [one] Es válido durante 1 mes.
       *[other] Es válido durante { $months } meses.
    }
gift-card-use = Introduzca el código al pagar, o muéstrelo en la taquilla. Quien lo conozca puede gastarlo.
also-bought = También en su pedido
collect-goods = Recoja sus artículos en la taquilla, con su número de reserva: { $museum }.
donation-thanks = Gracias por su donativo.
your-order = Su pedido
only-goods-remain = Sus entradas están canceladas. El resto de su pedido sigue siendo válido.
goods-ask-museum = Para cancelar, póngase en contacto con el museo e indique su número de reserva.
cancel-keeps-goods = Las tarjetas regalo y los artículos que recibió en la taquilla no se cancelan.
strip-goods = Su pedido espera el pago hasta las { $time }.
not-paid-yet-goods = Todavía no hemos recibido el pago. Aún puede pagar.
email-why-goods = Con ella y su número de reserva puede volver a encontrar su pedido.
email-why-mailed-goods = Enviamos su pedido a esta dirección.

## Invoices

invoices = Facturas y justificantes
invoices-none = Este pedido no tiene factura.
invoices-back = Volver a su reserva
invoice-address-link = Añadir o cambiar los datos de facturación
invoice-address = Datos de facturación
invoice-address-why = Figuran en todos los documentos de este pedido. Puede corregirlos dos veces; los documentos indicarán que se han corregido.
invoice-name = Empresa o nombre
invoice-postal-address = Calle y número
invoice-postcode = Código postal
invoice-city = Localidad
invoice-country = Código del país, como ES o MX
invoice-reference = Su referencia, como un número de pedido (opcional)
invoice-email = Correo electrónico para una factura electrónica (opcional)
invoice-tax-id = NIF o número de IVA (opcional)
invoice-address-save = Guardar los datos
invoice-address-saved = Los datos se han guardado. Vuelva a descargar sus documentos.
invoice-name-wrong = Escriba un nombre de 200 caracteres como máximo.
invoice-postal-address-wrong = Escriba una dirección de 6 líneas y 400 caracteres como máximo.
invoice-tax-id-wrong = Escriba un número fiscal de 40 caracteres como máximo.
invoice-postcode-wrong = Escriba un código postal de 20 caracteres como máximo.
invoice-city-wrong = Escriba una localidad de 100 caracteres como máximo.
invoice-country-wrong = Escriba las dos letras del país, como ES o MX.
invoice-reference-wrong = Escriba una referencia de 100 caracteres como máximo.
invoice-email-wrong = Escriba un correo electrónico, como nombre@example.org.
invoice-latin-letters = Las facturas no admiten todas las escrituras. Escriba los nombres chinos, coreanos, tailandeses e indios con letras latinas.
invoice-electronic-incomplete = Una factura electrónica necesita código postal, localidad, país, su referencia y un correo electrónico. Si ya lo ha indicado todo, pídala al museo.
invoice-address-refused = Los datos no se pueden cambiar aquí. Póngase en contacto con el museo e indique su número de reserva.

## Gift cards and promo codes

code-question = ¿Tiene una tarjeta regalo o un código promocional?
code-label = Tarjeta regalo o código promocional
code-redeem = Canjear
code-unknown = No conocemos este código. Compruébelo e inténtelo de nuevo.
code-not-valid = Este código no es válido en este momento.
code-used-up = Este código está agotado.
code-not-applicable = Este código no se puede usar para este pedido.
code-remove = Quitar el código { $code }
code-remove-card = Quitar la tarjeta regalo terminada en { $last4 }
note-card-blocked = Su tarjeta regalo se ha bloqueado y la hemos quitado del pedido. Pague de otra forma, por favor.
code-discount = Con el código { $code } ahorra { $amount }.
code-card-pays = Su tarjeta regalo terminada en { $last4 } paga { $amount }.
refund-gift-card = Devolvemos { $amount } a su tarjeta regalo terminada en { $last4 }.
refund-at-counter = La taquilla del museo le devuelve { $amount }.
