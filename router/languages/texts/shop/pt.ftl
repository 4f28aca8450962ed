# The shop's texts in European Portuguese, with the same ids and variables as en.ftl.

## Formats

list-separator = {", "}
day-and-time = { $day }, às { $time }
valid-until = Válido até { $day }, inclusive.
money-with-symbol = { $amount }{"\u00A0"}{ $symbol }
money-with-code = { $amount }{"\u00A0"}{ $code }
free = grátis
weekday-letters = seg ter qua qui sex sáb dom

## Every page

skip = Saltar para o conteúdo
shop = Bilheteira
all-museums = Todos os museus
terms = Condições
privacy = Privacidade
imprint = Informação legal
continue = Continuar
mistakes = Verifique estes dados

## The list of museums

museums = Museus
title-tickets = { $name }: bilhetes
choose-one-of =
    { $count ->
        [1] Bilhetes
       *[other] Escolha um dos { $count }
    }
choose-museum = Escolha um museu
no-museums = Nenhum museu encontrado
search-label = Nome ou cidade
search = Pesquisar
more-museums = Mais museus
passes = Vários museus, um só bilhete
open-until = Aberto até às { $time }
open-now = Aberto
always-open = Sempre aberto
opens-at = Abre às { $time }
opens-on = Abre { $day }
closed-now = Fechado

## A museum

tickets = Bilhetes
opening-hours = Horário
address = Morada
weekday-range = de { $first } a { $last }
closed-all-day = encerrado
all-day = todo o dia
on-sale-from = Início da venda: { $when }.
not-on-sale = Ainda não está à venda
sale-begins = Início da venda: { $when }, hora local ({ $city }).
sale-reloads = Nessa altura, esta página mostra os bilhetes automaticamente.

## Day, people and time

title-form = { $name }: dia, pessoas, hora
day = Dia
day-at = Dia: { $museum }
choose-day = Escolha um dia
museum-count =
    { $count ->
        [one] { $count } museu
       *[other] { $count } museus
    }
people = Pessoas
nobody = Ainda ninguém
more-units = Mais tipos de bilhete
fewer = Menos: { $unit }
more = Mais: { $unit }
ages =
    { $max ->
        [one] De { $min } a { $max } ano
       *[other] De { $min } a { $max } anos
    }
ages-from =
    { $min ->
        [one] A partir de { $min } ano
       *[other] A partir dos { $min } anos
    }
ages-up-to =
    { $max ->
        [one] Até { $max } ano
       *[other] Até aos { $max } anos
    }
persons = Para { $count } pessoas
with-proof = com comprovativo
claim = Código de membro
time = Hora
time-at = Hora: { $museum }
time-in = { $time } ({ $city })
times-of = Hora local: { $city }
morning = Manhã
afternoon = Tarde
evening = Noite
after-midnight = Madrugada
no-times = Não há horários disponíveis neste dia. Escolha outro dia.
no-days = Não há dias disponíveis neste mês.
time-gone = O horário que escolheu acabou de esgotar. Escolha outro.
total = Total
hold-for =
    { $minutes ->
        [one] Reservar durante { $minutes } minuto
       *[other] Reservar durante { $minutes } minutos
    }
pay-next = O pagamento é feito na página seguinte. Até lá, nada é cobrado.
price-usually = normalmente { $price }
prices-vary = O preço depende do dia e da hora. Cada hora mostra o preço de todos os seus bilhetes.
price-changed = O preço acabou de mudar de { $before } para { $now }. Nada foi reservado nem cobrado. Pode continuar com o novo preço ou escolher outra hora.
check-order = Verifique o seu pedido

## Where and when tickets are sold

not-online = Sem venda online
only-at-museum = À venda apenas no museu.
only-by-phone = À venda apenas por telefone.
only-by-partners = À venda apenas nos parceiros do museu.
units-at-museum = À venda apenas no museu: { $units }.
kept-at-museum = O museu reserva alguns bilhetes para a bilheteira. Também podem estar esgotados.
channel-refused = Um destes tipos de bilhete não se vende online. Verifique a sua escolha. Nada foi cobrado.
notice-hours =
    { $count ->
        [one] Reserve com pelo menos 1 hora de antecedência.
       *[other] Reserve com pelo menos { $count } horas de antecedência.
    }
notice-days = Reserve com pelo menos { $count } dias de antecedência.
notice-refused = Já é tarde para reservar este horário. Escolha um posterior.
days-on-sale = { $days }: à venda a partir de { $when }.
more-on-sale = Haverá mais bilhetes para este dia a partir de { $when }, hora local ({ $city }).
good-sold-out = esgotado
good-other-days = não se vende neste dia
good-dropped = { $good }: { $why }. Foi retirado da sua escolha.
good-short =
    { $count ->
        [one] { $good }: só resta 1.
       *[other] { $good }: só restam { $count }.
    }

## Fees, groups, families, carers, and prices that the visitor names

fees-included = Inclui { $amount } de taxas.
fee-per-ticket = { $fee }: { $amount } por bilhete, valor incluído nos preços.
fee-per-order = { $fee }: { $amount } por pedido, valor incluído no total.
plus-fees = mais { $amount } de taxas
group-price = outro preço a partir de { $count } bilhetes
prices-of-party = Cada horário mostra o preço de todos os seus bilhetes.
persons-range = Para { $min } a { $max } pessoas
people-count =
    { $count ->
        [one] 1 pessoa
       *[other] { $count } pessoas
    }
pax-label = { $unit }: pessoas por bilhete
pax-wrong = { $unit }: escolha de { $min } a { $max } pessoas por bilhete.
up-to-per = até { $count } por { $others }
too-many-per = { $unit }: { $rule }. Os seus outros bilhetes permitem { $max }.
price-suggested = sugerido: { $price }
own-price-label = { $unit }: pague o que quiser por bilhete, a partir de { $min }
own-price-wrong = { $unit }: indique um preço de pelo menos { $min }.
own-price-refused = O museu não pode aceitar o preço indicado. Indique outro.

## Bundles, doors, passes and undated tickets

visit-count = { $count } visitas
day-for = Dia: { $product }
time-for = Hora: { $product }
bundle-within =
    { $count ->
        [one] Todas as visitas são no mesmo dia.
       *[other] Todas as visitas são num prazo de { $count } dias seguidos.
    }
bundle-dates = A primeira visita só é possível em certos dias, indicados no calendário.
bundle-refused = Este bilhete não permite estes dias. Escolha outro dia.
door-when = { $door }: { $when }
no-latecomers = Não é permitida a entrada após o início.
entry-closes = A entrada fecha { $minutes } min antes do início.
private-slot = Este horário é exclusivo do seu grupo.
pass-days =
    { $count ->
        [one] Um dia à sua escolha
       *[other] { $count } dias seguidos a partir da primeira visita
    }
pass-on = Válido em { $day }
pass-span = Válido de { $first } a { $last }
pass-use-by = Primeira utilização até { $day }.
pass-once = Uma visita.
pass-once-each = Uma visita a cada museu.
pass-daily = Uma visita por dia.
pass-daily-each = Uma visita por dia a cada museu.
pass-museums = Válido em: { $museums }.
pass-museums-online = A página da sua reserva indica os museus.
pass-products = Apenas para: { $products }.
pass-proof = Traga um comprovativo.
pass-persons = Admite até { $count } pessoas em conjunto.
pass-expired = expirado

## States of days and times. A cell has room for about seven letters.

few = poucos
full = lotado
closed = fechado
later = a abrir
above = acima
yours = o seu
places-left =
    { $count ->
        [one] { $count } vaga
       *[other] { $count } vagas
    }

## Ticket types that the catalogue gives no name. The ids end with a unit's id or type.

unit-adult = Adulto
unit-youth = Jovem
unit-child = Criança
unit-infant = Bebé
unit-family = Família
unit-senior = Sénior
unit-student = Estudante
unit-military = Militar
unit-member = Membro
unit-companion = Acompanhante
count-adult =
    { $count ->
        [one] { $count } adulto
       *[other] { $count } adultos
    }
count-youth =
    { $count ->
        [one] { $count } jovem
       *[other] { $count } jovens
    }
count-child =
    { $count ->
        [one] { $count } criança
       *[other] { $count } crianças
    }
count-infant =
    { $count ->
        [one] { $count } bebé
       *[other] { $count } bebés
    }
count-family =
    { $count ->
        [one] { $count } família
       *[other] { $count } famílias
    }
count-senior =
    { $count ->
        [one] { $count } sénior
       *[other] { $count } seniores
    }
count-student =
    { $count ->
        [one] { $count } estudante
       *[other] { $count } estudantes
    }
count-military =
    { $count ->
        [one] { $count } militar
       *[other] { $count } militares
    }
count-member =
    { $count ->
        [one] { $count } membro
       *[other] { $count } membros
    }
count-companion =
    { $count ->
        [one] { $count } acompanhante
       *[other] { $count } acompanhantes
    }
named-count = { $count } × { $name }
with-people = { $tickets } ({ $people })

## Mistakes and refusals

choose-time = Escolha um horário.
not-a-number = { $unit }: introduza um número inteiro.
too-many-of = { $unit }: no máximo { $max } por pedido.
not-accompanied = { $unit }: apenas em conjunto com um destes bilhetes: { $others }.
claim-missing = { $unit }: introduza o seu código de membro.
claim-wrong = O código de membro está errado, expirou ou é de outro museu.
too-many =
    { $max ->
        [one] Escolha no máximo { $max } bilhete.
       *[other] Escolha no máximo { $max } bilhetes.
    }
too-few =
    { $min ->
        [one] Escolha pelo menos um bilhete.
       *[other] Escolha pelo menos { $min } bilhetes.
    }
refused = O museu não pode vender estes bilhetes em conjunto. Nada foi cobrado.
sold-out = { $time }: bilhetes esgotados
only-left =
    { $count ->
        [one] { $time }: só resta { $count } lugar
       *[other] { $time }: só restam { $count } lugares
    }
not-available = { $time }: já não está disponível
choose-these = Escolha um destes horários
sold-out-why = Os últimos lugares esgotaram enquanto escolhia. Nada foi cobrado.
not-available-why = Este horário já começou ou foi encerrado pelo museu. Nada foi cobrado.
choose-other-time = Escolher outro horário
no-other-time = { $what }. Nenhum outro horário deste dia tem lugares suficientes. Escolha outro dia.
change-else = Ou altere outra opção
all-times = Todos os horários do dia

## The shop does not answer

not-found = Esta página não existe
not-found-why = Verifique se o endereço está completo ou recomece pela lista de museus.
busy = A bilheteira está sobrecarregada
busy-why = Esta página volta a tentar automaticamente dentro de alguns segundos.
nothing-taken = Não foi feita nenhuma operação
nothing-taken-why = A bilheteira está sobrecarregada. Aguarde um momento e tente novamente.
unknown = Ainda não sabemos
unknown-why = A bilheteira não respondeu a tempo. Tente novamente: nada será feito em duplicado.
try-again = Tentar novamente
status-busy = Não foi feita nenhuma operação. A bilheteira está sobrecarregada e estamos a tentar novamente.
status-unknown = Ainda não sabemos se resultou e estamos a verificar novamente.
status-offline = A ligação foi perdida. Continuamos assim que for restabelecida.
status-again = A bilheteira não responde. Carregue novamente no botão: nada será feito em duplicado.

## The hold

title-held = Os seus lugares estão reservados: pague agora
yours-for = Reservado durante
held-until = Reservado até às { $time }.
strip =
    { $count ->
        [one] Tem { $count } bilhete reservado até às { $time }.
       *[other] Tem { $count } bilhetes reservados até às { $time }.
    }
more-time = Mais tempo
release = Libertar
extended = Tem mais tempo.
minutes-left =
    { $minutes ->
        [one] Falta { $minutes } minuto.
       *[other] Faltam { $minutes } minutos.
    }
with-tax = inclui { $tax } de impostos
answers = Dados da visita
names-are-final = Escreva cada nome tal como consta no documento de identificação. Após a compra, só o museu o pode corrigir.
answers-of-buyer = Os seus dados
answers-of-visitor = Visitante { $number }
full-name = Nome completo
full-name-wrong = Introduza o nome, com 100 caracteres no máximo.
answer-optional = (opcional)
answer-choose = Escolha uma opção
answer-yes = Sim
answer-no = Não
answer-missing = Responda a esta pergunta.
answer-wrong = Escreva um texto simples com 300 caracteres no máximo.
answers-too-long = Os nomes e as respostas são demasiado longos no total. Encurte-os ou divida o grupo por várias reservas.
answers-unavailable = De momento, esta loja não consegue guardar nomes e respostas. Não pagou nada. Contacte o museu.
note-answers-required = O museu precisa de mais alguns dados. Preencha-os abaixo.
change-needs-answers = Esta alteração exige mais nomes ou respostas. Reserve em separado para mais pessoas ou contacte o museu.
email = Endereço de e-mail
email-why = Com ele e o número de reserva, pode recuperar os seus bilhetes.
email-why-mailed = Enviamos os seus bilhetes para este endereço.
email-stored = Já temos o seu endereço. Introduza outro apenas se o quiser alterar.
email-wrong = Introduza um endereço de e-mail como ana@example.org.
pay = Pagar { $amount }
confirm = Confirmar
terms-apply = Aplicam-se as { $terms } do museu.
terms-link = condições
not-paid-yet = Ainda não recebemos o pagamento. Os seus lugares continuam reservados.
note-no-more-time = Não é possível voltar a prolongar o tempo.
note-no-provider = De momento, esta bilheteira não pode aceitar pagamentos. Compre os seus bilhetes no museu.
note-amount-too-small = Este valor é demasiado baixo para um pagamento online. Nada foi cobrado. Pague no museu.
note-amount-not-taken = O nosso prestador de pagamentos não aceita este valor. Nada foi cobrado. Pague no museu.
note-too-many-payments = Não é possível iniciar mais pagamentos para esta reserva. Faça uma nova reserva ou contacte o museu.
note-payment-refused = Não foi possível iniciar o pagamento. Nada foi cobrado. Tente novamente.
to-payment = Seguir para o pagamento
asking-bank = Estamos a consultar o banco
do-not-pay-again = Não volte a pagar
issuing = Estamos a emitir os seus bilhetes
page-updates = Esta página mostra os seus bilhetes assim que estiverem prontos.
look-again = Verificar novamente
processing = O seu pagamento está a caminho
processing-why = O seu banco ainda não confirmou o pagamento. Se o fizer a tempo, esta página conclui a sua reserva. Caso contrário, a reserva expira e devolvemos-lhe o valor cobrado.
processing-too-late = O seu pagamento ainda está a caminho e chega demasiado tarde para esta reserva. Vamos devolvê-lo assim que chegar, o que pode demorar vários dias.
time-over = O seu tempo terminou
nothing-charged = Nada foi cobrado
places-gone = Os lugares já tinham esgotado
money-returns = Vamos devolver-lhe o dinheiro
hold-again = Repetir a reserva

## Tickets

title-own-tickets = Os seus bilhetes: { $when }
your-tickets = Os seus bilhetes
booking = Reserva
code-of = Código do bilhete { $number }
number-of = { $number } de { $count }
used = utilizado
no-code = Este bilhete não tem código. Indique o número de reserva à entrada.
add-to-calendar = Adicionar ao calendário
print = Imprimir
what-next = Próximos passos
come-at-time = A sua visita: { $day }, às { $time }. Local: { $place }.
come-on-day = A sua visita: { $day }, a qualquer hora do horário de abertura. Local: { $place }.
show-codes = Mostre cada código à entrada.
keep-page = Guarde esta página nos favoritos ou imprima-a, e não partilhe o endereço.
keep-page-or-find = Guarde esta página nos favoritos e anote o número de reserva. Com o número e o seu e-mail, pode recuperar os bilhetes.
keep-mail = Também lhe enviamos os bilhetes por e-mail. Se não chegarem, pode recuperá-los com o número de reserva e o seu endereço.
change-of-plan = Mudança de planos
terms-refund-step = Cancelamento { $until }: { $cost }.
terms-refund-end = Depois não há reembolso.
terms-refund-never = Os bilhetes não podem ser cancelados nem reembolsados.
terms-change-step = Alterações { $until }: { $cost }.
terms-change-end = Depois não há alterações.
terms-change-never = Os bilhetes não podem ser alterados.
terms-until-start = até ao início da visita
terms-until-hours =
    { $count ->
        [one] até { $count } hora antes da visita
       *[other] até { $count } horas antes da visita
    }
terms-until-days = até { $count } dias antes da visita
terms-no-fee = sem taxa
terms-fixed-fee = taxa de { $amount } por bilhete
terms-share-fee = taxa de { $share } do preço
terms-both-fees = taxa de { $share } do preço mais { $amount } por bilhete
terms-refund-fee = Taxa de cancelamento
terms-change-fee = Taxa de alteração
terms-of-product = { $name } – { $terms }
terms-of-bundle = O passe só pode ser cancelado enquanto todas as suas visitas o puderem ser.
terms-fees-stay = As taxas não são reembolsadas se cancelar.
terms-fees-kept = O museu retém { $amount } em taxas.
terms-less-fee = É deduzida uma taxa de cancelamento de { $amount }.
terms-refund-now = Até { $until }, pode cancelar e receber { $amount } de volta.
terms-in-change = Segundo as condições dos seus bilhetes, esta alteração tem uma taxa de { $amount }. O valor abaixo já a inclui.
terms-after-change = Uma alteração não reabre um prazo de cancelamento já expirado.
terms-no-change = As condições dos seus bilhetes não permitem esta alteração. Os seus bilhetes não foram alterados.
terms-no-fewer = Os seus bilhetes não são reembolsáveis, pelo que não pode retirar pessoas.
note-refund-changed = O reembolso que viu já não se aplica. Nada foi cancelado.
terms-of-change = Até { $until }, pode escolher outro horário ou receber { $amount } de volta.
terms-of-change-free = Até { $until }, pode escolher outro horário ou cancelar.
terms-of-used-pass = Um passe já utilizado não pode ser cancelado aqui. Até { $until }, pode escolher outro horário para o resto.
note-too-late = Estes bilhetes já não podem ser alterados nem cancelados aqui.
change = Alterar
cancel = Cancelar
refund-pending = O seu reembolso de { $amount } está a caminho. Pode demorar alguns dias.
refund-done = Devolvemos-lhe { $amount }.
refund-failed = Não foi possível devolver { $amount }. Contacte o museu e indique o número de reserva.

## Change and cancel

change-visit = Alterar a sua visita
price-next = A página seguinte mostra o custo da alteração. Até lá, os seus bilhetes ficam como estão.
check-change = Verificar a alteração
before = Atual
after = Novo
new-codes = Os bilhetes alterados recebem novos códigos e os antigos deixam de funcionar.
change-free = Alterar sem custos
change-no-refund = Alterar sem reembolso
change-and-pay = Alterar e pagar { $amount }
change-with-refund = Alterar e receber { $amount } de volta
change-nothing = Já tem estes bilhetes. Escolha outro horário ou outras pessoas.
change-sold-out = Não há lugares suficientes neste horário. Os seus bilhetes não foram alterados. Escolha outro horário.
change-no-extra = Um extra da sua reserva não está disponível neste dia. Os seus bilhetes não foram alterados. Escolha outro dia ou contacte o museu.
change-price-changed = O valor que viu já não se aplica. Continue para ver o novo.
change-ask-museum = Para outros dias, contacte o museu.
change-together = Mudar todas as visitas deste museu
change-refused = O museu não pode fazer esta alteração. Os seus bilhetes não foram alterados.
note-changed = Os seus bilhetes foram alterados. Use os códigos desta página.
exchange-running = Estamos a alterar os seus bilhetes. Não volte a pagar: esta página atualiza-se automaticamente.
exchange-unpaid = A sua alteração ainda não está paga. Pague até { $until }; caso contrário, os bilhetes abaixo ficam como estão.
exchange-failed = A sua última alteração não foi feita e qualquer valor pago por ela será devolvido. Os bilhetes abaixo são válidos.
cancel-question = Cancelar os seus bilhetes?
cancel-why = Os códigos deixam de funcionar e os lugares voltam a ficar à venda.
cancel-with-refund = Cancelar e receber { $amount } de volta
cancel-free = Cancelar os bilhetes
keep-tickets = Manter os bilhetes
note-cancel-refused = Não foi possível cancelar os bilhetes: a visita já começou, um bilhete foi utilizado ou há uma alteração em curso.
note-partly-cancelled = Alguns dos seus bilhetes foram cancelados. O museu recusou cancelar os bilhetes abaixo.
cancelled = Reserva cancelada
cancelled-why = Estes bilhetes já não são válidos.

## Lost tickets

lookup = Recuperar os seus bilhetes
lookup-why = Introduza o número de reserva e o endereço de e-mail que indicou ao pagar.
reference = Número de reserva
reference-hint = Por exemplo, TIDES-7QK2-M9.
lookup-button = Ver os meus bilhetes
lookup-nothing = Não há nenhuma reserva com este número e este endereço de e-mail. Verifique ambos ou contacte o museu.
lookup-wait =
    { $minutes ->
        [one] Demasiadas tentativas. Tente novamente dentro de { $minutes } minuto.
       *[other] Demasiadas tentativas. Tente novamente dentro de { $minutes } minutos.
    }
return-expired = Esta ligação da página de pagamento expirou. Os seus bilhetes não são afetados.

## Goods, donations and the sale of gift cards

add-extras-or-donation = Adicionar extras ou um donativo
add-extras = Adicionar extras
add-donation = Adicionar um donativo
no-amount = Nenhum
own-amount = Montante, de { $min } a { $max }
other-amount = Ou outro montante, de { $min } a { $max }
amount-wrong = { $good }: indique um montante de { $min } a { $max }.
goods-refused = O museu acaba de alterar a sua oferta. Verifique a sua escolha. Nada foi cobrado.
gift-a-visit = Ofereça uma visita
gift-card-how = Assim que pagar, recebe um código para oferecer.
gift-card-valid =
    { $months ->
        [one] É válido por 1 mês.
       *[other] É válido por { $months } meses.
    }
gift-card-use = Introduza o código ao pagar, ou mostre-o na bilheteira. Quem o conhecer pode gastá-lo.
also-bought = Também na sua compra
collect-goods = Levante os seus artigos na bilheteira, com o número da reserva: { $museum }.
donation-thanks = Obrigado pelo seu donativo.
your-order = A sua compra
only-goods-remain = Os seus bilhetes foram cancelados. O resto da compra continua válido.
goods-ask-museum = Para cancelar, contacte o museu com o número da reserva.
cancel-keeps-goods = Os cartões de oferta e os artigos que recebeu na bilheteira não são cancelados.
strip-goods = A sua compra aguarda pagamento até às { $time }.
not-paid-yet-goods = Ainda não recebemos o pagamento. Ainda pode pagar.
email-why-goods = Com ele e com o número da reserva pode voltar a encontrar a sua compra.
email-why-mailed-goods = Enviamos a sua compra para este endereço.

## Invoices

invoices = Faturas e comprovativos
invoices-none = Esta encomenda não tem fatura.
invoices-back = Voltar à sua reserva
invoice-address-link = Adicionar ou alterar os dados de faturação
invoice-address = Dados de faturação
invoice-address-why = Constam de todos os documentos desta encomenda. Pode corrigi-los duas vezes; os documentos passam a indicar que foram corrigidos.
invoice-name = Empresa ou nome
invoice-postal-address = Rua e número
invoice-postcode = Código postal
invoice-city = Localidade
invoice-country = Código do país, como PT ou BR
invoice-reference = A sua referência, como um número de encomenda (opcional)
invoice-email = E-mail para uma fatura eletrónica (opcional)
invoice-tax-id = NIF ou número de IVA (opcional)
invoice-address-save = Guardar os dados
invoice-address-saved = Os dados foram guardados. Descarregue novamente os seus documentos.
invoice-name-wrong = Indique um nome com 200 caracteres no máximo.
invoice-postal-address-wrong = Indique uma morada com 6 linhas e 400 caracteres no máximo.
invoice-tax-id-wrong = Indique um número fiscal com 40 caracteres no máximo.
invoice-postcode-wrong = Indique um código postal com 20 caracteres no máximo.
invoice-city-wrong = Indique uma localidade com 100 caracteres no máximo.
invoice-country-wrong = Indique as duas letras do país, como PT ou BR.
invoice-reference-wrong = Indique uma referência com 100 caracteres no máximo.
invoice-email-wrong = Indique um endereço de e-mail, como nome@example.org.
invoice-latin-letters = As faturas não mostram todas as escritas. Escreva os nomes chineses, coreanos, tailandeses e indianos em letras latinas.
invoice-electronic-incomplete = Uma fatura eletrónica precisa de código postal, localidade, país, a sua referência e um e-mail. Se já indicou tudo, peça-a ao museu.
invoice-address-refused = Os dados não podem ser alterados aqui. Contacte o museu e indique o número da sua reserva.

## Gift cards and promo codes

code-question = Tem um cartão-presente ou um código promocional?
code-label = Cartão-presente ou código promocional
code-redeem = Usar
code-unknown = Não conhecemos este código. Verifique-o e tente de novo.
code-not-valid = Este código não é válido de momento.
code-used-up = Este código está esgotado.
code-not-applicable = Este código não se aplica a esta encomenda.
code-remove = Retirar o código { $code }
code-remove-card = Retirar o cartão de oferta terminado em { $last4 }
note-card-blocked = O seu cartão de oferta foi bloqueado e retirado da encomenda. Pague de outra forma, por favor.
code-discount = Com o código { $code } poupa { $amount }.
code-card-pays = O seu cartão-presente terminado em { $last4 } paga { $amount }.
refund-gift-card = Devolvemos { $amount } ao seu cartão-presente terminado em { $last4 }.
refund-at-counter = A bilheteira do museu devolve-lhe { $amount }.
