//! `fcntl`, `flock` and `ioctl`.

use nix::fcntl::{FcntlArg, fcntl};

use super::call::{Call, Outcome, RESTART_WITH_SA_RESTART, SUCCESS};
use super::{Descriptor, DescriptorKind};
use crate::failure::{Errno, Result, Unsupported, fail, forwarded, refuse};
use crate::machine::Machine;
use crate::machine::thread::Interest;

/// No file is this large, so no program locks these bytes alone.
const FIRST_MARKER: i64 = 1 << 62;

const SIOCATMARK: libc::Ioctl = 0x8905;

/// The requests about the interfaces of the machine's own network, from `SIOCGIFNAME` on.
const INTERFACE_REQUESTS: std::ops::Range<libc::Ioctl> = 0x8910..0x8980;

const fn byte_lock(kind: i32, offset: i64) -> libc::flock {
    libc::flock { l_type: kind as i16, l_whence: libc::SEEK_SET as i16, l_start: offset, l_len: 1, l_pid: 0 }
}

/// Whether another open file description has a lock on a byte.
fn is_locked_by_other(file: &Descriptor, offset: i64) -> Result<bool> {
    let mut lock = byte_lock(libc::F_WRLCK, offset);
    forwarded(fcntl(&file.copy, FcntlArg::F_OFD_GETLK(&mut lock)))?;
    Ok(i32::from(lock.l_type) != libc::F_UNLCK)
}

impl Machine {
    pub(super) fn control_descriptor(&mut self, call: &mut Call) -> Result<Outcome> {
        match call.int(1) {
            libc::F_SETLK | libc::F_SETLKW | libc::F_OFD_SETLK | libc::F_OFD_SETLKW => {
                self.wait_for(call, Interest::Anything)
            }
            libc::F_SETLEASE | libc::F_NOTIFY => fail(Errno::EINVAL),
            libc::F_SETFL if call.int(2) & libc::O_ASYNC != 0 => self.allow_io_signals(call),
            _ => Ok(Outcome::Pass),
        }
    }

    /// The kernel sends SIGIO without a call of its receiver, so the tracer has to look for it from now on.
    fn allow_io_signals(&mut self, call: &Call) -> Result<Outcome> {
        self.process(call.process).expects_io_signals = true;
        Ok(Outcome::Pass)
    }

    pub(super) fn control_device(&mut self, call: &Call) -> Result<Outcome> {
        let request = libc::Ioctl::from(call.arguments[1] as u32);
        match request {
            libc::FIONBIO | libc::FIOCLEX | libc::FIONCLEX | libc::FIONREAD => Ok(Outcome::Pass),
            // A machine has no terminal, so these fail.
            libc::TCGETS | libc::TIOCGWINSZ => Ok(Outcome::Pass),
            libc::FIOASYNC => self.allow_io_signals(call),
            _ if INTERFACE_REQUESTS.contains(&request) => Ok(Outcome::Pass),
            _ => match (self.descriptor(call, call.int(0))?.kind, request) {
                (DescriptorKind::Tcp(_), libc::TIOCOUTQ) => {
                    refuse(Unsupported::Feature("`SIOCOUTQ` on a TCP socket"))
                }
                (DescriptorKind::Udp | DescriptorKind::LocalSocket, libc::TIOCOUTQ) => Ok(Outcome::Pass),
                (DescriptorKind::Tcp(_), SIOCATMARK) => {
                    call.tracee.write_value(call.arguments[2], &0_i32).map(|()| SUCCESS)
                }
                // Others could change a file unseen, or tell the real time of a packet.
                _ => fail(Errno::ENOTTY),
            },
        }
    }

    pub(super) fn lock_file(&mut self, call: &mut Call) -> Result<Outcome> {
        let file = self.descriptor(call, call.int(0))?;
        if self.sandbox.owns(file.metadata.st_dev) || file.kind != DescriptorKind::File {
            return self.wait_for(call, Interest::Anything);
        }

        // All machines share the host's files with the host. So their locks are read locks on two bytes of each machine's own, which
        // conflict with nothing, and end with the open file description as those of `flock` do.
        let shared = FIRST_MARKER + 2 * self.sandbox.device as i64;
        let exclusive = shared + 1;
        let (wanted, conflicting): (_, &[i64]) = match call.int(1) & !libc::LOCK_NB {
            libc::LOCK_SH => (Some(shared), &[exclusive]),
            libc::LOCK_EX => (Some(exclusive), &[shared, exclusive]),
            libc::LOCK_UN => (None, &[]),
            _ => return fail(Errno::EINVAL),
        };

        for marker in [shared, exclusive] {
            forwarded(fcntl(&file.copy, FcntlArg::F_OFD_SETLK(&byte_lock(libc::F_UNLCK, marker))))?;
        }
        for &marker in conflicting {
            if is_locked_by_other(&file, marker)? {
                call.restart_code = Some(RESTART_WITH_SA_RESTART);
                let may_wait = call.int(1) & libc::LOCK_NB == 0;
                return if may_wait {
                    Ok(self.wait_in_kernel(Interest::Anything, 0))
                } else {
                    fail(Errno::EWOULDBLOCK)
                };
            }
        }

        self.activity += 1;
        if let Some(marker) = wanted {
            // Only a device of the host can be open for writing alone.
            match fcntl(&file.copy, FcntlArg::F_OFD_SETLK(&byte_lock(libc::F_RDLCK, marker))) {
                Err(Errno::EBADF) => return refuse(Unsupported::Feature("`flock` on a device that it cannot read")),
                result => _ = forwarded(result)?,
            }
        }
        Ok(SUCCESS)
    }
}
