//! The texts read from one key, and the writes and appends that can produce them.
//!
//! Only the prefixes of texts that were read matter. Each starts empty or with a written text, and grows by appends.
//! These prefixes are the nodes of a graph, and the appends are its edges. All other texts collapse into one state,
//! because no read returns them and no append turns them into a text that is read.
//!
//! If every node but the empty text has a single incoming edge, each text that was read can be built in only one way.
//! An append with a unique text and a single edge then behaves like a compare-and-set.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::StoredText;
use partita_host::{Request, Value};
use partita_kernel::Gather;
use partita_load::{Operation, Outcome};

/// The node of the empty text.
pub(super) const EMPTY: u32 = 0;
/// The node for all texts that lead to no text that was read.
pub(super) const UNREAD: u32 = u32::MAX;

/// The result of a read, located in the graph.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum FoundText {
    Node(u32),
    /// The text can be built only with an operation that failed.
    Aborted,
    /// No sequence of operations builds the text.
    Garbage,
}

/// The effect of appending one particular text.
#[derive(Clone, Debug, Default)]
pub(super) struct Appended {
    pub(super) is_empty: bool,
    /// Maps the node before the append to the node after it.
    pub(super) edges: BTreeMap<u32, u32>,
    /// Whether the append must take effect at its only edge.
    pub(super) is_placed: bool,
}

/// The texts of one key. The history has a number for each text.
#[derive(Clone, Debug, Default)]
pub(super) struct KeyTexts {
    /// For each node, a text that was read and the length of the prefix that the node stands for.
    nodes: Vec<(Arc<str>, usize)>,
    pub(super) read: BTreeMap<i64, FoundText>,
    /// The node that each write leads to, if it leads to a text that was read.
    pub(super) written: BTreeMap<i64, u32>,
    pub(super) appended: BTreeMap<i64, Appended>,
}

impl KeyTexts {
    pub(super) fn new(operations: &[&Operation], text: &impl Fn(i64) -> String) -> Self {
        let happened: Vec<&Operation> =
            operations.iter().copied().filter(|operation| !matches!(operation.outcome, Outcome::Fail(_))).collect();
        let mut texts = TextGraph::new(&happened, text).texts();
        if happened.len() < operations.len() && texts.read.values().any(|&found| found == FoundText::Garbage) {
            let with_failed = TextGraph::new(operations, text).texts();
            for (number, found) in &mut texts.read {
                if *found == FoundText::Garbage && with_failed.read.get(number) != Some(&FoundText::Garbage) {
                    *found = FoundText::Aborted;
                }
            }
        }
        texts
    }

    pub(super) fn text(&self, node: u32) -> StoredText {
        StoredText { node, begins: self.nodes.get(node as usize).cloned().unwrap_or_default() }
    }
}

/// Distinct texts, sorted.
#[derive(Default)]
struct Pieces {
    texts: Vec<Arc<str>>,
    /// For each text, the index of the longest other text that is a prefix of it.
    beginnings: Vec<Option<usize>>,
    longest: usize,
}

impl Pieces {
    fn new(texts: BTreeSet<Arc<str>>) -> Self {
        let texts: Vec<Arc<str>> = texts.into_iter().collect();
        let (mut beginnings, mut chain) = (Vec::with_capacity(texts.len()), Vec::<usize>::new());
        for (place, text) in texts.iter().enumerate() {
            while chain.last().is_some_and(|&last| !text.starts_with(&*texts[last])) {
                chain.pop();
            }
            beginnings.push(chain.last().copied());
            chain.push(place);
        }
        let longest = texts.iter().map(|text| text.len()).max().unwrap_or(0);
        Self { texts, beginnings, longest }
    }

    /// Returns the indices of the pieces that are prefixes of `text`, the longest first.
    fn beginning(&self, text: &str) -> impl Iterator<Item = usize> {
        // Every such piece is a prefix of the last piece that sorts no later than `text`.
        let last = self.texts.partition_point(|piece| **piece <= *text).checked_sub(1);
        let chain = std::iter::successors(last, |&place| self.beginnings[place]);
        chain.filter(move |&place| text.starts_with(&*self.texts[place]))
    }
}

/// An append, or a write (`None`), that leads to a node.
struct TextEdge {
    from: u32,
    to: u32,
    piece: Option<usize>,
}

/// The graph of the ways to build the texts that were read.
struct TextGraph {
    read: BTreeMap<i64, Arc<str>>,
    written: BTreeMap<i64, Arc<str>>,
    appended: BTreeMap<i64, Arc<str>>,
    appends: Pieces,
    /// How many operations append each piece.
    appenders: Vec<usize>,
    nodes: Vec<(Arc<str>, usize)>,
    edges: Vec<TextEdge>,
    /// The node of each text that was read and can be built.
    made: BTreeMap<Arc<str>, u32>,
}

impl TextGraph {
    fn new(operations: &[&Operation], text: &impl Fn(i64) -> String) -> Self {
        let (mut read, mut written, mut appended) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        for operation in operations {
            let (texts, number) = match (&operation.request, &operation.outcome) {
                (_, Outcome::No(_)) => continue,
                (Request::Read { .. }, Outcome::Ok(Value::Int(number))) => (&mut read, number),
                (Request::Write { value: Value::Int(number), .. }, _) => (&mut written, number),
                (Request::Append { element, .. }, _) => (&mut appended, element),
                _ => continue,
            };
            texts.entry(*number).or_insert_with(|| Arc::from(text(*number)));
        }
        let distinct =
            |texts: &BTreeMap<i64, Arc<str>>| texts.values().filter(|text| !text.is_empty()).cloned().gather();
        let appends = Pieces::new(distinct(&appended));
        let mut appenders = vec![0; appends.texts.len()];
        for operation in operations {
            if let (Request::Append { element, .. }, false) =
                (&operation.request, matches!(operation.outcome, Outcome::No(_)))
                && let Ok(piece) = appends.texts.binary_search(&appended[element])
            {
                appenders[piece] += 1;
            }
        }
        let writes = Pieces::new(distinct(&written));
        let nodes = vec![(Arc::default(), 0)];
        let (edges, made) = (Vec::new(), BTreeMap::new());
        let mut graph = Self { read, written, appended, appends, appenders, nodes, edges, made };
        graph.grow(&writes);
        graph
    }

    /// Builds the nodes and edges. Texts are visited in sorted order, so the nodes of the prefix shared with the
    /// previous text exist already.
    fn grow(&mut self, writes: &Pieces) {
        let read: BTreeSet<Arc<str>> = self.read.values().cloned().gather();
        let mut before: Arc<str> = Arc::default();
        // The nodes of the current text's prefixes, by length.
        let mut nodes = BTreeMap::from([(0, EMPTY)]);
        for text in read {
            let common = before.bytes().zip(text.bytes()).take_while(|(one, other)| one == other).count();
            nodes.split_off(&(common + 1));
            let node = |graph: &mut Self, nodes: &mut BTreeMap<usize, u32>, length: usize| {
                *nodes.entry(length).or_insert_with(|| {
                    graph.nodes.push((Arc::clone(&text), length));
                    u32::try_from(graph.nodes.len() - 1).expect("no more than there are bytes in a file that is read")
                })
            };
            for write in writes.beginning(&text) {
                let length = writes.texts[write].len();
                if length > common {
                    let to = node(self, &mut nodes, length);
                    self.edges.push(TextEdge { from: EMPTY, to, piece: None });
                }
            }
            // No append from a shorter prefix reaches beyond the shared part.
            let mut next = nodes.range((common + 1).saturating_sub(self.appends.longest)..).next();
            while let Some((&length, &from)) = next {
                let pieces: Vec<usize> = match text.get(length..) {
                    Some(rest) => self.appends.beginning(rest).collect(),
                    None => Vec::new(),
                };
                for piece in pieces {
                    let to = length + self.appends.texts[piece].len();
                    if to > common {
                        let to = node(self, &mut nodes, to);
                        self.edges.push(TextEdge { from, to, piece: Some(piece) });
                    }
                }
                next = nodes.range(length + 1..).next();
            }
            if let Some(&node) = nodes.get(&text.len()) {
                self.made.insert(Arc::clone(&text), node);
            }
            before = text;
        }
    }

    /// Returns for each node whether it leads to a text that was read.
    fn lead_on(&mut self) -> Vec<bool> {
        self.edges.sort_unstable_by_key(|edge| edge.to);
        let mut leads = vec![false; self.nodes.len()];
        let mut open: Vec<u32> = self.made.values().copied().collect();
        while let Some(node) = open.pop() {
            if std::mem::replace(&mut leads[node as usize], true) {
                continue;
            }
            let first = self.edges.partition_point(|edge| edge.to < node);
            open.extend(self.edges[first..].iter().take_while(|edge| edge.to == node).map(|edge| edge.from));
        }
        leads
    }

    fn texts(mut self) -> KeyTexts {
        let leads = self.lead_on();
        self.edges.retain(|edge| leads[edge.to as usize]);
        let is_made_in_one_way = self.edges.windows(2).all(|pair| pair[0].to != pair[1].to);
        let mut of_piece: Vec<BTreeMap<u32, u32>> = vec![BTreeMap::new(); self.appends.texts.len()];
        for edge in &self.edges {
            if let Some(piece) = edge.piece {
                of_piece[piece].insert(edge.from, edge.to);
            }
        }
        let appended = |text: &Arc<str>| match self.appends.texts.binary_search(text) {
            Err(_) => Appended { is_empty: true, ..Appended::default() },
            Ok(piece) => {
                let edges = of_piece[piece].clone();
                let is_placed = is_made_in_one_way && edges.len() == 1 && self.appenders[piece] == 1;
                Appended { is_empty: false, edges, is_placed }
            }
        };
        let starts: BTreeMap<&str, u32> = self
            .edges
            .iter()
            .filter(|edge| edge.piece.is_none())
            .filter_map(|edge| {
                let (text, length) = &self.nodes[edge.to as usize];
                Some((text.get(..*length)?, edge.to))
            })
            .chain([("", EMPTY)])
            .gather();
        let found = |text: &Arc<str>| self.made.get(text).map_or(FoundText::Garbage, |&node| FoundText::Node(node));
        KeyTexts {
            read: self.read.iter().map(|(&number, text)| (number, found(text))).gather(),
            written: self.written.iter().filter_map(|(&number, text)| Some((number, *starts.get(&**text)?))).gather(),
            appended: self.appended.iter().map(|(&number, text)| (number, appended(text))).gather(),
            nodes: self.nodes,
        }
    }
}
