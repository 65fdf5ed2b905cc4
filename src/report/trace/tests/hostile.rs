//! Tests of names that contain the special characters of the formats.

use super::*;
use crate::trace::operations::Operations;
use crate::trace::reading::{Lane, TraceReading};

/// Markup, quotes, escapes, white space, ShiViz's own syntax, and two names that would collide if truncated.
const NAMES: [&str; 5] = ["</script><b>\"", "a b {\"x\": 1}\nhost {}", "\\N\\\"\u{0}\u{7f}", "é%20\t", "é%20\u{20}"];

fn renamed() -> TraceFile<'static> {
    let mut file = storm(SERVICES[0], 5);
    file.header.nodes = NAMES.map(str::to_owned).to_vec();
    file.header.scenario = "say \"hi\" }\n\\".to_owned();
    file.header.services = vec![Some(NAMES[1].to_owned()), Some(NAMES[0].to_owned()), Some(NAMES[2].to_owned())];
    file.header.zones = NAMES.map(str::to_owned).to_vec();
    for fault in &mut file.header.faults {
        fault.id = format!("{}\n{}", NAMES[0], fault.id);
    }
    let Operations::Stored(operations) = &mut file.header.operations else { panic!("the trace was stored") };
    for operation in operations {
        operation.id = format!("{}-{}", NAMES[1], operation.id);
        operation.reason = Some(NAMES[2].to_owned());
    }
    file
}

#[test]
fn formats_stay_sound_whatever_things_are_called() {
    let file = renamed();
    super::formats::check_all(&file);
    let chrome: serde_json::Value = serde_json::from_str(&TraceForm::Chrome.write(&file)).expect("JSON");
    let names: BTreeSet<_> = chrome["traceEvents"]
        .as_array()
        .expect("events")
        .iter()
        .filter(|event| event["name"] == "thread_name")
        .filter_map(|event| event["args"]["name"].as_str())
        .collect();
    assert!(NAMES.iter().all(|name| names.contains(name)), "nothing of a name is lost: {names:?}");
}

#[test]
fn hosts_of_shiviz_stay_apart_and_one_word() {
    let file = renamed();
    let log = TraceForm::Shiviz.write(&file);
    let happenings = Vec::from_iter(TraceReading::new(&file).happenings(Window::default()));
    assert_eq!(log.lines().count(), 2 * happenings.len(), "no name breaks a line");
    assert!(!log.contains(|c: char| c.is_control() && c != '\n'), "control characters are escaped");
    let mut hosts: BTreeMap<Lane, BTreeSet<&str>> = BTreeMap::new();
    for (happening, line) in happenings.iter().zip(log.lines().skip(1).step_by(2)) {
        let (host, clock) = line.split_once(' ').expect("a host and a clock");
        let clock: BTreeMap<String, u64> = serde_json::from_str(clock).expect("JSON");
        assert!(clock.contains_key(host));
        hosts.entry(happening.lane).or_default().insert(host);
    }
    assert!(hosts.values().all(|names| names.len() == 1));
    assert_eq!(hosts.values().flatten().collect::<BTreeSet<_>>().len(), hosts.len(), "{hosts:?}");
}
