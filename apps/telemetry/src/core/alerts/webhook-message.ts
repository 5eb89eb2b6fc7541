import type { Alert } from '@das/contracts';
import { toIsoString } from '@das/kernel';

/** Maximum length of the text of a message (characters). Discord rejects messages with more than 2,000 characters. */
const textCharsMax = 1_900;

/**
 * Returns the JSON body for a webhook. `text` is read by Slack, Mattermost and similar chats, and `content` by Discord. The other fields
 * have the format of the webhooks of Prometheus Alertmanager (version 4), so receivers for Alertmanager work, too.
 */
export function createWebhookMessage(alerts: readonly Alert[]) {
  const text = alerts.map(describeAlert).join('\n').slice(0, textCharsMax);
  const isActive = alerts.some(({ until }) => until === undefined);
  return {
    text,
    content: text,
    version: '4',
    groupKey: 'das-node',
    truncatedAlerts: 0,
    status: isActive ? 'firing' : 'resolved',
    receiver: 'das-node',
    groupLabels: {},
    commonLabels: {},
    commonAnnotations: {},
    externalURL: '',
    alerts: alerts.map(toAlertmanagerAlert),
  };
}

const describeAlert = ({ code, text, until }: Alert): string =>
  until === undefined ? `${code}: ${text}` : `ended: ${code}: ${text}`;

function toAlertmanagerAlert({ id, code, text, node, job, service, since, until }: Alert) {
  return {
    status: until === undefined ? 'firing' : 'resolved',
    labels: { alertname: code, ...(node && { node }), ...(job && { job }), ...(service && { service }) },
    annotations: { summary: text },
    startsAt: toIsoString(since),
    // Alertmanager sends this value for alerts that have not ended.
    endsAt: until === undefined ? '0001-01-01T00:00:00Z' : toIsoString(until),
    generatorURL: '',
    fingerprint: id,
  };
}
