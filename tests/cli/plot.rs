//! Plots of sweeps.

use crate::support::{Folder, SMALL, assert_says};

/// How often a class of shape stands in a drawing.
fn count(svg: &str, class: &str) -> usize {
    svg.matches(&format!("class=\"{class}\"")).count()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_sweep_is_drawn() {
    let folder = Folder::new("plot").with("small.json", SMALL);
    let vary = "--vary /network/loss=[0,\"0.1%\",0.002]";
    folder.run(&format!("sweep small.json --seeds 0..3 {vary} --series 500ms --out one"), 0);
    let printed = folder.run("plot one", 0).stdout;
    let names = [
        "availability-over-time.svg",
        "availability.svg",
        "holding.svg",
        "latency-cdf.svg",
        "latency-mean.svg",
        "latency-over-time.svg",
        "latency-tail.svg",
        "latency.svg",
        "throughput.svg",
    ];
    let files: Vec<_> = names.iter().flat_map(|svg| [svg.to_string(), svg.replace(".svg", ".vl.json")]).collect();
    assert_eq!(folder.files("one/plots"), files);
    assert_eq!(printed.lines().count(), names.len());
    folder.run("plot one --out again", 0);
    let check = |name: &str, curves: usize, bands: usize, dots: usize| {
        let svg = folder.read(&format!("one/plots/{name}"));
        assert_eq!(svg, folder.read(&format!("again/{name}")), "{name}");
        assert!(svg.starts_with("<svg ") && svg.ends_with("</svg>\n") && !svg.contains("NaN"), "{name}");
        // A curve stands in the legend too, if there are several.
        let legend = if curves > 1 { 2 } else { 1 };
        assert_eq!(
            (count(&svg, "curve"), count(&svg, "band"), count(&svg, "dot")),
            (curves * legend, bands, dots),
            "{name}"
        );
    };
    check("holding.svg", 1, 1, 3);
    check("availability.svg", 1, 1, 3);
    check("latency-mean.svg", 1, 1, 3);
    let latency = folder.read("one/plots/latency.svg");
    assert_eq!(count(&latency, "dot") + count(&latency, "hollow"), 9);
    check("latency-cdf.svg", 3, 0, 0);
    check("availability-over-time.svg", 3, 3, 0);
    // Each of two quantiles has a panel with the three curves of the legend.
    assert_eq!(count(&folder.read("one/plots/latency-over-time.svg"), "curve"), 9);
    let svg = folder.read("one/plots/holding.svg");
    assert_says(&svg, &[">loss (%)<", ">runs that hold (%)<", ">0.1<"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn two_values_make_a_heat_map() {
    let folder = Folder::new("plot-heat").with("a&b.json", SMALL);
    folder.run(
        "sweep a&b.json --seeds 0..2 --vary /network/loss=[0,0.2] --vary /duration=[\"1s\",\"2s\",\"3s\"] --out two",
        0,
    );
    folder.run("plot two", 0);
    // The axis has the three durations, and each loss has a curve.
    assert_eq!(count(&folder.read("two/plots/holding.svg"), "curve"), 2 * 2);
    let svg = folder.read("two/plots/holding-heat.svg");
    assert_eq!((count(&svg, "cell"), svg.matches(">100.0<").count()), (6, 6));
    assert_eq!((count(&svg, "scale"), svg.matches(">100<").count()), (20, 1));

    // A specification is there to be restyled, and is then the user's.
    folder.run("plot two", 0);
    folder.write("two/plots/holding.vl.json", folder.read("two/plots/holding.vl.json").replace("300", "600"));
    folder.check("plot two", 2, "", "holding.vl.json");

    folder.write("empty/x", "");
    folder.check("plot empty", 2, "", "holds no sweep");
}

#[test]
fn a_plotted_figure_is_printed_and_each_axis_title_is_written_once() {
    let folder = Folder::new("plot-own-figure").with("small.json", SMALL);
    let sweep = "sweep small.json --seeds 0..3 --vary /network/loss=[0,0.002] --out d --plot";
    let printed = folder.run(&format!(r#"{sweep} --set /sweep={{"plot":["operations"]}}"#), 0).stdout;

    // The figure stands at both points, and no other one does.
    assert_eq!(printed.lines().filter(|line| line.trim_start().starts_with("operations ")).count(), 2, "{printed}");
    assert!(!printed.contains("latency_p50_ns"), "{printed}");
    let misspelt = r#"sweep small.json --seeds 0..1 --set /sweep={"plot":["operation"]}"#;
    folder.check(misspelt, 0, "run", "did you mean operations?");
    assert_eq!(folder.read("d/plots/holding.vl.json").matches("runs that hold (%)").count(), 1);
}
