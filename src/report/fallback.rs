//! The fallback for finished strings, which have no typed slots: those of a `Check` or an `Assessment` that a user has built, panic
//! messages, the breaches of invariants, the reasons of outcomes, and a scenario's own answer. No other code of a report searches or
//! edits a sentence.

use partita_check::finding::{Finding, OperationMention, Piece, Text};

/// Returns the string of a text that is a single [`Piece::Prose`].
pub(super) fn string_of(text: &Text) -> Option<&str> {
    if let [Piece::Prose(string)] = text.pieces() { Some(string) } else { None }
}

/// Extracts the quantity from the `observed` string of a user's check, or returns the whole string. In `99% within
/// 302ms` the quantity is the time, because the share belongs to the expectation.
pub(super) fn quantity<'a>(check: &str, observed: &'a str) -> &'a str {
    let time = observed.split_once(" within ").filter(|_| matches!(check, "latency" | "liveness"));
    let first = observed.split(' ').next().filter(|first| first.starts_with(|c: char| c.is_ascii_digit()));
    time.map(|(_, time)| time).or(first).unwrap_or(observed)
}

/// Splits a quantity such as `302ms` into its number and its unit.
pub(super) fn number_and_unit(quantity: &str) -> Option<(f64, &str)> {
    let digits = quantity.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(quantity.len());
    let (number, unit) = quantity.split_at(digits);
    Some((number.parse().ok().filter(|number: &f64| number.is_finite())?, unit))
}

/// Splits the `observed` string of a user's check into its leading count and, if only a noun follows, that noun.
pub(super) fn count_and_noun(observed: &str) -> Option<(u64, Option<&str>)> {
    let (count, rest) = observed.split_once(' ').unwrap_or((observed, ""));
    let is_noun = !rest.is_empty() && rest.chars().all(|c| c.is_ascii_lowercase() || c == ' ');
    Some((count.parse().ok()?, is_noun.then_some(rest)))
}

/// Splits a scenario's answer after its first sentence, or after a colon within that.
pub(super) fn lead_and_rest(answer: &str) -> (&str, &str) {
    // The answer of a comparison starts with the letter of its side.
    let skipped = if answer.starts_with("A: ") || answer.starts_with("B: ") { 3 } else { 0 };
    let ends = answer.match_indices(['.', '!', '?', ':']).map(|(at, _)| at + 1).filter(|&end| end > skipped + 1);
    let mut parts = ends.map(|end| answer.split_at(end));
    let (lead, rest) = parts.find(|(_, rest)| rest.starts_with(char::is_whitespace)).unwrap_or((answer, ""));
    (lead, rest.trim_start())
}

/// Returns the first sentence of a scenario's answer, and as many more as fit into about `length` bytes.
pub(super) fn first_sentences(answer: &str, length: usize) -> String {
    let mut kept = String::new();
    for sentence in answer.split_inclusive(". ") {
        if !kept.is_empty() && kept.len() + sentence.len() > length {
            break;
        }
        kept.push_str(sentence);
    }
    kept.trim_end().to_owned()
}

/// Whether the `observed` string of a user's check contains its `expected` one, as "not sorted" contains "sorted".
pub(super) fn repeats_expected(finding: &Finding) -> bool {
    string_of(&finding.observed).is_some_and(|observed| observed.contains(&finding.expected.to_string()))
}

/// Returns the first line of a user's explanation. Any other text has only one paragraph.
pub(super) fn first_paragraph(text: Text) -> Text {
    string_of(&text).and_then(|string| string.lines().next()).map(Text::prose).unwrap_or(text)
}

pub(super) fn in_one_line(string: &str) -> String {
    if string.contains(super::audience::QUOTED_LINE) { string.to_owned() } else { string.replace('\n', " ") }
}

/// Whether a string looks like the start of a sentence: a capital, a digit or a quote.
pub(super) fn starts_sentence(string: &str) -> bool {
    string.starts_with(|c: char| c.is_uppercase() || c.is_ascii_digit() || c == '"')
}

/// Splits a paragraph after each full stop that the start of a sentence follows.
pub(super) fn at_full_stops(paragraph: &str) -> Vec<String> {
    let mut sentences: Vec<String> = Vec::new();
    for part in paragraph.split_inclusive(". ") {
        match sentences.last_mut() {
            Some(last) if !starts_sentence(part) => last.push_str(part),
            _ => sentences.push(part.to_owned()),
        }
    }
    sentences
}

/// Removes the times of these operations, and keeps the reasons of their failures.
pub(super) fn without_times(string: &str, operations: &[OperationMention]) -> String {
    operations.iter().fold(string.to_owned(), |string, operation| {
        let reason = operation.failure.as_ref().map(|reason| format!(" ({reason})"));
        string.replace(&format!(" ({})", operation.times), &reason.unwrap_or_default())
    })
}

/// As [`shortened`], unless that would make a value read like the `expected` one.
pub(super) fn shortened_beside(string: &str, expected: &str) -> String {
    let short = shortened(string);
    if short.contains(expected) && !string.contains(expected) { string.to_owned() } else { short }
}

/// Cuts each number to three decimals: `11.033148311s` becomes `11.033s`.
pub(super) fn shortened(text: &str) -> String {
    let mut short = String::with_capacity(text.len());
    let mut digits = None;
    for c in text.chars().chain(['\0']) {
        let before = digits;
        digits = match (digits, c) {
            (None, '.') if short.ends_with(|before: char| before.is_ascii_digit()) => Some(0),
            (Some(count), '0'..='9') => Some(count + 1),
            _ => None,
        };
        // Trailing zeros are dropped only from a number that was cut.
        if digits.is_none() && before.is_some_and(|count| count > 3) {
            short.truncate(short.trim_end_matches('0').trim_end_matches('.').len());
        }
        if digits.is_none_or(|count| count <= 3) {
            short.push(c);
        }
    }
    short.pop();
    short
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_leads_with_its_first_sentence() {
        assert_eq!(lead_and_rest("99.5%. The rest\nfails. Why?"), ("99.5%.", "The rest\nfails. Why?"));
        assert_eq!(lead_and_rest("A: no: it stalls."), ("A: no:", "it stalls."));
        assert_eq!(lead_and_rest("Yes."), ("Yes.", ""));
    }

    #[test]
    fn times_are_short() {
        let check = |text: &str, expected: &str| assert_eq!(shortened(text), expected);
        check("at 11.033148311s, 5s and 1.5ms", "at 11.033s, 5s and 1.5ms");
        check("no answer in 2.000000173s or 1.500", "no answer in 2s or 1.500");
        check("k1.25 of 0.2066% (1 of 484).", "k1.25 of 0.206% (1 of 484).");
        check("v1.2.34567", "v1.2.34567");
    }
}
