//! The documented API of a release, printed by `.ci/freeze-api.py`. A change that breaks this file breaks users' programs: fix the
//! library, not this file.
#![allow(warnings, clippy::all)]
mod u0 { use partita::any_scenario; }
mod u1 { use partita::call; }
mod u2 { use partita::call::AdaptiveLimit; }
mod u3 { use partita::call::Admission; }
mod u4 { use partita::call::Algorithm; }
mod u5 { use partita::call::Attempt; }
mod u6 { use partita::call::Attempts; }
mod u7 { use partita::call::Backoff; }
mod u8 { use partita::call::Balance; }
mod u9 { use partita::call::BalanceBy; }
mod u10 { use partita::call::BalanceRule; }
mod u11 { use partita::call::BreakerWindow; }
mod u12 { use partita::call::Bulkhead; }
mod u13 { use partita::call::CallSite; }
mod u14 { use partita::call::Candidate; }
mod u15 { use partita::call::CircuitBreaker; }
mod u16 { use partita::call::CoDel; }
mod u17 { use partita::call::Directive; }
mod u18 { use partita::call::Done; }
mod u19 { use partita::call::Driver; }
mod u20 { use partita::call::EligibleReplica; }
mod u21 { use partita::call::FailureKind; }
mod u22 { use partita::call::Failures; }
mod u23 { use partita::call::Fallback; }
mod u24 { use partita::call::Feedback; }
mod u25 { use partita::call::FinishedAttempt; }
mod u26 { use partita::call::Gate; }
mod u27 { use partita::call::Guard; }
mod u28 { use partita::call::Hedge; }
mod u29 { use partita::call::HedgeAfter; }
mod u30 { use partita::call::Jitter; }
mod u31 { use partita::call::Next; }
mod u32 { use partita::call::OutlierDetection; }
mod u33 { use partita::call::Permit; }
mod u34 { use partita::call::Policy; }
mod u35 { use partita::call::RateLimit; }
mod u36 { use partita::call::Repeater; }
mod u37 { use partita::call::ReplicaChoice; }
mod u38 { use partita::call::Retry; }
mod u39 { use partita::call::RetryBudget; }
mod u40 { use partita::call::SuccessRate; }
mod u41 { use partita::call::Throttle; }
mod u42 { use partita::call::Ticket; }
mod u43 { use partita::call::with_element; }
mod u44 { use partita::check; }
mod u45 { use partita::check::AnyModel; }
mod u46 { use partita::check::AppendLog; }
mod u47 { use partita::check::BILLION; }
mod u48 { use partita::check::BankAnomaly; }
mod u49 { use partita::check::BankReport; }
mod u50 { use partita::check::Budget; }
mod u51 { use partita::check::Check; }
mod u52 { use partita::check::Class; }
mod u53 { use partita::check::Consistency; }
mod u54 { use partita::check::Consistent; }
mod u55 { use partita::check::Counter; }
mod u56 { use partita::check::CounterReport; }
mod u57 { use partita::check::Decision; }
mod u58 { use partita::check::Declared; }
mod u59 { use partita::check::Divergence; }
mod u60 { use partita::check::Edge; }
mod u61 { use partita::check::ElementFate; }
mod u62 { use partita::check::Evidence; }
mod u63 { use partita::check::Expectation; }
mod u64 { use partita::check::Fenced; }
mod u65 { use partita::check::FencedLock; }
mod u66 { use partita::check::Figure; }
mod u67 { use partita::check::FinalState; }
mod u68 { use partita::check::Freshness; }
mod u69 { use partita::check::GENERATE; }
mod u70 { use partita::check::GrowOnlySet; }
mod u71 { use partita::check::Guarantees; }
mod u72 { use partita::check::Histogram; }
mod u73 { use partita::check::Holder; }
mod u74 { use partita::check::Interval; }
mod u75 { use partita::check::JudgedIsolation; }
mod u76 { use partita::check::KAtomic; }
mod u77 { use partita::check::KeyValue; }
mod u78 { use partita::check::LEADER; }
mod u79 { use partita::check::Linearizability; }
mod u80 { use partita::check::LongForks; }
mod u81 { use partita::check::LostWrite; }
mod u82 { use partita::check::LostWrites; }
mod u83 { use partita::check::Metrics; }
mod u84 { use partita::check::Model; }
mod u85 { use partita::check::MultiRegister; }
mod u86 { use partita::check::Mutex; }
mod u87 { use partita::check::MutualExclusion; }
mod u88 { use partita::check::OutOfBounds; }
mod u89 { use partita::check::Phase; }
mod u90 { use partita::check::Prefix; }
mod u91 { use partita::check::Quantiles; }
mod u92 { use partita::check::Quantity; }
mod u93 { use partita::check::QueueAnomaly; }
mod u94 { use partita::check::QueueLimits; }
mod u95 { use partita::check::QueueModel; }
mod u96 { use partita::check::QueueReport; }
mod u97 { use partita::check::Queued; }
mod u98 { use partita::check::Recent; }
mod u99 { use partita::check::Recovery; }
mod u100 { use partita::check::Refutation; }
mod u101 { use partita::check::Register; }
mod u102 { use partita::check::Registers; }
mod u103 { use partita::check::Replica; }
mod u104 { use partita::check::Resurrected; }
mod u105 { use partita::check::Resurrection; }
mod u106 { use partita::check::RoleLimit; }
mod u107 { use partita::check::Sequential; }
mod u108 { use partita::check::ServedByPhase; }
mod u109 { use partita::check::SetElement; }
mod u110 { use partita::check::SetReport; }
mod u111 { use partita::check::Slice; }
mod u112 { use partita::check::StaleRead; }
mod u113 { use partita::check::StateEffect; }
mod u114 { use partita::check::StoredText; }
mod u115 { use partita::check::Strain; }
mod u116 { use partita::check::Subject; }
mod u117 { use partita::check::Together; }
mod u118 { use partita::check::Traffic; }
mod u119 { use partita::check::UniqueIds; }
mod u120 { use partita::check::Verdict; }
mod u121 { use partita::check::Windows; }
mod u122 { use partita::check::bank; }
mod u123 { use partita::check::conflicting_reads; }
mod u124 { use partita::check::counter_bounds; }
mod u125 { use partita::check::diverged; }
mod u126 { use partita::check::freshness; }
mod u127 { use partita::check::greatest; }
mod u128 { use partita::check::histogram; }
mod u129 { use partita::check::least_delay; }
mod u130 { use partita::check::linearizable; }
mod u131 { use partita::check::linearizable_as_asked; }
mod u132 { use partita::check::linearizes; }
mod u133 { use partita::check::linearizes_as; }
mod u134 { use partita::check::load_figures; }
mod u135 { use partita::check::long_forks; }
mod u136 { use partita::check::lost_writes; }
mod u137 { use partita::check::mutual_exclusion; }
mod u138 { use partita::check::probes; }
mod u139 { use partita::check::queue_contract; }
mod u140 { use partita::check::resurrected; }
mod u141 { use partita::check::sequential; }
mod u142 { use partita::check::series; }
mod u143 { use partita::check::served_by_phase; }
mod u144 { use partita::check::service_figures; }
mod u145 { use partita::check::set_full; }
mod u146 { use partita::check::stale_reads; }
mod u147 { use partita::check::traffic; }
mod u148 { use partita::check::transactions::Anomaly; }
mod u149 { use partita::check::transactions::AnomalyKind; }
mod u150 { use partita::check::transactions::Answer; }
mod u151 { use partita::check::transactions::Criterion; }
mod u152 { use partita::check::transactions::Fate; }
mod u153 { use partita::check::transactions::Isolation; }
mod u154 { use partita::check::transactions::IsolationLevel; }
mod u155 { use partita::check::transactions::IsolationReport; }
mod u156 { use partita::check::transactions::Level; }
mod u157 { use partita::check::transactions::MicroOperation; }
mod u158 { use partita::check::transactions::Order; }
mod u159 { use partita::check::transactions::Transaction; }
mod u160 { use partita::check::transactions::TransactionError; }
mod u161 { use partita::check::transactions::TransactionHistory; }
mod u162 { use partita::check::transactions::check; }
mod u163 { use partita::check::transactions::serializes; }
mod u164 { use partita::check::unique_ids; }
mod u165 { use partita::check_file; }
mod u166 { use partita::cli::main; }
mod u167 { use partita::cli::render; }
mod u168 { use partita::cli::run_with; }
mod u169 { use partita::explore; }
mod u170 { use partita::explore::Asked; }
mod u171 { use partita::explore::Bucket; }
mod u172 { use partita::explore::CorpusEntry; }
mod u173 { use partita::explore::Counts; }
mod u174 { use partita::explore::Coverage; }
mod u175 { use partita::explore::CrashPoint; }
mod u176 { use partita::explore::CrashPoints; }
mod u177 { use partita::explore::CrashPointsError; }
mod u178 { use partita::explore::Detail; }
mod u179 { use partita::explore::DeviationLevel; }
mod u180 { use partita::explore::Difference; }
mod u181 { use partita::explore::Discord; }
mod u182 { use partita::explore::Endurance; }
mod u183 { use partita::explore::Entry; }
mod u184 { use partita::explore::Estimate; }
mod u185 { use partita::explore::Exhaustive; }
mod u186 { use partita::explore::Exploration; }
mod u187 { use partita::explore::ExploreError; }
mod u188 { use partita::explore::Extent; }
mod u189 { use partita::explore::Failure; }
mod u190 { use partita::explore::FailureGroup; }
mod u191 { use partita::explore::FigureMean; }
mod u192 { use partita::explore::FoundFailure; }
mod u193 { use partita::explore::GridPoint; }
mod u194 { use partita::explore::Latencies; }
mod u195 { use partita::explore::Level; }
mod u196 { use partita::explore::Measure; }
mod u197 { use partita::explore::Moment; }
mod u198 { use partita::explore::Paired; }
mod u199 { use partita::explore::PairedCounts; }
mod u200 { use partita::explore::PairedFigure; }
mod u201 { use partita::explore::Plateau; }
mod u202 { use partita::explore::Point; }
mod u203 { use partita::explore::Replay; }
mod u204 { use partita::explore::ReplayOutcome; }
mod u205 { use partita::explore::Row; }
mod u206 { use partita::explore::Scale; }
mod u207 { use partita::explore::Search; }
mod u208 { use partita::explore::SequentialTest; }
mod u209 { use partita::explore::Shard; }
mod u210 { use partita::explore::ShrinkError; }
mod u211 { use partita::explore::Shrinking; }
mod u212 { use partita::explore::Shrunk; }
mod u213 { use partita::explore::Sight; }
mod u214 { use partita::explore::Size; }
mod u215 { use partita::explore::Summary; }
mod u216 { use partita::explore::Sweep; }
mod u217 { use partita::explore::SweepError; }
mod u218 { use partita::explore::TestedPoint; }
mod u219 { use partita::explore::Tolerance; }
mod u220 { use partita::explore::ToleranceResult; }
mod u221 { use partita::explore::Trial; }
mod u222 { use partita::explore::Unit; }
mod u223 { use partita::explore::WithinRun; }
mod u224 { use partita::explore::batch_interval; }
mod u225 { use partita::explore::check_determinism; }
mod u226 { use partita::explore::crash_points; }
mod u227 { use partita::explore::figure_columns; }
mod u228 { use partita::explore::figure_means; }
mod u229 { use partita::explore::first_difference; }
mod u230 { use partita::explore::histogram_log; }
mod u231 { use partita::explore::mean; }
mod u232 { use partita::explore::merge; }
mod u233 { use partita::explore::observations_for_width; }
mod u234 { use partita::explore::over_time; }
mod u235 { use partita::explore::pooled; }
mod u236 { use partita::explore::rate; }
mod u237 { use partita::explore::shrink; }
mod u238 { use partita::explore::trials_for_width; }
mod u239 { use partita::fault; }
mod u240 { use partita::fault::CLIENT; }
mod u241 { use partita::fault::Clogging; }
mod u242 { use partita::fault::Effect; }
mod u243 { use partita::fault::FAMILIES; }
mod u244 { use partita::fault::Family; }
mod u245 { use partita::fault::Fault; }
mod u246 { use partita::fault::FaultReport; }
mod u247 { use partita::fault::Ground; }
mod u248 { use partita::fault::Group; }
mod u249 { use partita::fault::Injector; }
mod u250 { use partita::fault::Keep; }
mod u251 { use partita::fault::LinkEffect; }
mod u252 { use partita::fault::LinkSelector; }
mod u253 { use partita::fault::MOST_TURNS; }
mod u254 { use partita::fault::Nemesis; }
mod u255 { use partita::fault::NodeEffect; }
mod u256 { use partita::fault::Parameter; }
mod u257 { use partita::fault::PartitionShape; }
mod u258 { use partita::fault::Pattern; }
mod u259 { use partita::fault::Plan; }
mod u260 { use partita::fault::PlanError; }
mod u261 { use partita::fault::PlanMistake; }
mod u262 { use partita::fault::Program; }
mod u263 { use partita::fault::RECOVERING; }
mod u264 { use partita::fault::SERVING; }
mod u265 { use partita::fault::Selector; }
mod u266 { use partita::fault::Stage; }
mod u267 { use partita::fault::Stages; }
mod u268 { use partita::fault::Start; }
mod u269 { use partita::fault::Swizzle; }
mod u270 { use partita::fault::Trigger; }
mod u271 { use partita::fault::Which; }
mod u272 { use partita::fault::check; }
mod u273 { use partita::fault::families_page; }
mod u274 { use partita::host; }
mod u275 { use partita::host::Activity; }
mod u276 { use partita::host::Birth; }
mod u277 { use partita::host::Breach; }
mod u278 { use partita::host::BuildError; }
mod u279 { use partita::host::Builder; }
mod u280 { use partita::host::BurstLoss; }
mod u281 { use partita::host::COMPUTED; }
mod u282 { use partita::host::CallError; }
mod u283 { use partita::host::CallId; }
mod u284 { use partita::host::CausalContext; }
mod u285 { use partita::host::Census; }
mod u286 { use partita::host::Clock; }
mod u287 { use partita::host::ClockSync; }
mod u288 { use partita::host::ComputationId; }
mod u289 { use partita::host::ConnectionFault; }
mod u290 { use partita::host::Context; }
mod u291 { use partita::host::CrashKeeps; }
mod u292 { use partita::host::CrashLoss; }
mod u293 { use partita::host::CrashSettings; }
mod u294 { use partita::host::Cut; }
mod u295 { use partita::host::CutAt; }
mod u296 { use partita::host::DEFAULT_CAPACITY; }
mod u297 { use partita::host::DebugMessage; }
mod u298 { use partita::host::Delivery; }
mod u299 { use partita::host::Directory; }
mod u300 { use partita::host::DiscardedWrite; }
mod u301 { use partita::host::Disk; }
mod u302 { use partita::host::DiskAccess; }
mod u303 { use partita::host::DiskError; }
mod u304 { use partita::host::DiskFault; }
mod u305 { use partita::host::DiskId; }
mod u306 { use partita::host::DiskOperation; }
mod u307 { use partita::host::DiskOutput; }
mod u308 { use partita::host::DiskResult; }
mod u309 { use partita::host::DiskTiming; }
mod u310 { use partita::host::Drift; }
mod u311 { use partita::host::DropCause; }
mod u312 { use partita::host::EXPIRED_AT_WORK; }
mod u313 { use partita::host::End; }
mod u314 { use partita::host::EndpointId; }
mod u315 { use partita::host::Exchange; }
mod u316 { use partita::host::FOR_CORE; }
mod u317 { use partita::host::FaultId; }
mod u318 { use partita::host::GroupAction; }
mod u319 { use partita::host::GroupReply; }
mod u320 { use partita::host::GuardAccount; }
mod u321 { use partita::host::Headers; }
mod u322 { use partita::host::HostSettings; }
mod u323 { use partita::host::IdempotencyKey; }
mod u324 { use partita::host::Invariants; }
mod u325 { use partita::host::Key; }
mod u326 { use partita::host::LARGEST_FILE; }
mod u327 { use partita::host::Limits; }
mod u328 { use partita::host::Link; }
mod u329 { use partita::host::LinkFault; }
mod u330 { use partita::host::Links; }
mod u331 { use partita::host::Lookout; }
mod u332 { use partita::host::MESSAGES; }
mod u333 { use partita::host::MOST_ZONES; }
mod u334 { use partita::host::MemoryLimit; }
mod u335 { use partita::host::MergedInsert; }
mod u336 { use partita::host::Message; }
mod u337 { use partita::host::MessageDeed; }
mod u338 { use partita::host::MessageEvent; }
mod u339 { use partita::host::MessageFault; }
mod u340 { use partita::host::NoClone; }
mod u341 { use partita::host::Node; }
mod u342 { use partita::host::NodeId; }
mod u343 { use partita::host::NodeSet; }
mod u344 { use partita::host::NotDone; }
mod u345 { use partita::host::Notice; }
mod u346 { use partita::host::OldPlace; }
mod u347 { use partita::host::PanicOn; }
mod u348 { use partita::host::Passage; }
mod u349 { use partita::host::PlantedPanic; }
mod u350 { use partita::host::Point; }
mod u351 { use partita::host::PrioritySettings; }
mod u352 { use partita::host::QueuedRequest; }
mod u353 { use partita::host::REQUESTS; }
mod u354 { use partita::host::ReadPreference; }
mod u355 { use partita::host::ReplicaLoad; }
mod u356 { use partita::host::Reply; }
mod u357 { use partita::host::ReplyTo; }
mod u358 { use partita::host::Request; }
mod u359 { use partita::host::RequestId; }
mod u360 { use partita::host::RoleTaken; }
mod u361 { use partita::host::SECTOR_BYTES; }
mod u362 { use partita::host::SentMessage; }
mod u363 { use partita::host::ShardMap; }
mod u364 { use partita::host::Sign; }
mod u365 { use partita::host::Simulation; }
mod u366 { use partita::host::SpanId; }
mod u367 { use partita::host::Stamp; }
mod u368 { use partita::host::StateTime; }
mod u369 { use partita::host::Step; }
mod u370 { use partita::host::SwitchId; }
mod u371 { use partita::host::Tag; }
mod u372 { use partita::host::Tally; }
mod u373 { use partita::host::Terms; }
mod u374 { use partita::host::Touch; }
mod u375 { use partita::host::Trail; }
mod u376 { use partita::host::Value; }
mod u377 { use partita::host::View; }
mod u378 { use partita::host::Violation; }
mod u379 { use partita::host::WAITED; }
mod u380 { use partita::host::WAITING; }
mod u381 { use partita::host::WALL_EPOCH_NANOS; }
mod u382 { use partita::host::WallTime; }
mod u383 { use partita::host::Watch; }
mod u384 { use partita::host::World; }
mod u385 { use partita::host::ZoneId; }
mod u386 { use partita::host::class::CHECK; }
mod u387 { use partita::host::class::CLIENT; }
mod u388 { use partita::host::class::CLOCK; }
mod u389 { use partita::host::class::DELIVERY; }
mod u390 { use partita::host::class::DISK; }
mod u391 { use partita::host::class::FAULT_END; }
mod u392 { use partita::host::class::FAULT_START; }
mod u393 { use partita::host::class::START; }
mod u394 { use partita::host::class::TIMER; }
mod u395 { use partita::host::class::WORK; }
mod u396 { use partita::hunt_file; }
mod u397 { use partita::import; }
mod u398 { use partita::import::Format; }
mod u399 { use partita::import::Imported; }
mod u400 { use partita::import::Nil; }
mod u401 { use partita::import::ObjectKind; }
mod u402 { use partita::import::ReadError; }
mod u403 { use partita::import::Words; }
mod u404 { use partita::import::begins_as_events; }
mod u405 { use partita::import::read; }
mod u406 { use partita::kernel; }
mod u407 { use partita::kernel::Agenda; }
mod u408 { use partita::kernel::Class; }
mod u409 { use partita::kernel::DecodedTrace; }
mod u410 { use partita::kernel::Digest; }
mod u411 { use partita::kernel::Draw; }
mod u412 { use partita::kernel::EventClass; }
mod u413 { use partita::kernel::EventId; }
mod u414 { use partita::kernel::EventKey; }
mod u415 { use partita::kernel::Fact; }
mod u416 { use partita::kernel::FateKey; }
mod u417 { use partita::kernel::Fired; }
mod u418 { use partita::kernel::Full; }
mod u419 { use partita::kernel::LabelId; }
mod u420 { use partita::kernel::Ladder; }
mod u421 { use partita::kernel::LinkKey; }
mod u422 { use partita::kernel::NotText; }
mod u423 { use partita::kernel::Pending; }
mod u424 { use partita::kernel::Purpose; }
mod u425 { use partita::kernel::Record; }
mod u426 { use partita::kernel::Sampler; }
mod u427 { use partita::kernel::SamplerError; }
mod u428 { use partita::kernel::Span; }
mod u429 { use partita::kernel::SplitMix64; }
mod u430 { use partita::kernel::StableHasher; }
mod u431 { use partita::kernel::StdHeap; }
mod u432 { use partita::kernel::Stream; }
mod u433 { use partita::kernel::StreamClash; }
mod u434 { use partita::kernel::StreamName; }
mod u435 { use partita::kernel::Streams; }
mod u436 { use partita::kernel::Table; }
mod u437 { use partita::kernel::Time; }
mod u438 { use partita::kernel::Trace; }
mod u439 { use partita::kernel::TraceError; }
mod u440 { use partita::kernel::Zipf; }
mod u441 { use partita::kernel::decode; }
mod u442 { use partita::kernel::stable_hash; }
mod u443 { use partita::kernel::stable_hash_str; }
mod u444 { use partita::load; }
mod u445 { use partita::load::Answers; }
mod u446 { use partita::load::Arrivals; }
mod u447 { use partita::load::ClientSettings; }
mod u448 { use partita::load::Generated; }
mod u449 { use partita::load::History; }
mod u450 { use partita::load::Inserts; }
mod u451 { use partita::load::Keys; }
mod u452 { use partita::load::Load; }
mod u453 { use partita::load::LoadError; }
mod u454 { use partita::load::Mix; }
mod u455 { use partita::load::Objects; }
mod u456 { use partita::load::Operation; }
mod u457 { use partita::load::OperationKind; }
mod u458 { use partita::load::Outcome; }
mod u459 { use partita::load::Rate; }
mod u460 { use partita::load::Recording; }
mod u461 { use partita::load::ScriptedOperation; }
mod u462 { use partita::load::Spacing; }
mod u463 { use partita::load::Transactions; }
mod u464 { use partita::load::Workload; }
mod u465 { use partita::playground::answer; }
mod u466 { use partita::prelude::Birth; }
mod u467 { use partita::prelude::Breach; }
mod u468 { use partita::prelude::CallError; }
mod u469 { use partita::prelude::CallId; }
mod u470 { use partita::prelude::CausalContext; }
mod u471 { use partita::prelude::ComputationId; }
mod u472 { use partita::prelude::Context; }
mod u473 { use partita::prelude::Crashes; }
mod u474 { use partita::prelude::DebugMessage; }
mod u475 { use partita::prelude::Declaration; }
mod u476 { use partita::prelude::Dependency; }
mod u477 { use partita::prelude::DiskError; }
mod u478 { use partita::prelude::DiskId; }
mod u479 { use partita::prelude::DiskOperation; }
mod u480 { use partita::prelude::DiskOutput; }
mod u481 { use partita::prelude::DiskResult; }
mod u482 { use partita::prelude::Draw; }
mod u483 { use partita::prelude::IdempotencyKey; }
mod u484 { use partita::prelude::Invariants; }
mod u485 { use partita::prelude::Key; }
mod u486 { use partita::prelude::Message; }
mod u487 { use partita::prelude::NoClone; }
mod u488 { use partita::prelude::Node; }
mod u489 { use partita::prelude::NodeId; }
mod u490 { use partita::prelude::NodeSet; }
mod u491 { use partita::prelude::NotDone; }
mod u492 { use partita::prelude::Promise; }
mod u493 { use partita::prelude::Protocol; }
mod u494 { use partita::prelude::Purpose; }
mod u495 { use partita::prelude::RarePoint; }
mod u496 { use partita::prelude::Registry; }
mod u497 { use partita::prelude::Reply; }
mod u498 { use partita::prelude::Request; }
mod u499 { use partita::prelude::RequestId; }
mod u500 { use partita::prelude::Span; }
mod u501 { use partita::prelude::Terms; }
mod u502 { use partita::prelude::Tolerance; }
mod u503 { use partita::prelude::Value; }
mod u504 { use partita::prelude::View; }
mod u505 { use partita::prelude::WallTime; }
mod u506 { use partita::prelude::Watch; }
mod u507 { use partita::prelude::WriteAheadLog; }
mod u508 { use partita::property::AnyScenario; }
mod u509 { use partita::property::Property; }
mod u510 { use partita::property::any_scenario; }
mod u511 { use partita::property::check; }
mod u512 { use partita::property::check_file; }
mod u513 { use partita::property::hunt_file; }
mod u514 { use partita::report::Audience; }
mod u515 { use partita::report::Onlooker; }
mod u516 { use partita::report::Pair; }
mod u517 { use partita::report::Plotted; }
mod u518 { use partita::report::PointSummary; }
mod u519 { use partita::report::Replayed; }
mod u520 { use partita::report::Runs; }
mod u521 { use partita::report::Selection; }
mod u522 { use partita::report::Side; }
mod u523 { use partita::report::Subject; }
mod u524 { use partita::report::SummarySubject; }
mod u525 { use partita::report::TraceFile; }
mod u526 { use partita::report::TraceForm; }
mod u527 { use partita::report::corpus_document; }
mod u528 { use partita::report::corpus_story; }
mod u529 { use partita::report::coverage_story; }
mod u530 { use partita::report::details; }
mod u531 { use partita::report::difference; }
mod u532 { use partita::report::document; }
mod u533 { use partita::report::exploration_document; }
mod u534 { use partita::report::exploration_story; }
mod u535 { use partita::report::failed_story; }
mod u536 { use partita::report::figures_table; }
mod u537 { use partita::report::history_edn; }
mod u538 { use partita::report::history_lines; }
mod u539 { use partita::report::imported_edn; }
mod u540 { use partita::report::opening; }
mod u541 { use partita::report::outcome; }
mod u542 { use partita::report::page; }
mod u543 { use partita::report::paired_document; }
mod u544 { use partita::report::paired_story; }
mod u545 { use partita::report::plots; }
mod u546 { use partita::report::requests; }
mod u547 { use partita::report::results; }
mod u548 { use partita::report::series; }
mod u549 { use partita::report::shrunk_story; }
mod u550 { use partita::report::side_by_side; }
mod u551 { use partita::report::side_by_side_document; }
mod u552 { use partita::report::story; }
mod u553 { use partita::report::sweep_document; }
mod u554 { use partita::report::sweep_story; }
mod u555 { use partita::report::tolerance_document; }
mod u556 { use partita::report::tolerance_story; }
mod u557 { use partita::report::tolerance_table; }
mod u558 { use partita::report::trace_file; }
mod u559 { use partita::report::why; }
mod u560 { use partita::scenario; }
mod u561 { use partita::scenario::Aspect; }
mod u562 { use partita::scenario::Assessment; }
mod u563 { use partita::scenario::Choice; }
mod u564 { use partita::scenario::Connection; }
mod u565 { use partita::scenario::Control; }
mod u566 { use partita::scenario::ControlKind; }
mod u567 { use partita::scenario::Covered; }
mod u568 { use partita::scenario::Deployable; }
mod u569 { use partita::scenario::Dimension; }
mod u570 { use partita::scenario::Document; }
mod u571 { use partita::scenario::Frequency; }
mod u572 { use partita::scenario::Gauge; }
mod u573 { use partita::scenario::Grid; }
mod u574 { use partita::scenario::GuardUse; }
mod u575 { use partita::scenario::Home; }
mod u576 { use partita::scenario::Hypothesis; }
mod u577 { use partita::scenario::Judge; }
mod u578 { use partita::scenario::LateCall; }
mod u579 { use partita::scenario::Member; }
mod u580 { use partita::scenario::Multiplied; }
mod u581 { use partita::scenario::Observations; }
mod u582 { use partita::scenario::Participant; }
mod u583 { use partita::scenario::Place; }
mod u584 { use partita::scenario::Problem; }
mod u585 { use partita::scenario::Problems; }
mod u586 { use partita::scenario::Rate; }
mod u587 { use partita::scenario::Registry; }
mod u588 { use partita::scenario::Run; }
mod u589 { use partita::scenario::RunError; }
mod u590 { use partita::scenario::RunInProgress; }
mod u591 { use partita::scenario::RunOptions; }
mod u592 { use partita::scenario::Scenario; }
mod u593 { use partita::scenario::Setting; }
mod u594 { use partita::scenario::SinglePoint; }
mod u595 { use partita::scenario::Source; }
mod u596 { use partita::scenario::Topology; }
mod u597 { use partita::scenario::Tree; }
mod u598 { use partita::scenario::TreeValue; }
mod u599 { use partita::scenario::VERSION; }
mod u600 { use partita::scenario::Watched; }
mod u601 { use partita::scenario::chaos_page; }
mod u602 { use partita::scenario::check_pointer; }
mod u603 { use partita::scenario::closest; }
mod u604 { use partita::scenario::distribution; }
mod u605 { use partita::scenario::duration; }
mod u606 { use partita::scenario::input::Fields; }
mod u607 { use partita::scenario::input::Kind; }
mod u608 { use partita::scenario::input::Reading; }
mod u609 { use partita::scenario::input::Shape; }
mod u610 { use partita::scenario::input::Spanned; }
mod u611 { use partita::scenario::input::anything; }
mod u612 { use partita::scenario::input::bandwidth; }
mod u613 { use partita::scenario::input::bare; }
mod u614 { use partita::scenario::input::boolean; }
mod u615 { use partita::scenario::input::by_pointer; }
mod u616 { use partita::scenario::input::count; }
mod u617 { use partita::scenario::input::drift; }
mod u618 { use partita::scenario::input::duration; }
mod u619 { use partita::scenario::input::either; }
mod u620 { use partita::scenario::input::integer; }
mod u621 { use partita::scenario::input::kind; }
mod u622 { use partita::scenario::input::list; }
mod u623 { use partita::scenario::input::map; }
mod u624 { use partita::scenario::input::name; }
mod u625 { use partita::scenario::input::named; }
mod u626 { use partita::scenario::input::non_empty_list; }
mod u627 { use partita::scenario::input::number; }
mod u628 { use partita::scenario::input::object; }
mod u629 { use partita::scenario::input::one_of; }
mod u630 { use partita::scenario::input::positive_duration; }
mod u631 { use partita::scenario::input::rate; }
mod u632 { use partita::scenario::input::ratio; }
mod u633 { use partita::scenario::input::service_name; }
mod u634 { use partita::scenario::input::signed_duration; }
mod u635 { use partita::scenario::input::size; }
mod u636 { use partita::scenario::input::tagged; }
mod u637 { use partita::scenario::input::text; }
mod u638 { use partita::scenario::points_page; }
mod u639 { use partita::scenario::reference_page; }
mod u640 { use partita::scenario::scripted; }
mod u641 { use partita::service; }
mod u642 { use partita::service::Aside; }
mod u643 { use partita::service::Cache; }
mod u644 { use partita::service::CacheBeside; }
mod u645 { use partita::service::CacheBesideNode; }
mod u646 { use partita::service::CacheBesideTimer; }
mod u647 { use partita::service::CacheNode; }
mod u648 { use partita::service::CacheTimer; }
mod u649 { use partita::service::CacheWrites; }
mod u650 { use partita::service::Deadlines; }
mod u651 { use partita::service::Handler; }
mod u652 { use partita::service::HandlerNode; }
mod u653 { use partita::service::HandlerStep; }
mod u654 { use partita::service::HandlerTimer; }
mod u655 { use partita::service::Work; }
mod u656 { use partita::store; }
mod u657 { use partita::store::Crashes; }
mod u658 { use partita::store::Declaration; }
mod u659 { use partita::store::Dependency; }
mod u660 { use partita::store::Isolation; }
mod u661 { use partita::store::MajorityRegister; }
mod u662 { use partita::store::MajorityRegisterNode; }
mod u663 { use partita::store::MajorityRegisterSafeguard; }
mod u664 { use partita::store::Promise; }
mod u665 { use partita::store::Protocol; }
mod u666 { use partita::store::Queue; }
mod u667 { use partita::store::QueueNode; }
mod u668 { use partita::store::QueueOrder; }
mod u669 { use partita::store::QueueReplies; }
mod u670 { use partita::store::QueueTimer; }
mod u671 { use partita::store::Quorum; }
mod u672 { use partita::store::QuorumNode; }
mod u673 { use partita::store::QuorumSafeguard; }
mod u674 { use partita::store::Raft; }
mod u675 { use partita::store::RaftNode; }
mod u676 { use partita::store::RaftReads; }
mod u677 { use partita::store::RaftSafeguard; }
mod u678 { use partita::store::RarePoint; }
mod u679 { use partita::store::ReplicatedQueue; }
mod u680 { use partita::store::Single; }
mod u681 { use partita::store::SingleNode; }
mod u682 { use partita::store::SingleSafeguard; }
mod u683 { use partita::store::SyncPolicy; }
mod u684 { use partita::store::Tolerance; }
mod u685 { use partita::store::TooFew; }
mod u686 { use partita::store::Transactional; }
mod u687 { use partita::store::TransactionalNode; }
mod u688 { use partita::store::TransactionalSafeguard; }
mod u689 { use partita::store::Versioning; }
mod u690 { use partita::store::WriteAheadLog; }
fn main() {
    let _ = partita::property::AnyScenario::FAMILIES;
    let _ = partita::property::AnyScenario::service;
    let _ = partita::property::AnyScenario::always;
    let _ = partita::property::AnyScenario::milliseconds;
    let _ = partita::property::AnyScenario::clients;
    let _ = partita::property::AnyScenario::operations;
    let _ = partita::property::AnyScenario::keys;
    let _ = partita::property::AnyScenario::deep;
    let _ = partita::property::Property::new;
    let _ = partita::property::Property::cases;
    let _ = partita::property::Property::budget;
    let _ = |v: &partita::report::Audience| { let partita::report::Audience { program: _, scenario: _, width: _, colour: _, options: _ } = v; };
    let _ = |v: &partita::report::Replayed| { let partita::report::Replayed { place: _, entry: _, replay: _ } = v; };
    let _ = partita::report::Replayed::verdict;
    let _ = |v: &partita::report::PointSummary| { let partita::report::PointSummary { values: _, summary: _ } = v; };
    let _ = |v: &partita::report::SummarySubject| { let partita::report::SummarySubject { program: _, scenario: _, changes: _, confidence: _, wanted_width: _, tells_figures: _ } = v; };
    let _ = |v: &partita::report::Pair| { let partita::report::Pair { program: _, names: _, changes: _, confidence: _ } = v; };
    let _ = |v: &partita::report::Plotted| { let partita::report::Plotted { scenario: _, points: _, latencies: _, moments: _ } = v; };
    let _ = |v: &partita::report::Onlooker| { let partita::report::Onlooker { program: _, width: _, colour: _, options: _ } = v; };
    let _ = |v: &partita::report::Side| { let partita::report::Side { name: _, scenario: _, run: _ } = v; };
    let _ = partita::report::Runs::new;
    let _ = |v: &partita::report::Selection| { let partita::report::Selection { nodes: _, kinds: _, from: _, until: _, operations: _ } = v; };
    let _ = partita::report::Selection::jsonl;
    let _ = partita::report::Selection::mistake;
    let _ = partita::report::Selection::lines;
    let _ = partita::report::TraceFile::of;
    let _ = partita::report::TraceFile::decode;
    let _ = partita::report::TraceFile::len;
    let _ = partita::report::TraceFile::is_empty;
    let _ = |v: &partita::report::TraceForm| match *v { partita::report::TraceForm::Jsonl => (), partita::report::TraceForm::Chrome => (), partita::report::TraceForm::Otlp => (), partita::report::TraceForm::Shiviz => (), partita::report::TraceForm::Dot => (), };
    let _ = partita::report::TraceForm::ALL;
    let _ = partita::report::TraceForm::name;
    let _ = partita::report::TraceForm::named;
    let _ = partita::report::TraceForm::write;
    let _ = partita::report::TraceForm::write_between;
    let _ = |v: &partita::call::Backoff| { let partita::call::Backoff { initial: _, max: _, growth_ppb: _, jitter: _ } = v; };
    let _ = partita::call::Backoff::wait;
    let _ = partita::call::Backoff::longest;
    let _ = |v: &partita::call::Jitter| match *v { partita::call::Jitter::None => (), partita::call::Jitter::Full => (), partita::call::Jitter::Equal => (), partita::call::Jitter::Decorrelated => (), };
    let _ = |v: &partita::call::Balance| { let partita::call::Balance { by: _, outlier_detection: _, slow_start: _ } = v; };
    let _ = |v: &partita::call::BalanceBy| match *v { partita::call::BalanceBy::RoundRobin => (), partita::call::BalanceBy::Random => (), partita::call::BalanceBy::LeastRequest => (), partita::call::BalanceBy::TwoChoices => (), partita::call::BalanceBy::ByKey => (), };
    let _ = |v: &partita::call::EligibleReplica| { let partita::call::EligibleReplica { number: _, in_flight: _, .. } = v; };
    let _ = |v: &partita::call::FinishedAttempt| { let partita::call::FinishedAttempt { replica: _, feedback: _, latency: _, now: _, .. } = v; };
    let _ = |v: &partita::call::OutlierDetection| { let partita::call::OutlierDetection { consecutive_failures: _, success_rate: _, ejected_for: _, ejected_for_at_most: _, max_ejected: _, panic_below: _ } = v; };
    let _ = |v: &partita::call::ReplicaChoice| { let partita::call::ReplicaChoice { eligible: _, key: _, now: _, .. } = v; };
    let _ = |v: &partita::call::SuccessRate| { let partita::call::SuccessRate { interval: _, min_replicas: _, min_requests: _, deviations: _ } = v; };
    let _ = |v: &partita::call::Attempt| { let partita::call::Attempt { to: _, timeout: _ } = v; };
    let _ = |v: &partita::call::Done| match *v { partita::call::Done::Ok(_) => (), partita::call::Done::No(_) => (), partita::call::Done::NotDone(_) => (), partita::call::Done::Unknown(_) => (), };
    let _ = partita::call::Done::degraded;
    let _ = partita::call::Driver::new;
    let _ = partita::call::Driver::turn_to;
    let _ = partita::call::Driver::begin;
    let _ = partita::call::Driver::next;
    let _ = |v: &partita::call::Next| match *v { partita::call::Next::Try { after: _, attempt: _ } => (), partita::call::Next::Done(_) => (), };
    let _ = |v: &partita::call::Policy| { let partita::call::Policy { attempts: _, attempt_timeout: _, backoff: _, resends_writes: _ } = v; };
    let _ = |v: &partita::call::AdaptiveLimit| { let partita::call::AdaptiveLimit { algorithm: _, min: _, max: _ } = v; };
    let _ = |v: &partita::call::Admission| match *v { partita::call::Admission::Passes(_) => (), partita::call::Admission::Waits(_) => (), partita::call::Admission::Refused => (), };
    let _ = |v: &partita::call::Algorithm| match *v { partita::call::Algorithm::Gradient => (), partita::call::Algorithm::Vegas => (), partita::call::Algorithm::Aimd => (), };
    let _ = |v: &partita::call::Attempts| { let partita::call::Attempts { now: _, made: _, last_wait: _, failed: _ } = v; };
    let _ = |v: &partita::call::BreakerWindow| match *v { partita::call::BreakerWindow::Calls(_) => (), partita::call::BreakerWindow::Time(_) => (), };
    let _ = |v: &partita::call::Bulkhead| { let partita::call::Bulkhead { max_concurrent: _, max_waiting: _, max_wait: _, adaptive_lifo: _, codel: _ } = v; };
    let _ = |v: &partita::call::Candidate| { let partita::call::Candidate { now: _, since: _, has_waited: _, waiting: _ } = v; };
    let _ = partita::call::Candidate::permit;
    let _ = |v: &partita::call::CircuitBreaker| { let partita::call::CircuitBreaker { failure_rate: _, window: _, min_calls: _, open_for: _, half_open_calls: _, half_open_for: _, slow_after: _, on: _ } = v; };
    let _ = |v: &partita::call::CoDel| { let partita::call::CoDel { target: _, interval: _ } = v; };
    let _ = |v: &partita::call::FailureKind| match *v { partita::call::FailureKind::Timeout => (), partita::call::FailureKind::Unavailable => (), partita::call::FailureKind::Overloaded => (), partita::call::FailureKind::Lost => (), partita::call::FailureKind::Rejected => (), _ => (), };
    let _ = partita::call::FailureKind::ALL;
    let _ = partita::call::FailureKind::name;
    let _ = partita::call::Failures::ALL;
    let _ = partita::call::Failures::OF_SERVICE;
    let _ = partita::call::Failures::contains;
    let _ = |v: &partita::call::Fallback| { let partita::call::Fallback { answer: _, writes: _, on: _ } = v; };
    let _ = |v: &partita::call::Feedback| match *v { partita::call::Feedback::Success => (), partita::call::Feedback::Failure(_) => (), partita::call::Feedback::Nothing => (), partita::call::Feedback::GivenUp => (), _ => (), };
    let _ = partita::call::Feedback::among;
    let _ = |v: &partita::call::Guard| match *v { partita::call::Guard::Timeout(_) => (), partita::call::Guard::Retry(_) => (), partita::call::Guard::Hedge(_) => (), partita::call::Guard::CircuitBreaker(_) => (), partita::call::Guard::Bulkhead(_) => (), partita::call::Guard::AdaptiveLimit(_) => (), partita::call::Guard::RateLimit(_) => (), partita::call::Guard::Throttle(_) => (), partita::call::Guard::Fallback(_) => (), partita::call::Guard::Gate(_) => (), partita::call::Guard::Repeater(_) => (), _ => (), };
    let _ = partita::call::Guard::name;
    let _ = partita::call::Guard::gate;
    let _ = partita::call::Guard::repeater;
    let _ = partita::call::Guard::most_attempts;
    let _ = partita::call::Guard::longest_attempt;
    let _ = partita::call::Guard::longest;
    let _ = |v: &partita::call::Hedge| { let partita::call::Hedge { after: _, attempts: _, on: _, budget: _, resends_writes: _ } = v; };
    let _ = partita::call::Hedge::new;
    let _ = |v: &partita::call::HedgeAfter| match *v { partita::call::HedgeAfter::Time(_) => (), partita::call::HedgeAfter::Quantile(_) => (), };
    let _ = |v: &partita::call::Permit| { let partita::call::Permit { since: _, generation: _ } = v; };
    let _ = |v: &partita::call::RateLimit| { let partita::call::RateLimit { requests: _, per: _, burst: _, max_wait: _ } = v; };
    let _ = |v: &partita::call::Retry| { let partita::call::Retry { attempts: _, backoff: _, on: _, budget: _, resends_writes: _ } = v; };
    let _ = partita::call::RetryBudget::new;
    let _ = |v: &partita::call::Throttle| { let partita::call::Throttle { multiplier: _, over: _, on: _ } = v; };
    let _ = partita::call::CallSite::answered;
    let _ = partita::call::CallSite::states;
    let _ = partita::call::CallSite::levels;
    let _ = partita::call::CallSite::accounts;
    let _ = partita::call::CallSite::new;
    let _ = partita::call::CallSite::list;
    let _ = partita::call::CallSite::refresh;
    let _ = partita::call::CallSite::begin;
    let _ = partita::call::CallSite::begin_with_reads;
    let _ = partita::call::CallSite::woken;
    let _ = partita::call::CallSite::give_up;
    let _ = partita::call::CallSite::next_directive;
    let _ = |v: &partita::call::Directive| match *v { partita::call::Directive::Send { call: _, ticket: _, to: _, timeout: _ } => (), partita::call::Directive::Wake { ticket: _, after: _ } => (), partita::call::Directive::Forget { ticket: _ } => (), partita::call::Directive::Refused { figure: _ } => (), partita::call::Directive::Waited { figure: _, time: _ } => (), partita::call::Directive::Finish { call: _, done: _, is_degraded: _ } => (), _ => (), };
    let _ = |v: &partita::check::transactions::Anomaly| { let partita::check::transactions::Anomaly { kind: _, order: _, transactions: _, story: _, edges: _ } = v; };
    let _ = partita::check::transactions::Anomaly::weakest_ruled_out;
    let _ = partita::check::transactions::Anomaly::rules_out;
    let _ = |v: &partita::check::transactions::AnomalyKind| match *v { partita::check::transactions::AnomalyKind::GarbageRead => (), partita::check::transactions::AnomalyKind::DuplicateElement => (), partita::check::transactions::AnomalyKind::G0 => (), partita::check::transactions::AnomalyKind::IncompatibleOrder => (), partita::check::transactions::AnomalyKind::DirtyUpdate => (), partita::check::transactions::AnomalyKind::G1a => (), partita::check::transactions::AnomalyKind::G1b => (), partita::check::transactions::AnomalyKind::G1c => (), partita::check::transactions::AnomalyKind::Internal => (), partita::check::transactions::AnomalyKind::LostUpdate => (), partita::check::transactions::AnomalyKind::GSingle => (), partita::check::transactions::AnomalyKind::GNonadjacent => (), partita::check::transactions::AnomalyKind::G2Item => (), partita::check::transactions::AnomalyKind::NoSnapshots => (), partita::check::transactions::AnomalyKind::NoSerialOrder => (), };
    let _ = partita::check::transactions::AnomalyKind::weakest_ruled_out;
    let _ = |v: &partita::check::transactions::Criterion| match *v { partita::check::transactions::Criterion::Level(_) => (), partita::check::transactions::Criterion::ReadAtomic => (), partita::check::transactions::Criterion::Causal => (), _ => (), };
    let _ = partita::check::transactions::Criterion::all;
    let _ = partita::check::transactions::Criterion::implies;
    let _ = |v: &partita::check::transactions::Fate| match *v { partita::check::transactions::Fate::Committed => (), partita::check::transactions::Fate::Aborted => (), partita::check::transactions::Fate::Unknown => (), };
    let _ = |v: &partita::check::transactions::MicroOperation| match *v { partita::check::transactions::MicroOperation::Append { key: _, element: _ } => (), partita::check::transactions::MicroOperation::ReadList { key: _, found: _ } => (), partita::check::transactions::MicroOperation::Write { key: _, value: _ } => (), partita::check::transactions::MicroOperation::ReadRegister { key: _, found: _ } => (), };
    let _ = partita::check::transactions::MicroOperation::key;
    let _ = partita::check::transactions::MicroOperation::written;
    let _ = |v: &partita::check::transactions::Transaction| { let partita::check::transactions::Transaction { name: _, session: _, invoked: _, completed: _, fate: _, operations: _ } = v; };
    let _ = |v: &partita::check::transactions::TransactionError| match *v { partita::check::transactions::TransactionError::MixedTypes(_) => (), partita::check::transactions::TransactionError::Unsupported(_, _) => (), partita::check::transactions::TransactionError::Answers(_, _, _) => (), partita::check::transactions::TransactionError::WrongValue(_, _, _) => (), };
    let _ = partita::check::transactions::TransactionHistory::new;
    let _ = partita::check::transactions::TransactionHistory::from_history;
    let _ = partita::check::transactions::TransactionHistory::transactions;
    let _ = |v: &partita::check::transactions::IsolationLevel| match *v { partita::check::transactions::IsolationLevel::ReadUncommitted => (), partita::check::transactions::IsolationLevel::ReadCommitted => (), partita::check::transactions::IsolationLevel::SnapshotIsolation => (), partita::check::transactions::IsolationLevel::RepeatableRead => (), partita::check::transactions::IsolationLevel::Serializable => (), };
    let _ = partita::check::transactions::IsolationLevel::ALL;
    let _ = |v: &partita::check::transactions::Level| { let partita::check::transactions::Level { isolation: _, order: _ } = v; };
    let _ = partita::check::transactions::Level::STRICT_SERIALIZABLE;
    let _ = partita::check::transactions::Level::READ_COMMITTED;
    let _ = partita::check::transactions::Level::all;
    let _ = partita::check::transactions::Level::implies;
    let _ = |v: &partita::check::transactions::Order| match *v { partita::check::transactions::Order::Any => (), partita::check::transactions::Order::Session => (), partita::check::transactions::Order::Realtime => (), };
    let _ = partita::check::transactions::Order::ALL;
    let _ = |v: &partita::check::transactions::Answer| match *v { partita::check::transactions::Answer::Holds => (), partita::check::transactions::Answer::Refuted => (), partita::check::transactions::Answer::Unknown => (), };
    let _ = |v: &partita::check::transactions::IsolationReport| { let partita::check::transactions::IsolationReport { anomalies: _, .. } = v; };
    let _ = partita::check::transactions::IsolationReport::answer;
    let _ = partita::check::transactions::IsolationReport::answer_to;
    let _ = partita::check::transactions::IsolationReport::strongest;
    let _ = partita::check::transactions::IsolationReport::strongest_criteria;
    let _ = partita::check::transactions::IsolationReport::strongest_in_words;
    let _ = partita::check::transactions::IsolationReport::reasons;
    let _ = partita::check::transactions::IsolationReport::reasons_against;
    let _ = partita::check::transactions::IsolationReport::ruled_out_by;
    let _ = partita::check::AnyModel::linearizable;
    let _ = |v: &partita::check::Consistency| match *v { partita::check::Consistency::Linearizable => (), partita::check::Consistency::Sequential => (), partita::check::Consistency::Causal => (), partita::check::Consistency::ReadAtomic => (), partita::check::Consistency::ReadCommitted => (), partita::check::Consistency::Session(_) => (), partita::check::Consistency::KAtomic(_) => (), partita::check::Consistency::DeltaAtomic(_) => (), };
    let _ = partita::check::Consistency::name;
    let _ = partita::check::Consistency::judge;
    let _ = |v: &partita::check::Consistent| match *v { partita::check::Consistent::Yes(_) => (), partita::check::Consistent::No { anomaly: _, explanation: _, operations: _ } => (), partita::check::Consistent::Unknown { why: _ } => (), };
    let _ = |v: &partita::check::Guarantees| { let partita::check::Guarantees { read_your_writes: _, monotonic_reads: _, monotonic_writes: _, writes_follow_reads: _ } = v; };
    let _ = partita::check::Guarantees::NONE;
    let _ = partita::check::Guarantees::ALL;
    let _ = partita::check::Guarantees::EACH;
    let _ = partita::check::Guarantees::and;
    let _ = |v: &partita::check::KAtomic| { let partita::check::KAtomic { initial: _, versions: _ } = v; };
    let _ = |v: &partita::check::BankAnomaly| match *v { partita::check::BankAnomaly::UnexpectedAccount => (), partita::check::BankAnomaly::NilBalance => (), partita::check::BankAnomaly::WrongTotal => (), partita::check::BankAnomaly::NegativeBalance => (), _ => (), };
    let _ = partita::check::BankAnomaly::ALL;
    let _ = partita::check::BankAnomaly::name;
    let _ = |v: &partita::check::BankReport| { let partita::check::BankReport { reads: _, total: _, wrong: _, .. } = v; };
    let _ = |v: &partita::check::CounterReport| { let partita::check::CounterReport { sums: _, out_of_bounds: _ } = v; };
    let _ = |v: &partita::check::ElementFate| match *v { partita::check::ElementFate::Lasting => (), partita::check::ElementFate::Lost => (), partita::check::ElementFate::NeverRead => (), };
    let _ = |v: &partita::check::LongForks| { let partita::check::LongForks { reads: _, telling: _, forks: _, rewritten: _, .. } = v; };
    let _ = partita::check::LongForks::story;
    let _ = |v: &partita::check::MutualExclusion| { let partita::check::MutualExclusion { acquisitions: _, is_shared: _, together: _, tokens: _ } = v; };
    let _ = partita::check::MutualExclusion::worst;
    let _ = |v: &partita::check::OutOfBounds| { let partita::check::OutOfBounds { operation: _, sum: _, possible: _ } = v; };
    let _ = partita::check::OutOfBounds::anomaly;
    let _ = partita::check::OutOfBounds::story;
    let _ = |v: &partita::check::QueueAnomaly| match *v { partita::check::QueueAnomaly::Lost => (), partita::check::QueueAnomaly::Duplicated => (), partita::check::QueueAnomaly::Reordered => (), partita::check::QueueAnomaly::Redelivered => (), partita::check::QueueAnomaly::Unexpected => (), };
    let _ = partita::check::QueueAnomaly::ALL;
    let _ = partita::check::QueueAnomaly::name;
    let _ = |v: &partita::check::QueueLimits| { let partita::check::QueueLimits { lost: _, duplicated: _, reordered: _, redelivered: _, unexpected: _ } = v; };
    let _ = partita::check::QueueLimits::of;
    let _ = partita::check::QueueLimits::with;
    let _ = |v: &partita::check::QueueReport| { let partita::check::QueueReport { anomalies: _, deliveries: _, left: _ } = v; };
    let _ = |v: &partita::check::SetElement| { let partita::check::SetElement { key: _, element: _, inserted: _, fate: _, known: _, last_present: _, last_absent: _, stale: _, .. } = v; };
    let _ = |v: &partita::check::SetReport| { let partita::check::SetReport { elements: _, duplicated: _, .. } = v; };
    let _ = partita::check::SetReport::count;
    let _ = partita::check::SetReport::worst;
    let _ = |v: &partita::check::UniqueIds| { let partita::check::UniqueIds { given: _, repeated: _ } = v; };
    let _ = partita::check::UniqueIds::story;
    let _ = |v: &partita::check::Divergence| { let partita::check::Divergence { key: _, held: _ } = v; };
    let _ = |v: &partita::check::LostWrite| { let partita::check::LostWrite { write: _, shown_by: _, evidence: _ } = v; };
    let _ = |v: &partita::check::LostWrites| { let partita::check::LostWrites { lost: _, examined: _ } = v; };
    let _ = |v: &partita::check::Resurrected| { let partita::check::Resurrected { found: _, examined: _ } = v; };
    let _ = |v: &partita::check::Resurrection| { let partita::check::Resurrection { write: _, seen_by: _, evidence: _ } = v; };
    let _ = |v: &partita::check::Evidence| { let partita::check::Evidence { history: _, windows: _, replicas: _, violations: _, roles: _, applied: _, model: _, recovery: _, isolation: _, budget: _ } = v; };
    let _ = |v: &partita::check::Expectation| match *v { partita::check::Expectation::Availability { at_least: _ } => (), partita::check::Expectation::Latency { quantile: _, at_most: _ } => (), partita::check::Expectation::Linearizable => (), partita::check::Expectation::LostWrites { at_most: _ } => (), partita::check::Expectation::StaleReads { at_most: _ } => (), partita::check::Expectation::VersionsBehind { at_most: _ } => (), partita::check::Expectation::Age { at_most: _, against: _ } => (), partita::check::Expectation::Resurrected { at_most: _ } => (), partita::check::Expectation::ConflictingReads { at_most: _ } => (), partita::check::Expectation::TVisibility { after: _, at_least: _ } => (), partita::check::Expectation::Convergence => (), partita::check::Expectation::Invariants => (), partita::check::Expectation::Liveness { within: _ } => (), partita::check::Expectation::Consistent(_) => (), partita::check::Expectation::Queue(_) => (), partita::check::Expectation::CounterBounds { at_least: _, at_most: _ } => (), partita::check::Expectation::MutualExclusion => (), partita::check::Expectation::UniqueIds => (), partita::check::Expectation::OneLeaderPerEpoch => (), partita::check::Expectation::InRole(_) => (), partita::check::Expectation::Isolation { at_least: _ } => (), partita::check::Expectation::Doubled { at_most: _ } => (), partita::check::Expectation::Degraded { at_most: _ } => (), partita::check::Expectation::Attempts { at_most: _ } => (), partita::check::Expectation::Busy { at_most: _ } => (), partita::check::Expectation::Wasted { at_most: _ } => (), partita::check::Expectation::Hits { at_least: _ } => (), partita::check::Expectation::Waiting { at_most: _ } => (), partita::check::Expectation::Waited { at_most: _ } => (), partita::check::Expectation::Notified { within: _, at_least: _ } => (), _ => (), };
    let _ = partita::check::Expectation::is_of_strain;
    let _ = partita::check::Expectation::name;
    let _ = partita::check::Expectation::expected;
    let _ = partita::check::Expectation::role;
    let _ = partita::check::Expectation::is_of_one_service;
    let _ = partita::check::Expectation::is_of_load;
    let _ = partita::check::Expectation::may_be_belied;
    let _ = partita::check::Expectation::needs_healing;
    let _ = partita::check::Expectation::judge;
    let _ = |v: &partita::check::Strain| match *v { partita::check::Strain::Attempts { sent: _, operations: _ } => (), partita::check::Strain::Busy { computed: _, cores: _ } => (), partita::check::Strain::Wasted { too_late: _, twice: _, unanswered: _, answers: _ } => (), partita::check::Strain::Hits { hits: _, reads: _ } => (), partita::check::Strain::Waiting(_, _) => (), partita::check::Strain::Waited(_, _) => (), partita::check::Strain::Notified { captured: _, in_time: _, never: _ } => (), _ => (), };
    let _ = |v: &partita::check::Figure| { let partita::check::Figure { name: _, subject: _, quantity: _ } = v; };
    let _ = partita::check::Figure::is_time;
    let _ = |v: &partita::check::Quantity| match *v { partita::check::Quantity::Count(_) => (), partita::check::Quantity::Share(_) => (), partita::check::Quantity::Time(_) => (), partita::check::Quantity::Never => (), partita::check::Quantity::Nothing => (), };
    let _ = |v: &partita::check::ServedByPhase| { let partita::check::ServedByPhase { name: _, .. } = v; };
    let _ = partita::check::ServedByPhase::of;
    let _ = |v: &partita::check::Subject| match *v { partita::check::Subject::Run => (), partita::check::Subject::Client(_) => (), partita::check::Subject::ClientDuringFaults(_) => (), partita::check::Subject::Service(_) => (), };
    let _ = partita::check::FinalState::new;
    let _ = partita::check::FinalState::is_empty;
    let _ = |v: &partita::check::Replica| { let partita::check::Replica { node: _, entries: _, elsewhere: _ } = v; };
    let _ = |v: &partita::check::Budget| { let partita::check::Budget { steps: _, entries: _, cancelled: _ } = v; };
    let _ = |v: &partita::check::Linearizability| match *v { partita::check::Linearizability::Linearizable => (), partita::check::Linearizability::Refuted { refutation: _, also: _ } => (), partita::check::Linearizability::Unknown { why: _ } => (), };
    let _ = |v: &partita::check::Refutation| { let partita::check::Refutation { key: _, anomaly: _, linearized: _, state_after: _, stuck: _, core: _, explanation: _ } = v; };
    let _ = |v: &partita::check::Sequential| match *v { partita::check::Sequential::Consistent(_) => (), partita::check::Sequential::Refuted { core: _, explanation: _ } => (), partita::check::Sequential::Unknown { why: _ } => (), };
    let _ = |v: &partita::check::Recovery| { let partita::check::Recovery { healed: _, probes: _, excused: _, pending: _ } = v; };
    let _ = |v: &partita::check::Metrics| { let partita::check::Metrics { invoked: _, ok: _, no: _, fail: _, info: _, .. } = v; };
    let _ = partita::check::Metrics::of;
    let _ = partita::check::Metrics::of_client;
    let _ = partita::check::Metrics::answered;
    let _ = partita::check::Metrics::availability;
    let _ = partita::check::Metrics::latency;
    let _ = partita::check::Metrics::latencies;
    let _ = partita::check::Metrics::quantiles;
    let _ = partita::check::Metrics::slower_than;
    let _ = |v: &partita::check::Quantiles| { let partita::check::Quantiles { p50: _, p90: _, p99: _, p999: _, max: _ } = v; };
    let _ = |v: &partita::check::Decision| match *v { partita::check::Decision::Linearizable => (), partita::check::Decision::Refuted { anomaly: _, core: _, sentence: _ } => (), partita::check::Decision::Search => (), };
    let _ = |v: &partita::check::Register| { let partita::check::Register { initial: _ } = v; };
    let _ = |v: &partita::check::Counter| { let partita::check::Counter { initial: _ } = v; };
    let _ = |v: &partita::check::Holder| match *v { partita::check::Holder::Free => (), partita::check::Holder::Unknown => (), partita::check::Holder::Token(_) => (), };
    let _ = partita::check::MultiRegister::new;
    let _ = |v: &partita::check::Declared| { let partita::check::Declared { at: _, until: _, node: _, role: _, epoch: _ } = v; };
    let _ = |v: &partita::check::RoleLimit| { let partita::check::RoleLimit { role: _, at_most: _, per: _ } = v; };
    let _ = |v: &partita::check::Together| match *v { partita::check::Together::Instant => (), partita::check::Together::Epoch => (), };
    let _ = |v: &partita::check::Histogram| { let partita::check::Histogram { bounds: _, counts: _, never: _ } = v; };
    let _ = |v: &partita::check::Slice| { let partita::check::Slice { start: _, metrics: _, reads: _, stale_reads: _ } = v; };
    let _ = |v: &partita::check::Traffic| { let partita::check::Traffic { delivered: _, dropped: _ } = v; };
    let _ = |v: &partita::check::Freshness| { let partita::check::Freshness { read: _, first_write: _, last_write: _, stale: _, versions_behind: _ } = v; };
    let _ = |v: &partita::check::StaleRead| { let partita::check::StaleRead { read: _, overwritten_by: _, by: _ } = v; };
    let _ = |v: &partita::check::Check| { let partita::check::Check { name: _, service: _, phase: _, verdict: _, observed: _, expected: _, explanation: _, anomaly: _, prefix: _, operations: _, edges: _ } = v; };
    let _ = partita::check::Check::verdict_of;
    let _ = |v: &partita::check::Class| match *v { partita::check::Class::Crash => (), partita::check::Class::Safety => (), partita::check::Class::Liveness => (), partita::check::Class::Availability => (), partita::check::Class::Latency => (), };
    let _ = partita::check::Class::name;
    let _ = |v: &partita::check::Edge| { let partita::check::Edge { from: _, to: _, kind: _, key: _, words: _ } = v; };
    let _ = |v: &partita::check::Prefix| { let partita::check::Prefix { linearized: _, state_after: _, stuck: _ } = v; };
    let _ = partita::check::Prefix::story;
    let _ = |v: &partita::check::Verdict| match *v { partita::check::Verdict::Holds => (), partita::check::Verdict::Refuted(_) => (), partita::check::Verdict::Inconclusive => (), partita::check::Verdict::Nondeterministic => (), };
    let _ = partita::check::Verdict::exit_code;
    let _ = partita::check::Verdict::name;
    let _ = partita::check::Verdict::class;
    let _ = partita::check::Verdict::and;
    let _ = |v: &partita::check::Interval| { let partita::check::Interval { start: _, end: _ } = v; };
    let _ = partita::check::Interval::is_empty;
    let _ = partita::check::Interval::contains;
    let _ = |v: &partita::check::Phase| match *v { partita::check::Phase::Before => (), partita::check::Phase::During => (), partita::check::Phase::After => (), partita::check::Phase::Always => (), };
    let _ = partita::check::Phase::name;
    let _ = partita::check::Windows::new;
    let _ = partita::check::Windows::of;
    let _ = partita::check::Windows::contains;
    let _ = |v: &partita::explore::CorpusEntry| { let partita::explore::CorpusEntry { version: _, name: _, seed: _, failure: _, scenario_digest: _, digest: _, events: _, partita: _, scenario: _ } = v; };
    let _ = partita::explore::CorpusEntry::VERSION;
    let _ = partita::explore::CorpusEntry::of_run;
    let _ = partita::explore::CorpusEntry::of_row;
    let _ = partita::explore::CorpusEntry::parse;
    let _ = partita::explore::CorpusEntry::line;
    let _ = partita::explore::CorpusEntry::is_of_this_version;
    let _ = partita::explore::CorpusEntry::read;
    let _ = partita::explore::CorpusEntry::replay;
    let _ = |v: &partita::explore::Replay| { let partita::explore::Replay { failure: _, digest: _, outcome: _ } = v; };
    let _ = |v: &partita::explore::ReplayOutcome| match *v { partita::explore::ReplayOutcome::Same => (), partita::explore::ReplayOutcome::AlikeByAnotherVersion => (), partita::explore::ReplayOutcome::OtherFailure => (), partita::explore::ReplayOutcome::OtherRun { is_repeatable: _ } => (), };
    let _ = partita::explore::Coverage::seen;
    let _ = partita::explore::Coverage::never;
    let _ = partita::explore::Plateau::add;
    let _ = |v: &partita::explore::Sight| { let partita::explore::Sight { runs: _, first_seed: _ } = v; };
    let _ = |v: &partita::explore::CrashPoint| { let partita::explore::CrashPoint { at: _, node: _, after: _, outcome: _, verdict: _, refuted: _ } = v; };
    let _ = |v: &partita::explore::CrashPoints| { let partita::explore::CrashPoints { request: _, asks: _, sent: _, outcome: _, refuted: _, crashes: _ } = v; };
    let _ = |v: &partita::explore::CrashPointsError| match *v { partita::explore::CrashPointsError::Run(_) => (), partita::explore::CrashPointsError::NoSuchRequest(_) => (), partita::explore::CrashPointsError::NoRequest => (), partita::explore::CrashPointsError::Refused(_) => (), partita::explore::CrashPointsError::TraceTooLarge => (), _ => (), };
    let _ = |v: &partita::explore::Asked| { let partita::explore::Asked { id: _, session: _, operation: _, key: _, intended_ns: _, invoked_ns: _, completed_ns: _, outcome: _ } = v; };
    let _ = |v: &partita::explore::Bucket| { let partita::explore::Bucket { invoked: _, answered: _, latencies: _ } = v; };
    let _ = |v: &partita::explore::Detail| { let partita::explore::Detail { bucket_ns: _, requests: _ } = v; };
    let _ = |v: &partita::explore::WithinRun| { let partita::explore::WithinRun { mean: _, error: _ } = v; };
    let _ = |v: &partita::explore::Difference| { let partita::explore::Difference { what: _, event: _ } = v; };
    let _ = |v: &partita::explore::DeviationLevel| { let partita::explore::DeviationLevel { deviations: _, runs: _, is_complete: _ } = v; };
    let _ = |v: &partita::explore::Exhaustive| { let partita::explore::Exhaustive { seed: _, bound: _, budget: _, within: _, moved: _ } = v; };
    let _ = partita::explore::Exhaustive::explore;
    let _ = |v: &partita::explore::Exploration| { let partita::explore::Exploration { choices: _, levels: _, verdicts: _, digests: _, outcomes: _, final_states: _, failures: _, extent: _ } = v; };
    let _ = partita::explore::Exploration::runs;
    let _ = partita::explore::Exploration::is_without_choice;
    let _ = partita::explore::Exploration::count;
    let _ = |v: &partita::explore::ExploreError| match *v { partita::explore::ExploreError::Run(_) => (), partita::explore::ExploreError::Fault(_) => (), };
    let _ = |v: &partita::explore::Extent| match *v { partita::explore::Extent::Exhausted => (), partita::explore::Extent::BudgetSpent => (), partita::explore::Extent::Interrupted => (), };
    let _ = |v: &partita::explore::FoundFailure| { let partita::explore::FoundFailure { failure: _, runs: _, deviations: _, first: _ } = v; };
    let _ = |v: &partita::explore::FigureMean| { let partita::explore::FigureMean { column: _, unit: _, runs: _, without: _, mean: _, deviation: _ } = v; };
    let _ = partita::explore::FigureMean::runs_for_width;
    let _ = partita::explore::Latencies::add;
    let _ = partita::explore::Latencies::add_all;
    let _ = partita::explore::Latencies::counts;
    let _ = partita::explore::Latencies::operations;
    let _ = partita::explore::Latencies::quantile;
    let _ = partita::explore::Latencies::distribution;
    let _ = |v: &partita::explore::Moment| { let partita::explore::Moment { start_ns: _, availability: _, latencies: _, is_warm_up: _ } = v; };
    let _ = |v: &partita::explore::Paired| { let partita::explore::Paired { seeds: _, holding: _, verdicts: _, figures: _, same: _, one_sided: _ } = v; };
    let _ = partita::explore::Paired::changed;
    let _ = |v: &partita::explore::PairedFigure| { let partita::explore::PairedFigure { column: _, unit: _, pairs: _, without: _, means: _, difference: _, is_clear: _ } = v; };
    let _ = |v: &partita::explore::Failure| { let partita::explore::Failure { check: _, service: _, class: _, anomaly: _ } = v; };
    let _ = partita::explore::Failure::of_run;
    let _ = partita::explore::Failure::of;
    let _ = partita::explore::Failure::name;
    let _ = |v: &partita::explore::Measure| match *v { partita::explore::Measure::Count(_) => (), partita::explore::Measure::Share(_) => (), partita::explore::Measure::Time(_) => (), partita::explore::Measure::Never => (), partita::explore::Measure::Nothing => (), };
    let _ = partita::explore::Measure::number;
    let _ = |v: &partita::explore::Row| { let partita::explore::Row { index: _, point: _, seed: _, is_rechecked: _, verdict: _, class: _, failure: _, digest: _, simulated_ns: _, events: _, sent: _, dropped: _, invoked: _, answered: _, figures: _, latency: _, served: _, latencies: _, warm_up_ns: _, series: _, requests: _, covered: _ } = v; };
    let _ = partita::explore::Row::new;
    let _ = partita::explore::Row::holds;
    let _ = partita::explore::Row::measure;
    let _ = partita::explore::Row::availability;
    let _ = |v: &partita::explore::Unit| match *v { partita::explore::Unit::Count => (), partita::explore::Unit::Share => (), partita::explore::Unit::Time => (), };
    let _ = |v: &partita::explore::ShrinkError| match *v { partita::explore::ShrinkError::Holds => (), partita::explore::ShrinkError::Run(_) => (), partita::explore::ShrinkError::Resolved(_) => (), partita::explore::ShrinkError::NotReplayed => (), };
    let _ = |v: &partita::explore::Shrinking| { let partita::explore::Shrinking { registry: _, budget: _, judge: _, is_over: _, watch: _ } = v; };
    let _ = partita::explore::Shrinking::new;
    let _ = partita::explore::Shrinking::shrink;
    let _ = |v: &partita::explore::Shrunk| { let partita::explore::Shrunk { scenario: _, failure: _, run: _, before: _, after: _, runs: _, is_exhausted: _, irrelevant: _ } = v; };
    let _ = |v: &partita::explore::Size| { let partita::explore::Size { faults: _, messages: _, operations: _, clients: _, replicas: _ } = v; };
    let _ = |v: &partita::explore::Estimate| { let partita::explore::Estimate { value: _, low: _, high: _ } = v; };
    let _ = partita::explore::Estimate::width;
    let _ = partita::explore::Estimate::within;
    let _ = |v: &partita::explore::PairedCounts| { let partita::explore::PairedCounts { both: _, first: _, second: _, neither: _ } = v; };
    let _ = partita::explore::PairedCounts::trials;
    let _ = partita::explore::PairedCounts::difference;
    let _ = partita::explore::PairedCounts::p_value;
    let _ = |v: &partita::explore::FailureGroup| { let partita::explore::FailureGroup { failure: _, runs: _, lowest_seed: _, shortest_seed: _, shortest_events: _ } = v; };
    let _ = |v: &partita::explore::Summary| { let partita::explore::Summary { runs: _, verdicts: _, rechecked: _, holding: _, holding_of_conclusive: _, availability: _, figures: _, quantiles: _, failures: _, reached: _ } = v; };
    let _ = |v: &partita::explore::Discord| { let partita::explore::Discord { index: _, point: _, runs: _, difference: _ } = v; };
    let _ = |v: &partita::explore::GridPoint| { let partita::explore::GridPoint { values: _, scenario: _ } = v; };
    let _ = partita::explore::Shard::WHOLE;
    let _ = partita::explore::Shard::new;
    let _ = partita::explore::Shard::part;
    let _ = |v: &partita::explore::Sweep| { let partita::explore::Sweep { points: _, seeds: _, shard: _, recheck_one_in: _, detail: _ } = v; };
    let _ = partita::explore::Sweep::len;
    let _ = partita::explore::Sweep::runs;
    let _ = partita::explore::Sweep::is_empty;
    let _ = partita::explore::Sweep::indexes;
    let _ = |v: &partita::explore::SweepError| match *v { partita::explore::SweepError::Run(_) => (), partita::explore::SweepError::Nondeterministic(_) => (), };
    let _ = |v: &partita::explore::Endurance| match *v { partita::explore::Endurance::Tolerated => (), partita::explore::Endurance::Broken => (), partita::explore::Endurance::Undecided => (), partita::explore::Endurance::Untested => (), };
    let _ = partita::explore::Endurance::name;
    let _ = partita::explore::Scale::parse;
    let _ = partita::explore::Scale::steps;
    let _ = partita::explore::Scale::value;
    let _ = partita::explore::Search::new;
    let _ = partita::explore::Search::points;
    let _ = partita::explore::Search::next;
    let _ = partita::explore::Search::record;
    let _ = partita::explore::Search::cliff;
    let _ = partita::explore::Search::tested;
    let _ = partita::explore::SequentialTest::new;
    let _ = partita::explore::SequentialTest::add;
    let _ = partita::explore::SequentialTest::straight_successes;
    let _ = |v: &partita::explore::TestedPoint| { let partita::explore::TestedPoint { value: _, endurance: _, holding: _, summary: _ } = v; };
    let _ = partita::explore::TestedPoint::gives_way;
    let _ = |v: &partita::explore::ToleranceResult| { let partita::explore::ToleranceResult { pointer: _, wanted: _, margin: _, points: _, cliff: _, is_interrupted: _ } = v; };
    let _ = partita::explore::ToleranceResult::again;
    let _ = partita::explore::Trial::new;
    let _ = partita::explore::Trial::add;
    let _ = |v: &partita::fault::Keep| match *v { partita::fault::Keep::Majority => (), partita::fault::Keep::Replicas(_) => (), };
    let _ = |v: &partita::fault::Family| { let partita::fault::Family { name: _, does: _, parameters: _, touches: _, elsewhere: _ } = v; };
    let _ = |v: &partita::fault::Parameter| { let partita::fault::Parameter { name: _, unit: _, says: _ } = v; };
    let _ = |v: &partita::fault::FaultReport| { let partita::fault::FaultReport { id: _, kind: _, targets: _, start: _, end: _, found: _, touched: _, tally: _, dropped: _, started: _, may_miss: _, nemesis: _ } = v; };
    let _ = partita::fault::Injector::new;
    let _ = partita::fault::Injector::up_to;
    let _ = partita::fault::Injector::schedule;
    let _ = partita::fault::Injector::token;
    let _ = partita::fault::Injector::heal_all;
    let _ = partita::fault::Injector::report;
    let _ = partita::fault::Injector::resolved;
    let _ = partita::fault::Injector::movable;
    let _ = partita::fault::Injector::put_off;
    let _ = partita::fault::Injector::id;
    let _ = partita::fault::Injector::start_of;
    let _ = partita::fault::Injector::targets_among;
    let _ = partita::fault::Injector::start_at;
    let _ = partita::fault::Injector::hold_back;
    let _ = |v: &partita::fault::LinkEffect| match *v { partita::fault::LinkEffect::Disturb { links: _, what: _ } => (), partita::fault::LinkEffect::Flap { links: _, down: _, up: _ } => (), partita::fault::LinkEffect::SwizzleClog(_) => (), partita::fault::LinkEffect::Message(_) => (), };
    let _ = partita::fault::LinkEffect::kind;
    let _ = partita::fault::LinkEffect::takes_out;
    let _ = partita::fault::LinkEffect::goes_by_steps;
    let _ = |v: &partita::fault::LinkSelector| match *v { partita::fault::LinkSelector::All => (), partita::fault::LinkSelector::Pairs(_) => (), partita::fault::LinkSelector::Between(_, _) => (), partita::fault::LinkSelector::Among(_) => (), partita::fault::LinkSelector::Of(_) => (), };
    let _ = |v: &partita::fault::Swizzle| match *v { partita::fault::Swizzle::Among(_) => (), partita::fault::Swizzle::Explicit(_) => (), };
    let _ = |v: &partita::fault::PlanError| { let partita::fault::PlanError { fault: _, mistake: _ } = v; };
    let _ = |v: &partita::fault::PlanMistake| match *v { partita::fault::PlanMistake::IdTaken => (), partita::fault::PlanMistake::StreamClash(_) => (), partita::fault::PlanMistake::NoSuchService(_) => (), partita::fault::PlanMistake::NoSuchNode(_) => (), partita::fault::PlanMistake::NoProcess => (), partita::fault::PlanMistake::TooMany { wanted: _, replicas: _ } => (), partita::fault::PlanMistake::ShareAboveOne(_) => (), partita::fault::PlanMistake::TooFewGroups => (), partita::fault::PlanMistake::TwoRests => (), partita::fault::PlanMistake::NoRest => (), partita::fault::PlanMistake::InTwoGroups(_) => (), partita::fault::PlanMistake::EndsByItself => (), partita::fault::PlanMistake::NeedsLength => (), partita::fault::PlanMistake::NoTime(_) => (), partita::fault::PlanMistake::OwnMessage => (), partita::fault::PlanMistake::MessageZero => (), partita::fault::PlanMistake::CountsFromStart => (), partita::fault::PlanMistake::NoBandwidth => (), partita::fault::PlanMistake::TooManyFaults(_) => (), partita::fault::PlanMistake::NothingToKeep => (), partita::fault::PlanMistake::NoTurn => (), partita::fault::PlanMistake::BackupTooLate => (), partita::fault::PlanMistake::BackupOfTriggered => (), partita::fault::PlanMistake::OffsetTooLarge => (), _ => (), };
    let _ = |v: &partita::fault::Nemesis| { let partita::fault::Nemesis { name: _, what: _, every: _, lasts: _, gap: _, start: _, stop: _, keep: _ } = v; };
    let _ = partita::fault::Nemesis::faults;
    let _ = |v: &partita::fault::NodeEffect| match *v { partita::fault::NodeEffect::Crash(_) => (), partita::fault::NodeEffect::Restart { how: _, after: _ } => (), partita::fault::NodeEffect::Pause => (), partita::fault::NodeEffect::Slow { cpu_ppb: _, disk_ppb: _, network_ppb: _ } => (), partita::fault::NodeEffect::Disk(_) => (), partita::fault::NodeEffect::ClockOffset { nanos: _ } => (), partita::fault::NodeEffect::ClockDrift(_) => (), partita::fault::NodeEffect::ClockStep { nanos: _ } => (), partita::fault::NodeEffect::ClockSyncLoss => (), partita::fault::NodeEffect::ClockBound { bound: _ } => (), partita::fault::NodeEffect::Panic(_) => (), partita::fault::NodeEffect::MemoryLimit(_) => (), partita::fault::NodeEffect::Settings { settings: _ } => (), partita::fault::NodeEffect::Upgrade { how: _, settings: _ } => (), partita::fault::NodeEffect::Surge { factor_ppb: _ } => (), partita::fault::NodeEffect::Switch { switch: _, is_on: _ } => (), };
    let _ = partita::fault::NodeEffect::needs_process;
    let _ = partita::fault::NodeEffect::spares_clients_of_zones;
    let _ = |v: &partita::fault::Group| match *v { partita::fault::Group::Of(_) => (), partita::fault::Group::Rest => (), };
    let _ = |v: &partita::fault::PartitionShape| match *v { partita::fault::PartitionShape::Groups(_) => (), partita::fault::PartitionShape::OneWay { from: _, to: _ } => (), partita::fault::PartitionShape::Links(_) => (), partita::fault::PartitionShape::Drawn { of: _, pattern: _ } => (), };
    let _ = partita::fault::PartitionShape::groups;
    let _ = |v: &partita::fault::Pattern| match *v { partita::fault::Pattern::Halves => (), partita::fault::Pattern::SplitOne => (), partita::fault::Pattern::Majority => (), partita::fault::Pattern::Groups(_) => (), partita::fault::Pattern::Bridge => (), partita::fault::Pattern::MajoritiesRing => (), };
    let _ = |v: &partita::fault::Effect| match *v { partita::fault::Effect::Partition { shape: _, cut_at: _ } => (), partita::fault::Effect::Links(_) => (), partita::fault::Effect::Nodes { whom: _, what: _ } => (), partita::fault::Effect::Staged { stages: _, program: _ } => (), };
    let _ = partita::fault::Effect::kind;
    let _ = partita::fault::Effect::ends_by_itself;
    let _ = partita::fault::Effect::needs_length;
    let _ = partita::fault::Effect::takes_out;
    let _ = partita::fault::Effect::is_one_message;
    let _ = partita::fault::Effect::backup_taken;
    let _ = partita::fault::Effect::may_hit;
    let _ = |v: &partita::fault::Fault| { let partita::fault::Fault { id: _, what: _, start: _, lasts: _, may_miss: _, nemesis: _, keep: _ } = v; };
    let _ = partita::fault::Fault::new;
    let _ = partita::fault::Fault::end;
    let _ = |v: &partita::fault::Plan| { let partita::fault::Plan { faults: _ } = v; };
    let _ = |v: &partita::fault::Selector| match *v { partita::fault::Selector::Replicas { of: _, which: _ } => (), partita::fault::Selector::Nodes(_) => (), };
    let _ = |v: &partita::fault::Which| match *v { partita::fault::Which::All => (), partita::fault::Which::One => (), partita::fault::Which::Count(_) => (), partita::fault::Which::Share(_) => (), partita::fault::Which::Leader => (), partita::fault::Which::Followers => (), partita::fault::Which::Minority => (), partita::fault::Which::Majority => (), partita::fault::Which::MinorityThird => (), };
    let _ = |v: &partita::fault::Program| match *v { partita::fault::Program::Pauses { gap: _, length: _ } => (), partita::fault::Program::CrashLoop { how: _, up: _, down: _ } => (), partita::fault::Program::RollingRestart { how: _, down: _, gap: _ } => (), partita::fault::Program::RollingUpgrade { how: _, settings: _, down: _, gap: _ } => (), partita::fault::Program::CorrelatedCrash { how: _, likelihood_ppb: _, within: _ } => (), partita::fault::Program::ClockStrobe { nanos: _, period: _ } => (), };
    let _ = partita::fault::Program::effect;
    let _ = |v: &partita::fault::Stage| { let partita::fault::Stage { node: _, from: _, until: _ } = v; };
    let _ = |v: &partita::fault::Stages| match *v { partita::fault::Stages::Drawn(_) => (), partita::fault::Stages::Explicit(_) => (), };
    let _ = |v: &partita::fault::Start| match *v { partita::fault::Start::At(_) => (), partita::fault::Start::When(_) => (), };
    let _ = partita::fault::Start::instant;
    let _ = |v: &partita::fault::Trigger| { let partita::fault::Trigger { sign: _, of: _, times: _, until: _ } = v; };
    let _ = |v: &partita::host::BuildError| match *v { partita::host::BuildError::NameTaken(_) => (), partita::host::BuildError::StreamClash(_, _) => (), partita::host::BuildError::TooManyNodes => (), partita::host::BuildError::TooManyZones => (), _ => (), };
    let _ = partita::host::Builder::new;
    let _ = partita::host::Builder::zone;
    let _ = partita::host::Builder::links;
    let _ = partita::host::Builder::zone_link;
    let _ = partita::host::Builder::link;
    let _ = partita::host::Builder::limits;
    let _ = partita::host::Builder::keep_trace;
    let _ = partita::host::Builder::keep_calls;
    let _ = partita::host::Builder::shuffle_ties;
    let _ = partita::host::Builder::prioritize;
    let _ = partita::host::Builder::switch_on;
    let _ = partita::host::Builder::switch_on_between;
    let _ = partita::host::Builder::client;
    let _ = partita::host::Builder::clock_stepout;
    let _ = partita::host::Builder::finish;
    let _ = |v: &partita::host::HostSettings| { let partita::host::HostSettings { cores: _, cpu: _, send_cpu: _, slowness_ppb: _, queue: _, disk: _, disk_capacity: _, clock_error_bound: _, clock_drift: _, clock_sync: _, restart_after: _ } = v; };
    let _ = |v: &partita::host::ZoneId| { let partita::host::ZoneId(_) = v; };
    let _ = |v: &partita::host::CallError| match *v { partita::host::CallError::Refused => (), partita::host::CallError::Reset => (), partita::host::CallError::Timeout => (), _ => (), };
    let _ = partita::host::CallError::certainly_not_done;
    let _ = partita::host::CallError::name;
    let _ = partita::host::CallId::number;
    let _ = |v: &partita::host::Exchange| { let partita::host::Exchange { caller: _, callee: _, asked: _, made: _, ended: _, answered: _, reply_to: _ } = v; };
    let _ = |v: &partita::host::Notice| { let partita::host::Notice { to: _, at: _ } = v; };
    let _ = |v: &partita::host::ReplyTo| { let partita::host::ReplyTo { client: _, key: _ } = v; };
    let _ = partita::host::RequestId::from;
    let _ = |v: &partita::host::Trail| { let partita::host::Trail { reply_to: _, hops: _ } = v; };
    let _ = partita::host::Directory::is_listed;
    let _ = partita::host::Directory::has_no_ready_replica;
    let _ = partita::host::Directory::are_in_one_zone;
    let _ = partita::host::Directory::needs_leader;
    let _ = partita::host::Directory::allows_any_replica;
    let _ = partita::host::Directory::has_side_writes;
    let _ = partita::host::Directory::affinity;
    let _ = partita::host::Directory::shards;
    let _ = partita::host::Directory::disconnected_from;
    let _ = |v: &partita::host::GroupAction| match *v { partita::host::GroupAction::Join { session_timeout: _, max_poll: _, wait: _ } => (), partita::host::GroupAction::Heartbeat => (), partita::host::GroupAction::Fetch { from: _, at_most: _, wait: _ } => (), partita::host::GroupAction::Commit(_) => (), partita::host::GroupAction::Leave => (), partita::host::GroupAction::Pending(_) => (), _ => (), };
    let _ = |v: &partita::host::GroupReply| match *v { partita::host::GroupReply::Assigned { generation: _, offsets: _ } => (), partita::host::GroupReply::Messages(_) => (), _ => (), };
    let _ = partita::host::EndpointId::new;
    let _ = partita::host::Headers::is_empty;
    let _ = partita::host::Headers::endpoint;
    let _ = partita::host::Headers::with_endpoint;
    let _ = partita::host::Headers::reads;
    let _ = partita::host::Headers::with_reads;
    let _ = partita::host::Headers::path;
    let _ = partita::host::Headers::for_call;
    let _ = partita::host::Headers::generated;
    let _ = partita::host::Headers::undoable;
    let _ = partita::host::Headers::is_undoable;
    let _ = partita::host::Headers::with_fencing_token;
    let _ = partita::host::Headers::fencing_token;
    let _ = partita::host::Headers::to_numbers;
    let _ = |v: &partita::host::MergedInsert| { let partita::host::MergedInsert { insert: _, read: _, acquire: _, .. } = v; };
    let _ = partita::host::MergedInsert::new;
    let _ = |v: &partita::host::ReadPreference| match *v { partita::host::ReadPreference::Primary => (), partita::host::ReadPreference::Replicas => (), partita::host::ReadPreference::OwnWrites => (), _ => (), };
    let _ = |v: &partita::host::Key| { let partita::host::Key(_) = v; };
    let _ = partita::host::Key::PROBE;
    let _ = |v: &partita::host::NotDone| match *v { partita::host::NotDone::Redirect(_) => (), partita::host::NotDone::Unavailable => (), partita::host::NotDone::Overloaded => (), partita::host::NotDone::Unsupported => (), partita::host::NotDone::Failed => (), partita::host::NotDone::Compensated => (), partita::host::NotDone::Fenced => (), _ => (), };
    let _ = |v: &partita::host::QueuedRequest| { let partita::host::QueuedRequest { receipt: _, request: _, terms: _, version: _, deliveries: _ } = v; };
    let _ = |v: &partita::host::Reply| match *v { partita::host::Reply::Ok(_) => (), partita::host::Reply::No(_) => (), partita::host::Reply::NotDone(_) => (), partita::host::Reply::Unknown(_) => (), partita::host::Reply::Message(_) => (), partita::host::Reply::Degraded(_) => (), partita::host::Reply::Group(_) => (), _ => (), };
    let _ = |v: &partita::host::Request| match *v { partita::host::Request::Read { key: _ } => (), partita::host::Request::Write { key: _, value: _ } => (), partita::host::Request::CompareAndSet { key: _, expected: _, new: _ } => (), partita::host::Request::Add { key: _, delta: _ } => (), partita::host::Request::Insert { key: _, element: _ } => (), partita::host::Request::Append { key: _, element: _ } => (), partita::host::Request::Enqueue { key: _, element: _ } => (), partita::host::Request::Dequeue { key: _ } => (), partita::host::Request::Acquire { key: _ } => (), partita::host::Request::Release { key: _, token: _ } => (), partita::host::Request::Transaction(_) => (), partita::host::Request::Custom { name: _, body: _ } => (), partita::host::Request::Take => (), partita::host::Request::Acknowledge { receipt: _ } => (), partita::host::Request::Fill { key: _, value: _, lease: _ } => (), partita::host::Request::Forget { key: _ } => (), partita::host::Request::Extend { receipt: _ } => (), partita::host::Request::Probe { is_liveness: _ } => (), partita::host::Request::Undo { write: _, of: _, unless_applied: _ } => (), partita::host::Request::Group { group: _, member: _, generation: _, action: _ } => (), partita::host::Request::Return { receipt: _ } => (), partita::host::Request::Renew { key: _, token: _ } => (), _ => (), };
    let _ = partita::host::Request::kind;
    let _ = partita::host::Request::key;
    let _ = partita::host::Request::for_call;
    let _ = partita::host::Request::is_read;
    let _ = |v: &partita::host::Value| match *v { partita::host::Value::Nil => (), partita::host::Value::Int(_) => (), partita::host::Value::List(_) => (), partita::host::Value::Siblings(_) => (), partita::host::Value::Answers(_) => (), };
    let _ = partita::host::Value::in_brief;
    let _ = partita::host::Value::size_bytes;
    let _ = partita::host::ShardMap::shard_for;
    let _ = partita::host::ShardMap::replicas;
    let _ = |v: &partita::host::CausalContext| { let partita::host::CausalContext(_) = v; };
    let _ = |v: &partita::host::IdempotencyKey| { let partita::host::IdempotencyKey { session: _, number: _ } = v; };
    let _ = |v: &partita::host::Terms| { let partita::host::Terms { idempotency: _, answers: _, seen: _ } = v; };
    let _ = partita::host::Terms::NONE;
    let _ = partita::host::Terms::for_call;
    let _ = |v: &partita::host::Delivery| { let partita::host::Delivery { from: _, to: _, kind: _, nth: _, sent: _, at: _ } = v; };
    let _ = partita::host::Clock::new;
    let _ = partita::host::Clock::is_true;
    let _ = partita::host::Clock::monotonic_at;
    let _ = partita::host::Clock::wall_at;
    let _ = partita::host::Clock::when_monotonic;
    let _ = partita::host::Clock::when_wall;
    let _ = partita::host::Clock::add_drift;
    let _ = partita::host::Clock::remove_drift;
    let _ = partita::host::Clock::step;
    let _ = partita::host::Clock::set_error_bound;
    let _ = partita::host::Clock::set_error_bound_at;
    let _ = partita::host::Clock::set_error_growth;
    let _ = partita::host::Clock::wall_behind;
    let _ = partita::host::Drift::from_ppb;
    let _ = partita::host::Drift::ppb;
    let _ = |v: &partita::host::WallTime| { let partita::host::WallTime { nanos: _, error: _ } = v; };
    let _ = |v: &partita::host::ClockSync| { let partita::host::ClockSync { poll: _, error: _, slew: _, step_threshold: _ } = v; };
    let _ = |v: &partita::host::Stamp| { let partita::host::Stamp { at: _, node: _, key: _, value: _, reading: _ } = v; };
    let _ = |v: &partita::host::End| match *v { partita::host::End::Quiet => (), partita::host::End::EndlessLoop { at: _ } => (), partita::host::End::BudgetSpent => (), partita::host::End::NumbersExhausted => (), partita::host::End::Cancelled => (), partita::host::End::Panic { node: _, record: _, message: _ } => (), partita::host::End::MemorySpent => (), partita::host::End::Unsupported { node: _, explanation: _, .. } => (), _ => (), };
    let _ = |v: &partita::host::DiskAccess| match *v { partita::host::DiskAccess::Reads => (), partita::host::DiskAccess::Writes => (), partita::host::DiskAccess::Both => (), };
    let _ = |v: &partita::host::DiskFault| match *v { partita::host::DiskFault::BitRot { ppb: _ } => (), partita::host::DiskFault::Misdirection { ppb: _ } => (), partita::host::DiskFault::Errors { of: _, ppb: _ } => (), partita::host::DiskFault::FailedSync { ppb: _, drops: _ } => (), partita::host::DiskFault::Full => (), partita::host::DiskFault::Slow { factor_ppb: _ } => (), partita::host::DiskFault::Stall => (), };
    let _ = |v: &partita::host::DiskTiming| { let partita::host::DiskTiming { read: _, write: _, sync: _ } = v; };
    let _ = |v: &partita::host::CrashKeeps| match *v { partita::host::CrashKeeps::Everything => (), partita::host::CrashKeeps::Nothing => (), partita::host::CrashKeeps::Prefix { torn: _ } => (), partita::host::CrashKeeps::Independent => (), partita::host::CrashKeeps::Wiped => (), partita::host::CrashKeeps::Backup { taken: _ } => (), };
    let _ = partita::host::CrashKeeps::damages;
    let _ = |v: &partita::host::CrashLoss| { let partita::host::CrashLoss { changes_lost: _, writes_torn: _, bytes_lost: _, files_replaced: _ } = v; };
    let _ = partita::host::Disk::crash;
    let _ = partita::host::Disk::rot;
    let _ = partita::host::Disk::sync_astray;
    let _ = partita::host::Disk::drop_unsynced;
    let _ = partita::host::Disk::back_up;
    let _ = partita::host::Disk::lies;
    let _ = partita::host::Disk::damaged;
    let _ = partita::host::Disk::new;
    let _ = partita::host::Disk::clear;
    let _ = partita::host::Disk::content_hash;
    let _ = partita::host::Disk::apply;
    let _ = partita::host::Disk::bytes_used;
    let _ = partita::host::Disk::unsynced_bytes;
    let _ = |v: &partita::host::DiskError| match *v { partita::host::DiskError::NotFound => (), partita::host::DiskError::Full => (), partita::host::DiskError::TooLarge => (), partita::host::DiskError::Io => (), _ => (), };
    let _ = |v: &partita::host::DiskOperation| match *v { partita::host::DiskOperation::Append { file: _, data: _ } => (), partita::host::DiskOperation::WriteAt { file: _, offset: _, data: _ } => (), partita::host::DiskOperation::Truncate { file: _, length: _ } => (), partita::host::DiskOperation::Read { file: _, offset: _, length: _ } => (), partita::host::DiskOperation::Sync { file: _ } => (), partita::host::DiskOperation::Rename { from: _, to: _ } => (), partita::host::DiskOperation::Remove { file: _ } => (), partita::host::DiskOperation::List => (), _ => (), };
    let _ = |v: &partita::host::DiskOutput| match *v { partita::host::DiskOutput::Done => (), partita::host::DiskOutput::Appended { offset: _ } => (), partita::host::DiskOutput::Data(_) => (), partita::host::DiskOutput::Files(_) => (), };
    let _ = |v: &partita::host::BurstLoss| { let partita::host::BurstLoss { starts: _, ends: _, within: _, between: _ } = v; };
    let _ = |v: &partita::host::ConnectionFault| match *v { partita::host::ConnectionFault::Refuse => (), partita::host::ConnectionFault::Reset => (), partita::host::ConnectionFault::HalfOpen => (), };
    let _ = |v: &partita::host::Cut| match *v { partita::host::Cut::Groups(_) => (), partita::host::Cut::OneWay { from: _, to: _ } => (), partita::host::Cut::Links(_) => (), };
    let _ = partita::host::Cut::severs;
    let _ = partita::host::Cut::ends;
    let _ = |v: &partita::host::CutAt| match *v { partita::host::CutAt::SendAndArrival => (), partita::host::CutAt::Send => (), };
    let _ = |v: &partita::host::LinkFault| match *v { partita::host::LinkFault::Clog => (), partita::host::LinkFault::Loss { ppb: _ } => (), partita::host::LinkFault::BurstLoss(_) => (), partita::host::LinkFault::Duplication { ppb: _, after: _ } => (), partita::host::LinkFault::Reordering { ppb: _, within: _ } => (), partita::host::LinkFault::Corruption { ppb: _, checksums: _ } => (), partita::host::LinkFault::Latency { ppb: _, factor_ppb: _, add: _ } => (), partita::host::LinkFault::Bandwidth { rate: _, queue: _ } => (), partita::host::LinkFault::Connections { ppb: _, how: _ } => (), partita::host::LinkFault::Tampering { ppb: _ } => (), partita::host::LinkFault::StaleName { old_place: _ } => (), };
    let _ = |v: &partita::host::Links| { let partita::host::Links(_) = v; };
    let _ = partita::host::Links::contain;
    let _ = partita::host::Links::ends;
    let _ = |v: &partita::host::MessageDeed| match *v { partita::host::MessageDeed::Drop => (), partita::host::MessageDeed::Delay(_) => (), partita::host::MessageDeed::Duplicate(_) => (), };
    let _ = |v: &partita::host::MessageFault| { let partita::host::MessageFault { from: _, to: _, kind: _, nth: _, deed: _ } = v; };
    let _ = |v: &partita::host::OldPlace| match *v { partita::host::OldPlace::Empty => (), partita::host::OldPlace::Host => (), partita::host::OldPlace::Taken(_) => (), };
    let _ = |v: &partita::host::Passage| match *v { partita::host::Passage::Lost => (), partita::host::Passage::Barred => (), partita::host::Passage::Takes { time: _, copies: _ } => (), };
    let _ = |v: &partita::host::SentMessage| { let partita::host::SentMessage { from: _, to: _, kind: _, nth: _, at: _, cause: _, passage: _ } = v; };
    let _ = |v: &partita::host::PrioritySettings| { let partita::host::PrioritySettings { depth: _, messages: _, spread: _ } = v; };
    let _ = |v: &partita::host::DropCause| match *v { partita::host::DropCause::Loss(_) => (), partita::host::DropCause::Cut(_) => (), partita::host::DropCause::ReceiverDown => (), partita::host::DropCause::QueueFull(_) => (), partita::host::DropCause::Refused(_) => (), partita::host::DropCause::Corrupted(_) => (), partita::host::DropCause::StaleName(_) => (), };
    let _ = partita::host::DropCause::fault;
    let _ = partita::host::DropCause::name;
    let _ = partita::host::DropCause::name_of;
    let _ = partita::host::DropCause::number;
    let _ = |v: &partita::host::Link| { let partita::host::Link { latency: _, loss_ppb: _, duplication_ppb: _, corruption_ppb: _, checksums: _, authenticated: _, fifo: _, bandwidth: _, queue: _ } = v; };
    let _ = |v: &partita::host::NodeId| { let partita::host::NodeId(_) = v; };
    let _ = |v: &partita::host::View| { let partita::host::View { entries: _, applied: _, waits_for: _, hides_objects: _, captured: _, facts: _, is_for_checks: _ } = v; };
    let _ = partita::host::View::captured_for;
    let _ = partita::host::View::captured_with_key;
    let _ = partita::host::View::entry;
    let _ = partita::host::View::applied;
    let _ = partita::host::View::hides_objects;
    let _ = partita::host::View::captured;
    let _ = partita::host::NodeSet::insert;
    let _ = partita::host::NodeSet::remove;
    let _ = partita::host::NodeSet::contains;
    let _ = partita::host::NodeSet::len;
    let _ = partita::host::NodeSet::is_empty;
    let _ = partita::host::NodeSet::majority_of;
    let _ = partita::host::NodeSet::iter;
    let _ = |v: &partita::host::Point| { let partita::host::Point { ppb: _, start: _, stop: _, passed: _, taken: _ } = v; };
    let _ = partita::host::Point::always;
    let _ = |v: &partita::host::MemoryLimit| { let partita::host::MemoryLimit { bytes: _, after: _ } = v; };
    let _ = |v: &partita::host::PanicOn| match *v { partita::host::PanicOn::Anything => (), partita::host::PanicOn::Start => (), partita::host::PanicOn::Message => (), partita::host::PanicOn::Request => (), partita::host::PanicOn::Timer => (), partita::host::PanicOn::Disk => (), };
    let _ = |v: &partita::host::PlantedPanic| { let partita::host::PlantedPanic { on: _, nth: _, times: _, after: _ } = v; };
    let _ = |v: &partita::host::CrashSettings| { let partita::host::CrashSettings { silent: _, keeps: _ } = v; };
    let _ = |v: &partita::host::FaultId| { let partita::host::FaultId(_) = v; };
    let _ = |v: &partita::host::Birth| { let partita::host::Birth { id: _, replica: _, replicas: _, incarnation: _, settings: _ } = v; };
    let _ = |v: &partita::host::Limits| { let partita::host::Limits { events: _, events_at_one_instant: _ } = v; };
    let _ = partita::host::Simulation::list;
    let _ = partita::host::Simulation::listed;
    let _ = partita::host::Simulation::exchanges;
    let _ = partita::host::Simulation::take_exchanges;
    let _ = partita::host::Simulation::keep_messages;
    let _ = partita::host::Simulation::next_event;
    let _ = partita::host::Simulation::active_at;
    let _ = partita::host::Simulation::next_delivery;
    let _ = partita::host::Simulation::is_tied;
    let _ = partita::host::Simulation::hold_back;
    let _ = partita::host::Simulation::do_not_tell;
    let _ = partita::host::Simulation::begin_sync_loss;
    let _ = partita::host::Simulation::end_sync_loss;
    let _ = partita::host::Simulation::begin_bound_lie;
    let _ = partita::host::Simulation::end_bound_lie;
    let _ = partita::host::Simulation::stamps;
    let _ = partita::host::Simulation::begin_disk_fault;
    let _ = partita::host::Simulation::end_disk_fault;
    let _ = partita::host::Simulation::back_up_disk;
    let _ = partita::host::Simulation::disk;
    let _ = partita::host::Simulation::cut;
    let _ = partita::host::Simulation::disturb;
    let _ = partita::host::Simulation::await_message;
    let _ = partita::host::Simulation::met;
    let _ = partita::host::Simulation::heal;
    let _ = partita::host::Simulation::calm;
    let _ = partita::host::Simulation::reachable;
    let _ = partita::host::Simulation::maybes;
    let _ = partita::host::Simulation::begin_slowness;
    let _ = partita::host::Simulation::end_slowness;
    let _ = partita::host::Simulation::begin_panics;
    let _ = partita::host::Simulation::end_panics;
    let _ = partita::host::Simulation::begin_memory_limit;
    let _ = partita::host::Simulation::end_memory_limit;
    let _ = partita::host::Simulation::change_settings;
    let _ = partita::host::Simulation::restore_settings;
    let _ = partita::host::Simulation::cores;
    let _ = partita::host::Simulation::computed;
    let _ = partita::host::Simulation::crash;
    let _ = partita::host::Simulation::restart;
    let _ = partita::host::Simulation::client_turns;
    let _ = partita::host::Simulation::pause;
    let _ = partita::host::Simulation::resume;
    let _ = partita::host::Simulation::begin_drift;
    let _ = partita::host::Simulation::end_drift;
    let _ = partita::host::Simulation::step_clock;
    let _ = partita::host::Simulation::step_clock_back;
    let _ = partita::host::Simulation::set_clock_error_bound;
    let _ = partita::host::Simulation::park;
    let _ = partita::host::Simulation::unpark;
    let _ = partita::host::Simulation::is_parked;
    let _ = partita::host::Simulation::present;
    let _ = partita::host::Simulation::name;
    let _ = partita::host::Simulation::node;
    let _ = partita::host::Simulation::nodes;
    let _ = partita::host::Simulation::replicas;
    let _ = partita::host::Simulation::service_names;
    let _ = partita::host::Simulation::observe;
    let _ = partita::host::Simulation::is_up;
    let _ = partita::host::Simulation::is_ready;
    let _ = partita::host::Simulation::role;
    let _ = partita::host::Simulation::leader;
    let _ = partita::host::Simulation::touched;
    let _ = partita::host::Simulation::tally;
    let _ = partita::host::Simulation::killed;
    let _ = partita::host::Simulation::name_fault;
    let _ = partita::host::Simulation::violations;
    let _ = partita::host::Simulation::roles;
    let _ = partita::host::Simulation::applied;
    let _ = partita::host::Simulation::notices;
    let _ = partita::host::Simulation::reached;
    let _ = partita::host::Simulation::trace;
    let _ = partita::host::Simulation::into_trace;
    let _ = partita::host::Simulation::events;
    let _ = partita::host::Simulation::census;
    let _ = partita::host::Simulation::final_state;
    let _ = partita::host::Simulation::run;
    let _ = partita::host::Simulation::run_until;
    let _ = partita::host::Simulation::run_one;
    let _ = partita::host::Simulation::limit_callers;
    let _ = partita::host::Simulation::reset;
    let _ = partita::host::Simulation::cancelled_by;
    let _ = partita::host::Simulation::step;
    let _ = partita::host::Simulation::now;
    let _ = partita::host::Simulation::tell_at;
    let _ = partita::host::Simulation::schedule_token;
    let _ = partita::host::Simulation::call;
    let _ = partita::host::Simulation::call_on_terms;
    let _ = partita::host::Simulation::begin_surge;
    let _ = partita::host::Simulation::end_surge;
    let _ = partita::host::Simulation::load_ppb;
    let _ = partita::host::Simulation::touch_surge;
    let _ = partita::host::Simulation::begin_switch;
    let _ = partita::host::Simulation::end_switch;
    let _ = partita::host::Simulation::guards;
    let _ = partita::host::Simulation::count;
    let _ = partita::host::Simulation::spend;
    let _ = partita::host::Simulation::measures;
    let _ = partita::host::Simulation::counts;
    let _ = partita::host::Simulation::draw_gauge;
    let _ = partita::host::Simulation::gauges;
    let _ = partita::host::Simulation::readings;
    let _ = partita::host::Simulation::look_out;
    let _ = partita::host::Simulation::signs;
    let _ = partita::host::Simulation::stop_looking_out;
    let _ = |v: &partita::host::Step| match *v { partita::host::Step::Ran => (), partita::host::Step::Token { class: _, token: _ } => (), partita::host::Step::Answer { client: _, from: _, tag: _, result: _, seen: _ } => (), partita::host::Step::Turned { node: _ } => (), partita::host::Step::Ended(_) => (), };
    let _ = partita::host::SwitchId::new;
    let _ = |v: &partita::host::GuardAccount| { let partita::host::GuardAccount { guard: _, to: _, call: _, place: _, requests: _, failed: _, deeds: _, states: _, level: _ } = v; };
    let _ = partita::host::GuardAccount::add;
    let _ = |v: &partita::host::StateTime| { let partita::host::StateTime { state: _, times: _, time: _, refused: _ } = v; };
    let _ = |v: &partita::host::MessageEvent| match *v { partita::host::MessageEvent::Stored => (), partita::host::MessageEvent::Buffered => (), partita::host::MessageEvent::Delivered(_) => (), partita::host::MessageEvent::Returned => (), partita::host::MessageEvent::Removed => (), _ => (), };
    let _ = |v: &partita::host::ReplicaLoad| { let partita::host::ReplicaLoad { node: _, busy: _, core_time: _, most_waiting: _, backlog_gone_after: _, waited: _, time_in_line: _, .. } = v; };
    let _ = partita::host::ReplicaLoad::busy_share;
    let _ = |v: &partita::host::Census| { let partita::host::Census { sent: _, duplicated: _, delivered: _, dropped: _, in_flight: _ } = v; };
    let _ = partita::host::Census::balances;
    let _ = |v: &partita::host::Tag| match *v { partita::host::Tag::Deliver => (), partita::host::Tag::Drop => (), partita::host::Tag::Request => (), partita::host::Tag::Answer => (), partita::host::Tag::Timer => (), partita::host::Tag::Disk => (), partita::host::Tag::WorkDone => (), partita::host::Tag::Waits => (), partita::host::Tag::Start => (), partita::host::Tag::Crash => (), partita::host::Tag::Pause => (), partita::host::Tag::Resume => (), partita::host::Tag::Cut => (), partita::host::Tag::Heal => (), partita::host::Tag::Clock => (), partita::host::Tag::Ready => (), partita::host::Tag::Role => (), partita::host::Tag::Note => (), partita::host::Tag::Reached => (), partita::host::Tag::CallTimeout => (), partita::host::Tag::Token => (), partita::host::Tag::Disturb => (), partita::host::Tag::Held => (), partita::host::Tag::Maybe => (), };
    let _ = partita::host::Tag::ALL;
    let _ = partita::host::Tag::from_number;
    let _ = partita::host::Tag::is_about_nodes;
    let _ = partita::host::Tag::name;
    let _ = |v: &partita::host::Lookout| { let partita::host::Lookout { sign: _, at: _, times: _, until: _, class: _ } = v; };
    let _ = |v: &partita::host::Sign| match *v { partita::host::Sign::Role(_) => (), partita::host::Sign::Note(_) => (), partita::host::Sign::Reached(_) => (), partita::host::Sign::Message(_) => (), partita::host::Sign::Acknowledgement => (), partita::host::Sign::Above { gauge: _, value: _ } => (), };
    let _ = |v: &partita::host::Activity| match *v { partita::host::Activity::EntryWaitBegan => (), partita::host::Activity::EntryWaitEnded => (), partita::host::Activity::WaitedFor(_) => (), partita::host::Activity::GuardWaitBegan { guard: _, callee: _ } => (), partita::host::Activity::GuardWaitEnded { guard: _, callee: _, timed_out: _ } => (), partita::host::Activity::Backoff(_) => (), partita::host::Activity::Sleep(_) => (), partita::host::Activity::Refused { guard: _, callee: _ } => (), partita::host::Activity::NotUnderstood => (), partita::host::Activity::Expired => (), partita::host::Activity::NoReadyReplica { callee: _ } => (), partita::host::Activity::FailedOnPurpose => (), partita::host::Activity::UnknownEndpoint => (), partita::host::Activity::LockWait(_) => (), partita::host::Activity::LockWaitExpired => (), partita::host::Activity::DeliveryEnded { is_done: _ } => (), partita::host::Activity::LockLost => (), _ => (), };
    let _ = partita::host::SpanId::incidental;
    let _ = partita::host::Tally::of;
    let _ = partita::host::Tally::total;
    let _ = partita::host::Tally::iter;
    let _ = |v: &partita::host::Touch| match *v { partita::host::Touch::Messages => (), partita::host::Touch::Requests => (), partita::host::Touch::Timers => (), partita::host::Touch::DiskOperations => (), partita::host::Touch::ClockReadings => (), partita::host::Touch::Processes => (), partita::host::Touch::Work => (), };
    let _ = partita::host::Touch::ALL;
    let _ = partita::host::Touch::name;
    let _ = |v: &partita::host::Breach| { let partita::host::Breach { invariant: _, explanation: _ } = v; };
    let _ = |v: &partita::host::DiscardedWrite| { let partita::host::DiscardedWrite { request: _, acknowledged_by: _, successor: _, has_copy: _, keys: _, .. } = v; };
    let _ = partita::host::DiscardedWrite::new;
    let _ = |v: &partita::host::RoleTaken| { let partita::host::RoleTaken { at: _, node: _, role: _, epoch: _, until: _ } = v; };
    let _ = |v: &partita::host::Violation| { let partita::host::Violation { at: _, record: _, node: _, breach: _ } = v; };
    let _ = partita::host::World::now;
    let _ = partita::host::World::at;
    let _ = partita::host::World::name;
    let _ = partita::host::World::replicas;
    let _ = partita::host::World::was_up;
    let _ = partita::host::World::was_reachable;
    let _ = |v: &partita::import::Format| match *v { partita::import::Format::Jsonl => (), partita::import::Format::Edn => (), partita::import::Format::Json => (), partita::import::Format::Log => (), };
    let _ = |v: &partita::import::Imported| { let partita::import::Imported { history: _, format: _, is_timed: _, names: _, words: _, notes: _ } = v; };
    let _ = partita::import::Imported::begin_with;
    let _ = |v: &partita::import::Nil| match *v { partita::import::Nil::Value => (), partita::import::Nil::Unknown => (), };
    let _ = |v: &partita::import::ObjectKind| match *v { partita::import::ObjectKind::Register => (), partita::import::ObjectKind::Counter => (), partita::import::ObjectKind::Set => (), partita::import::ObjectKind::Log => (), partita::import::ObjectKind::Queue => (), partita::import::ObjectKind::Lock => (), partita::import::ObjectKind::Mutex => (), partita::import::ObjectKind::TransactionalList => (), partita::import::ObjectKind::TransactionalRegister => (), partita::import::ObjectKind::UniqueIds => (), partita::import::ObjectKind::KeyValue => (), partita::import::ObjectKind::MultiRegister => (), partita::import::ObjectKind::Bank => (), };
    let _ = partita::import::ObjectKind::has;
    let _ = partita::import::ObjectKind::name;
    let _ = |v: &partita::import::ReadError| { let partita::import::ReadError { line: _, column: _, says: _, is_other: _ } = v; };
    let _ = partita::import::Words::value;
    let _ = partita::import::Words::is_empty;
    let _ = partita::import::Words::spelled;
    let _ = partita::import::Words::text;
    let _ = partita::import::Words::tell;
    let _ = partita::import::Words::tell_in_brief;
    let _ = |v: &partita::kernel::Full| match *v { partita::kernel::Full::SequenceExhausted => (), partita::kernel::Full::SlotsExhausted => (), partita::kernel::Full::InThePast => (), };
    let _ = partita::kernel::FateKey::new;
    let _ = partita::kernel::FateKey::of;
    let _ = partita::kernel::FateKey::link;
    let _ = partita::kernel::LinkKey::draw;
    let _ = partita::kernel::LinkKey::draws;
    let _ = partita::kernel::SplitMix64::new;
    let _ = partita::kernel::Digest::CHECKPOINT_EVERY;
    let _ = partita::kernel::Digest::new;
    let _ = partita::kernel::Digest::record;
    let _ = partita::kernel::Digest::value;
    let _ = partita::kernel::Digest::count;
    let _ = partita::kernel::Digest::first_difference;
    let _ = partita::kernel::Digest::reset;
    let _ = partita::kernel::StableHasher::new;
    let _ = partita::kernel::EventClass::COUNT;
    let _ = partita::kernel::EventClass::new;
    let _ = partita::kernel::EventClass::number;
    let _ = partita::kernel::EventKey::MAX_SEQUENCE;
    let _ = partita::kernel::EventKey::MAX_SLOT;
    let _ = partita::kernel::EventKey::new;
    let _ = partita::kernel::EventKey::time;
    let _ = partita::kernel::EventKey::class;
    let _ = partita::kernel::EventKey::sequence;
    let _ = partita::kernel::EventKey::slot;
    let _ = partita::kernel::Purpose::new;
    let _ = partita::kernel::Purpose::name;
    let _ = |v: &partita::kernel::StreamClash| match *v { partita::kernel::StreamClash::OpenedTwice(_) => (), partita::kernel::StreamClash::SameStream { opened: _, refused: _ } => (), };
    let _ = partita::kernel::Streams::new;
    let _ = partita::kernel::Streams::reset;
    let _ = partita::kernel::Streams::open;
    let _ = partita::kernel::Streams::open_numbered;
    let _ = partita::kernel::Sampler::constant;
    let _ = partita::kernel::Sampler::uniform;
    let _ = partita::kernel::Sampler::exponential;
    let _ = partita::kernel::Sampler::normal;
    let _ = partita::kernel::Sampler::lognormal;
    let _ = partita::kernel::Sampler::lognormal_by_p99;
    let _ = partita::kernel::Sampler::pareto;
    let _ = partita::kernel::Sampler::empirical;
    let _ = partita::kernel::Sampler::mixture;
    let _ = |v: &partita::kernel::NotText| { let partita::kernel::NotText { text: _, at: _, says: _ } = v; };
    let _ = partita::kernel::Span::ZERO;
    let _ = partita::kernel::Span::MAX;
    let _ = partita::kernel::Span::from_nanos;
    let _ = partita::kernel::Span::from_micros;
    let _ = partita::kernel::Span::from_millis;
    let _ = partita::kernel::Span::from_secs;
    let _ = partita::kernel::Span::as_nanos;
    let _ = partita::kernel::Span::is_zero;
    let _ = partita::kernel::Span::times;
    let _ = partita::kernel::Time::ZERO;
    let _ = partita::kernel::Time::MAX;
    let _ = partita::kernel::Time::from_nanos;
    let _ = partita::kernel::Time::as_nanos;
    let _ = partita::kernel::Time::since;
    let _ = |v: &partita::kernel::DecodedTrace| { let partita::kernel::DecodedTrace { header: _, records: _, digest: _, .. } = v; };
    let _ = partita::kernel::DecodedTrace::decode;
    let _ = partita::kernel::DecodedTrace::label;
    let _ = partita::kernel::DecodedTrace::first_difference;
    let _ = |v: &partita::kernel::Fact| { let partita::kernel::Fact { time: _, tag: _, a: _, b: _, c: _, payload: _ } = v; };
    let _ = |v: &partita::kernel::Record| { let partita::kernel::Record { fact: _, cause: _, label: _ } = v; };
    let _ = partita::kernel::Trace::counting;
    let _ = partita::kernel::Trace::keeping;
    let _ = partita::kernel::Trace::is_keeping;
    let _ = partita::kernel::Trace::enter;
    let _ = partita::kernel::Trace::digest;
    let _ = partita::kernel::Trace::records;
    let _ = partita::kernel::Trace::label;
    let _ = partita::kernel::Trace::encode;
    let _ = partita::kernel::Trace::reset;
    let _ = |v: &partita::kernel::TraceError| match *v { partita::kernel::TraceError::NotATrace => (), partita::kernel::TraceError::Version(_) => (), partita::kernel::TraceError::Truncated => (), partita::kernel::TraceError::Corrupted(_) => (), _ => (), };
    let _ = partita::kernel::Zipf::new;
    let _ = partita::kernel::Zipf::count;
    let _ = |v: &partita::load::Arrivals| match *v { partita::load::Arrivals::Open { rate: _, spacing: _, sessions: _ } => (), partita::load::Arrivals::ClosedLoop { think: _, sessions: _ } => (), };
    let _ = partita::load::Rate::new;
    let _ = |v: &partita::load::Spacing| match *v { partita::load::Spacing::Constant => (), partita::load::Spacing::Poisson => (), };
    let _ = partita::load::Load::new;
    let _ = partita::load::Load::guard;
    let _ = partita::load::Load::numbered;
    let _ = partita::load::Load::has_asked;
    let _ = partita::load::Load::is_due;
    let _ = partita::load::Load::schedule;
    let _ = partita::load::Load::wake;
    let _ = partita::load::Load::answer;
    let _ = partita::load::Load::list;
    let _ = partita::load::Load::follow_surges;
    let _ = partita::load::Load::turn;
    let _ = partita::load::Load::open;
    let _ = partita::load::Load::ended;
    let _ = partita::load::Load::guards;
    let _ = partita::load::Load::finish;
    let _ = |v: &partita::load::History| { let partita::load::History { clients: _, operations: _ } = v; };
    let _ = partita::load::History::id;
    let _ = |v: &partita::load::Operation| { let partita::load::Operation { client: _, number: _, session: _, request: _, intended: _, invoked: _, completed: _, outcome: _ } = v; };
    let _ = partita::load::Operation::is_in_series_with;
    let _ = partita::load::Operation::is_degraded;
    let _ = partita::load::Operation::is_refused;
    let _ = |v: &partita::load::Outcome| match *v { partita::load::Outcome::Ok(_) => (), partita::load::Outcome::No(_) => (), partita::load::Outcome::Fail(_) => (), partita::load::Outcome::Info(_) => (), };
    let _ = partita::load::Outcome::is_answered;
    let _ = |v: &partita::load::Keys| match *v { partita::load::Keys::Single => (), partita::load::Keys::Uniform { count: _ } => (), partita::load::Keys::Zipf(_) => (), partita::load::Keys::Sequential { count: _ } => (), };
    let _ = partita::load::Keys::count;
    let _ = partita::load::Mix::new;
    let _ = |v: &partita::load::OperationKind| match *v { partita::load::OperationKind::Read => (), partita::load::OperationKind::Write => (), partita::load::OperationKind::CompareAndSet => (), partita::load::OperationKind::Append => (), partita::load::OperationKind::Insert => (), partita::load::OperationKind::Add => (), partita::load::OperationKind::Enqueue => (), partita::load::OperationKind::Dequeue => (), partita::load::OperationKind::Acquire => (), partita::load::OperationKind::Release => (), partita::load::OperationKind::Transaction => (), };
    let _ = partita::load::OperationKind::ALL;
    let _ = partita::load::OperationKind::name;
    let _ = partita::load::OperationKind::example;
    let _ = |v: &partita::load::Recording| { let partita::load::Recording { history: _, contacts: _, calls: _, .. } = v; };
    let _ = partita::load::Recording::append;
    let _ = partita::load::Recording::never_started;
    let _ = partita::load::Recording::script;
    let _ = |v: &partita::load::Answers| { let partita::load::Answers { read: _, write: _ } = v; };
    let _ = |v: &partita::load::ClientSettings| { let partita::load::ClientSettings { name: _, targets: _, prefer: _, policy: _, answers: _, inserts: _, timeout: _, stop: _, workload: _ } = v; };
    let _ = |v: &partita::load::Generated| { let partita::load::Generated { arrivals: _, operations: _, transactions: _, keys: _, start: _ } = v; };
    let _ = |v: &partita::load::Inserts| match *v { partita::load::Inserts::ByService => (), partita::load::Inserts::ByClient => (), };
    let _ = |v: &partita::load::LoadError| match *v { partita::load::LoadError::NameTaken(_) => (), partita::load::LoadError::NoTargets(_) => (), partita::load::LoadError::NumberTaken(_) => (), partita::load::LoadError::StartsTooLate(_) => (), partita::load::LoadError::TooManyClients => (), partita::load::LoadError::Stream(_) => (), _ => (), };
    let _ = |v: &partita::load::ScriptedOperation| { let partita::load::ScriptedOperation { number: _, session: _, at: _, request: _, answers: _, asks: _ } = v; };
    let _ = |v: &partita::load::Workload| match *v { partita::load::Workload::Generated(_) => (), partita::load::Workload::Scripted(_) => (), };
    let _ = partita::load::Workload::objects;
    let _ = |v: &partita::load::Objects| match *v { partita::load::Objects::Lists => (), partita::load::Objects::Registers => (), };
    let _ = |v: &partita::load::Transactions| { let partita::load::Transactions { least: _, most: _, reads_ppb: _, updates_ppb: _, objects: _ } = v; };
    let _ = partita::load::Transactions::MOST;
    let _ = |v: &partita::scenario::Control| { let partita::scenario::Control { title: _, kind: _, at: _, settings: _, now: _ } = v; };
    let _ = partita::scenario::Control::changes;
    let _ = partita::scenario::Control::far_end;
    let _ = |v: &partita::scenario::ControlKind| match *v { partita::scenario::ControlKind::Choice => (), partita::scenario::ControlKind::Slider => (), partita::scenario::ControlKind::Switch => (), };
    let _ = |v: &partita::scenario::Setting| { let partita::scenario::Setting { label: _, json: _ } = v; };
    let _ = |v: &partita::scenario::Watched| { let partita::scenario::Watched { invariants: _, order: _ } = v; };
    let _ = |v: &partita::scenario::Dimension| { let partita::scenario::Dimension { pointer: _, values: _ } = v; };
    let _ = |v: &partita::scenario::Grid| { let partita::scenario::Grid { dimensions: _, repeat: _ } = v; };
    let _ = |v: &partita::scenario::Hypothesis| { let partita::scenario::Hypothesis { expectations: _, within: _, .. } = v; };
    let _ = partita::scenario::Observations::history;
    let _ = partita::scenario::Observations::operations;
    let _ = partita::scenario::Observations::figure;
    let _ = partita::scenario::Observations::world;
    let _ = partita::scenario::Observations::replicas;
    let _ = partita::scenario::Observations::final_view;
    let _ = partita::scenario::Observations::notes;
    let _ = partita::scenario::Registry::standard;
    let _ = partita::scenario::Registry::new;
    let _ = partita::scenario::Registry::rare_points;
    let _ = partita::scenario::Registry::names;
    let _ = |v: &partita::scenario::Home| { let partita::scenario::Home { service: _, zone: _ } = v; };
    let _ = |v: &partita::scenario::Scenario| { let partita::scenario::Scenario { title: _, story: _, question: _, answer: _, seed: _, warm_up: _, duration: _, settle: _, final_reads: _, hypothesis: _, resolved: _, grid: _, controls: _, warnings: _, .. } = v; };
    let _ = partita::scenario::Scenario::parse;
    let _ = partita::scenario::Scenario::read;
    let _ = partita::scenario::Scenario::schema;
    let _ = partita::scenario::Scenario::cancelled_by;
    let _ = partita::scenario::Scenario::services;
    let _ = partita::scenario::Scenario::topology;
    let _ = partita::scenario::Scenario::coverable;
    let _ = partita::scenario::Scenario::drawn;
    let _ = partita::scenario::Scenario::begin;
    let _ = partita::scenario::Scenario::run;
    let _ = |v: &partita::scenario::Connection| { let partita::scenario::Connection { from: _, to: _, attempts: _, longest: _, attempt: _, is_refused: _ } = v; };
    let _ = |v: &partita::scenario::LateCall| { let partita::scenario::LateCall { from: _, to: _, longest: _, client: _, patience: _ } = v; };
    let _ = |v: &partita::scenario::Multiplied| { let partita::scenario::Multiplied { path: _, requests: _ } = v; };
    let _ = |v: &partita::scenario::Participant| { let partita::scenario::Participant { name: _, replicas: _, team: _, callers: _ } = v; };
    let _ = |v: &partita::scenario::SinglePoint| { let partita::scenario::SinglePoint { name: _, needed_for: _ } = v; };
    let _ = |v: &partita::scenario::Topology| { let partita::scenario::Topology { members: _, calls: _, circles: _, single_points: _, indispensable: _, late: _, multiplied: _ } = v; };
    let _ = partita::scenario::Topology::between_teams;
    let _ = partita::scenario::Topology::reach_of;
    let _ = |v: &partita::scenario::Aspect| match *v { partita::scenario::Aspect::Path => (), partita::scenario::Aspect::Role => (), partita::scenario::Aspect::Hit => (), };
    let _ = partita::scenario::Aspect::ALL;
    let _ = partita::scenario::Aspect::name;
    let _ = |v: &partita::scenario::Covered| { let partita::scenario::Covered { paths: _, roles: _, hits: _ } = v; };
    let _ = partita::scenario::Covered::of;
    let _ = partita::scenario::Covered::iter;
    let _ = partita::scenario::Covered::extend;
    let _ = |v: &partita::scenario::Gauge| { let partita::scenario::Gauge { name: _, of: _, steps: _ } = v; };
    let _ = |v: &partita::scenario::GuardUse| { let partita::scenario::GuardUse { of: _, node: _, calls: _, did: _ } = v; };
    let _ = |v: &partita::scenario::Run| { let partita::scenario::Run { seed: _, verdict: _, checks: _, notes: _, chaos: _, recording: _, final_reads: _, unavailable_by_design: _, windows: _, metrics: _, figures: _, faults: _, census: _, ended_early: _, simulated: _, events: _, final_state: _, covered: _, points: _, reached: _, names: _, homes: _, trace: _, messages: _, exchanges: _, gauges: _, guards: _, resolved: _ } = v; };
    let _ = partita::scenario::Run::digest;
    let _ = partita::scenario::Run::availability;
    let _ = partita::scenario::Run::clients;
    let _ = partita::scenario::Run::history;
    let _ = partita::scenario::Run::load_operations;
    let _ = partita::scenario::Run::name;
    let _ = partita::scenario::Run::replica_loads;
    let _ = |v: &partita::scenario::Choice| match *v { partita::scenario::Choice::Delivery { delivery: _, by: _ } => (), partita::scenario::Choice::Start { fault: _, number: _, at: _, whom: _ } => (), };
    let _ = partita::scenario::RunInProgress::put_off;
    let _ = partita::scenario::RunInProgress::put_off_count;
    let _ = partita::scenario::RunInProgress::advance;
    let _ = partita::scenario::RunInProgress::deviate;
    let _ = partita::scenario::RunInProgress::finish;
    let _ = partita::scenario::RunInProgress::name;
    let _ = partita::scenario::Document::source;
    let _ = partita::scenario::Document::tree;
    let _ = partita::scenario::Document::problems;
    let _ = partita::scenario::Document::set;
    let _ = |v: &partita::scenario::Place| { let partita::scenario::Place { pointer: _, span: _ } = v; };
    let _ = partita::scenario::Place::child;
    let _ = |v: &partita::scenario::Problem| { let partita::scenario::Problem { place: _, says: _, label: _, help: _ } = v; };
    let _ = partita::scenario::Problems::new;
    let _ = partita::scenario::Problems::add;
    let _ = partita::scenario::Problems::source;
    let _ = partita::scenario::Problems::is_empty;
    let _ = partita::scenario::Problems::len;
    let _ = partita::scenario::Problems::iter;
    let _ = partita::scenario::Problems::shown;
    let _ = partita::scenario::Problems::not_shown;
    let _ = partita::scenario::Problems::locate;
    let _ = |v: &partita::scenario::Source| { let partita::scenario::Source { name: _, text: _ } = v; };
    let _ = partita::scenario::Source::line_and_column;
    let _ = |v: &partita::scenario::Member| { let partita::scenario::Member { key: _, key_span: _, value: _ } = v; };
    let _ = |v: &partita::scenario::Tree| { let partita::scenario::Tree { node: _, span: _ } = v; };
    let _ = partita::scenario::Tree::get;
    let _ = partita::scenario::Tree::pointer;
    let _ = partita::scenario::Tree::to_value;
    let _ = |v: &partita::scenario::TreeValue| match *v { partita::scenario::TreeValue::Null => (), partita::scenario::TreeValue::Bool(_) => (), partita::scenario::TreeValue::Number(_) => (), partita::scenario::TreeValue::Text(_) => (), partita::scenario::TreeValue::List(_) => (), partita::scenario::TreeValue::Object(_) => (), };
    let _ = |v: &partita::scenario::Frequency| { let partita::scenario::Frequency { events: _, per: _ } = v; };
    let _ = partita::scenario::Frequency::mean_interval;
    let _ = |v: &partita::scenario::RunOptions| { let partita::scenario::RunOptions { seed: _, keep_trace: _ } = v; };
    let _ = |v: &partita::scenario::RunError| match *v { partita::scenario::RunError::Build(_) => (), partita::scenario::RunError::Load(_) => (), partita::scenario::RunError::Plan(_) => (), partita::scenario::RunError::Drawn(_) => (), partita::scenario::RunError::Cancelled => (), partita::scenario::RunError::NotCloneable(_) => (), _ => (), };
    let _ = |v: &partita::service::Cache| { let partita::service::Cache { of: _, guards: _, balance: _, ttl: _, ttl_jitter: _, capacity: _, stale_while_revalidate: _, stale_if_error: _, coalesces: _, leases: _, refreshes_early: _, writes: _ } = v; };
    let _ = |v: &partita::service::CacheBeside| { let partita::service::CacheBeside { ttl: _, ttl_jitter: _, capacity: _, coalesces: _, leases: _ } = v; };
    let _ = |v: &partita::service::CacheBesideTimer| match *v { partita::service::CacheBesideTimer::Late(_) => (), };
    let _ = |v: &partita::service::CacheTimer| match *v { partita::service::CacheTimer::Call(_) => (), partita::service::CacheTimer::Behind(_) => (), };
    let _ = |v: &partita::service::CacheWrites| match *v { partita::service::CacheWrites::Invalidate => (), partita::service::CacheWrites::Through => (), partita::service::CacheWrites::Behind(_) => (), };
    let _ = |v: &partita::service::Aside| { let partita::service::Aside { service: _, timeout: _ } = v; };
    let _ = |v: &partita::service::Deadlines| match *v { partita::service::Deadlines::Propagate => (), partita::service::Deadlines::Ignore => (), };
    let _ = |v: &partita::service::Handler| { let partita::service::Handler { guards: _, deadlines: _, steps: _, work: _ } = v; };
    let _ = |v: &partita::service::HandlerStep| match *v { partita::service::HandlerStep::Work(_) => (), partita::service::HandlerStep::Wait(_, _) => (), partita::service::HandlerStep::Call { service: _, guards: _, balance: _, version: _, cache: _ } => (), partita::service::HandlerStep::Understands(_) => (), partita::service::HandlerStep::All(_) => (), partita::service::HandlerStep::If { switch: _, usual: _, then: _, otherwise: _ } => (), partita::service::HandlerStep::ByKind { reads: _, writes: _ } => (), _ => (), };
    let _ = |v: &partita::service::HandlerTimer| match *v { partita::service::HandlerTimer::Strand(_) => (), partita::service::HandlerTimer::Job(_) => (), partita::service::HandlerTimer::Entry(_) => (), partita::service::HandlerTimer::Call(_, _) => (), partita::service::HandlerTimer::Take(_) => (), };
    let _ = |v: &partita::service::Work| { let partita::service::Work { from: _, at_once: _, acknowledges_before: _, remembers_for: _ } = v; };
    let _ = partita::store::Declaration::router;
    let _ = partita::store::Declaration::cache;
    let _ = partita::store::Declaration::queue;
    let _ = partita::store::Declaration::acknowledging_before_work;
    let _ = partita::store::Declaration::without_computation;
    let _ = partita::store::Declaration::discarding_writes;
    let _ = partita::store::Declaration::with_fences;
    let _ = |v: &partita::store::MajorityRegister| { let partita::store::MajorityRegister { resend_after: _, timeout: _, without: _ } = v; };
    let _ = |v: &partita::store::MajorityRegisterSafeguard| match *v { partita::store::MajorityRegisterSafeguard::ReadWriteBack => (), partita::store::MajorityRegisterSafeguard::SyncBeforeAck => (), partita::store::MajorityRegisterSafeguard::QuorumQuery => (), };
    let _ = partita::store::MajorityRegisterSafeguard::ALL;
    let _ = partita::store::MajorityRegisterSafeguard::name;
    let _ = |v: &partita::store::Crashes| match *v { partita::store::Crashes::None => (), partita::store::Crashes::Minority => (), partita::store::Crashes::All => (), };
    let _ = |v: &partita::store::Dependency| { let partita::store::Dependency { service: _, attempts: _, patience: _, attempt: _ } = v; };
    let _ = |v: &partita::store::Promise| match *v { partita::store::Promise::Linearizable => (), partita::store::Promise::Durable => (), partita::store::Promise::Fresh => (), partita::store::Promise::Convergent => (), partita::store::Promise::StrictSerializable => (), partita::store::Promise::SnapshotIsolation => (), partita::store::Promise::ReadCommitted => (), partita::store::Promise::ReadUncommitted => (), _ => (), };
    let _ = |v: &partita::store::RarePoint| { let partita::store::RarePoint { name: _, doc: _ } = v; };
    let _ = |v: &partita::store::Tolerance| { let partita::store::Tolerance { crashes: _, partitions: _, messages: _, pauses: _, clocks: _, drift_ppb: _, damage: _, timings: _ } = v; };
    let _ = partita::store::Tolerance::ANY_DRIFT;
    let _ = partita::store::Tolerance::NOTHING;
    let _ = partita::store::Tolerance::asynchronous;
    let _ = |v: &partita::store::Queue| { let partita::store::Queue { durable: _, visibility_timeout: _, max_receives: _, capacity: _, order: _, deduplicate_for: _, replies: _ } = v; };
    let _ = |v: &partita::store::QueueOrder| match *v { partita::store::QueueOrder::None => (), partita::store::QueueOrder::ByKey => (), partita::store::QueueOrder::Fifo => (), };
    let _ = |v: &partita::store::QueueReplies| match *v { partita::store::QueueReplies::Captured => (), partita::store::QueueReplies::Done => (), partita::store::QueueReplies::Polled => (), partita::store::QueueReplies::Notified => (), };
    let _ = |v: &partita::store::QueueTimer| match *v { partita::store::QueueTimer::Back(_) => (), };
    let _ = |v: &partita::store::Quorum| { let partita::store::Quorum { n: _, r: _, w: _, versions: _, sloppy: _, too_few: _, virtual_nodes: _, ask_again_after: _, timeout: _, suspect_after: _, hand_off_every: _, anti_entropy_every: _, tombstones_for: _, without: _ } = v; };
    let _ = |v: &partita::store::QuorumSafeguard| match *v { partita::store::QuorumSafeguard::ReadRepair => (), partita::store::QuorumSafeguard::HintedHandoff => (), partita::store::QuorumSafeguard::AntiEntropy => (), };
    let _ = partita::store::QuorumSafeguard::ALL;
    let _ = partita::store::QuorumSafeguard::name;
    let _ = |v: &partita::store::TooFew| match *v { partita::store::TooFew::Fail => (), partita::store::TooFew::Wait => (), };
    let _ = |v: &partita::store::Versioning| match *v { partita::store::Versioning::VersionVectors => (), partita::store::Versioning::LastWriterWins => (), };
    let _ = |v: &partita::store::Raft| { let partita::store::Raft { election_timeout_min: _, election_timeout_max: _, heartbeat: _, entries_per_append: _, reads: _, session_limit: _, snapshot_after: _, snapshot_chunk_bytes: _, members: _, pre_vote: _, check_quorum: _, without: _ } = v; };
    let _ = |v: &partita::store::RaftReads| match *v { partita::store::RaftReads::Log => (), partita::store::RaftReads::ReadIndex => (), partita::store::RaftReads::Lease { clock_drift_bound_ppb: _ } => (), partita::store::RaftReads::Local => (), };
    let _ = |v: &partita::store::RaftSafeguard| match *v { partita::store::RaftSafeguard::PersistVote => (), partita::store::RaftSafeguard::PersistLog => (), partita::store::RaftSafeguard::ElectionRestriction => (), partita::store::RaftSafeguard::CommitOnlyOwnTerm => (), partita::store::RaftSafeguard::SessionDeduplication => (), partita::store::RaftSafeguard::ReadIndexConfirmation => (), partita::store::RaftSafeguard::LeaseClockBound => (), partita::store::RaftSafeguard::SingleServerChange => (), };
    let _ = partita::store::RaftSafeguard::ALL;
    let _ = partita::store::RaftSafeguard::name;
    let _ = |v: &partita::store::ReplicatedQueue| { let partita::store::ReplicatedQueue { queue: _, raft: _ } = v; };
    let _ = |v: &partita::store::Single| { let partita::store::Single { sync: _, without: _ } = v; };
    let _ = partita::store::Single::REPLICAS;
    let _ = |v: &partita::store::SingleSafeguard| match *v { partita::store::SingleSafeguard::SyncBeforeAck => (), };
    let _ = partita::store::SingleSafeguard::ALL;
    let _ = partita::store::SingleSafeguard::name;
    let _ = |v: &partita::store::SyncPolicy| match *v { partita::store::SyncPolicy::Always => (), partita::store::SyncPolicy::Interval(_) => (), partita::store::SyncPolicy::Never => (), };
    let _ = |v: &partita::store::Isolation| match *v { partita::store::Isolation::ReadUncommitted => (), partita::store::Isolation::ReadCommitted => (), partita::store::Isolation::Snapshot => (), partita::store::Isolation::Serializable => (), };
    let _ = |v: &partita::store::Transactional| { let partita::store::Transactional { isolation: _, resend_after: _, timeout: _, without: _ } = v; };
    let _ = |v: &partita::store::TransactionalSafeguard| match *v { partita::store::TransactionalSafeguard::DurablePrepare => (), partita::store::TransactionalSafeguard::DurableDecision => (), partita::store::TransactionalSafeguard::WaitForPrepared => (), partita::store::TransactionalSafeguard::FirstCommitterWins => (), partita::store::TransactionalSafeguard::ReadValidation => (), };
    let _ = partita::store::TransactionalSafeguard::ALL;
    let _ = partita::store::TransactionalSafeguard::name;
}
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::property::AnyScenario>; };
const _: () = { fn has<T: Clone + Send + Sync>() {} has::<partita::property::Property>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::report::Replayed>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::report::PointSummary>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::report::Selection>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::report::TraceFile>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::report::TraceForm>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Backoff>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Jitter>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Balance>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::BalanceBy>; };
const _: () = { fn uses<T: partita::call::BalanceRule>() {
    let _ = <T as partita::call::BalanceRule>::choose;
    let _ = <T as partita::call::BalanceRule>::observe;
} };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Send + Sync>() {} has::<partita::call::EligibleReplica>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Send + Sync>() {} has::<partita::call::FinishedAttempt>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::OutlierDetection>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::SuccessRate>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Attempt>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Done>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::call::Driver>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Next>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Policy>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::AdaptiveLimit>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Admission>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Algorithm>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Attempts>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::BreakerWindow>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Bulkhead>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Candidate>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::CircuitBreaker>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::CoDel>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::call::FailureKind>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::call::Failures>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Fallback>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::call::Feedback>; };
const _: () = { fn uses<T: partita::call::Gate>() {
    let _ = <T as partita::call::Gate>::admit;
    let _ = <T as partita::call::Gate>::settle;
    let _ = <T as partita::call::Gate>::max_wait;
    let _ = <T as partita::call::Gate>::takes_newest;
    let _ = <T as partita::call::Gate>::state;
    let _ = <T as partita::call::Gate>::state_ends;
    let _ = <T as partita::call::Gate>::level;
    let _ = <T as partita::call::Gate>::boxed_clone;
} };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::call::Guard>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Hedge>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::HedgeAfter>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Permit>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::RateLimit>; };
const _: () = { fn uses<T: partita::call::Repeater>() {
    let _ = <T as partita::call::Repeater>::begin;
    let _ = <T as partita::call::Repeater>::next;
    let _ = <T as partita::call::Repeater>::may_start;
    let _ = <T as partita::call::Repeater>::answered;
    let _ = <T as partita::call::Repeater>::resends_writes;
    let _ = <T as partita::call::Repeater>::most_attempts;
    let _ = <T as partita::call::Repeater>::level;
    let _ = <T as partita::call::Repeater>::boxed_clone;
} };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + partita::call::Repeater + Send + Sync>() {} has::<partita::call::Retry>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::RetryBudget>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Throttle>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::call::CallSite>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::call::Directive>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::call::Ticket>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + PartialEq + Send + Sync>() {} has::<partita::check::transactions::Anomaly>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::transactions::AnomalyKind>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::transactions::Criterion>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::transactions::Fate>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::transactions::MicroOperation>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::transactions::Transaction>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::check::transactions::TransactionError>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::transactions::TransactionHistory>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::transactions::IsolationLevel>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::transactions::Level>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::transactions::Order>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::transactions::Answer>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::transactions::IsolationReport>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::check::AnyModel>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Consistency>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Consistent>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Guarantees>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + partita::check::Model + PartialEq + Send + Sync>() {} has::<partita::check::KAtomic>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::Recent>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::BankAnomaly>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::BankReport>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::CounterReport>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::ElementFate>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::LongForks>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::MutualExclusion>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::OutOfBounds>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::QueueAnomaly>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + std::fmt::Display + Eq + PartialEq + Send + Sync>() {} has::<partita::check::QueueLimits>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::QueueReport>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::SetElement>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::SetReport>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::UniqueIds>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Divergence>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::LostWrite>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::LostWrites>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Resurrected>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Resurrection>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Expectation>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Strain>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Figure>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Quantity>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::ServedByPhase>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::Subject>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::FinalState>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Replica>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + partita::check::Model + PartialEq + Send + Sync>() {} has::<partita::check::AppendLog>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + partita::check::Model + PartialEq + Send + Sync>() {} has::<partita::check::GrowOnlySet>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Send + Sync>() {} has::<partita::check::Budget>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Linearizability>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Refutation>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Sequential>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Recovery>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Metrics>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Quantiles>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Decision>; };
const _: () = { fn uses<T: partita::check::Model>() {
    let _ = <T as partita::check::Model>::initial;
    let _ = <T as partita::check::Model>::supports;
    let _ = <T as partita::check::Model>::object;
    let _ = <T as partita::check::Model>::step;
    let _ = <T as partita::check::Model>::effect;
    let _ = <T as partita::check::Model>::size;
    let _ = <T as partita::check::Model>::decide;
    let _ = <T as partita::check::Model>::linearization;
    let _ = <T as partita::check::Model>::anomaly;
} };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + partita::check::Model + PartialEq + Send + Sync>() {} has::<partita::check::Register>; };
const _: () = { fn uses<S: 'static>() {
    let _ = |v: &partita::check::StateEffect::<S>| match *v { partita::check::StateEffect::Set(_) => (), partita::check::StateEffect::Move { from: _, to: _ } => (), partita::check::StateEffect::Observe(_) => (), partita::check::StateEffect::Nothing => (), partita::check::StateEffect::Never => (), partita::check::StateEffect::Other => (), };
} };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + partita::check::Model + PartialEq + Send + Sync>() {} has::<partita::check::Counter>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::Fenced>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + partita::check::Model + PartialEq + Send + Sync>() {} has::<partita::check::FencedLock>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::Holder>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + partita::check::Model + Send + Sync>() {} has::<partita::check::KeyValue>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + partita::check::Model + PartialEq + Send + Sync>() {} has::<partita::check::MultiRegister>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + partita::check::Model + PartialEq + Send + Sync>() {} has::<partita::check::Mutex>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + partita::check::Model + PartialEq + Send + Sync>() {} has::<partita::check::QueueModel>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + std::fmt::Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::Queued>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + std::fmt::Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::Registers>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::StoredText>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Declared>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + PartialEq + Send + Sync>() {} has::<partita::check::RoleLimit>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Together>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Histogram>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Slice>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Traffic>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Freshness>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::StaleRead>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Check>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::Class>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Edge>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Prefix>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Verdict>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::Interval>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::check::Phase>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::check::Windows>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::explore::CorpusEntry>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Replay>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::ReplayOutcome>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Coverage>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Send + Sync>() {} has::<partita::explore::Plateau>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Sight>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::explore::CrashPoint>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::explore::CrashPoints>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::explore::CrashPointsError>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Asked>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Bucket>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Detail>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::WithinRun>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Difference>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::DeviationLevel>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Send + Sync>() {} has::<partita::explore::Exploration>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::explore::ExploreError>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Extent>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::explore::FoundFailure>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::explore::FigureMean>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Send + Sync>() {} has::<partita::explore::Latencies>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::explore::Moment>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::explore::Paired>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::explore::PairedFigure>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::explore::Failure>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Measure>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Row>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Unit>; };
const _: () = { fn has<T: std::fmt::Debug + std::fmt::Display + std::error::Error + Send + Sync>() {} has::<partita::explore::ShrinkError>; };
const _: () = { fn has<T: std::fmt::Debug + Send + Sync>() {} has::<partita::explore::Shrunk>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + std::fmt::Display + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Size>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::explore::Estimate>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::PairedCounts>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::FailureGroup>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::explore::Summary>; };
const _: () = { fn has<T: std::fmt::Debug + Send + Sync>() {} has::<partita::explore::Discord>; };
const _: () = { fn has<T: Clone + Send + Sync>() {} has::<partita::explore::GridPoint>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Shard>; };
const _: () = { fn has<T: Clone + Send + Sync>() {} has::<partita::explore::Sweep>; };
const _: () = { fn has<T: std::fmt::Debug + Send + Sync>() {} has::<partita::explore::SweepError>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::explore::Endurance>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::explore::Scale>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::explore::Search>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Send + Sync>() {} has::<partita::explore::SequentialTest>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::explore::TestedPoint>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::explore::ToleranceResult>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::explore::Trial>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::Keep>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::Family>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::Parameter>; };
const _: () = { fn uses<T: partita::fault::Ground>() {
    let _ = <T as partita::fault::Ground>::count;
    let _ = <T as partita::fault::Ground>::replicas_of;
    let _ = <T as partita::fault::Ground>::service_of;
    let _ = <T as partita::fault::Ground>::name_of;
} };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::FaultReport>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::fault::Injector>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::fault::LinkEffect>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::LinkSelector>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::Swizzle>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::fault::PlanError>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::PlanMistake>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::fault::Nemesis>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::NodeEffect>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::Group>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::PartitionShape>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::Pattern>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::fault::Effect>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::fault::Fault>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + PartialEq + Send + Sync>() {} has::<partita::fault::Plan>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::Selector>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::Which>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::fault::Program>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::Stage>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::Stages>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::Start>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::fault::Trigger>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::host::BuildError>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + PartialEq + Send + Sync>() {} has::<partita::host::HostSettings>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::ZoneId>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::CallError>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::CallId>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Exchange>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Notice>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::ReplyTo>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::RequestId>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Trail>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + PartialEq + Send + Sync>() {} has::<partita::host::Directory>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::GroupAction>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::GroupReply>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::EndpointId>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::Headers>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::host::MergedInsert>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::ReadPreference>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::Key>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::NotDone>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::QueuedRequest>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::Reply>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::Request>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + std::fmt::Display + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::Value>; };
const _: () = { fn has<T: Clone + Send + Sync>() {} has::<partita::host::ShardMap>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::CausalContext>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::IdempotencyKey>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::Terms>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Delivery>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Clock>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::Drift>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::WallTime>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::ClockSync>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Stamp>; };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::me;
    let _ = partita::host::Context::<N>::replicas;
    let _ = partita::host::Context::<N>::others;
    let _ = partita::host::Context::<N>::majority;
    let _ = partita::host::Context::<N>::send;
    let _ = partita::host::Context::<N>::reply;
    let _ = partita::host::Context::<N>::set_timer;
    let _ = partita::host::Context::<N>::cancel_timer;
    let _ = partita::host::Context::<N>::monotonic_now;
    let _ = partita::host::Context::<N>::random;
    let _ = partita::host::Context::<N>::disk;
    let _ = partita::host::Context::<N>::ready;
    let _ = partita::host::Context::<N>::role;
    let _ = partita::host::Context::<N>::note;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::name_of;
    let _ = partita::host::Context::<N>::service;
    let _ = partita::host::Context::<N>::call;
    let _ = partita::host::Context::<N>::call_on_terms;
    let _ = partita::host::Context::<N>::call_in_version;
    let _ = partita::host::Context::<N>::version;
    let _ = partita::host::Context::<N>::time_left;
    let _ = partita::host::Context::<N>::terms;
    let _ = partita::host::Context::<N>::reply_seen;
    let _ = partita::host::Context::<N>::forward;
    let _ = partita::host::Context::<N>::pass_back;
    let _ = partita::host::Context::<N>::trail;
    let _ = partita::host::Context::<N>::leave_trail;
    let _ = partita::host::Context::<N>::notify;
    let _ = partita::host::Context::<N>::is_awaited;
    let _ = partita::host::Context::<N>::set_wall_timer;
    let _ = partita::host::Context::<N>::wall_now;
    let _ = partita::host::Context::<N>::compute;
    let _ = partita::host::Context::<N>::compute_until;
    let _ = partita::host::Context::<N>::was_skipped;
    let _ = partita::host::Context::<N>::take_back;
    let _ = partita::host::Context::<N>::work;
    let _ = partita::host::Context::<N>::holds;
    let _ = partita::host::Context::<N>::exit;
    let _ = partita::host::Context::<N>::reached;
    let _ = partita::host::Context::<N>::maybe;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::use_pool;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::directory;
    let _ = partita::host::Context::<N>::listed;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::consumer_groups;
    let _ = partita::host::Context::<N>::report_group;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::headers;
    let _ = partita::host::Context::<N>::attach_headers;
    let _ = partita::host::Context::<N>::reply_with_headers;
    let _ = partita::host::Context::<N>::take_reply_headers;
    let _ = partita::host::Context::<N>::service_id;
    let _ = partita::host::Context::<N>::repeatable_draws;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::note_merge;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::session_position;
    let _ = partita::host::Context::<N>::raise_session_position;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::chance;
    let _ = partita::host::Context::<N>::has_fixed_settings;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::stamped;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::is_draining;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::drawn_at;
    let _ = partita::host::Context::<N>::is_on;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::count;
    let _ = partita::host::Context::<N>::count_many;
    let _ = partita::host::Context::<N>::spend;
    let _ = partita::host::Context::<N>::measure;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::gauge;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::begin_wait;
    let _ = partita::host::Context::<N>::end_wait;
    let _ = partita::host::Context::<N>::track_message;
} };
const _: () = { fn uses<N: partita::host::Node + 'static>() {
    let _ = partita::host::Context::<N>::span;
    let _ = partita::host::Context::<N>::begin_delivery;
} };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::End>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::DiskAccess>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::DiskFault>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + PartialEq + Send + Sync>() {} has::<partita::host::DiskTiming>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::CrashKeeps>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::CrashLoss>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Disk>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::DiskError>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::DiskOperation>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::DiskOutput>; };
const _: () = { fn uses<M: std::fmt::Debug + 'static>() {
    let _ = partita::host::DebugMessage::<M>::new;
} };
const _: () = { fn uses<T: 'static>() {
    let _ = partita::host::NoClone::<T>::new;
} };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::BurstLoss>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::ConnectionFault>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::Cut>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::CutAt>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::host::LinkFault>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::Links>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::MessageDeed>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::MessageFault>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::OldPlace>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Passage>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::SentMessage>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::PrioritySettings>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::DropCause>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + PartialEq + Send + Sync>() {} has::<partita::host::Link>; };
const _: () = { fn uses<T: partita::host::Message>() {
    let _ = <T as partita::host::Message>::kind;
    let _ = <T as partita::host::Message>::size_bytes;
    let _ = <T as partita::host::Message>::corrupt;
} };
const _: () = { fn uses<T: partita::host::Node>() {
    let _ = <T as partita::host::Node>::start;
    let _ = <T as partita::host::Node>::receive;
    let _ = <T as partita::host::Node>::request;
    let _ = <T as partita::host::Node>::answer;
    let _ = <T as partita::host::Node>::disk;
    let _ = <T as partita::host::Node>::computed;
    let _ = <T as partita::host::Node>::timer;
    let _ = <T as partita::host::Node>::requests_in_progress;
    let _ = <T as partita::host::Node>::observe;
    let _ = <T as partita::host::Node>::guards;
} };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::NodeId>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::host::View>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::host::NodeSet>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Point>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::MemoryLimit>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::PanicOn>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::PlantedPanic>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::ComputationId>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::CrashSettings>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::FaultId>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Birth>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Limits>; };
const _: () = { fn has<T: Clone>() {} has::<partita::host::Simulation>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Step>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::SwitchId>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::GuardAccount>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::StateTime>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::MessageEvent>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::ReplicaLoad>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Census>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::Tag>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Lookout>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Sign>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Send + Sync>() {} has::<partita::host::Activity>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Send + Sync>() {} has::<partita::host::SpanId>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + std::fmt::Display + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Tally>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::Touch>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Breach>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::DiscardedWrite>; };
const _: () = { fn uses<N: 'static>() {
    let _ = partita::host::Invariants::<N>::new;
} };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::RoleTaken>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::host::Violation>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::host::DiskId>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::import::Format>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::import::Imported>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::import::Nil>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::import::ObjectKind>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::import::ReadError>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::import::Words>; };
const _: () = { fn uses<E: 'static, Q: partita::kernel::Pending + 'static>() {
    let _ = partita::kernel::Agenda::<E, Q>::new;
    let _ = partita::kernel::Agenda::<E, Q>::now;
    let _ = partita::kernel::Agenda::<E, Q>::len;
    let _ = partita::kernel::Agenda::<E, Q>::is_empty;
    let _ = partita::kernel::Agenda::<E, Q>::schedule;
    let _ = partita::kernel::Agenda::<E, Q>::schedule_with_tie;
    let _ = partita::kernel::Agenda::<E, Q>::pop;
    let _ = partita::kernel::Agenda::<E, Q>::upcoming;
    let _ = partita::kernel::Agenda::<E, Q>::peek_time;
    let _ = partita::kernel::Agenda::<E, Q>::cancel;
    let _ = partita::kernel::Agenda::<E, Q>::get;
    let _ = partita::kernel::Agenda::<E, Q>::get_mut;
    let _ = partita::kernel::Agenda::<E, Q>::iter;
    let _ = partita::kernel::Agenda::<E, Q>::peek;
    let _ = partita::kernel::Agenda::<E, Q>::postpone_next;
    let _ = partita::kernel::Agenda::<E, Q>::reset;
} };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::kernel::EventId>; };
const _: () = { fn uses<E: 'static>() {
    let _ = |v: &partita::kernel::Fired::<E>| { let partita::kernel::Fired { time: _, class: _, event: _ } = v; };
} };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::kernel::Full>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Send + Sync>() {} has::<partita::kernel::FateKey>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Send + Sync>() {} has::<partita::kernel::LinkKey>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::kernel::Draw + Send + Sync>() {} has::<partita::kernel::SplitMix64>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Send + Sync>() {} has::<partita::kernel::Digest>; };
const _: () = { fn uses<T: partita::kernel::Draw>() {
    let _ = <T as partita::kernel::Draw>::next_u64;
    let _ = <T as partita::kernel::Draw>::below;
    let _ = <T as partita::kernel::Draw>::in_range;
    let _ = <T as partita::kernel::Draw>::chance;
    let _ = <T as partita::kernel::Draw>::unit;
    let _ = <T as partita::kernel::Draw>::log_uniform;
} };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Send + Sync>() {} has::<partita::kernel::StableHasher>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::kernel::EventClass>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::kernel::EventKey>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + partita::kernel::Pending + Send + Sync>() {} has::<partita::kernel::Ladder>; };
const _: () = { fn uses<T: partita::kernel::Pending>() {
    let _ = <T as partita::kernel::Pending>::push;
    let _ = <T as partita::kernel::Pending>::pop;
    let _ = <T as partita::kernel::Pending>::peek;
    let _ = <T as partita::kernel::Pending>::upcoming;
    let _ = <T as partita::kernel::Pending>::len;
    let _ = <T as partita::kernel::Pending>::is_empty;
    let _ = <T as partita::kernel::Pending>::clear;
} };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + partita::kernel::Pending + Send + Sync>() {} has::<partita::kernel::StdHeap>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::kernel::Purpose>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::kernel::Draw + Send + Sync>() {} has::<partita::kernel::Stream>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::kernel::StreamClash>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + PartialEq + Send + Sync>() {} has::<partita::kernel::StreamName>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::kernel::Streams>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::kernel::Sampler>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::kernel::SamplerError>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::kernel::NotText>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + std::fmt::Display + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::kernel::Span>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + std::fmt::Display + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::kernel::Time>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::kernel::DecodedTrace>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::kernel::Fact>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::kernel::LabelId>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::kernel::Record>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::kernel::Trace>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::kernel::TraceError>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::kernel::Zipf>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::load::Arrivals>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::load::Rate>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::load::Spacing>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::load::Load>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::load::History>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::load::Operation>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::load::Outcome>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::load::Keys>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::load::Mix>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::load::OperationKind>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::load::Recording>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::load::Answers>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::load::ClientSettings>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::load::Generated>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::load::Inserts>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::load::LoadError>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::load::ScriptedOperation>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::load::Workload>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::load::Objects>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::load::Transactions>; };
const _: () = { fn uses<T: 'static>() {
    let _ = |v: &partita::scenario::input::Kind::<T>| { let partita::scenario::input::Kind { name: _, doc: _, settings: _ } = v; };
} };
const _: () = { fn uses<T: 'static>() {
    let _ = |v: &partita::scenario::input::Reading::<T>| { let partita::scenario::input::Reading { value: _, resolved: _ } = v; };
} };
const _: () = { fn uses<T: 'static>() {
    let _ = partita::scenario::input::Shape::<T>::spanned;
    let _ = partita::scenario::input::Shape::<T>::lenient;
} };
const _: () = { fn uses<T: 'static>() {
    let _ = partita::scenario::input::Shape::<T>::read;
    let _ = partita::scenario::input::Shape::<T>::schema;
} };
const _: () = { fn uses<T: 'static>() {
    let _ = |v: &partita::scenario::input::Spanned::<T>| { let partita::scenario::input::Spanned { value: _, place: _ } = v; };
} };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Control>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::ControlKind>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Setting>; };
const _: () = { fn uses<T: partita::scenario::Deployable>() {
    let _ = <T as partita::scenario::Deployable>::replicas;
    let _ = <T as partita::scenario::Deployable>::shards;
    let _ = <T as partita::scenario::Deployable>::as_any;
    let _ = <T as partita::scenario::Deployable>::is_like;
    let _ = <T as partita::scenario::Deployable>::deploy;
    let _ = <T as partita::scenario::Deployable>::declaration;
    let _ = <T as partita::scenario::Deployable>::has_invariants;
    let _ = <T as partita::scenario::Deployable>::rare_paths;
    let _ = <T as partita::scenario::Deployable>::rare_points;
    let _ = <T as partita::scenario::Deployable>::roles;
    let _ = <T as partita::scenario::Deployable>::recovers;
    let _ = <T as partita::scenario::Deployable>::promises;
    let _ = <T as partita::scenario::Deployable>::tolerates;
    let _ = <T as partita::scenario::Deployable>::reads_wall_clock;
    let _ = <T as partita::scenario::Deployable>::memory_bytes;
    let _ = <T as partita::scenario::Deployable>::holds;
    let _ = <T as partita::scenario::Deployable>::holders;
    let _ = <T as partita::scenario::Deployable>::is_about_objects;
    let _ = <T as partita::scenario::Deployable>::understands;
    let _ = <T as partita::scenario::Deployable>::model;
    let _ = <T as partita::scenario::Deployable>::calls;
    let _ = <T as partita::scenario::Deployable>::needs;
    let _ = <T as partita::scenario::Deployable>::needs_at_first;
    let _ = <T as partita::scenario::Deployable>::passes_on_to;
    let _ = <T as partita::scenario::Deployable>::answers_from;
    let _ = <T as partita::scenario::Deployable>::takes_from;
    let _ = <T as partita::scenario::Deployable>::scales;
    let _ = <T as partita::scenario::Deployable>::applies_once;
    let _ = <T as partita::scenario::Deployable>::needs_leader;
    let _ = <T as partita::scenario::Deployable>::can_serve;
} };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Watched>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Dimension>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Grid>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Send + Sync>() {} has::<partita::scenario::Hypothesis>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Assessment>; };
const _: () = { fn uses<T: partita::scenario::Judge>() {
    let _ = <T as partita::scenario::Judge>::expected;
    let _ = <T as partita::scenario::Judge>::judge;
} };
const _: () = { fn has<T: Clone + Default + Send + Sync>() {} has::<partita::scenario::Registry>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Home>; };
const _: () = { fn has<T: Clone + Send + Sync>() {} has::<partita::scenario::Scenario>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Connection>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::LateCall>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Multiplied>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Participant>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::SinglePoint>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + PartialEq + Send + Sync>() {} has::<partita::scenario::Topology>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + std::fmt::Display + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::scenario::Aspect>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Covered>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Gauge>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::GuardUse>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::scenario::Run>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Choice>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Document>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Place>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Problem>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::scenario::Problems>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Source>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Member>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Tree>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::TreeValue>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::Frequency>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::scenario::RunOptions>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + std::fmt::Display + Eq + std::error::Error + PartialEq + Send + Sync>() {} has::<partita::scenario::RunError>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::store::Protocol + Send + Sync>() {} has::<partita::service::Cache>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + partita::store::Protocol + Send + Sync>() {} has::<partita::service::CacheBeside>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::host::Node + Send + Sync>() {} has::<partita::service::CacheBesideNode>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::service::CacheBesideTimer>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::host::Node + Send + Sync>() {} has::<partita::service::CacheNode>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::service::CacheTimer>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::service::CacheWrites>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::service::Aside>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::service::Deadlines>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + partita::store::Protocol + Send + Sync>() {} has::<partita::service::Handler>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::host::Node + Send + Sync>() {} has::<partita::service::HandlerNode>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Send + Sync>() {} has::<partita::service::HandlerStep>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::service::HandlerTimer>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::service::Work>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Send + Sync>() {} has::<partita::store::Declaration>; };
const _: () = { fn uses<Output: 'static>() {
    let _ = partita::store::WriteAheadLog::<Output>::new;
    let _ = partita::store::WriteAheadLog::<Output>::hold;
    let _ = partita::store::WriteAheadLog::<Output>::release;
} };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + partita::store::Protocol + Send + Sync>() {} has::<partita::store::MajorityRegister>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::host::Node + Send + Sync>() {} has::<partita::store::MajorityRegisterNode>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::store::MajorityRegisterSafeguard>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::store::Crashes>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Eq + PartialEq + Send + Sync>() {} has::<partita::store::Dependency>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::store::Promise>; };
const _: () = { fn uses<T: partita::store::Protocol>() {
    let _ = <T as partita::store::Protocol>::node;
    let _ = <T as partita::store::Protocol>::declaration;
    let _ = <T as partita::store::Protocol>::promises;
    let _ = <T as partita::store::Protocol>::tolerates;
    let _ = <T as partita::store::Protocol>::reads_wall_clock;
    let _ = <T as partita::store::Protocol>::memory_bytes;
    let _ = <T as partita::store::Protocol>::refuses;
    let _ = <T as partita::store::Protocol>::invariants;
    let _ = <T as partita::store::Protocol>::order;
    let _ = <T as partita::store::Protocol>::rare_paths;
    let _ = <T as partita::store::Protocol>::roles;
    let _ = <T as partita::store::Protocol>::rare_points;
    let _ = <T as partita::store::Protocol>::recovers;
    let _ = <T as partita::store::Protocol>::holds;
    let _ = <T as partita::store::Protocol>::holders;
    let _ = <T as partita::store::Protocol>::is_about_objects;
    let _ = <T as partita::store::Protocol>::understands;
    let _ = <T as partita::store::Protocol>::calls;
    let _ = <T as partita::store::Protocol>::needs;
    let _ = <T as partita::store::Protocol>::needs_at_first;
    let _ = <T as partita::store::Protocol>::passes_on_to;
    let _ = <T as partita::store::Protocol>::answers_from;
    let _ = <T as partita::store::Protocol>::takes_from;
    let _ = <T as partita::store::Protocol>::scales;
    let _ = <T as partita::store::Protocol>::applies_once;
    let _ = <T as partita::store::Protocol>::needs_leader;
    let _ = <T as partita::store::Protocol>::can_serve;
} };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::store::RarePoint>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + PartialEq + Send + Sync>() {} has::<partita::store::Tolerance>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + partita::store::Protocol + Send + Sync>() {} has::<partita::store::Queue>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::host::Node + Send + Sync>() {} has::<partita::store::QueueNode>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::store::QueueOrder>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::store::QueueReplies>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::store::QueueTimer>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + partita::store::Protocol + Send + Sync>() {} has::<partita::store::Quorum>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::host::Node + Send + Sync>() {} has::<partita::store::QuorumNode>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::store::QuorumSafeguard>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::store::TooFew>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::store::Versioning>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + partita::store::Protocol + Send + Sync>() {} has::<partita::store::Raft>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::host::Node + Send + Sync>() {} has::<partita::store::RaftNode>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::store::RaftReads>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::store::RaftSafeguard>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::store::Protocol + Send + Sync>() {} has::<partita::store::ReplicatedQueue>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + partita::store::Protocol + Send + Sync>() {} has::<partita::store::Single>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::host::Node + Send + Sync>() {} has::<partita::store::SingleNode>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::store::SingleSafeguard>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Default + Eq + PartialEq + Send + Sync>() {} has::<partita::store::SyncPolicy>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::store::Isolation>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + Default + Eq + PartialEq + partita::store::Protocol + Send + Sync>() {} has::<partita::store::Transactional>; };
const _: () = { fn has<T: Clone + std::fmt::Debug + partita::host::Node + Send + Sync>() {} has::<partita::store::TransactionalNode>; };
const _: () = { fn has<T: Clone + Copy + std::fmt::Debug + Eq + std::hash::Hash + Ord + PartialEq + PartialOrd + Send + Sync>() {} has::<partita::store::TransactionalSafeguard>; };
