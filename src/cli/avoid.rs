//! The option `--avoid` of `why` and `weaknesses --repair`.

use std::collections::BTreeSet;

use serde_json::Value;

use partita_advice::remedies::Avoided;
use partita_scenario::{Registry, Scenario, closest};

use super::output::CommandError;

/// Reads the values of the option. Each has to name a setting of the format, and may name a service or a client of one of `scenarios`.
pub(super) fn avoided(
    values: &[String],
    registry: &Registry,
    scenarios: &[&Scenario],
) -> Result<Vec<Avoided>, CommandError> {
    if values.is_empty() {
        return Ok(Vec::new());
    }

    let schema = Scenario::plain_schema(registry);
    let mut techniques = BTreeSet::new();
    add_names(&schema, &mut techniques);

    let parts = scenarios.iter().flat_map(|it| ["services", "clients"].map(|part| it.resolved[part].as_object()));
    let services: BTreeSet<_> = parts.flatten().flat_map(|parts| parts.keys()).map(String::as_str).collect();

    let mut all = Vec::new();
    for value in values {
        let (name, service) =
            value.split_once(':').map_or((value.as_str(), None), |(name, service)| (name, Some(service)));
        let refuse = |what: &str, wrong: &str, known: &BTreeSet<&str>, help: &str| {
            let help =
                closest(wrong, known.iter().copied()).map_or(help.to_owned(), |it| format!("the closest is {it}"));
            Err(CommandError::usage(format!("error: --avoid {value}: \"{wrong}\" is no {what}; {help}")))
        };

        if !techniques.contains(name) {
            let help = "use its name in a scenario file, such as bulkhead, outlier_detection or least_request";
            return refuse("setting, guard or choice", name, &techniques, help);
        }
        if let Some(service) = service
            && !services.contains(service)
        {
            let help = format!("the file has {}", Vec::from_iter(services.iter().copied()).join(", "));
            return refuse("service or client", service, &services, &help);
        }
        all.push(Avoided { name: name.to_owned(), service: service.map(str::to_owned) });
    }
    Ok(all)
}

/// Collects the names of all fields and choices in a JSON Schema.
fn add_names<'s>(schema: &'s Value, names: &mut BTreeSet<&'s str>) {
    match schema {
        Value::Object(keywords) => {
            names.extend(schema["properties"].as_object().into_iter().flat_map(|it| it.keys()).map(String::as_str));
            names.extend(
                schema["enum"].as_array().into_iter().flatten().chain([&schema["const"]]).filter_map(Value::as_str),
            );
            keywords.values().for_each(|inner| add_names(inner, names));
        }
        Value::Array(alternatives) => alternatives.iter().for_each(|inner| add_names(inner, names)),
        _ => {}
    }
}
