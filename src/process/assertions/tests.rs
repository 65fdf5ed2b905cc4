use proptest::prelude::*;
use serde_json::json;

use super::*;

fn line(assert_type: &str, condition: bool, hit: bool, must_hit: bool) -> String {
    let report = json!({
        "message": "é", "assert_type": assert_type, "condition": condition, "hit": hit, "must_hit": must_hit,
        "location": { "file": "a.go", "begin_line": 7 }, "details": { "n": 1 }
    });
    format!("{}\n", json!({ "antithesis_assert": report }))
}

fn read(text: &str) -> Result<Assertions, String> {
    let mut assertions = Assertions::default();
    assertions.take(NodeId(0), 2, Time::ZERO, text.as_bytes()).map(|()| assertions)
}

#[test]
fn each_kind_of_assertion_has_its_meaning() {
    // The expected values are whether it is violated, and whether it is an open goal.
    let cases = [
        (line("always", true, true, true), (false, false)),
        (line("always", false, true, true), (true, false)),
        (line("always", false, true, false), (true, false)),
        (line("always", false, false, true), (false, true)),
        (line("always", false, false, false), (false, false)),
        (line("sometimes", false, true, true), (false, true)),
        (line("sometimes", true, true, true) + &line("sometimes", false, true, true), (false, false)),
        (line("reachability", true, true, true), (false, false)),
        (line("reachability", true, false, true), (false, true)),
        (line("reachability", true, true, false), (true, false)),
        (line("reachability", false, true, false), (true, false)),
        (line("reachability", false, false, false), (false, false)),
    ];
    for (text, expected) in cases {
        let assertion = &read(&text).unwrap().by_message["é"];
        assert_eq!((assertion.violation.is_some(), assertion.is_goal && !assertion.is_met), expected, "{text}");
    }
}

#[test]
fn only_assertions_and_the_setup_matter() {
    let assertions = read("{\"antithesis_sdk\":{}}\r\n\n{\"my_event\":1}\n").unwrap();
    assert!(assertions.by_message.is_empty() && !assertions.is_set_up);
    assert!(read("{\"antithesis_setup\": {\"status\": \"complete\"}}").unwrap().is_set_up);
}

#[test]
fn a_malformed_line_is_quoted() {
    let flaw = |text: &str| read(text).unwrap_err();
    assert_eq!(flaw("{}\nready\n{}"), "it is no JSON object. The line is:\n| ready");
    assert!(flaw("[1]\n").starts_with("it is no JSON object"));
    assert!(flaw("{\"antithesis_assert\":{}}\n").contains("missing field `message`"));
    assert!(flaw(&line("never", true, true, true)).contains("unknown variant `never`"));
    assert!(flaw(&format!("{{\"a\":\"{}", "x".repeat(LONGEST_LINE))).starts_with("it is longer than"));
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_damage_to_a_line_causes_a_panic(
        cut in any::<prop::sample::Index>(),
        length in 0..12_usize,
        inserted in r#"(null|true|-1|1e999|\\ud83d|[\[\]{}":,\\\n é]|"antithesis_setup"|"details"){0,4}"#,
    ) {
        let mut bytes = line("always", false, true, true).repeat(2).into_bytes();
        let start = cut.index(bytes.len());
        bytes.splice(start..(start + length).min(bytes.len()), inserted.bytes());

        let mut assertions = Assertions::default();
        for piece in bytes.chunks(50 + length) {
            _ = assertions.take(NodeId(0), 2, Time::ZERO, piece);
        }
    }

    #[test]
    fn a_line_may_come_in_any_pieces_between_those_of_another_process(size in 1..200_usize) {
        let [sound, violated] = [true, false].map(|condition| line("always", condition, true, true));
        let mut assertions = Assertions::default();
        for piece in violated.as_bytes().chunks(size) {
            assertions.take(NodeId(0), 2, Time::ZERO, piece).unwrap();
            assertions.take(NodeId(0), 3, Time::ZERO, sound.as_bytes()).unwrap();
        }

        let violation = assertions.by_message["é"].violation.clone().unwrap();
        prop_assert_eq!(violation.location.as_deref(), Some("a.go:7"));
        prop_assert_eq!(violation.details.as_deref(), Some("{\"n\":1}"));
    }

    #[test]
    fn no_bytes_cause_a_panic(bytes: Vec<u8>) {
        _ = Assertions::default().take(NodeId(0), 2, Time::ZERO, &bytes);
    }
}
