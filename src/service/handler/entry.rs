//! Admission of requests through the guards at a handler's entry.

use partita_call::{Came, Feedback};
use partita_host::{Context, NotDone, REQUESTS, Reply, WAITED, WAITING};
use partita_kernel::{Span, Time};

use super::Deadlines;
use super::node::{ActiveRequest, EXPIRED, GUARDS, HandlerNode, HandlerTimer, REFUSED};

impl HandlerNode {
    pub(super) fn accept(&mut self, job: ActiveRequest, cx: &mut Context<'_, Self>) {
        let number = self.number();
        self.jobs.insert(number, job);
        self.admit(number, cx);
        self.measure(cx);
    }

    /// Lets a request go through the guards at the entry that it has not passed, and serves it behind the last one.
    fn admit(&mut self, number: u64, cx: &mut Context<'_, Self>) {
        let now = Time::from_nanos(cx.monotonic_now());
        while let Some(job) = self.jobs.get_mut(number) {
            let place = job.permits.len();
            let Some(line) = self.entry.get_mut(place) else { return self.serve(number, cx) };
            let mut draws = cx.chance(GUARDS, job.terms.idempotency, place as u64);
            match line.come(number, now, &mut draws) {
                Came::Passes(_, permit) => job.permits.push(permit),
                Came::Refused(_) => return self.refuse(number, cx),
                Came::Waits => {
                    let end = line.end_of_wait(now);
                    if end < Time::MAX {
                        cx.set_timer(HandlerTimer::Job(number), end.since(now));
                    }
                    return self.ask_again(place, now, cx);
                }
            }
        }
    }

    /// Sets the timer that a guard at the entry wants.
    fn ask_again(&self, place: usize, now: Time, cx: &mut Context<'_, Self>) {
        if let Some(again) = self.entry[place].again() {
            cx.set_timer(HandlerTimer::Entry(u32::try_from(place).unwrap_or(u32::MAX)), again.since(now));
        }
    }

    pub(super) fn refuse(&mut self, number: u64, cx: &mut Context<'_, Self>) {
        cx.reached(REFUSED);
        cx.count("refused_at_entry");
        self.end(number, Reply::NotDone(NotDone::Overloaded), None, cx);
    }

    /// Lets requests go on that wait at the entry, as long as there is room.
    pub(super) fn admit_waiting(&mut self, cx: &mut Context<'_, Self>) {
        let now = Time::from_nanos(cx.monotonic_now());
        for place in (0..self.entry.len()).rev() {
            let mut draws = cx.chance(GUARDS, None, place as u64);
            while let Some((number, permit)) = self.entry[place].next(now, &mut draws) {
                let Some(job) = self.jobs.get_mut(number) else { continue };
                cx.cancel_timer(HandlerTimer::Job(number));
                job.permits.extend(permit);
                let is_late = self.deadlines == Deadlines::Propagate && job.expires <= now.as_nanos();
                match permit {
                    None => self.refuse(number, cx),
                    Some(_) if is_late => {
                        cx.reached(EXPIRED);
                        cx.count("expired_while_waiting");
                        self.forget(number, Feedback::GivenUp, cx);
                    }
                    Some(_) => self.admit(number, cx),
                }
            }
            self.ask_again(place, now, cx);
        }
        self.measure(cx);
    }

    /// Says how many requests are here, and how many of them wait at the entry.
    pub(super) fn measure(&self, cx: &mut Context<'_, Self>) {
        cx.gauge(REQUESTS, self.jobs.len() as u64);
        cx.gauge(WAITING, self.entry.iter().map(|line| line.waiting() as u64).sum());
    }

    fn serve(&mut self, job: u64, cx: &mut Context<'_, Self>) {
        let (now, came) = (cx.monotonic_now(), self.jobs.get(job).map_or(u64::MAX, |job| job.came));
        if now > came {
            cx.measure(WAITED, Span::from_nanos(now - came));
        }
        let strand = self.begin(job, None, 0);
        self.go_on(strand, cx);
    }
}
