//! The problems of a scenario file, each with its position, all gathered before any is shown.
//!
//! The rendering here is plain text without a dependency, for users of the library; `cli` draws the same
//! problems with source lines and carets.

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use crate::reader::origins::Origins;
use crate::reader::source::Source;
use crate::reader::tree::escaped;

/// A position in a scenario file: a JSON Pointer (RFC 6901) and a byte range.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Place {
    /// The JSON Pointer; empty for the whole document.
    pub pointer: String,
    /// The bytes of the text that messages underline.
    pub span: Range<usize>,
}

impl Place {
    /// Returns the position of a child, one pointer token further down, that covers `span`.
    #[must_use]
    pub fn child(&self, token: &str, span: Range<usize>) -> Self {
        let token = escaped(token);
        Self { pointer: format!("{}/{token}", self.pointer), span }
    }
}

/// An error or warning, with its position.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Problem {
    /// The position of the offending value or key.
    pub place: Place,
    /// The message, in lower case and without a full stop.
    pub says: String,
    /// A few words for the underlined text itself, such as `did you mean "store-1"?`.
    pub label: Option<String>,
    /// A hint on how to fix it.
    pub help: Option<String>,
}

impl Problem {
    /// A problem at a place.
    pub fn new(place: &Place, says: impl Into<String>) -> Self {
        Self { place: place.clone(), says: says.into(), label: None, help: None }
    }

    /// Reports an unknown name: `no node is named "stoer-1"`. The label suggests the nearest `known` name, and the help lists
    /// all of them if they fit on a line.
    pub fn unknown_name<'a>(
        place: &Place,
        noun: &str,
        name: &str,
        known: impl IntoIterator<Item = &'a str> + Clone,
    ) -> Self {
        let says = format!("no {noun} is named {}", quoted(name));
        Self::new(place, says).suggest(name, known.clone()).help(format!("{noun}s: {}", listed(known)))
    }

    /// A kind that does not exist: `no kind of fault is named "crsh"`, with the `known` kinds as its help.
    pub(crate) fn unknown_kind<'a>(
        place: &Place,
        noun: &str,
        name: &str,
        known: impl Iterator<Item = &'a str>,
    ) -> Self {
        Self::new(place, format!("no kind of {noun} is named {}", quoted(name)))
            .help(format!("kinds: {}", listed(known)))
    }

    /// Adds a label.
    #[must_use]
    pub fn label(mut self, label: impl Into<String>) -> Self {
        self.label = Some(label.into());
        self
    }

    /// Adds the label `did you mean …?` if one of the known names is close to `name`.
    #[must_use]
    pub fn suggest<'a>(self, name: &str, known: impl IntoIterator<Item = &'a str>) -> Self {
        match closest(name, known) {
            Some(near) => self.label(format!("did you mean {}?", quoted(near))),
            None => self,
        }
    }

    /// Adds a hint on how to fix it.
    #[must_use]
    pub fn help(mut self, help: impl Into<String>) -> Self {
        self.help = Some(help.into());
        self
    }
}

/// Joins words with commas, and truncates the list after a dozen.
pub(crate) fn listed<'a>(words: impl IntoIterator<Item = &'a str>) -> String {
    const LISTED: usize = 12;
    let words: Vec<&str> = words.into_iter().collect();
    match words.len().checked_sub(LISTED) {
        None | Some(0) => words.join(", "),
        Some(more) => format!("{} and {more} more", words[..LISTED].join(", ")),
    }
}

/// A name in double quotes, as it stands in the file.
pub(crate) fn quoted(name: &str) -> String {
    serde_json::Value::from(name).to_string()
}

/// How many problems a message shows.
const SHOWN: usize = 100;

/// Groups of field names that mean the same.
pub(crate) type Synonyms = &'static [&'static [&'static str]];

/// The problems of one file, sorted by position and without duplicates.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Problems {
    source: Arc<Source>,
    origins: Arc<Origins>,
    sorted: Vec<Problem>,
    /// The service names that were read before all services were known, to be checked later.
    services: Vec<(Place, String)>,
    remarks: Vec<Problem>,
    /// The help for any problem with the string at a place, if parameters were put into it.
    interpolations: Arc<BTreeMap<usize, String>>,
    /// Whether this is a trial read, whose hints are never shown.
    is_trial: bool,
    /// The names to suggest for an unknown field.
    synonyms: Synonyms,
}

impl Problems {
    /// Returns an empty collection.
    #[must_use]
    pub fn new(source: Arc<Source>) -> Self {
        Self {
            source,
            origins: Arc::default(),
            sorted: Vec::new(),
            services: Vec::new(),
            remarks: Vec::new(),
            interpolations: Arc::default(),
            is_trial: false,
            synonyms: &[],
        }
    }

    /// Sets the names to suggest for an unknown field.
    pub(crate) fn with_synonyms(self, synonyms: Synonyms) -> Self {
        Self { synonyms, ..self }
    }

    /// Sets the files from which the text was assembled.
    pub(crate) fn with_origins(self, origins: &Arc<Origins>) -> Self {
        Self { origins: Arc::clone(origins), ..self }
    }

    /// Returns the group of synonyms that contains `name`; empty if there is none.
    pub(crate) fn synonyms_of(&self, name: &str) -> &'static [&'static str] {
        self.synonyms.iter().copied().find(|group| group.contains(&name)).unwrap_or_default()
    }

    /// An empty collection for the same text.
    pub(crate) fn of_same_source(&self) -> Self {
        Self::new(Arc::clone(&self.source)).with_synonyms(self.synonyms).with_origins(&self.origins)
    }

    /// Returns an empty collection for a trial read, which only tests whether a value has problems.
    pub(crate) fn for_trial(&self) -> Self {
        Self { is_trial: true, ..self.of_same_source() }
    }

    pub(crate) const fn is_trial(&self) -> bool {
        self.is_trial
    }

    /// Adds a problem, unless it is a duplicate.
    pub fn add(&mut self, mut problem: Problem) {
        problem.help = problem.help.or_else(|| self.interpolations.get(&problem.place.span.start).cloned());

        let key = |problem: &Problem| (problem.place.span.start, problem.place.span.end);
        let from = self.sorted.partition_point(|known| key(known) < key(&problem));
        let to = self.sorted.partition_point(|known| key(known) <= key(&problem));
        if !self.sorted[from..to].contains(&problem) {
            self.sorted.insert(to, problem);
        }
    }

    /// Notes that a parameter with a unit of its own was put in front of more text.
    pub(crate) fn note_interpolation(&mut self, place: &Place, parameter: &str, value: &str, behind: &str) {
        let help = format!(
            "the parameter {} is {}, and the file appends {}: give it as a plain number",
            quoted(parameter),
            quoted(value),
            quoted(behind)
        );
        Arc::make_mut(&mut self.interpolations).insert(place.span.start, help);
    }

    /// Records a reference to a service, to be checked once all services are known.
    pub(crate) fn mention_service(&mut self, place: &Place, name: &str) {
        self.services.push((place.clone(), name.to_owned()));
    }

    /// Removes and returns the references to services recorded so far, with their positions.
    pub(crate) fn mentioned_services(&mut self) -> Vec<(Place, String)> {
        std::mem::take(&mut self.services)
    }

    /// Records a warning about a value that is valid but probably unintended. Reports show it without its position,
    /// so it is prefixed with the service or client that it concerns.
    pub(crate) fn remark(&mut self, mut remark: Problem) {
        let name = |token: &str| quoted(&token.replace("~1", "/").replace("~0", "~"));
        let subject = match remark.place.pointer.split('/').collect::<Vec<_>>()[..] {
            [_, "services", service, ..] => format!("service {}", name(service)),
            [_, "clients", client, ..] => format!("client {}", name(client)),
            _ => format!("at {}", remark.place.pointer),
        };
        remark.says = format!("{subject}: {}", remark.says);
        self.remarks.push(remark);
    }

    /// Forgets the warnings about the value at a pointer.
    pub(crate) fn withdraw_remarks(&mut self, pointer: &str) {
        self.remarks.retain(|remark| remark.place.pointer != pointer);
    }

    /// Removes and returns the warnings recorded so far.
    pub(crate) fn remarks(&mut self) -> Vec<Problem> {
        std::mem::take(&mut self.remarks)
    }

    /// The text that the positions refer to.
    #[must_use]
    pub fn source(&self) -> &Source {
        &self.source
    }

    /// Whether there are no problems.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.sorted.is_empty()
    }

    /// Returns the number of problems.
    #[must_use]
    pub fn len(&self) -> usize {
        self.sorted.len()
    }

    /// The problems, in the order of the text.
    pub fn iter(&self) -> impl Iterator<Item = &Problem> {
        self.sorted.iter()
    }

    /// Returns the first hundred problems, which a message shows. Finding lines and columns for all problems of a large
    /// generated file would take minutes.
    pub fn shown(&self) -> impl Iterator<Item = &Problem> {
        self.iter().take(SHOWN)
    }

    /// Returns a line such as `and 3 more problems` if [`Self::shown`] omits any.
    #[must_use]
    pub fn not_shown(&self) -> Option<String> {
        let more = self.len().checked_sub(SHOWN).filter(|&more| more > 0)?;
        Some(format!("and {more} more {}", if more == 1 { "problem" } else { "problems" }))
    }

    /// Returns the file that has a problem, and the range in it. For a file that extends another, that may be the base.
    #[must_use]
    pub fn origin(&self, problem: &Problem) -> (Arc<Source>, Range<usize>) {
        let span = &problem.place.span;
        self.origins.find(span).unwrap_or_else(|| (Arc::clone(&self.source), span.clone()))
    }

    /// Formats the position of a problem as `name:line:column (at /pointer)`. If it lies in a base, the extending file is named too.
    #[must_use]
    pub fn locate(&self, problem: &Problem) -> String {
        let (file, span) = self.origin(problem);
        let (line, column) = file.line_and_column(span.start);
        let at = match problem.place.pointer.as_str() {
            "" => String::new(),
            pointer => format!(" (at {pointer})"),
        };

        let name = &self.source.name;
        let extension = if file.name == *name { String::new() } else { format!(", extended by {name}") };
        format!("{}:{line}:{column}{at}{extension}", file.name)
    }
}

impl fmt::Display for Problems {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, problem) in self.shown().enumerate() {
            if index > 0 {
                writeln!(f, "\n")?;
            }
            write!(f, "error: {}\n  --> {}", problem.says, self.locate(problem))?;
            if let Some(label) = &problem.label {
                write!(f, "\n  = {label}")?;
            }
            if let Some(help) = &problem.help {
                write!(f, "\n  = help: {help}")?;
            }
        }
        self.not_shown().map_or(Ok(()), |more| write!(f, "\n\n{more}"))
    }
}

impl Error for Problems {}

/// Returns the candidate nearest to a misspelt name, within one edit per three characters and ignoring case. Of equally near
/// candidates it returns the first.
pub fn closest<'a>(name: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    closest_of(name, &mut candidates.into_iter())
}

fn closest_of<'a>(name: &str, candidates: &mut dyn Iterator<Item = &'a str>) -> Option<&'a str> {
    let name = name.to_lowercase();
    let length = name.chars().count();
    let limit = length.div_ceil(3);
    let near = |candidate: &'a str| {
        let other = candidate.to_lowercase();
        // The difference in length is a lower bound, which saves the quadratic distance for very long names.
        let edits = (length.abs_diff(other.chars().count()) <= limit).then(|| strsim::osa_distance(&name, &other))?;
        (edits <= limit).then_some((edits, candidate))
    };
    Some(candidates.filter_map(near).min_by_key(|&(edits, _)| edits)?.1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_closest_name_is_a_likely_misspelling() {
        let names = ["store-0", "store-1", "api", "latency", "read_index"];
        let check = |name, expected| assert_eq!(closest(name, names), expected, "{name}");
        check("stoer-1", Some("store-1"));
        check("store", Some("store-0"));
        check("latncy", Some("latency"));
        check("readIndex", Some("read_index"));
        check("API", Some("api"));
        check("aip", Some("api"));
        check("worker", None);
        check("", None);
    }

    #[test]
    fn lines_and_columns_count_characters() {
        let source = Source { name: "a".into(), text: "é\tx\r\nяb\n".into() };
        let check = |position, expected| assert_eq!(source.line_and_column(position), expected, "{position}");
        check(0, (1, 1));
        check(2, (1, 2));
        check(3, (1, 3));
        check(6, (2, 1));
        check(8, (2, 2));
        check(10, (3, 1));
        check(99, (3, 1));
    }

    #[test]
    fn problems_come_in_the_order_of_the_text_each_once() {
        let source = Source { name: "split.json".into(), text: "{\n  \"a\": [\"stoer-1\", 2]\n}".into() };
        let mut problems = Problems::new(Arc::new(source));
        let root = Place { pointer: String::new(), span: 0..26 };
        let list = root.child("a", 9..23);
        problems.add(Problem::new(&list.child("1", 21..22), "expected text"));
        for _ in 0..2 {
            problems.add(Problem::unknown_name(&list.child("0", 10..19), "node", "stoer-1", ["store-1", "api"]));
        }
        problems.add(Problem::new(&root, "missing"));
        assert_eq!(
            problems.to_string(),
            "error: missing\n  --> split.json:1:1\n\n\
             error: no node is named \"stoer-1\"\n  --> split.json:2:9 (at /a/0)\n  = did you mean \"store-1\"?\n  \
             = help: nodes: store-1, api\n\n\
             error: expected text\n  --> split.json:2:20 (at /a/1)"
        );
    }

    #[test]
    fn a_message_shows_the_first_hundred() {
        let source = Arc::new(Source { name: "a".into(), text: " ".repeat(200) });
        let check = |count: usize, expected: Option<&str>| {
            let mut problems = Problems::new(Arc::clone(&source));
            for at in (0..count).rev() {
                problems.add(Problem::new(&Place { pointer: String::new(), span: at..at + 1 }, "no"));
            }
            assert_eq!(problems.not_shown().as_deref(), expected, "{count}");
            assert_eq!(problems.to_string().matches("error: ").count(), count.min(100), "{count}");
            assert!(problems.to_string().ends_with(expected.unwrap_or(&count.to_string())), "{count}");
        };
        check(1, None);
        check(100, None);
        check(101, Some("and 1 more problem"));
        check(150, Some("and 50 more problems"));
    }

    #[test]
    fn pointers_escape_tilde_and_slash() {
        let place = Place { pointer: String::new(), span: 0..0 };
        assert_eq!(place.child("a/b~c", 0..0).pointer, "/a~1b~0c");
    }
}
