//! The API of 9940b998 with its signatures. A change that breaks this file breaks users' programs: fix the library, not this file.

const _: fn() = partita_std::enable;
