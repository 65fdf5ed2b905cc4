use proptest::prelude::*;

use super::*;

fn error<T: std::fmt::Debug>(result: Result<T, String>) -> String {
    result.unwrap_err()
}

#[test]
fn durations_are_exact() {
    let check = |text, nanoseconds| assert_eq!(duration(text), Ok(Span::from_nanos(nanoseconds)), "{text}");
    check("250ms", 250_000_000);
    check("1.5s", 1_500_000_000);
    check("2m", 120_000_000_000);
    check("1h", 3_600_000_000_000);
    check("10us", 10_000);
    check("7ns", 7);
    check("250 ms", 250_000_000);
    check("250\u{a0}ms", 250_000_000);
    check("10\u{b5}s", 10_000);
    check("10 \u{3bc}s", 10_000);
    check("0s", 0);
    check("0.1s", 100_000_000);
    check("0.000000001s", 1);
    check("1.50000000000000000000000000000000000s", 1_500_000_000);
    check("0.001h", 3_600_000_000);
    check("18446744073709551615ns", u64::MAX);
    check("18446744073.709551615s", u64::MAX);
}

#[test]
fn durations_have_parts_and_spelled_units() {
    let check = |text, millis| assert_eq!(duration(text), Ok(Span::from_millis(millis)), "{text}");
    check("1h30m", 90 * 60_000);
    check("1m30s", 90_000);
    check("1min", 60_000);
    check("20 sec", 20_000);
    check("1 hour 30 minutes", 90 * 60_000);
    check("1h05m", 65 * 60_000);
    check("1h0m0s", 60 * 60_000);
    check("0m1.5s", 1_500);
    check("1m1ms", 60_001);
    check("2 days", 48 * 60 * 60_000);
    check("213503d23h34m", ((213_503 * 24 + 23) * 60 + 34) * 60_000);
    assert_eq!(signed_duration("-1m30s"), Ok(-90_000_000_000));
}

#[test]
fn the_ends_of_a_range_are_converted_to_one_unit() {
    let check = |ends, expected: Option<[&str; 2]>| {
        assert_eq!(in_one_unit(ends), expected.map(|ends| ends.map(str::to_owned)), "{ends:?}");
    };
    check(["30s", "1m30s"], Some(["30s", "90s"]));
    check(["1m30s", "5m30s"], Some(["90s", "330s"]));
    check(["0.5s", "1min"], Some(["500ms", "60000ms"]));
    check(["-50ms", "1s"], Some(["-50ms", "1000ms"]));
    check(["0.5/s", "200 rps"], Some(["0.5/s", "200/s"]));
    check(["30/min", "2.5/s"], Some(["30/m", "150/m"]));
    for ends in [["0.5s", "2s"], ["1 rps", "9 rps"], ["1s", "9/s"], ["1%", "1s"], ["1", "2"]] {
        check(ends, None);
    }
}

#[test]
fn durations_that_are_none_say_why() {
    let check = |text, expected: &str| assert_eq!(error(duration(text)), expected, "{text}");
    check("250", "the unit is missing: add ns, us, ms, s, m, h or d");
    check("250  ms", "\" ms\" is not a unit here: use ns, us, ms, s, m, h or d");
    check("1,5s", "a number has a decimal point and no commas, as in 0.5 and 12000");
    check("250mss", "\"mss\" is not a unit here: use ns, us, ms, s, m, h or d");
    check("2MS", "\"MS\" is not a unit here: did you mean ms?");
    check("-5s", "it cannot be negative");
    check("", "it must begin with a number such as 0.5 or 20");
    check("s", "it must begin with a number such as 0.5 or 20");
    check(".5s", "it must begin with a number such as 0.5 or 20");
    check("5.s", "it must begin with a number such as 0.5 or 20");
    check("1.2.3s", "it must begin with a number such as 0.5 or 20");
    check("1e3s", "\"e\" is not a unit here: use ns, us, ms, s, m, h or d");
    check("0.5ns", "it is finer than a nanosecond, the smallest step");
    check("0.0000000001s", "it is finer than a nanosecond, the smallest step");
    // 2^64 ns are 213,503 days, 23 hours and 34.6 minutes.
    for text in ["18446744073709551616ns", "5124096h", "213503d23h35m"] {
        check(text, "it is too long: a duration is at most about 584 years");
    }
    check("1m1h", "h must come before m: write the largest unit first, as in 1h30m");
    check("1s1s", "the unit s occurs twice: write the sum of the two parts");
    check("1min 1m", "the unit m occurs twice: write the sum of the two parts");
    check("1h30", "the unit is missing: add ns, us, ms, s, m, h or d");
    check("1 Min", "\"Min\" is not a unit here: did you mean min?");
    check("1h-5m", "\"h-\" is not a unit here: use ns, us, ms, s, m, h or d");
    check("99999999999999999999999999999999999999999999s", "it has too many digits");
}

#[test]
fn signed_durations_and_drifts_keep_their_sign() {
    let check = |text, nanoseconds| assert_eq!(signed_duration(text), Ok(nanoseconds), "{text}");
    check("-50ms", -50_000_000);
    check("50ms", 50_000_000);
    check("-0s", 0);
    assert_eq!(error(signed_duration("--5s")), "it cannot be negative");
    assert_eq!(error(signed_duration("-18446744073709551615ns")), "it is too large for 64 bits");
    let check = |text, parts| assert_eq!(drift(text).map(Drift::ppb), Ok(parts), "{text}");
    check("50ppm", 50_000);
    check("-0.5ppm", -500);
    check("3ppb", 3);
    check("-1%", -10_000_000);
    check("99.9999999%", 999_999_999);
    check("-99.9999999%", -999_999_999);
    check("1000%", 10_000_000_000);
    for text in ["-100%", "1000.0000001%", "9999999999%"] {
        assert_eq!(
            error(drift(text)),
            "a clock runs forwards: its drift must be above -100% and at most 1000%",
            "{text}"
        );
    }
    assert_eq!(error(drift("0.5ppb")), "it is finer than a part per billion, the smallest step");
    assert_eq!(error(drift("5")), "the unit is missing: add ppb, ppm or %");
}

#[test]
fn rates_are_fractions_in_lowest_terms() {
    let check = |text, events, per| {
        let rate = rate(text).unwrap();
        assert_eq!((rate.events, rate.per), (events, Span::from_nanos(per)), "{text}");
    };
    check("200/s", 1, 5_000_000);
    check("12000/m", 1, 5_000_000);
    for text in ["200 rps", "200qps", "200/sec", "200 req/s", "200 per second", "12000/min", "12000 rpm"] {
        check(text, 1, 5_000_000);
    }
    check("24/day", 1, 3_600_000_000_000);
    check("0.5/s", 1, 2_000_000_000);
    check("3/s", 3, 1_000_000_000);
    check("6/s", 3, 500_000_000);
    check("7/h", 7, 3_600_000_000_000);
    check("1.5/ms", 3, 2_000_000);
    check("1000000000/s", 1, 1);
    check("0.0000000001/s", 1, 10_000_000_000_000_000_000);
    let check = |text, expected: &str| assert_eq!(error(rate(text)), expected, "{text}");
    check("200", "the unit is missing: add /ms, /s, /m, /h or rps");
    check("200 RPS", "\"RPS\" is not a unit here: did you mean rps?");
    check("0/s", "a rate must be above zero");
    check("0.00/s", "a rate must be above zero");
    check("1000000001/s", "a rate must be at most one event per nanosecond");
    check("0.00000000001/s", "too many decimal places");
    check("99999999999999999999999999999999999/s", "a rate must be at most one event per nanosecond");
    check("0.0000000000000000000000000000000000000000000001/h", "too many decimal places");
}

#[test]
fn ratios_are_parts_per_billion() {
    let check = |number, parts| assert_eq!(ratio(number), Ok(parts), "{number}");
    check("0.2", 200_000_000);
    check("1", BILLION);
    check("1.0", BILLION);
    check("0", 0);
    check("-0.0", 0);
    check("1e-9", 1);
    check("5E-1", 500_000_000);
    check("0.1e1", BILLION);
    assert_eq!(error(ratio("1.000000001")), "a ratio must be at most 1, that is 100%");
    assert_eq!(error(ratio("1e300")), "it is too large for 64 bits");
    assert_eq!(error(ratio("-0.1")), "it cannot be negative");
    assert_eq!(error(ratio("0.0000000001")), "it is finer than a part per billion, the smallest step");
    assert_eq!(error(ratio("1e-2000000000")), "it is finer than a part per billion, the smallest step");
    assert_eq!(error(ratio("1e-99999999999")), "its exponent has too many digits");
    let check = |text, parts| assert_eq!(percentage(text), Ok(parts), "{text}");
    check("20%", 200_000_000);
    check("99.9%", 999_000_000);
    check("0.0000001%", 1);
    check("100%", BILLION);
    assert_eq!(error(percentage("100.1%")), "a ratio must be at most 1, that is 100%");
    assert_eq!(error(percentage("20")), "the unit is missing: add %");
}

#[test]
fn sizes_and_bandwidths_are_bytes() {
    let check = |text, bytes| assert_eq!(size(text), Ok(bytes), "{text}");
    check("512B", 512);
    check("4KiB", 4_096);
    check("0.5KiB", 512);
    check("1MiB", 1 << 20);
    check("1MB", 1_000_000);
    assert_eq!(error(size("0.3KiB")), "it is finer than a byte, the smallest step");
    assert_eq!(error(size("4K")), "\"K\" is not a unit here: use B, kB, KiB, MB, MiB, GB or GiB");
    let check = |text, bytes| assert_eq!(bandwidth(text), Ok(bytes), "{text}");
    check("10Mbit/s", 1_250_000);
    check("1MiB/s", 1 << 20);
    check("8bit/s", 1);
    assert_eq!(error(bandwidth("10bit/s")), "a bandwidth must be a whole number of bytes per second");
    assert_eq!(error(bandwidth("0B/s")), "a bandwidth must be above zero");
}

#[test]
fn whole_numbers_may_be_written_in_any_notation() {
    let check = |number, expected| assert_eq!(integer(number), Ok(expected), "{number}");
    check("3", 3);
    check("-3.0", -3);
    check("3e2", 300);
    check("300e-2", 3);
    check("-0", 0);
    check("9223372036854775807", i64::MAX);
    check("-9223372036854775807", -i64::MAX);
    assert!(integer("9223372036854775808").is_err());
    assert!(integer("3.5").is_err());
    assert!(integer("1e-1").is_err());
    assert_eq!(count("18446744073709551615"), Ok(u64::MAX));
    assert!(count("18446744073709551616").is_err());
    assert!(count("-1").is_err());
    assert_eq!(count("-0"), Ok(0));
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_printed_span_reads_back(nanoseconds in prop_oneof![any::<u64>(), 0..10_000_000_000_u64]) {
        let span = Span::from_nanos(nanoseconds);
        prop_assert_eq!(duration(&span.to_string()), Ok(span));
    }

    #[test]
    fn the_schema_accepts_the_durations_that_the_reader_accepts(
        text in "-?( ?(0|5|05|1\\.5|1\\.)? ?(d|days|h|hr|m|min|mins|s|ss|sec|ms|msecs|us|x)?){1,3}"
    ) {
        let matches = |pattern: &str| regex_lite::Regex::new(pattern).unwrap().is_match(&text);
        let is_duration = matches(&pattern(UnitKind::Duration));
        prop_assert_eq!(is_duration, duration(&text).is_ok());
        prop_assert_eq!(is_duration && matches(ZERO_PATTERN), duration(&text) == Ok(Span::ZERO));
        prop_assert_eq!(matches(&pattern(UnitKind::SignedDuration)), signed_duration(&text).is_ok());
    }

    #[test]
    fn the_schema_accepts_the_rates_that_the_reader_accepts(
        text in "(0|5|05|0\\.5) {0,2}(/|per |per|req/|ops/)?(rps|rpm|s|secs|min|hour|d|x)"
    ) {
        let pattern = regex_lite::Regex::new(&pattern(UnitKind::Rate)).unwrap();
        prop_assert_eq!(pattern.is_match(&text), rate(&text).is_ok());
    }

    /// Checks the decimal arithmetic against plain integers, on `whole.fraction` with nine decimal places.
    #[test]
    fn seconds_are_a_billion_nanoseconds(whole in 0..10_000_000_000_u64, fraction in 0..BILLION) {
        prop_assert_eq!(duration(&format!("{whole}.{fraction:09}s")), Ok(Span::from_nanos(whole * BILLION + fraction)));
        prop_assert_eq!(ratio(&format!("0.{fraction:09}")), Ok(fraction));
        prop_assert_eq!(ratio(&format!("{fraction}e-9")), Ok(fraction));
    }

    #[test]
    fn no_text_makes_a_reader_panic(text in "-?[0-9.]{0,50}([eE]-?[0-9]{0,12})?(ns|h|/s|/h|%|KiB|Gbit/s| |x)?") {
        let _ = (duration(&text), signed_duration(&text), drift(&text), rate(&text));
        let _ = (percentage(&text), ratio(&text), size(&text), bandwidth(&text), integer(&text), count(&text));
    }
}
