//! The names that a Rust source mentions and defines, outside its test modules.

use std::collections::BTreeSet;

use proc_macro2::{Spacing, TokenStream, TokenTree};
use syn::visit::{self, Visit};
use syn::{ImplItem, Item, Type, UseTree};

#[derive(Default)]
pub struct Code {
    /// Every path, also of imports and within macros. That of a macro ends in `!`.
    pub paths: Vec<Vec<String>>,
    pub imports: Vec<Import>,
    /// The names of all items and methods.
    pub definitions: BTreeSet<String>,
    pub impls: Vec<Impl>,
    pub called_methods: BTreeSet<String>,
    pub test_modules: Vec<String>,
    package: Option<String>,
}

pub struct Import {
    pub name: String,
    pub path: Vec<String>,
    /// Whether other files find it here, too.
    pub is_exported: bool,
}

pub struct Impl {
    pub of_trait: Option<String>,
    pub owner: String,
    pub methods: Vec<String>,
}

impl Code {
    /// Reads each package as if it were a module of one crate. `package` is the one that has this source.
    pub fn of(source: &str, package: Option<&str>) -> syn::Result<Self> {
        let mut code = Self { package: package.map(str::to_owned), ..Self::default() };
        code.visit_file(&syn::parse_file(source)?);
        Ok(code)
    }

    pub fn of_statements(statements: &str) -> Self {
        Self::of(&format!("const _: () = {{ {statements} }};"), None).expect(statements)
    }

    fn add_path(&mut self, mut path: Vec<String>) {
        let Some(first) = path.first() else { return };
        let package = if first == "crate" { self.package.as_deref() } else { first.strip_prefix("partita_") };
        if let Some(package) = package.map(str::to_owned) {
            path.splice(..1, ["crate".to_owned(), package]);
        }
        self.paths.push(path);
    }

    fn add_imports(&mut self, tree: &UseTree, prefix: &[String], is_exported: bool) {
        let (last, name) = match tree {
            UseTree::Group(it) => return it.items.iter().for_each(|it| self.add_imports(it, prefix, is_exported)),
            UseTree::Path(it) => {
                return self.add_imports(&it.tree, &[prefix, &[it.ident.to_string()]].concat(), is_exported);
            }
            UseTree::Name(it) => (it.ident.to_string(), None),
            UseTree::Rename(it) => (it.ident.to_string(), Some(it.rename.to_string())),
            UseTree::Glob(_) => ("*".to_owned(), None),
        };

        self.add_path(if last == "self" { prefix.to_vec() } else { [prefix, &[last]].concat() });
        let path = self.paths.last().expect("it has just been added").clone();
        self.imports.push(Import { name: name.unwrap_or_else(|| path[path.len() - 1].clone()), path, is_exported });
    }

    /// Finds the paths and the calls of methods in the arguments of a macro, which have no fixed syntax.
    fn add_tokens(&mut self, tokens: TokenStream) {
        let mut path = Vec::new();
        let mut punctuation = String::new();
        for token in tokens {
            match token {
                TokenTree::Punct(it) if it.as_char() == '!' && it.spacing() == Spacing::Alone => {
                    path.push("!".to_owned());
                }
                TokenTree::Punct(it) => punctuation.push(it.as_char()),
                TokenTree::Ident(it) => {
                    if punctuation != "::" {
                        self.add_path(std::mem::take(&mut path));
                    }
                    if std::mem::take(&mut punctuation) == "." {
                        self.called_methods.insert(it.to_string());
                    }
                    path.push(it.to_string());
                }
                TokenTree::Group(it) => self.add_tokens(it.stream()),
                TokenTree::Literal(_) => {}
            }
        }
        self.add_path(path);
    }
}

fn segments(path: &syn::Path) -> Vec<String> {
    path.segments.iter().map(|segment| segment.ident.to_string()).collect()
}

fn is_for_tests(attribute: &syn::Attribute) -> bool {
    attribute.path().is_ident("cfg") && attribute.parse_args::<syn::Ident>().is_ok_and(|it| it == "test")
}

impl Visit<'_> for Code {
    fn visit_item(&mut self, item: &Item) {
        match item {
            Item::Mod(it) if it.attrs.iter().any(is_for_tests) => {
                return self.test_modules.push(it.ident.to_string());
            }
            Item::Use(it) => return self.add_imports(&it.tree, &[], !matches!(it.vis, syn::Visibility::Inherited)),
            Item::Const(syn::ItemConst { ident, .. })
            | Item::Enum(syn::ItemEnum { ident, .. })
            | Item::Static(syn::ItemStatic { ident, .. })
            | Item::Struct(syn::ItemStruct { ident, .. })
            | Item::Trait(syn::ItemTrait { ident, .. })
            | Item::Type(syn::ItemType { ident, .. }) => _ = self.definitions.insert(ident.to_string()),
            Item::Impl(it) if let Type::Path(owner) = &*it.self_ty => {
                let functions =
                    it.items.iter().filter_map(|it| if let ImplItem::Fn(it) = it { Some(it) } else { None });
                self.impls.push(Impl {
                    of_trait: it.trait_.as_ref().and_then(|(path, _)| segments(path).pop()),
                    owner: segments(&owner.path).pop().expect("a path has a segment"),
                    methods: functions.map(|function| function.sig.ident.to_string()).collect(),
                });
            }
            _ => {}
        }
        visit::visit_item(self, item);
    }

    fn visit_signature(&mut self, signature: &syn::Signature) {
        self.definitions.insert(signature.ident.to_string());
        visit::visit_signature(self, signature);
    }

    fn visit_expr_method_call(&mut self, call: &syn::ExprMethodCall) {
        self.called_methods.insert(call.method.to_string());
        visit::visit_expr_method_call(self, call);
    }

    fn visit_path(&mut self, path: &syn::Path) {
        self.add_path(segments(path));
        visit::visit_path(self, path);
    }

    fn visit_macro(&mut self, call: &syn::Macro) {
        self.add_path([segments(&call.path), vec!["!".to_owned()]].concat());
        self.add_tokens(call.tokens.clone());
    }

    /// `pub(crate)` uses nothing.
    fn visit_visibility(&mut self, _: &syn::Visibility) {}
}
