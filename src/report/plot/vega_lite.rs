//! Plots as Vega-Lite specifications that contain their data.
//!
//! Users' text occurs only in titles and in the values of the data, and never in a field name or an expression.

use serde_json::{Value, json};

use crate::kernel::stable_hash_str;

use super::super::values::digest;
use super::super::visible;
use super::axis::Axis;
use super::chart::{Chart, Point};
use super::heat::HeatMap;
use super::svg::{STYLES, WIDTH, wrapped};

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

    let scale = json!({ "type": if axis.is_logarithmic { "log" } else { "linear" }, "domain": [axis.low, axis.high], "clamp": true });
    json!({ "field": field, "type": "quantitative", "title": axis.title, "scale": scale })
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
        let facet =
            json!({ "field": "panel", "type": "nominal", "title": null, "sort": { "field": "order", "op": "min" } });
        json!({ "facet": facet, "columns": 2, "spec": { "width": 150, "height": 115, "layer": layers } })
    } else {
        json!({ "width": 300, "height": 190, "layer": layers })
    };
    file(&chart.title, &chart.notes, &view, &rows)
}

fn layers(chart: &Chart) -> Vec<Value> {
    let is_numeric = chart.x.categories.is_empty();
    let points = chart.curves.iter().flat_map(|curve| &curve.points);
    let mut layers = Vec::new();

    for &(start, end) in &chart.shaded {
        let [from, to] = [start, end].map(|time| json!({ "datum": chart.x.in_unit(time) }));
        let mark = json!({ "type": "rect", "color": "black", "stroke": "black", "opacity": 0.09 });
        // One row is left of the data, so that each panel gets one rectangle.
        let once = json!([{ "aggregate": [{ "op": "count", "as": "rows" }] }]);
        layers.push(json!({ "transform": once, "mark": mark, "encoding": { "x": from, "x2": to } }));
    }

    if points.clone().any(|point| point.interval.is_some()) {
        let band = is_numeric.then(|| json!({ "type": "area", "opacity": 0.2 }));
        for mark in band.into_iter().chain(chart.has_markers.then(|| json!({ "type": "rule" }))) {
            let mut intervals = layer(chart, mark, "low", None);
            intervals["encoding"]["y2"] = json!({ "field": "high" });
            layers.push(intervals);
        }
    }

    if is_numeric {
        layers.push(layer(chart, json!({ "type": "line", "order": false }), "y", Some("strokeDash")));
    }
    if chart.has_markers {
        for (is_filled, filter) in [(true, "isValid(datum.low)"), (false, "!isValid(datum.low)")] {
            let mut markers =
                layer(chart, json!({ "type": "point", "filled": is_filled, "opacity": 1 }), "y", Some("shape"));
            markers["transform"] = json!([{ "filter": filter }]);
            layers.push(markers);
        }
    }

    if points.clone().any(|point| point.y.is_infinite()) {
        let mut crosses = layer(chart, json!({ "type": "text", "text": "×" }), "y", None);
        crosses["transform"] = json!([{ "filter": "datum.never" }]);
        crosses["encoding"]["y"] = json!({ "value": 0 });
        layers.push(crosses);
    }
    layers
}

/// Returns a layer whose curves differ in colour, and in one more channel if there is one.
fn layer(chart: &Chart, mark: Value, y: &str, further_channel: Option<&str>) -> Value {
    let names: Vec<_> = chart.series.iter().map(|name| visible(name)).collect();
    let mut legend = names
        .iter()
        .any(|name| !name.is_empty())
        .then(|| json!({ "title": null, "orient": "bottom", "columns": 1, "symbolOpacity": 1 }));
    if let Some(legend) = legend.as_mut().filter(|_| !chart.has_markers) {
        legend["symbolType"] = json!("stroke");
    }
    let series = json!({ "field": "series", "type": "nominal", "legend": legend, "scale": { "domain": names } });

    let mut encoding = json!({ "x": channel("x", &chart.x), "y": channel(y, &chart.y), "color": series });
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
            rows.push(json!({ "x": visible(x), "y": visible(y), "value": share.map(|share| share * 100.0) }));
        }
    }

    let scale = json!({ "scheme": "viridis", "domain": [0, 100] });
    let colour = json!({ "field": "value", "type": "quantitative", "title": map.quantity, "scale": scale });
    let encoding = json!({ "x": channel("x", &map.x), "y": channel("y", &map.y), "color": colour });
    file(&map.title, &[], &json!({ "width": 240, "mark": "rect", "encoding": encoding }), &rows)
}
