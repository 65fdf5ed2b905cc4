//! The lessons of the course, in their order.

/// One lesson: a scenario to predict and to run, and changes to try.
pub(crate) struct Lesson {
    pub(crate) title: &'static str,
    pub(crate) minutes: u32,
    /// What the lesson is about.
    pub(crate) about: &'static str,
    /// The bundled scenario whose question opens the lesson.
    pub(crate) scenario: &'static str,
    /// What to change next.
    pub(crate) tries: &'static [Try],
    /// What to discuss at the end.
    pub(crate) discuss: &'static str,
    /// Words that the lesson brings, with their meanings.
    pub(crate) words: &'static [(&'static str, &'static str)],
}

/// A change to try.
pub(crate) struct Try {
    /// What is changed, and what to look at.
    pub(crate) says: &'static str,
    /// The command, without the program's name.
    pub(crate) command: &'static [&'static str],
}

/// The course.
pub(crate) const LESSONS: &[Lesson] = &[
    Lesson {
        title: "What a majority is for",
        minutes: 7,
        about: "A store with copies on several machines has to know how many of them must agree on an answer.",
        scenario: "first/majority-register",
        tries: &[
            Try {
                says: "Three of five replicas crash instead of two. Is the store wrong, or silent?",
                command: &["run", "first/majority-lost"],
            },
            Try {
                says: "Four replicas instead of five, and the same two crash.",
                command: &[
                    "compare",
                    "first/majority-register",
                    "--set",
                    "/faults/0/crash/where=[\"store-0\",\"store-1\"]",
                    "--set-b",
                    "/services/store/majority_register/replicas=4",
                ],
            },
        ],
        discuss: "Why do clusters have three, five or seven members, and seldom four or six?",
        words: &[
            ("majority", "more than half of the replicas; any two majorities have a replica in common"),
            ("replica", "one of several machines that hold the same data"),
        ],
    },
    Lesson {
        title: "What an acknowledged write is worth",
        minutes: 6,
        about: "\"Stored\" means different things: in the memory of a process, in the cache of its disk, on the disk.",
        scenario: "first/unsynced",
        tries: &[Try {
            says: "The store syncs its disk before it answers. Are writes lost?",
            command: &["compare", "first/unsynced", "--set-b", "/services/store/single/without=[]"],
        }],
        discuss: "Which of your systems answer before the data is on a disk, and do their users know?",
        words: &[
            ("acknowledged", "answered with success; from then on the client relies on it"),
            ("sync", "the call that returns once written data is on the disk (`fsync`)"),
        ],
    },
    Lesson {
        title: "Two reads while a write is on its way",
        minutes: 8,
        about: "Clients want copies to look like one object. Here a majority answers each read, and nothing more is done.",
        scenario: "first/read-write-back",
        tries: &[
            Try {
                says: "Readers write back what they have read. Does any value go back in time now?",
                command: &[
                    "compare",
                    "first/read-write-back",
                    "--set-b",
                    "/services/store/majority_register/without=[]",
                ],
            },
            Try {
                says: "The same failure as a page: follow the steps.",
                command: &["run", "first/read-write-back", "--report", "back-in-time.html"],
            },
        ],
        discuss: "Which of your users would notice a value that goes back in time, and what would they conclude?",
        words: &[
            (
                "linearizable",
                "every operation takes effect at one instant between its call and its answer, as on one machine",
            ),
            ("stale read", "a read that returns a value that had already been overwritten"),
        ],
    },
    Lesson {
        title: "Consistency or availability",
        minutes: 10,
        about: "During a partition a store refuses some requests, or answers some with old values. There is no third way.",
        scenario: "cap/partition-raft",
        tries: &[
            Try {
                says: "The same partition, and a store that answers on both sides. Compare refused requests and stale reads.",
                command: &["compare", "cap/partition-raft", "cap/partition-quorum", "--report", "cap.html"],
            },
            Try {
                says: "Another store of the second kind. The partition ends: is anything lost when the sides meet again?",
                command: &["run", "cap/heal"],
            },
        ],
        discuss: "A shopping cart, a bank account, a seat on a plane: which of the two stores for which?",
        words: &[
            ("partition", "a network failure that cuts groups of machines off from each other"),
            (
                "CAP",
                "during a partition a store is either consistent or available, not both (Gilbert and Lynch, 2002)",
            ),
        ],
    },
    Lesson {
        title: "The price without a partition",
        minutes: 6,
        about: "Consistency costs something on a good day too: every answer waits for a message to another replica and back.",
        scenario: "cap/latency-without-partition",
        tries: &[Try {
            says: "One replica answers alone. How much sooner, and how many reads are stale?",
            command: &[
                "compare",
                "cap/latency-without-partition",
                "--set-b",
                "/services/store={\"quorum\":{\"replicas\":3,\"r\":1,\"w\":1}}",
            ],
        }],
        discuss: "Where would you place three replicas for users on two continents?",
        words: &[(
            "PACELC",
            "if there is a partition, availability or consistency; else, latency or consistency (Abadi, 2012)",
        )],
    },
    Lesson {
        title: "Messages get lost, and requests arrive twice",
        minutes: 9,
        about: "A client without an answer does not know whether the request was carried out. A retry is safe only if a second execution changes nothing.",
        scenario: "fallacies/1-reliable",
        tries: &[
            Try {
                says: "The client waits for 150 ms and tries again. How many calls are never answered now?",
                command: &["compare", "fallacies/1-reliable", "fallacies/1-reliable-mended"],
            },
            Try {
                says: "Now the store applies a repeated change again. What do readers see?",
                command: &["run", "patterns/sent-twice"],
            },
            Try {
                says: "The store recognises repeated changes.",
                command: &["compare", "patterns/sent-twice", "--set-b", "/services/prices/raft/without=[]"],
            },
        ],
        discuss: "Which requests of your system may be sent twice? How does the receiver know?",
        words: &[
            ("timeout", "the time after which a caller stops waiting for an answer"),
            ("idempotent", "of a request: carrying it out twice has the same effect as once"),
        ],
    },
    Lesson {
        title: "A dependency that hangs",
        minutes: 10,
        about: "A shop asks another service for something that it can do without.",
        scenario: "patterns/hanging-dependency",
        tries: &[
            Try {
                says: "The shop waits for 50 ms instead of a second.",
                command: &[
                    "compare",
                    "patterns/hanging-dependency",
                    "--set-b",
                    "/services/shop/handler/steps/1/guards/1/timeout=\"50ms\"",
                ],
            },
            Try {
                says: "A circuit breaker stops asking after ten failures.",
                command: &["compare", "patterns/hanging-dependency", "patterns/circuit-breaker"],
            },
            Try {
                says: "Another shop, whose readers do not need the service that hangs. A bulkhead reserves capacity for them.",
                command: &["compare", "patterns/no-bulkhead", "patterns/bulkhead"],
            },
            Try {
                says: "Which service needs which? The list names single points of failure.",
                command: &["topology", "patterns/bulkhead"],
            },
        ],
        discuss: "Which service could hang in your system, and what else would stop?",
        words: &[
            (
                "circuit breaker",
                "refuses calls to a service that fails, and checks from time to time whether it has recovered",
            ),
            ("bulkhead", "a separate limit for one kind of work, so that it cannot use up the capacity of others"),
            ("fallback", "an answer in place of the one that failed"),
        ],
    },
    Lesson {
        title: "A queue in front of a database",
        minutes: 8,
        about: "A durable queue accepts work while the database is down. In return the answer means \"captured\", not \"done\", and work may be done twice.",
        scenario: "patterns/database-down",
        tries: &[
            Try {
                says: "Orders go into a queue, and clerks take them from there.",
                command: &["compare", "patterns/database-down", "patterns/captured-while-down"],
            },
            Try {
                says: "A worker crashes between its work and the acknowledgement.",
                command: &["run", "patterns/mail-sent-twice"],
            },
            Try {
                says: "The receiver recognises repeated work.",
                command: &["compare", "patterns/mail-sent-twice", "--set-b", "/services/mails/raft/without=[]"],
            },
        ],
        discuss: "What do you tell a customer whose order is in the queue?",
        words: &[
            ("at least once", "of deliveries: none is lost, and some come twice"),
            ("visibility timeout", "the time after which a queue delivers an unacknowledged message again"),
        ],
    },
    Lesson {
        title: "A cache in front of a slow service",
        minutes: 6,
        about: "A cache takes load off a service, as long as it holds the value that all clients ask for.",
        scenario: "patterns/stampede",
        tries: &[
            Try {
                says: "One reader asks for the missing value, and the others wait for it.",
                command: &["compare", "patterns/stampede", "--set-b", "/services/cache/cache/coalesce=true"],
            },
            Try {
                says: "Another cache, whose store is down: is an old value better than none?",
                command: &["run", "patterns/stale-if-error"],
            },
        ],
        discuss: "How old may the values on your front page be? Who decided that?",
        words: &[("stampede", "simultaneous requests for a value that has just expired from a cache")],
    },
    Lesson {
        title: "More load than capacity",
        minutes: 8,
        about: "New replicas need time to start. Until then a service can do less for each user, or fail all of them slowly.",
        scenario: "patterns/scale-too-late",
        tries: &[
            Try {
                says: "Replicas start in 5 s instead of a minute.",
                command: &["compare", "patterns/scale-too-late", "--set-b", "/services/api/scale/ready_after=\"5s\""],
            },
            Try {
                says: "Under load, a shop leaves out what was not asked for.",
                command: &["compare", "patterns/rush", "patterns/rush-without-advice"],
            },
        ],
        discuss: "What could your system leave out for ten minutes without a call from your users?",
        words: &[("degraded", "of an answer: less than was asked for, and better than none")],
    },
    Lesson {
        title: "Retries after a disturbance",
        minutes: 7,
        about: "For ten seconds the network holds requests back. Users who have waited for too long try again.",
        scenario: "patterns/metastable",
        tries: &[Try {
            says: "Users may retry a fifth of their requests.",
            command: &["compare", "patterns/metastable", "--set-b", "/clients/users/guards/0/retry/budget=\"20%\""],
        }],
        discuss: "How many times does your system send one request at most, over all its layers?",
        words: &[
            ("metastable failure", "an overload that goes on after its cause has ended (Bronson et al., 2021)"),
            ("retry budget", "the share of requests that may be retried"),
        ],
    },
    Lesson {
        title: "An experiment of your own",
        minutes: 5,
        about: "A chaos experiment begins with a hypothesis: what users may notice while something is broken. Copy a scenario, break something in it, and predict first.",
        scenario: "patterns/slow-tail",
        tries: &[
            Try {
                says: "A copy to edit. Change its `faults` and its `hypothesis`.",
                command: &["new", "experiment", "--from", "patterns/slow-tail"],
            },
            Try {
                says: "Was that luck? Try a hundred seeds.",
                command: &["sweep", "experiment.json", "--seeds", "0..100"],
            },
        ],
        discuss: "What would you try first on your own system, and what would you have to measure for it?",
        words: &[("hypothesis", "what an experiment expects to hold before, during and after a failure")],
    },
];
