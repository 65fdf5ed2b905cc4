//! The field `expected_verdict`.

use partita_check::Class;

use crate::model::expected_verdict::ExpectedVerdict;
use crate::reader::input::{Fields, either, object, one_of};

/// Reads `expected_verdict`. Its default is left out of the resolved scenario, so that files without the field keep their hashes.
pub(crate) fn read_expected_verdict(fields: &mut Fields<'_>) -> ExpectedVerdict {
    let verdicts = one_of([
        ("holds", ExpectedVerdict::Holds),
        ("refuted", ExpectedVerdict::Refuted(None)),
        ("inconclusive", ExpectedVerdict::Inconclusive),
    ]);
    let with_class = object(|fields| {
        let classes = [Class::Crash, Class::Safety, Class::Liveness, Class::Availability, Class::Latency];
        let classes = one_of(classes.map(|class| (class.name(), class)));
        let class = fields.required("refuted", "The class of the refutation.", classes);
        Some(ExpectedVerdict::Refuted(Some(class?)))
    });
    let doc = "The verdict with which the scenario passes in `partita suite`; by default `holds`. Other commands ignore it.";
    fields.maybe("expected_verdict", doc, either(verdicts, with_class)).flatten().unwrap_or_default()
}
