//! The loops that wait for another thread without a system call.
//!
//! The watchdog finds such a loop at a real time, so that time must leave no mark. A loop counts only if a round of it changes neither
//! a register nor memory. The thread is then moved to one fixed point of the loop, and sleeps until another thread has run.

use std::fs::File;
use std::os::unix::fs::FileExt;

use partita_kernel::stable_hash;

use super::Machine;
use super::thread::State;
use crate::calls::mappings::mappings;
use crate::failure::Result;
use crate::sys::PAGE_BYTES;
use crate::sys::tracee::{Registers, Tracee, Until};

/// The search gives up on a loop with more instructions.
const LONGEST_LOOP: usize = 8_000;

/// The registers may repeat this often within one round.
const MOST_FALSE_ROUNDS: usize = 4;

/// The least sleep of a spinning thread. It grows while the spin lasts, because each look at the thread is costly.
const SHORTEST_SLEEP_NANOS: u64 = 1_000_000;
const LONGEST_SLEEP_NANOS: u64 = 20_000_000;

/// The bits of an entry of `pagemap` for a page that is in memory or swapped out.
const IS_USED: u64 = 0b11 << 62;

/// The instruction pointer, and then the other general registers.
type Position = [u64; 17];

/// A loop in which a thread has been found.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Spin {
    resting_point: Position,
    length: usize,
}

impl Spin {
    /// The resting point is the lowest position that the round passes once, whichever position it starts from.
    fn of_round(round: &[Position]) -> Self {
        let mut sorted = round.to_vec();
        sorted.sort_unstable();
        let rarest = sorted.chunk_by(|a, b| a == b).min_by_key(|equal| equal.len()).expect("a round has a step");
        Self { resting_point: rarest[0], length: round.len() }
    }
}

const fn position_of(registers: &Registers) -> Position {
    let &Registers { rip, rax, rbx, rcx, rdx, rsi, rdi, rbp, rsp, r8, r9, r10, r11, r12, r13, r14, r15, .. } =
        registers;
    [rip, rax, rbx, rcx, rdx, rsi, rdi, rbp, rsp, r8, r9, r10, r11, r12, r13, r14, r15]
}

/// Hashes the vector registers of a thread, and all memory that it could have changed.
fn fingerprint(tracee: Tracee) -> Result<u64> {
    let page_map = File::open(format!("/proc/{}/pagemap", tracee.0))?;
    let mut hash = stable_hash(&tracee.vector_registers()?);

    for mapping in mappings(tracee.0)?.into_iter().filter(|mapping| mapping.is_writable) {
        // A heap may reserve gigabytes that it has never touched.
        let mut entries = vec![0_u64; ((mapping.addresses.end - mapping.addresses.start) / PAGE_BYTES) as usize];
        page_map.read_exact_at(bytemuck::cast_slice_mut(&mut entries), mapping.addresses.start / PAGE_BYTES * 8)?;

        let mut address = mapping.addresses.start;
        for pages in entries.chunk_by(|a, b| (a & IS_USED == 0) == (b & IS_USED == 0)).flat_map(|it| it.chunks(256)) {
            let length = pages.len() as u64 * PAGE_BYTES;
            if pages[0] & IS_USED != 0 {
                hash = stable_hash(&(hash, tracee.read(address, length as usize).unwrap_or_default()));
            }
            address += length;
        }
    }
    Ok(hash)
}

impl Machine {
    /// Steps through a thread that the watchdog has stopped. If it spins, it is left at the resting point of its loop.
    pub(super) fn is_spinning(&mut self, tracee: Tracee, is_thorough: bool) -> Result<bool> {
        let known = self.thread(tracee).known_spin;
        let longest = match known {
            Some(spin) if !is_thorough => spin.length,
            _ => LONGEST_LOOP,
        };

        let Some(mut round) = self.step_through_round(tracee, longest)? else { return Ok(false) };
        if known != Some(Spin::of_round(&round)) {
            let Some(verified) = self.step_through_idle_round(tracee, longest)? else { return Ok(false) };
            round = verified;
        }

        let spin = Spin::of_round(&round);
        for &position in round.iter().take_while(|&&position| position != spin.resting_point) {
            if !self.step_instruction(tracee, position)? {
                return Ok(false);
            }
        }
        self.thread(tracee).known_spin = Some(spin);
        Ok(true)
    }

    /// Steps until memory and all registers are as before, and returns the positions on the way.
    fn step_through_idle_round(&mut self, tracee: Tracee, longest: usize) -> Result<Option<Vec<Position>>> {
        let before = fingerprint(tracee)?;
        let mut round = Vec::new();
        for _ in 0..MOST_FALSE_ROUNDS {
            let Some(part) = self.step_through_round(tracee, longest)? else { break };
            round.extend(part);
            if fingerprint(tracee)? == before {
                return Ok(Some(round));
            }
        }
        Ok(None)
    }

    /// Steps until the general registers are as before, and returns the positions on the way.
    fn step_through_round(&mut self, tracee: Tracee, longest: usize) -> Result<Option<Vec<Position>>> {
        let mut round = vec![position_of(&tracee.registers()?)];
        while round.len() <= longest && self.step_instruction(tracee, round[round.len() - 1])? {
            match position_of(&tracee.registers()?) {
                position if position == round[0] => return Ok(Some(round)),
                position => round.push(position),
            }
        }
        Ok(None)
    }

    /// Executes the instruction at the thread's position, and returns whether that was possible.
    fn step_instruction(&mut self, tracee: Tracee, [address, ..]: Position) -> Result<bool> {
        // A step must neither make a system call nor push the flag for stepping.
        if let [0x0f, 0x05] | [0x9c, _] = tracee.read(address, 2).unwrap_or_default()[..] {
            return Ok(false);
        }

        // An instruction that faults does so again when the thread resumes.
        tracee.resume(Until::NextInstruction, 0)?;
        Ok(libc::WSTOPSIG(self.next_stop(tracee, false)?) == libc::SIGTRAP)
    }

    pub(super) fn rest_spinning_thread(&mut self, tracee: Tracee) {
        let now = self.clock.now;
        let thread = self.thread(tracee);
        let spun = now - *thread.spinning_since.get_or_insert(now);
        thread.state =
            State::Spinning { not_before: now + (spun / 8).clamp(SHORTEST_SLEEP_NANOS, LONGEST_SLEEP_NANOS) };
    }

    /// Lets the spinning threads look at their memory again, because another thread is about to run.
    pub(super) fn release_spinning_threads(&mut self) {
        for thread in self.threads.values_mut() {
            if let State::Spinning { not_before } = thread.state {
                thread.state = State::Delayed(not_before);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_resting_point_does_not_depend_on_the_start_of_the_round() {
        let mut round = [5, 1, 7, 1, 3].map(|address| [address; 17]);
        for _ in 0..round.len() {
            assert_eq!(Spin::of_round(&round), Spin { resting_point: [3; 17], length: 5 });
            round.rotate_left(1);
        }
    }
}
