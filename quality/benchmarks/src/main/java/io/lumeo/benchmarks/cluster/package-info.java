/// Benchmarks of a cluster beside Ceph, HDFS and MooseFS.
@NullMarked
package io.lumeo.benchmarks.cluster;

import org.jspecify.annotations.NullMarked;
