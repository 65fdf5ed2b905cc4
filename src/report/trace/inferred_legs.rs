//! The legs of an operation in a trace file from before 0.3.0, which has no spans. They follow from the causes of the events, so calls
//! after a timer are missing.

use partita_host::Tag;
use partita_kernel::Time;

use super::legs::{Leg, RequestTree};
use super::stored_spans::LegKind;

impl RequestTree<'_, '_> {
    /// Adds the calls of a client, and what they caused up to a time.
    pub(super) fn infer(&mut self, calls: &[u64], until: Time) {
        let reading = self.reading;
        for &call in calls {
            let mut open = Vec::from_iter(self.infer_call(call, None, until));
            while let Some((record, parent)) = open.pop() {
                self.records.insert(record);
                for &effect in reading.effects(record).iter().filter(|_| reading.time(record) <= until) {
                    let within = |parent| (effect, parent);
                    let (fact, call) = (&reading.record(effect).fact, reading.call_of(reading.record(effect)));
                    let is_request = |call: &u64| {
                        reading.call(*call).is_some_and(|call| call.request.or(call.lost_request) == Some(effect))
                    };
                    open.extend(match (reading.tag(effect), call.filter(is_request)) {
                        (_, Some(call)) => self.infer_call(call, Some(parent), until),
                        (Some(Tag::Deliver | Tag::Drop), _) if call.is_none() => {
                            self.add_message(effect, parent).map(within)
                        }
                        (Some(Tag::Disk), _) => Some(within(self.add_own(LegKind::Disk, record, effect, parent))),
                        (Some(Tag::WorkDone), _) => Some(within(self.add_own(LegKind::Work, record, effect, parent))),
                        // A node goes on after the reply to its own call; a client goes on to other operations.
                        (Some(Tag::Answer), _) => reading.file.service(fact.a).map(|_| within(parent)),
                        _ => None,
                    });
                }
            }
        }
    }

    /// Adds a call and its serving. Returns the record of the request and the place of the serving, if the request arrived.
    fn infer_call(&mut self, number: u64, parent: Option<usize>, until: Time) -> Option<(usize, usize)> {
        let reading = self.reading;
        let call = reading.call(number)?;
        self.add_records_of(&call);
        let (caller, callee, said, start) =
            match call.request.or(call.lost_request).and_then(|it| reading.message(it)) {
                Some(message) => (message.from, message.to, message.kind, message.sent),
                // The request was on its way when the run ended.
                None => {
                    let given_up = call.given_up?;
                    let fact = &reading.record(given_up).fact;
                    let start = reading.file.cause(given_up).map_or(fact.time, |cause| reading.time(cause));
                    (fact.a, fact.b, "request", start)
                }
            };
        let end = call.answer.or(call.given_up).map_or(until, |told| reading.time(told)).max(start);
        let (error, death) = match call.answer.map(|answer| reading.file.label(reading.record(answer)).0) {
            Some(kind) => ((kind != "reply").then_some(kind), None),
            None => (Some("timeout"), self.death_of(&call)),
        };
        let place = self.legs.len();
        self.legs.push(Leg { error, death, ..Leg::new(LegKind::Call, (caller, callee), (start, end), parent, said) });
        let request = call.request?;
        let replied = call.answer.or(call.lost_answer).and_then(|answer| reading.file.cause(answer));
        let start = reading.time(request);
        let end = replied.map_or(end, |replied| reading.time(replied)).max(start);
        self.legs.push(Leg::new(LegKind::Serve, (callee, caller), (start, end), Some(place), said));
        Some((request, place + 1))
    }
}
