/// Benchmarks that compare a Lumeo cluster with Ceph, HDFS and MooseFS.
@NullMarked
package io.lumeo.benchmarks.cluster;

import org.jspecify.annotations.NullMarked;
