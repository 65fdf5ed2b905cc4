//! Generated requests of a user's own protocol: a name, and a body with placeholders.

use partita_host::{Key, Request};
use partita_kernel::{Draw, SplitMix64};

/// The template of a [`Request::Custom`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CustomOperation {
    name: String,
    body: RequestBody,
}

/// The body of a custom request, split at its placeholders.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RequestBody(Vec<BodyPart>);

#[derive(Clone, PartialEq, Eq, Debug)]
enum BodyPart {
    Literal(String),
    Key,
    Value,
    /// A random number between two others, both included.
    Between(u64, u64),
}

impl RequestBody {
    /// Parses a body. Braces are literal, as in JSON, unless they enclose one word or a range.
    ///
    /// # Errors
    /// If a placeholder is unknown or its range is empty.
    pub fn parse(mut body: &str) -> Result<Self, String> {
        let mut parts = Vec::new();
        while let Some((before, after)) = body.split_once('{') {
            let length =
                after.find(|c: char| !c.is_ascii_alphanumeric() && !"_.=-".contains(c)).unwrap_or(after.len());
            match after[length..].strip_prefix('}').filter(|_| length > 0) {
                Some(rest) => {
                    parts.extend([BodyPart::Literal(before.to_owned()), placeholder(&after[..length])?]);
                    body = rest;
                }
                None => {
                    parts.push(BodyPart::Literal(format!("{before}{{")));
                    body = after;
                }
            }
        }
        parts.push(BodyPart::Literal(body.to_owned()));
        Ok(Self(parts))
    }
}

fn placeholder(name: &str) -> Result<BodyPart, String> {
    let range = |separator: &str| {
        let (low, high) = name.split_once(separator)?;
        Some((low.parse::<u64>().ok()?, high.parse::<u64>().ok()?))
    };
    match (name, range("..="), range("..")) {
        ("key", ..) => Ok(BodyPart::Key),
        ("value", ..) => Ok(BodyPart::Value),
        (_, Some((low, high)), _) if low <= high => Ok(BodyPart::Between(low, high)),
        (_, _, Some((low, end))) if low < end => Ok(BodyPart::Between(low, end - 1)),
        (_, None, None) => Err(format!(
            "{{{name}}} is not a placeholder: there are {{key}}, {{value}}, and ranges of natural numbers such as {{0..5}} or {{1..=6}}"
        )),
        _ => Err(format!("the range {{{name}}} is empty: {{0..5}} is a number from 0 to 4")),
    }
}

impl CustomOperation {
    /// Returns the template of requests with this name.
    pub const fn new(name: String, body: RequestBody) -> Self {
        Self { name, body }
    }

    pub(super) fn example(&self) -> Request {
        self.request(Key(0), 1, &mut SplitMix64::new(0))
    }

    pub(super) fn request(&self, key: Key, unique: i64, draws: &mut impl Draw) -> Request {
        let fill = |part: &BodyPart| match part {
            BodyPart::Literal(literal) => literal.clone(),
            BodyPart::Key => key.0.to_string(),
            BodyPart::Value => unique.to_string(),
            BodyPart::Between(low, high) => draws.in_range(*low..=*high).to_string(),
        };
        Request::Custom { name: self.name.clone(), body: self.body.0.iter().map(fill).collect() }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// The different bodies of 200 requests for the key 3 and the value 18.
    fn bodies(template: &str) -> Vec<String> {
        let operation = CustomOperation::new("ask".to_owned(), RequestBody::parse(template).unwrap());
        let mut draws = SplitMix64::new(1);
        let body = |_| match operation.request(Key(3), 18, &mut draws) {
            Request::Custom { body, .. } => body,
            other => panic!("{other}"),
        };
        (0..200).map(body).collect::<BTreeSet<_>>().into_iter().collect()
    }

    #[test]
    fn placeholders_are_filled_in() {
        assert_eq!(bodies(""), [""]);
        assert_eq!(bodies("{key} {value}{key}"), ["3 183"]);
        assert_eq!(bodies("store-{0..3}"), ["store-0", "store-1", "store-2"]);
        assert_eq!(bodies("{4..=5}"), ["4", "5"]);
    }

    #[test]
    fn other_braces_are_literal() {
        assert_eq!(bodies(r#"{"at":{key},"to":{},"é":{{value}}}{"#), [r#"{"at":3,"to":{},"é":{18}}{"#]);
    }

    #[test]
    fn bad_placeholders_are_errors() {
        let error = |template: &str| RequestBody::parse(template).unwrap_err();
        for unknown in ["{kye}", "{Key}", "{1..}", "{-1..3}", "{1-5}", "{0..99999999999999999999}"] {
            assert!(error(unknown).starts_with(&format!("{unknown} is not a placeholder")));
        }
        for empty in ["{3..3}", "{3..=2}"] {
            assert!(error(empty).starts_with(&format!("the range {empty} is empty")));
        }
    }
}
