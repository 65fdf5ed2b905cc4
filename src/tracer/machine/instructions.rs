//! The instructions that reveal the real world.

use super::Machine;
use super::clock::TICK_NANOS;
use crate::failure::Result;
use crate::sys;
use crate::sys::tracee::{Registers, Tracee};

/// The time stamp counter runs at 2 GHz.
const CYCLES_PER_NANOSECOND: u64 = 2;

impl Machine {
    /// Performs the `rdtsc`, `rdtscp` or `cpuid` at which a thread has faulted. Returns false for any other fault.
    pub(super) fn emulate_instruction(&mut self, tracee: Tracee) -> Result<bool> {
        if tracee.signal_code()? != libc::SI_KERNEL {
            return Ok(false);
        }

        let mut registers = tracee.registers()?;
        match tracee.read(registers.rip, 3).unwrap_or_default()[..] {
            [0x0f, 0x31, _] => {
                self.read_cycles(&mut registers);
                registers.rip += 2;
            }
            [0x0f, 0x01, 0xf9] => {
                self.read_cycles(&mut registers);
                registers.rcx = 0;
                registers.rip += 3;
            }
            [0x0f, 0xa2, _] => {
                let question = [registers.rax as u32, registers.rcx as u32];
                let answer = self.processor_features.entry(question).or_insert_with(|| visible_features(question));
                [registers.rax, registers.rbx, registers.rcx, registers.rdx] = answer.map(u64::from);
                registers.rip += 2;
            }
            _ => return Ok(false),
        }
        tracee.set_registers(&registers)?;
        Ok(true)
    }

    const fn read_cycles(&mut self, registers: &mut Registers) {
        self.clock.now += TICK_NANOS;
        let cycles = self.clock.now.wrapping_mul(CYCLES_PER_NANOSECOND);
        registers.rax = cycles & 0xffff_ffff;
        registers.rdx = cycles >> 32;
    }
}

/// Returns the result of `cpuid` without the number of the core, random numbers and transactional memory.
fn visible_features([leaf, subleaf]: [u32; 2]) -> [u32; 4] {
    const RDRAND: u32 = 1 << 30;
    const RDSEED: u32 = 1 << 18;
    const TRANSACTIONS: u32 = 1 << 11 | 1 << 4;
    const RDPID: u32 = 1 << 22;

    let [eax, ebx, ecx, edx] = sys::cpuid(leaf, subleaf);
    match (leaf, subleaf) {
        (1, _) => [eax, ebx & 0x00ff_ffff, ecx & !RDRAND, edx],
        (7, 0) => [eax, ebx & !(RDSEED | TRANSACTIONS), ecx & !RDPID, edx],
        (0xb | 0x1f | 0x8000_0026, _) => [eax, ebx, ecx, 0],
        (0x8000_001e, _) => [0, ebx & !0xff, ecx & !0xff, edx],
        _ => [eax, ebx, ecx, edx],
    }
}
