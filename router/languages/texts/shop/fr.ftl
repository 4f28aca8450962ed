# The shop's texts in French, with the same ids and variables as en.ftl.

## Formats

list-separator = {", "}
day-and-time = { $day } à { $time }
valid-until = Valable jusqu’au { $day } inclus.
money-with-symbol = { $amount }{"\u00A0"}{ $symbol }
money-with-code = { $amount }{"\u00A0"}{ $code }
free = gratuit
weekday-letters = lun. mar. mer. jeu. ven. sam. dim.

## Every page

skip = Aller au contenu
shop = Billetterie
all-museums = Tous les musées
terms = Conditions de vente
privacy = Confidentialité
imprint = Mentions légales
continue = Continuer
mistakes = Veuillez vérifier ces points

## The list of museums

museums = Musées
title-tickets = { $name } : billets
choose-one-of =
    { $count ->
        [1] Billets
       *[other] Choisissez parmi { $count } musées
    }
choose-museum = Choisissez un musée
no-museums = Aucun musée trouvé
search-label = Nom ou ville
search = Rechercher
more-museums = Plus de musées
passes = Plusieurs musées, un seul billet
open-until = Ouvert jusqu’à { $time }
open-now = Ouvert
always-open = Toujours ouvert
opens-at = Ouvre à { $time }
opens-on = Ouvre { $day }
closed-now = Fermé

## A museum

tickets = Billets
opening-hours = Horaires d’ouverture
address = Adresse
weekday-range = du { $first } au { $last }
closed-all-day = fermé
all-day = toute la journée
on-sale-from = En vente à partir du { $when }.
not-on-sale = Pas encore en vente
sale-begins = La vente commence le { $when }, heure locale ({ $city }).
sale-reloads = Cette page affichera alors les billets automatiquement.

## Day, people and time

title-form = { $name } : jour, personnes, heure
day = Jour
day-at = Jour : { $museum }
choose-day = Choisissez un jour
museum-count =
    { $count ->
        [one] { $count } musée
       *[other] { $count } musées
    }
people = Personnes
nobody = Personne pour l’instant
more-units = Autres tarifs
fewer = Moins : { $unit }
more = Plus : { $unit }
ages =
    { $max ->
        [one] De { $min } à { $max } an
       *[other] De { $min } à { $max } ans
    }
ages-from =
    { $min ->
        [one] À partir de { $min } an
       *[other] À partir de { $min } ans
    }
ages-up-to =
    { $max ->
        [one] Jusqu’à { $max } an
       *[other] Jusqu’à { $max } ans
    }
persons = Pour { $count } personnes
with-proof = sur justificatif
claim = Code d’adhérent
time = Heure
time-at = Heure : { $museum }
time-in = { $time } ({ $city })
times-of = Heure locale : { $city }
morning = Matin
afternoon = Après-midi
evening = Soir
after-midnight = Après minuit
no-times = Aucun horaire n’est disponible ce jour-là. Veuillez choisir un autre jour.
no-days = Aucun jour n’est disponible ce mois-ci.
time-gone = L’horaire choisi est désormais complet. Veuillez en choisir un autre.
total = Total
hold-for =
    { $minutes ->
        [one] Réserver pendant { $minutes } minute
       *[other] Réserver pendant { $minutes } minutes
    }
pay-next = Vous paierez à la page suivante. Rien n’est débité d’ici là.
price-usually = habituellement { $price }
prices-vary = Le prix dépend du jour et de l’heure. Chaque horaire indique le prix de tous vos billets.
price-changed = Le prix vient de passer de { $before } à { $now }. Rien n’a été réservé ni débité. Vous pouvez continuer au nouveau prix ou choisir un autre horaire.
check-order = Vérifiez votre commande

## Where and when tickets are sold

not-online = Pas de vente en ligne
only-at-museum = En vente uniquement au musée.
only-by-phone = En vente uniquement par téléphone.
only-by-partners = En vente uniquement chez les partenaires du musée.
units-at-museum = En vente uniquement au musée : { $units }.
kept-at-museum = Le musée réserve quelques billets à sa caisse. Ils peuvent aussi être épuisés.
channel-refused = L’un de ces tarifs n’est pas vendu en ligne. Vérifiez votre choix. Rien n’a été débité.
notice-hours =
    { $count ->
        [one] Réservez au moins 1 heure à l’avance.
       *[other] Réservez au moins { $count } heures à l’avance.
    }
notice-days = Réservez au moins { $count } jours à l’avance.
notice-refused = Il est trop tard pour réserver cet horaire. Choisissez-en un plus tard.
days-on-sale = { $days } : en vente à partir du { $when }.
more-on-sale = D’autres billets pour ce jour seront en vente le { $when }, heure locale ({ $city }).
good-sold-out = épuisé
good-other-days = pas en vente ce jour-là
good-dropped = { $good } : { $why }. Nous l’avons retiré de votre choix.
good-short = { $good } : il n’en reste que { $count }.

## Fees, groups, families, carers, and prices that the visitor names

fees-included = Dont { $amount } de frais.
fee-per-ticket = { $fee } : { $amount } par billet, inclus dans les prix.
fee-per-order = { $fee } : { $amount } par commande, inclus dans le total.
plus-fees = plus { $amount } de frais
group-price = autre tarif dès { $count } billets
prices-of-party = Chaque horaire indique le prix de tous vos billets.
persons-range = Pour { $min } à { $max } personnes
people-count =
    { $count ->
        [one] 1 personne
       *[other] { $count } personnes
    }
pax-label = { $unit } : personnes par billet
pax-wrong = { $unit } : choisissez de { $min } à { $max } personnes par billet.
up-to-per = jusqu’à { $count } pour { $others }
too-many-per = { $unit } : { $rule }. Vos autres billets en permettent { $max }.
price-suggested = conseillé : { $price }
own-price-label = { $unit } : prix libre par billet, à partir de { $min }
own-price-wrong = { $unit } : saisissez un prix d’au moins { $min }.
own-price-refused = Le musée ne peut pas accepter le prix saisi. Saisissez-en un autre.

## Bundles, doors, passes and undated tickets

visit-count = { $count } visites
day-for = Jour : { $product }
time-for = Heure : { $product }
bundle-within =
    { $count ->
        [one] Toutes les visites ont lieu le même jour.
       *[other] Toutes les visites ont lieu sur { $count } jours consécutifs au plus.
    }
bundle-dates = La première visite n’est possible que certains jours, indiqués dans le calendrier.
bundle-refused = Ce billet ne permet pas ces jours. Choisissez un autre jour.
door-when = { $door } : { $when }
no-latecomers = Les retardataires ne sont pas admis.
entry-closes = L’accès ferme { $minutes } min avant le début.
private-slot = Ce créneau est réservé à votre groupe.
pass-days =
    { $count ->
        [one] Un jour de votre choix
       *[other] { $count } jours consécutifs dès la première visite
    }
pass-on = Valable le { $day }
pass-span = Valable du { $first } au { $last }
pass-use-by = Première utilisation au plus tard le { $day }.
pass-once = Une visite.
pass-once-each = Une visite par musée.
pass-daily = Une visite par jour.
pass-daily-each = Une visite par jour et par musée.
pass-museums = Valable dans : { $museums }.
pass-museums-online = La page de votre réservation indique les musées.
pass-products = Uniquement pour : { $products }.
pass-proof = Munissez-vous d’un justificatif.
pass-persons = Valable pour { $count } personnes au plus, entrant ensemble.
pass-expired = expiré

## States of days and times. A cell has room for about seven letters.

few = limité
full = complet
closed = fermé
later = bientôt
above = en haut
yours = réservé
places-left = reste { $count }

## Ticket types that the catalogue gives no name. The ids end with a unit's id or type.

unit-adult = Adulte
unit-youth = Jeune
unit-child = Enfant
unit-infant = Tout-petit
unit-family = Famille
unit-senior = Senior
unit-student = Étudiant
unit-military = Militaire
unit-member = Adhérent
unit-companion = Accompagnateur
count-adult =
    { $count ->
        [one] { $count } adulte
       *[other] { $count } adultes
    }
count-youth =
    { $count ->
        [one] { $count } jeune
       *[other] { $count } jeunes
    }
count-child =
    { $count ->
        [one] { $count } enfant
       *[other] { $count } enfants
    }
count-infant =
    { $count ->
        [one] { $count } tout-petit
       *[other] { $count } tout-petits
    }
count-family =
    { $count ->
        [one] { $count } famille
       *[other] { $count } familles
    }
count-senior =
    { $count ->
        [one] { $count } senior
       *[other] { $count } seniors
    }
count-student =
    { $count ->
        [one] { $count } étudiant
       *[other] { $count } étudiants
    }
count-military =
    { $count ->
        [one] { $count } militaire
       *[other] { $count } militaires
    }
count-member =
    { $count ->
        [one] { $count } adhérent
       *[other] { $count } adhérents
    }
count-companion =
    { $count ->
        [one] { $count } accompagnateur
       *[other] { $count } accompagnateurs
    }
named-count = { $count } × { $name }
with-people = { $tickets } ({ $people })

## Mistakes and refusals

choose-time = Choisissez un horaire.
not-a-number = { $unit } : saisissez un nombre entier.
too-many-of = { $unit } : { $max } au maximum par commande.
not-accompanied = { $unit } : uniquement avec l’un de ces billets : { $others }.
claim-missing = { $unit } : saisissez votre code d’adhérent.
claim-wrong = Le code d’adhérent est incorrect, a expiré ou concerne un autre musée.
too-many =
    { $max ->
        [one] Choisissez au maximum { $max } billet.
       *[other] Choisissez au maximum { $max } billets.
    }
too-few =
    { $min ->
        [one] Choisissez au moins un billet.
       *[other] Choisissez au moins { $min } billets.
    }
refused = Le musée ne peut pas vendre ces billets ensemble. Rien n’a été débité.
sold-out = Le créneau de { $time } est complet
only-left =
    { $count ->
        [one] Il ne reste que { $count } place à { $time }
       *[other] Il ne reste que { $count } places à { $time }
    }
not-available = Le créneau de { $time } n’est plus disponible
choose-these = Choisissez l’un de ces horaires
sold-out-why = Les dernières places sont parties pendant que vous faisiez votre choix. Rien n’a été débité.
not-available-why = Ce créneau a déjà commencé ou le musée l’a fermé. Rien n’a été débité.
choose-other-time = Choisir un autre horaire
no-other-time = { $what }, et aucun autre horaire de ce jour n’a assez de places. Choisissez un autre jour.
change-else = Ou modifiez autre chose
all-times = Tous les horaires du jour

## The shop does not answer

not-found = Cette page n’existe pas
not-found-why = Vérifiez que l’adresse est complète ou repartez de la liste des musées.
busy = La billetterie est très sollicitée
busy-why = Cette page réessaiera automatiquement dans quelques secondes.
nothing-taken = Aucune opération n’a été effectuée
nothing-taken-why = La billetterie est très sollicitée. Veuillez patienter un instant, puis réessayer.
unknown = Nous ne savons pas encore
unknown-why = La billetterie n’a pas répondu à temps. Veuillez réessayer : rien ne sera fait en double.
try-again = Réessayer
status-busy = Aucune opération n’a été effectuée. La billetterie est très sollicitée, nous réessayons.
status-unknown = Nous ne savons pas encore si l’opération a abouti et vérifions à nouveau.
status-offline = La connexion est perdue. Nous reprendrons dès son retour.
status-again = La billetterie ne répond pas. Veuillez appuyer à nouveau sur le bouton : rien ne sera fait en double.

## The hold

title-held = Vos places sont réservées : payez maintenant
yours-for = Réservé pendant
held-until = Réservé jusqu’à { $time }.
strip =
    { $count ->
        [one] Vous avez { $count } billet réservé jusqu’à { $time }.
       *[other] Vous avez { $count } billets réservés jusqu’à { $time }.
    }
more-time = Plus de temps
release = Libérer
extended = Vous avez plus de temps.
minutes-left =
    { $minutes ->
        [one] Il reste { $minutes } minute.
       *[other] Il reste { $minutes } minutes.
    }
with-tax = dont { $tax } de taxes
answers = Informations sur la visite
names-are-final = Écrivez chaque nom tel qu’il figure sur la pièce d’identité. Après l’achat, seul le musée peut le corriger.
answers-of-buyer = Vos informations
answers-of-visitor = Personne { $number }
full-name = Prénom et nom
full-name-wrong = Saisissez le nom, en 100 caractères au plus.
answer-optional = (facultatif)
answer-choose = Veuillez choisir
answer-yes = Oui
answer-no = Non
answer-missing = Veuillez répondre à cette question.
answer-wrong = Écrivez un texte simple de 300 caractères au plus.
answers-too-long = L’ensemble des noms et des réponses est trop long. Raccourcissez-les ou répartissez le groupe sur plusieurs réservations.
answers-unavailable = Cette boutique ne peut pas enregistrer les noms et les réponses pour le moment. Vous n’avez rien payé. Veuillez contacter le musée.
note-answers-required = Le musée a besoin de quelques informations de plus. Veuillez les saisir ci-dessous.
change-needs-answers = Cette modification demande d’autres noms ou réponses. Réservez séparément pour les personnes supplémentaires ou contactez le musée.
email = Adresse e-mail
email-why = Avec votre numéro de réservation, elle vous permet de retrouver vos billets.
email-why-mailed = Nous envoyons vos billets à cette adresse.
email-stored = Nous avons votre adresse. N’en saisissez une que pour la modifier.
email-wrong = Saisissez une adresse e-mail comme ana@example.org.
pay = Payer { $amount }
confirm = Confirmer
terms-apply = Les { $terms } du musée s’appliquent.
terms-link = conditions de vente
not-paid-yet = Nous n’avons pas encore reçu de paiement. Vos places sont toujours réservées.
note-no-more-time = Le délai ne peut plus être prolongé.
note-no-provider = Cette billetterie ne peut pas accepter de paiement pour le moment. Veuillez acheter vos billets au musée.
note-amount-too-small = Ce montant est trop faible pour un paiement en ligne. Rien n’a été débité. Veuillez payer au musée.
note-amount-not-taken = Notre prestataire de paiement n’accepte pas ce montant. Rien n’a été débité. Veuillez payer au musée.
note-too-many-payments = Aucun autre paiement ne peut être lancé pour cette réservation. Veuillez faire une nouvelle réservation ou contacter le musée.
note-payment-refused = Le paiement n’a pas pu être lancé. Rien n’a été débité. Veuillez réessayer.
to-payment = Passer au paiement
asking-bank = Nous interrogeons la banque
do-not-pay-again = Ne payez pas une seconde fois
issuing = Nous émettons vos billets
page-updates = Cette page affichera vos billets dès qu’ils seront prêts.
look-again = Vérifier à nouveau
processing = Votre paiement est en cours
processing-why = Votre banque n’a pas encore confirmé le paiement. Si elle le fait à temps, cette page finalisera votre réservation. Sinon, la réservation expirera et la somme débitée vous sera remboursée.
processing-too-late = Votre paiement est toujours en cours et arrivera trop tard pour cette réservation. Nous le rembourserons dès sa réception, ce qui peut prendre plusieurs jours.
time-over = Le délai est écoulé
nothing-charged = Rien n’a été débité
places-gone = Les places n’étaient plus disponibles
money-returns = Nous vous remboursons
hold-again = Refaire la même réservation

## Tickets

title-own-tickets = Vos billets : { $when }
your-tickets = Vos billets
booking = Réservation
code-of = Code du billet { $number }
number-of = { $number } sur { $count }
used = utilisé
no-code = Ce billet n’a pas de code. Indiquez votre numéro de réservation à l’entrée.
add-to-calendar = Ajouter au calendrier
print = Imprimer
what-next = Et ensuite ?
come-at-time = Présentez-vous le { $day } à { $time }. Lieu : { $place }.
come-on-day = Présentez-vous le { $day }, quand vous le souhaitez pendant les heures d’ouverture. Lieu : { $place }.
show-codes = Présentez chaque code à l’entrée.
keep-page = Ajoutez cette page à vos favoris ou imprimez-la, et ne partagez pas son adresse.
keep-page-or-find = Ajoutez cette page à vos favoris et notez votre numéro de réservation. Ce numéro et votre adresse e-mail vous permettent de retrouver les billets.
keep-mail = Nous vous envoyons aussi les billets par e-mail. Si vous ne recevez rien, votre numéro de réservation et votre adresse vous permettent de les retrouver.
change-of-plan = Changement de programme
terms-refund-step = Annulation { $until } : { $cost }.
terms-refund-end = Aucun remboursement ensuite.
terms-refund-never = Les billets ne sont ni annulables ni remboursables.
terms-change-step = Modification { $until } : { $cost }.
terms-change-end = Aucune modification ensuite.
terms-change-never = Les billets ne sont pas modifiables.
terms-until-start = jusqu’au début de la visite
terms-until-hours =
    { $count ->
        [one] jusqu’à { $count } heure avant la visite
       *[other] jusqu’à { $count } heures avant la visite
    }
terms-until-days = jusqu’à { $count } jours avant la visite
terms-no-fee = sans frais
terms-fixed-fee = { $amount } de frais par billet
terms-share-fee = frais de { $share } du prix
terms-both-fees = frais de { $share } du prix, plus { $amount } par billet
terms-refund-fee = Frais d’annulation
terms-change-fee = Frais de modification
terms-of-product = { $name } – { $terms }
terms-of-bundle = Le pass n’est annulable que si toutes ses visites le sont.
terms-fees-stay = Les frais ne sont pas remboursés si vous annulez.
terms-fees-kept = Le musée conserve { $amount } de frais.
terms-less-fee = Des frais d’annulation de { $amount } sont déduits.
terms-refund-now = Jusqu’au { $until }, vous pouvez annuler et récupérer { $amount }.
terms-in-change = Selon les conditions de vos billets, cette modification entraîne { $amount } de frais. Le montant ci-dessous en tient compte.
terms-after-change = Une modification ne rouvre pas un délai d’annulation expiré.
terms-no-change = Les conditions de vos billets ne permettent pas cette modification. Vos billets sont inchangés.
terms-no-fewer = Vos billets ne sont pas remboursables : vous ne pouvez pas retirer de personnes.
note-refund-changed = Le remboursement affiché ne s’applique plus. Rien n’a été annulé.
terms-of-change = Jusqu’au { $until }, vous pouvez choisir un autre horaire ou obtenir un remboursement de { $amount }.
terms-of-change-free = Jusqu’au { $until }, vous pouvez choisir un autre horaire ou annuler.
terms-of-used-pass = Un pass déjà utilisé ne peut pas être annulé ici. Jusqu’au { $until }, vous pouvez choisir un autre horaire pour le reste.
note-too-late = Ces billets ne peuvent plus être modifiés ni annulés ici.
change = Modifier
cancel = Annuler
refund-pending = Votre remboursement de { $amount } est en cours. Cela peut prendre quelques jours.
refund-done = Nous vous avons remboursé { $amount }.
refund-failed = Le remboursement de { $amount } a échoué. Veuillez contacter le musée avec votre numéro de réservation.

## Change and cancel

change-visit = Modifier votre visite
price-next = La page suivante indique le coût de la modification. D’ici là, vos billets restent inchangés.
check-change = Vérifier la modification
before = Actuellement
after = Nouveau
new-codes = Les billets modifiés reçoivent de nouveaux codes, et les anciens ne fonctionnent plus.
change-free = Modifier sans frais
change-no-refund = Modifier sans remboursement
change-and-pay = Modifier et payer { $amount }
change-with-refund = Modifier et récupérer { $amount }
change-nothing = Vous avez déjà ces billets. Choisissez un autre horaire ou d’autres personnes.
change-sold-out = Il n’y a pas assez de places à cet horaire. Vos billets sont inchangés. Choisissez un autre horaire.
change-no-extra = Un supplément de votre réservation n’est pas disponible ce jour-là. Vos billets sont inchangés. Choisissez un autre jour ou contactez le musée.
change-price-changed = Le montant affiché n’est plus valable. Continuez pour voir le nouveau.
change-ask-museum = Pour d’autres jours, contactez le musée.
change-together = Déplacer toutes les visites de ce musée
change-refused = Le musée ne peut pas effectuer cette modification. Vos billets sont inchangés.
note-changed = Vos billets ont été modifiés. Utilisez les codes de cette page.
exchange-running = Nous modifions vos billets. Ne payez pas une seconde fois : cette page s’actualise automatiquement.
exchange-unpaid = Votre modification n’est pas encore payée. Payez avant le { $until }, sinon les billets ci-dessous resteront inchangés.
exchange-failed = Votre dernière modification n’a pas été effectuée, et toute somme versée pour celle-ci vous est remboursée. Les billets ci-dessous sont valables.
cancel-question = Annuler vos billets ?
cancel-why = Leurs codes ne fonctionneront plus et les places seront remises en vente.
cancel-with-refund = Annuler et récupérer { $amount }
cancel-free = Annuler les billets
keep-tickets = Garder les billets
note-cancel-refused = Les billets n’ont pas pu être annulés : la visite a commencé, un billet a été utilisé ou une modification est en cours.
note-partly-cancelled = Certains de vos billets sont annulés. Le musée a refusé d’annuler ceux ci-dessous.
cancelled = Réservation annulée
cancelled-why = Ces billets ne sont plus valables.

## Lost tickets

lookup = Retrouver vos billets
lookup-why = Saisissez votre numéro de réservation et l’adresse e-mail indiquée lors du paiement.
reference = Numéro de réservation
reference-hint = Par exemple : TIDES-7QK2-M9.
lookup-button = Afficher mes billets
lookup-nothing = Aucune réservation ne correspond à ce numéro et à cette adresse e-mail. Vérifiez-les ou contactez le musée.
lookup-wait =
    { $minutes ->
        [one] Trop de tentatives. Réessayez dans { $minutes } minute.
       *[other] Trop de tentatives. Réessayez dans { $minutes } minutes.
    }
return-expired = Ce lien de la page de paiement a expiré. Cela n’a aucun effet sur vos billets.

## Goods, donations and the sale of gift cards

add-extras-or-donation = Ajouter des extras ou un don
add-extras = Ajouter des extras
add-donation = Ajouter un don
no-amount = Aucun
own-amount = Montant, de { $min } à { $max }
other-amount = Ou un autre montant, de { $min } à { $max }
amount-wrong = { $good } : saisissez un montant de { $min } à { $max }.
goods-refused = Le musée vient de modifier son offre. Veuillez vérifier votre choix. Rien n’a été débité.
gift-a-visit = Offrir une visite
gift-card-how = Dès le paiement, vous recevez un code à offrir.
gift-card-valid =
    { $months ->
        [one] Il est valable 1 mois.
       *[other] Il est valable { $months } mois.
    }
gift-card-use = Saisissez le code au moment de payer, ou présentez-le à la caisse. Toute personne qui le connaît peut le dépenser.
also-bought = Également dans votre commande
collect-goods = Retirez vos articles à la caisse avec votre numéro de réservation : { $museum }.
donation-thanks = Merci pour votre don.
your-order = Votre commande
only-goods-remain = Vos billets sont annulés. Le reste de votre commande reste valable.
goods-ask-museum = Pour annuler, contactez le musée avec votre numéro de réservation.
cancel-keeps-goods = Les cartes cadeaux et les articles reçus à la caisse ne sont pas annulés.
strip-goods = Votre commande attend le paiement jusqu’à { $time }.
not-paid-yet-goods = Nous n’avons pas encore reçu de paiement. Vous pouvez encore payer.
email-why-goods = Avec elle et votre numéro de réservation, vous pouvez retrouver votre commande.
email-why-mailed-goods = Nous envoyons votre commande à cette adresse.

## Invoices

invoices = Factures et justificatifs
invoices-none = Cette commande n’a pas de facture.
invoices-back = Retour à votre réservation
invoice-address-link = Ajouter ou modifier l’adresse de facturation
invoice-address = Adresse de facturation
invoice-address-why = Elle figure sur tous les documents de cette commande. Vous pouvez la corriger deux fois, et les documents mentionnent alors la correction.
invoice-name = Société ou nom
invoice-postal-address = Numéro et rue
invoice-postcode = Code postal
invoice-city = Ville
invoice-country = Code du pays, par exemple FR ou BE
invoice-reference = Votre référence, par exemple un numéro de commande (facultatif)
invoice-email = Adresse e-mail pour une facture électronique (facultatif)
invoice-tax-id = Numéro de TVA ou numéro fiscal (facultatif)
invoice-address-save = Enregistrer l’adresse
invoice-address-saved = L’adresse est enregistrée. Téléchargez à nouveau vos documents.
invoice-name-wrong = Saisissez un nom de 200 caractères au plus.
invoice-postal-address-wrong = Saisissez une adresse de 6 lignes et 400 caractères au plus.
invoice-tax-id-wrong = Saisissez un numéro fiscal de 40 caractères au plus.
invoice-postcode-wrong = Saisissez un code postal de 20 caractères au plus.
invoice-city-wrong = Saisissez une ville de 100 caractères au plus.
invoice-country-wrong = Saisissez les deux lettres du pays, par exemple FR ou BE.
invoice-reference-wrong = Saisissez une référence de 100 caractères au plus.
invoice-email-wrong = Saisissez une adresse e-mail, par exemple nom@example.org.
invoice-latin-letters = Les factures n’affichent pas toutes les écritures. Écrivez les noms chinois, coréens, thaïs et indiens en lettres latines.
invoice-electronic-incomplete = Une facture électronique exige le code postal, la ville, le pays, votre référence et une adresse e-mail. Si vous avez tout saisi, demandez-la au musée.
invoice-address-refused = L’adresse ne peut pas être modifiée ici. Contactez le musée en indiquant votre numéro de réservation.

## Gift cards and promo codes

code-question = Avez-vous une carte cadeau ou un code promo ?
code-label = Carte cadeau ou code promo
code-redeem = Utiliser
code-unknown = Nous ne connaissons pas ce code. Vérifiez-le et réessayez.
code-not-valid = Ce code n’est pas valable actuellement.
code-used-up = Ce code est épuisé.
code-not-applicable = Ce code ne s’applique pas à cette commande.
code-remove = Retirer le code { $code }
code-remove-card = Retirer la carte cadeau se terminant par { $last4 }
note-card-blocked = Votre carte cadeau a été bloquée et retirée de la commande. Veuillez payer autrement.
code-discount = Le code { $code } vous fait économiser { $amount }.
code-card-pays = Votre carte cadeau se terminant par { $last4 } règle { $amount }.
refund-gift-card = Votre carte cadeau se terminant par { $last4 } est recréditée de { $amount }.
refund-at-counter = La caisse du musée vous rembourse { $amount }.
