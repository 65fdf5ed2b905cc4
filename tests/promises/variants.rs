//! Matches without a wildcard of the exhaustive enums of 5a99935 that `api.rs` only builds. A new variant breaks them, here as in a
//! user's program.

use partita::{check, explore, fault, host, import, kernel, load, report, scenario, store};

macro_rules! exhaustive {
    ($($name:ty = $($variant:ident)+;)+) => {$(
        const _: fn(&$name) = |value| {
            type Enum = $name;
            match value {
                $(Enum::$variant { .. })|+ => {}
            }
        };
    )+};
}

exhaustive! {
    check::Consistency = Linearizable Sequential Causal ReadAtomic ReadCommitted Session KAtomic DeltaAtomic;
    check::QueueAnomaly = Lost Duplicated Reordered Redelivered Unexpected;
    check::Subject = Run Client ClientDuringFaults Service;
    check::Holder = Free Unknown Token;
    check::Together = Instant Epoch;
    check::transactions::AnomalyKind = GarbageRead DuplicateElement G0 IncompatibleOrder DirtyUpdate G1a G1b G1c
        Internal LostUpdate GSingle GNonadjacent G2Item NoSnapshots NoSerialOrder;
    check::transactions::MicroOperation = Append ReadList Write ReadRegister;
    check::transactions::TransactionError = MixedTypes Unsupported Answers WrongValue;
    check::transactions::IsolationLevel = ReadUncommitted ReadCommitted SnapshotIsolation RepeatableRead Serializable;
    check::transactions::Order = Any Session Realtime;
    explore::ExploreError = Run Fault;
    fault::LinkSelector = All Pairs Between Among Of;
    fault::LinkEffect = Disturb Flap SwizzleClog Message;
    fault::Swizzle = Among Explicit;
    fault::Pattern = Halves SplitOne Majority Groups Bridge MajoritiesRing;
    fault::Effect = Partition Links Nodes Staged;
    fault::Shape = Groups OneWay Links Drawn;
    fault::Selector = Replicas Nodes;
    fault::Which = All One Count Share Leader Followers Minority Majority MinorityThird;
    fault::Program = Pauses CrashLoop RollingRestart RollingUpgrade CorrelatedCrash ClockStrobe;
    fault::Stages = Drawn Explicit;
    host::PanicOn = Anything Start Message Request Timer Disk;
    host::CrashKeeps = Everything Nothing Prefix Independent Wiped Backup;
    host::DiskFault = BitRot Misdirection Errors FailedSync Full Slow Stall;
    host::DiskAccess = Reads Writes Both;
    host::Cut = Groups OneWay Links;
    host::LinkFault = Clog Loss BurstLoss Duplication Reordering Corruption Latency Bandwidth Connections Tampering
        StaleName;
    host::OldPlace = Empty Host Taken;
    host::ConnectionFault = Refuse Reset HalfOpen;
    host::MessageDeed = Drop Delay Duplicate;
    host::Passage = Lost Barred Takes;
    host::DropCause = Loss Cut ReceiverDown QueueFull Refused Corrupted StaleName;
    host::Tag = Deliver Drop Request Answer Timer Disk WorkDone Waits Start Crash Pause Resume Cut Heal Clock Ready
        Role Note Reached CallTimeout Token Disturb Held Maybe;
    host::Touch = Messages Requests Timers DiskOperations ClockReadings Processes Work;
    kernel::Full = SequenceExhausted SlotsExhausted InThePast;
    kernel::StreamClash = OpenedTwice SameStream;
    load::Inserts = ByService ByClient;
    load::Objects = Lists Registers;
    report::TraceForm = Jsonl Chrome Otlp Shiviz Dot;
    scenario::Choice = Delivery Start;
    scenario::Aspect = Path Role Hit;
    store::MajorityRegisterSafeguard = ReadWriteBack SyncBeforeAck QuorumQuery;
    store::Crashes = None Minority All;
    store::Versioning = VersionVectors LastWriterWins;
    store::TooFew = Fail Wait;
    store::QuorumSafeguard = ReadRepair HintedHandoff AntiEntropy;
    store::RaftReads = Log ReadIndex Lease Local;
    store::RaftSafeguard = PersistVote PersistLog ElectionRestriction CommitOnlyOwnTerm SessionDeduplication
        ReadIndexConfirmation LeaseClockBound SingleServerChange;
    store::SyncPolicy = Always Interval Never;
    store::SingleSafeguard = SyncBeforeAck;
    store::Isolation = ReadUncommitted ReadCommitted Snapshot Serializable;
    store::TransactionalSafeguard = DurablePrepare DurableDecision WaitForPrepared FirstCommitterWins ReadValidation;
}

// These have more variants than at 5a99935; see CHANGELOG.md.
exhaustive! {
    fault::NodeEffect = Crash Restart Pause Slow Disk ClockOffset ClockDrift ClockStep ClockSyncLoss ClockBound Panic
        MemoryLimit Settings Upgrade Surge Switch;
    host::Sign = Role Note Reached Message Acknowledgement Above;
    import::ObjectKind = Register Counter Set Log Queue Lock Mutex TransactionalList TransactionalRegister UniqueIds
        KeyValue MultiRegister Bank;
    import::Format = Jsonl Edn Log Json;
}
