//! Every built-in setting has a role, and a role is all that the searches need.

use std::collections::{BTreeSet, VecDeque};

use partita::prelude::*;
use partita::scenario::input::{count, duration};
use partita_scenario::settings::{Domain, Outline, Role};
use serde_json::{Value as Json, json};

use crate::support::{self, CopiesOf, run_in_process, scratch_json};

/// The settings that a file with the built-in kinds may have.
#[derive(Default)]
struct Survey {
    names: BTreeSet<String>,
    without_role: Vec<String>,
    /// The field names of the enclosing objects, at which a recursive shape ends.
    enclosing: Vec<Vec<String>>,
}

impl Survey {
    fn of(registry: &Registry) -> Self {
        let file = json!({ "version": 1, "title": "Any", "duration": "1s", "services": { "db": { "single": {} } } });
        let mut survey = Self::default();
        survey.visit(support::read_with(&file, registry).file_outline(), "", false);
        survey
    }

    fn visit(&mut self, outline: &Outline, path: &str, inherits_role: bool) {
        // A value that is read later, such as a parameter, may be anything.
        if outline.domains.is_empty() && outline.all_domains().any(|it| matches!(it, Domain::Map(_))) {
            return;
        }

        let has_role = inherits_role || outline.role.is_some();
        for domain in outline.all_domains() {
            match domain {
                Domain::Count(_) | Domain::Duration | Domain::MaybeDuration if !has_role => {
                    self.without_role.push(path.to_owned())
                }
                Domain::List(inner) | Domain::Map(inner) => self.visit(inner, &format!("{path}/*"), has_role),
                _ => {}
            }
        }

        let names: Vec<_> = outline.fields().iter().map(|field| field.name.clone()).collect();
        if !self.enclosing.contains(&names) {
            self.names.extend(names.clone());
            self.enclosing.push(names);
            for field in outline.fields() {
                self.visit(&field.outline, &format!("{path}/{}", field.name), has_role);
            }
            self.enclosing.pop();
        }
    }
}

#[test]
fn every_built_in_duration_and_count_has_a_role() {
    assert_eq!(Survey::of(&Registry::standard()).without_role, [""; 0], "declare it with `.role(…)`");
    assert!(Survey::of(&registry()).without_role.contains(&"/services/*/desk/unused".to_owned()));
}

#[test]
fn every_setting_that_a_cause_names_exists() {
    let known = Survey::of(&Registry::standard()).names;
    let source = support::text_of("src/scenario/explain/facts/setting_names.rs");
    let named: Vec<_> = source.lines().filter_map(|line| line.split_once(" = \"")?.1.strip_suffix("\",")).collect();

    assert!(named.contains(&"open_for"));
    assert_eq!(named.into_iter().filter(|name| !known.contains(*name)).collect::<Vec<_>>(), [""; 0]);
}

/// A kind whose settings have names that no search knows. It serves `seats` requests at once, each for 800ms.
#[derive(Clone)]
struct Desk {
    seats: Option<usize>,

    /// A request that has been here for longer is refused.
    doze: Span,
    guests: VecDeque<(RequestId, u64)>,
}

impl Node for Desk {
    type Message = std::convert::Infallible;
    type Timer = RequestId;

    fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
        if self.seats == Some(self.guests.len()) {
            return cx.reply(id, Reply::NotDone(NotDone::Overloaded));
        }
        self.guests.push_back((id, cx.monotonic_now()));
        cx.set_timer(id, Span::from_millis(800));
    }

    fn timer(&mut self, _: RequestId, cx: &mut Context<'_, Self>) {
        let (id, arrived) = self.guests.pop_front().expect("each timer has its request");
        let is_late = cx.monotonic_now() - arrived > self.doze.as_nanos();
        cx.reply(id, if is_late { Reply::NotDone(NotDone::Overloaded) } else { Reply::Ok(Value::Nil) });
    }
}

fn registry() -> Registry {
    Registry::standard().with("desk", "A desk with seats.", 1..=1, |fields| {
        let seats = fields.maybe("seats", "A limit.", count(1..=1_000).role(Role::Limit));
        let doze = fields.required("doze", "A timer.", duration().role(Role::Detector));
        let unused = fields.maybe("unused", "A time without a role.", duration());
        unused.and(Some(CopiesOf(Desk { seats: seats?, doze: doze?, guests: VecDeque::new() })))
    })
}

fn desk(seats: u64) -> Json {
    json!({
        "version": 1, "title": "A desk", "duration": "4s",
        "services": { "hall": { "desk": { "seats": seats, "doze": "1s" } } },
        "clients": { "app": {
            "calls": "hall", "arrivals": { "constant": "20/s" }, "operations": { "read": 1 }, "timeout": "60s", "guards": []
        } },
        "hypothesis": { "always": [{ "availability": { "at_least": "100%" } }] }
    })
}

fn output(test: &str, command: &str, file: &Json, options: &[&str]) -> Json {
    let path = scratch_json(&format!("roles-{test}.json"), file);
    let arguments = [&[command, path.as_str(), "--format", "json"], options].concat();
    let (_, stdout, stderr) = run_in_process(&registry(), &arguments);
    serde_json::from_str(&stdout).expect(&stderr)
}

/// Returns the row of `why` that changes a setting of the desk.
fn remedy(file: &Json, setting: &str) -> Json {
    let search = output(setting, "why", file, &["--jobs", "1"])["search"].take();
    let mut rows = search["remedies"].as_array().expect("rows").iter();
    let row = rows.find(|row| row["edits"][0]["pointer"] == format!("/services/hall/desk/{setting}"));
    row.unwrap_or_else(|| panic!("{search}")).clone()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_new_limit_is_shrunk_priced_and_offered() {
    // 20 requests a second for 800ms each need 16 seats.
    let file = desk(10);
    let shrunk =
        partita::explore::shrink(&support::read_with(&file, &registry()), 1, &registry(), 2_000).expect("a failure");
    assert_eq!((shrunk.after.operations, &shrunk.scenario["services"]["hall"]["desk"]["seats"]), (2, &json!(1)));

    assert_eq!(remedy(&file, "seats")["adds_capacity"], true);

    let compared = output("seats", "compare", &file, &["--price", "--set-b", "/services/hall/desk/seats=null"]);
    assert_eq!(compared["gives_up"][0]["guarantee_words"], "its limit on the work that it admits");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_new_timer_is_offered_priced_and_tested_with_stretched_faults() {
    let mut file = desk(1_000);
    file["faults"] = json!([{ "pause": { "where": ["hall-0"], "at": "1s", "for": "2s" } }]);

    // A request stays for up to 2.8s. Four times the timer covers that, but not four times the pause.
    let row = remedy(&file, "doze");
    assert_eq!(row["edits"][0]["value"], "4s");
    assert_eq!(row["gives_up"][0]["guarantee_words"], "noticing a dead process within 1s");
    assert_eq!((&row["longer_faults"]["factor"], &row["harms"]), (&json!(4), &json!(["outlasts_fault"])));
}
