//! Admission of requests through the guards at a handler's entry.
//!
//! The deadline of a waiting request is a timer. Guards save events by applying timed changes at the next request,
//! backdated. But triggers and the autoscaler read the length of the line at any time, so it has to be correct
//! between requests.

use partita_call::{Came, FailureKind, Feedback, Reason};
use partita_host::{Activity, NotDone, REQUESTS, Reply, WAITING, WAITING_SHARE};
use partita_kernel::Time;

use super::draws::guard_draws;
use super::node::{ActiveRequest, EXPIRED, EXPIRED_IN_LINE, HandlerNode, HandlerTimer, Origin, REFUSED};
use super::{Cx, Deadlines};

impl HandlerNode {
    #[inline(always)]
    pub(super) fn accept(&mut self, job: Box<ActiveRequest>, cx: &mut Cx<'_>) {
        let number = self.number();
        self.jobs.insert(number, job);
        self.admit(number, cx);
        self.measure(cx);
    }

    /// Passes a request through the remaining guards at the entry, and serves it after the last one.
    pub(super) fn admit(&mut self, number: u64, cx: &mut Cx<'_>) {
        let now = Time::from_nanos(cx.monotonic_now());
        while let Some(job) = self.jobs.get_mut(number) {
            let place = job.permits.len();
            let Some(line) = self.entry.get_mut(place) else { return self.serve(number, cx) };
            let mut draws = guard_draws(self.is_entry_random, place as u64, job.terms.idempotency, cx);
            match line.come(number, now, &mut draws) {
                Came::Passes(_, permit) => job.permits.push(permit),
                Came::Refused(_) => return self.refuse(number, cx),
                Came::Waits => {
                    if !self.probes.contains(&number) {
                        cx.begin_wait(number);
                    }
                    cx.record(job.span, Activity::EntryWaitBegan);
                    job.wait_ends = line.end_of_wait(now);
                    let deadline = if self.deadlines == Deadlines::Propagate { job.expires } else { u64::MAX };
                    let end = job.wait_ends.min(Time::from_nanos(deadline));
                    if end < Time::MAX {
                        cx.set_timer(HandlerTimer::Job(number), end.since(now));
                    }
                    self.count_wait(number, cx);
                    return self.ask_again(place, now, cx);
                }
            }
        }
    }

    /// Counts a caller's request the first time that it has to wait, at the entry or for a core.
    pub(super) fn count_wait(&mut self, number: u64, cx: &mut Cx<'_>) {
        let Some(job) = self.jobs.get_mut(number) else { return };
        let has_waited = std::mem::replace(&mut job.has_waited, true);
        if !has_waited
            && matches!(job.origin, Origin::Caller(_))
            && !job.is_for_probe()
            && !self.probes.contains(&number)
        {
            cx.count_many(WAITING_SHARE, 1);
        }
    }

    /// Sets the timer that a guard at the entry wants.
    fn ask_again(&self, place: usize, now: Time, cx: &mut Cx<'_>) {
        if let Some(again) = self.entry[place].again() {
            cx.set_timer(HandlerTimer::Entry(u32::try_from(place).unwrap_or(u32::MAX)), again.since(now));
        }
    }

    pub(super) fn refuse(&mut self, number: u64, cx: &mut Cx<'_>) {
        if let Some(job) = self.jobs.get(number) {
            cx.record(job.span, Activity::Refused { guard: self.entry[job.permits.len()].guard(), callee: None });
        }
        if !self.probes.contains(&number) {
            cx.reached(REFUSED);
            cx.count("refused_at_entry");
        }
        self.end(number, (Reply::NotDone(NotDone::Overloaded), Feedback::Failure(FailureKind::Rejected)), None, cx);
    }

    /// Takes a request out of its line: it has waited as long as the guard allows, or its deadline has passed.
    pub(super) fn end_wait(&mut self, number: u64, cx: &mut Cx<'_>) {
        let Some(job) = self.jobs.get(number) else { return };
        let Some(line) = self.entry.get_mut(job.permits.len()) else { return };
        cx.record(job.span, Activity::EntryWaitEnded);
        if self.deadlines == Deadlines::Propagate && job.expires < job.wait_ends.as_nanos() {
            line.leave(&number);
            self.drop_expired(number, EXPIRED_IN_LINE, cx);
        } else {
            line.turn_away(&number);
            self.refuse(number, cx);
        }
    }

    /// Drops a request whose deadline has passed, and counts it under this name. For the guards at the entry it has timed out.
    pub(super) fn drop_expired(&mut self, number: u64, count: &'static str, cx: &mut Cx<'_>) {
        self.jobs.get(number).into_iter().for_each(|job| cx.record(job.span, Activity::Expired));
        if !self.jobs.get(number).is_some_and(|job| job.is_for_probe()) {
            cx.reached(EXPIRED);
            cx.count(count);
        }
        if let Some(Origin::Caller(id)) = self.jobs.get(number).map(|job| job.origin) {
            cx.internals().drop_request(id);
        }
        self.forget(number, Feedback::Failure(FailureKind::Timeout), cx);
    }

    /// Admits waiting requests as long as there is room, and then the messages of its consumer group.
    #[inline]
    pub(super) fn admit_waiting(&mut self, cx: &mut Cx<'_>) {
        let now = Time::from_nanos(cx.monotonic_now());
        if !self.entry.is_empty() {
            self.admit_from_lines(now, cx);
        }
        if self.consumer.is_some() {
            self.consume(cx);
        }
        self.measure(cx);
    }

    fn admit_from_lines(&mut self, now: Time, cx: &mut Cx<'_>) {
        for place in (0..self.entry.len()).rev() {
            let mut draws = guard_draws(self.is_entry_random, place as u64, None, cx);
            while let Some((number, permit)) = self.entry[place].next(now, &mut draws) {
                let Some(job) = self.jobs.get_mut(number) else { continue };
                cx.cancel_timer(HandlerTimer::Job(number));
                cx.record(job.span, Activity::EntryWaitEnded);
                job.permits.extend(permit);
                let is_late = self.deadlines == Deadlines::Propagate && job.expires <= now.as_nanos();
                match permit {
                    None => self.refuse(number, cx),
                    Some(_) if is_late => self.drop_expired(number, EXPIRED_IN_LINE, cx),
                    Some(_) => self.admit(number, cx),
                }
            }
            self.ask_again(place, now, cx);
        }
    }

    /// Updates the gauges of all requests and of those that wait at the entry.
    #[inline]
    pub(super) fn measure(&mut self, cx: &mut Cx<'_>) {
        let requests = self.requests() as u64;
        let at_entry: usize = self.entry.iter().map(|line| line.waiting()).sum();
        let waiting = at_entry.saturating_sub(self.probes_at_entry.len()) as u64;

        if self.shown[0].replace(requests) != Some(requests) {
            cx.gauge(REQUESTS, requests);
        }
        if self.shown[1].replace(waiting) != Some(waiting) {
            cx.gauge(WAITING, waiting);
        }
    }

    /// Stops timing the wait of a request at the entry, if it has waited there.
    #[inline]
    pub(super) fn end_entry_wait(&self, job: u64, cx: &mut Cx<'_>) {
        if !self.entry.is_empty() {
            cx.end_wait(job);
        }
    }

    pub(super) fn serve(&mut self, job: u64, cx: &mut Cx<'_>) {
        self.end_entry_wait(job, cx);
        let start = if self.probes_at_entry.is_empty() { None } else { self.probes_at_entry.remove(&job) };
        let strand = self.begin(job, None, start.unwrap_or(0));
        if self.work.is_some() && self.is_bad_message(job, cx) {
            return self.fail(strand, (&Reason::FailStep.to_string(), None), cx);
        }
        self.go_on(strand, cx);
    }

    fn is_bad_message(&self, job: u64, cx: &mut Cx<'_>) -> bool {
        let Some(job) = self.jobs.get(job) else { return false };
        matches!(job.origin, Origin::Queue { .. } | Origin::Group { .. })
            && cx.internals().fails_message((&job.request, job.terms.idempotency), job.headers.endpoint(), job.span)
    }
}
