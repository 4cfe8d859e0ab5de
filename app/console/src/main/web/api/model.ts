import type { components } from '../../../../target/openapi.d.ts';

/** Short names for the types that `npm run types` generates from `docs/reference/openapi.json`. */

/** A request may omit null values and empty lists, so the document calls them optional. A response has every field. */
type Complete<T> = T extends object ? { [K in keyof T]-?: Complete<T[K]> } : T;

export type Schemas = Complete<components['schemas']>;

export type Session = Schemas['SessionView'];
export type User = Schemas['User'];
export type Token = Schemas['TokenView'];
export type Export = Schemas['NbdExportView'];
export type Io = Schemas['IoCountersView'];
export type IoReport = Schemas['IoStatReport'];
export type IoRow = Schemas['IoStatRow'];
export type Allocation = Schemas['PoolAllocationView'];
export type Task = Schemas['TaskView'];
export type Migration = Schemas['MigrationStatus'];
export type MigrationResult = Schemas['MigrationResult'];
export type Replica = Schemas['ReplicaRow'];
export type Thresholds = Schemas['UsageThresholds'];
export type System = Schemas['StorageSystemView'];
export type Pool = Schemas['StoragePoolView'];
export type PoolSpace = Schemas['PoolSpace'];
export type Property = Schemas['PropertyView'];
export type PropertyDefinition = Schemas['PropertyDefinition'];
export type Volume = Schemas['VolumeView'];
export type TrashItem = Schemas['TrashView'];
export type Plan = Schemas['PlanView'];
export type Message = Schemas['Message'];
export type Change = Schemas['ChangeResultView'];
export type Overview = Schemas['Overview'];
export type UpcomingPolicyRun = Schemas['UpcomingPolicyRun'];
export type Channel = Schemas['ChannelView'];
export type GrowthRule = Schemas['GrowthRuleView'];
export type Growth = Schemas['GrowthView'];
export type Policy = Schemas['PolicyView'];
export type PolicyPreview = Schemas['PolicyPreviewView'];
export type RunLine = Schemas['OperationResultView'];
export type ProblemView = Schemas['ProblemView'];
export type RemedyStep = Schemas['RemedyStep'];
export type Alert = Schemas['AlertView'];
export type Remedy = Schemas['RemedyView'];
export type RemedyResult = Schemas['RemedyResult'];
export type Silence = Schemas['SilenceView'];
export type Forecast = Schemas['ForecastView'];
export type Report = Schemas['ReportView'];
export type AuditRecord = Schemas['AuditView'];
export type Configuration = Schemas['ConfigurationView'];
export type ConfigError = Schemas['ConfigError'];
export type ConfigurationVersion = Schemas['ConfigurationVersionView'];
export type Repository = Schemas['RepositoryView'];
export type Backup = Schemas['BackupView'];
export type BackupList = Schemas['BackupList'];
export type DirectoryListing = Schemas['DirectoryListing'];
export type FileEntry = Schemas['FileEntry'];
export type FileChange = Schemas['FileChange'];
export type FileChanges = Schemas['FileChanges'];
export type FileHistory = Schemas['FileHistory'];
export type FileVersion = Schemas['FileVersion'];
export type VersionPlace = Schemas['VersionPlace'];

export type Role = Session['role'];
export type Status = System['status'];
export type Severity = Alert['severity'];
export type Retention = Partial<Policy['retention']>;
export type Bucket = keyof Retention;

/** The document does not state the lengths of the tuples: time and value; time, low, middle and high. */
export type Series = Omit<Schemas['TimeSeriesView'], 'points' | 'forecast'> & {
  points: [number, number][];
  forecast: [number, number, number, number][];
};
