//! Changes the text of a JSON file to give another value. All that is equal keeps its bytes, and new parts follow the file's layout.

use std::ops::Range;

use serde_json::{Value, json};

use partita_scenario::{Document, Tree, TreeValue};

use super::references::counterparts;

pub(crate) fn rewritten(document: &Document, wanted: &Value) -> String {
    let text = document.source().text.as_str();
    let root = document.tree();
    let layout = Layout::of(text);
    [&text[..root.span.start], &layout.changed(root, wanted), &text[root.span.end..]].concat()
}

struct Layout<'a> {
    text: &'a str,
    /// The white space within the braces of an object on one line, and after its colons and commas.
    padding: &'a str,
    space: &'a str,
    line_end: &'a str,
    /// One step of indentation, if a formatter has put each field on its own line.
    step: Option<&'a str>,
}

/// A field or an element of the result.
struct Entry {
    /// Its place among the old entries, unless it is new.
    old: Option<usize>,
    text: String,
}

impl<'a> Layout<'a> {
    fn of(text: &'a str) -> Self {
        let [padded, tight] = ["{ \"", "{\""].map(|opening| text.matches(opening).count());
        let mut layout = Self {
            text,
            padding: if padded >= tight { " " } else { "" },
            space: if text.contains("\": ") { " " } else { "" },
            line_end: ["\r\n", "\n", "\r"].into_iter().find(|end| text.contains(end)).unwrap_or("\n"),
            step: None,
        };
        if padded + tight == 0 {
            layout.step = text.find('"').map(|first_key| layout.indentation_at(first_key));
        }
        layout
    }

    fn indentation_at(&self, position: usize) -> &'a str {
        let line = &self.text[self.text[..position].rfind(['\n', '\r']).map_or(0, |end| end + 1)..];
        &line[..line.len() - line.trim_start_matches([' ', '\t']).len()]
    }

    fn changed(&self, tree: &Tree, wanted: &Value) -> String {
        let old = tree.to_value();
        match (&tree.node, &old, wanted) {
            _ if old == *wanted => self.text[tree.span.clone()].to_owned(),

            (TreeValue::Object(members), _, Value::Object(fields)) if !members.is_empty() && !fields.is_empty() => {
                let spans: Vec<_> = members.iter().map(|it| it.key_span.start..it.value.span.end).collect();
                let entries = fields.iter().map(|(name, value)| {
                    let old = members.iter().position(|member| member.key == *name);
                    let text = match old.map(|place| &members[place]) {
                        Some(member) => {
                            self.text[member.key_span.start..member.value.span.start].to_owned()
                                + &self.changed(&member.value, value)
                        }
                        None => self.field(name, value, self.indentation_at(spans[0].start)),
                    };
                    Entry { old, text }
                });
                self.joined(&tree.span, &spans, entries)
            }

            (TreeValue::List(items), Value::Array(had), Value::Array(has)) if !had.is_empty() && !has.is_empty() => {
                let spans: Vec<_> = items.iter().map(|item| item.span.clone()).collect();
                let entries = counterparts(had, has).into_iter().zip(has).map(|(old, value)| match old {
                    Some(place) => Entry { old, text: self.changed(&items[place], value) },
                    None => Entry { old, text: self.printed(value, self.indentation_at(spans[0].start)) },
                });
                self.joined(&tree.span, &spans, entries)
            }

            _ => self.printed(wanted, self.indentation_at(tree.span.start)),
        }
    }

    /// Puts entries between the brackets of an object or a list, whose old entries were at `spans`.
    fn joined(&self, whole: &Range<usize>, spans: &[Range<usize>], entries: impl Iterator<Item = Entry>) -> String {
        let opening = &self.text[whole.start..spans[0].start];
        let gap_before = |place: usize| &self.text[spans[place - 1].end..spans[place].start];
        let usual_gap = match spans.len() {
            1 => format!(",{}", if opening.contains(['\n', '\r']) { &opening[1..] } else { self.space }),
            count => gap_before(count - 1).to_owned(),
        };

        let mut text = opening.to_owned();
        for (place, entry) in entries.enumerate() {
            match entry.old {
                _ if place == 0 => {}
                Some(old @ 1..) => text += gap_before(old),
                _ => text += &usual_gap,
            }
            text += &entry.text;
        }
        text + &self.text[spans[spans.len() - 1].end..whole.end]
    }

    fn field(&self, name: &str, value: &Value, indentation: &str) -> String {
        format!("{}:{}{}", json!(name), self.space, self.printed(value, indentation))
    }

    fn printed(&self, value: &Value, indentation: &str) -> String {
        let inner = format!("{indentation}{}", self.step.unwrap_or_default());
        let (open, padding, entries, close): (_, _, Vec<_>, _) = match value {
            Value::Object(fields) if !fields.is_empty() => {
                ('{', self.padding, fields.iter().map(|(name, it)| self.field(name, it, &inner)).collect(), '}')
            }
            Value::Array(elements) if !elements.is_empty() => {
                ('[', "", elements.iter().map(|it| self.printed(it, &inner)).collect(), ']')
            }
            _ => return value.to_string(),
        };

        let Self { space, line_end, .. } = self;
        match self.step {
            Some(_) => format!(
                "{open}{line_end}{inner}{}{line_end}{indentation}{close}",
                entries.join(&format!(",{line_end}{inner}"))
            ),
            None => format!("{open}{padding}{}{padding}{close}", entries.join(&format!(",{space}"))),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn rewrite(text: &str, wanted: &Value) -> String {
        rewritten(&Document::parse("a.json", text.as_bytes()).expect("JSON"), wanted)
    }

    #[test]
    fn the_result_is_what_the_author_would_have_typed() {
        let cases = [
            (
                r#"{ "a":  1.50, "g": [{ "timeout" : "9s" }] }"#,
                r#"{ "a":  1.50, "g": [{ "bulkhead": {} }, { "timeout" : "1s" }] }"#,
            ),
            (r#"{"a":1,"b":2,"c":3}"#, r#"{"b":2,"d":{"e":[1,2]}}"#),
            ("{\r\n\t\"a\": 1\r\n}\r\n", "{\r\n\t\"a\": 1,\r\n\t\"b\": {\r\n\t\t\"c\": 2\r\n\t}\r\n}\r\n"),
            ("{\r\t\"a\": 1\r}", "{\r\t\"a\": 1,\r\t\"b\": [\r\t\t2\r\t]\r}"),
        ];
        for (before, after) in cases {
            assert_eq!(rewrite(before, &serde_json::from_str(after).expect("JSON")), after);
        }
    }

    fn values() -> impl Strategy<Value = Value> {
        let leaves = prop_oneof![(0..3).prop_map(Value::from), "[a\"é{]{0,2}".prop_map(Value::from)];
        leaves.prop_recursive(4, 24, 4, |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..4).prop_map(Value::from),
                prop::collection::vec(("[abc]", inner), 0..4).prop_map(Value::from_iter),
            ]
        })
    }

    proptest! {
        #[test]
        fn any_rewritten_text_parses_to_the_wanted_value(old in values(), new in values()) {
            for text in [format!("{old}"), format!("{old:#}")] {
                prop_assert_eq!(&serde_json::from_str::<Value>(&rewrite(&text, &new)).expect("JSON"), &new);
                prop_assert_eq!(rewrite(&text, &old), text);
            }
        }
    }
}
