//! `rotunda payments`: `check` tries an operator's keys and settings with the code that routers use. `list` shows the orders that
//! need a person, and `settle` records that a failed refund was paid out in another way ([`attention`]). [`reconcile`]
//! compares the provider's statement with the orders.
//!
//! `check` calls the payment provider only, not the cluster. Each step is one call of the provider's client, shown
//! while it runs and again in the result. If a step fails, the test payment is voided before the command ends.

mod attention;
mod receiver;
mod reconcile;
mod report;
mod setting;

use std::sync::Arc;
use std::time::Duration;

use rotunda_payments::payment::{
    Attempt, FrontEnd, NewPayment, NewRefund, PageDetails, Payment, PaymentId, PaymentRef, PaymentState,
};
use rotunda_payments::settings::SettingError;
use rotunda_payments::statement::{StatementPage, StatementQuery};
use rotunda_payments::stripe::Stripe;
use rotunda_payments::{Currency, Money, Payable, Provider as _, ProviderError, Secret, Timestamp};
use tokio::time::{Instant, sleep, timeout_at};

use self::receiver::Receiver;
use self::report::Report;
use crate::args::{PaymentsArguments, PaymentsCheckArguments, PaymentsCommand};
use crate::failure::Failure;

/// Used in place of a cluster's name, which is part of the idempotency keys for the provider: this command has no
/// cluster.
const CLUSTER: &str = "rotunda-payments-check";
/// The test payment, as a multiple of its currency's minimum: 10.00 in euros. That is enough after a conversion
/// to the account's currency, and for most methods.
const TIMES_THE_MINIMUM: i64 = 20;
/// How long the operator may take to pay.
const PAY_DEADLINE: Duration = Duration::from_secs(30 * 60);
const POLL_PAUSE: Duration = Duration::from_secs(2);
/// Maximum number of attempts at each call. All attempts have the same idempotency key, as a router's attempts do.
const ATTEMPTS: u32 = 3;
/// Longest pause between two attempts.
const MAX_PAUSE: Duration = Duration::from_secs(10);
/// How long to wait for an event about the payment, after the last step.
const EVENT_DEADLINE: Duration = Duration::from_secs(60);

/// Runs the command.
pub(crate) async fn run(arguments: PaymentsArguments) -> Result<(), Failure> {
    let check = match arguments.command {
        PaymentsCommand::Check(check) => check,
        PaymentsCommand::List(list) => return attention::list(list).await,
        PaymentsCommand::Settle(settle) => return attention::settle(settle).await,
        PaymentsCommand::Reconcile(reconcile) => return reconcile::run(reconcile).await,
    };
    let setting = setting::of(&check)?;
    let secrets = setting.webhook_secrets().map_err(unusable)?;
    if setting.is_live().map_err(unusable)? && !check.live {
        return Err(
            Failure::usage("this is a live key, which moves real money; nothing was sent")
                .next("use a test key, which begins with sk_test_ or rk_test_, or add --live, which moves no money"),
        );
    }
    if check.listen.is_some() && secrets.is_empty() {
        return Err(Failure::usage("--listen needs the secret of the webhooks")
            .next("add --webhook-secret-file, or webhook_secret_file to the settings"));
    }
    let stripe = Arc::new(setting.connect(CLUSTER).map_err(unusable)?.strict());
    let mut report = Report::new(stripe.is_live());
    let outcome = steps(&check, &stripe, &secrets, &mut report).await;
    report.print(check.output);
    outcome
}

fn unusable(error: SettingError) -> Failure {
    Failure::usage(error.problem())
        .next("rotunda payments check --help; the keys are in the dashboard under Developers")
}

async fn steps(
    arguments: &PaymentsCheckArguments,
    stripe: &Arc<Stripe>,
    webhook_secrets: &[Secret],
    report: &mut Report,
) -> Result<(), Failure> {
    let receiver = Receiver::start(arguments, stripe).await?;
    let account = async { stripe.account().await.map_err(failure) };
    let described = |account: &Option<_>| report::account(account.as_ref());
    report.step("reading the account", account, described).await?;
    if !webhook_secrets.is_empty() {
        let sample = receiver::try_sample(webhook_secrets, stripe);
        let described =
            |(): &()| "a signed sample was accepted; only real events show that it is the endpoint's".to_owned();
        report.step("trying the webhook secret", sample, described).await?;
    }
    for (number, currency) in (1..).zip(&arguments.currency) {
        let is_last = number == arguments.currency.len();
        let mut trial = Trial::create(*currency, stripe, &receiver, report).await?;
        let outcome = trial.finish(arguments.pay && is_last, report).await;
        if outcome.is_err() {
            trial.clean_up().await;
        }
        outcome?;
        if arguments.listen.is_some() && is_last {
            let event = receiver.wait_for(&trial.payment.id, EVENT_DEADLINE);
            let described = |count: &usize| format!("{count} verified");
            report.step("waiting for a webhook", event, described).await?;
        }
    }
    Ok(())
}

/// A test payment.
struct Trial<'a> {
    stripe: &'a Stripe,
    payment: PaymentRef,
    address: String,
    began: Timestamp,
}

impl<'a> Trial<'a> {
    async fn create(
        currency: Currency,
        stripe: &'a Stripe,
        receiver: &Receiver,
        report: &mut Report,
    ) -> Result<Self, Failure> {
        let amount = TIMES_THE_MINIMUM * Payable::of(currency.code()).minimum;
        let began = now();
        let new = NewPayment {
            id: PaymentId {
                order: format!("check-{}", uuid::Uuid::new_v4()),
                number: 1,
            },
            amount: Money { amount, currency },
            description: "Rotunda test payment".to_owned(),
            expires_at: began.plus_minutes(60),
            return_url: receiver.return_url(),
            front_end: FrontEnd::Hosted,
            page: PageDetails::default(),
        };
        let create = repeat(began, |attempt| stripe.create(&new, attempt));
        let created = report
            .step("creating a payment", create, |created| match &created.redirect_url {
                Some(address) if !stripe.is_live() => format!("{}, to be paid at {address}", new.amount),
                _ => new.amount.to_string(),
            })
            .await?;
        Ok(Self {
            stripe,
            payment: PaymentRef {
                id: new.id,
                amount: new.amount,
                provider_id: created.provider_id,
                transaction_id: None,
            },
            address: created.redirect_url.unwrap_or_default(),
            began,
        })
    }

    /// The steps after the creation: read and void, or pay, capture, refund and read the statement.
    async fn finish(&mut self, pay: bool, report: &mut Report) -> Result<(), Failure> {
        let state = |payment: &Payment| report::state(payment.state).to_owned();
        let read = async { self.read().await.map_err(failure) };
        report.step("reading the payment", read, state).await?;
        if !pay {
            let void = expect(PaymentState::Voided, self.void());
            report.step("voiding the payment", void, state).await?;
            return Ok(());
        }
        eprintln!(
            "pay here, for example with the test card 4242 4242 4242 4242:\n  {}",
            self.address
        );
        let paid = report
            .step("waiting for your payment", self.wait_until_paid(), state)
            .await?;
        self.payment.transaction_id = paid.transaction_id;
        if paid.state != PaymentState::Captured {
            let capture = repeat(self.began, |attempt| self.stripe.capture(&self.payment, attempt));
            let capture = expect(PaymentState::Captured, capture);
            report.step("capturing the payment", capture, state).await?;
        }
        let refund = NewRefund {
            payment: self.payment.clone(),
            amount: self.payment.amount,
            lines: Vec::new(),
            known_marks: Vec::new(),
        };
        let refund = repeat(self.began, |attempt| self.stripe.refund(&refund, attempt));
        report.step("refunding the payment", refund, report::refund).await?;
        let query = StatementQuery {
            from: self.began.plus_minutes(-60),
            to: now().plus_minutes(60),
            cursor: None,
        };
        let statement = repeat(self.began, |_| self.stripe.statement(&query));
        let described = |page: &StatementPage| {
            let lines = page.lines.iter().filter(|line| line.payment == self.payment.id);
            format!("{} lines about this payment so far", lines.count())
        };
        report.step("reading the statement", statement, described).await?;
        Ok(())
    }

    async fn read(&self) -> Result<Payment, ProviderError> {
        self.stripe.read(&self.payment).await
    }

    async fn void(&self) -> Result<Payment, Failure> {
        repeat(self.began, |attempt| self.stripe.void(&self.payment, attempt)).await
    }

    /// Reads the payment until the buyer has paid.
    async fn wait_until_paid(&self) -> Result<Payment, Failure> {
        let deadline = Instant::now() + PAY_DEADLINE;
        let paid = async {
            loop {
                match self.read().await {
                    Ok(payment) if matches!(payment.state, PaymentState::Open | PaymentState::Processing) => {}
                    Ok(payment) if payment.state == PaymentState::Voided => {
                        return Err(Failure::failed("the payment failed, or its page was closed").next("try again"));
                    }
                    Ok(payment) => return Ok(payment),
                    Err(ProviderError::Repeat { pause, .. }) => sleep(pause.unwrap_or_default().min(MAX_PAUSE)).await,
                    Err(error) => return Err(failure(error)),
                }
                sleep(POLL_PAUSE).await;
            }
        };
        tokio::select! {
            paid = timeout_at(deadline, paid) => paid.unwrap_or_else(|_| {
                Err(Failure::failed("nobody has paid within 30 minutes").next("run the command again, and pay on the page that it shows"))
            }),
            _ = tokio::signal::ctrl_c() => Err(Failure::failed("stopped before the payment was made")),
        }
    }

    /// Voids the test payment after a failure, so that nobody can pay it later. If that is no longer possible, warns
    /// the operator.
    async fn clean_up(&self) {
        match self.void().await {
            Ok(payment) if payment.state == PaymentState::Voided => eprintln!("the test payment was voided"),
            Ok(payment) if payment.state == PaymentState::Captured => {
                eprintln!("warning: the test payment is captured; refund it in the provider's dashboard");
            }
            _ => eprintln!("warning: the test payment could not be voided; its page closes within an hour"),
        }
    }
}

/// Calls the provider until it answers, at most [`ATTEMPTS`] times, under the same idempotency key.
async fn repeat<T, F>(began: Timestamp, call: impl Fn(Attempt) -> F) -> Result<T, Failure>
where
    F: Future<Output = Result<T, ProviderError>>,
{
    let mut left = ATTEMPTS;
    loop {
        left -= 1;
        let attempt = Attempt {
            round: 0,
            round_began: began,
            now: now(),
        };
        match call(attempt).await {
            Err(ProviderError::Repeat { pause, .. }) if left > 0 => {
                sleep(pause.unwrap_or(Duration::from_secs(1)).min(MAX_PAUSE)).await;
            }
            answer => return answer.map_err(failure),
        }
    }
}

/// Fails if the payment is not in `state` after the call.
async fn expect(state: PaymentState, call: impl Future<Output = Result<Payment, Failure>>) -> Result<Payment, Failure> {
    let payment = call.await?;
    if payment.state == state {
        return Ok(payment);
    }
    let found = report::state(payment.state);
    Err(
        Failure::failed(format!("the payment is {found}, not {}", report::state(state)))
            .next("look at the payment in the provider's dashboard"),
    )
}

fn failure(error: ProviderError) -> Failure {
    let text = error.to_string();
    match error {
        ProviderError::Repeat { .. } => {
            Failure::unreachable(text).next("check this machine's connection and --api-url, then try again")
        }
        ProviderError::WrongSetting { .. } => {
            Failure::failed(text).next("copy the secret key again: https://dashboard.stripe.com/apikeys")
        }
        ProviderError::ReadFirst { .. } | ProviderError::NewRound { .. } => {
            Failure::failed(text).next("try again; the command then makes a new payment")
        }
        ProviderError::Refused { .. } => Failure::failed(text)
            .next("correct what the provider's answer names, in its dashboard, in `methods`, or with --currency"),
        ProviderError::WrongAmount { .. } => {
            Failure::failed(text).next("look at the payment in the provider's dashboard, and report this as a bug")
        }
    }
}

fn now() -> Timestamp {
    Timestamp(jiff::Timestamp::now().as_millisecond())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use std::pin::Pin;
    use std::sync::Mutex;

    use hyper::body::Bytes;
    use hyper::{Request, Response};
    use rotunda_payment_provider::{Provider, Reply, Settings};
    use rotunda_payments::stripe::StripeOptions;
    use rotunda_payments::transport::{Transport, TransportError};

    use super::*;
    use crate::args::Output;

    const KEY: &str = "sk_live_1";

    /// The fake provider in this process, and the paths of the requests that have changed something there.
    struct Account(Mutex<(Provider, Vec<String>)>);

    impl Transport for Account {
        fn send(
            &self,
            request: Request<Bytes>,
        ) -> Pin<Box<dyn Future<Output = Result<Response<Bytes>, TransportError>> + Send + '_>> {
            let form = request.uri().query().map(str::to_owned);
            let request = rotunda_payment_provider::Request {
                method: request.method().to_string(),
                path: request.uri().path().to_owned(),
                body: form.unwrap_or_else(|| String::from_utf8(request.body().to_vec()).unwrap()),
                authorization: Some(format!("Bearer {KEY}")),
                ..Default::default()
            };
            let (provider, changes) = &mut *self.0.lock().unwrap();
            let Reply::Answer { answer, .. } = provider.handle(now().0.unsigned_abs(), &request) else {
                panic!("no fault was ordered");
            };
            changes.extend((request.method == "POST").then_some(request.path));
            let response = Response::builder().status(answer.status).body(answer.body.into());
            Box::pin(async { Ok(response.unwrap()) })
        }
    }

    #[tokio::test]
    async fn a_live_key_only_creates_and_expires_a_session_in_each_currency() {
        let options = StripeOptions {
            cluster: CLUSTER.to_owned(),
            secret_key: Secret::new(KEY),
            webhook_secrets: Vec::new(),
            api_url: "https://stripe.invalid".to_owned(),
            requests_per_second: 25,
            account_requests_per_second: 25,
            methods: Vec::new(),
        };
        let arguments = PaymentsCheckArguments {
            config: None,
            provider: None,
            secret_key_file: Some("key".into()),
            webhook_secret_file: None,
            api_url: None,
            pay: false,
            listen: None,
            currency: ["HUF", "CZK", "KWD"].map(|code| code.parse().unwrap()).into(),
            live: true,
            output: Output::Table,
        };
        let mut settings = Settings::new(KEY);
        settings.managed_payments = true;
        let account = Arc::new(Account(Mutex::new((Provider::new(settings), Vec::new()))));
        let stripe = Arc::new(Stripe::new(options, account.clone()).strict());
        steps(&arguments, &stripe, &[], &mut Report::new(true)).await.unwrap();
        let changes = &account.0.lock().unwrap().1;
        let ends: Vec<_> = changes.iter().filter_map(|path| path.rsplit('/').next()).collect();
        assert_eq!(ends, ["sessions", "expire"].repeat(3));
    }
}
