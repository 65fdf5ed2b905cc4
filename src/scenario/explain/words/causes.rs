//! The explanation of a finding together with its causes.

use partita_check::finding::{Finding, Link, Text, text};

use crate::explain::cause::finding::{Cause, ConsumerEvent, Origin, RequestAccount};
use crate::explain::words::writes::{self, services};
use crate::judge::endings::shown_in_epilogue;

/// Returns the checker's explanation, followed by the causes. An account of requests is left out, because it is a separate
/// paragraph.
pub(crate) fn explanation(finding: &Finding, causes: &[Cause]) -> Text {
    let with_loss = |(place, seen): (usize, &Text)| {
        seen.clone().then(causes.iter().find_map(|cause| match cause {
            Cause::LostWrite { explanation, .. } if *explanation == place => Some(lost_write(cause)),
            _ => None,
        }))
    };
    let has_account = causes.iter().any(|cause| matches!(cause, Cause::Requests(_)));
    let (election, others): (Vec<_>, Vec<_>) =
        causes.iter().partition(|it| matches!(it, Cause::FirstElection { .. }));
    // The first election comes first, so that a short report does not cut it off. An account mentions it itself.
    let election = election.into_iter().filter(|_| !has_account).map(closing_sentences);
    let seen = finding.explanations().enumerate().map(with_loss);
    Text::paragraph(election.chain(seen).chain(others.into_iter().map(closing_sentences)))
}

/// Adds to an account of requests what their trees do not show: the operations that never started, and the first election.
pub(crate) fn completed(account: RequestAccount, finding: &Finding, election: Option<&Cause>) -> RequestAccount {
    let unstarted = Some(finding.witness.never_started).filter(|&count| count > 0);
    let unstarted = unstarted.map(|count| text!("{} never got a session.", Text::count(count, "further operation")));
    let advice = election.map(|_| text!("All failures lie in the first election; \"warm_up\" leaves it out."));
    RequestAccount { sentences: account.sentences.then(unstarted).then(advice), ..account }
}

fn lost_write(cause: &Cause) -> Text {
    let Cause::LostWrite { loss, record, .. } = cause else { return Text::default() };
    writes::loss(loss.as_ref(), record.clone())
}

/// Returns the links of a witness. The link of a lost write also names the clocks that ordered it before an older write.
pub(crate) fn links(finding: &Finding, causes: &[Cause]) -> Vec<Link> {
    let inversions = causes.iter().flat_map(|cause| if let Cause::ClockOrder(all) = cause { &all[..] } else { &[] });
    let with_cause = |link: &Link| {
        let inversion = inversions.clone().find(|it| link.kind == "lost" && it.write == Some(link.from));
        Link { words: link.words.clone().then(inversion.map(writes::clock_inversion)), ..link.clone() }
    };
    finding.witness.links.iter().map(with_cause).collect()
}

/// Returns the sentences that a cause adds at the end of an explanation.
fn closing_sentences(cause: &Cause) -> Text {
    match cause {
        Cause::Requests(_) | Cause::LostWrite { .. } | Cause::Shortfall { .. } => Text::default(),
        Cause::FirstElection { service, at } => text!(
            "All failures lie in the first election of {}, which ended at {}; \"warm_up\" leaves it out.",
            Text::service(service),
            at
        ),
        Cause::BatchJob(account) => account.sentences.clone(),
        Cause::Wait { sentences, .. } | Cause::Record(sentences) => sentences.clone(),
        Cause::ConsumerEvents { service, counts } => {
            let events = counts.iter().map(|&(event, count)| Text::count(count, noun(event)));
            text!("In the whole run, {} had {}.", Text::service(service), Text::list(events, counts.len()))
        }
        Cause::LateWrites { writes, obstacle } => writes::obstacle(obstacle, *writes),
        Cause::DoubledWrite(duplication) => {
            writes::duplication(duplication).then(duplication.is_in_epilogue.then(shown_in_epilogue))
        }
        Cause::ClockOrder(inversions) => inversions.first().map(writes::clock_inversion).into(),
        Cause::Origin(it) => origin(it),
        Cause::PartialOperation { fates, is_unfinished } => {
            Text::paragraph(fates.iter().map(|(store, fate, record)| writes::fate(store, *fate).then(record)))
                .then(is_unfinished.then_some("Its work was still in a queue or under way at the end."))
        }
    }
}

const fn noun(event: ConsumerEvent) -> &'static str {
    match event {
        ConsumerEvent::Rebalance => "rebalance",
        ConsumerEvent::SlowBatch => "`max_poll` timeout",
        ConsumerEvent::RefusedCommit => "refused commit",
    }
}

fn origin(origin: &Origin) -> Text {
    match origin {
        Origin::InFrontOf { resent: Some(resent), .. } => writes::resent(resent),
        Origin::InFrontOf { suspects, innocent, is_of_lost_writes, .. } => {
            let (suspects, innocent) = (services(suspects, " or "), services(innocent, " and "));
            match is_of_lost_writes {
                true => text!("It began in {}: no write that was acknowledged by {} is lost.", suspects, innocent),
                false => text!("It began in {}: the answers that came from {} were correct.", suspects, innocent),
            }
        }
        Origin::SameAnswers { store } => {
            text!("It began in {}, which gave these answers itself.", Text::service(store))
        }
        Origin::Store { store, causes } => {
            let causes = causes.iter().map(|cause| lost_write(cause).then(closing_sentences(cause)));
            text!("It began in {}, whose own history has the violation too.", Text::service(store))
                .then(Text::paragraph(causes))
        }
    }
}
