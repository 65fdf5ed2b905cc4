//! A system call at which a thread has stopped, and the ways to let the kernel perform it.
//!
//! The tracer has no model of pipes, epoll or locks. It asks the kernel whether a call would block, by running the call with a
//! pending interrupt: the call then finishes, or returns a restart code at once.

use syscalls::Sysno;

use crate::failure::{Result, Unsupported, refuse};
use crate::machine::Machine;
use crate::machine::clock::Deadline;
use crate::machine::thread::{Interest, Reason, State};
use crate::sys::Pid;
use crate::sys::tracee::{Registers, Tracee};

/// The kernel's `ERESTARTSYS` and `ERESTARTNOHAND`, which processes never see.
pub const RESTART_WITH_SA_RESTART: i64 = -512;
pub const RESTART_UNLESS_HANDLED: i64 = -514;

/// The number that makes the kernel skip a call, and never restart it.
const NO_CALL: u64 = u64::MAX;

const SYSCALL_INSTRUCTION: [u8; 2] = [0x0f, 0x05];
const SYSCALL_STOP: i32 = libc::SIGTRAP | 0x80;

pub const fn is_restart_code(result: i64) -> bool {
    matches!(result, -516..=-512) || result == -libc::EINTR as i64
}

/// The decision about a system call.
pub enum Outcome {
    /// The process gets this result. If the kernel has not performed the call yet, it never does.
    Answer(i64),
    AnswerAfter {
        result: i64,
        nanos: u64,
    },
    /// As `AnswerAfter`, for a thread that has nothing to do but ask again.
    Yield {
        result: i64,
        nanos: u64,
    },
    /// The kernel performs the call, which cannot block and whose result needs no correction.
    Pass,
    /// As `Pass`, for a call that creates, replaces or ends a thread.
    Proceed,
    /// The thread makes the call again, for the rest of its bytes.
    Repeat,
    /// The thread makes the call again once it has left this state.
    Postpone(State),
    Wait {
        reason: Reason,
        result_at_deadline: i64,
    },
    WaitToExit,
}

pub const SUCCESS: Outcome = Outcome::Answer(0);

#[derive(Debug)]
pub struct Call {
    pub tracee: Tracee,
    pub process: Pid,
    pub number: Sysno,
    pub arguments: [u64; 6],
    /// The deadline, once it is known. A repeated call keeps it.
    pub deadline: Option<Deadline>,
    /// The bytes that earlier parts of a long write or read have moved.
    pub transferred: u64,
    /// Whether a slow disk has already held it up.
    pub was_delayed: bool,
    pub is_executed: bool,
    /// The code with which the kernel has declined to wait.
    pub restart_code: Option<i64>,
    registers: Registers,
}

fn with_call(registers: &Registers, number: Sysno, arguments: &[u64]) -> Registers {
    let mut changed = Registers { orig_rax: number.id() as u64, ..*registers };
    let places =
        [&mut changed.rdi, &mut changed.rsi, &mut changed.rdx, &mut changed.r10, &mut changed.r8, &mut changed.r9];
    for (place, &argument) in places.into_iter().zip(arguments) {
        *place = argument;
    }
    changed
}

impl Call {
    pub fn at_stop(tracee: Tracee, process: Pid, repeated: Option<&Self>) -> Result<Self> {
        let registers = tracee.registers()?;
        let Some(number) = Sysno::new(registers.orig_rax as usize) else {
            return refuse(Unsupported::UnknownCall(registers.orig_rax));
        };
        let repeated = repeated.filter(|earlier| earlier.number == number);
        Ok(Self {
            tracee,
            process,
            number,
            arguments: [registers.rdi, registers.rsi, registers.rdx, registers.r10, registers.r8, registers.r9],
            deadline: repeated.and_then(|earlier| earlier.deadline),
            transferred: repeated.map_or(0, |earlier| earlier.transferred),
            was_delayed: repeated.is_some_and(|earlier| earlier.was_delayed),
            is_executed: false,
            restart_code: None,
            registers,
        })
    }

    /// Returns an argument of the C type `int`.
    pub const fn int(&self, index: usize) -> i32 {
        self.arguments[index] as i32
    }

    /// Makes the kernel perform another call instead. The thread gets its own registers back afterwards.
    pub fn replace(&self, number: Sysno, arguments: &[u64]) -> Result<()> {
        Ok(self.tracee.set_registers(&with_call(&self.registers, number, arguments))?)
    }

    pub fn replace_argument(&self, index: usize, value: u64) -> Result<()> {
        let mut arguments = self.arguments;
        arguments[index] = value;
        self.replace(self.number, &arguments)
    }

    pub fn skip(&self) -> Result<()> {
        Ok(self.tracee.set_registers(&Registers { orig_rax: NO_CALL, ..self.registers })?)
    }

    /// Sets the result. A call that has already moved some bytes reports those instead of an error.
    pub fn answer(&self, result: i64) -> Result<()> {
        let result = if self.transferred > 0 { self.transferred + result.max(0) as u64 } else { result as u64 };
        Ok(self.tracee.set_registers(&Registers { orig_rax: NO_CALL, rax: result, ..self.registers })?)
    }

    pub fn leave_interrupted(&self, restart_code: i64) -> Result<()> {
        Ok(self.tracee.set_registers(&Registers { rax: restart_code as u64, ..self.registers })?)
    }

    /// Moves the thread back to the instruction of this call.
    pub fn rewind(&self) -> Result<()> {
        let rip = self.registers.rip - SYSCALL_INSTRUCTION.len() as u64;
        Ok(self.tracee.set_registers(&Registers {
            orig_rax: NO_CALL,
            rax: self.registers.orig_rax,
            rip,
            ..self.registers
        })?)
    }
}

impl Machine {
    /// Lets the kernel perform a call that cannot block, and returns its result.
    pub fn execute(&mut self, call: &mut Call) -> Result<i64> {
        assert!(!call.is_executed, "the kernel performs a call once");
        call.is_executed = true;
        self.step(call.tracee)?;
        Ok(call.tracee.registers()?.rax as i64)
    }

    /// Lets the kernel perform a call unless it would block, in which case there is no result.
    pub fn attempt(&mut self, call: &mut Call) -> Result<Option<i64>> {
        call.tracee.interrupt()?;
        let result = self.execute(call)?;
        call.restart_code = is_restart_code(result).then_some(result);
        Ok(call.restart_code.is_none().then_some(result))
    }

    pub const fn wait_in_kernel(&self, interest: Interest, result_at_deadline: i64) -> Outcome {
        let reason = Reason::Kernel { interest, activity: self.activity };
        Outcome::Wait { reason, result_at_deadline }
    }

    /// Makes a thread that has just finished a system call perform a further one, and returns its result.
    pub fn inject(&mut self, tracee: Tracee, number: Sysno, arguments: &[u64]) -> Result<i64> {
        let original = tracee.registers()?;
        let code: u64 = tracee.read_value(original.rip)?;
        tracee.patch_code(original.rip, code & !0xffff | u64::from(u16::from_le_bytes(SYSCALL_INSTRUCTION)))?;
        let mask = tracee.replace_signal_mask(u64::MAX)?;
        let injected = with_call(&original, number, arguments);
        tracee.set_registers(&Registers { orig_rax: NO_CALL, rax: number.id() as u64, ..injected })?;

        // The thread stops at the entry, perhaps for the filter, and at the exit.
        for _ in ["entry", "exit"] {
            while libc::WSTOPSIG(self.step(tracee)?) != SYSCALL_STOP {}
        }
        let result = tracee.registers()?.rax as i64;

        tracee.replace_signal_mask(mask)?;
        tracee.patch_code(original.rip, code)?;
        tracee.set_registers(&original)?;
        Ok(result)
    }
}
