//! A user's own kind: replicas spread the largest value in rounds.

use partita::prelude::*;
use partita::scenario::input::{boolean, count, duration};

use crate::support::CopiesOf;

#[derive(Clone, Debug, Hash)]
struct Rumour(Value);

impl Message for Rumour {
    fn kind(&self) -> &'static str {
        "rumour"
    }
}

#[derive(Clone)]
struct Replica {
    every: Span,
    /// The number of rounds after which a replica stops spreading a value.
    most_rounds: u64,
    value: Value,
    rounds: u64,
}

impl Node for Replica {
    type Message = Rumour;
    type Timer = ();

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        if let Request::Write { value, .. } = request {
            self.receive(cx.me(), &Rumour(value.clone()), cx);
            cx.reply(id, Reply::Ok(Value::Nil));
        }
    }

    fn receive(&mut self, _: NodeId, Rumour(value): &Rumour, cx: &mut Context<'_, Self>) {
        if *value > self.value {
            (self.value, self.rounds) = (value.clone(), 0);
            cx.set_timer((), self.every);
        }
    }

    fn timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        cx.others().for_each(|to| cx.send(to, Rumour(self.value.clone())));
        self.rounds += 1;
        if self.rounds < self.most_rounds {
            cx.set_timer((), self.every);
        }
    }

    fn observe(&self, view: &mut View) {
        view.entry(Key(0), 0, self.value.clone());
    }
}

/// The standard kinds and `rumour`. With `has_bug` false, the setting `bug` does nothing, as after a repair of the code.
pub fn registry(has_bug: bool) -> Registry {
    Registry::standard().with("rumour", "Spreads a value.", 3..=9, move |fields| {
        let every = fields.optional("every", "The time between two rounds.", duration(), "5s")?;
        let rounds = fields.optional("rounds", "The rounds for each value.", count(1..=1_000), 1_000)?;
        let bug = fields.optional("bug", "Gives up after three rounds.", boolean(), false)?;
        Some(CopiesOf(Replica {
            every,
            most_rounds: if bug && has_bug { 3 } else { rounds },
            value: Value::Nil,
            rounds: 0,
        }))
    })
}
