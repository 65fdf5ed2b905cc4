//! The explanation of a finding together with its causes.

use partita_check::finding::{Finding, Link, Text, text};

use super::writes::{self, services};
use super::{load, messages, nodes, reads, requests, time, weaknesses};
use crate::explain::facts::chain::{Cause, Chain, Origin};

/// Names the weaknesses of the design. The text is empty if the run shows none.
pub(crate) fn weakness(Chain(causes): &Chain) -> Text {
    causes.iter().find(|cause| matches!(cause, Cause::Weaknesses(_))).map(sentences).into()
}

/// Says why the operations of clients were unanswered, late or degraded.
pub(crate) fn account(causes: &Chain) -> Option<Text> {
    let requests = causes.0.iter().find(|cause| matches!(cause, Cause::Requests(_)))?;
    let has_election = causes.0.iter().any(|cause| matches!(cause, Cause::FirstElection(..)));
    Some(
        weakness(causes)
            .then(sentences(requests))
            .then(has_election.then_some("All failures lie in the first election; \"warm_up\" leaves it out.")),
    )
}

/// Returns the checker's explanation with all causes except the [`account`], which is a separate paragraph.
pub(crate) fn explanation(finding: &Finding, chain @ Chain(causes): &Chain) -> Text {
    let mut text = Text::default();

    // Weaknesses and the first election come first, so that a short report does not cut them off. An account has them itself.
    if !causes.iter().any(|cause| matches!(cause, Cause::Requests(_))) {
        let election = causes.iter().find(|cause| matches!(cause, Cause::FirstElection(..)));
        text = weakness(chain).then(election.map(sentences));
    }

    for (place, seen) in finding.explanations().enumerate() {
        let loss = causes
            .iter()
            .find(|cause| matches!(cause, Cause::LostWrite { explanation, .. } if *explanation == place));
        text = text.then(seen).then(loss.map(sentences));
    }

    let rest = causes.iter().filter(|cause| {
        !matches!(
            cause,
            Cause::Weaknesses(_) | Cause::Requests(_) | Cause::FirstElection(..) | Cause::LostWrite { .. }
        )
    });
    text.then(Text::paragraph(rest.map(sentences)))
}

/// Returns the links of a witness. The link of a lost write also names the clocks that ordered it before an older write.
pub(crate) fn links(finding: &Finding, Chain(causes): &Chain) -> Vec<Link> {
    let inversions = causes.iter().flat_map(|cause| if let Cause::ClockOrder(all) = cause { &all[..] } else { &[] });
    let with_cause = |link: &Link| {
        let inversion = inversions.clone().find(|it| link.kind == "lost" && it.write == Some(link.from));
        Link { words: link.words.clone().then(inversion.map(writes::clock_inversion)), ..link.clone() }
    };
    finding.witness.links.iter().map(with_cause).collect()
}

fn paragraph(chain: &Chain) -> Text {
    Text::paragraph(chain.0.iter().map(sentences))
}

fn sentences(cause: &Cause) -> Text {
    match cause {
        Cause::Weaknesses(found) => weaknesses::sentences(found),
        Cause::Failure(cause) => requests::sentences(cause),
        Cause::Time(cause) => time::sentences(cause),
        Cause::Load(cause) => load::sentences(cause),
        Cause::Message(cause) => messages::sentences(cause),
        Cause::Node(cause) => nodes::sentences(cause),
        Cause::Read(cause) => reads::sentences(cause),
        Cause::Write(cause) => writes::sentences(cause),
        Cause::Requests(causes) => paragraph(causes),
        Cause::Lesser(causes) => paragraph(causes).aside(),
        Cause::FirstElection(service, at) => text!(
            "All failures lie in the first election of {}, which ended at {}; \"warm_up\" leaves it out.",
            service,
            at
        ),
        Cause::LostWrite { loss, behind, .. } => writes::loss(loss.as_ref(), paragraph(behind)),
        Cause::ClockOrder(inversions) => inversions.first().map(writes::clock_inversion).into(),
        Cause::StuckCalls(_) => Text::default(),
        Cause::Origin(it) => origin(it),
        Cause::Check(finding, causes) => explanation(finding, causes),
    }
}

fn origin(origin: &Origin) -> Text {
    match origin {
        Origin::InFrontOf { resent: Some(resent), .. } => writes::resent(resent),
        Origin::InFrontOf { suspects, innocent, is_of_lost_writes, .. } => {
            let suspects = services(suspects, " or ");
            let innocent = services(innocent, " and ");
            match is_of_lost_writes {
                true => text!("It began in {}: no write that was acknowledged by {} is lost.", suspects, innocent),
                false => text!("It began in {}: the answers that came from {} were correct.", suspects, innocent),
            }
        }
        Origin::SameAnswers { store } => {
            text!("It began in {}, which gave these answers itself.", Text::service(store))
        }
        Origin::Store { store, causes } => {
            text!("It began in {}, whose own history has the violation too.", Text::service(store))
                .then(paragraph(causes))
        }
    }
}
