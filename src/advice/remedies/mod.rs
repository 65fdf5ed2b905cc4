//! The search for remedies: changes of a refuted scenario under which its hypothesis holds.
//!
//! [`Inquiry`] chooses how changes are judged: by more seeds ([`RemedySearch`]), by hunts ([`repair`]) or by reviews ([`design`]). All
//! three pass each change through the `gate`, and report it as a [`Row`].
mod avoided;
mod baseline;
mod budget;
mod candidates;
mod change;
mod closest;
pub mod design;
mod driver;
mod gate;
mod inquiry;
mod measures;
mod merit;
mod pairing;
mod path;
mod patience;
mod plan;
mod price;
mod redesign;
pub mod repair;
mod result;
mod row;
mod search;
mod shared_callees;
mod shortlist;
mod spares;
mod strain;
mod trial;
mod validation;
mod values;

pub use avoided::Avoided;
pub use budget::{SearchBudget, SearchEnd};
pub use change::{Action, Change, Edit, differences, is_within, kind_of, set};
pub use driver::Search;
pub use gate::Regression;
pub use inquiry::{Advice, FollowedDesign, Inquirer, Inquiry};
pub use measures::{Measure, Reach, Technique};
pub use price::{BrokenCheck, Cost, Price, price_of};
pub use redesign::Redesign;
pub use result::{Control, Judge, Remedies};
pub use row::{Harm, HuntResult, Label, Miss, NearMiss, ReplayEvidence, ReviewEvidence, Row, RowHunt, SeedEvidence};
pub use search::{ENOUGH_SEEDS, RemedySearch};
pub use strain::Strain;
pub use trial::{FailingFile, Outcome, Trial};
pub use validation::{LongerRun, LongerTest, Validation};
