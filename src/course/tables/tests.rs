use super::*;

fn open(text: &str, source: &Value, least_columns: usize) -> Result<(Table, TableSource), String> {
    let mut source = source.clone();
    source["file"] = json!("a.csv");
    let source = TableSource::deserialize(source).expect("a source");
    Ok((source.open("a.csv", text.as_bytes(), least_columns)?, source))
}

fn read(kind: TableKind, text: &str, source: &Value) -> Result<Value, String> {
    let (table, source) = open(text, source, if kind == TableKind::RoundTrips { 2 } else { 1 })?;
    match kind {
        TableKind::Schedule => rates::read(&table),
        TableKind::Samples => samples(&table, &source),
        TableKind::Log => log::read(&table, &source),
        TableKind::RoundTrips => round_trips::read(&table, &source),
    }
}

#[track_caller]
fn assert_refused(kind: TableKind, text: &str, source: &Value, expected: &str) {
    let says = read(kind, text, source).expect_err("an error");
    assert!(says.contains(expected), "{says}");
}

#[test]
fn samples_read_alike_however_they_were_saved() {
    let alone = [
        "1.5\n20\n",
        "ms\n1,5\n20\n",
        "# fsync\r\n\"1,5\"\r\n\r\n2e1",
        "Disk\n\nlatency (ms)\n1.5,\n,\n20,\n",
        "1500 us\r0.02s\r",
    ];
    let named = [
        "run,ms\na,1.5\nb,20\n",
        "\u{feff}Results of 2024;;\r\n2 runs;;\r\n;;\r\nrun;MS;\r\na;1,5;\r\n;;\r\nb;20;\r\n",
        "sep=|\nrun|ms\na|1.5\nb|20\n",
        "\"run\"\t\"ms\"\n\"a;b,c\"\t\"1.5\"\n# warm\nb\t 20 \n",
        "| run | ms |\n|---|--:|\n| #1 | 1.5 |\n| #2 | 20 |\n",
        "# run ms\n1   1.5\n2  20\n",
        "run,ms\n\"two\nlines\",1.5\nb,20",
    ];

    let sources = [json!({ "unit": "ms" }), json!({ "unit": "ms", "column": "ms" })];
    for (texts, source) in [&alone[..], &named].into_iter().zip(sources) {
        for text in texts {
            let expected = json!({ "values": "1500000 20000000", "unit": "ns" });
            assert_eq!(read(TableKind::Samples, text, &source), Ok(expected), "{text:?}");
        }
    }
}

#[test]
fn a_mark_before_three_digits_is_decimal_only_if_the_table_shows_it() {
    let source = json!({ "unit": "us", "column": 2 });
    let values = |text| read(TableKind::Samples, text, &source).map(|fields| fields["values"].clone());
    assert_eq!(values("a;142.524\nb;0.079\n"), Ok(json!("142524 79")));
    assert_eq!(values("a\t142,524\nb\t0,079\n"), Ok(json!("142524 79")));
    assert_refused(TableKind::Samples, "a;142.524\nb;7\n", &source, "line 1: \"142.524\" may have a separator");
    assert_refused(TableKind::Samples, "a\t0,5\nb\t1.200\n", &source, "line 2: \"1.200\" may have a separator");
}

#[test]
fn no_row_is_dropped_in_silence() {
    let check = |text, expected| assert_refused(TableKind::Samples, text, &json!({ "unit": "ms" }), expected);
    check("ms\nNaN\n5\n", "a.csv, line 2: \"NaN\" is not a time");
    check("ms\n5\n#N/A\n", "line 3: \"#N/A\" is not a time");
    check("ms\n5\n-1\n", "line 3: \"-1\" is not a time");
    check("5\n1e30\n", "line 2: 1e30 is more than 584 years");
    check("a,b\n1,2\n", "add \"column\" to choose a column of a.csv; it has the columns \"a\", \"b\"");
    check("", "a.csv is empty");
    check("ms\n", "a.csv has no rows");
    check("latency\n>5000\n10\n", "line 2: \">5000\" is not a time");
    check("[{\"ms\": 1}]", "looks like JSON");
    check("#WERT!\n5\n", "line 1: \"#WERT!\" is not a time");
    check("latency (us)\n5\n", "counts in 1us, but \"unit\" is 1ms");

    let check = |text, expected| {
        assert_refused(TableKind::Samples, text, &json!({ "unit": "ms", "column": "time" }), expected)
    };
    check("time,run\n1,a\n1,5,b\n", "line 3: this row has 3 cells, but the table has 2 columns");
    check("time,run\n1,a\n,b\n", "line 3: column 1 is empty");
    check("time,run\n1,\"a\n2,b\n3,c\n", "line 2: a quote in this row is not closed");
    check("time,run\n1\n2,b\n", "line 2: this row has only 1 of 2 cells");
    check("run time size\n1 10 7\n2    7\n", "line 3: this row has only 2 of 3 cells");
    check("run,time\na,1\n\nTotal,1\n,\n", "line 4: this row looks like a summary");
    check("run,time\n1,10\n2,30\nSumme,40\nAnzahl,2\n", "line 4: this row looks like a summary");
    check("tme,run\n1,a\n", "did you mean \"tme\"?");
    check("time,time\n1,2\n", "several columns");
    assert_refused(TableKind::Samples, "5\n", &json!({}), "line 1: 5 has no unit");
}

#[test]
fn a_long_table_is_refused_before_its_rows_are_read() {
    assert_refused(TableKind::Samples, &"x\n".repeat(5_000_001), &json!({}), "more than 5000000 lines");
}

#[test]
fn common_spellings_of_dates_give_the_same_times() {
    // The second request comes two seconds after the first, on the next day.
    let spellings = [
        ["2023-11-30 23:59:59.0000000", "2023-12-01 00:00:01"],
        ["2023-11-30T23:59:59Z", "2023-12-01T01:00:01+01:00"],
        ["2023-11-30 23:59:59 UTC", "2023-12-01 00:00:01 UTC"],
        ["2023-11-30 23:59:59 +0000", "2023-12-01 00:00:01 +0000"],
        ["2023-11-30 23:59:59,250", "2023-12-01 00:00:01,250"],
        ["11/30/23 23:59:59", "12/1/23 0:00:01"],
        ["Nov 30 2023 23:59:59", "Dec 1 2023 00:00:01"],
        ["2023/11/30 23:59:59", "2023/12/01 00:00:01"],
        ["30.11.2023 23:59:59.5", "01.12.2023 00:00:01.5"],
        ["30/11/2023 23:59:59", "01/12/2023 00:00:01"],
        ["11/30/2023 11:59:59 PM", "12/1/2023 12:00:01 AM"],
        ["[30/Nov/2023:16:59:59 -0700]", "[01/Dec/2023:00:00:01 +0000]"],
        ["Thu, 30 Nov 2023 23:59:59 GMT", "Fri, 01 Dec 2023 00:00:01 GMT"],
        ["1701388799.000000001", "1701388801.000000001"],
        ["20231130", "20231132"],
        ["0:00:59", "0:01:01"],
    ];
    for [first, second] in spellings {
        let text = format!("at,n\n\"{first}\",1\n\"{second}\",2\n");
        let fields = read(TableKind::Log, &text, &json!({ "time": "at", "unit": "s" }));
        assert_eq!(fields, Ok(json!({ "unit": "ns", "times": "0 2000000000" })), "{first}");
    }
}

#[test]
fn a_date_may_have_its_own_column_and_pandas_may_number_the_columns() {
    for text in [
        "date time\n2024-01-01 10:00:00\n2024-01-02 10:00:05\n",
        "time,n,day\n10:00:00,a,1/13/24\n10:00:05,b,1/14/24\n",
    ] {
        assert_eq!(
            read(TableKind::Log, text, &json!({ "time": "time" })).expect("a log")["times"],
            "0 86405000000000"
        );
    }

    let fields =
        read(TableKind::Samples, ",0\n0,10\n1,20\n", &json!({ "column": 2, "unit": "ns" })).expect("samples");
    assert_eq!(fields["values"], "10 20");
}

#[test]
fn doubtful_dates_are_refused() {
    let text = "01/02/2023 10:00:00\n02/02/2023 10:00:00\n";
    assert_refused(TableKind::Log, text, &json!({}), "can be read in two ways");
    let fields = read(TableKind::Log, text, &json!({ "format": "%d/%m/%Y %H:%M:%S" })).expect("a log");
    assert_eq!(fields["times"], "0 86400000000000");

    assert_refused(
        TableKind::Log,
        "23:59:59\n00:00:01\n",
        &json!({}),
        "line 2: 00:00:01 seems to be on the next day",
    );
    assert_refused(TableKind::Log, "2023-02-28 10:00:00\n2023-02-30 10:00:00\n", &json!({}), "line 2: \"2023-02-30");
    assert_refused(
        TableKind::Log,
        "01-02-2024 23:59:59\n01-03-2024 00:00:01\n",
        &json!({}),
        "can be read in two ways",
    );
    assert_refused(TableKind::Log, "24-01-13 23:59:59\n", &json!({}), "add \"format\"");
    assert_refused(TableKind::Log, "17:04.0\n", &json!({}), "add \"format\"");
}

#[test]
fn a_log_numbers_its_keys_and_names_its_endpoints() {
    let source = json!({ "time": 1, "unit": "100ns", "reply_size": 2, "key": 3, "endpoint": 4 });
    let text = "128166372003061639,0.5,b,GET /cart\n128166372003061629,-,a,404\n128166372003061630,7,b,get /CART\n";
    let expected = json!({ "unit": "ns", "times": "1000 0 100", "reply_sizes": "0.5 0 7", "keys": "0 1 0", "endpoints": "get_cart n404 get_cart" });
    assert_eq!(read(TableKind::Log, text, &source), Ok(expected));
    assert_refused(TableKind::Log, "1,1,a,x/y\n2,1,a,x.y\n", &source, "line 2: \"x/y\" and \"x.y\" would both get");
}

#[test]
fn a_matrix_and_a_list_of_pairs_give_the_same_round_trips() {
    let texts = [
        ",US East,eu\nUS East,1,70\neu,,2\n",
        "Pings\nfrom/to\tUS East\teu\nUS East\t1ns\t70 ns\neu\t-\t2\n",
        "| | US East | eu |\n|---|---|---|\n| **US East** | 1 | 70 |\n| eu | 0 | 2 |\n",
        "US East,US East,1\nUS East,eu,70\neu,eu,2\n",
        "from;to;rtt\nUS East;US East;1\nUS East;eu;70\neu;US East;N/A\neu;eu;2\n",
    ];
    for text in texts {
        let expected = json!({ "zones": ["us_east", "eu"], "values": "1 70 - 2", "unit": "ns" });
        assert_eq!(read(TableKind::RoundTrips, text, &json!({ "unit": "ns" })), Ok(expected), "{text}");
    }

    let aligned = read(TableKind::RoundTrips, "  a  b\na 1 70\nb 72 2\n", &json!({ "unit": "ns" }));
    assert_eq!(aligned.expect("a matrix")["values"], "1 70 72 2");
    assert_refused(
        TableKind::RoundTrips,
        "  a b c\na   1 2\nb 1   3\n",
        &json!({ "unit": "ns" }),
        "line 2: the header has",
    );

    let source = json!({ "unit": "ns", "separator": "/:", "column": 1, "from": 2, "to": 3 });
    let fields = read(TableKind::RoundTrips, "70/a:b\n74/a:b\n", &source).expect("pairs");
    assert_eq!(fields["values"], "- 70,74 - -");
}

proptest::proptest! {
    #[test]
    fn no_text_makes_a_reader_panic(text in "([0-9]{1,22}|[,;\t |\"#:/.-]|\r?\n|\r|[a-cé]|e9|ms|2023-11-30 |NaN){0,40}") {
        for kind in [TableKind::Schedule, TableKind::Samples, TableKind::Log, TableKind::RoundTrips] {
            for source in [json!({ "unit": "d" }), json!({ "unit": "ns", "column": "a", "time": 1, "size": 2, "separator": " :" })] {
                let _ = read(kind, &text, &source);
            }
        }
    }
}
