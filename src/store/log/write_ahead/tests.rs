//! A list on a write-ahead log, under crashes and failing disks.

use std::convert::Infallible;

use partita_host::{
    Birth, CrashKeeps, DiskAccess, DiskFault, FaultId, HostSettings, NodeId, Reply, Request, RequestId, Value,
};
use partita_kernel::{Draw, Span, SplitMix64};

use super::*;
use crate::Protocol;
use crate::harness::{Harness, read, slow_disks, write};

/// Each write adds its value to a list, and every reply has the whole list. A multiple of three replaces the log. A second log shares
/// the disk.
#[derive(Clone)]
struct ListNode {
    list: Vec<i64>,
    log: WriteAheadLog<(RequestId, Vec<i64>)>,
    other: WriteAheadLog<()>,
}

impl ListNode {
    const EMPTY: Self =
        Self { list: Vec::new(), log: WriteAheadLog::new("list"), other: WriteAheadLog::new("other") };

    fn release(&mut self, cx: &mut Context<'_, Self>) {
        while let Some((id, list)) = self.log.release() {
            cx.reply(id, Reply::Ok(Value::List(list)));
        }
    }
}

impl Node for ListNode {
    type Message = Infallible;
    type Timer = ();

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        self.other.open(cx);
        self.other.append(b"before the end of recovery".to_vec(), cx);
        self.log.open(cx);
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        if let Request::Write { value: Value::Int(value), .. } = request {
            self.list.push(*value);
            match value % 3 {
                0 => self.log.replace(self.list.iter().map(|value| value.to_le_bytes().to_vec()).collect(), cx),
                _ => self.log.append(value.to_le_bytes().to_vec(), cx),
            }
        }
        self.log.hold((id, self.list.clone()));
        self.release(cx);
    }

    fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Context<'_, Self>) {
        self.other.disk(operation, result, cx);
        if let Some(records) = self.log.disk(operation, result, cx) {
            self.list = records.into_iter().map(|record| i64::from_le_bytes(record.try_into().unwrap())).collect();
            cx.ready();
        }
        self.release(cx);
    }
}

impl Protocol for ListNode {
    type Node = Self;

    fn node(&self, _: Birth) -> Self {
        Self::EMPTY
    }
}

fn harness() -> Harness {
    let mut store =
        Harness::new(ListNode::EMPTY, 1, &HostSettings { restart_after: Span::from_millis(5), ..slow_disks() });
    store.run_for(Span::from_millis(100));
    store
}

fn list(values: &[i64]) -> Result<Reply, partita_host::CallError> {
    Ok(Reply::Ok(Value::List(values.to_vec())))
}

/// A sync takes 10 ms, and a message 1 ms.
#[test]
fn an_output_waits_for_the_records_before_it_and_no_others() {
    let mut store = harness();
    let calls = [store.call(0, read()), store.call(0, write(1)), store.call(0, read())];
    store.run_for(Span::from_millis(9));
    assert_eq!(calls.map(|call| store.result(call).cloned()), [Some(list(&[])), None, None]);
    store.run_for(Span::from_millis(9));
    assert_eq!(calls.map(|call| store.result(call).cloned()), [Some(list(&[])), Some(list(&[1])), Some(list(&[1]))]);
}

#[test]
fn replacements_that_overlap_keep_their_order() {
    let mut store = harness();
    let values: Vec<i64> = (1..=10).collect();
    values.iter().for_each(|&value| _ = store.call(0, write(value)));
    store.run_for(Span::from_secs(1));
    store.power_cycle(&[0], CrashKeeps::Nothing);
    store.run_for(Span::from_secs(1));
    assert_eq!(store.ask(0, read()), list(&values));
}

/// Every released list is a prefix of the final one: nothing durable is lost, and no record follows a gap.
#[test]
fn released_outputs_survive_crashes_and_disk_errors() {
    const FAULT: FaultId = FaultId(77);
    const THIRD: u64 = 333_333_333;
    let faults = [
        DiskFault::Errors { of: DiskAccess::Both, ppb: THIRD / 2 },
        DiskFault::Errors { of: DiskAccess::Writes, ppb: THIRD },
        DiskFault::FailedSync { ppb: THIRD, drops: false },
        DiskFault::FailedSync { ppb: THIRD, drops: true },
        DiskFault::Full,
    ];
    let mut released = 0;
    for (fault, seed) in faults.into_iter().flat_map(|fault| (0..40).map(move |seed| (fault, seed))) {
        let (mut store, mut draws) = (harness(), SplitMix64::new(seed));
        for value in 1..=40 {
            match draws.below(12) {
                0 => store.simulation.begin_disk_fault(FAULT, NodeId(0), fault),
                1 | 2 => store.simulation.end_disk_fault(FAULT, NodeId(0)),
                3 => store
                    .power_cycle(&[0], [CrashKeeps::Independent, CrashKeeps::Everything][draws.below(2) as usize]),
                _ => {}
            }
            store.call(0, write(value));
            store.run_for(Span::from_micros(draws.below(30_000)));
        }
        store.simulation.end_disk_fault(FAULT, NodeId(0));
        store.run_for(Span::from_secs(1));
        store.power_cycle(&[0], CrashKeeps::Nothing);
        store.run_for(Span::from_secs(1));
        let Ok(Reply::Ok(Value::List(last))) = store.ask(0, read()) else {
            panic!("{fault:?}, seed {seed}: no list")
        };
        for call in &store.calls {
            if let Some((_, Ok(Reply::Ok(Value::List(list))))) = &call.end {
                assert!(
                    last.starts_with(list),
                    "{fault:?}, seed {seed}: {list:?} was released, but {last:?} remains"
                );
                released += 1;
            }
        }
    }
    assert!(released > 1_000, "only {released} replies");
}
