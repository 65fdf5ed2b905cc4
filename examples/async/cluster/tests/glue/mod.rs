use std::error::Error;

use partita::prelude::*;
use partita_tokio::{Program, Question};
use reqwest::StatusCode;

pub fn registry() -> Registry {
    Program::new(cluster::run).asked_by(reqwest::Client::new, ask).stores().register("cluster", Registry::standard())
}

async fn ask(client: reqwest::Client, question: Question) -> Result<Reply, Box<dyn Error + Send + Sync>> {
    let url = |key: Key| format!("http://127.0.0.1:8080/registers/{}", key.0);
    let response = match question.request {
        Request::Read { key } => client.get(url(key)).send().await?,
        Request::Write { key, value: Value::Int(value) } => client.put(url(key)).json(&value).send().await?,
        _ => return Ok(Reply::NotDone(NotDone::Unsupported)),
    };
    Ok(match response.status() {
        StatusCode::OK => Reply::Ok(response.text().await?.parse().map_or(Value::Nil, Value::Int)),
        StatusCode::MISDIRECTED_REQUEST => Reply::NotDone(NotDone::Redirect(None)),
        other => Reply::Unknown(other.to_string()),
    })
}
