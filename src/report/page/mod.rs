//! The page: one file that shows a run, or two, in any browser, without a network.
//!
//! Its sources are in `web/`: modules of plain JavaScript, checked by `tsc`, and style sheets. This module joins them with the
//! document of the run ([`model`]) into one HTML file. [`bundle`] removes their imports and exports, so
//! top-level names have to be unique across the modules.
//!
//! The diagram is a canvas, because it has up to 10^5 elements in a frame. Charts and the picture have a few hundred and are
//! SVG: sharp in print, with titles, and easy to test.

mod bundle;
mod checks;
mod differences;
mod drawings;
mod events;
mod figures;
pub(super) mod harm;
mod lazy_json;
mod levels;
mod model;
mod moments;
mod operation_words;
mod recorded;
mod replicas;
mod sampled;
mod story;
mod texts;
mod turns;
mod values;
pub(super) mod wrong;

pub use recorded::RecordedPage;

use std::io::{self, BufWriter, Write};

use serde::Serialize;
use serde_json::Value;
use serde_json::ser::{Formatter, Serializer};

use super::side_by_side::Side;

/// The modules of every page, each after those that it imports.
const SHARED_MODULES: &[&str] = &[
    include_str!("web/bus.js"),
    include_str!("web/theme.js"),
    include_str!("web/plot.js"),
    include_str!("web/timeline.js"),
    include_str!("web/figure.js"),
];

/// The further modules of the page of a run.
const MODULES: &[&str] = &[
    include_str!("web/model.js"),
    include_str!("web/amounts.js"),
    include_str!("web/exchanges.js"),
    include_str!("web/holdings.js"),
    include_str!("web/wrong.js"),
    include_str!("web/speed.js"),
    include_str!("web/partitions.js"),
    include_str!("web/verdict.js"),
    include_str!("web/tiles.js"),
    include_str!("web/outcome.js"),
    include_str!("web/head.js"),
    include_str!("web/anomaly.js"),
    include_str!("web/deciding.js"),
    include_str!("web/ink.js"),
    include_str!("web/scene.js"),
    include_str!("web/light.js"),
    include_str!("web/bands.js"),
    include_str!("web/legend.js"),
    include_str!("web/frame.js"),
    include_str!("web/paint.js"),
    include_str!("web/find.js"),
    include_str!("web/inspector.js"),
    include_str!("web/overview.js"),
    include_str!("web/hands.js"),
    include_str!("web/storyline.js"),
    include_str!("web/steps.js"),
    include_str!("web/opening.js"),
    include_str!("web/diagram.js"),
    include_str!("web/charts.js"),
    include_str!("web/requests.js"),
    include_str!("web/picture/signs.js"),
    include_str!("web/picture/parts.js"),
    include_str!("web/picture/layers.js"),
    include_str!("web/picture/plan.js"),
    include_str!("web/picture/seats.js"),
    include_str!("web/picture/marks.js"),
    include_str!("web/picture/tags.js"),
    include_str!("web/picture/messages.js"),
    include_str!("web/picture/finding.js"),
    include_str!("web/picture/tally.js"),
    include_str!("web/picture/conditions.js"),
    include_str!("web/picture/fault_marks.js"),
    include_str!("web/picture/legibility.js"),
    include_str!("web/picture/journeys.js"),
    include_str!("web/picture/pace.js"),
    include_str!("web/picture/still.js"),
    include_str!("web/picture/clock.js"),
    include_str!("web/picture/errors.js"),
    include_str!("web/picture/stations.js"),
    include_str!("web/picture/arrows.js"),
    include_str!("web/picture/causes.js"),
    include_str!("web/picture/facing.js"),
    include_str!("web/picture/drawing.js"),
    include_str!("web/picture/traffic.js"),
    include_str!("web/picture/captions.js"),
    include_str!("web/picture/picture.js"),
    include_str!("web/picture/transport.js"),
    include_str!("web/picture/view.js"),
    include_str!("web/narration/cast.js"),
    include_str!("web/narration/requests.js"),
    include_str!("web/narration/surroundings.js"),
    include_str!("web/narration/copies.js"),
    include_str!("web/narration/script.js"),
    include_str!("web/narration/narrator.js"),
    include_str!("web/contrast.js"),
    include_str!("web/both.js"),
    include_str!("web/address.js"),
    include_str!("web/page.js"),
    include_str!("web/main.js"),
];

const STYLE: &str = concat!(
    include_str!("web/head.css"),
    include_str!("web/page.css"),
    include_str!("web/views.css"),
    include_str!("web/picture/picture.css"),
    include_str!("web/narration/narration.css"),
);

const FRAME: &str = include_str!("web/page.html");

/// Returns the page of one run, or of two side by side. The diagrams show the traces, so the runs must have kept theirs.
pub fn page(sides: &[Side<'_>]) -> String {
    text_of(|out| write_page(sides, out))
}

/// Returns the data of a [`page`].
pub fn page_document(sides: &[Side<'_>]) -> Value {
    serde_json::json!(model::document(sides))
}

/// Writes a [`page`] piece by piece.
///
/// # Errors
/// If a write fails.
pub fn write_page(sides: &[Side<'_>], out: &mut dyn Write) -> io::Result<()> {
    let titles: Vec<_> = sides.iter().map(|side| side.scenario.title.as_str()).collect();
    let body = "<noscript>This page draws a run with JavaScript. Nothing is fetched from a network.</noscript>";
    write_framed(out, (&titles.join(" / "), body), &model::document(sides), (MODULES, STYLE))
}

/// Returns a page of finished HTML in the look of a run's page. Its script draws the `anomalies`, which may be null.
pub(super) fn static_page(title: &str, content: &str, anomalies: &Value) -> String {
    framed(title, &format!("<main>\n{content}</main>"), anomalies, &[include_str!("web/static.js")], STYLE)
}

/// Returns the page of a review around its finished HTML. Its script draws the `exhibits`.
pub(super) fn review_frame(title: &str, content: &str, exhibits: &Value) -> String {
    const MODULES: &[&str] = &[
        include_str!("web/static.js"),
        include_str!("web/picture/signs.js"),
        include_str!("web/picture/layers.js"),
        include_str!("web/review/curve.js"),
        include_str!("web/review/system.js"),
        include_str!("web/review/main.js"),
    ];
    const STYLE: &str = concat!(
        include_str!("web/head.css"),
        include_str!("web/page.css"),
        include_str!("web/review/summary.css"),
        include_str!("web/review/review.css")
    );

    let notice = "<noscript>The drawings and downloads of this page need JavaScript.</noscript>";
    framed(title, &format!("<main class=\"review\">\n{notice}\n{content}</main>"), exhibits, MODULES, STYLE)
}

fn framed(title: &str, body: &str, document: &Value, modules: &[&str], style: &str) -> String {
    text_of(|out| write_framed(out, (title, body), document, (modules, style)))
}

fn text_of(write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> String {
    let mut bytes = Vec::new();
    write(&mut bytes).expect("writing to memory cannot fail");
    String::from_utf8(bytes).expect("a page is UTF-8")
}

fn write_framed(
    out: &mut dyn Write,
    (title, body): (&str, &str),
    document: &impl Serialize,
    (modules, style): (&[&str], &str),
) -> io::Result<()> {
    let (title, script) = (in_html(title), script(modules));
    let parts = [
        ("{{title}}", Some(&*title)),
        ("{{style}}", Some(style)),
        ("{{body}}", Some(body)),
        ("{{document}}", None),
        ("{{script}}", Some(&script)),
    ];

    // One pass over the frame, so that no text within a part is taken for a placeholder.
    let (mut out, mut rest) = (BufWriter::new(out), FRAME);
    for (place, text) in parts {
        let (before, after) = rest.split_once(place).unwrap_or((rest, ""));
        out.write_all(before.as_bytes())?;
        match text {
            Some(text) => out.write_all(text.as_bytes())?,
            None => document.serialize(&mut Serializer::with_formatter(&mut out, InScript))?,
        }
        rest = after;
    }
    out.write_all(rest.as_bytes())?;
    out.flush()
}

/// Joins the shared modules and some others into one script.
fn script(modules: &[&str]) -> String {
    SHARED_MODULES.iter().chain(modules).copied().map(bundle::plain_script).collect()
}

/// Escapes the characters of JSON that could end a script element or break a line. They occur only within its strings.
struct InScript;

impl Formatter for InScript {
    fn write_string_fragment<W: Write + ?Sized>(&mut self, out: &mut W, mut text: &str) -> io::Result<()> {
        let is_unsafe = |&(_, c): &(usize, char)| matches!(c, '<' | '>' | '&' | '\u{2028}' | '\u{2029}');
        while let Some((place, c)) = text.char_indices().find(is_unsafe) {
            write!(out, "{}\\u{:04x}", &text[..place], u32::from(c))?;
            text = &text[place + c.len_utf8()..];
        }
        out.write_all(text.as_bytes())
    }
}

pub(super) fn in_html(text: &str) -> String {
    super::visible(text).replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests;
