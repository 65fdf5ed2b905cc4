//! One session is enough to test consistency, if it reads what it has written.

use partita::check::{Class, Verdict};
use serde_json::json;

use crate::support::{check, run_file};

#[test]
fn a_read_of_the_own_write_tests_linearizability() {
    let mut file = json!({
        "version": 1, "title": "A write, and then a read at another replica", "duration": "2s",
        "services": { "store": { "majority_register": {} } },
        "clients": { "app": { "calls": "store", "operations": { "script": [
            { "number": 0, "at": "500ms", "asks": "store-0", "write": { "key": 0, "value": 7 } },
            { "number": 1, "at": "1s", "asks": "store-2", "read": { "key": 0 } }
        ] } } },
        "hypothesis": { "always": ["linearizable"] }
    });
    assert_eq!(run_file(&file, 1).verdict, Verdict::Holds);

    let all = json!({ "all": { "of": "store" } });
    file["faults"] = json!([{ "restart": { "where": all, "at": "700ms", "after": "10ms", "disk_keeps": "wiped" } }]);
    assert_eq!(run_file(&file, 1).verdict, Verdict::Refuted(Class::Safety));

    file["clients"]["app"]["operations"]["script"][1]["read"]["key"] = json!(1);
    let unread = run_file(&file, 1);
    assert_eq!(unread.verdict, Verdict::Inconclusive);
    assert_eq!(check(&unread, "linearizable").observed, "not tested");
}
