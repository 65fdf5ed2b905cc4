//! The structures that system calls exchange with a process, in the kernel's layout for x86-64. An address in the process is a `u64`.

use bytemuck::{Pod, Zeroable};

const NANOS_PER_SECOND: u64 = 1_000_000_000;

/// `timespec` or `timeval`. The fraction is in nanoseconds or in microseconds.
#[repr(C)]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Pod, Zeroable)]
pub struct TimeValue {
    pub seconds: i64,
    pub fraction: i64,
}

impl TimeValue {
    pub const fn timespec(nanos: u64) -> Self {
        Self { seconds: (nanos / NANOS_PER_SECOND) as i64, fraction: (nanos % NANOS_PER_SECOND) as i64 }
    }
}

/// `itimerspec` or `itimerval`.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default, Pod, Zeroable)]
pub struct TimerValue {
    pub interval: TimeValue,
    pub value: TimeValue,
}

#[repr(C)]
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
pub struct Stat {
    pub device: u64,
    pub inode: u64,
    pub links: u64,
    pub mode: u32,
    pub user: u32,
    pub group: u32,
    padding: u32,
    pub special_device: u64,
    pub size: i64,
    pub block_size: i64,
    pub blocks: i64,
    pub accessed: TimeValue,
    pub modified: TimeValue,
    pub changed: TimeValue,
    unused: [u64; 3],
}

#[repr(C)]
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
pub struct StatFs {
    pub magic: u64,
    pub block_size: u64,
    pub blocks: u64,
    pub free_blocks: u64,
    pub available_blocks: u64,
    pub files: u64,
    pub free_files: u64,
    pub id: u64,
    pub longest_name: u64,
    pub fragment_size: u64,
    pub flags: u64,
    pub spare: [u64; 4],
}

#[repr(C)]
#[derive(Clone, Copy, Debug, Default, Pod, Zeroable)]
pub struct SysInfo {
    pub uptime: u64,
    pub loads: [u64; 3],
    pub total_ram: u64,
    pub free_ram: u64,
    pub shared_ram: u64,
    pub buffer_ram: u64,
    pub total_swap: u64,
    pub free_swap: u64,
    pub processes: u64,
    pub total_high: u64,
    pub free_high: u64,
    pub memory_unit: u64,
}

#[repr(C)]
#[derive(Clone, Copy, Debug, Default, Pod, Zeroable)]
pub struct ResourceUsage {
    user_time: TimeValue,
    system_time: TimeValue,
    counters: [i64; 14],
}

/// `tms`: the processor times of a process and of its children, in ticks.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default, Pod, Zeroable)]
pub struct ProcessTimes([i64; 4]);

/// `iovec`.
#[repr(C)]
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
pub struct Buffer {
    pub address: u64,
    pub length: u64,
}

/// `msghdr`.
#[repr(C)]
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
pub struct MessageHeader {
    pub name: u64,
    pub name_length: i32,
    padding: u32,
    pub buffers: u64,
    pub buffer_count: u64,
    pub control: u64,
    pub control_length: u64,
    pub flags: u64,
}

/// `mmsghdr`.
#[repr(C)]
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
pub struct CountedMessage {
    pub header: MessageHeader,
    pub length: u32,
    padding: u32,
}

#[repr(C)]
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
pub struct PollFd {
    pub descriptor: i32,
    pub events: i16,
    returned_events: i16,
}

/// `sockaddr_in`. The port and the address are big-endian.
#[repr(C)]
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
pub struct InternetAddress {
    pub family: u16,
    pub port: [u8; 2],
    pub address: [u8; 4],
    pub zero: [u8; 8],
}

/// The start of `sigevent`.
#[repr(C)]
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
pub struct SignalEvent {
    pub value: u64,
    pub signal: i32,
    pub method: i32,
    pub thread: i32,
    padding: u32,
}

/// The kernel's `sigaction`, which differs from that of glibc.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default, Pod, Zeroable)]
pub struct SignalAction {
    pub handler: u64,
    pub flags: u64,
    restorer: u64,
    mask: u64,
}

/// `siginfo_t`, with the fields of a timer's signal.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default, Pod, Zeroable)]
pub struct SignalInformation {
    pub signal: i32,
    pub errno: i32,
    pub code: i32,
    pub padding: i32,
    pub timer: i32,
    pub overruns: i32,
    pub value: u64,
    pub rest: [u64; 12],
}

/// An entry of the auxiliary vector, which follows the environment on the stack of a new program.
#[repr(C)]
#[derive(Clone, Copy, Debug, Pod, Zeroable)]
pub struct AuxiliaryEntry {
    pub kind: u64,
    pub value: u64,
}

/// `tcp_info` as of Linux 3.0. Programs accept a short one.
#[repr(C)]
#[derive(Clone, Copy, Debug, Default, Pod, Zeroable)]
pub struct TcpInformation {
    pub state: u8,
    pub small_counters: [u8; 7],
    pub retransmission_timeout_micros: u32,
    pub acknowledgement_timeout_micros: u32,
    pub send_segment_size: u32,
    pub receive_segment_size: u32,
    /// For a listener: the connections that wait.
    pub unacknowledged: u32,
    pub counters: [u32; 19],
}

#[cfg(test)]
mod tests {
    use std::mem::offset_of;

    use super::*;

    macro_rules! assert_offsets {
        ($own:ty, $theirs:ty: $($field:ident = $their_field:ident),*) => {
            $(assert_eq!(offset_of!($own, $field), offset_of!($theirs, $their_field), stringify!($field));)*
        };
    }

    #[test]
    fn the_sizes_are_those_of_libc() {
        assert_eq!(size_of::<TimeValue>(), size_of::<libc::timespec>());
        assert_eq!(size_of::<TimeValue>(), size_of::<libc::timeval>());
        assert_eq!(size_of::<TimerValue>(), size_of::<libc::itimerspec>());
        assert_eq!(size_of::<Stat>(), size_of::<libc::stat>());
        assert_eq!(size_of::<StatFs>(), size_of::<libc::statfs>());
        assert_eq!(size_of::<SysInfo>(), size_of::<libc::sysinfo>());
        assert_eq!(size_of::<ResourceUsage>(), size_of::<libc::rusage>());
        assert_eq!(size_of::<ProcessTimes>(), size_of::<libc::tms>());
        assert_eq!(size_of::<Buffer>(), size_of::<libc::iovec>());
        assert_eq!(size_of::<CountedMessage>(), size_of::<libc::mmsghdr>());
        assert_eq!(size_of::<PollFd>(), size_of::<libc::pollfd>());
        assert_eq!(size_of::<InternetAddress>(), size_of::<libc::sockaddr_in>());
        assert_eq!(size_of::<SignalInformation>(), size_of::<libc::siginfo_t>());
    }

    #[test]
    fn the_offsets_are_those_of_libc() {
        assert_offsets!(Stat, libc::stat: links = st_nlink, mode = st_mode, size = st_size, blocks = st_blocks, changed = st_ctime);
        assert_offsets!(StatFs, libc::statfs: available_blocks = f_bavail, id = f_fsid, fragment_size = f_frsize);
        assert_offsets!(SysInfo, libc::sysinfo: total_ram = totalram, processes = procs, memory_unit = mem_unit);
        assert_offsets!(MessageHeader, libc::msghdr: name_length = msg_namelen, buffers = msg_iov, flags = msg_flags);
        assert_offsets!(CountedMessage, libc::mmsghdr: length = msg_len);
        assert_offsets!(SignalEvent, libc::sigevent: method = sigev_notify, thread = sigev_notify_thread_id);
        assert_offsets!(SignalInformation, libc::siginfo_t: code = si_code);
    }
}
