# The shop's texts in English, in Fluent's syntax (https://projectfluent.org). Every other language has the same ids.

## Formats

list-separator = {", "}
day-and-time = { $day }, { $time }
valid-until = Valid up to and including { $day }.
money-with-symbol = { $symbol }{ $amount }
money-with-code = { $code }{"\u00A0"}{ $amount }
free = free
# Heads of a calendar's columns, from Monday to Sunday, separated by spaces.
weekday-letters = Mon Tue Wed Thu Fri Sat Sun

## Every page

skip = Skip to content
shop = Shop
all-museums = All museums
terms = Terms
privacy = Privacy
imprint = Imprint
continue = Continue
mistakes = Please check this

## The list of museums

museums = Museums
title-tickets = { $name }: tickets
choose-one-of =
    { $count ->
        [1] Tickets
        [2] Choose one of two
        [3] Choose one of three
        [4] Choose one of four
        [5] Choose one of five
        [6] Choose one of six
        [7] Choose one of seven
        [8] Choose one of eight
        [9] Choose one of nine
        [10] Choose one of ten
       *[other] Choose one of { $count }
    }
choose-museum = Choose a museum
no-museums = No museum found
search-label = Name or city
search = Search
more-museums = More museums
passes = Several museums, one ticket
open-until = Open to { $time }
open-now = Open
always-open = Always open
opens-at = Opens { $time }
opens-on = Opens { $day }
closed-now = Closed

## A museum

tickets = Tickets
opening-hours = Opening hours
address = Address
weekday-range = { $first } to { $last }
closed-all-day = closed
all-day = all day
on-sale-from = On sale from { $when }.
not-on-sale = Not on sale yet
sale-begins = The sale begins on { $when }, local time in { $city }.
sale-reloads = This page then shows the tickets by itself.

## Day, people and time

title-form = { $name }: day, people, time
day = Day
day-at = Day at { $museum }
choose-day = Choose a day
museum-count =
    { $count ->
        [one] 1 museum
       *[other] { $count } museums
    }
people = People
nobody = Nobody yet
more-units = More ticket types
fewer = Fewer: { $unit }
more = More: { $unit }
ages = { $min } to { $max } years
ages-from = From { $min } years
ages-up-to = Up to { $max } years
persons = For { $count } people
with-proof = with proof
claim = Membership code
time = Time
time-at = Time at { $museum }
time-in = { $time } in { $city }
times-of = Local time in { $city }
morning = Morning
afternoon = Afternoon
evening = Evening
after-midnight = After midnight
no-times = No time is free on this day. Please choose another day.
no-days = No day is free in this month.
time-gone = The time that you chose has just sold out. Please choose another one.
total = Total
hold-for =
    { $minutes ->
        [one] Hold for 1 minute
       *[other] Hold for { $minutes } minutes
    }
pay-next = You pay on the next page. Until then nothing is charged.
price-usually = usually { $price }
prices-vary = The price depends on day and time. Each time shows the price for all your tickets.
price-changed = The price has just changed from { $before } to { $now }. Nothing is held and nothing was charged. You can go on at the new price, or choose another time.
check-order = Check your order

## Where and when tickets are sold

not-online = Not sold online
only-at-museum = Sold only at the museum.
only-by-phone = Sold only by phone.
only-by-partners = Sold only by the museum's partners.
units-at-museum = Sold only at the museum: { $units }.
kept-at-museum = The museum keeps some tickets for its counter. They may be sold out too.
channel-refused = One of these ticket types is not sold online. Please check your choice. Nothing was charged.
notice-hours =
    { $count ->
        [one] Book at least 1 hour ahead.
       *[other] Book at least { $count } hours ahead.
    }
notice-days = Book at least { $count } days ahead.
notice-refused = It is too late to book this time. Choose a later one.
days-on-sale = { $days }: on sale from { $when }.
more-on-sale = More tickets for this day go on sale on { $when }, local time in { $city }.
good-sold-out = sold out
good-other-days = not sold on this day
good-dropped = { $good }: { $why }. It was taken out of your choice.
good-short = { $good }: only { $count } left.

## Fees, groups, families, carers, and prices that the visitor names

fees-included = Includes { $amount } in fees.
fee-per-ticket = { $fee }: { $amount } per ticket, included in the prices.
fee-per-order = { $fee }: { $amount } per order, included in the total.
plus-fees = plus { $amount } in fees
group-price = a different price for { $count } or more tickets
prices-of-party = Each time shows the price for all your tickets.
persons-range = For { $min } to { $max } people
people-count =
    { $count ->
        [one] 1 person
       *[other] { $count } people
    }
pax-label = { $unit }: people per ticket
pax-wrong = { $unit }: choose { $min } to { $max } people per ticket.
up-to-per = up to { $count } for { $others }
too-many-per = { $unit }: { $rule }. Your other tickets allow { $max }.
price-suggested = suggested { $price }
own-price-label = { $unit }: pay what you wish per ticket, from { $min }
own-price-wrong = { $unit }: enter a price of at least { $min }.
own-price-refused = The museum cannot take the price that you entered. Enter another one.

## Bundles, doors, passes and undated tickets

visit-count = { $count } visits
day-for = Day: { $product }
time-for = Time: { $product }
bundle-within =
    { $count ->
        [one] All visits are on the same day.
       *[other] All visits are within { $count } consecutive days.
    }
bundle-dates = The first visit is possible only on certain days, which the calendar shows.
bundle-refused = This ticket does not allow these days. Choose another day.
door-when = { $door }: { $when }
no-latecomers = Latecomers are not admitted.
entry-closes = Entry closes { $minutes } min before the start.
private-slot = Your group has this time to itself.
pass-days =
    { $count ->
        [one] One day of your choice
       *[other] { $count } consecutive days from your first visit
    }
pass-on = Valid on { $day }
pass-span = Valid from { $first } to { $last }
pass-use-by = First use by { $day }.
pass-once = One visit.
pass-once-each = One visit to each museum.
pass-daily = One visit a day.
pass-daily-each = One visit a day to each museum.
pass-museums = Valid at: { $museums }.
pass-museums-online = The page of your booking names the museums.
pass-products = Only for: { $products }.
pass-proof = Bring proof that you may use it.
pass-persons = It admits up to { $count } people together.
pass-expired = expired

## States of days and times. A cell has room for about seven letters.

few = few
full = full
closed = closed
later = later
above = above
yours = yours
places-left = { $count } left

## Ticket types that the catalogue gives no name. The ids end with a unit's id or type.

unit-adult = Adult
unit-youth = Youth
unit-child = Child
unit-infant = Infant
unit-family = Family
unit-senior = Senior
unit-student = Student
unit-military = Armed forces
unit-member = Member
unit-companion = Companion
count-adult =
    { $count ->
        [one] 1 adult
       *[other] { $count } adults
    }
count-youth =
    { $count ->
        [one] 1 youth
       *[other] { $count } youths
    }
count-child =
    { $count ->
        [one] 1 child
       *[other] { $count } children
    }
count-infant =
    { $count ->
        [one] 1 infant
       *[other] { $count } infants
    }
count-family =
    { $count ->
        [one] 1 family
       *[other] { $count } families
    }
count-senior =
    { $count ->
        [one] 1 senior
       *[other] { $count } seniors
    }
count-student =
    { $count ->
        [one] 1 student
       *[other] { $count } students
    }
count-military = { $count } × armed forces
count-member =
    { $count ->
        [one] 1 member
       *[other] { $count } members
    }
count-companion =
    { $count ->
        [one] 1 companion
       *[other] { $count } companions
    }
named-count = { $count } × { $name }
with-people = { $tickets } ({ $people })

## Mistakes and refusals

choose-time = Choose a time.
not-a-number = { $unit }: enter a whole number.
too-many-of = { $unit }: at most { $max } in one order.
not-accompanied = { $unit }: only together with one of these: { $others }.
claim-missing = { $unit }: enter your membership code.
claim-wrong = The membership code is wrong, has expired, or is for another museum.
too-many = Choose at most { $max } tickets.
too-few =
    { $min ->
        [one] Choose at least one ticket.
       *[other] Choose at least { $min } tickets.
    }
refused = The museum cannot sell these tickets together. Nothing was charged.
sold-out = { $time } is sold out
only-left =
    { $count ->
        [one] { $time } has only 1 place left
       *[other] { $time } has only { $count } places left
    }
not-available = { $time } is no longer available
choose-these = Choose one of these
sold-out-why = The last places went while you were choosing. Nothing was charged.
not-available-why = This time has begun, or the museum has closed it. Nothing was charged.
choose-other-time = Choose another time
# $what is one of the three headings above.
no-other-time = { $what }, and no other time of this day has room. Choose another day.
change-else = Or change something else
all-times = All of this day

## The shop does not answer

not-found = This page does not exist
not-found-why = Check that the address is complete, or start again from the list of museums.
busy = The shop is busy
busy-why = This page tries again by itself in a few seconds.
nothing-taken = Nothing was taken
nothing-taken-why = The shop is busy. Please wait a moment and try again.
unknown = We do not know yet
unknown-why = The shop did not answer in time. Please try again: nothing will happen twice.
try-again = Try again
status-busy = Nothing was taken. The shop is busy, and we are trying again.
status-unknown = We do not know yet whether it worked, and are asking again.
status-offline = The connection is lost. We go on as soon as it is back.
status-again = The shop does not answer. Please press the button again: nothing will happen twice.

## The hold

title-held = Your places are held: pay now
yours-for = Yours for
# $time is "10:14 in Lisbon".
held-until = Held until { $time }.
strip =
    { $count ->
        [one] You hold 1 ticket until { $time }.
       *[other] You hold { $count } tickets until { $time }.
    }
more-time = More time
release = Release
extended = You have more time.
minutes-left =
    { $minutes ->
        [one] 1 minute left.
       *[other] { $minutes } minutes left.
    }
with-tax = with { $tax } tax
answers = About your visit
names-are-final = Write each name as it is in the identity document. After the purchase, only the museum can correct it.
answers-of-buyer = Your details
answers-of-visitor = Visitor { $number }
full-name = Full name
full-name-wrong = Enter the name, in at most 100 characters.
answer-optional = (optional)
answer-choose = Please choose
answer-yes = Yes
answer-no = No
answer-missing = Please answer this question.
answer-wrong = Write plain text of at most 300 characters.
answers-too-long = The names and answers are too long together. Shorten them, or split the group into several bookings.
answers-unavailable = This shop cannot store names and answers at the moment. You have paid nothing. Please contact the museum.
note-answers-required = The museum needs some more details. Please fill them in below.
change-needs-answers = This change needs further names or answers. Book further people separately, or ask the museum.
email = E-mail address
email-why = With it and your booking number you can find your tickets again.
email-why-mailed = We send your tickets to this address.
email-stored = We have your address. Enter one only if you want to change it.
email-wrong = Enter an e-mail address such as ana@example.org.
pay = Pay { $amount }
confirm = Confirm
# $terms is a link with the text of terms-link.
terms-apply = The museum's { $terms } apply.
terms-link = terms
not-paid-yet = We have not received a payment yet. Your places are still held.
note-no-more-time = The time cannot be extended again.
note-no-provider = This shop cannot take payments at the moment. Please buy your tickets at the museum.
note-amount-too-small = This amount is too small for an online payment. Nothing was charged. Please pay at the museum.
note-amount-not-taken = Our payment provider does not take this amount. Nothing was charged. Please pay at the museum.
note-too-many-payments = No further payment can be started for this booking. Please make a new booking, or contact the museum.
note-payment-refused = The payment could not be started. Nothing was charged. Please try again.
to-payment = On to the payment
asking-bank = We are asking the bank
do-not-pay-again = Do not pay again
issuing = We are issuing your tickets
page-updates = This page shows your tickets as soon as they are ready.
look-again = Look again
processing = Your payment is on its way
processing-why = Your bank has not confirmed the payment yet. If it does so in time, this page completes your booking. Otherwise the booking ends, and you get back what was charged.
processing-too-late = Your payment is still on its way, and comes too late for this booking. We return it as soon as it arrives, which can take several days.
time-over = Your time is over
nothing-charged = Nothing was charged
places-gone = The places were gone
money-returns = You get your money back
hold-again = Hold the same again

## Tickets

title-own-tickets = Your tickets: { $when }
your-tickets = Your tickets
booking = Booking
code-of = Code of ticket { $number }
number-of = { $number } of { $count }
used = used
no-code = This ticket has no code. Give your booking number at the entrance.
add-to-calendar = Add to calendar
print = Print
what-next = What to do next
# $place is the museum's name and address.
come-at-time = Come to { $place } at { $time } on { $day }.
come-on-day = Come to { $place } on { $day }, at any time while it is open.
show-codes = Show each code at the entrance.
keep-page = Bookmark or print this page, and do not share its address.
keep-page-or-find = Bookmark this page and note your booking number. With the number and your e-mail address you can find the tickets again.
keep-mail = We also send you the tickets by e-mail. If nothing arrives, you can find them again with your booking number and your address.
change-of-plan = Change of plan
terms-refund-step = Cancellation { $until }: { $cost }.
terms-refund-end = No refund after that.
terms-refund-never = Tickets cannot be cancelled or refunded.
terms-change-step = Changes { $until }: { $cost }.
terms-change-end = No changes after that.
terms-change-never = Tickets cannot be changed.
terms-until-start = until the visit begins
terms-until-hours =
    { $count ->
        [one] until { $count } hour before the visit
       *[other] until { $count } hours before the visit
    }
terms-until-days = until { $count } days before the visit
terms-no-fee = no fee
terms-fixed-fee = a fee of { $amount } per ticket
terms-share-fee = a fee of { $share } of the price
terms-both-fees = a fee of { $share } of the price plus { $amount } per ticket
terms-refund-fee = Cancellation fee
terms-change-fee = Change fee
terms-of-product = { $name } – { $terms }
terms-of-bundle = The pass can be cancelled only while all its visits can.
terms-fees-stay = Fees are not refunded if you cancel.
terms-fees-kept = The museum keeps { $amount } in fees.
terms-less-fee = A cancellation fee of { $amount } is taken off.
terms-refund-now = Until { $until }, you can cancel and get { $amount } back.
terms-in-change = The terms of your tickets charge { $amount } for this change. The amount below includes that.
terms-after-change = A change does not bring back a cancellation deadline that has passed.
terms-no-change = The terms of your tickets do not allow this change. Your tickets are unchanged.
terms-no-fewer = Your tickets are not refundable, so you cannot remove people.
note-refund-changed = The refund that you saw no longer applies. Nothing was cancelled.
terms-of-change = Until { $until }, you can choose another time or get { $amount } back.
terms-of-change-free = Until { $until }, you can choose another time or cancel.
terms-of-used-pass = A pass that was used cannot be cancelled here. Until { $until }, you can choose another time for the rest.
note-too-late = These tickets can no longer be changed or cancelled here.
change = Change
cancel = Cancel
refund-pending = { $amount } is on its way back to you. This can take some days.
refund-done = { $amount } was paid back to you.
refund-failed = { $amount } could not be paid back. Please contact the museum with your booking number.

## Change and cancel

change-visit = Change your visit
price-next = The next page shows what the change costs. Until then your tickets stay as they are.
check-change = Check the change
before = Now
after = New
new-codes = Changed tickets get new codes, and the old ones stop working.
change-free = Change at no cost
change-no-refund = Change without a refund
change-and-pay = Change and pay { $amount }
change-with-refund = Change and get { $amount } back
change-nothing = You already have these tickets. Choose another time or other people.
change-sold-out = This time has no room for you. Your tickets are unchanged. Choose another time.
change-no-extra = An extra of your booking is not available on this day. Your tickets are unchanged. Choose another day, or ask the museum.
change-price-changed = The amount that you saw no longer applies. Continue to see the new one.
change-ask-museum = For other days, ask the museum.
change-together = Move all visits at this museum
change-refused = The museum cannot make this change. Your tickets are unchanged.
note-changed = Your tickets were changed. Use the codes on this page.
exchange-running = We are changing your tickets. Do not pay again: this page updates by itself.
exchange-unpaid = Your change is not paid yet. Pay until { $until }, or the tickets below stay as they are.
exchange-failed = Your last change was not made, and any money for it is returned. The tickets below are valid.
cancel-question = Cancel your tickets?
cancel-why = Their codes stop working, and the places go back on sale.
cancel-with-refund = Cancel and get { $amount } back
cancel-free = Cancel the tickets
keep-tickets = Keep the tickets
note-cancel-refused = The tickets could not be cancelled: the visit has begun, a ticket was used, or a change is under way.
note-partly-cancelled = Some of your tickets are cancelled. The museum has refused to cancel those below.
cancelled = Cancelled
cancelled-why = These tickets are no longer valid.

## Lost tickets

lookup = Find your tickets
lookup-why = Enter your booking number and the e-mail address that you gave when you paid.
reference = Booking number
reference-hint = It looks like TIDES-7QK2-M9.
lookup-button = Show my tickets
lookup-nothing = No booking has this number and this e-mail address. Check both, or ask the museum.
lookup-wait =
    { $minutes ->
        [one] There were too many attempts. Try again in 1 minute.
       *[other] There were too many attempts. Try again in { $minutes } minutes.
    }
return-expired = This link from the payment page is too old. Your tickets are not affected.

## Goods, donations and the sale of gift cards

add-extras-or-donation = Add extras or a donation
add-extras = Add extras
add-donation = Add a donation
no-amount = None
own-amount = Amount, from { $min } to { $max }
other-amount = Or another amount, from { $min } to { $max }
amount-wrong = { $good }: enter an amount from { $min } to { $max }.
goods-refused = The museum has just changed its offer. Please check your choice. Nothing was charged.
gift-a-visit = Give a visit
gift-card-how = You get a code to pass on as soon as you have paid.
gift-card-valid =
    { $months ->
        [one] It is valid for 1 month.
       *[other] It is valid for { $months } months.
    }
gift-card-use = Enter the code when you pay, or show it at the counter. Anyone who knows it can spend it.
also-bought = Also in your order
collect-goods = Collect your items at the counter of { $museum }, with your booking number.
donation-thanks = Thank you for your donation.
your-order = Your order
only-goods-remain = Your tickets are cancelled. The rest of your order stays valid.
goods-ask-museum = To cancel, please contact the museum with your booking number.
cancel-keeps-goods = Gift cards, and items that you got at the counter, are not cancelled.
strip-goods = Your order waits for payment until { $time }.
not-paid-yet-goods = We have not received a payment yet. You can still pay.
email-why-goods = With it and your booking number you can find your order again.
email-why-mailed-goods = We send your order to this address.

## Invoices

invoices = Invoices and receipts
invoices-none = This order has no invoice.
invoices-back = Back to your booking
invoice-address-link = Add or change the billing address
invoice-address = Billing address
invoice-address-why = It is printed on all documents of this order. You can correct it twice; the documents then say that they were corrected.
invoice-name = Company or name
invoice-postal-address = Street and number
invoice-postcode = Postcode
invoice-city = City
invoice-country = Country code, such as GB or DE
invoice-reference = Your reference, such as an order number or Leitweg-ID (optional)
invoice-email = E-mail address for an electronic invoice (optional)
invoice-tax-id = VAT or tax number (optional)
invoice-address-save = Save address
invoice-address-saved = The address is saved. Download your documents again.
invoice-name-wrong = Enter a name of at most 200 characters.
invoice-postal-address-wrong = Enter an address of at most 6 lines and 400 characters.
invoice-tax-id-wrong = Enter a tax number of at most 40 characters.
invoice-postcode-wrong = Enter a postcode of at most 20 characters.
invoice-city-wrong = Enter a city of at most 100 characters.
invoice-country-wrong = Enter the two letters of the country, such as GB or DE.
invoice-reference-wrong = Enter a reference of at most 100 characters.
invoice-email-wrong = Enter an e-mail address, such as name@example.org.
invoice-latin-letters = Invoices cannot show every script. Write Chinese, Korean, Thai and Indian names in Latin letters.
invoice-electronic-incomplete = An electronic invoice needs postcode, city, country, your reference and an e-mail address. If you have entered them all, please ask the museum for it.
invoice-address-refused = The address cannot be changed here. Please contact the museum with your booking number.

## Gift cards and promo codes

code-question = Do you have a gift card or a promo code?
code-label = Gift card or promo code
code-redeem = Redeem
code-unknown = We do not know this code. Check it and try again.
code-not-valid = This code is not valid at the moment.
code-used-up = This code is used up.
code-not-applicable = This code cannot be used for this order.
code-remove = Remove the code { $code }
code-remove-card = Remove the gift card ending in { $last4 }
note-card-blocked = Your gift card was blocked, so we took it off the order. Please pay in another way.
code-discount = The code { $code } saves you { $amount }.
code-card-pays = Your gift card ending in { $last4 } pays { $amount }.
refund-gift-card = { $amount } goes back to your gift card ending in { $last4 }.
refund-at-counter = You get { $amount } back at the museum's counter.
