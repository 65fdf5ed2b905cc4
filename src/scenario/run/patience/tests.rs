use super::*;
use crate::model::indices::ServiceIndex;

const EPILOGUE: Purpose = Purpose::Epilogue { is_frugal: false, precedes_healing: false };
const FRUGAL: Purpose = Purpose::Epilogue { is_frugal: true, precedes_healing: false };
const BEFORE_HEALING: Purpose = Purpose::Epilogue { is_frugal: false, precedes_healing: true };
const GRACE: Purpose = Purpose::Grace { step: Span::from_millis(50) };

const START: Time = Time::from_nanos(7_000_000_000);
const AT_HOUR: WaitEnd = WaitEnd::AtLimit(WaitLimit::Hour);
const OUT_OF_EVENTS: WaitEnd = WaitEnd::AtLimit(WaitLimit::Events);

/// A system with one kind of work, in a run that has had no events before the wait. Its budget is therefore 2,000,000 events.
#[derive(Clone, Copy)]
struct System {
    kind: WorkKind,
    /// Returns the count of the work after some milliseconds.
    count: fn(u64) -> u64,
    events_per_milli: u64,
    timers: Timers,
    resent_after: Span,
    /// The milliseconds for which the system advances without a change in the count.
    advances_for: u64,
}

impl System {
    fn with_messages(count: fn(u64) -> u64) -> Self {
        Self {
            kind: WorkKind::Messages,
            count,
            events_per_milli: 0,
            timers: Timers::default(),
            resent_after: Span::ZERO,
            advances_for: 0,
        }
    }

    /// One message that never leaves a queue with a visibility timeout of 30 s.
    fn with_poison() -> Self {
        let timers = Timers { upstream: Span::from_secs(30), ..Timers::default() };
        Self { timers, ..Self::with_messages(|_| 1) }
    }

    fn follow(self, purpose: Purpose) -> (WaitEnd, Patience) {
        let mut patience = Patience::new(purpose, START, 0, START + self.resent_after);
        let mut at = START;
        loop {
            let millis = at.since(START).as_nanos() / 1_000_000;
            let count = (self.count)(millis) as usize;
            let mut open = vec![OpenWork { service: ServiceIndex(0), kind: self.kind, group: None, count }];
            open.retain(|work| work.count > 0);

            let events = millis * self.events_per_milli;
            let has_advanced = millis <= self.advances_for;
            match patience.next(&Look { at, events, open: &open, timers: self.timers, has_advanced }) {
                Wait::LookAt(next) => at = next,
                Wait::Over(end) => return (end, patience),
            }
        }
    }

    /// Asserts the ending, and that the wait has noticed it at the first look after some milliseconds.
    #[track_caller]
    fn assert_ends(self, purpose: Purpose, expected: WaitEnd, millis: u64) {
        let (end, patience) = self.follow(purpose);
        let length = patience.last_look.since(START).as_nanos() / 1_000_000;
        assert_eq!(end, expected, "after {length} ms");
        assert!((millis..=millis + (millis / 8).max(100)).contains(&length), "{length} ms instead of {millis} ms");
    }
}

#[test]
fn a_wait_without_work_is_done_at_once() {
    for purpose in [Purpose::Overtime, GRACE, EPILOGUE] {
        let (end, patience) = System::with_messages(|_| 0).follow(purpose);
        assert_eq!((end, patience.last_look), (WaitEnd::Done, START));
    }
}

#[test]
fn a_shrinking_backlog_is_followed_to_its_end() {
    // 6,000 messages at ten a second take 600 s, which is sixty times the shortest stall.
    let system = System::with_messages(|millis| 6_000_u64.saturating_sub(millis / 100));
    for purpose in [Purpose::Overtime, GRACE, EPILOGUE, FRUGAL, BEFORE_HEALING] {
        system.assert_ends(purpose, WaitEnd::Done, 600_000);
    }
}

#[test]
fn a_backlog_that_first_grows_makes_progress_above_its_first_count() {
    // It is back at its first count only after 100 s.
    let count = |millis| if millis == 0 { 10 } else { 1_010_u64.saturating_sub(millis / 100) };
    System::with_messages(count).assert_ends(EPILOGUE, WaitEnd::Done, 101_000);
}

#[test]
fn retries_that_rise_and_fall_are_no_progress() {
    let system = System { kind: WorkKind::Requests, ..System::with_messages(|millis| 1 + millis / 100 % 3) };
    system.assert_ends(EPILOGUE, WaitEnd::Stuck, 10_000);
}

#[test]
fn progress_that_no_count_shows_prolongs_the_wait() {
    // Up to 1.6 s, the looks are 100 ms apart.
    System { advances_for: 1_500, ..System::with_messages(|_| 1) }.assert_ends(EPILOGUE, WaitEnd::Stuck, 11_500);
}

#[test]
fn a_poison_message_is_stuck_after_ten_timers() {
    System::with_poison().assert_ends(EPILOGUE, WaitEnd::Stuck, 300_000);

    // Calls from the second half of the stall are retries.
    let (_, patience) = System::with_poison().follow(EPILOGUE);
    assert_eq!(patience.overdue_before(), START + Span::from_secs(150));
}

#[test]
fn a_stall_covers_deliveries_sessions_and_retransmissions() {
    let poison = System::with_poison();
    let with_timers = |timers| System { timers, ..poison };

    with_timers(Timers { deliveries: 20, ..poison.timers }).assert_ends(EPILOGUE, WaitEnd::Stuck, 22 * 30_000);
    with_timers(Timers { deliveries: 5_000, ..poison.timers }).assert_ends(EPILOGUE, WaitEnd::Stuck, 102 * 30_000);

    let session = Span::from_secs(45);
    with_timers(Timers { session, ..poison.timers }).assert_ends(EPILOGUE, WaitEnd::Stuck, 300_000 + 2 * 45_000);
    System { resent_after: Span::from_secs(120), ..poison }.assert_ends(EPILOGUE, WaitEnd::Stuck, 420_000);
}

#[test]
fn a_costly_poison_message_is_stuck_sooner_but_never_before_its_timers() {
    let costly = |events_per_milli| System { events_per_milli, ..System::with_poison() };

    // 200,000 events take 200 s, and a quarter of them 50 s.
    costly(1).assert_ends(EPILOGUE, WaitEnd::Stuck, 200_000);
    costly(1).assert_ends(FRUGAL, WaitEnd::Stuck, 50_000);

    // Here they take only 10 s.
    let hot = costly(20);
    hot.assert_ends(EPILOGUE, WaitEnd::Stuck, 30_000);
    System { timers: Timers { deliveries: 3, ..hot.timers }, ..hot }.assert_ends(EPILOGUE, WaitEnd::Stuck, 90_000);

    let at_stores = Span::from_secs(4);
    System { timers: Timers { at_stores, ..hot.timers }, ..hot }.assert_ends(EPILOGUE, WaitEnd::Stuck, 40_000);
    System { kind: WorkKind::Recovery, ..hot }.assert_ends(EPILOGUE, WaitEnd::Stuck, 300_000);
}

#[test]
fn an_endless_backlog_meets_the_limit_of_an_hour() {
    let system = System::with_messages(|millis| 1_000_000 - millis / 100);
    for purpose in [Purpose::Overtime, GRACE, EPILOGUE, FRUGAL, BEFORE_HEALING] {
        system.assert_ends(purpose, AT_HOUR, 3_600_000);
    }
    assert!(system.follow(EPILOGUE).1.waits_only_for_backlog());
}

#[test]
fn an_endless_backlog_meets_the_limit_of_events() {
    // Half of the budget lasts 100 s, and an eighth 25 s.
    let system = System { events_per_milli: 10, ..System::with_messages(|millis| 1_000_000 - millis / 100) };
    system.assert_ends(Purpose::Overtime, OUT_OF_EVENTS, 100_000);
    system.assert_ends(BEFORE_HEALING, OUT_OF_EVENTS, 100_000);
    system.assert_ends(GRACE, OUT_OF_EVENTS, 25_000);

    // The last wait of a run goes on for a stall of 10 s after its last look within the share.
    for (purpose, share) in [(EPILOGUE, 100), (FRUGAL, 25)] {
        let (end, patience) = system.follow(purpose);
        let length = patience.last_look.since(START);
        assert_eq!(end, OUT_OF_EVENTS);
        assert!((Span::from_secs(share)..=Span::from_secs(share + share / 8 + 10)).contains(&length), "{length}");
    }
}

#[test]
fn a_stall_that_a_limit_interrupts_is_not_stuck() {
    // Ten timers of seven minutes exceed the hour.
    let timers = Timers { at_stores: Span::from_secs(420), ..Timers::default() };
    let (end, patience) =
        System { kind: WorkKind::Divergence, timers, ..System::with_messages(|_| 1) }.follow(EPILOGUE);
    assert_eq!((end, patience.waits_only_for_backlog()), (AT_HOUR, false));

    // Half of the budget lasts 10 s, and the message is due again after 30 s.
    let hot = System { events_per_milli: 100, ..System::with_poison() };
    hot.assert_ends(BEFORE_HEALING, OUT_OF_EVENTS, 10_000);
    hot.assert_ends(EPILOGUE, WaitEnd::Stuck, 30_000);
}

#[test]
fn a_backlog_does_not_hide_a_repair_that_has_not_had_its_time() {
    let work = |kind| OpenWork { service: ServiceIndex(0), kind, group: None, count: 1 };
    let timers = Timers { at_stores: Span::from_secs(60), ..Timers::default() };

    for (kind, seconds, expected) in
        [(WorkKind::Divergence, 599, false), (WorkKind::Divergence, 600, true), (WorkKind::Awaited, 1, true)]
    {
        let mut patience = Patience::new(EPILOGUE, START, 0, START);
        let open = [work(WorkKind::Messages), work(kind)];
        patience.note(&Look {
            at: START + Span::from_secs(seconds),
            events: 0,
            open: &open,
            timers,
            has_advanced: false,
        });
        assert_eq!(patience.waits_only_for_backlog(), expected, "{kind:?} after {seconds} s");
    }
}

#[test]
fn hindered_work_is_never_stuck() {
    System::with_poison().assert_ends(Purpose::Overtime, AT_HOUR, 3_600_000);
}

#[test]
fn a_grace_is_stuck_after_twenty_steps_or_two_timers() {
    System::with_messages(|_| 1).assert_ends(GRACE, WaitEnd::Stuck, 20 * 50);
    System::with_poison().assert_ends(GRACE, WaitEnd::Stuck, 2 * 30_000);
}

#[test]
fn a_grace_first_looks_one_step_after_the_retransmissions() {
    let patience = Patience::new(GRACE, START, 0, START + Span::from_secs(3));
    assert_eq!(patience.next_look(), START + Span::from_millis(3_050));
}
