import type { SchedulerEffect, SchedulerEvent, SchedulerState } from '@das/scheduler';
import * as directed from './directed.js';
import type { Mutant } from './mutant.js';
import type { SchedulerStep, Mutation } from '../cluster/mutation.js';

/** Changes the event or the state of a scheduler before each step. */
const changeEvent = (
  change: (scheduler: SchedulerState, event: SchedulerEvent, now: number) => SchedulerEvent,
): Mutation => ({
  wrapScheduler: (real) => (scheduler, event, now) => real(scheduler, change(scheduler, event, now), now),
});

/**
 * Sends assignments before their plan is saved. The scheduler immediately receives a fake reply that the save succeeded. It ignores the
 * real reply, which arrives later.
 */
const sendsBeforeSaves: Mutation = {
  wrapScheduler: (real) => {
    const stepWithoutWaiting: SchedulerStep = (scheduler, event, now) => {
      const effects: SchedulerEffect[] = [];
      for (const effect of real(scheduler, event, now)) {
        effects.push(effect);
        if (effect.kind !== 'save') continue;
        const reply = { outcome: 'saved' as const, term: scheduler.term, stale: [] };
        const early = stepWithoutWaiting(
          scheduler,
          { kind: 'saved', writeSeq: effect.request.leaderRef.writeSeq, reply },
          now,
        );
        effects.unshift(...early);
      }
      return effects;
    };
    return stepWithoutWaiting;
  },
};

/** Changes a heartbeat so that it lists exactly the attempts that the leader expects on the node. */
function listExpectedAttempts(scheduler: SchedulerState, event: SchedulerEvent): SchedulerEvent {
  if (event.kind !== 'heartbeat') return event;
  const { heartbeat } = event;
  const live = [...(scheduler.assigner.nodes.get(heartbeat.node)?.live.values() ?? [])];
  const attempts = live.map(({ ref }) => ({ ...ref, phase: 'running' as const, items: 0, runningMs: 0 }));
  return { kind: 'heartbeat', heartbeat: { ...heartbeat, attempts, ended: undefined } };
}

export const schedulerMutants: Readonly<Record<string, Mutant>> = {
  'an assignment is sent before it is saved': { mutation: sendsBeforeSaves, seedsMax: 20 },
  'a save without a reply counts as done': {
    mutation: changeEvent((scheduler, event) =>
      event.kind === 'saved' && event.reply === undefined
        ? { ...event, reply: { outcome: 'saved', term: scheduler.term, stale: [] } }
        : event,
    ),
    directed: directed.saveIsNotAnswered,
  },
  'an assignment is sent although the store skipped it': {
    mutation: changeEvent((_, event) =>
      event.kind === 'saved' && event.reply !== undefined
        ? { ...event, reply: { ...event.reply, stale: [], refused: [] } }
        : event,
    ),
    seedsMax: 60,
  },
  'heartbeats are not compared with the assignments': { mutation: changeEvent(listExpectedAttempts), seedsMax: 40 },
  'a disconnected leader considers nodes lost': {
    mutation: changeEvent((scheduler, event, now) => {
      Object.assign(scheduler.assigner.detector, {
        graceUntil: Number.NEGATIVE_INFINITY,
        connected: true,
        lastTick: now,
      });
      return event;
    }),
    seedsMax: 20,
    directed: directed.leaderIsDisconnected,
  },
  'an assignment is sent again while its job is reloaded': {
    mutation: changeEvent((scheduler, event) => {
      for (const job of event.kind === 'heartbeat' ? scheduler.assigner.jobs.values() : []) job.reads.abandonReload();
      return event;
    }),
    directed: directed.assignDuringReload,
  },
  'heartbeats during a save count against its attempts': {
    mutation: {
      wrapScheduler: (real) => (scheduler, event, now) => {
        if (event.kind !== 'saved' || scheduler.saving === undefined) return real(scheduler, event, now);
        const live = [...scheduler.assigner.nodes.values()].flatMap((node) => [...node.live.values()]);
        const sentAt = new Map(live.map((attempt) => [attempt, attempt.sentAt]));
        const { queue } = scheduler;
        scheduler.queue = [];
        const effects = real(scheduler, event, now);
        for (const [attempt, at] of sentAt) attempt.sentAt = at;
        scheduler.queue = [...scheduler.queue, ...queue];
        return [...effects, ...real(scheduler, { kind: 'trustExtended', until: scheduler.trustedUntil }, now)];
      },
    },
    directed: directed.heartbeatsDuringSave,
  },
  'the scheduler does not poll': {
    mutation: {
      wrapScheduler: (real) => (scheduler, event, now) =>
        event.kind === 'poll' && scheduler.assigner.jobs.allLoaded ? [] : real(scheduler, event, now),
    },
    directed: directed.notificationIsLost,
  },
  'a failed advance is not repeated': {
    mutation: {
      wrapScheduler: (real) => (scheduler, event, now) =>
        event.kind === 'advanceReplied' && event.reply === undefined ? [] : real(scheduler, event, now),
    },
    directed: directed.advanceIsNotAnswered,
  },
  'replies from before a reset are accepted': {
    mutation: changeEvent((scheduler, event) => {
      if (event.kind === 'jobsRead' || event.kind === 'advanceReplied') return { ...event, epoch: scheduler.epoch };
      if (event.kind === 'partsRead') return { ...event, read: { ...event.read, epoch: scheduler.epoch } };
      if (event.kind === 'jobRead') return { ...event, read: { ...event.read, epoch: scheduler.epoch } };
      return event;
    }),
    directed: directed.answerOfAnEarlierLife,
  },
  'a scheduler continues after the end of its term': {
    mutation: {
      wrapScheduler: (real) => (scheduler, event, now) =>
        real(scheduler, event, now).filter(({ kind }) => kind !== 'termEnded'),
    },
    directed: directed.termIsOver,
  },
  'finished attempts of an earlier generation are accepted': {
    mutation: changeEvent((scheduler, event) => {
      if (event.kind !== 'attemptFinished') return event;
      const { finished } = event;
      const generation = scheduler.assigner.jobs.get(finished.attempt.job)?.record.generation ?? 1;
      const attempt = { ...finished.attempt, generation };
      return { kind: 'attemptFinished', finished: { ...finished, attempt } };
    }),
    directed: directed.finishInEarlierGeneration,
  },
  'a process uses the term of the previous process': {
    mutation: {
      wrapCoordinator: (real) => (state, message, now) => real(state, { ...message, epoch: state.epoch }, now),
    },
    directed: directed.termOfAnEarlierInstance,
  },
};
