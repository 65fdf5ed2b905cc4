//! Plots as Vega-Lite specifications that contain their data.
//!
//! Users' text occurs only in titles and in the values of the data, and never in a field name or an expression.

use serde_json::{Value, json};

use partita_kernel::stable_hash_str;

use super::super::values::digest;
use super::super::visible;
use super::axis::Axis;
use super::chart::{Chart, Point};
use super::heat::{HeatMap, cell_label};
use super::svg::{FAULT_EDGE, FAULT_FILL, STYLES, WIDTH, text_width, wrapped};

/// The height of the only panel, and of each of several.
const LARGE_PANEL: f64 = 190.0;
const SMALL_PANEL: f64 = 115.0;

/// The distance of the lowest row of infinite values from its panel, and the height of each such row.
const NEVER_GAP: usize = 16;
const NEVER_ROW: usize = 8;

/// Returns the line that opens a file. It has the digest of the rest, so that a specification which a user has edited is not replaced.
pub(super) fn first_line(rest: &str) -> String {
    format!(r#"{{ "usermeta": {{ "partita": "{}" }},"#, digest(stable_hash_str(rest)))
}

/// Prints a specification, followed by its data with one row in each line.
fn file(title: &str, notes: &[String], view: &Value, rows: &[Value]) -> String {
    let notes: Vec<_> = notes.iter().flat_map(|note| wrapped(note, WIDTH)).collect();
    let title = json!({ "text": wrapped(title, WIDTH), "subtitle": notes, "anchor": "start" });

    let mut rest =
        format!("\"$schema\": \"https://vega.github.io/schema/vega-lite/v6.json\",\n\"title\": {title:#},\n");
    for (name, value) in view.as_object().into_iter().flatten() {
        rest += &format!("\"{name}\": {value:#},\n");
    }
    let rows: Vec<_> = rows.iter().map(Value::to_string).collect();
    rest += &format!("\"data\": {{ \"values\": [\n{}\n] }} }}\n", rows.join(",\n"));
    format!("{}\n{rest}", first_line(&rest))
}

/// Returns a value in the unit of its axis, or null if it is not finite.
fn value(axis: &Axis, value: f64) -> Value {
    axis.categories.get(value as usize).map_or_else(|| json!(axis.in_unit(value)), |name| json!(visible(name)))
}

fn channel(field: &str, axis: &Axis) -> Value {
    if !axis.categories.is_empty() {
        return json!({ "field": field, "type": "nominal", "title": axis.title, "sort": null });
    }

    let scale = match (axis.has_zero, axis.is_logarithmic) {
        (true, _) => json!({ "type": "symlog", "constant": axis.low, "domain": [0, axis.high], "clamp": true }),
        (false, true) => json!({ "type": "log", "domain": [axis.low, axis.high], "clamp": true }),
        (false, false) => json!({ "type": "linear", "domain": [axis.low, axis.high], "clamp": true }),
    };
    let mut labels = json!({ "labelOverlap": "greedy", "labelSeparation": 4, "labelFlush": false });
    if axis.has_zero {
        labels["values"] = axis.ticks(7).iter().filter_map(|(_, label)| label.parse::<f64>().ok()).collect();
    }
    json!({ "field": field, "type": "quantitative", "title": axis.title, "scale": scale, "axis": labels })
}

fn panel_height(chart: &Chart) -> f64 {
    if chart.panels.len() > 1 { SMALL_PANEL } else { LARGE_PANEL }
}

pub(super) fn of_chart(chart: &Chart) -> String {
    let mut rows = Vec::new();
    for curve in &chart.curves {
        for &Point { x, y, interval } in &curve.points {
            let mut row = json!({ "x": value(&chart.x, x), "y": value(&chart.y, y), "series": visible(&chart.series[curve.series]) });
            if chart.panels.len() > 1 {
                row["panel"] = json!(visible(&chart.panels[curve.panel]));
                row["order"] = json!(curve.panel);
            }
            if let Some((low, high)) = interval {
                row["low"] = value(&chart.y, low);
                row["high"] = value(&chart.y, high);
            }
            if y.is_infinite() {
                row["never"] = json!(true);
            }
            rows.push(row);
        }
    }

    let layers = layers(chart);
    let view = if chart.panels.len() > 1 {
        let sort = json!({ "field": "order", "op": "min" });
        let facet = json!({ "field": "panel", "type": "nominal", "title": null, "sort": sort, "header": { "labelLimit": 0 } });
        json!({ "facet": facet, "columns": 2, "spec": { "width": 150, "height": SMALL_PANEL, "layer": layers } })
    } else {
        json!({ "width": 300, "height": LARGE_PANEL, "layer": layers })
    };
    file(&chart.title, &chart.notes, &view, &rows)
}

fn layers(chart: &Chart) -> Vec<Value> {
    let is_numeric = chart.x.categories.is_empty();
    let mut points = chart.curves.iter().flat_map(|curve| &curve.points);
    let mut layers = Vec::new();

    for &(start, end) in &chart.shaded {
        let [from, to] = [start, end].map(|time| json!({ "datum": chart.x.in_unit(time) }));
        let mark = json!({
            "type": "rect", "fill": FAULT_FILL, "fillOpacity": 0.25, "stroke": FAULT_EDGE, "strokeWidth": 0.8, "strokeDash": [2, 2],
        });
        layers.push(json!({ "transform": once(), "mark": mark, "encoding": { "x": from, "x2": to } }));
    }

    if points.any(|point| point.interval.is_some()) {
        let band = is_numeric.then(|| json!({ "type": "area", "opacity": chart.band_opacity() }));
        for mark in band.into_iter().chain(chart.has_markers.then(|| json!({ "type": "rule" }))) {
            let mut intervals = layer(chart, mark, "low", None);
            intervals["encoding"]["y2"] = json!({ "field": "high" });
            layers.push(intervals);
        }
    }

    if is_numeric {
        // The legend would apply dashes to the outlines of markers, whose shapes already tell the curves apart.
        let dashes = (!chart.has_markers).then_some("strokeDash");
        layers.push(layer(chart, json!({ "type": "line", "order": false }), "y", dashes));
    }
    if chart.has_markers {
        for (is_filled, filter) in [(true, "isValid(datum.low)"), (false, "!isValid(datum.low)")] {
            let mut mark = json!({ "type": "point", "filled": is_filled, "size": 45, "opacity": 1 });
            if !is_filled {
                // The white inside covers the line, which would otherwise fill so small a marker.
                mark["fill"] = json!("white");
                mark["strokeWidth"] = json!(1.2);
            }
            let mut markers = layer(chart, mark, "y", Some("shape"));
            markers["transform"] = json!([{ "filter": filter }]);
            layers.push(markers);
        }
    }

    layers.extend(never_layers(chart));
    keep_first_titles(&mut layers);
    layers
}

/// Leaves the title of each axis in one layer, so that a user edits it in one place. The layers share their axes.
fn keep_first_titles(layers: &mut [Value]) {
    for axis in ["x", "y"] {
        let channels = layers.iter_mut().filter_map(|layer| layer["encoding"].get_mut(axis)?.as_object_mut());
        for channel in channels.filter(|channel| channel.contains_key("title")).skip(1) {
            channel.shift_remove("title");
        }
    }
}

/// Returns a transform that leaves one row of the data, so that each panel gets a mark once.
fn once() -> Value {
    json!([{ "aggregate": [{ "op": "count", "as": "rows" }] }])
}

/// Returns the layers of the infinite values: a row above the panel for each series that has some, and their label.
fn never_layers(chart: &Chart) -> Vec<Value> {
    let above = |pixels: usize| json!({ "value": -(pixels as f64) });
    let rows = chart.series_with_never();
    let Some(last) = rows.len().checked_sub(1) else { return Vec::new() };

    let mark = json!({ "type": "text", "text": "never", "align": "right", "fontSize": 10 });
    let encoding = json!({ "x": { "value": -7 }, "y": above(NEVER_GAP + last * NEVER_ROW / 2) });
    let mut layers = vec![json!({ "transform": once(), "mark": mark, "encoding": encoding })];

    for (row, series) in rows.into_iter().enumerate() {
        let mark = json!({ "type": "point", "filled": true, "size": 45, "opacity": 1 });
        let mut markers = layer(chart, mark, "y", chart.has_markers.then_some("shape"));
        let of_series = json!({ "field": "series", "equal": visible(&chart.series[series]) });
        markers["transform"] = json!([{ "filter": "datum.never" }, { "filter": of_series }]);
        markers["encoding"]["y"] = above(NEVER_GAP + row * NEVER_ROW);
        layers.push(markers);
    }
    layers
}

/// Returns a layer whose curves differ in colour, and in one more channel if there is one.
fn layer(chart: &Chart, mark: Value, y: &str, further_channel: Option<&str>) -> Value {
    let names: Vec<_> = chart.series.iter().map(|name| visible(name)).collect();
    let mut legend = names
        .iter()
        .any(|name| !name.is_empty())
        .then(|| json!({ "title": null, "orient": "bottom", "columns": 1, "symbolOpacity": 1, "labelLimit": 0 }));
    if let Some(legend) = legend.as_mut().filter(|_| !chart.has_markers) {
        legend["symbolType"] = json!("stroke");
    }
    let series = json!({ "field": "series", "type": "nominal", "legend": legend, "scale": { "domain": names } });

    let mut encoding = json!({ "x": channel("x", &chart.x), "y": channel(y, &chart.y), "color": series });
    encoding["y"]["title"] = json!(wrapped(&chart.y.title, panel_height(chart)));
    encoding["color"]["scale"]["range"] = STYLES.iter().map(|style| style.colour).collect();
    if let Some(channel) = further_channel {
        encoding[channel] = series;
    }
    if !chart.x.categories.is_empty() {
        encoding["xOffset"] = json!({ "field": "series", "sort": null });
    }
    Value::from_iter([("mark", mark), ("encoding", encoding)])
}

pub(super) fn of_heat_map(map: &HeatMap) -> String {
    let mut rows = Vec::new();
    for (y, cells) in map.y.categories.iter().zip(&map.cells).rev() {
        for (x, share) in map.x.categories.iter().zip(cells) {
            let value = share.map(|share| share * 100.0);
            rows.push(json!({ "x": visible(x), "y": visible(y), "value": value, "label": cell_label(*share) }));
        }
    }

    let scale = json!({ "scheme": "viridis", "domain": [0, 100] });
    let colour = json!({ "field": "value", "type": "quantitative", "title": map.quantity, "scale": scale });
    let cells = json!({ "mark": "rect", "encoding": { "color": colour } });

    let ink = json!({ "condition": { "test": "isValid(datum.value) && datum.value < 55", "value": "white" }, "value": "black" });
    let labels = json!({ "mark": "text", "encoding": { "text": { "field": "label" }, "color": ink } });

    let width = (map.x.categories.len() as f64 * text_width("100.0")).max(240.0);
    let encoding = json!({ "x": channel("x", &map.x), "y": channel("y", &map.y) });
    file(&map.title, &map.notes, &json!({ "width": width, "encoding": encoding, "layer": [cells, labels] }), &rows)
}
