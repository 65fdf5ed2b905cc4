//! The results of a suite as JUnit XML, which CI servers read.

use std::io;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use quick_xml::Writer;
use quick_xml::events::{BytesDecl, BytesText, Event};

use partita_report::visible;

use super::case::{CaseStatus, SuiteCase, count};

pub(super) fn document(cases: &[SuiteCase]) -> Vec<u8> {
    let mut writer = Writer::new_with_indent(Vec::new(), ' ', 2);
    write_suite(&mut writer, cases).expect("writing to memory cannot fail");
    let mut bytes = writer.into_inner();
    bytes.push(b'\n');
    bytes
}

fn write_suite(writer: &mut Writer<Vec<u8>>, cases: &[SuiteCase]) -> io::Result<()> {
    let totals = [
        ("name", "partita".to_owned()),
        ("tests", cases.len().to_string()),
        ("failures", count(cases, CaseStatus::Failed).to_string()),
        ("errors", count(cases, CaseStatus::Invalid).to_string()),
        ("time", seconds(cases.iter().map(|case| case.elapsed).sum())),
    ];
    let totals = || totals.iter().map(|(name, value)| (*name, value.as_str()));
    let skipped = count(cases, CaseStatus::Skipped).to_string();
    writer.write_event(Event::Decl(BytesDecl::new("1.0", Some("UTF-8"), None)))?;
    writer.create_element("testsuites").with_attributes(totals()).write_inner_content(|writer| {
        let suite = writer.create_element("testsuite").with_attributes(totals().chain([("skipped", &*skipped)]));
        suite.write_inner_content(|writer| cases.iter().try_for_each(|case| write_case(writer, case))).map(drop)
    })?;
    Ok(())
}

fn write_case(writer: &mut Writer<Vec<u8>>, case: &SuiteCase) -> io::Result<()> {
    // XML cannot contain most control characters, even escaped.
    let name = visible(&case.name);
    let element = writer.create_element("testcase").with_attributes([
        ("name", &*name),
        ("classname", &class_name(&name)),
        ("time", &seconds(case.elapsed)),
    ]);
    let tag = match case.status {
        CaseStatus::Passed => None,
        CaseStatus::Failed => Some("failure"),
        CaseStatus::Invalid => Some("error"),
        CaseStatus::Skipped => Some("skipped"),
    };
    element.write_inner_content(|writer| {
        if let Some(tag) = tag {
            let inner = writer.create_element(tag).with_attribute(("message", &*visible(&case.message())));
            inner.write_text_content(BytesText::new(&visible(&case.details)))?;
        }
        if !case.title.is_empty() {
            writer.create_element("system-out").write_text_content(BytesText::new(&visible(&case.title)))?;
        }
        Ok(())
    })?;
    Ok(())
}

/// Returns the folder of a scenario without any dot, because Jenkins takes the text before the last dot for a package.
fn class_name(scenario: &str) -> String {
    let parts = Path::new(scenario).parent().into_iter().flat_map(Path::components);
    let folder: PathBuf = parts.filter(|part| !matches!(part, Component::CurDir | Component::ParentDir)).collect();
    if folder.as_os_str().is_empty() { "partita".to_owned() } else { folder.to_string_lossy().replace('.', "_") }
}

fn seconds(time: Duration) -> String {
    format!("{:.3}", time.as_secs_f64())
}
