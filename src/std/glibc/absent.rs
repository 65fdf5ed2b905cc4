//! Stands in for `glibc.rs` on the platforms whose functions cannot be replaced.

#[cfg(feature = "net")]
compile_error!(
    "the feature `net` needs Linux on x86_64 or aarch64 with a dynamically linked glibc, so neither musl nor `crt-static`: run these \
     tests in such a container"
);

pub(crate) const HAS_HOOKS: bool = false;

pub(crate) const fn seed_futures_select(_: u64) {}
