//! Which source files use each other, and which of them do so in a circle.

use std::collections::{BTreeMap, BTreeSet};

use petgraph::algo::tarjan_scc;
use petgraph::graph::{DiGraph, NodeIndex};

use super::Code;

/// Where a file stands in the crate: `["host", "disk", "image"]`.
type Place = Vec<String>;

/// The files of a crate, by their places, with what each imports and what it defines.
pub struct Files<'a>(BTreeMap<Place, &'a Code>);

impl<'a> Files<'a> {
    pub fn new(sources: impl Iterator<Item = (&'a Place, &'a Code)>) -> Self {
        Self(sources.map(|(place, code)| (place.clone(), code)).collect())
    }

    /// The circles of files, each in the order of the places.
    pub fn circles(&self) -> Vec<Vec<String>> {
        let mut graph = DiGraph::new();
        let nodes: BTreeMap<_, _> = self.0.keys().map(|place| (place, graph.add_node(place))).collect();
        for (place, file) in &self.0 {
            // What is only passed on is used by others, and a single word is no path.
            let is_passed_on = |path: &Place| file.imports.iter().any(|it| it.is_exported && it.path == *path);
            let paths = file.paths.iter().filter(|&path| path.len() > 1 && !is_passed_on(path));
            let used = paths.filter_map(|path| self.definer(&self.absolute(place, path)?, 0));
            for other in used.filter(|other| *other != place) {
                graph.update_edge(nodes[place], nodes[other], ());
            }
        }
        let circles = tarjan_scc(&graph).into_iter().filter(|circle| circle.len() > 1);
        let names =
            |circle: Vec<NodeIndex>| circle.into_iter().map(|node| graph[node].join("/")).collect::<BTreeSet<_>>();
        let mut circles: Vec<_> = circles.map(|circle| names(circle).into_iter().collect::<Vec<_>>()).collect();
        circles.sort();
        circles
    }

    /// A path from the root of the crate; `None` if it leads to another crate, or is no path.
    fn absolute(&self, place: &Place, path: &[String]) -> Option<Place> {
        let (first, rest) = path.split_first()?;
        match first.as_str() {
            "crate" => Some(rest.to_vec()),
            "self" => Some([place.as_slice(), rest].concat()),
            "super" => {
                let ups = path.iter().take_while(|part| *part == "super").count();
                Some([&place[..place.len().checked_sub(ups)?], &path[ups..]].concat())
            }
            _ if self.0.contains_key(&[place.as_slice(), &path[..1]].concat()) => {
                Some([place.as_slice(), path].concat())
            }
            _ => {
                let import =
                    self.0[place].imports.iter().find(|import| import.name == *first && import.path != path)?;
                Some([self.absolute(place, &import.path)?, rest.to_vec()].concat())
            }
        }
    }

    /// The file that defines what a path from the root leads to, through exports of other files.
    fn definer(&self, path: &[String], hops: usize) -> Option<&Place> {
        const MOST_HOPS: usize = 8;
        let depth = (1..=path.len()).rev().find(|&depth| self.0.contains_key(&path[..depth]))?;
        let (place, file) = self.0.get_key_value(&path[..depth])?;
        let Some(name) = path.get(depth).filter(|name| !file.definitions.contains(*name) && hops < MOST_HOPS) else {
            return Some(place);
        };
        let Some(import) = file.imports.iter().find(|import| import.name == *name) else { return Some(place) };
        let target = [self.absolute(place, &import.path)?, path[depth + 1..].to_vec()].concat();
        self.definer(&target, hops + 1)
    }
}
