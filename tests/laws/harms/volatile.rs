//! The kind `volatile`: a queue, a source of ids and a leader, which no built-in kind offers or gets wrong on demand. It keeps its state
//! in memory, so a restart empties the queue, repeats the ids, and makes a replica forget that another one leads.

use std::collections::VecDeque;

use partita::prelude::*;

pub fn add_to(registry: Registry) -> Registry {
    registry.with("volatile", "A queue and a source of ids, in memory.", 1..=2, |_| Some(Volatile))
}

struct Volatile;

#[derive(Clone)]
struct Replica {
    leads: bool,
    queue: VecDeque<i64>,
    issued: i64,
}

impl Protocol for Volatile {
    type Node = Replica;

    fn node(&self, birth: Birth) -> Replica {
        Replica { leads: birth.replica == 0 || birth.incarnation > 0, queue: VecDeque::new(), issued: 0 }
    }
}

impl Node for Replica {
    type Message = std::convert::Infallible;
    type Timer = ();

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        cx.role(if self.leads { "leader" } else { "follower" }, 1);
        cx.ready();
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        let value = match *request {
            Request::Enqueue { element, .. } => {
                self.queue.push_back(element);
                Value::Nil
            }
            Request::Dequeue { .. } => self.queue.pop_front().map_or(Value::Nil, Value::Int),
            Request::Custom { .. } => {
                self.issued += 1;
                Value::Int(self.issued)
            }
            _ => Value::Nil,
        };
        cx.reply(id, Reply::Ok(value));
    }

    fn observe(&self, view: &mut View) {
        view.entry(Key(0), 0, Value::List(self.queue.iter().copied().collect()));
    }
}
