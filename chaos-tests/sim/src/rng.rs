//! The random numbers of a simulation, all derived from one seed. Each kind of choice draws from a stream of its own,
//! with a name. A new kind of choice therefore leaves the others as they are, and a failing scenario that `shrink` has
//! made smaller still fails in the same way.

use std::time::Duration;

use fastrand::Rng;

/// A stream of random numbers.
#[derive(Clone, Debug)]
pub struct SeededRng(Rng);

impl SeededRng {
    /// The stream called `name` of a seed.
    #[must_use]
    pub fn stream(seed: u64, name: &str) -> Self {
        // FNV-1a. The hash need not be strong, but it must never change: seeds and scenario files depend on it.
        let mut hash = 0xcbf2_9ce4_8422_2325_u64 ^ seed.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        for byte in name.bytes() {
            hash = (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3);
        }
        Self(Rng::with_seed(hash))
    }

    /// A stream for step `number` of something that consists of steps, such as a visit. It does not depend on what
    /// other steps draw.
    #[must_use]
    pub fn step(&self, number: u64) -> Self {
        Self::stream(self.0.get_seed(), &number.to_string())
    }

    /// Any number.
    pub fn number(&mut self) -> u64 {
        self.0.u64(..)
    }

    /// A number below `limit`, which is at least 1.
    pub fn below(&mut self, limit: usize) -> usize {
        self.0.usize(..limit.max(1))
    }

    /// True with a probability of `of` in a thousand.
    pub fn per_mille(&mut self, of: u32) -> bool {
        self.0.u32(..1000) < of
    }

    /// A number from `from` to `to`, both included.
    pub fn between(&mut self, from: u64, to: u64) -> u64 {
        self.0.u64(from..=to.max(from))
    }

    /// A duration from `from` to `to`, both included.
    pub fn duration(&mut self, from: Duration, to: Duration) -> Duration {
        let span = to.saturating_sub(from).as_nanos();
        let span = u64::try_from(span).unwrap_or(u64::MAX);
        from + Duration::from_nanos(self.0.u64(..=span))
    }

    /// One element of a slice; `None` if it is empty.
    pub fn pick<'a, T>(&mut self, of: &'a [T]) -> Option<&'a T> {
        (!of.is_empty()).then(|| &of[self.0.usize(..of.len())])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn streams_are_reproducible_and_differ_by_name_and_seed() {
        let draw = |seed, name| -> Vec<u64> {
            let mut rng = SeededRng::stream(seed, name);
            (0..8).map(|_| rng.number()).collect()
        };
        assert_eq!(draw(1, "net"), draw(1, "net"));
        assert_ne!(draw(1, "net"), draw(1, "disk"));
        assert_ne!(draw(1, "net"), draw(2, "net"));
        let rng = SeededRng::stream(1, "net");
        assert_eq!(rng.step(1).number(), rng.step(1).number());
        assert_ne!(rng.step(1).number(), rng.step(2).number());
    }
}
