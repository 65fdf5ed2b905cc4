//! The epoll instance of the runtime of a process. It is always edge-triggered, as mio uses it.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::c_int;
use std::sync::{Mutex, MutexGuard, PoisonError};

use libc::{EPOLLERR, EPOLLHUP, EPOLLIN};
use partita_tcp::stack::Endpoint;

use super::refusal::Refusal;
use super::sockets::{FIRST_DESCRIPTOR, new_descriptor};
use super::{Errno, Kernel};

#[derive(Debug, Default)]
pub(super) struct Epoll {
    /// The descriptors of the instance, of its copy, and of its waker.
    descriptors: Vec<c_int>,
    registrations: BTreeMap<Endpoint, Registration>,
}

impl Epoll {
    pub(super) fn forget(&mut self, endpoint: Endpoint) {
        self.registrations.remove(&endpoint);
    }
}

#[derive(Debug)]
struct Registration {
    fd: c_int,
    interests: u32,
    /// tokio uses it as a pointer.
    token: u64,
}

impl Drop for Registration {
    fn drop(&mut self) {
        revoke_token(self.fd);
    }
}

/// Returns the descriptors of all runs whose tokens may still be handed out.
fn with_valid_tokens() -> MutexGuard<'static, BTreeSet<c_int>> {
    static DESCRIPTORS: Mutex<BTreeSet<c_int>> = Mutex::new(BTreeSet::new());
    DESCRIPTORS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Any thread may drop a socket that is in a static. Its call fails, but some versions of tokio then free the target of the token.
pub(super) fn revoke_token(fd: c_int) {
    with_valid_tokens().remove(&fd);
}

impl Kernel {
    /// Opens a descriptor for the runtime that is being built. At any other time, the call is refused.
    pub(super) fn open_for_runtime(&mut self, otherwise: Refusal) -> Result<c_int, Errno> {
        if self.process.has_runtime {
            return self.refuse(otherwise);
        }
        let fd = new_descriptor();
        self.process.descriptors.epoll.descriptors.push(fd);
        Ok(fd)
    }

    pub(super) fn check_runtime(&mut self, fd: c_int) -> Result<(), Errno> {
        let is_own = self.process.descriptors.epoll.descriptors.contains(&fd);
        if is_own { Ok(()) } else { self.refuse(Refusal::SharedState) }
    }

    /// Registers a socket with its interests and its token, or removes it.
    pub(super) fn watch(&mut self, epoll: c_int, fd: c_int, event: Option<(u32, u64)>) -> Result<(), Errno> {
        // The runtime registers its waker, and a real pipe for signals. Both stay silent.
        if !self.process.has_runtime {
            return Ok(());
        }
        self.check_runtime(epoll)?;
        if fd < FIRST_DESCRIPTOR {
            return self.refuse(Refusal::RealDescriptor);
        }

        let Some(endpoint) = self.socket(fd)?.endpoint else {
            return self.refuse(Refusal::Unimplemented("epoll before `connect` or `listen`".to_owned()));
        };
        let epoll = &mut self.process.descriptors.epoll;
        epoll.forget(endpoint);
        if let Some((interests, token)) = event {
            with_valid_tokens().insert(fd);
            epoll.registrations.insert(endpoint, Registration { fd, interests, token });
        }
        self.stack.edges.push_back(endpoint);
        Ok(())
    }

    /// Returns the flags and the token of the next event. A token is an address, so the order must not depend on it.
    pub(super) fn next_event(&mut self) -> Option<(u32, u64)> {
        loop {
            let endpoint = self.stack.edges.pop_front()?;
            let Some(registration) = self.process.descriptors.epoll.registrations.get(&endpoint) else { continue };
            let readiness = match endpoint {
                Endpoint::Listener(address) if self.stack.listeners[&address].waiting.is_empty() => 0,
                Endpoint::Listener(_) => EPOLLIN,
                Endpoint::Stream(id) => self.stack.ends[&id].connection.readiness(),
            };

            let flags = readiness as u32 & (registration.interests | (EPOLLERR | EPOLLHUP) as u32);
            if flags != 0 && with_valid_tokens().contains(&registration.fd) {
                return Some((flags, registration.token));
            }
        }
    }
}
