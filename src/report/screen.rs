//! Reports that fit a screen: each part has shorter forms, and the least important part is shortened first.

use unicode_width::UnicodeWidthStr;

use partita_check::counted;
use partita_kernel::Arrange;

use super::audience::wrap;

/// The lines of a usual terminal.
pub(super) const LINES: usize = 24;

/// A part of a report.
#[derive(Clone)]
pub(super) struct Part {
    /// The part's texts from the longest to the shortest; at least one. An empty text omits the part.
    pub(super) forms: Vec<String>,
    /// The number of final forms held in reserve. They are used only if removing blank lines does not make the report
    /// fit.
    pub(super) spare: usize,
    /// Parts with a smaller weight are shortened first.
    pub(super) weight: u8,
}

impl Part {
    /// A part that is shown whatever its length.
    pub(super) fn whole(text: String) -> Self {
        Self { forms: vec![text], spare: 0, weight: u8::MAX }
    }

    /// Puts a text directly above this part, without a blank line. The text is shortened through its `forms` only
    /// after the part.
    pub(super) fn below(self, forms: &[String]) -> Self {
        let (Some((whole, shorter)), Some(shortest)) = (forms.split_first(), self.forms.last()) else { return self };
        let first = self.forms.iter().map(|form| format!("{whole}{form}"));
        let forms = first.chain(shorter.iter().map(|above| format!("{above}{shortest}"))).collect();
        Self { forms, spare: self.spare + shorter.len(), ..self }
    }
}

/// Joins the parts, shortening them until they fit the given lines and width, or are all at their shortest.
pub(super) fn fitted(mut parts: Vec<Part>, (lines, width): (usize, usize)) -> String {
    let mut order: Vec<usize> = (0..parts.len()).rev().collect();
    order.arrange_by_key(|&place| parts[place].weight);
    let kept: Vec<usize> = parts.iter().map(|part| part.forms.len().saturating_sub(part.spare).max(1)).collect();
    for blanks in [Blanks::Between, Blanks::AtEnds, Blanks::None] {
        for &place in &order {
            let least = if blanks == Blanks::None { 1 } else { kept[place] };
            while parts[place].forms.len() > least && height(&joined(&parts, blanks), width) > lines {
                parts[place].forms.remove(0);
            }
        }
        let text = joined(&parts, blanks);
        if height(&text, width) <= lines {
            return text;
        }
    }
    joined(&parts, Blanks::None)
}

/// The placement of blank lines between parts.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Blanks {
    /// Between all parts.
    Between,
    /// After the first part and before the last one.
    AtEnds,
    None,
}

fn joined(parts: &[Part], blanks: Blanks) -> String {
    let texts: Vec<_> = parts.iter().map(|part| part.forms[0].as_str()).filter(|text| !text.is_empty()).collect();
    let mut text = String::new();
    for (place, part) in texts.iter().enumerate() {
        let is_end = place == 1 || place + 1 == texts.len();
        if place > 0 && (blanks == Blanks::Between || blanks == Blanks::AtEnds && is_end) {
            text.push('\n');
        }
        text.push_str(part);
    }
    text
}

/// Returns the number of terminal lines that a text takes, including wrapped ones.
pub(super) fn height(text: &str, width: usize) -> usize {
    text.lines().map(|line| columns(line).div_ceil(width.max(1)).max(1)).sum()
}

/// Returns the width of a line in a terminal, not counting colour marks.
pub fn columns(line: &str) -> usize {
    line.split(|c| matches!(c, '\u{fdd0}'..='\u{fdef}')).map(UnicodeWidthStr::width).sum()
}

/// Ends a line, and cuts it off if it is wider than the screen.
pub(super) fn cut(line: String, width: usize) -> String {
    if columns(&line) <= width {
        return line + "\n";
    }
    line.chars().take(width.saturating_sub(3)).chain("...\n".chars()).collect()
}

/// Pads a cell on the right to `width` columns. The padding of `format!` would count characters.
pub fn left_aligned(cell: &str, width: usize) -> String {
    cell.to_owned() + &" ".repeat(width.saturating_sub(columns(cell)))
}

/// Pads a cell on the left to `width` columns.
pub(super) fn right_aligned(cell: &str, width: usize) -> String {
    " ".repeat(width.saturating_sub(columns(cell))) + cell
}

/// Returns `1 more fault` or `2 more faults`.
pub(super) fn more(count: usize, noun: &str) -> String {
    counted(count, &format!("more {noun}"))
}

/// Joins a label and a text in one line, or wraps them if they are too long for one.
pub(super) fn line(begins: &str, says: &str, width: usize) -> String {
    let whole = format!("{begins}{says}");
    if columns(&whole) <= width {
        return whole + "\n";
    }
    let mut text = String::new();
    wrap(&mut text, &whole, if begins.starts_with(' ') { "  " } else { "" }, width);
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cells_are_padded_by_their_width_in_a_terminal() {
        assert_eq!(left_aligned("漢字", 5), "漢字 ");
        assert_eq!(right_aligned("e\u{301}", 2), " e\u{301}");
    }

    #[test]
    fn the_least_important_part_gives_way_first() {
        let check = |lines: usize, expected: &str| {
            let part = |weight, spare, forms: &[&str]| {
                let forms = forms.iter().map(|&form| form.to_owned()).collect();
                Part { forms, spare, weight }
            };
            let parts = vec![
                part(3, 0, &["a\na\na\n", "a\n"]),
                part(0, 3, &["b\nb\n", "b\n", ""]),
                Part::whole("c\n".into()),
                Part::whole("d\n".into()),
            ];
            assert_eq!(fitted(parts, (lines, 10)), expected, "{lines}");
        };
        check(10, "a\na\na\n\nb\nb\n\nc\n\nd\n");
        check(9, "a\na\na\n\nb\n\nc\n\nd\n");
        check(7, "a\na\na\n\nc\n\nd\n");
        check(5, "a\na\na\nc\nd\n");
        check(4, "a\nc\nd\n");
        check(1, "a\nc\nd\n");
        assert_eq!(height("0123456789\n01234567890\n\n", 10), 4);
    }
}
