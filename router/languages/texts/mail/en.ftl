# The texts of mail in English. Mail also uses texts of the shop. Every other language has the same ids.

## Subjects. $what is the museum with the day and time, or the booking number.

mail-subject-confirmation = Your tickets: { $what }
mail-subject-change = Your new tickets: { $what }
mail-subject-cancellation = Cancelled: { $what }
mail-subject-part-cancellation = Some tickets cancelled: { $what }
mail-subject-refund = Your refund: { $what }
mail-subject-refund-failed = Your refund has failed: { $what }
mail-subject-reminder = Your visit: { $what }

## Headings

mail-title-change = Your new tickets
mail-title-part-cancellation = Some tickets are cancelled
mail-title-refund = Your refund
mail-title-refund-failed = Your refund has failed
mail-title-reminder = See you soon
mail-no-longer-valid = No longer valid
mail-still-valid = Still valid
mail-your-order = Your order

## What has happened

mail-thanks = Thank you for your order.
mail-new-address = This address was entered for the booking, so here are its tickets.
mail-old-codes-void = Your visit to { $museum } was changed. The old codes of tickets that were moved or removed no longer work. Use the codes in this e-mail.
mail-change-paid = You paid { $amount } for the change.
mail-change-free = The change cost nothing.
mail-cancelled = Tickets for { $museum } were cancelled. Their codes no longer work.
mail-cancelled-by-museum = We are sorry: { $museum } had to cancel your visit. The codes of the cancelled tickets no longer work.
mail-for-cancellation = The refund is for cancelled tickets.
mail-for-change = The refund is the difference in price after your change.
mail-part-of-refund = This is part of a refund of { $amount } in total.
mail-for-unused-payment = The refund is for a payment that bought nothing, such as a second payment or one for a change that was not made.
mail-for-failed-order = We are sorry: your order could not be completed, so it has no tickets.
mail-reminder = Your visit is coming up. Here are your tickets again.

## Every mail

mail-more-tickets = This e-mail has { $shown } of your { $count } tickets. The page of your booking has them all.
mail-open = Open your booking
mail-codes-online = The codes for the entrance are on the page of your booking.
mail-keep-private = Do not forward this e-mail: anyone with its link can use, change or cancel your tickets.

## Goods, donations and the sale of gift cards

mail-subject-order = Your order: { $what }
mail-subject-goods-cancellation = Part of your order cancelled: { $what }
mail-title-goods-cancellation = Part of your order is cancelled
mail-goods-cancelled = Cancelled: { $goods }.
mail-for-cancelled-goods = The refund is for what was cancelled.

## Invoices

mail-invoices = Invoices and receipts (PDF)
