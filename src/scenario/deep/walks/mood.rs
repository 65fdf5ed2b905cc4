//! The rates of one walk. Each walk draws its own, because faults hide each other and no single mix finds every bug.

use partita_kernel::Span;

use super::subject::Subject;
use crate::deep::dice::FastDice;

/// Probabilities are in percent, and times in thousandths of `scale`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mood {
    /// The time that the system needs to react to a fault.
    pub(super) scale: Span,
    pub(super) turns: u32,
    /// The usual time after which a turn ends at the latest.
    pub(super) pace: u64,
    /// The probabilities that a step of the protocol, an answer or a new leader ends a turn.
    pub(super) turn_at_message: u64,
    pub(super) turn_at_answer: u64,
    pub(super) turn_at_leader: u64,
    /// The probability that a replica restarts right after a step of the protocol.
    pub(super) restart_at_message: u64,
    /// The probability that a turn isolates another minority.
    pub(super) rotation: u64,
    /// The probabilities that a block has only one direction, and that a move comes without delay.
    pub(super) one_way: u64,
    pub(super) at_once: u64,
    /// The probability that an operation goes to an isolated replica.
    pub(super) asks_minority: u64,
    /// The most operations that a turn starts at once.
    pub(super) burst: u32,
    /// The probability of each further move in a turn.
    pub(super) further_move: u64,

    /// The weights of the moves.
    pub(super) links: u64,
    pub(super) kinds: u64,
    pub(super) restarts: u64,
    pub(super) stalls: u64,
    /// The probability that a block holds its messages instead of losing them.
    pub(super) clog: u64,

    /// The probability that a kind of message is unreliable throughout the walk.
    pub(super) unreliable_kinds: u64,
    /// The probabilities that a rare message is lost, a little late, parked until a later round, or copied.
    pub(super) loss: u64,
    pub(super) jitter: u64,
    pub(super) parking: u64,
    pub(super) copies: u64,
    /// The probability that a parked message arrives when its receiver takes a step of the protocol.
    pub(super) release: u64,

    /// The probability that a turn starts operations, and the time between the other operations.
    pub(super) operations_at_turn: u64,
    pub(super) load_interval: u64,
    pub(super) writes: u64,
    /// The probability that an answer is followed at once by a read elsewhere.
    pub(super) echo: u64,
    pub(super) appends: bool,
    pub(super) keys: u32,
}

impl Mood {
    pub(super) fn draw(subject: &Subject<'_>, dice: &mut FastDice) -> Self {
        // The probe may have missed a slow recovery, so a longer timer is more likely to matter than a shorter one.
        let timers = subject.other_scales.iter().map(|&it| (it, if it > subject.main_scale { 3 } else { 1 }));
        let scales: Vec<_> = timers.chain([(subject.main_scale, 10)]).collect();

        Self {
            scale: dice.weighted(&scales),
            turns: dice.pick(&[6, 12, 24]),
            pace: dice.pick(&[1500, 3000]),
            turn_at_message: dice.pick(&[0, 3, 6, 15]),
            turn_at_answer: dice.pick(&[40, 70, 100]),
            turn_at_leader: dice.pick(&[0, 20, 50]),
            restart_at_message: dice.pick(&[0, 0, 4, 12]),
            rotation: dice.pick(&[40, 100, 100, 100, 100]),
            one_way: dice.pick(&[0, 0, 0, 30]),
            at_once: dice.pick(&[50, 90]),
            asks_minority: dice.pick(&[20, 40, 55]),
            burst: dice.pick(&[1, 3, 4]),
            further_move: dice.pick(&[0, 20, 45]),
            links: dice.pick(&[4, 12]),
            kinds: dice.pick(&[0, 3, 9]),
            restarts: dice.pick(&[0, 4, 12]),
            stalls: dice.pick(&[0, 2]),
            clog: dice.pick(&[0, 0, 30]),
            unreliable_kinds: dice.pick(&[0, 0, 0, 0, 25]),
            loss: dice.pick(&[0, 0, 0, 15, 35]),
            jitter: dice.pick(&[0, 20, 70]),
            parking: dice.pick(&[0, 0, 0, 10, 25]),
            copies: dice.pick(&[0, 10, 50]),
            release: dice.pick(&[10, 25]),
            operations_at_turn: dice.pick(&[70, 100]),
            load_interval: dice.pick(&[700, 2500]),
            writes: dice.pick(&[30, 50, 70]),
            echo: dice.pick(&[0, 20]),
            appends: subject.operations.contains(&"append") || subject.may_append && dice.percent(75),
            keys: if subject.may_use_two_keys { dice.pick(&[1, 1, 1, 2]) } else { 1 },
        }
    }
}
