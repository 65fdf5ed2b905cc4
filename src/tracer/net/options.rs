//! The options of TCP sockets. The tracer stores them, and Partita's stack follows those about timers and buffers.

use libc::{IPPROTO_IP, IPPROTO_TCP, SOL_SOCKET};

use super::tcp::State;
use crate::calls::Descriptor;
use crate::calls::call::{Call, Outcome, SUCCESS};
use crate::failure::{Result, fail};
use crate::machine::Machine;
use crate::protocol::{Output, SocketOption};

/// The options that a process may set, with their defaults. Any other does not exist.
const DEFAULTS: [(i32, i32, &[i32]); 22] = [
    (SOL_SOCKET, libc::SO_REUSEADDR, &[0]),
    (SOL_SOCKET, libc::SO_REUSEPORT, &[0]),
    (SOL_SOCKET, libc::SO_KEEPALIVE, &[0]),
    (SOL_SOCKET, libc::SO_LINGER, &[0, 0]),
    (SOL_SOCKET, libc::SO_SNDBUF, &[16_384]),
    (SOL_SOCKET, libc::SO_RCVBUF, &[131_072]),
    (SOL_SOCKET, libc::SO_BROADCAST, &[0]),
    (SOL_SOCKET, libc::SO_OOBINLINE, &[0]),
    (SOL_SOCKET, libc::SO_PRIORITY, &[0]),
    (IPPROTO_TCP, libc::TCP_NODELAY, &[0]),
    (IPPROTO_TCP, libc::TCP_CORK, &[0]),
    (IPPROTO_TCP, libc::TCP_QUICKACK, &[1]),
    (IPPROTO_TCP, libc::TCP_DEFER_ACCEPT, &[0]),
    (IPPROTO_TCP, libc::TCP_MAXSEG, &[1_448]),
    (IPPROTO_TCP, libc::TCP_NOTSENT_LOWAT, &[0]),
    (IPPROTO_TCP, libc::TCP_KEEPIDLE, &[7_200]),
    (IPPROTO_TCP, libc::TCP_KEEPINTVL, &[75]),
    (IPPROTO_TCP, libc::TCP_KEEPCNT, &[9]),
    (IPPROTO_TCP, libc::TCP_USER_TIMEOUT, &[0]),
    (IPPROTO_IP, libc::IP_TTL, &[64]),
    (IPPROTO_IP, libc::IP_TOS, &[0]),
    (IPPROTO_IP, libc::IP_BIND_ADDRESS_NO_PORT, &[0]),
];

/// Whether a `setsockopt` asks for the times at which packets arrive.
pub const fn reveals_real_time(call: &Call) -> bool {
    call.int(1) == SOL_SOCKET
        && matches!(call.int(2), libc::SO_TIMESTAMP | libc::SO_TIMESTAMPNS | libc::SO_TIMESTAMPING | 63..=65)
}

/// Whether the Unix socket keeps this option itself.
const fn is_kept_by_kernel(call: &Call) -> bool {
    call.int(1) == SOL_SOCKET && matches!(call.int(2), libc::SO_RCVTIMEO | libc::SO_SNDTIMEO | libc::SO_TYPE)
}

pub fn value_of(options: &[SocketOption], level: i32, name: i32) -> Result<&[i32]> {
    if let Some(option) = options.iter().find(|it| it.level == level && it.name == name) {
        return Ok(&option.value);
    }
    DEFAULTS.iter().find(|it| it.0 == level && it.1 == name).map_or(fail(libc::ENOPROTOOPT), |it| Ok(it.2))
}

impl Machine {
    pub(super) fn set_tcp_option(&mut self, call: &Call, id: u64) -> Result<Outcome> {
        if is_kept_by_kernel(call) {
            return Ok(Outcome::Pass);
        }

        let socket = self.network.socket(id);
        let [level, name] = [call.int(1), call.int(2)];
        let count = value_of(&socket.options, level, name)?.len();
        if call.int(4) < 4 * count as i32 {
            return fail(libc::EINVAL);
        }

        let value = (0..count as u64).map(|index| call.tracee.read_int(call.arguments[3] + 4 * index));
        let option = SocketOption { level, name, value: value.collect::<Result<_>>()? };
        socket.options.retain(|other| (other.level, other.name) != (level, name));
        socket.options.push(option.clone());
        if let Some(stream) = socket.stream {
            self.outputs.push(Output::SetOption { stream, option });
        }
        Ok(SUCCESS)
    }

    pub(super) fn get_tcp_option(&mut self, call: &Call, id: u64, descriptor: &Descriptor) -> Result<Outcome> {
        if is_kept_by_kernel(call) {
            return Ok(Outcome::Pass);
        }

        let socket = self.network.socket(id);
        let value = match [call.int(1), call.int(2)] {
            [SOL_SOCKET, libc::SO_ERROR] => vec![socket.take_error(descriptor).unwrap_or(0)],
            [SOL_SOCKET, libc::SO_DOMAIN] => vec![libc::AF_INET],
            [SOL_SOCKET, libc::SO_PROTOCOL] => vec![IPPROTO_TCP],
            [SOL_SOCKET, libc::SO_ACCEPTCONN] => vec![matches!(socket.state, State::Listening(_)).into()],
            [IPPROTO_IP, libc::IP_OPTIONS] => Vec::new(),
            [level, name] => value_of(&socket.options, level, name)?.to_vec(),
        };

        let mut bytes: Vec<_> = value.iter().flat_map(|number| number.to_le_bytes()).collect();
        bytes.truncate(call.tracee.read_int(call.arguments[4])?.max(0) as usize);
        call.tracee.write(call.arguments[3], &bytes)?;
        call.tracee.write_int(call.arguments[4], bytes.len() as i32)?;
        Ok(SUCCESS)
    }
}
