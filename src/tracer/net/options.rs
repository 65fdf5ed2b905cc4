//! The options of TCP sockets. The tracer stores them, and Partita's stack follows those about timers and buffers.

use std::ops::RangeInclusive;

use libc::{IPPROTO_IP, IPPROTO_TCP, SOL_SOCKET};
use nix::sys::socket::{setsockopt, sockopt};
use partita_tcp::options::Options;

use super::BUFFER_BYTES;
use super::tcp::{State, TcpSocket};
use crate::calls::Descriptor;
use crate::calls::call::{Call, Outcome, SUCCESS};
use crate::failure::{Errno, Result, Unsupported, fail, refuse};
use crate::machine::Machine;
use crate::protocol::{Output, SocketOption};
use crate::sys::abi::TcpInformation;

pub const SEGMENT_BYTES: i32 = 1_448;
const ANY: RangeInclusive<i32> = i32::MIN..=i32::MAX;

/// The options that the stack does not know, with their defaults and their valid values. The module `delays` follows two of them. The
/// others tune packets, buffers and routes in ways that a stream does not show.
const HINTS: [(i32, i32, i32, RangeInclusive<i32>); 11] = [
    (SOL_SOCKET, libc::SO_BROADCAST, 0, ANY),
    (SOL_SOCKET, libc::SO_OOBINLINE, 0, ANY),
    (SOL_SOCKET, libc::SO_PRIORITY, 0, ANY),
    (IPPROTO_TCP, libc::TCP_CORK, 0, ANY),
    (IPPROTO_TCP, libc::TCP_DEFER_ACCEPT, 0, ANY),
    (IPPROTO_TCP, libc::TCP_FASTOPEN, 0, 0..=i32::MAX),
    (IPPROTO_TCP, libc::TCP_LINGER2, 60, ANY),
    (IPPROTO_TCP, libc::TCP_MAXSEG, SEGMENT_BYTES, 88..=32_767),
    (IPPROTO_TCP, libc::TCP_NOTSENT_LOWAT, 0, ANY),
    (IPPROTO_TCP, libc::TCP_WINDOW_CLAMP, 65_535, ANY),
    (IPPROTO_IP, libc::IP_BIND_ADDRESS_NO_PORT, 0, ANY),
];

/// The options that are simulated only with their defaults.
const FIXED: [(i32, i32, i32, &str); 2] =
    [(SOL_SOCKET, libc::SO_RCVLOWAT, 1, "`SO_RCVLOWAT`"), (IPPROTO_TCP, libc::TCP_SYNCNT, 6, "`TCP_SYNCNT`")];

/// The only algorithm, as `TCP_CONGESTION` reports it.
const CONGESTION_CONTROL: &[u8; 16] = b"cubic\0\0\0\0\0\0\0\0\0\0\0";

/// The numbers of the states in `tcp_info`.
const ESTABLISHED: u8 = 1;
const SYN_SENT: u8 = 2;
const CLOSE: u8 = 7;
const CLOSE_WAIT: u8 = 8;
const LISTEN: u8 = 10;

/// The options that a process has set.
#[derive(Clone, Debug, Default)]
pub struct SocketOptions {
    /// The values as the process has given them, for Partita.
    pub written: Vec<SocketOption>,
    of_stack: Options,
}

impl SocketOptions {
    fn get(&self, level: i32, name: i32) -> Result<Vec<i32>> {
        if level != libc::IPPROTO_IPV6
            && let Some(value) = self.of_stack.get((level, name))
        {
            return Ok(value.to_vec());
        }
        if let Some(option) = self.written.iter().find(|it| (it.level, it.name) == (level, name)) {
            return Ok(option.value.clone());
        }

        let hints = HINTS.iter().map(|&(level, name, default, _)| (level, name, default));
        let mut defaults = hints.chain(FIXED.map(|(level, name, default, _)| (level, name, default)));
        defaults.find(|it| (it.0, it.1) == (level, name)).map_or(fail(Errno::ENOPROTOOPT), |it| Ok(vec![it.2]))
    }

    fn set(&mut self, option: SocketOption) -> Result<()> {
        let key = (option.level, option.name);
        let is_valid = if let Some((.., values)) = HINTS.iter().find(|it| (it.0, it.1) == key) {
            values.contains(&option.value[0]) || option.value[0] == 0
        } else if let Some(&(.., default, words)) = FIXED.iter().find(|it| (it.0, it.1) == key) {
            return if option.value == [default] { Ok(()) } else { refuse(Unsupported::Feature(words)) };
        } else {
            self.of_stack.set(key, option.value.clone())
        };
        if !is_valid {
            return fail(Errno::EINVAL);
        }

        self.written.retain(|other| (other.level, other.name) != key);
        self.written.push(option);
        Ok(())
    }

    /// Returns the value of an option of TCP that the stack does not know, and zero if it is not set.
    pub fn hint(&self, name: i32) -> i32 {
        self.written.iter().find(|it| (it.level, it.name) == (IPPROTO_TCP, name)).map_or(0, |option| option.value[0])
    }

    pub fn is_on(&self, level: i32, name: i32) -> bool {
        self.of_stack.number((level, name)) != 0
    }

    /// Returns the seconds for which `close` waits for the peer to take the last bytes.
    pub fn linger_seconds(&self) -> u64 {
        match self.of_stack.get((SOL_SOCKET, libc::SO_LINGER)) {
            Some(&[is_on, seconds]) if is_on != 0 => seconds.unsigned_abs().into(),
            _ => 0,
        }
    }

    pub fn resets_on_close(&self) -> bool {
        self.of_stack.resets_on_close()
    }

    /// Returns the size for the buffer of a Unix socket that stands in for one of TCP's buffers.
    pub fn relay_buffer_bytes(&self, name: i32) -> Option<usize> {
        let is_written = self.written.iter().any(|it| (it.level, it.name) == (SOL_SOCKET, name));
        is_written.then(|| (self.of_stack.number((SOL_SOCKET, name)) as usize / 2).min(BUFFER_BYTES))
    }
}

impl TcpSocket {
    /// Shrinks the buffers between the process and the tracer, if the process has asked for small ones.
    pub fn follow_buffer_sizes(&self, descriptor: &Descriptor) -> Result<()> {
        if let Some(bytes) = self.options.relay_buffer_bytes(libc::SO_SNDBUF) {
            setsockopt(&descriptor.copy, sockopt::SndBuf, &bytes)?;
        }
        if let (Some(bytes), Some(end)) = (self.options.relay_buffer_bytes(libc::SO_RCVBUF), &self.end) {
            setsockopt(end, sockopt::SndBuf, &bytes)?;
        }
        Ok(())
    }

    fn information(&self) -> TcpInformation {
        let (state, waiting) = match &self.state {
            State::Unconnected | State::Ended => (CLOSE, 0),
            State::Listening(queue) => (LISTEN, queue.len() as u32),
            State::Connecting => (SYN_SENT, 0),
            State::Open if self.has_peer_closed_first => (CLOSE_WAIT, 0),
            State::Open => (ESTABLISHED, 0),
        };
        TcpInformation {
            state,
            retransmission_timeout_micros: 200_000,
            send_segment_size: SEGMENT_BYTES as u32,
            receive_segment_size: SEGMENT_BYTES as u32,
            unacknowledged: waiting,
            ..TcpInformation::default()
        }
    }
}

/// Whether a `setsockopt` asks for the times at which packets arrive.
pub const fn reveals_real_time(call: &Call) -> bool {
    call.int(1) == SOL_SOCKET
        && matches!(call.int(2), libc::SO_TIMESTAMP | libc::SO_TIMESTAMPNS | libc::SO_TIMESTAMPING | 63..=65)
}

/// Whether the Unix socket keeps this option itself.
const fn is_kept_by_kernel(call: &Call) -> bool {
    call.int(1) == SOL_SOCKET && matches!(call.int(2), libc::SO_RCVTIMEO | libc::SO_SNDTIMEO | libc::SO_TYPE)
}

impl Machine {
    pub(super) fn set_tcp_option(&mut self, call: &Call, id: u64, descriptor: &Descriptor) -> Result<Outcome> {
        let [level, name, length] = [1, 2, 4].map(|index| call.int(index));
        if is_kept_by_kernel(call) {
            return Ok(Outcome::Pass);
        }
        if (level, name) == (IPPROTO_TCP, libc::TCP_CONGESTION) {
            let wanted =
                call.tracee.read(call.arguments[3], (length.max(0) as usize).min(CONGESTION_CONTROL.len()))?;
            return if wanted.len() >= 5 && CONGESTION_CONTROL.starts_with(&wanted) {
                Ok(SUCCESS)
            } else {
                fail(Errno::ENOENT)
            };
        }

        let socket = self.network.socket(id);
        let count = socket.options.get(level, name)?.len();
        if length < (count * size_of::<i32>()) as i32 {
            return fail(Errno::EINVAL);
        }

        let option = SocketOption { level, name, value: call.tracee.read_values(call.arguments[3], count)? };
        socket.options.set(option.clone())?;
        socket.follow_buffer_sizes(descriptor)?;
        let lingers = socket.options.linger_seconds() > 0;
        if let Some(stream) = socket.stream {
            self.outputs.push(Output::SetOption { stream, option });
        }
        self.network.may_linger |= lingers;

        // Removing the cork sends the bytes behind it.
        if (level, name) == (IPPROTO_TCP, libc::TCP_CORK) {
            self.network.socket(id).expects_more = false;
            self.relay(id, false)?;
        }
        Ok(SUCCESS)
    }

    pub(super) fn get_tcp_option(&mut self, call: &Call, id: u64, descriptor: &Descriptor) -> Result<Outcome> {
        if is_kept_by_kernel(call) {
            return Ok(Outcome::Pass);
        }

        let socket = self.network.socket(id);
        let numbers = |numbers: &[i32]| bytemuck::cast_slice(numbers).to_vec();
        let mut bytes = match [call.int(1), call.int(2)] {
            [SOL_SOCKET, libc::SO_ERROR] => numbers(&[socket.take_error(descriptor).map_or(0, |errno| errno as i32)]),
            [SOL_SOCKET, libc::SO_DOMAIN] => numbers(&[libc::AF_INET]),
            [SOL_SOCKET, libc::SO_PROTOCOL] => numbers(&[IPPROTO_TCP]),
            [SOL_SOCKET, libc::SO_ACCEPTCONN] => numbers(&[matches!(socket.state, State::Listening(_)).into()]),
            [IPPROTO_IP, libc::IP_OPTIONS] => Vec::new(),
            [IPPROTO_TCP, libc::TCP_INFO] => bytemuck::bytes_of(&socket.information()).to_vec(),
            [IPPROTO_TCP, libc::TCP_CONGESTION] => CONGESTION_CONTROL.to_vec(),
            [level, name] => numbers(&socket.options.get(level, name)?),
        };

        let Ok(room) = usize::try_from(call.tracee.read_value::<i32>(call.arguments[4])?) else {
            return fail(Errno::EINVAL);
        };
        bytes.truncate(room);
        call.tracee.write(call.arguments[3], &bytes)?;
        call.tracee.write_value(call.arguments[4], &(bytes.len() as i32))?;
        Ok(SUCCESS)
    }
}
