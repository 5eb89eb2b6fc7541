import { type ClusterClient, isCodeStored } from '@das/api-client';
import { type LocalBundle, encodeBundle } from '@das/bundles';
import { limits } from '@das/contracts';
import { formatBytes, formatCount } from '@das/kernel';
import type { CodeUpload } from '../client/multipart.js';
import { sendObjects } from '../client/upload-object.js';
import type { Code } from './code.js';

/** Uploads the layer and the large files of a bundle, unless the cluster has them. @throws ProblemError, NoClusterError, UsageError. */
export async function sendLargeFiles(
  client: ClusterClient,
  bundle: LocalBundle,
  signal: AbortSignal = new AbortController().signal,
): Promise<void> {
  const layerDigest = bundle.files.find(({ isLayer }) => isLayer)?.digest;
  const layers = bundle.objects.filter(({ sha256 }) => sha256 === layerDigest);
  const packages = await sendObjects(client, layers, 'SCRIPT', signal);
  // The note explains a delay, which small packages do not cause.
  if (packages.bytes > limits.pageBytesMax) client.note(`sent the npm packages (${formatBytes(packages.bytes)})`);
  const large = bundle.objects.filter((object) => !layers.includes(object));
  const { files, bytes } = await sendObjects(client, large, '--include', signal);
  if (files > 0) client.note(`sent ${formatCount(files, 'included file')} (${formatBytes(bytes)})`);
}

/**
 * Uploads the large files, and returns the parts of a submission that contain the code. If the cluster already stores the bundle, only its
 * digest is sent.
 * @throws ProblemError, NoClusterError, UsageError.
 */
export async function createCodeParts(
  client: ClusterClient,
  { filename, bytes, bundle, entry, language }: Code,
  signal: AbortSignal,
): Promise<{ readonly spec: object; readonly code: CodeUpload | undefined }> {
  if (bundle === undefined) return { spec: {}, code: { filename, bytes: bytes ?? Buffer.of() } };
  await sendLargeFiles(client, bundle, signal);
  const named = { filename, entry, language, text: bytes && Buffer.from(bytes).toString() };
  if (await isCodeStored(client, bundle.digest, signal))
    return { spec: { code: { ...named, bundle: bundle.digest } }, code: undefined };
  return { spec: { code: named }, code: { filename, encode: () => encodeBundle(bundle) } };
}
