//! Idempotency keys: which calls to a provider are the same call.
//!
//! Providers carry out one request for each key. So the key is a digest of what is to be done, not a random number: a
//! router that takes over after a crash computes the same one. The encoding must never change, because an instruction
//! of an older version may be repeated by a newer one.

use std::fmt;

use sha2::{Digest, Sha256};

use crate::payment::PaymentId;

/// Begins every digest, so that these keys are never equal to digests made for another purpose.
const DOMAIN: &str = "rotunda payment instruction 1";

/// Something that a provider is to do once.
#[derive(Clone, Copy, Debug)]
pub struct Instruction<'a> {
    /// Name of the cluster: several may use one account of a provider.
    pub cluster: &'a str,
    /// The payment it is about.
    pub payment: &'a PaymentId,
    /// What to do.
    pub step: Step<'a>,
}

/// A step in the life of a payment. Providers refuse a key that they know from another kind of request. Voiding a
/// payment can take two requests, so there are two steps for it: `Close` and `Void`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step<'a> {
    /// Create the payment.
    Create,
    /// Create the payment without the optional parts that the provider has refused.
    CreateReduced {
        /// Number of refusals so far.
        refusals: u8,
    },
    /// Take the authorised money.
    Capture,
    /// Close the page where the buyer pays.
    Close,
    /// Release the authorised money.
    Void,
    /// Return money for these lines of the order. Their sequence does not matter.
    Refund {
        /// See [`NewRefund::lines`](crate::payment::NewRefund::lines).
        lines: &'a [String],
    },
}

impl Instruction<'_> {
    /// The idempotency key for a round of this instruction.
    #[must_use]
    pub fn key(&self, round: u32) -> IdempotencyKey {
        IdempotencyKey(hex::encode(
            self.digest(self.cluster).chain_update(round.to_be_bytes()).finalize(),
        ))
    }

    /// Identifies the instruction in all of its rounds. The provider stores it with a refund, so that a later attempt
    /// finds the refund. The name of the cluster is not part of it: a cluster that was restored from a backup has
    /// another name and may have forgotten refunds, but must not make them a second time.
    #[must_use]
    pub fn mark(&self) -> String {
        hex::encode(self.digest("").finalize())
    }

    fn digest(&self, cluster: &str) -> Sha256 {
        let mut digest = Sha256::new();
        // Each text follows its length, so that no two instructions have the same bytes.
        let mut put = |text: &str| {
            digest.update((text.len() as u64).to_be_bytes());
            digest.update(text);
        };
        put(DOMAIN);
        put(cluster);
        put(&self.payment.order);
        put(&self.payment.number.to_string());
        match self.step {
            Step::Create => put("create"),
            Step::CreateReduced { refusals } => put(&format!("create after {refusals} refusals")),
            Step::Capture => put("capture"),
            Step::Close => put("close"),
            Step::Void => put("void"),
            Step::Refund { lines } => {
                put("refund");
                let mut lines: Vec<&String> = lines.iter().collect();
                lines.sort_unstable();
                lines.dedup();
                lines.into_iter().for_each(|line| put(line));
            }
        }
        digest
    }
}

/// An idempotency key: 64 hexadecimal digits.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct IdempotencyKey(String);

impl IdempotencyKey {
    /// The key as the provider gets it.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for IdempotencyKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn key(cluster: &str, order: &str, number: u32, step: Step<'_>, round: u32) -> String {
        let payment = PaymentId {
            order: order.to_owned(),
            number,
        };
        let instruction = Instruction {
            cluster,
            payment: &payment,
            step,
        };
        instruction.key(round).to_string()
    }

    fn lines(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    /// An instruction of an older version may be repeated by a newer one, under the same key.
    #[test]
    fn keys_never_change_between_versions() {
        assert_eq!(key("meridian", "7K2M-9QXP", 1, Step::Create, 0), CREATE);
        let lines = lines(&["a/0", "b/1"]);
        assert_eq!(
            key("meridian", "7K2M-9QXP", 1, Step::Refund { lines: &lines }, 2),
            REFUND
        );
    }
    const CREATE: &str = "d8adf0a3029def872dd4ae8bfcd7ae4b151b7dd15d605b115a204a209f75df7e";
    const REFUND: &str = "1dc755ffdd9f97b58e7b8c5932bff17832be2bcd0275c14590f59f3d7735ebf6";

    #[test]
    fn each_part_of_an_instruction_makes_another_key() {
        let (one, two, joined) = (lines(&["a", "b"]), lines(&["a"]), lines(&["ab"]));
        let keys = [
            key("c", "o", 1, Step::Create, 0),
            key("d", "o", 1, Step::Create, 0),
            key("c", "p", 1, Step::Create, 0),
            // Without lengths, cluster and order would run into each other.
            key("co", "", 1, Step::Create, 0),
            key("c", "o", 2, Step::Create, 0),
            key("c", "o", 1, Step::Create, 1),
            key("c", "o", 1, Step::Capture, 0),
            key("c", "o", 1, Step::Close, 0),
            key("c", "o", 1, Step::Void, 0),
            key("c", "o", 1, Step::Refund { lines: &one }, 0),
            key("c", "o", 1, Step::Refund { lines: &two }, 0),
            key("c", "o", 1, Step::Refund { lines: &joined }, 0),
            key("c", "o", 1, Step::Refund { lines: &[] }, 0),
        ];
        assert_eq!(keys.iter().collect::<BTreeSet<_>>().len(), keys.len());
    }

    #[test]
    fn refund_of_the_same_lines_in_another_order_is_the_same_refund() {
        let (one, other) = (lines(&["a/0", "b/1"]), lines(&["b/1", "a/0", "a/0"]));
        assert_eq!(
            key("c", "o", 1, Step::Refund { lines: &one }, 0),
            key("c", "o", 1, Step::Refund { lines: &other }, 0)
        );
    }

    #[test]
    fn the_mark_does_not_depend_on_the_name_of_the_cluster() {
        let payment = PaymentId {
            order: "o".to_owned(),
            number: 1,
        };
        let step = Step::Refund { lines: &[] };
        let [before, after] = ["museums", "museums-2"].map(|cluster| Instruction {
            cluster,
            payment: &payment,
            step,
        });
        assert_eq!(before.mark(), after.mark());
        assert_ne!(before.key(0), after.key(0));
    }
}
