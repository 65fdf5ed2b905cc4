//! The options of a socket, as in socket(7) and tcp(7).

use std::collections::BTreeMap;
use std::ffi::c_int;

use libc::{IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_SOCKET};
use partita::kernel::Span;

use super::connection::{Keepalive, Timeouts};

/// A level, and a name at that level.
pub(super) type OptionName = (c_int, c_int);

pub(super) const ONLY_IPV6: OptionName = (IPPROTO_IPV6, libc::IPV6_V6ONLY);
pub(super) const SHARES_PORT: OptionName = (SOL_SOCKET, libc::SO_REUSEPORT);
const LINGER: OptionName = (SOL_SOCKET, libc::SO_LINGER);
const KEEPALIVE: OptionName = (SOL_SOCKET, libc::SO_KEEPALIVE);
const KEEPALIVE_IDLE: OptionName = (IPPROTO_TCP, libc::TCP_KEEPIDLE);
const KEEPALIVE_INTERVAL: OptionName = (IPPROTO_TCP, libc::TCP_KEEPINTVL);
const KEEPALIVE_PROBES: OptionName = (IPPROTO_TCP, libc::TCP_KEEPCNT);
const USER_TIMEOUT: OptionName = (IPPROTO_TCP, libc::TCP_USER_TIMEOUT);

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
    ((SOL_SOCKET, libc::SO_SNDBUF), &[16_384]),
    ((SOL_SOCKET, libc::SO_RCVBUF), &[131_072]),
    ((IPPROTO_TCP, libc::TCP_NODELAY), &[0]),
    ((IPPROTO_TCP, libc::TCP_QUICKACK), &[1]),
    ((IPPROTO_IP, libc::IP_TTL), &[64]),
    ((IPPROTO_IP, libc::IP_TOS), &[0]),
];

#[derive(Clone, Debug, Default)]
pub(super) struct Options(BTreeMap<OptionName, Vec<c_int>>);

impl Options {
    /// Returns `None` for an unknown option.
    pub(super) fn get(&self, name: OptionName) -> Option<&[c_int]> {
        let (_, default) = DEFAULTS.iter().find(|(known, _)| *known == name)?;
        Some(self.0.get(&name).map_or(default, Vec::as_slice))
    }

    /// Sets a known option, and returns whether Linux accepts the value.
    pub(super) fn set(&mut self, name: OptionName, value: Vec<c_int>) -> bool {
        let range = match name {
            KEEPALIVE_IDLE | KEEPALIVE_INTERVAL => 1..=32_767,
            KEEPALIVE_PROBES => 1..=127,
            USER_TIMEOUT => 0..=c_int::MAX,
            _ => c_int::MIN..=c_int::MAX,
        };

        let is_valid = self.get(name).is_some_and(|old| old.len() <= value.len()) && range.contains(&value[0]);
        if is_valid {
            self.0.insert(name, value);
        }
        is_valid
    }

    pub(super) fn number(&self, name: OptionName) -> u64 {
        self.get(name).map_or(0, |value| value[0].unsigned_abs().into())
    }

    pub(super) fn resets_on_close(&self) -> bool {
        matches!(self.get(LINGER), Some(&[is_on, 0, ..]) if is_on != 0)
    }

    pub(super) fn timeouts(&self) -> Timeouts {
        let keepalive = (self.number(KEEPALIVE) > 0).then(|| Keepalive {
            idle: Span::from_secs(self.number(KEEPALIVE_IDLE)),
            interval: Span::from_secs(self.number(KEEPALIVE_INTERVAL)),
            probes: self.number(KEEPALIVE_PROBES),
        });
        let millis = self.number(USER_TIMEOUT);
        Timeouts { unacknowledged: (millis > 0).then(|| Span::from_millis(millis)), keepalive }
    }
}
