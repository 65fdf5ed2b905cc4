//! The sizes of a request and of its reply, in a unit of the user's choice, such as bytes or tokens.

use partita_kernel::Span;

/// One of the two sizes that a request carries.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SizeKind {
    Request,
    Reply,
}

impl SizeKind {
    pub const ALL: [Self; 2] = [Self::Request, Self::Reply];
}

/// Both sizes, with about seven significant digits. They are 1 by default, which is stored as zero.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct RequestSizes(pub(super) u64);

const ONE: u32 = 1_f32.to_bits();

impl RequestSizes {
    pub fn new(request: f32, reply: f32) -> Self {
        Self(u64::from(request.to_bits() ^ ONE) | u64::from(reply.to_bits() ^ ONE) << u32::BITS)
    }

    pub const fn get(self, kind: SizeKind) -> f32 {
        f32::from_bits((self.0 >> (kind as u32 * u32::BITS)) as u32 ^ ONE)
    }

    /// Returns the larger of each size.
    #[must_use]
    pub fn largest(self, other: Self) -> Self {
        let [request, reply] = SizeKind::ALL.map(|kind| self.get(kind).max(other.get(kind)));
        Self::new(request, reply)
    }

    /// Multiplies the time for one unit by a size.
    pub fn time_for(self, kind: SizeKind, per_unit: Span) -> Span {
        Span::from_nanos((per_unit.as_nanos() as f64 * f64::from(self.get(kind)) + 0.5) as u64)
    }
}
