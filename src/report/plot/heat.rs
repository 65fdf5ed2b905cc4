//! Heat maps: a coloured cell for each combination of two values.

use super::axis::Axis;
use super::svg::{Anchor, Drawing, LINE, MARGIN, WIDTH, text_width, wrapped};

pub(super) struct HeatMap {
    pub(super) title: String,
    /// What the colours stand for.
    pub(super) quantity: String,
    /// The categories of the columns, and of the rows.
    pub(super) x: Axis,
    pub(super) y: Axis,
    /// The share in each cell, row by row; `None` where there is none.
    pub(super) cells: Vec<Vec<Option<f64>>>,
    pub(super) notes: Vec<String>,
}

/// The smallest height of a row, and of all rows.
const ROW: f64 = 20.0;
const HEIGHT: f64 = 150.0;
/// The room for the label of a row.
const ROW_LABEL: f64 = 110.0;
/// In how many steps the scale of colours is drawn.
const SCALE_STEPS: u32 = 20;

/// Five colours from low to high whose lightness rises evenly (after Matplotlib's viridis).
const SCALE: [(f64, f64, f64); 5] =
    [(68.0, 1.0, 84.0), (59.0, 82.0, 139.0), (33.0, 145.0, 140.0), (94.0, 201.0, 98.0), (253.0, 231.0, 37.0)];

impl HeatMap {
    pub(super) fn draw(&self) -> String {
        let mut drawing = Drawing::titled(&self.title);
        self.legend(&mut drawing);

        let height = HEIGHT.max(self.cells.len() as f64 * ROW);
        let floor = drawing.bottom + height;
        let y_title = wrapped(&self.y.title, height);
        let (row_labels, row_key) = self.y.category_labels(ROW_LABEL);
        let widest = row_labels.iter().map(|label| text_width(label)).fold(0.0, f64::max);
        let left = MARGIN + y_title.len() as f64 * LINE + widest + 10.0;
        let width = WIDTH - 2.0 * MARGIN - left;
        let cell = (width / self.x.categories.len() as f64, height / self.cells.len() as f64);

        for (row, (shares, label)) in self.cells.iter().zip(&row_labels).enumerate() {
            // The first row is the lowest, as on any other vertical axis.
            let top = floor - (row + 1) as f64 * cell.1;
            let baseline = top + cell.1 / 2.0 + 4.0;
            drawing.text((left - 6.0, baseline), Anchor::End, "label", label);

            for (column, share) in shares.iter().enumerate() {
                let x = left + column as f64 * cell.0;
                let (colour, class) = share.map_or(("#eee".to_owned(), "label"), colour);
                drawing.rectangle((x, top), cell, "cell", &colour);
                if cell.0 > text_width("100.0") {
                    drawing.text((x + cell.0 / 2.0, baseline), Anchor::Middle, class, &cell_label(*share));
                }
            }
        }

        let columns = self.x.horizontal_ticks(width);
        for (place, label) in &columns.ticks {
            drawing.tick_label((left + place * width, floor + 4.0), columns.are_upright, label);
        }
        drawing.upright(floor - height / 2.0, &y_title);
        drawing.bottom = floor + 22.0 + columns.extra_height();
        drawing.axis_title(left, &self.x.title);
        drawing.finish(columns.key.iter().chain(&row_key).chain(&self.notes))
    }

    fn legend(&self, drawing: &mut Drawing) {
        let top = drawing.bottom;
        let left = WIDTH / 2.0;
        let step = 7.0;
        for number in (0..SCALE_STEPS).map(f64::from) {
            let share = (number + 0.5) / f64::from(SCALE_STEPS);
            drawing.rectangle((left + number * step, top + 2.0), (step, 11.0), "scale", &colour(share).0);
        }

        drawing.text((MARGIN, top + 12.0), Anchor::Start, "label", &self.quantity);
        drawing.text((left - 4.0, top + 12.0), Anchor::End, "label", "0");
        drawing.text((left + f64::from(SCALE_STEPS) * step + 4.0, top + 12.0), Anchor::Start, "label", "100");
        drawing.bottom += LINE + 8.0;
    }
}

/// Prints the share of a cell in percent. It is rounded down, so that only all of the runs read as 100.
pub(super) fn cell_label(share: Option<f64>) -> String {
    share.map_or("-".to_owned(), |share| format!("{:.1}", libm::floor(share * 1e3 + 1e-9) / 10.0))
}

/// Returns the colour of a share, and the CSS class of text that is legible on it.
fn colour(share: f64) -> (String, &'static str) {
    let place = share.clamp(0.0, 1.0) * (SCALE.len() - 1) as f64;
    let below = (place as usize).min(SCALE.len() - 2);
    let (from, to, part) = (SCALE[below], SCALE[below + 1], place - below as f64);
    let mix = |from: f64, to: f64| libm::round(from + (to - from) * part) as u8;
    let (red, green, blue) = (mix(from.0, to.0), mix(from.1, to.1), mix(from.2, to.2));
    (format!("#{red:02x}{green:02x}{blue:02x}"), if share < 0.55 { "light" } else { "label" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colours_go_from_dark_to_light() {
        assert_eq!(colour(0.0), ("#440154".to_owned(), "light"));
        assert_eq!(colour(0.5), ("#21918c".to_owned(), "light"));
        assert_eq!(colour(1.0), ("#fde725".to_owned(), "label"));
    }
}
