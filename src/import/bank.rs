//! The meaning of the events of Jepsen's bank test: transfers between accounts, and reads of all accounts.
//!
//! A transfer becomes a transaction that subtracts from one account and adds to another. A read becomes a transaction
//! that reads every account in its result, which may be `{0 90, 1 110}`, `[90 110]` or `[[:r 0 90] [:r 1 110]]`.

use super::calls::ImportedCall;
use super::edn::{Edn, EdnForm};
use super::event::ImportedEvent;
use super::flaw::Flaw;
use super::imported::ObjectKind;
use super::keys::{Keying, integer, unanswered};
use super::teller::{Teller, still_open};
use partita_host::{Request, Value};
use partita_load::Outcome;

/// The bank operation that an event describes.
enum BankDeed {
    Transfer {
        from: EdnForm,
        to: EdnForm,
        amount: i64,
    },
    /// The accounts and their balances. Empty in an invocation.
    Read(Vec<(EdnForm, EdnForm)>),
}

/// Converts the calls to operations, and returns the keys of the accounts.
pub(super) fn operations(calls: &[ImportedCall], teller: &mut Teller<'_>) -> Result<Keying, Flaw> {
    let mut deeds = Vec::with_capacity(calls.len());
    for call in calls {
        let asked = deed(&call.asked)?;
        // Only the completion of a read lists its accounts.
        let answered = call.end.as_ref().map(|(_, end)| end).filter(|end| unanswered(end).is_none());
        let deed = match (answered, asked) {
            (Some(end), BankDeed::Read(_)) => deed(end)?,
            (_, asked) => asked,
        };
        deeds.push(deed);
    }
    let names = deeds.iter().flat_map(|deed| match deed {
        BankDeed::Transfer { from, to, .. } => vec![from, to],
        BankDeed::Read(balances) => balances.iter().map(|(account, _)| account).collect(),
    });
    let keys = Keying::named(names);
    for (call, deed) in calls.iter().zip(&deeds) {
        let (request, found) = deed.request(&keys)?;
        let outcome = match &call.end {
            None => still_open(),
            Some((_, end)) => unanswered(end).unwrap_or(Outcome::Ok(found)),
        };
        teller.add_operation(call, request, outcome);
    }
    Ok(keys)
}

fn deed(event: &ImportedEvent) -> Result<BankDeed, Flaw> {
    let value = event.value.untagged();
    match event.function.as_str() {
        "transfer" => {
            let Edn::Map(entries) = &value.value else { return Err(no_transfer(value)) };
            let field = |name: &str| {
                let is_it = |key: &EdnForm| matches!(&key.value, Edn::Keyword(it) | Edn::Text(it) if it == name);
                let entry = entries.as_chunks().0.iter().find(|[key, _]| is_it(key));
                entry.map(|[_, value]| value.clone()).ok_or_else(|| no_transfer(value))
            };
            Ok(BankDeed::Transfer { from: field("from")?, to: field("to")?, amount: integer(&field("amount")?)? })
        }
        "read" | "txn" => balances(value).map(BankDeed::Read),
        "" => Err(Flaw::new(event.at, "the event has no :f")),
        function => Err(Flaw::new(event.at, ObjectKind::Bank.lacks(&format!(":{function}")))),
    }
}

fn no_transfer(value: &EdnForm) -> Flaw {
    Flaw::new(value.at, format!("a transfer is a map, as in {{:from 0, :to 1, :amount 5}}, not {value}"))
}

/// Parses the result of a read into pairs of an account and its balance.
fn balances(value: &EdnForm) -> Result<Vec<(EdnForm, EdnForm)>, Flaw> {
    let of_part = |part: &EdnForm| match part.elements() {
        Some([_, account, balance]) => Some((account.clone(), balance.clone())),
        _ => None,
    };
    match &value.value {
        Edn::Nil => Ok(Vec::new()),
        Edn::Map(entries) => {
            Ok(entries.as_chunks().0.iter().map(|[key, value]| (key.clone(), value.clone())).collect())
        }
        Edn::Sequence(parts) if parts.iter().all(|part| of_part(part).is_some()) => {
            Ok(parts.iter().filter_map(of_part).collect())
        }
        Edn::Sequence(balances) => {
            let account = |(number, balance): (i64, &EdnForm)| {
                (EdnForm { at: balance.at, value: Edn::Integer(number) }, balance.clone())
            };
            Ok((0..).zip(balances).map(account).collect())
        }
        _ => Err(Flaw::new(value.at, format!("balances are expected here, as in {{0 90, 1 110}}, not {value}"))),
    }
}

impl BankDeed {
    /// Returns the request, and the value that it returns if it succeeds.
    fn request(&self, keys: &Keying) -> Result<(Request, Value), Flaw> {
        let balance = |balance: &EdnForm| match balance.value {
            Edn::Nil => Ok(Value::Nil),
            _ => integer(balance).map(Value::Int),
        };
        match self {
            Self::Transfer { from, to, amount } => {
                let taken = amount.checked_neg().ok_or_else(|| Flaw::new(from.at, "the amount is too large"))?;
                let add = |account: &EdnForm, delta| Ok(Request::Add { key: keys.of_name(account)?, delta });
                Ok((Request::Transaction(vec![add(from, taken)?, add(to, *amount)?]), Value::Answers(Vec::new())))
            }
            Self::Read(balances) => {
                let read = |(account, _): &(EdnForm, EdnForm)| Ok(Request::Read { key: keys.of_name(account)? });
                let parts = balances.iter().map(read).collect::<Result<_, _>>()?;
                let found = balances.iter().map(|(_, found)| balance(found)).collect::<Result<_, _>>()?;
                Ok((Request::Transaction(parts), Value::Answers(found)))
            }
        }
    }
}
