# Invoices and credit notes.

document-percent = { $number }%

document-invoice = 請求書
document-credit-note = 返還請求書
document-record-of-sale = 購入明細書
document-record-of-refund = 返金明細書
document-not-fiscal = この書類は税務上の請求書ではありません。法令により、請求書は認定を受けたレジまたはソフトウェアで発行する必要があります。必要な場合は当館までお申し付けください。
document-number = 番号
document-date = 発行日
document-tax-id = 登録番号：{ $id }
document-buyer-tax-id = お客様の登録番号
document-corrects = 本書は、{ $date }付の請求書 { $number } を訂正するものです。
document-corrects-record = 本書は、{ $date }付の購入明細書 { $number } を訂正するものです。
document-revised-title = { $title }（訂正版）
document-revision = { $date }付の訂正（{ $number }回目）：宛先を変更しました。本書は、同じ番号の以前の版すべてに代わるものです。
document-buyer-reference = お客様の参照番号：{ $text }
document-due = お支払期限は{ $date }です。
document-transfer = 上記の番号を添えて、IBAN { $iban } にお振り込みください。
document-page = { $page } / { $pages } ページ

document-description = 品目
document-quantity = 数量
document-net-unit-price = 税抜単価
document-unit-price = 単価
document-discount = 値引
document-tax = 税
document-amount = 金額
document-total = 合計金額
document-total-credited = 返還金額

document-paid = お支払い済み
document-paid-cash = 現金でお支払い済み
document-paid-card = カードでお支払い済み
document-paid-online = オンラインでお支払い済み
document-paid-gift-card = ギフトカードでお支払い済み
document-owed = ご請求額（未払い）
document-refund = 返金
document-refund-cash = 現金で返金
document-refund-card = カードへ返金
document-refund-online = お支払い方法へ返金
document-refund-gift-card = ギフトカードへ返金
document-refund-owed = ご返金予定額（未精算）
document-offset = 他の書類と相殺

document-taxes = 税率別内訳
document-tax-rate = 税率
document-net = 税抜金額
document-gross = 税込金額
document-outside-tax = 課税対象外
document-prices-with-tax = 単価と金額は税込です。
document-date-of-supply = 日付のない品目の取引日は、発行日と同じです。
