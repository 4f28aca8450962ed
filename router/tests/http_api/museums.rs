//! The example catalogues of `deploy/config/museums` sell and admit as the museums that they are modelled on. Each has
//! a script in `museums/`, written from those museums' rules. A line is a step, and after `=>` its expected result:
//!
//! | step | result |
//! |---|---|
//! | `venue ID`, `now 2027-01-05T10:00` | none. All times are local |
//! | `times PRODUCT DAY` | the starts of up to four slots, else the first and the last; or `none` |
//! | `places SLOT` | the vacancies, and when more go on sale |
//! | `buy WORD...` | the total of the paid order, or the refusal |
//! | `scan [ticket=0] [door=ID] [products=ID]` | the verdict on a ticket of the last order, and the visitor's name |
//! | `exit`, `cancel`, `move SLOT` | the verdict; the refunded amount; `moved`. Or the refusal |
//!
//! A slot is `general@2027-01-05T10:00`. The words of `buy` are slots, `UNIT:QUANTITY`, `+GOOD`, `pax=N` and `amount=N`
//! for the previous line, `bundle=ID`, `name=TEXT` and `QUESTION=ANSWER`. With `counter` before it, staff do a step.

use jiff::civil::DateTime;
use jiff::{Timestamp, Zoned};
use rotunda_payments::payment::PaymentState;
use rotunda_protocol::version::RULES_V4;
use rotunda_router::config::Config;
use serde_json::{Value, json};

use crate::fake_cluster::START;
use crate::test_router::{ADMIN, TestRouter, config, key};

macro_rules! museums {
    ($($name:ident)*) => {
        $(#[tokio::test]
        async fn $name() {
            run(&stringify!($name).replace('_', "-")).await;
        })*
    };
}

museums!(grand_palace royal_gallery river_galleries red_fortress park_avenue cartoon_house canal_house airfield small_museums city_pass
    discovery_dome farmstead_hill prison_isle swan_crag salt_deep);

/// Imports the export of a network.
pub(crate) async fn assert_export_changes_nothing(router: &TestRouter, network: &str) {
    let (admin, path) = (
        [("authorization", ADMIN)],
        format!("/v1/admin/network?network={network}"),
    );
    let exported = router.request("GET", &path, &admin, String::new()).await;
    let exported = String::from_utf8(exported.body.to_vec()).unwrap();
    let imported = router.put("/v1/admin/network", &admin, exported.clone()).await.json();
    assert_eq!(imported["changed"], false, "{imported}\n{exported}");
}

async fn run(name: &str) {
    let read = |path: String| std::fs::read_to_string(format!("{}/{path}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let keys = tempfile::tempdir().unwrap();
    let keys = keys.path().join("contact-keys");
    rotunda_contacts::key_file::add_key(&keys, "2026-11-22").unwrap();
    let settings = Config {
        contact_keys_file: Some(keys),
        ..config()
    };
    let mut story = Story {
        router: TestRouter::empty(settings.clone()),
        settings,
        file: read(format!("../deploy/config/museums/{name}.yaml")),
        now: START.parse().unwrap(),
        venue: Value::Null,
        order: Value::Null,
        is_staff: false,
        requests: 0,
    };
    story.router.cluster.raise_version(RULES_V4);
    story.import().await;
    assert_export_changes_nothing(&story.router, name).await;
    let mut wrong = Vec::new();
    for (number, line) in (1..).zip(read(format!("tests/http_api/museums/{name}.txt")).lines()) {
        let (step, expected) = line.split_once("=>").unwrap_or((line, ""));
        let words: Vec<&str> = step.split_whitespace().collect();
        story.is_staff = words.first() == Some(&"counter");
        let found = story.step(&words[usize::from(story.is_staff)..]).await;
        if found.as_deref().unwrap_or_else(|problem| text(&problem["code"])) != expected.trim() {
            wrong.push(format!(
                "{name}.txt:{number}: {line}\n    but: {}",
                found.unwrap_or_else(|problem| problem.to_string())
            ));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

struct Story {
    router: TestRouter,
    settings: Config,
    file: String,
    now: Timestamp,
    venue: Value,
    /// The last order that was paid.
    order: Value,
    is_staff: bool,
    requests: u32,
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text"))
}

impl Story {
    /// An import also plans the slots of the coming days, as a leader does every night.
    async fn import(&self) {
        let imported = self
            .router
            .put("/v1/admin/network", &[("authorization", ADMIN)], self.file.clone())
            .await;
        assert_eq!(imported.status, 200, "{:?}", imported.body);
    }

    async fn send(&mut self, method: &str, path: &str, body: Value) -> Result<Value, Value> {
        self.requests += 1;
        let key = key(self.requests);
        let mut headers = vec![("content-type", "application/json"), ("idempotency-key", &key)];
        headers.extend(self.is_staff.then_some(("authorization", ADMIN)));
        let body = if body.is_null() {
            String::new()
        } else {
            body.to_string()
        };
        let answer = self.router.request(method, path, &headers, body).await;
        if answer.status.is_success() {
            Ok(answer.json())
        } else {
            Err(answer.json())
        }
    }

    fn local(&self, time: &str) -> Zoned {
        time.parse::<DateTime>()
            .unwrap()
            .in_tz(text(&self.venue["time_zone"]))
            .unwrap()
    }

    fn slot_id(&self, slot: &str) -> String {
        format!("{slot}{}", self.local(slot.split_once('@').unwrap().1).strftime("%:z"))
    }

    async fn slots(&mut self, product: &str, day: &str) -> Result<Vec<Value>, Value> {
        let venue = text(&self.venue["id"]);
        let path = format!("/v1/venues/{venue}/availability?product={product}&from={day}&to={day}");
        Ok(self.send("GET", &path, Value::Null).await?["slots"]
            .as_array()
            .unwrap()
            .clone())
    }

    async fn step(&mut self, words: &[&str]) -> Result<String, Value> {
        let order = format!("/v1/orders/{}", self.order["id"].as_str().unwrap_or_default());
        match *words {
            [] | ["#", ..] => {}
            ["venue", id] => self.venue = self.send("GET", &format!("/v1/venues/{id}"), Value::Null).await?,
            ["now", time] => {
                let then = self.local(time).timestamp();
                let minutes = then.duration_since(self.now).as_mins();
                assert!(minutes >= 0, "{time} is in the past");
                self.router.cluster.advance(minutes);
                self.now = then;
                if minutes > 24 * 60 {
                    // A new router has no copies from before the jump.
                    self.router = self.router.second_router(&self.settings);
                    self.import().await;
                }
            }
            ["times", product, day] => {
                let slots = self.slots(product, day).await?;
                let times: Vec<_> = slots.iter().map(|slot| &text(&slot["starts_at"])[11..16]).collect();
                return Ok(match times[..] {
                    [] => "none".to_owned(),
                    [first, _, _, _, .., last] => format!("{first}..{last}"),
                    _ => times.join(" "),
                });
            }
            ["places", slot] => {
                let (product, start) = slot.split_once('@').unwrap();
                let slots = self.slots(product, &start[..10]).await?;
                let slot = slots
                    .iter()
                    .find(|found| found["id"] == self.slot_id(slot))
                    .unwrap_or(&Value::Null);
                let more = slot["on_sale_at"].as_str().map(|time| format!(" until {time:.16}"));
                return Ok(format!("{}{}", slot["vacancies"], more.unwrap_or_default()));
            }
            ["buy", ref words @ ..] => return self.buy(words).await,
            ["scan", ref words @ ..] => return self.scan("entry", words).await,
            ["exit"] => return self.scan("exit", &[]).await,
            ["cancel"] => {
                let before = self.router.provider.kept();
                self.send("POST", &format!("{order}/cancel"), Value::Null).await?;
                return Ok((before - self.router.provider.kept()).to_string());
            }
            ["move", slot] => {
                self.send(
                    "POST",
                    &format!("{order}/rebook"),
                    json!({ "slot": self.slot_id(slot) }),
                )
                .await?;
                return Ok("moved".to_owned());
            }
            _ => panic!("unknown step {words:?}"),
        }
        Ok(String::new())
    }

    /// The request of an order, and the name and answers for it.
    fn request(&self, words: &[&str]) -> (Value, Value) {
        let (mut slots, mut lines, mut answers) = (Vec::new(), Vec::<Value>::new(), json!({}));
        for word in words {
            if let Some((field, written)) = word.split_once('=') {
                let value = written.parse().unwrap_or_else(|_| json!(written));
                match (field, lines.last_mut()) {
                    ("pax", Some(line)) => line[field] = value,
                    ("amount", Some(line)) => {
                        line[field] = json!({ "amount": value, "currency": self.venue["currency"] })
                    }
                    _ => answers[field] = value,
                }
            } else if word.contains('@') {
                slots.push(self.slot_id(word));
            } else if let Some((unit, quantity)) = word.split_once(':') {
                lines.push(json!({ "slot": slots.last(), "unit": unit, "quantity": quantity.parse::<u32>().unwrap() }));
            } else {
                lines.push(json!({ "good": word.strip_prefix('+').unwrap() }));
            }
        }
        let (goods, lines): (Vec<_>, Vec<_>) = lines.into_iter().partition(|line| line["good"].is_string());
        let units: Value = lines
            .iter()
            .map(|line| (text(&line["unit"]), line["quantity"].clone()))
            .collect();
        let mut request = match &answers["bundle"] {
            Value::Null => json!({ "venue": self.venue["id"], "lines": lines, "goods": goods }),
            bundle => json!({ "bundle": bundle, "units": units, "slots": slots }),
        };
        request["channel"] = if self.is_staff { "counter" } else { "web" }.into();
        (request, answers)
    }

    async fn buy(&mut self, words: &[&str]) -> Result<String, Value> {
        let (request, given) = self.request(words);
        let order = self.send("POST", "/v1/orders", request).await?;
        let path = |step: &str| format!("/v1/orders/{}/{step}", text(&order["id"]));
        if given.as_object().unwrap().keys().any(|field| field != "bundle") {
            let empty = self.send("GET", &path("answers"), Value::Null).await?;
            let filled = empty["forms"].as_array().unwrap().iter().map(|form| {
                let ids = form["questions"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .map(|question| text(&question["id"]));
                let answers: Value = ids.map(|id| (id, given[id].clone())).collect();
                let name = (form["asks_name"] == true).then_some(&given["name"]);
                (text(&form["id"]), json!({ "name": name, "answers": answers }))
            });
            self.send("PUT", &path("answers"), json!({ "forms": filled.collect::<Value>() }))
                .await?;
        }
        let is_due = order["total"]["amount"] != 0;
        if is_due && !self.is_staff {
            let payment = json!({ "return_url": "https://tickets.example.org/thanks" });
            let begun = self.send("POST", &path("payments"), payment).await?;
            let number = text(&begun["redirect_url"])
                .rsplit('/')
                .next()
                .unwrap()
                .parse()
                .unwrap();
            self.router
                .provider
                .set(number, PaymentState::Authorised { capture_before: None });
        }
        let payment = (is_due && self.is_staff).then(|| json!({ "payment": { "method": "card" } }));
        self.order = self.send("POST", &path("confirm"), payment.into()).await?;
        assert_eq!(self.order["status"], "done", "{}", self.order);
        Ok(self.order["total"]["amount"].to_string())
    }

    async fn scan(&mut self, direction: &str, words: &[&str]) -> Result<String, Value> {
        let mut scan = json!({ "venue": self.venue["id"], "ticket": self.order["tickets"][0]["id"], "gate": "main",
            "device": "one", "device_seq": self.requests, "direction": direction });
        for (field, value) in words.iter().map(|word| word.split_once('=').unwrap()) {
            scan[field] = match field {
                "ticket" => self.order["tickets"][value.parse::<usize>().unwrap()]["id"].clone(),
                "products" => json!([value]),
                _ => json!(value),
            };
        }
        self.is_staff = true;
        let scanned = self.send("POST", "/v1/admissions", scan).await?;
        Ok(match (text(&scanned["result"]), scanned["visitor"]["name"].as_str()) {
            ("rejected", _) => text(&scanned["reason"]).to_owned(),
            ("accepted", Some(name)) => format!("accepted {name}"),
            (result, _) => result.to_owned(),
        })
    }
}
