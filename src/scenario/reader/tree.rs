//! The spanned tree: a JSON value in which each part knows its byte range in the text.

use std::ops::Range;

use serde_json::{Map, Value};

/// A JSON value with its source position.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Tree {
    /// The value.
    pub node: TreeValue,
    /// Its bytes in the text, quotes and brackets included.
    pub span: Range<usize>,
}

/// The content of a JSON value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum TreeValue {
    /// `null`
    Null,
    /// `true` or `false`
    Bool(bool),
    /// A number, exactly as it is written.
    Number(String),
    /// A string, unescaped.
    Text(String),
    /// An array.
    List(Vec<Tree>),
    /// An object, in the order of the text; no key occurs twice.
    Object(Vec<Member>),
}

/// One key of an object with its value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Member {
    /// The key, unescaped.
    pub key: String,
    /// The key's bytes in the text, quotes included.
    pub key_span: Range<usize>,
    /// The value.
    pub value: Tree,
}

impl Tree {
    /// The value under a key of an object.
    pub fn get(&self, key: &str) -> Option<&Self> {
        match &self.node {
            TreeValue::Object(members) => members.iter().find(|member| member.key == key).map(|member| &member.value),
            _ => None,
        }
    }

    /// The part at a JSON Pointer (RFC 6901).
    pub fn pointer(&self, pointer: &str) -> Option<&Self> {
        pointer_tokens(pointer)?.iter().try_fold(self, |tree, token| tree.child(token))
    }

    pub(crate) fn pointer_mut(&mut self, pointer: &str) -> Option<&mut Self> {
        pointer_tokens(pointer)?.iter().try_fold(self, |tree, token| match &mut tree.node {
            TreeValue::List(items) => items.get_mut(list_index(token)?),
            TreeValue::Object(members) => Some(&mut members.iter_mut().find(|member| member.key == *token)?.value),
            _ => None,
        })
    }

    /// Returns the child that one pointer token names.
    pub(crate) fn child(&self, token: &str) -> Option<&Self> {
        match &self.node {
            TreeValue::List(items) => items.get(list_index(token)?),
            _ => self.get(token),
        }
    }

    /// Builds a tree from a value that has no source text. Every node gets the position `span`.
    pub(crate) fn of_value(value: &Value, span: &Range<usize>) -> Self {
        let node = match value {
            Value::Null => TreeValue::Null,
            Value::Bool(bool) => TreeValue::Bool(*bool),
            Value::Number(number) => TreeValue::Number(number.to_string()),
            Value::String(text) => TreeValue::Text(text.clone()),
            Value::Array(items) => TreeValue::List(items.iter().map(|item| Self::of_value(item, span)).collect()),
            Value::Object(entries) => {
                let member = |(key, value): (&String, &Value)| Member {
                    key: key.clone(),
                    key_span: span.clone(),
                    value: Self::of_value(value, span),
                };
                TreeValue::Object(entries.iter().map(member).collect())
            }
        };
        Self { node, span: span.clone() }
    }

    /// Returns the value without positions. Integers that fit in 64 bits are exact; other numbers become the nearest double
    /// (`serde_json`'s own parser may be one bit off).
    pub fn to_value(&self) -> Value {
        match &self.node {
            TreeValue::Null => Value::Null,
            TreeValue::Bool(bool) => Value::Bool(*bool),
            TreeValue::Number(text) => number_value(text),
            TreeValue::Text(text) => Value::String(text.clone()),
            TreeValue::List(items) => items.iter().map(Self::to_value).collect(),
            TreeValue::Object(members) => {
                let entry = |member: &Member| (member.key.clone(), member.value.to_value());
                Value::Object(members.iter().map(entry).collect::<Map<_, _>>())
            }
        }
    }
}

fn number_value(text: &str) -> Value {
    let whole = text.parse::<u64>().map(Value::from).or_else(|_| text.parse::<i64>().map(Value::from));
    whole.unwrap_or_else(|_| Value::from(text.parse::<f64>().expect("the parser checked the number")))
}

/// Returns the unescaped tokens of a JSON Pointer, or `None` if the pointer is invalid.
pub(crate) fn pointer_tokens(pointer: &str) -> Option<Vec<String>> {
    if pointer.is_empty() {
        return Some(Vec::new());
    }
    Some(pointer.strip_prefix('/')?.split('/').map(unescaped).collect())
}

/// A name as a token of a JSON Pointer (RFC 6901, section 3).
pub fn escaped(name: &str) -> String {
    name.replace('~', "~0").replace('/', "~1")
}

/// The name that a token of a JSON Pointer stands for.
pub fn unescaped(token: &str) -> String {
    token.replace("~1", "/").replace("~0", "~")
}

/// The index that a pointer token names in a list: decimal digits without a leading zero.
pub(crate) fn list_index(token: &str) -> Option<usize> {
    let canonical = token == "0" || !token.starts_with(['0', '+']);
    if canonical { token.parse().ok() } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Document;

    #[test]
    fn pointers_lead_to_parts() {
        let text = br#"{ "a": [10, { "b": true }], "": 2, "m~n": 3, "x/y": 4, "0": 5 }"#;
        let document = Document::parse_plain("a.json", text).unwrap();
        let check = |pointer, expected: Option<&str>| {
            let found = document.tree().pointer(pointer).map(|tree| tree.to_value().to_string());
            assert_eq!(found.as_deref(), expected, "{pointer}");
            // Pointers resolve as they do in `serde_json`.
            let value = document.tree().to_value().pointer(pointer).map(Value::to_string);
            assert_eq!(found, value, "{pointer}");
        };
        check("/a/0", Some("10"));
        check("/a/1/b", Some("true"));
        check("/", Some("2"));
        check("/m~0n", Some("3"));
        check("/x~1y", Some("4"));
        check("/0", Some("5"));
        check("/a/2", None);
        check("/a/-", None);
        check("/a/00", None);
        check("/a/+0", None);
        check("/a/1/b/c", None);
        check("/b", None);
        check("a", None);
    }

    #[test]
    fn numbers_keep_their_value() {
        let check = |text: &str, expected: Value| assert_eq!(number_value(text), expected, "{text}");
        check("18446744073709551615", Value::from(u64::MAX));
        check("-9223372036854775808", Value::from(i64::MIN));
        check("-4.667143419909287e+200", Value::from(-4.667143419909287e+200));
        check("1e3", Value::from(1000.0));
        check("18446744073709551616", Value::from(18446744073709551616.0));
    }

    #[test]
    fn a_value_makes_the_tree_of_its_text() {
        let document = Document::parse_plain("a.json", br#"{"a":[1,-2.5,null,true],"b":{"c":"d"}}"#).unwrap();
        let value = document.tree().to_value();
        let tree = Tree::of_value(&value, &(3..4));
        assert_eq!(tree.to_value(), value);
        assert_eq!(tree.pointer("/b/c").unwrap().span, 3..4);
    }
}
