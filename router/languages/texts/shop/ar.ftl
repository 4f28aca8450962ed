# The shop's texts in Arabic, with the same ids and variables as en.ftl.

## Formats

list-separator = {"، "}
day-and-time = { $day }، { $time }
valid-until = صالح حتى { $day }.
money-with-symbol = {"\u200F"}{ $amount }{"\u00A0\u2066"}{ $symbol }{"\u2069"}
money-with-code =
    { $code ->
        [AED] {"\u200F"}{ $amount }{"\u00A0"}د.إ.
        [BHD] {"\u200F"}{ $amount }{"\u00A0"}د.ب.
        [DZD] {"\u200F"}{ $amount }{"\u00A0"}د.ج.
        [EGP] {"\u200F"}{ $amount }{"\u00A0"}ج.م.
        [IQD] {"\u200F"}{ $amount }{"\u00A0"}د.ع.
        [JOD] {"\u200F"}{ $amount }{"\u00A0"}د.أ.
        [KWD] {"\u200F"}{ $amount }{"\u00A0"}د.ك.
        [LBP] {"\u200F"}{ $amount }{"\u00A0"}ل.ل.
        [LYD] {"\u200F"}{ $amount }{"\u00A0"}د.ل.
        [MAD] {"\u200F"}{ $amount }{"\u00A0"}د.م.
        [OMR] {"\u200F"}{ $amount }{"\u00A0"}ر.ع.
        [QAR] {"\u200F"}{ $amount }{"\u00A0"}ر.ق.
        [SAR] {"\u200F"}{ $amount }{"\u00A0"}ر.س.
        [TND] {"\u200F"}{ $amount }{"\u00A0"}د.ت.
       *[other] {"\u200F"}{ $amount }{"\u00A0\u2066"}{ $code }{"\u2069"}
    }
free = مجانًا
weekday-letters = ن ث ر خ ج س ح

## Every page

skip = انتقل إلى المحتوى
shop = المتجر
all-museums = جميع المتاحف
terms = الشروط
privacy = الخصوصية
imprint = معلومات قانونية
continue = متابعة
mistakes = يُرجى مراجعة ما يلي

## The list of museums

museums = المتاحف
title-tickets = { $name }: التذاكر
choose-one-of =
    { $count ->
        [1] التذاكر
       *[other] اختر متحفًا من أصل { $count }
    }
choose-museum = اختر متحفًا
no-museums = لم يُعثر على أي متحف
search-label = الاسم أو المدينة
search = بحث
more-museums = المزيد من المتاحف
passes = عدة متاحف بتذكرة واحدة
open-until = مفتوح حتى { $time }
open-now = مفتوح
always-open = مفتوح دائمًا
opens-at = يفتح الساعة { $time }
opens-on = يفتح يوم { $day }
closed-now = مغلق

## A museum

tickets = التذاكر
opening-hours = ساعات العمل
address = العنوان
weekday-range = من { $first } إلى { $last }
closed-all-day = مغلق
all-day = طوال اليوم
on-sale-from = يبدأ البيع يوم { $when }.
not-on-sale = لم يبدأ البيع بعد
sale-begins = يبدأ البيع يوم { $when } بتوقيت { $city }.
sale-reloads = ستعرض هذه الصفحة التذاكر تلقائيًا حينها.

## Day, people and time

title-form = { $name }: اليوم والزوار والوقت
day = اليوم
day-at = اليوم: { $museum }
choose-day = اختر يومًا
museum-count =
    { $count ->
        [zero] { $count } متحف
        [one] متحف واحد
        [two] متحفان
        [few] { $count } متاحف
        [many] { $count } متحفًا
       *[other] { $count } متحف
    }
people = الزوار
nobody = لا أحد بعد
more-units = أنواع أخرى من التذاكر
fewer = إنقاص: { $unit }
more = زيادة: { $unit }
ages =
    { $max ->
        [zero] من { $min } إلى { $max } سنة
        [one] من { $min } إلى سنة واحدة
        [two] من { $min } إلى سنتين
        [few] من { $min } إلى { $max } سنوات
        [many] من { $min } إلى { $max } سنة
       *[other] من { $min } إلى { $max } سنة
    }
ages-from =
    { $min ->
        [zero] منذ الولادة
        [one] من سنة واحدة فأكثر
        [two] من سنتين فأكثر
        [few] من { $min } سنوات فأكثر
        [many] من { $min } سنة فأكثر
       *[other] من { $min } سنة فأكثر
    }
ages-up-to =
    { $max ->
        [zero] أقل من سنة
        [one] حتى سنة واحدة
        [two] حتى سنتين
        [few] حتى { $max } سنوات
        [many] حتى { $max } سنة
       *[other] حتى { $max } سنة
    }
persons =
    { $count ->
        [zero] لـ{ $count } شخص
        [one] لشخص واحد
        [two] لشخصين
        [few] لـ{ $count } أشخاص
        [many] لـ{ $count } شخصًا
       *[other] لـ{ $count } شخص
    }
with-proof = مع إثبات
claim = رمز العضوية
time = الوقت
time-at = الوقت: { $museum }
time-in = { $time } بتوقيت { $city }
times-of = بتوقيت { $city }
morning = صباحًا
afternoon = بعد الظهر
evening = مساءً
after-midnight = بعد منتصف الليل
no-times = لا يوجد وقت متاح في هذا اليوم. يُرجى اختيار يوم آخر.
no-days = لا يوجد يوم متاح في هذا الشهر.
time-gone = نفدت للتو تذاكر الوقت الذي اخترته. يُرجى اختيار وقت آخر.
total = المجموع
hold-for =
    { $minutes ->
        [zero] احجز لمدة { $minutes } دقيقة
        [one] احجز لمدة دقيقة واحدة
        [two] احجز لمدة دقيقتين
        [few] احجز لمدة { $minutes } دقائق
        [many] احجز لمدة { $minutes } دقيقة
       *[other] احجز لمدة { $minutes } دقيقة
    }
pay-next = تدفع في الصفحة التالية. لا يُخصم أي مبلغ قبل ذلك.
price-usually = عادةً { $price }
prices-vary = يختلف السعر حسب اليوم والوقت. يظهر عند كل وقت سعر جميع تذاكرك.
price-changed = تغيّر السعر للتو من { $before } إلى { $now }. لم يُحجز شيء ولم يُخصم أي مبلغ. يمكنك المتابعة بالسعر الجديد أو اختيار وقت آخر.
check-order = راجع طلبك

## Where and when tickets are sold

not-online = لا تُباع عبر الإنترنت
only-at-museum = تُباع في المتحف فقط.
only-by-phone = تُباع عبر الهاتف فقط.
only-by-partners = تُباع لدى شركاء المتحف فقط.
units-at-museum = تُباع في المتحف فقط: { $units }.
kept-at-museum = يحتفظ المتحف ببعض التذاكر لشباك التذاكر، وقد تكون نفدت أيضًا.
channel-refused = أحد أنواع هذه التذاكر لا يُباع عبر الإنترنت. راجع اختيارك. لم يُخصم أي مبلغ.
notice-hours =
    { $count ->
        [one] احجز قبل الموعد بما لا يقل عن ساعة واحدة.
        [two] احجز قبل الموعد بما لا يقل عن ساعتين.
        [few] احجز قبل الموعد بما لا يقل عن { $count } ساعات.
        [many] احجز قبل الموعد بما لا يقل عن { $count } ساعة.
       *[other] احجز قبل الموعد بما لا يقل عن { $count } ساعة.
    }
notice-days =
    { $count ->
        [one] احجز قبل الموعد بما لا يقل عن يوم واحد.
        [two] احجز قبل الموعد بما لا يقل عن يومين.
        [few] احجز قبل الموعد بما لا يقل عن { $count } أيام.
        [many] احجز قبل الموعد بما لا يقل عن { $count } يومًا.
       *[other] احجز قبل الموعد بما لا يقل عن { $count } يوم.
    }
notice-refused = فات أوان حجز هذا الوقت. اختر وقتًا لاحقًا.
days-on-sale = { $days }: يبدأ البيع يوم { $when }.
more-on-sale = تُطرح تذاكر إضافية لهذا اليوم يوم { $when } بتوقيت { $city }.
good-sold-out = نفدت الكمية
good-other-days = لا يُباع في هذا اليوم
good-dropped = { $good }: { $why }. أزلناه من اختيارك.
good-short = { $good }: بقي { $count } فقط.

## Fees, groups, families, carers, and prices that the visitor names

fees-included = يشمل رسومًا قدرها { $amount }.
fee-per-ticket = { $fee }: { $amount } لكل تذكرة، ضمن الأسعار.
fee-per-order = { $fee }: { $amount } لكل طلب، ضمن المجموع.
plus-fees = تُضاف رسوم قدرها { $amount }
group-price =
    { $count ->
        [one] سعر آخر ابتداءً من تذكرة واحدة
        [two] سعر آخر ابتداءً من تذكرتين
        [few] سعر آخر ابتداءً من { $count } تذاكر
        [many] سعر آخر ابتداءً من { $count } تذكرة
       *[other] سعر آخر ابتداءً من { $count } تذكرة
    }
prices-of-party = يعرض كل وقت سعر جميع تذاكرك.
persons-range = عدد الأشخاص من { $min } إلى { $max }
people-count =
    { $count ->
        [one] شخص واحد
        [two] شخصان
        [few] { $count } أشخاص
        [many] { $count } شخصًا
       *[other] { $count } شخص
    }
pax-label = { $unit }: عدد الأشخاص لكل تذكرة
pax-wrong = { $unit }: اختر عدد الأشخاص لكل تذكرة من { $min } إلى { $max }.
up-to-per = حتى { $count } مقابل { $others }
too-many-per = { $unit }: { $rule }. العدد المسموح به مع تذاكرك الأخرى: { $max }.
price-suggested = المقترح { $price }
own-price-label = { $unit }: ادفع ما تشاء لكل تذكرة، ابتداءً من { $min }
own-price-wrong = { $unit }: أدخل سعرًا لا يقل عن { $min }.
own-price-refused = لا يمكن للمتحف قبول السعر الذي أدخلته. أدخل سعرًا آخر.

## Bundles, doors, passes and undated tickets

visit-count =
    { $count ->
        [one] زيارة واحدة
        [two] زيارتان
        [few] { $count } زيارات
        [many] { $count } زيارة
       *[other] { $count } زيارة
    }
day-for = اليوم: { $product }
time-for = الوقت: { $product }
bundle-within =
    { $count ->
        [one] تتم جميع الزيارات في اليوم نفسه.
        [two] تتم جميع الزيارات خلال يومين متتاليين.
        [few] تتم جميع الزيارات خلال { $count } أيام متتالية.
        [many] تتم جميع الزيارات خلال { $count } يومًا متتاليًا.
       *[other] تتم جميع الزيارات خلال { $count } يوم متتالٍ.
    }
bundle-dates = الزيارة الأولى متاحة فقط في أيام محددة يعرضها التقويم.
bundle-refused = لا تسمح هذه التذكرة بهذه الأيام. اختر يومًا آخر.
door-when = { $door }: { $when }
no-latecomers = لا يُسمح بدخول المتأخرين.
entry-closes = يُغلق الدخول قبل البدء بـ { $minutes } د.
private-slot = هذا الموعد خاص بمجموعتك وحدها.
pass-days =
    { $count ->
        [one] يوم واحد تختاره
        [two] يومان متتاليان من أول زيارة
        [few] { $count } أيام متتالية من أول زيارة
        [many] { $count } يومًا متتاليًا من أول زيارة
       *[other] { $count } يوم متتالٍ من أول زيارة
    }
pass-on = صالح يوم { $day }
pass-span = صالح من { $first } إلى { $last }
pass-use-by = أول استخدام في موعد أقصاه { $day }.
pass-once = زيارة واحدة.
pass-once-each = زيارة واحدة لكل متحف.
pass-daily = زيارة واحدة في اليوم.
pass-daily-each = زيارة واحدة في اليوم لكل متحف.
pass-museums = صالح في: { $museums }.
pass-museums-online = تذكر صفحة حجزك أسماء المتاحف.
pass-products = فقط لما يلي: { $products }.
pass-proof = أحضر ما يثبت أحقيتك.
pass-persons = أقصى عدد للأشخاص الداخلين معًا: { $count }.
pass-expired = منتهي الصلاحية

## States of days and times. A cell has room for about seven letters.

few = قليل
full = نفد
closed = مغلق
later = لاحقًا
above = أعلاه
yours = موعدك
places-left = بقي { $count }

## Ticket types that the catalogue gives no name. The ids end with a unit's id or type.

unit-adult = بالغ
unit-youth = يافع
unit-child = طفل
unit-infant = رضيع
unit-family = عائلة
unit-senior = كبير السن
unit-student = طالب
unit-military = عسكري
unit-member = عضو
unit-companion = مرافق
count-adult =
    { $count ->
        [zero] { $count } بالغ
        [one] بالغ واحد
        [two] بالغان
        [few] { $count } بالغين
        [many] { $count } بالغًا
       *[other] { $count } بالغ
    }
count-youth =
    { $count ->
        [zero] { $count } يافع
        [one] يافع واحد
        [two] يافعان
        [few] { $count } يافعين
        [many] { $count } يافعًا
       *[other] { $count } يافع
    }
count-child =
    { $count ->
        [zero] { $count } طفل
        [one] طفل واحد
        [two] طفلان
        [few] { $count } أطفال
        [many] { $count } طفلًا
       *[other] { $count } طفل
    }
count-infant =
    { $count ->
        [zero] { $count } رضيع
        [one] رضيع واحد
        [two] رضيعان
        [few] { $count } رُضّع
        [many] { $count } رضيعًا
       *[other] { $count } رضيع
    }
count-family =
    { $count ->
        [zero] { $count } عائلة
        [one] عائلة واحدة
        [two] عائلتان
        [few] { $count } عائلات
        [many] { $count } عائلة
       *[other] { $count } عائلة
    }
count-senior =
    { $count ->
        [zero] { $count } من كبار السن
        [one] واحد من كبار السن
        [two] اثنان من كبار السن
        [few] { $count } من كبار السن
        [many] { $count } من كبار السن
       *[other] { $count } من كبار السن
    }
count-student =
    { $count ->
        [zero] { $count } طالب
        [one] طالب واحد
        [two] طالبان
        [few] { $count } طلاب
        [many] { $count } طالبًا
       *[other] { $count } طالب
    }
count-military =
    { $count ->
        [zero] { $count } عسكري
        [one] عسكري واحد
        [two] عسكريان
        [few] { $count } عسكريين
        [many] { $count } عسكريًا
       *[other] { $count } عسكري
    }
count-member =
    { $count ->
        [zero] { $count } عضو
        [one] عضو واحد
        [two] عضوان
        [few] { $count } أعضاء
        [many] { $count } عضوًا
       *[other] { $count } عضو
    }
count-companion =
    { $count ->
        [zero] { $count } مرافق
        [one] مرافق واحد
        [two] مرافقان
        [few] { $count } مرافقين
        [many] { $count } مرافقًا
       *[other] { $count } مرافق
    }
named-count = { $count } × { $name }
with-people = { $tickets } ({ $people })

## Mistakes and refusals

choose-time = اختر وقتًا.
not-a-number = { $unit }: أدخل عددًا صحيحًا.
too-many-of = { $unit }: الحد الأقصى { $max } في الطلب الواحد.
not-accompanied = { $unit }: فقط مع إحدى هذه التذاكر: { $others }.
claim-missing = { $unit }: أدخل رمز عضويتك.
claim-wrong = رمز العضوية غير صحيح أو منتهي الصلاحية أو يخص متحفًا آخر.
too-many =
    { $max ->
        [zero] اختر { $max } تذكرة على الأكثر.
        [one] اختر تذكرة واحدة على الأكثر.
        [two] اختر تذكرتين على الأكثر.
        [few] اختر { $max } تذاكر على الأكثر.
        [many] اختر { $max } تذكرة على الأكثر.
       *[other] اختر { $max } تذكرة على الأكثر.
    }
too-few =
    { $min ->
        [zero] اختر { $min } تذكرة على الأقل.
        [one] اختر تذكرة واحدة على الأقل.
        [two] اختر تذكرتين على الأقل.
        [few] اختر { $min } تذاكر على الأقل.
        [many] اختر { $min } تذكرة على الأقل.
       *[other] اختر { $min } تذكرة على الأقل.
    }
refused = لا يمكن للمتحف بيع هذه التذاكر معًا. لم يُخصم أي مبلغ.
sold-out = نفدت تذاكر الساعة { $time }
only-left =
    { $count ->
        [zero] لم يبقَ في موعد { $time } أي مكان
        [one] لم يبقَ في موعد { $time } إلا مكان واحد
        [two] لم يبقَ في موعد { $time } إلا مكانان
        [few] لم يبقَ في موعد { $time } إلا { $count } أماكن
        [many] لم يبقَ في موعد { $time } إلا { $count } مكانًا
       *[other] لم يبقَ في موعد { $time } إلا { $count } مكان
    }
not-available = موعد { $time } لم يعد متاحًا
choose-these = اختر أحد هذه الأوقات
sold-out-why = نفدت آخر الأماكن أثناء اختيارك. لم يُخصم أي مبلغ.
not-available-why = بدأ هذا الموعد بالفعل أو أغلقه المتحف. لم يُخصم أي مبلغ.
choose-other-time = اختر وقتًا آخر
no-other-time = { $what }، ولا توجد أماكن كافية في أي وقت آخر من هذا اليوم. اختر يومًا آخر.
change-else = أو غيّر شيئًا آخر
all-times = جميع أوقات هذا اليوم

## The shop does not answer

not-found = هذه الصفحة غير موجودة
not-found-why = تأكد من اكتمال الرابط، أو ابدأ من جديد من قائمة المتاحف.
busy = المتجر مزدحم
busy-why = ستعيد هذه الصفحة المحاولة تلقائيًا بعد بضع ثوانٍ.
nothing-taken = لم تُنفَّذ أي عملية
nothing-taken-why = المتجر مزدحم. يُرجى الانتظار قليلًا ثم إعادة المحاولة.
unknown = لا نعرف النتيجة بعد
unknown-why = لم يستجب المتجر في الوقت المحدد. يُرجى إعادة المحاولة: لن يُنفَّذ أي شيء مرتين.
try-again = أعد المحاولة
status-busy = لم تُنفَّذ أي عملية. المتجر مزدحم، ونحن نعيد المحاولة.
status-unknown = لا نعرف بعد إن كانت العملية قد نجحت، ونتحقق من جديد.
status-offline = انقطع الاتصال. سنتابع فور عودته.
status-again = المتجر لا يستجيب. يُرجى الضغط على الزر مرة أخرى: لن يُنفَّذ أي شيء مرتين.

## The hold

title-held = أماكنك محجوزة: ادفع الآن
yours-for = محجوزة لك لمدة
held-until = محجوزة حتى { $time }.
strip =
    { $count ->
        [zero] لديك { $count } تذكرة محجوزة حتى { $time }.
        [one] لديك تذكرة واحدة محجوزة حتى { $time }.
        [two] لديك تذكرتان محجوزتان حتى { $time }.
        [few] لديك { $count } تذاكر محجوزة حتى { $time }.
        [many] لديك { $count } تذكرة محجوزة حتى { $time }.
       *[other] لديك { $count } تذكرة محجوزة حتى { $time }.
    }
more-time = تمديد الوقت
release = إلغاء الحجز
extended = تم تمديد الوقت.
minutes-left =
    { $minutes ->
        [zero] انتهى الوقت.
        [one] بقيت دقيقة واحدة.
        [two] بقيت دقيقتان.
        [few] بقيت { $minutes } دقائق.
        [many] بقيت { $minutes } دقيقة.
       *[other] بقيت { $minutes } دقيقة.
    }
with-tax = يشمل ضريبة قدرها { $tax }
answers = بيانات الزيارة
names-are-final = اكتب كل اسم كما هو في وثيقة الهوية. بعد الشراء لا يمكن تصحيحه إلا عن طريق المتحف.
answers-of-buyer = بياناتك
answers-of-visitor = الزائر { $number }
full-name = الاسم الكامل
full-name-wrong = أدخل الاسم بما لا يزيد على 100 حرف.
answer-optional = (اختياري)
answer-choose = يُرجى الاختيار
answer-yes = نعم
answer-no = لا
answer-missing = يُرجى الإجابة عن هذا السؤال.
answer-wrong = اكتب نصًا عاديًا لا يزيد على 300 حرف.
answers-too-long = مجموع الأسماء والإجابات طويل جدًا. اختصرها أو قسّم المجموعة على عدة حجوزات.
answers-unavailable = يتعذّر على هذا المتجر حفظ الأسماء والإجابات حاليًا. لم تدفع شيئًا. يُرجى التواصل مع المتحف.
note-answers-required = يحتاج المتحف إلى بيانات إضافية. يُرجى إدخالها أدناه.
change-needs-answers = يتطلب هذا التغيير أسماء أو إجابات إضافية. احجز للأشخاص الإضافيين حجزًا منفصلًا أو تواصل مع المتحف.
email = البريد الإلكتروني
email-why = به وبرقم الحجز يمكنك العثور على تذاكرك لاحقًا.
email-why-mailed = سنرسل تذاكرك إلى هذا العنوان.
email-stored = بريدك الإلكتروني مسجّل لدينا. أدخل عنوانًا فقط إذا أردت تغييره.
email-wrong = أدخل بريدًا إلكترونيًا مثل {"\u2066"}ana@example.org{"\u2069"}.
pay = ادفع { $amount }
confirm = تأكيد
terms-apply = تسري { $terms } المتحف.
terms-link = شروط
not-paid-yet = لم نستلم المبلغ بعد. ما زالت أماكنك محجوزة.
note-no-more-time = لا يمكن تمديد الوقت مرة أخرى.
note-no-provider = لا يمكن لهذا المتجر قبول المدفوعات حاليًا. يُرجى شراء تذاكرك من المتحف.
note-amount-too-small = هذا المبلغ أقل من الحد الأدنى للدفع عبر الإنترنت. لم يُخصم أي مبلغ. يُرجى الدفع في المتحف.
note-amount-not-taken = لا يقبل مزوّد خدمة الدفع هذا المبلغ. لم يُخصم أي مبلغ. يُرجى الدفع في المتحف.
note-too-many-payments = لا يمكن بدء عملية دفع أخرى لهذا الحجز. يُرجى إجراء حجز جديد أو التواصل مع المتحف.
note-payment-refused = تعذّر بدء الدفع. لم يُخصم أي مبلغ. يُرجى إعادة المحاولة.
to-payment = المتابعة إلى الدفع
asking-bank = نتحقق من الدفع لدى البنك
do-not-pay-again = لا تدفع مرة أخرى
issuing = جارٍ إصدار تذاكرك
page-updates = ستعرض هذه الصفحة تذاكرك فور جاهزيتها.
look-again = تحقق مجددًا
processing = دفعتك قيد المعالجة
processing-why = لم يؤكد البنك الدفع بعد. إذا أكّده في الوقت المناسب، فسيكتمل حجزك في هذه الصفحة. وإلا فسينتهي الحجز وسنعيد إليك المبلغ المخصوم.
processing-too-late = ما زالت دفعتك قيد المعالجة، وستصل بعد انتهاء مهلة هذا الحجز. سنعيدها إليك فور وصولها، وقد يستغرق ذلك عدة أيام.
time-over = انتهت مهلة الحجز
nothing-charged = لم يُخصم أي مبلغ
places-gone = نفدت الأماكن
money-returns = سنعيد إليك المبلغ
hold-again = كرّر الحجز نفسه

## Tickets

title-own-tickets = تذاكرك: { $when }
your-tickets = تذاكرك
booking = الحجز
code-of = رمز التذكرة { $number }
number-of = { $number } من { $count }
used = مستخدمة
no-code = لا يوجد رمز لهذه التذكرة. اذكر رقم الحجز عند المدخل.
add-to-calendar = أضف إلى التقويم
print = طباعة
what-next = الخطوات التالية
come-at-time = احضر يوم { $day } الساعة { $time } إلى { $place }.
come-on-day = احضر يوم { $day } إلى { $place } في أي وقت خلال ساعات العمل.
show-codes = أبرز كل رمز عند المدخل.
keep-page = احفظ هذه الصفحة في المفضلة أو اطبعها، ولا تشارك رابطها.
keep-page-or-find = احفظ هذه الصفحة في المفضلة ودوّن رقم الحجز. بالرقم وبريدك الإلكتروني يمكنك العثور على التذاكر لاحقًا.
keep-mail = سنرسل إليك التذاكر بالبريد الإلكتروني أيضًا. إن لم تصلك، يمكنك العثور عليها برقم الحجز وعنوان بريدك.
change-of-plan = تغيير الخطط
terms-refund-step = الإلغاء { $until }: { $cost }.
terms-refund-end = لا يمكن الاسترداد بعد ذلك.
terms-refund-never = لا يمكن إلغاء التذاكر أو استرداد ثمنها.
terms-change-step = التعديل { $until }: { $cost }.
terms-change-end = لا يمكن التعديل بعد ذلك.
terms-change-never = لا يمكن تعديل التذاكر.
terms-until-start = حتى بدء الزيارة
terms-until-hours =
    { $count ->
        [zero] حتى { $count } ساعة قبل الزيارة
        [one] حتى ساعة واحدة قبل الزيارة
        [two] حتى ساعتين قبل الزيارة
        [few] حتى { $count } ساعات قبل الزيارة
        [many] حتى { $count } ساعة قبل الزيارة
       *[other] حتى { $count } ساعة قبل الزيارة
    }
terms-until-days =
    { $count ->
        [zero] حتى { $count } يوم قبل الزيارة
        [one] حتى يوم واحد قبل الزيارة
        [two] حتى يومين قبل الزيارة
        [few] حتى { $count } أيام قبل الزيارة
        [many] حتى { $count } يومًا قبل الزيارة
       *[other] حتى { $count } يوم قبل الزيارة
    }
terms-no-fee = بلا رسوم
terms-fixed-fee = رسوم قدرها { $amount } لكل تذكرة
terms-share-fee = رسوم قدرها { $share } من السعر
terms-both-fees = رسوم قدرها { $share } من السعر إضافة إلى { $amount } لكل تذكرة
terms-refund-fee = رسوم الإلغاء
terms-change-fee = رسوم التعديل
terms-of-product = { $name } – { $terms }
terms-of-bundle = لا يمكن إلغاء البطاقة إلا إذا أمكن إلغاء جميع زياراتها.
terms-fees-stay = لا تُسترد الرسوم إذا ألغيت.
terms-fees-kept = يحتفظ المتحف برسوم قدرها { $amount }.
terms-less-fee = تُخصم رسوم إلغاء قدرها { $amount }.
terms-refund-now = حتى { $until }، يمكنك الإلغاء واسترداد { $amount }.
terms-in-change = تفرض شروط تذاكرك { $amount } على هذا التعديل، والمبلغ أدناه يشمل ذلك.
terms-after-change = لا يعيد التعديل مهلة إلغاء انقضت.
terms-no-change = لا تسمح شروط تذاكرك بهذا التعديل. لم تتغير تذاكرك.
terms-no-fewer = تذاكرك غير قابلة للاسترداد، لذا لا يمكنك إنقاص عدد الأشخاص.
note-refund-changed = لم يعد الاسترداد المعروض ساريًا. لم يُلغَ شيء.
terms-of-change = حتى { $until }، يمكنك استرداد { $amount } أو اختيار وقت آخر.
terms-of-change-free = حتى { $until }، يمكنك اختيار وقت آخر أو الإلغاء.
terms-of-used-pass = لا يمكن هنا إلغاء بطاقة سبق استخدامها. حتى { $until }، يمكنك اختيار وقت آخر للباقي.
note-too-late = لم يعد بالإمكان تعديل هذه التذاكر أو إلغاؤها هنا.
change = تعديل
cancel = إلغاء
refund-pending = جارٍ رد مبلغ { $amount } إليك. قد يستغرق ذلك بضعة أيام.
refund-done = تم رد مبلغ { $amount } إليك.
refund-failed = تعذّر رد مبلغ { $amount } إليك. يُرجى التواصل مع المتحف وذكر رقم الحجز.

## Change and cancel

change-visit = عدّل زيارتك
price-next = تعرض الصفحة التالية تكلفة التعديل. حتى ذلك الحين تبقى تذاكرك كما هي.
check-change = راجع التعديل
before = الحالي
after = الجديد
new-codes = تحصل التذاكر المعدّلة على رموز جديدة، وتتوقف الرموز القديمة عن العمل.
change-free = عدّل مجانًا
change-no-refund = تعديل دون استرداد
change-and-pay = عدّل وادفع { $amount }
change-with-refund = عدّل واسترد { $amount }
change-nothing = لديك هذه التذاكر بالفعل. اختر وقتًا آخر أو غيّر الزوار.
change-sold-out = لا توجد أماكن كافية في هذا الوقت. لم تتغير تذاكرك. اختر وقتًا آخر.
change-no-extra = إحدى إضافات حجزك غير متاحة في هذا اليوم. لم تتغير تذاكرك. اختر يومًا آخر أو تواصل مع المتحف.
change-price-changed = لم يعد المبلغ الذي رأيته ساريًا. تابع لرؤية المبلغ الجديد.
change-ask-museum = لأيام أخرى، تواصل مع المتحف.
change-together = نقل كل الزيارات في هذا المتحف
change-refused = لا يمكن للمتحف إجراء هذا التعديل. لم تتغير تذاكرك.
note-changed = تم تعديل تذاكرك. استخدم الرموز الموجودة في هذه الصفحة.
exchange-running = جارٍ تعديل تذاكرك. لا تدفع مرة أخرى: تُحدَّث هذه الصفحة تلقائيًا.
exchange-unpaid = لم تُدفع تكلفة التعديل بعد. ادفع قبل { $until }، وإلا بقيت التذاكر أدناه كما هي.
exchange-failed = لم يُنفَّذ تعديلك الأخير، وسيُرد أي مبلغ دُفع مقابله. التذاكر أدناه صالحة.
cancel-question = هل تريد إلغاء تذاكرك؟
cancel-why = ستتوقف رموزها عن العمل، وتُعرض الأماكن للبيع من جديد.
cancel-with-refund = ألغِ واسترد { $amount }
cancel-free = ألغِ التذاكر
keep-tickets = احتفظ بالتذاكر
note-cancel-refused = تعذّر إلغاء التذاكر: بدأت الزيارة، أو استُخدمت إحدى التذاكر، أو هناك تعديل قيد التنفيذ.
note-partly-cancelled = أُلغي بعض تذاكرك. رفض المتحف إلغاء التذاكر أدناه.
cancelled = تم الإلغاء
cancelled-why = لم تعد هذه التذاكر صالحة.

## Lost tickets

lookup = اعثر على تذاكرك
lookup-why = أدخل رقم الحجز والبريد الإلكتروني الذي ذكرته عند الدفع.
reference = رقم الحجز
reference-hint = مثال: {"\u2066"}TIDES-7QK2-M9{"\u2069"}
lookup-button = اعرض تذاكري
lookup-nothing = لا يوجد حجز بهذا الرقم وهذا البريد الإلكتروني. تحقق منهما أو اسأل المتحف.
lookup-wait =
    { $minutes ->
        [zero] المحاولات كثيرة جدًا. أعد المحاولة بعد قليل.
        [one] المحاولات كثيرة جدًا. أعد المحاولة بعد دقيقة واحدة.
        [two] المحاولات كثيرة جدًا. أعد المحاولة بعد دقيقتين.
        [few] المحاولات كثيرة جدًا. أعد المحاولة بعد { $minutes } دقائق.
        [many] المحاولات كثيرة جدًا. أعد المحاولة بعد { $minutes } دقيقة.
       *[other] المحاولات كثيرة جدًا. أعد المحاولة بعد { $minutes } دقيقة.
    }
return-expired = انتهت صلاحية هذا الرابط من صفحة الدفع. لا يؤثر ذلك في تذاكرك.

## Goods, donations and the sale of gift cards

add-extras-or-donation = أضف مشتريات أو تبرعًا
add-extras = أضف مشتريات
add-donation = أضف تبرعًا
no-amount = لا شيء
own-amount = المبلغ، من { $min } إلى { $max }
other-amount = أو مبلغ آخر، من { $min } إلى { $max }
amount-wrong = { $good }: أدخل مبلغًا من { $min } إلى { $max }.
goods-refused = غيّر المتحف عرضه للتو. يُرجى مراجعة اختيارك. لم يُخصم أي مبلغ.
gift-a-visit = أهدِ زيارة
gift-card-how = تحصل على رمز لإهدائه فور إتمام الدفع.
gift-card-valid =
    { $months ->
        [one] وهو صالح لمدة شهر واحد.
        [two] وهو صالح لمدة شهرين.
        [few] وهو صالح لمدة { $months } أشهر.
        [many] وهو صالح لمدة { $months } شهرًا.
       *[other] وهو صالح لمدة { $months } شهر.
    }
gift-card-use = أدخل الرمز عند الدفع، أو أظهره عند شباك التذاكر. يستطيع كل من يعرفه أن ينفقه.
also-bought = في طلبك أيضًا
collect-goods = استلم مشترياتك من شباك التذاكر في { $museum } برقم حجزك.
donation-thanks = شكرًا لتبرعك.
your-order = طلبك
only-goods-remain = أُلغيت تذاكرك. يبقى باقي طلبك صالحًا.
goods-ask-museum = للإلغاء، يُرجى التواصل مع المتحف وذكر رقم حجزك.
cancel-keeps-goods = لا تُلغى بطاقات الهدايا ولا المشتريات التي استلمتها من شباك التذاكر.
strip-goods = طلبك في انتظار الدفع حتى { $time }.
not-paid-yet-goods = لم نستلم أي دفعة بعد. ما زال بإمكانك الدفع.
email-why-goods = به وبرقم حجزك يمكنك العثور على طلبك من جديد.
email-why-mailed-goods = نرسل طلبك إلى هذا العنوان.

## Invoices

invoices = الفواتير والإيصالات
invoices-none = لا توجد فاتورة لهذا الطلب.
invoices-back = العودة إلى حجزك
invoice-address-link = إضافة عنوان الفاتورة أو تغييره
invoice-address = عنوان الفاتورة
invoice-address-why = يُطبع على جميع مستندات هذا الطلب. يمكنك تصحيحه مرتين، وتُبيّن المستندات عندئذ أنها مصححة.
invoice-name = الشركة أو الاسم
invoice-postal-address = الشارع ورقم المبنى
invoice-postcode = الرمز البريدي
invoice-city = المدينة
invoice-country = رمز البلد، مثل KW أو EG
invoice-reference = مرجعك، مثل رقم أمر الشراء (اختياري)
invoice-email = البريد الإلكتروني للفاتورة الإلكترونية (اختياري)
invoice-tax-id = الرقم الضريبي (اختياري)
invoice-address-save = حفظ العنوان
invoice-address-saved = تم حفظ العنوان. نزّل مستنداتك مرة أخرى.
invoice-name-wrong = أدخل اسمًا لا يزيد على 200 حرف.
invoice-postal-address-wrong = أدخل عنوانًا لا يزيد على 6 أسطر و400 حرف.
invoice-tax-id-wrong = أدخل رقمًا ضريبيًا لا يزيد على 40 حرفًا.
invoice-postcode-wrong = أدخل رمزًا بريديًا لا يزيد على 20 حرفًا.
invoice-city-wrong = أدخل اسم مدينة لا يزيد على 100 حرف.
invoice-country-wrong = أدخل حرفي رمز البلد، مثل KW أو EG.
invoice-reference-wrong = أدخل مرجعًا لا يزيد على 100 حرف.
invoice-email-wrong = أدخل عنوان بريد إلكتروني، مثل name@example.org.
invoice-latin-letters = لا تعرض الفواتير جميع أنظمة الكتابة. اكتب الأسماء الصينية والكورية والتايلاندية والهندية بحروف لاتينية.
invoice-electronic-incomplete = تحتاج الفاتورة الإلكترونية إلى الرمز البريدي والمدينة والبلد ومرجعك وعنوان بريد إلكتروني. إذا أدخلتها كلها، فاطلبها من المتحف.
invoice-address-refused = لا يمكن تغيير العنوان هنا. يرجى التواصل مع المتحف مع ذكر رقم حجزك.

## Gift cards and promo codes

code-question = هل لديك بطاقة هدية أو رمز خصم؟
code-label = بطاقة هدية أو رمز خصم
code-redeem = استخدام
code-unknown = لا نعرف هذا الرمز. تحقق منه وحاول مرة أخرى.
code-not-valid = هذا الرمز غير صالح حاليًا.
code-used-up = استُنفد هذا الرمز.
code-not-applicable = لا يمكن استخدام هذا الرمز لهذا الطلب.
code-remove = إزالة الرمز { $code }
code-remove-card = إزالة بطاقة الهدية المنتهية بـ { $last4 }
note-card-blocked = تم إيقاف بطاقة الهدية، فأزلناها من الطلب. يُرجى الدفع بطريقة أخرى.
code-discount = يوفّر لك الرمز { $code } مبلغ { $amount }.
code-card-pays = تدفع بطاقة الهدية المنتهية بـ { $last4 } مبلغ { $amount }.
refund-gift-card = يُعاد مبلغ { $amount } إلى بطاقة الهدية المنتهية بـ { $last4 }.
refund-at-counter = تسترد مبلغ { $amount } من شباك تذاكر المتحف.
