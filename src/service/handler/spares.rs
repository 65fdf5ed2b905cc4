//! The boxes of ended requests and strands, for the next ones.

/// The most boxes that are kept, so that a backlog frees its memory when it drains.
const MOST: usize = 16;

/// A stack of boxes. The one that was freed last is still in the processor's cache, while the allocator would first hand out the rest
/// of its page.
#[derive(Clone, Debug)]
pub(super) struct SpareBoxes<T>(Vec<Box<T>>);

impl<T> SpareBoxes<T> {
    pub(super) const fn new() -> Self {
        Self(Vec::new())
    }

    #[inline(always)]
    pub(super) fn boxed(&mut self, value: T) -> Box<T> {
        let Some(mut spare) = self.0.pop() else { return Box::new(value) };
        *spare = value;
        spare
    }

    #[inline]
    pub(super) fn keep(&mut self, spare: Box<T>) {
        if self.0.len() < MOST {
            self.0.push(spare);
        }
    }
}
