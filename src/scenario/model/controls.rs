//! The controls that a scenario offers its reader.

/// A setting of a scenario that a reader can adjust.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Control {
    /// Its label.
    pub title: String,
    /// Its type.
    pub kind: ControlKind,
    /// The JSON Pointers of the values that it sets, all to the same value.
    pub at: Vec<String>,
    /// Its possible settings, in order; a switch has "off" and "on".
    pub settings: Vec<Setting>,
    /// The index of the file's current setting.
    pub now: usize,
}

/// The type of a control.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ControlKind {
    /// One of several values.
    Choice,
    /// Numbers in ascending order.
    Slider,
    /// A value that is present or absent.
    Switch,
}

/// One of the values that a control can have.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Setting {
    /// Its label.
    pub label: String,
    /// The value as a JSON string; `null` if it is absent.
    pub json: String,
}

impl Control {
    /// Returns the changes that select a setting, for [`Document::set_all`](crate::Document::set_all); none for the current
    /// setting.
    pub fn changes(&self, setting: usize) -> impl Iterator<Item = (&str, &str)> {
        let setting = self.settings.get(setting).filter(|_| setting != self.now);
        setting
            .into_iter()
            .flat_map(|setting| self.at.iter().map(|pointer| (pointer.as_str(), setting.json.as_str())))
    }

    /// Returns the first or the last setting, whichever is farther from the current one.
    pub const fn far_end(&self) -> usize {
        let last = self.settings.len().saturating_sub(1);
        if self.now * 2 > last { 0 } else { last }
    }
}
