//! The settings of the kind `cache`.

use partita_call::Balance;
use partita_service::{Cache, CacheBeside, CacheWrites};

use crate::format::balance::balance;
use crate::format::guards::guards;
use crate::model::policies::Policies;
use crate::model::registry::EitherProtocol;
use crate::reader::input::{
    Fields, Role, bare, boolean, count, duration, kind, positive_duration, ratio, service_name, tagged,
};

pub(super) fn cache(fields: &mut Fields<'_>, policies: &Policies) -> Option<EitherProtocol<Cache, CacheBeside>> {
    let of = fields.maybe(
        "of",
        "The service that holds the objects. Without it, the cache stands beside the service, and a `call` of a \
         handler names it.",
        service_name(),
    );
    let ttl = fields.required(
        "ttl",
        "How long an object is fresh: with `of`, from the time at which it was requested; beside a service, from the time at which \
         it was put in.",
        positive_duration().role(Role::Timer),
    );
    let ttl_jitter = fields.optional(
        "ttl_jitter",
        "The largest share of `ttl` by which an object expires early, at random, so that objects fetched together \
         do not expire together.",
        ratio(),
        0,
    );
    let capacity = fields.maybe(
        "capacity",
        "The largest number of objects that a replica caches, by default unlimited; the least recently used one is \
         evicted first.",
        count(1..=1_000_000_000).role(Role::Capacity),
    );
    let stale_while_revalidate = fields.optional(
        "stale_while_revalidate",
        "How long after `ttl` the old value is still served, while a new one is fetched.",
        duration().role(Role::Timer),
        "0s",
    );
    let stale_if_error = fields.optional(
        "stale_if_error",
        "How long after `ttl` the old value is served if no new one can be fetched.",
        duration().role(Role::Timer),
        "0s",
    );
    let coalesces = fields.optional(
        "coalesce",
        "Whether concurrent reads of one object at one replica share a single request.",
        boolean(),
        false,
    );
    let leases = fields.optional(
        "leases",
        "Whether the cache refuses to store, after a write, a value that was read before that write.",
        boolean(),
        false,
    );
    let refreshes_early = fields.optional(
        "refresh_early",
        "Whether readers fetch an object a little before it expires, with a probability that grows towards that time.",
        boolean(),
        false,
    );
    let writes = fields.optional(
        "writes",
        "What happens to a write.",
        tagged(
            "write policy",
            vec![
                bare("invalidate", "It is forwarded, and the object is invalidated.", CacheWrites::Invalidate),
                bare("through", "It is forwarded. A `write` is cached; other changes invalidate.", CacheWrites::Through),
                kind(
                    "behind",
                    "A `write` is acknowledged at once, and forwarded after this time. A crash before that loses it. Other \
                     operations are not delayed.",
                    positive_duration().role(Role::Timer).map(CacheWrites::Behind),
                ),
            ],
        ),
        "invalidate",
    );
    let guards = fields.optional(
        "guards",
        "The guards of the calls to the service, the outermost first.",
        guards(policies),
        serde_json::json!([]),
    );
    let balance = fields.optional("balance", "The choice of a replica.", balance(policies), "round_robin");
    let Some(of) = of? else {
        let (ttl, ttl_jitter, capacity, coalesces, leases) = (ttl?, ttl_jitter?, capacity?, coalesces?, leases?);
        let only_in_front = [
            ("stale_while_revalidate", !stale_while_revalidate?.is_zero()),
            ("stale_if_error", !stale_if_error?.is_zero()),
            ("refresh_early", refreshes_early?),
            ("writes", writes? != CacheWrites::Invalidate),
            ("guards", !guards?.is_empty()),
            ("balance", balance? != Balance::default()),
        ];
        if let Some((name, _)) = only_in_front.into_iter().find(|(_, is_set)| *is_set) {
            fields.refuse(name, "this applies only to a cache in front of a service: name the service with \"of\"");
            return None;
        }
        return Some(EitherProtocol::Other(CacheBeside { ttl, ttl_jitter, capacity, coalesces, leases }));
    };
    let cache = Cache {
        of,
        ttl: ttl?,
        ttl_jitter: ttl_jitter?,
        capacity: capacity?,
        stale_while_revalidate: stale_while_revalidate?,
        stale_if_error: stale_if_error?,
        coalesces: coalesces?,
        leases: leases?,
        refreshes_early: refreshes_early?,
        writes: writes?,
        guards: guards?,
        balance: balance?,
    };
    Some(EitherProtocol::One(cache))
}
