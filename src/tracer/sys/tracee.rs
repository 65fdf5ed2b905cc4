//! The registers and the memory of a stopped thread, and the requests of ptrace.

use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;

use bytemuck::Pod;
use libc::c_int;
pub use libc::user_regs_struct as Registers;
use nix::sys::uio::{RemoteIoVec, process_vm_readv, process_vm_writev};

use super::abi::{Buffer, SignalInformation};
use super::{PAGE_BYTES, Pid, checked};
use crate::failure::{Errno, Result, fail};

/// The requests that `libc` lacks on some targets.
const GET_SIGNAL_MASK: u64 = 0x420a;
const SET_SIGNAL_MASK: u64 = 0x420b;

/// A traced thread.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Tracee(pub Pid);

/// The next stop at which a resumed thread returns to the tracer, besides those for the filter and for signals.
#[derive(Clone, Copy)]
pub enum Until {
    NextEvent,
    SystemCall,
    NextInstruction,
}

impl Tracee {
    /// # Safety
    /// `address` and `data` must be valid for the request.
    unsafe fn request(self, request: impl Into<i64>, address: u64, data: u64) -> io::Result<()> {
        // SAFETY: the caller has promised that.
        checked(unsafe { libc::syscall(libc::SYS_ptrace, request.into(), self.0, address, data) }).map(drop)
    }

    pub fn seize(self) -> io::Result<()> {
        let options = libc::PTRACE_O_EXITKILL
            | libc::PTRACE_O_TRACESYSGOOD
            | libc::PTRACE_O_TRACESECCOMP
            | libc::PTRACE_O_TRACECLONE
            | libc::PTRACE_O_TRACEFORK
            | libc::PTRACE_O_TRACEVFORK
            | libc::PTRACE_O_TRACEEXEC;
        // SAFETY: it takes no pointer.
        unsafe { self.request(libc::PTRACE_SEIZE, 0, options as u64) }
    }

    /// Resumes the thread, and delivers a signal unless that is zero.
    pub fn resume(self, until: Until, signal: c_int) -> io::Result<()> {
        let request = match until {
            Until::NextEvent => libc::PTRACE_CONT,
            Until::SystemCall => libc::PTRACE_SYSCALL,
            Until::NextInstruction => libc::PTRACE_SINGLESTEP,
        };
        // SAFETY: it takes no pointer.
        unsafe { self.request(request, 0, signal as u64) }
    }

    /// Stops a running thread. A stopped thread then treats its next system call as if a signal were pending.
    pub fn interrupt(self) -> io::Result<()> {
        // SAFETY: it takes no pointer.
        unsafe { self.request(libc::PTRACE_INTERRUPT, 0, 0) }
    }

    pub fn registers(self) -> io::Result<Registers> {
        let mut registers = MaybeUninit::<Registers>::zeroed();
        // SAFETY: the pointer has room for all registers.
        unsafe { self.request(libc::PTRACE_GETREGS, 0, registers.as_mut_ptr() as u64) }?;
        // SAFETY: any bytes are valid registers.
        Ok(unsafe { registers.assume_init() })
    }

    /// Returns the registers of the x87 and of SSE.
    pub fn vector_registers(self) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; size_of::<libc::user_fpregs_struct>()];
        // SAFETY: the pointer has room for these registers.
        unsafe { self.request(libc::PTRACE_GETFPREGS, 0, bytes.as_mut_ptr() as u64) }?;
        Ok(bytes)
    }

    pub fn set_registers(self, registers: &Registers) -> io::Result<()> {
        // SAFETY: the kernel only reads the registers.
        unsafe { self.request(libc::PTRACE_SETREGS, 0, std::ptr::from_ref(registers) as u64) }
    }

    /// Returns the pid of the new child after a `clone`.
    pub fn event_message(self) -> io::Result<u64> {
        let mut message = 0_u64;
        // SAFETY: the pointer has room for one word.
        unsafe { self.request(libc::PTRACE_GETEVENTMSG, 0, &raw mut message as u64) }?;
        Ok(message)
    }

    /// Whether SIGKILL has taken the thread out of its stop.
    pub fn is_dying(self) -> bool {
        self.event_message().is_err()
    }

    /// Returns the `si_code` of the signal at which the thread has stopped. It is positive if the kernel has raised the signal.
    pub fn signal_code(self) -> io::Result<c_int> {
        let mut information = SignalInformation::default();
        // SAFETY: the pointer has room for a `siginfo_t`.
        unsafe { self.request(libc::PTRACE_GETSIGINFO, 0, &raw mut information as u64) }?;
        Ok(information.code)
    }

    /// Sets the mask of blocked signals, and returns the old one.
    pub fn replace_signal_mask(self, mask: u64) -> io::Result<u64> {
        let mut old = 0_u64;
        // SAFETY: the pointer has room for the eight bytes.
        unsafe { self.request(GET_SIGNAL_MASK as i64, 8, &raw mut old as u64) }?;
        // SAFETY: the kernel only reads the mask.
        unsafe { self.request(SET_SIGNAL_MASK as i64, 8, &raw const mask as u64) }?;
        Ok(old)
    }

    /// Replaces a word of code, although its page is read-only.
    pub fn patch_code(self, address: u64, word: u64) -> io::Result<()> {
        // SAFETY: the address is in the other process.
        unsafe { self.request(libc::PTRACE_POKETEXT, address, word) }
    }

    pub fn read(self, address: u64, length: usize) -> Result<Vec<u8>> {
        self.read_values(address, length)
    }

    /// Reads the first bytes of some buffers.
    pub fn gather(self, buffers: &[Buffer], length: usize) -> Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        self.read_into(buffers, &mut bytes)?;
        Ok(bytes)
    }

    fn read_into(self, buffers: &[Buffer], bytes: &mut [u8]) -> Result<()> {
        let length = bytes.len();
        let remote = Vec::from_iter(
            buffers.iter().map(|it| RemoteIoVec { base: it.address as usize, len: it.length as usize }),
        );
        match process_vm_readv(nix::unistd::Pid::from_raw(self.0), &mut [IoSliceMut::new(bytes)], &remote) {
            Ok(count) if count == length => Ok(()),
            _ => fail(Errno::EFAULT),
        }
    }

    pub fn write(self, address: u64, bytes: &[u8]) -> Result<()> {
        let remote = [RemoteIoVec { base: address as usize, len: bytes.len() }];
        match process_vm_writev(nix::unistd::Pid::from_raw(self.0), &[IoSlice::new(bytes)], &remote) {
            Ok(count) if count == bytes.len() => Ok(()),
            _ => fail(Errno::EFAULT),
        }
    }

    pub fn read_value<T: Pod>(self, address: u64) -> Result<T> {
        let mut value = T::zeroed();
        self.read_into(&[Buffer { address, length: size_of::<T>() as u64 }], bytemuck::bytes_of_mut(&mut value))?;
        Ok(value)
    }

    pub fn read_values<T: Pod>(self, address: u64, count: usize) -> Result<Vec<T>> {
        let mut values = bytemuck::zeroed_vec(count);
        self.read_into(
            &[Buffer { address, length: size_of_val(&values[..]) as u64 }],
            bytemuck::cast_slice_mut(&mut values),
        )?;
        Ok(values)
    }

    pub fn write_value<T: Pod>(self, address: u64, value: &T) -> Result<()> {
        self.write(address, bytemuck::bytes_of(value))
    }

    /// Writes a result that the caller may decline with a null pointer.
    pub fn write_unless_null<T: Pod>(self, address: u64, value: &T) -> Result<()> {
        if address == 0 { Ok(()) } else { self.write_value(address, value) }
    }

    /// Reads a path without its final zero.
    pub fn read_path(self, mut address: u64) -> Result<Vec<u8>> {
        let mut path = Vec::new();
        while path.len() < libc::PATH_MAX as usize {
            let rest_of_page = self.read(address, (PAGE_BYTES - address % PAGE_BYTES) as usize)?;
            if let Some(end) = rest_of_page.iter().position(|&byte| byte == 0) {
                path.extend(&rest_of_page[..end]);
                return Ok(path);
            }
            address += rest_of_page.len() as u64;
            path.extend(rest_of_page);
        }
        fail(Errno::ENAMETOOLONG)
    }

    pub fn read_buffers(self, address: u64, count: u64) -> Result<Vec<Buffer>> {
        if count > libc::UIO_MAXIOV as u64 {
            return fail(Errno::EINVAL);
        }
        self.read_values(address, count as usize)
    }
}
