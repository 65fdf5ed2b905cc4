//! The short names of generated values, and of the requests of surges.
//!
//! Each client writes values of its own: the first 1, 2 and so on, and the second 1000000000001, 1000000000002. Reports, stories and
//! pages print those as `B1` and `B2`. Values also occur in the `Debug` text of users' messages, so they are found in printed data.

use std::ops::RangeInclusive;

use serde_json::Value;

use partita_host::{Request, Value as ObjectValue, WALL_EPOCH_NANOS};
use partita_load::SURGE;
use partita_scenario::Run;

use super::audience::has_processes;

/// The distance between the values of two clients.
const CLIENT_STRIDE: u64 = 1_000_000_000_000;

/// The distance between the values that one transaction writes to the same object. The second is printed as `B1_2`.
const REWRITE_STRIDE: u64 = 100_000_000_000;

/// The limits of a generated value. Other numbers of this length, such as times in nanoseconds, are rarely within them.
const MOST_CLIENTS: u64 = 1 << 20;
const MOST_VALUES: u64 = 10_000_000;

/// The values that side calls draw at random.
const SIDE_VALUES: RangeInclusive<u64> = 1 << 62..=i64::MAX.cast_unsigned();

/// The built-in stores draw their ids and hashes from all 64 bits. Only the readings of their wall clocks are as large.
const LEAST_RANDOM_ID: u64 = 10_000_000_000_000_000;

/// The readings of wall clocks within three years of the start. They keep their digits, because their order decides conflicts.
const WALL_READINGS: RangeInclusive<u64> =
    WALL_EPOCH_NANOS - 10 * LEAST_RANDOM_ID..=WALL_EPOCH_NANOS + 10 * LEAST_RANDOM_ID;

/// How a report prints values and the ids of requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct ValueNames {
    names_client_values: bool,
    /// The largest number within a surge that gets a name: 1000000023 is `a23`. A run without surges has no such names, because a time
    /// in nanoseconds may look like one of these values.
    largest_of_surge: u64,
    /// Whether the data may have the ids of requests that a surge has added.
    has_surges: bool,
    /// Whether the values of side calls get names. In a run without side calls, such a number belongs to the user.
    names_side_values: bool,
    /// Whether the ids and hashes in messages get names. They do unless a number of that size may belong to the user.
    names_random_ids: bool,
}

/// The names for a finding whose run is not at hand.
impl Default for ValueNames {
    fn default() -> Self {
        Self {
            names_client_values: true,
            largest_of_surge: 0,
            has_surges: false,
            names_side_values: true,
            names_random_ids: false,
        }
    }
}

impl ValueNames {
    /// A sum is no client's value, and printed data does not tell them apart. So a run keeps its numbers if the sum of a counter
    /// could be as large as a generated value.
    pub(super) fn of(run: &Run) -> Self {
        let mut largest_sum = 0_u64;
        let mut largest_of_surge = 0;
        let mut has_users_numbers = run.has_own_kinds || has_processes(run);
        for operation in &run.history().operations {
            largest_sum = largest_sum.saturating_add(added_by(&operation.request));
            has_users_numbers |= may_look_random(&operation.request);
            if operation.number >= SURGE && !operation.request.is_read() {
                // An operation writes its own number plus one.
                largest_of_surge = largest_of_surge.max(operation.number % SURGE + 1);
            }
        }

        Self {
            names_client_values: largest_sum < REWRITE_STRIDE,
            largest_of_surge: if largest_sum < SURGE { largest_of_surge } else { 0 },
            has_surges: run.history().operations.iter().any(|operation| operation.number >= SURGE),
            names_side_values: largest_sum < *SIDE_VALUES.start() && has_side_calls(&run.resolved["services"]),
            names_random_ids: largest_sum < LEAST_RANDOM_ID && !has_users_numbers,
        }
    }

    /// Returns the names for the data of one request. Without the run, only the request's id tells that there was a surge.
    pub(super) fn for_request(self, id: &str) -> Self {
        if self == Self::default() && split_surge_id(id).is_some() {
            return Self { largest_of_surge: MOST_VALUES - 1, ..self };
        }
        self
    }

    /// Returns printed data with a short name for each generated value.
    pub(super) fn print(self, data: &str) -> String {
        // No number below that of the first surge has a name, and most labels of a trace have only such numbers.
        if data.as_bytes().split(|byte| !byte.is_ascii_digit()).all(|digits| digits.len() <= SURGE.ilog10() as usize)
        {
            return data.to_owned();
        }

        let is_border = |character: char| !character.is_alphanumeric() && character != '_';
        let mut named = String::with_capacity(data.len());
        for part in data.split_inclusive(is_border) {
            let word = part.trim_end_matches(is_border);
            let name = match named.chars().next_back() {
                Some('-') if self.has_surges => word.parse().ok().and_then(surge_number),
                Some('-' | '.') => None,
                _ => self.name(word),
            };
            named.push_str(name.as_deref().unwrap_or(word));
            named.push_str(&part[word.len()..]);
        }
        named
    }

    fn name(self, word: &str) -> Option<String> {
        let value: u64 = word.parse().ok()?;
        let is_side_value = self.names_side_values && SIDE_VALUES.contains(&value);
        let is_random_id = self.names_random_ids && value >= LEAST_RANDOM_ID && !WALL_READINGS.contains(&value);
        if is_side_value || is_random_id {
            return Some(format!("#{:05x}", value & 0xf_ffff));
        }
        if self.names_client_values { client_value_name(value, self.largest_of_surge) } else { None }
    }
}

/// Whether some settings have a step that generates requests of its own.
fn has_side_calls(settings: &Value) -> bool {
    match settings {
        Value::Array(items) => items.iter().any(has_side_calls),
        Value::Object(fields) => {
            let generates = ["as", "key", "times"].into_iter().any(|field| !settings[field].is_null());
            fields.contains_key("call") && generates || fields.values().any(has_side_calls)
        }
        _ => false,
    }
}

/// Returns the name of a request in reports. It is its id, except that a letter stands for a surge: `shoppers-a107`.
pub(super) fn request_name(id: &str) -> String {
    split_surge_id(id).map_or_else(|| id.to_owned(), |(client, number)| format!("{client}-{number}"))
}

/// Returns a request's name, followed by what it asks.
pub fn named_request(id: &str, asks: &str) -> String {
    format!("{}: {}", request_name(id), ValueNames::default().for_request(id).print(asks))
}

/// Returns the id that a name from `request_name` stands for. Any other text is returned as it is.
pub fn request_id(name: &str) -> String {
    let id = name.rsplit_once('-').and_then(|(client, rest)| {
        let (letters, digits) = rest.split_at(rest.find(|character: char| character.is_ascii_digit())?);
        let surge = (1..REWRITE_STRIDE / SURGE).find(|&surge| surge_letters(surge) == letters)?;
        let number = digits.parse::<u64>().ok().filter(|&number| number < SURGE)?;
        Some(format!("{client}-{}", surge * SURGE + number))
    });
    id.unwrap_or_else(|| name.to_owned())
}

/// Returns the client and the short number of a request that a surge has added.
fn split_surge_id(id: &str) -> Option<(&str, String)> {
    let (client, number) = id.rsplit_once('-')?;
    Some((client, surge_number(number.parse().ok()?)?))
}

/// Returns the short form of a request's number, if the request belongs to a surge.
fn surge_number(number: u64) -> Option<String> {
    let is_of_surge = (SURGE..REWRITE_STRIDE).contains(&number) && number % SURGE < MOST_VALUES;
    is_of_surge.then(|| format!("{}{}", surge_letters(number / SURGE), number % SURGE))
}

/// The first surge is `a`.
fn surge_letters(surge: u64) -> String {
    letters(surge - 1).to_lowercase()
}

/// Returns the amount by which a request changes counters, in either direction.
fn added_by(request: &Request) -> u64 {
    match request {
        Request::Add { delta, .. } => delta.unsigned_abs(),
        Request::Transaction(parts) => parts.iter().map(added_by).fold(0, u64::saturating_add),
        _ => 0,
    }
}

/// Whether a request may contain a key or a value that is as large as a random id.
fn may_look_random(request: &Request) -> bool {
    let is_large = |number: i64| number.unsigned_abs() >= LEAST_RANDOM_ID;
    let is_large_value = |value: &ObjectValue| match value {
        ObjectValue::Int(number) => is_large(*number),
        ObjectValue::List(numbers) => numbers.iter().copied().any(is_large),
        ObjectValue::Nil => false,
        _ => true,
    };

    let has_large_value = match request {
        Request::Write { value, .. } => is_large_value(value),
        Request::CompareAndSet { expected, new, .. } => is_large_value(expected) || is_large_value(new),
        Request::Insert { element, .. } | Request::Append { element, .. } | Request::Enqueue { element, .. } => {
            is_large(*element)
        }
        Request::Release { token, .. } => is_large(*token),
        Request::Transaction(parts) => parts.iter().any(may_look_random),
        Request::Custom { .. } => true,
        _ => false,
    };
    has_large_value || request.key().is_some_and(|key| key.0 >= LEAST_RANDOM_ID)
}

fn client_value_name(value: u64, largest_of_surge: u64) -> Option<String> {
    let client = value / CLIENT_STRIDE;
    let rewrites = value % CLIENT_STRIDE / REWRITE_STRIDE;
    let surge = value % REWRITE_STRIDE / SURGE;
    let number = value % SURGE;
    let largest = if surge > 0 { largest_of_surge } else { MOST_VALUES - 1 };
    if value == number || client >= MOST_CLIENTS || !(1..=largest).contains(&number) {
        return None;
    }

    let mut prefix = if client > 0 { letters(client) } else { String::new() };
    prefix.extend((surge > 0).then(|| surge_letters(surge)));
    Some(if rewrites > 0 { format!("{prefix}{number}_{}", rewrites + 1) } else { format!("{prefix}{number}") })
}

/// Counts like the columns of a spreadsheet, from A for zero.
fn letters(number: u64) -> String {
    let before = if number >= 26 { letters(number / 26 - 1) } else { String::new() };
    format!("{before}{}", char::from(b'A' + (number % 26) as u8))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_value_names(data: &str, largest_of_surge: u64) -> String {
        ValueNames { largest_of_surge, has_surges: largest_of_surge > 0, ..ValueNames::default() }.print(data)
    }

    #[test]
    fn the_value_of_a_side_call_is_named_by_its_last_five_hexadecimal_digits() {
        let data = format!("appends {}, not {}", 0x74a3_0000_000a_bcde_u64, (1_u64 << 62) - 1);
        assert_eq!(with_value_names(&data, 0), "appends #abcde, not 4611686018427387903");
        assert_eq!(ValueNames { names_side_values: false, ..ValueNames::default() }.print(&data), data);
    }

    #[test]
    fn the_name_of_a_request_leads_back_to_its_id() {
        for (id, name) in [("web-2-1000000022", "web-2-a22"), ("app-27000000000", "app-aa0"), ("app-17", "app-17")] {
            assert_eq!(request_name(id), name);
            assert_eq!(request_id(name), id);
        }
    }

    #[test]
    fn a_letter_stands_for_the_client() {
        assert_eq!(with_value_names("100000000016 1200000000016", 0), "16_2 B16_3");
        assert_eq!(
            with_value_names("[7, 1000000000591, 2000000000001] | Int(26000000000003).", 0),
            "[7, B591, C1] | Int(AA3)."
        );
    }

    #[test]
    fn a_small_letter_stands_for_a_surge() {
        let data = "app-1000000022 appends 1000000023, 1002000000007 at 1002000000";
        assert_eq!(with_value_names(data, 50), "app-a22 appends a23, Bb7 at 1002000000");
        assert_eq!(with_value_names(data, 0), data);
    }

    #[test]
    fn a_random_id_is_shortened_and_a_timestamp_is_not() {
        let names = ValueNames { names_random_ids: true, ..ValueNames::default() };
        let data = format!("Operation({}), Wall(1735689601901000000)", 0xf4a3_0000_000a_bcde_u64);
        assert_eq!(names.print(&data), "Operation(#abcde), Wall(1735689601901000000)");
    }

    #[test]
    fn other_long_numbers_stay() {
        let others = "k1000000000001 1000000000000 1234567890123 -1000000000001 0.1000000000001";
        assert_eq!(with_value_names(others, 0), others);
    }
}
