//! Decoding of text files: UTF-8 or UTF-16, with or without a byte order mark.

use std::borrow::Cow;

/// The error for bytes that are not valid text.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NotText {
    /// The text, with U+FFFD in place of each invalid sequence.
    pub text: String,
    /// The position in `text` of the first such replacement.
    pub at: usize,
    /// What is wrong, in a sentence without capital letter and full stop.
    pub says: String,
}

/// Decodes a text and drops its byte order mark. UTF-16 is recognised by that mark, or by a zero byte in the first character.
///
/// # Errors
/// The first byte that belongs to no character.
///
/// ```
/// # mod partita { pub use partita_kernel as kernel; }
/// use partita::kernel::decode;
///
/// assert_eq!(decode(b"\xff\xfe{\0}\0").unwrap(), "{}");
/// ```
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
    match bytes {
        [0xef, 0xbb, 0xbf, rest @ ..] => utf_8(rest, 3).map(Cow::Borrowed),
        [0xff, 0xfe, rest @ ..] => utf_16(rest, 2, u16::from_le_bytes).map(Cow::Owned),
        [0xfe, 0xff, rest @ ..] => utf_16(rest, 2, u16::from_be_bytes).map(Cow::Owned),
        [first, 0, ..] if *first != 0 => utf_16(bytes, 0, u16::from_le_bytes).map(Cow::Owned),
        [0, second, ..] if *second != 0 => utf_16(bytes, 0, u16::from_be_bytes).map(Cow::Owned),
        _ => utf_8(bytes, 0).map(Cow::Borrowed),
    }
}

/// The first bytes of compressed files, each with advice on how to unpack it.
const PACKED: [(&[u8], &str); 5] = [
    (b"\x1f\x8b", "this is compressed with gzip; unpack it first, as with `gunzip -k FILE`"),
    (b"\x28\xb5\x2f\xfd", "this is compressed with zstd; unpack it first, as with `unzstd FILE`"),
    (b"\xfd7zXZ\0", "this is compressed with xz; unpack it first, as with `unxz -k FILE`"),
    (b"BZh", "this is compressed with bzip2; unpack it first, as with `bunzip2 -k FILE`"),
    (b"PK\x03\x04", "this is a zip archive; unpack it first, as with `unzip FILE`"),
];

/// Returns advice on how to unpack a file, if its bytes are compressed.
pub fn packed(bytes: &[u8]) -> Option<&'static str> {
    PACKED.iter().find(|(start, _)| bytes.starts_with(start)).map(|&(_, says)| says)
}

/// Decodes UTF-8. `skipped` is the number of bytes before these in the file.
fn utf_8(bytes: &[u8], skipped: usize) -> Result<&str, NotText> {
    std::str::from_utf8(bytes).map_err(|error| {
        let at = error.valid_up_to();
        let says = format!("the file is not UTF-8 text: byte {} is 0x{:02x}", skipped + at, bytes[at]);
        NotText { text: String::from_utf8_lossy(bytes).into_owned(), at, says }
    })
}

fn utf_16(bytes: &[u8], skipped: usize, unit: fn([u8; 2]) -> u16) -> Result<String, NotText> {
    let (pairs, rest) = bytes.as_chunks::<2>();
    let (mut text, mut read, mut flaw) = (String::new(), skipped, None);
    for character in char::decode_utf16(pairs.iter().copied().map(unit)) {
        let character = character.unwrap_or_else(|_| {
            flaw.get_or_insert((text.len(), read));
            char::REPLACEMENT_CHARACTER
        });
        text.push(character);
        read += 2 * character.len_utf16();
    }
    if !rest.is_empty() {
        flaw.get_or_insert((text.len(), read));
        text.push(char::REPLACEMENT_CHARACTER);
    }
    let Some((at, byte)) = flaw else { return Ok(text) };
    Err(NotText {
        text,
        at,
        says: format!("the file is not UTF-16 text: byte {byte} does not start a valid character"),
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn utf_16(text: &str, bytes_of: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes_of).collect()
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_text_is_the_same_however_it_was_saved(text in "(\\{\\PC*)?") {
            let (little, big) = (utf_16(&text, u16::to_le_bytes), utf_16(&text, u16::to_be_bytes));
            let marked = |mark: &[u8], text: &[u8]| [mark, text].concat();
            let saved = [
                text.clone().into_bytes(),
                marked(b"\xef\xbb\xbf", text.as_bytes()),
                marked(b"\xff\xfe", &little),
                marked(b"\xfe\xff", &big),
                little,
                big,
            ];
            for bytes in saved {
                let read = decode(&bytes);
                prop_assert_eq!(read.as_deref(), Ok(text.as_str()), "{:?}", bytes);
            }
        }

        #[test]
        fn whatever_the_bytes_there_is_an_answer(bytes: Vec<u8>) {
            let _ = decode(&bytes);
        }
    }

    #[test]
    fn the_first_byte_that_is_no_text_is_named() {
        let check = |bytes: &[u8], text: &str, says: &str| {
            let at = text.find(char::REPLACEMENT_CHARACTER).expect("a flaw");
            let expected = NotText { text: text.to_owned(), at, says: format!("the file is not {says}") };
            assert_eq!(decode(bytes), Err(expected), "{bytes:?}");
        };
        check(b"ab\xe9", "ab\u{fffd}", "UTF-8 text: byte 2 is 0xe9");
        check(b"\xef\xbb\xbfab\xe9c", "ab\u{fffd}c", "UTF-8 text: byte 5 is 0xe9");
        check(b"\xff\xfea\0\0\xd8b\0", "a\u{fffd}b", "UTF-16 text: byte 4 does not start a valid character");
        check(b"a\0b\0c", "ab\u{fffd}", "UTF-16 text: byte 4 does not start a valid character");
    }
}
