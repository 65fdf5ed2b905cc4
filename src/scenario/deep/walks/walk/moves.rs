//! The moves of a walk, each of which starts or ends a few faults around the replicas that were last active.

use partita_host::{DiskAccess, NodeId};
use partita_kernel::Span;

use super::{Action, Walk, locked};
use crate::deep::walks::faults::{Effect, LinkSet, TimedFault};
use crate::deep::walks::mood::Mood;

const MOST_BLOCKS: usize = 3;

/// Clocks drift by the tolerated bound, but by no more than this.
const LARGEST_DRIFT_PPB: u64 = 300_000_000;

#[derive(Clone, Copy)]
enum Move {
    BlockLinks,
    BlockKind,
    Restart,
    Stall,
    Unblock,
}

impl Walk<'_> {
    /// Only a kind that states a bound relies on the rates of its clocks.
    pub(super) fn plan_drift(&mut self) {
        let bound = self.subject.tolerance.drift_ppb;
        if self.dice.percent(if bound <= LARGEST_DRIFT_PPB { 60 } else { 10 }) {
            for node in (0..self.subject.replicas).map(NodeId) {
                let ppb = bound.min(LARGEST_DRIFT_PPB).cast_signed() * self.dice.pick(&[-1, 1]);
                self.plan_soon(Action::Start(Effect::Drift(node, ppb), self.subject.timeout.times(10)));
            }
        }
    }

    /// Isolates another minority in place of the last one, so that the system has to go on with another quorum.
    pub(super) fn rotate(&mut self, [first, second]: [NodeId; 2]) {
        let replicas = self.subject.replicas;
        let candidates = [first, first, second, self.last_server, self.any_replica()];
        let size = if self.dice.percent(65) { (replicas - 1) / 2 } else { self.dice.between(1, replicas / 2) };
        let mut minority: u32 = 1 << self.dice.pick(&candidates).0;
        while minority.count_ones() < size {
            let other = 1 << self.any_replica().0;
            if self.minority & other == 0 || self.dice.one_in(3) {
                minority |= other;
            }
        }

        if let Some(last) = self.isolation.take() {
            self.faults[last].end(self.simulation);
        }
        self.minority = 0;

        // Some turns isolate nobody, because a fast path or a recovery may need all replicas.
        if !self.dice.one_in(8) {
            self.isolation = self.block(minority, ((1 << replicas) - 1) & !minority, self.mood.scale.times(8));
            self.minority = minority;
        }
        self.plan_burst();
    }

    pub(super) fn make_move(&mut self, [first, second]: [NodeId; 2]) {
        let candidates = [first, first, second, self.any_replica(), self.last_server, self.last_victim];
        let node = self.dice.pick(&candidates);
        self.last_victim = node;
        let length = self.dice.share(self.mood.scale, 200, 3_000);

        let Mood { links, kinds, restarts, stalls, .. } = self.mood;
        let moves = [
            (Move::BlockLinks, links),
            (Move::BlockKind, kinds),
            (Move::Restart, restarts),
            (Move::Stall, stalls),
            (Move::Unblock, 1),
        ];
        let all = (1 << self.subject.replicas) - 1;
        let own = 1 << node.0;
        let peer = 1 << self.other_than(node).0;

        match self.dice.weighted(&moves) {
            Move::BlockLinks => {
                let others = self.dice.pick(&[peer, all & !own & !peer]);
                self.block(own, if others == 0 { peer } else { others }, length);
            }
            Move::BlockKind => {
                let (from, to) = self.dice.pick(&[(all, all), (own, all), (all, own), (all, all & !own)]);
                locked(&self.messages)
                    .block_kind(LinkSet { from, to, is_both_ways: false }, self.simulation.now() + length);
            }
            Move::Restart => {
                let downtime = if self.dice.percent(15) { length } else { Span::ZERO };
                let keeps_unsynced = self.dice.percent(30);
                self.start(Effect::Crash { node, keeps_unsynced }, downtime);
            }
            Move::Stall => {
                let errors = Effect::DiskErrors(node, self.dice.pick(&[DiskAccess::Reads, DiskAccess::Writes]));
                let effect =
                    self.dice.pick(&[Effect::Pause(node), Effect::DiskStall(node), Effect::DiskStall(node), errors]);
                self.start(effect, length);
            }
            Move::Unblock => self.end_blocks(0),
        }
    }

    /// Cuts or clogs the links between two sets of replicas, in one direction or in both.
    fn block(&mut self, near: u32, far: u32, length: Span) -> Option<usize> {
        self.end_blocks(MOST_BLOCKS - 1);
        let (from, to) = self.dice.pick(&[(near, far), (far, near)]);
        let links = LinkSet { from, to, is_both_ways: !self.dice.percent(self.mood.one_way) };
        let effect = if self.dice.percent(self.mood.clog) { Effect::Clog(links) } else { Effect::Cut(links) };
        self.start(effect, length)
    }

    /// Ends all blocks but the newest ones.
    fn end_blocks(&mut self, kept: usize) {
        self.faults
            .iter_mut()
            .rev()
            .filter(|it| it.is_active_block())
            .skip(kept)
            .for_each(|it| it.end(self.simulation));
    }

    /// Starts a fault if the kind tolerates it, and returns its place.
    pub(super) fn start(&mut self, effect: Effect, length: Span) -> Option<usize> {
        if !effect.is_tolerated(self.subject, self.simulation) {
            return None;
        }

        let place = self.faults.len();
        self.faults.push(TimedFault::start(effect, place + 1, self.simulation));
        self.plan(length, Action::End(place));
        Some(place)
    }
}
