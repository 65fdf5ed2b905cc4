//! The API that 375d3784 has with the feature `net`, with its signatures. A change that breaks this file breaks users' programs: fix
//! the library, not this file.
#![allow(dead_code, reason = "it only has to compile")]

use std::convert::Infallible;
use std::error::Error;
use std::fmt::Debug;

use partita::host::{Reply, Request, Terms};
use partita::prelude::{Registry, Tolerance};
use partita_tokio::{Host, Program, Question};
use tokio::net::TcpListener;

fn is_send_and_sync<T: Send + Sync + 'static>() {}

fn is_clone_and_debug<T: Clone + Debug>() {}

fn traits() {
    is_send_and_sync::<Program>();
    is_send_and_sync::<Question>();
    is_clone_and_debug::<Question>();
}

fn fields(question: Question) -> (Request, Terms) {
    let Question { request, terms, .. } = question;
    (request, terms)
}

fn plain_methods() {
    let _: fn(&Question, &str) -> bool = Question::is_for;
    let _: fn(Program, &str) -> Program = Program::passes_on_to;
    let _: fn(Program) -> Program = Program::stores;
    let _: fn(Program, Tolerance) -> Program = Program::tolerates;
    let _: fn(Program, &str, Registry) -> Registry = Program::register;
}

fn new<F: Future<Output: Debug> + Send + 'static>(main: impl Fn() -> F + Send + Sync + 'static) -> Program {
    Program::new::<F>(main)
}

fn asked_by<C, F>(
    program: Program,
    client: impl Fn() -> C + Send + Sync + 'static,
    ask: impl Fn(C, Question) -> F + Send + Sync + 'static,
) -> Program
where
    C: Clone + Send + 'static,
    F: Future<Output = Result<Reply, Box<dyn Error + Send + Sync>>> + Send + 'static,
{
    program.asked_by::<C, F>(client, ask)
}

fn stand_in<F: Future<Output: Debug> + Send + 'static>(
    program: Program,
    service: &str,
    port: u16,
    serve: impl Fn(TcpListener, Host<Infallible>) -> F + Send + Sync + 'static,
) -> Program {
    program.stand_in::<F>(service, port, serve)
}

fn needs(program: Program, service: &str, is_needed: impl Fn(&Question) -> bool + Send + Sync + 'static) -> Program {
    program.needs(service, is_needed)
}
