//! Prints the typed text of findings. This is the one place that decides how many digits their numbers have in a report.
//!
//! JSON keeps the rounding of `observed` and `expected`, so that stored results stay comparable. A text report adds
//! digits until a value is visibly on its side of the limit.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::Verdict;
use partita_check::finding::{ALL_DECIMALS, Finding, Measure, Number, OperationMention, Piece, Text};
use partita_kernel::{Span, Time};
use partita_load::History;
use partita_scenario::{Check, Run};

use super::fallback;
use super::value_names::{ValueNames, request_name};

/// The number of decimals in short reports.
const SHORT_DECIMALS: u32 = 3;

/// An explanation mentions only the first operations of its witness.
const MOST_MENTIONED: usize = 32;

/// Prints the texts of one finding.
pub(super) struct Printer<'a> {
    finding: &'a Finding,
    is_short: bool,
    /// The operations whose times are left out.
    untimed: Vec<OperationMention>,
    omits_asides: bool,
    is_plain: bool,
    /// Whether a plain text still names its requests, because it could not tell them apart otherwise.
    keeps_ids: bool,
    names: ValueNames,
}

impl<'a> Printer<'a> {
    /// A printer with the digits of the JSON report.
    pub(super) fn full(finding: &'a Finding) -> Self {
        Self {
            finding,
            is_short: false,
            untimed: Vec::new(),
            omits_asides: false,
            is_plain: false,
            keeps_ids: false,
            names: ValueNames::default(),
        }
    }

    /// A printer with [`SHORT_DECIMALS`].
    pub(super) fn short(finding: &'a Finding) -> Self {
        Self { is_short: true, ..Self::full(finding) }
    }

    /// Prints values as the other reports of this run do. Texts that mention operations need this.
    pub(super) fn with_values_of(self, run: &Run) -> Self {
        Self { names: ValueNames::of(run), ..self }
    }

    /// Leaves out each [`Piece::Aside`].
    pub(super) fn without_asides(self) -> Self {
        Self { omits_asides: true, ..self }
    }

    /// Prints for a first look: operations have neither ids nor times, and durations have three digits.
    pub(super) fn plain(self) -> Self {
        Self { is_plain: true, keeps_ids: mentions_many_requests_of_one_caller(self.finding), ..self }
    }

    /// Leaves out the times of the witness's operations, for a report that lists those operations by themselves.
    pub(super) fn without_times(self, history: &History) -> Self {
        let listed = self.finding.witness.operations.iter().take(MOST_MENTIONED);
        let listed = listed.filter_map(|&place| history.operations.get(place));
        Self { untimed: listed.map(|operation| OperationMention::new(history, operation)).collect(), ..self }
    }

    /// Rounds a number. It gets more decimals if it would otherwise look like the limit, or as if it were on the limit's other side.
    /// The limit and its quantile have all their digits.
    pub(super) fn rounded(&self, number: Number) -> Measure {
        let usual = match number.value {
            Measure::Duration(span) if self.is_plain => plain_decimals(span),
            _ if self.is_short => number.decimals.min(SHORT_DECIMALS),
            _ => number.decimals,
        };
        let Some(limit) = self.finding.limit else { return number.rounded(usual) };
        if limit.quantile.map(Measure::Share) == Some(number.value) {
            return number.value;
        }
        let side = number.value.compare(limit.bound);
        // A value that equals its limit is within it, which is the truth if the expectation holds.
        let may_equal = self.finding.verdict == Verdict::Holds;
        let is_true = |shown: &Measure| {
            let shown = shown.compare(limit.bound);
            shown == side || may_equal && shown.is_some_and(|it| it.is_eq())
        };
        (usual..ALL_DECIMALS).map(|decimals| number.rounded(decimals)).find(is_true).unwrap_or(number.value)
    }

    pub(super) fn print(&self, text: &Text) -> String {
        self.printed_pieces(text).map(|(_, printed)| printed).collect()
    }

    /// Prints what the check observed. If a doubt has kept it from holding, its value alone would look like a pass, so the number of
    /// undecided items comes first.
    pub(super) fn observed(&self) -> String {
        let observed = match fallback::string_of(&self.finding.observed) {
            Some(observed) if self.is_short => fallback::shortened_beside(observed, &self.expected()),
            _ => self.print(&self.finding.observed),
        };

        if self.is_short { self.after_undecided(observed) } else { observed }
    }

    /// Puts the number of undecided items, if there are any, before a value that the check has measured.
    pub(super) fn after_undecided(&self, value: String) -> String {
        match self.undecided() {
            _ if !self.finding.is_doubted || self.finding.measured.is_none() => value,
            Some(count) => format!("{count} undecided, otherwise {value}"),
            None => format!("undecided, so far {value}"),
        }
    }

    /// Returns the number of items whose unknown fate has kept the check from holding.
    pub(super) fn undecided(&self) -> Option<u64> {
        let doubt = self.finding.not_judged.iter().find(|omission| omission.is_doubt())?;
        (self.finding.is_doubted && doubt.reason.counts_items()).then_some(doubt.count)
    }

    /// Prints the expectation, which is never shortened.
    pub(super) fn expected(&self) -> String {
        Self { names: self.names, ..Self::full(self.finding) }.print(&self.finding.expected)
    }

    /// Prints what the check left out, or only the parts that could have changed its verdict; `None` if there are none.
    pub(super) fn omissions(&self, only_decisive: bool) -> Option<String> {
        let all = &self.finding.not_judged;
        let explained = all.iter().find(|it| it.is_doubt() && self.finding.is_doubted);
        let shown = all.iter().filter(|&it| !only_decisive || it.could_change_verdict && Some(it) != explained);
        let words: Vec<_> = shown.map(|omission| &omission.words).collect();
        (!words.is_empty()).then(|| self.print(&Text::join(words, "; ")))
    }

    /// Returns the rounded measured value, if it means something without the words around it.
    pub(super) fn quantity(&self) -> Option<Measure> {
        let measured = self.finding.measured.filter(|_| !self.finding.traits.is_measured_in_words);
        measured.map(|measured| self.rounded(measured))
    }

    /// Prints the measured value alone, or else the words that the check observed.
    pub(super) fn measured(&self) -> String {
        let Finding { check, observed, .. } = self.finding;
        match (self.quantity(), fallback::string_of(observed)) {
            (Some(quantity), _) => quantity.to_string(),
            (_, Some(observed)) => self.prose(fallback::quantity(check, observed)),
            _ => self.print(observed),
        }
    }

    /// Prints a text in the parts after which a report may cut it off. Each part but the last ends with a space.
    pub(super) fn sentences(&self, text: &Text) -> Vec<String> {
        let (mut done, mut current) = (Vec::new(), String::new());
        let mut pieces = self.printed_pieces(text).peekable();
        while let Some((piece, printed)) = pieces.next() {
            if let Piece::Prose(_) = piece {
                for (place, sentence) in fallback::at_full_stops(&printed).into_iter().enumerate() {
                    done.extend((place > 0).then(|| std::mem::take(&mut current)));
                    current += &sentence;
                }
                continue;
            }
            current += &printed;
            if *piece == Piece::Break && pieces.peek().is_some_and(|(next, _)| !is_detail(next)) {
                done.push(std::mem::take(&mut current));
            }
        }
        done.extend((!current.is_empty()).then_some(current));
        done
    }

    /// Returns the pieces to print, with those of the asides in their places.
    fn pieces<'t>(&self, text: &'t Text) -> Vec<&'t Piece> {
        let mut pieces: Vec<&Piece> = Vec::new();
        for piece in text.pieces() {
            match piece {
                Piece::Aside(_) if self.omits_asides => _ = pieces.pop_if(|last| **last == Piece::Break),
                Piece::Aside(aside) => pieces.extend(self.pieces(aside)),
                other => pieces.push(other),
            }
        }
        pieces
    }

    fn printed_pieces<'t>(&self, text: &'t Text) -> impl Iterator<Item = (&'t Piece, String)> {
        let mut article = "A";
        self.pieces(text).into_iter().map(move |piece| {
            let printed = if self.is_plain { self.plain_piece(piece, article) } else { self.piece(piece) };
            article = if *piece == Piece::Break { "A" } else { "a" };
            (piece, printed)
        })
    }

    fn plain_piece(&self, piece: &Piece, article: &str) -> String {
        match piece {
            Piece::Instant(at) => Span::from_millis(at.as_nanos() / 1_000_000).to_string(),
            Piece::Operation(mention) => {
                let failure = if mention.failure.is_some() { " (it failed or timed out)" } else { "" };
                let request = if self.keeps_ids {
                    request_name(&mention.id)
                } else {
                    format!("{article} request of {}", caller(&mention.id))
                };
                format!("{request} {}{failure}", self.deed(mention))
            }
            Piece::OperationId { id, .. } if self.keeps_ids => request_name(id),
            Piece::OperationId { id, follows_noun: true } => format!("of {}", caller(id)),
            Piece::OperationId { id, follows_noun: false } => format!("{article} request of {}", caller(id)),
            other => self.piece(other),
        }
    }

    fn piece(&self, piece: &Piece) -> String {
        match piece {
            Piece::Number(number) => self.rounded(*number).to_string(),
            Piece::Instant(at) if self.is_short => brief(*at),
            Piece::Operation(mention) => self.operation(mention),
            Piece::OperationId { id, .. } => request_name(id),
            Piece::Data(data) => self.names.print(data),
            Piece::Prose(string) => self.prose(string),
            other => other.to_string(),
        }
    }

    fn deed(&self, OperationMention { id, deed, .. }: &OperationMention) -> String {
        Self { names: self.names.for_request(id), untimed: Vec::new(), ..*self }.print(deed)
    }

    fn operation(&self, mention: &OperationMention) -> String {
        let OperationMention { id, times, failure, .. } = mention;

        // Match by times, because the same operation may have another id in the history of a service.
        let remark = match self.untimed.iter().any(|listed| listed.times == *times) {
            true => failure.as_ref().map(|reason| self.prose(reason)),
            false => Some(self.print(times)),
        };
        let remark = remark.map_or_else(String::new, |remark| format!(" ({remark})"));
        format!("{} {}{remark}", request_name(id), self.deed(mention))
    }

    fn prose(&self, string: &str) -> String {
        let string = fallback::without_times(string, &self.untimed);
        self.names.print(&if self.is_short { fallback::shortened(&string) } else { string })
    }
}

/// Returns the client or the node in the id of an operation.
fn caller(id: &str) -> Text {
    Text::service(id.rsplit_once('-').map_or(id, |(caller, _)| caller))
}

/// Whether the explanation of a finding is about more than two requests of one client, as a cycle within a session is.
fn mentions_many_requests_of_one_caller(finding: &Finding) -> bool {
    let explanation = Text::paragraph(finding.explanations());
    let mut numbers_by_caller = BTreeMap::<_, BTreeSet<_>>::new();
    for piece in explanation.pieces() {
        if let Piece::Operation(mention) = piece
            && let Some((caller, number)) = mention.id.rsplit_once('-')
        {
            numbers_by_caller.entry(caller).or_default().insert(number);
        }
    }
    numbers_by_caller.values().any(|numbers| numbers.len() > 2)
}

/// Returns the decimals that leave a duration three digits in its unit.
fn plain_decimals(span: Span) -> u32 {
    match span.as_nanos().checked_ilog10() {
        Some(power @ ..12) => 2 - power % 3,
        _ => 0,
    }
}

/// Whether a sentence that starts with this piece is a detail of the one before it, and stays with that.
fn is_detail(first: &Piece) -> bool {
    match first {
        Piece::Operation(_) | Piece::Node(_) | Piece::Data(_) => true,
        Piece::Prose(string) => !fallback::starts_sentence(string),
        _ => false,
    }
}

/// Prints the whole explanation of a check of this run in one line.
pub fn explanation_of_check(run: &Run, check: &partita_scenario::Check) -> String {
    full_explanation(check, run)
}

/// Prints the whole explanation of a finding, with all its causes, in one line.
pub(super) fn full_explanation(check: &Check, run: &Run) -> String {
    let printer = Printer::full(&check.finding).with_values_of(run);
    let text = Text::from(check.account()).then(check.explanation_text());
    let piece = |piece: &Piece| match piece {
        Piece::Prose(string) => printer.names.print(&fallback::in_one_line(string)),
        other => printer.piece(other),
    };
    printer.pieces(&text).into_iter().map(piece).collect()
}

/// Prints an instant with [`SHORT_DECIMALS`].
pub(super) fn brief(at: Time) -> String {
    Number::exact(Measure::Duration(at.since(Time::ZERO))).rounded(SHORT_DECIMALS).to_string()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use partita_check::finding::{Limit, text};
    use partita_check::{BILLION, Class};

    fn finding(verdict: Verdict, limit: Limit) -> Finding {
        Finding { limit: Some(limit), ..Finding::new(verdict, "", "") }
    }

    #[test]
    fn digits_are_added_only_where_the_limit_needs_them() {
        let refuted = Verdict::Refuted(Class::Latency);
        let check = |verdict, bound, value, expected: &str| {
            assert_eq!(Printer::short(&finding(verdict, Limit::at_most(bound))).print(&Text::from(value)), expected);
        };
        let time = |nanos| Measure::Duration(Span::from_nanos(nanos));
        check(refuted, time(BILLION), time(1_000_512_345), "1.0005s");
        check(refuted, time(BILLION), time(1_000_000_001), "1.000000001s");
        check(refuted, time(BILLION), time(1_234_567_890), "1.234s");
        check(refuted, time(1_000_500_000), time(1_000_500_000), "1.0005s");
        check(refuted, time(BILLION), Measure::Share(123_456_789), "12.345%");
        check(refuted, Measure::Share(50_000_000), Measure::Share(50_000_400), "5.00004%");
        // Rounded up to two decimals, the limit would read 1.11 too.
        check(refuted, Measure::Ratio(1_105_000_000), Measure::Ratio(1_105_000_000), "1.105");
        check(Verdict::Holds, Measure::Ratio(1_105_000_000), Measure::Ratio(1_101_200_000), "1.102");
        check(Verdict::Holds, Measure::Ratio(1_100_000_000), Measure::Ratio(1_099_000_000), "1.1");
    }

    #[test]
    fn a_text_is_cut_only_between_sentences() {
        let finding = Finding::holds("", "");
        let text =
            text!("It is {}. {} waits. See {}", "a. B", Text::node("api-0"), Text::prose("this. And e.g. that."));
        assert_eq!(
            Printer::short(&finding).sentences(&text),
            ["It is a. B. api-0 waits. ", "See this. ", "And e.g. that."]
        );
    }

    #[test]
    fn names_that_look_like_numbers_keep_their_digits() {
        let text = text!("{} at {}", Text::service("v1.23456"), Time::from_nanos(1_234_567_890));
        assert_eq!(Printer::short(&Finding::holds("", "")).print(&text), "\"v1.23456\" at 1.234s");
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn printed_values_compare_like_the_true_ones(
            (digits, zeros) in (1u64..100_000, 0u32..8),
            offset in -2_000i64..2_000,
            unit in 0usize..3,
        ) {
            let bound = digits * 10u64.pow(zeros);
            let value = bound.saturating_add_signed(offset);
            let measure = |it| [Measure::Share(it), Measure::Ratio(it.into()), Measure::Duration(Span::from_nanos(it))][unit];
            let finding = finding(Verdict::Refuted(Class::Latency), Limit::at_most(measure(bound)));
            for printer in [Printer::short(&finding), Printer::full(&finding)] {
                let [shown, limit] = [value, bound].map(|it| printer.rounded(measure(it).into()));
                prop_assert_eq!(shown.compare(limit), Some(value.cmp(&bound)));
                prop_assert_eq!(shown.to_string() == limit.to_string(), value == bound);
            }
        }
    }
}
