//! `partita history --report`: the witnesses of a judged file for its page.

use std::collections::BTreeSet;
use std::path::Path;

use partita_check::Consistent;
use partita_check::finding::Witness;
use partita_host::Request;
use partita_import::Imported;
use partita_report::RecordedPage;

use super::judged::{Judged, Said};
use super::told::hints;

/// A page defines all objects of a file that has at most this many, and otherwise those of the witnesses.
const FEW_OBJECTS: usize = 12;

pub(super) fn page(path: &Path, judged: &Judged, property: &str, is_about_real_time: bool) -> String {
    let (summary, anomalies) = match &judged.said {
        Said::Transactions(judgement) => {
            (Some(format!("The history is {}", judgement.summary())), judgement.witnesses())
        }
        Said::Operations { answer: Consistent::Yes(remark), .. } => {
            (remark.as_ref().map(ToString::to_string), Vec::new())
        }
        Said::Operations { answer: Consistent::Unknown { why }, .. } => (Some(why.clone()), Vec::new()),
        Said::Operations { answer: Consistent::No { anomaly, explanation, operations }, prefix } => {
            let witness = Witness {
                anomaly: anomaly.clone(),
                operations: operations.clone(),
                prefix: prefix.clone(),
                ..Witness::default()
            };
            (None, vec![(witness.with_parts_of_elements(&judged.imported.history), explanation.to_string())])
        }
    };

    let mut notes = Vec::from_iter(judged.vacuous.clone().or(summary));
    notes.extend(names_of_objects(&judged.imported, &anomalies));
    notes.extend(hints(judged).map(str::to_owned));

    let file = &path.display().to_string();
    RecordedPage {
        file,
        imported: &judged.imported,
        property,
        verdict: judged.word(),
        notes,
        anomalies,
        is_about_real_time,
    }
    .html()
}

/// Says which of the file's keys the objects of the witnesses stand for.
fn names_of_objects(imported: &Imported, anomalies: &[(Witness, String)]) -> Option<String> {
    // An explanation may name further objects that fail, so a few objects are all defined.
    let defines_all = imported.names.len() <= FEW_OBJECTS && !anomalies.is_empty();
    let mut keys: BTreeSet<_> = imported.names.keys().copied().filter(|_| defines_all).collect();
    for &operation in anomalies.iter().flat_map(|(witness, _)| &witness.operations) {
        match &imported.history.operations[operation].request {
            Request::Transaction(parts) => keys.extend(parts.iter().filter_map(Request::key)),
            request => keys.extend(request.key()),
        }
    }

    let names: Vec<_> =
        keys.iter().filter_map(|key| Some(format!("{key} is {}", imported.names.get(key)?))).collect();
    (!names.is_empty()).then(|| format!("Here {}.", names.join(", ")))
}
