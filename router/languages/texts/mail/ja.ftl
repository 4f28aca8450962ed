# The texts of mail in Japanese, with the same ids and variables as en.ftl.

## Subjects

mail-subject-confirmation = ご予約のチケット：{ $what }
mail-subject-change = 変更後のチケット：{ $what }
mail-subject-cancellation = キャンセルのお知らせ：{ $what }
mail-subject-part-cancellation = 一部キャンセルのお知らせ：{ $what }
mail-subject-refund = 返金のお知らせ：{ $what }
mail-subject-refund-failed = 返金できませんでした：{ $what }
mail-subject-reminder = まもなくご来館日です：{ $what }

## Headings

mail-title-change = 変更後のチケット
mail-title-part-cancellation = 一部のチケットをキャンセルしました
mail-title-refund = 返金のお知らせ
mail-title-refund-failed = 返金できませんでした
mail-title-reminder = ご来館をお待ちしております
mail-no-longer-valid = 無効になったチケット
mail-still-valid = 引き続き有効なチケット
mail-your-order = ご注文内容

## What has happened

mail-thanks = ご予約ありがとうございます。
mail-new-address = このメールアドレスがご予約に登録されましたので、チケットをお送りします。
mail-old-codes-void = { $museum }のご予約を変更しました。変更または削除したチケットの以前のコードは無効です。このメールのコードをお使いください。
mail-change-paid = 変更の差額として{ $amount }をお支払いいただきました。
mail-change-free = 変更による追加料金はありません。
mail-cancelled = { $museum }のチケットをキャンセルしました。そのコードはご利用いただけません。
mail-cancelled-by-museum = 申し訳ございません。{ $museum }の都合により、ご予約をキャンセルいたしました。キャンセルされたチケットのコードはご利用いただけません。
mail-for-cancellation = キャンセルされたチケットの返金です。
mail-for-change = ご予約の変更による差額の返金です。
mail-part-of-refund = これは返金総額{ $amount }の一部です。
mail-for-unused-payment = 重複したお支払いや、行われなかった変更のお支払いなど、ご購入に使われなかった代金の返金です。
mail-for-failed-order = 申し訳ございません。ご注文を完了できなかったため、チケットは発行されていません。
mail-reminder = ご来館日が近づきましたので、チケットを改めてお送りします。

## Every mail

mail-more-tickets = このメールには{ $count }枚中{ $shown }枚のチケットを掲載しています。すべてのチケットは予約ページでご覧いただけます。
mail-open = 予約ページを開く
mail-codes-online = 入場用のコードは予約ページでご覧いただけます。
mail-keep-private = このメールは転送しないでください。リンクを知っている人は誰でも、チケットの利用、変更、キャンセルができます。

## Goods, donations and the sale of gift cards

mail-subject-order = ご注文：{ $what }
mail-subject-goods-cancellation = ご注文の一部をキャンセルしました：{ $what }
mail-title-goods-cancellation = ご注文の一部をキャンセルしました
mail-goods-cancelled = キャンセル：{ $goods }。
mail-for-cancelled-goods = キャンセルされた分の返金です。

## Invoices

mail-invoices = 請求書・明細書（PDF）
