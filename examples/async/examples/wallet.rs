//! A wallet service on tokio. It keeps its balances in the service "db", and has a race.

use std::convert::Infallible;
use std::time::Duration;

use partita::prelude::*;
use partita_tokio::{AsyncNode, Host, Inbox, Input};

const TIMEOUT: Duration = Duration::from_millis(100);

async fn serve(_: Host<Infallible>, mut inbox: Inbox<Infallible>) {
    while let Some(input) = inbox.recv().await {
        let Input::Request(request, caller) = input else { continue };
        tokio::spawn(async move {
            let reply = handle(caller.host(), request).await;
            caller.reply(reply);
        });
    }
}

async fn handle(host: &Host<Infallible>, request: Request) -> Reply {
    let db = |request| host.call("db", request, Terms::NONE, TIMEOUT);
    let (key, amount) = match request {
        Request::Read { key } => (key, None),
        Request::Add { key, delta } => (key, Some(delta)),
        _ => return Reply::NotDone(NotDone::Unsupported),
    };
    let Reply::Ok(stored) = db(Request::Read { key }).await else { return Reply::NotDone(NotDone::Failed) };
    let balance = if let Value::Int(balance) = stored { balance } else { 0 };
    let Some(amount) = amount else { return Reply::Ok(Value::Int(balance)) };
    host.note(format!("adds {amount} to a balance of {balance}"));
    db(Request::Write { key, value: Value::Int(balance + amount) }).await
}

struct Wallet;

impl Protocol for Wallet {
    type Node = AsyncNode<Infallible>;

    fn node(&self, _: Birth) -> Self::Node {
        AsyncNode::new(serve)
    }

    fn calls(&self) -> Vec<Dependency> {
        vec![Dependency { service: "db".to_owned(), attempts: 2, patience: None, attempt: None }]
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(Crashes::All)
    }
}

fn registry() -> Registry {
    Registry::standard().with("wallet", "Balances in the service \"db\".", 1..=9, |_| Some(Wallet))
}

fn main() -> std::process::ExitCode {
    partita::cli::main(registry())
}

#[test]
fn the_commands_of_the_guide_show_the_race() {
    let outputs = guide::run_commands("cargo run -- ", &registry());
    assert_eq!(outputs.len(), 2);
    assert_eq!(outputs[0].matches("notes: adds 1 to a balance of 0").count(), 2, "{}", outputs[0]);
    guide::assert_quotes_steps(&outputs[0]);
}

#[cfg(test)]
mod guide;
