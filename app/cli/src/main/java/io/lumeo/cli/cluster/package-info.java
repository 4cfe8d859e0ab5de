/// The commands that administer a cluster, its files and its S3 access keys.
///
/// Start with [ClusterCommands].
package io.lumeo.cli.cluster;
