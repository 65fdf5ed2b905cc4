//! The episodes of a tour that aim at no system call: outages, overlaps, and faults of links, clocks and the speed of disks.

use std::ops::ControlFlow::Continue;

use partita_fault::{
    Drain, Effect, Fault, Group, LinkEffect, LinkSelector, NodeEffect, PartitionShape, Program, Rollout, Selector,
    Stages,
};
use partita_host::{ConnectionFault, CrashKeeps, CrashSettings, CutAt, DiskFault, LinkFault, NodeId};
use partita_kernel::{Sampler, Span};
use partita_store::Crashes;

use super::attacks::{Attack, Episode, crashable_callers};
use super::callers::PATIENCE;
use super::guide::{Flow, Guide};
use crate::deep::dice::share;
use crate::model::deep::LoadAfter;

const SECOND: Span = Span::from_secs(1);
const BILLION: u64 = 1_000_000_000;

/// An outage of this length outlasts most timeouts and leases in the code of an application.
const LONG_OUTAGE: Span = Span::from_secs(12);

/// A step of a wall clock by this much ends most leases.
const LARGEST_CLOCK_STEP: Span = Span::from_secs(60);

/// The length of a crash whose only purpose is the restart.
pub(super) const REBOOT: Span = Span::from_millis(5);

/// The operations just before a fault are in flight when it starts, or not yet synced.
const BURST: Span = Span::from_millis(40);
const OPERATIONS_IN_BURST: u64 = 6;

/// SIGTERM comes at once, while there is still work. The grace is the default of Kubernetes.
const DEPLOYMENT: Drain = Drain { delay: Span::ZERO, grace: Span::from_secs(30) };

/// An episode takes out at most this many replicas in turn.
const MOST_VICTIMS: usize = 5;

pub(super) const KILL: CrashSettings = CrashSettings { silent: false, keeps: CrashKeeps::Everything };

pub(super) fn on_nodes(nodes: &[NodeId], what: NodeEffect) -> Effect {
    Effect::Nodes { whom: Selector::Nodes(nodes.to_vec()), what }
}

impl Guide<'_, '_> {
    pub(super) fn power_loss(&mut self, may_tear: bool) -> CrashSettings {
        let torn = if may_tear { 6 } else { 1 };
        let choices =
            [(CrashKeeps::Nothing, 4), (CrashKeeps::Independent, 3), (CrashKeeps::Prefix { torn: true }, torn)];
        CrashSettings { silent: true, keeps: self.dice.weighted(&choices) }
    }

    pub(super) fn crash_of(&mut self, service: usize, victims: &[NodeId], how: CrashSettings) -> Effect {
        self.needs_calm |= self.scenario.services[service].what.tolerates().crashes != Crashes::All;
        on_nodes(victims, NodeEffect::Crash(how))
    }

    /// Returns the replicas of all services but some.
    fn others(&self, nodes: &[NodeId]) -> Selector {
        let all = (0..self.scenario.services.len()).flat_map(|service| self.replicas(service));
        Selector::Nodes(all.filter(|node| !nodes.contains(node)).collect())
    }

    fn cut_off(&self, nodes: &[NodeId]) -> Effect {
        let groups = vec![Group::Of(Selector::Nodes(nodes.to_vec())), Group::Of(self.others(nodes))];
        Effect::Partition { shape: PartitionShape::Groups(groups), cut_at: CutAt::SendAndArrival }
    }

    /// Returns the fault of an episode that has only one.
    fn effect(&mut self, Episode { attack, service }: Episode, victim: NodeId) -> Effect {
        self.victim = Some(victim);
        let own = Selector::Nodes(vec![victim]);
        let on_links = |from, to, what| {
            Effect::Links(LinkEffect::Disturb { links: LinkSelector::Pairs(vec![(from, to)]), what })
        };

        match attack {
            Attack::Cut => self.cut_off(&[victim]),
            Attack::Pause => on_nodes(&[victim], NodeEffect::Pause),
            Attack::Kill | Attack::LongKill => self.crash_of(service, &[victim], KILL),
            Attack::PowerLoss | Attack::PowerLossOfAll => {
                let victims = if attack == Attack::PowerLoss { vec![victim] } else { self.replicas(service) };
                let how = self.power_loss(false);
                self.crash_of(service, &victims, how)
            }
            Attack::Resets => {
                // A request may need several answers, of which only the last tells that it has taken effect.
                let ppb = self.dice.pick(&[10, 30, 50]) * BILLION / 100;
                on_links(self.others(&[victim]), own, LinkFault::Connections { ppb, how: ConnectionFault::Reset })
            }
            Attack::Delay => {
                let add = Sampler::constant(self.dice.share(SECOND, 50, 2_500));
                on_links(own, self.others(&[victim]), LinkFault::Latency { ppb: BILLION, factor_ppb: BILLION, add })
            }
            Attack::SlowDisk => on_nodes(&[victim], NodeEffect::Disk(DiskFault::Slow { factor_ppb: 50 * BILLION })),
            Attack::StalledDisk => on_nodes(&[victim], NodeEffect::Disk(DiskFault::Stall)),
            Attack::FullDisk | Attack::CallerDies | Attack::SecondReplica | Attack::WrongClock => {
                unreachable!("it has several faults")
            }
            Attack::Deployment => unreachable!("it ends by itself"),
        }
    }

    fn length(&mut self, attack: Attack) -> Span {
        let brief = self.dice.share(SECOND, 200, 900);
        let beyond_timeout = self.dice.share(self.scenario.longest_timeout().clamp(BURST, LONG_OUTAGE), 1_100, 1_600);
        let length = match attack {
            Attack::Resets | Attack::PowerLossOfAll | Attack::SlowDisk | Attack::Deployment => brief,
            Attack::LongKill => PATIENCE,
            Attack::Delay | Attack::WrongClock => self.dice.share(self.longest_failover().max(SECOND), 1_500, 3_000),
            Attack::PowerLoss | Attack::Kill | Attack::StalledDisk => {
                self.dice.weighted(&[(brief, 3), (beyond_timeout, 1)])
            }
            Attack::Cut | Attack::Pause => self.dice.weighted(&[(brief, 1), (beyond_timeout, 2), (LONG_OUTAGE, 1)]),
            Attack::CallerDies | Attack::SecondReplica | Attack::FullDisk => beyond_timeout.max(brief),
        };
        self.stretched(length)
    }

    /// Lets a time pass with operations, half of them at its start.
    fn load_for(&mut self, length: Span) -> Flow {
        let end = self.now + length;
        self.burst(OPERATIONS_IN_BURST, BURST.min(share(length, 500)))?;
        self.burst(OPERATIONS_IN_BURST, end.since(self.now))?;
        self.wait_until(end)
    }

    /// Keeps one fault for a drawn time.
    pub(super) fn hold_fault(&mut self, episode: Episode) -> Flow {
        let victim = self.next_replica(episode.service);
        let effect = self.effect(episode, victim);
        let length = self.length(episode.attack);

        self.burst(OPERATIONS_IN_BURST, BURST)?;
        let fault = self.start_fault(effect)?;
        self.load_for(length)?;

        // A server that has tired of waiting for its disk may have answered all the same.
        let may_crash = self.scenario.services[episode.service].may_lose_a_replica();
        if episode.attack.needs_disk() && may_crash && self.dice.one_in(2) {
            let how = self.power_loss(false);
            self.reboot(episode.service, victim, how)?;
        }
        self.end_fault(fault)
    }

    /// Steps the wall clock of a replica twice in each direction. A first step may only expire what earlier faults have left, such as
    /// a lock whose holder never learnt of it.
    pub(super) fn step_clock(&mut self, service: usize) -> Flow {
        let victim = self.next_replica(service);
        self.victim = Some(victim);
        let length = share(self.length(Attack::WrongClock), 500);

        // Three in four steps are the largest, since that trips every timer that a smaller one would.
        let step = self.dice.share(SECOND, 500, 240_000).min(LARGEST_CLOCK_STEP).as_nanos() as i64;
        for direction in self.dice.pick(&[[1, -1], [-1, 1]]) {
            let offset = || on_nodes(&[victim], NodeEffect::ClockOffset { nanos: direction * step });
            self.burst(OPERATIONS_IN_BURST, BURST)?;
            let first = self.start_fault(offset())?;
            self.load_for(length)?;

            let second = self.start_fault(offset())?;
            self.load_for(length)?;
            self.end_fault(second)?;
            self.end_fault(first)?;
        }
        Continue(())
    }

    pub(super) fn reboot(&mut self, service: usize, victim: NodeId, how: CrashSettings) -> Flow {
        let crash = self.crash_of(service, &[victim], how);
        self.victim = Some(victim);
        self.add_fault(crash, self.next_instant(), Some(REBOOT));
        self.wait_until(self.healed_at)
    }

    /// Stops a replica with SIGTERM while it has work, and starts it again.
    pub(super) fn deploy(&mut self, service: usize) -> Flow {
        let victim = self.next_replica(service);
        self.victim = Some(victim);
        self.needs_calm |= self.scenario.services[service].what.tolerates().crashes != Crashes::All;

        // A worker may take its job only at its next poll.
        self.burst(OPERATIONS_IN_BURST, BURST)?;
        if self.dice.one_in(2) {
            let length = self.dice.share(SECOND, 50, 1_500);
            self.burst(OPERATIONS_IN_BURST, length)?;
        }
        self.let_commands_work()?;

        let program = Program::RollingRestart { how: KILL, down: REBOOT, gap: Span::ZERO };
        let effect = Effect::Staged { stages: Stages::Drawn(Selector::Nodes(vec![victim])), program };
        let at = self.next_instant();
        let rollout = Some(Rollout { drain: Some(DEPLOYMENT), ..Rollout::default() });
        let fault = Fault { rollout, ..self.new_fault(effect, at, None) };
        self.run.life_cycles.expect_drain(self.scenario, service, DEPLOYMENT.grace, &mut self.run.simulation);
        self.run.injector.add(&mut self.run.simulation, fault);

        self.wait_until(at)?;
        self.burst(OPERATIONS_IN_BURST, BURST)?;
        self.wait_for(at + DEPLOYMENT.grace, |guide| !guide.run.injector.has_open_drain())?;
        self.healed_at = self.healed_at.max(self.now + REBOOT);
        self.wait_until(self.healed_at)
    }

    /// Takes out one replica after the other, each until the others serve without it. Nobody knows which of them leads.
    pub(super) fn take_out_each_replica(&mut self, episode: Episode) -> Flow {
        for turn in 0..self.replicas(episode.service).len().min(MOST_VICTIMS) {
            if turn > 0 {
                self.recover()?;
            }
            let victim = self.next_replica(episode.service);
            let effect = self.effect(episode, victim);

            self.burst(OPERATIONS_IN_BURST / 2, share(BURST, 200))?;
            let fault = self.start_fault(effect)?;
            let start = self.now;
            self.burst(OPERATIONS_IN_BURST / 2, share(BURST, 200))?;
            self.await_failover(episode.service, victim)?;

            // The outage of a follower stops nothing, but its own timers should fire now and then.
            if self.dice.one_in(6) {
                self.wait_until(start + share(self.longest_failover().max(self.stretched(SECOND)), 1_500))?;
            }
            self.burst(OPERATIONS_IN_BURST, BURST)?;
            self.read_at(victim)?;
            self.end_fault(fault)?;
        }
        Continue(())
    }

    pub(super) fn take_out_two_replicas(&mut self, service: usize) -> Flow {
        let spec = &self.scenario.services[service];
        let mut attacks = vec![Attack::Cut, Attack::Pause, Attack::PowerLoss, Attack::Kill];
        attacks.retain(|attack| attack.applies_to(spec, self.scenario, self.plan));

        let [first, second] = [self.next_replica(service), self.next_replica(service)];
        let attack = self.dice.pick(&attacks);
        let effect = self.effect(Episode { attack, service }, first);
        let first_fault = self.start_fault(effect)?;
        self.await_failover(service, first)?;
        self.burst(OPERATIONS_IN_BURST, BURST)?;

        // The first replica comes back without the latest writes, while one that has them is away.
        let attack =
            if spec.what.tolerates().crashes == Crashes::All { self.dice.pick(&attacks) } else { Attack::Cut };
        let effect = self.effect(Episode { attack, service }, second);
        let second_fault = self.start_fault(effect)?;
        self.burst(OPERATIONS_IN_BURST / 2, BURST)?;
        self.end_fault(first_fault)?;

        self.await_failover(service, second)?;
        self.burst(OPERATIONS_IN_BURST, BURST)?;
        self.end_fault(second_fault)
    }

    pub(super) fn kill_caller_in_outage(&mut self, service: usize) -> Flow {
        let spec = &self.scenario.services[service];
        let replicas = self.replicas(service);
        let may_crash = spec.what.tolerates().crashes == Crashes::All;
        let outage = if may_crash && self.dice.one_in(2) {
            self.crash_of(service, &replicas, KILL)
        } else {
            self.cut_off(&replicas)
        };

        self.burst(OPERATIONS_IN_BURST, BURST)?;
        let fault = self.start_fault(outage)?;
        let length = self.length(Attack::CallerDies);
        self.load_for(length)?;

        let caller = self.dice.pick(&crashable_callers(spec, self.scenario, self.plan));
        let victim = self.next_replica(caller);
        let how = if self.dice.one_in(3) { KILL } else { self.power_loss(false) };
        self.reboot(caller, victim, how)?;

        // The caller has to start without the service.
        if self.dice.one_in(2) {
            self.load_for(self.stretched(SECOND))?;
        }
        self.end_fault(fault)
    }

    /// Makes an outage, and sends nothing after it until the file expects the system to be available again. So no request can
    /// clear a stale connection beforehand.
    pub(super) fn test_recovery(&mut self, episode: Episode, has_load_in_outage: bool, load: LoadAfter) -> Flow {
        self.episodes.push(episode);
        let victim = self.next_replica(episode.service);
        let effect = self.effect(episode, victim);
        let length = self.length(episode.attack);

        // Concurrent requests fill the pools.
        self.burst(OPERATIONS_IN_BURST, share(load.interval, 1_000))?;
        self.await_open_operations(self.scenario.longest_timeout())?;

        let fault = self.start_fault(effect)?;
        if has_load_in_outage {
            self.load_for(length)?;
        } else {
            self.wait(length)?;
        }
        self.end_fault(fault)?;

        // No script may run to find out when the servers are ready, because a replay would lack it.
        let boot = self.run.processes.as_ref().map_or(Span::ZERO, |processes| processes.boot_length());
        self.wait_until(self.run.simulation.last_retransmission().max(self.now + boot.times(2)))?;
        self.wait(self.scenario.hypothesis.within)?;
        self.steady_load(load.operations, load.interval)
    }
}
