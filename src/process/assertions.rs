//! The lines that the SDKs of Antithesis write to the file in `ANTITHESIS_SDK_LOCAL_OUTPUT`.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use partita_host::NodeId;
use partita_kernel::Time;
use partita_store::commands::{Assertion, Violation};
use partita_tracer::protocol::{REPORT_FILE, REPORT_FOLDER};
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::log::{printable, shortened};

const LONGEST_LINE: usize = 1 << 20;

/// Further messages are kept only for the first violation. A message that contains a value would otherwise fill the memory.
const MOST_MESSAGES: usize = 10_000;

pub(crate) fn variables() -> [String; 2] {
    [format!("ANTITHESIS_OUTPUT_DIR={REPORT_FOLDER}"), format!("ANTITHESIS_SDK_LOCAL_OUTPUT={REPORT_FILE}")]
}

#[derive(Deserialize)]
struct Report {
    message: String,
    assert_type: AssertType,
    condition: bool,
    /// It is false in a line that only declares the assertion.
    hit: bool,
    must_hit: bool,
    #[serde(default)]
    location: Value,
    #[serde(default)]
    details: Value,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum AssertType {
    Always,
    Sometimes,
    Reachability,
}

impl Report {
    fn is_violation(&self) -> bool {
        // The SDKs differ in the condition that they give to `unreachable`.
        self.hit
            && match self.assert_type {
                AssertType::Always => !self.condition,
                AssertType::Reachability => !self.must_hit,
                AssertType::Sometimes => false,
            }
    }

    fn location(&self) -> Option<String> {
        let file = self.location["file"].as_str().filter(|file| !file.is_empty())?;
        let line = self.location["begin_line"].as_u64().map(|line| format!(":{line}")).unwrap_or_default();
        Some(quotable(&format!("{file}{line}")))
    }
}

fn quotable(text: &str) -> String {
    shortened(&printable(text.as_bytes()))
}

/// The reports of all machines of a run.
#[derive(Debug, Default)]
pub(crate) struct Assertions {
    pub(crate) by_message: BTreeMap<String, Assertion>,
    /// Whether a process has reported that the system is ready for its test.
    pub(crate) is_set_up: bool,
    violations: usize,
    /// The start of the next line of each process.
    unfinished: BTreeMap<(NodeId, i32), Vec<u8>>,
}

impl Assertions {
    /// Takes the bytes of one write. An error says what is wrong, and quotes the line.
    pub(crate) fn take(&mut self, node: NodeId, process: i32, at: Time, bytes: &[u8]) -> Result<(), String> {
        let mut text = self.unfinished.remove(&(node, process)).unwrap_or_default();
        text.extend(bytes);

        // A line counts as soon as it is whole, because its process may never write the newline.
        let mut lines = serde_json::Deserializer::from_slice(&text).into_iter::<Map<String, Value>>();
        loop {
            let rest = text[lines.byte_offset()..].trim_ascii_start();
            let flaw = match lines.next() {
                None => return Ok(()),
                Some(Ok(line)) => match self.take_line(node, at, line) {
                    Ok(()) => continue,
                    Err(error) => format!("its `antithesis_assert` is not valid ({error})"),
                },
                Some(Err(error)) if !error.is_eof() => "it is no JSON object".to_owned(),
                Some(Err(_)) if rest.len() > LONGEST_LINE => format!("it is longer than {LONGEST_LINE} bytes"),
                Some(Err(_)) => {
                    self.unfinished.insert((node, process), rest.to_vec());
                    return Ok(());
                }
            };
            return Err(with_line(&flaw, rest));
        }
    }

    /// Forgets the lines that a crash has cut short.
    pub(crate) fn forget_unfinished_lines(&mut self, node: NodeId) {
        self.unfinished.retain(|&(other, _), _| other != node);
    }

    /// Other lines, such as events and guidance, mean nothing to Partita.
    fn take_line(&mut self, node: NodeId, at: Time, mut line: Map<String, Value>) -> serde_json::Result<()> {
        self.is_set_up |= line.get("antithesis_setup").is_some_and(|setup| setup["status"] == "complete");
        let Some(report) = line.remove("antithesis_assert") else { return Ok(()) };
        let report = Report::deserialize(report)?;

        let message = quotable(&report.message);
        let is_kept = self.by_message.len() < MOST_MESSAGES
            || self.by_message.contains_key(&message)
            || report.is_violation() && self.violations == 0;
        if !is_kept {
            return Ok(());
        }

        let assertion = self.by_message.entry(message).or_default();
        assertion.is_reached |= report.hit;
        assertion.is_always |= report.assert_type == AssertType::Always && report.must_hit;
        assertion.is_goal |= report.must_hit;
        assertion.is_met |= report.hit && (report.condition || report.assert_type != AssertType::Sometimes);
        if report.is_violation() && assertion.violation.is_none() {
            let has_details = !report.details.is_null() && report.details != Value::Object(Map::new());
            let details = has_details.then(|| quotable(&report.details.to_string()));
            let order = self.violations;
            assertion.violation = Some(Violation { node, at, order, location: report.location(), details });
            self.violations += 1;
        }
        Ok(())
    }
}

fn with_line(flaw: &str, text: &[u8]) -> String {
    let line = text.split(|&byte| byte == b'\n').next().unwrap_or_default();
    format!("{flaw}. The line is:\n| {}", shortened(&printable(line)))
}
