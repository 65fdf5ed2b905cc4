use std::collections::BTreeMap;
use std::rc::Rc;

use proptest::prelude::*;

use super::*;

/// Takes the next event, with its time and its class.
fn pop<E>(agenda: &mut Agenda<E>) -> Option<(Time, EventClass, E)> {
    let (class, slot) = agenda.pop_in_place()?;
    let event = slot.take()?;
    Some((agenda.now(), class, event))
}

fn drain<E>(agenda: &mut Agenda<E>) -> Vec<E> {
    std::iter::from_fn(|| pop(agenda)).map(|(.., event)| event).collect()
}

/// One call on an agenda. A `usize` picks one of the ids handed out so far.
#[derive(Clone, Debug)]
enum Call {
    Schedule { delay: u64, class: u8 },
    ScheduleWithTie { delay: u64, class: u8, tie: u64 },
    Cancel(usize),
    CancelAll,
    Pop,
    PeekTime,
    Reset,
}

fn call() -> impl Strategy<Value = Call> {
    let delay = || prop_oneof![Just(0), 0..100_u64, 0..10_000_000_u64, 0..u64::MAX / 256];
    prop_oneof![
        8 => (delay(), 0..3_u8).prop_map(|(delay, class)| Call::Schedule { delay, class }),
        // Few ties, so that some collide.
        4 => (delay(), 3..5_u8, 0..4_u64).prop_map(|(delay, class, tie)| Call::ScheduleWithTie { delay, class, tie }),
        4 => any::<usize>().prop_map(Call::Cancel),
        6 => Just(Call::Pop),
        2 => Just(Call::PeekTime),
    ]
}

fn calls() -> impl Strategy<Value = Vec<Call>> {
    let rare = prop_oneof![Just(Call::CancelAll), Just(Call::Reset)];
    let phase = (prop::collection::vec(call(), 0..300), rare).prop_map(|(mut calls, last)| {
        calls.push(last);
        calls
    });
    prop::collection::vec(phase, 1..5).prop_map(|phases| phases.concat())
}

/// What an agenda should be: a sorted map from the whole order to the event.
#[derive(Default)]
struct Model {
    now: u64,
    sequence: u64,
    events: BTreeMap<(u64, u8, u64, u32), (EventId, u32)>,
}

impl Model {
    fn take(&mut self, id: EventId) -> Option<u32> {
        let (&place, &(_, event)) = self.events.iter().find(|(_, (other, _))| *other == id)?;
        self.events.remove(&place);
        Some(event)
    }
}

/// Makes the calls on an agenda and on the model, compares them after each, and gives all the ids handed out.
fn check_against_model(agenda: &mut Agenda<u32>, calls: &[Call]) -> Vec<EventId> {
    let mut model = Model::default();
    let mut ids: Vec<EventId> = Vec::new();
    let mut issued = Vec::new();
    for (event, call) in (0..).zip(calls) {
        match *call {
            Call::Schedule { delay, class } | Call::ScheduleWithTie { delay, class, .. } => {
                let at = model.now + delay;
                let (result, rank) = if let Call::ScheduleWithTie { tie, .. } = *call {
                    (agenda.schedule_with_tie(Time::from_nanos(at), EventClass::new(class), tie, event), tie)
                } else {
                    model.sequence += 1;
                    (agenda.schedule(Time::from_nanos(at), EventClass::new(class), event), model.sequence)
                };
                let id = result.expect("there is room");
                assert_eq!(model.events.insert((at, class, rank, id.slot), (id, event)), None);
                ids.push(id);
                issued.push(id);
            }
            Call::Cancel(which) if !ids.is_empty() => {
                let id = ids[which % ids.len()];
                assert_eq!(agenda.cancel(id), model.take(id));
                assert_eq!(agenda.cancel(id), None);
            }
            Call::CancelAll => {
                for &id in &ids {
                    assert_eq!(agenda.cancel(id), model.take(id));
                }
            }
            Call::Cancel(_) => {}
            Call::Pop => {
                let expected = model
                    .events
                    .pop_first()
                    .map(|((time, class, ..), (_, event))| (at(time), EventClass::new(class), event));
                assert_eq!(pop(agenda), expected);
                model.now = expected.map_or(model.now, |(time, ..)| time.as_nanos());
            }
            Call::PeekTime => {
                let expected = model.events.first_key_value().map(|(&(time, ..), _)| Time::from_nanos(time));
                assert_eq!(agenda.peek_time(), expected);
            }
            Call::Reset => {
                agenda.reset();
                model = Model::default();
                ids.clear();
            }
        }
        assert_eq!((agenda.now().as_nanos(), agenda.len()), (model.now, model.events.len()));
        assert_eq!(agenda.is_empty(), model.events.is_empty());
    }
    let mut living: Vec<_> = model.events.into_values().collect();
    living.sort_unstable();
    assert!(agenda.iter().map(|(id, &event)| (id, event)).eq(living), "iter() gives the living by slot");
    issued
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, cases: 48, ..ProptestConfig::default() })]

    #[test]
    fn an_agenda_is_a_sorted_map_that_forgets_what_is_cancelled(calls in calls()) {
        check_against_model(&mut Agenda::default(), &calls);
    }

    #[test]
    fn a_reset_agenda_behaves_as_a_new_one(before in calls(), after in calls()) {
        let mut used = Agenda::<u32>::default();
        check_against_model(&mut used, &before);
        used.reset();
        let ids = check_against_model(&mut used, &after);
        prop_assert_eq!(ids, check_against_model(&mut Agenda::<u32>::default(), &after));
    }

    #[test]
    #[cfg_attr(debug_assertions, ignore = "slow: use --ignored")]
    fn a_clone_goes_its_own_way(before in calls(), after in calls()) {
        let mut original = Agenda::<u32>::default();
        check_against_model(&mut original, &before);
        let drain = |mut agenda: Agenda<u32>| std::iter::from_fn(move || pop(&mut agenda)).collect::<Vec<_>>();
        let expected = drain(original.clone());
        let mut copy = original.clone();
        copy.reset();
        check_against_model(&mut copy, &after);
        prop_assert_eq!(drain(original), expected);
    }
}

const CLASS: EventClass = EventClass::new(7);

fn at(nanoseconds: u64) -> Time {
    Time::from_nanos(nanoseconds)
}

#[test]
fn the_past_is_refused_and_changes_nothing() {
    let mut agenda = Agenda::<&str>::default();
    agenda.schedule(at(10), CLASS, "ten").expect("there is room");
    pop(&mut agenda);
    assert_eq!(agenda.schedule(at(9), CLASS, "nine"), Err(Full::InThePast));
    assert_eq!(agenda.schedule_with_tie(at(9), CLASS, 0, "nine"), Err(Full::InThePast));
    assert!(agenda.is_empty() && pop(&mut agenda).is_none());
    assert!(agenda.schedule(at(10), CLASS, "ten again").is_ok());
}

#[test]
fn the_sequence_ends_cleanly() {
    let mut agenda = Agenda::<u32> { sequence: EventKey::MAX_SEQUENCE, ..Agenda::default() };
    assert!(agenda.schedule(at(1), CLASS, 1).is_ok());
    assert_eq!(agenda.schedule(at(1), CLASS, 2), Err(Full::SequenceExhausted));
    assert!(agenda.schedule_with_tie(at(1), CLASS, u64::MAX, 3).is_ok(), "a tie needs no sequence number");
    assert_eq!(drain(&mut agenda), [1, 3]);
    agenda.reset();
    assert!(agenda.schedule(at(1), CLASS, 4).is_ok());
}

#[test]
fn the_slots_end_cleanly() {
    // As if all slots but the last were taken.
    let mut agenda = Agenda::<u32> { free: EventKey::MAX_SLOT + 1, ..Agenda::default() };
    assert_eq!(agenda.schedule(at(1), CLASS, 1), Err(Full::SlotsExhausted));
    assert_eq!(agenda.schedule_with_tie(at(1), CLASS, 0, 1), Err(Full::SlotsExhausted));
    assert!(agenda.is_empty() && pop(&mut agenda).is_none());
    agenda.reset();
    assert!(agenda.schedule(at(1), CLASS, 1).is_ok());
}

#[test]
fn a_slot_out_of_generations_is_not_used_again() {
    let mut agenda = Agenda::<u32>::default();
    agenda.schedule(at(1), CLASS, 1).expect("there is room");
    agenda.entries[0].generation = u32::MAX;
    pop(&mut agenda);
    let id = agenda.schedule(at(2), CLASS, 2).expect("there is room");
    assert_eq!(id, EventId { slot: 1, generation: 0 });
    assert_eq!(drain(&mut agenda), [2]);
}

#[test]
fn cancelling_drops_the_event_at_once_but_keeps_its_slot_until_its_time() {
    let payload = Rc::new(());
    let mut agenda = Agenda::<Rc<()>>::default();
    let id = agenda.schedule(at(5), CLASS, Rc::clone(&payload)).expect("there is room");
    agenda.schedule(at(6), CLASS, Rc::clone(&payload)).expect("there is room");
    drop(agenda.cancel(id));
    assert_eq!(Rc::strong_count(&payload), 2);
    let other = agenda.schedule(at(5), CLASS, Rc::clone(&payload)).expect("there is room");
    assert_ne!(other.slot, id.slot);
    pop(&mut agenda);
    let reused = agenda.schedule(at(7), CLASS, Rc::clone(&payload)).expect("there is room");
    assert_eq!((reused.slot, reused.generation), (other.slot, other.generation + 1));
    agenda.reset();
    assert_eq!(Rc::strong_count(&payload), 1);
}

#[test]
fn tombstones_never_outnumber_the_living_for_long() {
    let mut agenda = Agenda::<u64>::default();
    for timeout in 0..100_000 {
        let id = agenda.schedule(at(1_000_000 + timeout), CLASS, timeout).expect("there is room");
        agenda.cancel(id);
        assert!(agenda.pending.len() <= COMPACTION_FLOOR + 1);
    }
    assert!(agenda.entries.len() <= COMPACTION_FLOOR + 1);
}

#[test]
fn a_peek_past_tombstones_leaves_room_for_earlier_events() {
    let mut agenda = Agenda::<u64>::default();
    let timeout = agenda.schedule(at(1 << 40), CLASS, 0).expect("there is room");
    agenda.schedule(at(1 << 41), CLASS, 1 << 41).expect("there is room");
    agenda.cancel(timeout);
    assert_eq!(agenda.peek_time(), Some(at(1 << 41)));
    for time in (1..1_000).rev() {
        agenda.schedule(at(time << 20), CLASS, time << 20).expect("there is room");
    }
    let fired = drain(&mut agenda);
    assert!(fired.len() == 1_000 && fired.is_sorted());
}
