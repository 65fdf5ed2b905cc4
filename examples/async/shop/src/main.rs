//! The shop as an ordinary program.

#[tokio::main]
async fn main() -> std::io::Result<()> {
    shop::run().await
}
