//! Decides which shards to submit, from listings of the queue. This module has no clock and calls no program.
//!
//! A shard is submitted again only after the queue has shown that its job has ended. Even then its files may still be on their way,
//! because a network file system caches the absence of a file.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::controller::Task;

/// The maximum number of times that one command submits a shard.
pub(super) const ATTEMPTS: u32 = 3;

/// How long to wait for the files of a task that has succeeded, and for a job that the queue has never listed.
pub(super) const LATE_FILES: Duration = Duration::from_secs(300);

/// How long to wait for the files of a task that has left the queue without a final state, as a pending one does if it is cancelled.
const VANISHED: Duration = Duration::from_secs(5);

/// What to do after a listing of the queue.
#[derive(PartialEq, Eq, Debug)]
pub(super) enum Decision {
    Wait,
    /// Submit these shards. `attempt` counts from 0, and is the highest among them.
    Submit {
        shards: Vec<u64>,
        attempt: u32,
    },
    /// Give up, because this shard was lost too often. `state` is the last one of its task, if the queue shows it.
    Lost {
        shard: u64,
        state: Option<String>,
    },
    /// Give up, because the queue has never listed this job, which may be running.
    Invisible {
        job: u64,
    },
}

/// The state of the shards of one plan.
pub(super) struct Tracker {
    /// Whether the number of running tasks is limited. The limit applies to each array, so there must be only one at a time.
    is_throttled: bool,
    /// The ids of the jobs of this plan. An earlier plan in the same folder had jobs of the same name.
    jobs: BTreeSet<u64>,
    /// By shard: the last job that this command has submitted, and the number of its submissions.
    submitted: BTreeMap<u64, (u64, u32)>,
    /// The jobs of this command that no listing has shown yet.
    unseen: BTreeSet<u64>,
    /// By shard: since when it has no task that may still run, and whether its last task has succeeded.
    idle: BTreeMap<u64, (Duration, bool)>,
}

impl Tracker {
    /// `jobs` are those that earlier commands have submitted for the plan.
    pub(super) fn new(is_throttled: bool, jobs: impl Iterator<Item = u64>) -> Self {
        let (submitted, unseen, idle) = Default::default();
        Self { is_throttled, jobs: jobs.collect(), submitted, unseen, idle }
    }

    pub(super) fn record_submission(&mut self, job: u64, shards: &[u64]) {
        self.jobs.insert(job);
        self.unseen.insert(job);
        for shard in shards {
            self.submitted.insert(*shard, (job, self.attempts(*shard) + 1));
            self.idle.remove(shard);
        }
    }

    fn attempts(&self, shard: u64) -> u32 {
        self.submitted.get(&shard).map_or(0, |&(_, attempts)| attempts)
    }

    /// `missing` are the shards without results, in ascending order. They have to be determined after the listing, or a shard that
    /// finishes in between would look lost.
    pub(super) fn decide(&mut self, now: Duration, tasks: &[Task], missing: &[u64]) -> Decision {
        let (mut active, mut ended) = (BTreeSet::new(), BTreeMap::<u64, &Task>::new());
        for task in tasks {
            if let Some(job) = task.job.or(self.submitted.get(&task.shard).map(|&(job, _)| job)) {
                self.unseen.remove(&job);
            }
            let is_current = |job| self.submitted.get(&task.shard).map_or(self.jobs.contains(&job), |it| it.0 == job);
            if !task.has_ended() {
                active.insert(task.shard);
            } else if task.job.is_some_and(is_current) && ended.get(&task.shard).is_none_or(|it| it.job < task.job) {
                ended.insert(task.shard, task);
            }
        }
        self.idle.retain(|shard, _| !active.contains(shard));
        let mut shards = Vec::new();
        for &shard in missing.iter().filter(|shard| !active.contains(shard)) {
            let state = ended.get(&shard).map(|task| task.state.clone());
            let (since, has_succeeded) = self.idle.entry(shard).or_insert((now, false));
            *has_succeeded |= state.as_deref() == Some("COMPLETED");
            let job = self.submitted.get(&shard).map(|&(job, _)| job);
            let unseen = job.filter(|job| self.unseen.contains(job));
            let delay = match (*has_succeeded || unseen.is_some(), &state, job) {
                (true, ..) => LATE_FILES,
                (false, None, Some(_)) => VANISHED,
                _ => Duration::ZERO,
            };
            if now < *since + delay {
                continue;
            }
            if let Some(job) = unseen {
                return Decision::Invisible { job };
            }
            if self.attempts(shard) == ATTEMPTS {
                return Decision::Lost { shard, state };
            }
            shards.push(shard);
        }
        match shards.iter().map(|&shard| self.attempts(shard)).max() {
            Some(attempt) if !self.is_throttled || active.is_empty() => Decision::Submit { shards, attempt },
            _ => Decision::Wait,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decide(tracker: &mut Tracker, seconds: u64, listing: &str, missing: &[u64]) -> Decision {
        let tasks: Vec<_> = listing.split(',').filter_map(Task::parse).collect();
        tracker.decide(Duration::from_secs(seconds), &tasks, missing)
    }

    fn submit(shards: &[u64], attempt: u32) -> Decision {
        Decision::Submit { shards: shards.to_vec(), attempt }
    }

    /// Returns a tracker that has submitted the shards 1 and 2 as job 7.
    fn started(is_throttled: bool) -> Tracker {
        let mut tracker = Tracker::new(is_throttled, [].into_iter());
        // Job 5 belongs to an earlier plan in the same folder.
        assert_eq!(decide(&mut tracker, 0, "1|5|COMPLETED", &[1, 2]), submit(&[1, 2], 0));
        tracker.record_submission(7, &[1, 2]);
        tracker
    }

    #[test]
    fn a_shard_in_the_queue_is_never_submitted() {
        for state in ["PENDING", "RUNNING", "SUSPENDED", "COMPLETING", "REQUEUE_HOLD", "A_STATE_OF_THE_FUTURE"] {
            let listing = format!("CLUSTER: far,1|6|FAILED,1|7|{state},2|7|{state}");
            for mut tracker in [started(false), Tracker::new(false, [].into_iter())] {
                for seconds in [1, 1_000_000] {
                    assert_eq!(decide(&mut tracker, seconds, &listing, &[1, 2]), Decision::Wait, "{state}");
                }
            }
        }
    }

    #[test]
    fn a_failed_shard_is_submitted_three_times() {
        let mut tracker = started(false);
        for attempt in 1..3 {
            let job = 6 + u64::from(attempt);
            assert_eq!(
                decide(&mut tracker, 1, &format!("1|7|RUNNING,2|{job}|TIMEOUT"), &[1, 2]),
                submit(&[2], attempt)
            );
            tracker.record_submission(job + 1, &[2]);
        }
        let lost = Decision::Lost { shard: 2, state: Some("OUT_OF_MEMORY".to_owned()) };
        assert_eq!(decide(&mut tracker, 2, "2|9|OUT_OF_MEMORY,2|8|TIMEOUT", &[2]), lost);
    }

    #[test]
    fn the_files_of_a_successful_task_may_be_five_minutes_late() {
        for mut tracker in [started(false), Tracker::new(false, [7].into_iter())] {
            assert_eq!(decide(&mut tracker, 10, "2|7|COMPLETED", &[2]), Decision::Wait);
            // The controller has forgotten the job by now.
            assert_eq!(decide(&mut tracker, 309, "", &[2]), Decision::Wait);
            assert!(matches!(decide(&mut tracker, 310, "", &[2]), Decision::Submit { .. }));
        }
    }

    #[test]
    fn a_task_that_vanishes_is_submitted_again_but_not_a_job_that_was_never_listed() {
        let mut tracker = started(false);
        assert_eq!(decide(&mut tracker, 1, "1|7|PENDING", &[1, 2]), Decision::Wait);
        assert_eq!(decide(&mut tracker, 6, "1|7|PENDING", &[1, 2]), submit(&[2], 1));
        let mut tracker = started(false);
        assert_eq!(decide(&mut tracker, 1, "", &[1, 2]), Decision::Wait);
        assert_eq!(decide(&mut tracker, 300, "", &[1, 2]), Decision::Wait);
        assert_eq!(decide(&mut tracker, 301, "", &[1, 2]), Decision::Invisible { job: 7 });
    }

    #[test]
    fn a_throttled_array_gets_no_second_one_beside_it() {
        let mut tracker = started(true);
        assert_eq!(decide(&mut tracker, 1, "1|7|FAILED,2|7|RUNNING", &[1, 2]), Decision::Wait);
        assert_eq!(decide(&mut tracker, 2, "1|7|FAILED,2|7|COMPLETED", &[1]), submit(&[1], 1));
    }
}
