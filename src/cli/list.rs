//! `partita list`: the contents of the binary.

use clap::Args;

use crate::fault::families_page;
use crate::scenario::{Registry, chaos_page, points_page};

use super::output::{CommandError, Output};
use crate::course::bundled;

/// Lists the bundled scenarios and the kinds of service.
#[derive(Args)]
pub(super) struct ListArguments {
    /// Lists the families of faults instead, as in docs/faults.md
    #[arg(long)]
    faults: bool,
    /// Lists the points of the kinds of service instead, as in docs/points.md
    #[arg(long, conflicts_with = "faults")]
    points: bool,
    /// Lists the faults of `chaos` and `swarm` instead, as in docs/chaos.md
    #[arg(long, conflicts_with_all = ["faults", "points"])]
    chaos: bool,
}

/// One line for each bundled scenario, then one for each kind of service.
pub(super) fn list(
    registry: &Registry,
    arguments: &ListArguments,
    output: &mut Output<'_>,
) -> Result<u8, CommandError> {
    if arguments.faults {
        return output.say(&families_page()).map(|()| 0);
    }
    if arguments.points {
        return output.say(&points_page(registry)).map(|()| 0);
    }
    if arguments.chaos {
        return output.say(&chaos_page()).map(|()| 0);
    }
    let widest = bundled::SCENARIOS.iter().map(|bundled| bundled.name.len()).max().unwrap_or_default();
    output.say("scenarios:\n")?;
    for bundled in bundled::SCENARIOS {
        let title: serde_json::Value = serde_json::from_str(bundled.text).unwrap_or_default();
        let title = title["title"].as_str().unwrap_or("?").to_owned();
        output.say(&format!("  {:<widest$}  {title}\n", bundled.name))?;
    }
    output.say("\nkinds of service:\n")?;
    for (name, doc) in registry.names() {
        output.say(&format!("  {name:<widest$}  {doc}\n"))?;
    }
    output.say("\npoints for \"maybe\", by kind:\n")?;
    for (kind, points) in registry.rare_points().filter(|(_, points)| !points.is_empty()) {
        let names: Vec<_> = points.iter().map(|point| point.name).collect();
        output.say(&format!("  {kind:<widest$}  {}\n", names.join(", ")))?;
    }
    output.hint(&format!("\nrun one: {} run first/majority-register", output.program));
    Ok(0)
}
