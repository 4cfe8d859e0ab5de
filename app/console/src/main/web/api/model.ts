/**
 * What the server answers: the fields of `/api/v1/openapi.json` that the pages show. Sizes are in bytes, times in
 * RFC 3339.
 */

export type Role = 'viewer' | 'operator' | 'administrator';

export interface Session {
  user: string;
  role: Role;
  csrf: string;
  version: string;
  instance: string;
  expiresAt: string | null;
}

export interface User {
  name: string;
  role: Role;
  /** Shut out: it cannot sign in. */
  disabled: boolean;
  /** The address of who vouches for it; null for who has a password here. */
  provider: string | null;
  createdAt: string;
  lastSeenAt: string | null;
}

export interface Token {
  id: string;
  name: string;
  role: Role;
  /** The paths that it is for; all that the role may if there are none. */
  scopes: string[];
  createdAt: string;
  expiresAt: string | null;
  lastUsedAt: string | null;
  /** Only in the answer that made it. */
  secret?: string;
}

export interface Export {
  name: string;
  uri: string | null;
  tcpUri: string | null;
  sizeBytes: number;
  readOnly: boolean;
  connectionCount: number;
  clients: string[];
  /** All that clients have done since the server started. */
  io: Io;
}

export interface Io {
  readBytes: number;
  writtenBytes: number;
  readCount: number;
  writeCount: number;
}

/** Where the data of a pool lies, from its beginning to its end. */
export interface Allocation {
  partSizeBytes: number;
  parts: { usedBytes: number }[];
}

export interface Task {
  id: string;
  title: string;
  /** As the record has them: `volume.rollback` of `volumes/mail/rollback`. */
  verb: string;
  object: string;
  state: 'running' | 'done' | 'failed' | 'cancelled';
  done: number;
  total: number;
  startedAt: string;
  endedAt: string | null;
  by: string;
  problem: { code: string; title: string; status: number; detail: string } | null;
  result: unknown;
}

export interface Migration {
  id: string;
  /** The uuid of the one that moves. */
  volume: string;
  to: string;
  state: 'copying' | 'paused' | 'finishing' | 'unknown';
  copiedUpTo: string | null;
  pendingBytes: number | null;
}

/** The result of a finished migration. */
export interface MovedVolume {
  /** The address of the new volume, for commands. */
  volume: string;
  /** Null for a host that is not in the configuration. */
  system: string | null;
  uuid: string;
  address: string | null;
  oldUuid: string;
  notes: string[];
}

/** As bad as the worst alert. */
export type Status = 'ok' | 'warning' | 'critical';

/** The shares in use, 0 to 1, at which alerts begin. */
export interface Thresholds {
  warning: number | null;
  critical: number | null;
}

/** A storage system that the server manages. */
export interface System {
  name: string;
  /** Its directory, its ssh host, or `this machine`. */
  location: string;
  /** What a command on the server needs to know it by its name. */
  commandOptions: string[];
  /** This server has its pool open, and so knows its exports and its allocation map. */
  served: boolean;
  /** Those of its pools. */
  capabilities: string[];
  /** Whether it answers. */
  state: 'ok' | 'failing' | 'unknown';
  status: Status;
  problem: string | null;
  lastSeenAt: string | null;
  pools: number;
  volumes: number;
  snapshots: number;
  sizeBytes: number;
  freeBytes: number;
}

interface StorageObject {
  name: string;
  /** With its pool: vg0/home. */
  path: string;
  uuid: string;
  /** For display only: what can be done is in `capabilities`. */
  kind: string;
  capabilities: string[];
  sizeBytes: number;
  health: string;
  healthReason: string;
  status: Status;
  thresholds: Thresholds | null;
}

export interface Pool extends StorageObject {
  /** Whether its volumes take space when they are written. */
  thin: boolean;
  usedBytes: number;
  /** In bytes of client data; null unless the other sizes are raw. */
  usable: { sizeBytes: number; usedBytes: number } | null;
  metadataSizeBytes: number | null;
  metadataUsedBytes: number | null;
  metadataThresholds: Thresholds | null;
  unitBytes: number;
  /** The sizes of its volumes together, with snapshots and without. */
  virtualBytes: number;
  provisionedBytes: number;
  options: { discards: string; zeroNewBlocks: boolean; errorIfNoSpace: boolean } | null;
  volumeOptions: VolumeOption[];
}

/** An option that the new volumes of a pool take, as its driver declares it. */
export interface VolumeOption {
  name: string;
  description: string;
  /** Empty for any text. */
  choices: string[];
  defaultValue: string;
}

/** A volume or a snapshot. */
export interface Volume extends StorageObject {
  isSnapshot: boolean;
  isReadOnly: boolean;
  isIncompleteCopy: boolean;
  isDivergedCopy: boolean;
  storedName: string;
  pool: string;
  poolUuid: string;
  origin: string | null;
  originUuid: string | null;
  usedBytes: number | null;
  /** What deleting it would free, as counted at `countedAt`. */
  exclusiveBytes: number | null;
  countedAt: string | null;
  /** Of a snapshot with a store of its own. */
  storeSizeBytes: number | null;
  quotaBytes: number | null;
  /** Where a client reaches it: an NBD URI or a device. */
  address: string | null;
  createdAt: string | null;
  tags: string[];
  policy: string | null;
  /** In whose names it is kept. */
  holders: string[];
  fileSystem: string | null;
  mountPoint: string | null;
  fileSystemSizeBytes: number | null;
  fileSystemUsedBytes: number | null;
  /** Whether what an encrypted volume holds can be read now. */
  isUnlocked: boolean | null;
}

/** Something that was removed and can come back. */
export interface TrashItem {
  name: string;
  originalName: string;
  uuid: string;
  /** What deleting it permanently would free. */
  exclusiveBytes: number | null;
  countedAt: string | null;
  until: string | null;
}

/** How a change of what a system holds is made: all that is going to happen, before anything does. */
export interface Plan {
  /** The kind of change: `extend-volume`. */
  change: string;
  sequence: number;
  steps: { title: string; arguments: string[]; undo: string[] }[];
  expected: string[];
  warnings: string[];
  notes: string[];
  loss: string | null;
}

export interface Change {
  plan: Plan;
  /** The uuids of what was made. */
  created: string[];
}

export type Severity = 'critical' | 'warning' | 'info';

export interface Overview {
  status: Status;
  /** Without an alert: a condition that the last evaluation of the rules has not seen. */
  problems: { severity: Severity; title: string; detail: string; system: string; command: string | null; alert: Alert | null }[];
  capacity: { sizeBytes: number; usedBytes: number; reservedBytes: number; freeBytes: number };
  earliestFull: Forecast | null;
  version: string;
}

/** How many of each are kept; 0 turns a rule off. */
export type Bucket = 'last' | 'hourly' | 'daily' | 'weekly' | 'monthly' | 'yearly' | 'minKeep';
export type Retention = Partial<Record<Bucket, number | null>>;

/** @property local the moment in the policy's zone, as its clock shows it */
export interface NextRun {
  scheduled: string;
  due: string;
  local: string;
}

export interface Policy {
  id: string;
  title: string;
  enabled: boolean;
  schedule: string;
  zone: string;
  jitterSeconds: number;
  retention: Retention;
  volumes: string[];
  /** Without a result while it is under way. */
  lastRun: { at: string; result: string | null; reason: string | null; system: string } | null;
  /** Everything up to then is on the target too; nothing yet without it. */
  copies: { system: string; target: string; pool: string | null; upTo: string | null }[];
  next: NextRun[];
}

export interface PolicyPreview {
  next: NextRun[];
  calendar: { date: string; kept: { at: string; until: string | null; reasons: string[] }[] }[];
  /** From when on the calendar knows nothing; null if it is complete. */
  truncatedAt: string | null;
}

export interface RunLine {
  host: string;
  verb: string;
  object: string;
  result: string;
  reason: string | null;
}

/** Something that is wrong. `title` and `detail` are English; other languages use the code and the arguments. */
export interface ProblemView {
  code: string;
  arguments: Record<string, string>;
  title: string;
  detail: string;
  remedies: RemedyStep[];
}

export interface RemedyStep {
  /** The whole instruction, including the command. */
  text: string;
  /** Empty if there is none. */
  command: string;
}

export interface Alert {
  problem: ProblemView;
  id: string;
  rule: string;
  state: 'pending' | 'firing' | 'resolved';
  severity: Severity;
  /** What its condition amounts to now; `state` follows after the hold time. */
  status: Status;
  system: string;
  /** The uuid of the pool or volume that it is about. */
  subject: string | null;
  object: string;
  detail: string;
  remedies: Remedy[];
  since: string;
  silencedBy: string | null;
  /** What the rule looks at: a share of 1, seconds, or a number; null when that has no end. */
  value: number | null;
  labels: Record<string, string>;
}

/** What a button of an alert does. */
export interface Remedy {
  id: string;
  action: 'grow' | 'extend' | 'trim' | 'delete' | 'run' | 'fix';
  change: string | null;
  /** The uuid of the volume that is trimmed or deleted. */
  volume: string | null;
  sizeBytes: number | null;
  policy: string | null;
  command: string;
}

export interface RemedyResult {
  change: Change | null;
  runs: RunLine[];
}

export interface Silence {
  id: string;
  matchers: string[];
  until: string;
  author: string;
  comment: string;
  isActive: boolean;
  /** Written in the configuration, and ended there. */
  isConfigured: boolean;
}

export interface Forecast {
  system: string;
  object: string;
  uuid: string;
  target: string;
  sizeBytes: number;
  usedBytes: number;
  growthBytesPerDay: number | null;
  fullAt: string | null;
  fullFrom: string | null;
  fullTo: string | null;
  confidence: string;
  backTestError: number | null;
  /** Something extends it in time. */
  isAverted: boolean;
}

export interface Series {
  measure: string;
  unit: string;
  points: [number, number][];
  /** Time, low, middle, high. */
  forecast: [number, number, number, number][];
}

export interface Report {
  id: string;
  title: string;
  from: string;
  to: string;
  createdAt: string;
}

export interface AuditRecord {
  sequence: number;
  at: string;
  actor: string;
  via: string;
  verb: string;
  object: string;
  result: string;
  reason: string | null;
  before: Record<string, string>;
  after: Record<string, string>;
  commands: string[][];
}

export interface Configuration {
  text: string;
  version: number;
  errors: ConfigError[];
}

export interface ConfigError {
  file: string;
  line: number;
  column: number;
  message: string;
}

export interface ConfigurationVersion {
  number: number;
  author: string;
  at: string;
  comment: string | null;
}
