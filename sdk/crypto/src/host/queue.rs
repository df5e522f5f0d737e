//! Lends a value to one task at a time, in the order of their arrival.
use super::Host;
use std::cell::{Cell, RefCell, RefMut};
use std::ops::{Deref, DerefMut};

pub struct Queue<T> {
    value: RefCell<T>,
    next_ticket: Cell<u64>,
    serving: Cell<u64>,
}

pub struct Turn<'a, T> {
    value: RefMut<'a, T>,
    serving: &'a Cell<u64>,
}

impl<T> Queue<T> {
    pub fn new(value: T) -> Self {
        Self { value: RefCell::new(value), next_ticket: Cell::new(0), serving: Cell::new(0) }
    }

    /// A waiting task never gives up its ticket, because tasks are only cancelled all at once.
    pub async fn turn(&self, host: &Host) -> Turn<'_, T> {
        let ticket = self.next_ticket.replace(self.next_ticket.get() + 1);
        host.until(|| self.serving.get() == ticket).await;
        Turn { value: self.value.borrow_mut(), serving: &self.serving }
    }

    pub fn is_idle(&self) -> bool {
        self.serving.get() == self.next_ticket.get()
    }
}

impl<T> Drop for Turn<'_, T> {
    fn drop(&mut self) {
        self.serving.update(|ticket| ticket + 1);
    }
}

impl<T> Deref for Turn<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> DerefMut for Turn<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.value
    }
}
