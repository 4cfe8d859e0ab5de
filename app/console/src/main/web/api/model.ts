/** Response types: the fields of `/api/v1/openapi.json` that the pages use. Sizes are in bytes, times in RFC 3339. */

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
  /** A disabled user cannot sign in. */
  disabled: boolean;
  /** The URL of the identity provider; null for a user with a local password. */
  provider: string | null;
  createdAt: string;
  lastSeenAt: string | null;
}

export interface Token {
  id: string;
  name: string;
  role: Role;
  /** The paths that the token may access. If empty, only the role limits it. */
  scopes: string[];
  createdAt: string;
  expiresAt: string | null;
  lastUsedAt: string | null;
  /** Present only in the creation response. */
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
  /** Cumulative client I/O since the server started. */
  io: Io;
}

export interface Io {
  readBytes: number;
  writtenBytes: number;
  readCount: number;
  writeCount: number;
}

/** The distribution of allocated data across a pool. */
export interface Allocation {
  partSizeBytes: number;
  parts: { usedBytes: number }[];
}

export interface Task {
  id: string;
  title: string;
  /** As in the audit log, for example `volume.rollback` on `volumes/mail/rollback`. */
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
  /** The UUID of the volume being migrated. */
  volume: string;
  to: string;
  state: 'copying' | 'paused' | 'finishing' | 'unknown';
  copiedUpTo: string | null;
  pendingBytes: number | null;
}

/** The result of a finished migration. */
export interface MigrationResult {
  /** The address of the new volume, for commands. */
  volume: string;
  /** Null for a host that is not in the configuration. */
  system: string | null;
  uuid: string;
  address: string | null;
  oldUuid: string;
  notes: string[];
}

/** The severity of the worst alert. */
export type Status = 'ok' | 'warning' | 'critical';

/** The usage ratios, from 0 to 1, at which alerts fire. */
export interface Thresholds {
  warning: number | null;
  critical: number | null;
}

/** A storage system that the server manages. */
export interface System {
  name: string;
  /** Its directory, its ssh host, or `this machine`. */
  location: string;
  /** The options that a command on the server needs to resolve the system's name. */
  commandOptions: string[];
  /** This server has its pool open, and so knows its exports and its allocation map. */
  served: boolean;
  /** The capabilities of its pools. */
  capabilities: string[];
  /** Whether the system is reachable. */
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
  /** Includes the pool, for example vg0/home. */
  path: string;
  uuid: string;
  /** For display only; use `capabilities` to decide which actions are available. */
  kind: string;
  capabilities: string[];
  sizeBytes: number;
  health: string;
  healthReason: string;
  status: Status;
  thresholds: Thresholds | null;
}

export interface Pool extends StorageObject {
  /** Whether its volumes allocate space on write. */
  thin: boolean;
  usedBytes: number;
  /** In bytes of client data; null unless the other sizes are raw. */
  usable: { sizeBytes: number; usedBytes: number } | null;
  capacityBytes: number;
  metadataCapacityBytes: number | null;
  metadataSizeBytes: number | null;
  metadataUsedBytes: number | null;
  metadataThresholds: Thresholds | null;
  unitBytes: number;
  /** The total size of its volumes, with and without snapshots. */
  virtualBytes: number;
  provisionedBytes: number;
  options: { discards: string; zeroNewBlocks: boolean; errorIfNoSpace: boolean } | null;
  volumeOptions: VolumeOption[];
}

/** A driver-defined option for the new volumes of a pool. */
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
  backedUpAt: string | null;
  storedName: string;
  pool: string;
  poolUuid: string;
  origin: string | null;
  originUuid: string | null;
  usedBytes: number | null;
  /** The space that deletion would free, as of `countedAt`. */
  exclusiveBytes: number | null;
  countedAt: string | null;
  /** Set for a snapshot that has its own store. */
  storeSizeBytes: number | null;
  quotaBytes: number | null;
  /** The client address: an NBD URI or a device. */
  address: string | null;
  createdAt: string | null;
  tags: string[];
  policy: string | null;
  /** The names of its holds. */
  holders: string[];
  fileSystem: string | null;
  mountPoint: string | null;
  mountPoints: string[];
  mountState: 'unmounted' | 'read-write' | 'read-only' | 'waiting' | 'failed';
  mountProblem: string | null;
  fileSystemSizeBytes: number | null;
  fileSystemUsedBytes: number | null;
  /** Whether an encrypted volume is currently unlocked. */
  isUnlocked: boolean | null;
}

/** A deleted object that can be restored. */
export interface TrashItem {
  name: string;
  originalName: string;
  uuid: string;
  /** The space that permanent deletion would free. */
  exclusiveBytes: number | null;
  countedAt: string | null;
  until: string | null;
}

/** The steps of a storage change, computed before any of them runs. */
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
  /** The UUIDs of the created objects. */
  created: string[];
}

export type Severity = 'critical' | 'warning' | 'info';

export interface Overview {
  status: Status;
  /** A problem has no alert if it appeared after the last rule evaluation. */
  problems: { severity: Severity; title: string; detail: string; system: string; command: string | null; alert: Alert | null }[];
  capacity: { sizeBytes: number; usedBytes: number; reservedBytes: number; freeBytes: number };
  earliestFull: Forecast | null;
  version: string;
}

/** A retention rule with a snapshot count; 0 disables the rule. */
export type Bucket = 'last' | 'hourly' | 'daily' | 'weekly' | 'monthly' | 'yearly' | 'minKeep' | 'deletedVolumeDays';
export type Retention = Partial<Record<Bucket, number | null>>;

/** @property local the wall-clock time in the policy's time zone */
export interface UpcomingPolicyRun {
  scheduled: string;
  due: string;
  local: string;
}

export interface Channel {
  name: string;
  kind: string;
  allAlerts: boolean;
  rules: number;
}

export interface GrowthRule {
  name: string;
  system: string;
  volume: string;
  threshold: number;
  step: string;
  maximumBytes: number | null;
}

/** An object to which a growth rule applies now. */
export interface Growth {
  uuid: string;
  object: string;
  rule: string;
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
  /** The result is null while the run is in progress. */
  lastRun: { at: string; result: string | null; reason: string | null; system: string } | null;
  /** The time up to which each target is current; unset if nothing has been replicated yet. */
  copies: { system: string; target: string; pool: string | null; upTo: string | null }[];
  next: UpcomingPolicyRun[];
}

export interface PolicyPreview {
  next: UpcomingPolicyRun[];
  calendar: { date: string; kept: { at: string; until: string | null; reasons: string[] }[] }[];
  /** The time at which the calendar is cut off; null if it is complete. */
  truncatedAt: string | null;
}

export interface RunLine {
  host: string;
  verb: string;
  object: string;
  result: string;
  reason: string | null;
}

/** A problem. `title` and `detail` are English; other languages use the code and the arguments. */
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
  /** The current severity of the condition; `state` follows after the hold time. */
  status: Status;
  system: string;
  /** The UUID of the affected pool or volume. */
  subject: string | null;
  object: string;
  detail: string;
  remedies: Remedy[];
  since: string;
  silencedBy: string | null;
  /** The value that the rule evaluates: a ratio, seconds or a count; null if infinite. */
  value: number | null;
  labels: Record<string, string>;
}

/** An action offered as a button on an alert. */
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
  /** Defined in the configuration, and removable only there. */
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
  /** Whether auto-extend will prevent it from filling up. */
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
