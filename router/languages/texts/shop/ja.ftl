# The shop's texts in Japanese, with the same ids and variables as en.ftl.

## Formats

list-separator = 、
day-and-time = { $day } { $time }
valid-until = { $day }まで有効です。
money-with-symbol = { $symbol }{ $amount }
money-with-code = { $code }{"\u00A0"}{ $amount }
free = 無料
weekday-letters = 月 火 水 木 金 土 日

## Every page

skip = 本文へ移動
shop = チケット販売
all-museums = ミュージアム一覧
terms = 利用規約
privacy = プライバシー
imprint = 運営者情報
continue = 次へ
mistakes = 入力内容をご確認ください

## The list of museums

museums = ミュージアム
title-tickets = { $name }：チケット
choose-one-of =
    { $count ->
        [1] チケット
       *[other] { $count }館からお選びください
    }
choose-museum = ミュージアムをお選びください
no-museums = ミュージアムが見つかりません
search-label = 名称または都市名
search = 検索
more-museums = さらに表示
passes = 複数館の共通チケット
open-until = { $time }まで開館
open-now = 開館中
always-open = 24時間開館
opens-at = { $time }に開館
opens-on = 次の開館：{ $day }
closed-now = 休館中

## A museum

tickets = チケット
opening-hours = 開館時間
address = 所在地
weekday-range = { $first }～{ $last }
closed-all-day = 休館
all-day = 終日
on-sale-from = { $when }から販売します。
not-on-sale = 販売開始前です
sale-begins = 販売開始は{ $when }（{ $city }の現地時間）です。
sale-reloads = 販売が始まると、このページに自動でチケットが表示されます。

## Day, people and time

title-form = { $name }：日付・人数・時間
day = 日付
day-at = 日付：{ $museum }
choose-day = 日付をお選びください
museum-count = { $count }館
people = 人数
nobody = 未選択
more-units = その他の券種
fewer = 減らす：{ $unit }
more = 増やす：{ $unit }
ages = { $min }～{ $max }歳
ages-from = { $min }歳以上
ages-up-to = { $max }歳以下
persons = { $count }名用
with-proof = 要証明書
claim = 会員コード
time = 時間
time-at = 時間：{ $museum }
time-in = { $time }（{ $city }時間）
times-of = { $city }の現地時間
morning = 午前
afternoon = 午後
evening = 夜
after-midnight = 深夜0時以降
no-times = この日は空きがありません。別の日をお選びください。
no-days = この月は空きのある日がありません。
time-gone = お選びの時間はただいま完売しました。別の時間をお選びください。
total = 合計
hold-for = { $minutes }分間確保する
pay-next = お支払いは次のページです。それまで料金はかかりません。
price-usually = 通常{ $price }
prices-vary = 料金は日時によって異なります。各時間には、すべてのチケットの合計料金を表示しています。
price-changed = 料金が{ $before }から{ $now }に変わりました。お席は確保されておらず、料金も発生していません。新しい料金で続けるか、別の時間をお選びください。
check-order = ご注文内容の確認

## Where and when tickets are sold

not-online = オンライン販売なし
only-at-museum = 現地でのみ販売しています。
only-by-phone = お電話でのみ販売しています。
only-by-partners = 提携先でのみ販売しています。
units-at-museum = 現地でのみ販売：{ $units }。
kept-at-museum = 窓口販売分のチケットがありますが、売り切れの場合もあります。
channel-refused = オンラインで販売していない券種が含まれています。内容をご確認ください。料金は発生していません。
notice-hours = { $count }時間前までにご予約ください。
notice-days = { $count }日前までにご予約ください。
notice-refused = この時間の予約は締め切りました。後の日時をお選びください。
days-on-sale = { $days }の分は{ $when }から販売します。
more-on-sale = この日の追加販売は{ $when }（{ $city }の現地時間）からです。
good-sold-out = 売り切れ
good-other-days = この日は販売なし
good-dropped = { $good }：{ $why }。ご注文から外しました。
good-short = { $good }：残り{ $count }点のみです。

## Fees, groups, families, carers, and prices that the visitor names

fees-included = 手数料{ $amount }を含みます。
fee-per-ticket = { $fee }：1枚につき{ $amount }（表示価格に含まれます）。
fee-per-order = { $fee }：1回のご注文につき{ $amount }（合計に含まれます）。
plus-fees = 別途手数料{ $amount }
group-price = { $count }枚以上は別の料金を適用
prices-of-party = 各時間にチケットの合計金額を表示しています。
persons-range = { $min }〜{ $max }名用
people-count = { $count }名
pax-label = { $unit }：1枚あたりの人数
pax-wrong = { $unit }：1枚あたり{ $min }〜{ $max }名でお選びください。
up-to-per = { $others }につき{ $count }枚まで
too-many-per = { $unit }：{ $rule }。現在の組み合わせでは{ $max }枚までです。
price-suggested = 目安{ $price }
own-price-label = { $unit }：1枚あたりのご希望の金額（{ $min }以上）
own-price-wrong = { $unit }：{ $min }以上の金額を入力してください。
own-price-refused = 入力された金額はお受けできません。別の金額を入力してください。

## Bundles, doors, passes and undated tickets

visit-count = { $count }回の入場
day-for = 日付：{ $product }
time-for = 時間：{ $product }
bundle-within =
    { $count ->
        [1] すべて同じ日にご利用ください。
       *[other] すべて連続する{ $count }日以内にご利用ください。
    }
bundle-dates = 最初のご利用は、カレンダーに表示された日に限ります。
bundle-refused = このチケットでは、この日程は選べません。別の日をお選びください。
door-when = { $door }：{ $when }
no-latecomers = 開始後は入場できません。
entry-closes = 入場は開始{ $minutes }分前に締め切ります。
private-slot = この時間はお客様のグループの貸切です。
pass-days =
    { $count ->
        [1] お好きな1日
       *[other] 初回入場日から連続{ $count }日間
    }
pass-on = { $day }に有効
pass-span = { $first }から{ $last }まで有効
pass-use-by = { $day }までに利用を開始してください。
pass-once = 1回入場できます。
pass-once-each = 各館に1回入場できます。
pass-daily = 1日1回入場できます。
pass-daily-each = 各館に1日1回入場できます。
pass-museums = 対象施設：{ $museums }。
pass-museums-online = 対象施設は予約ページでご確認ください。
pass-products = { $products }にのみ有効です。
pass-proof = 証明書をお持ちください。
pass-persons = { $count }名までご一緒に入場できます。
pass-expired = 期限切れ

## States of days and times. A cell has room for about seven letters.

few = わずか
full = 完売
closed = 休み
later = 発売前
above = 上記
yours = 予約済
places-left = 残り{ $count }

## Ticket types that the catalogue gives no name. The ids end with a unit's id or type.

unit-adult = 大人
unit-youth = ユース
unit-child = 子ども
unit-infant = 乳幼児
unit-family = ファミリー
unit-senior = シニア
unit-student = 学生
unit-military = 軍関係者
unit-member = 会員
unit-companion = 付き添い
count-adult = 大人{ $count }名
count-youth = ユース{ $count }名
count-child = 子ども{ $count }名
count-infant = 乳幼児{ $count }名
count-family = ファミリー{ $count }組
count-senior = シニア{ $count }名
count-student = 学生{ $count }名
count-military = 軍関係者{ $count }名
count-member = 会員{ $count }名
count-companion = 付き添い{ $count }名
named-count = { $count } × { $name }
with-people = { $tickets }（{ $people }）

## Mistakes and refusals

choose-time = 時間をお選びください。
not-a-number = { $unit }：整数を入力してください。
too-many-of = { $unit }：1回のご注文につき{ $max }枚までです。
not-accompanied = { $unit }：次のいずれかと一緒にお選びください（{ $others }）。
claim-missing = { $unit }：会員コードを入力してください。
claim-wrong = 会員コードが正しくないか、有効期限切れ、または別のミュージアムのものです。
too-many = チケットは{ $max }枚までお選びいただけます。
too-few = チケットを{ $min }枚以上お選びください。
refused = この組み合わせのチケットは販売できません。料金は発生していません。
sold-out = { $time }は完売しました
only-left = { $time }は残り{ $count }名分のみです
not-available = { $time }は受付を終了しました
choose-these = こちらからお選びください
sold-out-why = お選びいただいている間に残りの枠が埋まりました。料金は発生していません。
not-available-why = この時間はすでに始まっているか、ミュージアムが受付を停止しました。料金は発生していません。
choose-other-time = 別の時間を選ぶ
no-other-time = { $what }。この日はほかの時間にも十分な空きがありません。別の日をお選びください。
change-else = ほかの条件を変更する
all-times = この日のすべての時間

## The shop does not answer

not-found = ページが見つかりません
not-found-why = URLが途中で切れていないかご確認いただくか、ミュージアム一覧からやり直してください。
busy = ただいま混み合っています
busy-why = 数秒後に自動で再読み込みします。
nothing-taken = お手続きは行われていません
nothing-taken-why = ただいま混み合っています。少し待ってからもう一度お試しください。
unknown = 結果をまだ確認できていません
unknown-why = 時間内に応答がありませんでした。もう一度お試しください。二重に処理されることはありません。
try-again = もう一度試す
status-busy = お手続きは行われていません。混み合っているため、再試行しています。
status-unknown = 完了したかどうかまだ分からないため、再確認しています。
status-offline = 接続が切れました。復旧しだい再開します。
status-again = 応答がありません。もう一度ボタンを押してください。二重に処理されることはありません。

## The hold

title-held = チケットを確保しました：お支払いください
yours-for = 確保の残り時間
held-until = { $time }まで確保しています。
strip = チケット{ $count }枚を{ $time }まで確保しています。
more-time = 時間を延長
release = 確保を解除
extended = 時間を延長しました。
minutes-left = 残り{ $minutes }分です。
with-tax = うち税額{ $tax }
answers = ご来館者情報
names-are-final = お名前は本人確認書類のとおりに入力してください。購入後の訂正はミュージアムのみが行えます。
answers-of-buyer = お客様の情報
answers-of-visitor = { $number }人目
full-name = 氏名
full-name-wrong = 氏名を100文字以内で入力してください。
answer-optional = （任意）
answer-choose = 選択してください
answer-yes = はい
answer-no = いいえ
answer-missing = この質問にお答えください。
answer-wrong = 通常の文字で300文字以内で入力してください。
answers-too-long = お名前と回答の合計が長すぎます。短くするか、複数の予約に分けてください。
answers-unavailable = 現在、お名前と回答を保存できません。お支払いは発生していません。ミュージアムにお問い合わせください。
note-answers-required = 追加の情報が必要です。下の欄に入力してください。
change-needs-answers = この変更には追加のお名前または回答が必要です。追加の方は別途予約するか、ミュージアムにお問い合わせください。
email = メールアドレス
email-why = メールアドレスと予約番号で、チケットを再表示できます。
email-why-mailed = このアドレスにチケットをお送りします。
email-stored = メールアドレスは登録済みです。変更する場合のみ入力してください。
email-wrong = ana@example.org のような形式でメールアドレスを入力してください。
pay = { $amount }を支払う
confirm = 確定する
terms-apply = ミュージアムの{ $terms }が適用されます。
terms-link = 利用規約
not-paid-yet = お支払いをまだ確認できていません。チケットは引き続き確保しています。
note-no-more-time = これ以上は延長できません。
note-no-provider = 現在、オンラインでのお支払いはご利用いただけません。ミュージアムの窓口でお買い求めください。
note-amount-too-small = 金額が少額のため、オンラインではお支払いいただけません。料金は発生していません。ミュージアムの窓口でお支払いください。
note-amount-not-taken = この金額は決済サービスでお取り扱いできません。料金は発生していません。ミュージアムの窓口でお支払いください。
note-too-many-payments = このご予約では、これ以上お支払いを開始できません。新しくご予約いただくか、ミュージアムにお問い合わせください。
note-payment-refused = お支払いを開始できませんでした。料金は発生していません。もう一度お試しください。
to-payment = お支払いへ進む
asking-bank = お支払いを確認しています
do-not-pay-again = 再度のお支払いはしないでください
issuing = チケットを発行しています
page-updates = 準備ができしだい、このページにチケットが表示されます。
look-again = 再確認する
processing = お支払いを処理しています
processing-why = 金融機関での確認がまだ完了していません。期限内に確認されると、このページでご予約が完了します。間に合わない場合、ご予約は無効となり、お支払いいただいた代金は返金いたします。
processing-too-late = お支払いは処理中ですが、このご予約の期限には間に合いません。入金を確認しだい返金いたします。数日かかる場合があります。
time-over = 確保時間が終了しました
nothing-charged = 料金は発生していません
places-gone = 空きがなくなりました
money-returns = 代金は返金いたします
hold-again = 同じ内容でもう一度確保する

## Tickets

title-own-tickets = ご予約のチケット：{ $when }
your-tickets = ご予約のチケット
booking = 予約番号
code-of = チケット{ $number }のコード
number-of = { $count }枚中{ $number }枚目
used = 使用済み
no-code = このチケットにはコードがありません。入口で予約番号をお伝えください。
add-to-calendar = カレンダーに追加
print = 印刷
what-next = ご来館の流れ
come-at-time = { $day }の{ $time }に、{ $place }へお越しください。
come-on-day = { $day }の開館時間内に、{ $place }へお越しください。
show-codes = 入口でそれぞれのコードをご提示ください。
keep-page = このページをブックマークするか印刷してください。URLはほかの人に教えないでください。
keep-page-or-find = このページをブックマークし、予約番号をお控えください。予約番号とメールアドレスでチケットを再表示できます。
keep-mail = チケットはメールでもお送りします。届かない場合は、予約番号とメールアドレスで再表示できます。
change-of-plan = ご予定の変更
terms-refund-step = { $until }のキャンセル：{ $cost }。
terms-refund-end = それ以降の払い戻しはできません。
terms-refund-never = チケットのキャンセル・払い戻しはできません。
terms-change-step = { $until }の変更：{ $cost }。
terms-change-end = それ以降の変更はできません。
terms-change-never = チケットの変更はできません。
terms-until-start = 入場開始時刻まで
terms-until-hours = 入場の{ $count }時間前まで
terms-until-days = 入場の{ $count }日前まで
terms-no-fee = 手数料無料
terms-fixed-fee = 手数料は1枚につき{ $amount }
terms-share-fee = 手数料は料金の{ $share }
terms-both-fees = 手数料は料金の{ $share }と1枚につき{ $amount }
terms-refund-fee = キャンセル手数料
terms-change-fee = 変更手数料
terms-of-product = 【{ $name }】{ $terms }
terms-of-bundle = パスは、すべての入場がキャンセル可能な間のみキャンセルできます。
terms-fees-stay = お客様がキャンセルされた場合、手数料は返金されません。
terms-fees-kept = 手数料{ $amount }は返金されません。
terms-less-fee = キャンセル手数料{ $amount }が差し引かれます。
terms-refund-now = { $until }までにキャンセルすると、{ $amount }が返金されます。
terms-in-change = チケットの条件により、この変更には{ $amount }の手数料がかかります。下の金額に反映されています。
terms-after-change = 変更しても、過ぎたキャンセル期限は元に戻りません。
terms-no-change = チケットの条件により、この変更はできません。チケットは変更されていません。
terms-no-fewer = 払い戻しのできないチケットのため、人数を減らすことはできません。
note-refund-changed = 表示された返金額は適用されなくなりました。キャンセルは行われていません。
terms-of-change = { $until }まで、日時の変更または{ $amount }の払い戻しができます。
terms-of-change-free = { $until }まで、日時の変更またはキャンセルができます。
terms-of-used-pass = 使用済みのパスは、こちらではキャンセルできません。{ $until }まで、残りの日時を変更できます。
note-too-late = このチケットは、こちらでの変更・キャンセルの受付を終了しました。
change = 変更
cancel = キャンセル
refund-pending = { $amount }の返金手続き中です。数日かかる場合があります。
refund-done = { $amount }を返金しました。
refund-failed = { $amount }を返金できませんでした。予約番号を添えてミュージアムにお問い合わせください。

## Change and cancel

change-visit = ご予約の変更
price-next = 変更にかかる料金は次のページに表示されます。それまでチケットは変更されません。
check-change = 変更内容の確認
before = 変更前
after = 変更後
new-codes = 変更したチケットには新しいコードが発行され、以前のコードは使えなくなります。
change-free = 無料で変更する
change-no-refund = 返金なしで変更
change-and-pay = 変更して{ $amount }を支払う
change-with-refund = 変更して{ $amount }の返金を受ける
change-nothing = 現在のチケットと同じ内容です。時間または人数を変更してください。
change-sold-out = この時間は空きが足りません。チケットは変更されていません。別の時間をお選びください。
change-no-extra = ご予約の追加商品はこの日にはご利用いただけません。チケットは変更されていません。別の日を選ぶか、施設にお問い合わせください。
change-price-changed = 表示された金額は変更されました。次へ進んで新しい金額をご確認ください。
change-ask-museum = ほかの日をご希望の場合は、施設にお問い合わせください。
change-together = この施設の予約をまとめて変更
change-refused = この変更はお受けできません。チケットは変更されていません。
note-changed = チケットを変更しました。このページのコードをお使いください。
exchange-running = チケットを変更しています。再度のお支払いはしないでください。このページは自動で更新されます。
exchange-unpaid = 変更のお支払いがまだ済んでいません。{ $until }までにお支払いがない場合、下のチケットは変更されません。
exchange-failed = 前回の変更は行われませんでした。変更分のお支払いがあれば返金いたします。下のチケットは有効です。
cancel-question = チケットをキャンセルしますか？
cancel-why = コードは使えなくなり、ご予約の枠は再び販売されます。
cancel-with-refund = キャンセルして{ $amount }の返金を受ける
cancel-free = チケットをキャンセルする
keep-tickets = キャンセルしない
note-cancel-refused = キャンセルできませんでした。入場時間を過ぎているか、使用済みのチケットがあるか、変更の手続き中です。
note-partly-cancelled = 一部のチケットをキャンセルしました。下のチケットは、ミュージアムがキャンセルを受け付けませんでした。
cancelled = キャンセル済み
cancelled-why = このチケットはご利用いただけません。

## Lost tickets

lookup = 予約済みチケットを探す
lookup-why = 予約番号と、お支払い時に登録したメールアドレスを入力してください。
reference = 予約番号
reference-hint = 例：TIDES-7QK2-M9
lookup-button = チケットを表示する
lookup-nothing = この予約番号とメールアドレスに一致するご予約はありません。両方をご確認いただくか、ミュージアムにお問い合わせください。
lookup-wait = 試行回数が上限を超えました。{ $minutes }分後にもう一度お試しください。
return-expired = お支払いページからのこのリンクは有効期限が切れています。チケットには影響ありません。

## Goods, donations and the sale of gift cards

add-extras-or-donation = グッズや寄付を追加
add-extras = グッズを追加
add-donation = 寄付を追加
no-amount = なし
own-amount = 金額（{ $min }〜{ $max }）
other-amount = またはその他の金額（{ $min }〜{ $max }）
amount-wrong = { $good }：{ $min }から{ $max }までの金額を入力してください。
goods-refused = 販売内容が変更されました。選択内容をご確認ください。料金は請求されていません。
gift-a-visit = ご来館をプレゼント
gift-card-how = お支払い後すぐに、贈り物用のコードをお渡しします。
gift-card-valid = 有効期間は{ $months }か月です。
gift-card-use = お支払いの際にコードを入力するか、窓口でご提示ください。コードを知っている人は誰でも使えます。
also-bought = その他のご注文
collect-goods = 商品は{ $museum }の窓口で、予約番号を伝えてお受け取りください。
donation-thanks = ご寄付ありがとうございます。
your-order = ご注文
only-goods-remain = チケットはキャンセルされました。その他のご注文は引き続き有効です。
goods-ask-museum = キャンセルは、予約番号を添えてミュージアムにご連絡ください。
cancel-keeps-goods = ギフトカードと、窓口で受け取った商品はキャンセルされません。
strip-goods = ご注文のお支払い期限は{ $time }です。
not-paid-yet-goods = まだお支払いを確認できていません。引き続きお支払いいただけます。
email-why-goods = このアドレスと予約番号で、ご注文を再表示できます。
email-why-mailed-goods = ご注文内容をこのアドレスにお送りします。

## Invoices

invoices = 請求書・明細書
invoices-none = このご注文には請求書がありません。
invoices-back = ご予約に戻る
invoice-address-link = 宛名を追加・変更する
invoice-address = 宛名と住所
invoice-address-why = このご注文のすべての書類に記載されます。修正は2回までで、修正後の書類には訂正版と表示されます。
invoice-name = 会社名またはお名前
invoice-postal-address = 町名・番地・建物名
invoice-postcode = 郵便番号
invoice-city = 都道府県・市区町村
invoice-country = 国コード（例：JP）
invoice-reference = 注文番号などの参照番号（任意）
invoice-email = 電子インボイス用のメールアドレス（任意）
invoice-tax-id = 登録番号・税務番号（任意）
invoice-address-save = 宛名を保存
invoice-address-saved = 宛名を保存しました。書類をもう一度ダウンロードしてください。
invoice-name-wrong = お名前を200文字以内で入力してください。
invoice-postal-address-wrong = 住所を6行、400文字以内で入力してください。
invoice-tax-id-wrong = 税務番号を40文字以内で入力してください。
invoice-postcode-wrong = 郵便番号を20文字以内で入力してください。
invoice-city-wrong = 都道府県・市区町村を100文字以内で入力してください。
invoice-country-wrong = 国を表す英字2文字（例：JP）を入力してください。
invoice-reference-wrong = 参照番号を100文字以内で入力してください。
invoice-email-wrong = メールアドレス（例：name@example.org）を入力してください。
invoice-latin-letters = 請求書に表示できない文字があります。中国語、韓国語、タイ語、インドの言語の名前はローマ字で入力してください。
invoice-electronic-incomplete = 電子インボイスには、郵便番号、市区町村、国、参照番号、メールアドレスが必要です。すべて入力済みの場合は、施設にお問い合わせください。
invoice-address-refused = ここでは宛名を変更できません。予約番号を添えて当館までお問い合わせください。

## Gift cards and promo codes

code-question = ギフトカードやクーポンコードをお持ちですか？
code-label = ギフトカードまたはクーポンコード
code-redeem = 適用する
code-unknown = このコードは見つかりません。ご確認のうえ、もう一度お試しください。
code-not-valid = このコードは現在ご利用いただけません。
code-used-up = このコードは使い切られています。
code-not-applicable = このコードはこのご注文にはご利用いただけません。
code-remove = コード{ $code }を取り消す
code-remove-card = 末尾{ $last4 }のギフトカードを取り消す
note-card-blocked = ギフトカードが利用停止になったため、ご注文から外しました。別の方法でお支払いください。
code-discount = コード { $code } により { $amount } 割引されます。
code-card-pays = 末尾 { $last4 } のギフトカードで { $amount } をお支払いします。
refund-gift-card = { $amount } を末尾 { $last4 } のギフトカードに返金します。
refund-at-counter = { $amount } は窓口で返金します。
