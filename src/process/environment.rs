//! The variables of a replica's scripts: Partita's own, and those of the program's file `.env`.
//!
//! The libraries for such files expand `$NAME` from the host's environment, on which a run must not depend.

#[cfg(test)]
mod tests;

use std::iter::Peekable;
use std::str::Chars;

use partita_tracer::protocol::{DATA_FOLDER, PROGRAMS_FOLDER};

/// The path does not come from the user's shell, so that a run repeats in any terminal and in CI.
const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The limit for the file, and for all values after their expansion. Linux takes no longer variable.
pub(crate) const MOST_BYTES: usize = 128_000;

#[derive(Debug)]
pub(crate) struct Variables(Vec<(String, String)>);

impl Variables {
    /// Returns Partita's variables for the replica with an index among some names.
    pub(crate) fn of_replica(index: usize, names: &[&str], settings: &[(String, String)]) -> Self {
        let own = [
            ("HOSTNAME", names[index].to_owned()),
            ("REPLICA", index.to_string()),
            ("REPLICAS", names.join(" ")),
            ("PROGRAMS", PROGRAMS_FOLDER.to_owned()),
            ("PATH", PATH.to_owned()),
            ("HOME", DATA_FOLDER.to_owned()),
        ];
        let settings = settings.iter().map(|(name, value)| (format!("SETTING_{name}"), value.clone()));
        Self(own.into_iter().map(|(name, value)| (name.to_owned(), value)).chain(settings).collect())
    }

    /// Adds the variables of a file `.env`. An error begins with the number of its line.
    pub(crate) fn with_file(mut self, text: &str) -> Result<Self, String> {
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let mut rest = text.trim_start();
        while !rest.is_empty() {
            let after = self.read_entry(rest).map_err(|flaw| {
                let line = text[..text.len() - rest.len()].matches('\n').count() + 1;
                format!("line {line} {flaw}")
            })?;
            rest = after.trim_start();
        }
        Ok(self)
    }

    pub(crate) fn into_strings(self) -> Vec<String> {
        self.0.into_iter().map(|(name, value)| format!("{name}={value}")).collect()
    }

    /// Reads a comment or an assignment, and returns the text after it.
    fn read_entry<'t>(&mut self, text: &'t str) -> Result<&'t str, String> {
        let (line, next_lines) = split_line(text);
        if line.starts_with('#') {
            return Ok(next_lines);
        }

        let Some((name, _)) = line.split_once('=') else {
            return Err("has to be `NAME=value`, or a comment that begins with `#`".to_owned());
        };
        let (value, rest) = self.read_value(&text[name.len() + 1..])?;
        let name = name.strip_prefix("export ").unwrap_or(name).trim();
        if name.is_empty() || !name.chars().all(|it| is_of_name(it) || ".-".contains(it)) {
            return Err(format!("has the name {name:?}, but a name has only letters, digits and `_.-`"));
        }
        if value.contains('\0') {
            return Err("has a null byte; save the file as UTF-8".to_owned());
        }

        self.0.retain(|(other, _)| other != name);
        self.0.push((name.to_owned(), value));
        if self.0.iter().map(|(name, value)| name.len() + value.len()).sum::<usize>() > MOST_BYTES {
            return Err(format!("makes the variables longer than {MOST_BYTES} bytes; keep long values in files"));
        }
        Ok(rest)
    }

    /// Reads the value after `=`, and returns it with the following lines. Only a quoted one may span lines.
    fn read_value<'t>(&self, text: &'t str) -> Result<(String, &'t str), String> {
        let start = text.trim_start_matches([' ', '\t']);
        if start.starts_with(['“', '”', '‘', '’']) {
            return Err("has a typographic quote; use `\"` or `'`".to_owned());
        }
        let Some(quote) = start.chars().next().filter(|it| ['"', '\''].contains(it)) else {
            let (line, next_lines) = split_line(text);
            let comment = [" #", "\t#"].into_iter().filter_map(|mark| line.find(mark)).min();
            return Ok((self.expand(line[..comment.unwrap_or(line.len())].trim(), false)?, next_lines));
        };

        let inner = &start[1..];
        let end = closing_quote(inner, quote).ok_or_else(|| format!("lacks its closing `{quote}`"))?;
        let (remark, next_lines) = split_line(&inner[end + 1..]);
        if !remark.trim().is_empty() && !remark.trim().starts_with('#') {
            return Err(format!("goes on after its closing `{quote}`; put the whole value in quotes"));
        }

        let value = if quote == '"' { self.expand(&inner[..end], true)? } else { inner[..end].to_owned() };
        Ok((value, next_lines))
    }

    /// Replaces `$NAME`, `${NAME}` and `${NAME:-default}`, and within double quotes also the escapes.
    fn expand(&self, text: &str, has_escapes: bool) -> Result<String, String> {
        let mut value = String::new();
        let mut characters = text.chars().peekable();
        while let Some(character) = characters.next()
            && value.len() <= MOST_BYTES
        {
            match (character, characters.peek().copied()) {
                ('\\', Some(escaped @ ('n' | 't' | '"' | '\\' | '$'))) if has_escapes => {
                    characters.next();
                    value.push(match escaped {
                        'n' => '\n',
                        't' => '\t',
                        other => other,
                    });
                }
                ('$', Some('{' | '_' | 'A'..='Z' | 'a'..='z')) => value += &self.read_reference(&mut characters)?,
                _ => value.push(character),
            }
        }
        Ok(value)
    }

    /// Returns the value of the reference after a `$`.
    fn read_reference(&self, characters: &mut Peekable<Chars<'_>>) -> Result<String, String> {
        let has_braces = characters.next_if_eq(&'{').is_some();
        let is_inside = |character: &char| if has_braces { *character != '}' } else { is_of_name(*character) };
        let reference = String::from_iter(std::iter::from_fn(|| characters.next_if(is_inside)));
        if has_braces && characters.next().is_none() {
            return Err("lacks the `}` of a `${`".to_owned());
        }

        let (name, default) = reference.split_once(":-").map_or((&*reference, None), |(name, it)| (name, Some(it)));
        let known = self.0.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str());
        match (known, default) {
            (None | Some(""), Some(default)) => self.expand(default, false),
            (Some(value), _) => Ok(value.to_owned()),
            (None, None) => Err(format!(
                "uses `${name}`, which no earlier line sets. Scripts get no variables of your shell; for a plain `$`, put the \
                 value in single quotes"
            )),
        }
    }
}

const fn is_of_name(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

fn split_line(text: &str) -> (&str, &str) {
    text.split_once('\n').unwrap_or((text, ""))
}

fn closing_quote(text: &str, quote: char) -> Option<usize> {
    let mut characters = text.char_indices();
    while let Some((place, character)) = characters.next() {
        if character == quote {
            return Some(place);
        }
        if character == '\\' && quote == '"' {
            characters.next();
        }
    }
    None
}
