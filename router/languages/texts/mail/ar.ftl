# The texts of mail in Arabic, with the same ids and variables as en.ftl.

## Subjects

mail-subject-confirmation = تذاكرك: { $what }
mail-subject-change = تذاكرك الجديدة: { $what }
mail-subject-cancellation = تم الإلغاء: { $what }
mail-subject-part-cancellation = تم إلغاء بعض التذاكر: { $what }
mail-subject-refund = المبلغ المسترد: { $what }
mail-subject-refund-failed = تعذّر رد المبلغ: { $what }
mail-subject-reminder = زيارتك: { $what }

## Headings

mail-title-change = تذاكرك الجديدة
mail-title-part-cancellation = تم إلغاء بعض التذاكر
mail-title-refund = المبلغ المسترد
mail-title-refund-failed = تعذّر رد المبلغ
mail-title-reminder = نراك قريبًا
mail-no-longer-valid = لم تعد صالحة
mail-still-valid = ما زالت صالحة
mail-your-order = طلبك

## What has happened

mail-thanks = شكرًا على طلبك.
mail-new-address = تم تسجيل هذا العنوان للحجز، وإليك تذاكره.
mail-old-codes-void = تم تعديل زيارتك إلى { $museum }. لم تعد الرموز القديمة للتذاكر المعدّلة أو المحذوفة تعمل. استخدم الرموز الموجودة في هذه الرسالة.
mail-change-paid = دفعت { $amount } مقابل التعديل.
mail-change-free = لم يكلّفك التعديل شيئًا.
mail-cancelled = تم إلغاء تذاكر لزيارة { $museum }، ولم تعد رموزها تعمل.
mail-cancelled-by-museum = نعتذر، فقد اضطرت إدارة { $museum } إلى إلغاء زيارتك. لم تعد رموز التذاكر الملغاة تعمل.
mail-for-cancellation = هذا المبلغ عن تذاكر ملغاة.
mail-for-change = هذا المبلغ هو فرق السعر بعد التعديل.
mail-part-of-refund = هذا جزء من استرداد إجماليه { $amount }.
mail-for-unused-payment = هذا المبلغ عن دفعة لم يُشترَ بها شيء، مثل دفعة مكررة أو دفعة لتعديل لم يتم.
mail-for-failed-order = نعتذر، تعذّر إتمام طلبك، ولذلك لم تصدر له تذاكر.
mail-reminder = اقترب موعد زيارتك. إليك تذاكرك مرة أخرى.

## Every mail

mail-more-tickets = تحتوي هذه الرسالة على { $shown } من تذاكرك البالغ عددها { $count }. تجدها كلها في صفحة حجزك.
mail-open = افتح حجزك
mail-codes-online = تجد رموز الدخول في صفحة حجزك.
mail-keep-private = لا تُعِد توجيه هذه الرسالة، فكل من لديه رابطها يمكنه استخدام تذاكرك أو تعديلها أو إلغاؤها.

## Goods, donations and the sale of gift cards

mail-subject-order = طلبك: { $what }
mail-subject-goods-cancellation = أُلغي جزء من طلبك: { $what }
mail-title-goods-cancellation = أُلغي جزء من طلبك
mail-goods-cancelled = أُلغي: { $goods }.
mail-for-cancelled-goods = هذا الاسترداد مقابل ما أُلغي.

## Invoices

mail-invoices = الفواتير والإيصالات (PDF)
