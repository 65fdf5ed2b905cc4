//! The encodings in which editors and shells save text files.

/// Converts text to UTF-8 without a byte-order mark. Bytes that cannot be decoded are left for the parser to reject.
pub(super) fn in_utf8(bytes: Vec<u8>) -> Vec<u8> {
    let decoded = match bytes.as_slice() {
        [0xef, 0xbb, 0xbf, text @ ..] => Some(text.to_vec()),
        [0xff, 0xfe, text @ ..] => utf16(text, u16::from_le_bytes),
        [0xfe, 0xff, text @ ..] => utf16(text, u16::from_be_bytes),
        _ => None,
    };
    decoded.unwrap_or(bytes)
}

/// Encodes a text as another file is encoded, with its byte-order mark if it has one.
pub(super) fn encoded_like(model: &[u8], text: &str) -> Vec<u8> {
    let has_mark = matches!(model, [0xef, 0xbb, 0xbf, ..] | [0xff, 0xfe, ..] | [0xfe, 0xff, ..]);
    let text = if has_mark { format!("\u{feff}{text}") } else { text.to_owned() };
    match model {
        [0xff, 0xfe, ..] | [1..=0xff, 0, ..] => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        [0xfe, 0xff, ..] | [0, 1..=0xff, ..] => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        _ => text.into_bytes(),
    }
}

fn utf16(text: &[u8], unit: fn([u8; 2]) -> u16) -> Option<Vec<u8>> {
    let (units, rest) = text.as_chunks();
    let decoded: Result<String, _> = char::decode_utf16(units.iter().copied().map(unit)).collect();
    decoded.ok().filter(|_| rest.is_empty()).map(String::into_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_of_other_encodings_become_utf_8() {
        let text = "{:a \"é😀\"}\r\n";
        let units = || text.encode_utf16();
        let le: Vec<u8> = [0xff, 0xfe].into_iter().chain(units().flat_map(u16::to_le_bytes)).collect();
        let be: Vec<u8> = [0xfe, 0xff].into_iter().chain(units().flat_map(u16::to_be_bytes)).collect();
        for saved in [text.as_bytes().to_vec(), format!("\u{feff}{text}").into_bytes(), le.clone(), be] {
            assert_eq!(in_utf8(saved.clone()), text.as_bytes(), "{saved:?}");
        }
        // Input that ends in the middle of a character is left unchanged.
        for length in [le.len() - 1, 16] {
            assert_eq!(in_utf8(le[..length].to_vec()), &le[..length]);
        }
    }
}
