//! Decoding of text files: UTF-8, or UTF-16 with a byte order mark.

use std::borrow::Cow;

use encoding_rs::{DecoderResult, UTF_8};

/// A decoder reads on only while its output has room for the longest character.
const SPARE_BYTES: usize = 4;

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

/// Decodes a text and drops its byte order mark. A text without that mark is UTF-8.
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
    let (text, encoding, has_errors) = UTF_8.decode(bytes);
    if !has_errors {
        return Ok(text);
    }

    // A file may contain U+FFFD itself, so only a decoder that stops at the first error finds its place.
    let mut decoder = UTF_8.new_decoder();
    let mut valid = String::with_capacity(text.len() + SPARE_BYTES);
    let (result, read) = decoder.decode_to_string_without_replacement(bytes, &mut valid, true);
    let DecoderResult::Malformed(length, read_beyond) = result else { unreachable!("the text has an error") };
    let byte = read - usize::from(length + read_beyond);

    let says = if encoding == UTF_8 {
        format!("the file is not UTF-8 text: byte {byte} is 0x{:02x}", bytes[byte])
    } else {
        format!("the file is not UTF-16 text: byte {byte} does not start a valid character")
    };
    Err(NotText { text: text.into_owned(), at: valid.len(), says })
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
            let marked = |mark: &[u8], text: &[u8]| [mark, text].concat();
            let saved = [
                text.clone().into_bytes(),
                marked(b"\xef\xbb\xbf", text.as_bytes()),
                marked(b"\xff\xfe", &utf_16(&text, u16::to_le_bytes)),
                marked(b"\xfe\xff", &utf_16(&text, u16::to_be_bytes)),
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
            let at = text.rfind(char::REPLACEMENT_CHARACTER).expect("a flaw");
            let expected = NotText { text: text.to_owned(), at, says: format!("the file is not {says}") };
            assert_eq!(decode(bytes), Err(expected), "{bytes:?}");
        };
        check(b"ab\xe9", "ab\u{fffd}", "UTF-8 text: byte 2 is 0xe9");
        check(b"\xef\xbb\xbfab\xe9c", "ab\u{fffd}c", "UTF-8 text: byte 5 is 0xe9");
        check(b"\xef\xbf\xbd\xe9", "\u{fffd}\u{fffd}", "UTF-8 text: byte 3 is 0xe9");
        check(b"\xef\xbb", "\u{fffd}", "UTF-8 text: byte 0 is 0xef");
        check(b"\xff\xfea\0\0\xd8b\0", "a\u{fffd}b", "UTF-16 text: byte 4 does not start a valid character");
        check(b"\xff\xfea\0b\0c", "ab\u{fffd}", "UTF-16 text: byte 6 does not start a valid character");
    }
}
