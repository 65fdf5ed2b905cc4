//! The format of a course file: its fields, their limits and its schema. `lessons` has the types that a valid file becomes.

use serde_json::Value;

use partita_scenario::input::{
    Fields, Shape, anything, boolean, by_pointer, count, duration, list, map, name, non_empty_list, number, object,
    one_of, text, titled,
};

use super::measure::KINDS;
use super::sandbox::{MOST_ACTIONS, MOST_REPLICAS};

/// The challenges of the playground.
const CHALLENGES: [&str; 5] = [
    "challenges/orders",
    "challenges/recommendations",
    "challenges/failover",
    "challenges/partition",
    "challenges/review",
];

/// A link and a key name a prediction by one digit.
const MOST_CHOICES: usize = 9;

/// A screen does not scroll.
const LONGEST_TEXT: usize = 300;

#[cfg(feature = "cli")]
pub(crate) fn schema() -> Value {
    course().schema("Partita course", "Lessons for the playground, with their scenarios and routes.")
}

/// Returns the shape of an object whose fields are only checked.
fn checked(declare: fn(&mut Fields<'_>)) -> Shape<()> {
    object(move |fields| {
        declare(fields);
        Some(())
    })
}

/// Returns the shape of a text on one line. Control characters would be commands to a terminal.
fn line() -> Shape<String> {
    text().try_map(|text| {
        if text.chars().count() > LONGEST_TEXT || text.contains(char::is_control) {
            return Err(format!("a text is one line of at most {LONGEST_TEXT} characters"));
        }
        Ok(text)
    })
}

fn word_among<const N: usize>(words: [&'static str; N]) -> Shape<&'static str> {
    one_of(words.map(|word| (word, word)))
}

pub(super) fn course() -> Shape<()> {
    checked(|fields| {
        fields.maybe("$schema", "The address of this schema, for an editor.", line());
        fields.required("version", "The version of the format: 1.", count(1..=1_u32));
        fields.required("title", "The title on the first screen.", line());
        fields.maybe(
            "scenarios",
            "Scenarios of the course's own by name, each as in a scenario file.",
            map(anything()),
        );
        fields.maybe("sandbox", "A task in the sandbox, for the first screen.", checked(sandbox));
        fields.required("lessons", "The lessons.", non_empty_list(checked(lesson)));
        fields.maybe("routes", "Selections of lessons, each in its own order.", list(checked(route)));
    })
}

fn route(fields: &mut Fields<'_>) {
    fields.required("name", "Its name in links.", name());
    fields.required("title", "Its title.", line());
    fields.required("lessons", "The numbers of its lessons.", non_empty_list(count(1..=999_u32)));
    fields.maybe("discussion", "Further minutes for discussion.", count(0..=999_u32));

    let challenge = checked(|fields| {
        fields.required("name", "A challenge of the playground.", word_among(CHALLENGES));
        fields.required("minutes", "The time for it.", count(0..=999_u32));
    });
    fields.maybe("challenge", "The challenge at its end.", challenge);
}

fn lesson(fields: &mut Fields<'_>) {
    fields.required("number", "Its number in routes, links and commands.", count(1..=999_u32));
    fields.required("title", "Its title.", line());
    fields.required("minutes", "The time for it.", count(0..=999_u32));
    fields.required("about", "The sentence that introduces the system of the first experiment.", line());
    fields.maybe("sandboxes", "Tasks in the sandbox, which come before the experiments.", list(checked(sandbox)));
    fields.required(
        "experiments",
        "Questions, each with the run that answers it.",
        non_empty_list(checked(experiment)),
    );
    fields.maybe("task", "A problem that the learner solves with controls.", checked(task));
    fields.maybe("discuss", "A question for the room.", line());
    fields.maybe("points", "Points to raise in the discussion. Only the teacher's notes have them.", list(line()));
    fields.maybe(
        "words",
        "Definitions by term. Each appears on the first screen that uses the term.",
        titled(line()),
    );
    fields.maybe("aliases", "Other names for services in the pictures.", map(name()));

    let step = checked(|fields| {
        fields.required("says", "The instruction.", line());
        fields.required("command", "The words of a command, without the program's name.", non_empty_list(line()));
    });
    fields.maybe("terminal", "A last step that only `partita learn` prints.", step);
}

const SCENARIO: &str = "The name of one of `scenarios`, or of a bundled scenario.";

fn changes(fields: &mut Fields<'_>) {
    fields.maybe("set", "Changed values by JSON Pointer, as with `--set`.", by_pointer(anything()));
}

fn side(fields: &mut Fields<'_>) {
    changes(fields);
    fields.maybe("label", "Its caption in a comparison.", line());
}

fn experiment(fields: &mut Fields<'_>) {
    fields.required("ask", "The question.", line());
    let choices = fields.required("choices", "The predictions, of which one is right.", list(object(choice)));
    if let Some(choices) = choices {
        if !(2..=MOST_CHOICES).contains(&choices.len()) {
            fields.refuse("choices", format!("give 2 to {MOST_CHOICES} choices"));
        } else if choices.iter().filter(|&&is_right| is_right).count() != 1 {
            fields.refuse("choices", "exactly one choice needs \"right\": true");
        }
    }

    let run = checked(|fields| {
        fields.required("scenario", SCENARIO, line());
        side(fields);
    });
    let versus = checked(|fields| {
        fields.maybe("scenario", "By default that of `run`.", line());
        side(fields);
    });
    fields.required("run", "The run.", run);
    fields.maybe("versus", "The second side of a comparison. It also has the changes of `run`.", versus);
    fields.maybe("seeds", "The number of seeds for the measure `seeds`.", count(1..=1_000_u32));

    fields.required(
        "measures",
        "The numbers of the result. The first one, of the last side, decides the prediction.",
        non_empty_list(checked(measure)),
    );
    fields.required("explain", "The sentence beside the result.", line());
    fields.maybe("tradeoff", "Whether neither side is the remedy, so that each shows its own numbers.", boolean());
    fields.maybe(
        "narrated",
        "Whether `run` is then told step by step. A run of more than six operations is shrunk first.",
        boolean(),
    );
}

/// Returns whether the choice is the right one.
fn choice(fields: &mut Fields<'_>) -> Option<bool> {
    let range = list(anything()).try_map(|ends| match &ends[..] {
        [Value::Number(_), Value::Null] => Ok(()),
        [Value::Number(least), Value::Number(most)] if least.as_f64() <= most.as_f64() => Ok(()),
        _ => Err("a range is [least, most], with null for no upper limit".to_owned()),
    });
    fields.required("says", "Its text.", line());
    fields.required(
        "range",
        "The least and the most that the deciding measure may be: a share from 0 to 1, a count, or milliseconds.",
        range,
    );
    fields.optional("right", "Whether the run shows it. `partita validate` checks that.", boolean(), false)
}

fn measure(fields: &mut Fields<'_>) {
    let kind = fields.required("of", "What is measured.", word_among(KINDS));
    fields.required("label", "The words after the number.", line());
    let name = fields.maybe("name", "The name of a `figure`, such as `lost_writes of db`, or of a `check`.", line());
    if let (Some(kind @ ("figure" | "check")), Some(None)) = (kind, name) {
        fields.refuse("of", format!("a {kind} needs a \"name\""));
    }

    fields.maybe("client", "Only the requests of this client count.", line());
    fields.maybe("kind", "Only this kind of operation counts, such as `write`.", line());
    fields.maybe("during", "Whether only the requests during faults count.", boolean());
    fields.maybe("faults", "Only the requests during the faults with these ids count.", list(line()));
    fields.maybe("last", "Only the requests within this many seconds of the end count.", number(0.001..=1e9));
    fields.maybe("remedy_only", "Whether only the second side of a comparison shows it.", boolean());
}

fn task(fields: &mut Fields<'_>) {
    fields.required("says", "The problem.", line());
    fields.required("scenario", SCENARIO, line());
    changes(fields);
    fields.required(
        "controls",
        "The names of the scenario's `controls` that the learner gets.",
        non_empty_list(line()),
    );
    fields.required("measures", "The numbers that are shown of one run.", non_empty_list(checked(measure)));
    fields.required(
        "goals",
        "What has to hold under the seeds 1 to 20. It replaces the hypothesis.",
        non_empty_list(checked(goal)),
    );

    fields.required("solution", "The label of a setting, by the name of its control.", titled(line()));
    fields.maybe("wrong", "A tempting attempt that fails, in the same form.", titled(line()));
    fields.maybe(
        "impossible",
        "Whether no setting meets all goals. `solution` is then the closest attempt.",
        boolean(),
    );
    fields.required("found", "The closing sentence.", line());
}

fn goal(fields: &mut Fields<'_>) {
    fields.required("says", "The words after \"20 of 20 seeds\".", line());
    fields.required("phase", "The phase of the expectation.", word_among(["always", "before", "during", "after"]));
    fields.maybe("within", "The time to recover, for the phase `after`, or to react, for `during`.", duration());
    fields.required("expect", "An expectation, as in a hypothesis.", anything());
}

fn sandbox(fields: &mut Fields<'_>) {
    fields.required("says", "The problem.", line());
    fields.required(
        "stores",
        "The stores between which the learner can switch. The task starts with the first one.",
        non_empty_list(checked(sandbox_store)),
    );
    fields.maybe(
        "replicas_with_bob",
        "The number of replicas on Bob's side of the wall; by default 1.",
        count(1..=MOST_REPLICAS - 1),
    );

    fields.required(
        "goals",
        "The requests that have to happen with one store, in this order. Other actions may lie between them.",
        non_empty_list(checked(sandbox_goal)),
    );
    fields.required("solution", "A way to meet the goals. `partita validate` checks it.", checked(sandbox_solution));
    fields.required("found", "The closing sentence.", line());
}

fn sandbox_store(fields: &mut Fields<'_>) {
    fields.required("label", "The words on its button.", line());
    fields.maybe("about", "A sentence on how it works.", line());
    fields.required("service", "A replicated store, as among the `services` of a scenario.", anything());
    fields.maybe("client", "Further settings of both clients, such as `reads`.", map(anything()));
}

fn sandbox_goal(fields: &mut Fields<'_>) {
    fields.required("action", "The request.", word_among(["alice_writes", "alice_reads", "bob_writes", "bob_reads"]));
    fields.required("ends", "Its result. A stale read is not `ok`.", word_among(["ok", "stale", "error"]));
    fields.maybe("wall", "Whether the wall has to be up or down then; by default it may be either.", boolean());
    fields.maybe(
        "sees_previous",
        "Whether a read has to return the value of the request that met the previous goal.",
        boolean(),
    );
}

fn sandbox_solution(fields: &mut Fields<'_>) {
    fields.required("store", "The label of a store.", line());

    let action = word_among(["alice_writes", "alice_reads", "bob_writes", "bob_reads", "wall_up", "wall_down"]);
    let actions = fields.required("actions", "The actions, in their order.", non_empty_list(action));
    if actions.is_some_and(|actions| actions.len() > MOST_ACTIONS) {
        fields.refuse("actions", format!("a sandbox takes at most {MOST_ACTIONS} actions"));
    }
}
