# Invoices and credit notes.

document-percent = { $number }%

document-invoice = فاتورة
document-credit-note = إشعار دائن
document-record-of-sale = إثبات شراء
document-record-of-refund = إثبات استرداد
document-not-fiscal = هذا المستند ليس فاتورة ضريبية. يشترط القانون أن تصدر الفاتورة عن جهاز أو برنامج فوترة معتمد. يرجى طلبها من المتحف.
document-number = الرقم
document-date = تاريخ الإصدار
document-tax-id = الرقم الضريبي: { $id }
document-buyer-tax-id = الرقم الضريبي للعميل
document-corrects = يصحح هذا الإشعار الفاتورة { $number } الصادرة في { $date }.
document-corrects-record = يصحح هذا المستند إثبات الشراء { $number } الصادر في { $date }.
document-revised-title = { $title } (نسخة مصححة)
document-revision = التصحيح رقم { $number } بتاريخ { $date }: تم تغيير بيانات المستلم. تحل هذه النسخة محل جميع النسخ السابقة التي تحمل الرقم نفسه.
document-buyer-reference = مرجعك: { $text }
document-due = يُسدَّد المبلغ المستحق في موعد أقصاه { $date }.
document-transfer = يُرجى تحويله إلى الحساب { $iban } مع ذكر الرقم أعلاه.
document-page = الصفحة { $page } من { $pages }

document-description = البيان
document-quantity = الكمية
document-net-unit-price = السعر الصافي
document-unit-price = سعر الوحدة
document-discount = الخصم
document-tax = الضريبة
document-amount = المبلغ
document-total = الإجمالي
document-total-credited = إجمالي المبلغ المردود

document-paid = مدفوع
document-paid-cash = مدفوع نقدًا
document-paid-card = مدفوع بالبطاقة
document-paid-online = مدفوع عبر الإنترنت
document-paid-gift-card = مدفوع ببطاقة هدية
document-owed = المبلغ المستحق
document-refund = استرداد
document-refund-cash = استرداد نقدي
document-refund-card = استرداد إلى البطاقة
document-refund-online = استرداد إلى وسيلة الدفع
document-refund-gift-card = استرداد إلى بطاقة الهدية
document-refund-owed = المبلغ المستحق لك
document-offset = مقاصة مع مستند آخر

document-taxes = ملخص الضريبة
document-tax-rate = النسبة
document-net = قبل الضريبة
document-gross = شامل الضريبة
document-outside-tax = خارج نطاق الضريبة
document-prices-with-tax = الأسعار شاملة الضريبة.
document-date-of-supply = تاريخ توريد البنود التي لا تحمل تاريخًا هو تاريخ الإصدار.
