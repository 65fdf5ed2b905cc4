//! Faults of a node's process and processor: slowness, injected panics, memory limits, changed settings.
//!
//! A process that panics, or is killed for its memory, dies at the end of the handler in which that happens: what the
//! handler sent does not leave. Its host lives, so the page cache keeps what was not synced, and a supervisor starts it
//! again after a while.

use partita_kernel::{Span, Time};

use crate::core::{CLIENT, Core, scale};
use crate::event::{Event, class};
use crate::speed::SpeedChange;
use crate::telemetry::record::Tag;
use crate::telemetry::tally::Touch;
use crate::{CrashKeeps, CrashSettings, FaultId, NodeId, Simulation, Step};

/// The events in whose handlers a process can be made to panic.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum PanicOn {
    /// Any event.
    Anything,
    /// Its start.
    Start,
    /// A message of another replica, or of itself.
    Message,
    /// A request.
    Request,
    /// A timer.
    Timer,
    /// The completion of a disk operation.
    Disk,
}

/// A bug that kills a process.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PlantedPanic {
    /// The events that trigger it.
    pub on: PanicOn,
    /// The process panics at every n-th such event since the start of the fault; at least 1.
    pub nth: u32,
    /// The maximum number of panics during the fault.
    pub times: u32,
    /// The delay before each restart.
    pub after: Span,
}

/// A limit on the memory of a process.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MemoryLimit {
    /// The limit in bytes. A process that declares more ([`crate::Context::holds`]) is killed.
    pub bytes: u64,
    /// The delay before each restart.
    pub after: Span,
}

/// The pseudo-fault that keeps a process down after it has exited or failed its liveness probe. It is not part of the fault plan.
pub(super) const ITSELF: FaultId = FaultId(u64::MAX);

/// The active faults of a process. All lists are in the order in which the faults began.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ailments {
    slowdowns: Vec<(FaultId, u64)>,
    panics: Vec<Planted>,
    memory_limits: Vec<(FaultId, MemoryLimit)>,
    pub(super) settings: Vec<(FaultId, u32)>,
    /// When the last process started, and with which settings.
    pub(crate) last_start: (Time, u32),
    /// The memory use that the process has declared, in bytes.
    held: u64,
    /// The pending death of the process, which happens when its current handler ends.
    death: Option<Death>,
}

#[derive(Clone, Debug)]
struct Planted {
    fault: FaultId,
    what: PlantedPanic,
    /// The number of matching events so far.
    met: u32,
    deaths: u32,
}

/// The death of a process by a panic, a memory limit or its own exit.
#[derive(Clone, Debug)]
struct Death {
    fault: FaultId,
    after: Span,
    /// The reason, for the note in the trace.
    why: String,
}

impl PanicOn {
    const fn is_met_by(self, tag: Tag) -> bool {
        match self {
            Self::Anything => true,
            Self::Start => matches!(tag, Tag::Start),
            Self::Message => matches!(tag, Tag::Deliver),
            Self::Request => matches!(tag, Tag::Request),
            Self::Timer => matches!(tag, Tag::Timer),
            Self::Disk => matches!(tag, Tag::Disk),
        }
    }
}

impl Ailments {
    /// Returns the factor on processor time in parts per billion: `base_ppb` times all active slowdowns.
    pub(crate) fn slowness_ppb(&self, base_ppb: u64) -> u64 {
        let span = Span::from_nanos(base_ppb);
        self.slowdowns.iter().fold(span, |span, &(_, factor)| scale(span, factor)).as_nanos()
    }

    /// Clears the state of a dead process. Returns the fault of its pending death, if it had one.
    pub(crate) fn crash(&mut self) -> Option<FaultId> {
        self.held = 0;
        self.death.take().map(|death| death.fault)
    }

    /// Whether the end of each handler has to check for a planted panic or a pending death.
    const fn wait_for_handlers(&self) -> bool {
        !self.panics.is_empty() || self.death.is_some()
    }

    fn panic_at(&mut self, tag: Tag) -> Option<Death> {
        let mut death = None;
        for planted in &mut self.panics {
            let PlantedPanic { on, nth, times, after } = planted.what;
            if planted.deaths >= times || !on.is_met_by(tag) {
                continue;
            }
            planted.met += 1;
            if planted.met >= nth && death.is_none() {
                planted.met = 0;
                planted.deaths += 1;
                let why = format!("panics while it handles: {}", tag.name());
                death = Some(Death { fault: planted.fault, after, why });
            }
        }
        death
    }

    /// Returns the death of a process that exceeds one of its memory limits.
    fn out_of_memory(&self) -> Option<Death> {
        let passed = |(_, limit): &&(FaultId, MemoryLimit)| self.held > limit.bytes;
        let &(fault, MemoryLimit { bytes, after }) = self.memory_limits.iter().find(passed)?;
        let why = format!("is killed: it holds {} bytes, and the limit is {bytes}", self.held);
        Some(Death { fault, after, why })
    }
}

impl crate::internals::Internals<'_> {
    /// Whether the process has [exited](crate::Context::exit).
    pub fn has_exited(&mut self) -> bool {
        self.core.part(self.me).ails.death.as_ref().is_some_and(|death| death.fault == ITSELF)
    }
}

impl Core {
    /// Kills a node's process if the handler that has just run was fatal, and returns whether it was.
    pub(crate) fn falls_ill(&mut self, node: NodeId) -> bool {
        let tag = self.moment.tag;
        let ails = &mut self.part(node).ails;
        let Some(death) = ails.death.take().or_else(|| ails.panic_at(tag)) else { return false };
        self.let_die(node, death);
        true
    }

    fn let_die(&mut self, node: NodeId, death: Death) {
        self.annotate(Tag::Note, node, 0, &death.why);
        let part = self.part(node);
        part.ails.death = Some(death);
        part.run.is_dying = true;
        self.state(node).is_held = true;
        self.schedule(self.now(), class::FAULT_START, node, Event::Die { node });
    }

    /// Records the memory use that a process declares, and checks its limits.
    pub(crate) fn hold(&mut self, node: NodeId, bytes: u64) {
        let ails = &mut self.part(node).ails;
        ails.held = bytes;
        if !ails.memory_limits.is_empty() {
            ails.death = ails.death.take().or_else(|| ails.out_of_memory());
            self.refresh(node);
        }
    }

    /// Makes a process exit at the end of its current handler.
    pub(crate) fn exit(&mut self, node: NodeId, why: &str) {
        let part = self.part(node);
        let after = part.restart_after;
        part.ails.death.get_or_insert_with(|| Death { fault: ITSELF, after, why: format!("gives up: {why}") });
        self.refresh(node);
    }

    pub(super) fn refresh(&mut self, node: NodeId) {
        let part = self.part(node);
        let is_plain = part.works_for_nothing() && !part.ails.wait_for_handlers();
        self.state(node).is_plain = is_plain;
    }

    /// Edits the slowdowns of a processor, and returns the number of jobs and computations whose end has moved.
    fn change_slowdowns(&mut self, node: NodeId, edit: impl FnOnce(&mut Vec<(FaultId, u64)>)) -> u64 {
        let part = self.part(node);
        let before_ppb = part.ails.slowness_ppb(part.slowness_ppb);
        edit(&mut part.ails.slowdowns);
        let change = SpeedChange { before_ppb, after_ppb: part.ails.slowness_ppb(part.slowness_ppb) };

        self.reschedule_jobs(node, change) + self.reschedule_computations(node, change)
    }

    /// Counts a piece of work for each fault that slows the node.
    #[inline]
    pub(crate) fn touch_slowdowns(&mut self, node: NodeId) {
        for place in 0..self.part(node).ails.slowdowns.len() {
            let (fault, _) = self.part(node).ails.slowdowns[place];
            self.touch(fault, Touch::Work, 1);
        }
    }
}

impl Simulation {
    /// Returns the node if it is a replica, and `None` for a client.
    pub(crate) fn replica(&mut self, node: NodeId) -> Option<NodeId> {
        (self.core.state(node).service != CLIENT).then_some(node)
    }

    /// Slows a node's processor by a factor in parts per billion, until [`Self::end_slowness`]. Both calls also
    /// change the speed of the work in progress. The factors of several faults multiply.
    pub fn begin_slowness(&mut self, fault: FaultId, node: NodeId, factor_ppb: u64) {
        let delayed = self.core.change_slowdowns(node, |slowdowns| slowdowns.push((fault, factor_ppb)));
        self.core.touch(fault, Touch::Work, delayed);
    }

    /// Ends what [`Self::begin_slowness`] did for this fault.
    pub fn end_slowness(&mut self, fault: FaultId, node: NodeId) {
        self.core.change_slowdowns(node, |slowdowns| slowdowns.retain(|&(other, _)| other != fault));
    }

    /// Makes a node's process panic at some of its events, until [`Self::end_panics`].
    pub fn begin_panics(&mut self, fault: FaultId, node: NodeId, what: PlantedPanic) {
        let Some(node) = self.replica(node) else { return };
        self.core.part(node).ails.panics.push(Planted { fault, what, met: 0, deaths: 0 });
        self.core.refresh(node);
    }

    /// Ends what [`Self::begin_panics`] did for this fault; a process that is down because of it restarts now.
    pub fn end_panics(&mut self, fault: FaultId, node: NodeId) {
        self.core.part(node).ails.panics.retain(|planted| planted.fault != fault);
        self.core.refresh(node);
        self.restart(fault, node);
    }

    /// Limits the memory of a node's process until [`Self::end_memory_limit`]. A process that already exceeds the limit is
    /// killed.
    pub fn begin_memory_limit(&mut self, fault: FaultId, node: NodeId, limit: MemoryLimit) {
        let Some(node) = self.replica(node) else { return };
        let ails = &mut self.core.part(node).ails;
        ails.memory_limits.push((fault, limit));
        if let (None, Some(death)) = (&ails.death, ails.out_of_memory()) {
            self.core.let_die(node, death);
        }
    }

    /// Ends what [`Self::begin_memory_limit`] did for this fault; a process that is down because of it restarts now.
    pub fn end_memory_limit(&mut self, fault: FaultId, node: NodeId) {
        self.core.part(node).ails.memory_limits.retain(|&(other, _)| other != fault);
        self.restart(fault, node);
    }

    /// Gives a node's process other settings of its service ([`crate::Birth::settings`]) from its next start until
    /// [`Self::restore_settings`]. Of several faults the latest applies. Old and new settings have the same type, so their
    /// replicas understand each other; two releases with different messages would be two kinds of service.
    pub fn change_settings(&mut self, fault: FaultId, node: NodeId, settings: u32) {
        self.core.part(node).ails.settings.push((fault, settings));
    }

    /// Ends what [`Self::change_settings`] did for this fault, from the process's next start on.
    pub fn restore_settings(&mut self, fault: FaultId, node: NodeId) {
        self.core.part(node).ails.settings.retain(|&(other, _)| other != fault);
    }

    /// Carries out the pending death of a process, and schedules its restart.
    pub(crate) fn die(&mut self, node: NodeId) {
        let Some(Death { fault, after, .. }) = self.core.part(node).ails.death.take() else { return };
        self.crash(fault, node, CrashSettings { silent: false, keeps: CrashKeeps::Everything });
        let at = self.now() + after;
        self.core.schedule(at, class::START, node, Event::Revive { node, fault });
        self.turned(fault, node);
    }

    /// Restarts a process after a panic, a memory kill or its own exit.
    pub(crate) fn revive(&mut self, fault: FaultId, node: NodeId) {
        self.restart(fault, node);
        self.turned(fault, node);
    }

    fn turned(&mut self, fault: FaultId, node: NodeId) {
        if fault != ITSELF {
            self.told = Some(Step::Turned { node });
        }
    }

    /// From now on, lets a process that has exited wait at least this long for its restart.
    pub fn delay_restarts(&mut self, node: NodeId, delay: Span) {
        let part = self.core.part(node);
        part.restart_after = part.restart_after.max(delay);
    }

    /// Whether a fault keeps a node down or pauses it. A process that has exited by itself does not count, so its downtime is not
    /// excused.
    pub(crate) fn is_taken_out(&self, node: NodeId) -> bool {
        let part = &self.core.parts[node.0 as usize];
        !part.run.pauses.is_empty() || part.crashes.iter().any(|holder| holder.fault != ITSELF)
    }
}
