//! Runs the library's tasks within a step, until each of them waits for the host or for the clock.
//!
//! Only one task runs at a time, and it gives way only in `until`. Where it awaits `matrix-sdk-crypto`, which spawns
//! Tokio tasks of its own, the scheduler waits with it. Code between two waits for the host is therefore atomic.
use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;
use std::time::Instant;

struct Task {
    future: Pin<Box<dyn Future<Output = ()>>>,
    has_started: bool,
}

#[derive(Default)]
pub struct Scheduler {
    tasks: RefCell<Vec<Task>>,
    /// The task that was just polled waits in `until`.
    is_parked: Cell<bool>,
    /// A task has run in this pass, so the conditions of the others may have changed.
    has_progress: Cell<bool>,
    deadline: Cell<Option<Instant>>,
}

impl Scheduler {
    pub fn spawn(&self, work: impl Future<Output = ()> + 'static) {
        self.tasks.borrow_mut().push(Task { future: Box::pin(work), has_started: false });
    }

    /// Waits for a condition, which is tested in every step. It must be cheap, and read the clock only with `is_due`.
    pub async fn until(&self, mut condition: impl FnMut() -> bool) {
        poll_fn(|_| {
            if condition() {
                self.has_progress.set(true);
                return Poll::Ready(());
            }
            self.is_parked.set(true);
            Poll::Pending
        })
        .await
    }

    /// Returns true if the time has come. Otherwise the host is asked to wake the library then.
    pub fn is_due(&self, time: Instant) -> bool {
        let is_due = time <= Instant::now();
        if !is_due {
            self.deadline.set(Some(self.deadline.get().map_or(time, |earliest| earliest.min(time))));
        }
        is_due
    }

    /// Returns the next time for which a task waits.
    pub async fn run(&self) -> Option<Instant> {
        loop {
            self.has_progress.set(false);
            self.deadline.set(None);
            let mut waiting = Vec::new();
            for mut task in self.tasks.take() {
                if self.advance(&mut task).await.is_pending() {
                    waiting.push(task);
                }
            }
            self.tasks.borrow_mut().splice(..0, waiting); // before the tasks that this pass has spawned
            if !self.has_progress.get() {
                return self.deadline.get();
            }
        }
    }

    /// Runs a task until it ends or parks.
    async fn advance(&self, task: &mut Task) -> Poll<()> {
        if !std::mem::replace(&mut task.has_started, true) {
            self.has_progress.set(true);
        }
        poll_fn(|context| match (task.future.as_mut().poll(context), self.is_parked.take()) {
            (Poll::Pending, false) => Poll::Pending,
            (state, _) => Poll::Ready(state),
        })
        .await
    }

    pub fn cancel_all(&self) {
        self.is_parked.set(false);
        drop(self.tasks.take());
    }
}
