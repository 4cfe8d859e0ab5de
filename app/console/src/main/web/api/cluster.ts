import type { Schemas } from './model.ts';

/** Response types for the capabilities `nodes` and `explain`. Sizes include all replicas. */

export type Cluster = Schemas['ClusterView'];
export type ClusterNode = Schemas['NodeView'];
export type S3Bucket = Schemas['BucketView'];
export type DirectoryPage = Schemas['DirectoryPage'];
export type AccessKey = Schemas['AccessKeyView'];
export type IssuedKey = Schemas['IssuedAccessKey'];
export type Scrub = Schemas['ScrubView'];
export type TierReport = Schemas['TierReport'];
export type Effect = Schemas['ActionEffect'];
export type DiskLoss = Schemas['DiskLossImpact'];
export type Explanation = Schemas['SpaceUsageExplanation'];
export type ClusterSpace = Cluster['space'];
