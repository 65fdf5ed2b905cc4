//! The operations of a walk. They are sent exactly as a scripted client with one attempt would send them.

use partita_host::{
    CallError, Headers, IdempotencyKey, Key, NodeId, ReadPreference, Reply, Request, Simulation, Terms, Value,
};
use partita_kernel::Time;
use partita_load::{History, Operation, Outcome};
use serde_json::json;

use super::mood::Mood;
use super::subject::Subject;
use crate::deep::dice::FastDice;

struct Session {
    key: IdempotencyKey,
    /// The replica that it has asked last. It moves only after a failure there, as the sessions of other clients do.
    home: Option<NodeId>,
    is_idle: bool,
}

pub(super) struct Clients {
    /// An operation without an answer has an unknown outcome.
    pub(super) history: History,
    /// The session of each operation in the script, and the replica that it asked.
    routes: Vec<(usize, NodeId)>,
    sessions: Vec<Session>,
    session_ids: u64,
    /// For each key, the value that an answer has shown last.
    seen: [Value; 2],
}

impl Clients {
    pub(super) fn new(subject: &Subject<'_>) -> Self {
        let history = History { clients: vec![subject.base.clients[0].name.clone()], operations: Vec::new() };
        Self { history, routes: Vec::new(), sessions: Vec::new(), session_ids: 0, seen: [Value::Nil, Value::Nil] }
    }

    pub(super) fn draw_request(
        &self,
        subject: &Subject<'_>,
        mood: &Mood,
        is_write: bool,
        dice: &mut FastDice,
    ) -> Request {
        let key = Key(dice.between(0, mood.keys - 1).into());
        let unique = self.routes.len() as i64 + 1;
        let has = |name| subject.operations.contains(&name);

        if !is_write {
            Request::Read { key }
        } else if mood.appends {
            Request::Append { key, element: unique }
        } else if has("compare_and_set") && (!has("write") || dice.one_in(2)) {
            Request::CompareAndSet { key, expected: self.seen[key.0 as usize].clone(), new: Value::Int(unique) }
        } else {
            Request::Write { key, value: Value::Int(unique) }
        }
    }

    pub(super) fn send(&mut self, subject: &Subject<'_>, simulation: &mut Simulation, to: NodeId, request: Request) {
        let idle = self.sessions.iter().position(|it| it.is_idle && it.home.is_none_or(|home| home == to));
        let place = idle.unwrap_or_else(|| {
            let session = self.new_session();
            self.sessions.push(session);
            self.sessions.len() - 1
        });
        let session = &mut self.sessions[place];
        session.key.number += 1;
        session.home = Some(to);
        session.is_idle = false;

        let number = self.routes.len() as u64;
        let terms = Terms { idempotency: Some(session.key), ..Terms::NONE };
        let headers = Headers::default().with_reads(Some(ReadPreference::default()));
        simulation.call_with_headers(
            (subject.client(), to),
            (request.clone(), terms),
            headers,
            subject.timeout,
            number,
        );

        let now = simulation.now();
        self.routes.push((place, to));
        self.history.operations.push(Operation {
            client: 0,
            number,
            session: session.key.session,
            request,
            intended: now,
            invoked: now,
            completed: now + subject.timeout,
            outcome: Outcome::Info(String::new()),
        });
    }

    const fn new_session(&mut self) -> Session {
        self.session_ids += 1;
        Session { key: IdempotencyKey { session: self.session_ids - 1, number: 0 }, home: None, is_idle: true }
    }

    pub(super) fn receive(&mut self, number: usize, result: Result<Reply, CallError>, now: Time) -> &Operation {
        let (place, _) = self.routes[number];
        self.sessions[place].is_idle = true;
        let outcome = match result {
            Ok(Reply::Ok(value)) => Outcome::Ok(value),
            Ok(Reply::No(value)) => Outcome::No(value),
            Ok(Reply::NotDone(_)) | Err(CallError::Refused) => {
                self.sessions[place].home = None;
                Outcome::Fail(String::new())
            }
            _ => {
                self.sessions[place] = self.new_session();
                Outcome::Info(String::new())
            }
        };

        let operation = &mut self.history.operations[number];
        match (&operation.request, &outcome) {
            (Request::Write { key, value } | Request::CompareAndSet { key, new: value, .. }, Outcome::Ok(_))
            | (Request::Read { key }, Outcome::Ok(value @ Value::Int(_)))
            | (Request::CompareAndSet { key, .. }, Outcome::No(value @ Value::Int(_))) => {
                self.seen[key.0 as usize] = value.clone()
            }
            _ => {}
        }
        operation.outcome = outcome;
        operation.completed = now;
        operation
    }

    /// Returns the script of all operations so far.
    pub(super) fn written(&self, simulation: &Simulation) -> Vec<serde_json::Value> {
        let integer = |value: &Value| if let Value::Int(number) = *value { json!(number) } else { json!("nil") };
        let mut script = Vec::new();
        for (operation, &(session, to)) in self.history.operations.iter().zip(&self.routes) {
            let arguments = match &operation.request {
                Request::Write { key, value } => json!({ "key": key.0, "value": integer(value) }),
                Request::Append { key, element } => json!({ "key": key.0, "element": element }),
                Request::CompareAndSet { key, expected, new } => {
                    json!({ "key": key.0, "expected": integer(expected), "new": integer(new) })
                }
                read => json!({ "key": read.key().map(|key| key.0) }),
            };
            script.push(json!({
                "number": operation.number, "session": session, "at": operation.invoked.to_string(), "asks": simulation.name(to),
                operation.request.kind(): arguments,
            }));
        }
        script
    }
}
