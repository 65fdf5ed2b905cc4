use proptest::prelude::*;

use super::*;

fn read(text: &str) -> Result<Vec<String>, String> {
    let settings = [("DB".to_owned(), "shop".to_owned())];
    Variables::of_replica(1, &["app-0", "app-1"], &settings).with_file(text).map(Variables::into_strings)
}

/// A shell gives the same values, except for the escape `\n`, the spaces around `=` and the unquoted spaces.
#[test]
fn values_are_read_as_people_write_them() {
    let cases = [
        ("URL=postgres://db/shop?a=b#c", "URL=postgres://db/shop?a=b#c"),
        ("# A comment\n\n  export A=1 # another\n", "A=1"),
        ("A = two words \r\n", "A=two words"),
        ("A=", "A="),
        ("A= # nothing", "A="),
        ("A='$B \"#\" \\n' # literal", "A=$B \"#\" \\n"),
        ("A=\"one\\n\\\"two\\\" \\$B\"", "A=one\n\"two\" $B"),
        ("A=\"one\ntwo\"", "A=one\ntwo"),
        ("A=1\nA=${A}2$A", "A=121"),
        ("A=$HOSTNAME/$SETTING_DB/${PORT:-80}/${REPLICA:-9}", "A=app-1/shop/80/1"),
        ("A=5$ or $5", "A=5$ or $5"),
        ("HOME=$PROGRAMS/app", "HOME=/partita/programs/app"),
    ];
    for (text, expected) in cases {
        let variables = read(text).unwrap();
        let name = &expected[..=expected.find('=').unwrap()];
        assert_eq!(Vec::from_iter(variables.iter().filter(|it| it.starts_with(name))), [expected], "{text:?}");
    }
}

#[test]
fn a_flaw_is_named_with_its_line() {
    let doubling = format!("A=12345678\n{}", "A=$A$A\n".repeat(100));
    let cases = [
        ("A=1\n\nB", "line 3 has to be `NAME=value`"),
        ("A=\"1\n2\"\nB: 1", "line 3 has to be"),
        ("A B=1", "line 1 has the name \"A B\""),
        ("A=$USER", "line 1 uses `$USER`"),
        ("A=${B", "line 1 lacks the `}`"),
        ("A='1\nB=2", "line 1 lacks its closing `'`"),
        ("A='1' 2", "line 1 goes on after"),
        ("A=“1”", "line 1 has a typographic quote"),
        ("A=1\0", "line 1 has a null byte"),
        // 8 bytes doubled 14 times are 131,072.
        (&doubling, "line 15 makes the variables longer"),
    ];
    for (text, expected) in cases {
        let flaw = read(text).unwrap_err();
        assert!(flaw.starts_with(expected), "{text:?}: {flaw}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_text_causes_a_panic(text in "[Aé=$\\{\\}:'\"\\\\# \n\r-]{0,40}") {
        _ = read(&text);
    }
}
