//! What a message costs while faults wait for their time, for a sign or for a message. It should cost at most 5% more than without them.

use partita::kernel::{Span, Time};
use partita_fault::{
    Effect, Fault, Group, Injector, LinkEffect, LinkSelector, NodeEffect, PartitionShape, Plan, Selector, Start,
    Trigger, Which,
};
use partita_host::{
    CrashKeeps, CrashSettings, CutAt, DiskFault, Drift, LinkFault, MessageDeed, MessageFault, NodeId, PanicOn,
    PlantedPanic, Sign,
};

use super::loops::{echoes, per_unit, run};
use super::messages::WINDOW;
use super::{Row, SLICE, echo};

/// A fault of each kind of thing that can fail, with this start.
fn one_of_each(start: &Start) -> Plan {
    let replicas = |which| Selector::Replicas { of: "echo".to_owned(), which };
    let nodes = |what| Effect::Nodes { whom: replicas(Which::One), what };
    let links = |what| Effect::Links(LinkEffect::Disturb { links: LinkSelector::All, what });
    let halves = PartitionShape::Groups(vec![Group::Of(replicas(Which::Minority)), Group::Rest]);
    let twice = 2_000_000_000;
    let effects = [
        Effect::Partition { shape: halves, cut_at: CutAt::SendAndArrival },
        links(LinkFault::Loss { ppb: 500_000_000 }),
        links(LinkFault::Clog),
        nodes(NodeEffect::Crash(CrashSettings { silent: false, keeps: CrashKeeps::Everything })),
        nodes(NodeEffect::Pause),
        nodes(NodeEffect::Slow { cpu_ppb: twice, disk_ppb: twice, network_ppb: twice }),
        nodes(NodeEffect::Disk(DiskFault::Slow { factor_ppb: twice })),
        nodes(NodeEffect::ClockDrift(Drift::from_ppb(1_000_000).expect("a small drift"))),
        nodes(NodeEffect::ClockStep { nanos: 1_000_000 }),
        nodes(NodeEffect::Panic(PlantedPanic { on: PanicOn::Anything, nth: 1, times: 1, after: Span::from_secs(1) })),
    ];
    let fault = |(number, what): (usize, Effect)| {
        let lasts = (!what.ends_by_itself()).then_some(Span::from_secs(1));
        Fault { start: start.clone(), ..Fault::new(format!("fault-{number}"), what, Time::ZERO, lasts) }
    };
    Plan { faults: effects.into_iter().enumerate().map(fault).collect() }
}

/// Faults of single messages that never come, one on each of this many links.
fn one_message_each(links: u32) -> Plan {
    let fault = |number: u32| {
        let (from, to) = (NodeId(number % 5), NodeId((number % 5 + 1 + number / 5) % 5));
        let never = MessageFault { from, to, kind: Some("never".to_owned()), nth: 1, deed: MessageDeed::Drop };
        Fault::new(format!("message-{number}"), Effect::Links(LinkEffect::Message(never)), Time::ZERO, None)
    };
    Plan { faults: (0..links).map(fault).collect() }
}

fn echo_under(plan: Plan) -> impl FnMut() -> f64 {
    let mut simulation = echoes(5, WINDOW);
    let mut injector = Injector::new(plan, 7, &simulation).expect("a good plan");
    injector.schedule(&mut simulation);
    move || per_unit(SLICE, || run(&mut simulation, SLICE))
}

pub fn rows() -> [Row; 5] {
    let never = Time::ZERO + Span::from_secs(1_000_000_000);
    let when = |sign| Start::When(Trigger { sign, of: Some("echo".to_owned()), times: 1, until: never });
    let plans = [
        ("ten faults wait for their time", one_of_each(&Start::At(never))),
        ("ten faults wait for a leader", one_of_each(&when(Sign::Role("leader".to_owned())))),
        ("ten faults wait for a kind of message", one_of_each(&when(Sign::Message("never".to_owned())))),
        ("a fault waits for one message", one_message_each(1)),
        ("faults wait for messages of eight links", one_message_each(8)),
    ];
    plans.map(|(what, plan)| Row::new(format!("message while {what}"), echo_under(plan)).beside("no faults", echo(5)))
}
