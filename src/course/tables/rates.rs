//! A schedule of rates: a column of times, and one of rates.

use serde_json::{Value, json};

use partita_kernel::Span;
use partita_scenario::per_second;

use super::cells::Notation;
use super::table::Table;

const MOST_ROWS: usize = 200_000;

/// The shortest step of times with unequal gaps that count as regular.
const FINEST_GRID: Span = Span::from_millis(100);

/// Returns the `rates` of a schedule.
pub(super) fn read(table: &Table) -> Result<Value, String> {
    let (mut rates, mut times) = (Vec::new(), Vec::new());
    let mut has_units = false;
    table.for_each_row(&mut |row| {
        if row.width() != 2 {
            return Err(format!("expected two columns, a time and a rate, but found {}", row.width()));
        }
        if rates.len() == MOST_ROWS {
            return Err(format!("there are more than {MOST_ROWS} rates"));
        }
        if rates.is_empty() {
            check_units(table.header(), [row.cell(0), row.cell(1)])?;
        }

        let at = table.notation.duration(row.cell(0), Some(Span::from_secs(1)))?;
        if let Some(before) = times.last().filter(|&&before| before >= at) {
            return Err(format!("the times must ascend, but {at} follows {before}"));
        }

        has_units |= row.cell(1).contains('/');
        times.push(at);
        rates.push(json!({ "at": at.to_string(), "rate": rate(row.cell(1), table.notation)? }));
        Ok(())
    })?;

    // A header alone cannot reveal a log, because it may be in any language.
    let has_title = table.header().get(1).is_some_and(|title| names_rate(title));
    if !has_title && !has_units && !lie_on_grid(&times) {
        return Err(format!(
            "{} looks like a log of single requests: its times are irregular, and no column is called a rate. Replay it as a \
             \"log\", or give it the header \"time,rate\" if it has rates",
            table.name
        ));
    }
    Ok(rates.into())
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
fn check_units(header: &[String], cells: [&str; 2]) -> Result<(), String> {
    const OTHER_UNITS: [&str; 12] =
        ["ms", "millis", "millisecond", "us", "ns", "min", "minute", "h", "hour", "day", "rpm", "rph"];
    const RATES: [&str; 4] = ["rate", "rps", "qps", "request"];
    if let Some(title) = header.first().filter(|title| has(title, &RATES) && !has(title, &["time"])) {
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

/// Reads operations per second, or a rate with its unit.
fn rate(cell: &str, notation: Notation) -> Result<String, String> {
    let text = notation.with_point(cell)?.into_owned();
    // Computed cells have fifteen digits, which is more than a rate can hold.
    let text = text.parse::<f64>().map_or(text, |number| format!("{}/s", (number * 1e6).round() / 1e6));
    per_second(&text)
        .map(|_| text)
        .ok_or_else(|| format!("\"{cell}\" is not a rate: write operations per second, or a rate such as 600/min"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(name: &str, bytes: &[u8]) -> Result<Value, String> {
        super::read(&Table::open(name, bytes, None, &[], 2)?)
    }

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
