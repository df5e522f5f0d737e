//! Exponential backoff for retries.
use std::time::Duration;

pub struct Backoff {
    pub base: Duration,
    pub cap: Duration,
}

impl Backoff {
    pub const fn from_millis(base: u64, cap: u64) -> Self {
        Self { base: Duration::from_millis(base), cap: Duration::from_millis(cap) }
    }

    /// Returns `base`, doubled for each earlier attempt, up to `cap`.
    pub fn delay(&self, earlier_attempts: u32) -> Duration {
        self.base.saturating_mul(2_u32.saturating_pow(earlier_attempts)).min(self.cap)
    }

    /// Returns the delay, and counts the attempt.
    pub fn next(&self, attempts: &mut u32) -> Duration {
        let delay = self.delay(*attempts);
        *attempts = attempts.saturating_add(1);
        delay
    }
}
