//! tonic's client and its health service, at 20 calls a second with a deadline of 1 s.

use std::time::Duration;

use tonic::transport::{Channel, Endpoint, Server};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

use super::*;

async fn ask(channel: Channel, _: Question) -> Fallible<Reply> {
    HealthClient::new(channel).check(HealthCheckRequest::default()).await?;
    Ok(Reply::Ok(Value::Nil))
}

/// Returns the number of answers to the 800 calls of 40 s.
fn answers(configure: fn(Endpoint) -> Endpoint, faults: Json) -> u64 {
    let client = move || configure(Endpoint::from_static("http://back:50051")).connect_lazy();

    // After a cut, all cancelled calls arrive at once. By default h2 takes that for an attack, and ends the connection.
    let server = || {
        Server::builder()
            .http2_max_pending_accept_reset_streams(Some(1_000))
            .add_service(tonic_health::server::health_reporter().1)
            .serve(([0; 4], 50_051).into())
    };

    let mut file = file();
    file["duration"] = json!("40s");
    file["faults"] = faults;
    file["clients"]["c"]["operations"] = json!({ "read": 1 });
    run(&pair(front().asked_by(client, ask), Program::new(server)), &file).metrics.ok
}

#[test]
fn a_channel_recovers_as_its_timers_say() {
    let links = json!({ "between": [["front-0"], ["back-0"]] });
    assert_eq!(answers(|plain| plain, json!([{ "loss": { "links": links, "share": "1%", "at": "1s" } }])), 800);

    // The retransmission after 127 times 202 ms is the first to get through, so the calls of 24.7 s fail.
    let cut = json!([{ "partition": { "links": links, "at": "5s", "for": "15s" } }]);
    let plain = answers(|plain| plain, cut.clone());
    assert!(plain.abs_diff(800 - 494) <= 3, "{plain}");

    // A new connection is tried each second, so only the calls of 14 to 15 s fail.
    const SECOND: Duration = Duration::from_secs(1);
    let with_pings =
        answers(|it| it.http2_keep_alive_interval(SECOND).keep_alive_timeout(SECOND).connect_timeout(SECOND), cut);
    assert!((499..=521).contains(&with_pings), "{with_pings}");
}
