/** Limits of everything that the cluster accepts from outside. */
export const limits = {
  /** `max_payload` of the NATS servers. Larger messages are rejected before they are sent. */
  payloadBytesMax: 2 * 1024 * 1024,
  /**
   * Maximum size of a page. Blocks, outputs and blobs are sent in pages. A page is half of the maximum payload, so that the message's JSON
   * and headers always fit.
   */
  pageBytesMax: 1024 * 1024,
  /** Maximum size of a stored block of items (bytes). Only a block with a single item may be larger. */
  blockBytes: 256 * 1024,
  blockItemsMax: 65_536,
  /** Maximum size of one item as JSON text. An item must fit into a page. */
  itemBytesMax: 1024 * 1024 - 1024,
  /** Maximum number of files that one item can write. */
  filesPerItemMax: 10_000,
  /** Default limit for the total size of the files that one item returns (bytes). */
  filesPerItemBytes: 10 * 2 ** 30,
  itemsPerPartMax: 1_000_000,
  /** Maximum size of a script's text (bytes). */
  codeBytesMax: 512 * 1024,
  /** Maximum total size of the files in the pack of a bundle (bytes). The API keeps a pack in memory. Further files are objects. */
  bundleBytesMax: 64 * 1024 * 1024,
  bundleFilesMax: 100_000,
  /** Maximum number of files of a bundle that are objects. The request that creates a job names all of them. */
  bundleObjectsMax: 10_000,
  /** Maximum number of files in a zip or tar archive with code. The API reads an archive during the submission. */
  archiveFilesMax: 10_000,
  /** Maximum length of a file's path in a bundle (characters). It leaves room for the path of the cache directory. */
  bundlePathChars: 400,
  /** Maximum length of a virtual environment's path (characters). It is limited because messages contain the path. */
  venvPathChars: 400,
  /** Maximum size of an uploaded archive (bytes). The archive contains the files of a bundle, and the headers and padding of a tar file. */
  archiveBytesMax: 96 * 1024 * 1024,
  /** Maximum length of the name of an input file (characters). */
  fileNameChars: 1_000,
  /** Maximum total size of the input files of one part (bytes). A part with only one file may exceed it. */
  inputFileBytesPerPartMax: 64 * 1024 * 1024,
  /** Maximum size of one object (bytes). */
  objectBytesMax: 64 * 1024 ** 3,
  /** Maximum size of a file that is stored in a pack (bytes). */
  packedFileBytesMax: 64 * 1024,
  /** Maximum size of a pack (bytes). */
  packBytesMax: 4 * 1024 * 1024,
  /** Maximum number of objects in one request. */
  objectsPerRequestMax: 4_096,
  /** Maximum number of objects that a submission names in addition to its input files. */
  objectsPerSubmissionMax: 1_000,
  /**
   * Free space that must remain on a disk after an object is stored (bytes). Postgres and NATS usually use the same disk, and they fail if
   * it is full.
   */
  freeDiskBytesMin: 1024 ** 3,
  /** Time for which an object is kept after the last request for it, even if no job refers to it (ms). */
  objectKeptMs: 24 * 3600 * 1000,
  /**
   * Maximum nesting depth of arrays and objects in JSON from outside. The JSON parsers of the scripts' languages fail at about 1,000
   * levels.
   */
  jsonDepthMax: 500,
  /** Maximum size of a submission's JSON without its input (bytes). */
  specBytesMax: 1024 * 1024,
  /** Maximum size of a stored job's specification as JSON (bytes). Every assignment and every list of jobs contains it. */
  storedSpecBytesMax: 512 * 1024,
  /** Maximum number of local paths that a job remembers for `das retry`. */
  originSourcesMax: 32,
  /** If an upload sends no data for this time, it counts as failed, and its job is deleted (ms). */
  uploadIdleMs: 600_000,
  /** Interval at which the API reports an active upload to the store, even if its current block is not full yet (ms). */
  uploadTouchMs: 60_000,
  /** Time for which an ended job with `keep: false` remains after its end, and after the last renewal of its lease (ms). */
  unkeptJobMs: 60_000,
  /** Maximum number of nodes of a cluster. It bounds every table of nodes. `das doctor` reports a larger cluster. */
  nodesMax: 4_096,
  /** Maximum number of slots of one node. */
  slotsMax: 1_024,
  /** Maximum number of attempts that one node can report. More do not fit into a message. */
  nodeAttemptsMax: 20_000,
  /** A view for people lists at most this number of nodes. It summarizes a larger cluster. */
  listedNodesMax: 50,
  /** Number of machines that run the servers of a replicated cluster. Any two of them are a majority. */
  serverMachines: 3,
  /** Maximum number of voters of an election. With more voters, an election takes longer and is not safer. */
  votersMax: 15,
  /** Time after its last renewal at which a term expires (ms). */
  termLeaseMs: 3_000,
  keyOwnerChars: 128,
  timeoutMsMax: 24 * 3600 * 1000,
  deadlineMsMax: 30 * 24 * 3600 * 1000,
  /** Longest pause before a retry (ms), apart from its jitter. The pause stops doubling here. */
  retryDelayMsMax: 24 * 3600 * 1000,
  /** Longest pause before a retry that a script can request with `das.Retry` (ms). */
  retryAfterMsMax: 24 * 3600 * 1000,
  /** An item fails after this many pauses, so that a server that always asks for one cannot hold a quota forever. */
  pausesMax: 100,
  /** Maximum time until the start of a job (ms). A time beyond ten years is probably a mistake, such as a time stamp for a duration. */
  delayMsMax: 3_653 * 24 * 3600 * 1000,
  /** The leader loads a delayed job this long before its start (ms). */
  wakeAheadMs: 10_000,
  /** A new leader loads the jobs of this last time (ms) before older ones. It covers an election, when no leader receives new jobs. */
  urgentJobsMs: 15_000,
  /** Maximum number of quotas that a job names. The start of an item locks each of them. */
  quotasMax: 8,
  messageChars: 4_000,
  /** Maximum length of the error that a part keeps from a remote failure. */
  suspicionChars: 1_000,
  /** Without a local node, a conflict fails an item from this attempt on. A file that always changes must not keep a job running. */
  conflictAttemptsMax: 5,
  tracebackChars: 8_000,
  /** The error of a script and its causes, of which a failure keeps the message and the code. */
  thrownErrorsMax: 4,
  causeChars: 300,
  /** Maximum number of items that a worker runs at the same time. The failures of all of them must fit into one commit. */
  itemsPerSlotMax: 200,
  concurrencyMax: 100_000,
  /** Workers of one job on a node that has fewer slots. Each needs about 15 MB. GNU parallel has a similar limit, from its open files. */
  workersPerNodeMax: 256,
  /** Number of failures after which a worker starts no further item of its part. Later failures of the part are shortened. */
  fullFailuresMax: 20,
  /** Maximum number of failures in a commit: `fullFailuresMax`, and the items that still ran at that time. */
  failuresPerCommitMax: 220,
  /**
   * Maximum of `batchSize`, and of the items in all batches that a worker runs at the same time. All of them can fail together, and their
   * failures must fit into one commit.
   */
  batchedItemsMax: 2_048,
  /** Maximum length of the steps that a failure keeps of an interrupted item. A chunk of the Python client records 256 KiB and a little more. */
  piecesCharsMax: 400 * 1024,
  /**
   * Maximum length of items or results that a message about them includes (characters). The receiver then need not read them from the
   * store.
   */
  inlineCharsMax: 2_048,
  /** Maximum number of jobs in one request to `/v1/job-batches`. */
  batchJobsMax: 128,
  /** Maximum size of the result of one item as JSON text. */
  resultBytesMax: 16 * 1024 * 1024,
  /** Maximum number of items of a sample (`sample`). */
  sampleMax: 1_000,
} as const;

/** An idempotency key consists of 1 to 255 visible ASCII characters. */
export const idempotencyKeyPattern = /^[\x21-\x7e]{1,255}$/;
