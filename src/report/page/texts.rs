//! A compact table of texts: most texts of a trace differ only in their numbers.

use serde_json::json;

use partita_kernel::{Interner, TextList};

use super::super::value_names::ValueNames;
use super::lazy_json::LazyJson;

/// A text longer than this many characters is cut, and says so.
const LONGEST: usize = 4_000;

/// A longer list of numbers is cut to this many, half from each end. Otherwise the page would contain a growing list
/// once for each of its lengths.
const LIST_SHOWN: usize = 16;

/// Interned texts. Each is stored as its runs of digits and its *form*, the pieces between them, which many texts
/// share.
#[derive(Default)]
pub(super) struct TextPool {
    names: ValueNames,
    ids: Interner,
    /// The pieces of each form, with [`DIGITS`] between two.
    forms: Interner,
    /// By text: the number of its form, and its runs of digits with a space between two.
    form_numbers: Vec<u32>,
    digits: TextList,
}

/// Stands for a run of digits in a form. No piece can contain it.
const DIGITS: char = '0';

impl TextPool {
    pub(super) fn new(names: ValueNames) -> Self {
        Self { names, ..Self::default() }
    }

    /// The number of a text, from 0 in order of first use.
    pub(super) fn id(&mut self, text: &str) -> u32 {
        let id = self.ids.intern(text);
        if id as usize == self.form_numbers.len() {
            let (form, digits) = split(&shortened(text, self.names));
            self.form_numbers.push(self.forms.intern(&form));
            self.digits.push(&digits);
        }
        id
    }

    /// `{ "forms": [[piece, ...], ...], "form": [number of the form, ...], "digits": ["12 7", ...] }`: a text is the
    /// pieces of its form with its digits between them.
    pub(super) fn json(self) -> LazyJson<'static> {
        let Self { forms, form_numbers, digits, .. } = self;
        let forms: Vec<Vec<_>> = forms.texts().iter().map(|form| form.split(DIGITS).collect()).collect();
        let digits = LazyJson::column(form_numbers.len(), move |id| json!(digits.get(id)));
        LazyJson::with(json!({ "forms": forms }), [("form", LazyJson::of_items(form_numbers)), ("digits", digits)])
    }
}

fn shortened(text: &str, names: ValueNames) -> String {
    let text = names.print(&without_long_lists(text));
    match text.char_indices().nth(LONGEST) {
        None => text,
        Some((end, _)) => format!("{} ... ({} characters)", &text[..end], text.chars().count()),
    }
}

/// The text with its long lists of numbers as `[1, 2, ... 40 more ..., 43, 44]`.
fn without_long_lists(text: &str) -> String {
    let (mut short, mut rest) = (String::new(), text);
    while let Some(start) = rest.find('[') {
        let (before, from) = rest.split_at(start + 1);
        let (list, after) = from.split_at(from.find(|c: char| !", -0123456789".contains(c)).unwrap_or(from.len()));
        short.push_str(before);
        let numbers: Vec<_> = list.split(", ").collect();
        if numbers.len() > LIST_SHOWN {
            let (first, last) = (&numbers[..LIST_SHOWN / 2], &numbers[numbers.len() - LIST_SHOWN / 2..]);
            let more = numbers.len() - LIST_SHOWN;
            short.push_str(&format!("{}, ... {more} more ..., {}", first.join(", "), last.join(", ")));
        } else {
            short.push_str(list);
        }
        rest = after;
    }
    short + rest
}

/// Splits a text into its form, and its runs of digits with a space between two.
fn split(text: &str) -> (String, String) {
    let (mut form, mut digits, mut rest) =
        (String::with_capacity(text.len()), String::with_capacity(text.len()), text);
    while let Some(start) = rest.bytes().position(|byte| byte.is_ascii_digit()) {
        let (piece, from) = rest.split_at(start);
        let (run, after) = from.split_at(from.bytes().take_while(u8::is_ascii_digit).count());
        form.push_str(piece);
        form.push(DIGITS);
        if !digits.is_empty() {
            digits.push(' ');
        }
        digits.push_str(run);
        rest = after;
    }
    (form + rest, digits)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::Value;

    use super::*;

    /// Decodes the table as `decodeTexts` in `web/model.js` does.
    fn decoded(table: &Value) -> Vec<String> {
        let pieces = |form: &Value| -> Vec<String> {
            let form = form.as_u64().and_then(|number| table["forms"][number as usize].as_array()).expect("a form");
            form.iter().map(|piece| piece.as_str().expect("a piece").to_owned()).collect()
        };
        let of = |(form, digits): (&Value, &Value)| {
            let digits = digits.as_str().expect("digits").split(' ').chain(std::iter::repeat(""));
            pieces(form).into_iter().zip(digits).map(|(piece, digits)| piece + digits).collect()
        };
        let (forms, digits) =
            (table["form"].as_array().expect("numbers"), table["digits"].as_array().expect("texts"));
        forms.iter().zip(digits).map(of).collect()
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn texts_are_read_as_they_were_written(written in proptest::collection::vec("[ 0-9a#\\\\<]{0,9}", 0..20)) {
            let mut texts = TextPool::default();
            let ids: Vec<_> = written.iter().map(|text| texts.id(text)).collect();
            let read = decoded(&json!(texts.json()));
            for (text, id) in written.iter().zip(ids) {
                prop_assert_eq!(&read[id as usize], text);
            }
        }
    }

    #[test]
    fn texts_of_one_form_share_it() {
        let mut texts = TextPool::default();
        let ids = ["write k1 = 20", "write k3 = 4", "write k1 = 20", ""].map(|text| texts.id(text));
        assert_eq!(ids, [0, 1, 0, 2]);
        let expected = json!({
            "forms": [["write k", " = ", ""], [""]], "form": [0, 0, 1], "digits": ["1 20", "3 4", ""],
        });
        assert_eq!(json!(texts.json()), expected);
    }

    #[test]
    fn of_a_long_list_both_ends_are_kept() {
        let list = |numbers: std::ops::Range<i32>| numbers.map(|n| n.to_string()).collect::<Vec<_>>().join(", ");
        let check = |text: String, expected: String| assert_eq!(shortened(&text, ValueNames::default()), expected);
        check(format!("a [{}] b [7]", list(0..16)), format!("a [{}] b [7]", list(0..16)));
        check(
            format!("Ok([{}]) [{}]", list(0..100), list(-9..9)),
            format!(
                "Ok([{}, ... 84 more ..., {}]) [{}, ... 2 more ..., {}]",
                list(0..8),
                list(92..100),
                list(-9..-1),
                list(1..9)
            ),
        );
        check("[Put(3), Put(4)] [".into(), "[Put(3), Put(4)] [".into());
    }

    #[test]
    fn a_very_long_text_is_cut() {
        let mut texts = TextPool::default();
        texts.id(&"ab".repeat(LONGEST));
        let text = decoded(&json!(texts.json())).remove(0);
        assert!(text.len() < LONGEST + 30 && text.ends_with("... (8000 characters)"), "{text}");
    }
}
