//! The options of a socket, as in socket(7) and tcp(7).

use std::collections::BTreeMap;
use std::ffi::c_int;

use libc::{IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_SOCKET};
use partita_kernel::Span;

use crate::connection::{Keepalive, Settings};

/// A level, and a name at that level.
pub type OptionName = (c_int, c_int);

pub const ONLY_IPV6: OptionName = (IPPROTO_IPV6, libc::IPV6_V6ONLY);
pub const SHARES_PORT: OptionName = (SOL_SOCKET, libc::SO_REUSEPORT);
const LINGER: OptionName = (SOL_SOCKET, libc::SO_LINGER);
const SEND_BUFFER: OptionName = (SOL_SOCKET, libc::SO_SNDBUF);
const RECEIVE_BUFFER: OptionName = (SOL_SOCKET, libc::SO_RCVBUF);
const KEEPALIVE: OptionName = (SOL_SOCKET, libc::SO_KEEPALIVE);
const KEEPALIVE_IDLE: OptionName = (IPPROTO_TCP, libc::TCP_KEEPIDLE);
const KEEPALIVE_INTERVAL: OptionName = (IPPROTO_TCP, libc::TCP_KEEPINTVL);
const KEEPALIVE_PROBES: OptionName = (IPPROTO_TCP, libc::TCP_KEEPCNT);
const USER_TIMEOUT: OptionName = (IPPROTO_TCP, libc::TCP_USER_TIMEOUT);

/// The default of `net.core.wmem_max` and `rmem_max`, and the smallest buffers of Linux.
const LARGEST_BUFFER: c_int = 212_992;
const SMALLEST_SEND_BUFFER: c_int = 4_608;
const SMALLEST_RECEIVE_BUFFER: c_int = 2_304;

/// The known options with Linux's defaults. Those without a constant above are stored, and have no effect.
const DEFAULTS: [(OptionName, &[c_int]); 16] = [
    (ONLY_IPV6, &[0]),
    (LINGER, &[0, 0]),
    (KEEPALIVE, &[0]),
    (KEEPALIVE_IDLE, &[7_200]),
    (KEEPALIVE_INTERVAL, &[75]),
    (KEEPALIVE_PROBES, &[9]),
    (USER_TIMEOUT, &[0]),
    ((SOL_SOCKET, libc::SO_TYPE), &[libc::SOCK_STREAM]),
    ((SOL_SOCKET, libc::SO_REUSEADDR), &[0]),
    (SHARES_PORT, &[0]),
    (SEND_BUFFER, &[16_384]),
    (RECEIVE_BUFFER, &[131_072]),
    ((IPPROTO_TCP, libc::TCP_NODELAY), &[0]),
    ((IPPROTO_TCP, libc::TCP_QUICKACK), &[1]),
    ((IPPROTO_IP, libc::IP_TTL), &[64]),
    ((IPPROTO_IP, libc::IP_TOS), &[0]),
];

#[derive(Clone, Debug, Default)]
pub struct Options(BTreeMap<OptionName, Vec<c_int>>);

impl Options {
    /// Returns `None` for an unknown option.
    pub fn get(&self, name: OptionName) -> Option<&[c_int]> {
        let (_, default) = DEFAULTS.iter().find(|(known, _)| *known == name)?;
        Some(self.0.get(&name).map_or(default, Vec::as_slice))
    }

    /// Sets a known option, and returns whether Linux accepts the value.
    pub fn set(&mut self, name: OptionName, mut value: Vec<c_int>) -> bool {
        let range = match name {
            KEEPALIVE_IDLE | KEEPALIVE_INTERVAL => 1..=32_767,
            KEEPALIVE_PROBES => 1..=127,
            USER_TIMEOUT => 0..=c_int::MAX,
            _ => c_int::MIN..=c_int::MAX,
        };

        let is_valid = self.get(name).is_some_and(|old| old.len() <= value.len()) && range.contains(&value[0]);
        if is_valid {
            value[0] = match name {
                SEND_BUFFER => granted_size(value[0]).max(SMALLEST_SEND_BUFFER),
                RECEIVE_BUFFER => granted_size(value[0]).max(SMALLEST_RECEIVE_BUFFER),
                _ => value[0],
            };
            self.0.insert(name, value);
        }
        is_valid
    }

    pub fn number(&self, name: OptionName) -> u64 {
        self.get(name).map_or(0, |value| value[0].unsigned_abs().into())
    }

    pub fn resets_on_close(&self) -> bool {
        matches!(self.get(LINGER), Some(&[is_on, 0, ..]) if is_on != 0)
    }

    pub fn settings(&self) -> Settings {
        let keepalive = (self.number(KEEPALIVE) > 0).then(|| Keepalive {
            idle: Span::from_secs(self.number(KEEPALIVE_IDLE)),
            interval: Span::from_secs(self.number(KEEPALIVE_INTERVAL)),
            probes: self.number(KEEPALIVE_PROBES),
        });
        let millis = self.number(USER_TIMEOUT);
        let size = |name| self.0.contains_key(&name).then(|| self.number(name));
        Settings {
            unacknowledged: (millis > 0).then(|| Span::from_millis(millis)),
            keepalive,
            // Linux needs about a quarter of the buffer for its own records.
            window: size(RECEIVE_BUFFER).map(|size| size / 4 * 3),
            send_buffer: size(SEND_BUFFER).map(|size| size as usize),
        }
    }
}

/// Linux doubles the size that a process asks for, and takes a negative one for a large one.
fn granted_size(wanted: c_int) -> c_int {
    2 * if wanted < 0 { LARGEST_BUFFER } else { wanted.min(LARGEST_BUFFER) }
}
