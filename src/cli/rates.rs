//! Reads a schedule of rates from a CSV file, as spreadsheets save it: with commas, semicolons or tabs, decimal commas, and a header or none.

use serde_json::{Value, json};

use partita_kernel::{NotText, Span, decode};
use partita_scenario::{duration, per_second};

const MOST_ROWS: usize = 200_000;

/// The shortest step of times with unequal gaps that count as regular.
const FINEST_GRID: Span = Span::from_millis(100);

/// Returns the `rates` of a schedule. `name` is what messages call the file.
pub(super) fn read(name: &str, bytes: &[u8]) -> Result<Value, String> {
    let text = decode(bytes).map_err(|NotText { text, at, says }| {
        format!("{name}, line {}: {says}; save the sheet as CSV in UTF-8", line_at(&text, at))
    })?;
    let is_data = |line: &&str| line.trim_start_matches(['"', ' ']).starts_with(|c: char| c.is_ascii_digit());
    let sample = text.split(['\n', '\r']).find(is_data).unwrap_or_default();
    let delimiter = b"\t;".iter().copied().find(|&it| sample.contains(char::from(it))).unwrap_or(b',');
    let mut builder = csv::ReaderBuilder::new();
    builder.delimiter(delimiter).has_headers(false).flexible(true).comment(Some(b'#')).trim(csv::Trim::All);
    let (mut rates, mut times, mut header) = (Vec::new(), Vec::new(), None);
    let mut has_units = false;
    for record in builder.from_reader(text.as_bytes()).records() {
        let record = record.map_err(|error| format!("{name}: {error}"))?;
        let start = record.position().map_or(0, |position| position.byte() as usize);
        let wrong = |says: String| format!("{name}, line {}: {says}", line_at(&text, start));
        let cells: Vec<&str> = record.iter().collect();
        let cells = &cells[..cells.iter().rposition(|cell| !cell.is_empty()).map_or(0, |last| last + 1)];
        let is_text = |cell: &&str| !cell.starts_with(|c: char| c.is_ascii_digit() || "+-.".contains(c));
        match cells {
            [] => {}
            [first, ..] if rates.is_empty() && first.starts_with("sep=") => {}
            _ if rates.is_empty() && header.is_none() && cells.iter().all(is_text) => header = Some(record.clone()),
            [time, rate] => {
                header
                    .iter()
                    .filter(|_| rates.is_empty())
                    .try_for_each(|header| check_units(header, [time, rate]))
                    .map_err(wrong)?;
                has_units |= rate.contains('/');
                let (at, rate) =
                    (instant(time, delimiter).map_err(wrong)?, self::rate(rate, delimiter).map_err(wrong)?);
                if let Some(before) = times.last().filter(|&&before| before >= at) {
                    return Err(wrong(format!("the times must ascend, but {at} follows {before}")));
                }
                times.push(at);
                rates.push(json!({ "at": at.to_string(), "rate": rate }));
            }
            _ => return Err(wrong(format!("expected two columns, a time and a rate, but found {}", cells.len()))),
        }
        if rates.len() > MOST_ROWS {
            return Err(format!("{name} has more than {MOST_ROWS} rates"));
        }
    }

    // A header alone cannot reveal a log, because it may be in any language.
    let has_title = header.as_ref().and_then(|header| header.get(1)).is_some_and(names_rate);
    if !has_title && !has_units && !lie_on_grid(&times) {
        return Err(format!(
            "{name} looks like a log of single requests: its times are irregular, and no column is called a rate. Count its \
             requests per interval, or give it the header \"time,rate\" if it has rates"
        ));
    }
    if rates.is_empty() { Err(format!("{name} has no rows of a time and a rate")) } else { Ok(rates.into()) }
}

/// Whether the title of a column has one of these words, or its plural.
fn has(title: &str, words: &[&str]) -> bool {
    let is_one = |word: &str| words.contains(&word) || word.strip_suffix('s').is_some_and(|it| words.contains(&it));
    title.to_lowercase().split(|c: char| !c.is_alphabetic()).any(is_one)
}

fn names_rate(title: &str) -> bool {
    title.contains("/s") || has(title, &["rate", "rps", "qps", "tps", "ops", "requests", "throughput", "per"])
}

/// Whether ascending times are whole multiples of a step that is not much shorter than their smallest gap, as 0, 20 and 50 are.
fn lie_on_grid(times: &[Span]) -> bool {
    let gaps: Vec<_> = times.windows(2).map(|pair| (pair[1] - pair[0]).as_nanos()).collect();
    let Some(&smallest) = gaps.iter().min() else { return true };
    if gaps.iter().all(|&gap| gap == smallest) {
        return true;
    }

    // Any log lies on the grid of its clock's resolution.
    let mut steps = (1..=3).map(|parts| smallest.div_ceil(parts)).filter(|&step| step >= FINEST_GRID.as_nanos());
    steps.any(|step| gaps.iter().all(|gap| gap.is_multiple_of(step)))
}

/// Refuses plain numbers under a header that says that they are not seconds and operations per second.
fn check_units(header: &csv::StringRecord, cells: [&str; 2]) -> Result<(), String> {
    const OTHER_UNITS: [&str; 12] =
        ["ms", "millis", "millisecond", "us", "ns", "min", "minute", "h", "hour", "day", "rpm", "rph"];
    const RATES: [&str; 4] = ["rate", "rps", "qps", "request"];
    if let Some(title) = header.get(0).filter(|title| has(title, &RATES) && !has(title, &["time"])) {
        return Err(format!("the first column must have the times, but it is called \"{title}\""));
    }
    let is_plain = |cell: &str| cell.replace(',', ".").parse::<f64>().is_ok();
    match header.iter().zip(cells).find(|(title, cell)| is_plain(cell) && has(title, &OTHER_UNITS)) {
        None => Ok(()),
        Some((title, _)) => Err(format!(
            "plain numbers are seconds and operations per second, but a column is called \"{title}\": convert it, or write units such as 5m and 600/min"
        )),
    }
}

/// Returns the number of the first line from a position on that is not empty.
fn line_at(text: &str, position: usize) -> usize {
    let rest = text.get(position..).unwrap_or_default().trim_start_matches(['\r', '\n']);
    text[..text.len() - rest.len()].replace("\r\n", "\n").split(['\n', '\r']).count()
}

/// Returns a cell with a decimal point. Separators of thousands differ between countries, so a cell that may have one is refused.
fn with_point(cell: &str, delimiter: u8) -> Result<String, String> {
    let may_group = |mark: char| {
        let parts = cell.split_once(mark).filter(|(whole, _)| whole.len() <= 3 && !whole.starts_with('0'));
        parts.is_some_and(|(_, rest)| rest.chars().take_while(char::is_ascii_digit).count() == 3)
    };
    match delimiter != b';' && may_group(',') || delimiter == b';' && may_group('.') {
        true => Err(format!("\"{cell}\" may have a separator of thousands: format the column without one")),
        false => Ok(cell.replace(',', ".")),
    }
}

/// Reads seconds, a duration with its unit, or `H:MM:SS`.
fn instant(cell: &str, delimiter: u8) -> Result<Span, String> {
    let text = with_point(cell, delimiter)?;
    let parts = match text.split(':').collect::<Vec<_>>()[..] {
        [hours, minutes, seconds] => vec![format!("{hours}h"), format!("{minutes}m"), format!("{seconds}s")],
        _ => vec![text.parse::<f64>().map_or(text.clone(), |seconds| format!("{seconds:.9}s"))],
    };
    let sum = parts.iter().try_fold(Span::ZERO, |sum, part| duration(part).map(|span| sum + span));
    sum.map_err(|_| format!("\"{cell}\" is not a time: write seconds, a duration such as 90s, or H:MM:SS"))
}

/// Reads operations per second, or a rate with its unit.
fn rate(cell: &str, delimiter: u8) -> Result<String, String> {
    let text = with_point(cell, delimiter)?;
    // Computed cells have fifteen digits, which is more than a rate can hold.
    let text = text.parse::<f64>().map_or(text, |number| format!("{}/s", (number * 1e6).round() / 1e6));
    per_second(&text)
        .map(|_| text)
        .ok_or_else(|| format!("\"{cell}\" is not a rate: write operations per second, or a rate such as 600/min"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_read_alike_however_they_were_saved() {
        let expected = json!([{ "at": "0s", "rate": "2.5/s" }, { "at": "1m30s", "rate": "0/s" }]);
        let expected = expected.to_string().replace("1m30s", &Span::from_secs(90).to_string());
        let utf16: Vec<u8> =
            "\u{feff}t\trate\r\n0\t2,5\r\n90\t0\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        let files: [&[u8]; 6] = [
            b"0,2.5\n90,0",
            b"\xef\xbb\xbf\"time, s\",rate\r\n\"0\",\"2.5\",\r\n,,\r\n90s,0/s\r\n",
            "sep=;\nZeit;Aufträge\n0:00:00;2,5\n00:01:30;0\n".as_bytes(),
            b"# measured\n0, 2.5\n\n90.0, 0.0\n",
            b"0,2.5\r90,0\r",
            &utf16,
        ];
        for file in files {
            assert_eq!(
                read("a.csv", file).map(|it| it.to_string()),
                Ok(expected.clone()),
                "{}",
                String::from_utf8_lossy(file)
            );
        }
    }

    #[test]
    fn a_grid_or_a_named_rate_shows_that_a_file_is_no_log() {
        let irregular = ["t,rps\n0.5,1\n1.7,4\n2.2,3\n", "t,v\n0.5,1/s\n1.7,4/s\n2.2,3/s\n"];
        for file in irregular.into_iter().chain(["Zeit;Aufträge\n0;5\n20;9\n50;2\n"]) {
            assert!(read("a.csv", file.as_bytes()).is_ok(), "{file}");
        }
    }

    #[test]
    fn a_wrong_cell_is_named_with_its_line() {
        let check = |text: &str, expected: &str| {
            let says = read("a.csv", text.as_bytes()).expect_err("an error");
            assert!(says.starts_with(expected), "{says}");
        };
        check("t,r\r\n\r\n0,5\r\n1,many\r\n", "a.csv, line 4: \"many\" is not a rate");
        check("0,\"1,200\"\n", "a.csv, line 1: \"1,200\" may have a separator");
        check("5,1\n5,2\n", "a.csv, line 2: the times must ascend");
        check("0,-1\n", "a.csv, line 1: \"-1\" is not a rate");
        check("0,1,2\n", "a.csv, line 1: expected two columns");
        check("time,requests per minute\n0,600\n", "a.csv, line 2: plain numbers are seconds");
        check("rate,time\n5,0\n", "a.csv, line 2: the first column must have the times");
        check("time,rate\n", "a.csv has no rows");
        check("0.12,200\n0.31,200\n0.33,500\n1.72,200\n", "a.csv looks like a log of single requests");
        check("timestamp,tokens\n0.5,120\n1.7,45\n2.2,300\n", "a.csv looks like a log of single requests");

        let says = "a.csv, line 2: the file is not UTF-8 text: byte 16 is 0xe4; save the sheet as CSV in UTF-8";
        assert_eq!(read("a.csv", b"sep=;\nZeit;Auftr\xe4ge\n0;2,5\n"), Err(says.to_owned()));
    }
}
