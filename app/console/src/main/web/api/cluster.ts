import type { ProblemView, Role } from './model.ts';

/** Response types for the capabilities `nodes` and `explain`. Sizes are in bytes and include all replicas. */

export interface ClusterSpace {
  validBytes: number;
  failedBytes: number;
  allocatedBytes: number;
  /** Admitted space that the next scan will count as allocated. */
  promisedBytes: number;
  usedBytes: number;
  reserveBytes: number;
}

export interface ClusterNode {
  name: string;
  role: 'master' | 'datanode' | 'gateway';
  state: 'up' | 'down' | 'unknown';
  leader: boolean;
  address: string;
  zone: string | null;
  mode: 'in-service' | 'maintenance' | 'decommissioning' | null;
  space: ClusterSpace | null;
  disks: { name: string; capacityBytes: number; usedBytes: number; failure: string | null }[];
  /** Whether each of its extents has a current replica on another live node. */
  safeToStop: boolean | null;
  /** The number of extents that decommissioning still has to move. */
  remainingExtents: number | null;
  /** Whether a client's flush need not wait for its disks. */
  asyncWal: boolean;
}

export interface Cluster {
  /** There is no quorum, so this status may be outdated. */
  stale: boolean;
  /** Most urgent first, each with its remedy. */
  problems: ProblemView[];
  notes: ProblemView[];
  health: string;
  healthReason: string;
  /** In bytes of client data. */
  usable: { sizeBytes: number; freeBytes: number; replicas: number };
  rebalancing: boolean;
  /** 0 for no limit. */
  repairBytesPerSecond: number;
  space: ClusterSpace;
  healing: {
    extents: number;
    degraded: number;
    unavailable: number;
    damaged: number;
    copies: { pid: number; target: string; purpose: string; copiedBytes: number; remainingBytes: number }[];
    waiting: { extents: number; reason: string }[];
  };
  nodes: ClusterNode[];
}

export interface S3Bucket {
  name: string;
  createdAt: string | null;
  keepsVersions: boolean;
}

export interface DirectoryPage {
  /** Full paths, each ending with a slash. */
  directories: string[];
  files: { id: string; path: string; sizeBytes: number; modifiedAt: string }[];
  /** The `after` of the next page. */
  next: string | null;
}

export interface AccessKey {
  name: string;
  id: string;
  role: Role;
  /** Empty for all buckets. */
  prefixes: string[];
  expiresAt: string | null;
  suspended: boolean;
}

export interface IssuedKey {
  key: Pick<AccessKey, 'name' | 'id'>;
  secret: string;
}

export interface Scrub {
  running: boolean;
  checkedBytes: number;
  damagedBlocks: number;
  lastFinished: string | null;
}

/** The change in the pool's used space that an action would cause; negative if it frees space. */
export interface Effect {
  action: 'snapshot' | 'thin-clone' | 'thick-clone' | 'delete';
  immediateBytes: number;
  eventualBytes: number;
  /** The additional space used once every newly shared extent has been written. */
  firstWriteBytes: number;
  refusal: string | null;
}

export interface DiskLoss {
  node: string;
  disk: string;
  extents: number;
  onlyReplicas: number;
  repairable: boolean;
}

export interface Explanation {
  mappedBytes: number;
  uniqueBytes: number;
  sharedBytes: number;
  debtBytes: number;
  parts: { thin: boolean; shared: boolean; extents: number; replicas: number; heldBytes: number; costBytes: number }[];
  effects: Effect[];
  diskLosses: DiskLoss[];
}
